"""Places the robots of a scenario: names and start positions, from the seed."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

import msgspec
import numpy as np
import shapely
from numpy.typing import NDArray

from swarm_consensus.errors import InputError
from swarm_consensus.graph import cut_nodes, is_connected
from swarm_consensus.network.walls import wall_ranges
from swarm_consensus.robot.presets import presets
from swarm_consensus.safety.link_obstruction import sight_margin
from swarm_consensus.safety.obstacles import Prism, fence_corners
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.safety.wall_density import unmapped_range
from swarm_consensus.scenario import Point, Robot, Scenario, Sensors
from swarm_consensus.scenario.ground import band_of
from swarm_consensus.scenario.models import model_of, models_of
from swarm_consensus.scenario.roster import computer_names, connections_of, is_located, names_of
from swarm_consensus.scenario.systems import link_problems
from swarm_consensus.scenario.world import is_temporary, roof_of, top_of
from swarm_consensus.utilities.arrays import Array

NOISE = 0.05  # m of extra clearance between a link and a wall, since first setpoints have the odometry's noise
CLEARANCE = 0.02  # m, between a start and the boundary of the safe set
CRUISE = 1.0  # m above the lowest usable altitude, of a multirotor whose start the file does not give
_STARTS = 60  # attempts to draw a connected start
_CROWDED = 5  # attempts that may find an area full
_DARTS = 32  # samples per batch
_THROWS = 16  # batches per robot, before the area counts as full
_OFF = 0.3  # m that a start keeps beyond a dock's radius, since waiting robots drift
_HAIR = 1e-9  # m, so that rounding cannot make the checks refuse a drawn start


@dataclass(frozen=True, slots=True)
class PlacedRobot:
    """One robot at its start."""

    name: str
    vehicle: str  # by its name in the scenario
    model: VehicleModel
    position: Array  # (3,) m, world frame, centre of the body
    heading: float  # rad, counter-clockwise from east
    speed: float  # m/s, its speed limit
    sensors: Sensors
    joins: float = 0.0  # s, when it is switched on
    added: bool = False  # it is no founder, and is off the site until it joins
    located: bool = True  # False: the file gives no start, and `position` has only the altitude
    is_computer: bool = False  # one of ``agreement.computers``; its vehicle and its position are placeholders

    @property
    def rests(self) -> Array:
        """The body's position at the start of the run, (3,) m. A drone that joins later is on the ground."""
        lies = self.joins > 0.0 and self.model.dims == 3
        return np.array([*self.position[:2], self.model.height]) if lies else self.position

    @property
    def reference(self) -> Array:
        """The first setpoint, (3,) m: the centre, or a rover's look-ahead point."""
        return self.position + _ahead(self.model, self.heading)


class NoStartError(InputError):
    """None of the starts that were drawn is valid. Another seed may find one."""


def place(scenario: Scenario, rng: np.random.Generator) -> tuple[PlacedRobot, ...]:
    """Return the roster of a validated scenario: every robot with its name and start, in the order of the file.

    Explicit positions are kept exactly. Groups are drawn from `rng`, uniformly in their areas, clear of each other, the
    obstacles and the fence, until the start is connected. Robots that start `anywhere` need not be connected, and are
    not `located` if the file gives no start.

    Raises
    ------
    NoStartError
        If an area is too small, or no start was found that is connected and robust enough for the Byzantine robots.
    """
    if all(entry.spawn is None for entry in scenario.robots):
        return tuple(robot for entry in scenario.robots for robot in _undrawn(scenario, entry))
    ground = Ground(scenario)
    shortages: list[str] = []
    weak: list[str] = []  # why the last connected start is not robust enough
    drawn: tuple[PlacedRobot, ...] = ()
    for _ in range(_STARTS):
        robots = _draw(scenario, ground, rng)
        if isinstance(robots, str):
            shortages.append(robots)
            if len(shortages) == _CROWDED:
                break
            continue
        drawn, links = robots, start_links(scenario, [robot for robot in robots if is_at_start(robot)])
        if _is_whole(links, scenario.control.redundancy):
            weak = [*link_problems(scenario, links)]
            if not weak:
                return robots
    if drawn and scenario.control.starts == "anywhere":
        return drawn
    if len(shortages) == _CROWDED or weak:
        raise NoStartError(shortages[:1] if len(shortages) == _CROWDED else weak)
    raise NoStartError(
        [
            (
                f"robots: none of {_STARTS} starts drawn is connected at radio.range_m {scenario.radio.range_m:g}"
                f"{' without any one robot (control.redundancy 2)' if scenario.control.redundancy > 1 else ''}; "
                "make the areas smaller or bring them nearer to each other"
            )
        ]
    )


def with_computers(scenario: Scenario, robots: Sequence[PlacedRobot]) -> tuple[PlacedRobot, ...]:
    """Return the placed robots with the world's computers among them, in the order of `roster_names`."""
    speed = min([robot.speed for robot in robots], default=0.0)  # keeps the fleet's lowest and highest speed limit
    computers = [
        PlacedRobot(name, "rover", presets()["rover"], np.zeros(3), 0.0, speed, Sensors(), is_computer=True)
        for name in computer_names(scenario)
    ]
    founders = [robot for robot in robots if not robot.added and not robot.is_computer]
    return (*founders, *computers, *[robot for robot in robots if robot.added])


def placed_roster(scenario: Scenario) -> tuple[PlacedRobot, ...]:
    """Return the robots and computers of a world as each real node places them, by robot index."""
    return with_computers(scenario, place(scenario, np.random.default_rng(0)))


def stand(scenario: Scenario, entry: Robot) -> PlacedRobot:
    """Place a robot that has an explicit position."""
    model = model_of(scenario, entry.vehicle)
    return _placed(entry, model, str(entry.name), _spatial(entry, model))


def require_starts(scenario: Scenario, what: str = "a simulation") -> None:
    """Raise `InputError` unless the file says where every robot starts. `what` names the use that needs it."""
    for index, entry in enumerate(scenario.robots):
        if not is_located(entry):
            key = "position_m" if entry.group is None else "spawn"
            why = f"{what} needs every robot's true start, which the robots are not told"
            raise InputError([f"{scenario.name}: robots[{index}].{key} is missing: {why}; add it"])


def is_at_start(robot: PlacedRobot) -> bool:
    """Return whether a robot is known to stand at its position when the run begins."""
    return robot.located and not (robot.added and robot.joins)


def cruise_altitude(scenario: Scenario, entry: Robot) -> float:
    """Return the altitude of an entry's multirotors wherever the mission gives none, m."""
    if entry.spawn is not None:
        return entry.spawn.altitude_m
    if entry.position_m is not None:
        return [*entry.position_m, 0.0, 0.0, 0.0][2]
    low, high = scenario.altitude_m
    summit = band_of(scenario)[1] - high
    return summit + min(low + model_of(scenario, entry.vehicle).headroom + CRUISE, 0.5 * (low + high))


def unlocated(robot: PlacedRobot) -> PlacedRobot:
    """Return a robot without its start, as the robots of a world with ``control.starts: anywhere`` know it."""
    return replace(robot, position=robot.position * [0.0, 0.0, 1.0], heading=0.0, located=False)


def _undrawn(scenario: Scenario, entry: Robot) -> list[PlacedRobot]:
    """Return the robots of an entry without a spawn area."""
    if entry.position_m is not None:
        return [stand(scenario, entry)]
    model = model_of(scenario, entry.vehicle)
    position = np.array([0.0, 0.0, cruise_altitude(scenario, entry) if model.dims == 3 else model.height])
    return [unlocated(_placed(entry, model, name, position)) for name in names_of(entry)]


def crowding_problems(scenario: Scenario, entry: Robot, standing: Sequence[PlacedRobot]) -> Iterator[str]:
    """Report if a group's area is too small beside the robots that are already placed."""
    model = model_of(scenario, entry.vehicle)
    ground, rng, mine = Ground(scenario), np.random.default_rng(0), 0
    for _ in range(_CROWDED):
        mine = len(_spawn(entry, model, standing, ground, rng))
        if mine == entry.count:
            return
    yield _shortage(entry, mine)


def _is_whole(links: NDArray[np.bool_], redundancy: int) -> bool:
    """Return whether a start is connected as `redundancy` requires: 2-connected for 2, and not at all for 0."""
    return redundancy == 0 or (is_connected(links) and (redundancy == 1 or not cut_nodes(links)))


def start_links(scenario: Scenario, robots: Sequence[PlacedRobot]) -> NDArray[np.bool_]:
    """Return which pairs maintain a link from the first tick, (n, n).

    A pair does if d_ij <= range - margin - reach_i - reach_j, where d_ij is the larger of the distances between their
    centres and between their setpoints. Where walls block the radio, it also needs line of sight with a margin,
    or to be within the range that the walls near it leave.
    """
    position = np.array([robot.position for robot in robots]).reshape(-1, 3)
    reference = np.array([robot.reference for robot in robots]).reshape(-1, 3)
    spare = link_lengths(scenario, robots) - np.maximum(distances(position), distances(reference))
    has_body = np.array([not robot.is_computer for robot in robots], dtype=bool)
    links = (spare >= 0.0) & has_body & has_body[:, None]
    np.fill_diagonal(links, False)
    if scenario.radio.walls == "block":
        from swarm_consensus.safety.sight import Sight  # noqa: PLC0415 - most walls let the radio pass

        first, second = np.nonzero(np.triu(links))
        kinds = [robot.model for robot in robots]
        margin = np.array([sight_room(kinds[i], kinds[j]) for i, j in zip(first, second, strict=True)])
        sight, exactly = Sight(blocking(scenario)), np.zeros(len(first))
        count = np.maximum(*[sight.in_way(at[first], at[second], exactly, margin) for at in (position, reference)])
        ranges = wall_ranges(scenario.radio.attenuation)
        left = np.array([*ranges, 0.0])[np.minimum(count - 1, len(ranges))]
        if senses_walls(scenario):  # they take any wall for an unmapped one too
            left = np.minimum(left, unmapped_range(ranges)[0])
        seen = (count == 0) | (spare[first, second] >= scenario.radio.range_m - left)
        links[first[~seen], second[~seen]] = links[second[~seen], first[~seen]] = False
    return np.asarray(links)


def prisms(scenario: Scenario, *, known_only: bool = True) -> list[Prism]:
    """Return the space that robots know that they must stay out of; or all that is closed throughout the run."""
    found = [each for each in scenario.obstacles if each.known or not (known_only or is_temporary(each))]
    return [_prism(obstacle.polygon_m, top_of(obstacle)) for obstacle in found]


def solids(scenario: Scenario, *, known_only: bool = False) -> list[Prism]:
    """Return the obstacles that physically exist throughout the run, with their physical heights."""
    found = [each for each in scenario.obstacles if not each.keep_out and (each.known or not known_only)]
    return [_prism(obstacle.polygon_m, roof_of(obstacle)) for obstacle in found if not is_temporary(obstacle)]


def _prism(corners: list[list[float]], height: float) -> Prism:
    return Prism(polygon=np.array([corner[:2] for corner in corners], dtype=float), height=height)


def blocking(scenario: Scenario, *, known_only: bool = False) -> list[Prism]:
    """Return the obstacles that block the radio."""
    return solids(scenario, known_only=known_only) if scenario.radio.walls == "block" else []


def senses_walls(scenario: Scenario) -> bool:
    """Return whether the robots can keep their links among unmapped walls."""
    return all(model.scanners for model in models_of(scenario)) and not hidden_wall_cause(scenario)


def hidden_wall_cause(scenario: Scenario, *, known_only: bool = True) -> str:
    """Return why the scans of the world's drones may not show the walls that their links cross; '' if they do."""
    if all(model.dims == 2 for model in models_of(scenario)):
        return ""
    if scenario.terrain is not None:
        return "the world has terrain"
    if scenario.control.starts == "anywhere":
        return "control.starts is anywhere"
    ceiling = scenario.altitude_m[1]
    for index, each in enumerate(scenario.obstacles):
        if (each.known or not known_only) and not (each.keep_out or is_temporary(each)) and roof_of(each) < ceiling:
            return f"obstacles[{index}] ends at {roof_of(each):g} m, below the top of altitude_m, {ceiling:g} m"
    return ""


def link_lengths(scenario: Scenario, robots: Sequence[PlacedRobot]) -> Array:
    """Return the maximum length of a maintained link for each pair, (n, n) m."""
    reach = np.array([robot.model.reach + robot.model.uncertainty for robot in robots])
    return np.asarray(scenario.radio.range_m - scenario.control.margin_m - reach[:, None] - reach[None])


def link_length(scenario: Scenario, first: VehicleModel, second: VehicleModel) -> float:
    """Return the maximum length of a maintained link between two vehicle models, m."""
    return scenario.radio.range_m - scenario.control.margin_m - _off(first) - _off(second)


def distances(position: Array) -> Array:
    """Return the distances between all points (n, 3), shape (n, n)."""
    offset = position[:, None] - position[None]
    return np.asarray(np.sqrt(np.einsum("ijd,ijd->ij", offset, offset)))


def separation(first: VehicleModel, second: VehicleModel) -> float:
    """Return the minimum separation that the safety filter keeps between two setpoints, m."""
    return sum(model.radius + model.reach + model.localisation[0] for model in (first, second))


def sight_room(first: VehicleModel, second: VehicleModel) -> float:
    """Return the minimum initial distance between a link and a wall that blocks the radio, m."""
    return sight_margin(_off(first), _off(second)) + NOISE


def start_gap(model: VehicleModel) -> float:
    """Return the minimum distance between a start and a wall or the fence, m."""
    return model.radius + (model.creep_reach + model.uncertainty) + CLEARANCE


def as_placed(scenario: Scenario, robots: Sequence[PlacedRobot]) -> Scenario:
    """Return the scenario with explicit positions, so that every reader gets the same robots."""
    connections = connections_of(scenario)
    return msgspec.structs.replace(
        scenario,
        robots=[
            Robot(
                vehicle=robot.vehicle,
                name=robot.name,
                position_m=[float(value) for value in robot.position[: robot.model.dims]] if robot.located else None,
                heading_rad=robot.heading,
                speed_m_s=robot.speed,
                sensors=robot.sensors,
                joins_s=robot.joins,
                added=robot.added,
                connection=connections.get(robot.name),
            )
            for robot in robots
            if not robot.is_computer
        ],
    )


def _off(model: VehicleModel) -> float:
    """Return the greatest distance from a setpoint to the true centre of its body, m."""
    return model.reach + model.uncertainty


def _draw(scenario: Scenario, ground: Ground, rng: np.random.Generator) -> tuple[PlacedRobot, ...] | str:
    """Draw all groups once, in the order of the file. Return the problem instead if a group does not fit."""
    standing = [stand(scenario, entry) for entry in scenario.robots if entry.position_m is not None]
    roster: list[PlacedRobot] = []
    for entry in scenario.robots:
        if entry.spawn is None:
            roster += _undrawn(scenario, entry)
            continue
        mine = _spawn(entry, model_of(scenario, entry.vehicle), standing, ground, rng)
        if len(mine) < (entry.count or 0):
            return _shortage(entry, len(mine))
        standing += mine
        roster += mine
    return tuple(roster)


def _shortage(entry: Robot, held: int) -> str:
    return (
        f"robots: group '{entry.group}' has count {entry.count}, but its spawn area holds only {held}, "
        "each clear of the others, the obstacles and the geofence; reduce count or enlarge the area"
    )


def _spawn(
    entry: Robot, model: VehicleModel, standing: Sequence[PlacedRobot], ground: Ground, rng: np.random.Generator
) -> list[PlacedRobot]:
    """Draw the robots of a group, as many as fit."""
    if entry.spawn is None:
        return []
    area, height = polygon(entry.spawn.polygon_m), entry.spawn.altitude_m if model.dims == 3 else model.height
    ahead = _ahead(model, entry.heading_rad)
    spots = [spot for robot in standing for spot in (robot.position, robot.reference)]
    least = [separation(model, robot.model) for robot in standing for _ in range(2)]
    mine: list[PlacedRobot] = []
    for name in names_of(entry):
        occupied = Occupied(np.array(spots).reshape(-1, 3), np.array(least))
        spot = throw(area, ground, start_gap(model), height, ahead, occupied, rng)
        if spot is None:
            break
        mine.append(_placed(entry, model, name, spot))
        spots += [spot, spot + ahead]
        least += [max(separation(model, model), entry.spawn.spacing_m)] * 2
    return mine


def _placed(entry: Robot, model: VehicleModel, name: str, position: Array) -> PlacedRobot:
    return PlacedRobot(
        name=name,
        vehicle=entry.vehicle,
        model=model,
        position=position,
        heading=entry.heading_rad,
        speed=model.speed if entry.speed_m_s is None else entry.speed_m_s,
        sensors=entry.sensors,
        joins=entry.joins_s,
        added=entry.added,
    )


def _spatial(entry: Robot, model: VehicleModel) -> Array:
    """Return an explicit position as (3,); a rover is on the ground."""
    return np.array(
        [*(entry.position_m or ())[: model.dims], *([model.height] if model.dims == 2 else [])], dtype=float
    )


def _ahead(model: VehicleModel, heading: float) -> Array:
    """Return the offset from the body's centre to its setpoint at rest, (3,) m."""
    return np.asarray(model.offset * np.array([np.cos(heading), np.sin(heading), 0.0]))


def polygon(points: list[Point]) -> shapely.Polygon:
    """Return a prepared polygon with these corners."""
    shape = shapely.Polygon([point[:2] for point in points])
    shapely.prepare(shape)
    return shape


class Ground:
    """The free space: inside the fence and outside the obstacles, in the plane. The polygons must be simple."""

    def __init__(self, scenario: Scenario) -> None:
        fence = shapely.Polygon(fence_corners(scenario.bounds_m))
        obstacles = shapely.union_all([shapely.Polygon(obstacle.polygon_m) for obstacle in scenario.obstacles])
        self._free = fence.difference(obstacles)
        self._edge = self._free.boundary
        discs = [shapely.Point(dock.position_m[:2]).buffer(dock.reach_m + _OFF) for dock in scenario.docks]
        self._docks = shapely.union_all(discs)
        shapely.prepare(self._free)
        shapely.prepare(self._edge)

    def has_room(self, points: Array, clearance: float) -> NDArray[np.bool_]:
        """Return which points (k, 2) are in the free space, at least `clearance` m from its boundary."""
        free = shapely.contains_xy(self._free, points[:, 0], points[:, 1])
        return np.asarray(free & ~shapely.dwithin(self._edge, shapely.points(points), clearance + _HAIR))

    def is_on_dock(self, points: Array) -> NDArray[np.bool_]:
        """Return which points (k, 2) are on a dock, which needs a lease."""
        return np.asarray(shapely.contains_xy(self._docks, points[:, 0], points[:, 1]))


@dataclass(frozen=True, slots=True)
class Occupied:
    """The robots that are already placed."""

    spots: Array  # (k, 3) m, two per robot: its centre and its setpoint
    least: Array  # (k,) m, smallest distance allowed to each


def throw(
    area: shapely.Polygon,
    ground: Ground,
    clearance: float,
    height: float,
    ahead: Array,
    occupied: Occupied,
    rng: np.random.Generator,
) -> Array | None:
    """Draw one more robot's centre uniformly from the free part of `area`, (3,) m; None if no sample fits.

    `clearance` is the gap to walls, `height` the centre's altitude, and `ahead` the offset to the setpoint, all in
    m.
    """
    west, south, east, north = area.bounds
    for _ in range(_THROWS):
        spots = np.full((_DARTS, 3), height)
        spots[:, :2] = rng.uniform((west, south), (east, north), (_DARTS, 2))
        references = spots + ahead
        fits = shapely.contains_xy(area, spots[:, 0], spots[:, 1]) & ~ground.is_on_dock(spots[:, :2])
        for points in (spots, references):
            fits &= ground.has_room(points[:, :2], clearance) & _apart(points, occupied)
        if fits.any():
            return np.asarray(spots[np.argmax(fits)])
    return None


def _apart(points: Array, occupied: Occupied) -> NDArray[np.bool_]:
    offset = points[:, None] - occupied.spots[None]
    return np.asarray((np.einsum("kjd,kjd->kj", offset, offset) >= (occupied.least + _HAIR) ** 2).all(axis=1))
