"""Lane borders: what a rectangle may do beside one, and when it relies on that of another."""

from __future__ import annotations

import math

import numpy as np
import pytest
from safety.test_planes import Drone, exchange
from small_world import small_world

from swarm_consensus.run.experiment import parse_values
from swarm_consensus.safety.rules.rovers.body.shape import corners_at
from swarm_consensus.safety.rules.rovers.border_rule import BorderRule, LaneBorder
from swarm_consensus.safety.shield import STILL
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.placement import place

AMR = {"kind": "rover", "footprint_m": [0.89, 0.58], "speed_m_s": 1.2, "localisation_m": [0.05, 0]}
MIDDLE = LaneBorder.through(0j, 1j)  # of the rover that drives east, south of the line y = 0
EAST = (0.3, 0.0, 0.0)


class Lanes:
    """Rover 0 faces east in the southern lane. Rover 1 stands in the northern lane, `ahead` of it; m."""

    def __init__(self, ahead=2.0, aside=0.46):
        starts = [[0, -aside], [ahead, 0.46]]
        robots = [{"name": f"r{index}", "vehicle": "amr", "position_m": start} for index, start in enumerate(starts)]
        keys = {"vehicles": {"amr": AMR}, "robots": robots, "bounds_m": [[-30, -30], [30, 30]], "obstacles": []}
        control = {"redundancy": 0, "lost_after_s": 60}
        scenario = parse_values(small_world(**keys, radio={"range_m": 90}, control=control))
        self.pair = [Drone(config) for config in agent_configs(scenario, place(scenario, np.random.default_rng(0)))]
        self.rover, self.tick = self.pair[0], 0
        self.run(3, request=None, heard=None)

    @property
    def rule(self):
        return self.rover.shield.filter.get(BorderRule)

    def run(self, ticks, velocity=STILL, request=MIDDLE, heard=MIDDLE.mirrored):
        """Rover 0 asks for a border, and hears one of rover 1. Return how far it has driven east, m."""
        before = self.rover.setpoint[0]
        for _ in range(ticks):
            self.rule.requested = request
            if heard is not None:
                self.rule.hear(1, heard, self.tick + self.rover.shield.planes.lifetime - 1)
            exchange(self.pair, [self.rover.tick(self.tick, velocity), self.pair[1].tick(self.tick, STILL)])
            self.tick += 1
        return self.rover.setpoint[0] - before

    def share(self, speed, yaw_rate):
        return self.rover.shield.gate.share((speed, 0.0, 0.0), yaw_rate, self.tick - 1)


def test_a_rover_drives_past_one_that_announces_the_same_line():
    lanes = Lanes()
    assert lanes.run(200, EAST) == pytest.approx(3.0, abs=0.1)
    assert lanes.rover.setpoint[1] == pytest.approx(-0.46)


@pytest.mark.parametrize("heard", [None, MIDDLE, LaneBorder.through(-0.05j, -1j), LaneBorder.through(0j, 0.01 - 1j)])
def test_it_keeps_its_separation_from_one_that_announces_no_line_or_another(heard):
    lanes = Lanes()
    lanes.run(1, heard=None)
    lanes.run(200, EAST, heard=heard)
    assert math.dist(lanes.rover.setpoint, lanes.pair[1].setpoint) >= 1.74


def test_a_line_counts_only_for_commands_that_end_before_its_announcement_does():
    lanes = Lanes()
    lanes.run(1)
    counted = 0
    while lanes.rover.peers.margins.beyond_border:
        counted += 1
        lanes.run(1, heard=None)
    timeout = round(lanes.rover.config.vehicle.silence * lanes.rover.config.rate)
    assert counted == lanes.rover.shield.planes.lifetime - 1 - timeout


def test_a_rover_adopts_no_line_that_its_body_may_reach():
    lanes = Lanes(aside=0.35)
    lanes.run(5)
    assert lanes.rule.own is None
    assert lanes.rule.announcement is None


def test_no_command_that_passes_the_gate_takes_the_body_across_its_line():
    lanes, random, passed = Lanes(), np.random.default_rng(0), []
    lanes.run(1)
    hold = lanes.rover.config.period + lanes.rover.config.vehicle.silence
    for speed, yaw_rate in random.uniform(-1.0, 1.0, (300, 2)).tolist():
        share = lanes.share(speed, yaw_rate)
        turn = share * yaw_rate * hold
        centre = -0.46j + share * speed * hold * np.exp(0.5j * turn) * np.sinc(0.5 * turn / math.pi)
        assert corners_at((0.89, 0.58), centre, turn).imag.max() + 0.05 <= 0.0
        passed.append(share)
    assert lanes.share(0.3, 0.0) == 1.0
    assert 0.05 < np.mean(passed) < 0.5


def test_a_rover_keeps_its_line_while_a_distant_one_can_rely_on_it():
    lanes = Lanes(ahead=20.0)
    lanes.run(1, heard=None)
    until = lanes.rule.announced_until
    lanes.run(until - lanes.tick, request=None, heard=None)
    assert lanes.rule.own == MIDDLE
    lanes.run(1, request=None, heard=None)
    assert lanes.rule.own is None


def test_a_rover_keeps_its_line_until_it_certainly_has_its_separation():
    lanes = Lanes()
    lanes.run(1)
    lanes.run(100, request=None, heard=None)
    assert lanes.rule.announcement is None
    assert lanes.rule.own == MIDDLE  # 2.2 m away, the other may have come within 1.74 m
    lanes.run(40, (-0.3, -0.1, 0.0), request=None, heard=None)
    assert lanes.rule.own is None


def test_a_restarted_rover_does_not_even_turn_until_its_forgotten_line_has_ended():
    lanes = Lanes()
    lanes.run(1)
    until = lanes.rule.announced_until
    lanes.rover = lanes.pair[0] = Drone(lanes.rover.config, boot=lanes.tick, at=lanes.rover.setpoint)
    while lanes.tick <= until:
        lanes.run(1, request=None, heard=None)
        assert lanes.share(0.0, 0.5) == 0.0
    lanes.run(3, request=None, heard=None)
    assert lanes.share(0.0, 0.5) > 0.0


@pytest.mark.parametrize(("request_", "is_shrunk"), [(None, True), (MIDDLE, False)])
def test_the_region_of_a_lost_rover_is_not_shrunk_beside_a_line(request_, is_shrunk):
    """That rover has limited its travel for a neighbour that keeps the usual separation."""
    lanes = Lanes()
    lanes.run(2, request=request_, heard=None)
    peers = lanes.rover.peers
    peers.lease.granted[1] = lanes.tick
    peers.places.travel_ticks[1] = 100
    peers.places.measure(lanes.tick + 100)
    peers._confine(1)
    assert (peers.places.rho[1] < peers.places.gap[1]) == is_shrunk
