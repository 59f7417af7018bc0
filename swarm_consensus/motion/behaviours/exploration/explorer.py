"""Exploration of an unknown site: the behaviour `explore` of a swarm with scanners.

A robot that keeps links follows its team's joint plan (`team_member`). One that keeps none makes its `own_choice`. With
``control.apart_s``, a team changes between the two in rounds (`parting`). Both find their `targets` in the same way,
and only propose: the shield keeps the robots apart and connected, whatever they do.
"""

from __future__ import annotations

import math

import numpy as np

from swarm_consensus.motion.behaviour import Briefing, PreferredVelocity, Situation
from swarm_consensus.motion.behaviours.common.making_way import making_way
from swarm_consensus.motion.behaviours.exploration import targets
from swarm_consensus.motion.behaviours.exploration.course import STEP, ScoutCourse
from swarm_consensus.motion.behaviours.exploration.own_choice import OwnChoice
from swarm_consensus.motion.behaviours.exploration.parting import Parting
from swarm_consensus.motion.behaviours.exploration.targets import TRIES, TargetSearch
from swarm_consensus.motion.behaviours.exploration.team_member import TeamMember
from swarm_consensus.motion.excursion import ExcursionPhase
from swarm_consensus.motion.mapping.site_map import SiteMap
from swarm_consensus.motion.planning.progress import ProgressWatch
from swarm_consensus.motion.potential import attraction, saturate
from swarm_consensus.utilities.arrays import spatial

GAIN = 3.0  # 1/s
HELD_S = 2.0  # s without progress, beyond the time for a `STEP`, after which a robot sends yield requests


class SiteExplorer:
    """One robot's part. The base and robots without a scanner take no targets, and serve as relays."""

    def __init__(self, briefing: Briefing, site: SiteMap) -> None:
        self._briefing = briefing
        self._site = site
        self._sight = max([scanner.range for scanner in briefing.scanners], default=0.0)  # m
        self._search = TargetSearch(site)
        self._own = OwnChoice(briefing, self._search)
        self._team = TeamMember(briefing, site, self._search)
        self._parting = Parting(briefing, site, targets.BUDGET) if briefing.excursion.longest else None
        self._watch = ProgressWatch(STEP)
        self._course = ScoutCourse()

    def __call__(self, situation: Situation) -> PreferredVelocity:
        briefing, excursion = self._briefing, self._briefing.excursion
        if briefing.index == briefing.task.base:
            return PreferredVelocity(np.zeros(len(situation.position)), arrived=True, note=self.meanwhile(situation))
        if self._parting is not None and (waiting := self._waiting(situation, self._parting)) is not None:
            return waiting
        is_apart = excursion.phase is not ExcursionPhase.TOGETHER
        chooser = self._chooser(situation)
        # the last robot of a straight chain from the base could see this far
        self._search.chain = len(situation.others) * briefing.link + self._sight if chooser is self._team else math.inf
        self._search.skips_nooks = is_apart and self._parting is not None and self._parting.has_much  # others wait
        has_scanned = bool(self._site.own.changes)
        self._course = chooser.course(situation, has_scanned)
        if is_apart and self._course.is_done:
            excursion.finish()
        return self._driving(situation, self._course, chooser.note(situation), self._course.is_done and not is_apart)

    def meanwhile(self, situation: Situation) -> bytes | None:
        """Pass the teammates' notes on. This also runs on the way to a dock."""
        return self._chooser(situation).note(situation)

    def _chooser(self, situation: Situation) -> OwnChoice | TeamMember:
        is_together = self._briefing.excursion.phase is ExcursionPhase.TOGETHER and len(situation.others)
        return self._team if is_together and not self._briefing.roams else self._own

    def _waiting(self, situation: Situation, parting: Parting) -> PreferredVelocity | None:
        """Return how the robot waits for a round to begin or end, or None if it explores."""
        search = self._search
        waiting = parting.update(situation, len(search.failures) >= TRIES or self._course.is_done)
        if parting.borders is not search.borders:  # what has failed or was out of reach may be open
            search.follow_borders(parting.borders)
            self._own.restart()
            self._team.restart()
            self._course = ScoutCourse()
        return waiting

    def _driving(
        self, situation: Situation, course: ScoutCourse, note: bytes | None, is_done: bool
    ) -> PreferredVelocity:
        briefing, position = self._briefing, situation.position
        if course.goal is None:
            self._watch.restart()
            aside = saturate(making_way(situation), situation.speed)
            return PreferredVelocity(
                aside, arrived=is_done, note=note, waits_for=course.waits_for, unreachable=course.unreachable
            )
        self._watch.elapse(briefing.period)
        self._watch.move(spatial(position))
        goal = briefing.task.above(np.array((course.goal.real, course.goal.imag)), position)
        speed = min(situation.speed, GAIN * course.room)
        velocity = attraction(position, briefing.way(position, goal), goal, GAIN, speed)
        is_held = self._watch.idle > HELD_S + STEP / briefing.speed
        left = math.dist(goal, position) if is_held else None
        return PreferredVelocity(velocity, arrived=False, pushing=True, left=left, note=note)
