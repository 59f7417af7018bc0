"""The shield: the only code that moves a robot's setpoint.

The setpoint is a point without inertia that satisfies every constraint exactly. The vehicle tracks it within a bound,
and all distances allow for that bound, so the guarantees need no other model of the vehicle. A vehicle with inertia
occupies the *segment* from its tail to the setpoint (`trail`).

Behaviours, systems, planners and users' programs only make a `MotionRequest`. Whatever it contains, `Shield.step` keeps
the speed limit, the constraints, the announced stops and the stop for stale data. The setpoint changes in one other
way: while the safety filter does not control the vehicle, the named requests `reset`, `occupy` and `leave_column` put
the segment where the vehicle is. `BaseCase` checks each such placement, and `CommandGate` each command.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import Final

from mypy_extensions import mypyc_attr

from swarm_consensus.safety.base_case import BaseCase
from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.constraints import TOLERANCE, Constraints, FilterResult
from swarm_consensus.safety.filter import Closed, SafetyFilter
from swarm_consensus.safety.gate import CommandGate
from swarm_consensus.safety.lost_robots import is_grounded
from swarm_consensus.safety.peer_table import PeerTable
from swarm_consensus.safety.reasons import ActiveStop, Hold, Reason
from swarm_consensus.safety.rules.flight.blind_landing import BlindLanding
from swarm_consensus.safety.rules.rovers.zones import ZoneRule
from swarm_consensus.safety.rules.territories.rule import Territories
from swarm_consensus.safety.trail import pursue
from swarm_consensus.safety.travel import Odometer
from swarm_consensus.utilities.arrays import Vector, norm

STILL: Vector = (0.0, 0.0, 0.0)  # not Final: mypyc miscompiles a final tuple of floats
_REJOINING: Final = Hold(Reason.NO_QUORUM, "joining: waiting until the others know its position")
_IN_COLUMN: Final = Hold(Reason.NO_QUORUM, "waiting above its take-off point for a majority to acknowledge it")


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


def _zone_rule(config: SafetyConfig, rules: SafetyFilter) -> ZoneRule:
    momentum = None if rules.body is None else rules.body.momentum
    speed = config.roster[config.index].speed
    return ZoneRule(config.zones, config.vehicle, speed, config.period, config.gain, momentum)


@mypyc_attr(allow_interpreted_subclasses=True)
class Shield:
    """One robot's shield. In each tick, call `observe`, `supervise` and `step`, after any named requests.

    Attributes
    ----------
    admitted
        The start checks have passed, and the other robots know of this one.
    cut_off
        Why the other robots rely on this one to stand; None if they do not.
    reserves
        The vehicle hovers while the setpoint descends, to reserve the column for a landing.
    """

    def __init__(self, config: SafetyConfig, peers: PeerTable, territories: Territories | None = None) -> None:
        self.config = config
        self.peers = peers
        self.filter = SafetyFilter(config)
        self.territories = territories or Territories(config, peers, (), lambda _: None)  # then none can be stored
        self.base_case = BaseCase(config, peers, self.filter, self.territories)
        self.blind_landing = BlindLanding(config)
        self._odometer = Odometer(config)
        self._peer = config.roster[config.index]
        self.zones: ZoneRule | None = _zone_rule(config, self.filter) if config.zones else None
        limits = None if self.zones is None else self.zones.speed_limits
        self.gate = CommandGate(config, self.filter.body, self.filter.teammates, limits)
        self._keeps_commands: bool = any(peer.silence for peer in config.roster)
        self._setpoint: Vector = (math.nan, math.nan, math.nan)
        self._tail: Vector | None = None
        self._velocity = STILL
        self._drift: Vector | None = None  # m per tick, of a vehicle that the filter does not control in this tick
        self._ground = 0.0  # m, altitude at which a reserved column ends
        self._stays_until = 0  # tick at which the announced stop ends
        self._tick = 0
        self._constraints: Constraints | None = None  # of this tick
        self._grounded = -1  # tick of its last state on the ground, until a quorum has heard a later one
        self._other_landed = False  # the only other robot is a drone on the ground
        self.is_placed = False
        self.admitted = False
        self.reserves = False
        self.cut_off: Hold | None = None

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

    def follow_site(self) -> None:
        """Take over the site that the configuration has now. `SiteChange` says when the constraints hold for it."""
        before = self.zones
        self.filter.follow_site()
        if not self.is_driving:  # it may stand anywhere
            self.base_case.note_placement()
        if (() if before is None else before.zones) != self.config.zones:
            self.zones = _zone_rule(self.config, self.filter)
            if before is not None and before.speed_limits is not None:  # it knows the recent commands
                self.zones.speed_limits = before.speed_limits
            if self.is_placed and self.zones.speed_limits is not None:
                self.zones.speed_limits.follow_site(before is None or before.speed_limits is None)
        self.gate.follow_site(self.filter.body, None if self.zones is None else self.zones.speed_limits)

    @property
    def is_driving(self) -> bool:
        """Whether the filter controls the vehicle, as of the last tick."""
        return self.is_placed and self.admitted and self.base_case.applies

    # Named requests

    def reset(self, setpoint: Vector, tail: Vector | None, drift: Vector | None) -> None:
        """Put the segment at a vehicle that is starting, or that ignores commands and moves by `drift` per tick; m."""
        if setpoint[0] != self._setpoint[0] or setpoint[1] != self._setpoint[1]:
            self.peers.placed_at = self._tick + 1 if self.is_placed else self.peers.liveness.boot
        self.base_case.note_placement()
        self._odometer.note_placement()
        self.filter.corridor.note_placement()
        if self.filter.body is not None:
            self.filter.body.note_placement()
        self._setpoint = setpoint
        self._tail = tail
        self._drift = drift
        self.is_placed = True

    def occupy(self, x: float, y: float, ground: float, top: float, rises: bool) -> None:
        """Make the segment the column in which the autopilot takes off or lands. The setpoint is at its far end; m."""
        self.reset((x, y, top if rises else ground), (x, y, ground if rises else top), STILL)

    def leave_column(self, altitude: float) -> None:
        """Take over from the autopilot at this altitude, m. The segment shrinks within the column."""
        x, y, z = self._setpoint
        self._setpoint = (x, y, max(z, altitude))
        self._tail = (x, y, altitude)

    def land(self, reserves: bool, ground: float, is_forced: bool) -> None:
        """Reserve the column down to the altitude `ground`, m, or give it up. `is_forced` requests a `BlindLanding`."""
        if self.reserves and not reserves and self._tail is not None and self._drift is None:
            self._setpoint = self._tail
            self.peers.view_from(self._setpoint, self._tick, self._tail)
        self.reserves = reserves
        self._ground = ground
        self.blind_landing.request(is_forced)

    def announce_stop(self, until: int) -> None:
        """Promise that the setpoint does not move before this tick. A promise cannot be shortened."""
        self._stays_until = max(self._stays_until, until)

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

    def observe(self, tick: int, position: Vector | None) -> None:
        """Find where the other robots may be during this tick. `position` is the vehicle's, m, if it is known."""
        self._tick = tick
        self._constraints = None
        if self.territories.is_used:
            self.territories.apply(tick)
        self.filter.observe(position, self._setpoint, self._tail)
        self._choose_casting(self._grounded >= 0)
        if self._grounded >= 0 and self.peers.lease.is_granted(self._grounded + 1):
            self._grounded = -1
        if self.reserves:  # that moves no vehicle
            self._choose_casting(False)
        self.peers.view_from(self._setpoint, tick, self._tail)
        if self.filter.corridor.corridors:
            self.filter.corridor.update(self.peers.here)
        if self.zones is not None:
            self.zones.observe(self.peers.here, position, self.filter.excess_error)

    def _choose_casting(self, is_down: bool) -> None:
        """Of two robots, let the second break the tie while only the first is on the ground, or may be taken to be."""
        config, peers, other = self.config, self.peers, 1 - self.config.index
        if len(config.roster) == 2 and not config.anywhere:
            is_newest = 0 <= peers.newest(other) == peers.lease.last[other]
            landed = self._other_landed = is_newest and peers.silent.is_grounded(other)
            first, second = (is_down, landed) if other else (landed, is_down)
            peers.liveness.casting = 2 if first and not second else 1

    def supervise(self, admitted: bool, barred: Hold | None) -> None:
        """Decide whether the robot is cut off. `barred` is the admission protocol's reason to stop, if it has one."""
        before, teammates = self.cut_off, self.filter.teammates
        if self.zones is not None and self.zones.speed_limits is not None:
            self.zones.speed_limits.follow_course(None if self.filter.body is None else self.filter.body.heading)
        self.admitted = admitted
        self.cut_off = barred or (self._out_of_contact() if teammates is None else teammates.hold)
        self.territories.update(self._tick, admitted and self.cut_off is None)
        if self.territories.holds:
            self.admitted = True
            self.cut_off = None
        if self._drift is None:
            self.base_case.check(self.admitted and self.cut_off is None)
        else:
            self.base_case.waive()
        if before is None and self.cut_off is not None:
            self.blind_landing.spare = self._odometer.spare(self._tick, self.peers.lease, self.peers.margins.contact)

    def _out_of_contact(self) -> Hold | None:
        config, peers, liveness, tick = self.config, self.peers, self.peers.liveness, self._tick
        if len(config.roster) == 1 and not config.anywhere:
            return None
        robot = peers.links.stale(peers.places, tick)
        if robot is not None:
            return Hold(Reason.STALE_NEIGHBOUR, f"no data from {config.roster[robot].name}", config.roster[robot].name)
        if not liveness.has_quorum:
            return Hold(
                Reason.NO_QUORUM,
                f"no quorum: in contact with {liveness.present.bit_count()} of {len(config.roster)} robots",
            )
        robot = peers.links.unanswered(peers.lease, tick)
        if not liveness.has_lease:  # name a robot that it receives, if there is one
            oldest = tick - config.lost_after
            others = [each for each in range(len(config.roster)) if peers.lease.granted[each] < oldest]
            robot = next((each for each in others if liveness.present >> each & 1), others[0] if others else robot)
        if robot is not None:
            name = config.roster[robot].name
            return Hold(Reason.NOT_ACKNOWLEDGED, f"not heard by {name}", name)
        if peers.silent.doubted is not None:
            name = config.roster[peers.silent.doubted].name
            away = ", or run 'swarm fleet away'" if config.anywhere else ""
            text = f"waiting for {name}: a restart has left its position in doubt; switch it on{away}"
            return Hold(Reason.WAITING_FOR_ROBOT, text, name, (name,))
        return None if liveness.quorate(tick) else _REJOINING

    @property
    def in_column(self) -> Hold | None:
        """Set while other robots may take this drone to be on the ground, and so assume that it stays in its column."""
        return _IN_COLUMN if self._grounded >= 0 and not (self.reserves or self.peers.is_apart) else None

    @property
    def is_unlinked(self) -> bool:
        """Whether the robot maintains no link although it should, so that its mission could take it out of range."""
        links = self.peers.links
        if links.maintained or self.peers.is_apart or self.territories.keeps:
            return False
        return links.enabled and len(self.config.roster) > 1 and not self._other_landed

    def constraints(self, closed: Sequence[Closed] = ()) -> Constraints:
        """Return this tick's constraints, to which a proposer may add. Only the first call reads the discs `closed`."""
        if self._constraints is None:
            self._constraints = self.filter.limits(
                self.peers, closed, self.territories if self.territories.is_used else None
            )
            if self.zones is not None:
                self.zones.keep(self._constraints, self.peers.here)
        return self._constraints

    @property
    def speed(self) -> float:
        """The robot's speed limit, or that of the zones about it if that is lower, m/s."""
        return self._peer.speed if self.zones is None else min(self._peer.speed, self.zones.speed)

    @property
    def command_limit(self) -> float:
        """The speed to which the zones limit a command, m/s."""
        return math.inf if self.zones is None else self.zones.command_limit

    def travel_limit(self) -> float:
        """Return the speed at which the robot's unacknowledged `travel` stays within what the others assume, m/s."""
        if self._is_blind or self.territories.holds or self.filter.teammates is not None:
            return math.inf
        odometer, peers = self._odometer, self.peers
        limit = odometer.linked_limit(self._tick, peers.lease, peers.links.advertised) if odometer.is_fast else math.inf
        if self._other_landed:
            return limit
        return min(limit, odometer.speed_limit(self._tick, peers.places, peers.lease, peers.margins.contact))

    @property
    def _is_blind(self) -> bool:
        return self.blind_landing.is_granted and (self.cut_off is not None or self.in_column is not None)

    def step(self, request: MotionRequest | None, stop: ActiveStop | None, follower: SetpointFollower) -> ShieldStep:
        """Move the setpoint by one period, as near to the request as the guarantees allow."""
        start, drift, tail = self._setpoint, self._drift, self._tail
        must_stand = self.base_case.hold is not None or (self.zones is not None and self.zones.must_stand)
        body_speed = self.filter.body_speed
        if self.admitted and not must_stand and body_speed > 0.0 and (stop is None or not stop.idle):
            self.gate.open(self._tick, self.filter.creep_speed, body_speed)
        else:
            self.gate.close()
        request = self._permitted(request, stop)
        result = FilterResult(0.0, 0.0, 0.0, [], True) if request is None else self._filtered(request)
        (x, y, z), share = start, 1.0
        period: float = self.config.period
        self._velocity = STILL
        self._drift = None
        if drift is not None:
            self._setpoint = (x + drift[0], y + drift[1], z + drift[2])
            self._tail = None if tail is None else (tail[0] + drift[0], tail[1] + drift[1], tail[2] + drift[2])
        elif self.reserves and tail is not None:  # the tail stays with the hovering vehicle
            self._setpoint = (x, y, max(z + period * result.z, min(self._ground, z)))
        else:
            if result.x != 0.0 or result.y != 0.0 or result.z != 0.0:
                share = follower.admitted(start, (result.x, result.y, result.z))
                share = min(share, 1.0) if share > 0.0 else 0.0
                if self._is_blind:
                    share = self.blind_landing.share(result, share, self._grounded >= 0)
                u, v, w = self._velocity = (share * result.x, share * result.y, share * result.z)
                self._setpoint = (x + period * u, y + period * v, z + period * w)
            if tail is not None:
                vehicle = self.config.vehicle
                self._tail = pursue(tail, self._setpoint, vehicle.lag, vehicle.braking, period)
        if drift is None:
            behind = 0.0 if tail is None or self._tail is None else _distance(tail, self._tail)
            self._odometer.add(self._tick, max(_distance(start, self._setpoint), behind))
        if self._tail is not None and is_grounded(self._peer, self._setpoint, self._tail[2], self.peers.silent.terrain):
            self._grounded = self._tick + 1
        return ShieldStep(start, result, share)

    def _permitted(self, request: MotionRequest | None, stop: ActiveStop | None) -> MotionRequest | None:
        """Return the request that goes to the filter, or None if the setpoint must stand."""
        is_heard = self.blind_landing.is_granted or (self.cut_off is None and self.in_column is None)
        is_free = self.admitted and is_heard and not self.stays and self._drift is None
        may_move = stop is None or stop.regains
        if self.base_case.hold is not None:  # the vehicle stands
            retreat = self.base_case.retreat
            request, may_move = None if retreat is None else MotionRequest(retreat), self.cut_off is None
        return request if is_free and may_move else None

    def _filtered(self, request: MotionRequest) -> FilterResult:
        """Return the velocity nearest to the request that keeps the speed limit and every constraint."""
        constraints, (x, y, z) = self.constraints(), request.velocity
        x, y, z = 0.0 if self.reserves else x, 0.0 if self.reserves else y, z if constraints.flies else 0.0
        z = min(z, 0.0) if self._is_blind else z
        limit = self.filter.perception.setpoint_limit(min(self.filter.speed, self.speed))
        size, limit = norm(x, y, z), min(limit, self.travel_limit())
        is_valid = size < math.inf
        for row in constraints.rows:  # whoever added a row, zero velocity must satisfy it
            is_valid = is_valid and row.bound >= -TOLERANCE
        if constraints.blocked is not None or not is_valid:
            return FilterResult(0.0, 0.0, 0.0, [], False)
        if size > limit + TOLERANCE:
            x, y, z = x * limit / size, y * limit / size, z * limit / size
        return constraints.along(x, y, z) if request.straight or self.reserves else constraints.nearest(x, y, z)


def _distance(first: Vector, second: Vector) -> float:
    return norm(first[0] - second[0], first[1] - second[1], first[2] - second[2])
