"""Processor time beside an older state of this source, in turns in one run.

``python bench/since.py [COMMIT] [--times N] [--only WORDS]``: COMMIT (the first release) is checked out beside this
one. Each scene runs in both as its own process, one after the other, N times (3); the table has the medians. What a run
costs around its loop is left out by a second, short run, but for ``make demo``. Worlds are those of the older state.
"""

from __future__ import annotations

import argparse
import os
import resource
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path

from rich.console import Console
from rich.table import Table

ROOT = Path(__file__).parents[1]
RELEASED = "9b16736"
SHORT, LONG = 2.0, 22.0  # s
TICK = """
import statistics, sys
sys.path.insert(0, sys.argv[1])
import tick
print(statistics.median(tick.tick_times("multirotor")))
"""
HUNDRED = """
file_version: 1
name: hundred
bounds_m: [[-24, -24], [34, 24]]
altitude_m: [0.3, 3.0]
obstacles:
  - {polygon_m: [[0.0, -2.6], [0.9, -3.1], [1.4, -2.2], [0.5, -1.7]], height_m: 2.5}
  - {polygon_m: [[1.5, 0.6], [3.2, 0.6], [3.2, 1.1], [2.0, 1.1], [2.0, 2.8], [1.5, 2.8]], height_m: 2.0}
radio: {range_m: 6.0, walls: pass, loss: 0.1, delay_s: 0.05}
robots:
  - group: drone
    vehicle: multirotor
    count: 50
    spawn: {polygon_m: [[-22, -10], [-4, -10], [-4, 10], [-22, 10]], spacing_m: 1.2, altitude_m: 1.5}
  - group: rover
    vehicle: rover
    count: 50
    spawn: {polygon_m: [[-22, -10], [-4, -10], [-4, 10], [-22, 10]], spacing_m: 1.2}
mission: {behaviour: rendezvous, goal_m: [12, 0]}
duration_s: 60
"""


def spent(source: Path, *arguments: str) -> tuple[float, str]:
    """Run Python with a state of the package; return the processor time of it and its children, s, and what it says."""
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    done = subprocess.run(
        [sys.executable, *arguments],
        cwd=tempfile.gettempdir(),  # what lies where Python is started goes before PYTHONPATH
        env=os.environ | {"PYTHONPATH": str(source), "OPENBLAS_NUM_THREADS": "1"},
        capture_output=True,
        text=True,
        check=False,
    )
    if done.returncode not in (0, 1) or not done.stdout:  # 1: not all held, as in a run of two seconds
        sys.exit(f"{source}: {' '.join(arguments)}: {done.stderr.strip()[-500:]}")
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime, done.stdout


def one_tick(source: Path) -> float:
    """One robot's tick among eight neighbours and three obstacles, us."""
    return float(spent(source, "-c", TICK, str(source / "bench"))[1])


def loop(world: str, *how: str, short: float = SHORT, long: float = LONG) -> Callable[[Path], float]:
    """Return what measures a swarm that is simulated for a second, ms."""

    def measured(source: Path) -> float:
        times = []
        with tempfile.TemporaryDirectory() as folder:
            for number, length in enumerate((short, long)):
                out = ("--out", f"{folder}/{number}", "--duration", f"{length:g}")
                times.append(spent(source, "-m", "swarm_consensus.cli", "run", world, *how, *out)[0])
        return 1e3 * (times[1] - times[0]) / (long - short)

    return measured


def demo(world: str) -> Callable[[Path], float]:
    """Return what measures ``make demo``, s."""

    def measured(source: Path) -> float:
        with tempfile.TemporaryDirectory() as folder:
            return spent(source, "-m", "swarm_consensus.cli", "run", world, "--out", f"{folder}/run")[0]

    return measured


def main() -> None:
    """Print the table."""
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("commit", nargs="?", default=RELEASED, help=f"({RELEASED})")
    parser.add_argument("--times", type=int, default=3, help="runs of each (3)")
    parser.add_argument("--only", default="", metavar="WORDS", help="scenes that have these in their name (all)")
    chosen = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        old, crowd = Path(folder, "old"), Path(folder, "hundred.yaml")
        for command in (["clone", "-q", str(ROOT), str(old)], ["-C", str(old), "checkout", "-q", chosen.commit]):
            if subprocess.run(["git", *command], check=False).returncode:
                sys.exit(f"there is no commit {chosen.commit} in {ROOT}")
        crowd.write_text(HUNDRED, encoding="utf-8")
        twelve, memory = str(old / "worlds" / "rendezvous.yaml"), ("--transport", "memory", "--physics")
        scenes: dict[str, tuple[str, int, Callable[[Path], float]]] = {
            "one robot's tick": ("us", 8, one_tick),
            "12 robots, kinematic, a second": ("ms", 4, loop(twelve, *memory, "kinematic")),
            "100 robots, kinematic, a second": ("ms", 8, loop(str(crowd), *memory, "kinematic")),
            "100 robots, while they set out": ("ms", 8, loop(str(crowd), *memory, "kinematic", short=1.0, long=5.0)),
            "12 robots, PyBullet, a second": ("ms", 3, loop(twelve, *memory, "pybullet")),
            "make demo": ("s", 2, demo(twelve)),
        }
        table = Table("what", chosen.commit, "now", "times faster", "range", "target", title="Processor time, medians")
        for name, (unit, target, measured) in scenes.items():
            if chosen.only not in name:
                continue
            pairs = [(measured(old), measured(ROOT)) for _ in range(chosen.times)]
            before, now = (statistics.median(times) for times in zip(*pairs, strict=True))
            ratios = [was / takes for was, takes in pairs]
            faster = f"{before / now:.1f}", f"{min(ratios):.1f} to {max(ratios):.1f}"
            table.add_row(name, f"{before:.0f} {unit}", f"{now:.0f} {unit}", *faster, str(target))
    Console().print(table)


if __name__ == "__main__":
    main()
