"""One picture of a run: the world with trails, links, goals, names and a legend."""

from __future__ import annotations

import math
from collections import deque
from collections.abc import Iterator, Sequence
from itertools import chain, groupby, pairwise
from typing import TYPE_CHECKING, Any

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.evaluation.drawing import place_labels
from swarm_consensus.evaluation.drawn_links import backbone, link_lengths_at
from swarm_consensus.evaluation.ground_map import MovingScenery
from swarm_consensus.graph.schedule import adjacency_of
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.configuration import goal_of, knows_goal
from swarm_consensus.scenario.graphs import schedule_of
from swarm_consensus.simulation.physics.camera import Camera
from swarm_consensus.simulation.physics.looks import BLUE, FLOOR, ORANGE, Rgb
from swarm_consensus.simulation.physics.scenery import FINE, Scenery, grid_step, ink, pen_for
from swarm_consensus.simulation.physics.world import Truth
from swarm_consensus.utilities.arrays import Array

if TYPE_CHECKING:
    from PIL.Image import Image
    from PIL.ImageDraw import ImageDraw

TRAIL_S = 8.0  # s, for which a robot's path stays visible
STRETCHED = 0.8  # share of the radio range from which a link stands out
INFORMED: Rgb = (0.0, 0.62, 0.45)
LINK = (70, 70, 70, 190)
STRETCHED_LINK = (213, 60, 0, 255)
_SPARE_LINK = (70, 70, 70, 40)
_INK = (30, 30, 30)
_PAPER = (255, 255, 255, 215)
_PEDESTRIAN = (204, 121, 167)
_FADES = 6  # steps in which a trail fades
_FEW = 15  # robots up to which links beyond the backbone are drawn too
_MOST_EDGES = 6  # per robot, on average, of a graph among more robots that is drawn in full
_MOST_NAMED = 30  # robots in a still picture; more labels would be illegible
_MOST_NAMED_MOVING = 6  # robots in a video, where the labels cannot be moved apart without jumping
_EDGE = 0.1  # share of the picture's height, along each side, in which a robot makes the camera move
_EASING = 0.1  # share of its way that the camera moves in one frame
_ANGLES = np.linspace(0.0, 2.0 * np.pi, 10, endpoint=False)
_STAR = np.column_stack((np.sin(_ANGLES), -np.cos(_ANGLES))) * np.resize([1.0, 0.42], 10)[:, None]


class SwarmView:
    """Draws the consecutive pictures of a run, whose `size` is width and height in pixels.

    The camera shows the whole world if it has tasks, places or docks, or obstacles but no goal. Otherwise it shows the
    starts and the goals, and moves back when a robot would leave the picture.
    """

    def __init__(self, scenario: Scenario, scenery: Scenery, names: Sequence[str], size: tuple[int, int]) -> None:
        robots = scenery.robots
        self._scenario = scenario
        self._scenery = scenery
        self._names = names
        self._size = size
        self._unit = FINE * min(size[0] / 1280, size[1] / 540)  # pixels; the widths of lines and letters follow it
        self._crowd = MovingScenery(scenario).crowd
        self._schedule = schedule_of(scenario)
        self._goals = _goals(scenario, scenery)
        informed = [knows_goal(scenario.mission, robot) for robot in robots]
        self._colours = [INFORMED if knows and not all(informed) else None for knows in informed]
        self._trail: deque[tuple[float, Array]] = deque()  # times, s, and positions, (n, 3) m; NaN behind walls
        self._margin = max(1.0, *[robot.speed for robot in robots])  # m in view around robots and goals: 1 s ahead
        self._world = _box(scenery.whole())
        self._shown = self._world
        is_site = scenario.tasks or scenario.places or scenario.docks
        if not is_site and (len(self._goals) or not scenario.obstacles):
            self._shown = self._around(np.array([*[robot.position for robot in robots], *self._goals]))

    @property
    def camera(self) -> Camera:
        """The camera of the latest picture, for the size in which it is painted: `FINE` times its own."""
        corners = np.array([(x, y, z) for x in self._shown[:, 0] for y in self._shown[:, 1] for z in self._shown[:, 2]])
        return Camera.showing(corners, FINE * self._size[0], FINE * self._size[1])

    def picture(self, time: float, truth: Truth, alive: NDArray[np.bool_] | None, *, still: bool = False) -> Image:
        """Draw the robots at a time, s. Without `alive`, (n,), there are no links. A `still` picture has more names."""
        self._follow(truth.position)
        camera = self.camera
        hidden = self._scenery.hidden(camera, truth.position, time)
        self._trail.append((time, np.where(hidden[:, None], np.nan, truth.position)))
        while self._trail[0][0] < time - TRAIL_S:
            self._trail.popleft()
        picture = self._scenery.site(camera, time)
        pen = pen_for(picture)
        points = camera.pixels(truth.position)
        self._scenery.paint_shadows(pen, camera, truth.position)
        self._paint_trails(pen, camera)
        self._paint_goals(pen, camera)
        if alive is not None:
            self._paint_links(pen, points, link_lengths_at(self._scenario, truth.position, alive), time)
        self._paint_pedestrians(pen, camera, time)
        for point in points[[colour is not None for colour in self._colours]]:
            self._paint_ring(pen, point, 25.0)
        self._scenery.paint_vehicles(pen, camera, truth, hidden, self._colours)
        if len(points) <= (_MOST_NAMED if still else _MOST_NAMED_MOVING):
            self._write_names(pen, points, spread=still)
        self._write_legend(pen, camera, time, has_links=alive is not None)
        return picture.reduce(FINE)

    def _around(self, points: Array) -> Array:
        """Return the corners of the box that shows points, (k, 3) m, from the ground up, and ends at the geofence."""
        box: Array = _box(points) + self._margin * np.array([(-1.0, -1.0, 0.0), (1.0, 1.0, 0.0)])
        box[:, :2] = np.clip(box[:, :2], self._world[0, :2], self._world[1, :2])
        box[0, 2] = 0.0
        return box

    def _follow(self, position: Array) -> None:
        """Move the camera back if a robot is near the edge of the picture: at once for the first, then gradually."""
        camera = self.camera
        pixels = camera.pixels(position)
        edge = _EDGE * camera.height
        is_inside = (pixels > edge) & (pixels < (camera.width - edge, camera.height - edge))
        missing = _box(np.vstack((self._shown, self._around(position)))) - self._shown
        if not is_inside.all() and np.abs(missing).max() > 0.1 * self._margin:
            self._shown = self._shown + (_EASING if self._trail else 1.0) * missing

    def _width(self, pixels: float) -> int:
        """Return the width of a line that has so many pixels in a picture of 1280 by 720."""
        return max(1, round(pixels * self._unit))

    def _font(self, pixels: float) -> Any:
        from PIL import ImageFont  # noqa: PLC0415 - not needed for kinematic worlds

        return ImageFont.load_default(size=max(FINE * 8, self._width(pixels)))

    def _paint_trails(self, pen: ImageDraw, camera: Camera) -> None:
        paths = camera.pixels(np.array([position for _, position in self._trail])).swapaxes(0, 1)
        cuts = np.linspace(0, len(self._trail) - 1, _FADES + 1).round().astype(int).tolist()
        strongest = 170 if len(paths) <= _FEW else 60
        for robot, own, path in zip(self._scenery.robots, self._colours, paths, strict=True):
            colour = own or (BLUE if robot.model.dims == 3 else ORANGE)
            for step, (first, last) in enumerate(pairwise(cuts), 1):
                for piece in _unbroken(path[first : last + 1]):
                    pen.line(piece, fill=ink(colour, strongest * step // _FADES), width=self._width(2.5))

    def _paint_goals(self, pen: ImageDraw, camera: Camera) -> None:
        """Mark each goal with a star, on a pole if it is in the air."""
        size = 20.0 if len(self._goals) == 1 else 10.0
        for goal in self._goals:
            top, foot = camera.pixels(np.array([goal, goal * (1.0, 1.0, 0.0)]))
            pen.line([*top, *foot], fill=ink(INFORMED, 140), width=self._width(1.5))
            self._paint_star(pen, top, size)

    def _paint_star(self, pen: ImageDraw, at: Array, size: float) -> None:
        pen.polygon((at + size * self._unit * _STAR).ravel().tolist(), fill=ink(INFORMED))

    def _paint_ring(self, pen: ImageDraw, at: Array, size: float) -> None:
        """Mark an informed robot, so that colour is not the only cue."""
        box = [*(at - size * self._unit), *(at + size * self._unit)]
        pen.ellipse(box, fill=ink(INFORMED, 35), outline=ink(INFORMED), width=self._width(2.5))

    def _main_links(self, lengths: Array, time: float) -> NDArray[np.bool_]:
        """Return the links to draw dark, (n, n): those of the mission's graph at a time, s, or else the backbone."""
        if self._schedule is None:
            return backbone(lengths)
        tick, count = round(time * self._scenario.control.rate_hz), self._schedule.count
        founders = [row for row, robot in enumerate(self._scenery.robots) if not robot.added]
        edges = np.zeros(lengths.shape, dtype=bool)
        edges[np.ix_(founders, founders)] = adjacency_of([self._schedule.sources(node, tick) for node in range(count)])
        edges = (edges | edges.T) & np.isfinite(lengths)
        is_dense = count > _FEW and edges.sum() > _MOST_EDGES * count
        return backbone(np.where(edges, lengths, np.inf)) if is_dense else edges

    def _paint_links(self, pen: ImageDraw, points: Array, lengths: Array, time: float) -> None:
        needed = self._main_links(lengths, time)
        stretched = needed & (lengths >= STRETCHED * self._scenario.radio.range_m)
        is_few = len(points) <= _FEW
        kinds = [(needed & ~stretched, LINK, 2.0 if is_few else 1.0), (stretched, STRETCHED_LINK, 3.5)]
        if is_few:
            kinds.insert(0, (np.isfinite(lengths) & ~needed, _SPARE_LINK, 1.0))
        for links, colour, width in kinds:
            for ends in points[np.argwhere(np.triu(links))].reshape(-1, 4).tolist():
                pen.line(ends, fill=colour, width=self._width(width))

    def _paint_pedestrians(self, pen: ImageDraw, camera: Camera, time: float) -> None:
        """Pedestrians have no body in the physics."""
        if self._crowd is None:
            return
        for (x, y), height in zip(self._crowd.at(time).tolist(), self._crowd.height.tolist(), strict=True):
            if not math.isnan(x):
                body = np.array([(x, y, 0.0), (x, y, 0.8 * height), (x, y, 0.95 * height)])
                foot, neck, head = camera.pixels(body)
                radius = 0.07 * height * float(camera.scale(body[2]))
                pen.line([*foot, *neck], fill=_PEDESTRIAN, width=max(1, round(2.4 * radius)))
                pen.ellipse([*(head - radius), *(head + radius)], fill=_PEDESTRIAN)

    def _write_names(self, pen: ImageDraw, points: Array, *, spread: bool) -> None:
        font = self._font(18)
        names = self._names
        corners = points + self._unit * np.array([16.0, -32.0])
        if spread:
            sizes = np.array([(font.getlength(name) + 4 * self._unit, 1.15 * font.size) for name in names])
            centres, ends = place_labels(points, sizes, FINE * np.array([(0, 0), self._size]), 14 * self._unit)
            for point, end in zip(points, ends, strict=True):
                pen.line([*(0.5 * (point + end)), *end], fill=_INK, width=self._width(1.0))
            corners = centres - sizes / 2.0
        for name, (x, y) in zip(names, corners.tolist(), strict=True):
            pen.text((x, y), name, fill=_INK, font=font, stroke_width=self._width(2.0), stroke_fill=ink(FLOOR))

    def _write_legend(self, pen: ImageDraw, camera: Camera, time: float, *, has_links: bool) -> None:
        """Write the time in the upper left corner, and what the marks mean along the lower edge."""
        unit, font = self._unit, self._font(19)
        pen.text((14 * unit, 8 * unit), f"{time:.1f} s", fill=_INK, font=self._font(30))
        entries: list[tuple[str, Sequence[int], str]] = []
        if has_links and len(self._colours) > 1 and not self._scenario.radio.access_points_m:
            radio = "radio link" if len(self._names) <= _FEW else "radio links, thinned out"
            entries.append(("line", LINK, radio if self._schedule is None else "edge of the graph"))
            entries.append(("line", STRETCHED_LINK, f"above {100 * STRETCHED:.0f} % of its range"))
        if any(self._colours):
            entries.append(("ring", (), "informed robot"))
        if len(self._goals):
            entries.append(("star", (), "goal"))
        pen.rectangle((0, camera.height - 34 * unit, camera.width, camera.height), fill=_PAPER)
        x, y = 14 * unit, camera.height - 17 * unit
        for mark, colour, text in entries:
            if mark == "line":
                pen.line(
                    (x, y, x + 24 * unit, y), fill=tuple(colour), width=self._width(2.0 if colour == LINK else 3.5)
                )
            elif mark == "ring":
                self._paint_ring(pen, np.array([x + 14 * unit, y]), 10.0)
            else:
                self._paint_star(pen, np.array([x + 14 * unit, y]), 11.0)
            pen.text((x + 31 * unit, y), text, fill=_INK, font=font, anchor="lm")
            x += 55 * unit + font.getlength(text)
        enlarged = ", vehicles enlarged" if self._scenery.enlargements(camera).max() > 1.2 else ""
        scale = f"grid {grid_step(camera):g} m{enlarged}"
        if x + font.getlength(scale) < camera.width:
            pen.text((camera.width - 14 * unit, y), scale, fill=(110, 110, 110), font=font, anchor="rm")


def _unbroken(path: Array) -> Iterator[list[float]]:
    """Yield the pieces of a path, (k, 2), between its NaN, each as one list of x and y."""
    for is_gap, points in groupby(path.tolist(), lambda point: math.isnan(point[0])):
        piece = list(chain(*points))
        if not is_gap and len(piece) > 2:
            yield piece


def _box(points: Array) -> Array:
    return np.array([points.min(axis=0), points.max(axis=0)])


def _goals(scenario: Scenario, scenery: Scenery) -> Array:
    """Return the distinct goals, waypoints and patrol points, (k, 3) m. A shared goal has its highest altitude."""
    mission = scenario.mission
    heights = {(x, y): 0.0 for x, y, *_ in (*chain(*mission.routes_m.values()), *mission.points_m)}
    for robot in scenery.robots:
        if (goal := goal_of(mission, robot)) is not None:
            x, y, z = goal.tolist()
            heights[x, y] = max(z, heights.get((x, y), 0.0))
    return np.array([(x, y, z) for (x, y), z in heights.items()]).reshape(-1, 3)
