"""Fleets of up to 100 rovers that have more orders than they can serve, and what a run shows of the log."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

import numpy as np

from experiments.task_runs import boards, delivery, unrecorded
from swarm_consensus.run.garbage import infrequent_collection
from swarm_consensus.systems.shared_log.status import LogStatus

CART = {"kind": "rover", "like": "rover", "radius_m": 0.25, "speed_m_s": 1.0, "tracking_m": 0.2}
ORDERS = 6  # per robot, besides those that it could finish
_RACKS = [(x, y) for x in (8, 25, 42, 59) for y in (9.5, 19.5, 29.5, 39.5)]  # m, south-western corners


def depot(robots: int, loss: float, duration: float, seed: int = 0, **more: Any) -> dict[str, Any]:
    """Return a hall of 80 by 50 m with 16 racks. Starts and stops are spread evenly over its free floor."""
    rng = np.random.default_rng(seed)
    places = [[x, y] for x in range(2, 80, 2) for y in range(2, 50, 2) if y % 10]
    starts = rng.choice(places, robots, replace=False).tolist()
    count = robots * (ORDERS + int(duration / 40.0))
    return {
        "file_version": 1,
        "name": "depot",
        "bounds_m": [[0, 0], [80, 50]],
        "obstacles": [{"polygon_m": [[x, y], [x + 12, y], [x + 12, y + 1], [x, y + 1]]} for x, y in _RACKS],
        "radio": {"range_m": 100, "loss": loss},
        "control": {"rate_hz": 10},
        "vehicles": {"cart": CART},
        "robots": [{"name": f"bot_{i}", "vehicle": "cart", "position_m": start} for i, start in enumerate(starts)],
        "mission": {"behaviour": "tasks"},
        "agreement": {},
        "tasks": [delivery(f"order_{k}", *rng.choice(places, 2, replace=False).tolist()) for k in range(count)],
        "expect": {"contacts": 0, "one_log": True},
        "duration_s": duration,
    } | more


@dataclass(frozen=True)
class FleetShift:
    """`busy` and `entries` are of the second half of a run, when the orders have been submitted."""

    done: int  # by the ground truth
    busy: float  # share of the robots that hold a task
    entries: float  # of the log, per finished task
    problems: list[str]


def run_shift(world: dict[str, Any], seed: int = 0) -> FleetShift:
    sim, samples = unrecorded(world, seed), []
    with infrequent_collection():
        while not sim.done:
            commits = [status.report_of(LogStatus).commit for status in sim.step().status]
            board = boards(sim)[int(np.argmax(commits))]
            samples.append((len(board.held) / len(commits), max(commits), board.counts["done"]))
    verdict = sim.verdict()
    problems = [f"{each.name} {each.value}: {each.detail}" for each in verdict.expectations if not each.held]
    if missing := board.submitted - len(board.open) - verdict.metrics["tasks_done"]:
        problems.append(f"{missing} tasks are neither open nor truly done; the log has {board.counts}")
    busy, commits, done = np.array(samples[len(samples) // 2 :]).T
    entries = np.ptp(commits) / max(np.ptp(done), 1)
    return FleetShift(verdict.metrics["tasks_done"], busy.mean(), entries, problems)
