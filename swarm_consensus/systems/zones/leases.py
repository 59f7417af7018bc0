"""The leases on zones with a capacity, from the replicated log.

A robot enters only with a valid lease, and releases it once its body is certain to be outside. Unlike a dock, a zone
cannot refuse a holder whose lease has expired. The leader therefore reclaims a lease only from a robot that is known to
be outside, or that an operator has freed.

Robots that their scanners keep apart drive on out of contact, so their leases last longer by `control.unheard_s`.
"""

from __future__ import annotations

from dataclasses import replace
from itertools import takewhile
from math import ceil
from typing import Final

import shapely

from swarm_consensus.agreement.lease import Grantor, LeaseSettings
from swarm_consensus.agreement.lease_client import LeaseClient
from swarm_consensus.agreement.semaphore import PermitGrant, Reclaim, Renew, Request, Semaphores, deadlocked
from swarm_consensus.robot.admission.taken_out import EVERYWHERE
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.rovers.site_extension import site_switch_of
from swarm_consensus.safety.ledger import Stage
from swarm_consensus.safety.rules.rovers.zone_rule import ZoneRule

_BEYOND: Final = 0.05  # m, more than a robot keeps from a zone beyond its error bounds


class ZoneLeases(LeaseClient):
    """One robot's leases. Zones are given by their index. Set `wanted` and `context` in each tick.

    During an update of the site, both versions of a zone share one lease, with the lower capacity.
    """

    def __init__(self, robot: RobotContext, lease: LeaseSettings, machine: Semaphores) -> None:
        teammates = robot.config.teammates
        self._unused = None if teammates is None else Grantor(lease)  # for grants that no robot can be using
        if teammates is not None:
            lease = replace(lease, lease_ticks=lease.lease_ticks + ceil(teammates.unheard * robot.config.rate))
        self.machine = machine
        super().__init__(robot.config.index, lease, self.machine, final=True, strict=False)
        self.context: TickContext | None = None
        self.follow_site(robot)

    def follow_site(self, robot: RobotContext) -> None:
        zones = robot.config.zones
        self._robot = robot
        self._names = [zone.name for zone in zones]
        self._indices: dict[str, list[int]] = {}  # of the zones with a capacity, by name
        for index, zone in enumerate(zones):
            if zone.capacity:
                self._indices.setdefault(zone.name, []).append(index)
        self._capacities = {name: min(zones[e].capacity for e in each) for name, each in self._indices.items()}
        for name, capacity in self._capacities.items():
            self.machine.add(name, capacity)
        self._polygons = [shapely.Polygon(zone.corners) for zone in zones]
        self.wanted: set[int] | None = None  # None until the robot knows where it is

    def act(self, leads: bool) -> None:
        super().act(leads)
        for reclaim in () if self._unused is None else self._unused.overdue(self.machine.places, self._tick, leads):
            grants = self.machine.places[reclaim.place].grants
            if not reclaim.renewed or any(self._has_shut_down(each) for each in grants if each.token == reclaim.token):
                self._send(reclaim)

    def _has_shut_down(self, grant: PermitGrant) -> bool:
        """Return whether a holder has shut down since its last renewal, which a restart does not bring back."""
        seats, rate = self._robot.fleet.seats[grant.robot : grant.robot + 1], self._robot.config.rate
        return any(seat.place is not None and grant.renewed < (seat.since + 1) * rate for seat in seats)

    def renewed(self, zone: int) -> int:
        """Return the tick at which this robot proposed its latest committed renewal; 0 without any."""
        grant = self.grant(self._names[zone])
        return 0 if grant is None else grant.renewed

    def renew_now(self, zone: int) -> None:
        """Propose a renewal before it is due, unless one is in flight."""
        if (grant := self.grant(self._names[zone])) is not None:
            self._send(Renew(self._names[zone], grant.token, self._tick))

    def is_granted(self, zone: int) -> bool:
        """Return whether the log has given this robot a place, whether or not its lease is valid."""
        return self.grant(self._names[zone]) is not None

    def is_inherited(self, zone: int) -> bool:
        """Return whether this robot has used its lease before its restart, and not since."""
        grant = self.grant(self._names[zone])
        return grant is not None and 0 < grant.renewed < (self._since or 0)

    def is_valid(self, zone: int) -> bool:
        return self.valid_grant(self._names[zone], self._tick) is not None

    def is_awaited(self, zone: int) -> bool:
        """Return whether another robot is in the queue."""
        return any(robot != self._own for robot in self.machine.places[self._names[zone]].waiting)

    def rivals(self, zone: int) -> set[int]:
        """Return the other robots that hold a zone or wait for it."""
        return self.holders(zone).union(self.machine.places[self._names[zone]].waiting) - {self._own}

    def holders(self, zone: int) -> set[int]:
        """Return the other robots that hold a zone."""
        return {grant.robot for grant in self.machine.places[self._names[zone]].grants} - {self._own}

    def is_next(self, zone: int) -> bool:
        """Return whether this robot is at the head of the queue."""
        return self.machine.places[self._names[zone]].waiting[:1] == [self._own]

    def ahead(self, zone: int) -> set[int]:
        """Return the other robots whose turn at a zone comes before this one's."""
        waiting = [] if self.is_granted(zone) else self.machine.places[self._names[zone]].waiting
        return self.holders(zone).union(takewhile(lambda robot: robot != self._own, waiting))

    @property
    def is_deadlocked(self) -> bool:
        return self._own in deadlocked(self.machine.places)

    def in_order(self, zones: set[int]) -> list[int]:
        """Sort zones in the order in which all robots acquire them: a room before the door that leads to it."""
        return sorted(zones, key=lambda zone: (-round(self._polygons[zone].area, 3), zone))

    def is_crowded(self, zone: int, context: TickContext) -> bool:
        """Return whether robots without a lease have taken the room of the holders, as after they were put down."""
        name = self._names[zone]
        holders = {grant.robot for grant in self.machine.places[name].grants}
        return len(self._inside(zone, context) | holders) > self._capacities[name]

    def _inside(self, zone: int, context: TickContext) -> set[int]:
        """Return the other robots that were last in a zone. A `free` covers none that has been alive since."""
        neighbours, name, alive = context.neighbours, self._names[zone], context.neighbours.liveness.lease.last
        known, roster = neighbours.places, self._robot.config.roster
        return {
            robot
            for robot in neighbours.placed
            if self._polygons[zone].dwithin(shapely.Point(known.x[robot], known.y[robot]), roster[robot].radius)
            and not (robot in neighbours.lost and self._freed_at(name, robot) > alive[robot])
        }

    def lost_holders(self, context: TickContext) -> tuple[tuple[str, str], ...]:
        """Return the names of each zone and lost robot that keeps its place there.

        A robot that is cut off cannot tell which are lost. One that may still drive in a dead spot is not named.
        """
        neighbours, teammates = context.neighbours, self._robot.config.teammates
        if context.is_unheard or (teammates is None and not neighbours.liveness.has_quorum):
            return ()
        oldest = context.tick - (0 if teammates is None else ceil(teammates.unheard * self._robot.config.rate))
        return tuple(
            (name, self._robot.config.roster[robot].name)
            for name, indices in sorted(self._indices.items())
            for robot in sorted(
                {robot for zone in indices for robot in self._inside(zone, context)}
                | {grant.robot for grant in self.machine.places[name].grants if not self._has_left(name, grant)}
            )
            if robot in neighbours.lost and max(neighbours.lease.last[robot], 0) <= oldest
        )

    def _wants(self, queue: str) -> bool | None:
        return None if self.wanted is None else not self.wanted.isdisjoint(self._indices.get(queue, ()))

    def _permits(self, queue: str) -> int:
        return self._capacities[queue]

    def _route(self, request: Request, command: bytes) -> bool:
        if isinstance(request, Reclaim):
            grants = self.machine.places[request.place].grants
            if not all(self._has_left(request.place, grant) for grant in grants if grant.token == request.token):
                return False
        return super()._route(request, command)

    def _freed_at(self, zone: str, robot: int) -> int:
        freed, name = self._robot.active_orders.freed, self._robot.config.roster[robot].name
        return max(freed.get((zone, name), -1), freed.get((EVERYWHERE, name), -1))

    def _has_left(self, zone: str, grant: PermitGrant) -> bool:
        """Return whether an expired lease can be reclaimed without overfilling its zone."""
        robot, seats = grant.robot, self._robot.fleet.seats
        if not grant.renewed or robot >= len(self._robot.config.roster):  # never valid, or no robot of this fleet
            return True
        if self._freed_at(zone, robot) > grant.renewed or (robot < len(seats) and seats[robot].stage is Stage.AWAY):
            return True
        site = site_switch_of(self._robot)
        if site is not None and site.is_outdated():  # the zone may have another outline
            return False
        return all(self._is_outside(each, robot) for each in self._indices.get(zone, ()))

    def _is_outside(self, zone: int, robot: int) -> bool:
        """Return whether the region that the separation constraint assumes for a robot is clear of a zone."""
        context = self.context
        if context is None or context.tick < self._tick - 1 or self._robot.territories.is_used:
            return False
        if robot == self._own:
            rule = self._robot.find(ZoneRule)
            return rule is not None and zone not in rule.zones.touched
        neighbours, places = context.neighbours, context.neighbours.places
        is_informed = neighbours.liveness.quorate(context.tick) and neighbours.silent.doubted is None
        if not is_informed or robot not in neighbours.placed:
            return False
        segment = shapely.MultiPoint([(places.x[robot], places.y[robot]), (places.u[robot], places.v[robot])])
        reach = neighbours.margins.footprint(robot) + places.rho[robot] + _BEYOND
        return bool(self._polygons[zone].distance(segment.convex_hull) > reach)
