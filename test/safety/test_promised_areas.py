"""A robot relies on another's promised area only while that promise binds, and is then not slowed by it."""

from __future__ import annotations

import math
from random import Random

import numpy as np
import pytest
from office_site import delivery
from scanning_fleet import scanning
from two_halls import OPERATED, box, order, until

from swarm_consensus import Simulation
from swarm_consensus.network.decoded_frame import DecodedFrame
from swarm_consensus.network.frame import Heard, message_in
from swarm_consensus.run.experiment import parse_values
from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.limits import SpeedRule
from swarm_consensus.safety.liveness import Liveness
from swarm_consensus.safety.rules.rovers.teammate_rule import TeammateRule
from swarm_consensus.safety.rules.rovers.teammates.promised_areas import TOPIC, PromisedArea, PromisedAreas
from swarm_consensus.safety.span import RobotPlace
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.placement import place

HERE, LASTS_S = RobotPlace(0.0, 0.0, 0.0), 8.0


def configs(count):
    world = scanning([[0, 1.5 * i - 3] for i in range(count)], control={"max_age_s": 0.5, "lost_after_s": 1.5})
    scenario = parse_values(world)
    return agent_configs(scenario, place(scenario, np.random.default_rng(0)))


class Node:
    """A robot's lease and its promises."""

    def __init__(self, config, boot):
        self.config, self.liveness = config, Liveness(config, boot)
        self.areas = PromisedAreas(config, LASTS_S, self.liveness)

    def hear(self, frame):
        self.liveness.lease.hear(frame)
        for remark in frame.remarks:
            if remark.topic == TOPIC:
                self.areas.hear(frame.tick, remark.words)

    def step(self, tick):
        self.liveness.update(tick)
        self.areas.update(HERE, may_promise=True)
        messages = tuple(map(message_in, (*self.liveness.lease.echo(tick + 1), *self.areas.notes())))
        return DecodedFrame(Heard(self.config.index, tick, tick + 1, (0, 0, 0), (0, 0, 0), b"", False, messages, None))


def reliances(seed):
    """Return how often a robot relied on a promise that was binding, and how often on one that was not."""
    rng = Random(seed)
    nodes = [Node(config, 0) for config in configs(rng.randint(3, 5))]
    frames, counts = [], [0, 0]
    pairs = [(a.config.index, b.config.index) for a in nodes for b in nodes if a is not b]
    links = set(pairs)
    for tick in range(1, 900):
        if rng.random() < 0.06:
            share, cut = rng.choice([0.3, 0.7, 1.0, 1.0]), rng.choice([0, 0, 0, 1, -1])
            links = {pair for pair in pairs if rng.random() < share and (cut not in pair or rng.random() < 0.1)}
        for robot, node in enumerate(nodes):
            if rng.random() < 0.001:
                nodes[robot] = node = Node(node.config, tick)  # noqa: PLW2901
            if rng.random() < 0.05:
                node.areas.requested = rng.choice([None, PromisedArea(-1, -1, 1, tick)])
            for frame in frames:
                if (frame.sender, robot) in links:
                    node.hear(frame)
        frames = [node.step(tick) for node in nodes]
        for robot, other in pairs:
            if (area := nodes[robot].areas.area_of(other)) is not None:
                own = nodes[other].areas.own
                counts[own is None or own.area not in (area, None)] += 1
    return counts


@pytest.mark.parametrize("seeds", [range(4), pytest.param(range(4, 200), marks=pytest.mark.release)])
def test_a_promise_binds_for_as_long_as_any_robot_relies_on_it(seeds):
    binding, broken = np.sum([reliances(seed) for seed in seeds], axis=0)
    assert (binding > 20 * len(seeds), broken) == (True, 0)


def promising(ticks):
    """Return three robots in contact, of which the first has just made a promise."""
    nodes, frames = [Node(config, 0) for config in configs(3)], []
    for tick in range(1, ticks):
        nodes[0].areas.requested = PromisedArea(-1, -2, 3, 4) if tick == ticks - 1 else None
        for node in nodes:
            for frame in frames:
                node.hear(frame)
        frames = [node.step(tick) for node in nodes]
    return nodes


def test_a_robot_that_has_started_stands_until_a_quorum_has_heard_it_or_any_promise_has_expired():
    assert [promising(ticks)[1].areas.is_broken(HERE) for ticks in (20, 30)] == [True, False]
    alone = Node(configs(3)[0], 0)
    standing = [tick for tick in range(1, 100) if alone.step(tick) and alone.areas.is_broken(HERE)]
    assert standing == list(range(1, round(10 * LASTS_S) + 3))  # two ticks allow for the clocks


def test_a_robot_stays_in_its_area_and_stands_if_it_is_put_down_outside():
    areas = promising(30)[0].areas
    for corner, outward in (((2.9, 3.8), (1.0, 1.0)), ((-0.9, -1.8), (-1.0, -1.0))):
        constraints = Constraints(2, 2.0)
        areas.keep(constraints, RobotPlace(*corner, 0.0), 1.0)
        result = constraints.nearest(*outward, 0.0)
        assert (result.x, result.y) == pytest.approx((0.1 * outward[0], 0.2 * outward[1]))
    assert [areas.is_broken(RobotPlace(x, 0.0, 0.0)) for x in (3.0, 3.1)] == [False, True]


@pytest.mark.slow
def test_a_robot_at_a_stop_in_a_dead_spot_does_not_slow_a_teammate_that_is_far_away():
    task = delivery("far", [6, 0], [-4, 3])
    task["stops"][0]["stay_s"] = 12
    world = scanning(
        [[0, 0], [-8, -3]],
        radio={"range_m": 8, "access_points_m": [[-4, 0]]},
        agreement={"computers": ["office"]},
        mission={"behaviour": "tasks"},
        obstacles=[{"polygon_m": [[-7, -2], [-6, -2], [-6, -1], [-7, -1]]}],  # which could hide a teammate
        tasks=[task],
    )
    sim = Simulation(world)
    until(sim, lambda state: state.positions[0, 0] > 4.2)
    left, peers = sim.state.time, sim._loop.agents[1].neighbours
    until(sim, left + 12.0)  # its last state counts for 10 s
    assert math.isinf(
        sim._loop.agents[1].parts.shield.filter.get(TeammateRule).pairing.reach(0, peers.liveness.tick)[1]
    )
    assert sim.state.status[1].speed_rule is SpeedRule.NONE
    until(sim, lambda state: state.positions[0, 0] < -3.5)
    assert sim.state.time < left + 40.0  # the promise would have lasted for over 50 s


@pytest.mark.slow
def test_a_robot_whose_way_is_closed_gives_up_the_area_that_it_has_promised():
    ends = [(-5, -4.3), (-2.7, 2.7), (4.3, 5)]
    world = scanning(
        [[-3, -3.5], [-8, 0]],
        radio={"range_m": 8, "access_points_m": [[-4, -1], [-4, 3]]},
        agreement={"computers": ["office"]},
        mission={"behaviour": "tasks"},
        obstacles=[{"polygon_m": box(2.9, low, 3.1, high)} for low, high in ends],
        zones=[{"name": "south", "polygon_m": box(2.7, -4.3, 3.3, -2.7)}],
        tasks=[{"name": "far", "robots": ["r0"], "stops": [{"at_m": [7, -3.5]}]}],
        commands=[order(11.8, "close", "south")],
        **OPERATED,
    )
    sim = Simulation(world)
    areas = sim._loop.agents[0].parts.shield.filter.get(TeammateRule).pairing.areas
    until(sim, lambda _: areas.own is not None and areas.own.area is not None)
    assert areas.own.area.north < 2.7
    until(sim, lambda state: state.positions[0, 0] > 6.5)
    assert sim.state.time < 60.0
