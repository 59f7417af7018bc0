"""Scanner presets in world files, and the messages of their simulated drivers."""

from __future__ import annotations

import math
from typing import Any, get_args

import numpy as np
import pytest
import shapely
from experiments.scanner_presets import preset_run
from open_site import EXACT, box, parsed, site

from swarm_consensus import Simulation
from swarm_consensus.errors import InputError
from swarm_consensus.robot.messages import TickOutput, VelocityCommand
from swarm_consensus.robot.presets import SCANNERS
from swarm_consensus.run.experiment import make_engine
from swarm_consensus.run.options import Options
from swarm_consensus.scenario.models import model_of
from swarm_consensus.scenario.reading.loading import dump, parse
from swarm_consensus.scenario.vehicles import Scanner, ScannerName
from swarm_consensus.vehicles.scanners.drivers import recognised

CORRIDOR = [box(-15, -1.7, 15, -1.5, known=False), box(-15, 1.5, 15, 1.7, known=False)]


def published(like: str, speed: float = 0.0, yaw_rate: float = 0.0, ticks: int = 16) -> list[tuple[Any, Any]]:
    """Return each message of a robot in a corridor without ends, with the scan that the robot makes of it."""
    world = site({"like": like, "noise_std_m": 0}, {"heading_rad": 0, "sensors": EXACT}, obstacles=CORRIDOR)
    engine, found = make_engine(Options(world="", physics="kinematic"), parsed(world)), []
    for _ in range(ticks):
        found += [(engine.scanners.message(0, 0), scan) for scan in engine.begin()[0].scans]
        engine.finish([TickOutput(VelocityCommand(np.array([speed, 0.0, 0.0]), yaw_rate), None, None)])
    return found


def test_unknown_preset_lists_the_known_ones() -> None:
    assert get_args(ScannerName) == tuple(SCANNERS)
    with pytest.raises(InputError, match=r"vehicles\.mine\.scanner\.like is 'lds02'.*did you mean 'lds_02'") as caught:
        parsed(site({"like": "lds02"}))
    assert all(name in str(caught.value) for name in SCANNERS)


def test_view_beyond_that_of_the_preset_is_refused() -> None:
    with pytest.raises(InputError, match=r"field_of_view_rad is 6\.28, must be at most 4\.71 for a sick_tim"):
        parsed(site({"like": "sick_tim", "field_of_view_rad": 6.28}))


def test_keys_override_the_preset_also_with_the_general_default_and_after_a_dump() -> None:
    scenario = parse(dump(parsed(site({"like": "lds_01", "rate_hz": 10, "last_beam_first": False}))), "w")
    (model,) = model_of(scenario, "mine").scanners
    assert (model.rate, model.last_beam_first, model.range, model.no_return) == (10.0, False, 3.5, "zero")


def test_omitted_keys_of_the_section_read_as_their_defaults() -> None:
    assert (Scanner().range_m, Scanner().no_return, Scanner().last_beam_first) == (12.0, "inf", False)
    assert (Scanner(like="lds_01").range_m, Scanner(like="lds_01").timeout_s) == (3.5, None)


@pytest.mark.parametrize(
    ("like", "counts", "no_echo"),
    [
        ("rplidar_a1", {1080}, math.inf),
        ("lds_01", {360}, 0.0),
        ("lds_02", set(range(205, 225)), math.nan),  # 2 asin(1.5 / 8) rad, or 14 beams, are trimmed
        ("lds_03", set(range(395, 404)), math.nan),
        ("hokuyo_ust", {1081}, 65.533),
        ("sick_tim", {811}, 0.0),
        ("velodyne_vlp16", {898}, math.inf),
        ("realsense_d435", {848}, math.nan),
    ],
)
def test_messages_have_the_driver_s_shape_and_free_the_way_ahead(like: str, counts: set[int], no_echo: float) -> None:
    found = published(like)
    seen = {len(message.ranges) for message, _ in found}
    assert seen <= counts
    assert (len(seen) > 1) == (len(counts) > 1)
    for message, scan in found:
        assert recognised(message) == like
        assert np.isclose(message.ranges, no_echo, equal_nan=True).any()
        assert scan.ranges[np.argmax(np.cos(scan.angles()))] == math.inf


@pytest.mark.parametrize("like", sorted(set(SCANNERS) - {"velodyne_vlp16"}))  # whose beams have no times
def test_sweep_of_a_moving_turning_robot_is_read_back_onto_the_walls(like: str) -> None:
    _, scan = published(like, 0.5, 1.0, ticks=26)[-1]  # the robot has reached both rates
    points, walls = scan.points()[scan.ranges < 2.5], shapely.multilinestrings([each["polygon_m"] for each in CORRIDOR])
    assert len(points) > 50
    assert shapely.distance(walls, shapely.points(points)).max() < 0.02  # half a piece of a sweep is 0.01 m


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize(
    ("seed", "mode"),
    [(46, "reverse"), pytest.param(27, "commands", marks=pytest.mark.slow)],
)
def test_post_that_a_turning_velodyne_has_misplaced_stays_an_obstacle_in_its_near_zone(seed: int, mode: str) -> None:
    run = preset_run("velodyne_vlp16", seed, mode)
    assert run["gap"] > 0.1
    assert run["arrived"] or mode == "commands"


@pytest.mark.release
def test_camera_turns_away_from_a_wall_that_fills_its_near_zone() -> None:
    scanner, wall = {"like": "realsense_d435", "position_m": [0.3, 0], "rate_hz": 10}, box(1.2, -2, 2, 2, known=False)
    external = {"behaviour": "external"}
    sim = Simulation(site(scanner, {"heading_rad": 0}, obstacles=[wall, *CORRIDOR], mission=external, duration_s=12))
    for speed, yaw_rate, ticks in ((0, 2, 66), (0, 0, 12), (1, 0, 60)):  # a full turn first, to look round
        state = [sim.step(commands=[[speed, 0, 0, yaw_rate]]) for _ in range(ticks)][-1]
    assert 1.2 - 0.3 - 0.45 * math.cos(0.76) < state.positions[0, 0] < 1.2 - 0.333  # every beam is too short
    assert [sim.step(commands=[[0, 0, 0, 2]]) for _ in range(20)][-1].headings[0] > 1.0
