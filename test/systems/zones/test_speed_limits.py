"""No body is faster than a zone allows, whoever drives, and plans count the time."""

import math

import numpy as np
import pytest
from hypothesis import given
from hypothesis import strategies as st
from two_halls import arrive, box, halls, judged, report, until

from swarm_consensus import Simulation
from swarm_consensus.safety.span import RobotPlace
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.safety.zones import SpeedEnvelope, Zone, ZoneRule

SLOW = {"name": "slow", "polygon_m": box(0, -5, 2, 5), "speed_m_s": 0.25}
HEAVY = {"kind": "rover", "like": "jackal", "speed_m_s": 2.0, "lag_s": 0.4, "braking_m_s2": 0.8, "tracking_m": 0.4}


@given(st.floats(0.05, 2.0), st.floats(0.3, 6.0), st.floats(0.0, 1.0), st.floats(0.3, 10.0), st.integers(5, 60))
def test_a_vehicle_that_always_takes_the_fastest_command_has_slowed_down(limit, top, lag, braking, held) -> None:
    step = 0.01  # s
    envelope = SpeedEnvelope(VehicleModel("rover", 0.3, top, 0.1, 0.0, 1.0, 0.1, lag, braking), limit, top, held * step)
    distance, speed, count = envelope.reach + 1.0, top, 0
    while distance > 0.0:
        if count % held == 0:
            command = min(top, envelope.command(distance))
        speed -= min((speed - command) * -math.expm1(-step / max(lag, 1e-9)), braking * step)
        distance, count = distance - speed * step, count + 1
    assert speed <= limit


@pytest.mark.parametrize(
    "vehicle", [{"kind": "rover", "like": "rover", "tracking_m": 0.15}, HEAVY], ids=["ideal", "heavy"]
)
@pytest.mark.parametrize("source", ["mission", "joystick", "reverse", "velocity"])
@pytest.mark.parametrize("physics", ["kinematic", pytest.param("pybullet", marks=pytest.mark.release)])
def test_no_source_of_motion_exceeds_a_limit(vehicle, source, physics) -> None:
    world = halls([[-6, 0]], [[6, 0]], zones=[SLOW], vehicles={"cart": vehicle}, external={"takeover": ["r0"]})
    world["robots"][0]["heading_rad"] = math.pi * (source == "reverse")
    inputs = {
        "joystick": {"commands": [[9.0, 0, 0, 0]]},
        "reverse": {"commands": [[-9.0, 0, 0, 0]]},
        "velocity": {"velocities": [[9.0, 0]]},
    }
    sim, inside, before = Simulation(world | {"agreement": None}, physics=physics), [], []
    while sim.state.positions[0, 0] < 0.5:
        state = sim.step(**inputs.get(source, {}))
        (inside if state.positions[0, 0] > -0.333 else before).append(np.linalg.norm(state.velocities[0, :2]))
    assert 0.2 < max(inside) <= 0.25 < 0.5 * max(before)
    assert 0.8 < judged(sim)["speed_share"] <= 1.0


def test_the_gate_limits_a_command_from_any_controller() -> None:
    sim = Simulation(halls([[1, 0]], [[6, 0]], zones=[SLOW]))
    until(sim, 3.0)
    assert 0.2 < sim._loop.agents[0].parts.shield.gate.share((1.0, 0.0, 0.0), 0.0, 29) < 0.25


def test_a_reported_position_error_widens_every_zone() -> None:
    vehicle, corners = VehicleModel("rover", 0.3, 1.0, 0.1, 0.0, 1.0, 0.1), tuple(map(tuple, box(0, -5, 2, 5)))
    rule, own = ZoneRule((Zone("slow", corners, speed=0.25),), vehicle, 1.0, 0.1, 3.0), RobotPlace(-2.0, 0.0, 0.0)
    rule.observe(own, None, 0.0)
    assert (rule.command_limit, rule.touched) == (math.inf, set())
    rule.observe(own, None, 1.7)  # the body may reach 0.1 m into the zone
    assert (rule.command_limit <= 0.25, rule.touched) == (True, {0})


def test_a_drone_keeps_a_limit() -> None:
    zone, drone = SLOW | {"speed_m_s": 0.5}, {"cart": {"kind": "multirotor", "like": "copter_450"}}
    sim = Simulation(halls([[-6, 0, 2]], [[6, 0]], zones=[zone], vehicles=drone, altitude_m=[0.5, 5]))
    arrive(sim)
    assert judged(sim)["speed_share"] > 0.8


def test_the_verdict_and_the_robot_report_a_vehicle_that_is_too_fast(monkeypatch) -> None:
    monkeypatch.setattr(ZoneRule, "_limit_at", lambda *_: math.inf)
    sim = Simulation(halls([[-2, 0]], [[3, 0]], zones=[SLOW]))
    arrive(sim)
    assert [each.name for each in sim.verdict().expectations if not each.held] == ["over_zone_speed"]
    assert report(sim, 0).too_fast == ("slow",)


def test_a_task_goes_to_the_robot_that_is_there_first_and_not_to_the_nearest() -> None:
    task = {"name": "fetch", "at_s": 5, "stops": [{"at_m": [-1, 0]}]}
    sim = Simulation(halls([[3, 0], [-7, 0]], [], zones=[SLOW], mission={"behaviour": "tasks"}, tasks=[task]))
    until(sim, lambda _: [row.state for row in sim.tasks()] == ["done"])
    assert sim.state.positions[1, 0] > -1.5
    assert sim.state.positions[0, 0] > 2.0
