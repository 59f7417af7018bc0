"""Keeps a team moving when its robots head in different directions and their links would block them.

Each robot that is under way announces its rank and where it will soon be. A robot follows a linked teammate of lower
rank that is about to leave its range or its line of sight. It inherits that rank, so that relays form a chain.

Where the radio passes through walls, the path to a teammate can lead away from it. The follower then approaches in a
straight line. If a wall stops it, it takes the path after all, and the teammate gives it the slack to do so. Where
walls block the radio, the robots stay close together, and a follower always takes the path. Walls that
only attenuate it count as passing, with a shorter range.

Points are complex numbers, x + iy, m.
"""

from __future__ import annotations

import math
from collections.abc import Mapping
from typing import NamedTuple

import numpy as np
from scipy.sparse.csgraph import connected_components
from scipy.spatial.distance import pdist, squareform

from swarm_consensus.motion.behaviour import Briefing, Situation
from swarm_consensus.motion.planning.progress import ProgressWatch
from swarm_consensus.safety.topology_control import FORM
from swarm_consensus.utilities.arrays import Array, spatial

TAUT = 0.92  # share of the longest link from which it is about to block
SHORTER = 0.05  # m by which one link is certainly shorter than another
NEAR = 1.3  # m beyond the separation, within which a teammate is not followed for the line of sight
LEASH = 6.0  # m; where walls block the radio, a robot that lags farther behind holds the team up at each corner
MARGINS = 1.0  # m, by which a link through walls is about shorter than the radio range through them
HOLD_S = 2.0  # s for which it then goes on following, to get past the corner
APPROACH = 0.2  # least cosine between a path and the direction to the teammate
TAUT_S = 2.0  # s for which a link through a wall stays taut before the follower takes the path
STUCK_S = 5.0  # s without moving after which it gives that up, and waits as long again
INHERITED = 0.1  # m, added to the rank at each relay


class Teammate(NamedTuple):
    """The last note of a robot that is under way."""

    tick: int
    rank: float  # m
    ahead: complex  # where it will soon be
    follows: int | None
    rejoins: bool  # it takes a path to that robot that needs slack
    target: complex | None  # on the frontier
    left: float  # m, to that target


class Escort:
    """Decides whom one robot follows.

    Attributes
    ----------
    followed
        Index of that teammate, or None.
    rank
        The rank that this robot has while it follows, m.
    is_straight
        Whether it approaches in a straight line instead of along a path.
    rejoins
        Whether it takes a path that needs slack.
    """

    def __init__(self, briefing: Briefing) -> None:
        self._briefing = briefing
        self._needs_sight = briefing.walls_block and not briefing.wall_range
        self._link = briefing.wall_range - MARGINS if briefing.wall_range else briefing.link  # m
        self.followed: int | None = None
        self.rank, self.is_straight, self.rejoins = math.inf, False, False
        self._slack = 0.0  # s, when the followed link last had slack
        self._watch = ProgressWatch(0.05 * briefing.speed * STUCK_S)  # while it rejoins
        self._watched = 0.0  # s, when the watch was last updated
        self._hidden: dict[int, float] = {}  # s, when each teammate was last about to leave the line of sight

    def update(self, situation: Situation, teammates: Mapping[int, Teammate], rank: float) -> Array | None:
        """Return the position of the teammate to follow, (d,) m, or None. `rank` is this robot's own, m."""
        briefing, here, now = self._briefing, situation.position, situation.tick * self._briefing.period
        rows = {robot: row for row, robot in enumerate(situation.others.tolist()) if robot in teammates}
        self._watch.elapse(now - self._watched)
        self._watch.move(spatial(here))
        self._watched = now
        if self.followed is not None and self.rejoins:
            row = rows.get(self.followed)
            if self._watch.idle > STUCK_S:
                self.rejoins, self._slack = False, now + STUCK_S
            elif row is None or self._approaches(here, here - situation.offset[row]):
                self.rejoins = False
            else:
                return np.asarray(here - situation.offset[row])
        needing = [
            (each.follows != briefing.index, each.rank, robot)
            for robot, each in teammates.items()
            if robot in rows
            and situation.linked[rows[robot]]
            # a follower's rank is this robot's own, and may be out of date
            and (each.rejoins if each.follows == briefing.index else (each.rank, robot) < (rank, briefing.index))
            and self._is_leaving(situation, rows[robot], each.ahead)
        ]
        if not needing:
            self.followed, self.is_straight, self._slack = None, False, max(self._slack, now)
            return None
        leads, least, self.followed = min(needing)
        row, self.rank = rows[self.followed], least + INHERITED
        there = np.asarray(here - situation.offset[row])
        self.is_straight = not (self._needs_sight or self._approaches(here, there))
        if not (self.is_straight and leads) or situation.distance[row] < TAUT * self._link:
            self._slack = max(self._slack, now)
        elif now - self._slack > TAUT_S:
            self.rejoins, self.is_straight = True, False
            self._watch.restart()
            self._watch.move(spatial(here))
        return there

    def _approaches(self, here: Array, there: Array) -> bool:
        """Return whether the path to a teammate begins by getting nearer to it."""
        step, line = (self._briefing.way(here, there) - here)[:2], (there - here)[:2]
        return float(step @ line) >= APPROACH * math.hypot(*step) * math.hypot(*line)

    def _is_leaving(self, situation: Situation, row: int, ahead: complex) -> bool:
        """Return whether the link to a teammate that moves to `ahead` is about to block it."""
        briefing, here, offset = self._briefing, situation.position, situation.offset[row]
        there, distance = np.array((ahead.real, ahead.imag)), situation.distance.item(row)
        growth = math.dist(here[:2], there) - math.hypot(*offset[:2])
        if not self._needs_sight:
            return growth > 0.0 and distance + growth > self._link and not _is_spare(situation, row, self._link)
        robot, now = situation.others.item(row), situation.tick * briefing.period
        if distance + growth > min(LEASH, TAUT * briefing.link) or not briefing.guidance.sees(here, there):
            self._hidden[robot] = now
        return distance > situation.separation.item(row) + NEAR and now - self._hidden.get(robot, -math.inf) < HOLD_S


def _is_spare(situation: Situation, row: int, link: float) -> bool:
    """Return whether shorter links can connect this robot to a teammate, so that topology control releases theirs."""
    places = np.vstack((situation.offset, np.zeros(len(situation.position))))
    joined = squareform(pdist(places) < min(situation.distance[row] - SHORTER, FORM * link))
    groups = connected_components(joined, directed=False)[1]
    return bool(groups[row] == groups[-1])
