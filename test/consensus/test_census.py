"""Anti-entropy averaging: the mean is exact for any loss, delay and topology."""

from __future__ import annotations

from collections.abc import Sequence

import numpy as np
import pytest

from swarm_consensus.consensus.census import Census, Input

MOST, SILENCE = 4, 200


class Ring:
    """Robots on a ring, where one message in six arrives, with delay and duplication."""

    def __init__(self, values: Sequence[float], seed: int) -> None:
        self.values = {i: np.array([value]) for i, value in enumerate(values)}
        self.robots = {i: Census(i, 1, len(values)) for i in self.values}
        self.rng = np.random.default_rng(seed)
        self.due: list[tuple[int, int, int, tuple[Input, ...]]] = []
        self.now = 0

    def run(self, ticks: int) -> None:
        for _ in range(ticks):
            self.now += 1
            arrived = [message for message in self.due if message[0] <= self.now]
            self.due = [message for message in self.due if message[0] > self.now]
            for _, receiver, told_at, message in arrived:
                if receiver in self.robots:
                    self.robots[receiver].step(told_at, message)
            for i, robot in self.robots.items():
                message = robot.tick(self.now, self.values[i], MOST, SILENCE)
                assert len(message) <= MOST
                for j in ((i + 1) % len(self.values), (i - 1) % len(self.values)):
                    for _ in range(int(self.rng.integers(3)) if self.rng.random() < 0.25 else 0):
                        self.due.append((self.now + 1 + int(self.rng.integers(6)), j, self.now, message))

    def means(self) -> list[float]:
        return [float(robot.mean()[0]) for robot in self.robots.values()]


@pytest.mark.parametrize("seed", range(5))
def test_the_mean_is_exact_and_stays_so_over_the_worst_radio(seed: int) -> None:
    ring = Ring([1.0, 2.0, 3.0, 4.0, 5.0, 6.0, 7.0, 12.0], seed)
    ring.run(300)
    for _ in range(200):
        ring.run(1)
        assert ring.means() == [5.0] * 8


def test_it_follows_changing_inputs_at_propagation_speed() -> None:
    ring = Ring([0.0] * 8, 1)
    ring.run(300)
    ring.values[3] = np.array([8.0])
    ring.run(150)
    assert ring.means() == [1.0] * 8


def test_a_silent_robot_expires_and_counts_again_when_it_returns() -> None:
    ring = Ring([1.0, 2.0, 3.0, 4.0, 5.0, 21.0], 2)
    ring.run(300)
    assert ring.means() == [6.0] * 6
    del ring.robots[5]
    ring.run(SILENCE + 150)
    assert ring.means() == [3.0] * 5
    ring.robots[5] = Census(5, 1, 6)  # restarts without state
    ring.run(150)
    assert ring.means() == [6.0] * 6


def test_the_newest_wins_in_whatever_order_it_comes() -> None:
    robot = Census(0, 1)
    for tick, age, value in ((10, 1, 4.0), (12, 5, 9.0), (9, 0, 9.0)):
        robot.step(tick, [Input(1, age, (value,))])
    robot.tick(10, np.array([0.0]), MOST, SILENCE)
    assert robot.mean() == [2.0]


@pytest.mark.parametrize("wrong", [Input(0, 0, (9.0,)), Input(3, 0, (9.0,)), Input(1, 0, ()), Input(1, 0, (9.0, 9.0))])
def test_inputs_with_own_index_unknown_index_or_wrong_size_are_ignored(wrong: Input) -> None:
    robot = Census(0, 1, robots=3)
    robot.tick(1, np.array([1.0]), MOST, SILENCE)
    robot.step(5, [wrong])
    assert robot.tick(6, np.array([1.0]), MOST, SILENCE) == (Input(0, 0, (1.0,)),)
    assert robot.mean() == [1.0]


def test_a_neighbour_whose_clock_is_ahead_causes_no_invalid_message() -> None:
    """A negative age would make receivers reject the whole message."""
    robot = Census(0, 1, 3)
    robot.step(11, (Input(1, 0, (3.0,)),))
    assert {said.robot: said.age for said in robot.tick(10, np.zeros(1), MOST, SILENCE)} == {0: 0, 1: 0}
