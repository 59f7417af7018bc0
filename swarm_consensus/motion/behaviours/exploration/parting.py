"""Rounds in which explorers part, each into its share of the site, and meet again (``control.apart_s``).

Of the robots with a scanner, the one with the lowest index tests every few seconds whether the unknown space would
divide evenly. If so, it calls the others to stand, and sends the routes from which each derives its share (`Shares`).
All repeat its notes. A majority that is back early may part again, until `apart_s` after the first of the others left.
A plan only proposes: the territories keep the robots apart, whatever they make of it.
"""

from __future__ import annotations

import math
from typing import Annotated

import msgspec
import numpy as np
import shapely
from msgspec import Meta

from swarm_consensus.errors import try_decode
from swarm_consensus.motion.behaviour import Briefing, PreferredVelocity, Situation
from swarm_consensus.motion.excursion import ExcursionPhase, round_trip
from swarm_consensus.motion.mapping.observations import free_range
from swarm_consensus.motion.mapping.shares import ROUTE, Shares
from swarm_consensus.motion.mapping.site_map import SiteMap
from swarm_consensus.motion.mapping.static_layer import EVERYWHERE, StaticLayer
from swarm_consensus.motion.mapping.tiles import CELL
from swarm_consensus.motion.potential import repulsion, saturate
from swarm_consensus.network.frame import Count, Index
from swarm_consensus.utilities.work import Work, advance

MOST = 8  # robots that part in one round, so that the plan fits into a note
FARTHEST = 40.0  # m from the team, along both axes, up to which the site is divided
OUTWARD = 0.3  # share of a round that a robot may need to get to its work
SWATH = 0.4  # m^2 that a robot explores for each m of its path and each m of its `free_range`
ELBOW = 0.8  # m beyond the separation, up to which waiting robots make room for the borders between them
ASIDE = 1.5  # times the `free_range` from the team, within which the centre of its frontiers must be
MUCH = 25.0  # m^2, unknown area of a large share
SPARE = 1.5  # factor on the mean time that the shares need, in the duration of a round
OVERHEAD_S, VAIN = 12.0, 3.0  # s that a round must save; m^2 by which the unknown area must have changed since the last
EVEN, EAGER_S = 0.3, 12.0  # share of the others that must have work at first, and the time constant of its decay, s
TEST_S, CALL_S, ECHO_S = 2.0, 1.0, 0.4  # s between two tests, for which a note is valid, and for which it is repeated
SETTLED_S, EXCHANGE_S = 1.0, 15.0  # s without a new tile after which the maps count as exchanged, and the longest wait
LATE_S = 10.0  # s after the end of a round, from which the team goes on without a robot

_Route = Annotated[list[Annotated[int, Meta(ge=-(10**7), le=10**7)]], Meta(min_length=2, max_length=2 * ROUTE)]


class RoundNote(msgspec.Struct, tag="round", array_like=True):
    """The plan of a round. Without routes it calls the robots to stand."""

    tick: Count  # at which it was made
    due: Count  # tick by which all are back
    routes: Annotated[dict[Index, _Route], Meta(max_length=MOST)]  # x and y in turn, dm


_decoder = msgspec.msgpack.Decoder(RoundNote)


class Parting:
    """One explorer's side of the rounds. `budget` is the work of one tick while it stands, and half of it otherwise."""

    def __init__(self, briefing: Briefing, site: SiteMap, budget: int) -> None:
        self._briefing = briefing
        self._site = site
        self._excursion = briefing.excursion
        self._sight = max(map(free_range, briefing.scanners), default=0.0)  # m
        self._budget = budget
        self._rate = 1.0 / briefing.period
        self._reach = min(OUTWARD * briefing.speed * briefing.excursion.longest, FARTHEST)  # m
        self.borders: StaticLayer | None = None  # what territories close to the robot
        self._shape: shapely.Geometry | None = None  # that they are made of
        self.has_much = False  # its share is so large that nooks are left for later
        self._note: RoundNote | None = None  # that it obeys and repeats
        self._work: Work[None] | None = None
        self._now: Situation
        self._last = -math.inf  # tick of the last update
        self._next_test = -math.inf  # tick
        self._limit = -math.inf  # latest tick at which a round may end
        self._met = 0  # tick of the last meeting
        self._grown = 0  # tick of the last new tile
        self._tiles = 0  # number of tiles in the map
        self._unknown = math.inf  # m^2 that the last round was to explore
        self._calls = False  # its work needs the team to stand

    def update(self, situation: Situation, is_held: bool) -> PreferredVelocity | None:
        """Return how the robot waits for its team, or None if it explores. `is_held`: it makes no progress."""
        self._now = situation
        excursion, tick, rate = self._excursion, situation.tick, self._rate
        is_apart = excursion.phase is not ExcursionPhase.TOGETHER
        self._follow_borders(is_apart, tick)
        was_busy_elsewhere = tick > self._last + CALL_S * rate
        if is_apart or was_busy_elsewhere:
            self._met = tick
            self._work = None
            self._note = None
        if is_apart:
            return None
        awaited = [left for left, due in excursion.away if tick < due + LATE_S * rate]
        self._limit = min(awaited, default=tick) + excursion.longest * rate  # or those would wait for too long
        if (tiles := len(self._site.keys())) != self._tiles:
            self._tiles = tiles
            self._grown = tick
        self._last = tick
        self._hear(situation)
        if not self._has_plan:
            self._consider_proposing(is_held and not awaited)
        if self._work is not None and advance(self._work, self._budget // (1 if self._note else 2)):
            self._work = None
            self._next_test = tick + TEST_S * rate
        self._renew_note(tick)
        return self._waiting(situation) if self._note is not None or awaited else None

    @property
    def _has_plan(self) -> bool:
        """Whether the robot's note has the routes of a round, and is not only a call to stand."""
        return self._note is not None and bool(self._note.routes)

    def _follow_borders(self, is_apart: bool, tick: int) -> None:
        """Keep `borders` around the robot's own territory while it is apart, and else around those of the others."""
        shape = self._excursion.area if is_apart else self._excursion.closed
        if shape is not self._shape:
            inside = shape.buffer(self._site.clearance - CELL, join_style="mitre") if is_apart else EVERYWHERE - shape
            self._shape = shape
            self.borders = None if shape.is_empty else StaticLayer((), inside)
            self._met = tick

    def _consider_proposing(self, is_held: bool) -> None:
        """Begin a test if one is due. Only the first scout proposes, and only while a majority is present."""
        now = self._now
        is_first_scout = self._scouts()[:1] == [self._briefing.index]
        has_majority = 2 * (len(now.others) + 1) > now.count
        if not (is_first_scout and has_majority):
            self._work = None
        elif self._work is None and now.tick >= self._next_test:
            self._work = self._propose(is_held)
            self._calls = False

    def _renew_note(self, tick: int) -> None:
        """Repeat this robot's call to stand. Drop an expired note, unless the robot is still deriving its share."""
        is_working = self._work is not None
        has_expired = self._note is not None and tick > self._note.tick + CALL_S * self._rate
        if is_working and self._calls:
            self._note = RoundNote(tick, 0, {})
        elif has_expired and not (is_working and self._has_plan):
            self._note = None

    def _waiting(self, situation: Situation) -> PreferredVelocity:
        """Return the velocity that makes room for the borders between the robots, with the note to repeat."""
        away = repulsion(situation.offset, situation.distance, situation.separation, ELBOW, 3.0 * situation.speed)
        note = None if self._note is None else msgspec.msgpack.encode(self._note)
        return PreferredVelocity(saturate(away, situation.speed), arrived=False, note=note, keeps_course=True)

    def _hear(self, situation: Situation) -> None:
        for _, payload in situation.notes:
            note, own = try_decode(_decoder, payload), self._note
            if note is None or abs(note.tick - situation.tick) > CALL_S * self._rate:
                continue
            if own is None or (not own.routes and (note.routes or note.tick > own.tick)):
                self._note = note
                if note.routes:
                    self._work = self._leave(note)
                    self._calls = False

    def _scouts(self) -> list[int]:
        """Return the robots that are present and have contributed to the map, except the base and relays."""
        authors, now = () if self._site.reports is None else self._site.reports.authors(), self._now
        present = [self._briefing.index, *now.others[self._briefing.task.workers(now)].tolist()]
        return sorted(robot for robot in present if robot in authors)[:MOST]

    def _propose(self, is_held: bool) -> Work[None]:
        """Plan while the team stands. Unless it has just met, first test on the way whether that is worth it."""
        rate, met = self._rate, self._met
        has_met = self._now.tick < met + TEST_S * rate
        self._calls = has_met or bool((yield from self._plan(is_held))[0])
        while has_met and self._now.tick < min(max(self._grown, met) + SETTLED_S * rate, met + EXCHANGE_S * rate):
            yield self._budget
        if self._calls:
            routes, duration = yield from self._plan(is_held)
            self._calls = False
            if routes:
                tick = self._now.tick
                self._note = RoundNote(tick, round(min(tick + duration * rate, self._limit)), routes)
                yield from self._leave(self._note)

    def _plan(self, is_held: bool) -> Work[tuple[dict[int, list[int]], float]]:
        """Return the routes, none if parting does not pay, and the duration of the round, s."""
        now, scouts, speed = self._now, self._scouts(), self._briefing.speed
        here = complex(*now.position[:2].tolist())
        places = dict(zip(now.others.tolist(), here - now.offset[:, :2] @ np.array((1.0, 1.0j)), strict=True))
        robots = np.array([places.pop(robot, here) for robot in scouts])
        shares = yield from self._shares()
        routes = yield from shares.routes(robots, np.array([*places.values()], complex))
        areas, ways = (yield from shares.divide(routes)), np.array([np.abs(np.diff(each)).sum() for each in routes])
        times = np.where(ways > 0.0, areas / (SWATH * self._sight) + 0.5 * ways, 0.0) / speed
        times = times.clip(max=0.5 * self._excursion.longest)  # the rest of a round is the way back
        is_waiting = self._limit < self._now.tick + self._excursion.longest * self._rate  # for robots that are away
        saved = times.sum() - (0.0 if is_held or is_waiting else times.max())
        busy = EVEN * (len(scouts) - 1) * math.exp((self._met - now.tick) / self._rate / EAGER_S)
        is_late = self._limit < now.tick + OUTWARD * self._excursion.longest * self._rate
        # if the work lies far to one side, the team moves there first, and saves the way back
        is_aside = abs(times @ (shares.entries(routes) - here)) > ASIDE * self._sight * times.sum() and not is_held
        if (
            is_late
            or is_aside
            or abs(areas.sum() - self._unknown) < VAIN
            or saved < max(busy * times.max(), OVERHEAD_S)
        ):
            return {}, 0.0
        words = [np.rint(10.0 * route).view(float).astype(int).tolist() for route in routes]
        duration = SPARE * times[ways > 0.0].mean() + round_trip(ways.max(), speed)
        return dict(zip(scouts, words, strict=True)), duration

    def _shares(self) -> Work[Shares]:
        shares = Shares(self._site, self._now.position, self._reach, self._briefing.fence, self._excursion.clearance)
        yield from shares.read(self.borders)
        return shares

    def _leave(self, note: RoundNote) -> Work[None]:
        """Derive this robot's share, and ask for it once the plan has been passed on."""
        heard, here = self._now.tick, complex(*self._now.position[:2].tolist())
        routes = [(0.1 * np.array(each[: len(each) // 2 * 2])).view(np.complex128) for each in note.routes.values()]
        is_sound = note.due > heard and np.abs(np.concatenate(routes) - here).max() < 4.0 * FARTHEST
        if is_sound and self._briefing.index in note.routes:
            shares = yield from self._shares()
            areas, number = (yield from shares.divide(routes)), list(note.routes).index(self._briefing.index)
            self._unknown = areas.sum()
            self.has_much = areas[number] > MUCH
            while self._now.tick < heard + ECHO_S * self._rate:
                yield self._budget
            self._excursion.request(shares.area(routes, number), (note.due - self._now.tick) / self._rate, partly=True)
