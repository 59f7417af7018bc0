"""One robot of a connected team: it repeats the team's plan, follows its track, and plans if nobody before it does.

The robot with the lowest index plans, other than the base. Each of the others takes over after a silence that grows
with its index, and gives up when it hears a lower one. A plan only proposes, so two planners cost nothing but time.
"""

from __future__ import annotations

import math

import msgspec
import numpy as np
from msgspec.structs import replace

from swarm_consensus.errors import try_decode
from swarm_consensus.motion.behaviour import Briefing, Situation
from swarm_consensus.motion.behaviours.common.home import home
from swarm_consensus.motion.behaviours.exploration.course import SKEW, RepeatedWork, ScoutCourse, ScoutRoute
from swarm_consensus.motion.behaviours.exploration.joint_plan import STRIDE
from swarm_consensus.motion.behaviours.exploration.targets import TargetSearch, places_of
from swarm_consensus.motion.behaviours.exploration.team_note import PlannedTrack, PlanNote
from swarm_consensus.motion.behaviours.exploration.team_planner import BESIDE, TeamPlanner
from swarm_consensus.motion.mapping.site_map import SiteMap
from swarm_consensus.utilities.work import Work

PLAN_S = 1.0  # s between two plans, if they take no longer
NOTE_S = 0.4  # s between two notes with the same plan
SILENCE_S, TURN_S = 2.0, 0.5  # s after which the second robot takes over, and by which each further one is later
EARLY = 1.5  # steps by which a robot may be ahead of its track's times
_THERE = 0.25  # m

_decoder = msgspec.msgpack.Decoder(PlanNote)


class TeamMember:
    def __init__(self, briefing: Briefing, site: SiteMap, search: TargetSearch) -> None:
        self._briefing = briefing
        self._search = search
        self._planner = TeamPlanner(briefing, site, search)
        self._planning = RepeatedWork(self._plan, PLAN_S, briefing.period)
        self._note_ticks = max(1, round(NOTE_S / briefing.period))
        self._step_ticks = STRIDE / max(briefing.speeds or (briefing.speed,)) / briefing.period
        self._note: PlanNote | None = None
        self._route: tuple[PlannedTrack, ScoutRoute] | None = None  # cache for its track in that plan
        self._is_new = False  # that plan has not been passed on
        self._heard = -math.inf  # last tick at which news of its author came
        self._led = -math.inf  # the same for an author of a lower index
        self._last = -math.inf  # tick of the last `course`

    def restart(self) -> None:
        """Forget the plan, since other space is open to the team."""
        self._note = None
        self._last = -math.inf

    def course(self, situation: Situation, has_scanned: bool) -> ScoutCourse:
        tick, period = situation.tick, self._briefing.period
        if (tick - self._last) * period > SILENCE_S:
            self._led = tick
        is_resumed = self._last != tick - 1
        self._last = tick
        before = int(np.count_nonzero(situation.moving & (situation.others < self._briefing.index)))
        plans = has_scanned and (not before or (tick - self._led) * period > SILENCE_S + TURN_S * (before - 1))
        if not plans or (is_resumed and self._note is None):
            self._planner.restart()
            self._planning.restart()
        if plans or tick % self._note_ticks == 0:  # the others only keep the team's history
            self._planner.observe(situation)
        if plans:
            self._planning.advance(tick)
        return ScoutCourse() if self._note is None else self._following(situation, self._note)

    def note(self, situation: Situation) -> bytes | None:
        """Read the teammates' notes, ignoring malformed ones, and return the plan if it is new or due."""
        tick, own = situation.tick, self._briefing.index
        for _, payload in situation.notes:
            note = try_decode(_decoder, payload)
            if note is not None and note.author != own and max(note.alive, note.tick) <= tick + SKEW:
                self._hear(note, tick)
        note = self._note
        if note is None or not (self._is_new or (tick + own) % self._note_ticks == 0):
            return None
        self._is_new = False
        if note.author == own and tick - self._last <= 1:
            self._note = note = replace(note, alive=tick)
            self._heard = tick
        return msgspec.msgpack.encode(note) if (tick - self._heard) * self._briefing.period < SILENCE_S else None

    def _hear(self, note: PlanNote, tick: int) -> None:
        known, silence = self._note, SILENCE_S / self._briefing.period
        if known is not None:
            is_replaced = note.author < known.author and note.alive > known.alive - 0.5 * silence
            is_newer = note.alive > known.alive and (note.author == known.author or tick - self._heard > 0.5 * silence)
            if not (is_replaced or is_newer):
                return
        self._is_new = self._is_new or known is None or known.tick != note.tick
        self._note = note
        self._heard = tick
        if note.author < self._briefing.index:
            self._led = tick

    def _plan(self) -> Work[None]:
        tick, tracks, is_done = yield from self._planner.plan()
        self._note = PlanNote(self._briefing.index, tick, tick, tracks, is_done, self._search.unreachable)
        self._is_new = True

    def _following(self, situation: Situation, note: PlanNote) -> ScoutCourse:
        track = note.tracks.get(self._briefing.index)
        if note.is_done and home(situation, self._briefing.task.base) is None:
            return ScoutCourse(is_done=True, unreachable=note.unreachable)
        if track is None:
            return self._accompanying(situation, note)
        if self._route is None or self._route[0] != track:
            self._route = track, ScoutRoute(track.points())
        steps = max(situation.tick - note.tick, 0) / self._step_ticks + EARLY
        course = self._route[1].course(complex(*situation.position[:2].tolist()), steps)
        return course if course.room > _THERE else ScoutCourse(waits_for=track.partner)

    def _accompanying(self, situation: Situation, note: PlanNote) -> ScoutCourse:
        """Return the course of a robot without a track: to the nearest robot that has one."""
        rows = np.flatnonzero(np.isin(situation.others, list(note.tracks)))
        if not len(rows):
            return ScoutCourse()
        row = rows[situation.distance[rows].argmin()]
        room = situation.distance.item(row) - situation.separation.item(row) - BESIDE
        if room <= _THERE:
            return ScoutCourse(waits_for=situation.others.item(row))
        return ScoutCourse(complex(places_of(situation)[1][row]), room)
