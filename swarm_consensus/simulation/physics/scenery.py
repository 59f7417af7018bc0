"""Draws the site and the vehicles of a rigid-body world from their true poses, without a GPU or the physics engine.

Faces are painted from back to front. The site is painted again only when the camera or an obstacle has changed.
"""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence
from itertools import pairwise
from typing import TYPE_CHECKING

import numpy as np
import shapely
from numpy.typing import NDArray
from shapely.geometry.polygon import orient

from swarm_consensus.network.walls import Wall, cut_by_walls
from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.scenario import Obstacle, Scenario
from swarm_consensus.scenario.ground import wall_height
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.scenario.world import is_present
from swarm_consensus.simulation.physics.camera import Camera
from swarm_consensus.simulation.physics.looks import FLOOR, KERB, STONE, Rgb, parts_of, prism
from swarm_consensus.simulation.physics.rotation import rotate
from swarm_consensus.simulation.physics.world import Truth
from swarm_consensus.utilities.arrays import Array

if TYPE_CHECKING:
    from PIL.Image import Image
    from PIL.ImageDraw import ImageDraw

FINE = 2  # pictures are painted so many times as wide and high, and then reduced, for smooth edges
_LIGHT = np.array([4.0, -6.0, 10.0]) / math.sqrt(152.0)  # direction towards the light
_SHADE = 0.65  # brightness of a vertical face away from the light
_OUTSIDE = (228, 228, 226)  # the ground beyond the geofence
_GRID = (0, 0, 0, 16)
_SHADOW = (0, 0, 0, 20)
_KEEP_OUT = (213, 94, 0, 50)
_HIDDEN = 110  # opacity of a vehicle behind a wall, of 255
_SMALLEST = 1 / 52  # of the picture's mean side: a vehicle's least radius, since a Crazyflie would be a dot
_MANY = 12  # robots, beyond which that radius shrinks to leave room between them
_CUT_AWAY = 0.5  # m, height to which walls are drawn if no robot flies: they would hide the rovers
_LEVELS = 8  # heights at which the walls are cut, so that each slice can be painted over those below


def ink(colour: Rgb | Array, opacity: int = 255) -> tuple[int, ...]:
    """Return a colour as Pillow takes it."""
    return (*[round(255 * each) for each in colour], opacity)


def pen_for(picture: Image) -> ImageDraw:
    """Return a pen that blends translucent colours into a picture."""
    from PIL import ImageDraw  # noqa: PLC0415 - a sweep draws nothing

    return ImageDraw.Draw(picture, "RGBA")


def grid_step(camera: Camera) -> float:
    """Return the distance between the lines on the floor, m."""
    across = camera.height / float(camera.scale(camera.target))
    return float(10.0 ** math.ceil(math.log10(across / 40.0)))


def _normals(corners: Array) -> Array:
    """Return the outward unit normals of faces from three corners each, (f, 3, 3)."""
    normals = np.cross(corners[:, 1] - corners[:, 0], corners[:, 2] - corners[:, 1])
    return np.asarray(normals / np.maximum(np.linalg.norm(normals, axis=1, keepdims=True), 1e-300))


def _brightness(normals: Array) -> Array:
    return np.asarray(_SHADE + (1.0 - _SHADE) * np.clip(normals @ _LIGHT / _LIGHT[2], 0.0, 1.0))


class VehicleMesh:
    """The faces of one type of vehicle in its own frame. `colour` replaces the usual one."""

    def __init__(self, model: VehicleModel, colour: Rgb | None) -> None:
        parts = parts_of(model, colour)
        is_flat = [part.half[2] < 0.02 * model.radius for part in parts]
        faces = [(part, face) for part, flat in zip(parts, is_flat, strict=True) for face in part.faces(sides=not flat)]
        self._corners = np.concatenate([face for _, face in faces])
        self._starts = np.cumsum([0, *[len(face) for _, face in faces]])  # of each face in `_corners`
        self._normals = _normals(np.array([face[:3] for _, face in faces]))
        self._centres = np.array([part.centre for part, _ in faces])
        self._layers = np.array([part.layer for part, _ in faces])
        self._colours = 255.0 * np.array([part.colour for part, _ in faces])

    def paint(self, pen: ImageDraw, camera: Camera, place: Array, turn: Array, size: float, opacity: int) -> None:
        """Paint the vehicle at a position, m, with a quaternion, `size` times as large as it is."""
        corners = place + size * rotate(turn[None], self._corners)
        normals = rotate(turn[None], self._normals)
        towards_eye = camera.eye - place
        order = np.lexsort((rotate(turn[None], self._centres) @ towards_eye, self._layers))
        colours = (self._colours * _brightness(normals)[:, None]).astype(int).tolist()
        pixels = camera.pixels(corners).ravel().tolist()
        starts = (2 * self._starts).tolist()
        for face in order[normals[order] @ towards_eye > 0.0].tolist():
            pen.polygon(pixels[starts[face] : starts[face + 1]], fill=(*colours[face], opacity))


class Scenery:
    """Paints a scenario with its robots."""

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot]) -> None:
        self.robots = robots
        self.obstacles: Sequence[Obstacle] = scenario.obstacles
        self._fence = fence_corners(scenario.bounds_m)
        flies = any(robot.model.dims == 3 for robot in robots)
        self._wall_top = math.inf if flies else _CUT_AWAY  # m
        self._wall_height = wall_height(scenario)  # m
        self._meshes: dict[tuple[VehicleModel, Rgb | None], VehicleMesh] = {}
        self._site: tuple[Camera, list[Obstacle], Image] | None = None  # the last picture, and what it shows

    def whole(self) -> Array:
        """Return the points that a picture of the whole world contains, (k, 3) m."""
        top = max(robot.position[2] for robot in self.robots)
        return np.array([(x, y, z) for x, y in self._fence for z in (0.0, top)])

    def render(self, truth: Truth, width: int, height: int, time: float) -> NDArray[np.uint8]:
        """Return an image of the whole world at a time, s, shape (height, width, 3)."""
        camera = Camera.showing(self.whole(), FINE * width, FINE * height)
        picture = self.site(camera, time)
        hidden = self.hidden(camera, truth.position, time)
        self.paint_vehicles(pen_for(picture), camera, truth, hidden, [None] * len(self.robots))
        return np.array(picture.reduce(FINE))

    def site(self, camera: Camera, time: float) -> Image:
        """Return a new picture of the floor, the geofence and the obstacles that are present at a time, s."""
        from PIL import Image  # noqa: PLC0415 - a sweep draws nothing

        present = [each for each in self.obstacles if is_present(each, time)]
        if self._site is None or self._site[:2] != (camera, present):
            picture = Image.new("RGB", (camera.width, camera.height), _OUTSIDE)
            pen = pen_for(picture)
            _paint_floor(pen, camera, self._fence)
            _paint_obstacles(pen, camera, present, self._wall_height, min(self._wall_top, 0.9 * camera.eye[2]))
            self._site = camera, present, picture
        return self._site[2].copy()

    def enlargements(self, camera: Camera) -> Array:
        """Return how many times as large as it is each robot is drawn, (n,)."""
        side = math.sqrt(camera.width * camera.height) / camera.scale(camera.target)  # m
        least = _SMALLEST * side * min(1.0, _MANY / len(self.robots)) ** 0.35
        radii = np.array([robot.model.radius for robot in self.robots])
        flies = np.array([robot.model.dims == 3 for robot in self.robots])
        return np.asarray(np.maximum(np.where(flies, least, 0.8 * least) / radii, 1.0))

    def paint_shadows(self, pen: ImageDraw, camera: Camera, position: Array) -> None:
        """Mark the ground below each multirotor, which shows its altitude."""
        below = position * (1.0, 1.0, 0.0)
        sizes = 0.7 * self.enlargements(camera) * camera.scale(below)
        for robot, (x, y), size in zip(self.robots, camera.pixels(below), sizes, strict=True):
            if robot.model.dims == 3:
                wide = size * robot.model.radius
                pen.ellipse((x - wide, y - 0.75 * wide, x + wide, y + 0.75 * wide), fill=_SHADOW)

    def hidden(self, camera: Camera, position: Array, time: float) -> NDArray[np.bool_]:
        """Return which positions, (n, 3) m, are behind a wall at a time, s."""
        walls: list[Wall] = [
            (np.array(each.polygon_m)[:, :2], min(each.height_m or self._wall_height, self._wall_top))
            for each in self.obstacles
            if is_present(each, time) and not each.keep_out
        ]
        return cut_by_walls(position, np.tile(camera.eye, (len(position), 1)), walls)

    def paint_vehicles(
        self, pen: ImageDraw, camera: Camera, truth: Truth, hidden: NDArray[np.bool_], colours: Sequence[Rgb | None]
    ) -> None:
        """Paint the robots, each in its colour or else in the usual one. Those that are `hidden` show faintly."""
        sizes = self.enlargements(camera)
        for row in np.argsort(camera.scale(truth.position)).tolist():
            key = self.robots[row].model, colours[row]
            if key not in self._meshes:
                self._meshes[key] = VehicleMesh(*key)
            opacity = _HIDDEN if hidden[row] else 255
            self._meshes[key].paint(pen, camera, truth.position[row], truth.orientation[row], sizes[row], opacity)


def _on_ground(camera: Camera, corners: Array) -> list[float]:
    """Return the pixels of points of the ground, (k, 2) m, as one list of x and y."""
    flat: list[float] = camera.pixels(np.column_stack((corners, np.zeros(len(corners))))).ravel().tolist()
    return flat


def _in_view(camera: Camera, corners: Array) -> Iterator[Array]:
    """Yield the parts of a polygon that the camera may see, counter-clockwise. The rest may be behind the camera."""
    for part in shapely.get_parts(shapely.clip_by_rect(shapely.Polygon(corners), *camera.ground)):
        if isinstance(part, shapely.Polygon) and not part.is_empty:
            yield np.array(orient(part).exterior.coords)[:-1]


def _paint_floor(pen: ImageDraw, camera: Camera, fence: Array) -> None:
    for part in _in_view(camera, fence):
        outline = _on_ground(camera, part)
        pen.polygon(outline, fill=ink(FLOOR))
        pen.line(outline + outline[:2], fill=ink(KERB), width=max(1, camera.height // 400))
    west, south, east, north = camera.ground
    step, width = grid_step(camera), max(FINE, camera.height // 700)
    for x in step * np.arange(math.ceil(west / step), east / step):
        pen.line(_on_ground(camera, np.array([(x, south), (x, north)])), fill=_GRID, width=width)
    for y in step * np.arange(math.ceil(south / step), north / step):
        pen.line(_on_ground(camera, np.array([(west, y), (east, y)])), fill=_GRID, width=width)


def _paint_obstacles(
    pen: ImageDraw, camera: Camera, obstacles: Sequence[Obstacle], usual: float, highest: float
) -> None:
    """Paint slice by slice up to `highest`, m: seen from above, nothing hides what is higher than itself.

    An obstacle without a height is `usual` m high.
    """
    solids: list[Wall] = []
    for obstacle in obstacles:
        for part in _in_view(camera, np.array(obstacle.polygon_m)[:, :2]):
            if obstacle.keep_out:
                pen.polygon(_on_ground(camera, part), fill=_KEEP_OUT)
            else:
                solids.append((part, min(obstacle.height_m or usual, highest)))
    solids.sort(key=lambda solid: solid[1])
    heights = sorted({height for _, height in solids}, reverse=True)
    levels = sorted(heights[:: len(heights) // _LEVELS + 1])
    for low, high in pairwise([0.0, *levels]):
        sliced = [(prism(corners, low, min(height, high)), height) for corners, height in solids if height > low]
        _paint_sides(pen, camera, np.array([side for faces, _ in sliced for side in faces[:-1]]))
        for top in [faces[-1] for faces, height in sliced if height <= high]:
            pen.polygon(camera.pixels(top).ravel().tolist(), fill=ink(STONE))


def _paint_sides(pen: ImageDraw, camera: Camera, sides: Array) -> None:
    """Paint those of the walls' sides, (f, 4, 3) m, that face the camera, the nearest last."""
    normals = _normals(sides[:, :3])
    towards_eye = camera.eye - sides.mean(axis=1)
    order = np.argsort(-np.linalg.norm(towards_eye, axis=1))
    order = order[(normals * towards_eye).sum(axis=1)[order] > 0.0]
    for pixels, brightness in zip(camera.pixels(sides[order]), _brightness(normals[order]), strict=True):
        pen.polygon(pixels.ravel().tolist(), fill=ink(brightness * np.array(STONE)))
