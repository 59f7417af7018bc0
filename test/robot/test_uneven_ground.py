"""Drones take off, cruise, survey, return and land on uneven ground."""

from __future__ import annotations

import numpy as np
import pytest
from hills import COPTER, hilly_world

from swarm_consensus import InputError, Simulation

pytestmark = pytest.mark.slow
LEAST = 2.0  # m, of `hilly_world`
HOME = {"contacts": 0, "inside_fence": True, "landed": True, "home_within_m": 1.0}
QUICK = {"boot_s": 0}


def slope(x, _):
    return 0.2 * x


def ridge(x, _):
    return max(12.0 - 0.6 * abs(x - 20.0), 0.0) - 3.0


def flown(world, until):
    """Return the states until a condition holds, and the verdict."""
    with Simulation(world) as sim:
        states = [sim.step()]
        while not (sim.done or until(states[-1])):
            states.append(sim.step())
        assert until(states[-1])
        return states, sim.verdict()


def are_landed(state):
    return state.time > 30 and all(status.state.value in ("landed", "preflight") for status in state.status)


def dash(height, direction, down):
    """Return the states of a drone that wants to fly along x at 12 m/s and to sink, and its least height, m."""
    start, vehicles = -100 * direction, {"copter": COPTER | {"speed_m_s": 12, "tracking_m": 2.0}}
    world = hilly_world(height, [[-200, -30], [200, 30]], [start, 0, height(start, 0) + 7], vehicles=vehicles)
    with Simulation(world | {"mission": {"behaviour": "wait"}}) as sim:
        states = [sim.step({"drone_1": [12.0 * direction, 0.0, -down]}) for _ in range(170)]
        return states, sim.verdict().metrics["above_ground_min_m"]


@pytest.mark.release
@pytest.mark.parametrize("direction", [1, -1])
def test_drone_crosses_a_slope_as_fast_as_level_ground_although_its_behaviour_knows_no_ground(direction):
    (states, least), (level, _) = dash(slope, direction, 2.0), dash(lambda *_: 0.0, direction, 0.0)
    assert least >= LEAST
    for state, other in zip(states[90:], level[90:], strict=True):
        assert np.linalg.norm(state.velocities[0]) > 0.9 * np.linalg.norm(other.velocities[0])
    assert not any("floor" in state.status[0].active for state in states[10:])


@pytest.mark.release
def test_two_drones_survey_a_slope_from_pads_at_different_heights():
    area = {"polygon_m": [[0, 0], [30, 0], [30, 16], [0, 16]], "swath_m": 10, "above_ground_m": 10, "angle_rad": 0}
    work = {"mission": {"behaviour": "tasks"}, "agreement": {}, "tasks": [{"name": "field", "survey": area}]}
    world = hilly_world(slope, [[-40, -30], [60, 40]], [-12, 0, 4], [25, 22, 11], sortie=QUICK, expect=HOME, **work)
    world["tasks"][0]["survey"]["speed_m_s"] = 4
    states, verdict = flown(world, are_landed)
    assert not verdict.has_failure, str(verdict)
    assert verdict.metrics["covered_share"] > 0.99  # which counts only flight within 10 % of the height
    assert verdict.metrics["above_ground_min_m"] >= LEAST
    assert states[-1].positions[:, 2] == pytest.approx([-2.4 + 0.15, 5.0 + 0.15], abs=0.1)


@pytest.mark.release
@pytest.mark.parametrize(
    ("autopilot", "faults"),
    [("ardupilot", []), pytest.param("px4", [{"kind": "driver_restart", "at_s": 20}], marks=pytest.mark.release)],
)
def test_drone_returns_over_a_ridge(autopilot, faults):
    faults = [each | {"robot": "drone_1"} for each in (*faults, {"kind": "low_battery", "at_s": 42, "charge": 0.22})]
    changes = {"sortie": QUICK | {"autopilot": autopilot, "faults": faults}, "expect": HOME}
    changes["vehicles"] = {"copter": COPTER | ({"lag_s": 0.6, "silence_s": 0.6} if autopilot == "px4" else {})}
    mission = {"behaviour": "go_to", "goal_m": [48, 0]}
    world = hilly_world(ridge, [[-30, -20], [70, 20]], [-8, 0, 2], mission=mission, **changes)
    states, verdict = flown(world, are_landed)
    turn = next(state for state in states if state.status[0].state.value == "returning")
    assert turn.positions[0, 0] > 40
    assert turn.positions[0, 2] < ridge(20, 0)
    assert not verdict.has_failure, str(verdict)
    assert verdict.metrics["above_ground_min_m"] >= LEAST
    assert not verdict.breaches or autopilot == "px4"  # a driver restart at speed breaks A1 on level ground too


@pytest.mark.release
def test_drone_that_is_cut_off_lands_on_the_slope_below_it():
    starts, mission = ([0, -8, 6], [0, 8, 6]), {"behaviour": "go_to", "goals_m": {"drone_1": [-30, -8, 0]}}
    mission["goals_m"]["drone_2"] = [25, 8, 11]
    world = hilly_world(slope, [[-50, -20], [50, 20]], *starts, mission=mission, sortie=QUICK)
    world["faults"] = [{"robot": name, "deaf_s": 26} for name in ("drone_1", "drone_2")]  # the first breaks the tie
    world["control"] |= {"lost_after_s": 3, "land_after_s": 5}
    states, verdict = flown(world, lambda state: state.status[1].state.value == "landed")
    assert not verdict.has_failure, str(verdict)
    assert not any("take-off altitude" in event.what for event in verdict.events)
    x, _, z = states[-1].positions[1]
    assert x > 20
    assert z == pytest.approx(0.2 * x + 0.15, abs=0.01)


def test_drone_that_starts_above_its_ceiling_descends_and_follows_it_down_a_slope():
    mission = {"behaviour": "go_to", "goal_m": [-30, 0, 28]}
    world = hilly_world(slope, [[-50, -20], [50, 20]], [30, 0, 47], mission=mission)
    states, verdict = flown(world, lambda state: state.positions[0, 0] < -28)
    assert not verdict.has_failure, str(verdict)
    assert verdict.metrics["above_ground_max_m"] == pytest.approx(41, abs=0.1)
    assert min(state.velocities[0, 2] for state in states[30:]) > -1.5  # the autopilots' default limit


@pytest.mark.release
@pytest.mark.parametrize("autopilot", ["px4", "ardupilot"])
def test_drone_slows_down_to_keep_lanes_that_are_as_high_as_check_allows(autopilot):
    area = {"polygon_m": [[0, 0], [90, 0], [90, 36], [0, 36]], "swath_m": 20, "trigger_m": 10, "above_ground_m": 50}
    work = {"mission": {"behaviour": "tasks"}, "agreement": {}, "tasks": [{"name": "field", "survey": area}]}
    copter = {"kind": "multirotor", "radius_m": 0.36, "speed_m_s": 12, "lag_s": 0.6, "silence_s": 0.6}
    work |= {"vehicles": {"copter": copter}, "sortie": QUICK | {"autopilot": autopilot}, "duration_s": 300}
    world = hilly_world(slope, [[-70, -40], [160, 70]], [-40, 9, 17], expect=HOME | {"tasks_done": 1}, **work)
    with pytest.raises(InputError, match="must be at most") as refusal:
        Simulation(world)
    height = area["above_ground_m"] = float(str(refusal.value).partition("must be at most ")[2].split()[0])
    states, verdict = flown(world, are_landed)
    assert height > 30.0
    assert not verdict.has_failure, str(verdict)
    pictures = {picture for state in states for picture in state.status[0].reports[-1].pictures}
    assert [each.z - slope(each.x, each.y) for each in pictures] == pytest.approx([height] * 20, rel=0.1)


@pytest.mark.release
def test_drone_flies_home_from_a_hill_below_its_ceiling():
    area = {"polygon_m": [[170, -5], [200, -5], [200, 5], [170, 5]], "swath_m": 12, "above_ground_m": 28}
    work = {"mission": {"behaviour": "tasks"}, "agreement": {}, "tasks": [{"name": "top", "survey": area}]}
    world = hilly_world(slope, [[-30, -30], [240, 30]], [0, 0, 60], sortie=QUICK, expect=HOME, duration_s=250, **work)
    _, verdict = flown(world, are_landed)
    assert not verdict.has_failure, str(verdict)
    assert not verdict.breaches
    assert verdict.metrics["above_ground_max_m"] < 40.0


@pytest.mark.release
@pytest.mark.parametrize("height", [10, 26])
def test_survey_passes_over_a_hedge_on_a_slope_or_leaves_it_out_and_no_drone_lands_on_it(height):
    hedge = {"polygon_m": [[38, -5], [42, -5], [42, 10], [38, 10]], "height_m": 14}
    area = {"polygon_m": [[0, 0], [80, 0], [80, 20], [0, 20]], "swath_m": 12, "above_ground_m": height, "angle_rad": 0}
    work = {"mission": {"behaviour": "tasks"}, "agreement": {}, "tasks": [{"name": "field", "survey": area}]}
    work |= {"obstacles": [hedge], "sortie": QUICK, "expect": HOME | {"tasks_done": 1}, "duration_s": 250}
    states, verdict = flown(hilly_world(slope, [[-40, -30], [110, 50]], [-15, 0, 5], **work), are_landed)
    assert not verdict.has_failure, str(verdict)
    over = [z for x, y, z in (state.positions[0] for state in states) if 38 < x < 42 and -5 < y < 10]
    assert all(z > slope(42, 0) + 14 for z in over)
    assert over or height == 10


def test_corner_of_a_path_is_below_the_ceiling_although_the_goal_on_a_hill_is_higher():
    mast = {"polygon_m": [[18, -4], [22, -4], [22, 4], [18, 4]], "height_m": 100}
    with Simulation(hilly_world(slope, [[-30, -30], [180, 30]], [0, 0, 30], obstacles=[mast])) as sim:
        start = sim.step().positions[0]
        x, y, z = sim._loop.agents[0].parts.planner.ahead(start, np.array((150.0, 0.0, slope(150, 0) + 35)))
    assert x < 25
    assert z < slope(x, y) + 40


def test_corner_of_a_descending_path_is_on_an_even_descent():
    mast = {"polygon_m": [[18, -4], [22, -4], [22, 4], [18, 4]], "height_m": 100}
    with Simulation(hilly_world(lambda *_: 0.0, [[-30, -30], [180, 30]], [0, 0, 35], obstacles=[mast])) as sim:
        start = sim.step().positions[0]
        x, _, z = sim._loop.agents[0].parts.planner.ahead(start, np.array((150.0, 0.0, 5.0)))
    assert x < 25
    assert z == pytest.approx(35 - 30 * x / 150, abs=0.5)


def test_ground_hit_is_a_contact():
    world = hilly_world(slope, [[-40, -20], [40, 20]], [20, 0, 9], mission={"behaviour": "wait"}, duration_s=8)
    world["gusts"] = [{"from_s": 1, "until_s": 8, "push_m_s2": [0, 0, -30]}]
    with Simulation(world) as sim:
        verdict = sim.run()
    assert not verdict
    assert any("ground" in event.what for event in verdict.events)
    assert verdict.metrics["above_ground_min_m"] == pytest.approx(0.15)


@pytest.mark.release
@pytest.mark.parametrize("autopilot", ["px4", "ardupilot"])
def test_pictures_keep_their_height_up_and_down_a_slope_that_exceeds_the_autopilots_rate_of_descent(autopilot):
    area = {"polygon_m": [[0, 0], [160, 0], [160, 36], [0, 36]], "swath_m": 20, "trigger_m": 10, "above_ground_m": 25}
    work = {"mission": {"behaviour": "tasks"}, "agreement": {}, "tasks": [{"name": "field", "survey": area}]}
    copter = {"kind": "multirotor", "radius_m": 0.36, "speed_m_s": 12, "lag_s": 0.6, "silence_s": 0.6}
    work |= {"vehicles": {"copter": copter}, "sortie": QUICK | {"autopilot": autopilot}, "duration_s": 200}
    states, _ = flown(hilly_world(slope, [[-70, -40], [230, 70]], [-40, 9, 17], expect=HOME, **work), are_landed)
    pictures = {picture for state in states for picture in state.status[0].reports[-1].pictures}
    assert sorted(each.number for each in pictures) == list(range(34))
    assert [each.z - slope(each.x, each.y) for each in pictures] == pytest.approx([25] * 34, rel=0.1)
    downhill = sorted(each.time_s for each in pictures if each.number >= 17)
    assert all(state.velocities[0, 0] < 0.0 for state in states if downhill[0] < state.time < downhill[-1])
    assert not [state.time for state in states if state.status[0].strays or "responds" in state.status[0].text]


@pytest.mark.slow
@pytest.mark.parametrize(("start", "goal", "most"), [(35, 5, 1.3), (5, 35, 2.3)], ids=["down", "up"])
def test_steep_way_to_a_goal_stays_within_the_vertical_limits_of_the_autopilots(start, goal, most):
    mission = {"behaviour": "go_to", "goal_m": [40, 0, goal]}
    with Simulation(hilly_world(lambda *_: 0.0, [[-20, -20], [60, 20]], [0, 0, start], mission=mission)) as sim:
        heights = [sim.step().status[0].reference[2] for _ in range(80)]
    assert 10.0 * np.abs(np.diff(heights)).max() == pytest.approx(most, abs=0.01)
