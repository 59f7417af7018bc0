"""The robot that plans for a connected team: it chooses destinations, searches for a plan, and watches the progress.

A team normally spreads out. If it stands still, or sees none of its targets for long, it travels as a convoy to one
target. If that makes no progress either, the target has failed. The team then closes up by going back the way
that it came, until the convoy can pass.
Points are complex numbers, x + iy, m.
"""

from __future__ import annotations

import math
from enum import Enum, auto
from typing import NamedTuple

import numpy as np

from swarm_consensus.motion.behaviour import Briefing, Situation
from swarm_consensus.motion.behaviours.exploration.course import PATIENCE_S, STEP
from swarm_consensus.motion.behaviours.exploration.joint_plan import (
    PENALTY,
    Plan,
    PlannedRobot,
    PlanSearch,
    PlanTarget,
    Preference,
    ScoutJob,
)
from swarm_consensus.motion.behaviours.exploration.rehearsal import LinkGrades
from swarm_consensus.motion.behaviours.exploration.roadmap import CoarseRoadmap
from swarm_consensus.motion.behaviours.exploration.targets import AROUND, Targets, TargetSearch, places_of
from swarm_consensus.motion.behaviours.exploration.team_history import TeamHistory
from swarm_consensus.motion.behaviours.exploration.team_note import MOST, SHOWN, PlannedTrack, track_of
from swarm_consensus.motion.mapping.site_map import SiteMap
from swarm_consensus.motion.mapping.tiles import CELL, UNKNOWN, Points, assemble
from swarm_consensus.motion.planning.progress import ProgressWatch
from swarm_consensus.safety.sight.wall_count import FreeCells
from swarm_consensus.utilities.work import Work

DESTINATIONS = 10  # targets that a plan is rated by
APART = 3.0  # m between two of them, at least
FRUITLESS_S = 30.0  # s without a seen target, beyond twice the travel to the nearest, after which a convoy forms
CLOSING_S = (3.0, 20.0)  # s for which a team closes up, at least and at most
BESIDE = 0.8  # m beyond the separation, within which two robots are adjacent
# Where links through walls are short, a robot that stays behind must be fetched later. Near work and a close team are
# then worth more.
LONG_LINKS, SHORT_LINKS = Preference(8.0, 0.0), Preference(5.0, 0.08)


class TeamMode(Enum):
    SPREAD = auto()
    CONVOY = auto()
    CLOSING_UP = auto()


class TeamPlan(NamedTuple):
    tick: int  # at which the tracks begin
    tracks: dict[int, PlannedTrack]  # by robot
    is_done: bool


class TeamPlanner:
    """Call `observe` in every tick while `plan` is at work, and now and then while another robot plans."""

    def __init__(self, briefing: Briefing, site: SiteMap, search: TargetSearch) -> None:
        self._briefing = briefing
        self._site = site
        self._search = search
        self._rng = np.random.default_rng(briefing.index)
        self._speeds = briefing.speeds or (briefing.speed,)
        self._patience = PATIENCE_S + STEP / min([speed for speed in self._speeds if speed > 0.0])  # s
        self.mode = TeamMode.SPREAD
        self._deadline = math.inf  # s, of a spread team's next seen target, or of closing up
        self._convoy_to: complex | None = None
        self._convoy_watch = ProgressWatch(STEP)
        self._moved_at = 0.0  # s, when a robot last moved by `STEP`
        self._motions: dict[int, tuple[complex, complex]] = {}  # by robot: where that was, and in which direction
        self._jobs: dict[
            int, tuple[complex | None, int]
        ] = {}  # the last plan by robot: its destination and `ScoutJob.by`
        self._unseen: list[complex] = []  # its destinations that were unknown then
        self._goes_back = False  # the last plan follows the history
        self._history = TeamHistory()
        self._is_stuck = False  # no robot moves in the last plan
        self._now: Situation

    def restart(self) -> None:
        self.mode = TeamMode.SPREAD
        self._deadline = math.inf
        self._is_stuck = False
        self._goes_back = False
        self._unseen = []
        self._moved_at = self._site.now
        self._jobs = {}

    def observe(self, situation: Situation) -> None:
        self._now = situation
        self._convoy_watch.elapse(self._briefing.period)
        places = self._places()
        if not self._goes_back:
            self._history.add(places)
        for robot, place in places.items():
            before = self._motions.get(robot)
            if before is None or abs(place - before[0]) > STEP:
                self._motions[robot] = place, 0j if before is None else place - before[0]
                self._moved_at = self._site.now

    def plan(self) -> Work[TeamPlan]:
        here = places_of(self._now)[0]
        found = yield from self._search.find(self._now, max([abs(each - here) for each in self._places().values()]))
        if found is None or not len(found.places):
            self.restart()
            return TeamPlan(self._now.tick, {} if found is None else (yield from self._way_home(found)), True)
        self._change_mode()
        tracks = (yield from self._closing_up(found)) if self.mode is TeamMode.CLOSING_UP else None
        self._goes_back = tracks is not None
        if tracks is None:
            tracks = yield from self._exploring(found)
        self._is_stuck = not any(track.steps for track in tracks.values())
        return TeamPlan(self._now.tick, tracks, False)

    def _change_mode(self) -> None:
        now = self._site.now
        if self.mode is TeamMode.CLOSING_UP:
            return
        if not all(map(self._is_unknown, self._unseen)):
            self.mode = TeamMode.SPREAD
            self._deadline = math.inf
            self._moved_at = now
        elif self.mode is TeamMode.SPREAD:
            if self._is_stuck or now > self._deadline or now - self._moved_at > 0.5 * self._patience:
                self._form_convoy()
        elif self._convoy_to is not None and (self._is_stuck or self._convoy_watch.idle > self._patience):
            self._search.fail(self._convoy_to)
            self.mode = TeamMode.CLOSING_UP
            self._deadline = now + CLOSING_S[1]
            self._jobs = {}

    def _is_unknown(self, place: complex) -> bool:
        return self._site.state_at(place.real, place.imag) == UNKNOWN

    def _form_convoy(self) -> None:
        self.mode = TeamMode.CONVOY
        self._convoy_to = None
        self._jobs = {}

    def _closing_up(self, found: Targets) -> Work[dict[int, PlannedTrack] | None]:
        """Return the tracks that lead back; None once the team has formed a convoy again."""
        destinations = yield from self._destinations(found, 1)
        grades = yield from self._grades(found.roadmap)
        members, left = self._members(), self._deadline - self._site.now
        search = PlanSearch(found.roadmap, members, destinations, grades, self._now.widest)
        can_pass = left < CLOSING_S[1] - CLOSING_S[0] and (yield from search.gets_on(search.convoy(0), 0, 1))
        ways = self._history.way_back({member.robot: member.place for member in members}, SHOWN)
        if ways is None or can_pass or left < 0.0:
            self._form_convoy()
            return None
        return _tracks(search, members, list(ways.values()))

    def _exploring(self, found: Targets) -> Work[dict[int, PlannedTrack]]:
        is_convoy = self.mode is TeamMode.CONVOY
        destinations = yield from self._destinations(found, 1 if is_convoy else DESTINATIONS)
        grades = yield from self._grades(found.roadmap)
        members = self._members()
        search = PlanSearch(found.roadmap, members, destinations, grades, self._now.widest)
        if is_convoy:
            plan = search.convoy(0)
            self._watch_convoy(destinations[0].place, sum(search.remaining(0)))
        else:
            last = self._last_plan(found.roadmap, members, destinations)
            plan = yield from search.best(last, self._preference(), self._rng)
            travel = 2.0 * min(search.remaining(0)) / self._briefing.speed
            if math.isinf(self._deadline):
                self._deadline = self._site.now + FRUITLESS_S + travel
        self._jobs = {}
        for member, job in zip(members, plan, strict=True):
            place = None if job.destination is None else destinations[job.destination].place
            self._jobs[member.robot] = place, members[job.by].robot
        self._unseen = [place for place, _ in self._jobs.values() if place is not None and self._is_unknown(place)]
        moved = [each._replace(place=self._places().get(each.robot, each.place)) for each in members]
        search = PlanSearch(found.roadmap, moved, destinations, grades, self._now.widest)
        return _tracks(search, moved, (yield from search.tracks(plan, SHOWN)))

    def _watch_convoy(self, target: complex, remaining: float) -> None:
        if self._convoy_to is None or abs(target - self._convoy_to) > AROUND:
            self._convoy_watch.restart()
        self._convoy_watch.approach(remaining)
        self._convoy_to = target

    def _destinations(self, found: Targets, most: int) -> Work[list[PlanTarget]]:
        """Return the cheapest targets for the team that are `APART`. A convoy keeps its target while that exists."""
        roadmap = found.roadmap
        scouts = np.array([member.place for member in self._members() if member.scans])
        from_team = yield from roadmap.field(np.unique(roadmap.nearest(scouts)))
        costs = np.minimum(from_team.costs, found.from_here.costs)[found.nodes] + found.penalties
        if self.mode is TeamMode.CONVOY and self._convoy_to is not None:
            costs -= 1e3 * (np.abs(found.places - self._convoy_to) < 0.5 * AROUND)
        destinations: list[PlanTarget] = []
        while len(destinations) < most and math.isfinite(costs.min()):
            best = int(costs.argmin())
            field = yield from roadmap.field(found.nodes[[best]])
            worth = math.exp(-found.penalties[best] / PENALTY)
            destinations.append(PlanTarget(complex(found.places[best]), field, worth))
            costs[field.costs[found.nodes] < APART] = math.inf
        return destinations

    def _last_plan(
        self, roadmap: CoarseRoadmap, members: list[PlannedRobot], destinations: list[PlanTarget]
    ) -> Plan | None:
        """Return the last plan with the destinations that are nearest to its own."""
        if not self._jobs:
            return None
        rows, jobs = {member.robot: row for row, member in enumerate(members)}, []
        for row, member in enumerate(members):
            place, by = self._jobs.get(member.robot, (None, member.robot))
            node = None if place is None else roadmap.nearest(np.array([place])).item()
            nearest = None if node is None else int(np.argmin([each.field.costs[node] for each in destinations]))
            jobs.append(ScoutJob(nearest, rows.get(by, row)))
        return tuple(jobs)

    def _preference(self) -> Preference:
        reach = self._site.links
        sight = max([scanner.range for scanner in self._briefing.scanners], default=0.0)
        through_a_wall = self._briefing.link if reach is None else [*reach.ranges, 0.0][1]
        return LONG_LINKS if through_a_wall > sight else SHORT_LINKS

    def _way_home(self, found: Targets) -> Work[dict[int, PlannedTrack]]:
        """Return the tracks on which all go to the base, if there is one."""
        base, roadmap = self._briefing.task.base, found.roadmap
        place = None if base is None else self._places().get(base)
        if place is None:
            return {}
        destination = PlanTarget(place, (yield from roadmap.field(roadmap.nearest(np.array([place])))), 1.0)
        grades = yield from self._grades(roadmap)
        members = self._members()
        search = PlanSearch(roadmap, members, [destination], grades, 0.0)
        plan = tuple([ScoutJob(0, row) for row in range(len(members))])
        ways = None
        if not (yield from search.gets_on(plan, 0, len(members))):
            ways = self._history.way_back({member.robot: member.place for member in members}, SHOWN)
        self._goes_back = ways is not None
        tracks = (yield from search.tracks(plan, SHOWN)) if ways is None else list(ways.values())
        return _tracks(search, members, tracks)

    def _places(self) -> dict[int, complex]:
        here, others = places_of(self._now)
        return {self._briefing.index: here} | dict(zip(self._now.others.tolist(), others.tolist(), strict=True))

    def _members(self) -> list[PlannedRobot]:
        """Return this robot, the base, and the others of the lowest indices, up to `MOST` in all."""
        briefing, places, base = self._briefing, self._places(), self._briefing.task.base
        authors = () if self._site.reports is None else self._site.reports.authors()
        robots = sorted(sorted(places, key=lambda robot: (robot not in (briefing.index, base), robot))[:MOST])
        scouts = [robot for robot in robots if robot in authors and robot not in briefing.task.idle]
        members = []
        for robot in robots:
            speed = self._speeds[robot] if robot < len(self._speeds) else briefing.speed
            pace = 0.0 if robot == base else speed / max(self._speeds)
            direction = self._motions.get(robot, (0j, 0j))[1]
            members.append(PlannedRobot(robot, places[robot], direction, pace, robot in (scouts or [briefing.index])))
        return members

    def _grades(self, roadmap: CoarseRoadmap) -> Work[LinkGrades]:
        reach, beside = self._site.links, self._now.widest + BESIDE
        if reach is None:
            return LinkGrades(self._briefing.link, beside, None)
        x, y = roadmap.places.real / CELL, roadmap.places.imag / CELL
        west, south = math.floor(x.min()) - 10, math.floor(y.min()) - 10
        free = assemble(self._site.ever_free, west, south, math.ceil(np.ptp(x)) + 21, math.ceil(np.ptp(y)) + 21)
        yield 2 * free.size
        return LinkGrades(self._briefing.link, beside, (reach, FreeCells(free, west, south)))


def _tracks(search: PlanSearch, members: list[PlannedRobot], tracks: list[Points]) -> dict[int, PlannedTrack]:
    """Return each member's track, with its farthest neighbour in the tree of links."""
    partners: dict[int, int] = {}
    places = [member.place for member in members]
    for link in sorted(search.rehearsal.tree, key=lambda each: abs(places[each.one] - places[each.other])):
        partners[link.one] = members[link.other].robot
        partners[link.other] = members[link.one].robot
    return {member.robot: track_of(tracks[row], partners.get(row, member.robot)) for row, member in enumerate(members)}
