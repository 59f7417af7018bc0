"""A robot's conservative estimate of dock occupancy: whether a slot is free, and how many lost robots block.

A permit holder enters and leaves by its own clock. A robot whose permit has ended may still be on the dock, because it
has failed or has stopped for lack of messages. It counts as present unless its last known position, plus the distance
it may have moved since, rules that out. A robot without a known state counts where it shut down, in the parking areas,
or else on every dock, until it is heard, declared away or taken out. Robots that their scanners keep apart drop the
state of a teammate in a dead spot. It counts only on the docks that it was last on, or may have had a permit for since.
"""

from __future__ import annotations

import math
from collections.abc import Collection, Mapping

import numpy as np
import shapely

from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.peers.neighbours import Neighbours, View
from swarm_consensus.safety.ledger import Ledger, Stage
from swarm_consensus.safety.territory import ClaimStage, Territory
from swarm_consensus.systems.charging.docks import DockModel, Rights
from swarm_consensus.utilities.arrays import Array


class Occupancy:
    """Dock occupancy as one robot knows it. Call `remember` and `watch` first in each tick."""

    def __init__(self, config: AgentConfig, rights: Rights, fleet: Ledger) -> None:
        self._own, self._config = config.index, config  # its roster may grow
        self._rights, self._fleet = rights, fleet
        areas = [shapely.Polygon(area.polygon) for area in config.parking]
        self._to_parking = [  # m, from each dock's centre
            min([area.distance(shapely.Point(dock.position)) for area in areas], default=0.0)
            for dock in rights.config.docks
        ]
        self._docks: tuple[DockModel, ...] = rights.config.docks
        self._past: dict[tuple[int, int], int] = {}  # by dock and robot: tick since which it has had no permit
        self._out: dict[int, frozenset[int]] = {}  # by dock: permit holders in the previous tick
        self._tokens: dict[int, int] = {}  # by dock: this robot's newest token
        self.territories: Mapping[int, Territory] = {}  # by robot
        self.taken_out: Collection[int] = ()  # the robots that an operator has declared off the floor
        self._cleared: dict[int, set[int]] = {}  # by robot: docks that it was last not on, and has had no permit for
        self._watched: dict[int, int] = {}  # by robot: tick of the state from which that is known
        self._newest_token = 0  # of all permits that this robot has seen

    def remember(self, tick: int) -> None:
        """Record since when each robot has had no permit for each dock.

        This robot may have missed permits that preceded its own, so a new permit of its own resets all times.
        """
        for dock in range(len(self._docks)):
            holders = {grant.robot: grant.token for grant in self._rights.holders(dock)}
            own = holders.get(self._own, 0)
            anew = own not in (0, self._tokens.get(dock))
            self._tokens[dock] = own or self._tokens.get(dock, 0)
            had = None if anew else self._out.get(dock)
            for robot in range(len(self._config.roster)) if had is None else had:
                if robot not in holders:
                    self._past[dock, robot] = tick
            if had is None or had != holders.keys():
                self._out[dock] = frozenset(holders)

    def watch(self, neighbours: Neighbours) -> None:
        """Note which docks each robot cannot be on once its state is dropped. The log numbers permits without gaps."""
        if self._config.teammates is None or not self._rights.keeps_turn:
            return
        new = [token for token in self._rights.out() if token > self._newest_token]
        if new and new[-1] - self._newest_token > len(new):  # any robot may have had the ones that it has missed
            self._cleared.clear()
        self._newest_token = max([self._newest_token, *new])
        for robot in neighbours.census.running:
            place, reach = (neighbours.places.x[robot], neighbours.places.y[robot]), self._config.roster[robot].reach
            if neighbours.places.ticks[robot] != self._watched.get(robot):
                self._watched[robot] = neighbours.places.ticks[robot]
                self._cleared[robot] = {
                    number
                    for number, dock in enumerate(self._docks)
                    if math.dist(place, dock.position) > dock.reach + reach
                }
        for dock, holders in self._out.items():
            for robot in holders:
                self._cleared.get(robot, set()).discard(dock)

    def has_room(self, dock: int, token: int, neighbours: Neighbours, view: View) -> bool:
        """Return whether a holder may enter a dock, counting older permits and all others that may be on it."""
        older = {grant.robot for grant in self._rights.holders(dock) if grant.token < token}
        others = [robot for robot in range(len(self._config.roster)) if robot != self._own and robot not in older]
        return len(older) + len(self._there(dock, others, neighbours, view)) < len(self._docks[dock].spots)

    def blocked(self, dock: int, neighbours: Neighbours, view: View) -> int:
        """Return how many slots of a dock lost robots occupy, counted as in `has_room`."""
        bodies = self._there(dock, neighbours.lost, neighbours, view)
        return len(self._docks[dock].spots) if self.enclosing(dock) else min(len(bodies), len(self._docks[dock].spots))

    def enclosing(self, dock: int) -> list[str]:
        """Return the names of the other robots whose territories reach a dock."""
        held = [each.robot for each in self.territories.values() if self._may_reach(each.robot, dock)]
        return [self._config.roster[robot].name for robot in held if robot != self._own]

    def _may_reach(self, robot: int, dock: int) -> bool | None:
        """Return whether a robot's territory reaches a dock; None if it holds none."""
        entry, model = self.territories.get(robot), self._docks[dock]
        if entry is None or entry.stage is not ClaimStage.HELD:
            return None
        return bool(entry.shape.distance(shapely.Point(model.position)) <= model.reach)

    def places(self, neighbours: Neighbours) -> Array:
        """Return each robot's last known setpoint, or where it shut down; far away if neither is known, (n, 2) m."""
        places = neighbours.positions(range(len(self._config.roster)))[:, :2]
        for robot, seat in enumerate(self._fleet.seats):
            if seat.place is not None and neighbours.newest(robot) < 0:
                places[robot] = seat.place[0] / 100, seat.place[1] / 100
        return places

    def unplaced(self, dock: int, neighbours: Neighbours) -> list[int]:
        """Return the robots whose position is unknown and that may be on a dock."""
        found = []
        for robot, seat in enumerate(self._fleet.seats):
            if (
                neighbours.newest(robot) >= 0
                or seat.place
                or seat.stage is Stage.AWAY
                or robot in neighbours.silent.absent
                or robot in self.taken_out
                or dock in self._cleared.get(robot, ())
                or robot in self._config.computers
            ):
                continue
            is_parked = self._fleet.is_gone(robot) or not seat.boot
            if self._may_reach(robot, dock) is False:
                continue
            if not is_parked or self._to_parking[dock] <= self._docks[dock].reach + self._config.roster[robot].reach:
                found.append(robot)
        return found

    def _there(self, dock: int, robots: Collection[int], neighbours: Neighbours, view: View) -> list[int]:
        """Return those of `robots` that may be on a dock."""
        away = np.sqrt(((self.places(neighbours) - self._docks[dock].position) ** 2).sum(axis=1))
        found, unplaced = [], self.unplaced(dock, neighbours)
        for robot in robots:
            last_seen = neighbours.newest(robot)
            # a robot seen without a permit stays in or out; one last seen before that may have moved on
            drift = float(view.rho[robot]) if last_seen <= self._past.get((dock, robot), -1) else 0.0
            if (may_reach := self._may_reach(robot, dock)) is not None:
                if may_reach:
                    found.append(robot)
            elif robot in unplaced or away[robot] - drift <= self._docks[dock].reach + self._config.roster[robot].reach:
                found.append(robot)
        return found
