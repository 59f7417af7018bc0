"""Frontier-based exploration: robots explore an area while connected to a base, then return to it.

Robots exchange and merge their grids of explored cells. Each moves to the nearest frontier cell, preferring cells to
which it is the nearest robot (Yamauchi, "Frontier-based exploration using multiple robots", 1998). If a link blocks two
robots, the one nearer to its target goes first and the other follows (`yield_requests`). A robot that remains
blocked avoids its target for a while, with exponential back-off.

If any robot has a scanner, `exploration.explorer` runs instead.
"""

from __future__ import annotations

import math

import msgspec
import numpy as np
from msgspec import Raw
from numpy.typing import NDArray

from swarm_consensus.errors import UNREADABLE
from swarm_consensus.motion.behaviour import Briefing, Law, PreferredVelocity, Situation, behaviour
from swarm_consensus.motion.behaviours.common.home import home
from swarm_consensus.motion.behaviours.common.search_grid import SIGHT, TRACKING_MARGIN, SearchGrid, unexplored_at
from swarm_consensus.motion.behaviours.exploration.explorer import SiteExplorer
from swarm_consensus.motion.planning.progress import ProgressWatch
from swarm_consensus.motion.potential import attraction
from swarm_consensus.safety.obstacles import Prism, blocking_walls
from swarm_consensus.utilities.arrays import Array, inner, spatial

GAIN = 1.0  # 1/s
SENSE_PERIOD_S = 0.25  # s between sensor updates
PLAN_PERIOD_S = 0.5  # s between target selections
NOTE_PERIOD_S = 0.5  # s between notes
PATIENCE = 3.0  # s without progress before a target is abandoned; up to 50 % more, by robot index
AVOID = 15.0  # s, initial back-off
AROUND = 1.5  # m, radius around an abandoned target that is avoided too
TRIED = 12  # nearest frontier cells to try with the path planner when the grid has no path


@behaviour("explore")
def explore(briefing: Briefing) -> Law:
    """Map an unknown site if any robot has a scanner, else visit the known one."""
    return Explore(briefing) if briefing.map is None else SiteExplorer(briefing, briefing.map)


class Explore:
    """Explore an area whose walls are known. The base (`Task.base`) does not move, but contributes what it sees."""

    def __init__(self, briefing: Briefing) -> None:
        # an aerial robot sees and flies over low walls
        self._task, self._clearance = briefing.task, briefing.clearance
        walls = blocking_walls(briefing.obstacles, self._task.altitude, self._clearance)
        self._sight = self._task.sight or SIGHT
        self._grid = SearchGrid(briefing.fence, walls, briefing.clearance, self._sight)
        self._index, self._base = briefing.index, briefing.task.base
        self._next_waypoint, self._guidance = briefing.way, briefing.guidance
        spread = briefing.index * 0.618034 % 1.0  # golden ratio: consecutive indices differ most
        self._patience, self._period = PATIENCE * (1.0 + 0.5 * spread), briefing.period  # s
        self._sense_ticks, self._plan, self._note_ticks = (
            max(1, round(s / briefing.period)) for s in (SENSE_PERIOD_S, PLAN_PERIOD_S, NOTE_PERIOD_S)
        )
        self._avoid = np.full(len(self._grid.seen), round(AVOID / briefing.period))  # ticks, next back-off
        self._shunned = np.zeros(len(self._grid.seen), dtype=int)  # tick until which each cell is avoided
        self._target: int | None = None  # cell
        self._place: Array | None = None  # (2,) m, current destination
        self._left = 0.0  # m, to the target when it was chosen
        self._watch = ProgressWatch(0.1 * briefing.speed * PATIENCE)
        self._unreachable = ""
        self._lost: tuple[Prism, ...] = ()  # lost robots already passed to the survey

    def __call__(self, situation: Situation) -> PreferredVelocity:
        note = self.meanwhile(situation)
        still = np.zeros(len(situation.position))
        if self._index == self._base:
            return PreferredVelocity(velocity=still, arrived=True, note=note)
        self._give_up(situation)
        phase = situation.tick + self._index
        if phase % self._plan == 0 or (self._target is not None and self._grid.seen.all()):
            self._choose(situation)
        if self._place is None:
            return PreferredVelocity(velocity=still, arrived=True, note=note, unreachable=self._unreachable)
        goal = self._task.above(self._place, situation.position)
        ahead = self._next_waypoint(situation.position, goal)
        velocity = attraction(situation.position, ahead, goal, GAIN, situation.speed)
        return PreferredVelocity(velocity, arrived=False, note=note, left=None if self._target is None else self._left)

    def meanwhile(self, situation: Situation) -> bytes | None:
        """Merge received grids, sense, and return the note to send. This also runs on the way to a dock."""
        for _, payload in situation.notes:
            self._receive(payload)
        phase = situation.tick + self._index
        if phase % self._sense_ticks == 0:
            self._grid.observe(situation.position[:2], self._sight - TRACKING_MARGIN)
        return msgspec.msgpack.encode(self._grid.encode()) if phase % self._note_ticks == 0 else None

    def _receive(self, payload: Raw) -> None:
        """Merge another robot's grid, ignoring a malformed one."""
        try:
            self._grid.merge(msgspec.msgpack.decode(payload, type=bytes))
        except UNREADABLE:
            return

    def _give_up(self, situation: Situation) -> None:
        """Abandon the target and its surroundings if the robot has made no progress for too long."""
        self._watch.elapse(self._period)
        if self._target is None:
            self._watch.restart()
        elif not self._watch.move(spatial(situation.position)) and self._watch.idle > self._patience:
            away = self._grid.centres - self._grid.centres[self._target]
            near = inner(away, away) <= AROUND**2
            self._shunned[near] = situation.tick + self._avoid[near]
            self._avoid[near] *= 2
            self._target = None
            self._watch.restart()

    def _choose(self, situation: Situation) -> None:
        """Select the next frontier cell, or else the base."""
        here = situation.position[:2]
        if situation.dead is not self._lost:
            self._lost = situation.dead
            self._grid.avoid(blocking_walls(self._lost, self._task.altitude, self._clearance))
        frontier = self._grid.viewpoints()
        frontier = frontier[self._shunned[frontier] <= situation.tick]
        others = here - situation.offset[self._task.workers(situation), :2]
        self._target = None
        if len(frontier):
            lengths = self._grid.distances(np.concatenate((here[None], others)), frontier)
            self._target = _nearest(frontier, lengths)
            self._left = math.inf if self._target is None else float(lengths[0, self._target])
        if self._target is None:
            self._target, self._left = self._behind_a_gap(here, frontier)
            self._unreachable = unexplored_at(*self._grid.centres[frontier[0]]) if len(frontier) else ""
        self._place = home(situation, self._base) if self._target is None else self._grid.centres[self._target]

    def _behind_a_gap(self, here: Array, frontier: NDArray[np.intp]) -> tuple[int | None, float]:
        """Return a cell that is reachable only through a gap narrower than the grid, and its distance, m."""
        away = self._grid.centres[frontier] - here
        near = frontier[np.argsort(inner(away, away), kind="stable")[:TRIED]]
        # plan from each cell to the robot, so that only one distance field is computed
        paths = [(self._guidance.distance(self._grid.centres[cell], here), cell) for cell in near.tolist()]
        left, cell = min(paths, key=lambda path: path[0], default=(math.inf, None))
        return (cell, left) if math.isfinite(left) else (None, math.inf)


def _nearest(frontier: NDArray[np.intp], lengths: Array) -> int | None:
    """Return the nearest reachable cell, if any, preferring cells to which no other robot is nearer."""
    own = lengths[0, frontier]
    if not np.isfinite(own).any():
        return None
    mine = np.where(own <= lengths[1, frontier], own, np.inf)
    return int(frontier[(mine if np.isfinite(mine).any() else own).argmin()])
