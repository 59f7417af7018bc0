"""Roll call: absent robots do not block the swarm, and a robot that the others do not know stays at its start."""

from __future__ import annotations

from dataclasses import dataclass, field, replace

import numpy as np
import pytest
from msgspec import Raw
from true_path import true_path

from swarm_consensus.network.decoded_frame import DecodedMessage
from swarm_consensus.network.frame import Note
from swarm_consensus.robot.admission.roll_call import RollCall
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.messages import Odometry, TickInput
from swarm_consensus.safety.census import bits_of
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.loading import parse

LATE = """
file_version: 1
name: late
bounds_m: [[-8, -6], [8, 6]]
radio: {range_m: 14, loss: %s}
robots:
  - {name: a, vehicle: rover, position_m: [-3, 0]}
  - {name: b, vehicle: rover, position_m: [-3, 1.5]}
  - {name: c, vehicle: rover, position_m: [-3, 3]}
  - {name: d, vehicle: rover, position_m: [-1, 0.5], joins_s: %s}
  - {name: e, vehicle: multirotor, position_m: [-1, 2.5, 1.0], joins_s: %s}
mission: {behaviour: go_to, goals_m: {a: [4, 0], b: [4, 1.5], c: [4, 3], d: [2, -3], e: [2, 4, 1]}}
duration_s: 60
"""


@dataclass
class Known:
    """A stand-in for the neighbour table, with its links."""

    heard: set[int] = field(default_factory=set)
    lost: tuple[int, ...] = ()
    left_out: bool = False

    @property
    def census(self) -> Known:
        return self

    @property
    def heard_bits(self) -> int:
        return bits_of(self.heard)

    @property
    def lost_bits(self) -> int:
        return bits_of(self.lost)

    def leave_out(self) -> None:
        self.left_out = True

    links = property(lambda self: self)

    def drop_all(self) -> None:
        pass


def orders(count: int) -> tuple[AgentConfig, ...]:
    robots = [f"  - {{name: r{i}, vehicle: rover, position_m: [{2 * i}, 0]}}" for i in range(count)]
    text = "\n".join(
        ["file_version: 1", "name: row", "bounds_m: [[-3, -3], [30, 3]]", "radio: {range_m: 6}", "robots:", *robots]
    )
    scenario = parse(f"{text}\nduration_s: 5\ncontrol: {{absent_after_s: 1.0, lost_after_s: 900}}\n", "row")
    return agent_configs(scenario, place(scenario, np.random.default_rng(0)))


class Trusting(RollCall):
    """A mutant that leaves after the waiting time without confirming which robots know about it."""

    def _may_go(self, dead: int, tick: int) -> bool:
        return self._knows_all or tick >= (self._due or 0)


def unaware(kind: type[RollCall], seed: int) -> int:
    """Count pairs of robots that both leave their start while one does not know the other, on a worst-case radio."""
    rng = np.random.default_rng(seed)
    count = int(rng.integers(2, 7))
    calls, tables = [kind(config) for config in orders(count)], [Known() for _ in range(count)]
    begins = rng.integers(0, 60, count)
    begins[rng.random(count) < 0.2] = 10**9  # never switched on
    works = rng.random((count, count)) < rng.uniform(0.2, 1.0)  # directed links that work at all
    waiting: list[tuple[int, int, bytes | None, frozenset[int]]] = []  # due tick, receiver, payload, known robots
    wrong = 0
    for tick in range(200):
        for due, to, words, news in waiting:
            if due == tick and begins[to] <= tick:
                tables[to].heard |= news - {to}
                if words is not None:
                    calls[to].hear(DecodedMessage(Note("here", Raw(words))), tick)
        here = [robot for robot in range(count) if begins[robot] <= tick]
        for robot in here:
            calls[robot].observe(tables[robot], tick)  # type: ignore[arg-type]
            words, news = calls[robot].payload(tick), frozenset({robot, *tables[robot].heard})
            for to in np.flatnonzero(works[robot] & (rng.random(count) < 0.5)).tolist():
                waiting.append((tick + int(rng.integers(1, 30)), to, words, news))
        out = [robot for robot in here if calls[robot].out]
        wrong += sum(one != other and other not in tables[one].heard for one in out for other in out)
    return wrong


@pytest.mark.slow
@pytest.mark.source
def test_robots_that_leave_their_start_all_know_each_other():
    assert not any(unaware(RollCall, seed) for seed in range(150))


def test_mutant_that_skips_confirmation_leaves_while_unknown():
    assert any(unaware(Trusting, seed) for seed in range(20))


def nearest(path: np.ndarray) -> float:
    """Return the minimum distance between any two robots, in m."""
    offset = path[:, :, :, None] - path[:, :, None]
    return float((np.sqrt((offset**2).sum(axis=-1)) + 99.0 * np.eye(path.shape[2])).min())


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.parametrize("seed", [0, pytest.param(1, marks=pytest.mark.slow)])
def test_swarm_starts_without_robots_that_are_switched_off(seed):
    path = true_path(parse(LATE % (0.2, 99, 99), "late"), seed)
    assert np.abs(path[-1, -1, :3, :2] - [[4, 0], [4, 1.5], [4, 3]]).max() < 0.3
    still = np.abs(path[:, -1, 3] - path[0, -1, 3]).max()
    assert still == 0.0
    assert nearest(path) > 0.36  # two rovers touch at this distance


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.parametrize("seed", [0, pytest.param(1, marks=pytest.mark.slow)])
def test_late_comers_join_and_arrive(seed):
    path = true_path(parse(LATE % (0.2, 3, 25), "late"), seed)
    goals = [[4, 0], [4, 1.5], [4, 3], [2, -3], [2, 4]]
    assert np.abs(path[-1, -1, :, :2] - goals).max() < 0.3
    assert nearest(path) > 0.36


@pytest.mark.release
def test_two_of_five_wait_for_the_majority():
    path = true_path(parse((LATE % (0.0, 99, 99)).replace("[-3, 3]}", "[-3, 3], joins_s: 99}"), "late"), 0)
    assert np.abs(path[:, -1, :, :2] - path[0, -1, :, :2]).max() < 0.18  # a rover's tracking error bound


def row(count: int) -> tuple[AgentConfig, ...]:
    robots = "".join(f"  - {{name: r{i}, vehicle: multirotor, position_m: [0, {i}, 1]}}\n" for i in range(count))
    text = "file_version: 1\nname: row\nbounds_m: [[-3, -3], [30, 9]]\nradio: {range_m: 40}\nduration_s: 9\n"
    goals = ", ".join(f"r{i}: [20, {i}]" for i in range(count))
    scenario = parse(f"{text}mission: {{behaviour: go_to, goals_m: {{{goals}}}}}\nrobots:\n{robots}", "row")
    return agent_configs(scenario, place(scenario, np.random.default_rng(0)))


def drive(agents: list[Agent], ticks: int):
    """Run agents with ideal vehicles and a perfect radio, and return their last statuses."""
    places, frames = [agent.config.start for agent in agents], ()
    for tick in range(ticks):
        seen = [Odometry(tick, each, np.array([0.0, 0.0, 0.0, 1.0]), np.zeros(3), np.zeros(3)) for each in places]
        outputs = [agent.tick(TickInput(tick, each, frames)) for agent, each in zip(agents, seen, strict=True)]
        places, frames = [each.status.reference for each in outputs], tuple(each.frame for each in outputs)
    return [each.status for each in outputs]


@pytest.mark.slow
def test_a_robot_whose_frames_the_others_refuse_stays_at_its_start():
    *others, fifth = drive([*map(Agent, row(4)), Agent(replace(row(5)[4], fingerprint=None))], 300)
    assert min(status.reference[0] for status in others) > 10.0
    assert fifth.reference[0] == 0.0
    assert fifth.reason.value == "not_acknowledged"
    assert "the world files or the keys may differ" in fifth.mode
