"""`Simulation`: velocities, a policy, external inputs, the state and the results."""

from __future__ import annotations

import math
import re
import subprocess
import sys
from pathlib import Path
from typing import Any

import numpy as np
import pytest
from matplotlib.figure import Figure
from small_world import small_world

import swarm_consensus as sc
from swarm_consensus.errors import InputError, SwarmError
from swarm_consensus.run.api.state import SwarmState
from swarm_consensus.run.sweep import judged_run

pytestmark = pytest.mark.usefixtures("unrendered_plots")

EXTERNAL = {"behaviour": "external"}
EAST = [[0.3, 0, 0], [0.3, 0, 0]]


def finish(sim: sc.Simulation, *velocities: Any, **inputs: Any) -> SwarmState:
    while not sim.done:
        sim.step(*velocities, **inputs)
    return sim.state


def digest(sim: sc.Simulation) -> str:
    return sim.verdict().metrics["trajectory_sha256"]


@pytest.mark.slow
def test_without_input_it_is_the_run_of_a_sweep_even_if_evaluated_at_every_step() -> None:
    sim = sc.Simulation(small_world(), seed=4)
    while not sim.done:
        verdict = sim.verdict()
        assert not verdict.complete
        assert "so far" in str(verdict)
        sim.step()
    swept = judged_run(sim.scenario, 4, physics="kinematic")
    assert sim.verdict().held
    assert (digest(sim), sim.verdict().expectations) == (swept.metrics["trajectory_sha256"], swept.expectations)


def test_reset_repeats_a_run_unless_the_seed_changes() -> None:
    sim, digests = sc.Simulation(small_world(duration_s=0.5)), []
    for seed in (None, None, np.int64(1), None):
        assert sim.reset(seed).time == 0.0
        finish(sim, EAST)
        digests.append(digest(sim))
    assert digests[0] == digests[1] != digests[2] == digests[3]


@pytest.mark.parametrize("mission", [{"behaviour": "rendezvous"}, EXTERNAL, {"behaviour": "go_to", "goal_m": [-8, 0]}])
def test_velocities_replace_any_mission_and_a_rover_ignores_z(mission: dict[str, Any]) -> None:
    wall = [{"polygon_m": [[-5, -1], [-4, -1], [-4, 1], [-5, 1]]}]  # enables right of way
    state = finish(sc.Simulation(small_world(mission=mission, obstacles=wall)), [[0.3, 0, 99], [0, 0.3, 0.2]])
    assert np.array([each.desired for each in state.status]).tolist() == [[0.3, 0, 0], [0, 0.3, 0.2]]
    assert state.velocities == pytest.approx(np.array([[0.3, 0, 0], [0, 0.3, 0.2]]), abs=0.1)  # odometry noise


def test_speeds_are_cut_to_the_limit_in_their_direction() -> None:
    limit = {"speed_m_s": 0.5}
    world = small_world(robots=[robot | limit for robot in small_world()["robots"]], duration_s=1)
    state = finish(sc.Simulation(world), [[1e300, 0], [-30, 40]])
    assert np.array([each.desired for each in state.status]) == pytest.approx(np.array([[0.5, 0, 0], [-0.3, 0.4, 0]]))


def test_a_nan_stops_only_its_robot() -> None:
    sim = sc.Simulation(small_world())
    for _ in range(20):
        sim.step(EAST)
    state = finish(sim, [[0.3, 0, math.nan], [0.3, 0, 0]])
    assert [each.velocity.tolist() for each in state.status] == [[0, 0, 0], pytest.approx([0.3, 0, 0])]


def test_robots_that_a_dictionary_omits_follow_the_mission() -> None:
    state = finish(sc.Simulation(small_world()), {"rover": [0.3, 0]})
    assert state.status[0].desired.tolist() == [0.3, 0, 0]
    assert state.positions[1, 1] < 1.5  # from y = 2 towards the rover


@pytest.mark.slow
def test_a_restarted_robot_is_steered_again() -> None:
    sim = sc.Simulation(small_world(faults=[{"robot": "rover", "crash_s": 0.5, "restart_s": 1}], duration_s=7))
    for _ in range(15):
        state = sim.step(EAST)
    assert (state.alive.tolist(), state.status[0]) == ([False, True], None)
    assert finish(sim, EAST).status[0].desired.tolist() == [0.3, 0, 0]  # it rejoins 5 s after the restart


@pytest.mark.release
def test_rovers_that_all_cross_one_point_at_full_speed_arrive() -> None:
    angles = np.arange(6) * math.tau / 6
    places = 2.5 * np.column_stack([np.cos(angles), np.sin(angles)])
    robots = [{"name": f"r{i}", "vehicle": "rover", "position_m": place} for i, place in enumerate(places)]
    sim = sc.Simulation(small_world(robots=robots, duration_s=40))
    state = sim.reset()
    goal = state.positions * [-1, -1, 1] + [0, 0, 5]
    while not sim.done and np.abs(goal - state.positions)[:, :2].max() > 0.1:
        state = sim.step(goal - state.positions)
    assert not sim.done
    assert sim.verdict().metrics["contacts"] == 0


@pytest.mark.slow
def test_an_operators_order_takes_precedence() -> None:
    robots = [{"name": f"r{i}", "vehicle": "multirotor", "position_m": [0, 2 * i, 1]} for i in range(3)]
    world = small_world(
        robots=robots,
        agreement={"voters": ["r0", "r1", "r2"]},
        security={"seal": "identity"},
        operators=[{"name": "ada", "role": "administrator"}],
        commands=[{"at_s": 4, "operator": "ada", "order": "goto", "goal_m": [-8, 2], "heard_by": ["r0"]}],
        duration_s=8,
    )
    sim, east = sc.Simulation(world), np.tile([0.3, 0, 0], (3, 1))
    while sim.state.time < 4:
        sim.step(east)
    assert (sim.state.velocities[:, 0] > 0.2).all()
    assert (finish(sim, east).velocities[:, 0] < -0.2).all()


@pytest.mark.parametrize(
    ("given", "says"),
    [
        ({"velocities": [1, 0, 0]}, "velocities has shape (3,), must have shape (2, 3) or (2, 2)"),
        ({"velocities": np.zeros((3, 3))}, "has shape (3, 3)"),
        ({"velocities": 0.0}, "has shape ()"),
        ({"velocities": [[1, 0, 0], [1, 0]]}, "must be real numbers"),
        ({"velocities": [["1", "0"], ["1", "0"]]}, "must be real numbers"),
        ({"velocities": np.zeros((2, 3), complex)}, "must be real numbers"),
        ({"velocities": [[math.inf, 0], [0, 0]]}, "has an infinite value"),
        ({"velocities": {"rower": [0, 0]}}, "did you mean 'rover'?"),
        ({"velocities": {2: [0, 0]}}, "an index from 0 to 1"),
        ({"velocities": EAST, "commands": {"rover": [0, 0, 0, 0]}}, "both given for rover"),
        ({"commands": EAST}, "commands has shape (2, 3), must have shape (2, 4)"),
        ({"commands": np.zeros((2, 4))}, "are off for drone: set mission.behaviour to external"),
        ({"plans": [[0, 0], [1, 1]]}, "plans is of type list, must be a dictionary"),
        ({"plans": {"rover": [1, 1]}}, "plans['rover'] has shape (2,), must have shape (k, 2)"),
        ({"plans": {"rover": [[1, math.nan]]}}, "plans['rover'] has a NaN"),
        ({"goals": {"rover": sc.Goal(1, None)}}, "must be real numbers"),
        ({"goals": {"rover": (1, math.nan)}}, "goals['rover'] has a NaN"),
        ({"goals": {"rover": (11, 0)}}, "goals['rover'] is refused: the goal [11, 0] is outside the geofence"),
    ],
)
def test_wrong_input_is_refused_and_the_simulation_does_not_advance(given: dict[str, Any], says: str) -> None:
    sim = sc.Simulation(small_world(external={"robots": ["rover"]}))
    for steps in range(2):  # goals are checked differently in the first step
        with pytest.raises(InputError, match=re.escape(says)):
            sim.step(**given)
        assert len(sim.series()["time"]) == steps
        sim.step()


def test_a_simulation_that_is_done_or_closed_asks_for_a_reset(tmp_path: Path) -> None:
    with sc.Simulation(small_world(duration_s=0.1)) as sim:
        with pytest.raises(SwarmError, match="nothing to save"):
            sim.save(tmp_path)
        sim.step()
    with pytest.raises(SwarmError, match=r"is closed; call reset\(\)"):
        sim.step()
    sim.reset()
    assert sim.run().complete
    with pytest.raises(SwarmError, match=r"has reached its duration of 0.1 s; call reset\(\)"):
        sim.step()


def test_changing_a_state_does_not_change_the_run() -> None:
    sim = sc.Simulation(small_world(duration_s=0.5))
    expected = sim.run().metrics["trajectory_sha256"]
    state = sim.reset()
    while not sim.done:
        state.positions[:], state.velocities[:], state.alive[:] = 0.0, 9.0, False
        state = sim.step()
    assert digest(sim) == expected


@pytest.mark.slow
@pytest.mark.parametrize("mission", [{"behaviour": "rendezvous"}, EXTERNAL])
def test_a_policy_runs_on_each_robot_that_gets_no_velocity(mission: dict[str, Any]) -> None:
    def away(situation: sc.Situation) -> Any:
        assert isinstance(situation, sc.Situation)
        velocity = 0.05 * situation.offset.sum(axis=0)
        return velocity if len(velocity) == 2 else sc.PreferredVelocity(velocity, arrived=np.False_)

    sim = sc.Simulation(small_world(mission=mission), policy=away)
    sim.run()
    assert sim.state.status[0].desired[1] < -0.2  # 0.05 / s times more than 4 m
    assert sim.state.status[1].desired[1] > 0.2
    sim.reset()
    assert finish(sim, {1: [0.3, 0]}).status[1].desired.tolist() == [0.3, 0, 0]


@pytest.mark.parametrize(
    ("policy", "error", "says"),
    [(lambda _: 1 / 0, ZeroDivisionError, "division"), (lambda _: None, InputError, "the policy's result is None")],
)
def test_the_error_of_a_policy_reaches_the_caller(policy: Any, error: type[Exception], says: str) -> None:
    sim = sc.Simulation(small_world(), policy=policy)
    with pytest.raises(error, match=says):
        sim.run()
    assert finish(sim, EAST).time == 2.0  # the tick was completed


@pytest.mark.slow
def test_a_robot_whose_policy_returns_nan_says_so_until_it_gets_a_velocity() -> None:
    velocity = [math.nan, 0.0]
    sim = sc.Simulation(small_world(), policy=lambda _: velocity)
    for _ in range(9):  # the mission begins in the seventh
        state = sim.step()
    reason = "the policy returned the velocity [nan, 0.0], must be finite"
    assert {status.mode for status in state.status} == {reason}
    assert any(reason in note for note in sim.verdict().notes)
    velocity[0] = 0.3
    assert not any(status.faulty for status in finish(sim).status)


def test_a_charging_trip_takes_precedence_over_a_policy_but_not_over_velocities() -> None:
    world = small_world(
        robots=[{"name": f"r{i}", "vehicle": "rover", "position_m": [2, 2 * i]} for i in range(3)],
        claims={},
        radio={"range_m": 20},
        battery={"capacity_j": 400, "idle_w": 1, "motion_j_m": 5, "charge_w": 50, "start": {"r0": 0.15}},
        docks=[{"name": "west", "position_m": [-3, 0], "reach_m": 1.4, "places": 1, "power_w": 25}],
        duration_s=3,
    )
    sim = sc.Simulation(world, policy=lambda _: (0.1, 0))
    assert [each.desired[0] == 0.1 for each in finish(sim).status] == [False, True, True]
    assert "west" in sim.state.status[0].errand
    sim.reset()
    assert finish(sim, {"r0": (0.2, 0)}).status[0].desired[0] == 0.2


def test_a_policy_must_be_a_function_and_excludes_external_inputs() -> None:
    with pytest.raises(InputError, match="policy is 'go_to', must be a function"):
        sc.Simulation(small_world(), policy="go_to")
    with pytest.raises(InputError, match="takes no commands"):
        sc.Simulation(small_world(mission=EXTERNAL), policy=lambda _: (0, 0)).step(commands=np.zeros((2, 4)))


def test_commands_pass_through_in_the_body_frame() -> None:
    commands = np.array([[-0.2, 0, 0, 0.5], [0, 0.3, 0, 0]])
    state = finish(sc.Simulation(small_world(mission=EXTERNAL)), commands=commands)
    assert state.commands == pytest.approx(commands, abs=0.005)
    assert state.headings == pytest.approx([1.0, 0.0], abs=0.2)  # 2 s at 0.5 rad/s, less the start-up


def test_a_plan_reaches_its_robot_and_can_be_withdrawn(monkeypatch: pytest.MonkeyPatch) -> None:
    received = []
    monkeypatch.setattr("swarm_consensus.run.memory.TickLoop.step", lambda _, given: received.append(given) or [None])
    sim = sc.Simulation(small_world(mission=EXTERNAL))
    sim.step(plans={"drone": [[0, 2, 1], [3, 2, 1]], "rover": None})
    assert (received[0][1].path.tolist(), received[0][0].path.shape) == ([[0, 2], [3, 2]], (0, 2))


@pytest.mark.slow
def test_a_goal_is_reached_or_cancelled() -> None:
    sim = sc.Simulation(small_world(mission=EXTERNAL, duration_s=6))
    first = sim.step(goals={"rover": (5, -2), "drone": sc.Goal(np.float32(1), 2, altitude=2)})
    sim.step(goals={"rover": None})
    state = finish(sim)
    assert [each.state.value for each in (*first.goals, *state.goals)] == ["active", "active", "canceled", "succeeded"]
    assert state.positions[1] == pytest.approx([1, 2, 2], abs=0.1)


@pytest.mark.slow
def test_the_map_ends_at_the_present_positions_from_the_first_tick_on() -> None:
    sim = sc.Simulation(small_world())
    assert sim._repr_png_().startswith(b"\x89PNG")
    state = finish(sim, EAST)
    paths = {line.get_gid(): line.get_xydata() for line in sim.plot(Figure().add_subplot()).lines}
    assert paths["hover:drone"][[0, -1]].tolist() == [[0, 2], state.positions[1, :2].tolist()]


def test_every_series_is_documented() -> None:
    page = (Path(__file__).parents[3] / "docs" / "specification" / "verdict.md").read_text(encoding="utf-8")
    documented = set(re.findall(r"`(\w+)`", page.partition("## Series")[2].partition("\n## ")[0]))
    names = set(sc.Simulation(small_world()).series())
    assert {name for name in names - documented if not name.startswith("active_")} == set()


@pytest.mark.release
def test_a_run_can_be_saved_midway_and_again_at_the_end(tmp_path: Path) -> None:
    with sc.Simulation(small_world()) as sim:
        sim.step(EAST)
        assert not sim.save(tmp_path).verdict.complete
        finish(sim, EAST)
    saved, loaded = sim.save(tmp_path), sc.load_run(tmp_path)
    assert saved.verdict.held
    assert loaded.verdict.expectations == saved.verdict.expectations
    np.testing.assert_equal(dict(loaded.series), sim.series())
    assert {"report.html", "recording.mcap", "metadata.yaml"} < {path.name for path in tmp_path.iterdir()}
    assert loaded._repr_png_().startswith(b"\x89PNG")


@pytest.mark.release
def test_it_needs_neither_ros_nor_matplotlib() -> None:
    program = """
import sys, swarm_consensus as sc
sc.Simulation("swap", duration=0.1).run()
assert not {"rclpy", "swarm_consensus.ros", "matplotlib", "pybullet"} & set(sys.modules)
"""
    assert subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, check=False).stderr == ""
