"""Convert a map into a runnable world file: geofence, obstacles, and a few rovers, or drones that survey it."""

from __future__ import annotations

import math
import re
from collections.abc import Iterator, Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Any

import msgspec
import numpy as np
import shapely
from msgspec import inspect

from swarm_consensus.errors import InputError
from swarm_consensus.scenario import Expect, MapFile, Obstacle, Radio, Robot, Scenario, Spawn
from swarm_consensus.scenario.basics import LARGEST
from swarm_consensus.scenario.limits import CORNERS, OBSTACLES, PROBLEMS
from swarm_consensus.scenario.map_limits import SHAPES, at_most
from swarm_consensus.scenario.maps import plan_terrain, surveys
from swarm_consensus.scenario.maps.building_overlay import overlaid
from swarm_consensus.scenario.maps.buildings import building_site
from swarm_consensus.scenario.maps.drones import Drones
from swarm_consensus.scenario.maps.entries import MapEntry
from swarm_consensus.scenario.maps.features import Features
from swarm_consensus.scenario.maps.formats import MESHES, is_scene, read_map, read_mask, read_route_graph
from swarm_consensus.scenario.maps.geographic import geographic, own_fence
from swarm_consensus.scenario.maps.occupancy import Cells, read_cells, yaw_of
from swarm_consensus.scenario.maps.outlines import (
    AROUND,
    GRID,
    NARROW,
    Barrier,
    Outline,
    Place,
    chosen,
    corners_of,
    cut_off,
    grown,
    polygons_of,
    shrunk,
    widest,
    without_holes,
)
from swarm_consensus.scenario.maps.route_graphs import add_route_graph
from swarm_consensus.scenario.maps.survey_lines import make_corridors
from swarm_consensus.scenario.maps.traffic import MapTraffic
from swarm_consensus.scenario.maps.traffic_sections import traffic_sections
from swarm_consensus.scenario.maps.usable_places import with_usable_places
from swarm_consensus.scenario.syntax.form import problems
from swarm_consensus.scenario.syntax.text import write
from swarm_consensus.scenario.vehicles import Origin

ROOMY = 1.2  # m, free radius that a group of rovers needs; with less, one rover is placed
SPACING = 0.8  # m, between rovers at the start
NEAR = (3.0, 15.0)  # m, distances from a given point within which a start is sought, before the whole area
_ROOM = 10.0  # m², least area around [0, 0] that is taken for the inside of a building
_ANY_ALTITUDE = (-math.inf, math.inf)
_USUAL_BAND = next(field.default for field in msgspec.structs.fields(Scenario) if field.name == "altitude_m")  # m
_DRONE_RADIUS = 0.4  # m, of the largest preset
_BORDER = 0.9  # share of the image's border along which the outside of a building runs


def imported(
    path: Path,
    tolerance: float,
    origin: Origin | None = None,
    inside: Place | None = None,
    keep_out: Sequence[Path] = (),
    out: Path | None = None,
    swath: float | None = None,
    corridor: float | None = None,
    **keys: Any,
) -> tuple[str, tuple[str, ...]]:
    """Return the text of a world file for a map, and notes on all that the import left out or had to assume.

    Parameters
    ----------
    path
        A map in one of the formats of docs/specification/maps.md.
    tolerance
        How far simplification may move walls and geofence, m. The free area only shrinks.
    origin
        Geographic position of the world origin. None selects the plan's home position, or the map's centre.
    inside
        A point that belongs to the site: m in the world frame or, for a map in degrees, longitude and latitude.
    keep_out
        The YAML files of Nav2 keep-out masks.
    out
        Where the world file will be saved. A Nav2 map in or below its folder is recorded by a relative path.
    swath
        Makes survey tasks of the map's polygons, with lanes of this width, m. It replaces the spacing of a plan.
    corridor
        Makes survey tasks of the map's lines, as corridors of this width, m.
    **keys
        Further keys of a world's section ``map``, such as ``speed_mask``, ``building`` and ``level``.

    Raises
    ------
    InputError
        If the format is not supported, the map exceeds a limit, its mission cannot be flown as planned, or the free
        area is too narrow for a rover.
    """
    if inside is not None and not all(abs(number) <= LARGEST for number in inside):
        raise InputError([f"--inside {inside[0]:g} {inside[1]:g}: must be two numbers within ±{LARGEST:,.0f}"])
    if found := [each.partition(" ") for each in problems({"file": "", **keys}, inspect.type_info(MapFile), "")]:
        raise InputError(f"{_option(key)} {rest}" for key, _, rest in found)
    spec = msgspec.convert({"file": str(path), **keys}, MapFile)
    spec = msgspec.structs.replace(spec, inside_m=inside, tolerance_m=tolerance, keep_out=[*map(str, keep_out)])
    site, traffic = _site(spec, origin, swath, is_import=True, corridor=corridor)
    if site.unflyable:
        raise InputError(f"{path}: {problem}" for problem in site.unflyable[:PROBLEMS])
    if site.clear_height is not None:
        site = site._replace(band=(-math.inf, round(site.clear_height - _DRONE_RADIUS, 3)))
    bounds, obstacles = _geometry(site, path)
    free = polygons_of(site.fence.difference(shapely.union_all([barrier.shape for barrier in site.barriers])))
    if not free:
        raise InputError([f"{path}: obstacles and zones cover the whole geofence"])
    start, others = chosen(free, site.inside)
    notes = [*site.notes, *cut_off(others, "the rovers cannot reach them")]
    rules = traffic_sections(site, traffic, spec, {}, notes)
    leased = [shapely.Polygon(zone["polygon_m"]) for zone in rules.get("zones", ()) if {"door", "capacity"} & {*zone}]
    if inside is not None and not start.dwithin(shapely.Point(site.inside), 2.0 * tolerance):
        notes.append("--inside is in an obstacle or a zone, so the rovers start in the nearest free area")
    unknown = sum(not obstacle.fly_over for obstacle in obstacles)
    if unknown:
        repair = "to let drones cross one, set its height_m and delete its fly_over"
        notes.append(f"obstacles of unknown height are never overflown ({unknown:,}); {repair}")
    scenario = Scenario(
        file_version=1,
        name=re.sub(r"\W+", "_", path.stem).strip("_") or "site",
        bounds_m=bounds,
        obstacles=obstacles,
        radio=Radio(range_m=20.0),
        robots=[_robots(_clear_of(leased, start), site.inside, path)],
        expect=Expect(connected=True, contacts=0, inside_fence=True),
        duration_s=30.0,
        origin=site.origin,
        floor_plan=_recorded(path, out) if site.is_image else "",
    )
    content = msgspec.to_builtins(scenario) | rules | ({"agreement": {}} if leased else {})
    if "places" in rules:
        checked = with_usable_places(msgspec.convert(content, Scenario), 0, notes)[0]
        content["places"] = msgspec.to_builtins(checked.places)
    floor, ceiling = site.band
    if site.fields:
        terrain = None
        if site.home is not None and site.fields[0].ground:
            terrain = plan_terrain.estimated(site.fields, site.home, site.fence)
            # A geofence's limits are above the launch site, and those of a world with terrain are above the ground.
            floor, ceiling = floor - float(terrain.heights.min()), ceiling - float(terrain.heights.max())
        content |= _flight(site, start, terrain, path, notes)
    if site.band != _ANY_ALTITUDE:
        low, high = content.get("altitude_m", (_USUAL_BAND[0], ceiling))
        low = max(low, floor)
        content["altitude_m"] = [low, min(high if math.isfinite(high) else low + _USUAL_BAND[1], ceiling)]
    return write(content), tuple(dict.fromkeys(notes))


def _option(key: str) -> str:
    """Return the option of ``swarm import`` for a key of ``map``."""
    return "--" + key.partition(".")[0].removesuffix("_m").replace("_", "-")


def _clear_of(zones: Sequence[shapely.Polygon], area: shapely.Polygon) -> shapely.Polygon:
    """Return the part of a free area in which rovers can start without a lease, or all of it if there is none."""
    rest = area.difference(shapely.union_all(zones).buffer(0.5 * NARROW)) if zones else area
    return area if rest.is_empty else rest


def _flight(
    site: Outline, free: shapely.Polygon, terrain: plan_terrain.EstimatedGround | None, path: Path, notes: list[str]
) -> dict[str, Any]:
    """Return the sections of a world in which drones take off in a free area, and fly the site's surveys."""
    drones = Drones.of(site.fields).fitted(free, notes)
    pad = _pad(free, site.inside or site.fields[0].shape.exterior.coords[0], drones, path)
    altitude = surveys.start_altitude(site.fields)
    altitude = altitude if terrain is None else round(altitude + terrain.highest(pad), 2)
    relief = None if terrain is None else float(np.ptp(terrain.heights))
    sections = surveys.survey_sections(site.fields, site.fence, drones, relief, notes)
    sections |= surveys.crew_sections(pad.centroid.coords[0], altitude, drones, notes)
    if terrain is not None:
        sections["terrain"] = terrain.section
        notes.append(plan_terrain.NOTE)
    return sections


def map_sections(spec: MapFile, origin: Origin | None, own: Mapping[str, Any]) -> tuple[dict[str, Any], list[str]]:
    """Return the keys that a map gives to a world file, and notes.

    The paths in `spec` start at the working directory, and `own` is the unvalidated content of the world file.
    """
    path = Path(spec.file)
    site, traffic = _site(spec, origin, None, own.get("bounds_m"))
    _check_band(own.get("altitude_m", list(_USUAL_BAND)), site, path)
    bounds, obstacles = _geometry(site, path)
    obstacles = [msgspec.structs.replace(each, known=spec.known or each.keep_out) for each in obstacles]
    sections = {"bounds_m": bounds, "obstacles": obstacles, "origin": site.origin}
    sections["floor_plan"] = str(path.absolute()) if site.is_image else ""
    sections["included_map"] = {"surfaces": site.surfaces, "clear_height_m": site.clear_height}
    unused = ["its surveys are left out; `swarm import` makes tasks of them"] if site.fields else []
    if site.unflyable:
        unused = ["its mission is left out; `swarm import` says why it cannot be flown"]
    notes = [*site.notes, *unused]
    rules = traffic_sections(site._replace(origin=origin or site.origin), traffic, spec, own, notes)
    return msgspec.to_builtins(sections) | rules, notes


def _check_band(band: Any, site: Outline, path: Path) -> None:
    """Raise `InputError` if a world's altitude band exceeds the limits of its geofence."""
    if next(problems(band, inspect.type_info(tuple[float, float]), ""), None) is not None:
        return  # other checks report that
    if band[0] < site.band[0]:
        raise InputError([f"{path}: has a lowest altitude of {site.band[0]:g} m, but altitude_m is {band}; raise it"])
    if band[1] > site.band[1]:
        raise InputError([f"{path}: has a highest altitude of {site.band[1]:g} m, but altitude_m is {band}; lower it"])


def _geometry(site: Outline, path: Path) -> tuple[list[list[float]], list[Obstacle]]:
    """Return the geofence and the obstacles of a site as a world file has them."""
    obstacles = [obstacle for barrier in site.barriers for obstacle in _obstacles(barrier)]
    corners = len(site.fence.exterior.coords) + sum(len(obstacle.polygon_m) for obstacle in obstacles)
    at_most(len(obstacles), OBSTACLES, "obstacles", path)
    at_most(corners, CORNERS, "corners after simplification", path, "raise --tolerance, or cut the map to your site")
    return corners_of(polygons_of(shapely.set_precision(site.fence, GRID))[0]), obstacles


def origin_at(latitude: float, longitude: float) -> Origin:
    """Return the origin at a latitude and longitude in degrees, or raise `InputError` if they are out of range."""
    given = {"latitude_deg": latitude, "longitude_deg": longitude}
    found = [f"--origin: {problem}" for problem in problems(given, inspect.type_info(Origin), "")]
    if found:
        raise InputError(found)
    return Origin(**given)


def _site(
    spec: MapFile,
    origin: Origin | None,
    swath: float | None,
    bounds: Any = None,
    *,
    is_import: bool = False,
    corridor: float | None = None,
) -> tuple[Outline, MapTraffic]:
    path, traffic = Path(spec.file), MapTraffic()
    content = None if is_scene(path) else read_map(path)
    _check_keys(spec, content)
    if isinstance(content, Features):
        if corridor:
            make_corridors(content, corridor)
        site = geographic(content, spec.tolerance_m, origin, spec.inside_m, swath, bounds, flies=is_import)
        if content.graph is not None and not (spec.route_graph and path.samefile(spec.route_graph)):
            # Places would change the fingerprints of the worlds that have such a map.
            add_route_graph(MapEntry(content.graph, path), traffic, places=is_import)
            repair = "for walls and named nodes, use the Nav2 map, and pass --route-graph"
            site = site._replace(notes=[*site.notes, f"a route graph has no walls; {repair}"])
    elif is_import and (origin is not None or swath or corridor):
        option = "--swath" if swath else "--corridor" if corridor else "--origin"
        raise InputError([f"{path}: {option} is for maps in degrees, and this is a floor plan in metres"])
    elif content is None:
        from swarm_consensus.scenario.maps.scenes import scene_site  # noqa: PLC0415 - few maps are scenes

        if spec.inside_m and not is_import:
            raise InputError([f"{path}: --inside has no effect on a scene, whose free areas all stay free; remove it"])
        site = scene_site(spec, own_fence(bounds, origin))
    elif isinstance(content, MapEntry):
        site = building_site(content, spec, traffic)
    else:
        free = read_cells(content, path)
        masks = [read_cells(read_mask(mask, "--keep-out"), mask, keep_out=True) for mask in map(Path, spec.keep_out)]
        plan = partial(floor_plan, free, masks, path, spec.tolerance_m)
        site = overlaid(free, plan, spec, traffic) if spec.building else plan(spec.inside_m)
    if spec.route_graph:
        add_route_graph(read_route_graph(Path(spec.route_graph)), traffic, places=True)
    return site, traffic


def _check_keys(spec: MapFile, content: Features | MapEntry | dict[str, Any] | None) -> None:
    """Raise `InputError` for a key that would have no effect on this map, or the wrong one. A scene has no content."""
    is_building, default = isinstance(content, MapEntry) or spec.building, MapFile(spec.file)
    has_lanes = is_building or spec.route_graph or (isinstance(content, Features) and content.graph)
    kind = "a building of Open-RMF" if isinstance(content, MapEntry) else "a map in degrees"
    kind, is_mesh = "a scene" if content is None else kind, Path(spec.file).suffix.lower() in MESHES
    for keys, applies, why in (
        ("keep_out building", isinstance(content, dict), f"is for Nav2 maps, and this is {kind}"),
        ("level graph", is_building, "is for buildings of Open-RMF, and this is another kind of map; remove it"),
        ("layer reference_points_m", spec.building, "places a building on a Nav2 map; remove it, or pass --building"),
        ("layer", spec.reference_points_m is None, "and --reference-points both place the building; remove one"),
        ("floor_m clear_height_m", content is None, "is for SDF and URDF worlds and meshes; remove it"),
        ("unit_m up", is_mesh, "is for a mesh, and this is another kind of map; remove it"),
        ("lane_width_m", has_lanes, "is given, but the map has no lanes; remove it, or pass --route-graph"),
        ("speed_type speed_base speed_multiplier", spec.speed_mask, "is given without a mask; pass --speed-mask"),
    ):
        for key in keys.split():
            if not applies and getattr(spec, key) != getattr(default, key):
                raise InputError([f"{spec.file}: {_option(key)} {why}"])
    if spec.speed_mask and isinstance(content, dict) and (yaw := yaw_of(content, Path(spec.file))):
        why = "which rotates the walls but not the speed mask; set it to 0, since Nav2 ignores it"
        raise InputError([f"{spec.file}: origin has a yaw of {yaw:g} rad, {why}"])


def _recorded(path: Path, out: Path | None) -> str:
    """Return a floor plan's path for the world file."""
    path = path.parent.resolve() / path.name
    if out is not None and path.is_relative_to(folder := out.parent.resolve()):
        return path.relative_to(folder).as_posix()
    return str(path)


def _obstacles(barrier: Barrier) -> Iterator[Obstacle]:
    for corners in map(corners_of, without_holes(barrier.shape)):
        if barrier.keep_out:
            yield Obstacle(polygon_m=corners, keep_out=True)
        elif barrier.height is None:
            yield Obstacle(polygon_m=corners, fly_over=False)
        else:
            yield Obstacle(polygon_m=corners, height_m=barrier.height)


def _robots(area: shapely.Polygon, near: Place | None, path: Path) -> Robot:
    """Place three rovers in the widest part of a free area, or one rover if that part is small."""
    nearby = [] if near is None else [polygons_of(area.intersection(shapely.Point(near).buffer(r))) for r in NEAR]
    for part in [*(chosen(parts, near)[0] for parts in nearby if parts), area]:
        (x, y), radius = widest(part)
        if radius > 0.5 * NARROW:
            break
    free = radius - 0.5 * NARROW
    if free <= 0.0:
        raise InputError([f"{path}: the free area is nowhere {NARROW:g} m wide, which a rover needs; try --inside X Y"])
    if free < ROOMY:
        return Robot(name="rover", vehicle="rover", position_m=[round(x, 3), round(y, 3)])
    half = min(free / math.sqrt(2.0), 3.0)
    about = shapely.box(x - half, y - half, x + half, y + half)
    return Robot(group="rover", vehicle="rover", count=3, spawn=Spawn(polygon_m=corners_of(about), spacing_m=SPACING))


def _pad(area: shapely.Polygon, near: Place, drones: Drones, path: Path) -> shapely.Polygon:
    """Return the free square for the drones' take-off that is nearest to a point."""
    half, roomy = drones.half_pad, area.buffer(-drones.pad_room)
    if roomy.is_empty:
        raise InputError([f"{path}: the free area is nowhere {3.0 * half + 2.0:g} m wide, as drones need to take off"])
    x, y = shapely.shortest_line(roomy, shapely.Point(near)).coords[0]
    return shapely.box(x - half, y - half, x + half, y + half)


def floor_plan(free: Cells, masks: Sequence[Cells], path: Path, tolerance: float, inside: Place | None) -> Outline:
    """Return the free area at `inside`, by default the largest one, with the masks as keep-out zones.

    Raises `InputError` if there is no such area.
    """
    notes = [note for cells in (free, *masks) for note in cells.notes]
    if not free.areas:
        raise InputError([f"{path}: its image has no free space; check negate and free_thresh"])
    if inside is None and _is_outside(free.areas[0], free.frame):
        note = "the largest free area reaches the image's border all around, so it includes any building's outside"
        if any(area.area >= _ROOM and shapely.contains_xy(area, 0.0, 0.0) for area in free.areas):
            inside = (0.0, 0.0)
            note += "; the area at [0, 0], where mapping starts, is used"
        notes.append(f"{note}; to use another area, pass --inside X Y")
    area, others = chosen(free.areas, inside)
    if inside is not None and not shapely.intersects_xy(area, *inside):
        x, y = shapely.shortest_line(area, shapely.Point(inside)).coords[0]
        where = f"the nearest is at [{x:.2f}, {y:.2f}], in metres in the map's frame"
        raise InputError([f"--inside {inside[0]:g} {inside[1]:g}: is not in the free space of {path}; {where}"])
    shell, *holes = shapely.polygons(shapely.get_rings(area))
    at_most(len(holes), SHAPES, "separate obstacles", path, "remove speckles from the image, or crop it")
    parts = polygons_of(shrunk(shell, tolerance).difference(grown(shapely.GeometryCollection(holes), tolerance)))
    if not parts:
        raise InputError([f"{path}: its image has no free space wider than --tolerance, {tolerance:g} m"])
    interior, behind_gaps = chosen(parts, inside)
    notes += cut_off([*others, *behind_gaps], "are solid")
    fence = shapely.box(*np.add(interior.bounds, (-AROUND, -AROUND, AROUND, AROUND)).tolist())
    barriers = [Barrier(fence.difference(interior))]
    for number, mask in enumerate(masks, 1):
        at_most(len(mask.areas), SHAPES, f"zones in keep-out mask {number}", path)
        zones = polygons_of(shapely.MultiPolygon(mask.areas).intersection(interior))  # masks often repeat the walls
        if zones:
            barriers.append(Barrier(grown(shapely.GeometryCollection(zones), tolerance), keep_out=True))
        else:
            notes.append(f"keep-out mask {number} marks no free space of the site; check its origin and negate")
    return Outline(fence, barriers, notes, inside, is_image=True)


def _is_outside(area: shapely.Polygon, frame: shapely.Polygon) -> bool:
    """Return whether a free area runs along nearly the whole border of the image."""
    return bool(area.exterior.intersection(frame.exterior.buffer(GRID)).length >= _BORDER * frame.length)
