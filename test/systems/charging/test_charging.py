"""Dock occupancy, the energy reserve, and the charging planner on a robot."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from types import SimpleNamespace

import numpy as np
import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from swarm_consensus.agreement.lease import LeaseSettings
from swarm_consensus.agreement.memory_storage import MemoryStorage
from swarm_consensus.agreement.semaphore import Ask, GiveBack, Reclaim, Renew, Semaphores, pack
from swarm_consensus.motion.behaviour import Task
from swarm_consensus.network.decoded_frame import note
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.config import AgentConfig, BatteryModel
from swarm_consensus.robot.equipment import Equipment
from swarm_consensus.robot.messages import TickInput
from swarm_consensus.robot.vehicle import VEHICLES
from swarm_consensus.safety.ledger import Ledger, Seat
from swarm_consensus.systems.charging import charging_task as charging
from swarm_consensus.systems.charging.charging_task import ChargingPlanner
from swarm_consensus.systems.charging.component import ChargingComponent
from swarm_consensus.systems.charging.docks import DockConfig, DockModel
from swarm_consensus.systems.charging.permits import DockPermits
from swarm_consensus.systems.charging.reserve import reserve
from swarm_consensus.systems.shared_log.component import LogComponent
from swarm_consensus.systems.shared_log.log_node import LogConfig

PLACES = 2
DOCK = DockModel("west", np.zeros(2), 1.5, 40.0, np.array([[1.2, 0.0], [-1.2, 0.0]]))
ORDERS = DockConfig((DOCK,), (("west", ((0, 0), (0, 1))),), LeaseSettings(400, 10, 20))
BATTERY = BatteryModel(400.0, 1.0, 5.0, 50.0)


class Table:
    """A stub neighbour table: last known positions and their ticks."""

    def __init__(
        self, places: list[tuple[float, float]], news: list[int], rho: list[float], lost: tuple[int, ...] = ()
    ) -> None:
        self._places, self._news = np.array([[*place, 0.0] for place in places]), news
        self.rho = np.array(rho)
        self.lost, self.silent = lost, SimpleNamespace(absent=())

    def positions(self, robots: range) -> np.ndarray:
        return self._places[list(robots)]

    def newest(self, robot: int) -> int:
        return self._news[robot]


def robot(own: int, count: int, orders: Callable[..., AgentConfig], log: list[bytes]) -> ChargingPlanner:
    """Return a planner that has applied these log commands, one per tick from tick 10."""
    semaphores = Semaphores(ORDERS.counts)
    permits = DockPermits(own, ORDERS, semaphores)
    config = orders(index=own, count=count, kind="rover", battery=BATTERY)
    found = ChargingPlanner(config, permits, Ledger([Seat()] * count), None)  # type: ignore[arg-type]
    found.occupancy.remember(9)
    for tick, command in enumerate(log, start=10):
        permits.begin(tick)
        semaphores.apply(tick, command)
        found.occupancy.remember(tick)
    return found


def room(found: ChargingPlanner, own: int, table: Table) -> bool:
    grant = found.rights.grant("west")
    return grant is not None and found.occupancy.has_room(0, grant.token, table, table)  # type: ignore[arg-type]


AWAY = (9.0, 9.0)


def test_holder_may_enter_an_empty_dock(orders: Callable[..., AgentConfig]) -> None:
    found = robot(0, 3, orders, [pack(Ask("west", 0))])
    assert room(found, 0, Table([AWAY] * 3, [20] * 3, [0.1] * 3))


@pytest.mark.parametrize(
    ("where", "news", "rho", "counts"),
    [
        ((1.0, 0.0), 20, 0.0, True),  # stands on it
        ((1.6, 0.0), 20, 0.0, True),  # its body may be
        ((1.8, 0.0), 20, 0.5, False),  # near by, but seen after its permit had ended: it does not go in any more
        ((1.8, 0.0), 12, 0.5, True),  # last seen when it had its permit: it may have gone in since
        ((2.8, 0.0), 12, 0.5, False),  # not so far
        ((9.0, 0.0), -1, 0.0, True),  # never heard of: may be anywhere
    ],
)
def test_robot_with_expired_permit_counts_if_it_may_be_on_the_dock(
    orders: Callable[..., AgentConfig], where: tuple[float, float], news: int, rho: float, counts: bool
) -> None:
    # 1 and 2 have the two permits; both are taken from them, and 0 and 3 come to them
    log = [pack(Ask("west", each)) for each in (1, 2, 0, 3)]
    log += [pack(Reclaim("west", token, 0)) for token in (1, 2)]
    places = [AWAY, where, (0.0, 0.0), AWAY]
    first, second = (robot(own, 4, orders, log) for own in (0, 3))
    table = Table(places, [20, news, 20, 20], [0.0, rho, 0.0, 0.0])
    # robot 2 is certainly there, so at most one slot is free; robot 0 has priority over robot 3
    assert room(first, 0, table) == (not counts)
    assert not room(second, 3, table)


@pytest.mark.parametrize(
    ("where", "news", "lost", "places"),
    [
        ((1.0, 0.0), 20, (1,), 1),  # lies on it
        ((1.0, 0.0), 20, (), 0),  # stands on it, and will leave
        ((1.8, 0.0), 20, (1,), 0),  # lies beside it
        ((1.8, 0.0), 12, (1,), 1),  # last seen beside it, with its permit
        ((9.0, 0.0), -1, (1,), 1),  # never heard of, and presumed dead: may lie there
    ],
)
def test_lost_robots_block_the_slots_they_may_occupy(
    orders: Callable[..., AgentConfig], where: tuple[float, float], news: int, lost: tuple[int, ...], places: int
) -> None:
    found = robot(0, 3, orders, [pack(Ask("west", 1)), pack(Ask("west", 0)), pack(Reclaim("west", 1, 0))])
    table = Table([AWAY, where, AWAY], [20, news, 20], [0.0, 0.5, 0.0], lost)
    assert found.occupancy.blocked(0, table, table) == places  # type: ignore[arg-type]


@pytest.mark.release
@settings(deadline=None, suppress_health_check=[HealthCheck.function_scoped_fixture])  # it gives a function
@given(data=st.data())
def test_capacity_holds_however_far_each_log_copy_lags(orders: Callable[..., AgentConfig], data: st.DataObject) -> None:
    count = 5
    log: list[bytes] = []
    out: list[tuple[int, int]] = []  # permits that are out: robot and token
    semaphores = Semaphores(ORDERS.counts)
    stranded: set[int] = set()  # on the dock without a permit: cut off, or dead
    for _ in range(data.draw(st.integers(1, 12))):
        who = data.draw(st.integers(0, count - 1))
        if who in stranded:
            continue
        grants = {grant.robot: grant.token for grant in semaphores.places["west"].grants}
        if who not in grants:
            log.append(pack(Ask("west", who)))
        elif data.draw(st.booleans()):
            log.append(pack(GiveBack("west", who)))
        else:  # it is frozen there, and its permit goes to another
            log.append(pack(Reclaim("west", grants[who], 0)))
            stranded.add(who)
        semaphores.apply(len(log), log[-1])
        if len(stranded) == PLACES:
            break
    out = [(grant.robot, grant.token) for grant in semaphores.places["west"].grants]
    places = [(0.5, 0.0) if each in stranded else AWAY for each in range(count)]
    table = Table(places, [50] * count, [0.0] * count)
    entered = 0
    for own, token in out:
        least = next(i for i in range(1, len(log) + 1) if token in tokens_after(log[:i]))
        known = data.draw(st.integers(least, len(log)))  # its copy of the log, which includes its own permit
        entered += room(robot(own, count, orders, log[:known]), own, table)
    assert entered + len(stranded) <= PLACES


def tokens_after(log: list[bytes]) -> set[int]:
    semaphores = Semaphores(ORDERS.counts)
    for index, command in enumerate(log, start=1):
        semaphores.apply(index, command)
    return {grant.token for grant in semaphores.places["west"].grants}


def test_without_letting_older_permits_go_first_two_take_one_place(
    orders: Callable[..., AgentConfig], monkeypatch: pytest.MonkeyPatch
) -> None:
    log = [pack(Ask("west", each)) for each in (1, 2, 0, 3)]
    log += [pack(Reclaim("west", token, 0)) for token in (1, 2)]
    table = Table([AWAY, (0.0, 0.0), AWAY, AWAY], [20] * 4, [0.0] * 4)
    found = {own: robot(own, 4, orders, log) for own in (0, 3)}
    assert [room(each, own, table) for own, each in found.items()] == [True, False]
    monkeypatch.setattr(DockPermits, "holders", lambda self, dock: iter(()))
    assert [room(each, own, table) for own, each in found.items()] == [True, True]


# --- on the robot -----------------------------------------------------------------------------------------------------


def equipped(orders: Callable[..., AgentConfig], **changes: object) -> AgentConfig:
    task = Task("patrol", points=np.array([[6.0, 0.0]]))
    log = LogConfig((0,))
    systems = (Equipment(LogComponent, log, founders=log.config(1)), Equipment(ChargingComponent.with_log, ORDERS))
    config = orders(count=1, kind="rover", task=task, battery=BATTERY, systems=systems)
    return replace(config, **changes)  # type: ignore[arg-type]


def behind(reference: np.ndarray) -> tuple[float, float, float]:
    """Return the axle position of an east-facing rover whose controlled point is at the setpoint."""
    x, y, z = reference.tolist()
    return (x - VEHICLES["rover"].lookahead, y, z)


def drive(agent: Agent, at: Callable[..., object], charge: float, ticks: int, since: int = 1) -> list[np.ndarray]:
    """Simulate a robot that tracks its setpoint exactly. Its charge rises slowly, so that it stays on a dock."""
    path, place = [], (-6.0, 0.0, 0.06)
    for tick in range(since, since + ticks):
        tick_input = replace(at(tick, place), charge=min(charge + 5e-5 * (tick - since), 1.0))
        status = agent.tick(tick_input).status
        assert status is not None
        place = behind(status.reference)
        path.append(status.reference[:2].copy())
    return path


@pytest.mark.release
def test_full_of_charge_it_goes_round_the_dock_and_never_onto_it(
    orders: Callable[..., AgentConfig], at: Callable[..., object]
) -> None:
    path = drive(Agent(equipped(orders)), at, 1.0, 800)
    assert np.hypot(*(path[-1] - [6.0, 0.0])) < 1.0
    # the tracking error bound is 0.18 m
    assert min(np.hypot(*point) for point in path) > DOCK.reach + 0.18


@pytest.mark.release
def test_low_on_charge_it_asks_goes_and_shows_its_token(
    orders: Callable[..., AgentConfig], at: Callable[..., object]
) -> None:
    agent = Agent(equipped(orders))
    path = drive(agent, at, 0.1, 600)
    assert min(np.hypot(*(path[-1] - spot)) for spot in DOCK.spots) < 0.2
    part = agent.part(ChargingComponent)
    assert part is not None
    assert part.errand.what == "charging at west"
    assert part.say(1000) == note(charging.TOPIC, charging.packed_token(charging.Token(0, 0, 1)))


@pytest.mark.release
def test_without_a_permit_it_waits_however_low_it_is(
    orders: Callable[..., AgentConfig], at: Callable[..., object], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(DockPermits, "left", lambda self, queue: 0)
    agent = Agent(equipped(orders))
    path = drive(agent, at, 0.1, 600)
    assert min(np.hypot(*point) for point in path) > DOCK.reach + 0.18
    part = agent.part(ChargingComponent)
    assert part is not None
    assert part.errand.what.startswith("waiting")
    (aim,) = part.intent().path()
    assert np.hypot(*(aim - path[-1])) < 0.3  # it aims at its own position, so others need not yield to it


@pytest.mark.release
def test_a_permit_that_is_not_renewed_any_more_makes_it_leave_in_time(
    orders: Callable[..., AgentConfig], at: Callable[..., object], monkeypatch: pytest.MonkeyPatch
) -> None:
    agent = Agent(equipped(orders))
    place = (-1.2, 0.0, 0.06)
    left = 400
    monkeypatch.setattr(DockPermits, "left", lambda self, queue: left)
    on_it_at_the_end = True
    for tick in range(1, 800):
        status = agent.tick(replace(at(tick, place), charge=0.2)).status
        assert status is not None
        place = behind(status.reference)
        if tick > 300:
            left = max(left - 1, 0)
        if left == 0:
            on_it_at_the_end = np.hypot(*place[:2]) <= DOCK.reach  # of its body: as the dock sees it
            break
    assert not on_it_at_the_end


def test_the_reserve_covers_the_way_and_the_wait() -> None:
    # 5 others, two places: 3 turns of 400 J / 39 W and 10 s of ways; 4 m at (5 + 1 / 0.6) J/m, half as far again
    turns = 3 * (400 / 39 + 4 * 1.5 / 0.6)
    assert reserve(BATTERY, (DOCK,), 6, 0.6, 4.0, 12.0) == pytest.approx(
        1.5 * 4.0 * (5.0 + 1.0 / 0.6) + turns + 12.0 + 0.06 * 400
    )


def test_blocked_slots_increase_the_reserve() -> None:
    free, blocked = (reserve(BATTERY, (DOCK,), 6, 0.6, 4.0, 12.0, dead) for dead in (0, 1))
    assert blocked - free == pytest.approx(2 * (400 / 39 + 4 * 1.5 / 0.6))  # five turns instead of three
    assert reserve(BATTERY, (DOCK,), 6, 0.6, 4.0, 12.0, 2) == blocked  # it assumes at least one slot


def test_renewals_by_a_robot_that_lost_its_permit_change_nothing() -> None:
    semaphores = Semaphores(ORDERS.counts)
    for index, command in enumerate([Ask("west", 0), Reclaim("west", 1, 0), Renew("west", 1, 7)], start=1):
        semaphores.apply(index, pack(command))
    assert semaphores.places["west"].grants == []


def test_robot_without_a_battery_reading_stops(
    orders: Callable[..., AgentConfig], at: Callable[..., TickInput]
) -> None:
    agent, place = Agent(equipped(orders)), (-6.0, 0.0, 0.06)
    modes = [
        agent.tick(replace(at(tick, place), charge=charge)).status for tick, charge in enumerate((None, 0.9, None))
    ]
    assert [status.mode for status in modes if status is not None] == [
        "waiting for the battery state",
        "moving",
        "moving",
    ]


def test_robot_whose_battery_falls_silent_stops(
    orders: Callable[..., AgentConfig], at: Callable[..., TickInput]
) -> None:
    agent, place = Agent(equipped(orders)), (-6.0, 0.0, 0.06)
    agent.tick(replace(at(0, place), charge=0.5))
    last = 30 * agent.config.rate
    modes = [agent.tick(at(tick, place)).status.mode for tick in (last, last + 1)]
    assert modes == ["moving", "waiting for the battery state"]
    assert agent.parts.context.energy.charge == 0.5  # by which it bids for tasks
    assert agent.tick(replace(at(last + 2, place), charge=0.5)).status.mode == "moving"


@pytest.mark.release
def test_a_robot_that_starts_again_on_a_dock_goes_on_charging(
    orders: Callable[..., AgentConfig], at: Callable[..., object]
) -> None:
    """In the first ticks after a restart its log does not show its permit yet."""
    config = equipped(orders)
    disk = MemoryStorage(config.founders)
    *_, last = drive(Agent(config, disk), at, 0.1, 600)
    again, place = Agent(config, disk), behind(np.array([*last, 0.06]))
    for tick in range(601, 700):
        status = again.tick(replace(at(tick, place), charge=0.5)).status
        assert status is not None
        place = behind(status.reference)
        assert np.hypot(*place[:2]) < DOCK.reach
    assert again.part(ChargingComponent).errand.what == "charging at west"  # type: ignore[union-attr]
