"""Simulated scanners: geometry against independent ray casters, then noise, timing and faults."""

from __future__ import annotations

import math
from typing import Any

import numpy as np
import pytest
import shapely
from engines import BULLET, MUJOCO
from open_site import EXACT, box, parsed, site

from swarm_consensus import Simulation
from swarm_consensus.run.experiment import make_engine
from swarm_consensus.run.options import Options, Physics
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.safety.scan import Scan
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.rays import Fan, Outlines

IDEAL = {"noise_std_m": 0, "delay_s": 0}
WALL = box(2, -5, 3, 5, known=False)
EAST, NORTH, WEST, SOUTH = 180, 270, 0, 90  # beams of the default scanner


def engine_of(world: dict[str, Any], physics: Physics = "kinematic") -> Engine:
    return make_engine(Options(world="", physics=physics), parsed(world))


def received(world: dict[str, Any], ticks: int = 1) -> list[tuple[int, Scan]]:
    """Return the scans of the first robot, which is at rest, each with the tick of its arrival."""
    engine, found = engine_of(world), []
    for tick in range(ticks):
        inputs = engine.begin()
        found += [(tick, scan) for scan in (inputs[0].scans if inputs[0] else ())]
        engine.finish([None] * len(inputs))
    return found


def ranges_in(scanner: dict[str, Any], **changes: Any) -> np.ndarray:
    return received(site(IDEAL | scanner, **changes))[0][1].ranges


def star(rng: np.random.Generator, x: float, y: float) -> list[list[float]]:
    """Return a concave polygon within 1.2 m of a point, in either direction."""
    angles, radii = (np.arange(7) + rng.uniform(0, 0.8, 7)) * math.tau / 7, rng.uniform(0.2, 1.2, 7)
    return np.column_stack((x + radii * np.cos(angles), y + radii * np.sin(angles)))[:: rng.choice([1, -1])].tolist()


@pytest.mark.parametrize("seed", range(6))
def test_ranges_equal_the_intersections_of_lines_with_polygons(seed: int) -> None:
    rng = np.random.default_rng(seed)
    polygons = [star(rng, *place) for place in rng.uniform(-14, 14, (60, 2))]
    solid, origin = rng.random(60) < 0.8, complex(*rng.uniform(-3, 3, 2))
    first, step = rng.uniform(-9, 9), rng.uniform(0.3, 1.0) * math.tau / 100
    fan = Fan(origin, first, step, 100)
    Outlines(polygons).add_to(fan, 9.0, solid)
    walls = shapely.union_all([shapely.Polygon(each) for each, kept in zip(polygons, solid, strict=True) if kept])
    ends = origin + 9.0 * np.exp(1j * (first + step * np.arange(100)))
    lines = shapely.linestrings([[(origin.real, origin.imag), (end.real, end.imag)] for end in ends])
    expected = shapely.distance(shapely.Point(origin.real, origin.imag), shapely.intersection(lines, walls))
    assert np.minimum(fan.ranges, 9.0) == pytest.approx(np.nan_to_num(expected, nan=9.0), abs=1e-9)


@pytest.mark.parametrize("seed", range(4))
def test_each_piece_of_a_moving_sweep_equals_the_intersections_from_its_own_origin(seed: int) -> None:
    rng = np.random.default_rng(seed)
    polygons = [star(rng, *place) for place in rng.uniform(-14, 14, (60, 2))]
    origins, firsts = rng.uniform(-0.3, 0.3, (12, 2)) @ (1, 1j), rng.uniform(-9, 9) + 0.5 * np.arange(12)
    fan, disc = Fan(origins, firsts, np.full(12, 0.05), np.full(12, 10)), shapely.Point(2, 1).buffer(0.6, quad_segs=256)
    Outlines(polygons).add_to(fan, 9.0)
    fan.add_disc(2.0, 1.0, 0.6)
    starts = origins.repeat(10)
    ends = starts + 9.0 * np.exp(1j * (firsts[:, None] + 0.05 * np.arange(10)).ravel())
    lines = shapely.linestrings(np.column_stack((starts.real, ends.real)), np.column_stack((starts.imag, ends.imag)))
    solid = shapely.union_all([disc, *map(shapely.Polygon, polygons)])
    expected = shapely.distance(shapely.points(starts.real, starts.imag), shapely.intersection(lines, solid))
    assert np.minimum(fan.ranges, 9.0) == pytest.approx(np.nan_to_num(expected, nan=9.0), abs=1e-3)


def test_no_beam_slips_through_a_corner_or_along_an_edge() -> None:
    obstacles = [box(1, 1, 2, 2), box(3, 0, 4, 0.5), {"polygon_m": [[-2, 0], [-3, 1], [-3, -1]]}]
    ranges = ranges_in({}, obstacles=obstacles)
    assert ranges[[EAST + 45, EAST, WEST]] == pytest.approx([math.sqrt(2), 3, 2])


@pytest.mark.parametrize("physics", [MUJOCO])
def test_ranges_equal_those_of_mujoco(physics: Physics) -> None:
    import mujoco

    rng = np.random.default_rng(1)
    places = [(x, y) for x in (-7, -3.5, 3.5, 7) for y in (-7, -3, 0, 3, 7)]
    obstacles = [{"polygon_m": star(rng, *place), "height_m": float(rng.choice([0.1, 2]))} for place in places]
    scanner = IDEAL | {"position_m": [0.2, -0.1], "heading_rad": 0.5}
    engine = engine_of(site(scanner, {"heading_rad": 1.0, "sensors": EXACT}, obstacles=obstacles), physics)
    (scan,) = engine.begin()[0].scans
    inner, expected = engine.world._engine, []
    inner.model.geom_group[inner.model.geom_bodyid > 0] = 1  # hides the robot itself
    groups, origin = np.array([1, 0, 0, 0, 0, 0], dtype=np.uint8), np.array(scan.position)
    for angle in scan.angles():
        way = np.array([math.cos(angle), math.sin(angle), 0.0])
        found = mujoco.mj_ray(inner.model, inner.data, origin, way, groups, True, -1, np.zeros(1, dtype=np.int32))
        expected.append(found if found >= 0 else math.inf)
    assert 50 < np.isfinite(expected).sum() < 310
    assert scan.ranges == pytest.approx(expected, abs=1e-4)  # MuJoCo stores meshes as float32
    assert origin[:2] == pytest.approx([0.2 * math.cos(1) + 0.1 * math.sin(1), 0.2 * math.sin(1) - 0.1 * math.cos(1)])


def test_the_fence_zones_low_and_far_obstacles_give_no_return() -> None:
    obstacles = [box(2, 1, 3, 2, keep_out=True), box(-3, -1, -2, 1, height_m=0.1), box(-1, 12.1, 1, 13)]
    assert (ranges_in({}, obstacles=obstacles, bounds_m=[[-8, -8], [8, 8]]) == math.inf).all()


def test_robots_and_pedestrians_are_seen_if_they_reach_the_plane() -> None:
    robots = [
        {"name": "a", "vehicle": "mine", "position_m": [0, 0]},
        {"name": "off", "vehicle": "jackal", "position_m": [3, 0], "joins_s": 3},
        {"name": "high", "vehicle": "multirotor", "position_m": [0, 3, 1]},
    ]
    walkers = [{"path_m": [[-2, 0]]}, {"path_m": [[0, -2], [0, -3]], "times_s": [1, 2]}]
    ranges = ranges_in({}, robots=robots, pedestrians=walkers, mission={"behaviour": "rendezvous"})
    assert ranges[[EAST, NORTH, WEST, SOUTH]] == pytest.approx([3 - 0.333, math.inf, 1.8, math.inf])
    assert np.isfinite(ranges[:SOUTH]).sum() == 6  # asin(0.2 / 2) is 5.7 degrees
    assert ranges[5] == pytest.approx(ranges[-5])


def test_returns_that_are_too_near_or_on_the_body_are_minus_infinity() -> None:
    ranges = ranges_in({"min_range_m": 1, "mask_rad": [[3.0, -3.0]]}, obstacles=[box(0.9, -1, 2, 1)])
    assert ranges[[EAST, EAST + 45, WEST, NORTH]] == pytest.approx([-math.inf, 0.9 * 2**0.5, -math.inf, math.inf])
    assert (ranges_in({}, pedestrians=[{"path_m": [[0.1, 0]]}]) == -math.inf).all()
    buried = received(site(IDEAL, obstacles=[box(-1, -1, 1, 1, known=False, from_s=0.1)]), 3)
    assert [set(scan.ranges) for _, scan in buried] == [{math.inf}, {-math.inf}]


def test_a_wide_beam_sees_a_post_between_two_thin_ones() -> None:
    post = [box(4, 0.1, 4.07, 0.17, known=False)]  # 1.4 to 2.4 degrees from a beam, of which there is one every 5
    assert np.isinf(ranges_in({"beams": 72, "thinnest_m": 0.2}, obstacles=post)).all()
    wide = ranges_in({"beams": 72, "wide_beams": True}, obstacles=post)
    assert np.flatnonzero(np.isfinite(wide)).tolist() == [36]
    assert wide[36] == pytest.approx(4.0, abs=0.01)


def test_a_limited_field_of_view_has_a_beam_on_each_border() -> None:
    ((_, scan),) = received(site(IDEAL | {"field_of_view_rad": 2, "beams": 101}, {"sensors": EXACT}, obstacles=[WALL]))
    assert scan.angles()[[0, 50, -1]] == pytest.approx([-1, 0, 1])
    assert scan.points()[:, 0] == pytest.approx(2.0)


def test_noise_and_dropouts_have_the_stated_size() -> None:
    scans = received(site({"noise_std_m": 0.02, "dropout": 0.25}, obstacles=[WALL]), 40)
    errors = np.array([scan.ranges for _, scan in scans])[:, 130:231] - 2.0 / np.cos(np.radians(np.arange(-50, 51)))
    # of 2,020 samples: standard errors of 0.01 and 2 %
    assert np.isnan(errors).mean() == pytest.approx(0.25, abs=0.03)
    assert np.nanstd(errors) == pytest.approx(0.02, rel=0.06)
    assert np.nanmax(np.abs(errors)) <= 0.06 + 1e-9


def test_a_scan_is_placed_by_the_odometry_of_its_own_tick() -> None:
    engine, poses = engine_of(site(IDEAL | {"delay_s": 0.12}, obstacles=[WALL])), []
    for _ in range(4):
        (tick_input,) = engine.begin()
        poses.append(tuple(tick_input.odometry.position))
        engine.finish([None])
    (scan,) = tick_input.scans
    assert (scan.time, scan.position, scan.ranges[EAST]) == (0.0, poses[0], pytest.approx(2.0))
    assert scan.position[0] != 0.0 != scan.heading


def test_scanners_keep_their_own_rates_and_outages() -> None:
    outage = {"sensors": {"scan_outages": [{"from_s": 0.2, "until_s": 0.7, "scanner": 1}]}}
    scans = received(site([IDEAL | {"rate_hz": 6}, {}, IDEAL | {"rate_hz": 50}, {"loss": 1}], outage), 21)
    arrivals = [[tick for tick, scan in scans if scan.scanner == index] for index in range(4)]
    assert arrivals == [[0, 4, 7, 10, 14, 17, 20], [1, 3, 15, 17, 19], list(range(21)), []]


def test_scans_under_way_are_lost_with_the_power() -> None:
    world = site({"delay_s": 0.3}, faults=[{"robot": "a", "crash_s": 0.1, "restart_s": 0.2}])
    assert [(tick, scan.time) for tick, scan in received(world, 11)] == [(10, 0.2)]


def test_a_scanner_does_not_change_the_odometry_noise() -> None:
    blind, seeing = engine_of(site()), engine_of(site({"dropout": 0.1}))
    for _ in range(3):
        assert np.array_equal(blind.begin()[0].odometry.position, seeing.begin()[0].odometry.position)
        blind.finish([None])
        seeing.finish([None])


def test_a_drone_on_a_sortie_gets_scans_placed_by_its_autopilot() -> None:
    drone = {"mine": {"kind": "multirotor", "like": "copter_450", "scanner": IDEAL}}
    world = site(None, {"position_m": [0, 0, 3]}, vehicles=drone, altitude_m=[1, 8], sortie={"boot_s": 0.5})
    engine, count = engine_of(world | {"obstacles": [WALL], "expect": {}}), 0
    for _ in range(100):
        (tick_input,) = engine.begin()
        for scan in tick_input.scans:
            count += 1
            assert scan.position == tuple(tick_input.odometry.position)
            assert scan.ranges[EAST] == pytest.approx(2.0 - engine.truth.position[0, 0])
        engine.finish([None])
    assert count > 10


def test_the_state_of_a_simulation_has_copies_of_the_latest_scans() -> None:
    with Simulation(site(IDEAL, obstacles=[WALL])) as simulation:
        assert simulation.state.scans == ((),)
        simulation.step().scans[0][0].ranges[:] = 0.0
        assert simulation.step().scans[0][0].ranges[EAST] == pytest.approx(2.0)


@pytest.mark.parametrize("physics", ["kinematic", BULLET, MUJOCO])
def test_an_obstacle_is_solid_only_while_it_is_present(physics: Physics) -> None:
    # at 1 m/s the robot reaches these after about 0.9, 1.9 and 2.9 s
    times = [{"from_s": 9}, {"until_s": 1}, {"from_s": 1, "until_s": 9}]
    obstacles = [box(x, -1, x + 0.1, 1, known=False, **when) for x, when in enumerate(times, 1)]
    world = engine_of(site(obstacles=obstacles), physics).world
    for _ in range(70):
        world.step(np.array([[1.0, 0.0, 0.0, 0.0]]))
    assert {contact.second for contact in world.contacts} == {"obstacle_2"}
    assert (world.truth().position[0, 0] < 3.0) == (physics != "kinematic")
    world.close()


@pytest.mark.slow
@pytest.mark.parametrize("physics", [BULLET, MUJOCO])
def test_a_blind_robot_that_hits_a_pallet_stops_says_blocked_and_fails_the_verdict(physics: Physics) -> None:
    with Simulation(site(obstacles=[box(1, -1, 2, 1, known=False)], duration_s=20), physics=physics) as simulation:
        state = simulation.step()
        while state.status[0].reason is not Reason.BLOCKED and not simulation.done:  # it may first slide along
            state = simulation.step()
        verdict = simulation.verdict()
    assert state.status[0].reason is Reason.BLOCKED
    assert "blocked" in state.status[0].text
    assert not state.commands.any()
    assert not verdict.held
    assert "robots without a scanner (mine) do not avoid unknown obstacles" in verdict.notes


@pytest.mark.slow
@pytest.mark.parametrize("physics", ["kinematic", BULLET, MUJOCO])
def test_a_robot_with_a_scanner_does_not_hit_that_pallet(physics: Physics) -> None:
    with Simulation(site({}, obstacles=[box(1.5, -1, 2, 1, known=False)], duration_s=3), physics=physics) as simulation:
        assert simulation.run().held
        assert np.linalg.norm(simulation.state.positions[0, :2]) > 0.5
