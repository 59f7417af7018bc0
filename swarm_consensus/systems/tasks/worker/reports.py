"""What one robot tells the log: its bids, its progress and its load, and the drones that it has lost."""

from __future__ import annotations

from collections.abc import Callable
from typing import NamedTuple

from msgspec.structs import replace

from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.systems.tasks.board.board import TaskBoard
from swarm_consensus.systems.tasks.board.client import TaskClient
from swarm_consensus.systems.tasks.board.kinds import kind_of
from swarm_consensus.systems.tasks.interface.context import WorkerContext
from swarm_consensus.systems.tasks.interface.execution import NEAR_S, Execution
from swarm_consensus.systems.tasks.model.commands import Bid, Phase, Place, Update, shortened
from swarm_consensus.systems.tasks.model.parts import Part
from swarm_consensus.systems.tasks.model.task import LOAD, centimetres, handling_of
from swarm_consensus.systems.tasks.worker.absence import Absence
from swarm_consensus.systems.tasks.worker.allocation import Bidder

BID_S = 1.0  # between two rounds of bids of an idle robot
LATE_S = 5.0  # by which an approaching robot may fall behind its bid before it tells the log
AVOID_S = 30.0  # for which a robot leaves a part to others after it was blocked there
_GIVING_BACK = ("releasing", "blocked", "failed")


class _Standing(NamedTuple):
    """What the log must learn as soon as it changes."""

    token: int
    phase: Phase
    stage: int
    retries: int
    due: int
    load: str
    books: bool


class Reporter:
    """In each tick, call `report_free` or `report_work`. One update is in flight at a time.

    `spare` returns the energy that the robot may use for a task, J; None if it takes none for now.
    """

    def __init__(
        self,
        own: WorkerContext,
        board: TaskBoard,
        client: TaskClient,
        bidder: Bidder,
        absence: Absence,
        spare: Callable[[], float | None],
    ) -> None:
        self._own = own
        self._robot = own.robot
        self._deck = own.deck
        self._name = own.name
        self._board = board
        self._client = client
        self._bidder = bidder
        self._absence = absence
        self._spare = spare
        self._rate = own.robot.config.rate
        self._reported: _Standing | None = None  # as last sent
        self._may_have_loaded = False  # in a round before its restart
        self._next_bid = 0  # tick

    def note_award(self, part: Part) -> None:
        self._may_have_loaded = part.is_loaded and not part.is_booked

    def has_given_back(self, execution: Execution) -> bool:
        reported = self._reported
        return reported is not None and reported.token == execution.token and reported.phase in _GIVING_BACK

    def keeps_booking(self, execution: Execution) -> bool:
        """Return whether the last update was about this work, and cannot have given the next task back."""
        reported = self._reported
        return reported is not None and reported.token == execution.token and reported.books

    def report_free(self, context: TickContext, may_bid: bool) -> None:
        """Send an update for a robot without a part, if it has a bid or the log lacks something."""
        client, board = self._client, self._board
        if client.is_updating:
            return
        load, lost = self._possible_load(None), self._lost_drone(context)
        is_due = context.tick >= self._next_bid or self._own.seen != board.submitted
        bids = self._bids(context) if may_bid and client.is_current and is_due else ()
        is_back = any(self._name in entry.lost for entry in board.loss_sensitive.values())
        if bids or lost or is_back or not client.is_current or load != board.loads.get(self._name, ""):
            bids = bids[: 1 if lost else None]
            client.update(Update(*self._sender(context), bids=bids, load=load, milestones=(), lost=lost))

    def report_work(
        self, context: TickContext, execution: Execution, part: Part, is_at_work: bool, may_bid: bool, books: bool
    ) -> None:
        """Send an update for a robot with a part, if its standing has changed or its lease needs a renewal.

        A robot that `books` wants to have its next task too.
        """
        client = self._client
        if client.is_updating:
            if client.is_renewal_due:  # a congested log must not cost it its task
                client.keep_alive(execution.token)
            return
        load, lost = self._possible_load(execution), self._lost_drone(context)
        phase, stage = self._phase(execution, is_at_work), kind_of(execution.task).stage(execution.progress)
        has_booked = self._name in self._board.booked
        is_due = books and not has_booked and context.tick >= self._next_bid
        next_bids = self._bids(context, execution) if is_due else ()
        books = books and (has_booked or bool(next_bids))
        standing = _Standing(execution.token, phase, stage, execution.retries, self._absence.due, load or "", books)
        if phase == "approaching" and self._is_just_awarded(part, load):
            self._reported = standing
        has_news = standing != self._reported or execution.is_done or execution.gap or lost or next_bids
        if not (has_news or client.is_renewal_due):
            return
        cost = self._own.cost(min(execution.remaining, 1e6), context.charge) if phase == "approaching" else 0
        if not has_news and self._may_skip_renewal(execution, part, cost, context) and client.keep_alive(part.token):
            return
        if phase == "blocked":
            self._own.avoid(execution.number, execution.end, context.tick, AVOID_S)
        bids = self._bids(context) if may_bid and execution.is_done and not has_booked else next_bids
        update = Update(*self._sender(context), execution.token, execution.progress, phase, cost, bids)
        if self._send(replace(update, load=load, lost=lost, books=books), execution):
            self._reported = standing

    def _send(self, update: Update, execution: Execution) -> bool:
        """Add the details of an execution to an update, as far as they fit; return whether it could be sent."""
        causes = [self._absence.obstacle, execution.blocked] if execution.blocked else []
        update = replace(
            update,
            bids=() if execution.gap or update.lost else update.bids,  # there is no room for both
            why=shortened("; ".join(filter(None, causes)), update.load or ""),
            due=self._absence.due,
            retries=execution.retries,
            milestones=execution.milestones.unsent,
            gap=execution.gap,
        )
        update = self._client.fitted(update)
        is_sent = self._client.update(update)
        if is_sent:
            execution.milestones.sent(len(update.milestones or ()))
        return is_sent

    def _sender(self, context: TickContext) -> tuple[str, int, Place]:
        x, y, _ = context.here.numbers
        return self._name, max(context.tick, 1), (centimetres(x), centimetres(y))

    def _phase(self, execution: Execution, is_at_work: bool) -> Phase:
        # The log learns of a load that is taken apart only afterwards, or never if the robot restarts.
        unserved = execution.task.handling(execution.progress) if self._absence.due or self._may_have_loaded else []
        is_loaded = execution.is_loaded or LOAD in unserved or self._deck.state.load == execution.task.name
        if execution.has_failed:
            return "failed"
        if execution.blocked:
            return "stranded" if is_loaded else "blocked"
        if is_loaded:
            return "loaded"
        if not is_at_work and self._deck.state.action is None and execution.failure is None:
            return "releasing"
        is_far = execution.remaining > NEAR_S * self._own.speed
        return "approaching" if is_far and not self._absence.due else "working"

    def _possible_load(self, execution: Execution | None) -> str | None:
        """Return the task whose load is on board or about to be; None if the robot does not know."""
        deck = self._deck.state
        if deck.is_blank or deck.load:
            return deck.load or None
        if deck.action is not None and handling_of(deck.action.action) == LOAD:
            return deck.action.task
        return execution.task.name if execution is not None and execution.is_loaded and not execution.failure else ""

    def _is_just_awarded(self, part: Part, load: str | None) -> bool:
        """Return whether the robot's last update was the winning bid, which says all that a first report would."""
        is_first = self._reported is None or self._reported.token != part.token
        return is_first and self._client.is_confirmed(part) and load == self._board.loads.get(self._name, "")

    def _may_skip_renewal(self, execution: Execution, part: Part, cost: int, context: TickContext) -> bool:
        """Return whether the log knows all that matters, and the robot will not need a valid lease soon."""
        if execution.milestones.unsent or part.stranded or part.due or not self._client.is_confirmed(part):
            return False
        if cost:  # other robots estimate it from the last renewal
            return cost < part.cost + 10.0 * (LATE_S - (context.tick - part.renewed) / self._rate)
        return not execution.needs_lease_soon(part)

    def _lost_drone(self, context: TickContext) -> tuple[str, ...]:
        """Return a drone that has fallen silent in the air with results on board, unless the log knows that."""
        known, config = context.neighbours, self._robot.config
        for robot in known.lost if self._board.loss_sensitive and known.liveness.has_quorum else ():
            peer = config.roster[robot]
            is_in_the_air = peer.flies and known.newest(robot) >= 0 and not known.is_grounded(robot)
            is_gone = is_in_the_air or (peer.flies and robot in self._robot.planner.excursion.abandoned)
            is_gone = is_gone and known.is_stationary(robot) and robot not in known.silent.departed
            if is_gone and any(peer.name not in entry.lost for entry in self._board.loss_sensitive.values()):
                return (peer.name,)
        return ()

    def _bids(self, context: TickContext, after: Execution | None = None) -> tuple[Bid, ...]:
        spare = self._spare()
        bids = () if spare is None else self._bidder.bids(context, spare, after)
        self._next_bid = context.tick + (round(BID_S * self._rate) if bids == () else 0)
        return bids or ()
