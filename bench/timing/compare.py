"""Compares two commits on one machine: whether their trajectories are bit-identical, or what a simulated second costs.

    python bench/timing/compare.py [OLD [NEW]]           trajectories in all shipped worlds; status 1 if one differs
    python bench/timing/compare.py [OLD [NEW]] --cost    CPU time in four worlds, in about two minutes

OLD and NEW are commits, or folders that are already built. NEW is this checkout by default. OLD is its last commit if
the package or a world has been edited since, and otherwise the commit before. A commit is built once, in ``--cache``,
in the same way as the folder or as ``--build`` says. Different builds are not compared.

Both sides run this checkout's world files with seed 0, with this Python and its libraries. They take turns of one
simulated second, so that a change in the machine's speed affects both alike. Trajectories are compared at every
integrator step: kinematically for a world's full duration, and in PyBullet for 10 s. The cost is that of ``swarm run``
in memory, with the evaluation and the recording. It leaves out the report and the first second, which imports modules.
"""

from __future__ import annotations

import argparse
import json
import os
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from typing import Any, NamedTuple

from _support import store
from compare_builds import BUILDS, ROOT, ComparisonError, Side, git, sides
from rich.console import Console
from rich.table import Table

DURATIONS = {"kinematic": None, "pybullet": 10.0}  # s, of the runs that compare trajectories; None: the world's own
# The worlds whose cost is compared, and their durations in s: a small swarm, a large one, deliveries and scanners.
COSTS = {"rendezvous": 60.0, "hundred": 15.0, "warehouse": 90.0, "unknown_office": 35.0}
HUNDRED = {
    "file_version": 1,
    "name": "hundred",
    "bounds_m": [[-50, -50], [50, 50]],
    "altitude_m": [0.3, 5.0],
    "radio": {"range_m": 15.0, "loss": 0.1},
    "robots": [
        {
            "group": "drone",
            "vehicle": "multirotor",
            "count": 100,
            "spawn": {"polygon_m": [[-25, -25], [25, -25], [25, 25], [-25, 25]], "spacing_m": 2.0, "altitude_m": 2.0},
        }
    ],
    "mission": {"behaviour": "rendezvous", "goal_m": [30, 0]},
    "duration_s": 60,
}


class Turn(NamedTuple):
    cpu: float  # s
    digest: str  # of the trajectories so far
    is_last: bool


class RunError(Exception):
    """One side cannot run a world."""

    def __init__(self, worker: Worker, why: str) -> None:
        super().__init__(f"{worker.side.name} cannot run it: {why}")
        self.worker = worker


class Worker:
    """The process that runs one side's package."""

    def __init__(self, side: Side) -> None:
        self.side = side
        self._is_in_run = False
        self._process = subprocess.Popen(
            [sys.executable, str(Path(__file__).with_name("compare_worker.py"))],
            env=side.environment,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
        )

    def turn(self, options: dict[str, Any]) -> Turn:
        """Simulate the next second of a run."""
        print(json.dumps(self._is_in_run or options), file=self._process.stdin, flush=True)
        line = self._process.stdout.readline()
        if not line:
            raise ComparisonError(f"the process of {self.side.name} has ended; both sides must be 0.2.0 or later")
        answer = json.loads(line)
        self._is_in_run = not answer.get("is_last", True)
        if "error" in answer:
            raise RunError(self, answer["error"])
        return Turn(**answer)

    def end_run(self) -> None:
        if self._is_in_run and self._process.poll() is None:
            print("false", file=self._process.stdin, flush=True)
        self._is_in_run = False

    def close(self) -> None:
        self._process.communicate()


def turns(old: Worker, new: Worker, options: dict[str, Any]) -> Iterator[tuple[Turn, Turn]]:
    """Yield the old and the new side's turn for each simulated second. Each side goes first in every other turn."""
    order = [new, old]
    try:
        while True:
            taken = {worker: worker.turn(options) for worker in order}
            yield taken[old], taken[new]
            if any(turn.is_last for turn in taken.values()):
                return
            order.reverse()
    finally:
        old.end_run()
        new.end_run()


def first_difference(pairs: Iterator[tuple[Turn, Turn]]) -> int | None:
    """Return the first second, counted from 1, in which the trajectories differ."""
    return next((second for second, (old, new) in enumerate(pairs, start=1) if old.digest != new.digest), None)


def compare_trajectories(old: Worker, new: Worker, runs: dict[str, dict[str, Any]]) -> int:
    """Print each run that differs, and return the exit status. A world that is too new for OLD is no difference."""
    same = skipped = 0
    for name, options in runs.items():
        try:
            with closing(turns(old, new, options)) as pairs:
                second = first_difference(pairs)
        except RunError as error:
            print(f"{name}: {error}", flush=True)
            skipped += error.worker is old
            continue
        if second is None:
            same += 1
        else:
            print(f"{name}: differs between {second - 1} and {second} s", flush=True)
    print(f"{len(runs)} runs: {same} identical, {len(runs) - same - skipped} different, {skipped} not compared")
    return int(same == 0 or same + skipped < len(runs))


def compare_cost(old: Worker, new: Worker, runs: dict[str, dict[str, Any]]) -> int:
    """Print the CPU time per simulated second of both sides, and return the exit status."""
    columns = ("world", "s", "old", "new", "new / old", "quartiles of turns", "trajectories")
    table, status = Table(*columns, title="CPU seconds per simulated second"), 0
    rows = []
    for name, options in runs.items():
        try:
            pairs = list(turns(old, new, options))
        except RunError as error:
            print(f"{name}: {error}", flush=True)
            status = 1
            continue
        timed = pairs[1:]
        if len(timed) < 2:
            raise ComparisonError(f"{name} lasts {len(pairs)} s, must last at least 3 s; set --duration")
        before, after = (statistics.fmean(turn.cpu for turn in side) for side in zip(*timed, strict=True))
        low, _, high = statistics.quantiles([b.cpu / a.cpu for a, b in timed], method="inclusive")
        second = first_difference(iter(pairs))
        figures = f"{before:.3f}", f"{after:.3f}", f"{after / before:.2f}", f"{low:.2f} to {high:.2f}"
        table.add_row(name, str(len(timed)), *figures, "identical" if second is None else f"differ by {second} s")
        rows.append({"World": name, "CPU s per simulated s": figures[1], f"Relative to {old.side.name}": figures[2]})
    Console(width=110).print(table)
    store(*rows)
    return status


def asked_runs(chosen: argparse.Namespace, scratch: Path) -> dict[str, dict[str, Any]]:
    """Return the options of each run, by its name."""
    files = {path.stem: path for path in sorted((ROOT / "worlds").glob("*.yaml"))}
    worlds = chosen.world or list(COSTS if chosen.cost else files)
    files["hundred"] = scratch / "hundred.yaml"
    files["hundred"].write_text(json.dumps(HUNDRED), encoding="utf-8")
    runs = {}
    for physics in chosen.physics or (["kinematic"] if chosen.cost else DURATIONS):
        for world in worlds:
            path = files.get(world, Path(world))
            if not path.is_file():
                raise ComparisonError(f"--world is '{world}', must be a world file or one of {', '.join(files)}")
            duration = chosen.duration or (COSTS.get(world) if chosen.cost else DURATIONS[physics])
            runs[f"{world}, {physics}"] = {"world": str(path.resolve()), "physics": physics, "duration": duration}
    return runs


def main() -> None:
    """Prepare both sides, and compare them."""
    cache = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache", "swarm_consensus", "builds")
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("old", nargs="?", metavar="OLD", help="a commit or a built folder")
    parser.add_argument("new", nargs="?", metavar="NEW", default=str(ROOT), help="likewise (this checkout)")
    parser.add_argument("--cost", action="store_true", help="compare the CPU time per simulated second")
    parser.add_argument("--world", action="append", help="a shipped world, 'hundred' or a file; may be repeated")
    parser.add_argument("--physics", choices=DURATIONS, action="append", help="(both; kinematic with --cost)")
    parser.add_argument("--duration", type=float, metavar="S", help="simulate this many seconds of each world")
    parser.add_argument("--build", choices=BUILDS, help="(that of the folder, or else default)")
    parser.add_argument("--cache", type=Path, default=cache, help=f"where commits are built ({cache})")
    chosen = parser.parse_args()
    if chosen.duration is not None and not chosen.duration > 0.0:
        parser.error(f"--duration is {chosen.duration:g}, must be positive")
    is_edited = bool(git("status", "--porcelain", "swarm_consensus", "worlds"))
    names = [chosen.old or ("HEAD" if is_edited else "HEAD~"), chosen.new]
    try:
        with tempfile.TemporaryDirectory() as scratch:
            runs = asked_runs(chosen, Path(scratch))
            before, after = sides(names, chosen.build, chosen.cache.resolve())
            print(f"old: {before.name} ({before.build} build); new: {after.name} ({after.build} build)", flush=True)
            with closing(Worker(before)) as old, closing(Worker(after)) as new:
                sys.exit((compare_cost if chosen.cost else compare_trajectories)(old, new, runs))
    except ComparisonError as error:
        parser.exit(2, f"{parser.prog}: {error}\n")


if __name__ == "__main__":
    main()
