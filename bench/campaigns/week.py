"""A simulated week of ten rovers that patrol, charge, run jobs and take orders, with signed frames and real disks.

Each day the robots start in random order wherever they stand. One is retired and carried away, and a new one is added.
In the evening eight shut down, and one of these goes to repair and comes back with a blank disk. The last two work on
and then shut down too. The clock jumps over the night, in which half of the robots are carried elsewhere. The log and
the journal have small limits, so that they roll over. Everything is judged on the ground truth.

The week has no crashes or partitions. Memory is what is reachable from a robot's agent, and disk space includes
SQLite's write-ahead log.
"""

from __future__ import annotations

import argparse
import sys

from _support import store
from experiments.week import (
    live,
)
from rich.console import Console
from rich.table import Table


def main() -> None:
    """Simulate a week of a changing fleet, and print each day's work, memory and disk."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--days", type=int, choices=range(1, 12), default=7, metavar="1..11", help="(7)")
    parser.add_argument("--seed", type=int, default=0, help="(0)")
    parser.add_argument("--fsync", type=float, default=0.0, help="seconds per sync of a disk (0)")
    chosen = parser.parse_args()
    week = live(chosen.days, abs(chosen.seed), fsync_s=chosen.fsync)
    table = Table("day", "travel m", "jobs", "by two", "again", "orders", "charge s", "RAM kB", "disk kB", "+WAL kB")
    for number, day in enumerate(week.days, 1):
        work = (sum(day.travelled), day.jobs, day.night_jobs, day.retries, len(day.orders), day.charging)
        sizes = (size / 1000 for size in (day.memory, day.disk, day.running))
        table.add_row(*(f"{value:.0f}" for value in (number, *work, *sizes)))
    console = Console(width=110)
    console.print(table)
    for problem in week.problems or ["no contact, no job twice, no dock overfull, and work on every day"]:
        console.print(problem, markup=False, highlight=False, soft_wrap=True)
    memory, disk = max(day.memory for day in week.days), max(max(day.disk, day.running) for day in week.days)
    sizes = {"Memory, kB": f"{memory / 1e3:.0f}", "Disk, MB": f"{disk / 1e6:.1f}"}
    store({"Seed": chosen.seed} | sizes | {"Failed checks": len(week.problems)})
    sys.exit(bool(week.problems))


if __name__ == "__main__":
    main()
