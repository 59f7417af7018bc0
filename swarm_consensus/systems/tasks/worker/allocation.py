"""One robot's bids: it ranks the open tasks by priority, then by the time to reach them, and by its battery.

Every robot decides for itself, and the order of the log settles conflicts. The work per round is one pass over the open
tasks, and path lengths for the best few.
"""

from __future__ import annotations

import heapq
import math
from itertools import pairwise

import numpy as np
import shapely

from swarm_consensus.motion.planning.budget import resume
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.robot.vehicle import pace
from swarm_consensus.systems.charging.reserve import DETOUR
from swarm_consensus.systems.tasks.board.board import TaskBoard
from swarm_consensus.systems.tasks.board.validation import TaskValidator
from swarm_consensus.systems.tasks.model.commands import Bid
from swarm_consensus.systems.tasks.model.parts import OpenTask, Part
from swarm_consensus.systems.tasks.model.task import EXTENT, UNLOAD, StoredTask
from swarm_consensus.systems.tasks.surveys.planning.lanes import Lanes
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.utilities.work import Work

CANDIDATES = 8  # tasks for which a round computes the path
BIDS = 4  # in one update
AGEING_S = 0.1  # by which a task gains on newer ones each time that another ends, so that none waits for ever
EMPTY_S = 20.0  # that a bid costs more with an empty battery than with a full one
GAIN_S = 2.0  # that a robot must save to take a task from one that is under way
BIDDERS = (2, 8, 32, 128, 512)  # nearest idle robots that bid for a task, by the seconds that it has waited
SHARE_S = 10.0  # least work that is worth taking over from another robot's part of a survey
BESIDE = 1.2  # m beyond its clearance, that a robot needs between its work and a territory
RETRY_S = 30.0  # for which a robot leaves a part to others after it was blocked there
CLOSED_S = 10.0  # the same for a task behind a closed zone


class Bidder:
    def __init__(self, robot: RobotContext, board: TaskBoard, validator: TaskValidator) -> None:
        config = robot.config
        self._robot = robot
        self._board = board
        self.validator = validator
        self._name = config.names[config.index]
        self.speed = pace(config.vehicle, config.roster[config.index].speed, config.rate)
        self._is_apart = bool(config.apart)  # parts are then whole lanes, since territories cannot touch
        self.begin_anew()

    def begin_anew(self) -> None:
        """Forget the task numbers of a log that was set aside."""
        self._can_do: dict[int, bool] = {}  # by number, for the tasks that were candidates
        self._check: Work[None] | None = None  # of one survey
        self.seen = 0  # number of the newest task at the last round
        self._left: dict[int, int] = {}  # by number: tick since which a task is left to nearer robots
        self._lanes: dict[int, Lanes] = {}
        self._avoided: dict[tuple[int, int], int] = {}  # by number and end of a part: tick until which it is left

    def lanes(self, entry: OpenTask) -> Lanes:
        if entry.number not in self._lanes:
            self._lanes = {number: each for number, each in self._lanes.items() if number in self._board.open}
            self._lanes[entry.number] = self.validator.lanes(entry.task)
        return self._lanes[entry.number]

    def lanes_of_others(self) -> shapely.Geometry | None:
        """Return the convex hulls of the lanes that other robots hold, m; None if there are none."""
        hulls = [
            self.lanes(entry).hull(part.start, part.end)
            for entry, part in self._board.held.values()
            if part.robot != self._name and entry.task.area is not None
        ]
        return shapely.union_all(hulls) if hulls else None

    def avoid(self, number: int, end: int, tick: int, seconds: float = RETRY_S) -> None:
        self._avoided = {key: until for key, until in self._avoided.items() if until > tick}
        self._avoided[number, end] = tick + round(seconds * self._robot.config.rate)

    def has_work(self) -> bool:
        """Return whether any open task may still fall to this robot, or need it as a relay."""
        if self._robot.config.index in self._robot.config.task.relays:
            return bool(self._board.open)
        return any(self._suits(entry) and not entry.parts[0].is_loaded for entry in self._board.open.values())

    def cost(self, distance: float, charge: float | None) -> int:
        """Return the bid for a task that begins at a distance, m."""
        return 1 + round(10.0 * (distance / self.speed + (0.0 if charge is None else EMPTY_S * (1.0 - charge))))

    def bids(self, context: TickContext, spare: float, is_loaded: bool = False) -> tuple[Bid, ...] | None:
        """Return the best bids first; None if it needs another tick. `spare` is the energy that it may use, J."""
        board, (x, y, _), ranked = self._board, context.here.numbers, []
        if len(self._can_do) > 2 * len(board.open):
            self._can_do = {number: each for number, each in self._can_do.items() if number in board.open}
        self._left = {number: tick for number, tick in self._left.items() if number in board.open}
        for entry in board.open.values():
            task, part, distance = entry.task, entry.parts[0], 0.0
            if task.area is None:
                stop = self.validator.moved(task.stops[part.start])
                distance = math.hypot(stop.x / 100.0 - x, stop.y / 100.0 - y)
                if not self._is_available(entry, part, self.cost(distance, context.charge), context.tick):
                    continue
                if is_loaded and not self._suits_load(task, part.start):
                    continue
                if math.isfinite(spare) and self._energy(task, part.start, distance) > spare:
                    continue
            if self._suits(entry):
                ranked.append((-task.priority, distance / self.speed + AGEING_S * entry.ended_before, entry.number))
        found: list[tuple[int, float, int, Bid]] = []
        candidates = heapq.nsmallest(CANDIDATES, ranked)
        if not all(self.is_checked(board.open[number]) for *_, number in candidates):
            return None
        for priority, _, number in candidates:
            entry, planner = board.open[number], self._robot.planner
            if planner.zones is not None and not planner.pay_for_goal() and found:  # each stop needs a search
                break
            bid = self._bid(entry, context) if self._can_do[number] else None
            if bid is not None:
                found.append((priority, bid.cost / 10.0 + AGEING_S * entry.ended_before, number, bid))
        self.seen = board.submitted
        return tuple([bid for *_, bid in sorted(found)[:BIDS]])

    def is_checked(self, entry: OpenTask) -> bool:
        """Go on checking a task against the map, which takes some ticks for a survey; return whether that has ended."""
        if entry.number not in self._can_do and entry.task.area is None:
            self._can_do[entry.number] = self.validator.can_do(self._name, entry.task)
        elif entry.number not in self._can_do:
            self._check = self._check or self._checking(entry)
            if resume(self._check, self._robot.planner.budget):
                self._check = None
        return entry.number in self._can_do

    def _checking(self, entry: OpenTask) -> Work[None]:
        yield from self.validator.preparing(entry.task)
        self._can_do[entry.number] = self.validator.can_do(self._name, entry.task)

    def _suits(self, entry: OpenTask) -> bool:
        return self._can_do.get(entry.number, True) and self.validator.may_do(self._name, entry.task)

    def _suits_load(self, task: StoredTask, served: int) -> bool:
        """Return whether a loaded robot may take a task: it moves no load, or first unloads and is for this robot."""
        handling = task.handling(served)
        return not handling or (handling[0] == UNLOAD and self._name in task.robots)

    def _is_available(self, entry: OpenTask, part: Part, cost: int, tick: int) -> bool:
        """Return whether a part is free, or this robot can begin it much sooner than its holder."""
        if self._name in (part.robot, *part.failed_on) or self._avoided.get((entry.number, part.end), 0) > tick:
            return False
        since = (tick - part.renewed) / self._robot.config.rate  # s that the holder has come nearer
        return not part.robot or cost + 10.0 * (GAIN_S + since) < part.cost

    def _energy(self, task: StoredTask, served: int, approach: float) -> float:
        """Estimate the energy for the rest of a task, J."""
        battery, stops = self._robot.config.battery, task.stops[served:]
        assert battery is not None
        way = DETOUR * (approach + sum([math.hypot(a.x - b.x, a.y - b.y) for a, b in pairwise(stops)]) / 100.0)
        return way * battery.motion + (way / self.speed + sum([each.stay_ms for each in stops]) / 1e3) * battery.idle

    def _bid(self, entry: OpenTask, context: TickContext) -> Bid | None:
        if entry.task.area is not None:
            return self._share_of_survey(entry, context)
        part, here = entry.parts[0], context.reference
        place = self.validator.located(entry.task).stops[part.start].place()
        bidders, idle = self._bidders(entry, context.tick), len(self._robot.config.roster) - len(self._board.held)
        if idle > bidders and self._count_nearer(entry.task, place, context) >= bidders:
            self._left.setdefault(entry.number, context.tick)
            return None
        if self.is_shut_out(self.validator.located(entry.task), part.start, here):
            self.avoid(entry.number, part.end, context.tick, CLOSED_S)
            return None
        planner = self._robot.planner  # without lanes it searches backwards, so that one search serves all stops
        path = planner.guidance.distance(*((place, here) if planner.zones is None else (here, place)))
        cost = self.cost(path if math.isfinite(path) else math.dist(place[:2], here[:2]), context.charge)
        return (
            Bid(entry.number, part.start, part.end, cost)
            if self._is_available(entry, part, cost, context.tick)
            else None
        )

    def _bidders(self, entry: OpenTask, tick: int) -> int:
        """Return how many of the nearest idle robots bid for a task. The others would lose, unless those do not bid."""
        if entry.number in self._left:
            waited = max(tick - self._left[entry.number], 0) // self._robot.config.rate  # s
        else:
            waited = 0 if entry.number > self.seen else 1  # the nearest have had a round to take an older task
        return BIDDERS[min(waited, len(BIDDERS) - 1)]

    def is_shut_out(self, task: StoredTask, served: int, here: Array) -> bool:
        """Return whether a closed zone or a door that stays shut lies on every way to the remaining stops."""
        planner = self._robot.planner
        if planner.zones is None or not planner.zones.avoided:
            return False
        points = [here, *[stop.place() for stop in task.stops[served:]]]
        return any(planner.zones.is_closed(planner.way(start, end)) for start, end in pairwise(points))

    def _count_nearer(self, task: StoredTask, place: Array, context: TickContext) -> int:
        """Return how many idle robots are nearer to a place than this one."""
        neighbours, names, idle = context.neighbours, self._robot.config.names, set(self._idle_robots(task, context))
        own, places = math.dist(context.here.numbers[:2], place[:2]), neighbours.places
        others = [robot for robot in neighbours.placed if names[robot] in idle]
        return sum([math.dist((places.x[robot], places.y[robot]), place[:2]) < own for robot in others])

    def _share_of_survey(self, entry: OpenTask, context: TickContext) -> Bid | None:
        """Bid for the most work: a share of a free part, or the end of a part that another robot holds."""
        lanes, here, offers = self.lanes(entry), context.reference[:2], []
        unit = lanes.length / EXTENT  # m
        least = SHARE_S * self.speed / unit
        idle = self._idle_robots(entry.task, context)
        for part in entry.parts:
            size = part.end - part.start
            if part.robot == self._name or part.due or self._avoided.get((entry.number, part.end), 0) > context.tick:
                continue
            if part.robot:  # both then finish at the same time
                away = math.dist(here, lanes.point(part.start + size // 2))
                away -= math.dist(np.array(part.place) / 100.0, lanes.point(part.start))
                middle = round(min(part.start + max(size + away / unit, size) / 2, part.end))
                start, end = lanes.cut(middle, self._is_apart), part.end
                if min(end - start, start - part.start) < least:
                    continue
            else:
                # Each bids up to the end, and the board cuts that short, so different estimates leave no slivers.
                # A returned part is taken whole, since the other free robots may have landed.
                sharing = idle[: max(int(size / least), 1)] if size == EXTENT else []
                start, end = self._start_of_share(lanes, part, sharing, context), part.end
                start = self._past_territories(lanes, start, end)
            distance = math.dist(here, lanes.point(start))
            offers.append((not part.robot, (end - start) * unit - distance, start, end, distance))
        if not offers:
            return None
        *_, start, end, distance = max(offers)
        return Bid(entry.number, start, end, self.cost(distance, context.charge))

    def is_enclosed(self, place: Array) -> bool:
        """Return whether a point, m, is in another robot's territory, or too near it for one of its own."""
        closed, within = self._robot.planner.excursion.closed, self._robot.clearance + BESIDE
        return bool(shapely.dwithin(closed, shapely.Point(place[:2]), within))

    def _past_territories(self, lanes: Lanes, start: int, end: int) -> int:
        """Return the first progress outside the territories, such as that of an overdue holder; `start` if none is."""
        steps = range(start, end, (end - start) // 64 + 1) if self._is_apart else ()
        return next((each for each in steps if not self.is_enclosed(lanes.point(each))), start)

    def _start_of_share(self, lanes: Lanes, part: Part, sharing: list[str], context: TickContext) -> int:
        """Divide a free part so that the robots finish together, if each first travels to its share."""
        if self._name not in sharing:
            return part.start
        robots = [self._robot.config.names.index(name) for name in sharing]
        known = context.neighbours
        places = [known.positions([each])[0] if each in known.placed else context.reference for each in robots]
        if self._is_apart:  # the ways to the shares belong to the territories, and so must not cross
            peers = [self._robot.config.roster[each] for each in robots]  # all must use the same tolerance
            tolerance = max(peer.radius + peer.reach + peer.localisation[0] for peer in peers)
            order = lanes.order_across(np.array(places)[:, :2], tolerance)
            sharing, places = [sharing[each] for each in order], [places[each] for each in order]
        size, ways = part.end - part.start, np.zeros(len(robots))
        for step in range(4):
            shares = np.maximum((size + ways.sum()) / len(robots) - ways, 0.25 * size / len(robots))
            starts = part.start + (shares.cumsum() - shares) * size / shares.sum()
            ways += [
                math.dist(at[:2], lanes.point(start)) * EXTENT / lanes.length
                for at, start in zip(places, starts, strict=True)
            ]
            ways *= 0.5 if step else 1.0  # damped, since the way depends on where along a lane a share begins
        start = lanes.cut(round(starts[sharing.index(self._name)]), self._is_apart)
        return start if sharing[0] != self._name and part.start <= start < part.end else part.start

    def _idle_robots(self, task: StoredTask, context: TickContext) -> list[str]:
        """Return the robots that will probably bid for a task too, with this one, in the order of the roster."""
        held, lost = self._board.held, context.neighbours.lost
        return [
            name
            for index, name in enumerate(self._robot.config.names)
            if name == self._name or (name not in held and index not in lost and self.validator.may_do(name, task))
        ]
