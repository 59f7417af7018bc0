"""Position error bounds that a robot reports at run time reach the others, also through relays."""

from __future__ import annotations

import msgspec
import numpy as np
import pytest
from msgspec import Raw

from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import Fix, LifeState, Odometry, TickInput, VehicleState
from swarm_consensus.safety.error_bounds import ErrorBounds
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.loading import parse

CHAIN = """
{file_version: 1, name: chain, bounds_m: [[-90, -90], [90, 90]], altitude_m: [1, 9], radio: {range_m: 50},
 vehicles: {gps: {kind: multirotor, like: copter_450, localisation_m: [1, 0.5]}}, duration_s: 9,
 robots: [{name: a, vehicle: gps, position_m: [0, 0, 3]}, {name: b, vehicle: gps, position_m: [40, 0, 3]},
          {name: c, vehicle: gps, position_m: [80, 0, 3]}]}
"""


class Chain:
    """Three hovering drones in a row; the first and the last are out of each other's radio range."""

    def __init__(self):
        scenario = parse(CHAIN, "chain")
        self.agents = [Agent(config) for config in agent_configs(scenario, place(scenario, np.random.default_rng(0)))]
        self.frames, self.tick = [b""] * 3, 0

    def run(self, ticks, first, off=0.0):
        """Run for `ticks` ticks and return the last drone's neighbour table."""
        for _ in range(ticks):
            frames = []
            for index, agent in enumerate(self.agents):
                position = agent.config.start + np.array([0.0 if index else off, 0.0, 0.0])
                seen = Odometry(self.tick, position, np.array([0.0, 0.0, 0.0, 1.0]), np.zeros(3), np.zeros(3))
                heard = tuple(frame for other, frame in enumerate(self.frames) if frame and abs(other - index) == 1)
                vehicle = VehicleState(LifeState.IN_SWARM) if index else first
                frames.append(agent.tick(TickInput(self.tick, seen, heard, vehicle=vehicle)).frame)
            self.frames, self.tick = frames, self.tick + 1
        return self.agents[2].neighbours


def test_reported_error_widens_the_bound_only_while_it_lasts():
    chain = Chain()
    for reported, expected in (((0.8, 0.2), (2.0, 1.0)), ((4.0, 2.0), (5.0, 2.5)), ((0.0, 0.0), (2.0, 1.0))):
        known = chain.run(4, VehicleState(LifeState.IN_SWARM, Fix.GOOD, *reported))
        assert (known.margins.wide[0], known.margins.high[0]) == pytest.approx(expected)


def test_a_drone_without_a_position_is_a_growing_column():
    known = Chain().run(42, VehicleState(LifeState.FAILSAFE, Fix.LOST))
    drift = 5.0 * 2.0  # 5 m/s for 40 ticks; relaying takes two more
    assert known.margins.wide[0] == pytest.approx(2.0 + drift, abs=0.11)
    assert known.descends(0)


def test_a_misplaced_robot_is_avoided_at_its_start_too():
    chain, ready = Chain(), VehicleState(LifeState.READY)
    assert chain.run(4, ready, off=9.0).misplaced == (0,)
    assert chain.agents[2].neighbours.positions([0])[0, 0] == pytest.approx(9.0)
    assert chain.run(4, ready).misplaced == ()


@pytest.mark.parametrize("words", [[[9, 1, 1.0, 0.0]], [[0, 1, 1.0, 0.0]], [[2, 99, 1.0, 0.0]], [[2, 1, -1.0]], "x"])
def test_unknown_own_future_and_malformed_reports_are_ignored(words):
    bounds = ErrorBounds(0, 3)
    assert not bounds.hear(1, 5, [Raw(msgspec.msgpack.encode(words))])
    assert not bounds.reports
