"""On which robots a drone can count for its quorum. This only decides what it requests; no guarantee rests on it."""

from __future__ import annotations

import math

import numpy as np
import shapely

from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.peers.neighbours import Neighbours
from swarm_consensus.safety.census import bits_of
from swarm_consensus.safety.rules.territories.rule import Territories
from swarm_consensus.safety.territory import ClaimStage, Territory


class Voters:
    def __init__(self, config: AgentConfig, territories: Territories, neighbours: Neighbours) -> None:
        self._config = config
        self._table = territories.table
        self._known = neighbours

    def _is_present(self, robot: int) -> bool:
        return bool(self._known.liveness.present >> robot & 1)

    def _is_in_range(self, entry: Territory) -> bool:
        """Return whether this robot can receive the holder of a territory from any point of it."""
        here = shapely.Point(self._known.here.x, self._known.here.y)
        return not self._config.walls_block and entry.shape.hausdorff_distance(here) < self._config.radio_range

    def _holders(self) -> list[Territory]:
        """Return the other robots' territories and claims."""
        return [each for each in self._table.entries.values() if each.rings and each.robot != self._config.index]

    def leavers(self) -> list[Territory]:
        """Return the territories and claims in which robots may leave this one's radio range."""
        return [each for each in self._holders() if each.leaves and (each.due or not self._is_in_range(each))]

    def lost_holders(self, tick: int) -> list[Territory]:
        """Return the territories whose holders should be in range by now, and have been silent for `lost_after`."""
        known, oldest = self._known, tick - self._config.lost_after
        return [
            each
            for each in self._holders()
            if each.stage is ClaimStage.HELD
            and max(known.lease.last[each.robot], known.liveness.boot, each.due) < oldest
            and (each.due or self._is_in_range(each))
        ]

    def needs_grounded(self, counts_holders: bool) -> bool:
        """Return whether the robots that a person cannot switch off for a battery change are no quorum.

        A drone that is out of control counts as landing. A holder's states are ignored, so it may have landed unseen.
        """
        known, holders = self._known, self._holders()
        flying = {robot for robot in known.census.running if not known.is_grounded(robot) and robot not in known.adrift}
        flying -= {each.robot for each in holders}
        if counts_holders:
            flying |= {each.robot for each in holders if self._is_present(each.robot) and self._is_in_range(each)}
        return not known.liveness.is_quorum(bits_of([self._config.index, *flying]))

    def leave_a_quorum(self) -> bool:
        """Return whether those that stay are a quorum and in range: of this robot or, if it leaves, of each other."""
        known, entries, own = self._known, self._table.entries, self._config.index
        places = {robot: known.positions([robot])[0] for robot in known.living.tolist()}
        places |= {each.robot: np.array(each.return_place) for each in self._holders() if self._is_present(each.robot)}
        stayers = [robot for robot in (own, *places) if robot not in entries or not entries[robot].leaves]
        places[own], reached = known.here.points[0], stayers[:1]
        for robot in reached:
            near = [each for each in stayers if math.dist(places[each], places[robot]) < self._config.radio_range]
            reached += [each for each in near if each not in reached]
        return known.liveness.is_quorum(bits_of(reached)) and (own in stayers or len(reached) == len(stayers))
