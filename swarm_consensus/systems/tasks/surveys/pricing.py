"""Bids for a share of the lanes of a survey, so that the robots finish together."""

from __future__ import annotations

import math

import numpy as np
import shapely

from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.systems.tasks.interface.context import WorkerContext
from swarm_consensus.systems.tasks.interface.pricing import Pricing
from swarm_consensus.systems.tasks.model.commands import Bid
from swarm_consensus.systems.tasks.model.parts import OpenTask, Part
from swarm_consensus.systems.tasks.model.task import EXTENT
from swarm_consensus.systems.tasks.surveys.checks import SurveyChecks
from swarm_consensus.systems.tasks.surveys.planning.lanes import Lanes

SHARE_S = 10.0  # least work that is worth taking over from another robot's part of a survey
_SPLIT_S = 8.0  # of work by which shares may differ in order to end with a lane; a stop and a run-up take as long


class SurveyPricing(Pricing):
    def __init__(self, worker: WorkerContext, checks: SurveyChecks) -> None:
        self._worker = worker
        self._checks = checks
        self._is_apart = bool(worker.robot.config.apart)  # parts are then whole lanes, since territories cannot touch
        self._to_lane_end = math.inf if self._is_apart else _SPLIT_S * worker.speed  # m
        self._lanes: dict[int, Lanes] = {}  # by the number of the task

    def _lanes_of(self, entry: OpenTask) -> Lanes:
        if entry.number not in self._lanes:
            self._lanes = {number: each for number, each in self._lanes.items() if number in self._worker.board.open}
            self._lanes[entry.number] = self._checks.lanes(entry.task)
        return self._lanes[entry.number]

    def work_area(self, entry: OpenTask, part: Part) -> shapely.Geometry:
        return self._lanes_of(entry).hull(part.start, part.end)

    def bid(self, entry: OpenTask, context: TickContext) -> Bid | None:
        """Bid for the most work: a share of a free part, or the end of a part that another robot holds."""
        lanes, here, offers = self._lanes_of(entry), context.reference[:2], []
        unit = lanes.length / EXTENT  # m
        least = SHARE_S * self._worker.speed / unit
        idle = self._worker.idle_robots(self._checks, entry.task, context)
        for part in entry.parts:
            size = part.end - part.start
            if part.robot == self._worker.name or part.due or self._worker.avoids(entry, part, context.tick):
                continue
            if part.robot:  # both then finish at the same time
                away = math.dist(here, lanes.point(part.start + size // 2))
                away -= math.dist(np.array(part.place) / 100.0, lanes.point(part.start))
                middle = round(min(part.start + max(size + away / unit, size) / 2, part.end))
                start, end = lanes.cut(middle, self._to_lane_end), part.end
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
        return Bid(entry.number, start, end, self._worker.cost(distance, context.charge))

    def _past_territories(self, lanes: Lanes, start: int, end: int) -> int:
        """Return the first progress outside the territories, such as that of an overdue holder; `start` if none is."""
        steps = range(start, end, (end - start) // 64 + 1) if self._is_apart else ()
        return next((each for each in steps if not self._worker.is_enclosed(lanes.point(each))), start)

    def _start_of_share(self, lanes: Lanes, part: Part, sharing: list[str], context: TickContext) -> int:
        """Divide a free part so that the robots finish together, if each first travels to its share."""
        if self._worker.name not in sharing:
            return part.start
        robots = [self._worker.robot.config.names.index(name) for name in sharing]
        known = context.neighbours
        places = [known.positions([each])[0] if each in known.placed else context.reference for each in robots]
        if self._is_apart:  # the ways to the shares belong to the territories, and so must not cross
            peers = [self._worker.robot.config.roster[each] for each in robots]  # all must use the same tolerance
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
        start = lanes.cut(round(starts[sharing.index(self._worker.name)]), self._to_lane_end)
        return start if sharing[0] != self._worker.name and part.start <= start < part.end else part.start
