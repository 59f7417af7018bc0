"""Runs ``swarm`` and injects an event at a tick: ``driver.py TICK WHAT ARGUMENTS...``.

WHAT is ``interrupt`` (Ctrl-C), ``die`` (kill this process), ``kill:NAME`` (kill that robot's process), ``stop:NAME``
(suspend it) or ``step``. With ``step``, on each later tick the world writes a byte to its standard input, a socket, and
waits for a reply or the end of input.
"""

from __future__ import annotations

import os
import signal
import sys
from pathlib import Path

from swarm_consensus.cli import main
from swarm_consensus.evaluation.recorder import Recorder
from swarm_consensus.simulation.record import TickRecord


def children() -> list[int]:
    own = f"/proc/{os.getpid()}/task"
    return [int(pid) for task in os.listdir(own) for pid in Path(own, task, "children").read_text().split()]


def happen(what: str) -> None:
    kind, _, name = what.partition(":")
    if kind in ("interrupt", "die"):
        os.kill(os.getpid(), signal.SIGINT if kind == "interrupt" else signal.SIGKILL)
        return
    for pid in children():
        if Path(f"/proc/{pid}/comm").read_text().strip() == name:
            os.kill(pid, signal.SIGKILL if kind == "kill" else signal.SIGSTOP)
            return
    raise AssertionError(f"no process of {name} among {children()}")


def run() -> int:
    tick, what, *arguments = sys.argv[1:]
    record = Recorder.record

    def record_and_act(self: Recorder, item: TickRecord) -> None:
        record(self, item)
        if what == "step" and item.tick >= int(tick):
            os.write(sys.stdin.fileno(), b".")
            os.read(sys.stdin.fileno(), 1)
        elif item.tick == int(tick):
            happen(what)

    Recorder.record = record_and_act  # type: ignore[method-assign]
    return main(arguments)


if __name__ == "__main__":
    sys.exit(run())
