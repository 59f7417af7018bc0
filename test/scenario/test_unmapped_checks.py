"""World files with scanners, unknown obstacles and pedestrians: refusals, notes, and scaling."""

from __future__ import annotations

import re
from typing import Any

import numpy as np
import pytest
from open_site import box, parsed, site

from swarm_consensus import Simulation
from swarm_consensus.errors import InputError
from swarm_consensus.evaluation.weaker import weaker
from swarm_consensus.scenario.checks.progress import progress_warnings
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.models import model_of
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.loading import dump, parse
from swarm_consensus.scenario.reading.refit import with_vehicle
from swarm_consensus.simulation.radio import channel_model

PALLET = box(2, -1, 3, 1, known=False)
PATH = [[1, 1], [2, 2]]
BLOCK = {"range_m": 30, "walls": "block"}
PAIR = [{"name": name, "vehicle": "mine", "position_m": [0, y]} for name, y in (("a", 0), ("b", 3))]


def outage(**given: Any) -> dict[str, Any]:
    return {"sensors": {"scan_outages": [{"from_s": 1, "until_s": 2} | given]}}


def refusal(world: dict[str, Any]) -> str:
    with pytest.raises(InputError) as caught:
        parsed(world)
    (problem,) = caught.value.problems
    return problem


@pytest.mark.parametrize(
    ("world", "words"),
    [
        (site(True), "vehicles.mine.scanner is true, must be a mapping"),
        (site([]), "scanner lists 0 scanners, must list 1 to 8"),
        (site([{}, {"beam": 360}]), "scanner[1].beam is not a known key; did you mean 'beams'?"),
        (site({"field_of_view_rad": 270}), "must be at most 6.29; if you meant degrees, write 4.7124"),
        (site([{}, {"heading_rad": 180}]), "scanner[1].heading_rad is 180, must be between"),
        (site({"mask_rad": [1]}), "mask_rad[0] is 1, must be a list"),
        (site({"mask_rad": [[1, 2, 3]]}), "mask_rad[0] has 3 values, must have 2"),
        (site({"mask_rad": [[0, 90]]}), "mask_rad[0][1] is 90, must be between"),
        (site({"mask_rad": [[-3.1416, 3.1416]]}), "must span more than 0 and less than a full turn"),
        (site({"mask_rad": [[2, -2], [-2.1, 2.1]]}), "mask_rad leaves 0 beams"),
        (site({"position_m": [0.3, 0.2]}), "0.361 m from the body's centre, must be within radius_m"),
        (site({"min_range_m": 2, "range_m": 1.5}), "min_range_m is 2, must be below range_m"),
        (site({"timeout_s": 0.1}), "timeout_s is 0.1, must be above 1 / rate_hz"),
        (site({"cloud_heights_m": [1, 0]}), "the first must be below the second"),
        (site(people={}), "people is given, but no robot has a scanner"),
        (site(None, outage()), "scan_outages[0] is given, but a mine has no scanner"),
        (site({}, outage(scanner=1)), "scan_outages[0].scanner is 1, must be below 1"),
        (site({}, outage(until_s=1)), "scan_outages[0].until_s is 1, must be after from_s"),
        (site(obstacles=[box(2, -1, 3, 1, until_s=2)]), "obstacles[0].until_s is given, but the robots' map"),
        (site(obstacles=[PALLET | {"from_s": 2, "until_s": 1}]), "obstacles[0].until_s is 1, must be after"),
        (site(obstacles=[PALLET | {"keep_out": True}]), "no scanner can sense a keep_out zone"),
        (site({}, obstacles=[box(0.4, -1, 1, 1, known=False)]), "'a' is 0.40 m from obstacles[0]"),
        (site(obstacles=[PALLET], radio=BLOCK, robots=PAIR), "'a' has no scanner"),
        (site(pedestrians=[{"path_m": []}]), "pedestrians[0].path_m is empty"),
        (site(pedestrians=[{"path_m": [[1, 2, 3]]}]), "path_m[0] has 3 numbers, must be [x, y]"),
        (site(pedestrians=[{"path_m": PATH, "speed_m_s": 0}]), "speed_m_s is 0, must be at least 0.01"),
        (site(pedestrians=[{"path_m": PATH, "times_s": [1]}]), "must have one for each of the 2 points"),
        (site(pedestrians=[{"path_m": PATH, "times_s": [1, 1]}]), "times_s[1] is 1, must be after"),
        (site(pedestrians=[{"path_m": PATH, "times_s": [1, 2], "repeat": True}]), "repeat is given, but times_s"),
        (site(expect={"pedestrian_contacts": 1}), "there are no pedestrians"),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_bad_input_gets_one_sentence(world: dict[str, Any], words: str) -> None:
    assert words in refusal(world)


@pytest.mark.parametrize(("key", "value"), [("beams", 36), ("range_m", 0.6)])
def test_a_scanner_with_which_the_vehicle_cannot_move_is_refused_with_a_repair(key: str, value: float) -> None:
    found = re.search(rf"{key} is {value}, must be at least ([\d.]+):.*cannot move", refusal(site({key: value})))
    assert found
    parsed(site({key: type(value)(found[1])}))


@pytest.mark.parametrize(
    ("world", "words"),
    [
        (site(obstacles=[PALLET], pedestrians=[{"path_m": PATH}]), "do not avoid unknown obstacles or people"),
        (site({}, pedestrians=[{"path_m": PATH}]), "no section people"),
        (site({}, pedestrians=[{"path_m": PATH, "times_s": [0, 0.5]}], people={}), "faster, up to 2.83 m/s"),
        (site({"rate_hz": 40}), "the simulator takes one scan per tick"),
        (site({"delay_s": 0.5}), "the newest scan is up to 0.55 s old"),
        (site({"noise_std_m": 0.02}, robots=PAIR), "error_m is 0.05, but noise_std_m"),
        (site({}, {"sensors": {"heading_std_rad": 0.02}}), "misplace a return by up to 0.08 m"),
        (site({"min_range_m": 0.6}), "min_range_m is above 0.55"),
        (site({}, obstacles=[PALLET | {"height_m": 0.1}]), "lower than the scan plane of a mine, at 0.125 m"),
        (site({}, obstacles=[PALLET, box(1, 1, 1.05, 3, known=False)]), "obstacles[1] is unknown and thinner"),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_a_broken_assumption_gets_one_note(world: dict[str, Any], words: str) -> None:
    (note,) = weaker(parsed(world))
    assert words in note


@pytest.mark.parametrize("like", ["rover", "turtlebot", "jackal", "outdoor_rover", "multirotor", "crazyflie"])
def test_the_default_noise_fits_the_default_error_bound(like: str) -> None:
    flies = like in ("multirotor", "crazyflie")
    vehicles = {"mine": {"kind": "multirotor" if flies else "rover", "like": like, "scanner": {}}}
    world = site(None, {"position_m": [0, 0, float(flies)]}, vehicles=vehicles, obstacles=[PALLET])
    notes = weaker(parsed(world | {"pedestrians": [{"path_m": PATH}], "people": {}}))
    assert [note for note in notes if not note.startswith("an autopilot does not slow down")] == []


def test_robots_are_not_told_of_unknown_obstacles_and_only_lasting_ones_block_the_radio() -> None:
    obstacles = [box(-5, 0, -4, 1), PALLET, box(-1, 1, 1, 2, known=False, until_s=2)]
    scenario = parsed(site({}, obstacles=obstacles, radio=BLOCK, robots=PAIR))
    robots = place(scenario, np.random.default_rng(0))
    config = agent_configs(scenario, robots)[0]
    assert [wall.polygon[0, 0] for wall in (*config.obstacles, *config.blocking)] == [-5, -5]
    assert [corners[0, 0] for corners, _ in channel_model(scenario, robots).walls] == [-5, 2]


def test_an_unknown_obstacle_may_cover_a_goal_and_a_later_one_the_start() -> None:
    covered = box(5, -1, 7, 1, known=False)
    (warning,) = progress_warnings(parsed(site({}, obstacles=[covered])), "w")
    assert "0.00 m from obstacles[0]" in warning
    passing = [covered | {"until_s": 2}, box(-1, -1, 1, 1, known=False, from_s=3)]
    assert progress_warnings(parsed(site({}, obstacles=passing)), "w") == []


def test_a_pedestrians_path_may_be_in_degrees() -> None:
    origin = {"latitude_deg": 52.0, "longitude_deg": 4.0}
    scenario = parsed(site([{"mask_rad": [[1, 2]]}], origin=origin, pedestrians=[{"path_m": [[1, 1], dict(origin)]}]))
    assert scenario.pedestrians[0].path_m == [[1, 1], [0, 0]]
    assert parse(dump(scenario), "w") == scenario


def test_another_vehicle_keeps_the_scanner_and_people_keep_their_size_and_speed() -> None:
    walkers = [{"path_m": PATH, "times_s": [1, 2]}]
    world = site({"position_m": [0.333, 0]}, pedestrians=walkers, people={}, obstacles=[PALLET | {"from_s": 1}])
    refit = with_vehicle(parsed(world), "outdoor_rover")
    scenario, size = parse(dump(refit.scenario), "w"), refit.size
    model, (walker,) = model_of(scenario, scenario.robots[0].vehicle), scenario.pedestrians
    assert (model.radius, model.scanners[0].position) == (0.63, (0.63, 0.0))
    assert size > 1
    assert (walker.radius_m, walker.path_m[1], np.diff(walker.times_s)) == (0.2, [2 * size] * 2, [size])
    assert walker.times_s[0] == scenario.obstacles[0].from_s == refit.pace


def hall(scanner: dict[str, Any], *more: dict[str, Any]) -> dict[str, Any]:
    """A wall along the west side is the only thing to see, and the east side is 9 m from it."""
    return site(scanner, bounds_m=[[-2, -2], [8, 2]], obstacles=[box(-2, -2, -1, 2), *more], duration_s=8)


@pytest.mark.parametrize(
    ("world", "warns"),
    [
        (hall({"like": "lds_01"}), True),  # 3.5 m
        (hall({"range_m": 3.5, "no_return": "zero"}), True),
        (hall({"like": "rplidar_a1"}), False),  # 12 m
        (hall({"range_m": 3.5}), False),  # +inf shows that it is alive
        (hall({"like": "lds_01"}, box(2.4, -2, 8, 2, keep_out=True)) | {"mission": {"behaviour": "wait"}}, False),
    ],
)
def test_open_space_that_a_scanner_cannot_tell_from_being_covered_is_a_warning(world, warns) -> None:
    assert ("covered scanner" in " ".join(progress_warnings(parsed(world), "w"))) == warns


@pytest.mark.parametrize(("height", "warns"), [(0.2, True), (3.0, False)])
def test_a_drone_needs_an_obstacle_in_range_that_reaches_its_altitudes(height: float, warns: bool) -> None:
    world = hall({}) | {"obstacles": [box(-2, -2, -1, 2, height_m=height)], "altitude_m": [0.6, 3]}
    world["vehicles"] = {"mine": {"kind": "multirotor", "scanner": {"range_m": 12, "no_return": "never"}}}
    world["robots"] = [{"name": "a", "vehicle": "mine", "position_m": [0, 0, 1.5]}]
    assert ("covered scanner" in " ".join(progress_warnings(parsed(world), "w"))) == warns


@pytest.mark.slow
def test_a_failed_verdict_says_why_a_robot_has_stopped_in_open_space() -> None:
    verdict = Simulation(hall({"like": "lds_01"}) | {"expect": {"arrived_within_m": 0.5}}).run()
    assert re.search(r"stopped at the end: a \(.*has something within its range", str(verdict))


def test_people_must_keep_away_from_where_an_autopilot_takes_off_and_lands() -> None:
    def notes(like: str) -> list[str]:
        drone = {"kind": "multirotor", "like": like, "scanner": {}}
        world = site({}, people={}, vehicles={"mine": drone}, robots=[PAIR[0] | {"position_m": [0, 0, 1.5]}])
        return [note for note in weaker(parsed(world)) if "take off and land" in note]

    assert notes("crazyflie")
    assert not notes("multirotor")
