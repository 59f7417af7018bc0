"""Capacity loans: safety at every tick under any network fault, liveness, and mutants that break a rule."""

from __future__ import annotations

from collections.abc import Callable

import numpy as np
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from swarm_consensus.optimization import loans
from swarm_consensus.optimization.checks import OptimizationError
from swarm_consensus.optimization.loans import GUARD, Loans, Purse, potential

SPAN = 20
NEED = {0: 9.0, 1: 0.0, 2: 0.5, 3: 4.0}  # of robots that own 3 each: 13.5 wanted of 12


class Station:
    """Robots that lend to each other under packet loss, delay, duplication and crashes."""

    def __init__(self, seed: int, loss: float, delay: int, make: Callable[..., Purse] = Purse, hops: bool = False):
        self.rng = np.random.default_rng(seed)
        self.loss, self.delay, self.make, self.hops = loss, delay, make, hops
        self.purses: dict[int, Purse] = {i: make(i, 3.0, SPAN, ramp=0.7) for i in NEED}
        self.psi = dict.fromkeys(NEED, 0.0)
        self.heard: dict[int, dict[int, float]] = {i: {} for i in NEED}
        self.due: list[tuple[int, int, int, float, Loans]] = []
        self.tick = 0

    def step(self, wanted: dict[int, float]) -> float:
        """Advance one tick and return the total use."""
        now, later = [], []
        for each in self.due:
            (now if each[0] <= self.tick else later).append(each)
        self.due = later
        for _, receiver, sender, psi, said in now:
            if receiver in self.purses:
                self.purses[receiver].hear(sender, self.tick, said)
                self.heard[receiver][sender] = psi
        used = {i: purse.use(self.tick, wanted[i]) for i, purse in self.purses.items()}
        for i, purse in self.purses.items():
            spare = 3.0 - wanted[i]
            self.psi[i] = potential(self.psi[i], spare, list(self.heard[i].values()))
            if self.tick % 3 == 0:
                wishes = {j: self.psi[i] - psi for j, psi in self.heard[i].items() if psi < self.psi[i]}
                purse.lend(self.tick, wishes, wanted[i])
            for j in self.purses:
                if j != i and (not self.hops or abs(i - j) == 1):
                    self.send(i, j, purse.said)
        self.tick += 1
        return sum(used.values())

    def send(self, sender: int, receiver: int, said: Loans) -> None:
        for _ in range(1 + (self.rng.random() < 0.1)):
            if self.rng.random() >= self.loss:
                due = self.tick + 1 + int(self.rng.integers(self.delay + 1))
                self.due.append((due, receiver, sender, self.psi[sender], said))

    def restart(self, robot: int) -> None:
        self.purses[robot] = self.make(robot, 3.0, SPAN, ramp=0.7, since=self.tick)


def wishes(rng: np.random.Generator) -> dict[int, float]:
    return {i: float(rng.choice([0.0, 1.0, 3.0, 12.0])) for i in NEED}


@pytest.mark.release
@settings(max_examples=15, deadline=None)
@given(st.integers(0, 2**32), st.floats(0.0, 1.0), st.integers(0, 30), st.booleans())
def test_total_use_never_exceeds_the_limit(seed: int, loss: float, delay: int, hops: bool) -> None:
    station = Station(seed, loss, delay, hops=hops)
    rng = np.random.default_rng(seed + 1)
    wanted, dead = wishes(rng), dict.fromkeys(NEED, False)
    for _ in range(100):
        if rng.random() < 0.1:
            wanted = wishes(rng)
        if rng.random() < 0.03:
            victim = int(rng.integers(len(NEED)))
            if dead[victim]:
                station.restart(victim)
            else:
                station.purses.pop(victim)
            dead[victim] = not dead[victim]
        assert station.step(wanted) <= 12.0 * (1.0 + 1e-12)


@pytest.mark.slow
def test_a_restarted_robot_does_not_use_capacity_that_it_lent_on() -> None:
    """On a path, 0 lends to 1 and 1 to 2. Then 1 restarts and receives 0's promise again."""
    for seed in range(5):
        station = Station(seed, 0.2, 2, hops=True)
        for tick in range(90):
            if tick == 45:
                station.restart(1)
            hungry = (0, 1, 3) if tick >= 45 else (3,)
            assert station.step({i: 12.0 if i in hungry else 0.0 for i in NEED}) <= 12.0 * (1.0 + 1e-12)


@pytest.mark.slow
def test_a_use_changes_no_faster_than_its_ramp_also_when_loans_end() -> None:
    station, rng = Station(3, 0.3, 3), np.random.default_rng(3)
    before = dict.fromkeys(NEED, 0.0)
    for tick in range(300):
        if tick == 150:
            station.loss = 1.0  # total packet loss from here on: all loans expire
        station.step(NEED if tick < 150 else wishes(rng))
        for i, purse in station.purses.items():
            assert abs(purse.used - before[i]) <= 0.7 + 1e-9
            before[i] = purse.used
    assert all(purse.used <= 3.0 + 1e-9 for purse in station.purses.values())


@pytest.mark.parametrize("hops", [False, True])
@pytest.mark.parametrize("seed", range(3))
def test_demand_is_met_when_capacity_suffices(seed: int, hops: bool) -> None:
    wanted = {0: 8.0, 1: 0.0, 2: 0.0, 3: 4.0}  # 12 in total; the first robot is reached over two relays
    station = Station(seed, 0.3, 2, hops=hops)
    for _ in range(200):
        used = station.step(wanted)
    assert used == pytest.approx(12.0, abs=0.1)


def test_a_failed_robots_loans_return_but_its_share_does_not() -> None:
    station = Station(0, 0.0, 0)
    wanted = {0: 8.0, 1: 0.0, 2: 0.0, 3: 4.0}
    for _ in range(100):
        station.step(wanted)
    del station.purses[0]
    station.heard = {i: {j: psi for j, psi in heard.items() if j != 0} for i, heard in station.heard.items()}
    for _ in range(100):
        used = station.step(wanted | {3: 12.0})
    assert used == pytest.approx(9.0, abs=0.1)


def test_a_restarted_robot_uses_nothing_until_its_promises_expire() -> None:
    purse = Purse(0, 3.0, SPAN, since=50)
    assert purse.use(50, 2.0) == 0.0
    assert purse.use(50 + SPAN + GUARD, 2.0) == 0.0
    assert purse.use(51 + SPAN + GUARD, 2.0) == 2.0


class Believer(Purse):
    """A mutant that ignores the available capacity."""

    def room(self, tick: int) -> float:
        return np.inf


class Forgetful(Purse):
    """A mutant that takes back loans before they expire."""

    def lend(self, tick, wishes, kept):  # type: ignore[no-untyped-def]
        self._lent.drop(10**9)
        super().lend(tick, wishes, kept)


class Hasty(Purse):
    """A mutant that does not wait after a restart."""

    def __post_init__(self) -> None:
        self.since = 0
        super().__post_init__()


@pytest.mark.parametrize("mutant", [Believer, Forgetful, Hasty])
def test_a_mutant_overloads_the_source(mutant: type[Purse]) -> None:
    station = Station(0, 0.3, 3, mutant)
    for _ in range(60):
        station.step({0: 12.0, 1: 0.0, 2: 0.0, 3: 0.0})
    station.restart(1)
    assert max(station.step({0: 12.0, 1: 12.0, 2: 12.0, 3: 0.0}) for _ in range(SPAN)) > 12.5


def test_without_a_mutant_the_same_is_safe() -> None:
    station = Station(0, 0.3, 3)
    for _ in range(60):
        station.step({0: 12.0, 1: 0.0, 2: 0.0, 3: 0.0})
    assert station.purses[0].used > 6.0
    station.restart(1)
    assert max(station.step({0: 12.0, 1: 12.0, 2: 12.0, 3: 0.0}) for _ in range(SPAN)) <= 12.0


def test_a_byzantine_lender_can_overload_the_source() -> None:
    # documented in docs/specification/optimization.md: promises are not checked against the lender's share
    purse = Purse(0, 3.0, SPAN)
    lie = Loans((0,), np.array([50.0], dtype="<f4").tobytes(), ((1.0, 10),))
    purse.hear(1, 0, lie)
    assert purse.use(0, 100.0) == 53.0


@pytest.mark.parametrize(
    "said",
    [
        Loans((0,), b"abc", ((1.0, 10),)),
        Loans((1,), np.array([5.0], dtype="<f4").tobytes(), ((1.0, 10),)),
        Loans((0,), np.array([np.nan], dtype="<f4").tobytes(), ((1.0, 10),)),
        Loans((0,), np.array([-5.0], dtype="<f4").tobytes(), ((1.0, 10),)),
        Loans((0,), np.array([5.0], dtype="<f4").tobytes(), ((float("nan"), 10), (2.0, 10), (1.0, 10**9))),
    ],
)
def test_malformed_promises_are_ignored(said: Loans) -> None:
    purse = Purse(0, 3.0, SPAN)
    purse.hear(1, 0, said)
    assert purse.use(0, 100.0) == 3.0


@pytest.mark.parametrize("wrong", [{"share": -1.0}, {"span": 3}, {"ramp": 0.0}, {"share": float("nan")}])
def test_invalid_settings_are_rejected(wrong: dict[str, float]) -> None:
    with pytest.raises(OptimizationError, match="must be"):
        Purse(**({"own": 0, "share": 3.0, "span": SPAN} | wrong))  # type: ignore[arg-type]


@settings(max_examples=60, deadline=None)
@given(st.integers(0, 2**32), st.integers(1, 6), st.integers(1, 5))
def test_the_largest_part_is_the_one_a_search_finds(seed: int, rows: int, robots: int) -> None:
    rng = np.random.default_rng(seed)
    lent = rng.uniform(0.0, 2.0, (rows, robots)) * rng.integers(0, 2, (rows, robots))
    more = rng.uniform(0.0, 3.0, robots)
    caps = lent.sum(axis=1) + rng.uniform(0.0, 4.0, rows)
    part = loans._largest_part(caps, lent, more)
    assert (np.maximum(lent, part * more).sum(axis=1) <= caps).all()
    further = part + 1e-6
    assert part == 1.0 or (np.maximum(lent, further * more).sum(axis=1) > caps).any()


def test_the_potential_gives_the_required_flow() -> None:
    spare = np.array([3.0, 0.0, 0.0, -3.0])  # on a line: all must pass on 3
    psi = np.zeros(4)
    for _ in range(4000):
        psi = np.array([potential(psi[i], spare[i], [psi[j] for j in (i - 1, i + 1) if 0 <= j < 4]) for i in range(4)])
    np.testing.assert_allclose(-np.diff(psi), 3.0, rtol=1e-2)
    assert potential(1.0, 5.0, []) == 0.0
