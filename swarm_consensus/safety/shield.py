"""The shield: the only code that moves a robot's setpoint.

The setpoint is a point without inertia that satisfies every constraint exactly. The vehicle tracks it within a bound,
and all distances allow for that bound, so the guarantees need no other model of the vehicle. A vehicle with inertia
occupies the *segment* from its tail to the setpoint (`trail`).

Behaviours, systems, planners and users' programs only make a `MotionRequest`. Whatever it contains, `Shield.step` keeps
the speed limit, the constraints of all rules (`rule`), the announced stops and the stop for stale data. The setpoint
changes in one other way: while the safety filter does not control the vehicle, the named requests `reset` and
`take_over` put the segment where the vehicle is. `BaseCase` checks each such placement, and `CommandGate` each command.
"""

from __future__ import annotations

import math
from collections.abc import Sequence

from mypy_extensions import mypyc_attr

from swarm_consensus.safety.base_case import BaseCase
from swarm_consensus.safety.blind_landing import BlindLanding
from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.constraints import TOLERANCE, Constraints, FilterResult
from swarm_consensus.safety.contact import lack_of_contact
from swarm_consensus.safety.filter import SafetyFilter
from swarm_consensus.safety.gate import CommandGate
from swarm_consensus.safety.limits import Closed
from swarm_consensus.safety.peer_table import PeerTable
from swarm_consensus.safety.planes import Plane
from swarm_consensus.safety.reasons import ActiveStop, Hold
from swarm_consensus.safety.rule import Measurement, MotionPermit
from swarm_consensus.safety.rules import add_needed_rules
from swarm_consensus.safety.trail import pursue
from swarm_consensus.safety.travel import Odometer
from swarm_consensus.utilities.arrays import Vector, norm

STILL: Vector = (0.0, 0.0, 0.0)  # not Final: mypyc miscompiles a final tuple of floats


@mypyc_attr(free_list_len=1)
class MotionRequest:
    """A proposed velocity of the setpoint, m/s. The filter may slow a `straight` one down, but does not turn it."""

    def __init__(self, velocity: Vector, straight: bool = False) -> None:
        self.velocity = velocity
        self.straight = straight


@mypyc_attr(free_list_len=1)
class ShieldStep:
    """The shield's answer. The setpoint has left `start`, m, at a `share` of the filtered `velocity`, m/s."""

    def __init__(self, start: Vector, result: FilterResult, share: float) -> None:
        self.start = start
        self.result = result
        self.share = share
        self.velocity: Vector = (result.x, result.y, result.z)


@mypyc_attr(allow_interpreted_subclasses=True)
class SetpointFollower:
    """The vehicle's controller. It can only slow the setpoint down, which keeps every constraint."""

    def admitted(self, setpoint: Vector, velocity: Vector) -> float:
        """Return the share of a filtered velocity, m/s, that the vehicle can follow in this tick."""
        return 1.0


@mypyc_attr(allow_interpreted_subclasses=True)
class Shield:
    """One robot's shield. In each tick, call `observe`, `supervise` and `step`, after any named requests.

    Attributes
    ----------
    is_forced_down
        The drone must land, even if it is cut off (`BlindLanding`).
    """

    def __init__(self, config: SafetyConfig, peers: PeerTable) -> None:
        self.config = config
        self.peers = peers
        self.permit = MotionPermit()
        self.filter = SafetyFilter(config, peers)
        add_needed_rules(self.filter)
        self.walls = self.filter.walls
        self.caps = self.filter.caps
        self.planes = self.filter.planes
        self.base_case = BaseCase(config, peers, self.filter.rules)
        self.gate = CommandGate(config, self.filter.rules)
        self.blind = BlindLanding(config)
        self._odometer = Odometer(config)
        self._keeps_commands: bool = any(peer.silence for peer in config.roster)
        self._setpoint: Vector = (math.nan, math.nan, math.nan)
        self._tail: Vector | None = None
        self._velocity = STILL
        self._drift: Vector | None = None  # m per tick, of a vehicle that the filter does not control in this tick
        self._reserved_to = 0.0  # m, the altitude at which the reserved space ends
        self._stays_until = 0  # tick at which the announced stop ends
        self._tick = 0
        self._constraints: Constraints | None = None  # of this tick
        self.is_placed = False
        self.is_forced_down = False

    @property
    def setpoint(self) -> Vector:
        """The setpoint, m; NaN until it `is_placed`."""
        return self._setpoint

    @property
    def tail(self) -> Vector | None:
        """The other end of the segment, m; None without inertia."""
        return self._tail

    @property
    def velocity(self) -> Vector:
        """The setpoint's velocity in the last `step`, m/s."""
        return self._velocity

    @property
    def reserves(self) -> bool:
        """Whether the vehicle hovers while the setpoint descends, so that the segment reserves the space below it."""
        return self.filter.reserves

    @property
    def admitted(self) -> bool:
        """Whether the start checks have passed, and the other robots know of this one."""
        return self.permit.admitted

    @property
    def cut_off(self) -> Hold | None:
        """Why the other robots rely on this one to stand; None if they do not."""
        return self.permit.cut_off

    @property
    def pinned(self) -> Hold | None:
        """Why the other robots rely on this drone to stay above its take-off point; None if they do not."""
        return None if self.reserves or self.peers.is_apart else self.permit.pinned

    @property
    def is_driving(self) -> bool:
        """Whether the filter controls the vehicle, as of the last tick."""
        return self.is_placed and self.admitted and self.base_case.applies

    @property
    def is_unlinked(self) -> bool:
        """Whether the robot maintains no link although it should, so that its mission could take it out of range."""
        links = self.peers.links
        return self.permit.needs_link and links.enabled and not links.maintained and len(self.config.roster) > 1

    @property
    def fault(self) -> Hold | None:
        """Why a rule lacks its sensor data; None if none does."""
        for rule in self.filter.rules:
            if (fault := rule.fault()) is not None:
                return fault
        return None

    # Named requests

    def follow_site(self) -> None:
        """Take over the site that the configuration has after an update, and add the rules that it needs."""
        add_needed_rules(self.filter)
        for rule in self.filter.rules:
            rule.follow_site()
        if not self.is_driving:  # it may stand anywhere
            self.base_case.note_placement()

    def reset(self, setpoint: Vector, tail: Vector | None, drift: Vector | None) -> None:
        """Put the segment at a vehicle that is starting, or that ignores commands and moves by `drift` per tick; m."""
        if setpoint[0] != self._setpoint[0] or setpoint[1] != self._setpoint[1]:
            self.peers.placed_at = self._tick + 1 if self.is_placed else self.peers.liveness.boot
        self.base_case.note_placement()
        self._odometer.note_placement()
        for rule in self.filter.rules:
            rule.note_placement()
        self._setpoint = setpoint
        self._tail = tail
        self._drift = drift
        self.is_placed = True

    def take_over(self, altitude: float) -> None:
        """Take over from the autopilot at this altitude, m. The vertical segment of its take-off shrinks."""
        x, y, z = self._setpoint
        self._setpoint = (x, y, max(z, altitude))
        self._tail = (x, y, altitude)

    def descend(self, reserves: bool, ground: float, is_forced: bool) -> None:
        """Reserve the space down to the altitude `ground`, m, or give it up. Only a drone can be forced down."""
        if self.reserves and not reserves and self._tail is not None and self._drift is None:
            self._setpoint = self._tail
            self.peers.view_from(self._setpoint, self._tick, self._tail)
        self.filter.reserves = reserves
        self._reserved_to = ground
        self.is_forced_down = is_forced and self.config.vehicle.dims == 3

    def announce_stop(self, until: int) -> None:
        """Promise that the setpoint does not move before this tick. A promise cannot be shortened."""
        self._stays_until = max(self._stays_until, until)

    def pass_closely(self) -> None:
        """Let a rover slow down in the next tick, so that it needs less room beside other rovers."""
        if self.filter.close_passing is not None:
            self.filter.close_passing.request()

    def announce_planes(self, chosen: list[tuple[Plane, int]]) -> None:
        """Promise to stay behind some planes, each chosen for another robot. Call this before `constraints`."""
        assert self._constraints is None
        self.planes.announce(chosen, self._velocity)

    @property
    def stays(self) -> bool:
        """Whether an announced stop covers this tick."""
        return self._stays_until > self._tick

    @property
    def announcement(self) -> int:
        """For how many ticks after the last `step` the robot is certain to stay, even if its node fails."""
        coasts = self._keeps_commands and self._velocity != STILL  # until its command timeout
        return 0 if coasts else max(0, self._stays_until - self._tick - 1)

    # Each tick

    def observe(self, vehicle: Measurement) -> None:
        """Find where the other robots may be during this tick, and update the rules."""
        self._tick = vehicle.tick
        self._constraints = None
        for rule in self.filter.rules:
            rule.prepare(vehicle.tick)
        self.peers.view_from(self._setpoint, vehicle.tick, self._tail)
        self.filter.observe(vehicle)

    def supervise(self, admitted: bool, barred: Hold | None) -> None:
        """Decide whether the robot is cut off. `barred` is the admission protocol's reason to stop, if it has one."""
        permit = self.permit
        was_in_contact = permit.cut_off is None
        permit.admitted = admitted
        permit.barred = barred
        permit.cut_off = barred or lack_of_contact(self.config, self.peers, self._tick)
        permit.pinned = None
        permit.rests_on_lease = True
        permit.needs_link = True
        permit.has_movers = True
        for rule in reversed(self.filter.rules):
            rule.supervise(permit)
        if self._drift is None:
            self.base_case.check(permit.admitted and permit.cut_off is None)
        else:
            self.base_case.waive()
        if was_in_contact and permit.cut_off is not None:
            self.blind.spare = self._odometer.spare(self._tick, self.peers.lease, self.peers.margins.contact)

    def constraints(self, closed: Sequence[Closed] = ()) -> Constraints:
        """Return this tick's constraints, to which a proposer may add. Only the first call reads the discs `closed`."""
        if self._constraints is None:
            self._constraints = self.filter.constraints(closed)
        return self._constraints

    def step(self, request: MotionRequest | None, stop: ActiveStop | None, follower: SetpointFollower) -> ShieldStep:
        """Move the setpoint by one period, as near to the request as the guarantees allow."""
        self._set_gate(stop)
        request = self._permitted(request, stop)
        result = FilterResult(0.0, 0.0, 0.0, [], True) if request is None else self._filtered(request)
        start = self._setpoint
        share = 1.0
        self._velocity = STILL
        if self._drift is None:
            share = self._advance(result, follower)
        else:
            self._setpoint = _shifted(start, self._drift)
            self._tail = None if self._tail is None else _shifted(self._tail, self._drift)
            self._drift = None
        for rule in self.filter.rules:
            rule.note_step(self._setpoint, self._tail)
        return ShieldStep(start, result, share)

    def _set_gate(self, stop: ActiveStop | None) -> None:
        """Open the gate for this tick's command, unless the vehicle must stand."""
        must_stand = self.base_case.hold is not None or (stop is not None and stop.idle)
        for rule in self.filter.rules:
            must_stand = must_stand or rule.must_stand()
        if self.admitted and not must_stand and self.caps.body > 0.0:
            self.gate.open(self._tick, self.caps.command, self.caps.body)
        else:
            self.gate.close()

    def _permitted(self, request: MotionRequest | None, stop: ActiveStop | None) -> MotionRequest | None:
        """Return the request that goes to the filter, or None if the setpoint must stand."""
        is_heard = self.is_forced_down or (self.cut_off is None and self.pinned is None)
        if not self.admitted or not is_heard or self.stays or self._drift is not None:
            return None
        if self.base_case.hold is None:
            return request if stop is None or stop.regains else None
        retreat = self.base_case.retreat  # of the setpoint alone, while the vehicle stands
        return None if retreat is None or self.cut_off is not None else MotionRequest(retreat)

    def _filtered(self, request: MotionRequest) -> FilterResult:
        """Return the velocity nearest to the request that keeps the speed limit and every constraint."""
        constraints = self.constraints()
        x, y, z = request.velocity
        if self.reserves:
            x = 0.0
            y = 0.0
        if not constraints.flies:
            z = 0.0
        if self._is_blind:
            z = min(z, 0.0)
        size = norm(x, y, z)
        limit = min(self.caps.setpoint, self.travel_limit())
        is_valid = size < math.inf
        for row in constraints.rows:  # whoever added a row, zero velocity must satisfy it
            is_valid = is_valid and row.bound >= -TOLERANCE
        if constraints.blocked is not None or not is_valid:
            return FilterResult(0.0, 0.0, 0.0, [], False)
        if size > limit + TOLERANCE:
            x, y, z = x * limit / size, y * limit / size, z * limit / size
        return constraints.along(x, y, z) if request.straight or self.reserves else constraints.nearest(x, y, z)

    def travel_limit(self) -> float:
        """Return the speed at which the robot's unacknowledged `travel` stays within what the others assume, m/s."""
        if self._is_blind or not self.permit.rests_on_lease:
            return math.inf
        odometer, peers = self._odometer, self.peers
        limit = odometer.linked_limit(self._tick, peers.lease, peers.links.advertised) if odometer.is_fast else math.inf
        if not self.permit.has_movers:
            return limit
        contact, planes_end = peers.margins.closest, self.planes.last_tick
        return min(limit, odometer.speed_limit(self._tick, peers.places, peers.lease, contact, planes_end))

    @property
    def _is_blind(self) -> bool:
        return self.is_forced_down and (self.cut_off is not None or self.pinned is not None)

    def _advance(self, result: FilterResult, follower: SetpointFollower) -> float:
        """Move the segment by the share of the filtered velocity that the vehicle can follow, and return that share."""
        start, tail = self._setpoint, self._tail
        x, y, z = start
        period: float = self.config.period
        share = 1.0
        if self.reserves and tail is not None:  # the tail stays with the hovering vehicle
            self._setpoint = (x, y, max(z + period * result.z, min(self._reserved_to, z)))
        else:
            if result.x != 0.0 or result.y != 0.0 or result.z != 0.0:
                share = self._followed_share(result, follower)
                u, v, w = self._velocity = (share * result.x, share * result.y, share * result.z)
                self._setpoint = (x + period * u, y + period * v, z + period * w)
            if tail is not None:
                vehicle = self.config.vehicle
                self._tail = pursue(tail, self._setpoint, vehicle.lag, vehicle.braking, period)
        behind = 0.0 if tail is None or self._tail is None else _distance(tail, self._tail)
        self._odometer.add(self._tick, max(_distance(start, self._setpoint), behind))
        return share

    def _followed_share(self, result: FilterResult, follower: SetpointFollower) -> float:
        share = follower.admitted(self._setpoint, (result.x, result.y, result.z))
        share = min(share, 1.0) if share > 0.0 else 0.0
        return self.blind.share(result, share, self.permit.pinned is not None) if self._is_blind else share


def _shifted(point: Vector, by: Vector) -> Vector:
    return point[0] + by[0], point[1] + by[1], point[2] + by[2]


def _distance(first: Vector, second: Vector) -> float:
    return norm(first[0] - second[0], first[1] - second[1], first[2] - second[2])
