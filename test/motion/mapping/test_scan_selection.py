"""Scans that agree with the map are seldom mapped, and obstacles are found and removed as if all were."""

from __future__ import annotations

from collections.abc import Sequence

import numpy as np
import pytest
import shapely
from scanned import MODEL, NO_FENCE, scan_of

from swarm_consensus.motion.mapping.merge import SharedLayers, Tile, pack
from swarm_consensus.motion.mapping.scan_selection import ScanSelection
from swarm_consensus.motion.mapping.site_map import SiteMap
from swarm_consensus.motion.mapping.tiles import FREE, OCCUPIED, TILE

WALL = shapely.box(-6.0, 2.0, 6.0, 2.2)
NOBODY = np.zeros((0, 5))


class Robot:
    """Scans at 10 Hz beside a known wall."""

    def __init__(self, maps_all: bool = False) -> None:
        self.site = SiteMap([shapely.get_coordinates(WALL)[:-1]], NO_FENCE, 0.4)
        self.site.needs_free_space = maps_all
        self._selection, self._tick = ScanSelection(self.site, MODEL), 0

    def scan(self, shapes: Sequence[shapely.Polygon] = (), robots: np.ndarray = NOBODY, x: float = 0.0) -> bool:
        """Return whether the free space about the robot has been mapped."""
        self._tick += 1
        scan = scan_of([WALL, *shapes], x, 0.0, 0.1 * self._tick)
        if self._selection.is_due(scan):
            self._selection.add(scan, robots)
        self.site.advance(scan.time, x, 0.0)
        return self.site.own.seen((int(x // 3.2), 0)).max() == scan.time

    def scans_until(self, has_obstacles: bool, shapes: Sequence[shapely.Polygon] = ()) -> int:
        for count in range(1, 40):
            self.scan(shapes)
            if bool(self.site.obstacles) == has_obstacles:
                return count
        raise AssertionError("the map does not change")


def test_few_scans_of_known_walls_and_teammates_are_mapped() -> None:
    robot, teammate = Robot(), shapely.Point(-2.0, -1.0).buffer(0.3)
    mapped = [robot.scan([teammate], np.array([[-2.0, -1.0, -2.0, -1.0, 0.35]])) for _ in range(40)]
    assert sum(mapped) == 3  # at 0.1, 1.9 and 3.7 s
    assert not robot.site.obstacles


def test_every_scan_is_mapped_once_a_behaviour_has_read_the_grid() -> None:
    robot = Robot()
    robot.site.window(0, 0, 1, 1)
    assert all(robot.scan() for _ in range(5))


def test_a_fast_robot_leaves_no_hole_in_the_free_space() -> None:
    robot = Robot()
    for tick in range(20):
        robot.scan(x=0.8 * tick)
    assert (robot.site.own.window(0, -1, 150, 2) == FREE).all()


@pytest.mark.parametrize("distance", [2.0, 7.0])  # within the 4 m of free space, and beyond
@pytest.mark.parametrize("before", [4, 5])
def test_an_obstacle_is_found_and_removed_at_most_one_scan_later(distance: float, before: int) -> None:
    pallet, counts = shapely.box(distance, -0.4, distance + 0.8, 0.4), []
    for robot in (Robot(), Robot(maps_all=True)):
        for _ in range(before):
            robot.scan()
        counts.append((robot.scans_until(True, [pallet]), robot.scans_until(False)))
    assert (np.subtract(*counts) <= 1).all()


@pytest.mark.parametrize(("column", "is_removed"), [(0, True), (2, False)])
def test_a_teammate_s_obstacle_is_checked_only_within_the_range_of_free_space(column: int, is_removed: bool) -> None:
    robot, cells = Robot(), np.zeros((TILE, TILE), np.uint8)
    robot.scan()
    cells[20, 5] = OCCUPIED
    layers = robot.site.reports = SharedLayers(10)
    layers.put((1, 0), (column, 0), Tile(4, pack(cells, np.zeros((TILE, TILE), np.int64))))
    robot.site.touch((column, 0))
    assert (sum(robot.scan() for _ in range(10)) > 0) == is_removed
    assert bool(robot.site.obstacles) != is_removed
