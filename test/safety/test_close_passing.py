"""Close passing, against the worst rovers that assumption A1' allows: each body may use all of its present margin."""

from __future__ import annotations

import math

import numpy as np
import pytest
from safety.test_planes import TO_EAST, TO_WEST, Drone, exchange
from small_world import small_world

from swarm_consensus.run.experiment import parse_values
from swarm_consensus.safety.planes import direction_of
from swarm_consensus.safety.shield import STILL
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.placement import place

ROVER = {"kind": "rover", "like": "jackal", "tracking_m": 0.35, "creep_tracking_m": 0.05, "localisation_m": [0.02, 0]}
EAST, WEST = (9.0, 0.0, 0.0), (-9.0, 0.0, 0.0)
RELIEF = 0.2  # m, two thirds of the difference between the two bounds


def pair_at(gap, second="own"):
    starts = [[0, 0], [gap, 0] if second == "own" else [gap, 0, 0.6]]
    robots = [
        {"name": f"r{index}", "vehicle": vehicle, "position_m": start}
        for index, (vehicle, start) in enumerate(zip(("own", second), starts, strict=True))
    ]
    keys = {"vehicles": {"own": ROVER}, "robots": robots, "bounds_m": [[-30, -30], [30, 30]], "obstacles": []}
    scenario = parse_values(small_world(**keys, radio={"range_m": 90}, control={"redundancy": 0, "lost_after_s": 60}))
    pair = [Drone(config) for config in agent_configs(scenario, place(scenario, np.random.default_rng(0)))]
    exchange(pair, [each.tick(0, STILL) for each in pair])
    return pair


def spare(pair):
    """Return the distance between the two bodies, if each uses all of the margin that it may, m."""
    room = pair[0].segment.distance(pair[1].segment)
    for each in pair:
        vehicle, margin = each.config.vehicle, each.shield.walls.margin
        room -= vehicle.radius + vehicle.localisation[0] + vehicle.creep_reach + (margin.extra if margin else 0.0)
    return room


def push(pair, ticks, asks, first=1, velocities=(EAST, WEST), announces=True):
    """Let both approach behind planes that halve the room. Those for which `asks` is true ask to pass closely."""
    for tick in range(first, first + ticks):
        frames = []
        for robot, ask, velocity, direction in zip(pair, asks, velocities, (TO_EAST, TO_WEST), strict=True):
            if ask:
                robot.shield.pass_closely()
            margins, other = robot.peers.margins, 1 - robot.config.index
            room = pair[1].setpoint[0] - pair[0].setpoint[0] - margins.apart[other] + margins.saved(other)
            frames.append(robot.tick(tick, velocity, [(direction, 0.3 * room)] if announces else []))
        exchange(pair, frames)
        assert spare(pair) >= -1e-9, tick
        margin = pair[0].shield.walls.margin
        assert pair[0].peers.margins.relief <= margin.widest - margin.extra + 1e-9
    return pair[0].peers.margins.apart[1] - (pair[1].setpoint[0] - pair[0].setpoint[0])


@pytest.mark.parametrize(("asks", "reliefs"), [((False, False), 0), ((True, False), 2), ((True, True), 2)])
def test_two_rovers_come_nearer_by_their_reliefs_once_one_asks(asks, reliefs):
    """The other offers its relief as soon as the first is nearer than their separation."""
    assert push(pair_at(2.5), 200, asks) == pytest.approx(reliefs * RELIEF, abs=0.04)


def test_a_rover_that_was_fast_gains_its_relief_only_as_its_error_decays():
    pair = pair_at(1.5)
    push(pair, 20, (False, False))
    assert pair[0].shield.walls.margin.extra > 0.29
    assert push(pair, 200, (True, True), first=21) > 1.8 * RELIEF


def test_a_rover_stays_slow_until_it_is_certainly_clear_although_its_planes_have_ended():
    pair = pair_at(2.0)
    push(pair, 200, (True, True))
    push(pair, 40, (False, False), first=201, velocities=(STILL, STILL), announces=False)
    push(pair, 3, (False, False), first=241, velocities=(WEST, STILL), announces=False)
    assert pair[0].shield.walls.margin.speed < 0.6
    push(pair, 40, (False, False), first=244, velocities=(WEST, STILL), announces=False)
    assert pair[0].shield.walls.margin.speed == 1.0


def test_a_deaf_rover_stays_slow_since_another_may_have_used_its_relief():
    deaf, other = pair = pair_at(1.5)
    for tick in range(1, 140):
        asks = tick < 100
        if asks:
            deaf.shield.pass_closely()
        exchange([other], [deaf.tick(tick, EAST, [(TO_EAST, 0.0)] if asks else [])])
        other.tick(tick, WEST)
        assert spare(pair) >= -1e-9, tick
    assert spare(pair) < 0.05


def test_a_rover_stays_slow_while_a_distant_one_can_still_rely_on_its_relief():
    rover, _ = pair = pair_at(9.0)
    push(pair, 3, (True, False), velocities=(WEST, STILL))
    until = rover.shield.planes.relief_until
    assert until > 10
    for tick in range(4, until + 1):
        assert rover.shield.walls.margin.speed < 0.6
        push(pair, 1, (False, False), first=tick, velocities=(WEST, STILL), announces=False)
    assert rover.shield.walls.margin.speed == 1.0


def test_a_drone_and_a_rover_keep_their_full_separation():
    assert push(pair_at(2.5, "crazyflie"), 200, (True, True)) == pytest.approx(-0.02, abs=0.02)


@pytest.mark.slow
@pytest.mark.release_after(3)
@pytest.mark.parametrize("seed", range(40))
def test_bodies_stay_apart_under_any_requests_and_losses(seed):
    random, pair, least = np.random.default_rng(seed), pair_at(1.8), math.inf
    asks = [True, True]
    for tick in range(1, 400):
        frames = []
        for index, (robot, other) in enumerate((pair, pair[::-1])):
            asks[index] ^= random.random() < (0.005 if asks[index] else 0.05)
            if asks[index]:
                robot.shield.pass_closely()
            x, y, _ = np.subtract(other.setpoint, robot.setpoint)
            margins = robot.peers.margins
            room = math.hypot(x, y) - margins.apart[1 - index] + margins.saved(1 - index)
            velocity = (*(np.array([x, y]) + random.normal(0.0, 0.7, 2)).tolist(), 0.0)
            frames.append(robot.tick(tick, velocity, [(direction_of(x, y), 0.3 * room)]))
        exchange(pair, [frame for frame in frames if random.random() > 0.3 and tick % 100 < 85])
        least = min(least, spare(pair))
    assert -1e-9 <= least < 0.1
