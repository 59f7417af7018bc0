"""A robot's conservative estimate of dock occupancy: whether a slot is free, and how many lost robots block.

A permit holder enters and leaves by its own clock. A robot whose permit has ended may still be on the dock, because it
has failed or has stopped for lack of messages. It counts as present unless its last known position, plus the distance
it may have moved since, rules that out.
"""

from __future__ import annotations

from collections.abc import Collection

import numpy as np

from swarm_consensus.arrays import Array
from swarm_consensus.robot.known_places import View
from swarm_consensus.robot.neighbours import Neighbours
from swarm_consensus.systems.charging.docks import DockModel, Rights


class Occupancy:
    """Dock occupancy as robot `own` knows it. Call `remember` first in each tick.

    `reach` is each robot's tracking error bound, (n,) m.
    """

    def __init__(self, own: int, rights: Rights, reach: Array) -> None:
        self._own = own
        self._rights = rights
        self._reach = reach
        self._docks: tuple[DockModel, ...] = rights.orders.docks
        self._past: dict[tuple[int, int], int] = {}  # by dock and robot: tick since which it has had no permit
        self._out: dict[int, frozenset[int]] = {}  # by dock: permit holders in the previous tick
        self._tokens: dict[int, int] = {}  # by dock: this robot's newest token

    def remember(self, tick: int) -> None:
        """Record since when each robot has had no permit for each dock.

        This robot may have missed permits that preceded its own, so a new permit of its own resets all times.
        """
        for dock in range(len(self._docks)):
            holders = {grant.robot: grant.token for grant in self._rights.holders(dock)}
            own = holders.get(self._own, 0)
            anew = own > self._tokens.get(dock, 0)
            self._tokens[dock] = max(own, self._tokens.get(dock, 0))
            had = None if anew else self._out.get(dock)
            for robot in range(len(self._reach)) if had is None else had:
                if robot not in holders:
                    self._past[dock, robot] = tick
            if had is None or had != holders.keys():
                self._out[dock] = frozenset(holders)

    def has_room(self, dock: int, token: int, neighbours: Neighbours, view: View) -> bool:
        """Return whether a holder may enter a dock, counting older permits and all others that may be on it."""
        older = {grant.robot for grant in self._rights.holders(dock) if grant.token < token}
        others = [robot for robot in range(len(self._reach)) if robot != self._own and robot not in older]
        return len(older) + len(self._there(dock, others, neighbours, view)) < len(self._docks[dock].spots)

    def blocked(self, dock: int, neighbours: Neighbours, view: View) -> int:
        """Return how many slots of a dock lost robots occupy, counted as in `has_room`."""
        bodies = self._there(dock, neighbours.lost, neighbours, view)
        return min(len(bodies), len(self._docks[dock].spots))

    def _there(self, dock: int, robots: Collection[int], neighbours: Neighbours, view: View) -> list[int]:
        """Return those of `robots` that may be on a dock."""
        places = neighbours.positions(range(len(self._reach)))
        away = np.sqrt(((places[:, :2] - self._docks[dock].position) ** 2).sum(axis=1))
        found = []
        for robot in robots:
            last_seen = neighbours.newest(robot)
            # a robot seen without a permit stays in or out; one last seen before that may have moved on
            drift = float(view.rho[robot]) if last_seen <= self._past.get((dock, robot), -1) else 0.0
            if last_seen < 0 or away[robot] - drift <= self._docks[dock].reach + self._reach[robot]:
                found.append(robot)
        return found
