"""The orders in force for one robot.

The operators' system and the robot's local services both write them. The tick reads them regardless of their source.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

import numpy as np

from swarm_consensus.motion.behaviour import Task
from swarm_consensus.robot.messages import Descent, Motors
from swarm_consensus.safety.reasons import Hold
from swarm_consensus.utilities.arrays import Array


@dataclass(frozen=True, slots=True)
class Area:
    """An ordered geofence."""

    index: int  # increases with each order
    corners: Sequence[tuple[float, float]]  # m
    altitude: tuple[float, float] | None = None  # m, lowest and highest; None: unchanged


@dataclass(frozen=True, slots=True)
class Confirmation:
    """An operator's word that a person has dealt with a load or an action."""

    tick: int = -1
    task: str | None = None  # whose load or action it concerns; None: any

    def covers(self, task: str, since: int) -> bool:
        """Return whether it concerns a task, and was given after a tick."""
        return self.tick > since and self.task in (None, task)


class ServiceOrders:
    """The orders that decide whether the robot takes tasks."""

    def __init__(self) -> None:
        self.suspended = ""  # the operator who has taken the robot out of service
        self.reinstated = Confirmation()  # the last `reinstate`
        self.emptied = Confirmation()  # the last `empty`


class CurrentTask:
    """The task and the geofence in force. Orders replace the mission's task."""

    def __init__(self, mission: Task) -> None:
        self._mission = mission
        self.task = mission
        self.area: Area | None = None  # None: no geofence was ordered
        self.is_mission = True  # no order has replaced the mission's behaviour or goal
        self._has_changed = False

    def change(self, task: Task, area: Area | None) -> None:
        self.task = task
        self.area = area
        self.is_mission = task.behaviour == self._mission.behaviour and _is_same(task.goal, self._mission.goal)
        self._has_changed = True

    def take_change(self) -> bool:
        """Return whether `change` was called since the last call."""
        has_changed = self._has_changed
        self._has_changed = False
        return has_changed


class ActiveOrders:
    """The orders in force; `task` is the initial one."""

    def __init__(self, task: Task) -> None:
        self.current = CurrentTask(task)
        self.halted: Hold | None = None  # by an operator
        self.halt_yields = False  # a `disarm` is newer than that halt, and takes precedence
        self.uncertain = False  # the robot does not know the orders: it has restarted, or its log has stopped
        self.released = -1  # tick of the last order that lifted a halt
        self.resume_at = -1  # tick of the last `resume`, by an operator or a local service
        self.disarmed: Hold | None = None
        self.arming_at: int | None = None  # tick of the `arm` or `disarm` in force; None: as the world file says
        self.descent: Descent = Descent.NONE  # by `land` or `home`
        self.rearmed = False  # an `arm` is newer than that order
        self.is_directed = False  # an operator has ordered a goal or a behaviour
        self.has_goal = False  # the task's goal is an ordered one, including its altitude
        self.altitude: float | None = None  # m, ordered for multirotors; it applies with the next `change`
        self.is_finished = False  # the mission has no work left, so a drone that has an autopilot returns and lands
        self.service = ServiceOrders()
        self.closed_zones: frozenset[str] = frozenset()  # by name
        self.freed: dict[tuple[str, str], int] = {}  # by the names of a zone and a robot: tick of the last `free`
        self.acting: Hold | None = None  # an action of a task is running
        # written by the life cycle, for systems:
        self.cruises = False  # the robot neither is on the ground, nor takes off, returns or lands
        self.descends = False  # the robot descends or stays down, overriding its behaviour
        self.motors: Motors = "disarmed"
        self.stop: Hold | None = None  # the halt, landing or disarming in force, whoever ordered it
        self.landed_at = -1  # tick of the last landing, which ends the orders to move that were given before it

    @property
    def task(self) -> Task:
        return self.current.task

    @property
    def area(self) -> Area | None:
        """The ordered geofence, if there is one."""
        return self.current.area

    def change(self, task: Task, area: Area | None) -> None:
        self.current.change(task, area)


def _is_same(one: Array | None, other: Array | None) -> bool:
    return one is other if one is None or other is None else bool(np.array_equal(one, other))
