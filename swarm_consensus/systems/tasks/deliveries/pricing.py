"""Bids for tasks with stops: the price is the time to the next stop, with the queues at zones on the way."""

from __future__ import annotations

import math
from collections.abc import Sequence
from itertools import pairwise

from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.systems.charging.reserve import DETOUR
from swarm_consensus.systems.tasks.deliveries.queues import StationQueues
from swarm_consensus.systems.tasks.interface.checks import TaskChecks
from swarm_consensus.systems.tasks.interface.context import WorkerContext
from swarm_consensus.systems.tasks.interface.execution import Execution
from swarm_consensus.systems.tasks.interface.pricing import Pricing, TaskForecast, TaskOffer
from swarm_consensus.systems.tasks.model.commands import Bid
from swarm_consensus.systems.tasks.model.parts import OpenTask, Part
from swarm_consensus.systems.tasks.model.task import UNLOAD, StoredTask, TaskStop
from swarm_consensus.utilities.arrays import Array

GAIN_S = 2.0  # that a robot must save to take a task from one that is under way
BIDDERS = (2, 8, 32, 128, 512)  # nearest idle robots that bid for a task, by the seconds that it has waited
CLOSED_S = 10.0  # for which a robot leaves a task behind a closed zone to others


def is_shut_out(robot: RobotContext, stops: Sequence[TaskStop], here: Array) -> bool:
    """Return whether a closed zone or a door that stays shut lies on every way from `here`, m, along some stops."""
    planner = robot.planner
    if planner.zones is None or not planner.zones.avoided:
        return False
    points = [here, *[stop.place() for stop in stops]]
    return any(planner.zones.is_closed(planner.way(start, end)) for start, end in pairwise(points))


class DeliveryPricing(Pricing):
    def __init__(self, worker: WorkerContext, checks: TaskChecks) -> None:
        self._worker = worker
        self._checks = checks
        self._left: dict[int, int] = {}  # by number: tick since which a task is left to nearer robots

    def distance(self, entry: OpenTask, context: TickContext, spare: float) -> float | None:
        task, part, (x, y, _) = entry.task, entry.parts[0], context.here.numbers
        stop = self._checks.site.moved(task.stops[part.start])
        distance = math.hypot(stop.x / 100.0 - x, stop.y / 100.0 - y)
        if not self._is_available(entry, part, self._worker.cost(distance, context.charge), context.tick):
            return None
        if self._worker.deck.state.load and not self._suits_load(task, part.start):
            return None
        return None if math.isfinite(spare) and self._energy(task, part.start, distance) > spare else distance

    def forecasts(self, offers: Sequence[TaskOffer], context: TickContext) -> list[TaskForecast]:
        return StationQueues(self._worker, self._checks.site, context).forecasts(offers)

    def bid(self, entry: OpenTask, context: TickContext) -> Bid | None:
        worker = self._worker
        place = self._checks.site.moved(entry.task.stops[entry.parts[0].start]).place()
        bidders, idle = self._bidders(entry, context.tick), len(worker.robot.config.roster) - len(worker.board.held)
        if idle > bidders and self._count_nearer(entry.task, place, context) >= bidders:
            self._leave_to_nearer(entry, context.tick)
            return None
        return self._bid_from(context.reference, entry, context)

    def _bid_from(self, here: Array, entry: OpenTask, context: TickContext) -> Bid | None:
        worker, part = self._worker, entry.parts[0]
        stops = self._checks.site.located(entry.task).stops[part.start :]
        place = stops[0].place()
        if is_shut_out(worker.robot, stops, here):
            worker.avoid(entry.number, part.end, context.tick, CLOSED_S)
            return None
        planner = worker.robot.planner  # without lanes it searches backwards, so that one search serves all stops
        path = planner.guidance.distance(*((place, here) if planner.zones is None else (here, place)))
        if planner.zones is not None and planner.zones.queues:
            path += worker.speed * planner.zones.queueing(planner.guidance.way(here, place))
        cost = worker.cost(path if math.isfinite(path) else math.dist(place[:2], here[:2]), context.charge)
        is_available = self._is_available(entry, part, cost, context.tick)
        return Bid(entry.number, part.start, part.end, cost) if is_available else None

    def after(self, held: Execution) -> Pricing | None:
        task = held.task
        is_empty_then = not task.carries(len(task.stops)) and self._worker.deck.state.load in ("", task.name)
        return NextDeliveryPricing(self._worker, self._checks, held) if task.stops and is_empty_then else None

    def _leave_to_nearer(self, entry: OpenTask, tick: int) -> None:
        if entry.number not in self._left:
            self._left = {number: since for number, since in self._left.items() if number in self._worker.board.open}
            self._left[entry.number] = tick

    def _suits_load(self, task: StoredTask, served: int) -> bool:
        """Return whether a loaded robot may take a task: it moves no load, or first unloads and is for this robot."""
        handling = task.handling(served)
        return not handling or (handling[0] == UNLOAD and self._worker.name in task.robots)

    def _is_available(self, entry: OpenTask, part: Part, cost: int, tick: int) -> bool:
        """Return whether a part is free, or this robot can begin it much sooner than its holder."""
        if self._worker.name in (part.robot, *part.failed_on) or self._worker.avoids(entry, part, tick):
            return False
        since = (tick - part.renewed) / self._worker.robot.config.rate  # s that the holder has come nearer
        return not part.robot or cost + 10.0 * (GAIN_S + since) < part.cost

    def _energy(self, task: StoredTask, served: int, approach: float) -> float:
        """Estimate the energy for the rest of a task, J."""
        battery, stops = self._worker.robot.config.battery, task.stops[served:]
        assert battery is not None
        way = DETOUR * (approach + sum([math.hypot(a.x - b.x, a.y - b.y) for a, b in pairwise(stops)]) / 100.0)
        return (
            way * battery.motion
            + (way / self._worker.speed + sum([each.stay_ms for each in stops]) / 1e3) * battery.idle
        )

    def _bidders(self, entry: OpenTask, tick: int) -> int:
        """Return how many of the nearest idle robots bid for a task. The others would lose, unless those do not bid."""
        if entry.number in self._left:
            waited = max(tick - self._left[entry.number], 0) // self._worker.robot.config.rate  # s
        else:
            waited = 0 if entry.number > self._worker.seen else 1  # the nearest have had a round to take an older task
        return BIDDERS[min(waited, len(BIDDERS) - 1)]

    def _count_nearer(self, task: StoredTask, place: Array, context: TickContext) -> int:
        """Return how many idle robots are nearer to a place than this one."""
        neighbours, names = context.neighbours, self._worker.robot.config.names
        idle = set(self._worker.idle_robots(self._checks, task, context))
        own, places = math.dist(context.here.numbers[:2], place[:2]), neighbours.places
        others = [robot for robot in neighbours.placed if names[robot] in idle]
        return sum([math.dist((places.x[robot], places.y[robot]), place[:2]) < own for robot in others])


class NextDeliveryPricing(DeliveryPricing):
    """The way to a booked task begins at the last stop of the `held` one. Only a free task can be booked."""

    def __init__(self, worker: WorkerContext, checks: TaskChecks, held: Execution) -> None:
        super().__init__(worker, checks)
        self._held = held
        self._start = held.task.stops[-1].place()

    def distance(self, entry: OpenTask, context: TickContext, spare: float) -> float | None:
        part, held = entry.parts[0], self._held
        if part.robot or not self._is_available(entry, part, 0, context.tick):
            return None
        stop = self._checks.site.moved(entry.task.stops[part.start])
        distance = math.hypot(stop.x / 100.0 - self._start[0], stop.y / 100.0 - self._start[1])
        if not math.isfinite(spare):
            return distance
        approach = math.dist(context.here.numbers[:2], held.task.stops[held.progress].place()[:2])
        needed = self._energy(held.task, held.progress, approach) + self._energy(entry.task, part.start, distance)
        return None if needed > spare else distance

    def bid(self, entry: OpenTask, context: TickContext) -> Bid | None:
        return self._bid_from(self._start, entry, context)
