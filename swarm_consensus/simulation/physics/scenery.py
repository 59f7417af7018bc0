"""Shapes, colours and camera for rendering a rigid-body world, and a software rasteriser for machines without a GPU."""

from __future__ import annotations

import math
from collections.abc import Sequence

import numpy as np
from numpy.typing import NDArray
from shapely import Polygon
from shapely.geometry.polygon import orient

from swarm_consensus.arrays import Array
from swarm_consensus.safety.obstacles import convex_pieces, fence_corners
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.scenario.world import is_present
from swarm_consensus.simulation.physics.airframe import hull_of
from swarm_consensus.simulation.physics.rotation import rotate
from swarm_consensus.simulation.physics.rover import build_of

_LIGHT = np.array([4.0, -6.0, 10.0]) / math.sqrt(152.0)  # direction towards the light
_SHADE = 0.55  # brightness of an unlit face
_FINE = 2  # supersampling factor per axis, for anti-aliasing
# red, green, blue, from 0 to 1
BLUE, ORANGE, DARK, STONE = (0.0, 0.45, 0.7), (0.9, 0.62, 0.0), (0.15, 0.15, 0.15), (0.75, 0.75, 0.78)
FLOOR, KERB = (0.93, 0.93, 0.9), (0.8, 0.2, 0.1)
KERB_SIZE = 0.04  # m, half of its width and of its height
SEEN = (0.2, 0.08)  # m, minimum drawn radius and height: a Crazyflie would be invisible in a view of the whole world
# camera pitch, field of view, and distance as a fraction of the world's width
PITCH, VIEW, AWAY = math.radians(50.0), math.radians(45.0), 0.95
_SHADOW = 0.8  # brightness of the ground below a multirotor
_ROUND = np.linspace(0.0, 2.0 * np.pi, 12, endpoint=False)
_CIRCLE = np.column_stack((np.cos(_ROUND), np.sin(_ROUND)))
_LYING = np.array([[1.0, 0.0, 0.0], [0.0, 0.0, 1.0], [0.0, -1.0, 0.0]])  # rotates the z axis onto the y axis

Faces = list[tuple[Array, tuple[float, float, float]]]  # corners (k, 3) m, counter-clockwise from outside; colour


class Canvas:
    """Renders convex faces through a pinhole camera.

    The camera is at `eye` and looks at `target`, both (3,) m, but not straight down. `view` is the vertical field of
    view, rad. `width` and `height` are in pixels. `ground` is the colour of the plane z = 0, RGB from 0 to 1.
    """

    def __init__(self, eye: Array, target: Array, view: float, width: int, height: int, ground: Array) -> None:
        ahead = (target - eye) / np.linalg.norm(target - eye)
        right = np.cross(ahead, [0.0, 0.0, 1.0])
        right /= np.linalg.norm(right)
        self._eye, self._axes = eye, np.stack((right, np.cross(ahead, right), ahead), axis=-1)  # right, down, ahead
        self._lens = 0.5 * height * _FINE / math.tan(0.5 * view)  # focal length, pixels
        self._middle = 0.5 * _FINE * np.array([width, height])
        x = (np.arange(width * _FINE) + 0.5 - self._middle[0]) / self._lens
        y = (np.arange(height * _FINE) + 0.5 - self._middle[1]) / self._lens
        self._rays = x, y  # ray coordinates of columns and rows, at depth 1
        up = self._axes[2]
        nearness = -(up[0] * x + up[1] * y[:, None] + up[2]) / eye[2]
        self._nearness = np.maximum(nearness, 0.0)  # 1/m, inverse depth of each pixel
        self._pixels = np.broadcast_to(ground, (*nearness.shape, 3)).astype(np.float32)

    def copy(self) -> Canvas:
        """Return an independent copy to draw on."""
        other = object.__new__(Canvas)
        other.__dict__.update(self.__dict__, _nearness=self._nearness.copy(), _pixels=self._pixels.copy())
        return other

    def paint(self, corners: Array, colour: Array) -> None:
        """Draw a face with depth testing and back-face culling.

        `corners`, (k, 3) m, form a planar convex polygon, counter-clockwise from outside. `colour` is RGB from 0 to 1,
        in full light.
        """
        seen = (corners - self._eye) @ self._axes
        out = np.cross(corners[1] - corners[0], corners[2] - corners[1])
        size = float(np.linalg.norm(out))
        normal = out @ self._axes
        distance = float(normal @ seen[0])
        if distance >= 0.0 or size == 0.0 or seen[:, 2].min() <= 1e-3:
            return
        places = seen[:, :2] / seen[:, 2:] * self._lens + self._middle
        low = np.maximum(np.floor(places.min(axis=0)), 0.0).astype(int)
        high = np.minimum(np.ceil(places.max(axis=0)), 2.0 * self._middle).astype(int)
        if (low >= high).any():
            return
        part = slice(low[1], high[1]), slice(low[0], high[0])
        x, y = self._rays[0][part[1]], self._rays[1][part[0], None]
        nearness = (normal[0] * x + normal[1] * y + normal[2]) / distance
        covered = nearness > self._nearness[part]
        flat = seen[:, :2] / seen[:, 2:]
        for (ax, ay), (bx, by) in zip(flat, np.roll(flat, -1, axis=0), strict=True):
            covered &= (bx - ax) * (y - ay) <= (by - ay) * (x - ax)  # y points down, which reverses the winding
        light = _SHADE + (1.0 - _SHADE) * max(0.0, float(out @ _LIGHT) / size)
        self._nearness[part][covered] = nearness[covered]
        self._pixels[part][covered] = light * colour

    def picture(self) -> NDArray[np.uint8]:
        """Return the image, shape (height, width, 3)."""
        rows, columns, _ = self._pixels.shape
        fine = self._pixels.reshape(rows // _FINE, _FINE, columns // _FINE, _FINE, 3)
        return np.asarray(255.0 * fine.mean(axis=(1, 3)) + 0.5).astype(np.uint8)


def prism(corners: Array, low: float, high: float) -> list[Array]:
    """Return the sides and top of an upright prism, each (k, 3) m. Faces and `corners` are counter-clockwise."""
    ends = np.roll(corners, -1, axis=0)
    sides = [np.column_stack(([a, b, b, a], [low, low, high, high])) for a, b in zip(corners, ends, strict=True)]
    return [*sides, np.column_stack((corners, np.full(len(corners), high)))]


def drawn_hull(robot: PlacedRobot) -> tuple[float, float]:
    """Return radius and height of the cylinder that shows a multirotor, m."""
    radius, height = hull_of(robot.model)
    return max(radius, SEEN[0]), max(height, SEEN[1])


def camera(bounds: Array, width: int, height: int) -> tuple[Array, Array, float]:
    """Return position and target, (3,) m, and distance, m, of a camera that sees all of `bounds`, (m, 2) m."""
    low, high = bounds.min(axis=0), bounds.max(axis=0)
    away = AWAY * float(max(high[0] - low[0], (high[1] - low[1]) * width / height))
    middle = np.append(0.5 * (low + high), 0.0)
    return middle + away * np.array([0.0, -math.cos(PITCH), math.sin(PITCH)]), middle, away


def seen_at(bounds: Array, places: Array, width: int, height: int) -> Array:
    """Project positions, (n, 3) m, to pixels of that camera, (n, 2), from the upper left corner."""
    eye, _, _ = camera(bounds, width, height)
    x, y, z = (places - eye).T
    sine, cosine = math.sin(PITCH), math.cos(PITCH)
    ahead, down = y * cosine - z * sine, -y * sine - z * cosine
    lens = 0.5 * height / math.tan(0.5 * VIEW)
    return np.column_stack((0.5 * width + lens * x / ahead, 0.5 * height + lens * down / ahead))


class Scenery:
    """Renders oblique overhead images of a scenario."""

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot]) -> None:
        self._scenario = scenario
        self._flies = [robot.model.dims == 3 for robot in robots]
        self._robots = [_multirotor(robot) if robot.model.dims == 3 else _rover(robot) for robot in robots]
        self._empty: dict[tuple[int, ...], Canvas] = {}  # backgrounds by image size and absent obstacles

    def picture(
        self, position: Array, orientation: Array, width: int, height: int, time: float = 0.0
    ) -> NDArray[np.uint8]:
        """Return an image, (height, width, 3), of robots at positions (n, 3) m with quaternions (x, y, z, w).

        It shows the obstacles that are present at `time`, s.
        """
        absent = [index for index, each in enumerate(self._scenario.obstacles) if not is_present(each, time)]
        if (key := (width, height, *absent)) not in self._empty:
            self._empty[key] = self._without_robots(width, height, time)
        canvas = self._empty[key].copy()
        for place, turned, faces, flies in zip(position, orientation, self._robots, self._flies, strict=True):
            if flies:
                below = faces[-1][0] * (1.0, 1.0, 0.0) + (*place[:2], 0.001)
                canvas.paint(below, _SHADOW * np.array(FLOOR))
            for corners, colour in faces:
                canvas.paint(rotate(turned[None], corners) + place, np.array(colour))
        return canvas.picture()

    def _without_robots(self, width: int, height: int, time: float) -> Canvas:
        eye, middle, _ = camera(np.array(self._scenario.bounds_m), width, height)
        canvas = Canvas(eye, middle, VIEW, width, height, np.array(FLOOR))
        for obstacle in self._scenario.obstacles:
            is_solid = is_present(obstacle, time) and not obstacle.keep_out
            for piece in convex_pieces(Polygon(obstacle.polygon_m)) if is_solid else []:
                for face in prism(np.array(orient(piece).exterior.coords)[:-1], 0.0, obstacle.height_m):
                    canvas.paint(face, np.array(STONE))
        fence = fence_corners(self._scenario.bounds_m)
        for start, end in zip(fence, np.roll(fence, -1, axis=0), strict=True):
            aside = KERB_SIZE * (end - start)[::-1] * (-1.0, 1.0) / np.hypot(*(end - start))
            for face in prism(np.array([start - aside, end - aside, end + aside, start + aside]), 0.0, 2 * KERB_SIZE):
                canvas.paint(face, np.array(KERB))
        return canvas


def _multirotor(robot: PlacedRobot) -> Faces:
    radius, height = drawn_hull(robot)
    return [(face, BLUE) for face in prism(radius * _CIRCLE, -0.5 * height, 0.5 * height)]


def _rover(robot: PlacedRobot) -> Faces:
    made = build_of(robot.model)
    long, wide, high = made.chassis
    box = np.array([[-long, -wide], [long, -wide], [long, wide], [-long, wide]])
    faces: Faces = [(face, ORANGE) for face in prism(box, -high, high)]
    for side in (0.5 * made.track, -0.5 * made.track):
        for end in (1.0, -1.0):  # a prism has no bottom face, and a wheel is visible from both sides
            half = prism(made.wheel_radius * _CIRCLE, 0.0, 0.5 * made.wheel_width)
            axle = np.array([0.0, side, -made.wheel_drop])
            faces += [(face * (1.0, end, end) @ _LYING + axle, DARK) for face in half]
    return faces
