"""One side of a comparison: runs worlds as ``swarm run`` does, one simulated second per turn.

Each line of the input is JSON: the options of a run, which starts it, `true` for its next turn, or `false` to abandon
it. Each turn is answered with one line. This file runs with the package of the other commit, so it uses only interfaces
that all releases since 0.2.0 have.
"""

from __future__ import annotations

import hashlib
import json
import os
import sys
import tempfile
import time
from pathlib import Path
from typing import Any, TextIO

from rich.console import Console

from swarm_consensus import runner
from swarm_consensus.run.memory import run_in_memory
from swarm_consensus.run.options import Options


class RunEndedError(Exception):
    """Leaves a run before its report is written."""


class Turns:
    """An observer of the engine that reports and waits after each simulated second."""

    def __init__(self, engine: Any, answers: TextIO) -> None:
        self._engine = engine
        self._answers = answers
        self._hash = hashlib.sha256()
        self._end = 1.0  # s, of this turn
        self._began = time.process_time()

    def record(self, _: object) -> None:
        """Ignore the robots' outputs: the ground truth is compared."""

    def observe(self, path: Any) -> None:
        """Add the positions at every integrator step of a tick."""
        if self._engine.time >= self._end - 1e-9:
            self.answer(is_last=False)
            if not json.loads(sys.stdin.readline() or "false"):
                raise RunEndedError
            self._end += 1.0
            self._began = time.process_time()
        self._hash.update(path.tobytes())

    def answer(self, is_last: bool) -> None:
        """Report the turn's CPU time, and the digest of the trajectories so far."""
        turn = {"cpu": time.process_time() - self._began, "digest": self._hash.hexdigest(), "is_last": is_last}
        print(json.dumps(turn), file=self._answers, flush=True)


def serve() -> None:
    """Run worlds until the input ends."""
    answers = os.fdopen(os.dup(1), "w")
    os.dup2(2, 1)  # whatever a library prints must not reach the answers

    def drive(_: Options, engine: Any, __: Path) -> tuple[str, ...]:
        turns = Turns(engine, answers)
        engine.observers.append(turns)
        run_in_memory(engine)
        turns.answer(is_last=True)
        raise RunEndedError

    for line in sys.stdin:
        asked = json.loads(line)
        with tempfile.TemporaryDirectory() as folder:
            try:
                options = Options(**asked, transport="memory", out=Path(folder, "run"))
                runner.run(options, Console(quiet=True), drive)
            except RunEndedError:
                continue
            except Exception as error:  # such as a key that this commit does not know
                why = f"{type(error).__name__}: {error}".splitlines()[0]
                print(json.dumps({"error": why}), file=answers, flush=True)


if __name__ == "__main__":
    serve()
