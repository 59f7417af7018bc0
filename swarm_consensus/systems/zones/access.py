"""Which zones a robot asks for, and which it may enter: leases and doors together."""

from __future__ import annotations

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
        self._door_zones = [index for index, zone in enumerate(self._zones) if zone.door]
        self.leases = leases
        self.doors = DoorClient(self._zones, robot.config.rate)
        self.held: frozenset[int] = frozenset()
        self.permitted: frozenset[int] = frozenset()
        self.shut: dict[int, int] = {}

    @property
    def is_opening(self) -> bool:
        """Whether the robot waits for a door that may yet open."""
        return any(not (self.doors.is_open(door) or self.doors.stays_shut(door)) for door in self.doors.in_use)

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
        for door in sorted(wanted.intersection(self._door_zones).union(doors.in_use)):
            is_due = door in needed and is_complete and (door in near or doors.is_open(door))
            doors.update(door, door in touched or is_due, leases.is_granted(door), leases.is_valid(door))
            if doors.stays_shut(door):
                self.shut[door] = context.tick
            elif doors.is_open(door):
                self.shut.pop(door, None)
        usable = self.held if is_complete else self.held & touched
        self.permitted = frozenset([zone for zone in usable if not self._zones[zone].door or doors.is_open(zone)])
        leases.wanted = wanted.union(doors.in_use)
        leases.context = context
