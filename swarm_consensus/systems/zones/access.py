"""Which zones a robot asks for, and which it may enter: leases and doors together."""

from __future__ import annotations

from collections.abc import Container
from typing import Final

from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.systems.zones.doors import DoorClient
from swarm_consensus.systems.zones.leases import ZoneLeases

AVOIDED_S: Final = 60.0  # for which paths lead around a door that has stayed shut


class ZoneAccess:
    """Call `update` in each tick. Zones are given by their index.

    Attributes
    ----------
    held
        The zones with a valid lease and room for this robot.
    permitted
        Those of them whose doors, if any, are open.
    shut
        The doors that have stayed shut at this robot's last attempt, with the tick of that.
    """

    def __init__(self, robot: RobotContext, leases: ZoneLeases) -> None:
        self._zones = robot.config.zones
        first = {zone.name: index for index, zone in reversed(list(enumerate(self._zones))) if zone.door}
        # During an update a door may have two outlines. The first stands for both in requests.
        self._door_of = {index: first[zone.name] for index, zone in enumerate(self._zones) if zone.door}
        self._door_zones = sorted(first.values())
        self.leases = leases
        self.doors = DoorClient(self._zones, robot.config.rate)
        self.held: frozenset[int] = frozenset()
        self.permitted: frozenset[int] = frozenset()
        self.shut: dict[int, int] = {}

    @property
    def is_opening(self) -> bool:
        """Whether the robot waits for a door that may yet open."""
        return any(not (self.doors.is_open(door) or self.doors.stays_shut(door)) for door in self.doors.in_use)

    def inherit(self, names: Container[str]) -> None:
        """Note the doors that the robot may have left open."""
        self.doors.left_open.update([door for door in self._door_zones if self._zones[door].name in names])

    def update(self, context: TickContext, touched: set[int], needed: set[int], near: set[int]) -> None:
        """Keep the zones that the body may touch, acquire the `needed` ones, and open the doors of those `near`."""
        leases, doors, wanted = self.leases, self.doors, touched.union(filter(self.leases.is_granted, needed))
        for zone in leases.in_order(needed - touched):
            wanted.add(zone)
            if not leases.is_granted(zone):
                break
        valid = [zone for zone in wanted if leases.is_valid(zone)]
        self.held = frozenset([zone for zone in valid if zone in touched or not leases.is_crowded(zone, context)])
        is_complete = needed - touched <= self.held
        doors.left_open.update(filter(leases.is_inherited, self._door_zones))
        is_in, needs, is_near = map(self._doors_among, (touched, needed, near))
        for door in sorted(self._doors_among(wanted).union(doors.in_use)):
            is_due = door in needs and is_complete and (door in is_near or doors.is_open(door))
            doors.update(door, door in is_in or is_due, leases.is_granted(door), leases.is_valid(door))
            if doors.stays_shut(door):
                self.shut[door] = context.tick
            elif doors.is_open(door):
                self.shut.pop(door, None)
        usable = self.held if is_complete else self.held & touched
        self.permitted = frozenset(
            [zone for zone in usable if zone not in self._door_of or doors.is_open(self._door_of[zone])]
        )
        leases.wanted = wanted.union(doors.in_use)
        leases.context = context

    def _doors_among(self, zones: set[int]) -> set[int]:
        return {self._door_of[zone] for zone in zones if zone in self._door_of}
