"""Finds the robots that have work but get nowhere, whatever reason they give. A queue that moves is no standstill."""

from __future__ import annotations

import math
from collections.abc import Container, Iterator, Mapping, Sequence
from dataclasses import dataclass

from swarm_consensus.ground_station.client.concerns import Concern, StopClass, stop_class
from swarm_consensus.ground_station.client.zones import ZoneState
from swarm_consensus.robot.messages import Status
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.systems.charging.public import Docked
from swarm_consensus.systems.tasks.public import TaskStatus
from swarm_consensus.systems.zones.public import ZoneStatus

WAIT_S = 60.0  # without progress, after which a robot needs a person
SLOW_S = 300.0  # the same for an action, for charging and for the grant of a territory
STARVED_S = 600.0  # the same behind robots that do get on, except at a dock
_GAP_S = 10.0  # between two tasks, or two holders of a zone, which does not end a standstill or a queue
_STEP = 1.0  # m of progress; a robot that only shuffles stays within that
_RISE = 0.005  # of the state of charge, which is progress
_FULL = 0.9  # state of charge from which a robot may rest at its dock
_NO_WORK = TaskStatus("idle")


@dataclass(slots=True)
class _Headway:
    """Times are in s."""

    status: Status  # the latest
    seen: float
    anchors: tuple[tuple[float, ...], ...]  # m, where it was at its last two steps; going back is no progress
    lowest: float = math.inf  # state of charge since that last rose
    stood: float = 0.0  # with work, since its last progress
    advanced: float = -math.inf  # when that was
    charged: float = -math.inf  # when its state of charge last rose
    worked: float = -math.inf  # when it last had work
    queued: float = -math.inf  # when the robots that it waits for last got on

    @property
    def work(self) -> TaskStatus:
        return self.status.report_of(TaskStatus) or _NO_WORK

    @property
    def wants_charge(self) -> bool:
        return self.work.activity == "charging" and (self.status.charge or 0.0) < _FULL

    @property
    def patience(self) -> float:
        work = self.work
        if work.task is not None and work.activity in ("staying", "acting"):
            return SLOW_S + sum(stop.stay_ms for stop in work.task.stops[work.progress : work.progress + 1]) / 1000.0
        is_docked = self.status.report_of(Docked) is not None
        return SLOW_S if is_docked or self.status.reason in (Reason.ACTING, Reason.PARTING) else WAIT_S

    def update(self, name: str, status: Status, has_to_wait: bool, now: float) -> None:
        before, elapsed = self.work, min(now - self.seen, _GAP_S)
        self.status = status
        self.seen = now
        work, place = self.work, tuple(status.reference.tolist())
        if status.charge is not None:
            self.lowest = min(self.lowest, status.charge)
            if status.charge >= self.lowest + _RISE:
                self.lowest = status.charge
                self.charged = now
        has_served = (work.number == before.number and work.progress > before.progress) or any(
            (each.number, each.robot, each.ending) == (before.number, name, "done") for each in work.outcomes
        )
        is_charged = self.charged == now and work.activity == "charging"  # an idle battery's voltage recovers, too
        zones = status.report_of(ZoneStatus)
        if zones is not None and zones.awaited:  # a change of its waiting place is no progress, now or later
            self.anchors = (self.anchors[0], place)
        if has_served or is_charged or all(math.dist(place, each) >= _STEP for each in self.anchors):
            self.anchors = (place,) if has_served or is_charged else (self.anchors[-1], place)
            self.stood = 0.0
            self.advanced = now
        if has_to_wait or self.wants_charge or (work.task is not None and work.activity != "charging"):
            self.stood += elapsed
            self.worked = now
        elif now - self.worked > _GAP_S:
            self.stood = 0.0


class StandstillWatch:
    """Callers pass the time, s."""

    def __init__(self) -> None:
        self._robots: dict[str, _Headway] = {}

    def is_charging(self, name: str, now: float) -> bool:
        """Return whether a robot's state of charge is rising."""
        return name in self._robots and now - self._robots[name].charged < SLOW_S

    def is_busy(self, name: str, now: float) -> bool:
        """Return whether a robot had a task or was charging when it was last heard."""
        robot = self._robots[name]
        is_charging = robot.work.activity == "charging" and self.is_charging(name, now)
        return robot.work.task is not None or robot.wants_charge or is_charging

    def review(
        self, statuses: Mapping[str, Status | None], zones: Sequence[ZoneState], now: float
    ) -> Iterator[Concern]:
        """Take each robot's recent status, or None if it is silent, and yield the standstills."""
        heard = {}
        for name, status in statuses.items():
            if status is not None:
                own = heard[name] = self._robots.setdefault(name, _Headway(status, now, (tuple(status.reference),)))
                has_to_wait = stop_class(status, statuses) is StopClass.WAIT or status.reason is Reason.BLOCKED
                own.update(name, status, has_to_wait, now)
        holders = {zone.name: zone.holders for zone in zones}
        ahead = {name: _awaited(own.status, heard, holders) for name, own in heard.items()}
        for name, own in heard.items():
            if own.stood < own.patience - _GAP_S:
                continue
            if self._queue_moves(name, heard, ahead, now):
                own.queued = now
            is_queued = now - own.queued <= _GAP_S and (own.stood < STARVED_S or own.wants_charge)
            if own.stood >= own.patience and not is_queued:
                text = f"no progress for {own.stood:.0f} s: {_doing(own)}"
                yield Concern(name, "standstill", "warning", text, patience=0.0)

    def _queue_moves(
        self, name: str, heard: Mapping[str, _Headway], ahead: Mapping[str, Sequence[str]], now: float
    ) -> bool:
        """Return whether any robot for which this one waits, directly or through others, gets on."""
        rivals = [other for other in heard if other != name] if heard[name].wants_charge else []
        if any(
            self.is_charging(each, now) or (heard[each].wants_charge and _gets_on(heard[each], now)) for each in rivals
        ):
            return True
        queue = [name]
        for waiting in queue:
            queue += [other for other in ahead[waiting] if other not in queue]
        return any(_gets_on(heard[other], now) for other in queue[1:])


def _awaited(status: Status, heard: Container[str], holders: Mapping[str, Sequence[str]]) -> Sequence[str]:
    """Return the robots for which one waits: the one that it names, or the `holders` of a zone."""
    if status.detail in heard:
        return [status.detail]
    zones = status.report_of(ZoneStatus)
    return holders.get(zones.awaited, ()) if zones is not None and status.reason is Reason.WAITING else ()


def _gets_on(robot: _Headway, now: float) -> bool:
    is_busy = robot.worked == now and robot.patience > WAIT_S and robot.stood < robot.patience
    return is_busy or now - robot.advanced < WAIT_S - _GAP_S


def _doing(robot: _Headway) -> str:
    status, work = robot.status, robot.work
    if status.is_stopped or status.reason is Reason.WAITING:
        return status.text
    return status.errand or f"{work.activity}{'' if work.task is None else f' in task {work.task.name}'}"
