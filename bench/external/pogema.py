"""Goals per step in POGEMA's warehouse, beside the decentralised Follower and the central RHCR.

``python bench/external/pogema.py FOLDER`` needs ``maps.yaml``, ``Follower.json`` and ``RHCR.json`` of the POGEMA
benchmark. `grid_sites` has the scale and the vehicle. Each robot visits its own random sequence of the cells beside the
shelves, as the stops of one task, and plans for one at a time. A goal counts if the robot reports it while its body is
truly in that cell. The 256 steps include the start of the log.

The rovers gain from driving diagonally, and from needing less than a cell to pass. The baselines gain from turning and
stopping at once, and from lossless, exact knowledge. Theirs are the published means. Exit status 1 after a contact.
"""

from __future__ import annotations

import argparse
import json
import math
import sys
from pathlib import Path
from statistics import mean
from typing import Any

import numpy as np
import yaml
from _support import store
from experiments.task_runs import unrecorded
from grid_sites import CELL, GridSite
from joblib import Parallel, delayed

from swarm_consensus.run.garbage import infrequent_collection
from swarm_consensus.systems.tasks.model.status import TaskStatus

STEPS = 256
GOALS = 20  # per robot; none reaches so many


def world_of(folder: Path, robots: int, seed: int) -> dict[str, Any]:
    site = GridSite(yaml.safe_load((folder / "maps.yaml").read_text())["wfi_warehouse"].splitlines(), "#")
    rng = np.random.default_rng(seed)
    tours = [rng.choice(site.places("@"), GOALS, replace=False).tolist() for _ in range(robots)]
    tasks = [
        {"name": str(robot), "robots": [f"bot_{robot}"], "stops": [{"at_m": place} for place in tour]}
        for robot, tour in enumerate(tours)
    ]
    return site.world(rng.choice(site.places("$"), robots, replace=False).tolist(), tasks, STEPS, 100.0)


def run(folder: Path, robots: int, seed: int) -> tuple[float, int]:
    """Return the goals per step, and the contacts."""
    world = world_of(folder, robots, seed)
    sim, served, goals = unrecorded(world, seed), [0] * robots, 0
    with infrequent_collection():
        while not sim.done:
            state = sim.step()
            for robot, status in enumerate(state.status):
                if status.report_of(TaskStatus).progress > served[robot]:
                    stop = world["tasks"][robot]["stops"][served[robot]]["at_m"]
                    goals += math.dist(state.positions[robot, :2], stop) < 0.5 * CELL
                    served[robot] += 1
    return goals / STEPS, sim.verdict().metrics["contacts"]


def published(path: Path, robots: int) -> float:
    runs = json.loads(path.read_text())
    return mean(each["metrics"]["avg_throughput"] for each in runs if each["env_grid_search"]["num_agents"] == robots)


def main() -> None:
    """Print one line per fleet size."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path, nargs="?", help="the data set")
    parser.add_argument("--robots", type=int, nargs="+", default=[32, 64, 96], choices=[32, 64, 96])
    parser.add_argument("--seed", type=int, default=0)
    chosen, rows = parser.parse_args(), []
    if chosen.folder is None:
        print("Nothing was measured: give the folder of the data set, as --help describes.")
        return
    sizes = sorted(chosen.robots, reverse=True)
    results = Parallel(n_jobs=2)(delayed(run)(chosen.folder, robots, chosen.seed) for robots in sizes)
    for robots, (goals, contacts) in sorted(zip(sizes, results, strict=True)):
        rivals = {name: f"{published(chosen.folder / f'{name}.json', robots):.2f}" for name in ("Follower", "RHCR")}
        rows.append({"Robots": robots, "Ours": f"{goals:.2f}", **rivals, "Contacts": contacts})
        print(rows[-1])
    store(*rows)
    sys.exit(any(contacts for _, contacts in results))


if __name__ == "__main__":
    main()
