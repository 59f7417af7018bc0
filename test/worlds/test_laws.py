"""Motion laws run as papers state them: on their graph, at their rate, and changed only as the file allows."""

import math

import numpy as np
import pytest
import shapely
from engines import BULLET
from experiments import baselines, consensus_law
from law_worlds import ROOT, circle, gather, run, world

import swarm_consensus as sc
from swarm_consensus.motion.behaviour import MAKERS, Situation


def places(series):
    return series["path"][..., :2] @ [1, 1j]


def situations_of_first(values):
    """Return what the robot at the west end sees in each tick."""
    found = []

    def watch(situation):
        if situation.others[0] != 0:
            found.append(situation)
        return 0.0 * situation.position

    run(values, policy=watch)
    return found


def test_without_a_graph_the_neighbours_are_those_heard_directly_and_relayed_states_are_older():
    last = situations_of_first(world([0, 4, 8, 12], range_m=6))[-1]
    assert last.is_neighbour.tolist() == [True, False, False]
    assert last.age[0] == 0.0 < last.age[1] <= last.age[2] < 2.0


def test_a_switching_graph_follows_the_clock():
    graph = {"switch_s": 0.5, "graphs": ["line", {"edges": [["r2", "r0"], ["r0", "r1"]], "directed": True}]}
    seen = situations_of_first(world([0, 2, 4], graph=graph))
    assert len(seen) > 20
    for each in seen:
        assert each.is_neighbour.tolist() == ([False, True] if each.tick // 10 % 2 else [True, False])


def test_the_measured_pose_is_that_of_the_body_and_not_of_the_setpoint():
    seen = []
    values = world([0], "turtlebot", duration=4)
    values["robots"][0]["heading_rad"] = math.pi / 2
    _, series = run(values, policy=lambda situation: seen.append(situation) or [0.0, 0.3])
    position, measured = seen[-1].position, seen[-1].measured
    assert measured.position == pytest.approx(series["path"][seen[-1].tick, 0, :2], abs=0.03)  # noise of the odometry
    assert position[1] - measured.position[1] > 0.04  # it lags by 0.2 s at 0.3 m/s
    assert [measured.heading, *measured.velocity] == pytest.approx([math.pi / 2, 0.0, 0.3], abs=0.1)


def test_a_situation_that_a_program_builds_has_only_current_neighbours():
    nothing = np.zeros((2, 2))
    built = Situation(0, *nothing, None, None, np.arange(2), nothing, *nothing, nothing, *nothing, 1.0, 3)
    assert (built.is_neighbour.tolist(), built.age.tolist()) == ([True, True], [0.0, 0.0])


@pytest.mark.slow
def test_sidestepping_ends_and_the_verdict_says_that_it_has_turned_the_law():
    verdict, series = run(world(circle(5, 1.5), duration=22), policy=gather)
    assert np.abs(np.diff(places(series)[-61::20], axis=0)).sum(axis=0).max() < 0.05  # at rest for 3 s
    assert any("sidestepping has turned" in note and "mission.assist" in note for note in verdict.notes)


@pytest.mark.release_after(4)
@pytest.mark.slow
@pytest.mark.parametrize("vehicle", ["multirotor", "crazyflie", "turtlebot"])
@pytest.mark.parametrize("assist", [False, True])
def test_only_the_shield_changes_a_law_without_assistance(vehicle, assist):
    verdict, series = run(world(circle(3, 1.2), vehicle, duration=5, assist=assist), policy=gather)
    own, assisted, filtered = (series[f"law_{name}"] for name in ("velocity", "assisted", "filtered"))
    assert np.allclose(own, assisted, atol=1e-6, equal_nan=True) != assist
    assert np.nanmax(np.abs(filtered - assisted)) > 0.1
    assert verdict.held
    assert any("sidestepping" in note for note in verdict.notes) == assist


@pytest.mark.slow
@pytest.mark.parametrize("assist", [False, True])
def test_only_an_assisted_robot_is_led_around_a_wall(assist):
    values = world([-2], "rover", duration=4, behaviour="go_to", goal_m=[3, 0], assist=assist)
    values["obstacles"] = [{"polygon_m": [[0, -1], [1, -1], [1, 1], [0, 1]]}]
    verdict, series = run(values)
    assert verdict.held
    assert ("law_velocity" in series) != assist
    assert (np.abs(series["path"][:, 0, 1]).max() > 0.5) == assist


def test_a_trained_policy_runs_without_assistance():
    sc.behaviour("eastward")(sc.as_behaviour(lambda _: [1.0, 0.0, 0.0]))
    try:
        verdict, series = run(world([0, 3j], duration=2, behaviour="eastward", goal_m=[9, 0], assist=False))
    finally:
        del MAKERS["eastward"]
    assert not verdict.notes
    assert series["path"][-1, 0, 0] > 0.5


@pytest.fixture
def tutorial(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.syspath_prepend(tmp_path)
    return consensus_law.saved_tutorial(tmp_path)


@pytest.mark.release_after(1)
@pytest.mark.slow
@pytest.mark.parametrize("physics", ["kinematic", BULLET])
@pytest.mark.parametrize(
    ("graph", "eigenvalue"),
    [
        (consensus_law.GRAPHS["switching"], None),
        ("ring", 2 - 2 * math.cos(math.tau / 5)),
        ("star", 1.0),
        ("line", 2 - 2 * math.cos(math.pi / 5)),
        ({"edges": "ring", "directed": True}, 1 - math.cos(math.tau / 5)),
    ],
    ids=["switching", "ring", "star", "line", "directed"],
)
def test_the_measured_rate_is_within_5_percent_of_the_prediction(tutorial, graph, eigenvalue, physics):
    tutorial["mission"]["graph"] = graph
    verdict, series = run(tutorial, physics=physics)
    predicted, measured = verdict.metrics["predicted_rate_1_s"], verdict.metrics["measured_rate_1_s"]
    assert measured == pytest.approx(predicted, rel=0.05)
    assert eigenvalue is None or predicted == pytest.approx(0.25 * eigenvalue)
    assert series["law_graph"][1, 0] == pytest.approx(1.0 if eigenvalue else 0.5, abs=0.03)


@pytest.mark.slow
def test_the_shipped_law_converges_at_the_predicted_rate_until_its_potentials_act():
    values = world(circle(5, 9.0), range_m=40, duration=12, behaviour="consensus", graph="ring", options={"gain": 0.07})
    metrics = run(values)[0].metrics
    assert metrics["measured_rate_1_s"] == pytest.approx(0.07 * (2 - 2 * math.cos(math.tau / 5)), rel=0.05)


@pytest.mark.slow
def test_a_gain_is_fitted_only_to_a_law_that_is_linear_consensus():
    values = world(circle(3, 5.0), duration=6, assist=False)
    linear, _ = run(values, policy=lambda situation: 0.05 * gather(situation))
    assert linear.metrics["predicted_rate_1_s"] == pytest.approx(0.15, rel=0.01)
    other, _ = run(values, policy=lambda situation: 0.05 * gather(situation) + [0.3, 0.0, 0.0])
    assert "predicted_rate_1_s" not in other.metrics


def test_a_run_without_a_law_stores_nothing_of_one():
    verdict, series = run(world([0, 2], duration=2, behaviour="wait"))
    assert not [name for name in (*series, *verdict.metrics) if "law" in name or "rate_1_s" in name]


@pytest.mark.release_after(1)
@pytest.mark.slow
@pytest.mark.parametrize("barrier", [1, 0])
def test_without_the_shield_only_the_barrier_potential_keeps_a_chain_behind_its_informed_robot(barrier):
    """Attraction alone pulls with at most 0.05 / s times 4 m, and the informed robot leaves at 0.6 m/s."""
    mission = {"behaviour": "consensus", "goal_m": [14, 0], "informed": ["r2"]}
    options = {"gain": 0.05, "barrier": barrier, "feedforward": 0}
    values = world([0, 2.5, 5], range_m=4, duration=7, options=options, **mission)
    values["expect"] = {"connected": True}
    assert ("connected" in consensus_law.failed(values, 0, make_agent=baselines.deaf)) == (barrier == 0)


@pytest.mark.release
@pytest.mark.parametrize("physics", [BULLET])
@pytest.mark.parametrize("seed", range(4))
def test_twelve_robots_follow_one_informed_robot_to_the_goal(seed, physics):
    assert consensus_law.failed(consensus_law.world(seed), seed, physics) == set()


@pytest.fixture
def example(monkeypatch):
    monkeypatch.syspath_prepend(ROOT / "examples/laws")

    def positions(name):
        verdict, series = run(ROOT / f"examples/laws/{name}.yaml")
        assert verdict.held
        return places(series)

    return positions


@pytest.mark.release
def test_cyclic_pursuit_ends_on_an_evenly_spaced_circle_at_the_predicted_angular_speed(example):
    path = example("cyclic_pursuit")
    assert abs(path[-1].mean() - path[0].mean()) < 0.05
    around = path[-101:] - path[-101:].mean(axis=1, keepdims=True)
    assert np.abs(around[-1]) == pytest.approx(np.abs(around[0]).mean(), rel=0.03)
    assert np.angle(around[-1] / np.roll(around[-1], 1)) == pytest.approx(math.tau / 6, rel=0.03)
    assert np.angle(around[0] / around[-1]) / 5.0 == pytest.approx(2 * 0.3 * math.sin(math.pi / 6), rel=0.03)


@pytest.mark.release
def test_a_distance_based_formation_reaches_its_distances_and_keeps_its_centroid(example):
    path = example("distances")
    a, b, c, d = path[-1]
    assert np.abs([a - b, b - c, c - d, d - a, a - c]) == pytest.approx([2, 2, 2, 2, math.sqrt(8)], abs=0.02)
    assert abs(path[-1].mean() - path[0].mean()) < 0.05


@pytest.mark.release
def test_contained_followers_end_at_the_predicted_points_among_their_leaders(example):
    path = example("containment")
    leaders, followers = path[0, :3], path[-1, 3:]
    block = 4 * np.eye(3) - np.ones((3, 3))  # L_ff; each follower has one leader, so L_fl is minus the identity
    assert np.abs(followers - np.linalg.solve(block, leaders)).max() < 0.05
    hull = shapely.Polygon(np.column_stack((leaders.real, leaders.imag)))
    assert shapely.contains_xy(hull, followers.real, followers.imag).all()
