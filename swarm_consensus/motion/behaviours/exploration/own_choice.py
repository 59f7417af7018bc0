"""How a robot that keeps no links chooses its target: it is alone, in a territory, or free to leave radio range.

It takes the target of the lowest cost: the way there, the turn that this needs, and the target's penalty. Teammates add
two penalties: one for each teammate that is nearer to the target, and one for being near a teammate's target. Robots
pass on what they know of all targets, and an absent teammate is taken to be at its last one. No frontier is closed to
any robot, so one whose teammates have failed explores the whole site. Points are complex numbers, x + iy, m.
"""

from __future__ import annotations

import math
from typing import Annotated

import msgspec
import numpy as np

from swarm_consensus.errors import try_decode
from swarm_consensus.motion.behaviour import Briefing, Situation
from swarm_consensus.motion.behaviours.exploration.course import (
    PATIENCE_S,
    SKEW,
    STEP,
    RepeatedWork,
    ScoutCourse,
    ScoutRoute,
)
from swarm_consensus.motion.behaviours.exploration.targets import AROUND, Targets, TargetSearch, places_of
from swarm_consensus.motion.planning.progress import ProgressWatch
from swarm_consensus.network.frame import Count, Index
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.utilities.work import Work

PLAN_S, HURRY = 1.0, 4.0  # s between two choices, and how much sooner one follows if the target has been seen
NOTE_S, PRESENT_S = 0.3, 2.0  # s between two notes, and the age up to which a teammate's state counts
MOST = 12  # teammates whose claims a robot keeps
TURN_S = 3.0  # s that a robot loses by turning round
LOYALTY = 1.0  # m, reward for keeping the target
NEARER = 6.0  # m, penalty for each teammate that is nearer to a target
CLAIMED = 20.0  # m, penalty for a teammate's target; it falls to 0 at the scanner's range
_FIRST = 1.5  # m of a path that give its initial direction
_BACK = 1.0  # m from its start, within which a robot has returned

_Decimetres = Annotated[int, msgspec.Meta(ge=-(10**7), le=10**7)]


class TargetClaim(msgspec.Struct, array_like=True, frozen=True):
    """A robot's target at a tick, and the cost of its way there; dm."""

    tick: Count
    x: _Decimetres
    y: _Decimetres
    cost: Annotated[int, msgspec.Meta(ge=0, le=10**7)]

    @property
    def place(self) -> complex:
        return 0.1 * complex(self.x, self.y)


class ClaimsNote(msgspec.Struct, tag="claims", array_like=True):
    claims: Annotated[dict[Index, TargetClaim], msgspec.Meta(max_length=MOST + 1)]


_decoder = msgspec.msgpack.Decoder(ClaimsNote)


class OwnChoice:
    def __init__(self, briefing: Briefing, search: TargetSearch) -> None:
        self._briefing = briefing
        self._search = search
        self._sight = max([scanner.range for scanner in briefing.scanners], default=0.0)  # m
        self._patience = PATIENCE_S + STEP / briefing.speed  # s
        self._note_ticks = max(1, round(NOTE_S / briefing.period))
        self._choosing = RepeatedWork(self._choose, PLAN_S, briefing.period)
        self._watch = ProgressWatch(STEP)
        self._claims: dict[int, TargetClaim] = {}
        self._target: complex | None = None
        self._is_done = not self._sight
        self._route: ScoutRoute  # to the target
        self._start: complex | None = None
        self._direction = 0j  # of the last motion
        self._now: Situation

    def restart(self) -> None:
        """Forget the target, since other space is open to the robot."""
        self._target = None
        self._is_done = not self._sight
        self._choosing.restart()

    def course(self, situation: Situation, has_scanned: bool) -> ScoutCourse:
        self._now = situation
        here, velocity = places_of(situation)[0], complex(*situation.velocity[:2].tolist())
        self._start = here if self._start is None else self._start
        self._watch.elapse(self._briefing.period)
        if abs(velocity) > 0.1 * situation.speed:
            self._direction = velocity / abs(velocity)
        if self._sight and has_scanned:
            is_seen = self._target is not None and self._search.is_seen(self._target)
            self._choosing.advance(situation.tick, HURRY if is_seen else 1.0)
        goal = None if self._target is None else self._route.course(here).goal
        if self._is_done and self._briefing.roams and abs(self._start - here) > _BACK:
            goal = self._start  # where the robots merge their maps
        return ScoutCourse(goal, is_done=self._is_done, unreachable=self._search.unreachable)

    def note(self, situation: Situation) -> bytes | None:
        """Read the teammates' claims, ignoring malformed notes, and return all that are known if a note is due."""
        own, claims = self._briefing.index, self._claims
        for _, payload in situation.notes:
            note = try_decode(_decoder, payload)
            for robot, claim in () if note is None else note.claims.items():
                is_newer = robot not in claims or claim.tick > claims[robot].tick
                if is_newer and robot != own and robot < situation.count and claim.tick <= situation.tick + SKEW:
                    claims[robot] = claim
        if len(claims) > MOST:
            self._claims = dict(sorted(claims.items(), key=lambda item: -item[1].tick)[:MOST])
        is_due = self._briefing.roams and (situation.tick + own) % self._note_ticks == 0
        return msgspec.msgpack.encode(ClaimsNote(self._claims)) if is_due and self._claims else None

    def _choose(self) -> Work[None]:
        self._count_failure()
        found = yield from self._search.find(self._now)
        if found is None or not len(found.places):
            self._target = None
            self._is_done = True
            return
        lengths = found.from_here.costs[found.nodes]
        costs = lengths + found.penalties + (yield from self._teammates(found, lengths)) + self._turns(found)
        previous = self._target
        if previous is not None:
            costs -= LOYALTY * np.maximum(1.0 - np.abs(found.places - previous) / (2.0 * AROUND), 0.0)
        best = int(costs.argmin())
        target = complex(found.places[best])
        remaining = lengths.item(best) + abs(target - found.roadmap.places[found.nodes[best]])
        if previous is None or np.abs(found.places - previous).min() > 1.5 * STEP:  # the frontier there has gone
            self._watch.restart()
        if not self._watch.approach(remaining) and previous is not None and abs(target - previous) > AROUND:
            self._watch.retarget(remaining)
        self._target = target
        path = found.from_here.path(found.nodes.item(best), len(found.roadmap.places))
        self._route = ScoutRoute(np.append(found.roadmap.places[path[::-1]], target))
        self._is_done = False
        x, y = round(10.0 * target.real), round(10.0 * target.imag)
        self._claims[self._briefing.index] = TargetClaim(self._now.tick, x, y, round(10.0 * remaining))

    def _count_failure(self) -> None:
        """Give the target up if the robot has made no progress, or the path planner finds no way."""
        target = self._target
        if target is None:
            return
        goal = self._route.course(places_of(self._now)[0]).goal or 0j
        is_open = self._briefing.guidance.leads(self._now.position[:2], np.array((goal.real, goal.imag)))
        if self._watch.idle > self._patience or not is_open:
            self._search.fail(target)
            self._target = None

    def _turns(self, found: Targets) -> Array:
        """Return the cost of turning into the way to each target, m."""
        field, nodes = found.from_here, found.nodes
        while (is_far := field.costs[nodes] > _FIRST).any():
            nodes = np.where(is_far, field.onward[nodes], nodes)
        offsets = found.roadmap.places[nodes] - places_of(self._now)[0]
        angles = np.abs(np.angle(offsets * self._direction.conjugate()))
        return np.asarray(TURN_S * self._briefing.speed * (angles / math.pi) ** 2)

    def _teammates(self, found: Targets, lengths: Array) -> Work[Array]:
        """Return the penalties for teammates that are nearer to each target, and for their own targets, m."""
        now, own, roadmap = self._now, self._briefing.index, found.roadmap
        places = dict(
            zip(now.others[now.age < PRESENT_S].tolist(), places_of(now)[1][now.age < PRESENT_S], strict=True)
        )
        penalties = np.zeros(len(lengths))
        for robot, claim in list(self._claims.items()):
            if robot == own:
                continue
            apart = (yield from roadmap.field(roadmap.nearest(np.array([claim.place])))).costs[found.nodes]
            theirs, is_sooner = apart, np.ones(len(lengths), bool)
            if robot in places:
                theirs = (yield from roadmap.field(roadmap.nearest(np.array([places[robot]])))).costs[found.nodes]
                # Around its present target only the two ways count. Otherwise two robots with adjacent targets would
                # each leave its own to the other, and both come back at the next choice.
                is_new = self._target is None or np.abs(found.places - self._target) > AROUND
                detour = np.where(is_new, apart, 0.0)
                is_sooner = 0.1 * claim.cost + 0.01 * (robot - own) < lengths + detour
            penalties += NEARER * (theirs < lengths) + CLAIMED * is_sooner * np.maximum(1.0 - apart / self._sight, 0.0)
        return penalties
