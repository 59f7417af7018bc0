"""Remembers the doors that have stayed shut. Robots forget them, and need not try again if there is another way."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from swarm_consensus.ground_station.client.concerns import Concern
from swarm_consensus.ground_station.client.zones import ZoneState
from swarm_consensus.robot.messages import Status
from swarm_consensus.systems.zones.public import DOOR_SHUT, ZoneStatus


class ShutDoors:
    """A door counts as shut while a robot says so, and then until it opens for any robot or its zone is closed."""

    def __init__(self) -> None:
        self._reported: dict[str, set[str]] = {}  # by door: the robots whose last status has it as shut
        self._unrefuted: dict[str, tuple[str, ...]] = {}  # by door: the robots for which it has last stayed shut

    def review(self, zones: Sequence[ZoneState], heard: Mapping[str, Status]) -> Iterator[Concern]:
        opened = {door for status in heard.values() for each in status.reports_of(ZoneStatus) for door in each.opened}
        for zone in zones:
            name, before = zone.name, self._reported.get(zone.name, set())
            if not before.issuperset(zone.shut_for):
                self._unrefuted[name] = tuple(zone.shut_for)
            if name in opened or zone.closed:
                self._unrefuted.pop(name, None)
            self._reported[name] = before.difference(heard).union(zone.shut_for)
            if robots := tuple(zone.shut_for) or self._unrefuted.get(name, ()):
                yield Concern("", "door_shut", "warning", DOOR_SHUT.format(name), subject=name, affects=robots)
