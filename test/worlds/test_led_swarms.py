"""The consensus law with its defaults: at any size, round walls, in space, and without its informed robot."""

import math

import numpy as np
import pytest
from engines import BULLET
from experiments import large_swarms
from law_worlds import circle, run, world

import swarm_consensus as sc
from swarm_consensus.safety.reasons import Reason


@pytest.mark.slow
@pytest.mark.release_after(2)
@pytest.mark.parametrize(
    ("count", "course", "vehicle", "rate", "physics"),
    [
        (3, "open", "multirotor", 10, "kinematic"),
        (12, "wall", "multirotor", 10, "kinematic"),
        (12, "slalom", "rover", 10, "kinematic"),
        (30, "open", "crazyflie", 10, "kinematic"),
        (100, "open", "multirotor", 10, "kinematic"),
        pytest.param(12, "slalom", "multirotor", 20, "pybullet", marks=BULLET.marks),
    ],
)
def test_one_informed_robot_leads_the_swarm_to_the_goal(count, course, vehicle, rate, physics):
    arrived, _, broken = large_swarms.outcome(large_swarms.world(count, 0, course, vehicle, rate), 0, physics)
    assert (math.isfinite(arrived), broken) == (True, [])


@pytest.mark.release
def test_of_two_linked_robots_behind_walls_the_one_that_is_ahead_waits():
    """In this run the last robot must lengthen its only link to get round the first wall."""
    assert math.isfinite(large_swarms.outcome(large_swarms.world(12, 102, "slalom"), 102).arrived_s)


@pytest.mark.slow
def test_robots_that_all_know_the_goal_do_not_report_their_arrival_on_the_way():
    with sc.Simulation(world(circle(8, 2.0), duration=14, behaviour="consensus", goal_m=[5, 0])) as sim:
        while not sim.done:
            state = sim.step()
            arrived = [status.reason is Reason.ARRIVED for status in state.status]
            assert not any(arrived) or math.dist(state.positions.mean(axis=0)[:2], (5, 0)) < 0.5
        assert all(arrived)


@pytest.mark.slow
def test_a_swarm_that_has_lost_its_informed_robot_stops_and_says_so():
    values = world(circle(4, 1.5), "rover", 6, 12, behaviour="consensus", goal_m=[14, 0], informed=["r0"])
    with sc.Simulation(values | {"faults": [{"robot": "r0", "crash_s": 3}]}) as sim:
        while not sim.done:
            assert not any(status and status.reason is Reason.ARRIVED for status in sim.step().status)
        assert {status.text for status in sim.state.status[1:]} == {"the informed robot is unreachable"}
        assert np.abs(sim.series()["law_filtered"][-10:, 1:]).max() < 0.1


def column(**mission):
    values = world(circle(4, 2.0), duration=5, behaviour="consensus", assist=False, **mission)
    for robot, altitude in zip(values["robots"], (1, 3, 5, 7), strict=True):
        robot["position_m"][2] = altitude
    return run(values | {"altitude_m": [0.3, 8]})


@pytest.mark.slow
@pytest.mark.parametrize(("given", "shown", "spread"), [(None, 3, math.sqrt(5)), (2, 2, math.sqrt(5)), (3, 3, 0.3)])
def test_the_disagreement_hides_altitudes_only_on_request_and_says_which_it_has(given, shown, spread):
    verdict, series = column(dimensions=given)
    end = series["path"][-1]
    assert end[:, 2].std() == pytest.approx(spread, abs=0.3)
    assert verdict.metrics["disagreement_dimensions"] == shown
    assert series["disagreement"][-1] == pytest.approx(math.sqrt(end[:, :shown].var(axis=0).sum()), abs=0.01)
    assert any("set mission.dimensions" in note for note in verdict.notes) == (given is None)
    assert not any("did not fall" in note for note in verdict.notes)


def test_consensus_in_space_needs_drones():
    with pytest.raises(sc.InputError, match=r"mission.dimensions is 3, but robots\[0\] cannot leave the ground"):
        sc.Simulation(world([0, 2], "rover", behaviour="consensus", dimensions=3))


@pytest.mark.slow
def test_the_verdict_names_the_key_that_keeps_a_drone_from_above_another():
    values = world([0, 1.5], "crazyflie", duration=4, assist=False) | {"altitude_m": [0.3, 8]}
    values["robots"][1]["position_m"][2] = 3
    notes = run(values, policy=lambda s: -s.offset[0] * [1, 1, 0])[0].notes
    assert any("out of the column of" in note and "control.stacked_flight" in note for note in notes)


@pytest.mark.slow
def test_the_figures_show_a_law_in_space_and_a_notebook_plays_it(tmp_path):
    values = world(circle(3, 2.0), duration=2, behaviour="consensus", dimensions=3, graph="line")
    with sc.Simulation(values) as sim:
        sim.run()
        assert {"paths-side", "paths-3d", "law-causes"} <= {each.stem for each in sim.save_figures(tmp_path, "svg")}
        axes = sim.plot()
        assert "graph of the law" in axes.get_legend_handles_labels()[1]
        assert len({line.get_color() for line in axes.lines if len(line.get_xdata()) == 41}) == 3
        assert np.ptp(axes.get_xlim()) < 6  # the geofence has 30 m
        assert sim.animate()._repr_html_().count("data:image/png") == 40


def test_the_series_have_the_true_velocities_headings_and_commands():
    with sc.Simulation(world([0], "turtlebot", duration=2), policy=lambda s: [0.1, 0.2]) as sim:
        states = [sim.state] + [sim.step() for _ in range(40)]
        series = sim.series()
    assert series["velocity"] == pytest.approx(np.array([state.velocities for state in states[:-1]]), abs=1e-6)
    assert series["heading"] == pytest.approx(np.array([state.headings for state in states[:-1]]), abs=1e-6)
    assert series["command"] == pytest.approx(np.array([state.commands for state in states[1:]]), abs=1e-6)
    assert series["heading"][-1, 0] > 0.3
