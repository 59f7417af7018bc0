"""Explore: robots see all of an area while they stay linked to a base, and then come back to it.

Each keeps a survey of what has been seen, says it to its neighbours and takes in theirs. It heads for the nearest place
from which something unseen can be seen, first among those to which no robot it knows of is nearer (Yamauchi, "Frontier-
based exploration using multiple robots", 1998). Where links hold two robots up, the one nearer to its place goes first,
and the other comes along (`robot.calls`). If a robot does not get through all the same, it leaves that place to others
for a while, each time for twice as long.
"""

from __future__ import annotations

import math

import msgspec
import numpy as np
from msgspec import Raw
from numpy.typing import NDArray

from swarm_consensus.arrays import Array, inner, length
from swarm_consensus.errors import UNREADABLE
from swarm_consensus.motion.behaviour import Briefing, PreferredVelocity, Situation, behaviour
from swarm_consensus.motion.behaviours.common.survey import SIGHT, STRAY, AreaSurvey
from swarm_consensus.motion.potential import attraction
from swarm_consensus.motion.safety.obstacles import Prism, in_the_way

GAIN = 1.0  # 1/s
LOOK = 0.25  # s, between two looks around
PLAN = 0.5  # s, between two choices of where to go
SAY = 0.5  # s, between two notes
PATIENCE = 3.0  # s, without getting on before a place is left to others; up to half as much again
AVOID = 15.0  # s, for which it is at first
AROUND = 1.5  # m, with what lies this near to it
TRIED = 12  # of the nearest places to which no way leads over cells
HOME = 2.5  # m, from the base counts as back
ROW = 0.4  # m farther for each robot of the swarm, if it stands behind others that are back
BESIDE = 0.3  # m, beyond the separation: as near as this it is behind one of them
STILL = 0.05  # m/s


@behaviour("explore")
class Explore:
    """See what nobody has seen; the base stays where it is, and its survey counts as well.

    Parameters
    ----------
    briefing
        The task names the base.
    """

    def __init__(self, briefing: Briefing) -> None:
        # who flies sees over walls, and passes them
        self._task, self._clearance = briefing.task, briefing.clearance
        walls = in_the_way(briefing.obstacles, self._task.altitude, self._clearance)
        self._sight = self._task.sight or SIGHT
        self._survey = AreaSurvey(briefing.fence, walls, briefing.clearance, self._sight)
        self._index, self._base = briefing.index, briefing.task.base
        self._way, self._guidance = briefing.way, briefing.guidance
        spread = briefing.index * 0.618034 % 1.0  # golden ratio: neighbours in the roster differ most
        self._patience = PATIENCE * (1.0 + 0.5 * spread) / briefing.period
        self._look, self._plan, self._say = (max(1, round(s / briefing.period)) for s in (LOOK, PLAN, SAY))
        self._avoid = np.full(len(self._survey.seen), round(AVOID / briefing.period))  # ticks, the next time
        self._shunned = np.zeros(len(self._survey.seen), dtype=int)  # tick until which each cell is left to others
        self._target: int | None = None  # cell
        self._place: Array | None = None  # (2,) m, where it goes; None: nowhere
        self._left = 0.0  # m, to the target when it was chosen
        self._progress = 0  # tick at which the robot last got on
        self._dead: tuple[Prism, ...] = ()  # of whom the survey knows

    def __call__(self, situation: Situation) -> PreferredVelocity:
        """Listen, look, choose and go."""
        note = self.meanwhile(situation)
        still = np.zeros(len(situation.position))
        if self._index == self._base:
            return PreferredVelocity(velocity=still, arrived=True, note=note)
        self._give_up(situation)
        phase = situation.tick + self._index
        if phase % self._plan == 0 or (self._target is not None and self._survey.seen.all()):
            self._choose(situation)
        if self._place is None:
            return PreferredVelocity(velocity=still, arrived=True, note=note)
        goal = self._task.above(self._place, situation.position)
        ahead = self._way(situation.position, goal)
        velocity = attraction(situation.position, ahead, goal, GAIN, situation.speed)
        return PreferredVelocity(velocity, arrived=False, note=note, left=None if self._target is None else self._left)

    def meanwhile(self, situation: Situation) -> bytes | None:
        """Listen, look, and say what has been seen so far: on errands, too."""
        for _, words in situation.notes:
            self._listen(words)
        phase = situation.tick + self._index
        if phase % self._look == 0:
            self._survey.look(situation.position[:2], self._sight - STRAY)
        return msgspec.msgpack.encode(self._survey.words()) if phase % self._say == 0 else None

    def _listen(self, words: Raw) -> None:
        """Take in another's survey; what is none changes nothing."""
        try:
            self._survey.merge(msgspec.msgpack.decode(words, type=bytes))
        except UNREADABLE:
            return

    def _give_up(self, situation: Situation) -> None:
        """Leave the present target and what is near it to others if it can't be reached for now."""
        moving = float(situation.velocity @ situation.velocity) > (0.2 * situation.speed) ** 2
        if moving or self._target is None:
            self._progress = situation.tick
        elif situation.tick - self._progress > self._patience:
            away = self._survey.centres - self._survey.centres[self._target]
            near = inner(away, away) <= AROUND**2
            self._shunned[near] = situation.tick + self._avoid[near]
            self._avoid[near] *= 2
            self._progress, self._target = situation.tick, None

    def _choose(self, situation: Situation) -> None:
        """Pick the next place to look from, or the way back to the base."""
        here = situation.position[:2]
        if situation.dead is not self._dead:
            self._dead = situation.dead
            self._survey.bury(in_the_way(self._dead, self._task.altitude, self._clearance))
        frontier = self._survey.viewpoints()
        frontier = frontier[self._shunned[frontier] <= situation.tick]
        moving = situation.others != (-1 if self._base is None else self._base)  # the base takes no place
        others = here - situation.offset[moving, :2]
        self._target = None
        if len(frontier):
            lengths = self._survey.distances(np.concatenate((here[None], others)), frontier)
            self._target = _nearest(frontier, lengths)
            self._left = math.inf if self._target is None else float(lengths[0, self._target])
        if self._target is None:
            self._target, self._left = self._behind_a_gap(here, frontier)
        self._place = self._home(situation) if self._target is None else self._survey.centres[self._target]

    def _behind_a_gap(self, here: Array, frontier: NDArray[np.intp]) -> tuple[int | None, float]:
        """Return a cell to which only a way leads that is narrower than cells, and how far it is, m."""
        away = self._survey.centres[frontier] - here
        near = frontier[np.argsort(inner(away, away), kind="stable")[:TRIED]]
        # asked from there to here, so that ways are looked for to one place only
        ways = [(self._guidance.distance(self._survey.centres[cell], here), cell) for cell in near.tolist()]
        left, cell = min(ways, key=lambda way: way[0], default=(math.inf, None))
        return (cell, left) if math.isfinite(left) else (None, math.inf)

    def _home(self, situation: Situation) -> Array | None:
        """Return where the base is, (2,) m; None if that is near, or not known."""
        row = np.flatnonzero(situation.others == self._base)
        if not len(row) or self._is_back(situation, int(row[0])):
            return None
        return np.asarray(situation.position[:2] - situation.offset[row[0], :2])

    def _is_back(self, situation: Situation, base: int) -> bool:
        """Tell whether a robot is at the base, or behind one that stands there already, as not all may fit."""
        away, offset = float(situation.distance[base]), situation.offset
        if away <= HOME or away > HOME + ROW * situation.count:
            return away <= HOME
        beside = situation.distance <= situation.separation + BESIDE
        nearer = length(offset - offset[base]) < away
        still = length(situation.other_velocity) < STILL
        return bool((beside & nearer & still).any())


def _nearest(frontier: NDArray[np.intp], lengths: Array) -> int | None:
    """Return the nearest cell, of those to which no other is nearer if there are any; None if no way leads to one."""
    own = lengths[0, frontier]
    if not np.isfinite(own).any():
        return None
    mine = np.where(own <= lengths[1:, frontier].min(axis=0, initial=np.inf), own, np.inf)
    return int(frontier[(mine if np.isfinite(mine).any() else own).argmin()])
