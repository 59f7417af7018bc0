"""Lockstep over DDS, including the radio model: simulated seconds per second, compared with the in-memory run.

Rows: the demo (12 processes; PyBullet and kinematic) and 50 robots in one process. On 2 cores the targets are 4 and 1
(real time). Start-up and report times are listed separately. CPU time is the sum over all processes, as a multiple of
the in-memory run.
"""

from __future__ import annotations

import resource
import tempfile
import time
from pathlib import Path

from rich.console import Console
from rich.table import Table

from swarm_consensus.run.options import Options
from swarm_consensus.runner import run

SECONDS = 20.0
TICK_S = 0.05  # duration of a one-tick run
ROWS = (
    ("12 robots, in memory", {"transport": "memory", "physics": "pybullet"}, ""),
    ("12 robots, one process", {"transport": "dds", "processes": "one", "physics": "pybullet"}, ""),
    ("12 robots, a process each", {"transport": "dds", "processes": "each", "physics": "pybullet"}, "4"),
    ("12 robots, a process each, kinematic", {"transport": "dds", "processes": "each", "physics": "kinematic"}, ""),
    (
        "50 robots, one process, kinematic",
        {"transport": "dds", "processes": "one", "physics": "kinematic", "robots": 50},
        "1",
    ),
)


def spent(whose: int) -> float:
    """Return the CPU time of this process, or of all its terminated children, s."""
    used = resource.getrusage(whose)
    return used.ru_utime + used.ru_stime


def to_start() -> float:
    """Return the CPU time of a robot process that runs one tick, with its share of the process it forks from, s."""
    before = spent(resource.RUSAGE_CHILDREN)
    with tempfile.TemporaryDirectory() as folder:
        given = {"transport": "dds", "processes": "each", "physics": "kinematic", "duration": TICK_S}
        made = Options(world="rendezvous", out=Path(folder) / "run", **given)  # type: ignore[arg-type]
        robots = len(run(made).verdict.metrics["path_length_m"])
    return (spent(resource.RUSAGE_CHILDREN) - before) / robots


def main() -> None:
    """Run the benchmark and print its results."""
    columns = ("run", "times real time", "ticks a second", "target", "s beside it", "processor time, to memory")
    table = Table(*columns, title=f"rendezvous, {SECONDS:g} s")
    digests: dict[tuple[object, ...], set[str]] = {}
    in_memory: dict[tuple[object, ...], float] = {}
    for name, options, target in ROWS:
        with tempfile.TemporaryDirectory() as folder:
            made = Options(world="rendezvous", duration=SECONDS, out=Path(folder) / "run", **options)  # type: ignore[arg-type]
            began, used = time.perf_counter(), spent(resource.RUSAGE_SELF) + spent(resource.RUSAGE_CHILDREN)
            metrics = run(made).verdict.metrics
            used = spent(resource.RUSAGE_SELF) + spent(resource.RUSAGE_CHILDREN) - used
            beside = time.perf_counter() - began - metrics["wall_s"]
        speed, ticks = metrics["real_time_factor"], metrics["ticks"] / metrics["wall_s"]
        same = (made.physics, made.robots)
        if made.transport == "memory":
            in_memory[same] = used
        share = f"{used / in_memory[same]:.2f}" if same in in_memory else ""
        table.add_row(name, f"{speed:.2f}", f"{ticks:.0f}", target, f"{beside:.1f}", share)
        digests.setdefault(same, set()).add(metrics["trajectory_sha256"])
    Console().print(table)
    print(f"processor time of a robot's process that lives for one tick: {to_start():.2f} s")
    print("equal physics, equal bits:", all(len(found) == 1 for found in digests.values()))


if __name__ == "__main__":
    main()
