"""Forecasts the queues at stations, from the tasks that the other robots hold."""

from __future__ import annotations

import math
from bisect import bisect
from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import NamedTuple, TypeAlias

from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.safety.rules.rovers.corridor import SPEED
from swarm_consensus.systems.charging.reserve import DETOUR
from swarm_consensus.systems.tasks.interface.context import WorkerContext
from swarm_consensus.systems.tasks.interface.pricing import TaskForecast, TaskOffer
from swarm_consensus.systems.tasks.interface.site import TaskSite
from swarm_consensus.systems.tasks.model.task import TaskStop

MANOEUVRE_S = 8.0  # in which a rover lines up with a corridor, comes to rest, and turns away afterwards
_UNHEARD_S = 25.0  # more in a dead spot, where two robots that meet slow each other down all the way
_SPREAD = 0.3  # error of a forecast, as a share of the time until then
_NEAREST = 4  # arrivals before its own at a station, and as many after it, that a robot counts
_Station: TypeAlias = tuple[int, int]  # cm


class StationVisit(NamedTuple):
    station: _Station
    after: float  # s from the arrival at the task's next stop
    lasts: float  # s for which the robot occupies the station


def occupancy(stay: float, approach: float) -> float:
    """Return for how long a robot occupies a station, s, for its stay, s, and the length of the corridor, m."""
    return stay + (MANOEUVRE_S + 2.0 * approach / SPEED if approach else 0.0)


class StationQueues:
    """The forecast of one round of bids. It estimates paths from straight lines."""

    def __init__(self, worker: WorkerContext, site: TaskSite, context: TickContext) -> None:
        self._worker = worker
        self._site = site
        self._visits: dict[tuple[TaskStop, ...], list[StationVisit]] = {}  # by the remaining stops of a task
        self._arrivals = defaultdict[_Station, list[tuple[float, float]]](list)  # of others: when, and for how long; s
        names, neighbours = worker.robot.config.names, context.neighbours
        known = {names[robot]: (neighbours.places.x[robot], neighbours.places.y[robot]) for robot in neighbours.placed}
        for name, (entry, part) in worker.board.held.items():
            if name == worker.name or not (visits := self._visits_of(entry.task.stops[part.start :])):
                continue
            x, y = known.get(name, (part.place[0] / 100.0, part.place[1] / 100.0))
            begins = self._travel((100.0 * x, 100.0 * y), visits[0].station)
            for visit in visits:
                self._arrivals[visit.station].append((begins + visit.after, visit.lasts))
        for arrivals in self._arrivals.values():
            arrivals.sort()

    def forecasts(self, offers: Sequence[TaskOffer]) -> list[TaskForecast]:
        """A bid counts only if the better ones have gone to other robots, so it queues behind those at its station."""
        visits = [self._visits_of(entry.task.stops[entry.parts[0].start :]) for entry, _ in offers]
        queueing = [self._queueing(each, DETOUR * begins) for each, (_, begins) in zip(visits, offers, strict=True)]
        ahead = defaultdict[_Station, float](float)  # s
        for index in sorted(range(len(offers)), key=lambda each: (-offers[each].entry.task.priority, queueing[each])):
            first = visits[index][0]
            queueing[index] += ahead[first.station]
            ahead[first.station] += first.lasts
        return [
            TaskForecast(lost, each[-1].after + each[-1].lasts) for lost, each in zip(queueing, visits, strict=True)
        ]

    def _queueing(self, visits: Sequence[StationVisit], begins: float) -> float:
        """Return the expected time for which this robot waits for others, or they wait for it, s."""
        total = 0.0
        for station, after, lasts in visits:
            arrivals = self._arrivals.get(station, []) if lasts else []
            own = bisect(arrivals, (begins + after, 0.0))
            for other, theirs in arrivals[max(own - _NEAREST, 0) : own + _NEAREST]:
                occupied = 0.5 * (lasts + theirs)
                width = occupied + _SPREAD * (begins + after)
                total += occupied * occupied / width * max(1.0 - abs(begins + after - other) / width, 0.0)
        return total

    def _visits_of(self, stops: tuple[TaskStop, ...]) -> list[StationVisit]:
        if stops not in self._visits:
            self._visits[stops] = list(self._visiting(stops))
        return self._visits[stops]

    def _visiting(self, stops: tuple[TaskStop, ...]) -> Iterator[StationVisit]:
        last, places = None, self._worker.robot.config.places
        for stop in map(self._site.moved, stops):
            corridor = places[stop.name].corridor if stop.name in places else None
            after = 0.0 if last is None else last.after + last.lasts + self._travel(last.station, (stop.x, stop.y))
            lasts = occupancy(stop.stay_ms / 1000.0, 0.0 if corridor is None else corridor.length)
            lasts += _UNHEARD_S * (lasts > 0.0 and stop.name in self._site.unheard_places)
            last = StationVisit((stop.x, stop.y), after, lasts)
            yield last

    def _travel(self, start: Sequence[float], end: Sequence[float]) -> float:
        """Return the time between two points, cm; s."""
        return DETOUR * math.dist(start, end) / 100.0 / self._worker.speed
