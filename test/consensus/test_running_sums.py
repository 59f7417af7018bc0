"""Running sums: the exact average despite loss, delay, crashes, restarts and changing inputs."""

from __future__ import annotations

import msgspec
import numpy as np
import pytest

from swarm_consensus.consensus import ConsensusError
from swarm_consensus.consensus.running_sums import Given, RunningSums, Sums


class Radio:
    """A ring whose links are each up with probability 1/2 per round, with loss, delay, reordering and duplication."""

    def __init__(self, seed: int, loss: float = 0.5, delay: int = 5, duplicate: float = 0.2) -> None:
        self.rng = np.random.default_rng(seed)
        self.loss, self.delay, self.duplicate = loss, delay, duplicate
        self.due: dict[int, list[tuple[int, int, Sums]]] = {}
        self.now = 0

    def run(self, robots: dict[int, RunningSums], rounds: int) -> None:
        ids = sorted(robots)
        for _ in range(rounds):
            self.now += 1
            arrived = self.due.pop(self.now, [])
            for place in self.rng.permutation(len(arrived)).tolist():  # reordering within a round too
                receiver, sender, message = arrived[place]
                if receiver in robots:
                    robots[receiver].step(sender, message)
            near: dict[int, list[int]] = {i: [] for i in ids}
            for i, j in zip(ids, ids[1:] + ids[:1], strict=True):
                if i != j and self.rng.random() < 0.5:
                    near[i].append(j)
                    near[j].append(i)
            for i, robot in robots.items():
                message = robot.tick(self.now, near[i])
                for j in near[i]:
                    self.post(j, i, message)

    def post(self, receiver: int, sender: int, message: Sums) -> None:
        for _ in range(1 + (self.rng.random() < self.duplicate)):
            if self.rng.random() >= self.loss:
                arrival = self.now + 1 + int(self.rng.integers(self.delay + 1))
                self.due.setdefault(arrival, []).append((receiver, sender, message))


def team(values: np.ndarray) -> dict[int, RunningSums]:
    return {i: RunningSums(i, value) for i, value in enumerate(values)}


def worst(robots: dict[int, RunningSums], average: np.ndarray) -> float:
    return max(float(abs(robot.estimate - average).max()) for robot in robots.values())


def total(robots: dict[int, RunningSums]) -> list[int]:
    """Total mass held and in transit, in exact integer units, from the counters at both ends of each link."""
    held = np.sum([np.array(robot._held, dtype=object) for robot in robots.values()], axis=0)
    for i, robot in robots.items():
        for j, link in robot._links.items():
            back = robots[j]._links.get(i) if j in robots else None
            assert back is None or back.session == link.session
            held = held + np.array(link.given, dtype=object)
            held = held - np.array(back.received if back else [0] * len(link.given), dtype=object)
    return list(held)


def test_a_single_robot_estimates_its_own_value() -> None:
    robot = RunningSums(0, np.array([2.5, -1.0]))
    assert robot.tick(0, []) == Sums(0, ())
    np.testing.assert_array_equal(robot.estimate, [2.5, -1.0])


def test_two_linked_robots_converge() -> None:
    robots = team(np.array([[0.0], [1.0]]))
    for tick in range(100):
        messages = [robots[i].tick(tick, [1 - i]) for i in (0, 1)]
        for i in (0, 1):
            robots[i].step(1 - i, messages[1 - i])
    assert worst(robots, np.array([0.5])) < 1e-12


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(5))
def test_the_average_is_exact_over_the_worst_radio_on_a_graph_that_changes_every_round(seed: int) -> None:
    """50 % loss, delay up to 5 rounds, reordering, duplication; `swarm bench averaging` counts the rounds."""
    values = np.random.default_rng(seed).uniform(-10, 10, (8, 2))
    robots, radio = team(values), Radio(seed)
    radio.run(robots, 900)
    for _ in range(100):  # and stays so
        radio.run(robots, 1)
        assert worst(robots, values.mean(axis=0)) < 1e-9


def test_plain_averaging_on_the_same_radio_is_biased() -> None:
    """The baseline: the same ring with x += 0.3 (last received - x) for each neighbour."""
    rng = np.random.default_rng(0)
    values = first = rng.uniform(-10, 10, 8)
    for _ in range(1000):
        heard = rng.random((2, 8)) < 0.25  # link there, message not lost
        values = values + 0.3 * (heard[0] * (np.roll(values, 1) - values) + heard[1] * (np.roll(values, -1) - values))
    assert np.ptp(values) < 1e-9
    assert abs(values.mean() - first.mean()) > 1e-2


def test_not_one_unit_is_lost_in_any_round() -> None:
    values = np.random.default_rng(3).uniform(-10, 10, (5, 1))
    robots, radio = team(values), Radio(3)
    radio.run(robots, 60)  # all links are up by then
    units = sum(robot._units[0] for robot in robots.values())
    for _ in range(200):
        radio.run(robots, 1)
        assert total(robots) == [units, 5 << 50]


def test_sums_are_correct_after_wrapping_around() -> None:
    """The same run with counters that start just below 2^64 gives identical masses."""
    runs = []
    for offset in (0, (1 << 64) - 12345):
        robots, radio = team(np.array([[1.0], [2.0], [6.0]])), Radio(1)
        for i, robot in robots.items():
            for j in set(robots) - {i}:
                link = robot._link(j, 1)
                link.session = 1
                link.given, link.received = [offset] * 2, [offset] * 2
        radio.run(robots, 300)
        runs.append([robot._held for robot in robots.values()])
    assert runs[0] == runs[1]


def test_survivors_reach_their_average_once_a_failed_robot_is_forgotten() -> None:
    values = np.random.default_rng(4).uniform(-10, 10, (6, 1))
    robots, radio = team(values), Radio(4)
    radio.run(robots, 40)
    del robots[2]
    radio.run(robots, 600)
    assert worst(robots, values[[0, 1, 3, 4, 5]].mean(axis=0)) > 1e-3  # its mass is gone with it
    for robot in robots.values():
        robot.forget(2)
    radio.run(robots, 600)
    assert worst(robots, values[[0, 1, 3, 4, 5]].mean(axis=0)) < 1e-9


def test_restarted_and_joining_robots_count_once() -> None:
    values = np.random.default_rng(5).uniform(-10, 10, (6, 1))
    robots, radio = team(values[:5]), Radio(5)
    radio.run(robots, 300)
    robots[1] = RunningSums(1, values[1])
    robots[5] = RunningSums(5, values[5])
    robots[0].forget(4)  # the new robot takes the place of their link in the ring
    robots[4].forget(0)
    radio.run(robots, 900)
    assert worst(robots, values.mean(axis=0)) < 1e-9


def test_a_link_that_ends_biases_the_average_until_both_ends_forget_it() -> None:
    values = np.array([[0.0], [3.0], [9.0]])
    robots = team(values)

    def run(ticks: range, near: dict[int, list[int]]) -> None:
        for tick in ticks:
            messages = {i: robot.tick(tick, near[i]) for i, robot in robots.items()}
            for i, robot in robots.items():
                for j in near[i]:
                    robot.step(j, messages[j])

    line = {0: [1], 1: [0, 2], 2: [1]}
    run(range(1), {0: [1, 2], 1: [0, 2], 2: [0, 1]})
    robots[2].tick(1, [0])  # half of its mass and weight never arrives
    run(range(2, 200), line)
    assert worst(robots, np.array([(12.0 - 4.5) / 2.5])) < 1e-9
    robots[0].forget(2)
    robots[2].forget(0)
    run(range(200, 400), line)
    assert worst(robots, values.mean(axis=0)) < 1e-9


def test_a_robot_forgotten_by_one_side_is_counted_correctly_on_return() -> None:
    values = np.random.default_rng(6).uniform(-10, 10, (4, 1))
    robots, radio = team(values), Radio(6)
    radio.run(robots, 100)
    robots[0].forget(1)
    radio.run(robots, 900)
    assert worst(robots, values.mean(axis=0)) < 1e-9


def test_the_average_follows_inputs_that_change() -> None:
    values = np.random.default_rng(7).uniform(-10, 10, (5, 1))
    robots, radio = team(values), Radio(7)
    radio.run(robots, 50)
    for i, robot in robots.items():
        robot.update(values[i] * 2 + i)
    radio.run(robots, 800)
    assert worst(robots, (values * 2 + np.arange(5)[:, None]).mean(axis=0)) < 1e-9


def test_the_estimate_is_held_while_nearly_all_weight_is_in_transit() -> None:
    """Nothing arrives for 200 rounds: mass over weight would be 0 / 0, or the remainder of roundings."""
    robot = RunningSums(0, np.array([3.0]))
    for tick in range(200):
        robot.tick(tick, [1, 2, 3])
        assert robot.estimate[0] == pytest.approx(3.0, abs=1e-9)


def test_messages_round_trip_and_corrupt_ones_change_nothing() -> None:
    robot, other = RunningSums(0, np.array([1.0])), RunningSums(1, np.array([-3.0]))
    first = robot.tick(5, [1])
    held = list(robot._held)
    other.tick(4, [0])
    other.step(0, first)  # a neighbour that has answered gets a share from the next message on
    sent = other.tick(5, [0])
    assert msgspec.msgpack.decode(msgspec.msgpack.encode(sent), type=Sums) == sent
    for message in (
        Sums(6, ()),
        Sums(6, (Given(0, 5, (1,)),)),
        Sums(6, (Given(0, 5, (1, 2, 3)),)),
        Sums(6, (Given(0, 4, (7, 7)),)),  # of an older session
        Sums(6, (Given(3, 5, (7, 7)),)),  # for another robot
        Sums(6, (Given(0, 300, (7, 7)),)),  # of a session that cannot have started yet
    ):
        robot.step(1, message)
    robot.step(9, sent)  # from an unknown sender
    assert robot._held == held
    robot.step(1, sent)
    robot.step(1, sent)  # twice
    assert robot._held == [held[0] - (3 << 41), held[1] + (1 << 49)]  # half of -3, half a weight


def test_a_neighbour_that_never_answers_gets_no_share() -> None:
    swarm = [RunningSums(i, np.array([value])) for i, value in enumerate((1.0, 4.0))]
    for tick in range(200):
        messages = [robot.tick(tick, [1 - i, 7]) for i, robot in enumerate(swarm)]  # the link from 7 is one-way
        for i, message in enumerate(messages):
            swarm[1 - i].step(i, message)
    assert [robot.estimate[0] for robot in swarm] == pytest.approx([2.5, 2.5], abs=1e-11)


@pytest.mark.parametrize("value", [[np.nan], [1e9], 3.0])
def test_values_out_of_range_are_rejected(value: object) -> None:
    with pytest.raises(ConsensusError, match="between -8192 and 8192"):
        RunningSums(0, np.asarray(value))


def test_a_wrong_shape_or_zero_resolution_is_rejected() -> None:
    with pytest.raises(ConsensusError, match=r"shape \(2,\), was \(1,\)"):
        RunningSums(0, np.zeros(1)).update([1.0, 2.0])
    with pytest.raises(ConsensusError, match="resolution is 0"):
        RunningSums(0, np.zeros(1), resolution=0.0)
