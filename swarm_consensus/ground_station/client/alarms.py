"""The alarms of a fleet, from its robots' statuses alone. See docs/specification/gateway.md."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import zip_longest
from typing import Literal

import msgspec

from swarm_consensus.ground_station.client.concerns import JOIN_S, RAISE_S, SETTLE_S, Concern, robot_concerns
from swarm_consensus.ground_station.client.shut_doors import ShutDoors
from swarm_consensus.ground_station.client.silence import SilenceRule
from swarm_consensus.ground_station.client.standstill import WAIT_S, StandstillWatch
from swarm_consensus.ground_station.client.zones import ZoneState, zone_states
from swarm_consensus.robot.messages import Status
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.safety.territory import ClaimStage
from swarm_consensus.scenario import Scenario
from swarm_consensus.systems.operators.public import FREE
from swarm_consensus.systems.shared_log.public import LogStatus
from swarm_consensus.systems.tasks.public import TaskStatus
from swarm_consensus.systems.zones.public import LOST_HOLDER, TOO_FAST

REVIEW_S = 0.25  # between two evaluations of the alarms


class Alarm(msgspec.Struct, frozen=True):
    """A condition that needs a person."""

    cause: str  # such as stopped, standstill, silent, door_shut or lost_holder
    level: Literal["warning", "error"]
    text: str
    robots: tuple[str, ...]  # that it concerns
    zone: str
    since_s: float  # when it was raised, by the robots' clock


class FleetConcerns:
    """The conditions that the statuses show, apart from silence. Callers pass the time, s."""

    def __init__(self, scenario: Scenario) -> None:
        self._scenario = scenario
        self._standstills = StandstillWatch()
        self._doors = ShutDoors()
        self.last: dict[str, Status] = {}  # by robot, however old
        self.gone: set[str] = set()  # robots that have left, are away, retired or taken out

    def follow_site(self, world: Scenario) -> None:
        self._scenario = world

    def review(self, statuses: Mapping[str, Status | None], now: float) -> list[Concern]:
        """Take each robot's recent status, or None if it is silent."""
        heard = {name: status for name, status in statuses.items() if status is not None}
        zones = zone_states(self._scenario.zones, statuses, 0)
        self.last |= heard
        if heard:
            self.gone = {name for each in heard.values() for name, stage in each.members if stage != "joining"}
            self.gone |= {name for each in heard.values() for name in each.taken_out}
        self.gone |= {name for name, each in self.last.items() if each.reason is Reason.LEFT}
        standstills = list(self._standstills.review(statuses, zones, now))
        own = [
            each
            for name, status in heard.items()
            for each in robot_concerns(name, status, statuses)
            if each.kind != "battery" or not self._standstills.is_charging(name, now)
        ]
        shared = [
            *self._doors.review(zones, heard),
            *_zone_concerns(zones),
            *_log_concerns(heard),
            *_doubt_concerns(heard),
        ]
        return [*own, *standstills, *shared, *self._task_concerns(heard, now)]

    def _task_concerns(self, heard: Mapping[str, Status], now: float) -> Iterator[Concern]:
        reports = {name: each for name, status in heard.items() for each in status.reports_of(TaskStatus)}
        for each in reports.values():
            for text, robot in zip_longest(each.stranded, each.stranded_on[: len(each.stranded)], fillvalue=""):
                yield Concern("", "stranded", "error", text, subject=robot, affects=(robot,) if robot else ())
        is_busy = any(self._standstills.is_busy(name, now) for name in self.last if name not in self.gone)
        if not is_busy and (count := min([each.open for each in reports.values()], default=0)) > 0:
            text = f"no robot takes any of the open tasks ({count}); check for halts, suspensions and closed zones"
            yield Concern("", "tasks_not_taken", "warning", text, affects=tuple(reports), patience=WAIT_S)


def _zone_concerns(zones: Sequence[ZoneState]) -> Iterator[Concern]:
    """Several robots may report the same condition, which is one alarm."""
    for zone in zones:
        name = zone.name
        for robot in zone.too_fast:
            yield Concern(robot, "too_fast", "error", TOO_FAST.format(name), subject=name)
        for robot in zone.lost_holders:
            yield Concern(robot, "lost_holder", "error", LOST_HOLDER.format(name), subject=name)


def _log_concerns(heard: Mapping[str, Status]) -> Iterator[Concern]:
    running = {name: status for name, status in heard.items() if status.reason is not Reason.LEFT}
    logs = {name: each for name, status in running.items() for each in status.reports_of(LogStatus)}
    if logs and not any(each.leader for each in logs.values()):
        text = "the log has no leader, so it takes no orders; start a majority of its voters, within radio contact"
        yield Concern("", "no_leader", "warning", text, affects=tuple(logs), patience=JOIN_S)


def _doubt_concerns(heard: Mapping[str, Status]) -> Iterator[Concern]:
    """A robot that has restarted cannot rule out that one which was taken out earlier has returned meanwhile."""
    stopped = {name: status for name, status in heard.items() if status.reason is Reason.WAITING_FOR_ROBOT}
    for absent in sorted({name for status in heard.values() for name in status.taken_out}):
        if waiting := [name for name, status in stopped.items() if absent in (status.detail, *status.awaited)]:
            text = f"was taken out, but others wait for it since a restart; if it is still off the floor, order {FREE}"
            yield Concern(absent, "awaited", "warning", f"{text} --to {absent} again", affects=tuple(waiting))


@dataclass(slots=True)
class _Condition:
    """Times are in s."""

    concern: Concern
    since: float
    seen: float
    raised: float | None = None  # by the robots' clock


class AlarmWatch:
    """Raises and ends the alarms of a fleet, as a gateway does. Call `update` at least once a second.

    In a `Simulation`, that is ``watch.update(dict(zip(state.names, state.status)), state.time)``.

    Attributes
    ----------
    alarms
        Those that are raised, oldest first. The keys stay the same while the texts change.
    """

    def __init__(self, scenario: Scenario) -> None:
        self.alarms: dict[tuple[str, str, str], Alarm] = {}
        self._scenario = scenario
        self._fleet = FleetConcerns(scenario)
        self._silence = SilenceRule(scenario)
        self._conditions: dict[tuple[str, str, str], _Condition] = {}
        self._heard: dict[str, float] = {}  # by robot: when it was last heard, or first expected, s

    def follow_site(self, world: Scenario) -> None:
        """Take the zones of another version of the site."""
        self._fleet.follow_site(world)

    def update(self, statuses: Mapping[str, Status | None], now: float, time_s: float | None = None) -> list[Alarm]:
        """Take each robot's recent status, or None if it is silent, and return the alarms.

        `now` is in s and never goes back. `time_s` is the robots' clock, if that differs.
        """
        concerns = [*self._fleet.review(statuses, now), *self._silences(statuses, now)]
        present = {each.key: each for each in (*self._unrefuted(statuses), *concerns)}
        for key, concern in present.items():
            condition = self._conditions.setdefault(key, _Condition(concern, now, now))
            condition.concern = concern
            condition.seen = now
            if condition.raised is None and concern.is_alarm_after(now - condition.since):
                condition.raised = round(now if time_s is None else time_s, 3)
        self._conditions = {
            key: each
            for key, each in self._conditions.items()
            if key in present or (each.raised is not None and now - each.seen < SETTLE_S)
        }
        raised = {key: _alarm(e.concern, e.raised) for key, e in self._conditions.items() if e.raised is not None}
        self.alarms = dict(sorted(raised.items(), key=lambda item: item[1].since_s))
        return list(self.alarms.values())

    def _unrefuted(self, statuses: Mapping[str, Status | None]) -> Iterator[Concern]:
        """Yield the alarms that silent robots had reported themselves, since silence repairs nothing."""
        for key, condition in self._conditions.items():
            robot, kind, _ = key
            is_own = condition.raised is not None and kind not in ("silent", "lost_holder")
            if is_own and robot and statuses.get(robot) is None and robot not in self._fleet.gone:
                yield condition.concern

    def _silences(self, statuses: Mapping[str, Status | None], now: float) -> Iterator[Concern]:
        is_any_heard, last = any(each is not None for each in statuses.values()), self._fleet.last
        claims = sorted(claim for each in last.values() for claim in each.claims)
        stages = {robot: stage for robot, _, stage in claims}  # of each robot's newest claim
        for robot, (name, status) in enumerate(statuses.items()):
            if status is not None or name not in self._heard:
                self._heard[name] = now
            if status is not None or name in self._fleet.gone or stages.get(robot) is ClaimStage.REVOKED:
                continue
            allowed, age = self._silence.allowed_s(name, last.get(name)), now - self._heard[name]
            if name not in last or (not is_any_heard and len(statuses) > 1):  # the station's own link may have failed
                allowed = min(allowed, WAIT_S)
            if stages.get(robot) is ClaimStage.HELD:
                allowed = self._scenario.control.apart_s + WAIT_S
            if age >= max(allowed, RAISE_S):
                yield Concern(name, "silent", "error", f"not heard for {age:.0f} s" if name in last else "never heard")


def _alarm(concern: Concern, since: float) -> Alarm:
    robots = (concern.robot, *concern.affects) if concern.robot else concern.affects
    zone = concern.subject if concern.kind in ("door_shut", "too_fast", "lost_holder") else ""
    return Alarm(concern.kind, concern.level, concern.text, robots, zone, since)
