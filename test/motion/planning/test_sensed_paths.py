"""Paths round sensed obstacles, followed by a point that has no safety filter."""

from __future__ import annotations

import math
from collections.abc import Sequence

import numpy as np
import pytest
import shapely
from scanned import look
from shapely import affinity

from swarm_consensus.motion.mapping.site_map import DOUBT, SiteMap
from swarm_consensus.motion.mapping.tiles import OCCUPIED, TILE, Cells, Key
from swarm_consensus.motion.planning.budget import PER_TICK, Budget
from swarm_consensus.motion.planning.lattice import TILE_COST, distances
from swarm_consensus.motion.planning.path_planner import planner_for
from swarm_consensus.motion.planning.sensed_paths import SensedPaths
from swarm_consensus.utilities.arrays import Array

CLEARANCE = 0.35
PERIOD = 0.2


class Walker:
    """Starts at the origin, inside a fence of these half-widths, m."""

    def __init__(self, east: float, north: float, walls: Sequence[shapely.Polygon] = ()) -> None:
        fence, *known = [
            shapely.get_coordinates(each)[:-1] for each in (shapely.box(-east, -north, east, north), *walls)
        ]
        self.site = SiteMap(known, fence, CLEARANCE)
        self.budget = Budget(round(PERIOD / 0.05) * PER_TICK)  # a step stands for four control periods
        self.paths = SensedPaths(self.site, self.site.static, planner_for(known, fence, CLEARANCE), self.budget)
        self.here, self.track = np.zeros(2), [np.zeros(2)]

    def tick(self, shapes: Sequence[shapely.Polygon] | None, goal: Array | None = None, is_held: bool = False) -> Array:
        site, self.budget.spent = self.site, 0
        if shapes is not None:
            look(site, shapes, *self.here, site.now)
        self.paths.advance(complex(*self.here), site.advance(site.now + PERIOD, *self.here), is_held, ())
        return self.here if goal is None else self.paths.waypoint(self.here, goal)

    def think(self, shapes: Sequence[shapely.Polygon] | None, goal: Array, ticks: int = 8) -> shapely.LineString:
        for _ in range(ticks):
            self.tick(shapes, goal)
        return shapely.LineString(self.paths.way(self.here, goal))

    def walk(self, shapes: Sequence[shapely.Polygon], goal: Array) -> shapely.LineString:
        self.think(shapes, goal)
        while math.dist(self.here, goal) > 0.15 and len(self.track) < 200:
            ahead = self.tick(shapes, goal) - self.here
            self.here = self.here + 0.15 * ahead / np.linalg.norm(ahead)
            self.track.append(self.here)
        assert math.dist(self.here, goal) <= 0.15
        return shapely.LineString(self.track)


def wall_with_gap(width: float, at: float, angle: float) -> list[shapely.Polygon]:
    halves = [shapely.box(1.5, -9.0, 1.6, at - 0.5 * width), shapely.box(1.5, at + 0.5 * width, 1.6, 9.0)]
    return [affinity.rotate(half, angle, (1.5, 0.0)) for half in halves]


def test_without_sensed_obstacles_the_shortest_path_applies() -> None:
    wall = shapely.box(1.0, -1.0, 2.0, 0.5)
    walker, goal = Walker(5.0, 5.0, [wall]), np.array([4.0, 0.0])
    assert walker.think([wall], goal) == shapely.LineString(walker.paths.known.way(walker.here, goal))


def test_replaced_paths_stay_usable_after_the_map_drops_an_obstacle() -> None:
    """A replaced `SensedPaths` gets no calls of `advance`, but a pending decision of right of way still uses it."""
    walker, line = Walker(5.0, 5.0), np.array([[0.0, 0.0], [4.0, 0.0]])
    walker.think([shapely.box(2.0, -0.4, 2.8, 0.4)], line[1])
    assert not walker.paths.is_clear(line, 1.0)
    walker.site.forget()
    walker.site.advance(walker.site.now + PERIOD, 0.0, 0.0)
    assert walker.paths.is_clear(line, 1.0)
    assert not len(walker.paths.near(0.0, -1.0, 4.0, 1.0))


@pytest.mark.slow
def test_it_leaves_a_dead_end_that_it_sees_only_from_inside() -> None:
    trap = [shapely.box(3.0, -1.5, 3.1, 1.5), shapely.box(-1.0, 1.4, 3.0, 1.5), shapely.box(-1.0, -1.5, 3.0, -1.4)]
    track = Walker(6.0, 4.0).walk(trap, np.array([5.0, 0.0]))
    assert shapely.distance(track, trap).min() > CLEARANCE
    assert track.length < 13.0  # 10.7 m at the clearance


@pytest.mark.slow
def test_it_does_not_dither_between_two_equal_ways() -> None:
    pallet = [shapely.box(2.0, -1.0, 2.8, 1.0)]
    walker, goal, sides = Walker(6.0, 4.0), np.array([5.0, 0.0]), set()
    walker.think(pallet, goal)
    for step in range(60):  # another robot holds it up, and pushes it from side to side
        walker.here = np.array([0.0, 0.15 * math.sin(0.3 * step)])
        sides.add(walker.tick([affinity.translate(pallet[0], 0.0, 0.02 * (step % 3))], goal)[1] > 0.0)
    assert len(sides) == 1


@pytest.mark.parametrize("seed", range(6))
@pytest.mark.parametrize("spare", [-0.03, 0.03])
def test_a_gap_is_passable_by_its_true_width_however_the_grid_falls(seed: int, spare: float) -> None:
    at, angle = np.random.default_rng(seed).uniform((-0.3, -30.0), (0.3, 30.0))
    walker, goal = Walker(4.0, 1.8), np.array([3.5, 0.0])
    # From afar the tip of a corner can be lost in its cell, so the robot has come to 0.5 m from the gap.
    mouth = 1.5 + complex(-0.5, at) * np.exp(1j * math.radians(angle))
    walker.here = np.array([mouth.real, mouth.imag])
    walker.think(wall_with_gap(2.0 * (CLEARANCE + spare), at, angle), goal)
    assert walker.paths.leads(walker.here, goal) == (spare > 0.0)


def test_a_gap_that_noise_has_narrowed_stays_open_midway_between_two_rows_of_nodes() -> None:
    walker, goal = Walker(4.0, 1.8), np.array([3.5, 0.0])
    walker.here = np.array([1.0, 0.0])
    walker.think(wall_with_gap(2.0 * CLEARANCE - 0.03, 0.0, 0.0), goal)
    assert walker.paths.leads(walker.here, goal)


@pytest.mark.parametrize(
    ("link_width", "has_door", "is_direct"), [(0.0, True, True), (1.0, True, False), (1.0, False, True)]
)
def test_a_gap_too_narrow_for_links_is_taken_only_without_another_way(
    link_width: float, has_door: bool, is_direct: bool
) -> None:
    walker, goal = Walker(4.0, 3.5), np.array([3.5, 0.0])
    walker.site.link_width = link_width
    walls = wall_with_gap(0.8, 0.0, 0.0)
    walls[1] -= shapely.box(1.0, 1.6, 2.0, 3.0) if has_door else shapely.Polygon()
    track = walker.walk(shapely.get_parts(walls).tolist(), goal)
    assert track.intersects(shapely.LineString([(1.55, -0.4), (1.55, 0.4)])) == is_direct


def test_it_takes_the_middle_of_a_gap() -> None:
    wall = wall_with_gap(1.0, 1.0, 0.0)
    assert shapely.distance(Walker(4.0, 3.0).walk(wall, np.array([3.5, 0.0])), wall).min() > 0.42


@pytest.mark.slow
def test_a_way_that_was_closed_is_taken_when_it_is_seen_open() -> None:
    walker, goal = Walker(4.0, 1.8), np.array([3.5, 0.0])
    walker.think(wall_with_gap(0.0, 0.0, 0.0), goal)
    assert not walker.paths.leads(walker.here, goal)
    assert walker.walk(wall_with_gap(1.0, 0.8, 0.0), goal).length < 4.5


@pytest.mark.slow
@pytest.mark.parametrize(("length", "looks_again"), [(4.0, False), (16.0, True)])
def test_an_old_obstacle_is_doubted_if_the_detour_is_long(length: float, looks_again: bool) -> None:
    walls = [shapely.box(1.5, 0.6, 1.6, length), shapely.box(1.5, -20.0, 1.6, -0.6)]
    walker, goal, pallet = Walker(3.0, 20.0, walls), np.array([2.5, 0.0]), shapely.box(1.4, -0.6, 1.7, 0.6)
    assert not walker.think([pallet], goal, 15).intersects(pallet)
    walker.site.now += 2.0 * DOUBT  # the next trip begins out of sight of it
    assert walker.think(None, goal, 15).intersects(pallet) == looks_again
    assert not walker.think([pallet], goal, 30).intersects(pallet)
    assert OCCUPIED in walker.site.window(13, 0, 2, 1)  # its face is on the border between these cells


class WallReport:
    """A teammate has seen a wall at x = 200 m, from y = -3.2 to 3.2 m."""

    def keys(self) -> list[Key]:
        return [(62, -1), (62, 0)]

    def merged(self, key: Key, own: Cells | None, seen: Array | None) -> Cells | None:
        tile = np.zeros((TILE, TILE), np.uint8)
        tile[16] = OCCUPIED
        return tile if key in self.keys() else own


def test_a_report_changes_the_path_on_a_large_site_in_short_ticks() -> None:
    walker, goal, report = Walker(1000.0, 1000.0), np.array([900.0, 0.0]), WallReport()
    walker.here, walker.site.reports = np.array([170.0, 0.0]), report
    for key in ((62, -1), (62, 0)):
        walker.site.touch(key)
    weights = walker.paths._lattice.weights
    for _ in range(25):
        before = len(weights)
        walker.tick(None, goal)
        assert len(weights) - before <= 256 * walker.budget.limit // TILE_COST
    assert walker.think(None, goal).distance(shapely.box(200.0, -3.2, 200.1, 3.2)) > CLEARANCE


@pytest.mark.slow
def test_a_gap_in_which_the_robot_is_stuck_counts_as_closed() -> None:
    wall = [shapely.box(0.3, -9.0, 0.4, -0.4), shapely.box(0.3, 0.4, 0.4, 1.5)]
    walker, goal = Walker(4.0, 3.0), np.array([3.0, 0.0])
    assert walker.think(wall, goal).length < 3.2
    for _ in range(30):
        walker.tick(wall, goal, is_held=True)
    assert walker.think(wall, goal).bounds[3] > 1.5 + CLEARANCE
    # It stays closed however long the detour takes, and is tried again on a later trip.
    assert walker.think(None, goal, round(1.2 * DOUBT / PERIOD)).bounds[3] > 1.5 + CLEARANCE
    for _ in range(30):
        walker.tick(None)
    assert walker.think(wall, goal).length < 3.2


def test_distances_to_a_segment_without_length() -> None:
    assert distances(np.array([0j, 0j]), np.array([0j, 2 + 0j]), np.array([1 + 1j])) == pytest.approx(
        np.array([[2**0.5], [1.0]])
    )
