"""Judges by ground truth that robots get their work done, keep their charge, and never stand unreported."""

from __future__ import annotations

import math
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass

import shapely

from campaign.findings import CUT_OFF, JAM, Finding
from swarm_consensus.ground_station.client.alarms import Alarm
from swarm_consensus.robot.messages import Status
from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.systems.tasks.public import TaskStatus

JAM_S = 45.0  # for which a robot with work may stand without any fault; a longer stop is counted
PATIENCE_S = 150.0  # without a fault, in which it must serve a stop or charge. Robots avoid a door for 60 s of that.
REPORTED_S = 75.0  # the gateway's 60 s for a standstill, its 10 s between two tasks, and the age of a status
SILENT_S = 15.0  # the gateway's 10 s for a silent robot, and the age of a status
_STEP = 1.5  # m; a robot that stays within that stands. The gateway's 1 m applies to the setpoint.
_REST_S = 10.0  # without work or motion, after which a robot has finished
_CHARGED = 0.005  # of the capacity
_QUEUE = 8.0  # m, within which a robot may wait for another


@dataclass(frozen=True)
class Sight:
    """What the judge sees of a site, beside the engine."""

    statuses: Sequence[Status | None]  # on board, whether or not a station receives them
    loaded: Collection[str]  # robots with a load on their deck
    acting: Collection[str]  # robots whose lift moves
    has_orders: bool  # some are open
    has_fault: bool  # that may hold robots up
    barred: Collection[str]  # zones that are closed or jammed
    reached: Collection[int]  # robots with coverage and power
    alarms: Sequence[Alarm]


@dataclass
class _Course:
    """One robot's past. Times are in s."""

    anchor: tuple[float, float]  # m
    lowest: float  # state of charge since that last rose
    place: tuple[float, float] = (math.inf, math.inf)  # m, at the last look
    moved: float = 0.0  # when it left the previous anchor
    stirred: float = 0.0  # when it last had work or moved at all
    rested: float = 0.0  # when it last had finished
    worked: float = -math.inf  # when it last had work
    free: float = 0.0  # when it last had been without work for `_REST_S`
    served: float = -math.inf  # when it last acted or charged
    charged: float = -math.inf
    heard: float = 0.0  # when it was last within the gateway's reach
    excused: float = 0.0  # when its stop last had an alarm, or needed none
    is_jammed: bool = False

    @property
    def advanced(self) -> float:
        return max(self.moved, self.served)


class SiteJudge:
    """Call `look` in each tick, or at least twice a second.

    A robot *has work* if it has a load, holds a task, must charge or is stopped. Without a fault it must serve a stop
    or gain charge within `patience_s`, unless it waits for a charger that another uses. Otherwise it is in a *trap* if
    it stands, and in a *livelock* if it moves. The latter also applies to a robot without work that never comes to
    rest, and both to a fleet that serves none of the open orders.

    Attributes
    ----------
    findings
        Failures and jams.
    gained
        The charge that all robots have taken, in capacities.
    """

    def __init__(self, engine: Engine, patience_s: float = PATIENCE_S) -> None:
        self._engine = engine
        self._patience = patience_s
        self._names = [robot.name for robot in engine.robots]
        charges = engine.batteries.share.tolist()
        self._courses = [_Course(robot.position[:2], low) for robot, low in zip(engine.robots, charges, strict=True)]
        control = engine.scenario.control
        self._unheard_s = control.unheard_s * (control.separation == "scanner")
        self._faulty = 0.0  # s, when the last fault ended
        self._idle = 0.0  # s, when no order was open
        self._excused = 0.0  # s, when there was an alarm, or a robot may have worked unheard
        self.findings: list[Finding] = []
        self.gained = 0.0

    def has_served_since(self, robot: int, time: float) -> bool:
        return self._courses[robot].served > time

    def look(self, sight: Sight) -> None:
        engine, now = self._engine, self._engine.time
        self._faulty = now if sight.has_fault else self._faulty
        self._idle = self._idle if sight.has_orders else now
        present = [robot for robot in range(len(self._names)) if robot not in engine.off_site]
        for robot in present:
            self._follow(robot, sight)
        for robot in present:
            if engine.batteries.empty[robot]:
                kind = "empty_battery" if self._can_reach_dock(robot, sight.barred) else CUT_OFF
                self._find(kind, robot, "has an empty battery", sight)
            self._check_progress(robot, sight)
            self._check_report(robot, sight)
        self._check_fleet(sight)

    def _follow(self, robot: int, sight: Sight) -> None:
        engine, now, course = self._engine, self._engine.time, self._courses[robot]
        place, charge = tuple(engine.truth.position[robot, :2].tolist()), float(engine.batteries.share[robot])
        course.lowest = min(course.lowest, charge)
        if charge >= course.lowest + _CHARGED:
            self.gained += charge - course.lowest
            course.lowest, course.charged, course.served = charge, now, now
        if self._names[robot] in sight.acting:
            course.served = now
        if math.dist(place, course.anchor) >= _STEP:
            course.anchor, course.moved = place, now
        if self._has_work(robot, sight):
            course.worked = now
        if course.worked == now or math.dist(place, course.place) > 0.05:
            course.place, course.stirred = place, now
        course.free = now if now - course.worked > _REST_S else course.free
        course.rested = now if now - course.stirred > _REST_S else course.rested
        course.heard = now if robot in sight.reached else course.heard

    def _has_work(self, robot: int, sight: Sight) -> bool:
        status = sight.statuses[robot]
        report = status and status.report_of(TaskStatus)
        is_busy = report and (report.task or report.activity == "charging" or status.errand or status.is_stopped)
        return self._names[robot] in sight.loaded or bool(is_busy)

    def _waits_for_charger(self, robot: int, sight: Sight) -> bool:
        status, now = sight.statuses[robot], self._engine.time
        report = status and status.report_of(TaskStatus)
        return bool(report) and report.activity == "charging" and any(now - e.charged < JAM_S for e in self._courses)

    def _check_progress(self, robot: int, sight: Sight) -> None:
        now, course = self._engine.time, self._courses[robot]
        if self._waits_for_charger(robot, sight):
            course.rested = now
        begin = max(course.served, course.rested, self._faulty)
        stood = now - max(begin, course.moved, course.free)
        if now - begin > self._patience:
            kind = "trap" if stood > JAM_S else "livelock"
            self._find(kind, robot, f"has neither served a stop nor charged for {now - begin:.0f} s", sight)
        elif stood > JAM_S and not course.is_jammed:
            self._find(JAM, robot, f"has stood for {stood:.0f} s", sight)
        course.is_jammed = stood > JAM_S

    def _check_report(self, robot: int, sight: Sight) -> None:
        """The times are those of docs/specification/gateway.md. A station cannot tell a dead spot from a failure."""
        now, course = self._engine.time, self._courses[robot]
        if any(self._names[robot] in alarm.robots for alarm in sight.alarms):
            course.excused = now
            return
        if now - course.heard > self._unheard_s + SILENT_S:
            self._find("unreported_stop", robot, f"is unheard for {now - course.heard:.0f} s without an alarm", sight)
        if course.heard < now or self._waits_for_charger(robot, sight) or self._is_in_moving_queue(robot, sight):
            course.excused = now
        if (stood := now - max(course.advanced, course.free, course.excused)) > REPORTED_S:
            self._find("unreported_stop", robot, f"has stood for {stood:.0f} s without an alarm", sight)

    def _is_in_moving_queue(self, robot: int, sight: Sight) -> bool:
        status, now, own = sight.statuses[robot], self._engine.time, self._courses[robot]
        is_waiting = status is not None and status.reason in (Reason.WAITING, Reason.GIVING_WAY)
        near = [each for each in self._courses if each is not own and math.dist(each.place, own.place) < _QUEUE]
        return is_waiting and any(each.served == now or (each.moved == now == each.worked) for each in near)

    def _check_fleet(self, sight: Sight) -> None:
        now = self._engine.time
        unserved = now - max(self._idle, self._faulty, *[each.served for each in self._courses])
        stood = now - max(self._idle, *[each.advanced for each in self._courses])
        is_heard = all(e.heard == now for robot, e in enumerate(self._courses) if robot not in self._engine.off_site)
        self._excused = now if sight.alarms or not is_heard else self._excused
        if unserved > self._patience:
            self._find("trap" if stood > JAM_S else "livelock", None, f"serves no order for {unserved:.0f} s", sight)
        elif (quiet := min(stood, now - self._excused)) > REPORTED_S:
            self._find("unreported_stop", None, f"has stood for {quiet:.0f} s with open orders and no alarm", sight)

    def _can_reach_dock(self, robot: int, barred: Collection[str]) -> bool:
        scenario, place = self._engine.scenario, shapely.Point(self._courses[robot].place)
        walls = [each.polygon_m for each in (*scenario.obstacles, *[e for e in scenario.zones if e.name in barred])]
        closed = shapely.union_all([shapely.Polygon(each) for each in walls]).buffer(0.1)
        floor = shapely.Polygon(fence_corners(scenario.bounds_m)).difference(closed)
        room = min(shapely.get_parts(floor), key=place.distance)
        return any(room.contains(shapely.Point(dock.position_m)) for dock in scenario.docks)

    def states(self, sight: Sight) -> Iterator[str]:
        """Yield where each robot on the site is, and what it says."""
        for robot, (name, status) in enumerate(zip(self._names, sight.statuses, strict=True)):
            x, y = self._engine.truth.position[robot, :2]
            says = ["off"] if status is None else [status.text, status.errand, *status.active]
            says += ["loaded"] * (name in sight.loaded) + ["unheard"] * (robot not in sight.reached)
            if robot not in self._engine.off_site:
                yield f"{name} at ({x:.1f}, {y:.1f}): {'; '.join(filter(None, says))}"

    def _find(self, kind: str, robot: int | None, what: str, sight: Sight) -> None:
        who, states = "the fleet" if robot is None else self._names[robot], ". ".join(self.states(sight))
        self.findings.append(Finding(kind, f"{who} {what}, at {self._engine.time:.0f} s. {states}"))
