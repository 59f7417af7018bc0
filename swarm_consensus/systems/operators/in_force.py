"""The orders in force in a swarm, from what each robot reports of its copy of the log."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from swarm_consensus.motion.behaviours import COUPLED
from swarm_consensus.robot.messages import Obeyed, OrdersStatus
from swarm_consensus.scenario import Mission
from swarm_consensus.scenario.roster import goal_named

RELEASING = ("resume", "reinstate", "empty")  # these only end a state, so none is listed as in force


def applying(report: OrdersStatus) -> list[Obeyed]:
    """Return a robot's orders without the `RELEASING` ones, and without a landing that `arm` has ended."""
    armed = max((order.index for order in report.obeyed if order.action == "arm"), default=0)
    return [
        order
        for order in report.obeyed
        if order.action not in RELEASING and not (order.action in ("land", "home") and order.index < armed)
    ]


def follows_others(mission: Mission, name: str, behaviour: str) -> bool:
    """Return whether a robot without an ordered goal goes after a robot that is sent away, in its `behaviour`."""
    has_goal = mission.base or mission.agreed_goal or goal_named(mission, name) is not None
    is_coupled = behaviour in COUPLED or (behaviour == "rendezvous" and not has_goal)
    return is_coupled and name not in (mission.base, mission.leader)


def in_force(reports: Mapping[int, OrdersStatus]) -> list[dict[str, Any]]:
    """Return each order that a robot obeys, oldest first, for the console and the replay.

    `reports` are the latest ones by robot index. A robot that is cut off may obey an older order than the others, so
    each order lists its ``robots``. ``all`` is True if it addresses all robots, and all that report obey it.
    ``index`` is 0 for a halt that robots obey before the log has it.
    """
    found: dict[tuple[int, str, str], tuple[Obeyed, list[int]]] = {}
    for robot, report in sorted(reports.items()):
        for order in applying(report):
            found.setdefault((order.index, order.author, order.action), (order, []))[1].append(robot)
    return [
        {
            "index": order.index,
            "author": order.author,
            "action": order.action,
            "all": order.to_all and len(robots) == len(reports),
            "robots": robots,
            "points": [list(point) for point in order.points],
            "altitude": None if order.altitude is None else list(order.altitude),
            "behaviour": order.behaviour,
        }
        for _, (order, robots) in sorted(found.items())
    ]
