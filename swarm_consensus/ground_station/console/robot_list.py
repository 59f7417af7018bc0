"""The list beside the map: one row per robot, and the conditions that raise alarms."""

from __future__ import annotations

import math
from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Any, Literal, TypeAlias

from swarm_consensus.ground_station.client.concerns import UNREADY, Concern, robot_concerns
from swarm_consensus.ground_station.client.standstill import WAIT_S
from swarm_consensus.ground_station.console.outcomes import is_halted
from swarm_consensus.ground_station.console.picture import SwarmPicture
from swarm_consensus.network.frame import unpack_ids
from swarm_consensus.robot.messages import Fix, LifeState, Status
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.systems.operators.public import follows_others
from swarm_consensus.systems.tasks.public import TaskStatus

Checks: TypeAlias = Sequence[tuple[bool, str]]
"""Preflight results: whether each check has passed, and its text."""

_GONE = {"left": "shut down", "away": "away from the site", "retired": "retired"}
_UNLINKED = (Reason.LEFT, Reason.NOT_ACKNOWLEDGED)
_NO_FRAMES = "its status arrives, but no frames"
Level: TypeAlias = Literal["ok", "idle", "warning", "error"]
_STILL = 0.02  # m/s; a slower setpoint stands
_NOISE = 0.25  # m/s, that a vehicle at rest may measure
_PARKED = (LifeState.READY, LifeState.LANDED)
_IDLE = (Reason.ARRIVED, Reason.WAITING, Reason.NO_INPUT, Reason.ACTING)


class RobotList:
    """The robots of a picture at the time `now`, s.

    `refused` are the robots whose frames are being refused, and `checks` the preflight results by name.
    """

    def __init__(
        self, picture: SwarmPicture, refused: Collection[int | None], checks: Mapping[str, Checks], now: float
    ) -> None:
        self._picture = picture
        self._refused = refused
        self._checks = checks
        self._now = now
        self._gone = picture.gone(now)
        self._holders = picture.holders(now)
        self._apart = {robot: holder for robot, holder in self._holders.items() if holder.is_out_of_range}
        self._in_dead_spots = picture.in_dead_spots(now)

    def rows(self) -> list[dict[str, Any]]:
        """Return the rows in roster order. A value that is not known is None."""
        return [self._row(robot, name) for robot, name in enumerate(self._picture.names)]

    def concerns(self) -> Iterator[Concern]:
        """Yield the conditions that the frames show, or their absence. `FleetConcerns` has those of the statuses."""
        picture = self._picture
        expected = [robot for robot, gone in enumerate(self._gone) if not gone and robot not in self._apart]
        silent = [robot for robot in expected if self._silence(robot)]
        if len(silent) == len(expected) > 1:
            may_be_at_work = all(robot in self._in_dead_spots for robot in silent)
            yield Concern("", "silent", "error", "no robot is heard", patience=WAIT_S * may_be_at_work)
        else:
            missed = [robot for robot in silent if robot not in self._in_dead_spots]
            yield from (Concern(picture.names[robot], "silent", "error", self._silence(robot)) for robot in missed)
        yield from self._late()
        if picture.control.redundancy and (groups := self._groups()) > 1:
            yield Concern("", "partition", "warning", f"the maintained links form {groups} separate groups")
        if silent and all(self._silence(robot) == _NO_FRAMES for robot in expected):
            repair = "use --seal simulated with 'swarm run', and only there; else check that multicast passes"
            yield Concern("", "no frames", "error", f"statuses arrive, but no frames: {repair}")

    def _late(self) -> Iterator[Concern]:
        """Yield the holders that are not back by their deadline. One that an order keeps away is not listed."""
        for robot, holder in self._holders.items():
            name, status = self._picture.names[robot], self._picture.status.get(robot)
            if holder.is_late and not holder.is_heard and not self._gone[robot]:
                yield Concern(name, "overdue", "error", f"{holder.text}: search its territory of {holder.area}")
            elif holder.is_late and holder.is_heard and status is not None and status.reason is Reason.PARTING:
                yield Concern(name, "overdue", "warning", f"{holder.text}: {activity_of(status, 0.0)}")

    def _groups(self) -> int:
        """Count the groups of maintained links. A return place stands in for the links that its robot had."""
        parts = self._picture.parts(self._now)
        labels = [part if part >= 0 else -1 - robot for robot, part in enumerate(parts)]
        for robot, holder in self._holders.items():
            linked = () if holder.territory is None else unpack_ids(holder.territory.links)
            joined = {label for other, label in enumerate(labels) if other in linked}
            labels = [labels[robot] if label in joined else label for label in labels]
        return len({labels[robot] for robot, part in enumerate(parts) if part >= 0 and self._keeps_links(robot)})

    def _keeps_links(self, robot: int) -> bool:
        """Return whether a robot should be connected to the others, unlike one that is on the ground or leaves."""
        status = None if robot in self._holders else self._picture.fresh_status(robot, self._now)
        return status is not None and status.state is LifeState.IN_SWARM and status.reason not in _UNLINKED

    def _silence(self, robot: int) -> str:
        """Return why no frame of a robot is accepted; '' if one is, or if it has no position to send yet."""
        age, status = self._picture.age(robot, self._now), self._picture.fresh_status(robot, self._now)
        if self._picture.is_heard(robot, self._now):
            return ""
        if robot in self._refused or None in self._refused:
            return "its frames are refused"
        if status is not None:
            return "" if status.state in (LifeState.BOOTING, LifeState.PREFLIGHT) else _NO_FRAMES
        return "never heard" if math.isinf(age) else f"not heard for {age:.0f} s"

    def _row(self, robot: int, name: str) -> dict[str, Any]:
        picture, now = self._picture, self._now
        status, place, via = picture.status.get(robot), picture.place(robot), picture.via.get(robot, robot)
        level, activity = self._condition(robot, name)
        is_heard = picture.is_heard(robot, now)
        return {
            "name": name,
            **self._conduct(robot, name),
            "activity": activity,
            "level": level,
            "gone": self._gone[robot],
            "apart": robot in self._apart,
            "age": _rounded(picture.age(robot, now), 1),
            "stale": not is_heard,
            "via": None if via == robot else picture.names[via],
            "altitude": None if place is None else _rounded(place[2], 1),
            "speed": _rounded(picture.speed(robot, now), 2) if is_heard else None,
            "link": {
                "station": _rounded(picture.reception(robot, now), 2),
                "neighbours": None if status is None else _rounded(status.reception, 2),
                "count": None if status is None else len(status.held),
            },
            "preflight": _preflight(self._checks.get(name, ()), status),
            **_reported(status),
        }

    def _condition(self, robot: int, name: str) -> tuple[Level, str]:
        """Return the level of a robot's row, and what the robot does. The first condition that holds decides."""
        picture = self._picture
        if gone := self._gone[robot]:
            return "idle", _GONE.get(gone, gone)
        if (holder := self._apart.get(robot)) is not None:
            return "error" if holder.is_late else "idle", holder.text
        if silence := self._silence(robot):
            return ("warning", f"{silence}; it may be moving") if robot in self._in_dead_spots else ("error", silence)
        status, frame = picture.status.get(robot), picture.frames.get(robot)
        if status is None or picture.fresh_status(robot, self._now) is None:
            return "warning", "its status is not received"
        commanded = 0.0 if frame is None else math.hypot(*frame.velocity)  # m/s
        activities = [*_task_activities(status.report_of(TaskStatus)), activity_of(status, commanded)]
        return level_of(name, status, commanded, picture.names), " · ".join(activities)

    def _conduct(self, robot: int, name: str) -> dict[str, Any]:
        """Return the entries of a row that decide which orders the console offers. They need a recent status."""
        status = self._picture.fresh_status(robot, self._now)
        behaviour, goal = ("", None) if status is None else (status.behaviour, status.orders and status.orders.goal)
        meets_at_goal = bool(goal) and behaviour == "rendezvous"
        return {
            "halted": status is not None and is_halted(status),
            "behaviour": behaviour,
            "follows": not meets_at_goal and follows_others(self._picture.mission, name, behaviour),
        }


def _task_activities(work: TaskStatus | None) -> Iterator[str]:
    if work is None:
        return
    if work.out_of_service:
        yield f"takes no tasks: {work.out_of_service}"
    if work.task is not None:
        load = ", loaded" if work.is_loaded else ""
        yield f"{work.task.name}: {work.activity}{load}"
    elif work.load:
        yield f"has the load of {work.load}"


def _preflight(checks: Checks, status: Status | None) -> list[dict[str, Any]] | None:
    """Return the results of the station's `checks`, and the robot's own unless a failed check explains that."""
    if all(passed for passed, _ in checks):
        checks = [*_own_checks(status), *checks]
    return [{"passed": passed, "text": text} for passed, text in checks] or None


def _reported(status: Status | None) -> dict[str, Any]:
    if status is None:
        return dict.fromkeys(("state", "reason", "charge", "lambda2", "gnss", "home"))
    gnss = None
    vehicle = status.vehicle
    if vehicle is not None and (vehicle.fix is not Fix.GOOD or vehicle.horizontal):  # else it may have no receiver
        bounds = {"horizontal": vehicle.horizontal, "vertical": vehicle.vertical}
        gnss = {"fix": vehicle.fix.value, **{axis: _rounded(bound or None, 2) for axis, bound in bounds.items()}}
    numbers = {"charge": _rounded(status.charge, 3), "lambda2": _rounded(status.lambda2, 3)}
    return {"state": status.state.value, "reason": status.reason.value, "gnss": gnss, "home": status.home, **numbers}


def _own_checks(status: Status | None) -> Checks:
    """Return the outcome of the checks that a robot makes itself before it arms."""
    if status is not None and status.state in (LifeState.BOOTING, LifeState.PREFLIGHT):
        return [(False, status.text)]
    is_ready = status is not None and status.state in (LifeState.READY, LifeState.LANDED)
    return [(True, "ready to arm")] if is_ready else []


def _rounded(value: float | None, digits: int) -> float | None:
    """Round a number for JSON, which has no NaN or infinity."""
    return round(value, digits) if value is not None and math.isfinite(value) else None


def activity_of(status: Status, speed: float) -> str:
    """Return what a robot does, or why it stands. `speed` is that of its setpoint, m/s."""
    if status.is_stopped or status.reason in _IDLE:
        return status.text
    if status.state is not LifeState.IN_SWARM:
        return str(status.state.value).replace("_", " ")
    if status.errand:
        return status.errand
    doing = "moving" if _moves(status, speed) else "standing"
    return f"{doing}, limited by {status.held_up_by}" if status.held_up_by else doing


def level_of(name: str, status: Status, speed: float, names: Collection[str]) -> Level:
    levels = {concern.level for concern in robot_concerns(name, status, names)}
    if levels:
        return "error" if "error" in levels else "warning"
    is_active = _moves(status, speed) or status.state not in (LifeState.IN_SWARM, *_PARKED, *UNREADY)
    return "ok" if is_active else "idle"


def _moves(status: Status, speed: float) -> bool:
    return speed > _STILL or (status.speed or 0.0) > _NOISE
