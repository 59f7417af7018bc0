"""Random worlds with tasks and faults, the checks of a run, and mutants of the lease and the token."""

from __future__ import annotations

from collections import Counter
from contextlib import nullcontext
from dataclasses import dataclass
from typing import Any
from unittest.mock import patch

import numpy as np

from swarm_consensus import Simulation
from swarm_consensus.run.garbage import infrequent_collection
from swarm_consensus.systems.tasks.board.board import TaskBoard
from swarm_consensus.systems.tasks.board.client import TaskClient
from swarm_consensus.systems.tasks.component import TasksComponent
from swarm_consensus.systems.tasks.evaluation.device import TaskExecutor
from swarm_consensus.systems.tasks.worker.worker import TaskWorker

RATE = 5  # ticks per second
FAULTS_END_S = 40.0
LONGEST_S = 500.0
SHELF = [[3.5, 2.7], [5.5, 2.7], [5.5, 3.3], [3.5, 3.3]]
PLACES = [[1, 2], [1, 3.5], [1, 5], [3.5, 5], [5.5, 5], [8, 5], [8, 3.5], [4.5, 4], [4.5, 2]]


def world(tasks: list[dict], robots: int = 3, **more: Any) -> dict[str, Any]:
    """Return a small hall with a shelf, in which rovers start along the southern wall."""
    return {
        "file_version": 1,
        "name": "hall",
        "bounds_m": [[0, 0], [9, 6]],
        "radio": {"range_m": 20.0},
        "obstacles": [{"polygon_m": SHELF}],
        "robots": [
            {"name": f"bot_{i + 1}", "vehicle": "cart", "position_m": [1 + 1.2 * i, 0.7]} for i in range(robots)
        ],
        "vehicles": {"cart": {"kind": "rover", "like": "rover", "speed_m_s": 0.6, "tracking_m": 0.2}},
        "mission": {"behaviour": "tasks"},
        "agreement": {"election_s": 2},
        "tasks": tasks,
        "control": {"rate_hz": RATE},
        "expect": {"contacts": 0, "one_log": True},
        "duration_s": LONGEST_S,
    } | more


def outpost(tasks: list[dict], apart: float = 60.0, **more: Any) -> dict[str, Any]:
    """Return a base with two rovers, whose chain of links reaches less than 6 m of a site that is 10 m long."""
    places = {"base": [0, 0], "bot_1": [1.3, 0.8], "bot_2": [1.3, -0.8]}
    site = {
        "bounds_m": [[-2, -4], [10, 4]],
        "radio": {"range_m": 3.0, "loss": 0.1},
        "obstacles": [],
        "robots": [{"name": name, "vehicle": "cart", "position_m": place} for name, place in places.items()],
        "vehicles": {"cart": {"kind": "rover", "like": "rover", "speed_m_s": 0.9, "tracking_m": 0.3}},
        "mission": {"behaviour": "tasks", "base": "base"},
        "control": {"rate_hz": RATE, "apart_s": apart},
    }
    return world(tasks) | site | more


def delivery(name: str, start: list[float], end: list[float], **more: Any) -> dict[str, Any]:
    return {"name": name, "stops": [{"at_m": start, "action": "load"}, {"at_m": end, "action": "unload"}]} | more


def unrecorded(content: dict[str, Any], seed: int = 0) -> Simulation:
    """Return a simulation that has a verdict, but spends no time on a recording."""
    sim = Simulation(content, seed=seed)
    sim._engine.observers.remove(sim._record.recorder)
    return sim


def boards(sim: Simulation) -> list[TaskBoard]:
    """Return the boards of the running robots."""
    agents = [agent for agent, alive in zip(sim._loop.agents, sim.state.alive, strict=True) if alive]
    return [agent.part(TasksComponent).board for agent in agents]


def executor_of(sim: Simulation) -> TaskExecutor:
    return next(device for device in sim._engine.devices if isinstance(device, TaskExecutor))


def random_world(seed: int) -> dict[str, Any]:
    """Return 3 or 4 rovers with 3 or 4 tasks. All faults end, except for one crash in every twentieth world.

    No other robot restarts in such a world: if all did, none would know where the wreck is, and none would move.
    """
    rng = np.random.default_rng(seed)
    names = [f"bot_{i + 1}" for i in range(rng.choice([3, 3, 3, 4]))]
    tasks = []
    for index in range(rng.integers(3, 5)):
        first, second = [PLACES[each] for each in rng.choice(len(PLACES), 2, replace=False)]
        kind, task = rng.random(), delivery(f"task_{index}", first, second, at_s=float(rng.choice([0, 0, 0, 12])))
        if kind > 0.5:
            task["stops"] = [{"at_m": first, "action": "inspect", "stay_s": 1}, {"at_m": second}][: 1 + (kind > 0.75)]
        tasks.append(task | {"priority": int(rng.integers(2))})

    def period() -> tuple[float, float]:
        start = round(rng.uniform(2.0, 16.0), 1)
        return start, round(start + rng.uniform(4.5, FAULTS_END_S - 16.0), 1)

    faults, partitions = [], []
    if seed % 10 == 5:  # the whole fleet loses power
        start, end = period()
        faults = [{"robot": name, "crash_s": start, "restart_s": end} for name in names]
    for rank, name in enumerate([] if faults else rng.permutation(names).tolist()):
        (start, end), kind = period(), rng.choice(["crash_s", "shutdown_s", "mute_s", "deaf_s", "partition", "none"])
        kind = "mute_s" if seed % 20 == 19 and kind in ("crash_s", "shutdown_s") else kind
        if seed % 20 == 19 and rank == 0:
            faults.append({"robot": name, "crash_s": start})
        elif kind == "partition" and not partitions:
            partitions.append({"from_s": start, "until_s": end, "groups": [[name]]})
        elif kind.endswith("_s"):
            faults.append(
                {"robot": name, str(kind): start, "until_s" if kind in ("mute_s", "deaf_s") else "restart_s": end}
            )
    more = {
        "faults": faults,
        "radio": {"range_m": 20.0, "loss": round(rng.uniform(0, 0.2), 2), "partitions": partitions},
    }
    if seed % 2 == 0:
        more["battery"] = {"capacity_j": 900, "idle_w": 1, "motion_j_m": 8, "charge_w": 90}
        more["battery"]["start"] = {name: round(rng.uniform(0.35, 0.6), 2) for name in names}
        more["docks"] = [{"name": "dock", "position_m": [7.6, 1.4], "reach_m": 0.6, "power_w": 90}]
        more["agreement"] = {"election_s": 2, "permits": {}}
        more["expect"] = {"contacts": 0, "one_log": True, "run_dry": 0}
    return world(tasks, len(names), **more)


@dataclass(frozen=True)
class Result:
    problems: list[str]
    counts: Counter[str]


def checked_run(content: dict[str, Any], seed: int = 0, action_s: float = 2.0) -> Result:
    """Run a world until the faults are over and nothing but stranded loads is open. Each action takes `action_s`."""
    sim, began = unrecorded(content, seed), {}
    executor_of(sim).callback = lambda request: (
        sim.state.time >= began.setdefault(request.key, sim.state.time) + action_s or None
    )
    names, holders = {task["name"] for task in content["tasks"]}, set()
    dead = {fault["robot"] for fault in content["faults"] if "crash_s" in fault and "restart_s" not in fault}

    periods = [*content["faults"], *content["radio"].get("partitions", ())]
    over = 2.0 + max([value for each in periods for key, value in each.items() if key.endswith("_s")], default=0.0)

    def unsettled(board: TaskBoard) -> set[str]:
        stranded = {entry.task.name for entry, part in board.held.values() if part.stranded and dead}
        return names - stranded - {outcome.name for outcome in board.outcomes}

    while not sim.done and (sim.state.time < over or any(map(unsettled, boards(sim)))):
        for _ in range(RATE):
            sim.step()
        holders |= {(entry.number, robot) for board in boards(sim) for robot, (entry, _) in board.held.items()}
    verdict, board = sim.verdict(), boards(sim)[0]
    problems = [f"{each.name} {each.value}: {each.detail}" for each in verdict.expectations if not each.held]
    if left := unsettled(board):
        problems.append(f"{'unfinished' if left <= board.named.keys() else 'lost'}: {', '.join(sorted(left))}")
    failed = [each for each in board.outcomes if each.ending == "failed"]
    problems += [] if dead else [f"failed: {each.name}: {each.why}" for each in failed]  # a wreck may lie on a stop
    if verdict.metrics["tasks_done"] != board.counts["done"]:
        problems.append(f"done: {board.counts['done']} in the log, {verdict.metrics['tasks_done']} by ground truth")
    counts = Counter(tasks=len(names), done=verdict.metrics["tasks_done"], failed=len(failed), open=len(board.open))
    counts["takeovers"] = len(holders) - len({number for number, _ in holders})
    return Result(problems, counts)


def _unfenced(follow_log: Any) -> Any:
    def follow(self: TaskWorker, tick: int, here: Any) -> Any:
        entry = self.execution and self._board.open.get(self.execution.number)
        if not (entry and entry.parts[0].robot) or self.execution.is_done:
            return follow_log(self, tick, here)
        self.execution.follow(entry, entry.parts[0], tick)
        return entry.parts[0]

    return follow


MUTANTS = {
    "": nullcontext,
    # a holder acts although its lease has ended
    "no lease": lambda: patch.object(TaskClient, "has_lease", lambda *_: True),
    # the leader never ends a lease
    "no expiry": lambda: patch.object(TaskBoard, "_expire", lambda *_: None),
    # a former holder takes the lease of its successor for its own
    "no token": lambda: patch.object(TaskWorker, "_follow_log", _unfenced(TaskWorker._follow_log)),
}


def random_run(seed: int, mutant: str = "") -> Result:
    with MUTANTS[mutant](), infrequent_collection():
        return checked_run(random_world(seed), seed)
