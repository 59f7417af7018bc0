r"""Mean of changing inputs by anti-entropy gossip, for a swarm with a known roster.

Each robot stores the newest input of every robot and relays all of them. An input spreads as fast as the links allow,
and the mean is exact except for the age of the inputs:

.. math:: x_i(t) = \frac{1}{|K_i|} \sum_{j \in K_i} v_j(t - a_{ij}), \quad a_{ij} \text{ the age of j's input at i}

Loss, delay, duplication and changing links only cost time. An input that is not refreshed expires by its age, so all
robots that know it drop it at the same tick.

Mixing protocols (`running_sums`) need no roster, and their messages grow with the number of neighbours. Here, message
size or the number of rounds grows with the swarm. Up to a few hundred robots this is the better trade, because mixing
follows changes slowly and is disturbed by every lost link. It is not Byzantine-resilient: a false input shifts the mean
by its share, and a robot that alters relayed inputs can shift it arbitrarily.

References
----------
A. Demers et al., "Epidemic algorithms for replicated database maintenance", PODC 1987.
"""

from __future__ import annotations

import math
from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Annotated, TypeAlias

import msgspec
import numpy as np
from msgspec import Meta

from swarm_consensus.network.frame import ROBOTS, Count, Index
from swarm_consensus.utilities.arrays import Array

LARGEST = 1e6  # maximum magnitude of a component, in its own unit, as in a world file
Amount: TypeAlias = Annotated[float, Meta(ge=-LARGEST, le=LARGEST)]  # the bounds also reject NaN


class Input(msgspec.Struct, array_like=True, frozen=True, gc=False):
    """A robot's input, as relayed in a message."""

    robot: Index
    age: Count  # ticks, at the time of sending
    value: tuple[Amount, ...]


@dataclass(slots=True)
class Census:
    """One robot's estimate of the mean.

    In each round, call `step` for every received message, then broadcast the result of `tick`. `own` is the robot
    index,
    `size` the dimension d of a value and `robots` the roster size; inputs with other indices are ignored.
    """

    own: int
    size: int
    robots: int = ROBOTS
    # (tick, value) by robot, least recently sent first
    _known: dict[int, tuple[int, tuple[float, ...]]] = field(init=False, default_factory=dict)

    def step(self, tick: int, inputs: Iterable[Input]) -> None:
        """Merge the inputs that a neighbour sent at `tick`, ignoring copies of this robot's own."""
        for each in inputs:
            robot, at = each.robot, tick - each.age
            if robot == self.own or robot >= self.robots or len(each.value) != self.size:
                continue
            if robot not in self._known or at > self._known[robot][0]:
                self._known[robot] = at, each.value

    def tick(self, tick: int, value: Array, most: int, silence: int) -> tuple[Input, ...]:
        """Update this robot's input, shape (d,), at the current swarm tick, and return the inputs to broadcast.

        At most `most` inputs fit a message; more are sent round-robin. An input expires after `silence` ticks plus the
        propagation time. That time is two round-robin cycles per known robot, enough for a path graph with 50 % loss.
        """
        known = self._known
        known[self.own] = tick, tuple(value.tolist())
        cycle = math.ceil(len(known) / most)  # ticks in which every known input is sent once
        oldest = tick - silence - 2 * len(known) * cycle
        for robot in [robot for robot, (at, _) in known.items() if at < oldest]:
            del known[robot]
        outgoing = []
        for robot in list(known)[:most]:
            at, value_then = known[robot] = known.pop(robot)
            outgoing.append(Input(robot, max(tick - at, 0), value_then))  # a neighbour's clock may be ahead
        return tuple(outgoing)

    def mean(self) -> Array:
        """Return the mean of the current inputs, shape (d,). Robots with the same inputs get bit-identical results."""
        columns = zip(*[value for _, value in self._known.values()], strict=True)
        return np.array([math.fsum(column) / len(self._known) for column in columns])
