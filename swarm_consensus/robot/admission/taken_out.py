"""The effect of the order ``free`` on the space around a robot that a person has taken off the floor.

The order stands in for the robot's state only while a quorum reports that robot silent, and nobody has had a sign of
life from it since the order. Otherwise its position is unknown until it is received, and the others wait for that.
"""

from __future__ import annotations

from typing import Final, TypeAlias

import shapely

from swarm_consensus.robot.active_orders import ActiveOrders
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.peers.neighbours import Neighbours
from swarm_consensus.safety.known_places import FOR_EVER
from swarm_consensus.safety.per_site import PerSite

EVERYWHERE: Final = ""  # the zone of a `free` that names none
FreedPlaces: TypeAlias = tuple[tuple[str, str, int], ...]  # zone, robot, and the tick of the order


def taken_out(config: AgentConfig, orders: ActiveOrders, neighbours: Neighbours) -> dict[int, int]:
    """Return the lost robots that were declared off the floor after their last sign of life, with the order's tick."""
    lost = [robot for robot in neighbours.lost if robot not in config.computers]
    ticks = {robot: orders.freed.get((EVERYWHERE, config.roster[robot].name), -1) for robot in lost}
    return {robot: tick for robot, tick in ticks.items() if tick > neighbours.lease.last[robot]}


class TakenOutRobots:
    """Call `update` in each tick. It changes the table of neighbours for the next one."""

    def __init__(self, config: AgentConfig, orders: ActiveOrders) -> None:
        self._config = config
        self._orders = orders
        self._zones = PerSite(config, lambda: {zone.name: shapely.Polygon(zone.corners) for zone in config.zones})
        self._from_zones: dict[str, int] = {}  # by name: tick of a `free` of the zone in which the robot was
        self._dropped: set[int] = set()  # the robots for whose states the order stands in
        self.names: tuple[str, ...] = ()  # of the robots that are declared off the floor
        self._own = -1  # tick of the newest order about this robot that it has waited for

    def update(self, neighbours: Neighbours, tick: int, off_floor: FreedPlaces) -> None:
        """`off_floor` are the orders about single zones that also hold for the space around a robot inside."""
        if not self._orders.freed and not self._dropped:
            return
        self._widen(neighbours, off_floor)
        declared = taken_out(self._config, self._orders, neighbours)
        self.names = tuple([self._config.roster[robot].name for robot in declared])
        if not neighbours.is_leased:  # scanners keep the robots apart, and no space is closed
            return
        self._announce_return(neighbours, tick)
        for robot in sorted(self._dropped):
            may_move = neighbours.liveness.quorate(tick + 1) and not neighbours.lease.is_stationary(robot, tick + 1)
            if robot not in declared or may_move:
                self._dropped.remove(robot)
                if neighbours.silent.floors[robot] < FOR_EVER:  # else a territory stands in for it
                    neighbours.readmit(robot, 0, None)
        for robot, ordered in declared.items():
            if robot in self._dropped:
                self._vouch(neighbours, robot, ordered, tick)
            elif robot not in neighbours.silent.accounted and _is_confirmed(neighbours, robot, ordered, tick + 1):
                self._dropped.add(robot)
                neighbours.account_for(robot, ordered - 2)  # a frame carries the state of the next tick

    def _widen(self, neighbours: Neighbours, off_floor: FreedPlaces) -> None:
        """A robot that was taken out of the zone in which it failed is off the floor. One that was beside it stays."""
        freed, lost = self._orders.freed, {self._config.roster[robot].name: robot for robot in neighbours.lost}
        for zone, name, ordered in off_floor:
            if name in lost and zone in self._zones() and self._was_in(neighbours, lost[name], zone, ordered):
                self._from_zones[name] = max(self._from_zones.get(name, -1), ordered)
        for name, ordered in self._from_zones.items():
            freed[EVERYWHERE, name] = max(freed.get((EVERYWHERE, name), -1), ordered)

    def _was_in(self, neighbours: Neighbours, robot: int, zone: str, ordered: int) -> bool:
        """Return whether a robot's last position overlaps a zone. Without one: whether others `_vouch` for that."""
        if robot not in neighbours.placed:
            return bool(neighbours.lease.last[robot] == ordered - 1)
        last = shapely.Point(neighbours.places.x[robot], neighbours.places.y[robot])
        return bool(self._zones()[zone].dwithin(last, self._config.roster[robot].radius))

    def _announce_return(self, neighbours: Neighbours, tick: int) -> None:
        """Stand after learning of an order about this robot, until no other can still take it to be absent."""
        own = self._config.roster[self._config.index].name
        ordered = max([at for (_, name), at in self._orders.freed.items() if name == own], default=-1)
        if ordered > self._own:
            self._own = ordered
            neighbours.liveness.wait_to_be_heard(tick)

    def _vouch(self, neighbours: Neighbours, robot: int, ordered: int, tick: int) -> None:
        """Date the robot's last sign of life just before the order.

        Echoes carry that tick to robots that restart later, which can then apply the order without doubt.
        """
        neighbours.lease.presume_alive(robot, ordered - 1, tick)


def _is_confirmed(neighbours: Neighbours, robot: int, ordered: int, tick: int) -> bool:
    """An order from before this robot's start needs a quorum that rules out a return which it has forgotten."""
    lease = neighbours.lease
    return lease.is_stationary(robot, tick) if ordered > neighbours.liveness.boot else lease.is_located(robot, tick)
