"""Collects one tick's constraints for the safety filter: separation, links, walls, scans, fence and altitudes."""

from __future__ import annotations

import math
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any, Final

import numpy as np

from swarm_consensus.network.frame import ROBOTS
from swarm_consensus.safety.clearances import (
    CLEARANCE,
    corridor_clearance,
    parking_clearance,
    passage_clearance,
    turning_clearance,
    uses_passages,
)
from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.cylinder import keep_outside
from swarm_consensus.safety.limits import Limit
from swarm_consensus.safety.links import keep_linked
from swarm_consensus.safety.obstacles import FreeSpace
from swarm_consensus.safety.peer_table import PeerTable
from swarm_consensus.safety.rules.flight.terrain import GroundRule
from swarm_consensus.safety.rules.rovers.body.rule import BodyRule
from swarm_consensus.safety.rules.rovers.corridor import CorridorRule
from swarm_consensus.safety.rules.rovers.speed_limits import COMMAND
from swarm_consensus.safety.rules.rovers.teammates.floor import own_floor
from swarm_consensus.safety.rules.rovers.teammates.rule import TeammateRule
from swarm_consensus.safety.rules.scans.outline import UNSEEN, FreeOutline
from swarm_consensus.safety.rules.scans.perception import Perception
from swarm_consensus.safety.rules.scans.scan import Scan
from swarm_consensus.safety.separation import keep_apart
from swarm_consensus.safety.span import RobotPlace
from swarm_consensus.safety.trail import off_by
from swarm_consensus.safety.wall_margin import WallMargin
from swarm_consensus.safety.walls import WallPiece
from swarm_consensus.utilities.arrays import Array, Vector

_LOWEST, _HIGHEST = Limit("floor"), Limit("ceiling")
_NEAR: Final = [Limit("near", robot) for robot in range(ROBOTS)]  # labels of the constraints, by robot index
_LINK: Final = [Limit("link", robot) for robot in range(ROBOTS)]
_SIGHT: Final = [Limit("sight", robot) for robot in range(ROBOTS)]


@dataclass(frozen=True, slots=True)
class Closed:
    """A disc in the plane that the setpoint must not enter."""

    limit: Limit
    middle: Array  # (2,) m
    radius: float  # m
    core: float = 0.0  # m from the middle, within which a setpoint may leave in any direction


def keep_others(into: Constraints, peers: PeerTable, horizon: float, step: float, gain: float) -> None:
    """Add the separation constraint for every other robot, and the link constraint for every maintained link.

    Parameters
    ----------
    horizon
        Slack beyond which a constraint cannot be active, m.
    step
        Farthest distance that the robot travels on one command, m.
    gain
        Share of the slack that may be used per second, 1/s.
    """
    places, apart, max_lengths, holds = peers.places, peers.margins.apart, peers.margins.max_length, peers.links.holds
    gap, far, rho = places.gap, places.far, places.rho
    for robot in range(places.count):
        is_near = gap[robot] - rho[robot] - apart[robot] < horizon
        if peers.is_uncertain[robot] or (is_near and places.lands[robot]):
            cylinder, contact = peers.gap(robot), peers.margins.contact[robot]
            if rho[robot] == places.max_travel[robot] and cylinder.distance < contact + rho[robot]:
                # the region of a lost robot was shrunk to leave a way out, which reported errors must not close
                cylinder = peers.stated_gap(robot, peers.descends(robot), peers.keeps_column(robot))
                contact = peers.margins.stated_contact(robot)
            keep_outside(into, cylinder, contact, rho[robot], gain, peers.may_escape(robot), _NEAR[robot])
        elif is_near:
            keep_apart(into, places.span(robot), apart[robot], rho[robot], gain, _NEAR[robot])
        if holds[robot] and max_lengths[robot] - far[robot] - rho[robot] < horizon + step:
            keep_linked(into, places.span(robot), max_lengths[robot], rho[robot], step, gain, _LINK[robot])


def _body_rule(config: SafetyConfig, clearance: float) -> BodyRule | None:
    """Return None for a drone, and for a disc whose circle is always known to be free, so that every command passes."""
    vehicle = config.vehicle
    if vehicle.dims == 3 or not (vehicle.footprint or vehicle.scanners or config.corridors):
        return None
    return BodyRule(config, clearance, uses_passages(config), _team_floor(config))


def _team_floor(config: SafetyConfig) -> Any:
    return None if config.teammates is None else own_floor(config, config.teammates)


def _parking_areas(config: SafetyConfig) -> FreeSpace | None:
    return FreeSpace(config.parking, np.zeros((0, 2)), "parking area") if config.parking else None


class SafetyFilter:
    def __init__(self, config: SafetyConfig) -> None:
        me, vehicle = config.roster[config.index], config.vehicle
        self._config = config
        self._speed: float = me.speed
        self._dims: int = vehicle.dims
        self.clearance: float = turning_clearance(config)
        self.body = _body_rule(config, self.clearance)
        self.margin = WallMargin(vehicle, config.period) if vehicle.on_axle else None
        self._walls: list[WallPiece] = []  # those near a robot that has a `margin`
        self._space = FreeSpace(config.obstacles, config.fence)
        self._ordered: FreeSpace | None = None
        self.corridor = CorridorRule(config.corridors, vehicle)
        self._parking = _parking_areas(config)
        self._altitude: tuple[float, float] = config.altitude
        self._headroom: float = vehicle.headroom
        terrain = config.terrain
        self.ground = None if terrain is None else GroundRule(terrain, vehicle, me.speed, config.period)
        silence = vehicle.silence  # s, for which the vehicle keeps its last command if the node dies
        self._ahead: float = config.period + silence  # s, for which each velocity must be safe
        self._gain: float = min(config.gain, 1.0 / self._ahead) if silence else config.gain
        self.horizon: float = self._speed / self._gain  # m, slack beyond which a constraint cannot be active
        self.outline: FreeOutline | None = None  # the space that scanners have shown to be free
        margin = self.margin
        # m beyond the clearance, within which a wall constrains or slows the robot
        self.lookout = self.horizon if margin is None else max(margin.span, margin.widest + self.horizon)
        self.perception = Perception(config, self.lookout)
        self.teammates = None if config.teammates is None else TeammateRule(config, config.teammates, self.perception)
        self._scans: list[Scan] = []  # of this tick, as the shield uses them
        self._extra_error = 0.0  # m, extra tracking error
        self._error = 0.0  # m, of position error beyond the world file's bound

    def follow_site(self) -> None:
        """Take over the site that the configuration has now."""
        config = self._config
        self._space = FreeSpace(config.obstacles, config.fence)
        self._parking = _parking_areas(config)
        self.corridor.corridors = config.corridors
        if self.body is None:
            self.body = _body_rule(config, turning_clearance(config))
        else:
            self.body.follow_site(config, _team_floor(config))
        if self.teammates is not None:
            self.teammates.follow_site()

    def keep(self, wall: FreeSpace | None, altitude: tuple[float, float]) -> None:
        """Set an additional fence, or none, and the altitude band, m. The world's fence always applies.

        A band without a lower end lets a drone descend to the ground.
        """
        self._ordered = wall
        self._altitude = altitude
        if self.ground is not None:
            self.ground.lands = altitude[0] == -math.inf

    def widen(self, extra_error: float, error: float = 0.0, vertical: float = 0.0) -> None:
        """Allow for more tracking error from now on, and near walls and uneven ground for more position error, m."""
        if self.ground is not None:
            self.ground.widen(extra_error + error, extra_error + vertical)
        if extra_error != self._extra_error or error != self._error:
            self.clearance += extra_error - self._extra_error + (error - self._error)
            self._extra_error = extra_error
            self._error = error

    def observe(self, position: Vector | None, setpoint: Vector, tail: Vector | None) -> None:
        """Measure the tracking error, which the margin to walls must cover. Call it in every tick, before `limits`."""
        if self.margin is None:
            return
        if position is None or self._extra_error:  # a vehicle that has exceeded its largest bound keeps no smaller one
            self.margin.observe(math.inf)
            return
        u, v, _ = setpoint if tail is None else tail
        self.margin.observe(off_by((position[0], position[1], 0.0), (u, v, 0.0), (setpoint[0], setpoint[1], 0.0)))

    def follow_body(self, own: RobotPlace, off: RobotPlace | None, pose: tuple[complex, float] | None) -> None:
        """Update `body` with the vehicle's position and heading. Call it in every tick, between `see` and `limits`.

        `off` is the vehicle's stopping point if it has left the segment `own`.
        """
        body, perception, room = self.body, self.perception, self.clearance + CLEARANCE
        assert body is not None
        body.observe(pose, self._scans, self._error)
        has_crept = body.creeps
        if perception.has_scanners and (has_crept or perception.outline.measure(off or own, room) < room):
            body.find_intruders(off or own)
        needed = self.clearance - CLEARANCE + (0.0 if self.margin is None else self.margin.needed)
        body.update(own, needed, self.corridor.active, off is not None)
        if has_crept and not body.creeps and self.outline is not None:
            perception.retrace(own, self.clearance)

    def follow_teammates(self, peers: PeerTable, speed: float, is_admitted: bool, has_joystick: bool = False) -> None:
        """Update `teammates` with the vehicle's measured speed, m/s. Call it in every tick, after `follow_body`."""
        assert self.teammates is not None
        own, clearance, body = peers.here, turning_clearance(self._config) - CLEARANCE, self.body
        creeps = body is not None and body.creeps
        off_floor = 0.0
        if body is not None and (creeps or not self._space.is_clear(own, clearance)):
            off_floor = max(body.off_floor, 0.0 if creeps else CLEARANCE)  # the gate keeps it on only in creep mode
        self.teammates.observe(peers, speed, is_admitted, has_joystick)
        self.teammates.update(peers, self.outline is not None, creeps, off_floor)

    @property
    def is_close(self) -> bool:
        """Whether the gate alone keeps the body from walls, in an approach corridor or a passage."""
        body = self.body
        return self.corridor.active is not None or (body is not None and body.creeps and body.uses_passages)

    @property
    def creep_speed(self) -> float:
        """The speed limit of the setpoint and of commands in creep mode, m/s; otherwise infinite."""
        body, speed = self.body, self.corridor.speed
        return min(speed, body.speed) if body is not None and body.creeps else speed

    @property
    def body_speed(self) -> float:
        """The speed that a command may give the body's fastest point in a corridor and among people, m/s; or inf."""
        body, people, limit = self.body, self.perception.people, COMMAND * self.corridor.speed
        if people is None or body is None or body.shape.is_round:
            return limit
        forward, yaw_rate = body.momentum.measured
        return min(limit, people.corner_limit(forward, yaw_rate))

    @property
    def excess_error(self) -> float:
        """The tracking and position error beyond the stated bounds, m."""
        return self._extra_error + self._error

    @property
    def speed(self) -> float:
        """The speed limit, m/s."""
        speed = min(self._speed, self.creep_speed)
        return speed if self.teammates is None else min(speed, self.teammates.pace)

    def off_walls(self, velocity: Vector) -> Vector:
        """Turn a preferred velocity, m/s, away from walls that would slow the robot down. Call it after `limits`."""
        if self.margin is None:
            return velocity
        offsets = [wall.offset for wall in self._walls]
        if self.outline is not None:
            offsets.extend(self.outline.offsets())
        return self.margin.steered(velocity, offsets, self.clearance)

    def see(self, tick: int, scans: Sequence[Scan], own: RobotPlace, off: RobotPlace | None, is_void: bool) -> None:
        """Update the free space about the segment `own`, or about a vehicle that has left it and is at `off`.

        `is_void` discards all earlier scans, because the vehicle is not under control.
        """
        perception, is_off = self.perception, off is not None
        usable = perception.receive(tick, scans)
        if is_void or is_off != (self.outline is None) or (is_off and usable):
            perception.forget()
            if self.body is not None:
                self.body.note_jump()
        body, free = self.body, self.clearance
        if body is not None and not body.uses_passages and (body.creeps or self.corridor.active is not None):
            free = self._config.vehicle.inner_radius  # a body that uses passages contains its scanners' near zones
        margin = self.clearance - free + (0.0 if self.margin is None else self.margin.widest)
        self._scans = perception.update(usable, off or own, free, margin)
        self.outline = None if is_off else perception.outline

    def scanned(self, own: RobotPlace) -> Constraints:
        """Return the constraints of the scans alone, for a vehicle at `own` that is away from its setpoint."""
        into = Constraints(self._dims, self._speed)
        self._keep_inside(into, self.perception.outline, own, self.clearance)
        return into

    def _keep_inside(self, into: Constraints, outline: FreeOutline, own: RobotPlace, clearance: float) -> None:
        outline.measure(own, clearance + self.horizon)
        outline.keep_clear(into, clearance, self._gain)

    def limits(self, peers: PeerTable, closed: Sequence[Closed] = (), territories: Any = None) -> Constraints:
        """Return the constraints that can be active in this tick. `peers` must be up to date."""
        into, own = Constraints(self._dims, self._speed), peers.here
        self.keep_on_site(into, own)
        step = self._speed * self._ahead
        if territories is not None:
            territories.keep(
                into, peers.margins.footprint(self._config.index) + CLEARANCE, self.horizon, step, self._gain
            )
        if territories is None or not territories.holds:
            keep_others(into, peers, self.horizon, step, self._gain)
        if peers.walls is not None and peers.links.maintained:
            peers.walls.keep(into, self._gain, _SIGHT)
        if peers.sensed is not None:
            for robot in peers.links.maintained:
                peers.sensed.keep(into, robot, float(peers.margins.sight[robot]), _SIGHT[robot])
            if peers.sensed.glance is not None:
                into.add_stop(UNSEEN)
        self.keep_in_band(into, own.z)
        if self.ground is not None:
            self.ground.keep(into, own, self._gain)
        for disc in closed:
            self._keep_out(into, own, disc)
        self._avoid_unlocated(into, peers)
        if self.teammates is not None:
            self.teammates.keep(into, peers, self._gain)
        if peers.pairing is not None:
            peers.pairing.areas.keep(into, own, self._gain)
        if self.perception.fault is not None and self.outline is not None:  # a drone may still climb and land
            into.add_stop(UNSEEN)
        return into

    def nearest_obstacle(self, own: RobotPlace, radius: float) -> WallPiece | None:
        """Return the nearest piece of a mapped obstacle within `radius`, m, of the segment `own`; or None."""
        return self._space.nearest_obstacle(own, radius, self._dims == 3)

    def has_wall_within(self, own: RobotPlace, radius: float) -> bool:
        """Return whether a mapped obstacle or the geofence is within `radius`, m, of a rover's segment `own`."""
        return any(wall.distance < radius for wall in self._space.within(own, radius))

    def keep_on_site(self, into: Constraints, own: RobotPlace) -> None:
        """Keep the segment `own` clear of walls, fences and unseen space."""
        if self.corridor.active is not None:
            self.corridor.keep(into, own, self._gain)
        if self.is_close:
            self._keep_close(into, own)
        elif self.margin is not None:
            self._keep_margin(into, own, self.margin)
        else:
            self._keep_clearance(into, own)

    def _keep_close(self, into: Constraints, own: RobotPlace) -> None:
        """The gate keeps the body from walls. An ordered fence keeps the full clearance."""
        is_fenced = self.body is not None and self.body.is_fenced
        least = passage_clearance(self._config) if self.corridor.active is None else corridor_clearance(self._config)
        self._walls = []
        for wall in self._space.within(own, self.clearance + self.horizon):
            is_gated = is_fenced or wall.limit.kind != "fence"
            wall.keep_clear(into, own, least if is_gated else self.clearance, self._gain)
        if self._ordered is not None:
            self._ordered.keep_clear(into, own, self.clearance, self.horizon, self._gain)
        if self.margin is not None:
            self.margin.update(0.0)

    def _keep_clearance(self, into: Constraints, own: RobotPlace) -> None:
        self._space.keep_clear(into, own, self.clearance, self.horizon, self._gain)
        if self._ordered is not None:
            self._ordered.keep_clear(into, own, self.clearance, self.horizon, self._gain)
        if self.outline is not None:
            self._keep_inside(into, self.outline, own, self.clearance)

    def _avoid_unlocated(self, into: Constraints, peers: PeerTable) -> None:
        """Keep out of the places where robots may be whose positions are unknown or implausible."""
        own = peers.here
        if self._parking is not None and peers.parking_closed:
            clearance = parking_clearance(self._config) + self.excess_error
            self._parking.keep_clear(into, own, clearance, self.horizon, self._gain)
        for robot in peers.misplaced:  # it is at its start if its odometry is what is wrong
            home = self._config.roster[robot].home
            if home is not None:
                self._keep_out(into, own, Closed(_NEAR[robot], np.array(home[:2]), peers.margins.least(robot)))

    def _keep_margin(self, into: Constraints, own: RobotPlace, margin: WallMargin) -> None:
        """Keep clear of walls, fences and unseen space by the margin that the distance to the nearest one affords."""
        radius, outline = self.clearance + self.lookout, self.outline
        walls = self._walls = self._space.within(own, radius)
        if self._ordered is not None:
            walls.extend(self._ordered.within(own, radius))
        nearest = radius if outline is None else outline.measure(own, radius)
        margin.update(min([nearest, *[wall.distance for wall in walls]]) - self.clearance)
        for wall in walls:
            wall.keep_clear(into, own, self.clearance + margin.extra, self._gain)
        if outline is not None:
            outline.keep_clear(into, self.clearance + margin.extra, self._gain)

    def _keep_out(self, into: Constraints, own: RobotPlace, disc: Closed) -> None:
        """Keep out of a disc; from inside, do not go further in. A rover may back out across a dock's middle."""
        x, y = disc.middle.tolist()
        x, y = x - own.x, y - own.y
        if own.trails:  # from the nearest point of its segment
            u, v = own.x - own.u, own.y - own.v
            size2 = u * u + v * v
            share = 1.0 + (x * u + y * v) / size2 if size2 > 0.0 else 1.0
            share = min(max(share, 0.0), 1.0)
            x, y = x + (1.0 - share) * u, y + (1.0 - share) * v
        distance = math.sqrt(x * x + y * y)
        if disc.core < distance < disc.radius + self.horizon:
            bound = self._gain * max(distance - disc.radius, 0.0)
            into.add(x / distance, y / distance, 0.0, 0.0, bound, disc.limit)

    def keep_in_band(self, into: Constraints, z: float) -> None:
        """Keep a multirotor within its altitude band."""
        headroom = self._headroom + self._extra_error
        low, high = z - self._altitude[0] - headroom, self._altitude[1] - headroom - z
        if into.flies and low < self.horizon:
            into.add(0.0, 0.0, -1.0, 0.0, self._gain * max(low, 0.0), _LOWEST)
        if into.flies and high < self.horizon:
            into.add(0.0, 0.0, 1.0, 0.0, self._gain * max(high, 0.0), _HIGHEST)
