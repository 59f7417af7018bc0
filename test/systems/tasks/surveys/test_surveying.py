"""Robots follow lanes, get past each other and past obstructions, and report when they cannot."""

import math

import numpy as np
import pytest
from experiments.task_runs import boards
from small_world import small_world

from swarm_consensus import Simulation
from swarm_consensus.systems.tasks.surveys.flight.surveying import LaneFollower

pytestmark = pytest.mark.slow
VEHICLES = {
    "copter": {"kind": "multirotor", "like": "copter_450", "tracking_m": 0.8},
    "wide": {"kind": "rover", "like": "outdoor_rover"},
    "jackal": {"kind": "rover", "like": "jackal", "tracking_m": 0.25},
}
VEHICLES["scout"] = VEHICLES["jackal"] | {"scanner": {"range_m": 4, "beams": 180, "thinnest_m": 0.2, "rate_hz": 5}}


def box(west, south, east, north):
    return [[west, south], [east, south], [east, north], [west, north]]


def simulation(vehicle, starts, area, kind="survey", robots=(), **changes):
    fleet = [{"name": f"bot_{index}", "vehicle": vehicle, "position_m": at} for index, at in enumerate(starts)]
    site = {
        "bounds_m": [[-4, -8], [44, 20]],
        "altitude_m": [1, 15],
        "radio": {"range_m": 80, "loss": 0.1},
        "control": {"rate_hz": 10, "margin_m": 0.2},
        "vehicles": {vehicle: VEHICLES[vehicle]},
        "robots": fleet,
        "mission": {"behaviour": "tasks"},
        "agreement": {},
        "tasks": [{"name": "field", kind: area, "robots": list(robots)}],
        "duration_s": 100,
    }
    return Simulation(small_world(**site | changes))


def finished(sim, ending="done"):
    while not sim.done and not boards(sim)[0].outcomes:
        sim.step()
    assert [each.ending for each in boards(sim)[0].outcomes] == [ending]
    return sim.verdict().metrics


@pytest.fixture
def followers(monkeypatch):
    """Record the follower and its triggers after each update."""
    seen, update = [], LaneFollower.update

    def recorded(follower, *arguments):
        update(follower, *arguments)
        seen.append((follower, follower._pass._shutter.triggers))

    monkeypatch.setattr(LaneFollower, "update", recorded)
    return seen


def test_drone_holds_the_altitude_faces_along_the_lanes_and_triggers_by_distance(followers):
    area = {"polygon_m": box(0, 0, 22, 9), "swath_m": 5, "altitude_m": 8, "trigger_m": 4, "angle_rad": 0}
    metrics = finished(simulation("copter", [[0, -3, 3]], area))
    assert metrics["covered_share"] > 0.99
    triggers = [each for _, some in followers for each in some]
    assert [each.number for each in triggers] == list(range(14))
    along = [*range(0, 22, 4), 22]  # half a trigger distance remains, so each lane also ends with a picture
    expected = [(x, 2.25, 8) for x in along] + [(22 - x, 6.75, 8) for x in along]
    # a drone joins a lane within an eighth of the swath
    assert np.array([(each.x, each.y, each.z) for each in triggers]) == pytest.approx(np.array(expected), abs=0.7)
    assert [math.cos(each.heading) for each in triggers] == pytest.approx([1] * 7 + [-1] * 7, abs=0.03)


@pytest.mark.release
def test_robot_that_may_not_go_on_finishes_its_lane_and_waits(monkeypatch):
    update = LaneFollower.update
    monkeypatch.setattr(
        LaneFollower, "update", lambda it, context, end, _: update(it, context, end, it.progress < 9000)
    )
    sim = simulation("copter", [[0, -3, 3]], {"polygon_m": box(0, 0, 22, 9), "swath_m": 5}, duration_s=30)
    assert sim.run().metrics["covered_share"] == pytest.approx(4.75 / 9, abs=0.03)
    x, y, _ = sim.state.positions[0]
    assert y == pytest.approx(2.25, abs=0.2)  # still on the first lane
    # A lane is finished an eighth of the swath before its end. From 3 m/s, the drone then brakes at 2.9 m/s^2.
    assert 22 - 5 / 8 < x < 22 + 3**2 / (2 * 2.9)


@pytest.mark.release
def test_rovers_too_wide_to_pass_on_their_lanes_make_way_and_resume_where_they_left():
    metrics = finished(simulation("wide", [[0, -2], [6, -2]], {"polygon_m": box(0, 0, 12, 4), "swath_m": 1.4}))
    assert metrics["covered_share"] > 0.985  # a gap of 1 m in the 36 m of lanes would be 2.8 %


@pytest.mark.release
def test_failed_robot_on_a_lane_is_passed_without_waiting(followers):
    area, faults = {"polygon_m": box(0, 0, 30, 4), "swath_m": 5, "trigger_m": 1}, [{"robot": "bot_1", "crash_s": 1}]
    sim = simulation("jackal", [[0, -2], [15, 2], [0, 9]], area, robots=["bot_0"], faults=faults)
    finished(sim, "failed")  # over a tenth of this one lane has no pictures
    assert boards(sim)[0].outcomes[0].why.startswith("a gap from [1")
    assert sim.state.time < 60  # 34 m and a detour of 4 m at 1 m/s, after the failure is noticed
    missed = set(range(31)) - {each.number for _, some in followers for each in some}
    # the shield keeps 3 m from the failed robot at x = 15, and the lane is left and joined 1 m further out
    assert set(range(13, 18)) <= missed <= set(range(11, 20))


@pytest.mark.release
def test_unknown_obstacle_on_a_lane_is_passed():
    obstacles = [{"polygon_m": box(4, 1.1, 5, 1.9), "known": False}]
    sim = simulation("scout", [[0, 0]], {"polygon_m": box(0, 0, 10, 3), "swath_m": 3.2}, obstacles=obstacles)
    metrics = finished(sim, "failed")  # the detour is over a tenth of this short lane
    assert metrics["covered_share"] > 0.93


@pytest.mark.release
def test_wall_across_the_site_is_reported_and_the_lane_beyond_it_stays_open(followers):
    obstacles, area = [{"polygon_m": box(4, -2, 5, 5), "known": False}], {"polygon_m": box(0, 0, 30, 3), "swath_m": 3.2}
    sim = simulation("scout", [[0, 0]], area, obstacles=obstacles, bounds_m=[[-2, -2], [32, 5]])
    while not sim.done and not (followers and followers[-1][0].blocked):
        sim.step()
    assert followers[-1][0].blocked.startswith("no progress on lane 1 for 30 s")
    assert followers[-1][0].progress < 60_000 * 4 / 30


@pytest.mark.release
def test_all_robots_agree_on_the_finder_and_the_place():
    area = {"polygon_m": box(0, 0, 40, 16), "swath_m": 6, "target_m": [20, 14]}
    sim = simulation("copter", [[0, -4, 3], [20, -4, 3], [40, -4, 3]], area, "search")
    while not sim.done and not all(board.outcomes for board in boards(sim)):
        sim.step()
    ((finder, place),) = {(board.outcomes[0].robot, board.outcomes[0].place) for board in boards(sim)}
    assert place == (2000, 1400)
    nearest = np.linalg.norm(sim.state.positions[:, :2] - [20, 14], axis=1).argmin()
    assert finder == sim.state.names[nearest]
