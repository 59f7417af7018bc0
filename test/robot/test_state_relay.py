"""Relaying on demand, judged by the true setpoints: what robots know stays safe, fresh and cheap."""

import math

import numpy as np
import pytest

import swarm_consensus as sc
from swarm_consensus.network.decoded_frame import decode_frame
from swarm_consensus.network.frame import COMPACT
from swarm_consensus.network.seal import inside
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.peers.state_relay import UNASKED


def fleet(count, radio, vehicle="jackal", **keys):
    """Return the engine of robots that drive side by side, 5 m apart."""
    starts = {f"r{robot}": [0.0, 5.0 * robot] for robot in range(count)}
    world = {
        "file_version": 1,
        "name": "row",
        "bounds_m": [[-9, -9], [60, 5 * count + 9]],
        "radio": radio,
        "robots": [{"name": name, "vehicle": vehicle, "position_m": start} for name, start in starts.items()],
        "mission": {"behaviour": "go_to", "goals_m": {name: [40.3, y + 3.3] for name, (_, y) in starts.items()}},
        "duration_s": 10,
    }
    return sc.Simulation(world | keys)._loop


@pytest.mark.release
@pytest.mark.parametrize("vehicle", ["jackal", "rover"])
def test_rounded_states_are_within_the_allowance_and_fresh_on_a_lossy_chain(vehicle):
    engine, true, errors, ages = fleet(6, {"range_m": 9, "loss": 0.2}, vehicle), {}, [], []
    for tick in range(120):
        engine.step()
        for robot, agent in enumerate(engine.agents):
            shield = agent.parts.shield
            true[robot, tick + 1] = (shield.setpoint, shield.tail or shield.setpoint)
        for own, agent in enumerate(engine.agents):
            places = agent.neighbours.places
            for robot in set(range(6)) - {own} if tick > 30 else ():
                known = (places.points([robot])[0], places.tails()[robot])
                errors.append(max(map(math.dist, known, true[robot, places.ticks[robot]])))
                ages.append(tick - places.ticks[robot])
                assert errors[-1] <= places.rounding[robot] <= places.rho[robot]
    assert max(errors) > 0.0004
    assert max(ages) < 30
    assert np.mean(ages) < 6


@pytest.mark.release
@pytest.mark.parametrize("count", [4, 12])
def test_signed_jackals_with_a_log_send_at_most_200_bytes(count):
    engine = fleet(count, {"range_m": 80}, security={"seal": "identity"}, agreement={"voters": ["r0", "r1", "r2"]})
    packets = [output.frame for _ in range(120) for output in engine.step()][80 * count :]
    frames = [decode_frame(inside(packet)) for packet in packets]
    assert {inside(packet)[2] for packet in packets} == {COMPACT}
    assert np.mean([frame.velocity[0] for frame in frames]) > 0.8
    assert np.mean([len(packet) for packet in packets]) <= 200
    assert np.mean([len(frame.sighted) - 1 for frame in frames]) == pytest.approx(1 / UNASKED)


def test_a_robot_says_that_it_receives_an_unknown_format(orders, at):
    agent = Agent(orders(count=2))
    modes = [agent.tick(at(tick, frames=(b"SC\x03\x00\x01x",) if tick < 3 else ())).status.mode for tick in range(120)]
    why = "a robot sends frames of format 3, and this robot of format 2: install one release on all robots"
    assert modes[2] == f"waiting for r1; {why}"
    assert "format" not in modes[-1]
