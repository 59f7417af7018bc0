"""What a ground station knows of the zones, from the robots' statuses."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

import msgspec

from swarm_consensus.robot.messages import Status
from swarm_consensus.scenario import ZoneSpec
from swarm_consensus.systems.zones.public import ZoneStatus


class ZoneState(msgspec.Struct, frozen=True):
    """A zone, by the statuses of the robots that are heard. The lists have names of robots."""

    name: str
    rules: ZoneSpec  # its entry in the world file
    tick: int  # of the robots' clocks, at which this was known
    closed: bool | None  # by the robot that knows the most orders; null if none is heard
    unconfirmed: list[str]  # it is closed, and they do not report that
    holders: list[str]  # they have a valid lease
    lost_holders: list[str]  # they are lost, and keep their places until `free`
    shut_for: list[str]  # its door has not opened for them
    too_fast: list[str]  # they have exceeded its limit in the last minute


def zone_states(zones: Sequence[ZoneSpec], statuses: Mapping[str, Status | None], tick: int) -> list[ZoneState]:
    """Return each zone's state, given the recent status of every robot, or None if it is silent."""
    heard = {name: status for name, status in statuses.items() if status is not None}
    reports = {name: report for name, status in heard.items() for report in status.reports_of(ZoneStatus)}
    newest = max(reports, key=lambda name: _rulings(heard[name]), default="")
    gone = {name for name, stage in heard[newest].members if stage != "joining"} if newest else set()
    known = {name: set(reports[name].closed if name in reports else ()) for name in statuses if name not in gone}
    lost_holders = sorted({pair for report in reports.values() for pair in report.lost_holders if pair[1] not in heard})
    states = []
    for zone in zones:
        closed = zone.name in reports[newest].closed if newest else None
        state = ZoneState(
            zone.name,
            zone,
            tick,
            closed,
            unconfirmed=[robot for robot, names in known.items() if zone.name not in names] if closed else [],
            holders=[robot for robot, report in reports.items() if zone.name in report.held],
            lost_holders=[robot for name, robot in lost_holders if name == zone.name],
            shut_for=[robot for robot, report in reports.items() if zone.name in report.shut],
            too_fast=[robot for robot, report in reports.items() if zone.name in report.too_fast],
        )
        states.append(state)
    return states


def _rulings(status: Status) -> int:
    return 0 if status.orders is None else status.orders.lines
