"""Import of the corridor scans, speeds, cameras and terrain of QGroundControl plans."""

from __future__ import annotations

import json
import math
from pathlib import Path
from typing import Any

import numpy as np
import pytest
import shapely
import yaml
from scipy.interpolate import RegularGridInterpolator

from swarm_consensus import Simulation
from swarm_consensus.errors import InputError
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks.fleet import placeholders
from swarm_consensus.scenario.maps.worlds import imported, origin_at
from swarm_consensus.scenario.models import fastest
from swarm_consensus.scenario.reading.inclusion import with_map
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.systems.tasks.surveys.planning.camera import spacing
from swarm_consensus.utilities.geodesy import GeoPlace, to_degrees

HOME = GeoPlace(52.0, 4.0, 250.0)
MANUAL = {"AdjustedFootprintSide": 20, "AdjustedFootprintFrontal": 10, "DistanceToSurface": 40, "DistanceMode": 1}
# From 40 m a picture covers 60 x 40 m, so these overlaps leave 18 m between lanes and 10 m between pictures.
CAMERA = {
    "SensorWidth": 13.2,
    "SensorHeight": 8.8,
    "FocalLength": 8.8,
    "ImageWidth": 5472,
    "ImageHeight": 3648,
    "Landscape": True,
    "FrontalOverlap": 75,
    "SideOverlap": 70,
    "MinTriggerInterval": 0.5,
    "AdjustedFootprintSide": 18,
}
BEND = [(20, 0), (120, 0), (180, 80)]


def degrees(points: Any) -> list[list[float]]:
    return [list(to_degrees(HOME, x, y)) for x, y in points]


def box(*bounds: float) -> list[list[float]]:
    return degrees(shapely.box(*bounds).exterior.coords[:-1])


def survey(*items: Any, bounds: tuple[float, ...] = (20, 0, 120, 60), **camera: Any) -> dict[str, Any]:
    style = {"CameraCalc": MANUAL | camera, "Items": list(items)}
    return {"complexItemType": "survey", "polygon": box(*bounds), "angle": 90, "TransectStyleComplexItem": style}


def corridor(axis: Any, *items: Any, width: Any = 36, **camera: Any) -> dict[str, Any]:
    style = {"TransectStyleComplexItem": {"CameraCalc": MANUAL | camera, "Items": list(items)}}
    return {"complexItemType": "CorridorScan", "CorridorWidth": width, "polyline": degrees(axis), **style}


def speed(value: Any, kind: int = 1) -> dict[str, Any]:
    return {"type": "SimpleItem", "command": 178, "params": [kind, value, -1, 0, 0, 0, 0]}


def plan(*items: Any, hover: Any = None, **fence: Any) -> dict[str, Any]:
    mission = {"plannedHomePosition": [52, 4, 250], "hoverSpeed": hover, "items": list(items)}
    return {"fileType": "Plan", "geoFence": fence, "mission": mission}


def written(folder: Path, content: Any, **options: Any) -> tuple[dict[str, Any], str]:
    (folder / "job.plan").write_text(json.dumps(content))
    text, notes = imported(folder / "job.plan", 0.1, **options)
    return yaml.safe_load(text), "\n".join(notes)


def checked(folder: Path, content: Any, **options: Any) -> tuple[Scenario, str]:
    world, notes = written(folder, content, **options)
    return parse(json.dumps(world), "job"), notes


def test_a_corridor_scan_beside_a_survey_becomes_a_task_with_room_to_turn(tmp_path: Path) -> None:
    scenario, _ = checked(tmp_path, plan(survey(bounds=(20, 100, 60, 140)), corridor(BEND), hover=10))
    field, strip = (task.survey for task in scenario.tasks)
    assert (len(field.polygon_m), strip.width_m, strip.swath_m, strip.angle_rad) == (4, 36, 20, None)
    assert np.array(strip.axis_m) == pytest.approx(np.array(BEND), abs=0.01)
    # a turn of radius 10 m, and 7.8 m in which to stop from its speed
    assert shapely.Polygon(scenario.bounds_m).covers(shapely.LineString(BEND).buffer(18, cap_style="flat").buffer(17.8))


@pytest.mark.slow
@pytest.mark.parametrize("width", [15, 200], ids=["too many points", "too many lanes"])
def test_a_winding_corridor_is_widened_until_it_fits_a_task(tmp_path: Path, width: float) -> None:
    river = [(x, 60 * math.sin(x / 300)) for x in range(0, 6000, 15)]
    scenario, notes = checked(tmp_path, plan(corridor(river, width=width, **CAMERA), hover=5))
    strip = scenario.tasks[0].survey
    assert shapely.LineString(strip.axis_m).hausdorff_distance(shapely.LineString(river)) <= (strip.width_m - width) / 2
    assert f"widened from {width} to" in notes


@pytest.mark.parametrize(
    ("item", "problem"),
    [
        (corridor(BEND, width=0), "is a corridor scan whose CorridorWidth is 0, must be from 0.05 to 1000 m"),
        (corridor(BEND[:1] * 2), "must have at least 2 different points"),
        (corridor([*BEND, BEND[0]]), "polyline crosses or touches itself"),
        ({"complexItemType": "StructureScan"}, r"items\[0\] is a structure scan"),
        ({"complexItemType": "spray"}, "is a pattern of the type 'spray', which is not supported"),
        (survey(**CAMERA | {"FocalLength": 0}), "CameraCalc.FocalLength is 0, must be from 0.5 to 1000"),
        (survey(**CAMERA | {"SideOverlap": "70"}), "CameraCalc.SideOverlap is '70', must be from 0 to 95"),
        (survey(speed("fast")), r"a speed in mission.items\[0\] is 'fast', must be from"),
    ],
)
def test_an_item_that_cannot_be_flown_is_named_but_the_fence_is_a_map(tmp_path: Path, item: Any, problem: str) -> None:
    with pytest.raises(InputError, match=problem):
        written(tmp_path, plan(item, polygon=box(-50, -50, 200, 200)))
    assert "its mission is left out" in with_map({}, "job.plan", tmp_path)["included_map"]["notes"][-1]


def test_a_landing_pattern_is_left_out_by_name(tmp_path: Path) -> None:
    assert "landing patterns" in written(tmp_path, plan(survey(), {"complexItemType": "fwLandingPattern"}))[1]


@pytest.mark.parametrize(
    ("content", "top", "on_lanes"),
    [
        (plan(survey()), 3, [None]),
        (plan(survey(), hover=2), 3, [2]),
        (plan(survey(), speed(9), hover=5), 5, [None]),
        (plan(speed(8), speed(1, kind=2), speed(-1), survey(), hover=5), 8, [None]),
        (plan(survey(speed(8)), speed(-2), survey(), hover=5), 8, [None, 5]),
        (plan(survey(), hover=15), 12, [None]),
    ],
    ids=["none", "slow", "changed afterwards", "climb rate and no change", "in the item, then reset", "too fast"],
)
def test_each_survey_has_the_speed_in_force(tmp_path: Path, content: Any, top: float, on_lanes: Any) -> None:
    scenario, notes = checked(tmp_path, content)
    assert (fastest(scenario), [task.survey.speed_m_s for task in scenario.tasks]) == ({"drone": top}, on_lanes)
    assert ("at 12 m/s instead of 15" in notes) == (top == 12)
    assert "is a placeholder" in next(placeholders(scenario))


def test_drones_are_slower_if_fast_ones_cannot_take_off_in_the_geofence(tmp_path: Path) -> None:
    content = plan(survey(bounds=(20, -8, 120, 8)), hover=12, polygon=box(-15, -12, 135, 12))
    scenario, notes = checked(tmp_path, content)
    assert 3 < fastest(scenario)["drone"] < 12
    assert "wide to take off" in notes


def test_the_speed_does_not_move_the_geofence_of_the_key_map(tmp_path: Path) -> None:
    written(tmp_path, plan(survey(), hover=12))
    fence = shapely.Polygon(with_map({}, "job.plan", tmp_path)["bounds_m"])
    assert fence.bounds == pytest.approx((-10, -10, 130, 70), abs=0.1)


@pytest.mark.parametrize(
    ("changes", "swath", "distances", "overlap"),
    [
        ({}, None, (10, 18), (0.75, 0.7)),
        (
            {"Landscape": False, "AdjustedFootprintSide": 12, "AdjustedFootprintFrontal": 15},
            None,
            (15, 12),
            (0.75, 0.7),
        ),
        ({"ImageHeight": 3078, "AdjustedFootprintFrontal": 8.4375}, None, (8.4375, 18), (0.75, 0.7)),
        ({}, 25.0, (10, 25), None),
    ],
    ids=["landscape", "portrait", "16:9 on a 3:2 sensor", "--swath"],
)
def test_the_camera_gives_the_distances_of_the_plan(
    tmp_path: Path, changes: Any, swath: float | None, distances: Any, overlap: Any
) -> None:
    task = checked(tmp_path, plan(survey(**CAMERA | changes), hover=8), swath=swath)[0].tasks[0].survey
    assert spacing(task) == pytest.approx(distances)
    assert (task.overlap, task.camera.interval_s, task.speed_m_s) == (overlap, 0.5, None)


@pytest.mark.parametrize(("interval", "lowered"), [(3, 3.33), (0, 10)])
def test_the_speed_is_lowered_for_a_slow_camera(tmp_path: Path, interval: float, lowered: float) -> None:
    scenario, notes = checked(tmp_path, plan(survey(**CAMERA | {"MinTriggerInterval": interval}), hover=12))
    assert scenario.tasks[0].survey.speed_m_s == pytest.approx(lowered, abs=0.011)
    assert "instead of 12, because its camera" in notes
    assert ("no MinTriggerInterval" in notes) == (not interval)


@pytest.mark.parametrize("corners", range(19, 25))
def test_a_camera_and_many_corners_fit_a_log_entry(tmp_path: Path, corners: int) -> None:
    turns = np.linspace(0, math.tau, corners, endpoint=False)
    item = survey(**CAMERA | {"MinTriggerInterval": 2}) | {"polygon": degrees(np.c_[np.cos(turns), np.sin(turns)] * 90)}
    assert checked(tmp_path, plan(item, hover=8))[0].tasks[0].survey.camera is not None


@pytest.mark.release
def test_drones_fly_an_imported_corridor_at_the_speed_of_the_plan(tmp_path: Path) -> None:
    low = CAMERA | {"DistanceToSurface": 20, "AdjustedFootprintSide": 9, "AdjustedFootprintFrontal": 5}
    world, _ = written(tmp_path, plan(corridor([(20, 0), (90, 0)], width=8, **low), hover=8))
    simulation, top = Simulation(world), 0.0
    while [task.state for task in simulation.tasks()] != ["done"]:
        assert not simulation.done
        top = max(top, np.linalg.norm(simulation.step().velocities[:, :2], axis=1).max())
    assert top > 7


def hill(x: Any, y: Any) -> Any:
    return 0.2 * x + 0.1 * y


def waypoints(*points: tuple[float, float], ground: Any = hill) -> list[dict[str, Any]]:
    """Return waypoints 40 m above the ground, as a survey with an altitude that is calculated above terrain has."""
    places = [[*to_degrees(HOME, x, y), 250 + ground(x, y) + 40] for x, y in points]
    return [{"command": 16, "frame": 0, "params": [0, 0, 0, None, *place]} for place in places]


LANES = [(10, 10), (130, 10), (130, 30), (10, 30), (10, 50), (130, 50)]
SLOPE = survey(*waypoints(*LANES), DistanceMode=3)


def ground_of(world: dict[str, Any]) -> RegularGridInterpolator:
    """Return the bilinear terrain of a world. It raises an error outside the grid."""
    terrain = world["terrain"]
    heights = np.array(terrain["heights_m"]).T
    assert max(heights.shape) <= 128
    axes = [
        low + terrain["cell_m"] * np.arange(n) for low, n in zip(terrain["south_west_m"], heights.shape, strict=True)
    ]
    return RegularGridInterpolator(axes, heights)


@pytest.mark.parametrize("origin", [None, origin_at(52, 4)], ids=["home", "--origin"])
def test_a_survey_on_a_slope_gets_the_terrain_below_its_waypoints(tmp_path: Path, origin: Any) -> None:
    world, notes = written(tmp_path, plan(SLOPE), origin=origin)
    ground, task = ground_of(world), world["tasks"][0]["survey"]
    pads = np.array([each["position_m"] for each in world["robots"]])
    assert (task["above_ground_m"], "altitude_m" in task, world["origin"]["altitude_m"]) == (40, False, 250)
    assert world["terrain"]["guessed"]
    between = np.array([(40, 20), (75, 37), (110, 40)])
    assert ground(between) == pytest.approx(hill(*between.T), abs=0.11)
    assert ground((75, 65)) >= hill(75, 50) - 0.5  # the nearest known ground; the lanes have a point every 2.5 m
    assert np.isfinite(ground(world["bounds_m"])).all()
    assert 40 + ground(pads[:, :2]).max() <= pads[:, 2].min() <= pads[:, 2].max() < 45
    assert world["altitude_m"] == [2, 60]
    assert "GeoTIFF" in notes


@pytest.mark.slow
def test_the_geofence_of_a_long_corridor_stays_near_the_known_ground(tmp_path: Path) -> None:
    axis = [(20, 0), (2000, 0), (2000, 1500)]
    world, _ = written(tmp_path, plan(corridor(axis, *waypoints(*axis), width=20, DistanceMode=3)))
    ground, fence = ground_of(world), shapely.Polygon(world["bounds_m"])
    assert fence.covers(shapely.LineString([(0, 0), *axis]).buffer(9))
    assert shapely.LineString(axis).buffer(40).covers(fence)
    assert np.isfinite(ground(world["bounds_m"])).all()
    assert ground((1000, 0)) == pytest.approx(hill(1000, 0), abs=1.5)


def test_a_single_straight_lane_gives_a_terrain(tmp_path: Path) -> None:
    axis = [(0, 0), (0, 200)]
    world, _ = written(tmp_path, plan(corridor(axis, *waypoints(*axis), width=20, DistanceMode=3)))
    assert ground_of(world)((5, 100)) == pytest.approx(10, abs=0.3)


def test_the_ceiling_of_a_geofence_stays_above_the_launch_site(tmp_path: Path) -> None:
    world, _ = written(tmp_path, plan(SLOPE, parameters=[{"name": "FENCE_ALT_MAX", "value": 80}]))
    assert world["altitude_m"][1] + np.max(world["terrain"]["heights_m"]) == pytest.approx(80)


def test_a_level_survey_beside_a_slope_follows_the_terrain_too(tmp_path: Path) -> None:
    lanes = waypoints(*((-x, y) for x, y in LANES), ground=lambda x, y: 0.0)
    world, _ = written(tmp_path, plan(survey(*lanes, bounds=(-120, 0, -20, 60), DistanceMode=3), SLOPE))
    assert [task["survey"]["above_ground_m"] for task in world["tasks"]] == [40, 40]


@pytest.mark.parametrize(
    ("content", "problem"),
    [
        (plan(SLOPE, survey()), r"items\[1\] is a survey whose waypoints do not give the ground's elevation"),
        (plan(survey(*waypoints(*LANES[:2]), DistanceMode=3)), "its waypoints cover only 50% of it"),
        (plan(survey(*waypoints(*LANES, (60_000, 0)), DistanceMode=3)), "must be within 50 km"),
    ],
)
def test_a_plan_with_unknown_ground_is_refused(tmp_path: Path, content: Any, problem: str) -> None:
    with pytest.raises(InputError, match=problem):
        written(tmp_path, content)


@pytest.mark.release
def test_an_imported_survey_on_a_slope_is_flown_at_its_height_above_the_true_ground(tmp_path: Path) -> None:
    sim, pictures = Simulation(written(tmp_path, plan(SLOPE))[0]), set()
    while not sim.done and not any(row.state in ("done", "failed") for row in sim.tasks()):
        pictures.update([each for status in sim.step().status for each in status.reports[-1].pictures])
    assert sim.verdict().metrics["photographed_share"] > 0.99
    assert [each.z - hill(each.x, each.y) for each in pictures] == pytest.approx([40] * len(pictures), rel=0.1)
