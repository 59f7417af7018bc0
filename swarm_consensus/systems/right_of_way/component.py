"""Right of way, as a part of one robot: where two can't pass each other, the later one makes way.

Nobody waits for an answer: each derives the order from what it last heard, and steers accordingly. That changes only
where it would like to go, so that no promise rests on it.
"""

from __future__ import annotations

import math
from collections.abc import Sequence

import msgspec
import numpy as np
import shapely
from msgspec import Raw
from msgspec.structs import replace

from swarm_consensus.arrays import Array
from swarm_consensus.motion.behaviour import PreferredVelocity, Situation
from swarm_consensus.motion.behaviours.common.making_way import making_way
from swarm_consensus.motion.behaviours.go_to import GAIN, go_to
from swarm_consensus.motion.planning.path_planner import ShortestPaths
from swarm_consensus.motion.potential import attraction, saturate
from swarm_consensus.network.frame import Message, Note
from swarm_consensus.robot.frame_builder import note
from swarm_consensus.robot.part import Override, SystemComponent
from swarm_consensus.robot.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.systems.right_of_way.intents import LAST, TOPIC, Intent, Other, Place, meant, read, told
from swarm_consensus.systems.right_of_way.lanes import NOBODY, Lanes, Passage, lanes_of
from swarm_consensus.systems.right_of_way.levels import Height, climbing, free_level
from swarm_consensus.systems.right_of_way.order import LATE, platoon_since, queues, rivals
from swarm_consensus.systems.right_of_way.refuges import refuge, way_of

ROOM = 0.15  # m, beyond the separation: for news that is old
LOOK = 2.5  # m, before a lane at which its traffic counts
BEYOND = 4.0  # m, behind a lane up to which a way counts for others
LEAST = 8.0  # m, of a way that count for others at least
EVERY = 0.2  # s, between decisions
STUCK = 5.0  # s, without getting on: then the order of errands alone counts
TURN = 30.0  # s: so long one that is stuck goes first; then it comes after all others
PARKED = 4 * STUCK  # s, the same for one that waits where it makes way
FREED = 4.0  # m, for which who was stuck in a lane goes first: with less two would back out in turns
TURNS = 2  # times that it turns round in a lane: then it leaves that before it tries again
THERE = 0.3  # m, counts as at a place
MOVED = 1.0  # m, of the goal: another errand
KEPT = 2.0  # s, for which an intent counts
SLOW = 0.5  # m, to where it makes way: nearer than this it goes straight there
FARTHER = 3.0  # times as long a way past somebody who is at home is better than to ask that one to make way
NEAR = 0.1  # m, to where it makes way: it is there


class RightOfWay(SystemComponent):
    """One robot's.

    Parameters
    ----------
    apart
        How far apart any two robots stay, m.
    robot
        Which.
    """

    def __init__(self, apart: float, robot: RobotContext) -> None:
        config = robot.config
        self._robot, self._apart = robot, apart
        self._need = apart + ROOM  # m
        self._index, self._rate = config.index, config.rate
        self._pace = config.roster[config.index].speed / config.rate  # m a tick
        self._every = max(1, round(EVERY * config.rate))
        self._heard: dict[int, tuple[int, Raw]] = {}  # by sender: tick, and its intent
        self._lanes: Lanes | None = None
        self._goal = np.full(2, np.inf)
        self._wished = 0.0  # m, the altitude of the goal
        self._urgent = False
        self._since = 0  # tick at which the errand began: who has been under way longest goes first
        self._least, self._moved = math.inf, 0  # m, that it had left to go when it last got on, and when that was
        self._idle = 0  # ticks since then in which it did not wait for others
        self._turn = 0  # tick at which it let others go first, since it did not get on though they made way
        self._stuck = False  # it has not got on for long, and goes first until it is well past that
        self._round: tuple[int | None, frozenset[Place]] = None, NOBODY  # what its way led round then
        self._entered: tuple[int | None, int] = None, 0  # the lane that it is in, and since when
        # the lane that it wants next, and when it, or its platoon, said that it would be there
        self._expected: tuple[int | None, int] = None, 0
        self._closed: int | None = None  # a lane that it goes round
        self._past = NOBODY  # places of those at home in lanes, round which it goes
        self._place: Array | None = None  # (2,) m, where it makes way
        self._turned = 0  # how often it began to make way in there
        self._home = False  # it is where it wants to be, or only left that to make way
        self._left = 0  # how often it did so
        self._waits = -1  # since when
        self._heights: dict[int, Height] = {}  # of the living
        self._queues = False  # it stands until others that are nearer to the lane are in
        self._level: float | None = None  # m, at which it flies past others
        self._mine: Intent | None = None
        self._words: tuple[Raw, ...] = ()

    def hear(self, sender: int, tick: int, message: Message) -> None:
        """Take in what a neighbour intends."""
        if isinstance(message, Note) and message.topic == TOPIC:
            self._heard[sender] = tick, message.words

    def attend(self, context: TickContext) -> None:
        """Decide some times a second whether to make way."""
        if (context.tick + self._index) % self._every:
            return
        lanes = lanes_of(self._robot.planner.guidance, self._need)
        if lanes is not self._lanes:
            self._lanes, self._closed, self._entered = lanes, None, (None, 0)
        self._mine, self._words = None, ()
        situation = None if lanes is None else self._robot.situation(context)
        errand = self._robot.parts.aim()
        self._urgent = errand is not None  # it goes first, and by itself: the others make way
        goal = errand if errand is not None or situation is None else situation.goal
        if lanes is not None and situation is not None and goal is not None:
            up = context.neighbours.positions(situation.others.tolist())[:, 2] if len(situation.others) else ()
            heights = map(Height, map(float, up), (situation.separation + ROOM).tolist())
            self._heights = dict(zip(situation.others.tolist(), heights, strict=True))
            self._wished = float(context.reference[2] if len(goal) == 2 else goal[2])
            self._mine = self._decide(lanes, situation, goal[:2])
            self._words = note(TOPIC, msgspec.msgpack.encode(self._mine))

    def say(self, room: int) -> tuple[Raw, ...]:
        """Tell what it intends."""
        return self._words

    def prefer(self, situation: Situation) -> Override | None:
        """Make way, go round a lane that is taken, or straight through one; else nothing."""
        mine, goal, here, lanes = self._mine, situation.goal, situation.position, self._lanes
        if mine is None or goal is None or lanes is None:
            return None
        if self._place is not None:
            place = np.concatenate((self._place, here[2:]))
            left, ahead = math.dist(place, here), self._robot.planner.ahead(here, place)
            pull = attraction(here, ahead, place, GAIN, situation.speed)
            if not mine.inside:
                pull = saturate(pull + making_way(situation), situation.speed)
            return Override(PreferredVelocity(pull, arrived=left < NEAR, keeps_course=mine.inside or left < SLOW))
        if self._queues:
            return Override(
                PreferredVelocity(saturate(making_way(situation), situation.speed), False, keeps_course=True)
            )
        if self._level is not None:
            pull = attraction(here, self._robot.planner.ahead(here, goal), goal, GAIN, situation.speed)
            wish = climbing(pull, float(here[2]), self._level, situation.speed)
            return Override(PreferredVelocity(wish, arrived=False, keeps_course=True))
        if self._closed is not None or (self._past and not mine.home):
            pull = attraction(here, self._ways(lanes).waypoint(here, goal), goal, GAIN, situation.speed)
            return Override(PreferredVelocity(pull, arrived=False, keeps_course=mine.inside))
        return Override(replace(go_to(situation, goal), keeps_course=True)) if mine.inside and not mine.home else None

    # what it decides

    def _decide(self, lanes: Lanes, situation: Situation, goal: Array) -> Intent:
        """Choose where to go, and return what to say."""
        tick, here = situation.tick, situation.position[:2]
        self._take_note(tick, here, goal, lanes.at(here))
        others = self._others(lanes, situation)
        if self._closed not in [other.lane for other in others]:
            self._closed = None
        self._past = self._at_home(lanes, others, here, goal)
        way = shapely.LineString(self._ways(lanes).way(here, goal))
        self._note_progress(tick, float(way.length))
        passage = self._next(lanes, way, here)
        mine = self._intent(tick, here, goal, way, passage)
        if mine.home and mine.inside and lanes.at(goal) == self._entered[0]:
            mine = replace(mine, lane=told(goal))  # to which it comes back
        first: list[Other] = []
        self._queues = False
        if passage is not None:
            same = [other for other in others if other.lane == passage.lane]
            if not (mine.home or self._urgent):
                self._expected = passage.lane, platoon_since(mine, same, passage.length / self._pace, tick, self._rate)
                mine = replace(mine, rank=(mine.rank[0], self._expected[1], self._index))
            same = [other for other in same if self._meets(other, mine, way, lanes, here, goal)]
            first = rivals(mine, same, passage.length / self._pace, self._rate)
        self._level = self._passes_over(situation, first)
        if self._level is not None:
            first = []
        urgent = [other for other in others if self._is_freed(other, mine, here, lanes)]
        if urgent:
            before = [other for other in first if other.says.order < mine.order]
            first = list({other.robot: other for other in [*urgent, *before]}.values())
            mine = replace(mine, order=min(other.says.order for other in urgent))
            self._closed = None
        elif first and passage is not None and self._goes_round(lanes, passage.lane, here, goal, mine, first, tick):
            self._place, self._waits = None, -1
            way = shapely.LineString(self._ways(lanes).way(here, goal))
            return replace(mine, lane=None, aim=_along(way, LEAST), waits=-1)
        if first:
            return self._make_way(lanes, mine, first, others, here, tick)
        if mine.inside and self._place is not None and self._turned > TURNS:
            return self._back_out(mine, here, self._place)
        self._place, self._waits = None, -1
        self._queues = passage is not None and self._level is None and queues(mine, same, self._apart / self._pace)
        return replace(mine, waits=-1)

    def _meets(
        self, other: Other, mine: Intent, way: shapely.LineString, lanes: Lanes, here: Array, goal: Array
    ) -> bool:
        """Tell whether two in one lane are in each other's way: who is at home there may be beside it."""
        if not self._heights[other.robot].meets(self._wished):
            return False
        if other.says.home:
            places = [other.at] if other.says.lane is None else [other.at, meant(other.says.lane)]
        elif mine.home:
            through = shapely.LineString(lanes.ways.way(meant(other.says.entry), meant(other.says.exit)))
            way, places = shapely.union(way_of(other, lanes.ways), through), [here, goal]
        else:
            return True
        return any(way.distance(shapely.Point(place)) < self._need for place in places)

    def _passes_over(self, situation: Situation, first: Sequence[Other]) -> float | None:
        """Return the height at which it flies past those who go first, m; None: there is none, or nobody to pass."""
        if not first or len(situation.position) == 2:
            return None
        low, high = self._robot.geofence.band
        reach = self._robot.config.vehicle.reach + ROOM
        return free_level(self._wished, (low + reach, high - reach), [self._heights[other.robot] for other in first])

    def _ways(self, lanes: Lanes) -> ShortestPaths:
        return lanes.round(self._closed, self._past)

    def _at_home(self, lanes: Lanes, others: Sequence[Other], here: Array, goal: Array) -> frozenset[Place]:
        """Return the places of those at home in lanes round which it goes; none if that is too far."""
        homes = [other.says.lane for other in others if other.says.home and other.says.inside and other.says.lane]
        parked = frozenset(home for home in homes if math.dist(meant(home), goal) > self._need)
        if not parked:
            return NOBODY
        direct = shapely.LineString(lanes.round(self._closed).way(here, goal))
        if all(direct.distance(shapely.Point(meant(home))) > self._need for home in parked):
            return NOBODY
        # two at home on the wrong sides of each other would make way in turns for ever
        limit = FARTHER * direct.length + LEAST * (1 + self._left)
        within = lanes.at(goal) if self._left > 1 else None
        beside = frozenset([home for home in parked if within is not None and lanes.at(meant(home)) == within])
        for some in (parked, beside):  # who is at home in other lanes is asked to make way once
            if some and lanes.round(self._closed, some).distance(here, goal) < limit:
                return some
        return NOBODY

    def _take_note(self, tick: int, here: Array, goal: Array, lane: int | None) -> None:
        """Note when the errand began, and since when the robot is in a lane."""
        home = self._home = math.dist(here, goal) < THERE or (self._home and self._waits >= 0)
        if home or math.dist(goal, self._goal) > MOVED:
            self._left = 0 if math.dist(goal, self._goal) > MOVED else self._left
            self._goal, self._since, self._least = goal, tick, math.inf
        self._since = 0 if self._urgent else self._since
        if lane != self._entered[0]:
            self._entered, self._turned = (lane, tick), 0

    def _note_progress(self, tick: int, left: float) -> None:
        """Note when it last got on, with so much left to go, m."""
        if (self._closed, self._past) != self._round:
            self._round, self._least = (self._closed, self._past), left
        if left < self._least - (FREED if self._stuck and self._entered[0] is not None else THERE):
            self._least, self._moved, self._stuck, self._idle = left, tick, False, 0
        elif self._waits < 0 and not self._queues:
            self._idle += self._every

    def _others(self, lanes: Lanes, situation: Situation) -> list[Other]:
        """Return the living who said of late what they intend."""
        found = []
        for robot, offset in zip(situation.others.tolist(), situation.offset, strict=True):
            tick, words = self._heard.get(robot, (0, b""))
            says = read(words) if situation.tick - tick < KEPT * self._rate else None
            if says is not None:
                lane = None if says.lane is None else lanes.at(meant(says.lane))
                found.append(Other(robot, situation.position[:2] - offset[:2], lane, says))
        return found

    def _next(self, lanes: Lanes, way: shapely.LineString, here: Array) -> Passage | None:
        """Return the way through the lane that the robot is in, or will soon be in."""
        within = self._entered[0]
        ahead = next((passage for passage in lanes.on(way) if passage.begins < LOOK), None)
        if within is not None and (ahead is None or ahead.lane != within):
            return Passage(within, 0.0, 0.0, here, here)
        return ahead

    def _intent(self, tick: int, here: Array, goal: Array, way: shapely.LineString, passage: Passage | None) -> Intent:
        """Return what to say if there is nobody to make way for."""
        home, (within, entered) = self._home, self._entered
        inside = passage is not None and passage.lane == within
        begins, ends = (0.0, 0.0) if passage is None else (passage.begins, passage.ends)
        eta = round(begins / self._pace)
        if passage is None:
            self._expected = self._expected if self._waits >= 0 else (None, 0)
        elif passage.lane != self._expected[0]:
            self._expected = passage.lane, tick + eta
        # others may come one way through a lane, and then the other way
        patience = PARKED * self._rate + 2.0 * (ends - begins) / self._pace
        late = self._idle > STUCK * self._rate or tick - self._moved > patience
        self._stuck = not home and ((self._stuck and within is not None) or late)
        if self._stuck and self._waits < 0 and tick - max(self._moved, self._turn) > TURN * self._rate:
            self._since = self._turn = tick
        return Intent(
            lane=None if passage is None else told(here) if inside else _along(way, 0.5 * (begins + ends)),
            entry=told(here if passage is None else passage.entry),
            exit=told(here if passage is None else passage.exit),
            aim=_along(way, LEAST if passage is None else max(LEAST, ends + BEYOND)),
            eta=eta,
            inside=inside,
            home=home,
            pinned=False,
            stuck=self._stuck,
            waits=self._waits,
            rank=(entered if inside else LAST + 1, 0 if self._urgent else self._expected[1], self._index),
            order=(LAST if home else self._since, self._index),
        )

    def _is_freed(self, other: Other, mine: Intent, here: Array, lanes: Lanes) -> bool:
        """Tell whether the robot is in the way of one that is stuck, whose errand began earlier."""
        if not other.says.stuck or other.says.order >= mine.order:
            return False
        return bool(way_of(other, lanes.ways).distance(shapely.Point(here)) < self._need)

    def _goes_round(
        self, lanes: Lanes, lane: int, here: Array, goal: Array, mine: Intent, first: Sequence[Other], tick: int
    ) -> bool:
        """Take another way from outside a lane if that is sooner than the others are through.

        Or if it has waited for as long as that takes: then nobody knows when they are.
        """
        if mine.inside or mine.home or self._closed is not None:
            return False
        wait = max(LATE * self._rate, 0 if mine.waits < 0 else tick - mine.waits)
        for _, at, _, says in first:
            begins = at if says.inside else meant(says.entry)
            wait = max(wait, LATE * self._rate + says.eta + math.dist(begins, meant(says.exit)) / self._pace)
        round_it, through = (lanes.round(way, self._past).distance(here, goal) for way in (lane, None))
        if round_it - through < wait * self._pace:
            self._closed = lane
        return self._closed is not None

    def _make_way(
        self, lanes: Lanes, mine: Intent, first: Sequence[Other], others: Sequence[Other], here: Array, tick: int
    ) -> Intent:
        """Go where those get past who go first, and return what to say."""
        if self._waits < 0:
            self._left, self._turned, self._waits = self._left + mine.home, self._turned + mine.inside, tick
        chosen = {other.robot for other in first}
        rest = [other for other in others if other.robot not in chosen]
        place = refuge(lanes, here, mine, first, rest, self._need, self._place)
        mine = replace(mine, pinned=place is None, waits=self._waits)
        if place is None and not mine.inside:
            place = here.copy()
        self._place = place
        if place is None:
            return mine
        if not mine.inside:
            return replace(mine, aim=told(place))
        # with the rank of whom it makes way for
        return self._back_out(replace(mine, rank=min(mine.rank, *[other.says.rank for other in first])), here, place)

    def _back_out(self, mine: Intent, here: Array, place: Array) -> Intent:
        """Say that it leaves a lane, and is from now on behind all others in there."""
        self._entered = self._entered[0], LAST
        return replace(mine, waits=self._waits, entry=told(here), exit=told(place), aim=told(place))


def _along(way: shapely.LineString, distance: float) -> tuple[int, int]:
    """Return the place so many m along a way, as it is told."""
    return told(shapely.get_coordinates(way.interpolate(distance))[0])
