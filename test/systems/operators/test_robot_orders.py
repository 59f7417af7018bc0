"""`OrderDesk` with a scripted log: authorisation, halts, restarts, floods and orders to subsets."""

from __future__ import annotations

import msgspec
import numpy as np
import pytest
from hypothesis import given
from hypothesis import strategies as st
from systems.operators.desks import CONFIG

from swarm_consensus.agreement.machines import unpack
from swarm_consensus.motion.behaviour import Shape, Task
from swarm_consensus.network.frame import Note
from swarm_consensus.network.keys import PrivateKey
from swarm_consensus.network.seal import Identity
from swarm_consensus.robot.active_orders import ActiveOrders
from swarm_consensus.robot.disk import MemoryDisk
from swarm_consensus.robot.identity import Freshness, Person, Trust
from swarm_consensus.robot.messages import Obeyed
from swarm_consensus.systems.operators.commands import bring, read_line
from swarm_consensus.systems.operators.in_force import in_force
from swarm_consensus.systems.operators.order_syntax import (
    Altitude,
    Behave,
    Fence,
    Form,
    Goto,
    OrderValidator,
    Waypoints,
    changed,
    order,
)
from swarm_consensus.systems.operators.orders import AROUND, MAGIC, OrderDesk, packet_of, read_answer
from swarm_consensus.systems.operators.roles import PURPOSE, Body, Grant, Order, Request, Revoke, _covered, sign

ALICE, BOB, EVE = (PrivateKey(bytes([each]) * 32) for each in (1, 2, 3))
ROBOT = PrivateKey(b"r" * 32)
SWARM = b"desk"
FRESH = Freshness(fresh_ticks=20, ask_ticks=4, delay_ticks=6)
PEOPLE = (
    (ALICE.public.raw, Person("alice", "administrator", 0, 0)),
    (BOB.public.raw, Person("bob", "operator", 0, 0)),
)
GOTO = order("goto", Goto([1.0, 2.0]))


class Robot:
    """An `OrderDesk` with a one-member log that applies at once and serves reads if `answers` is set."""

    def __init__(
        self,
        answers: bool = True,
        people: tuple[tuple[bytes, Person], ...] = PEOPLE,
        behind: bool = False,
        disk: MemoryDisk | None = None,
    ) -> None:
        trust = Trust(SWARM, "identity", tuple(Identity(ROBOT.public) for _ in range(3)), people, FRESH)
        self.disk = disk or MemoryDisk()
        self.desk = OrderDesk(CONFIG, trust, 480, behind=behind, disk=self.disk)
        self.answers, self.desk.leads = answers, True
        self.tick = 0
        self.index = 0
        self.obeyed: list[int] = []

    def run(self, *packets: bytes, ticks: int = 1, log: bool = True) -> Robot:
        """Receive packets, then advance some ticks."""
        for packet in packets:
            self.desk.take_request(packet, self.tick)
        for _ in range(ticks):
            brought, token = self.desk.wanted(self.tick)
            for command in brought if log else ():
                self.apply(command)
            self.desk.served([token] if token is not None and self.answers else [])
            if self.desk.decide(self.tick):
                self.obeyed.append(self.tick)
            self.tick += 1
        return self

    def apply(self, command: bytes) -> None:
        found = unpack(command)
        assert found is not None
        self.index += 1
        self.desk.machine.apply(self.index, found[1])

    def settle(self, body: Body, key: PrivateKey, number: int) -> None:
        """Commit a request that another robot proposed."""
        self.index += 1
        self.desk.machine.apply(self.index, bring(1, self.tick, sign(key, number, body, SWARM)))


def said(body: Body, key: PrivateKey = BOB, number: int = 1, swarm: bytes = SWARM) -> bytes:
    return packet_of(sign(key, number, body, swarm))


def refused(robot: Robot) -> dict[str, int]:
    return dict(robot.desk.refused)


def disarmed(desk: OrderDesk) -> str:
    """Return why the orders disarm a robot, or ''."""
    orders = ActiveOrders(CONFIG.task)
    desk.restrain(orders)
    return "" if orders.disarmed is None else orders.disarmed.text


def test_an_order_is_obeyed_once_however_often_it_is_heard() -> None:
    robot = Robot().run(*[said(GOTO)] * 3, ticks=10).run(said(GOTO), ticks=10)
    assert len(robot.obeyed) == 1
    assert len(robot.desk.machine.lines) == 1
    goal = robot.desk.task(Task("rendezvous"), 1.5).goal
    assert goal is not None
    assert goal.tolist() == [1.0, 2.0, 1.5]


def test_a_robot_that_the_log_does_not_answer_denies_and_says_why_and_answers_all_the_same() -> None:
    robot = Robot(answers=False)
    robot.settle(GOTO, BOB, 1)
    robot.run(said(GOTO, number=2), said(GOTO, number=2), ticks=30, log=False)
    assert robot.obeyed == []
    assert robot.desk.status("armed", "").denied.startswith("bob: goto: roles are not known to be fresh")
    (note,) = robot.desk.notes()
    answer = read_answer(Note("ruling", args_of(note)))
    assert answer is not None
    assert not answer[1].allowed
    assert answer[1].index == 0  # not final
    robot.answers = True
    assert robot.run(ticks=8).obeyed  # it may: his role was never taken


def args_of(note: bytes) -> bytes:
    return msgspec.Raw(msgspec.msgpack.encode(msgspec.msgpack.decode(note)[2]))


def test_an_order_that_is_learnt_of_after_its_author_was_revoked_is_not_obeyed_nor_when_he_is_taken_back() -> None:
    robot = Robot()
    robot.settle(GOTO, BOB, 1)
    robot.settle(Revoke(BOB.public.raw), ALICE, 1)
    assert robot.run(ticks=10).obeyed == []
    robot.settle(Grant(BOB.public.raw, "bob", "operator"), ALICE, 2)
    assert robot.run(ticks=10).obeyed == []
    robot.settle(GOTO, BOB, 2)
    assert robot.run(ticks=10).obeyed


def test_an_order_for_which_the_log_had_no_room_is_brought_again_when_it_is_repeated() -> None:
    robot = Robot().run(said(GOTO), ticks=10, log=False)
    assert robot.run(said(GOTO), ticks=90).obeyed == []
    assert len(robot.run(said(GOTO), ticks=10).obeyed) == 1
    assert len(robot.desk.machine.lines) == 1


def test_an_order_of_a_newer_station_that_nobody_here_can_read_does_not_fill_the_journal() -> None:
    body = b"\x92\xa7reroute\x01"
    signature = BOB.sign(PURPOSE, _covered(SWARM, 1, body))
    packet = packet_of(msgspec.msgpack.encode(Request(BOB.public.raw, 1, body, signature)))
    robot = Robot()
    for _ in range(40):
        robot.run(packet, ticks=10)
    assert len(robot.desk.machine.lines) == 1


def in_force_on(robot: Robot) -> list[tuple[str, int]]:
    return [(each["action"], each["index"]) for each in in_force({0: robot.desk.status("armed", "")})]


def test_a_halt_is_in_force_before_it_commits_and_until_it_is_lifted() -> None:
    robot = Robot().run(said(order("halt", robots=[0])), log=False)
    assert robot.desk.status("armed", "").obeyed == (Obeyed(0, "bob", "halt", 0, to_all=False),)
    robot.settle(order("halt", robots=[0]), BOB, 1)
    assert in_force_on(robot.run(ticks=10, log=False)) == [("halt", 1)]
    robot.settle(order("resume"), BOB, 2)
    assert in_force_on(robot.run(ticks=10, log=False)) == []


ROUTE = order("route", Waypoints.through([[1, 1], [2, 1, 1.5]]))
FORM = order("formation", Form([[0.0, 0.0], [1.0, 0.0], [2.0, 0.0]]))


@pytest.mark.parametrize(
    ("orders", "applying"),
    [
        ([GOTO, order("behaviour", Behave("coverage"))], ["behaviour"]),
        ([order("behaviour", Behave("coverage")), GOTO], ["goto"]),
        ([GOTO, FORM], ["goto", "formation"]),
        ([FORM, GOTO], ["formation", "goto"]),
        ([FORM, ROUTE], ["route"]),
        ([ROUTE, order("altitude", Altitude(2.0)), GOTO], ["altitude", "goto"]),
        ([order("home"), order("arm")], ["arm"]),
        ([order("arm"), order("land")], ["arm", "land"]),
        ([order("halt"), order("arm")], ["halt", "arm"]),
    ],
)
def test_replaced_orders_are_not_in_force(orders: list[Order], applying: list[str]) -> None:
    robot = Robot()
    for number, each in enumerate(orders, 1):
        robot.settle(each, ALICE, number)
    assert [action for action, _ in in_force_on(robot.run(ticks=10))] == applying


def test_restored_orders_have_their_points_and_their_authors_name() -> None:
    corners = [(-3.0, -3.0), (3.0, -3.0), (3.0, 3.0), (-3.0, 3.0)]

    def settle(robot: Robot) -> Robot:
        robot.settle(Grant(EVE.public.raw, "eve", "commander"), ALICE, 1)
        robot.settle(order("fence", Fence(corners, (0.5, 2.0))), EVE, 1)
        robot.settle(ROUTE, BOB, 1)
        return robot.run(ticks=10)

    restarted = Robot(behind=True, disk=settle(Robot()).disk)
    route = Obeyed(3, "bob", "route", 0, True, ((1.0, 1.0), (2.0, 1.0, 1.5)))
    assert restarted.desk.status("armed", "").obeyed[1] == route
    fence = Obeyed(2, "eve", "fence", 0, True, tuple(corners), (0.5, 2.0))
    assert settle(restarted).desk.status("armed", "").obeyed == (fence, route)


def test_halt_is_obeyed_at_once_and_lifted_only_through_the_log() -> None:
    robot = Robot(answers=False).run(said(order("halt")), log=False)
    assert robot.desk.halted == "halted by bob"
    robot.settle(order("resume"), ALICE, 1)
    robot.answers = True
    robot.run(ticks=10)
    assert robot.desk.halted  # resumed without knowing of the halt
    robot.settle(order("halt"), BOB, 1)
    robot.settle(order("resume"), ALICE, 2)
    assert robot.run(ticks=10).desk.halted == ""
    assert robot.run(said(order("halt")), ticks=2).desk.halted == ""  # a replay


def test_a_stranger_can_not_even_halt() -> None:
    forged = said(order("halt"), BOB)[:-1] + bytes([said(order("halt"), BOB)[-1] ^ 1])
    robot = Robot().run(said(order("halt"), EVE), forged, said(order("halt"), BOB, swarm=b"other"), ticks=5)
    assert robot.desk.halted == ""
    (line,) = map(read_line, robot.desk.machine.lines)
    assert line is not None
    assert (line.ruling.allowed, line.ruling.action) == (False, "halt")
    assert line.ruling.why == f"key {EVE.public.fingerprint} is not known"
    assert refused(robot) == {"stranger": 1, "forged": 2}
    (note,) = robot.desk.notes()
    answer = read_answer(Note("ruling", args_of(note)))
    assert answer is not None
    assert answer[1].why == line.ruling.why


def test_a_flood_of_strangers_neither_fills_the_journal_nor_the_log() -> None:
    robot = Robot()
    for number in range(200):
        robot.run(said(GOTO, PrivateKey(number.to_bytes(32, "big")), number + 1), ticks=1)
    assert len(robot.desk.machine.lines) == 1  # in ten seconds
    for number in range(200):
        robot.settle(GOTO, PrivateKey((1000 + number).to_bytes(32, "big")), 1)
    assert len(robot.desk.machine.lines) == 100
    robot.settle(GOTO, BOB, 1)
    assert robot.run(ticks=10).obeyed
    assert refused(robot) == {"stranger": 200}


def test_a_revoked_operator_can_not_halt_once_it_is_known() -> None:
    robot = Robot()
    robot.settle(Revoke(BOB.public.raw), ALICE, 1)
    assert robot.run(said(order("halt")), ticks=5).desk.halted == ""
    assert "dismissed" in robot.desk.status("armed", "").denied


def test_revoked_operator_is_denied_and_not_asked_to_sign_again() -> None:
    robot = Robot()
    for body, key, number in ((Revoke(BOB.public.raw), ALICE, 1), (GOTO, BOB, 9)):
        robot.settle(body, key, number)
    (note,) = robot.run(said(GOTO), ticks=5).desk.notes()
    answer = read_answer(Note("ruling", args_of(note)))
    assert answer is not None
    assert (answer[0].newest, answer[1].why) == (0, "key bob (dismissed) has no role")


def test_a_halt_that_only_one_robot_heard_outlives_its_restart_and_is_brought_into_the_log() -> None:
    robot = Robot(answers=False).run(said(order("halt")), ticks=2, log=False)
    again = Robot(disk=robot.disk)
    assert again.desk.halted == "halted by bob"
    again.run(ticks=5)
    assert again.desk.machine.standing["motion"].order.action == "halt"
    again.settle(order("resume"), ALICE, 1)
    assert again.run(ticks=10).desk.halted == ""
    assert Robot(disk=robot.disk).desk.halted == ""


def test_a_lifted_halt_that_is_replayed_to_a_robot_that_starts_again_is_forgotten_once_the_log_answers() -> None:
    robot = Robot().run(said(order("halt")), ticks=10)
    robot.settle(order("resume"), ALICE, 1)
    robot.run(ticks=10)
    again = Robot(answers=False, behind=True, disk=robot.disk).run(said(order("halt")), ticks=5, log=False)
    again.desk.machine.restore(robot.desk.machine.snapshot())
    again.answers = True
    assert again.run(ticks=20).desk.halted == ""


def test_a_halt_that_a_robot_hears_before_the_log_answers_it_holds_from_then_on() -> None:
    robot = Robot(answers=False, behind=True).run(said(order("halt")), ticks=5, log=False)
    robot.answers = True
    robot.run(ticks=10, log=False)
    assert robot.desk.halted == "halted by bob"
    assert Robot(disk=robot.disk).desk.halted == "halted by bob"


def test_a_halt_that_was_heard_while_the_clock_was_ahead_can_be_lifted_by_others_once_it_is_right() -> None:
    robot = Robot()
    robot.tick = 2 * 3600 * 20
    robot.run(said(order("halt"), ALICE), ticks=5, log=False)
    again = Robot(disk=robot.disk).run(ticks=80)
    assert again.desk.halted == "halted by alice"
    assert again.run(said(order("resume"), BOB), ticks=40).desk.halted == ""


class Cut(MemoryDisk):
    """A disk that loses power after some writes."""

    left = 1000

    def save(self, name: str, data: bytes) -> None:
        """Write, if there is power."""
        self.left -= 1
        if self.left >= 0:
            super().save(name, data)


@pytest.mark.parametrize("writes", [0, 1, 2])
def test_power_failure_while_lifting_a_halt_does_not_keep_it(writes: int) -> None:
    disk = Cut()
    robot = Robot(disk=disk).run(said(order("halt")), ticks=10)
    disk.left = writes
    robot.settle(order("resume"), ALICE, 1)
    robot.run(ticks=10)
    disk.left = 1000
    again = Robot(behind=True, disk=disk)
    again.desk.machine.restore(robot.desk.machine.snapshot())
    assert again.run(ticks=20).desk.halted == ""


def test_a_halt_of_somebody_whom_a_new_log_does_not_know_can_be_lifted() -> None:
    robot = Robot(answers=False).run(said(order("halt")), ticks=2, log=False)
    again = Robot(people=PEOPLE[:1], disk=robot.disk).run(ticks=200)
    assert again.desk.halted
    assert again.desk.machine.lines == []
    again.settle(order("resume"), ALICE, 1)
    assert again.run(ticks=10).desk.halted == ""


@pytest.mark.slow
def test_neither_strangers_nor_the_revoked_keep_a_halt_from_being_heard_or_fill_the_journal() -> None:
    robot = Robot(people=(*PEOPLE, (EVE.public.raw, Person("eve", "operator", 0, 0))))
    robot.settle(Revoke(EVE.public.raw), ALICE, 1)
    for number in range(1, 200):
        strangers = [said(GOTO, PrivateKey(bytes([each]) * 32)) for each in range(10, 15)]
        robot.run(*[said(GOTO, EVE, 5 * number + each) for each in range(5)], *strangers)
    assert len(robot.desk.machine.lines) == 2
    for number in range(2000, 2200):
        robot.settle(GOTO, EVE, number)
    assert len(robot.desk.machine.lines) == 101
    assert robot.desk.machine.roles.numbers[EVE.public.raw] == 2199  # an old request never counts again
    assert robot.run(*strangers, said(order("halt"))).desk.halted


def test_the_newest_of_each_kind_is_in_force_and_a_goal_goes_with_a_formation() -> None:
    robot = Robot()
    slots = [[0.0, 0.0], [1.0, 0.0], [2.0, 0.0]]
    for number, each in enumerate((order("formation", Form(slots)), order("goto", Goto([3.0, 3.0])), GOTO), 1):
        robot.settle(each, BOB, number)
    task = robot.run(ticks=10).desk.task(Task("coverage"), 0.0)
    assert task.behaviour == "formation"
    assert task.goal is not None
    assert task.goal.tolist() == [1.0, 2.0, 0.0]
    assert len(task.slots) == 3


def test_an_ordered_formation_has_places_for_all_and_stays_as_it_is() -> None:
    """It replaces the mission's centre robot and shape sequence."""
    slots = np.array([[1.0, 0.0, 0.0], [2.0, 0.0, 0.0]])
    led = Task("formation", slots=slots, centre=0, shapes=(Shape(30.0, slots),))
    task = changed(led, [order("formation", Form([[0.0, 0.0], [1.0, 0.0], [2.0, 0.0]]))], 0.0)
    assert (len(task.slots), task.centre, task.shapes) == (3, None, ())
    assert changed(led, [GOTO], 0.0).centre == 0  # the leader goes there, and the others about it


def test_a_flood_of_forgeries_costs_a_few_signatures_a_tick() -> None:
    robot, looked = Robot(), []
    roles = robot.desk.machine.roles
    robot.desk.machine.roles.is_signed = lambda request: bool(looked.append(request))  # type: ignore[method-assign]
    robot.run(*(said(GOTO, number=number) for number in range(1, 50)))
    assert len(looked) == 4
    assert refused(robot) == {"forged": 49}
    assert roles.numbers == {}


def test_what_is_too_long_for_the_log_is_refused_and_the_longest_fits() -> None:
    long = order("formation", Form([[1.0 / 3.0, 2.0 / 3.0]] * 20))
    assert refused(Robot().run(said(long))) == {"oversized": 1}
    for robots in range(1, 20):
        packet = said(order("formation", Form([[1.0 / 3.0, 2.0 / 3.0]] * robots)), number=2**53)
        robot = Robot()
        robot.desk.take_request(packet, 2**40)
        for command in robot.desk.wanted(2**40)[0]:
            assert len(command) + 24 <= 480  # a session's number, the command's, and how long it is
            robot.apply(command)
        packet = said(order("formation", Form([[1.0 / 3.0, 2.0 / 3.0]] * robots)), ALICE, 2**53)
        robot.desk.take_request(packet, 2**40)
        for command in robot.desk.wanted(2**40)[0]:  # the log has the fleet
            assert len(command) + 24 <= len(packet) - len(MAGIC) + AROUND


@given(st.binary(max_size=300))
def test_any_bytes_are_refused_and_nothing_comes_of_them(noise: bytes) -> None:
    robot = Robot().run(MAGIC + noise, ticks=2)
    assert sum(refused(robot).values()) == 1
    assert robot.desk.machine.lines == []


@pytest.mark.parametrize(
    ("given_order", "why"),
    [
        (order("goto", Goto([9.0, 0.0])), "the goal [9, 0] is outside of the fence"),
        (order("goto"), "what is said with 'goto' can't be read"),
        (order("behaviour", Behave("flockng")), "there is no behaviour 'flockng'; did you mean 'flocking'?"),
        (order("behaviour", Behave("formation")), "a formation needs its places: order 'formation'"),
        (order("behaviour", Behave("follow", 7)), "'follow' needs a robot of the swarm, its leader"),
        (order("formation", Form([[0.0, 0.0]])), "1 places for 3 robots, must be one for each"),
        (order("land", Goto([0.0, 0.0])), "'land' takes no words"),
    ],
)
def test_infeasible_order_is_denied_with_a_reason(given_order: Body, why: str) -> None:
    robot = Robot().run(said(given_order), ticks=10)
    assert robot.obeyed == []
    assert robot.desk.status("armed", "").denied.endswith(why)
    assert OrderValidator(CONFIG)(given_order) == why  # type: ignore[arg-type]


# arming, fences, and keys that expire


def test_arm_disarm_and_fence_take_a_commander_and_the_newest_counts() -> None:
    robot = Robot()
    square = Fence([(-3.0, -3.0), (3.0, -3.0), (3.0, 3.0), (-3.0, 3.0)])
    for number, each in enumerate((order("disarm"), order("fence", square)), 1):
        robot.settle(each, BOB, number)
    robot.run(said(order("disarm"), BOB, 3), ticks=10)
    assert (disarmed(robot.desk), robot.desk.fence) == ("", None)
    assert robot.desk.status("armed", "").denied == "bob: disarm: bob is operator, 'disarm' takes commander"
    robot.settle(order("disarm"), ALICE, 1)
    robot.settle(order("fence", square), ALICE, 2)
    robot.run(ticks=10)
    assert disarmed(robot.desk) == "disarmed by alice"
    assert robot.desk.fence == (5, square)
    assert len(robot.obeyed) == 1  # a fence changes what a robot is to do, to be disarmed does not
    robot.settle(order("arm"), ALICE, 3)
    assert disarmed(robot.run(ticks=10).desk) == ""


def test_fence_and_disarm_need_fresh_roles() -> None:
    robot = Robot(answers=False)
    robot.settle(order("disarm"), ALICE, 1)
    robot.settle(order("fence", Fence([(-3.0, -3.0), (3.0, -3.0), (3.0, 3.0)])), ALICE, 2)
    robot.run(ticks=50)
    assert (disarmed(robot.desk), robot.desk.fence) == ("", None)
    assert "roles are not known to be fresh" in robot.desk.status("armed", "").denied


def test_a_robot_that_starts_again_holds_until_the_log_has_told_it_what_was_ordered() -> None:
    robot = Robot(answers=False, behind=True).run(ticks=20)
    assert "the log has not answered" in robot.desk.halted
    robot.settle(order("disarm"), ALICE, 1)
    robot.answers = True
    robot.run(ticks=8)
    assert (robot.desk.halted, disarmed(robot.desk)) == ("", "disarmed by alice")
    assert Robot().desk.halted == ""  # at the first start there is nothing to be told


def test_restraining_orders_outlast_their_authors_revocation() -> None:
    carol = PrivateKey(b"\x04" * 32)
    people = (*PEOPLE, (carol.public.raw, Person("carol", "commander", 0, 0)))
    robot, square = Robot(people=people), Fence([(-3.0, -3.0), (3.0, -3.0), (3.0, 3.0), (-3.0, 3.0)])
    for number, each in enumerate((order("halt"), order("disarm"), order("fence", square)), 1):
        robot.settle(each, carol, number)
    robot.run(ticks=20)
    robot.settle(Revoke(carol.public.raw), ALICE, 1)
    for disk in (robot.disk, MemoryDisk()):
        again = Robot(people=people, behind=True, disk=disk)
        again.desk.machine.restore(robot.desk.machine.snapshot())
        again.run(ticks=20)
        assert again.desk.halted.startswith("halted by")
        assert disarmed(again.desk).startswith("disarmed by")
        assert again.desk.fence == robot.desk.fence is not None


@pytest.mark.parametrize("seed", range(16))
def test_robots_that_look_at_any_time_end_up_with_the_same_orders(seed: int) -> None:
    """Random orders, revocations and grants; the robots decide after every entry, sometimes, or only at the end."""
    rng = np.random.default_rng(seed)
    carol = PrivateKey(b"\x04" * 32)
    people = (*PEOPLE, (carol.public.raw, Person("carol", "commander", 0, 0)))
    robots = [Robot(people=people) for _ in range(4)]
    square = Fence([(-3.0, -3.0), (3.0, -3.0), (3.0, 3.0), (-3.0, 3.0)])
    given = [order(name) for name in ("halt", "resume", "land", "arm", "disarm")]
    given += [order("fence", square), *(order("goto", Goto([x, 1.0])) for x in (-2.0, 0.0, 2.0, 4.0))]
    for number in range(1, 30):
        who = (ALICE, BOB, carol)[rng.integers(3)]
        body: Body = given[rng.integers(len(given))]
        if rng.random() < 0.3:
            name, other = (("bob", BOB), ("carol", carol))[rng.integers(2)]
            raw, who = other.public.raw, ALICE
            body = Revoke(raw) if rng.random() < 0.6 else Grant(raw, name, "commander")
        for robot, often in zip(robots, (1.0, 0.5, 0.1, 0.0), strict=True):
            robot.settle(body, who, number)
            if rng.random() < often:
                robot.run(ticks=6)
    late = Robot(people=people)
    late.desk.machine.restore(robots[0].desk.machine.snapshot())
    ends = []
    for robot in (*robots, late):
        robot.run(ticks=10)
        orders = sorted((each.index, each.action) for each in robot.desk.status("", "").obeyed)
        goal = robot.desk.task(Task("rendezvous"), 1.5).goal
        ends.append(
            (orders, None if goal is None else goal.tolist(), bool(robot.desk.halted), bool(disarmed(robot.desk)))
        )
    assert ends == [ends[0]] * len(ends)


def test_revocation_lapses_motion_orders_and_restores_earlier_ones() -> None:
    robot = Robot()
    robot.settle(order("goto", Goto([-1.0, 0.0])), ALICE, 1)
    robot.run(ticks=10)
    robot.settle(GOTO, BOB, 1)
    robot.run(ticks=10)
    robot.settle(Revoke(BOB.public.raw), ALICE, 2)
    robot.run(ticks=10)
    goal = robot.desk.task(Task("rendezvous"), 1.5).goal
    assert goal is not None
    assert goal.tolist() == [-1.0, 0.0, 1.5]
    again = Robot(behind=True, disk=robot.disk)
    again.desk.machine.restore(robot.desk.machine.snapshot())
    assert [each.index for each in again.run(ticks=10).desk.status("", "").obeyed] == [1]


def test_a_restart_does_not_lift_what_a_denied_order_did_not() -> None:
    carol = PrivateKey(b"\x04" * 32)
    people = (*PEOPLE, (carol.public.raw, Person("carol", "commander", 0, 0)))
    robot = Robot(people=people)
    for number, each in enumerate((order("disarm"), order("halt")), 1):
        robot.settle(each, ALICE, number)
    robot.run(ticks=20)
    for number, each in enumerate((order("arm"), order("resume")), 1):
        robot.settle(each, carol, number)
    robot.settle(Revoke(carol.public.raw), ALICE, 3)  # before any robot has decided on them
    robot.run(ticks=20)
    again = Robot(people=people, behind=True, disk=robot.disk)
    again.desk.machine.restore(robot.desk.machine.snapshot())
    again.run(ticks=20)
    for desk in (robot.desk, again.desk):
        assert (desk.halted, disarmed(desk)) == ("halted by alice", "disarmed by alice")


EXPIRING = (PEOPLE[0], (BOB.public.raw, Person("bob", "operator", 100, 0)))  # at second 100


def state(robot: Robot, *seconds: int) -> None:
    """Apply a clock report from each of the three robots."""
    for number, second in enumerate(seconds):
        robot.index += 1
        robot.desk.machine.apply(robot.index, bring(number, second * 20, b""))


def test_robots_state_their_time_only_where_a_key_expires_and_not_more_often_than_every_30_s() -> None:
    assert Robot().desk.wanted(0)[0] == []
    robot = Robot(people=EXPIRING)
    assert [len(robot.desk.wanted(tick)[0]) for tick in (0, 1, 599, 600, 601)] == [1, 0, 0, 1, 0]


def test_an_order_under_a_key_that_expired_meanwhile_by_the_log_is_not_begun() -> None:
    robot = Robot(answers=False, people=EXPIRING)
    state(robot, 90, 90, 90)
    robot.tick = 90 * 20
    robot.settle(GOTO, BOB, 1)
    assert robot.desk.machine.standing["goal"].index == 4  # it was allowed
    state(robot, 101, 90, 101)
    robot.answers = True
    assert robot.run(ticks=10).obeyed == []
    assert robot.desk.status("armed", "").denied == (
        "bob: goto: the key of bob expired at second 100; by the log it is 101"
    )


def to(action: str, *robots: int, words: Goto | None = None) -> Order:
    return order(action, words, robots)


def test_only_addressed_robots_obey() -> None:
    robot = Robot().run(said(to("goto", 1, 2, words=Goto([1.0, 2.0]))), ticks=5)
    assert not robot.obeyed
    assert robot.desk.task(Task("rendezvous"), 1.5).goal is None
    robot.run(said(to("halt", 1), number=2), ticks=5)
    assert not robot.desk.halted
    assert robot.run(said(to("halt", 0, 1), number=3)).desk.halted == "halted by bob"
    robot.run(said(to("resume", 1), number=4), ticks=5)
    assert robot.desk.halted == "halted by bob"
    assert not robot.run(said(to("resume", 0), number=5), ticks=5).desk.halted


def test_an_order_for_all_ends_those_for_some_and_the_other_way_round() -> None:
    robot = Robot()
    for number, body in enumerate((to("goto", 0, words=Goto([1.0, 1.0])), order("goto", Goto([2.0, 2.0]))), 1):
        robot.run(said(body, number=number), ticks=5)
    assert robot.desk.task(Task("rendezvous"), 0.0).goal.tolist() == [2.0, 2.0, 0.0]
    assert list(robot.desk.machine.standing) == ["goal"]
    robot.run(said(to("goto", 0, 2, words=Goto([3.0, 3.0])), number=3), ticks=5)
    assert robot.desk.task(Task("rendezvous"), 0.0).goal.tolist() == [3.0, 3.0, 0.0]
    assert {each: list(robot.desk.machine.standing_of(each)["goal"].order.data) for each in range(3)} == {
        each: list(order("goto", Goto([at, at])).data) for each, at in enumerate((3.0, 2.0, 3.0))
    }


@pytest.mark.parametrize(
    ("body", "why"),
    [
        (order("behaviour", Behave("coverage"), [0]), "'behaviour' is for all robots; goto, halt"),
        (to("halt", 3), "it names a robot beyond the 3 of the swarm"),
        (to("halt"), "it names no robot"),
        (to("goto", 1, words=Goto([9.0, 9.0])), "the goal [9, 9] is outside of the fence"),
    ],
)
def test_orders_for_some_that_make_no_sense_are_denied(body: Order, why: str) -> None:
    assert OrderValidator(CONFIG)(body).startswith(why)


def test_a_fence_leaves_out_no_place_to_which_some_are_sent() -> None:
    robot = Robot().run(said(to("goto", 1, words=Goto([4.0, 4.0])), ALICE), ticks=5)
    corners = [(-5.0, -5.0), (2.0, -5.0), (2.0, 5.0), (-5.0, 5.0)]
    robot.run(said(order("fence", Fence(corners)), ALICE, 2), ticks=5)
    assert "the fence leaves out the goal [4, 4]" in robot.desk.status("armed", "").denied


@pytest.mark.slow
@given(
    st.lists(
        st.tuples(
            st.sampled_from((ALICE, BOB)), st.one_of(st.none(), st.sets(st.integers(0, 2), min_size=1)), st.booleans()
        ),
        max_size=12,
    )
)
def test_for_each_robot_its_newest_order_is_in_force_also_after_a_snapshot(
    orders: list[tuple[PrivateKey, set[int] | None, bool]],
) -> None:
    robot, newest = Robot(), {}
    for number, (author, robots, halts) in enumerate(orders, 1):
        robot.settle(order("halt" if halts else "resume", None, robots), author, number)
        newest |= dict.fromkeys(range(3) if robots is None else robots, robot.index)
    other = Robot().desk.machine
    other.restore(robot.desk.machine.snapshot())
    for machine in (robot.desk.machine, other):
        found = {each: machine.standing_of(each) for each in range(3)}
        assert {each: given["motion"].index for each, given in found.items() if given} == newest
    assert len(robot.desk.machine.standing) <= 4  # one for each robot, and one that was for all


def test_revocation_lapses_an_order_to_a_subset() -> None:
    robot = Robot()
    robot.settle(order("goto", Goto([1.0, 1.0])), ALICE, 1)
    robot.settle(to("goto", 0, words=Goto([2.0, 2.0])), BOB, 1)
    robot.settle(Revoke(BOB.public.raw), ALICE, 2)
    assert {each: robot.desk.machine.standing_of(each)["goal"].index for each in range(3)} == {0: 1, 1: 1, 2: 1}
