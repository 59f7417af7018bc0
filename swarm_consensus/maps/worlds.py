"""Convert a map into a runnable world file: geofence, obstacles, and a few rovers in the widest free area."""

from __future__ import annotations

import json
import math
import re
from pathlib import Path
from typing import Any

import shapely
from msgspec import inspect

from swarm_consensus.errors import InputError
from swarm_consensus.maps.floor_plan import read_plan
from swarm_consensus.maps.geographic import read_fence, read_geojson
from swarm_consensus.maps.outlines import Outline, without_holes
from swarm_consensus.scenario import Expect, Obstacle, Radio, Robot, Scenario, Spawn
from swarm_consensus.scenario.reading.form import problems
from swarm_consensus.scenario.reading.loading import dump, parse
from swarm_consensus.scenario.reading.text import read
from swarm_consensus.scenario.vehicles import Origin

WALLS = 0.4  # m, clearance between a rover and the walls
ROOMY = 1.2  # m, free radius that a group of rovers needs; with less, one rover is placed
SPACING = 0.8  # m, between rovers at the start


def imported(path: Path, tolerance: float, origin: Origin | None = None) -> tuple[str, tuple[str, ...]]:
    """Return the text of a world file for a map, and warnings for the user.

    Parameters
    ----------
    path
        The YAML file of a Nav2 map, a GeoJSON file, or a QGroundControl plan.
    tolerance
        How far simplification may move walls and geofence, m. The free area only shrinks.
    origin
        Geographic position of the world origin. None selects the plan's home position, or the map's centre.

    Raises
    ------
    InputError
        If the format is not supported, or the free area is too narrow for a rover.
    """
    site = _site(path, tolerance, origin)
    free_area = site.fence.difference(site.solid)
    name = re.sub(r"\W+", "_", path.stem).strip("_") or "site"
    scenario = Scenario(
        file_version=1,
        name=name,
        bounds_m=_corners(site.fence),
        # Maps have no heights. The default height equals the default flight ceiling, so walls cannot be overflown.
        obstacles=[Obstacle(polygon_m=_corners(wall)) for wall in without_holes(site.solid)],
        radio=Radio(range_m=20.0),
        robots=[_robots(free_area, path)],
        expect=Expect(connected=True, contacts=0),
        duration_s=30.0,
        origin=site.origin,
    )
    text = dump(scenario)
    parse(text, str(path))
    return text, site.notes


def origin_at(latitude: float, longitude: float) -> Origin:
    """Return the origin at a latitude and longitude in degrees, or raise `InputError` if they are out of range."""
    given = {"latitude_deg": latitude, "longitude_deg": longitude}
    found = [f"--origin: {problem}" for problem in problems(given, inspect.type_info(Origin), "")]
    if found:
        raise InputError(found)
    return Origin(**given)


def _site(path: Path, tolerance: float, origin: Origin | None) -> Outline:
    """Detect the format of a map and read it."""
    content = _content(path)
    if isinstance(content, dict):
        if content.get("fileType") == "Plan":
            return read_fence(content, path, tolerance, origin)
        if isinstance(content.get("type"), str):
            return read_geojson(content, path, tolerance, origin)
        if "image" in content or "resolution" in content:
            if origin is not None:
                raise InputError([f"{path}: --origin is for maps in degrees, and this is a floor plan in metres"])
            return read_plan(content, path, tolerance)
    raise InputError([f"{path}: must be the YAML file of a Nav2 map, a GeoJSON file, or a QGroundControl plan"])


def _content(path: Path) -> Any:
    """Parse a JSON or YAML file."""
    try:
        text = path.read_text(encoding="utf-8-sig")
    except UnicodeDecodeError:
        words = "is not a text file; for a map image, pass its YAML file"
        raise InputError([f"{path}: {words}"]) from None
    if not text.lstrip().startswith("{"):
        return read(text, str(path))[0]
    try:
        return json.loads(text)
    except (json.JSONDecodeError, RecursionError) as error:
        raise InputError([f"{path}: can't be read as JSON: {error}"]) from None


def _corners(shape: shapely.Polygon) -> list[list[float]]:
    return [[round(x, 3), round(y, 3)] for x, y in shape.exterior.coords[:-1]]


def _robots(free_area: shapely.Geometry, path: Path) -> Robot:
    """Place three rovers in the widest free area, or one rover if that area is small."""
    widest = max(shapely.get_parts(free_area), key=shapely.area)
    circle = shapely.maximum_inscribed_circle(widest, tolerance=0.05)
    x, y = circle.coords[0]
    free = circle.length - WALLS
    if free <= 0.0:
        raise InputError([f"{path}: no free area is {2.0 * WALLS:g} m wide, which a rover needs"])
    if free < ROOMY:
        return Robot(name="rover", vehicle="rover", position_m=[round(x, 3), round(y, 3)])
    half = min(free / math.sqrt(2.0), 3.0)
    about = shapely.box(x - half, y - half, x + half, y + half)
    return Robot(group="rover", vehicle="rover", count=3, spawn=Spawn(polygon_m=_corners(about), spacing_m=SPACING))
