"""Lanes cover their area, stay in the free space, and map progress to places. The oracle is shapely's buffer."""

from __future__ import annotations

import math

import numpy as np
import pytest
import shapely

from swarm_consensus.systems.tasks.model.schema import SurveySpec
from swarm_consensus.systems.tasks.model.task import EXTENT, SurveyArea
from swarm_consensus.systems.tasks.surveys import checks
from swarm_consensus.systems.tasks.surveys.planning import lanes as module
from swarm_consensus.systems.tasks.surveys.planning.lanes import MOST_LANES, Lanes, best_angle, lane_count

OPEN = shapely.box(-1e4, -1e4, 1e4, 1e4)
FIELD = shapely.box(0, 0, 200, 96)


def area_of(shape: shapely.Polygon, swath: float, angle: float = 0.0) -> SurveyArea:
    outline, *holes = (shapely.get_coordinates(ring)[:-1].tolist() for ring in shapely.get_rings(shape))
    return checks.area_of(SurveySpec(outline, swath, holes), angle)


def covered(lanes: Lanes, wanted: shapely.Geometry, swath: float) -> float:
    swept = shapely.union_all(shapely.buffer(shapely.linestrings(lanes.ends), 0.5 * swath))
    return float(wanted.intersection(swept).area / wanted.area)


def test_an_area_outside_the_free_space_has_no_lanes() -> None:
    for free in (shapely.box(500, 500, 600, 600), shapely.Polygon()):
        lanes = Lanes(area_of(FIELD, 10.0), free)
        assert (lanes.count, lanes.covered_share, lanes.cut(7, 40.0), lanes.point(7).shape) == (0, 0.0, 7, (2,))


def test_an_area_narrower_than_the_swath_has_one_lane_along_its_middle() -> None:
    assert Lanes(area_of(shapely.box(0, 0, 30, 2), 10.0), OPEN).ends.tolist() == [[[0, 1], [30, 1]]]


def test_lanes_overlap_by_the_position_error_up_to_a_quarter_of_the_swath() -> None:
    area = area_of(FIELD, 10.0)
    assert covered(Lanes(area, OPEN), FIELD, 10.0 - 1.5) < 0.9
    assert covered(Lanes(area, OPEN, 1.5), FIELD, 10.0 - 1.5) > 0.999
    assert Lanes(area, OPEN, 50.0).count == Lanes(area, OPEN, 2.5).count == 14


def test_points_are_ordered_across_the_lanes_unless_they_are_level() -> None:
    lanes = Lanes(area_of(FIELD, 10.0), OPEN)
    points = np.array([[-5.0, 50.2], [-10.0, 50.0], [-5.0, 45.0], [-15.0, 50.1], [-5.0, 55.0]])
    assert lanes.order_across(points, 1.0) == [2, 0, 1, 3, 4]


def test_too_many_lanes_are_recognised_without_building_them() -> None:
    assert lane_count(area_of(shapely.box(0, 0, 1e6, 1e6), 0.05)) > MOST_LANES  # 20 million


def test_a_rectangle_is_swept_back_and_forth() -> None:
    lanes = Lanes(area_of(FIELD, 10.0), OPEN)  # ten strips of 9.6 m
    assert lanes.count == lane_count(area_of(FIELD, 10.0)) == 10
    assert lanes.length == pytest.approx(10 * 200 + 9 * 9.6)
    assert lanes.point(0) == pytest.approx([0, 4.8])
    assert lanes.point(EXTENT * 309.6 / lanes.length) == pytest.approx([100, 14.4], abs=0.05)
    assert lanes.point(EXTENT) == pytest.approx([0, 91.2])
    second = int(lanes.marks[1, 0])
    assert [lanes.cut(second + more, 40.0) for more in (100, 3000)] == [second, second + 3000]  # 3.5 and 104 m into it


def test_the_best_angle_is_that_of_the_long_side() -> None:
    assert best_angle(shapely.affinity.rotate(FIELD, 2.0, use_radians=True), 10.0) == pytest.approx(2.0, abs=1e-5)


@pytest.mark.parametrize("seed", range(12))
def test_lanes_cover_a_concave_field_with_a_hole_and_zones(seed: int) -> None:
    random = np.random.default_rng(seed)
    corners = random.uniform(60, 150, 9) * np.exp(1j * np.linspace(0, math.tau, 9, endpoint=False))
    field = shapely.Polygon(np.column_stack((corners.real, corners.imag)), [shapely.box(-20, -15, 10, 20).exterior])
    zones = shapely.union_all([shapely.box(x, y, x + 40, y + 25) for x, y in random.uniform(-90, 60, (2, 2))])
    free = OPEN.difference(zones.buffer(0.8))
    lanes = Lanes(area_of(field, 8.0, random.uniform(0, math.pi)), free)
    assert covered(lanes, field.difference(zones), 8.0) > 0.995
    assert lanes.covered_share > 0.99
    assert shapely.covers(free.buffer(0.002), shapely.linestrings(lanes.ends)).all()
    assert lanes.length < 1.6 * field.area / 8.0
    assert (lanes.marks[0, 0], lanes.marks[-1, 1]) == (0, EXTENT)
    assert (np.diff(lanes.marks.ravel()) >= 0).all()


def test_a_patch_covers_the_strip_whose_middle_a_zone_closes() -> None:
    zone = shapely.box(20, 42, 180, 54)  # it closes the lanes at y = 43.2 and 52.8, and leaves 3.6 m of each strip
    lanes = Lanes(area_of(FIELD, 10.0), OPEN.difference(zone))
    assert covered(lanes, FIELD.difference(zone), 10.0) > 0.999  # without patches, 2 * 160 * 3.4 m² or 6 % are missed


def test_the_unreachable_half_of_an_area_counts_as_not_covered() -> None:
    lanes = Lanes(area_of(FIELD, 10.0), shapely.box(-50, -50, 95, 150))  # the footprint reaches x = 100
    assert lanes.covered_share == pytest.approx(0.5, abs=0.01)


def test_the_order_does_not_jump_to_and_fro_over_a_wall(monkeypatch: pytest.MonkeyPatch) -> None:
    wall = shapely.box(88, -1e4, 112, 80)

    def crossings() -> int:
        ends = Lanes(area_of(FIELD, 10.0), OPEN.difference(wall)).ends
        ways = shapely.linestrings(np.stack((ends[:-1, 1], ends[1:, 0]), axis=1))
        return int(shapely.intersects(wall.buffer(-1), ways).sum())

    assert crossings() == 0
    monkeypatch.setattr(module, "_DETOUR", 0.1)
    assert crossings() > 0
