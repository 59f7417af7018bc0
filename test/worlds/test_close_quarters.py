"""Whole robots in the room of a lab or an aisle, in which only announced planes let them move together."""

import json
import math

import numpy as np
import pytest

import swarm_consensus as sc
from swarm_consensus.cli import main
from swarm_consensus.run.experiment import parse_values
from swarm_consensus.scenario.checks.room import aisle_for_two, formation_spacing, formation_speed, station_pitch
from swarm_consensus.scenario.models import model_of

AMR = {"kind": "rover", "footprint_m": [0.89, 0.58], "speed_m_s": 1.2, "localisation_m": [0.05, 0]}
WALL = [(-10, 0.0), (10, 0.0), (10, 0.3), (-10, 0.3)]  # m, beyond the side of an aisle


def grid(side, pitch):
    return np.array([[pitch * column, pitch * row, 0.8] for column in range(side) for row in range(side)])


def crazyflies(starts, goals, seconds, **radio):
    names = [f"cf{index}" for index in range(len(starts))]
    robots = zip(names, starts, strict=True)
    world = {
        "file_version": 1,
        "name": "lab",
        "bounds_m": [[-6, -6], [6, 6]],
        "radio": {"range_m": 30, "loss": 0.2} | radio,
        "duration_s": seconds,
        "robots": [{"name": name, "vehicle": "crazyflie", "position_m": start} for name, start in robots],
        "mission": {"behaviour": "go_to", "goals_m": dict(zip(names, goals, strict=True))},
    }
    return sc.Simulation(world, physics="kinematic")


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize(("pitch", "shift", "seconds"), [(0.63, [0, 0, 1], 3.9), (1.0, [2, 0, 0], 6.9)])
def test_nine_crazyflies_in_a_grid_move_at_once(pitch, shift, seconds):
    starts = grid(3, pitch)
    with crazyflies(starts, starts + shift, seconds) as sim:
        assert sim.run().metrics["contacts"] == 0
        assert np.linalg.norm(sim.state.positions - starts - shift, axis=1).max() < 0.1


@pytest.mark.slow
def test_two_crazyflies_pass_each_other_in_their_lanes():
    starts = np.array([[-3, 0, 1], [3, 0.65, 1]])
    goals = starts * [-1, 1, 1]
    with crazyflies(starts, goals, 11) as sim:
        while not sim.done:
            assert np.abs(sim.step().positions[:, 1] - starts[:, 1]).max() < 0.15
        assert np.linalg.norm(sim.state.positions - goals, axis=1).max() < 0.1


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize("seed", range(10))
def test_crazyflies_that_ram_each_other_keep_their_separation(seed):
    starts = grid(2, 0.8)
    with crazyflies(starts, starts, 6, loss=0.4, jitter_s=0.15) as sim:
        state, least = sim.reset(seed=seed), np.inf
        while not sim.done:
            offsets = state.positions[None] - state.positions[:, None]
            distances = np.linalg.norm(offsets, axis=2) + np.diag(np.full(len(starts), np.inf))
            least = min(least, distances.min())
            state = sim.step(9 * offsets[np.arange(len(starts)), distances.argmin(axis=1)])
        assert sim.verdict().metrics["contacts"] == 0
    assert 0.5 < least < 0.7  # the setpoints keep 0.55 m


@pytest.mark.slow
@pytest.mark.parametrize("speed", [0.15, 0.4])
def test_a_robot_follows_another_at_the_spacing_that_the_check_states(speed):
    starts = np.array([[-5.0, 0, 1], [-4.0, 0, 1]])
    with crazyflies(starts, starts, 12, loss=0.0) as sim:
        scenario = sim._engine.scenario
        while not sim.done:
            follower, leader = sim.step(np.array([[1.5 * speed, 0, 0], [speed, 0, 0]])).positions[:, 0]
    model = model_of(scenario, "crazyflie")
    assert leader - follower == pytest.approx(formation_spacing(scenario, model, speed), rel=0.1)
    assert formation_speed(scenario, model, formation_spacing(scenario, model, speed)) == pytest.approx(speed)


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize("seed", range(5))
def test_six_crazyflies_trade_places_without_stalling_in_the_middle(seed):
    turns = np.exp(1j * np.arange(6) * np.pi / 3)
    starts = np.c_[1.5 * turns.real, 1.5 * turns.imag, np.ones(6)]
    with crazyflies(starts, starts * [-1, -1, 1], 15) as sim:  # 21 s if they turn only once they are blocked
        sim.reset(seed=seed)
        assert sim.run().metrics["contacts"] == 0
        assert np.linalg.norm(sim.state.positions - starts * [-1, -1, 1], axis=1).max() < 0.1


def aisle(width, turn=0.0, **radio):
    """Two rectangles drive through an aisle of 20 m in opposite directions, each along its middle."""

    def turned(x, y):
        point = complex(x, y) * np.exp(1j * turn)
        return [round(point.real, 3), round(point.imag, 3)]

    walls = [[turned(x, side * (0.5 * width + y)) for x, y in WALL] for side in (-1, 1)]
    return {
        "file_version": 1,
        "name": "aisle",
        "bounds_m": [[-12, -12], [12, 12]],
        "obstacles": [{"polygon_m": wall} for wall in walls],
        "vehicles": {"amr": AMR},
        "robots": [
            {"name": "a", "vehicle": "amr", "position_m": turned(-8, 0), "heading_rad": turn},
            {"name": "b", "vehicle": "amr", "position_m": turned(8, 0), "heading_rad": turn - 3.14},
        ],
        "radio": {"range_m": 100} | radio,
        "control": {"rate_hz": 10},
        "mission": {"behaviour": "go_to", "goals_m": {"a": turned(8, 0), "b": turned(-8, 0)}},
        "expect": {"arrived_within_m": 0.2},
        "duration_s": 30,
    }


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize(
    ("width", "turn", "loss"), [(3.2, 0.0, 0.0), (3.2, 2.0, 0.2), (3.6, 0.0, 0.2), (4.0, 0.0, 0.0)]
)
def test_two_rectangles_keep_right_and_pass_without_stopping(width, turn, loss):
    with sc.Simulation(aisle(width, turn, loss=loss), physics="kinematic") as sim:
        track = []
        while not sim.done:
            track.append(sim.step().positions[:, :2] @ [1, 1j] * np.exp(-1j * turn))
        assert sim.verdict().held
    track = np.array(track) * [1, -1]  # as each robot sees its way
    under_way = np.abs(track.real[1:]) < 6.0
    assert (10.0 * np.diff(track.real, axis=0))[under_way].min() > 0.15
    assert (track[np.abs(track.real[:, 0]).argmin()].imag < -0.7).all()


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize(
    "changes",
    [
        {},
        {"scanner": {"range_m": 8}},
        {"footprint_m": [1.2, 0.6], "speed_m_s": 1},
        {"footprint_m": None, "radius_m": 0.4},
    ],
)
def test_two_rovers_pass_in_the_aisle_that_the_check_states(changes):
    keys = {"vehicles": {"amr": AMR | changes}, "duration_s": 40}
    wide = parse_values(aisle(9.0) | keys)
    width = aisle_for_two(wide, model_of(wide, "amr")) + 0.005  # the corners are rounded
    with sc.Simulation(aisle(width, 1.0, loss=0.1) | keys, physics="kinematic") as sim:
        assert sim.run().held  # one that has to back out needs over 45 s


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize("seed", range(6))
def test_no_joystick_brings_rectangles_that_are_abreast_into_contact(seed):
    world = aisle(2.45, loss=0.2) | {"external": {"takeover": ["a", "b"]}, "duration_s": 40}
    sticks = np.random.default_rng(seed).choice([-2.0, 0.0, 0.3, 2.0], (8, 2, 2))
    with sc.Simulation(world, physics="kinematic", seed=seed) as sim:
        while sim.step().positions[0, 0] < sim.state.positions[1, 0] - 0.5:
            pass
        assert math.dist(*sim.state.positions) < 1.2
        for stick in np.repeat(sticks, 10, axis=0):
            sim.step(commands=[[forward, 0.0, 0.0, turn] for forward, turn in stick])
        assert sim.verdict().metrics["contacts"] == 0


@pytest.mark.slow
@pytest.mark.release_after(2)
@pytest.mark.parametrize(("width", "restarted"), [(3.2, ["a"]), (2.45, ["a"]), (3.2, ["a", "b"])])
def test_rectangles_go_on_after_a_restart_while_they_are_abreast(width, restarted):
    with sc.Simulation(aisle(width), physics="kinematic") as sim:
        while sim.step().positions[0, 0] < -0.7:
            pass
        time = round(sim.state.time, 1)
    faults = [{"robot": name, "crash_s": time, "restart_s": time + 1.0} for name in restarted]
    with sc.Simulation(aisle(width) | {"faults": faults, "duration_s": 55}, physics="kinematic") as sim:
        while sim.state.time < time + 1.0:
            sim.step()
        assert math.dist(*sim.state.positions) < 1.74  # their usual separation
        assert sim.run().held


def test_the_check_states_the_room_for_two(tmp_path, capsys):
    (tmp_path / "aisle.yaml").write_text(json.dumps(aisle(3.2)))
    assert main(["check", str(tmp_path / "aisle.yaml"), "close_formation"]) == 0
    text = capsys.readouterr().out
    assert "amr: two pass in an aisle of 2.38 m; stations with approaches of 1 m need a pitch of 1.49 m" in text
    assert "from a spacing of 1.92 m, and at about 0.12 m/s at this world's 0.70 m" in text


@pytest.mark.slow
def test_two_rectangles_serve_conveyors_side_by_side_at_the_pitch_that_the_check_states():
    wide = parse_values(aisle(9.0))
    rows = 6.0 + station_pitch(model_of(wide, "amr"), 1.0) * np.array([-0.5, 0.5])
    station = {"heading_rad": 0, "within_m": 0.05, "approach_m": 1}
    stops = [[{"place": f"belt_{n}", "stay_s": 5}, {"at_m": [9, y]}] for n, y in enumerate((3, 9))]
    world = {
        "file_version": 1,
        "name": "twin",
        "bounds_m": [[0, 0], [16, 12]],
        "obstacles": [{"polygon_m": [[15, y - 0.4], [16, y - 0.4], [16, y + 0.4], [15, y + 0.4]]} for y in rows],
        "places": [{"name": f"belt_{n}", "at_m": [14.5, y]} | station for n, y in enumerate(rows)],
        "vehicles": {"amr": AMR},
        "robots": [{"name": f"amr_{n}", "vehicle": "amr", "position_m": [x, rows[n]]} for n, x in enumerate((11, 5))],
        "radio": {"range_m": 100},
        "control": {"rate_hz": 10},
        "mission": {"behaviour": "tasks"},
        "agreement": {},
        "tasks": [{"name": f"order_{n}", "robots": [f"amr_{n}"], "stops": stops[n]} for n in range(2)],
        "expect": {"tasks_done": 2},
        "duration_s": 55,
    }
    with sc.Simulation(world, physics="kinematic") as sim:
        assert sim.run().held
