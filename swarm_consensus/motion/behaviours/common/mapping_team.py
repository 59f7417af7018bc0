"""Exploration of an unknown site by robots that stay connected: `explore` where a robot has a scanner.

Each robot picks the target on the frontier with the lowest cost, and announces it in a note. The cost is the path
length plus penalties for a target that reveals little, that a teammate reaches sooner, that would split the team, or
that the robot has failed to reach before.

A robot's rank is its path length plus the penalties that persist, and robots follow teammates of lower rank (`escort`).
The robot with the lowest rank thus advances until it maps new space, or until it makes no progress and its penalty lets
another go first. Nothing waits for a reply. Points are complex numbers, x + iy, m.
"""

from __future__ import annotations

import math
from typing import Annotated

import msgspec
import numpy as np
from numpy.typing import NDArray
from scipy.ndimage import distance_transform_edt, label, maximum_filter, minimum_filter
from scipy.sparse import csr_array
from scipy.sparse.csgraph import connected_components, dijkstra

from swarm_consensus.arrays import Array
from swarm_consensus.errors import try_decode
from swarm_consensus.motion.behaviour import Briefing, PreferredVelocity, Situation
from swarm_consensus.motion.behaviours.common.escort import Escort, Teammate
from swarm_consensus.motion.behaviours.common.home import home
from swarm_consensus.motion.behaviours.common.making_way import making_way
from swarm_consensus.motion.behaviours.common.survey import unexplored_at
from swarm_consensus.motion.mapping.site_map import SiteMap
from swarm_consensus.motion.mapping.tiles import CELL, FREE, OCCUPIED, UNKNOWN, Cells, Points
from swarm_consensus.motion.potential import attraction, saturate

_MOVES = np.array([(i, j) for i in (-1, 0, 1) for j in (-1, 0, 1) if i or j])
_ATTACHED = 1.0  # m, from the start to the nearest passable cell
_LEAST = 2.5 * CELL  # m of clearance, so that no move jumps over a wall
GAIN = 2.0  # 1/s
NOTE_S, PLAN_S, KEPT_S = 0.2, 1.0, 2.0  # s between notes, between target selections, and for which a note is valid
LOCAL = 20.0  # m, first search radius; it doubles until there is a target
CELLS_PER_S = 200_000  # a robot that searches a larger map selects targets less often
SMALL, WORTH = 15.0, 2.5  # m, penalty for a tiny unknown region; it falls to 0 at this area, m^2
LOYALTY = 2.0  # m, reward for keeping the target
CLAIMED = 20.0  # m, penalty for a teammate's target; it falls to 0 at the scanner's range
SPLIT = 1.0  # m per teammate, and per m by which a target is too far from that teammate's group
SPREAD = 0.9  # share of the longest link within which targets form a group
DEFERS, DEFERS_S = 4.0, 3.0  # m added to the rank of a robot that has followed within this time, s, as hysteresis
FAILED = 8.0  # m, penalty for each failure
AROUND = 2.0  # m, radius to which a failure applies
TRIES = 3  # failures after which a target counts as unreachable
PATIENCE_S = 5.0  # s without progress that make a failure, in addition to the time for `STEP`
STEP = 0.5  # m of progress
RETRY_S = 60.0  # s after which a robot without targets tries the unreachable ones again; it doubles each time
AHEAD_S = 1.2  # s of its path that a robot announces
HELD_S = 3.0  # s without progress after which a robot also sends yield requests
UNHURRIED = 1e4  # m, rank of a robot without a target, in addition to its distance
BESIDE = 1.0  # m beyond the separation, up to which a robot approaches the one that it follows

_Decimetres = Annotated[int, msgspec.Meta(ge=-(10**9), le=10**9)]
SPECK = 3  # cells; unknown space that is narrower is ignored
SPACING = 5  # cells; one target stands for the frontier in a square of this side
_NOOK = 25  # cells; less unknown space that the robot would fit into is not reported as unreachable
_RIM = 4  # cells around the mapped tiles, so that the frontier at their edge is found


def travel_costs(cells: Cells, x: float, y: float, clearance: float, unknown: bool) -> Array:
    """Return the path length to each cell, m, from (x, y), m from the window's corner; infinite if there is no path.

    Paths keep `clearance`, m, from occupied cells, and cross `unknown` ones or not. The search runs on blocks of 2 by 2
    cells.
    """
    passable = cells != OCCUPIED
    if not passable.all():
        passable = CELL * distance_transform_edt(passable) >= max(clearance - 0.5 * CELL, _LEAST)
    if not unknown:
        passable &= cells == FREE
    nx, ny = cells.shape
    even = np.pad(passable, ((2, 2 + nx % 2), (2, 2 + ny % 2)))
    blocks = even[::2, ::2] | even[1::2, ::2] | even[::2, 1::2] | even[1::2, 1::2]
    nodes = np.flatnonzero(blocks)
    away = np.hypot(2.0 * CELL * (nodes // blocks.shape[1] - 0.5) - x, 2.0 * CELL * (nodes % blocks.shape[1] - 0.5) - y)
    if not len(nodes) or away.min() > _ATTACHED:
        return np.full(cells.shape, math.inf)
    start, count = int(away.argmin()), len(nodes)
    numbers = np.full(blocks.size, count, np.int32)  # all impassable blocks are one node without outgoing edges
    numbers[nodes] = np.arange(count)
    targets = numbers[nodes[:, None] + _MOVES @ (blocks.shape[1], 1)].ravel()
    rows = np.minimum(len(_MOVES) * np.arange(count + 2, dtype=np.int32), len(targets))
    graph = csr_array((np.tile(2.0 * CELL * np.hypot(*_MOVES.T), count), targets, rows), (count + 1, count + 1))
    lengths = dijkstra(graph, indices=[start])[0, numbers].reshape(blocks.shape)[1:, 1:] + away[start]
    return np.where(passable, lengths.repeat(2, 0).repeat(2, 1)[:nx, :ny], math.inf)


class ScoutNote(msgspec.Struct, array_like=True):
    """What a robot that is under way announces, in dm."""

    rank: Annotated[int, msgspec.Meta(ge=0, le=10**9)]
    ahead: tuple[_Decimetres, _Decimetres]  # where it will soon be
    follows: int | None  # as in `Teammate`
    rejoins: bool
    target: tuple[_Decimetres, _Decimetres, _Decimetres] | None  # x, y and the path length


_decoder = msgspec.msgpack.Decoder(ScoutNote)


class SiteExplorer:
    """One robot's part. The base and robots without a scanner take no targets; the latter serve as relays."""

    def __init__(self, briefing: Briefing, site: SiteMap) -> None:
        self._briefing, self._site, self._period = briefing, site, briefing.period
        self._sight = max([scanner.range for scanner in briefing.scanners], default=0.0)
        self._note_ticks = max(1, round(NOTE_S / briefing.period))
        self._patience = (PATIENCE_S + STEP / briefing.speed) / briefing.period  # ticks
        self._teammates: dict[int, Teammate] = {}
        self._target: complex | None = None
        self._left = self._cost = self._rank = math.inf  # m: path length to the target, with penalties, with `DEFERS`
        self._followed = -math.inf  # tick at which it last followed a teammate
        self._best, self._progress = math.inf, 0  # m, the path length at the last progress, and its tick
        self._failures: Points = np.zeros(0, complex)
        self._next_plan, self._retry_ticks = 0, RETRY_S / briefing.period
        self._is_searching = bool(self._sight)  # it has not mapped anything yet
        self._escort = Escort(briefing)
        self._goal: Array | None = None  # (2,) m
        self._unreachable = ""

    def __call__(self, situation: Situation) -> PreferredVelocity:
        briefing, position = self._briefing, situation.position
        if briefing.index == briefing.task.base:
            return PreferredVelocity(np.zeros(len(position)), arrived=True)
        self._receive(situation)
        is_due = (situation.tick + briefing.index) % self._note_ticks == 0
        if is_due:
            if self._sight and situation.tick >= self._next_plan:
                self._plan(situation)
            self._goal = self._destination(situation)
        if self._goal is None:
            aside = saturate(making_way(situation), situation.speed)
            is_done = not (self._is_searching or self._leaders())
            return PreferredVelocity(aside, arrived=is_done, unreachable=self._unreachable)
        escort, goal = self._escort, briefing.task.above(self._goal, position)
        rank = self._rank if escort.followed is None else escort.rank
        ahead = goal if escort.is_straight else briefing.way(position, goal)
        velocity = attraction(position, ahead, goal, GAIN, situation.speed)
        if escort.followed is None:  # teammates compare this with their own fresh path lengths
            self._left = max(self._left - self._period * math.hypot(*situation.velocity), 0.0)
        note = self._note(rank, position + AHEAD_S * velocity) if is_due else None
        # The filter knows better than `Escort` which link blocks, but its requests cannot ask for a straight approach.
        asks = briefing.walls_block or (situation.tick - self._progress) * self._period > HELD_S
        return PreferredVelocity(velocity, arrived=False, pushing=True, left=rank if asks else None, note=note)

    def _note(self, rank: float, ahead: Array) -> bytes:
        target, (x, y) = self._target, np.rint(10.0 * ahead[:2]).astype(int).tolist()
        claim = None if target is None else (round(10 * target.real), round(10 * target.imag), round(10 * self._left))
        return msgspec.msgpack.encode(
            ScoutNote(round(10.0 * rank), (x, y), self._escort.followed, self._escort.rejoins, claim)
        )

    def _receive(self, situation: Situation) -> None:
        """Store the teammates' notes, ignoring malformed ones, and drop those that are too old."""
        for sender, payload in situation.notes:
            note = try_decode(_decoder, payload)
            if note is None:
                continue
            x, y, left = note.target or (0, 0, 0)
            target = None if note.target is None else 0.1 * complex(x, y)
            ahead = 0.1 * complex(*note.ahead)
            self._teammates[sender] = Teammate(
                situation.tick, 0.1 * note.rank, ahead, note.follows, note.rejoins, target, 0.1 * left
            )
        oldest = situation.tick - KEPT_S / self._period
        self._teammates = {robot: each for robot, each in self._teammates.items() if each.tick >= oldest}

    def _leaders(self) -> dict[int, complex]:
        """Return the targets of the teammates that have one."""
        return {robot: each.target for robot, each in self._teammates.items() if each.target is not None}

    def _destination(self, situation: Situation) -> Array | None:
        """Return where to go, (2,) m: after a teammate that needs this robot, or else to its own goal."""
        if self._target is None:
            goal = self._without_target(situation)
            self._rank = math.inf if goal is None else UNHURRIED + math.dist(goal, situation.position[:2])
        else:
            goal = np.array((self._target.real, self._target.imag))
            self._rank = self._cost + DEFERS * ((situation.tick - self._followed) * self._period < DEFERS_S)
        followed = self._escort.update(situation, self._teammates, self._rank)
        if followed is None:
            return goal
        self._followed = situation.tick
        if math.hypot(*situation.velocity) > 0.1 * situation.speed:  # being led away is no failure
            self._progress, self._best = situation.tick, math.inf
        return followed[:2]

    def _without_target(self, situation: Situation) -> Array | None:
        """Return the position of the nearest teammate with a target, or else of the base; None once it is there."""
        rows = np.flatnonzero(np.isin(situation.others, list(self._leaders())))
        if not len(rows):
            return home(situation, self._briefing.task.base)
        row = rows[situation.distance[rows].argmin()]
        is_there = situation.distance[row] < situation.separation[row] + BESIDE
        return None if is_there else np.asarray((situation.position - situation.offset[row])[:2])

    def _plan(self, situation: Situation) -> None:
        """Select the target, searching ever farther until there is one.

        The cells are too coarse to tell whether a door is just wide enough. The last search therefore allows for a
        cell on either side, and leaves the decision to the path planner.
        """
        tick, (here, others) = situation.tick, _places(situation)
        self._is_searching = not self._site.own.changes
        if self._is_searching:
            return
        self._count_failure(situation)
        radius, cells, slack, self._unreachable = LOCAL, 0, 0.0, ""
        while True:
            found = Frontiers(self._site, here, radius, slack)
            radius, cells = 2.0 * radius, cells + found.cells
            failures = (np.abs(found.places[:, None] - self._failures) <= AROUND).sum(axis=1)
            # nobody sees the floor under a robot
            covered = (np.abs(found.places[:, None] - others) < situation.separation).any(axis=1)
            wanted = (failures < TRIES) & ~covered & self._within_chain(situation, found.places)
            if wanted.any() or slack:
                break
            if found.is_whole:
                self._unreachable, slack = found.unexplored(others, situation.separation), CELL
                if not self._unreachable:
                    break
        self._next_plan = tick + round(max(PLAN_S, cells / CELLS_PER_S) / self._period)
        if not wanted.any():
            self._target = None
            return
        ranks = (
            found.costs + FAILED * failures + self._claims(found) + SMALL * np.maximum(1.0 - found.areas / WORTH, 0.0)
        )
        if not self._briefing.walls_block:  # else `Escort` keeps the team together
            ranks += SPLIT * self._excess(found)
        costs = ranks.copy()
        if self._target is not None:
            costs -= LOYALTY * np.maximum(1.0 - np.abs(found.places - self._target) / (2.0 * AROUND), 0.0)
        best = int(np.where(wanted, costs, math.inf).argmin())
        target, self._left, self._cost = complex(found.places[best]), found.costs.item(best), ranks.item(best)
        if self._target is None or self._left < self._best - STEP or self._has_gone(found):
            self._progress, self._best = tick, self._left
        elif abs(target - self._target) > AROUND:
            self._best = self._left
        self._target = target

    def _has_gone(self, found: Frontiers) -> bool:
        """Return whether the frontier at the previous target has gone."""
        return self._target is not None and bool(np.abs(found.places - self._target).min() > 1.5 * STEP)

    def _count_failure(self, situation: Situation) -> None:
        """Record a failure if the robot has made no progress, and forget all of them after it has long been idle."""
        tick, target = situation.tick, self._target
        if target is not None and (
            tick - self._progress > self._patience
            or not self._briefing.guidance.leads(situation.position[:2], np.array((target.real, target.imag)))
        ):
            self._failures, self._target, self._progress = np.append(self._failures, target), None, tick
        elif self._target is None and len(self._failures) and tick - self._progress > self._retry_ticks:
            self._failures, self._retry_ticks = self._failures[:0], 2.0 * self._retry_ticks

    def _within_chain(self, situation: Situation, targets: Points) -> NDArray[np.bool_]:
        """Return which targets the last robot of a straight chain from the base could see."""
        _, others = _places(situation)
        base = others[~situation.moving]
        chain = len(others) * self._briefing.link + self._sight
        return np.asarray((np.abs(targets[:, None] - base) < chain).all(axis=1))

    def _claims(self, found: Frontiers) -> Array:
        """Return the penalty of each target for being in view of one that a teammate reaches sooner, m."""
        penalty = np.zeros(len(found.places))
        for robot, target in self._leaders().items():
            apart = np.abs(found.places - target)
            is_sooner = self._teammates[robot].left + 0.01 * (robot - self._briefing.index) < found.costs + apart
            penalty += CLAIMED * (1.0 - apart / self._sight) * (is_sooner & found.visible_from(target, self._sight))
        return penalty

    def _excess(self, found: Frontiers) -> Array:
        """Return by how much each target is too far from the teammates' to connect all of them, m."""
        leaders, link = self._leaders(), SPREAD * self._briefing.link
        places = np.array([*leaders.values()], complex)
        if not len(places):
            return np.zeros(len(found.places))
        count, groups = connected_components(np.abs(places[:, None] - places) <= link, directed=False)
        gaps = np.maximum(np.abs(found.places - places[:, None]) - link, 0.0)
        return np.asarray(sum((groups == group).sum() * gaps[groups == group].min(axis=0) for group in range(count)))


def _places(situation: Situation) -> tuple[complex, Points]:
    """Return the positions of this robot and of the others."""
    here = complex(*situation.position[:2].tolist())
    return here, here - situation.offset[:, :2] @ np.array((1.0, 1.0j))


class Frontiers:
    """The targets for a robot at `here` in the part of the map that is within `radius`, m, along both axes.

    Slivers along walls, the space beyond the fence and everything behind too narrow a gap are therefore no frontier.
    Paths may come `slack`, m, nearer to walls than the clearance. Points are complex numbers, x + iy, m.

    Attributes
    ----------
    places, costs, areas
        For each target its position, the length of the path to it, m, and the area of its unknown region, m^2.
    is_whole
        Whether the whole map was searched.
    cells
        Number of cells searched.
    """

    def __init__(self, site: SiteMap, here: complex, radius: float, slack: float = 0.0) -> None:
        i, j, nx, ny = site.bounds()
        first, last = np.array((i, j)) - _RIM, np.array((i + nx, j + ny)) + _RIM
        centre, half = np.floor(np.array((here.real, here.imag)) / CELL).astype(int), math.ceil(radius / CELL)
        low, high = np.clip(first, centre - half, centre), np.clip(last, centre + 1, centre + half)
        self.is_whole = bool((low <= first).all() and (high >= last).all())
        cells = site.window(*low.tolist(), *(high - low).tolist())
        self.cells, self._corner = cells.size, CELL * complex(*low.tolist())
        self._walls = maximum_filter(cells == OCCUPIED, 3)  # thick enough that no sample of a line skips them
        start = here - self._corner
        # The nearest unknown cell is reached through known space anyway, and the robot's own cells may be unknown.
        costs = travel_costs(cells, start.real, start.imag, site.clearance - slack, True)
        self._unknown = maximum_filter(minimum_filter(cells == UNKNOWN, SPECK), SPECK)
        self._states, self._clearance, self._beside_free = cells, site.clearance, maximum_filter(cells == FREE, 3)
        self._costs, stands = costs, self._stands()[1] if slack else None
        if stands is not None:
            costs = costs[stands]
        unknown = self._unknown & np.isfinite(costs)
        x, y = np.nonzero(unknown & self._beside_free)
        order = np.argsort(costs[x, y], kind="stable")
        squares = (x[order] + low[0]) // SPACING + 1j * ((y[order] + low[1]) // SPACING)
        nearest = order[np.unique(squares, return_index=True)[1]]
        x, y = x[nearest], y[nearest]
        u, v = (x, y) if stands is None else (stands[0][x, y], stands[1][x, y])
        self.places: Points = np.asarray(self._corner + CELL * (u + 0.5 + 1j * (v + 0.5)))
        self.costs: Array = costs[x, y]
        regions = label(unknown)[0]
        self.areas: Array = np.asarray(CELL**2 * np.bincount(regions.ravel())[regions[x, y]])

    def _stands(self) -> tuple[NDArray[np.bool_], tuple[NDArray[np.intp], ...]]:
        """Return where the robot's centre fits, and for each cell the index of the cell from which it is explored.

        That is the cell itself, except in an unknown region that only the robot's body fits into.
        """
        fits = CELL * distance_transform_edt(self._states != OCCUPIED) >= self._clearance
        away, nearest = distance_transform_edt(~fits, return_indices=True)
        regions = label(self._unknown & (CELL * away < self._clearance - CELL))[0]
        is_nook = (regions > 0) & (np.bincount(regions.ravel())[regions] >= _NOOK) & fits.any()
        return fits, tuple(np.where(is_nook, nearest, np.indices(fits.shape)))

    def unexplored(self, robots: Points, radii: Array) -> str:
        """Name the largest unknown region beside free space that the robot fits into, reachable or not; '' if none.

        In a room that the robot cannot enter, it is enough that its body fits. The floor within `radii`, m, of `robots`
        does not count.
        """
        fits, stands = self._stands()
        regions = label(self._unknown & (fits | (fits & np.isinf(self._costs))[stands]))[0]
        x, y = np.nonzero((regions > 0) & self._beside_free)
        places = self._corner + CELL * (x + 0.5 + 1j * (y + 0.5))
        sizes = np.bincount(regions.ravel())[regions[x, y]] * (np.abs(places[:, None] - robots) >= radii).all(axis=1)
        if sizes.max(initial=0) < _NOOK:
            return ""
        return unexplored_at(places[sizes.argmax()].real, places[sizes.argmax()].imag)

    def visible_from(self, place: complex, reach: float) -> NDArray[np.bool_]:
        """Return which targets are within `reach`, m, of a place, with no mapped wall in between."""
        visible = np.asarray(np.abs(self.places - place) <= reach)
        shares = np.linspace(0.0, 1.0, math.ceil(reach / (2.0 * CELL)) + 1)
        lines = (place - self._corner + (self.places[visible, None] - place) * shares) / CELL
        samples = np.ravel_multi_index((lines.real.astype(int), lines.imag.astype(int)), self._walls.shape, "clip")
        visible[visible] = ~self._walls.take(samples).any(axis=1)
        return visible
