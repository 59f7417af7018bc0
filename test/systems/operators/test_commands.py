"""The order state machine: each request is ruled on once, and delayed or replayed requests are harmless."""

from __future__ import annotations

import pytest

from swarm_consensus.network.keys import PrivateKey
from swarm_consensus.robot.identity import Person
from swarm_consensus.systems.operators.commands import KEPT, Commands, bring
from swarm_consensus.systems.operators.roles import Grant, Order, ruling_of, sign

ADA = PrivateKey(b"a" * 32)
PEOPLE = {ADA.public.raw: Person("ada", "administrator", 0, 0)}


def request(number: int, action: str = "halt") -> bytes:
    return sign(ADA, number, Order(action), b"swarm")


def grant(key: bytes) -> Grant:
    return Grant(key, "eve", "operator", 0)


def test_late_duplicate_gets_the_original_ruling() -> None:
    machine = Commands(PEOPLE, b"swarm")
    first = [machine.apply(number, bring(0, number, request(number))) for number in range(1, KEPT + 1)]
    again = [machine.apply(100 + number, bring(1, 99, request(number))) for number in range(1, KEPT + 1)]
    assert again == first
    assert all(ruling_of(answer).allowed for answer in first)
    assert len(machine.lines) == KEPT
    restored = Commands(PEOPLE, b"swarm")
    restored.restore(machine.snapshot())
    assert restored.apply(200, bring(2, 99, request(1))) == first[0]


def test_shortened_duplicates_have_the_same_effect() -> None:
    whole, short = (Commands(PEOPLE, b"swarm", count=4) for _ in range(2))
    first, second = (bring(0, 20 * k, request(k)) for k in (1, 2))
    copies = [bring(robot, 40 * robot, request(1)) for robot in range(1, 4)]
    for index, command in enumerate([first, *copies, second], 1):
        whole.apply(index, command)
    left = [short.shorten(first, []), short.shorten(copies[0], [b"around " + first])]  # one waits to be ruled on
    for index, command in enumerate(left, 1):
        short.apply(index, command)
    left += [short.shorten(command, []) for command in (*copies[1:], second)]
    for index, command in enumerate(left[2:], 3):
        short.apply(index, command)
    assert short.snapshot() == whole.snapshot()
    assert (left[0], left[-1]) == (first, second)
    assert max(map(len, left[1:-1])) < 10


def test_another_request_with_a_number_that_was_used_is_denied_and_written_down() -> None:
    machine = Commands(PEOPLE, b"swarm")
    for number in (1, 2):
        machine.apply(number, bring(0, number, request(number)))
    ruling = ruling_of(machine.apply(3, bring(0, 3, request(1, "resume"))))
    assert not ruling.allowed
    assert "used already" in ruling.why
    assert len(machine.lines) == 3


def test_request_delayed_by_a_partition_does_not_lift_a_later_halt() -> None:
    bob = PrivateKey(b"b" * 32)
    machine = Commands({**PEOPLE, bob.public.raw: Person("bob", "operator", 0, 0)}, b"swarm")
    machine.apply(1, bring(0, 6000, request(1)))
    late = ((100, "resume", False), (100, "halt", True), (101, "resume", False), (6000, "land", True))
    for number, (tick, action, allowed) in enumerate(late, 1):
        ruling = ruling_of(machine.apply(1 + number, bring(1, tick, sign(bob, number, Order(action), b"swarm"))))
        assert ruling.why == ("" if allowed else "ada ordered 'halt' since: give it anew")


def test_replayed_request_does_not_lift_a_later_halt() -> None:
    """Real stations number requests by Unix time in ms, which shows when a request was signed."""
    bob, now = PrivateKey(b"b" * 32), 1_800_000_000
    machine = Commands({**PEOPLE, bob.public.raw: Person("bob", "operator", 0, 0)}, b"swarm")
    kept = sign(bob, now * 1000, Order("resume"), b"swarm")
    machine.apply(1, bring(0, (now + 20) * 20, request((now + 20) * 1000)))
    assert "ada ordered 'halt' since" in ruling_of(machine.apply(2, bring(0, (now + 30) * 20, kept))).why
    fresh = sign(bob, (now + 40) * 1000, Order("resume"), b"swarm")
    assert ruling_of(machine.apply(3, bring(0, (now + 40) * 20, fresh))).allowed


def test_request_signed_for_an_earlier_log_is_denied() -> None:
    """It is denied even as the first entry, whereas a request delayed during this log's lifetime is allowed."""
    now, day = 1_800_000_000, 86_400
    eve = PrivateKey(b"e" * 32).public.raw
    kept = [sign(ADA, (now - day) * 1000 + k, body, b"swarm") for k, body in enumerate((Order("resume"), grant(eve)))]
    machine = Commands(PEOPLE, b"swarm")
    for index, each in enumerate(kept, 1):
        assert "before this log began" in ruling_of(machine.apply(index, bring(0, now * 20, each))).why
    assert eve not in machine.roles.people
    again = Commands(PEOPLE, b"swarm")
    again.restore(machine.snapshot())
    for each in (machine, again):
        halt = sign(ADA, (now - day) * 1000 + 9, Order("halt"), b"swarm")
        assert ruling_of(each.apply(3, bring(0, (now + day) * 20, halt))).allowed
        late = sign(ADA, (now + 5) * 1000, Order("resume"), b"swarm")
        assert ruling_of(each.apply(4, bring(0, (now + day) * 20, late))).allowed


@pytest.mark.parametrize("ahead", [10, 2**40])
def test_author_of_a_halt_can_lift_it_despite_clock_skew(ahead: int) -> None:
    bob = PrivateKey(b"b" * 32)
    machine = Commands({**PEOPLE, bob.public.raw: Person("bob", "operator", 0, 0)}, b"swarm")
    machine.apply(1, bring(0, 6000 + ahead, sign(ADA, 1, Order("halt"), b"swarm")))
    again = Commands(PEOPLE, b"swarm")
    again.restore(machine.snapshot())
    for each in (machine, again):
        assert not ruling_of(each.apply(2, bring(1, 6000, sign(bob, 1, Order("resume"), b"swarm")))).allowed
        assert ruling_of(each.apply(3, bring(1, 6000, sign(ADA, 2, Order("resume"), b"swarm")))).allowed
        assert ruling_of(each.apply(4, bring(1, 6001, sign(bob, 2, Order("land"), b"swarm")))).allowed
