"""The kinematic backend: vehicle dynamics without contact forces. It is fast and needs no physics engine.

Multirotors follow a velocity command with a first-order lag and bounded acceleration. Rovers drive exact arcs. Vehicles
with inertia (`VehicleModel.trails`) have the stopping distance of their model, and keep running when their node dies.
Bodies are spheres or rectangles, and contacts are detected from the true distances.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING

import numpy as np
import shapely
from numpy.typing import NDArray

from swarm_consensus.safety.ground import ground_at
from swarm_consensus.scenario import Obstacle, Scenario
from swarm_consensus.scenario.ground import levelled, terrain_of
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.physics.clearance import Clearance
from swarm_consensus.simulation.physics.command_timeout import Silence
from swarm_consensus.simulation.physics.ground import TakeOff, Touchdowns
from swarm_consensus.simulation.physics.point_bodies import move_all, point_body, state_all
from swarm_consensus.simulation.physics.wheel_motors import WheelGoals
from swarm_consensus.simulation.physics.wind import Wind
from swarm_consensus.simulation.physics.world import Contact, Truth
from swarm_consensus.utilities.arrays import Array, length

if TYPE_CHECKING:
    from swarm_consensus.simulation.physics.rectangles import RectangleOutlines


class KinematicWorld:
    """A `World` of point bodies, with `substeps` integration steps per control period."""

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot], substeps: int = 12) -> None:
        models = [robot.model for robot in robots]
        self.substeps = substeps
        self.contacts: list[Contact] = []
        self._names = [robot.name for robot in robots]
        self._step = 1.0 / (scenario.control.rate_hz * substeps)
        self._steps = 0
        self._robots, self._wind = robots, Wind(scenario.gusts)
        self._terrain = terrain_of(scenario)
        self._bodies = [point_body(robot, self._step, self._wind, self._terrain) for robot in robots]
        self._touchdowns = Touchdowns(robots, self._step)
        self._flies = np.array([model.dims == 3 for model in models])
        self._aloft = self._flies  # multirotors that may not touch the ground
        self._fliers = [body for body, flies in zip(self._bodies, self._aloft, strict=True) if flies]
        self._rest = np.array([model.height for model in models])
        self._position = np.array([robot.rests for robot in robots])
        self._power = np.ones(len(robots), dtype=bool)
        self._take_off = TakeOff(len(robots), scenario.altitude_m[0])
        self._clearance = Clearance(robots, scenario.obstacles)
        self._footprints = {row: model.footprint for row, model in enumerate(models) if model.footprint is not None}
        self._rectangles = _rectangles_of(self._footprints)
        self._touching: set[tuple[str, str]] = set()
        self._motors = WheelGoals(models)
        self._silence = Silence(models, 1.0 / scenario.control.rate_hz)
        for row, robot in enumerate(robots):
            if self._terrain is not None and robot.joins:
                self.park(row, *robot.position[:2].tolist())

    def truth(self) -> Truth:
        """Return the current ground truth."""
        return Truth.of(state_all(self._bodies))

    def step(self, commands: Array) -> Array:
        """Advance one control period; see `World.step`."""
        self._clearance.switched(self._steps * self._step)
        executed = self._silence.heed(self._motors.accepted(commands)).tolist()
        if self._rectangles is not None:
            self._rectangles.begin(self._bodies)
        motion = move_all(self._bodies, executed, self._steps * self._step, self.substeps)
        path = np.ascontiguousarray(motion.swapaxes(0, 1))
        above = levelled(self._terrain, path)
        self._count_contacts(path, above[..., 2])
        self._steps += self.substeps
        if self._touchdowns.permitted:
            for robot in self._touchdowns.hard(levelled(self._terrain, self._position)[:, 2].tolist(), above):
                self.contacts.append(Contact(self._steps * self._step, self._names[robot], "ground"))
        self._position = path[-1]
        return path

    def set_power(self, robot: int, on: bool) -> None:
        """Switch a robot off or on again; see `World.set_power`."""
        if self._silence.switch(robot, on) and self._power[robot]:
            return
        if on and not self._power[robot]:
            self._take_off.begin(robot)
        self._power[robot] = self._bodies[robot].power = on
        self._clearance.from_walls = 0.0

    def run_dry(self, robot: int) -> None:
        """Permanently cut the power of a robot and its vehicle."""
        self._silence.run_dry(robot)
        self.set_power(robot, False)

    def park(self, robot: int, east: float, north: float) -> None:
        """Put a multirotor on the ground; see `Airfield.park`."""
        self._renew(robot, (east, north, ground_at(self._terrain, east, north) + self._robots[robot].model.height))
        self._position = np.array([body.place for body in self._bodies])
        self._clearance.apart = self._clearance.from_walls = 0.0

    def carry(self, robot: int, east: float, north: float, heading: float) -> None:
        """Put a robot down somewhere else; see `World.carry`."""
        self._bodies[robot].heading = heading
        self.park(robot, east, north)
        self._silence.forget(robot)
        self._power[robot] = self._bodies[robot].power = False

    def set_motors(self, robot: int, on: bool) -> None:
        """Start or stop the motors of a multirotor; see `Airfield.set_motors`."""
        if on:
            self._renew(robot, self._bodies[robot].place)
        self._bodies[robot].power = on and bool(self._power[robot])

    def permit_touchdown(self, robots: frozenset[int]) -> None:
        """Set the multirotors that may touch the ground; see `Airfield.permit_touchdown`."""
        self._touchdowns.permitted = robots
        self._aloft = self._flies & [robot not in robots for robot in range(len(self._bodies))]
        self._fliers = [body for body, aloft in zip(self._bodies, self._aloft, strict=True) if aloft]

    def _renew(self, robot: int, place: Sequence[float]) -> None:
        """Replace a body with one that is at rest and has no pending commands."""
        fresh = replace(self._robots[robot], position=np.array(place), heading=self._bodies[robot].heading, joins=0.0)
        self._bodies[robot] = point_body(fresh, self._step, self._wind, self._terrain)
        self.permit_touchdown(self._touchdowns.permitted)

    def set_obstacles(self, obstacles: Sequence[Obstacle]) -> None:
        """Replace the obstacles; see `World.set_obstacles`."""
        self._clearance.set_obstacles(obstacles)

    def close(self) -> None:
        """Nothing to release."""

    def _count_contacts(self, path: Array, heights: Array) -> None:
        """Record the new contacts along a path with its `heights` above the ground, (s, n) m.

        Single steps are checked only if a contact is possible.
        """
        travelled = max([body.travelled for body in self._bodies])
        rising = self._take_off.rising(heights)
        if not any(body.low and body.power for body in self._fliers) and self._is_clear(travelled):
            self._clearance.go(travelled)
            self._touching = set()
            return
        motion = length(path - np.concatenate((self._position[None], path[:-1]))).max(axis=1)  # (s,) m
        grounded = self._power & self._aloft & (heights <= self._rest) & ~rising
        for step, (position, moved, down) in enumerate(zip(path, motion.tolist(), grounded, strict=True)):
            self._clearance.go(moved)
            time = (self._steps + step + 1) * self._step
            touching = {(self._names[robot], "ground") for robot in np.flatnonzero(down)}
            if self._clearance.apart <= 0.0:
                touching |= self._body_contacts(position, step)
            if self._clearance.from_walls <= 0.0:
                touching |= self._wall_contacts(position, step)
            self.contacts += [Contact(time, *pair) for pair in sorted(touching - self._touching)]
            self._touching = touching

    def _is_clear(self, travelled: float) -> bool:
        """Return whether contacts are impossible if no robot travelled farther than the given distance, m."""
        if self._clearance.apart <= 2.0 * travelled:
            self._clearance.between(self._position)
        if self._clearance.from_walls <= travelled:
            self._clearance.to_walls(self._position, self._power)
        return self._clearance.apart > 2.0 * travelled and self._clearance.from_walls > travelled

    def _body_contacts(self, position: Array, step: int) -> set[tuple[str, str]]:
        """Return the pairs of touching robots of which at least one has power."""
        first, second = self._clearance.pairs
        near = np.flatnonzero(self._clearance.between(position) <= 0.0)
        alive = self._power[first[near]] | self._power[second[near]]
        pairs = [(first.item(p), second.item(p)) for p in near[alive].tolist()]
        return {(self._names[i], self._names[j]) for i, j in pairs if self._overlap(i, j, position, step)}

    def _overlap(self, first: int, second: int, position: Array, step: int) -> bool:
        """Return whether two robots touch whose bounding spheres do."""
        if first not in self._footprints and second not in self._footprints:
            return True
        return bool(self._outline(first, position, step).intersects(self._outline(second, position, step)))

    def _outline(self, robot: int, position: Array, step: int) -> shapely.Polygon:
        """Return a robot from above, after a step of this period."""
        if self._rectangles is None or robot not in self._footprints:
            return shapely.Point(position[robot, :2]).buffer(self._robots[robot].model.radius)
        centre = complex(*position[robot, :2])
        return self._rectangles.outline(robot, centre, self._bodies[robot].heading, step + 1, self.substeps)

    def _wall_contacts(self, position: Array, step: int) -> set[tuple[str, str]]:
        """Return the contacts between powered robots and obstacles."""
        gaps = self._clearance.to_walls(position, self._power)
        hits: tuple[NDArray[np.intp], ...] = np.nonzero((gaps <= 0.0) & self._power[:, None])
        return {
            (self._names[i], f"obstacle_{j}")
            for i, j in zip(*hits, strict=True)
            if i not in self._footprints or self._clearance.touches(self._outline(i, position, step), j)
        }


def _rectangles_of(footprints: Mapping[int, tuple[float, float]]) -> RectangleOutlines | None:
    if not footprints:
        return None
    from swarm_consensus.simulation.physics.rectangles import RectangleOutlines  # noqa: PLC0415 - most robots are round

    return RectangleOutlines(footprints)
