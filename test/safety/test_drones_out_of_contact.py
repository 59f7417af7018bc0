"""The shield of a drone that is outside the fence, that must land unheard, or whose partner is on the ground."""

from __future__ import annotations

import math

import numpy as np
import pytest
from small_world import small_world

from swarm_consensus.network.decoded_frame import DecodedFrame
from swarm_consensus.network.frame import Heard, Trail, Trails, message_in
from swarm_consensus.run.experiment import parse_values
from swarm_consensus.safety.peer_table import PeerTable
from swarm_consensus.safety.rule import Measurement
from swarm_consensus.safety.rules.flight.grounded import GroundedRule
from swarm_consensus.safety.shield import STILL, MotionRequest, SetpointFollower, Shield
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.placement import place

CONTROL = {"rate_hz": 10, "max_age_s": 0.5, "lost_after_s": 1.5, "redundancy": 0, "margin_m": 0.2}
NOTCHED = [[-10, -10], [10, -10], [10, 10], [2, 10], [2, 5], [-2, 5], [-2, 10], [-10, 10]]


def shields_of(count, vehicle="copter_450", bounds=([-99, -99], [99, 99])):
    robots = [{"name": f"r{i}", "vehicle": vehicle, "position_m": [0, -30 * i, 3]} for i in range(count)]
    world = small_world(robots=robots, bounds_m=list(bounds), altitude_m=[1, 9], control=CONTROL)
    scenario = parse_values(world | {"radio": {"range_m": 300}})
    configs = agent_configs(scenario, place(scenario, np.random.default_rng(0)))
    shields = [Shield(config, PeerTable(config, 0)) for config in configs]
    for shield in shields:
        put(shield, tuple(shield.config.start.tolist()))
    return shields


def put(shield, point):
    shield.reset(point, point if shield.config.vehicle.trails else None, None)


def step(shield, tick, velocity):
    shield.observe(Measurement(tick, shield.setpoint))
    shield.supervise(tick > 3, None)
    shield.step(MotionRequest(tuple(map(float, velocity))), None, SetpointFollower())


def frame_of(shield, tick):
    own, peers = shield.config.index, shield.peers
    messages = (
        *map(message_in, peers.lease.echo(tick + 1)),
        Trails((Trail(own, tick + 1, *shield.setpoint, shield.tail),)),
    )
    beacon = (own, tick, tick + 1, shield.setpoint, shield.velocity, peers.links.bitmap, False)
    return DecodedFrame(Heard(*beacon, messages, peers.links.anchor))


def is_inside(point):
    x, y, _ = point
    return max(abs(x), abs(y)) < 10 and (abs(x) > 2 or y < 5)


@pytest.mark.parametrize("vehicle", ["multirotor", "copter_450"])
def test_the_fence_lets_a_robot_in_and_never_out(vehicle):
    rng, (shield,) = np.random.default_rng(0), shields_of(1, vehicle, NOTCHED)
    for trial in range(20):
        start = np.array([*rng.uniform(-12, 12, 2), 3.0])
        start[trial % 2] = rng.choice([-1, 1]) * rng.uniform(9.5, 11.5)  # in the margin, on the rim, or beyond it
        put(shield, tuple(start.tolist()))
        was_inside = False
        for tick in range(200 * trial + 4, 200 * trial + 204):
            was_inside = was_inside or (is_inside(shield.setpoint) and is_inside(shield.tail or shield.setpoint))
            if tick % 20 == 4:
                outwards = [*(9.0 * start[:2] / 10.0 + rng.normal(0, 6, 2)), 0.0]
            step(shield, tick, outwards if was_inside else np.subtract((0, 0, 3), shield.setpoint))
            assert is_inside(shield.setpoint) or not was_inside
        assert was_inside


@pytest.mark.parametrize("seed", range(12))
def test_a_forced_landing_stays_in_the_region_that_the_others_assume(seed):
    rng, shields = np.random.default_rng(seed), shields_of(3)
    lost, pace, beyond, farthest = shields[2], rng.choice([0.0, 0.3, 3.0]), -math.inf, 0.0
    for tick in range(200):
        lost.descend(False, 0.15, tick > 60)
        if tick % 10 == 0:
            wanted = np.array([pace, 0, 0]) if tick < 60 else rng.normal((3, 0, 0), 2)
        before = lost.setpoint
        for shield in shields:
            step(shield, tick, wanted if shield is lost else STILL)
        assert lost.setpoint[2] <= before[2] + 1e-9
        for sender in shields if tick < 30 else shields[:2]:
            for shield in shields if tick < 30 else shields[:2]:
                if shield is not sender:
                    shield.peers.update(frame_of(sender, tick))
        if tick > 60:
            known = shields[0].peers
            away = math.dist(lost.setpoint[:2], known.positions([2])[0, :2])
            beyond, farthest = max(beyond, away - known.places.rho[2]), max(farthest, away)
            assert lost.velocity[:2] == (0.0, 0.0) or away <= 0.866 * 1.72 + 1e-6  # the bound for a robot at S
    assert shields[0].peers.is_stationary(2)
    assert beyond <= 0.0
    assert farthest > 1.0  # it does use what it has


def sorties_of_two(seed):
    """Let two drones land, restart on the ground and take off at random, on a radio that fails in either direction.

    Return how far a drone ever was outside the region in which the other, moving, assumed it, m, and for how many
    ticks the second moved while the first was lost.
    """
    rng, shields = np.random.default_rng(seed), shields_of(2)
    down, works, out, alone = [True, True], [True, True], -math.inf, 0
    for tick in range(600):
        if tick > 5 and rng.random() < 0.025:
            works = [[True, True], [True, True], [False, False], [True, False], [False, True]][rng.integers(5)]
        for robot, shield in enumerate(shields):
            x, y, _ = shield.setpoint
            if tick > 5 and rng.random() < (0.05 if down[robot] == robot else 0.02) and shield.cut_off is None:
                down[robot] = not down[robot]
                put(shield, (x, y, 3.0))
            if down[robot] and robot == 0 and tick > 5 and rng.random() < 0.003:
                shield = shields[0] = Shield(shield.config, PeerTable(shield.config, tick))  # noqa: PLW2901
            if down[robot]:
                shield.reset((x, y, 0.15), (x, y, 3.0), STILL)
            step(shield, tick, (0.5, 0.0, 0.0))
        for shield, other, is_received in zip(shields, shields[::-1], works, strict=True):
            peers, robot = shield.peers, other.config.index
            if shield.velocity != STILL:
                away = math.dist(other.setpoint[:2], peers.positions([robot])[0, :2])
                out, alone = max(out, away - peers.places.rho[robot]), alone + (peers.lost == (0,))
            if is_received:
                peers.update(frame_of(other, tick))
    return out, alone


@pytest.mark.release
def test_of_two_drones_either_may_fly_on_alone_but_never_both():
    out, alone = zip(*map(sorties_of_two, range(12)), strict=True)
    assert max(out) <= 1e-9
    assert sum(alone) > 100


@pytest.mark.slow
@pytest.mark.source
def test_both_fly_on_if_the_first_keeps_the_tie_on_the_ground(monkeypatch):
    choose = GroundedRule._choose_casting
    monkeypatch.setattr(
        GroundedRule, "_choose_casting", lambda self, down: choose(self, down and self._config.index > 0)
    )
    assert any(sorties_of_two(seed)[0] > 0.1 for seed in range(12))
