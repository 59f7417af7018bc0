"""A small world with tasks, and a long queue, for the tests of the console."""

from __future__ import annotations

from typing import Any

from small_world import small_world

from swarm_consensus.systems.tasks.board.board import OPEN, TaskBoard
from swarm_consensus.systems.tasks.board.listing import rows
from swarm_consensus.systems.tasks.model.commands import Bid, Update, pack
from swarm_consensus.systems.tasks.model.task import StoredTask, TaskStop

MARKUP = '<img src=x onerror="throw 1">'


def task_world(**changes: Any) -> dict[str, Any]:
    """Return a site of 10 by 10 m with three rovers in its west, and a wall around [3, 3]."""
    world = {
        "bounds_m": [[-5, -5], [5, 5]],
        "obstacles": [{"polygon_m": [[2, 2], [4, 2], [4, 4], [2, 4]]}],
        "radio": {"range_m": 20},
        "control": {"rate_hz": 10},
        "robots": [{"name": name, "vehicle": "rover", "position_m": [-3, 2 * i - 2]} for i, name in enumerate("abc")],
        "mission": {"behaviour": "tasks"},
        "agreement": {},
        "duration_s": 600,
    }
    return small_world(**world | changes)


def long_queue(held: dict[str, int]) -> dict[str, Any]:
    """Return the page's queue with the most tasks that can be open; `held` has the number of some robots' tasks."""
    board = TaskBoard()
    for number in range(1, OPEN + 1):
        x, y = 20 * (number % 40) - 400, 30 * (number // 40) - 400
        board.add(number, StoredTask(f"order_{number}", (TaskStop(x, y, "load"), TaskStop(y, x + 5))))
    for robot, number in held.items():
        board.apply(0, pack(Update(robot, 0, (0, 0), bids=(Bid(number, 0, 2, 0),))))
    return {"rows": rows(board), "counts": {"open": len(board.open), **board.counts}, "problem": ""}
