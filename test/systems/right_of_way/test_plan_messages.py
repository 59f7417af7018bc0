"""Announced plans on the wire, and the priorities in them."""

from __future__ import annotations

import msgspec
import numpy as np
from hypothesis import given
from hypothesis import strategies as st

from swarm_consensus.systems.right_of_way.messages import PARKED, WAYPOINTS, MotionPlan, decode, encode
from swarm_consensus.systems.right_of_way.ranking import RankedTrip

RATE = 20
NOW = 1.8e9  # s; real robots count ticks from 1970


def _zigzag(count: int) -> MotionPlan:
    trajectory = [(NOW + 2.0 * step, 100.0 + step, -50.0 + step % 2) for step in range(count)]
    return MotionPlan(RankedTrip(99, RATE, (0.0, 0.0), NOW).rank, trajectory, True, (130.0, -50.0))


def test_plan_survives_the_wire() -> None:
    plan = _zigzag(5)
    read = decode(encode(plan, RATE), RATE)
    assert np.allclose(read.trajectory, plan.trajectory, rtol=0.0, atol=0.03)
    assert read._replace(trajectory=plan.trajectory) == plan


def test_long_plan_is_cut_short_and_does_not_claim_to_end_there() -> None:
    payload = encode(_zigzag(60), RATE)
    read = decode(payload, RATE)
    assert (len(read.trajectory), read.stays) == (WAYPOINTS, False)
    assert len(payload) < 256


@given(st.binary(max_size=80))
def test_arbitrary_bytes_decode_to_a_plan_or_none(payload: bytes) -> None:
    assert isinstance(decode(payload, RATE), MotionPlan | None)


def test_plan_that_would_take_long_to_process_is_refused() -> None:
    def across(centimetres: int) -> bytes:
        return msgspec.msgpack.encode([0, [[0, 0, 0], [10, centimetres, 0]], True, [0, 0], False])

    assert decode(across(6000), RATE) is not None
    assert decode(across(10**8), RATE) is None


def test_order_is_due_first_then_returning_then_parked() -> None:
    early, late, returning, parked = (RankedTrip(3 - n, RATE, (0.0, 0.0), NOW + 10.0 * (n == 1)) for n in range(4))
    for trip in (returning, parked):
        trip.update(NOW, 0.0, 0.1, 0.0)
    returning.leave(NOW - 5.0)
    assert early.rank < late.rank < returning.rank < parked.rank == PARKED


def test_robot_keeps_its_priority_during_its_stay() -> None:
    trip = RankedTrip(0, RATE, (0.0, 0.0), 5.0)
    ranks = []
    for now in (5.0, 9.0, 11.0):
        trip.update(now, 0.0, 0.0, 4.0)
        ranks.append(trip.rank)
    assert ranks[0] == ranks[1] < ranks[2] == PARKED


def test_trip_is_not_overtaken_by_much_later_ones_nor_on_its_way_to_a_dock() -> None:
    waiting, docking = RankedTrip(0, RATE, (0.0, 0.0), 30.0), RankedTrip(1, RATE, (0.0, 0.0), 0.0)
    soon, later = RankedTrip(2, RATE, (0.0, 0.0), 40.0), RankedTrip(3, RATE, (0.0, 0.0), 100.0)
    assert (soon.may_overtake(waiting.rank), later.may_overtake(waiting.rank)) == (True, False)
    assert not soon.may_overtake(docking.rank)
    soon.overtake(waiting.rank)
    assert docking.rank < soon.rank < waiting.rank
