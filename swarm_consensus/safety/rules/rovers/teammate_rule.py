"""S19: a speed limit that keeps rovers apart without a radio.

The newest scans show that this robot and any teammate must travel at least G together, from the start s of the sweeps,
before they can touch. Let L(t) be this robot's path from the time t until it is at rest, if its node fails right after
a command. The command is allowed if

    L(s) + max(k L(s), L(s - H) / k) < G,

so that the teammate would have to travel further than that maximum. Of two robots that touch, the one with the older
scan has travelled less than 1 / k times as far as the other by its first term, and more by the other's second term.
docs/specification/dead-spots.md has the proof.
"""

from __future__ import annotations

import math

import shapely

from swarm_consensus.safety.clearances import CLEARANCE, turning_clearance
from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.filter import SafetyFilter
from swarm_consensus.safety.lease import bits_from
from swarm_consensus.safety.limits import Limit, SpeedRule
from swarm_consensus.safety.liveness import Liveness
from swarm_consensus.safety.lookahead import Lookahead
from swarm_consensus.safety.peer_table import PeerTable
from swarm_consensus.safety.reasons import Hold, Reason
from swarm_consensus.safety.rule import Measurement, MotionPermit, Rule, RuleRow, SpeedCaps
from swarm_consensus.safety.rules.rovers.rule import RoverRule
from swarm_consensus.safety.rules.rovers.teammates.arrival import Arrival
from swarm_consensus.safety.rules.rovers.teammates.contact import ContactWatch
from swarm_consensus.safety.rules.rovers.teammates.floor import TeammateFloor
from swarm_consensus.safety.rules.rovers.teammates.hiding_places import (
    HidingPlace,
    HidingPlaces,
    may_be_cleared,
    simplified,
)
from swarm_consensus.safety.rules.rovers.teammates.impasse import impasse_of
from swarm_consensus.safety.rules.rovers.teammates.pairing import Pairing
from swarm_consensus.safety.rules.rovers.teammates.path_length import PathLength
from swarm_consensus.safety.rules.rovers.teammates.sweep import sweep_times
from swarm_consensus.safety.rules.rovers.teammates.visibility import VisibilityMonitor
from swarm_consensus.safety.rules.scans.rule import ScanRule
from swarm_consensus.safety.rules.scans.view import ScanView
from swarm_consensus.safety.scan import Scan
from swarm_consensus.safety.settings.teammates import oldest_sweep, scan_period
from swarm_consensus.safety.vehicle import RESERVE
from swarm_consensus.utilities.arrays import Vector, norm

SPARE = 0.02  # m, that stay between two bodies
MANUAL_SPEED = 0.3  # m/s, under a joystick out of contact
TEAMMATES = Limit("teammates")
_FURTHER = 1.0  # m beyond the last gap, up to which a scan is searched
_STANDOFF = 0.12  # m
_BERTH = 0.25  # m beyond both radii, that a robot keeps from where another has shut down
_STILL = 0.01  # m/s, of a limit that allows no useful motion
_STUCK_S = 3.0
_PACE = 0.95  # share of the steady speed at which the setpoint moves, so that the vehicle can catch up
_PLACED = Hold(Reason.NO_QUORUM, "joining: waiting until no robot relies on its earlier position")
_DOUBTFUL = Hold(Reason.BLOCKED, "stopped: the log has not confirmed its version of the site; restore the radio")


class TeammateRule(Rule):
    """Stands in for the motion lease.

    Attributes
    ----------
    impasse
        Why the robot has been unable to move for some time, and what a person can do; None if it can move.
    nearest
        The hiding place that limits the speed in this tick, if the scans do.
    horizon
        The gap from which a teammate does not slow the robot, m.
    doubts_site
        Set it while teammates may obey a later site than this robot. Its scans then allow no motion.
    """

    def __init__(self, safety: SafetyFilter) -> None:
        super().__init__(RuleRow.TEAMMATES, SpeedRule.TEAMMATES)
        config, peers = safety.config, safety.peers
        vehicle, model = config.vehicle, config.teammates
        assert model is not None
        perception = safety.get(ScanRule).perception
        self.pairing = Pairing(config, model, peers.places, peers.margins, peers.liveness)
        peers.state_lifetime = self.pairing.keep
        self._config = config
        self._peers = peers
        self._walls = safety.walls
        self._rover = safety.find(RoverRule)
        self._gain = Lookahead(config).gain
        self._model = model
        self._perception = perception
        self._age = 1.5 * scan_period(vehicle)  # s, of a sweep when it is last used, unless the next one is lost
        self._scans: dict[int, Scan] = {}  # the newest of each scanner
        self._scanned: tuple[object, HidingPlace] = None, HidingPlace(math.inf)  # a cache, with its inputs
        self._limit = 0.0
        self._pace = 0.0
        self._arrival = Arrival(config, model)
        self._is_waiting = False
        self.path = PathLength(vehicle, config.period, model.window + oldest_sweep(vehicle))
        self.contact = ContactWatch(config, model)
        self.visibility = VisibilityMonitor()
        self._has_joystick = False
        self._stuck = 0.0  # s for which the limit has been about zero
        self.impasse: Hold | None = None
        self.nearest: HidingPlace | None = None
        fastest = RESERVE * config.roster[config.index].speed
        own, earlier = [self.path.steady_length(fastest, self._age + time) for time in (0.0, model.window)]
        self.horizon = own + max(model.ratio * own, earlier / model.ratio, RESERVE * model.speed * model.window) + SPARE
        perception.least_range = self.horizon + vehicle.radius
        self._floor = TeammateFloor(config, model)
        self.doubts_site = False

    def follow_site(self) -> None:
        assert self._config.teammates is not None
        self._floor = TeammateFloor(self._config, self._config.teammates)
        self._scanned = None, self._scanned[1]

    @property
    def limit(self) -> float:
        """The greatest command, m/s."""
        is_fetched = self._has_joystick and not self.contact.is_in_contact
        return min(self._limit, MANUAL_SPEED) if is_fetched else self._limit

    @property
    def pace(self) -> float:
        """The speed that the setpoint should keep to, so that the limit does not pulse with each scan, m/s."""
        return min(self._pace, self.limit)

    @property
    def hold(self) -> Hold | None:
        """Why the robot must stand."""
        if self._is_waiting:
            return _PLACED
        return None if self._has_joystick else self.contact.hold

    def observe(self, vehicle: Measurement) -> None:
        creeps = self._rover is not None and self._rover.body.creeps
        off_floor = 0.0
        if self._rover is not None and (creeps or not self._has_clearance()):
            off_floor = max(self._rover.body.off_floor, 0.0 if creeps else CLEARANCE)  # only creep mode keeps it on
        self._note_motion(vehicle)
        self._set_limits(self._walls.sensed is not None, creeps, off_floor)

    def _has_clearance(self) -> bool:
        return self._walls.space.is_clear(self._peers.here, turning_clearance(self._config) - CLEARANCE)

    def limit_speed(self, caps: SpeedCaps) -> None:
        caps.setpoint = min(caps.setpoint, self.pace)

    def supervise(self, permit: MotionPermit) -> None:
        permit.cut_off = permit.barred or self.hold
        permit.rests_on_lease = False

    def let_through(self, linear: Vector, yaw_rate: float, share: float) -> float:
        speed, limit = norm(*linear), self.limit
        if limit == 0.0 and self._config.vehicle.footprint is not None:  # a turn moves its outline too
            return 0.0
        return limit / speed if share * speed > limit else share

    def note_command(self, linear: Vector, yaw_rate: float, share: float) -> None:
        self.path.note(share * linear[0])

    def reported_speed(self) -> float:
        return self.pace

    def _note_motion(self, vehicle: Measurement) -> None:
        """Record the vehicle's path and its scans, and decide whether it must wait after a placement."""
        config, peers, pairing = self._config, self._peers, self.pairing
        tick = int(peers.liveness.tick)
        self._has_joystick = vehicle.has_joystick
        self.path.observe(tick * config.period, abs(vehicle.forward))
        self._note_scans(tick * config.period)
        is_new_here = self._arrival.update(peers, pairing, vehicle.is_admitted)
        pairing.areas.update(peers.here, may_promise=not is_new_here and peers.is_at_state(config.index))
        self._is_waiting = is_new_here or pairing.areas.is_broken(peers.here)
        self.contact.update(peers.liveness, self._is_waiting)

    def _set_limits(self, is_located: bool, creeps: bool, off_floor: float) -> None:
        """Set the limits.

        The robot `is_located` while its vehicle is at its segment. It is `off_floor`, m, from where teammates assume
        that robots move.
        """
        config, peers, pairing = self._config, self._peers, self.pairing
        tick = int(peers.liveness.tick)
        now = tick * config.period
        doubted = {robot for robot in range(len(config.roster)) if not peers.is_at_state(robot)}
        is_located = is_located and config.index not in doubted
        pairing.update(tick, doubted, is_located, self._arrival.placed_at)
        self._limit = 0.0
        self._pace = 0.0
        self.nearest = None
        self.impasse = None
        if self._is_waiting or config.index == self._model.base:
            return
        knows_fleet = self._knows_fleet(peers.liveness, pairing)
        gone = [robot for robot in peers.silent.departed if knows_fleet and peers.liveness.needs_admission(robot)]
        exempt = {config.index, self._model.base, *config.computers, *pairing.paired, *gone}
        others = [robot for robot in range(len(config.roster)) if robot not in exempt]
        gaps = {robot: self._gap_by_radio(peers, pairing, robot) if is_located else 0.0 for robot in others}
        gap = min(gaps.values(), default=math.inf) if knows_fleet else 0.0
        views = self._fresh_views(now)
        if views and is_located and (tick + config.index) % config.rate == 0:
            self._monitor(peers, pairing, views)
        if gap >= self.horizon:
            self._limit = math.inf
            self._pace = math.inf
        elif not off_floor:
            self._allow(gap, now)
            has_floor = bool(views) and not self.doubts_site
            if has_floor and all(gaps.get(robot, math.inf) >= self.horizon for robot in self.visibility.invisible):
                nearest = self._nearest_by_scans(views, is_located, creeps)
                self._allow(nearest.gap, sweep_times(views, config.vehicle)[0])
                self.nearest = nearest if gap <= max(nearest.gap, 0.0) < self.horizon else None
        step = config.period if self._pace < _STILL else -config.period
        self._stuck = min(max(self._stuck + step, 0.0), _STUCK_S)
        if self._stuck > 0.5 * _STUCK_S:
            near = [each for each in others if gaps[each] < _STANDOFF]
            self.impasse = _DOUBTFUL if self.doubts_site else impasse_of(config, peers, near, off_floor)

    def constrain(self, into: Constraints) -> None:
        self._keep_standoff(into, self._peers, self._gain)
        self.pairing.areas.keep(into, self._peers.here, self._gain)

    def _keep_standoff(self, into: Constraints, peers: PeerTable, gain: float) -> None:
        """Keep some gap, since without one the robot could not even back away. Safety does not need this.

        A robot that has shut down needs one too when it starts again, unless the scans show that it is gone.
        """
        roster, here, hidden = self._config.roster, complex(peers.here.x, peers.here.y), self._model.hidden
        if self.nearest is not None:
            gap, direction, is_in_sight = self.nearest
            # The other robot needs a gap too, and may measure less. So may this one, once the other has turned.
            gap -= _STANDOFF + (hidden if is_in_sight else 0.0)
            into.add(math.cos(direction), math.sin(direction), 0.0, 0.0, gain * max(gap, 0.0), TEAMMATES)
        for robot in peers.silent.departed:
            place = peers.liveness.parked_at(robot)
            if place is None or place == here:
                continue
            spare = abs(place - here) - self._config.vehicle.radius - roster[robot].radius - hidden - _BERTH
            if spare < roster[self._config.index].speed / gain and not self._is_vacated(place):
                way = (place - here) / abs(place - here)
                limit = Limit("teammates", name=f"{roster[robot].name}, which is switched off")
                into.add(way.real, way.imag, 0.0, 0.0, gain * max(spare, 0.0), limit)

    def _is_vacated(self, place: complex) -> bool:
        polygons = [simplified(list(view.xs), list(view.ys)) for view in self._perception.views]
        return bool(shapely.contains_xy(polygons, place.real, place.imag).any())

    def _knows_fleet(self, liveness: Liveness, pairing: Pairing) -> bool:
        """Return whether no robot that has joined unnoticed can move before this tick's command has ended.

        Every quorum knows of an admission, and the admitted robot first stands for `Pairing.trusted` ticks.
        """
        oldest = liveness.tick - pairing.trusted + math.ceil(self._model.window * self._config.rate) + 1
        heard = bits_from(liveness.lease.last, max(oldest, liveness.boot + 1))
        return not self._config.anywhere or liveness.is_quorum(heard)

    def _note_scans(self, now: float) -> None:
        newest, config = self._perception.newest, self._config
        self._scans.update({scan.scanner: scan for scan in newest})
        if newest and len(views := self._fresh_views(now)) == 1:
            age = max(now - sweep_times(views, config.vehicle)[0], 0.0)  # the scanner's clock may be ahead
            self._age = age + max(scan_period(config.vehicle) - config.period, 0.0)

    def _allow(self, gap: float, time: float) -> None:
        """Raise the limits to what the gap G, m, at the time s allows."""
        path, window, gap = self.path, self._model.window, min(gap, self.horizon) - SPARE
        ratio = self._model.ratio
        share = gap / (1.0 + ratio)
        recent, earlier = path.since(time), path.since(time - window)
        ahead = min(share - recent, (ratio * (gap - recent) - earlier) / (1.0 + ratio))
        self._limit = max(self._limit, path.fastest_command(ahead))
        steady = min(
            path.steady_speed(share, self._age), path.steady_speed(ratio * share, self._age + window / (1.0 + ratio))
        )
        self._pace = max(self._pace, _PACE * steady)

    def _gap_by_radio(self, peers: PeerTable, pairing: Pairing, robot: int) -> float:
        """Return how far this robot's body is now from all places that a robot can have reached, m."""
        own, here = self._config.roster[self._config.index], peers.here
        centre, radius = pairing.reach(robot, int(peers.liveness.tick))
        head, tail, other = complex(here.x, here.y), complex(here.u, here.v), self._config.roster[robot]
        middle = 0.5 * (head + tail)
        distance = abs(middle - centre) - radius
        area = pairing.areas.area_of(robot) if peers.is_at_state(robot) else None
        if area is not None:
            distance = max(distance, area.distance(middle.real, middle.imag) - other.reach - peers.margins.wide[robot])
        return max(distance - 0.5 * abs(head - tail) - own.reach - own.radius - other.radius, 0.0)

    def _fresh_views(self, now: float) -> list[ScanView]:
        views, vehicle = self._perception.views, self._config.vehicle
        return views if views and now - sweep_times(views, vehicle)[0] <= oldest_sweep(vehicle) else []

    def _nearest_by_scans(self, views: list[ScanView], is_located: bool, creeps: bool) -> HidingPlace:
        inputs, nearest = self._scanned
        if inputs != (views, is_located, creeps):
            vehicle, shapes = self._config.vehicle, self._model.shapes
            reach = min(max(nearest.gap, 0.0) + _FURTHER, self.horizon) + vehicle.radius
            scan = self._scans[0] if [view.time for view in views] == [self._scans[0].time] else None
            places = HidingPlaces(views, vehicle, self._model.speed, reach, scan)
            if creeps:  # S11 does not keep its body within the outline
                outline = self._floor.around(places.centre, vehicle.radius + self.horizon / (1.0 + self._model.ratio))
            else:
                outline = simplified(*self._perception.outline.corners())
            floors = self._floor.by_shape(self._scans.values(), reach) if is_located else {}
            covered = self._floor.covered
            nearest = min(places.nearest(shape, floors.get(shape), outline, covered[shape]) for shape in shapes)
            self._scanned = (views, is_located, creeps), nearest
        return nearest

    def _monitor(self, peers: PeerTable, pairing: Pairing, views: list[ScanView]) -> None:
        config, model = self._config, self._model
        middle = 0.5 * sum(sweep_times(views, config.vehicle)) * config.rate
        near = [robot for robot in pairing.states if peers.places.gap[robot] < self.horizon and robot != model.base]
        thinnest = min(model.shapes, key=lambda shape: shape.solid)
        cleared = shapely.Polygon()
        discs = {robot: pairing.reach(robot, middle) for robot in near}
        if may_be_cleared(views, config.vehicle, thinnest, discs.values()):
            cleared = HidingPlaces(views, config.vehicle, model.speed, self.horizon).cleared(thinnest, discs.values())
        self.visibility.compare(cleared, discs)
