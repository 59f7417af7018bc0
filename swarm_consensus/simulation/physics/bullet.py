"""The PyBullet rigid-body backend, with wheel joints, rotor forces and the engine's contact detection."""

from __future__ import annotations

import math
from collections.abc import Iterable, Iterator, Sequence

import numpy as np
import shapely
from shapely import Polygon

from swarm_consensus.errors import SwarmError
from swarm_consensus.safety.obstacles import Prism, convex_pieces, decomposed, fence_corners
from swarm_consensus.scenario import LARGEST, Obstacle, Scenario
from swarm_consensus.scenario.ground import wall_height
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.scenario.surfaces import surfaces_of
from swarm_consensus.scenario.world import roof_of
from swarm_consensus.simulation.physics.airframe import GRAVITY
from swarm_consensus.simulation.physics.body_states import from_poses
from swarm_consensus.simulation.physics.camera import PITCH, Camera
from swarm_consensus.simulation.physics.rigid import PHYSICS_HZ, RigidWorld
from swarm_consensus.simulation.physics.rotation import rotate, upright
from swarm_consensus.simulation.physics.rotors import Wrench
from swarm_consensus.simulation.physics.rover import builds_of
from swarm_consensus.utilities.arrays import Array

FEW = 300  # pieces of a map that is built at once
_STRIDE = 0.5  # m that a robot moves between two searches
try:
    import pybullet

    from swarm_consensus.simulation.physics import bodies
    from swarm_consensus.simulation.physics.bullet_motors import BulletMotors
    from swarm_consensus.simulation.physics.bullet_rover import add_rover
except ImportError:
    raise SwarmError(
        "the PyBullet world needs pybullet: pip install pybullet, or use --physics mujoco or kinematic"
    ) from None

_SOLVER_ITERATIONS = 20  # a rover's speed is then within 1 % of its wheels'
_REST = [0.0] * 6  # velocities
_BURIED = -2.0 * LARGEST  # m, base of an obstacle that is absent
WINDOW = (1024, 768)  # pixels, PyBullet's default
_WINDOW_VIEW = math.radians(45.0)  # vertical field of view for which the window's camera is placed


class NearbyWalls:
    """Hands out each convex piece of the solid obstacles once, before a robot can touch it. `radii` are in m.

    The obstacles whose indices are in `outlines` stand for a scene, and are left out.
    PyBullet's time per step grows with every body, even at rest.
    """

    def __init__(self, obstacles: Sequence[Obstacle], radii: Sequence[float], outlines: range = range(0)) -> None:
        prisms = [Prism(np.array(obstacle.polygon_m), roof_of(obstacle)) for obstacle in obstacles]
        self._map = decomposed(prisms, np.zeros((0, 2)))
        solid = {index for index, obstacle in enumerate(obstacles) if not (obstacle.keep_out or index in outlines)}
        self._left = {piece for piece, source in enumerate(self._map.sources) if source in solid}
        self._is_small = len(self._left) <= FEW
        self._radii = radii
        self._searched = [(math.inf, math.inf)] * len(radii)  # m, where each robot was at its last search

    def reached(self, states: Sequence[Sequence[float]]) -> list[tuple[int, shapely.Polygon]]:
        """Return the new pieces near the robots, each with its obstacle's index. A state begins with x and y, m."""
        if self._is_small or not self._left:
            return self.rest()
        found: set[int] = set()
        for robot, state in enumerate(states):
            place = state[0], state[1]
            if math.dist(place, self._searched[robot]) > _STRIDE:
                self._searched[robot] = place
                within = self._radii[robot] + 2.0 * _STRIDE  # the second stride is for the next step
                found.update(self._map.tree.query(shapely.Point(place), predicate="dwithin", distance=within).tolist())
        return self._taken(found & self._left)

    def rest(self) -> list[tuple[int, shapely.Polygon]]:
        """Return all pieces that were not handed out yet, as for a window."""
        return self._taken(self._left)

    def _taken(self, pieces: set[int]) -> list[tuple[int, shapely.Polygon]]:
        found = [(self._map.sources[piece], self._map.pieces[piece]) for piece in sorted(pieces)]
        self._left -= pieces
        return found


class BulletWorld(RigidWorld):
    """A `World` of rigid bodies in PyBullet.

    `gui` opens a window. `control_hz` overrides the scenario's control rate.
    """

    def __init__(
        self, scenario: Scenario, robots: Sequence[PlacedRobot], *, gui: bool = False, control_hz: int | None = None
    ) -> None:
        self._bullet = BulletEngine(scenario, robots, gui=gui)
        super().__init__(scenario, robots, self._bullet, control_hz)


def show_whole_world(client: int, bounds: Array) -> None:
    """Point the window's camera at the area `bounds`, (m, 2) m, and hide PyBullet's panels."""
    for panel in (
        pybullet.COV_ENABLE_GUI,
        pybullet.COV_ENABLE_RGB_BUFFER_PREVIEW,
        pybullet.COV_ENABLE_DEPTH_BUFFER_PREVIEW,
        pybullet.COV_ENABLE_SEGMENTATION_MARK_PREVIEW,
    ):
        pybullet.configureDebugVisualizer(panel, 0, physicsClientId=client)
    camera = Camera.showing(np.column_stack((bounds, np.zeros(len(bounds)))), *WINDOW, view=_WINDOW_VIEW)
    away, middle = math.dist(camera.eye, camera.target), camera.target.tolist()
    pybullet.resetDebugVisualizerCamera(away, 0, -math.degrees(PITCH), middle, physicsClientId=client)


class BulletEngine:
    """PyBullet as a `BodyEngine`. `gui` opens a window."""

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot], *, gui: bool = False) -> None:
        self.client = int(pybullet.connect(pybullet.GUI if gui else pybullet.DIRECT))
        self._is_open = True
        if gui:
            show_whole_world(self.client, fence_corners(scenario.bounds_m))
        builds, least = builds_of(scenario, robots), bodies.WINDOW_RADIUS if gui else 0.0
        self.bodies = [
            add_rover(self.client, robot, builds[row])
            if row in builds
            else bodies.add_multirotor(self.client, robot, least)
            for row, robot in enumerate(robots)
        ]
        self._motors = BulletMotors(self.client, self.bodies)
        self._centres = [builds[row].mass_centre if row in builds else (0.0, 0.0, 0.0) for row in range(len(robots))]
        pybullet.stepSimulation(self.client)  # one step at rest without gravity makes PyBullet apply the inertias
        self._set_up()
        grounds = bodies.add_ground(self.client)
        self._number = dict.fromkeys(grounds, len(robots))
        bodies.show_fence(self.client, fence_corners(scenario.bounds_m))
        self._obstacles = list(scenario.obstacles)
        self._wall_height = wall_height(scenario)  # m
        self._absent: set[int] = set()  # obstacles
        self._scene = {body for each in surfaces_of(scenario) for body in bodies.add_surface(self.client, each)}
        self._outlines = range(*scenario.included_map.obstacles) if self._scene and scenario.included_map else range(0)
        self._outline_tree = shapely.STRtree([Polygon(scenario.obstacles[each].polygon_m) for each in self._outlines])
        self._walls = NearbyWalls(scenario.obstacles, [robot.model.radius for robot in robots], self._outlines)
        self._add_walls(self._walls.rest() if gui else self._walls.reached([robot.rests.tolist() for robot in robots]))
        self._number.update({body: row for row, body in enumerate(self.bodies)})
        self.states = [[*robot.rests.tolist(), *upright(robot.heading), *_REST] for robot in robots]
        rovers = [self.bodies[row] for row in builds]
        self._standing = {pair for body in rovers for ground in grounds for pair in ((ground, body), (body, ground))}

    def push(self, rows: Sequence[int], wrenches: Sequence[Wrench]) -> None:
        """Apply forces and torques during the next step."""
        client, world = self.client, pybullet.WORLD_FRAME
        for row, (force, torque) in zip(rows, wrenches, strict=True):
            body = self.bodies[row]
            pybullet.applyExternalForce(body, -1, force, self.states[row][:3], world, client)
            pybullet.applyExternalTorque(body, -1, torque, world, client)

    def drive(self, motors: Iterable[tuple[int, float, float, float]]) -> None:
        """Set the wheel motors of rovers."""
        self._motors.drive(motors)

    def advance(self) -> None:
        """Advance one physics step."""
        self._add_walls(self._walls.reached(self.states))
        self._motors.hold_stopped(self.states)
        pybullet.stepSimulation(self.client)
        self.states = from_poses(self.states, self._poses(), self._centres, 1.0 / PHYSICS_HZ)

    def near(self) -> Iterator[tuple[int, int, float]]:
        """Yield pairs that touch or are about to; see `BodyEngine.near`."""
        for contact in pybullet.getContactPoints(physicsClientId=self.client):
            if (contact[1], contact[2]) in self._standing:
                continue
            first, second = sorted([self._number_at(body, contact[5]) for body in contact[1:3]])
            if 0 <= first < len(self.bodies):
                yield first, second, contact[8]

    def _number_at(self, body: int, point: Sequence[float]) -> int:
        """Return the number of a body that is touched at a point, m; -1 for one that a program has added.

        A scene counts as the obstacle of its outline that is nearest, and without any as the ground.
        """
        if body not in self._scene:
            return self._number.get(body, -1)
        nearest = self._outline_tree.nearest(shapely.Point(point[:2]))
        return len(self.bodies) + (0 if nearest is None else 1 + self._outlines[nearest])

    def put(self, robot: int, place: Sequence[float], orientation: Sequence[float]) -> None:
        """Reset a robot to a pose, at rest."""
        centre = place + rotate(np.array([orientation]), np.array([self._centres[robot]]))[0]
        pybullet.resetBasePositionAndOrientation(self.bodies[robot], centre, orientation, physicsClientId=self.client)
        for wheel in range(pybullet.getNumJoints(self.bodies[robot], self.client)):
            angle = pybullet.getJointState(self.bodies[robot], wheel, self.client)[0]
            pybullet.resetJointState(self.bodies[robot], wheel, angle, 0.0, self.client)
        self.states = [*self.states]
        self.states[robot] = [*place, *orientation, *_REST]

    def add_obstacle(self, obstacle: Obstacle) -> None:
        """Put down a solid obstacle, which gets the next index."""
        self._obstacles.append(obstacle)
        self._add_walls([(len(self._obstacles) - 1, piece) for piece in convex_pieces(Polygon(obstacle.polygon_m))])

    def set_present(self, obstacle: int, present: bool) -> None:
        """Put down or take away an obstacle."""
        (self._absent.discard if present else self._absent.add)(obstacle)
        for body in [body for body, number in self._number.items() if number == len(self.bodies) + 1 + obstacle]:
            self._set_base(body, 0.0 if present else _BURIED)

    def _set_base(self, wall: int, altitude: float) -> None:
        (x, y, _), orientation = pybullet.getBasePositionAndOrientation(wall, self.client)
        pybullet.resetBasePositionAndOrientation(wall, (x, y, altitude), orientation, physicsClientId=self.client)

    def close(self) -> None:
        """Disconnect from the engine, once only: PyBullet gives the client's number to the next connection."""
        if self._is_open and pybullet.isConnected(self.client):
            pybullet.disconnect(self.client)
        self._is_open = False

    def _add_walls(self, pieces: Sequence[tuple[int, Polygon]]) -> None:
        for index, piece in pieces:
            body = bodies.add_wall(self.client, piece, self._obstacles[index].height_m or self._wall_height)
            self._number[body] = len(self.bodies) + 1 + index
            if index in self._absent:
                self._set_base(body, _BURIED)

    def _poses(self) -> list[tuple[tuple[float, ...], tuple[float, ...]]]:
        """Return the poses of all robots. This is slow: it takes one engine call per robot."""
        return [pybullet.getBasePositionAndOrientation(body, self.client) for body in self.bodies]

    def _set_up(self) -> None:
        pybullet.setGravity(0, 0, -GRAVITY, physicsClientId=self.client)
        pybullet.setPhysicsEngineParameter(
            fixedTimeStep=1.0 / PHYSICS_HZ,
            numSolverIterations=_SOLVER_ITERATIONS,
            deterministicOverlappingPairs=1,
            collisionFilterMode=0,  # both masks must allow a collision
            useSplitImpulse=0,  # split impulses would move bodies without a matching velocity
            physicsClientId=self.client,
        )
