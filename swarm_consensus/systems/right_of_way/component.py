"""Right of way on one robot: in a lane too narrow for two, the robot with the lower priority yields.

Robots broadcast *intents* (`intents`), and each derives the priority order from those that it last received, without
waiting for a reply. A yielding robot waits in a *refuge*, a passing place beside the lane. A robot is *at home* if it
is at its goal, or has left it only to yield.

This changes only the preferred velocity, so no guarantee depends on it.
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
from swarm_consensus.robot.component import Override, SystemComponent
from swarm_consensus.robot.frame_builder import note
from swarm_consensus.robot.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.systems.right_of_way.intents import LAST, TOPIC, Intent, Other, Place, meant, on_wire, read
from swarm_consensus.systems.right_of_way.lanes import NOBODY, Lanes, Passage, lanes_of
from swarm_consensus.systems.right_of_way.levels import Height, climbing, free_level
from swarm_consensus.systems.right_of_way.order import LATE, platoon_since, queues, rivals
from swarm_consensus.systems.right_of_way.refuges import refuge, way_of

ROOM = 0.15  # m, margin on the minimum separation for stale states
LOOK = 2.5  # m before a lane at which its traffic is considered
BEYOND = 4.0  # m, announced path length beyond a lane's exit
LEAST = 8.0  # m, minimum announced path length
EVERY = 0.2  # s between decisions
STUCK = 5.0  # s without progress after which a robot is stuck; the oldest trip then has priority
TURN = 30.0  # s for which a stuck robot goes first; then it ranks last
PARKED = 4 * STUCK  # s, as STUCK, for a robot that waits in a refuge
FREED = 4.0  # m of progress for which a stuck robot keeps priority; with less, two would back out alternately
TURNS = 2  # reversals in a lane after which a robot leaves it before trying again
THERE = 0.3  # m, within which a point is reached
MOVED = 1.0  # m; a goal that moves farther starts a new trip
KEPT = 2.0  # s for which an intent is valid
SLOW = 0.5  # m from its refuge, within which a robot heads straight for it
FARTHER = 3.0  # a detour up to this factor is preferred to asking a robot at home to make way
NEAR = 0.1  # m, within which the refuge is reached


class RightOfWay(SystemComponent):
    """`apart` is the largest minimum separation of any two robots, m."""

    def __init__(self, apart: float, robot: RobotContext) -> None:
        config = robot.config
        self._robot, self._apart = robot, apart
        self._need = apart + ROOM  # m
        self._index, self._rate = config.index, config.rate
        self._pace = config.roster[config.index].speed / config.rate  # m per tick
        self._every = max(1, round(EVERY * config.rate))
        self._heard: dict[int, tuple[int, Raw]] = {}  # by sender: tick and intent
        self._lanes: Lanes | None = None
        self._goal = np.full(2, np.inf)
        self._wished = 0.0  # m, altitude of the goal
        self._urgent = False
        self._since = 0  # tick at which the trip began: the oldest trip goes first
        self._least, self._moved = math.inf, 0  # remaining distance, m, and tick of the last progress
        self._idle = 0  # ticks since then in which it was not waiting for others
        self._turn = 0  # tick at which it gave up its rank, having made no progress although others made way
        self._stuck = False  # no progress for long; it goes first until it is well past that point
        # the lane and robots that the path avoided at the last progress
        self._round: tuple[int | None, frozenset[Place]] = None, NOBODY
        self._entered: tuple[int | None, int] = None, 0  # the lane that it is in, and since when
        # the next lane, and the arrival tick that the robot or its platoon announced
        self._expected: tuple[int | None, int] = None, 0
        self._closed: int | None = None  # a lane that it avoids
        self._past = NOBODY  # positions of robots at home in lanes, which it avoids
        self._place: Array | None = None  # (2,) m, its refuge
        self._turned = 0  # how often it began to make way in this lane
        self._home = False
        self._left = 0  # how often it left home to make way
        self._waits = -1  # tick since which it makes way; -1 if it does not
        self._heights: dict[int, Height] = {}  # of the robots that are not lost
        self._queues = False  # the robot waits until those nearer to the lane have entered
        self._level: float | None = None  # m, altitude at which it passes others
        self._mine: Intent | None = None
        self._words: tuple[Raw, ...] = ()

    def hear(self, sender: int, tick: int, message: Message) -> None:
        if isinstance(message, Note) and message.topic == TOPIC:
            self._heard[sender] = tick, message.words

    def observe(self, context: TickContext) -> None:
        """Decide a few times per second whether to make way."""
        if (context.tick + self._index) % self._every:
            return
        lanes = lanes_of(self._robot.planner.guidance, self._need)
        if lanes is not self._lanes:
            self._lanes, self._closed, self._entered = lanes, None, (None, 0)
        self._mine, self._words = None, ()
        situation = None if lanes is None else self._robot.situation(context)
        errand = self._robot.components.aim()
        self._urgent = errand is not None  # a robot that another system steers, e.g. to a dock, has priority
        goal = errand if errand is not None or situation is None else situation.goal
        if lanes is not None and situation is not None and goal is not None:
            up = context.neighbours.positions(situation.others.tolist())[:, 2] if len(situation.others) else ()
            heights = map(Height, map(float, up), (situation.separation + ROOM).tolist())
            self._heights = dict(zip(situation.others.tolist(), heights, strict=True))
            self._wished = float(context.reference[2] if len(goal) == 2 else goal[2])
            self._mine = self._decide(lanes, situation, goal[:2])
            self._words = note(TOPIC, msgspec.msgpack.encode(self._mine))

    def say(self, room: int) -> tuple[Raw, ...]:
        return self._words

    def prefer(self, situation: Situation) -> Override | None:
        """Head for a refuge, avoid an occupied lane, or drive straight through one; otherwise None."""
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
            preferred = climbing(pull, float(here[2]), self._level, situation.speed)
            return Override(PreferredVelocity(preferred, arrived=False, keeps_course=True))
        if self._closed is not None or (self._past and not mine.home):
            pull = attraction(here, self._ways(lanes).waypoint(here, goal), goal, GAIN, situation.speed)
            return Override(PreferredVelocity(pull, arrived=False, keeps_course=mine.inside))
        return Override(replace(go_to(situation, goal), keeps_course=True)) if mine.inside and not mine.home else None

    # Decisions

    def _decide(self, lanes: Lanes, situation: Situation, goal: Array) -> Intent:
        """Choose where to go, and return the intent to announce."""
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
            mine = replace(mine, lane=on_wire(goal))  # the lane that it returns to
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
        """Return whether two robots in one lane obstruct each other. A robot at home may be beside the path."""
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
        """Return an altitude, m, at which to pass the robots that have priority; None if impossible or unnecessary."""
        if not first or len(situation.position) == 2:
            return None
        low, high = self._robot.geofence.band
        reach = self._robot.config.vehicle.reach + ROOM
        return free_level(self._wished, (low + reach, high - reach), [self._heights[other.robot] for other in first])

    def _ways(self, lanes: Lanes) -> ShortestPaths:
        return lanes.round(self._closed, self._past)

    def _at_home(self, lanes: Lanes, others: Sequence[Other], here: Array, goal: Array) -> frozenset[Place]:
        """Return the positions of robots at home in lanes that the path should avoid; none if the detour is long."""
        homes = [other.says.lane for other in others if other.says.home and other.says.inside and other.says.lane]
        parked = frozenset(home for home in homes if math.dist(meant(home), goal) > self._need)
        if not parked:
            return NOBODY
        direct = shapely.LineString(lanes.round(self._closed).way(here, goal))
        if all(direct.distance(shapely.Point(meant(home))) > self._need for home in parked):
            return NOBODY
        # The allowed detour grows each time the robot leaves home. Otherwise two robots that each block the other's
        # goal would yield alternately for ever.
        limit = FARTHER * direct.length + LEAST * (1 + self._left)
        within = lanes.at(goal) if self._left > 1 else None
        beside = frozenset([home for home in parked if within is not None and lanes.at(meant(home)) == within])
        for some in (parked, beside):  # robots at home in other lanes are asked to make way once
            if some and lanes.round(self._closed, some).distance(here, goal) < limit:
                return some
        return NOBODY

    def _take_note(self, tick: int, here: Array, goal: Array, lane: int | None) -> None:
        """Record when the trip began, and since when the robot is in its lane."""
        home = self._home = math.dist(here, goal) < THERE or (self._home and self._waits >= 0)
        if home or math.dist(goal, self._goal) > MOVED:
            self._left = 0 if math.dist(goal, self._goal) > MOVED else self._left
            self._goal, self._since, self._least = goal, tick, math.inf
        self._since = 0 if self._urgent else self._since
        if lane != self._entered[0]:
            self._entered, self._turned = (lane, tick), 0

    def _note_progress(self, tick: int, left: float) -> None:
        """Record the last progress; `left` is the remaining distance, m."""
        if (self._closed, self._past) != self._round:
            self._round, self._least = (self._closed, self._past), left
        if left < self._least - (FREED if self._stuck and self._entered[0] is not None else THERE):
            self._least, self._moved, self._stuck, self._idle = left, tick, False, 0
        elif self._waits < 0 and not self._queues:
            self._idle += self._every

    def _others(self, lanes: Lanes, situation: Situation) -> list[Other]:
        """Return the robots with a recent intent."""
        found = []
        for robot, offset in zip(situation.others.tolist(), situation.offset, strict=True):
            tick, words = self._heard.get(robot, (0, b""))
            says = read(words) if situation.tick - tick < KEPT * self._rate else None
            if says is not None:
                lane = None if says.lane is None else lanes.at(meant(says.lane))
                found.append(Other(robot, situation.position[:2] - offset[:2], lane, says))
        return found

    def _next(self, lanes: Lanes, way: shapely.LineString, here: Array) -> Passage | None:
        """Return the passage through the lane that the robot is in or approaches."""
        within = self._entered[0]
        ahead = next((passage for passage in lanes.on(way) if passage.begins < LOOK), None)
        if within is not None and (ahead is None or ahead.lane != within):
            return Passage(within, 0.0, 0.0, here, here)
        return ahead

    def _intent(self, tick: int, here: Array, goal: Array, way: shapely.LineString, passage: Passage | None) -> Intent:
        """Return the intent of a robot that need not make way."""
        home, (within, entered) = self._home, self._entered
        inside = passage is not None and passage.lane == within
        begins, ends = (0.0, 0.0) if passage is None else (passage.begins, passage.ends)
        eta = round(begins / self._pace)
        if passage is None:
            self._expected = self._expected if self._waits >= 0 else (None, 0)
        elif passage.lane != self._expected[0]:
            self._expected = passage.lane, tick + eta
        # other robots may cross the lane in one direction and then in the other
        patience = PARKED * self._rate + 2.0 * (ends - begins) / self._pace
        late = self._idle > STUCK * self._rate or tick - self._moved > patience
        self._stuck = not home and ((self._stuck and within is not None) or late)
        if self._stuck and self._waits < 0 and tick - max(self._moved, self._turn) > TURN * self._rate:
            self._since = self._turn = tick
        return Intent(
            lane=None if passage is None else on_wire(here) if inside else _along(way, 0.5 * (begins + ends)),
            entry=on_wire(here if passage is None else passage.entry),
            exit=on_wire(here if passage is None else passage.exit),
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
        """Return whether this robot blocks a stuck one whose trip began earlier."""
        if not other.says.stuck or other.says.order >= mine.order:
            return False
        return bool(way_of(other, lanes.ways).distance(shapely.Point(here)) < self._need)

    def _goes_round(
        self, lanes: Lanes, lane: int, here: Array, goal: Array, mine: Intent, first: Sequence[Other], tick: int
    ) -> bool:
        """From outside a lane, take a detour if that is faster than waiting for the others to pass.

        It also does so once it has waited as long as the detour takes, since the wait is then unpredictable.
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
        """Head for a refuge from the robots that go first, and return the intent to announce."""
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
            return replace(mine, aim=on_wire(place))
        # it inherits the rank of the robots that it makes way for
        return self._back_out(replace(mine, rank=min(mine.rank, *[other.says.rank for other in first])), here, place)

    def _back_out(self, mine: Intent, here: Array, place: Array) -> Intent:
        """Return the intent to back out of the lane, and give this robot the lowest priority in that lane."""
        self._entered = self._entered[0], LAST
        return replace(mine, waits=self._waits, entry=on_wire(here), exit=on_wire(place), aim=on_wire(place))


def _along(way: shapely.LineString, distance: float) -> tuple[int, int]:
    """Return the point at a distance in m along a path, rounded as in an intent."""
    return on_wire(shapely.get_coordinates(way.interpolate(distance))[0])
