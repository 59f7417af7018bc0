"""A law's `Control`: each kind of command, shared and logged values, the mission time, and what is refused."""

import math

import numpy as np
import pytest
from law_worlds import circle, gather, run, world

import swarm_consensus as sc
from swarm_consensus.motion.behaviour import MAKERS


def watched(values, control=lambda s: sc.Control(), **arguments):
    """Return the situations of each robot, by index."""
    seen = {}

    def law(situation):
        seen.setdefault(situation.index, []).append(situation)
        return control(situation)

    run(values, policy=law, **arguments)
    return seen


def lossy(values, loss=0.2):
    values["radio"]["loss"] = loss
    return values


def test_an_acceleration_is_integrated_up_to_the_speed_limit_which_is_named():
    _, series = run(world([0], duration=4), policy=lambda s: sc.Control(acceleration=[0.4, 0, 0]))
    speeds = series["law_filtered"][:, 0, 0]
    speeds = speeds[np.isfinite(speeds)]
    assert speeds[:40] == pytest.approx(0.4 * 0.05 * np.arange(1, 41))
    assert speeds[-1] == pytest.approx(1.0)
    assert series["law_cause/speed_limit"][-1, 0]


@pytest.mark.parametrize("vehicle", ["turtlebot3", "crazyflie"])
def test_a_speed_and_a_yaw_rate_give_a_circle_of_their_ratio(vehicle):
    verdict, series = run(world([0], vehicle, duration=7), policy=lambda s: sc.Control(speed=0.15, yaw_rate=0.5))
    path, heading = series["path"][60:, 0], series["heading"][60:, 0]
    assert np.linalg.norm(path[:, :2] - [0.0, 0.3], axis=1) == pytest.approx(0.3, abs=0.05)
    assert np.ptp(np.unwrap(heading)) == pytest.approx(0.5 * 4, rel=0.05)
    assert np.ptp(path[:, 2]) < 0.05
    assert not any("yaw rate" in note for note in verdict.notes)


@pytest.mark.parametrize(("vehicle", "most"), [("turtlebot", 1.9), ("crazyflie", 1.0)])
def test_a_yaw_rate_that_the_vehicle_cannot_follow_is_limited_and_reported(vehicle, most):
    with sc.Simulation(world([0], vehicle, duration=2), policy=lambda s: sc.Control(yaw_rate=9.0)) as sim:
        notes = sim.run().notes
        assert sim.series()["command"][-1, 0, 3] == pytest.approx(most)
        assert sim.series()["law_cause/yaw_rate_limit"][-1, 0]
        assert "speed" in sim.state.status[0].active
    assert any("cannot follow 9 rad/s" in note for note in notes)


@pytest.mark.slow
@pytest.mark.parametrize("vehicle", ["turtlebot", "crazyflie"])
@pytest.mark.parametrize("kind", ["acceleration", "speed"])
def test_the_shield_filters_each_kind_of_command(vehicle, kind):
    values = world([-0.8, 0.8], vehicle, duration=6, assist=False)
    values["robots"][1]["heading_rad"] = math.pi

    def ram(s):
        return sc.Control(acceleration=-50 * s.offset[0]) if kind == "acceleration" else sc.Control(speed=5.0)

    shielded, baseline = (run(values, policy=ram, shield=shield)[0] for shield in (True, False))
    assert shielded.metrics["contacts"] == 0 < baseline.metrics["contacts"]
    assert shielded.metrics["law_changed_share"]["near"] > 0.1


@pytest.mark.parametrize(
    ("keys", "why"),
    [
        ({"velocity": [0, 0, 0], "speed": 1.0}, "a Control with velocity and speed; give"),
        ({"velocity": [0, 0, 0], "acceleration": [0, 0, 0]}, "with velocity and acceleration"),
        ({"acceleration": [1, 0]}, "acceleration of shape (2,), must be of shape (3,)"),
        ({"speed": [1, 0]}, "speed of shape (2,), must be one number"),
        ({"yaw_rate": math.nan}, "yaw_rate=nan, must be finite"),
        ({"velocity": [1e200, 0, 0]}, "must be finite"),
        ({"velocity": "east"}, "velocity='east', must be real numbers"),
        ({"velocity": [1j, 0, 0]}, "must be real numbers"),
        ({"share": {"z": np.zeros(49)}}, "49 numbers under 1 names in share, must be at most 48"),
        ({"share": {"z": math.nan}}, "share['z']=nan, must be finite"),
        ({"share": [1.0]}, "must be a dictionary of numbers by name"),
        ({"log": {"../z": 1.0}}, "the name '../z' in log, must be a variable name"),
        ({"log": {"z": []}}, "must not be empty"),
        ({"log": {"z": None}}, "must be real numbers"),
    ],
)
def test_an_invalid_control_stops_its_robot_alone_and_says_why(keys, why):
    def law(s):
        return sc.Control(**keys) if s.index == 0 else sc.Control(velocity=[0, 0.5, 0])

    with sc.Simulation(world([0, 3], duration=1.5), policy=law) as sim:
        assert any(why in note for note in sim.run().notes), sim.verdict().notes
        assert sim.state.status[0].faulty
        assert sim.state.positions[0, 1] < 0.05 < sim.state.positions[1, 1]


@pytest.mark.parametrize(
    ("control", "why"),
    [
        (lambda s: sc.Control(share={f"z{s.tick}": 1.0}), "9 numbers under 9 names in share"),
        (lambda s: sc.Control(log={"z": np.zeros(1 + s.tick % 2)}), "must stay"),
    ],
)
def test_the_limits_hold_for_all_ticks_together(control, why):
    assert any(why in note for note in run(world([0], duration=1.5), policy=control)[0].notes)


@pytest.mark.slow
@pytest.mark.parametrize(("seed", "shield"), [(0, True), (1, True), (2, False)])
def test_all_robots_of_a_lossy_chain_begin_their_law_in_the_same_tick(seed, shield):
    seen = watched(lossy(world(4 * np.arange(8) - 14, range_m=6, duration=4)), seed=seed, shield=shield)
    assert len(seen) == 8
    assert len({each[0].tick for each in seen.values()}) == 1
    for each in seen.values():
        assert [s.time for s in each] == pytest.approx([(s.tick - each[0].tick) * s.period for s in each])


@pytest.mark.slow
def test_a_robot_that_restarts_goes_on_with_the_mission_time_of_the_others():
    values = world([0, 2, 4], "rover", duration=9) | {"faults": [{"robot": "r1", "crash_s": 2, "restart_s": 3}]}
    seen = watched(values)
    assert seen[1][-1].tick == seen[0][-1].tick
    assert len({round(s.tick * s.period - s.time, 6) for each in seen.values() for s in each}) == 1


@pytest.mark.slow
def test_the_others_wait_for_a_robot_that_is_not_ready_but_not_for_ever():
    times = []
    with sc.Simulation(world([0, 2, 4], "rover", duration=12), policy=lambda s: times.append(s.time) or [0, 0]) as sim:
        sim._loop.agents[2].halt()
        while not times:
            waiting = sim.state.status[0]
            sim.step()
        assert waiting.text == "waiting for the mission to begin"
        assert 10.0 < sim.state.time < 11.5
        assert times == [0.0, 0.0]


def test_a_law_knows_the_headings_of_the_others():
    values = world([0, 2, 4], "turtlebot", duration=1.5)
    for robot, heading in zip(values["robots"], (0.5, -3.0, 2.0), strict=True):
        robot["heading_rad"] = heading
    last = watched(values)[0][-1]
    assert [last.heading, *last.other_heading] == pytest.approx([0.5, -3.0, 2.0], abs=0.1)


def share_time(s):
    return sc.Control(share={"z": [[s.index, s.time]]} | ({"once": s.index} if s.time == 0 else {}))


@pytest.mark.slow
def test_shared_values_follow_the_graph_also_through_relays():
    """The ring's edge from the last robot to the first spans four radio hops."""
    seen = watched(lossy(world([0, 4, 8, 12, 12 + 4j], range_m=5.5, duration=5, graph="ring")), share_time)
    assert not seen[0][0].shared
    for index, situations in seen.items():
        for s in situations[-30:]:
            values = s.shared["z"][:, 0]
            assert s.others[np.isfinite(values[:, 0])].tolist() == sorted([(index - 1) % 5, (index + 1) % 5])
            assert values[s.is_neighbour, 0].tolist() == s.others[s.is_neighbour].tolist()
            assert (s.time - values[s.is_neighbour, 1]).max() < 1.0
            assert s.shared["once"][s.is_neighbour].tolist() == s.others[s.is_neighbour].tolist()


@pytest.mark.slow
def test_notes_follow_the_graph_and_come_once_each():
    seen = watched(
        world([0, 4, 8, 12], range_m=5.5, duration=4, graph={"edges": "ring", "directed": True}),
        lambda s: sc.PreferredVelocity(np.zeros(3), arrived=False, note=bytes([s.tick])),
    )
    for index, situations in seen.items():
        notes = [(sender, bytes(payload)) for s in situations for sender, payload in s.notes]
        assert {sender for sender, _ in notes} == {(index - 1) % 4}
        assert len(set(notes)) == len(notes) > 20


def test_without_a_graph_shared_values_reach_only_the_robots_in_range():
    last = watched(world([0, 4, 8], range_m=5.5, duration=2), share_time)[0][-1]
    assert np.isfinite(last.shared["once"]).tolist() == [True, False]


@pytest.mark.slow
def test_a_matrix_gives_the_weights_and_the_predicted_rate():
    matrix = [[0, 2, 0], [2, 0, 0.5], [0, 0.5, 0]]
    values = world(circle(3, 6.0), duration=14, graph={"matrix": matrix}, assist=False)
    assert watched(values | {"duration_s": 1.5})[1][-1].weight.tolist() == [2, 0.5]
    metrics = run(values, policy=lambda s: sc.Control(velocity=-0.04 * s.weight @ s.offset))[0].metrics
    eigenvalue = np.linalg.eigvalsh(np.diag(np.sum(matrix, axis=1)) - matrix)[1]
    assert metrics["predicted_rate_1_s"] == pytest.approx(0.04 * eigenvalue, rel=0.01)


@pytest.mark.parametrize(
    ("graph", "why"),
    [
        ({"matrix": [[0, 1]]}, r"mission.graph.matrix has 1 rows, must have 2"),
        ({"matrix": [[0, 1], [1]]}, r"matrix\[1\] has 1 weights, must have 2"),
        ({"matrix": [[1, 1], [1, 0]]}, r"matrix\[0\]\[0\] is 1, must be 0"),
        ({"matrix": [[0, -1], [1, 0]]}, r"matrix\[0\]\[1\] is -1"),
        ({"matrix": [[0, 1], [1, 0]], "edges": "ring"}, "both edges and a matrix"),
        ({"matrix": [[0, 1], [1, 0]], "directed": True}, "the matrix gives each direction itself"),
        ({"switch_s": 1, "graphs": [{"directed": True}]}, r"graphs\[0\] has neither edges nor a matrix"),
    ],
)
def test_an_invalid_matrix_is_refused(graph, why):
    with pytest.raises(sc.InputError, match=why):
        sc.Simulation(world([0, 3], behaviour="consensus", graph=graph))


def log_index(s):
    return sc.Control(log={"z": [s.index, s.time], "late": s.index} if s.time > 0.5 else {"z": [s.index, math.nan]})


@pytest.mark.slow
def test_logged_values_reach_the_series_the_report_and_a_sweep(tmp_path):
    from swarm_consensus.run.sweep import sweep

    sc.law("log_index")(log_index)
    try:
        values = world([0, 3], duration=2, behaviour="log_index")
        result = sc.run_world(sc.Options(values, out=tmp_path / "run"))
        metrics = {"last": lambda series: series["log/late"][-1, 1]}
        (swept,) = sweep(values, [0], jobs=1, metrics=metrics, plot=tmp_path / "z.png", plot_series="log/late")
    finally:
        del MAKERS["log_index"]
    assert result.series["log/z"].shape == (40, 2, 2)
    assert result.series["log/z"][-1] == pytest.approx(np.array([[0, 1.65], [1, 1.65]]))  # the mission began at 0.3 s
    assert np.isnan(result.series["log/late"][:17]).all()
    assert all(text in (result.folder / "report.html").read_text() for text in ("Logged: z[1]", "Logged: late"))
    assert swept.metrics["last"] == 1.0


@pytest.mark.slow
@pytest.mark.parametrize("assist", [False, True])
@pytest.mark.parametrize("vehicle", ["multirotor", "crazyflie", "turtlebot3"])
def test_every_change_of_a_command_has_a_named_cause(vehicle, assist):
    values = lossy(world(circle(4, 0.8), vehicle, duration=5, assist=assist), 0.4)
    _, series = run(values, policy=lambda s: sc.Control(velocity=2.0 * gather(s)))
    changed = np.linalg.norm(series["law_velocity"] - series["law_filtered"], axis=2) > 1e-4
    named = np.any([each for name, each in series.items() if name.startswith("law_cause/")], axis=0)
    assert changed.sum() > 50
    assert not (changed & ~named).any()
    assert {"law_cause/near", "law_cause/speed_limit"} <= series.keys()
