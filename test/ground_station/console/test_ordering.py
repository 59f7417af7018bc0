"""Orders from the console: sent one at a time, halt first, with each robot's response."""

from __future__ import annotations

from dataclasses import replace
from itertools import product

import numpy as np
import pytest

from swarm_consensus.ground_station.console.ordering import WAITING, OrderBook
from swarm_consensus.robot.messages import LifeState, Obeyed, OrdersStatus, Status, VehicleState
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.systems.operators.order_syntax import Fence, Goto, order
from swarm_consensus.systems.operators.roles import Body, Order, Ruling, concerns
from swarm_consensus.systems.shared_log.status import LogStatus

NAMES = "abc"


def told(*indexes: int, denied: str = "") -> Status:
    nothing = np.zeros(3)
    obeyed = tuple(Obeyed(index, "alice", "goto", 1) for index in indexes)
    return Status("moving", nothing, nothing, nothing, (), (), (), 0, orders=OrdersStatus(denied, obeyed, 1))


def test_an_order_waits_for_the_answer_to_the_one_before_and_a_halt_for_nothing() -> None:
    book, goto, land, halt = OrderBook("alice", 3), order("goto", Goto([1.0, 2.0])), order("land"), order("halt")
    assert not book.give("goto", goto, 0.0)
    assert not book.give("land", land, 0.0)
    assert book.due() is goto
    assert book.due() is None
    book.answer(Ruling(0, "alice", "goto", False, "the log does not answer"))
    assert book.due() is None  # not final
    assert [line["state"] for line in book.lines(NAMES, {}, 1.0)] == ["waits", "held up"]
    assert not book.give("halt", halt, 1.0)
    assert book.due() is halt
    assert [line["state"] for line in book.lines(NAMES, {}, 1.0)] == ["sent", "given up", "given up"]


def allowed(body: Order) -> OrderBook:
    book = OrderBook("alice", 3)
    book.give(body.action, body, 0.0)
    book.due()
    book.answer(Ruling(7, "alice", body.action, True, ""))
    return book


def outcomes(book: OrderBook, status: dict[int, Status]) -> dict[str, object]:
    book.update(status)
    line = book.lines(NAMES, status, 3.0)[0]
    return {key: each for key, each in line.items() if each and isinstance(each, list | dict)}


def test_each_robot_is_listed_with_what_it_does_now() -> None:
    book = allowed(order("goto", Goto([1.0, 2.0])))
    status = {0: told(7), 1: told(denied="alice: goto: roles are old"), 2: told(6)}
    assert outcomes(book, status) == {
        "under_way": ["a"],
        "hindered": {"refused: roles are old": ["b"]},
        "silent": ["c"],
    }
    status = {1: replace(told(7), reason=Reason.ARRIVED), 2: replace(told(7), reason=Reason.BLOCKED, detail="b")}
    assert outcomes(book, status) == {"lost": ["a"], "obeyed": ["b"], "hindered": {"blocked by b": ["c"]}}
    assert outcomes(book, {0: told(9), 1: told(9)}) == {"superseded": ["a"], "ended": ["b"], "lost": ["c"]}


def test_the_denial_of_an_earlier_order_is_not_a_refusal_of_the_next() -> None:
    book = OrderBook("alice", 3)
    for index, why in ((6, "outside"), (7, "")):
        book.give("goto", order("goto", Goto([1.0, 2.0]), [0]), 0.0)
        book.due()
        book.answer(Ruling(index, "alice", "goto", not why, why))
    assert outcomes(book, {0: told(denied="alice: goto: outside")}) == {"silent": ["a"]}


def test_a_halt_counts_before_the_log_has_it_and_only_while_it_holds() -> None:
    book, orders = OrderBook("alice", 3), OrdersStatus("", (Obeyed(0, "alice", "halt", 1),), 0)
    book.give("halt", order("halt", robots=[0, 1]), 0.0)
    book.due()
    halted = replace(told(), mode="halted", reason=Reason.HALTED, orders=orders)
    flown = replace(halted, mode="pilot", reason=Reason.VEHICLE, vehicle=VehicleState(LifeState.PILOT))
    assert outcomes(book, {0: halted, 1: flown}) == {"obeyed": ["a"], "hindered": {"pilot": ["b"]}}
    book.answer(Ruling(7, "alice", "halt", True, ""))
    assert outcomes(book, {1: halted}) == {"obeyed": ["b"], "silent": ["a"]}


def test_a_drone_whose_vehicle_is_unknown_has_not_landed() -> None:
    orders = OrdersStatus("", (Obeyed(7, "alice", "land", 1),), 0)
    booting = replace(told(), state=LifeState.BOOTING, vehicle=VehicleState(LifeState.BOOTING), orders=orders)
    assert outcomes(allowed(order("land", robots=[0])), {0: booting}) == {"hindered": {"booting": ["a"]}}


def test_a_goal_that_a_landing_ends_before_any_status_lists_it_is_superseded() -> None:
    landed = replace(told(), state=LifeState.LANDED, reports=(LogStatus("a", 1, 7, 7, ""),))
    assert outcomes(allowed(order("goto", Goto([1.0, 2.0]), [0])), {0: landed}) == {"superseded": ["a"]}


def test_a_halt_is_accepted_while_the_order_queue_is_full() -> None:
    book = OrderBook("alice", 3)
    found = [book.give("land", order("land"), 0.0) for _ in range(WAITING + 1)]
    assert found == [""] * WAITING + [f"{WAITING} orders are already pending"]
    assert not book.give("halt", order("halt"), 0.0)


def test_a_robot_that_reports_only_the_next_order_is_not_silent_for_ever() -> None:
    book = OrderBook("alice", 3)
    book.give("goto", order("goto", Goto([1.0, 2.0])), 0.0)
    book.due()
    book.answer(Ruling(7, "alice", "goto", True, ""))
    book.update({0: told(7), 1: told(8)})
    (line,) = book.lines(NAMES, {}, 3.0)
    assert (line["superseded"], line["silent"]) == (["b"], ["c"])


def drain(book: OrderBook) -> list[Body]:
    """Allow each request in turn, and return them in the order in which they were sent."""
    sent: list[Body] = []
    while (body := book.due()) is not None:
        sent.append(body)
        book.answer(Ruling(len(sent), "alice", "", True, ""))
    return sent


@pytest.mark.parametrize("on_the_air", [True, False])
def test_halt_for_one_robot_does_not_cancel_an_unanswered_halt_all(on_the_air: bool) -> None:
    book = OrderBook("alice", 3)
    book.give("halt", order("halt"), 0.0)
    if on_the_air:
        book.due()
    book.give("halt for a", order("halt", robots=[0]), 1.0)
    assert drain(book) == [order("halt")]
    lines = book.lines(NAMES, {}, 2.0)
    assert [(line["state"], line["silent"]) for line in lines] == [("allowed", ["a"]), ("allowed", ["a", "b", "c"])]


def test_halts_for_different_robots_are_sent_together_without_an_answer() -> None:
    book = OrderBook("alice", 3)
    book.give("halt for a", order("halt", robots=[0]), 0.0)
    book.due()
    book.give("halt for c", order("halt", robots=[2]), 1.0)
    assert book.due() == order("halt", robots=[0, 2])
    assert [line["state"] for line in book.lines(NAMES, {}, 2.0)] == ["sent", "sent"]


def test_answered_halt_is_not_repeated() -> None:
    book = OrderBook("alice", 3)
    for body in (order("halt"), order("resume"), order("halt", robots=[0])):
        book.give(body.action, body, 0.0)
        assert drain(book) == [body]


def test_land_disarm_and_fence_follow_a_halt_and_other_orders_are_given_up() -> None:
    book, fence = OrderBook("alice", 3), order("fence", Fence([(0.0, 0.0), (5.0, 0.0), (0.0, 5.0)]))
    for body in (order("land"), order("home"), order("resume"), order("disarm"), order("arm"), fence):
        book.give(body.action, body, 0.0)
    book.due()
    book.give("halt for b", order("halt", robots=[1]), 1.0)
    assert drain(book) == [order("halt", robots=[1]), order("land", robots=[0, 2]), order("disarm"), fence]


def test_any_three_stops_leave_each_robot_as_if_they_were_sent_in_order() -> None:
    def outcome(bodies: list[Body]) -> dict[tuple[int, bool], str]:
        """Return the newest action for each robot, apart for arming and for motion, as the log keeps them."""
        orders = [body for body in bodies if isinstance(body, Order)]
        return {(i, each.action == "disarm"): each.action for each in orders for i in range(3) if concerns(each, i)}

    stops = [order(action, robots=to) for action in ("halt", "land", "disarm") for to in (None, [0], [1, 2])]
    for given in product(stops, repeat=3):
        book = OrderBook("alice", 3)
        for body in given:
            book.give(body.action, body, 0.0)
        assert outcome(drain(book)) == outcome(list(given)), given
