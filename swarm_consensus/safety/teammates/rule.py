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

from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.lease import bits_from
from swarm_consensus.safety.limits import Limit
from swarm_consensus.safety.liveness import Liveness
from swarm_consensus.safety.pairing import Pairing
from swarm_consensus.safety.peer_table import PeerTable
from swarm_consensus.safety.reasons import Hold, Reason
from swarm_consensus.safety.sensing.perception import Perception
from swarm_consensus.safety.sensing.scan import Scan
from swarm_consensus.safety.sensing.view import ScanView
from swarm_consensus.safety.teammate_model import TeammateModel, oldest_sweep, scan_period
from swarm_consensus.safety.teammates.contact import ContactWatch
from swarm_consensus.safety.teammates.floor import TeammateFloor
from swarm_consensus.safety.teammates.hiding_places import HidingPlace, HidingPlaces, simplified
from swarm_consensus.safety.teammates.path_length import PathLength
from swarm_consensus.safety.teammates.sweep import sweep_times
from swarm_consensus.safety.teammates.visibility import VisibilityMonitor
from swarm_consensus.safety.vehicle import RESERVE

SPARE = 0.02  # m, that stay between two bodies
MANUAL_SPEED = 0.3  # m/s, under a joystick out of contact
TEAMMATES = Limit("teammates")
_FURTHER = 1.0  # m beyond the last gap, up to which a scan is searched
_STANDOFF = 0.12  # m
_PACE = 0.95  # share of the steady speed at which the setpoint moves, so that the vehicle can catch up
_PLACED = Hold(Reason.NO_QUORUM, "joining: waiting until no robot relies on its earlier position")


class TeammateRule:
    """Call `update` in each tick after the scans, and `path.note` with the command.

    Attributes
    ----------
    is_manual
        Set it while a person drives the robot.
    nearest
        The hiding place that limits the speed in this tick, if the scans do.
    horizon
        The gap from which a teammate does not slow the robot, m.
    """

    def __init__(self, config: SafetyConfig, model: TeammateModel, perception: Perception) -> None:
        vehicle = config.vehicle
        self._config = config
        self._model = model
        self._perception = perception
        self._age = 1.5 * scan_period(vehicle)  # s, of a sweep when it is last used, unless the next one is lost
        self._scans: dict[int, Scan] = {}  # the newest of each scanner
        self._scanned: tuple[list[ScanView], bool, HidingPlace] = [], False, HidingPlace(math.inf)  # a cache
        self._limit = 0.0
        self._pace = 0.0
        self._placed_at = 0  # tick
        self._is_waiting = False
        self.path = PathLength(vehicle, config.period, model.window + oldest_sweep(vehicle))
        self.contact = ContactWatch(config, model)
        self.visibility = VisibilityMonitor()
        self.is_manual = False
        self.nearest: HidingPlace | None = None
        fastest = RESERVE * config.roster[config.index].speed
        own, earlier = [self.path.steady_length(fastest, self._age + time) for time in (0.0, model.window)]
        self.horizon = own + max(model.ratio * own, earlier / model.ratio, RESERVE * model.speed * model.window) + SPARE
        perception.least_range = self.horizon + vehicle.radius
        self._floor = TeammateFloor(config, model)

    @property
    def limit(self) -> float:
        """The greatest command, m/s."""
        return min(self._limit, MANUAL_SPEED) if self.is_manual and not self.contact.is_in_contact else self._limit

    @property
    def pace(self) -> float:
        """The speed that the setpoint should keep to, so that the limit does not pulse with each scan, m/s."""
        return min(self._pace, self.limit)

    @property
    def hold(self) -> Hold | None:
        """Why the robot must stand."""
        return _PLACED if self._is_waiting else None if self.is_manual else self.contact.hold

    def update(self, peers: PeerTable, speed: float, is_admitted: bool, is_located: bool, is_on_floor: bool) -> None:
        """Set the limits, given the vehicle's measured speed, m/s.

        The robot `is_located` while its vehicle is at its segment, and `is_on_floor` while that is where teammates
        assume that robots move.
        """
        config, pairing, tick = self._config, peers.pairing, int(peers.liveness.tick)
        assert pairing is not None
        now = tick * config.period
        self.path.observe(now, speed)
        self._note_scans(now)
        self.contact.update(peers.liveness)
        self._placed_at = max(self._placed_at, peers.placed_at, tick if config.anywhere and not is_admitted else 0)
        self._is_waiting = self._placed_at > 0 and tick <= self._placed_at + pairing.trusted + 1
        doubted = {robot for robot in range(len(config.roster)) if not peers.is_at_state(robot)}
        is_located = is_located and config.index not in doubted
        pairing.update(tick, doubted, is_located and not self._is_waiting)
        self._limit = 0.0
        self._pace = 0.0
        self.nearest = None
        if self._is_waiting or config.index == self._model.base:
            return
        knows_fleet = self._knows_fleet(peers.liveness, pairing)
        gone = [robot for robot in peers.silent.departed if knows_fleet and peers.liveness.needs_admission(robot)]
        exempt = {config.index, self._model.base, *pairing.paired, *gone}
        others = [robot for robot in range(len(config.roster)) if robot not in exempt]
        gaps = {robot: self._gap_by_radio(peers, pairing, robot) if is_located else 0.0 for robot in others}
        gap = min(gaps.values(), default=math.inf) if knows_fleet else 0.0
        views = self._fresh_views(now)
        if views and is_located and (tick + config.index) % config.rate == 0:
            self._monitor(peers, pairing, views)
        if gap >= self.horizon:
            self._limit = math.inf
            self._pace = math.inf
        elif is_on_floor:
            self._allow(gap, now)
            if views and all(gaps.get(robot, math.inf) >= self.horizon for robot in self.visibility.invisible):
                nearest = self._nearest_by_scans(views, is_located)
                self._allow(nearest.gap, sweep_times(views, config.vehicle)[0])
                self.nearest = nearest if gap <= max(nearest.gap, 0.0) < self.horizon else None

    def keep(self, into: Constraints, gain: float) -> None:
        """Keep some gap, since without one the robot could not even back away. Safety does not need this."""
        if self.nearest is not None:
            gap, direction, _ = self.nearest
            into.add(math.cos(direction), math.sin(direction), 0.0, 0.0, gain * max(gap - _STANDOFF, 0.0), TEAMMATES)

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
        head, tail = complex(here.x, here.y), complex(here.u, here.v)
        distance = abs(0.5 * (head + tail) - centre) - 0.5 * abs(head - tail) - own.reach - radius
        return max(distance - own.radius - self._config.roster[robot].radius, 0.0)

    def _fresh_views(self, now: float) -> list[ScanView]:
        views, vehicle = self._perception.views, self._config.vehicle
        return views if views and now - sweep_times(views, vehicle)[0] <= oldest_sweep(vehicle) else []

    def _nearest_by_scans(self, views: list[ScanView], is_located: bool) -> HidingPlace:
        if (views, is_located) != self._scanned[:2]:
            vehicle = self._config.vehicle
            reach = min(max(self._scanned[2].gap, 0.0) + _FURTHER, self.horizon) + vehicle.radius
            scan = self._scans[0] if [view.time for view in views] == [self._scans[0].time] else None
            places = HidingPlaces(views, vehicle, self._model.speed, reach, scan)
            outline = simplified(*self._perception.outline.corners())
            floors = self._floor.by_shape(self._scans.values(), reach) if is_located else {}
            nearest = min(places.nearest(shape, floors.get(shape), outline) for shape in self._model.shapes)
            self._scanned = views, is_located, nearest
        return self._scanned[2]

    def _monitor(self, peers: PeerTable, pairing: Pairing, views: list[ScanView]) -> None:
        config, model = self._config, self._model
        middle = 0.5 * sum(sweep_times(views, config.vehicle)) * config.rate
        near = [robot for robot in pairing.states if peers.places.gap[robot] < self.horizon and robot != model.base]
        thinnest = min(model.shapes, key=lambda shape: shape.solid)
        cleared = shapely.Polygon()
        if near:
            cleared = HidingPlaces(views, config.vehicle, model.speed, self.horizon).cleared(thinnest)
        self.visibility.compare(cleared, {robot: pairing.reach(robot, middle) for robot in near})
