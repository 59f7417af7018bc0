"""A vehicle does not overshoot a setpoint that stops while it speeds up, or while it is at its autopilot's limit."""

import numpy as np
import pytest
from robot.fault_rig import RATE, FaultRig, towards_wall

from swarm_consensus import Simulation
from swarm_consensus.robot.messages import ExternalInput, VelocityCommand
from swarm_consensus.robot.presets import presets
from swarm_consensus.safety.trail import off_by
from swarm_consensus.scenario.models import tracking_for

FAST = [("copter_450", 8), ("copter_450", 12), ("jackal", 2), ("outdoor_rover", 3)]


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize(("like", "speed"), FAST)
def test_vehicle_stays_near_its_segment(like, speed):
    stop_repeatedly(fast_rig(like, speed))


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize(("like", "speed"), FAST)
def test_vehicle_under_a_users_command_stays_near_its_segment(like, speed):
    stop_repeatedly(commanded_rig(like, speed))


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize("speed", [8, 5, 12])
def test_drone_under_a_users_command_can_stop_at_any_moment_of_its_acceleration(speed):
    for share in np.arange(0.8, 1.25, 0.1):
        stop_repeatedly(commanded_rig("copter_450", speed), [share])


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize("angle", [np.pi, 0.5, np.pi / 2])
@pytest.mark.parametrize("push", [0.0, 0.5, -0.5])
def test_drone_under_a_users_command_can_stop_during_a_change_of_course(angle, push):
    gust = {"from_s": 5, "until_s": 20, "push_m_s2": [push, 0]}
    for share in (0.5, 1.0, 2.0):
        rig = commanded_rig("copter_450", 8, bounds_m=[[-500, -500], [500, 500]], gusts=[gust])
        rig.run(5.0)
        command(rig, 8 * np.cos(angle), 8 * np.sin(angle))
        stop_repeatedly(rig, [share])


def commanded_rig(like, speed, **sections):
    rig = fast_rig(like, speed, external={"robots": ["a"]}, **sections)
    command(rig, speed, 0.0)
    return rig


def command(rig, forward, left):
    external = ExternalInput(VelocityCommand(np.array((forward, left, 0.0)), 0.0))
    rig.change = lambda given: setattr(given, "external", external)


def fast_rig(like, speed, **sections):
    preset = presets()[like]
    vehicle = {"speed_m_s": speed, "tracking_m": tracking_for(preset, preset, speed)}
    return FaultRig(towards_wall(like, 400, vehicle, control={"margin_m": 1.0}, **sections))


def stop_repeatedly(rig, shares=(0.5, 1.0, 1.5, 2.0)):
    shield, errors = rig.agent.parts.shield, []

    def measure(_):
        x, y, _ = rig.engine.truth.position[0]
        errors.append(off_by((x, y, shield.setpoint[2]), shield.tail, shield.setpoint))

    for share in shares:  # of the time in which it could brake from that speed
        rig.run(share * shield.config.vehicle.speed / shield.config.vehicle.braking)
        shield.announce_stop(shield.peers.liveness.tick + 7 * RATE)
        rig.run(7.0, until=measure)
    assert 0.0 < max(errors) <= shield.config.vehicle.reach


@pytest.mark.slow
def test_px4_does_not_sink_past_its_goal_after_a_descent_at_its_limit():
    vehicle = {"speed_m_s": 8, "tracking_m": 2.2, "localisation_m": [0, 0]}
    world = towards_wall("px4_quad", 20, vehicle, control={"rate_hz": 10, "margin_m": 1.0}, altitude_m=[1, 40])
    world["robots"][0]["position_m"] = [0, 0, 25]
    world["mission"]["goal_m"] = [0, 0, 10]
    sim, heights = Simulation(world | {"sortie": {"autopilot": "px4", "boot_s": 0}, "duration_s": 45}), []
    while not sim.done:
        heights.append(sim.step().positions[0, 2])
    assert max(heights) > 22.0
    assert min(heights[heights.index(max(heights)) :]) == pytest.approx(10.0, abs=0.3)
