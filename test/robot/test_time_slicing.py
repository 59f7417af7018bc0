"""Standing still by turns: of any two robots each stands while the other goes on, before long; others count on it."""

from __future__ import annotations

from collections.abc import Callable

import numpy as np
from hypothesis import given
from hypothesis import strategies as st

from swarm_consensus.motion.deadlock.time_slicing import TimeSlicing
from swarm_consensus.motion.safety.limits import Limit
from swarm_consensus.network.decoded_frame import from_decoded
from swarm_consensus.network.frame import Frame, encode, read
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.neighbours import Neighbours

RATE = 4
EAST, STILL = (0.6, 0.0, 0.0), (0.0, 0.0, 0.0)
SIGHT = Limit("sight", 1)


def stood(index: int, count: int, ticks: int, held: Callable[[int], bool] = lambda _: True) -> np.ndarray:
    """Return at which ticks a robot stood that is held fast whenever it tries to go on and `held` says so."""
    turns, found = TimeSlicing(index, count, RATE), []
    for tick in range(ticks):
        found.append(turns.until > tick)
        if not found[-1]:
            turns.learn(tick, EAST, STILL if held(tick) else EAST, (SIGHT,))
    return np.array(found)


@given(st.integers(2, 256), st.data())
def test_of_any_two_each_stands_while_the_other_goes_on(count: int, data: st.DataObject) -> None:
    first = data.draw(st.integers(0, count - 2))
    second = data.draw(st.integers(first + 1, count - 1))
    rounds = 2 * max(1, (count - 1).bit_length())  # each digit, and its opposite
    one, other = (stood(index, count, (rounds + 2) * RATE)[RATE:] for index in (first, second))
    assert (one & ~other).sum() >= RATE - 1
    assert (other & ~one).sum() >= RATE - 1


def test_who_gets_on_never_stands_and_who_said_that_it_stands_does() -> None:
    assert not stood(0, 2, 100, lambda _: False).any()
    turns = TimeSlicing(0, 2, RATE)
    for tick in range(2 * RATE):
        turns.learn(tick, EAST, STILL, (Limit("obstacle"), SIGHT))
    promised = turns.until
    turns.learn(promised - 1, EAST, EAST, ())
    assert promised == turns.until == 3 * RATE


def test_who_said_that_it_stays_is_where_it_was_until_then(orders: Callable[..., AgentConfig]) -> None:
    table, here = Neighbours(orders(), boot=0), (0.0, 0.0, 1.0)
    frame = Frame(1, 5, 6, (2.0, 0.0, 1.0), (0.0, 0.0, 0.0), b"\x01", pushing=False, stays=4)
    table.update(from_decoded(read(encode(frame))))
    rho = [float(table.look(here, tick).rho[1]) for tick in range(6, 13)]
    assert rho[:4] == [0.0] * 4  # tick 10 is the last at which it is surely there
    assert np.allclose(rho[4:], [0.05 * ticks for ticks in (5, 6, 7)])
