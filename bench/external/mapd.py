"""Pickup and delivery of 500 tasks in the warehouse of Okumura et al., beside Token Passing and PIBT.

``python bench/external/mapd.py FOLDER`` needs ``warehouse.map``, ``baseline.csv``, ``starts_N_robots.csv`` and
``tasks_N_robots_10_per_step_TP.csv``. `grid_sites` has the scale and the vehicle. The baselines are central and
lossless, move in four directions, and need no time to turn or load. The rovers move in any direction, and wait for
the log and the executor at each stop. Exit status 1 after a contact, a duplicate or an unfinished task.

FOLDER holds the warehouse of 35 by 21 cells that comes with pibt2 (https://github.com/Kei18/pibt2); 10 tasks are
released per step. The rovers' mean loaded path is 16.3 cells, against at least 17.8 on the grid. They get the task
stream of Token Passing; PIBT had another.
"""

from __future__ import annotations

import argparse
import csv
import sys
from pathlib import Path
from typing import Any

from _support import store
from experiments.task_runs import unrecorded
from grid_sites import STEP, GridSite
from rich.console import Console

from swarm_consensus.systems.tasks.model.status import TaskStatus


def rows(path: Path) -> list[list[int]]:
    return [[int(cell) for cell in row] for row in csv.reader(path.read_text().splitlines()) if row[0].isdecimal()]


def world_of(folder: Path, robots: int, count: int, steps: float) -> dict[str, Any]:
    site = GridSite((folder / "warehouse.map").read_text().splitlines()[3:], "T")
    tasks = [
        {
            "name": str(number),
            "at_s": STEP * release,
            "stops": [{"at_m": site.place(x, y), "action": "load"}, {"at_m": site.place(u, v), "action": "unload"}],
        }
        for number, (release, x, y, u, v) in enumerate(
            rows(folder / f"tasks_{robots}_robots_10_per_step_TP.csv")[:count]
        )
    ]
    starts = [site.place(*cell) for cell in rows(folder / f"starts_{robots}_robots.csv")]
    return site.world(starts, tasks, steps, 60.0) | {"expect": {"contacts": 0, "tasks_done": len(tasks)}}


def main() -> None:
    """Print one line per fleet size."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path, nargs="?", help="the data set")
    parser.add_argument("--robots", type=int, nargs="+", default=[10, 20, 50], choices=[10, 20, 50])
    parser.add_argument("--tasks", type=int, default=500, help="use only the first ones, for a quick look (500)")
    chosen, console, held = parser.parse_args(), Console(highlight=False, markup=False), True
    if chosen.folder is None:
        console.print("Nothing was measured: give the folder of the data set, as --help describes.")
        return
    baselines = list(csv.DictReader((chosen.folder / "baseline.csv").read_text().splitlines()))
    table = []
    for robots in chosen.robots:
        rival = {
            row["solver"]: int(row["makespan_steps"])
            for row in baselines
            if (row["robots"], row["tasks_per_step"]) == (str(robots), "10")
        }
        sim, ended = unrecorded(world_of(chosen.folder, robots, chosen.tasks, 3 * rival["TP"])), 0
        while not sim.done and ended < chosen.tasks:
            report = sim.step().status[0].report_of(TaskStatus)
            ended = report.done + report.failed
        verdict = sim.verdict()
        metrics, held = verdict.metrics, held and all(each.held for each in verdict.expectations)
        console.print(
            f"{robots} robots: {metrics['tasks_done']} tasks in {metrics['makespan_s'] / STEP:.0f} steps "
            f"(TP {rival['TP']}, PIBT {rival['PIBT']}); {metrics['contacts']} contacts, "
            f"{metrics['task_duplicates']} duplicates, {metrics['tasks_failed']} failed"
        )
        ours = round(metrics["makespan_s"] / STEP)
        if metrics["tasks_done"] < chosen.tasks:
            ours = f"only {metrics['tasks_done']} tasks done"
        table.append({"Robots": robots, "Ours": ours, "Token Passing": rival["TP"], "PIBT": rival["PIBT"]})
    store(*table)
    sys.exit(not held)


if __name__ == "__main__":
    main()
