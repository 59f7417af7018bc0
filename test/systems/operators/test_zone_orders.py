"""`close`, `reopen` and `free`: in the log, at a station, and on simulated robots."""

from __future__ import annotations

import json
from itertools import permutations
from typing import Any
from unittest.mock import DEFAULT, Mock

import msgspec
import pytest
from support.zoned_world import zoned_world
from systems.operators.test_robot_orders import ALICE, BOB, PEOPLE, SWARM, Robot, said

from swarm_consensus import Simulation
from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.errors import InputError
from swarm_consensus.motion.behaviour import Task
from swarm_consensus.network.keys import PrivateKey
from swarm_consensus.robot.active_orders import ActiveOrders
from swarm_consensus.robot.disk import MemoryDisk
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.systems.operators import zone_orders
from swarm_consensus.systems.operators.commands import Commands, bring, read_line
from swarm_consensus.systems.operators.order_syntax import ZoneArgs, order
from swarm_consensus.systems.operators.roles import Body, Order, Revoke, ruling_of, sign
from swarm_consensus.systems.operators.station import desk
from swarm_consensus.systems.operators.zone_orders import ZoneFollower, ZoneOrders

NOW = 1_800_000_000  # s


class RestoredLog:
    """A state machine with one tick per second, which is restored from its snapshot after each entry."""

    def __init__(self) -> None:
        self.machine = Commands(dict(PEOPLE), SWARM, rate=1)

    def give(self, body: Body, received: int, key: PrivateKey = BOB, signed: int = 0) -> str:
        index = self.machine.count + 1
        answer = self.machine.apply(index, bring(0, received, sign(key, 1000 * signed or index, body, SWARM)))
        snapshot, self.machine = self.machine.snapshot(), RestoredLog().machine
        self.machine.restore(snapshot)
        return ruling_of(answer).why


def about(action: str, tick: int | None = None, zone: str = "room") -> Body:
    return order(action, ZoneArgs(zone, ("a",) * (action == "free"), tick))


def test_a_snapshot_without_such_orders_keeps_the_released_format() -> None:
    log = RestoredLog()
    empty = log.machine.snapshot()
    assert len(msgspec.msgpack.decode(empty)) == 7
    log.give(about("close"), 1)
    log.machine.restore(empty)
    assert not log.machine.zones.closed


@pytest.mark.parametrize(("last", "tick", "is_closed"), [("close", 3, True), ("close", 2, True), ("reopen", 3, False)])
def test_the_newest_order_holds_in_any_sequence_of_arrival(last: str, tick: int, is_closed: bool) -> None:
    for orders in permutations([about("close", 1), about("reopen", 2), about(last, tick), about("reopen", 9, "gate")]):
        log = RestoredLog()
        for each in orders:
            log.give(each, 50)
        assert ("room" in log.machine.zones.closed) == is_closed


def test_a_delayed_order_counts_from_its_signature() -> None:
    log = RestoredLog()
    log.give(about("close"), NOW + 1, ALICE, NOW + 1)
    assert log.give(about("reopen"), NOW + 30, BOB, NOW) == "alice ordered 'close' since: give it anew"
    log.give(about("free"), NOW + 30, BOB, NOW + 2)
    log.give(about("free", NOW), NOW + 40, BOB, NOW + 40)  # an older one that was signed again
    assert log.machine.zones.freed == (("room", "a", NOW + 2),)


def test_a_stored_free_of_version_0_5_0_frees_only_the_place_in_its_zone() -> None:
    log = RestoredLog()
    log.give(Order("free", msgspec.msgpack.encode(["room", ["a"], NOW])), NOW, BOB, NOW)
    log.give(order("free", ZoneArgs("room", ("b",), NOW, is_off_floor=True)), NOW + 1, BOB, NOW + 1)
    assert log.machine.zones.freed == (("room", "a", NOW), ("room", "b", NOW))
    assert log.machine.zones.off_floor == (("room", "b", NOW),)
    stored = msgspec.msgpack.encode([{}, {}, [["room", "a", NOW]]])
    assert msgspec.msgpack.decode(stored, type=ZoneOrders).off_floor == ()


def test_a_closure_outlasts_its_author_but_its_false_date_does_not() -> None:
    log = RestoredLog()
    log.give(about("close"), NOW)
    log.give(Revoke(BOB.public.raw), 5, ALICE)
    assert "room" in log.machine.zones.closed
    assert log.give(about("reopen"), 6, ALICE) == ""


def test_the_state_is_bounded_and_forgets_no_closure(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(zone_orders, "MOST_CLOSED", 2)
    monkeypatch.setattr(zone_orders, "REMEMBERED", 2)
    log = RestoredLog()
    for action, zones in (("close", "abc"), ("reopen", "def"), ("free", "ghi")):
        denials = [log.give(about(action, zone=zone), 1) for zone in zones]
        assert ("limit" in denials[-1]) == (action == "close")
    state = log.machine.zones
    assert [*state.closed, *state.reopened, *[each[0] for each in state.freed]] == list("abefhi")


def test_a_restarted_robot_keeps_a_zone_closed_until_its_log_has_caught_up() -> None:
    disk, orders, state = MemoryDisk(), ActiveOrders(Task("go_to")), ZoneOrders()
    ZoneFollower(ActiveOrders(orders.task), disk).follow(state.after("close", ZoneArgs("room"), 1, "bob"), False)
    follower = ZoneFollower(orders, disk)
    for is_behind in (True, False):
        follower.follow(state, is_behind)
        assert ("room" in orders.closed_zones) == is_behind


def test_closure_is_stored_once_the_disk_works_again() -> None:
    disk, task = MemoryDisk(), Task("go_to")
    faulty = Mock(wraps=disk)
    faulty.save.side_effect = [StorageError("full"), DEFAULT]
    follower, state = ZoneFollower(ActiveOrders(task), faulty), ZoneOrders().after("close", ZoneArgs("room"), 1, "bob")
    for _ in range(3):
        follower.follow(state, False)
    ZoneFollower(restarted := ActiveOrders(task), disk)
    assert restarted.closed_zones == {"room"}


def test_the_log_denies_an_unknown_zone() -> None:
    machine = Robot().run(said(about("close"))).desk.machine
    assert read_line(machine.lines[0]).ruling.why == "there is no zone 'room'; the world has no zones"
    assert not machine.zones.closed


@pytest.mark.parametrize(
    ("words", "to", "why"),
    [
        ("close aisle4", "", "the nearest names are 'aisle_4', "),
        ("close " + "\udc80" * 99, "", "there is no zone"),
        ("close", "", "takes ZONE"),
        ("reopen room", "a", "applies to all robots"),
        ("free room", "", "--to"),
        ("free", "", "--to"),
        ("free room", "d", "no robot or group 'd'"),
        ("free aisle_4", "a", "has no capacity"),
    ],
    ids=range(8),
)
def test_a_station_refuses(words: str, to: str, why: str) -> None:
    with pytest.raises(InputError, match=why):
        desk(parse(json.dumps(zoned_world()), "zoned"), "ada", words.split(), "simulated", to=list(to))


def test_a_station_takes_free_without_a_zone() -> None:
    world = zoned_world(zones=[])
    assert desk(parse(json.dumps(world), "zoned"), "ada", ["free"], "simulated", to=["a"])


@pytest.mark.parametrize(
    ("keys", "why"),
    [
        ({"zone": "rom"}, "did you mean 'room'"),
        ({"order": "close"}, "zone is missing"),
        ({"zone": "room"}, "to is missing"),
    ],
)
def test_a_world_file_is_refused(keys: dict[str, Any], why: str) -> None:
    with pytest.raises(InputError, match=why):
        parse(json.dumps(zoned_world({"at_s": 1, "order": "free"} | keys)), "zoned")


def entry_time(world: dict[str, Any]) -> tuple[float, list[str]]:
    """Return when b enters the room, s, and the denials."""
    with Simulation(world, physics="kinematic") as simulation:
        while (state := simulation.step()).positions[1][0] > 4.0:
            assert not simulation.done
        return state.time, [each["why"] for each in simulation.verdict().metrics["rulings"] if each["why"]]


@pytest.mark.slow
@pytest.mark.release
def test_a_robot_waits_for_a_closed_zone_also_after_a_restart() -> None:
    orders = [{"at_s": at, "order": action, "zone": "room"} for at, action in ((0, "close"), (25, "reopen"))]
    world = zoned_world(*orders, faults=[{"robot": "b", "crash_s": 8, "restart_s": 10}])
    del world["zones"][0]["capacity"]
    assert entry_time(world)[0] > 25


@pytest.mark.slow
@pytest.mark.release
def test_only_a_free_after_the_failure_gives_the_place_to_another_robot() -> None:
    orders = [{"at_s": at, "order": "free", "zone": "room", "to": ["a"]} for at in (7, 45)]
    time, denials = entry_time(zoned_world(*orders, faults=[{"robot": "a", "crash_s": 8}]))
    assert time > 45
    assert denials == ["a is being received: switch it off and take it out first"]
