"""Exploration of an unknown site by robots that stay connected, part or roam: `explore` with a scanner.

Each robot picks the target on the frontier with the lowest cost, and announces it in a note. The cost is the path
length plus penalties for a target that reveals little, that a teammate reaches sooner, that would split the team, or
that the robot has failed to reach before.

A robot's rank is its path length plus the penalties that persist, and robots follow teammates of lower rank (`escort`).
The robot with the lowest rank thus advances until it maps new space, or until it makes no progress and its penalty lets
another go first. Nothing waits for a reply. Points are complex numbers, x + iy, m.

Robots select at different phases, so that each usually knows the others' last choices. A selection that needs more
than `BUDGET` resumes in the next tick, and the robot keeps its target meanwhile.
"""

from __future__ import annotations

import math
from typing import Annotated

import msgspec
import numpy as np
from numpy.typing import NDArray
from scipy.sparse.csgraph import connected_components

from swarm_consensus.errors import try_decode
from swarm_consensus.motion.behaviour import Briefing, PreferredVelocity, Situation
from swarm_consensus.motion.behaviours.common.escort import Escort, Teammate
from swarm_consensus.motion.behaviours.common.home import home
from swarm_consensus.motion.behaviours.common.making_way import making_way
from swarm_consensus.motion.behaviours.common.parting import Parting
from swarm_consensus.motion.behaviours.common.roaming import Roaming
from swarm_consensus.motion.behaviours.common.search_grid import unexplored_at
from swarm_consensus.motion.excursion import ExcursionPhase
from swarm_consensus.motion.mapping.frontiers import Frontiers
from swarm_consensus.motion.mapping.site_map import SiteMap
from swarm_consensus.motion.mapping.static_layer import StaticLayer
from swarm_consensus.motion.mapping.tiles import CELL, Points
from swarm_consensus.motion.planning.progress import ProgressWatch
from swarm_consensus.motion.potential import attraction, saturate
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.utilities.work import Work, advance

GAIN = 2.0  # 1/s
NOTE_S, PLAN_S, KEPT_S = 0.2, 1.0, 2.0  # s between notes, between target selections, and for which a note is valid
CLAIM_S = 30.0  # s for which a note is valid among robots that roam, and so do not follow each other
LOCAL = 20.0  # m, first search radius; it doubles until there is a target
BUDGET = 400_000  # cost of the search for targets in one tick; see `frontiers`
SMALL, WORTH = 15.0, 2.5  # m, penalty for a tiny unknown region; it falls to 0 at this area, m^2
NOOK = 0.6  # m^2 that a small region must have for each m of the way, for a robot that is apart in a large share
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
        self._plan_ticks = max(1, round(PLAN_S / briefing.period))
        self._phase = round(briefing.index * 0.618034 * self._plan_ticks)  # golden ratio: any team is spread evenly
        self._patience = PATIENCE_S + STEP / briefing.speed  # s
        self._teammates: dict[int, Teammate] = {}
        self._target: complex | None = None
        self._left = self._cost = self._rank = math.inf  # m: path length to the target, with penalties, with `DEFERS`
        self._followed = -math.inf  # tick at which it last followed a teammate
        self._watch = ProgressWatch(STEP)
        self._failures: Points = np.zeros(0, complex)
        self._next_plan, self._retry = 0, RETRY_S  # a tick, and s
        self._is_searching = bool(self._sight)  # it has not selected its first target yet, or the one after a failure
        self._selection: Work[None] | None = None  # the one in progress
        self._now: Situation  # of the last tick in which it ran
        self._escort = Escort(briefing)
        self._goal: Array | None = None  # (2,) m
        self._unreachable = ""
        self._parting = Parting(briefing, site, 2 * BUDGET) if briefing.excursion.longest else None
        self._roaming: Roaming | None = None
        self._borders: StaticLayer | None = None  # of the territories, within which it has selected its target

    def __call__(self, situation: Situation) -> PreferredVelocity:
        briefing, position = self._briefing, situation.position
        if briefing.index == briefing.task.base:
            return PreferredVelocity(np.zeros(len(position)), arrived=True)
        self._watch.elapse(self._period)
        if briefing.roams and self._roaming is None:
            self._roaming = Roaming(briefing, situation)
        if self._parting is not None:
            is_held = len(self._failures) >= TRIES or (self._target is None and not self._is_searching)
            waiting = self._parting.update(situation, is_held)
            if self._parting.borders is not self._borders:  # what has failed or was out of reach may be open
                self._borders, self._failures = self._parting.borders, self._failures[:0]
                self._target = self._selection = self._goal = None
                self._next_plan, self._unreachable, self._is_searching = 0, "", bool(self._sight)
            if waiting is not None:
                self._watch.restart()
                return waiting
        self._receive(situation)
        is_due = (situation.tick + briefing.index) % self._note_ticks == 0
        if self._plan(situation, is_due) or is_due:
            self._goal = self._destination(situation)
        if self._is_apart and self._target is None and not self._is_searching:
            briefing.excursion.finish()
        if self._goal is None:
            aside = saturate(making_way(situation), situation.speed)
            is_done = not (self._is_searching or self._is_apart or (self._leaders() and not briefing.roams))
            return PreferredVelocity(aside, arrived=is_done, unreachable=self._unreachable)
        escort, goal = self._escort, briefing.task.above(self._goal, position)
        rank = self._rank if escort.followed is None else escort.rank
        ahead = goal if escort.is_straight else briefing.way(position, goal)
        velocity = attraction(position, ahead, goal, GAIN, situation.speed)
        if escort.followed is None:  # teammates compare this with their own fresh path lengths
            self._left = max(self._left - self._period * math.hypot(*situation.velocity), 0.0)
        note = self._note(rank, position + AHEAD_S * velocity) if is_due and not self._is_apart else None
        # The filter knows better than `Escort` which link blocks, but its requests cannot ask for a straight approach.
        asks = briefing.walls_block or self._watch.idle > HELD_S
        return PreferredVelocity(velocity, arrived=False, pushing=True, left=rank if asks else None, note=note)

    @property
    def _is_apart(self) -> bool:
        return self._briefing.excursion.phase is not ExcursionPhase.TOGETHER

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
        kept = CLAIM_S if self._briefing.roams else KEPT_S
        oldest = math.inf if self._is_apart else situation.tick - kept / self._period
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
        followed = None if self._briefing.roams else self._escort.update(situation, self._teammates, self._rank)
        if followed is None:
            return goal
        self._followed = situation.tick
        if math.hypot(*situation.velocity) > 0.1 * situation.speed:  # being led away is no failure
            self._watch.restart()
        return followed[:2]

    def _without_target(self, situation: Situation) -> Array | None:
        """Return the position of the nearest teammate with a target, or else of the base; None once it is there."""
        if self._roaming is not None:
            return None if self._is_searching else self._roaming.way_back(situation)
        rows = np.flatnonzero(np.isin(situation.others, list(self._leaders())))
        if not len(rows):
            return home(situation, self._briefing.task.base)
        row = rows[situation.distance[rows].argmin()]
        is_there = situation.distance[row] < situation.separation[row] + BESIDE
        return None if is_there else np.asarray((situation.position - situation.offset[row])[:2])

    def _plan(self, situation: Situation, is_due: bool) -> bool:
        """Start or resume the selection of a target, and return whether it has ended in this tick."""
        if self._selection is not None and (situation.tick - self._now.tick) * self._period > KEPT_S:
            self._selection = None  # the robot has been busy with something else, and may be elsewhere
        if self._selection is None:
            if not (is_due and self._sight and situation.tick >= self._next_plan and self._site.own.changes):
                return False
            self._count_failure(situation)
            self._selection = self._select()
            self._next_plan = situation.tick + self._plan_ticks - (situation.tick + self._phase) % self._plan_ticks
        self._now = situation
        if not advance(self._selection, BUDGET):
            return False
        self._selection, self._is_searching = None, False
        return True

    def _select(self) -> Work[None]:
        """Select the target, searching ever farther until there is one.

        The cells are too coarse to tell whether a door is just wide enough. The last search therefore allows for a
        cell on either side, and leaves the decision to the path planner.
        """
        radius, slack, unreachable = LOCAL, 0.0, None
        while True:
            found, radius = Frontiers(self._site, _places(self._now)[0], radius, self._borders), 2.0 * radius
            yield from found.search(slack)
            others, separation = _places(self._now)[1], self._now.separation
            failures = (np.abs(found.places[:, None] - self._failures) <= AROUND).sum(axis=1)
            # nobody sees the floor under a robot
            covered = (np.abs(found.places[:, None] - others) < separation).any(axis=1)
            wanted = (failures < TRIES) & ~covered & self._within_chain(self._now, found.places)
            if self._is_apart and self._parting is not None and self._parting.has_much:  # the others wait for it
                wanted &= found.areas >= np.minimum(NOOK * found.costs, 2.0 * WORTH)
            if wanted.any() or slack:
                break
            if found.is_whole:
                unreachable, slack = (yield from found.unexplored(others, separation)), CELL
                if unreachable is None:
                    break
        unreachable = None if self._borders else unreachable  # a territory may be all that closes it
        self._unreachable = "" if unreachable is None else unexplored_at(unreachable.real, unreachable.imag)
        if not wanted.any():
            self._target = None
            return
        claims = yield from self._claims(found)
        ranks = found.costs + FAILED * failures + claims + SMALL * np.maximum(1.0 - found.areas / WORTH, 0.0)
        if self._roaming is not None:
            ranks += self._roaming.penalties(found.places)
        elif not self._briefing.walls_block:  # else `Escort` keeps the team together
            ranks += SPLIT * self._excess(found)
        costs = ranks.copy()
        if self._target is not None:
            costs -= LOYALTY * np.maximum(1.0 - np.abs(found.places - self._target) / (2.0 * AROUND), 0.0)
        best = int(np.where(wanted, costs, math.inf).argmin())
        target, self._left, self._cost = complex(found.places[best]), found.costs.item(best), ranks.item(best)
        if self._target is None or self._has_gone(found):
            self._watch.restart()
        if not self._watch.approach(self._left) and self._target is not None and abs(target - self._target) > AROUND:
            self._watch.retarget(self._left)
        self._target = target

    def _has_gone(self, found: Frontiers) -> bool:
        """Return whether the frontier at the previous target has gone."""
        return self._target is not None and bool(np.abs(found.places - self._target).min() > 1.5 * STEP)

    def _count_failure(self, situation: Situation) -> None:
        """Record a failure if the robot has made no progress, and forget all of them after it has long been idle."""
        target = self._target
        if target is not None and (
            self._watch.idle > self._patience
            or not self._briefing.guidance.leads(situation.position[:2], np.array((target.real, target.imag)))
        ):
            self._failures, self._target = np.append(self._failures, target), None
            self._watch.restart()
            self._is_searching = True
        elif self._target is None and len(self._failures) and self._watch.idle > self._retry:
            self._failures, self._retry = self._failures[:0], 2.0 * self._retry

    def _within_chain(self, situation: Situation, targets: Points) -> NDArray[np.bool_]:
        """Return which targets the last robot of a straight chain from the base could see."""
        _, others = _places(situation)
        base = others[~situation.moving]
        chain = math.inf if self._is_apart or self._briefing.roams else len(others) * self._briefing.link + self._sight
        return np.asarray((np.abs(targets[:, None] - base) < chain).all(axis=1))

    def _claims(self, found: Frontiers) -> Work[Array]:
        """Return the penalty of each target for being in view of one that a teammate reaches sooner, m.

        Around its present target only the two path lengths count. Otherwise two robots with adjacent targets would
        each leave its own to the other, and both come back at the next selection.
        """
        penalty, teammates = np.zeros(len(found.places)), self._teammates.copy()
        is_new = self._target is None or np.abs(found.places - self._target) > AROUND
        for robot, target in self._leaders().items():
            apart = np.abs(found.places - target)
            is_sooner = teammates[robot].left + 0.01 * (robot - self._briefing.index) < found.costs + apart * is_new
            is_visible = yield from found.visible_from(target, self._sight)
            penalty += CLAIMED * (1.0 - apart / self._sight) * (is_sooner & is_visible)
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
