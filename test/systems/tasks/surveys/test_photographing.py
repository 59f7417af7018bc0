"""Surveys with a camera: their spacing, their checks, and flights that come home with the pictures."""

import csv

import numpy as np
import pytest
from small_world import small_world

from swarm_consensus import InputError, Simulation
from swarm_consensus.run.experiment import resolve
from swarm_consensus.run.options import Options
from swarm_consensus.systems.tasks.board.validation import TaskValidator
from swarm_consensus.systems.tasks.public import TaskStatus
from swarm_consensus.systems.tasks.surveys.kind import SURVEYS
from swarm_consensus.systems.tasks.system import SYSTEM

CAMERA = {"sensor_mm": [13.2, 8.8], "focal_mm": 8.8, "pixels": [5472, 3648]}
STRIP = {"polygon_m": [[0, 0], [100, 0], [100, 36], [0, 36]], "above_ground_m": 40, "camera": CAMERA, "angle_rad": 0}


def world(survey=STRIP, starts=((0, -40, 40),), speed=8, **changes):
    site = {
        "bounds_m": [[-50, -70], [200, 90]],
        "altitude_m": [2, 70],
        "origin": {"latitude_deg": 52.0, "longitude_deg": 4.0, "altitude_m": 3.0},
        "radio": {"range_m": 500},
        "control": {"rate_hz": 10, "margin_m": 0.5},
        "vehicles": {"mapper": {"kind": "multirotor", "radius_m": 0.36, "speed_m_s": speed}},
        "robots": [{"name": "abc"[i], "vehicle": "mapper", "position_m": list(at)} for i, at in enumerate(starts)],
        "mission": {"behaviour": "tasks"},
        "agreement": {},
        "tasks": [{"name": "field", "survey": survey}],
        "duration_s": 200,
    }
    return small_world(**site | changes)


def ended(sim):
    while not sim.done and not any(row.state in ("done", "failed") for row in sim.tasks()):
        sim.step()
    return sim.tasks()[0]


def test_check_gives_the_spacing_and_the_ground_sample_distance():
    # From 40 m a picture is 60 by 40 m. 35 % and 25 % of that are 21 and 10 m, and 60 m / 5472 is 1.10 cm.
    (line,) = SYSTEM.forecasts(resolve(Options(world())))
    assert "2 lanes with a swath of 21 m, 22 pictures, one every 10 m, ground sample distance 1.10 cm" in line
    assert "1 battery of 20 min" in line


@pytest.mark.parametrize(
    ("changes", "problem"),
    [
        ({"camera": CAMERA | {"interval_s": 2}}, "every 1.25 s; set the survey's speed_m_s to at most 5"),
        ({"above_ground_m": None}, "camera is given, but the height of the pictures is not"),
        ({"camera": None}, "swath_m is missing"),
        ({"overlap": [0.8, 0.7], "swath_m": 9}, "overlap is given, and so is swath_m"),
        ({"axis_m": [[0, 0], [50, 0]], "width_m": 20}, "polygon_m is given, but the survey is a corridor"),
    ],
)
def test_survey_that_cannot_be_photographed_is_refused(changes, problem):
    with pytest.raises(InputError, match=problem):
        resolve(Options(world(STRIP | changes)))


def test_lanes_of_a_bent_corridor_are_as_long_as_its_axis():
    corridor = {"axis_m": [[0, 0], [80, 0], [140, 60]], "width_m": 30, "swath_m": 16, "altitude_m": 20}
    scenario = resolve(Options(world(corridor)))
    validator = TaskValidator(scenario)
    lanes = validator.checks_of(SURVEYS).lanes(validator.parse(scenario.tasks[0]))
    assert lanes.lengths.sum() == pytest.approx(2 * (80 + 60 * 2**0.5), abs=0.1)
    assert lanes.covered_share > 0.99


@pytest.mark.slow
@pytest.mark.parametrize(("speed", "rate"), [(3, 10), (12, 10), (6, 20)])
def test_drone_keeps_its_speed_on_a_straight_leg_and_stops_at_its_goal(speed, rate):
    goal = 26.0 * speed
    mission = {"behaviour": "go_to", "goals_m": {"a": [goal, 0]}}
    preset = {"mapper": {"kind": "multirotor", "like": "copter_450"}}
    site = world(starts=[(0, 0, 5)], speed=speed, mission=mission, control={"rate_hz": rate, "margin_m": 0.5})
    site |= {"bounds_m": [[-50, -70], [400, 90]], "duration_s": 42} | ({"vehicles": preset} if speed == 3 else {})
    del site["tasks"], site["agreement"]
    sim, speeds, farthest = Simulation(site), [], 0.0
    while not sim.done:
        state = sim.step()
        if 0.35 < state.positions[0, 0] / goal < 0.75:  # between the run-up and the braking
            speeds.append(np.linalg.norm(state.velocities[0]))
        farthest = max(farthest, state.positions[0, 0])
        assert state.status[0].strays == 0.0
    assert min(speeds) > 0.9 * speed
    assert farthest == pytest.approx(goal, abs=0.5)


@pytest.mark.slow
@pytest.mark.release
def test_drone_is_on_its_lane_and_under_way_at_each_picture(tmp_path):
    sim = Simulation(world())
    assert ended(sim).state == "done"
    rows = list(csv.DictReader((sim.save(tmp_path / "run").folder / "pictures.csv").read_text().splitlines()))
    assert [int(row["number"]) for row in rows] == list(range(22))
    assert [float(row["y"]) for row in rows] == pytest.approx([9] * 11 + [27] * 11, abs=2.1)  # a tenth of the swath
    times = np.array([float(row["time_s"]) for row in rows])
    assert max(times[1] - times[0], times[12] - times[11]) < 2.2  # 10 m from rest take over 3 s


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.parametrize("autopilot", ["ardupilot", "px4"])
def test_picture_that_the_autopilot_does_not_confirm_is_taken_again(autopilot):
    sortie = {"autopilot": autopilot, "faults": [{"robot": "a", "kind": "camera", "at_s": 44, "until_s": 45.5}]}
    vehicles = {"mapper": {"kind": "multirotor", "radius_m": 0.36, "speed_m_s": 8, "silence_s": 0.6, "lag_s": 0.6}}
    sim = Simulation(world(sortie=sortie, vehicles=vehicles))
    assert (ended(sim).state, sim.tasks()[0].reason) == ("done", "")
    verdict = sim.verdict()
    assert sim.state.status[0].reports[-1].triggers > verdict.metrics["pictures"] >= 22
    assert verdict.metrics["photographed_share"] > 0.99


@pytest.mark.slow
@pytest.mark.release
def test_last_drone_in_the_air_finishes_its_lanes_and_lands_at_home_while_the_others_are_switched_off():
    starts, faults = [(0, -40, 10), (30, -40, 10), (60, -40, 10)], [{"robot": name, "crash_s": 48} for name in "bc"]
    low = [{"robot": name, "kind": "low_battery", "at_s": 18} for name in "bc"]
    low.append({"robot": "a", "kind": "low_battery", "at_s": 58, "charge": 0.25})
    survey = {"polygon_m": [[0, 0], [150, 0], [150, 60], [0, 60]], "altitude_m": 10, "swath_m": 20, "trigger_m": 10}
    sim = Simulation(world(survey, starts, sortie={"faults": low}, faults=faults, duration_s=130))
    working = 0
    while not sim.done and not (sim.state.time > 58 and sim.state.positions[0, 2] < 0.3):
        state = sim.step()
        working += 55 < state.time < 58 and np.linalg.norm(state.velocities[0]) > 1.0
    assert working > 20
    assert sim.state.positions[0] == pytest.approx((0, -40, 0.15), abs=0.5)


@pytest.mark.slow
def test_space_around_a_lost_drone_is_photographed_from_its_edge():
    survey = STRIP | {"polygon_m": [[0, 0], [130, 0], [130, 72], [0, 72]]}
    starts, faults = [(-20, -20, 40), (65, 38, 40), (-40, 20, 20)], [{"robot": "b", "crash_s": 1}]
    tasks = [{"name": "field", "survey": survey, "robots": ["a"]}]
    sim = Simulation(world(survey, starts, faults=faults, tasks=tasks, duration_s=260))
    pictures = set()
    while not sim.done and not any(row.reason for row in sim.tasks() if row.state in ("done", "failed")):
        pictures.update(sim.step().status[0].reports[-1].pictures)
    assert "is blocked" in sim.tasks()[0].reason
    assert min(np.hypot(each.x - 65, each.y - 38) for each in pictures) > 8 * (1.0 + 0.3) + 3.6  # travel, S
    assert min(np.diff(sorted(each.time_s for each in pictures))) >= 1.0  # the camera's interval_s
    assert sim.verdict().metrics["surveys"][0]["overlap_share"] > 0.99


@pytest.mark.slow
def test_drone_with_a_low_battery_flies_home_around_a_lost_one():
    starts, goals = [(0, 0, 10), (70, 30, 10), (0, 30, 10)], {"a": [108, -16], "b": [70, 0], "c": [0, 30]}
    sortie = {"boot_s": 0, "faults": [{"robot": "a", "kind": "low_battery", "at_s": 48, "charge": 0.25}]}
    site = world(starts=starts, sortie=sortie, faults=[{"robot": "b", "crash_s": 36}], duration_s=120)
    site["bounds_m"] = [[-50, -26], [200, 90]]  # the fence closes the shorter way
    site["vehicles"]["mapper"]["localisation_m"] = [2.5, 1.5]
    del site["tasks"], site["agreement"]
    sim = Simulation(site | {"mission": {"behaviour": "go_to", "goals_m": goals}})
    while not sim.done and not (sim.state.time > 48 and sim.state.positions[0, 2] < 0.3):
        sim.step()
    assert sim.state.positions[0] == pytest.approx((0, 0, 0.15), abs=1.0)


@pytest.mark.slow
@pytest.mark.parametrize("end", [[141, 51], pytest.param([110, -70], marks=pytest.mark.release)])
def test_drone_follows_a_corridor_through_its_bend_without_turning_back(end):
    road = {"axis_m": [[0, 0], [80, 0], end], "width_m": 40, "above_ground_m": 40, "camera": CAMERA}
    copter = {"kind": "multirotor", "radius_m": 0.4, "speed_m_s": 8, "localisation_m": [2.5, 1.3]}
    changes = {"bounds_m": [[-70, -130], [220, 110]], "vehicles": {"mapper": copter}, "sortie": {"boot_s": 0}}
    with Simulation(world(road | {"overlap": [0.75, 0.4]}, [(-40, 0, 40)], **changes)) as sim:
        assert ended(sim).state == "done"
        steps = np.diff(np.asarray(sim.series()["picture_rows"]).reshape(-1, 8), axis=0)
    assert steps[np.cos(steps[:, 7]) > 0.0, 3].max() < 6.0  # s between two pictures, except at the road's end


def test_pictures_that_overlap_by_half_need_no_further_lanes_for_position_errors():
    field = STRIP | {"polygon_m": [[0, -20], [100, -20], [100, 84], [0, 84]]}  # five swaths of 21 m, less 1 m
    vehicles = {"mapper": {"kind": "multirotor", "radius_m": 0.36, "speed_m_s": 8, "localisation_m": [2.5, 1.3]}}
    for overlap, lanes in (([0.75, 0.65], "5 lanes"), ([0.75, 0.42], "4 lanes")):  # the second has swaths of 34.8 m
        (line,) = SYSTEM.forecasts(resolve(Options(world(field | {"overlap": overlap}, vehicles=vehicles))))
        assert lanes in line


@pytest.mark.slow
@pytest.mark.parametrize(("accuracy", "is_used"), [(0.02, True), (1.5, False)])
def test_picture_has_the_height_of_a_receiver_that_beats_the_barometer(accuracy, is_used):
    vehicles = {"mapper": {"kind": "multirotor", "radius_m": 0.36, "speed_m_s": 8, "localisation_m": [2.5, 3.0]}}
    sortie = {"gnss_accuracy_m": accuracy, "barometer_drift_m": 2.5, "wander_s": 30}
    sim, errors, seen = Simulation(world(vehicles=vehicles, sortie=sortie)), [], set()
    while len(errors) < 10:
        state = sim.step()
        pictures = set(state.status[0].report_of(TaskStatus).pictures)
        errors += [abs(each.z - state.positions[0, 2]) for each in pictures - seen]
        seen |= pictures
    assert (max(errors) < 0.3) == is_used


@pytest.mark.slow
def test_drone_descends_on_its_way_home_but_stays_above_its_climb():
    sim = Simulation(world(starts=((0, -60, 5),), sortie={}))
    ended(sim)
    while (distance := np.hypot(*(sim.state.positions[0, :2] - (0, -60)))) > 2.0:
        assert sim.state.positions[0, 2] > min(5.0 + distance * 2.3 / 8.0, 40.0) - 3.0  # the body trails its setpoint
        sim.step()
    assert sim.state.positions[0, 2] < 30.0
