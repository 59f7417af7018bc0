"""The status keys of a robot in a world with zones."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from swarm_consensus.robot.messages import StatusReport

_LISTS = ("zones_held", "zones_closed", "doors_shut", "zones_too_fast")
# The warnings, for the name of a zone.
DOOR_SHUT = "door {} does not open; robots go another way if there is one"
TOO_FAST = "too fast in zone {}; check the vehicle's lag_s and braking_m_s2"
LOST_HOLDER = "is lost and keeps its place in zone {}; take it off the floor, then order free"


@dataclass(frozen=True, slots=True)
class ZoneStatus(StatusReport):
    """Zones and robots are given by their names."""

    held: tuple[str, ...] = ()  # the robot has a valid lease
    closed: tuple[str, ...] = ()  # by an operator
    shut: tuple[str, ...] = ()  # their doors have not opened for this robot, or have not stayed open
    too_fast: tuple[str, ...] = ()  # the robot's odometry has recently exceeded their limits
    lost_holders: tuple[tuple[str, str], ...] = ()  # a zone, and a lost robot that keeps its place there
    awaited: str = ""  # the robot waits for its lease, its door or its reopening
    opened: tuple[str, ...] = ()  # their doors are confirmed to be open for this robot

    def entries(self) -> dict[str, str]:
        lists = zip(_LISTS, (self.held, self.closed, self.shut, self.too_fast), strict=True)
        lost_holders = ",".join(map(":".join, self.lost_holders))
        others = {"zones_lost_holders": lost_holders, "zone_awaited": self.awaited, "doors_open": ",".join(self.opened)}
        return {key: ",".join(names) for key, names in lists} | others

    def recorded(self) -> dict[str, str]:
        return self.entries()

    def warnings(self) -> tuple[str, ...]:
        return (
            *map(DOOR_SHUT.format, self.shut),
            *map(TOO_FAST.format, self.too_fast),
            *[f"{robot} {LOST_HOLDER.format(zone)}" for zone, robot in self.lost_holders],
        )


def read(entries: Mapping[str, str]) -> Iterator[ZoneStatus]:
    if _LISTS[0] in entries:
        held, closed, shut, too_fast, pairs, opened = [
            tuple(filter(None, entries.get(key, "").split(",")))
            for key in (*_LISTS, "zones_lost_holders", "doors_open")
        ]
        lost_holders = tuple([pair.partition(":")[::2] for pair in pairs])
        yield ZoneStatus(held, closed, shut, too_fast, lost_holders, entries.get("zone_awaited", ""), opened)
