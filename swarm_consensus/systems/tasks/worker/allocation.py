"""One robot's bids: the best of the open tasks by `ranking`, with a price that also counts its battery.

Every robot decides for itself, and the order of the log settles conflicts. The work per round is one pass over the open
tasks, and path lengths for the best few. Each kind of task sets its own prices.
"""

from __future__ import annotations

import heapq
from collections.abc import Mapping
from typing import Any

import shapely

from swarm_consensus.motion.planning.budget import resume
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.systems.tasks.board.board import TaskBoard
from swarm_consensus.systems.tasks.board.kinds import KINDS_OF_TASK, kind_of
from swarm_consensus.systems.tasks.board.validation import TaskValidator
from swarm_consensus.systems.tasks.interface.context import WorkerContext
from swarm_consensus.systems.tasks.interface.execution import Execution
from swarm_consensus.systems.tasks.interface.kind import TaskKind
from swarm_consensus.systems.tasks.interface.pricing import Pricing, TaskForecast, TaskOffer
from swarm_consensus.systems.tasks.model.commands import Bid
from swarm_consensus.systems.tasks.model.parts import OpenTask
from swarm_consensus.systems.tasks.worker.ranking import TaskRank, TaskRanking
from swarm_consensus.utilities.work import Work

CANDIDATES = 8  # tasks for which a round computes the path
BIDS = 4  # in one update


class Bidder:
    def __init__(self, own: WorkerContext, board: TaskBoard, validator: TaskValidator) -> None:
        self._own = own
        self._board = board
        self._validator = validator
        self.begin_anew()

    def begin_anew(self) -> None:
        """Forget the task numbers of a log that was set aside."""
        self._own.begin_anew()
        self._ranking = TaskRanking(self._own, max(len(self._validator.site.workers), 1))
        self.follow_site(self._validator)

    def follow_site(self, validator: TaskValidator) -> None:
        """Check and price the open tasks anew."""
        self._validator = validator
        self._pricing = {kind: kind.pricing(self._own, validator.checks_of(kind)) for kind in KINDS_OF_TASK}
        self._can_do: dict[int, bool] = {}  # by number, for the tasks that were candidates
        self._check: Work[None] | None = None  # of one task that needs a preparation

    def work_of_others(self) -> shapely.Geometry | None:
        """Return the ground that other robots need for their parts, m; None if they need none."""
        others = [(entry, part) for entry, part in self._board.held.values() if part.robot != self._own.name]
        areas = [self._pricing[kind_of(entry.task)].work_area(entry, part) for entry, part in others]
        areas = [each for each in areas if each is not None]
        return shapely.union_all(areas) if areas else None

    def has_work(self) -> bool:
        """Return whether any open task may still fall to this robot, or need it as a relay."""
        config = self._own.robot.config
        if config.index in config.task.relays:
            return bool(self._board.open)
        return any(self._suits(entry) and not entry.parts[0].is_loaded for entry in self._board.open.values())

    def bids(self, context: TickContext, spare: float, after: Execution | None = None) -> tuple[Bid, ...] | None:
        """Return the best bids first; None if it needs another tick. `spare` is the energy that it may use, J.

        With `after`, they book the task that follows that work. There are none while a deadline is at risk.
        """
        board, planner = self._board, self._own.robot.planner
        if len(self._can_do) > 2 * len(board.open):
            self._can_do = {number: each for number, each in self._can_do.items() if number in board.open}
        prices = {kind: each if after is None else each.after(after) for kind, each in self._pricing.items()}
        pricing = {kind: each for kind, each in prices.items() if each is not None}
        candidates = self._candidates(pricing, context, spare)
        if after is not None and any(rank.is_at_risk for rank, _ in candidates):
            return ()
        if not all(self.is_checked(offer.entry) for _, offer in candidates):
            return None
        found: list[tuple[TaskRank, Bid]] = []
        for rank, (entry, estimate) in candidates:
            if planner.zones is not None and not planner.pay_for_goal() and found:  # each goal needs a search
                break
            bid = pricing[kind_of(entry.task)].bid(entry, context) if self._can_do[entry.number] else None
            if bid is not None:
                found.append((rank._replace(lost=rank.lost - estimate + bid.cost / 10.0), bid))
        self._own.seen = board.submitted
        return tuple([bid for _, bid in sorted(found)[:BIDS]])

    def _candidates(
        self, prices: Mapping[TaskKind[Any], Pricing], context: TickContext, spare: float
    ) -> list[tuple[TaskRank, TaskOffer]]:
        """Return the best few open tasks by a quick estimate."""
        offers: list[TaskOffer] = []
        forecasts: list[TaskForecast] = []
        for kind, pricing in prices.items():
            entries = [entry for entry in self._board.open.values() if kind_of(entry.task) is kind]
            distances = [(entry, pricing.distance(entry, context, spare)) for entry in entries]
            found = [TaskOffer(e, way / self._own.speed) for e, way in distances if way is not None and self._suits(e)]
            offers += found
            forecasts += pricing.forecasts(found, context) if found else []
        return heapq.nsmallest(
            CANDIDATES, zip(self._ranking.ranks(offers, forecasts, context.tick), offers, strict=True)
        )

    def is_checked(self, entry: OpenTask) -> bool:
        """Go on checking a task against the map, which may take some ticks; return whether that has ended."""
        if entry.number in self._can_do:
            return True
        preparation = self._validator.checks_for(entry.task).preparation(entry.task)
        if preparation is None:
            self._decide(entry)
        else:
            self._check = self._check or self._checking(entry, preparation)
            if resume(self._check, self._own.robot.planner.budget):
                self._check = None
        return entry.number in self._can_do

    def _checking(self, entry: OpenTask, preparation: Work[None]) -> Work[None]:
        yield from preparation
        self._decide(entry)

    def _decide(self, entry: OpenTask) -> None:
        self._can_do[entry.number] = self._validator.checks_for(entry.task).can_do(self._own.name, entry.task)

    def _suits(self, entry: OpenTask) -> bool:
        checks = self._validator.checks_for(entry.task)
        return self._can_do.get(entry.number, True) and checks.may_do(self._own.name, entry.task)
