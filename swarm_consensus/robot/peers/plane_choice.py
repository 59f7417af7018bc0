"""Chooses the planes that a robot announces (`safety.planes`). The choice affects progress, never safety.

A plane is announced for each neighbour that this robot's uncertainty radius would hinder. A *sweep* is the stretch that
a robot's segment covers while a plane lasts, if it keeps its velocity. The plane faces the nearest point of the
neighbour's sweep. It leaves this robot its own sweep and half of the spare room between the two, which gives the room
to whoever moves towards the other.
"""

from __future__ import annotations

from typing import Final

from mypy_extensions import i64

from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.peers.neighbours import Neighbours
from swarm_consensus.safety.cylinder import Gap
from swarm_consensus.safety.lookahead import Lookahead
from swarm_consensus.safety.planes import MOST_PLANES, Plane, direction_of
from swarm_consensus.safety.shield import Shield
from swarm_consensus.safety.span import RobotPlace
from swarm_consensus.utilities.arrays import Vector

_SHARES: Final = (1.0, 0.5, 0.25, 0.0)  # of the sweeps, tried until they are far enough apart
_USUAL_AGE: Final = 3.0  # ticks, for which a neighbour must usually allow for this robot's motion
_SPEED_UP: Final = 0.25  # share of this robot's speed limit by which a neighbour should be free to approach faster


class PlaneChoice:
    """One robot's choice."""

    def __init__(self, config: AgentConfig, neighbours: Neighbours, shield: Shield) -> None:
        self._config = config
        self._shield = shield
        self._neighbours = neighbours
        self._period: float = config.period
        self._speed: float = config.roster[config.index].speed
        self._gain = Lookahead(config).gain
        self._own_sweep = RobotPlace(0.0, 0.0, 0.0)
        self._other_sweep = RobotPlace(0.0, 0.0, 0.0)

    def announce(self, tick: i64) -> None:
        """Announce new planes if they are due, and the filter controls the vehicle."""
        shield, neighbours = self._shield, self._neighbours
        if not (shield.planes.is_due and shield.is_driving and neighbours.is_leased):
            return
        duration = self._period * float(shield.planes.lifetime)
        chosen = []
        for robot in self._hindered(duration):
            plane = self._facing(robot, tick, shield.velocity, duration)
            if plane is not None and plane.offset - plane.foremost(neighbours.here) < self._speed * duration:
                chosen.append((plane, robot))
        shield.announce_planes(chosen)

    def _hindered(self, duration: float) -> list[int]:
        """Return the nearest robots that this one's uncertainty radius slows down. `duration` is that of a plane, s."""
        neighbours = self._neighbours
        here, places, apart = neighbours.here, neighbours.places, neighbours.margins.apart
        found: list[tuple[float, int]] = []
        for robot in neighbours.census.running:
            room = places.gap[robot] - apart[robot]
            if room >= 2.0 * self._speed * duration:  # this robot cannot use its half
                continue
            if places.lands[robot] or neighbours.is_uncertain[robot]:  # it may be free to pass above or below
                room = neighbours.gap(robot).distance - neighbours.margins.contact[robot]
            timeout: float = self._config.roster[robot].silence
            slack = room - self._speed * (_USUAL_AGE * self._period + timeout)
            u, v, _ = neighbours.velocity(robot)
            towards = u * (here.x - places.x[robot]) + v * (here.y - places.y[robot])
            if towards > 0.0 and robot in neighbours.margins.beyond_border:  # it needs planes only after it has passed
                continue
            approach = max(towards, 0.0) / max(places.distance[robot], apart[robot])  # m/s
            if self._gain * slack < approach + _SPEED_UP * self._speed:
                found.append((room, robot))
        found.sort()
        return [robot for _, robot in found[:MOST_PLANES]]

    def _facing(self, robot: int, tick: i64, velocity: Vector, duration: float) -> Plane | None:
        """Return the plane for one robot; None if no vertical plane separates the two."""
        neighbours = self._neighbours
        here, other = neighbours.here, neighbours.places.span(robot).other
        apart = neighbours.margins.apart[robot] - neighbours.margins.saved(robot)
        age = self._period * float(max(tick - neighbours.places.ticks[robot], 0))
        own_sweep, other_sweep = self._own_sweep, self._other_sweep
        for share in _SHARES:
            _sweep(own_sweep, here, velocity, share * duration)
            _sweep(other_sweep, other, neighbours.velocity(robot), share * (age + duration))
            gap = Gap(own_sweep, other_sweep, 0.0, 0.0, False)
            if gap.across >= apart:
                plane = Plane(direction_of(-gap.nx, -gap.ny), 0.0, 0)
                own_end = plane.foremost(own_sweep)
                spare = plane.hindmost(other_sweep) - own_end - apart
                plane.offset = own_end + 0.5 * spare
                return plane
        return None


def _sweep(into: RobotPlace, place: RobotPlace, velocity: Vector, duration: float) -> None:
    into.trail(place.u, place.v, place.w)
    into.move(place.x + duration * velocity[0], place.y + duration * velocity[1], place.z)
