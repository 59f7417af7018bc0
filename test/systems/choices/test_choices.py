"""Consensus ADMM on robots: convergence under packet loss, membership changes, malformed and Byzantine offers."""

from __future__ import annotations

from collections.abc import Callable, Sequence

import msgspec
import numpy as np
import pytest
from msgspec import Raw

from swarm_consensus.motion.behaviour import Task
from swarm_consensus.network.frame import ROOM as FRAME
from swarm_consensus.network.frame import Choices, Frame, decode, encode, messages_of, packed
from swarm_consensus.optimization import NegotiatorSettings
from swarm_consensus.optimization.cruise import Cruise
from swarm_consensus.optimization.field import blended, grid
from swarm_consensus.optimization.negotiator import Offer
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.equipment import Equipment
from swarm_consensus.robot.messages import Odometry
from swarm_consensus.systems.choices.choices import ROOM, Chart, Choice, Chooser, Policy, Surveyor, chosen_in
from swarm_consensus.systems.choices.component import ChoicesComponent
from swarm_consensus.systems.choices.power import Power, Share
from swarm_consensus.systems.choices.settling import ChoiceInput, Settling

SPEEDS = [Cruise(0.6, 0.6, 0.1, 1.0), Cruise(0.05, 1.0, 0.1, 1.0), Cruise(0.1, 1.2, 0.1, 0.6)]
BASIS = grid([[-3, -3], [3, 3]], 2.0)


def policy(robot: int, count: int = 3) -> Policy:
    cruise = SPEEDS[robot % 3]
    return Policy(
        "speed", cruise, np.array([cruise.best]), 1, NegotiatorSettings(robots=count, absolute=1e-7, relative=1e-7)
    )


def chart(robot: int = 0) -> Chart:
    basis = blended(BASIS, np.random.default_rng(0).uniform(-3, 3, (300, 2)))
    return Chart("gas", basis, 0.1, 0.25, 0, NegotiatorSettings(penalty=2.0, robots=3, windows=0, single=True))


def power(robot: int, count: int = 3) -> Power:
    settings = NegotiatorSettings(penalty=10.0, robots=count, windows=0)
    return Power("charge", 5.0, (1.0, 0.2, 0.2)[robot % 3], 0.015, 20.0, np.inf, 40, np.zeros(2), 5.0, settings)


def at(x: float, y: float, tick: int = 0) -> Odometry:
    return Odometry(tick, np.array([x, y, 1.0]), np.array([0.0, 0.0, 0.0, 1.0]), np.zeros(3), np.zeros(3))


class Swarm:
    """Choosers connected by a lossy radio with one tick of latency."""

    def __init__(self, orders: Callable[[int], Choice], count: int = 3, loss: float = 0.0) -> None:
        self.orders, self.loss, self.rng = orders, loss, np.random.default_rng(1)
        self.robots = {i: self.chooser(i) for i in range(count)}
        self.said: dict[int, Choices] = {}
        self.place: Callable[[int, int], tuple[float, float]] = lambda robot, tick: (0.0, 0.0)
        self.reading: Callable[[float, float], float] = lambda x, y: 0.0
        self.spoil: Callable[[int, Choices], Choices] = lambda sender, message: message
        self.lost: tuple[int, ...] = ()
        self.parted: frozenset[int] = frozenset()  # a pair without a link
        self.ticks = 0

    def chooser(self, robot: int) -> Chooser:
        return Chooser(robot, (self.orders(robot),), fresh=20, patience=60)

    def run(self, ticks: int) -> None:
        for _ in range(ticks):
            for i, robot in self.robots.items():
                for sender, message in self.said.items():
                    if sender != i and {sender, i} != self.parted and self.rng.random() >= self.loss:
                        robot.take_offers(sender, self.spoil(sender, message))
            self.said = {}
            for i, robot in self.robots.items():
                x, y = self.place(i, self.ticks)
                raw = robot.tick(self.ticks, at(x, y), (self.reading(x, y),), self.lost, charge=0.2)
                message = messages_of(decode(encode(framed(raw, i))))[0]
                assert isinstance(message, Choices)
                self.said[i] = message
            self.ticks += 1

    def values(self, name: str) -> np.ndarray:
        return np.array([robot.value(name) for robot in self.robots.values()])


def framed(raw: Raw, sender: int = 0) -> Frame:
    return Frame(sender, 0, 0, (0.0, 0.0, 0.0), (0.0, 0.0, 0.0), b"", False, (raw,))


def best(costs: Sequence[Cruise]) -> float:
    speeds = np.linspace(0.1, 0.6, 500_001)
    return float(speeds[sum(cost.hurry / speeds + cost.energy * speeds**2 for cost in costs).argmin()])


@pytest.mark.parametrize("loss", [0.0, 0.4])
def test_all_settle_on_the_best_speed_and_know_that_they_have(loss: float) -> None:
    swarm = Swarm(policy, loss=loss)
    assert not swarm.robots[0].settled("speed")
    swarm.run(400)
    np.testing.assert_allclose(swarm.values("speed").ravel(), best(SPEEDS), atol=3e-6)
    assert all(robot.settled("speed") for robot in swarm.robots.values())


def test_converged_flag_reaches_a_restarted_robot_while_the_topology_changes() -> None:
    """Moving robots meet a new neighbour every few ticks, so they never all converge at once again."""
    swarm = Swarm(policy)
    swarm.run(400)
    swarm.robots[2] = swarm.chooser(2)
    calm = []
    for tick in range(40):
        others = {i: robot for i, robot in swarm.robots.items() if i != 2}
        if tick % 3 == 0:
            others[0]._parts[0].negotiator._meet([10 + tick], swarm.ticks)  # type: ignore[attr-defined]
        swarm.run(1)
        calm.append(swarm.robots[2]._parts[0].negotiator.done)  # type: ignore[attr-defined]
    assert not any(calm)
    assert swarm.robots[2].settled("speed")
    swarm.robots = {2: swarm.robots[2], 3: swarm.chooser(3)}  # it relays the flag
    swarm.run(2)
    assert swarm.robots[3].settled("speed")


def test_one_alone_takes_its_own_best() -> None:
    swarm = Swarm(policy, count=1)
    swarm.run(20)
    assert swarm.values("speed")[0, 0] == pytest.approx(SPEEDS[0].best, abs=1e-6)


@pytest.mark.release
def test_lost_robot_is_excluded_and_counts_again_after_a_restart() -> None:
    swarm = Swarm(policy, loss=0.2)
    swarm.run(150)
    del swarm.robots[0]
    swarm.lost = (0,)
    swarm.run(300)
    np.testing.assert_allclose(swarm.values("speed").ravel(), best(SPEEDS[1:]), atol=3e-6)
    swarm.robots[0], swarm.lost = swarm.chooser(0), ()
    swarm.run(300)
    np.testing.assert_allclose(swarm.values("speed").ravel(), best(SPEEDS), atol=3e-6)


@pytest.mark.release
@pytest.mark.parametrize("dropped", [False, True])
def test_losing_a_link_at_convergence_disturbs_no_robot(dropped: bool, monkeypatch: pytest.MonkeyPatch) -> None:
    if dropped:  # mutant: expire silent neighbours even at convergence

        def always(part: Settling, now: ChoiceInput) -> Offer:
            part.negotiator.expire(now.tick - part._patience)
            return keeping(part, now)

        keeping = Settling.round
        monkeypatch.setattr(Settling, "round", always)
    swarm, apart = Swarm(lambda robot: policy(robot, 4), count=4), []
    swarm.run(500)
    swarm.parted = frozenset({0, 1})
    for _ in range(200):
        swarm.run(1)
        apart.append(abs(swarm.values("speed") - best([*SPEEDS, SPEEDS[0]])).max())
    assert (max(apart) > 1e-3) == dropped
    swarm.lost = (3,)  # now the best speed is another one, and what the two last offered each other is out of date
    del swarm.robots[3]
    swarm.run(400)
    np.testing.assert_allclose(swarm.values("speed").ravel(), best(SPEEDS), atol=1e-5)


@pytest.mark.release
def test_maps_become_the_central_fit_while_robots_move() -> None:
    swarm = Swarm(chart, loss=0.2)
    swarm.place = lambda robot, tick: (min(-3.0 + 0.125 * tick, 3.0), 2.0 * robot - 2.0)
    swarm.reading = lambda x, y: 5.0 * float(np.exp(-0.5 * ((x - 1.0) ** 2 + y * y) / 4.0))
    swarm.run(350)
    central = np.zeros((chart().basis.size,) * 2), np.zeros(chart().basis.size)
    for robot in range(3):
        surveyor = Surveyor(chart())
        for tick in range(350):
            x, y = swarm.place(robot, tick)
            surveyor.measure(at(x, y), (swarm.reading(x, y),))
        assert surveyor.survey.count == 25  # every 0.25 m of 6 m
        term = surveyor.survey.term()
        central[0][:] += term.hessian
        central[1][:] -= term.linear
    told = [chosen_in([message], (chart(),)) for message in swarm.said.values()]
    found = np.array([each[0] for each in told if each is not None])
    np.testing.assert_allclose(found, np.tile(np.linalg.solve(*central), (3, 1)), atol=2e-4)
    np.testing.assert_allclose(swarm.values("gas"), np.tile([1.0, 0.0], (3, 1)), atol=0.3)


def test_a_robot_that_stands_still_measures_once() -> None:
    surveyor = Surveyor(chart())
    assert [surveyor.measure(at(0.0, 0.0), (1.0,)), surveyor.measure(at(0.1, 0.0), (9.0,))] == [True, False]
    assert not surveyor.measure(None, (1.0,))
    assert not surveyor.measure(at(5.0, 0.0), (float("nan"),))
    assert not surveyor.measure(at(5.0, 0.0), ())


@pytest.mark.release
def test_power_goes_where_it_is_worth_most_and_no_further() -> None:
    swarm = Swarm(power, loss=0.2)
    worst = 0.0
    for _ in range(200):
        swarm.run(1)
        worst = max(worst, swarm.values("charge").sum())
    # worth 0.8, 0.16, 0.16 at a charge of 0.2: 15 W to the first leave it a price of 0.35 > 0.16
    np.testing.assert_allclose(swarm.values("charge").ravel(), [15.0, 0.0, 0.0], atol=0.01)
    assert worst <= 15.0 * (1.0 + 1e-12)


def test_a_liar_draws_all_to_its_own_speed_within_the_limits_of_each() -> None:
    # the limit that docs/specification/optimization.md names: offers are not trimmed
    swarm = Swarm(policy)

    def insisting(sender: int, message: Choices) -> Choices:
        if sender != 2:
            return message
        entry = msgspec.msgpack.decode(message.entries[0])
        count = len(entry[9]) // 8
        entry[9] = np.full(count, 50.0).astype("<f8").tobytes()
        return Choices((Raw(msgspec.msgpack.encode(entry)),))

    swarm.spoil = insisting
    swarm.run(400)
    assert swarm.values("speed")[:2].ravel() == pytest.approx([1.0, 1.0])  # their own upper limits, not 50


def test_a_liars_price_moves_shares_and_never_the_sum() -> None:
    swarm = Swarm(power)

    def greedy(sender: int, message: Choices) -> Choices:
        if sender != 1:
            return message
        share = msgspec.msgpack.decode(message.entries[0], type=Share)
        numbers = np.full(len(share.offer.values) // 8, -40.0).astype("<f8").tobytes()
        share = msgspec.structs.replace(
            share, offer=msgspec.structs.replace(share.offer, values=numbers), potential=-1e6
        )
        return Choices((Raw(msgspec.msgpack.encode(share)),))

    swarm.spoil = greedy
    for _ in range(200):
        swarm.run(1)
        assert swarm.values("charge").sum() <= 15.0 * (1.0 + 1e-12)


@pytest.mark.parametrize("orders", [policy, chart, power])
def test_no_bytes_of_a_neighbour_stop_a_tick(orders: Callable[[int], Choice]) -> None:
    swarm, rng = Swarm(orders), np.random.default_rng(0)

    def noise(sender: int, message: Choices) -> Choices:
        kind = rng.integers(4)
        data = bytearray(bytes(message.entries[0]))
        if kind == 0:
            return Choices(())
        if kind == 1:
            data[int(rng.integers(len(data)))] = int(rng.integers(256))
        if kind == 2:
            return Choices((Raw(msgspec.msgpack.encode([1, None, "x", 2.5e300])),))
        return Choices((Raw(bytes(data)),)) if decodes(data) else Choices((Raw(b"\xc0"),))

    def decodes(data: bytearray) -> bool:
        try:
            msgspec.msgpack.decode(bytes(data))
        except (msgspec.DecodeError, UnicodeDecodeError, ValueError):
            return False
        return True

    swarm.spoil = noise
    swarm.run(60)
    assert all(np.isfinite(swarm.values(orders(0).name)).ravel())


@pytest.mark.parametrize("orders", [policy, chart, power])
def test_message_fits_its_byte_budget_with_many_neighbours(orders: Callable[[int], Choice]) -> None:
    swarm = Swarm(orders, count=24)
    for _ in range(12):
        swarm.run(1)
        assert max(len(packed(message)) for message in swarm.said.values()) <= ROOM
    assert ROOM < FRAME


@pytest.mark.release
def test_robots_converge_when_offers_are_sent_in_turns() -> None:
    swarm = Swarm(lambda robot: policy(robot, 6), count=6)
    for robot in swarm.robots.values():
        robot._parts[0].negotiator.most = 2  # type: ignore[attr-defined]
    swarm.run(450)
    np.testing.assert_allclose(swarm.values("speed").ravel(), best(SPEEDS * 2), atol=1e-5)


def test_a_robot_holds_until_the_speed_is_settled_and_then_keeps_to_it(orders, at) -> None:  # type: ignore[no-untyped-def]
    task = Task("go_to", goal=np.array([50.0, 0.0, 1.0]), agreed_speed="speed")
    agent = Agent(orders(count=1, systems=(Equipment(ChoicesComponent, (policy(0, 1),)),), task=task))
    status = agent.tick(at(0)).status
    assert status is not None
    assert status.mode == "settling speed"
    assert not status.velocity.any()
    for tick in range(1, 40):
        status = agent.tick(at(tick, tuple(status.reference))).status  # the vehicle follows its setpoint
    assert status is not None
    assert status.mode == "moving"
    assert np.linalg.norm(status.desired) == pytest.approx(SPEEDS[0].best, abs=1e-6)
    assert [value.name for value in status.values] == ["speed"]
