"""One robot's work, as the state machine of `states`: it carries out what the log awards it, and rests in between."""

from __future__ import annotations

import math
from collections.abc import Iterator

from msgspec.structs import replace

from swarm_consensus.motion.excursion import ExcursionPhase
from swarm_consensus.robot.intents import Intent, Source
from swarm_consensus.robot.messages import Descent
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.safety.rules.rovers.teammate_rule import TeammateRule
from swarm_consensus.systems.tasks.board.board import TaskBoard
from swarm_consensus.systems.tasks.board.client import TaskClient
from swarm_consensus.systems.tasks.board.kinds import kind_of
from swarm_consensus.systems.tasks.board.validation import TaskValidator
from swarm_consensus.systems.tasks.interface.context import WorkerContext
from swarm_consensus.systems.tasks.interface.execution import Execution
from swarm_consensus.systems.tasks.model.deck import Deck
from swarm_consensus.systems.tasks.model.parts import OpenTask, Part
from swarm_consensus.systems.tasks.model.status import Activity
from swarm_consensus.systems.tasks.worker.absence import Absence
from swarm_consensus.systems.tasks.worker.allocation import Bidder
from swarm_consensus.systems.tasks.worker.alone import WorkAlone
from swarm_consensus.systems.tasks.worker.booking import Booking
from swarm_consensus.systems.tasks.worker.dead_spot_area import DeadSpotArea
from swarm_consensus.systems.tasks.worker.reports import Reporter
from swarm_consensus.systems.tasks.worker.reservation import Reservation
from swarm_consensus.systems.tasks.worker.resting import Resting, follows_tasks
from swarm_consensus.systems.tasks.worker.rounds import Rounds
from swarm_consensus.systems.tasks.worker.states import AT_WORK, WorkerEvent, WorkerState, next_state
from swarm_consensus.utilities.arrays import Array, Vector

PAUSED_AFTER_S = 10.0  # for which a robot may be stopped, or driven by a user's program, before it gives its task back
TOPPED_UP = 0.6  # state of charge up to which a robot that has gone to a dock stays there
FULL = 0.8  # state of charge from which a robot takes any task, since waiting would gain little


class TaskWorker:
    """Call `observe` in each tick.

    Attributes
    ----------
    execution
        The work on the part that the robot holds, if any.
    activity
        The state as the robot's status shows it.
    is_leaving
        The robot shuts down.
    """

    def __init__(
        self, robot: RobotContext, board: TaskBoard, client: TaskClient, validator: TaskValidator, deck: Deck
    ) -> None:
        self._robot = robot
        self._board = board
        self._client = client
        self._validator = validator
        self._deck = deck
        self._own = WorkerContext(robot, board, deck)
        self._rate = robot.config.rate
        self.bidder = Bidder(self._own, board, validator)
        self._resting = Resting(self._own, client, self.bidder, validator.site)
        self.absence = self._absence_of_world()
        self._reporter = Reporter(self._own, board, client, self.bidder, self.absence, self._spare_energy)
        self._booking = Booking(self._own, board, validator.site)
        self._area = self._dead_spot_area()
        self._finished: Execution | None = None  # the robot has gone on to its booked task, and the log lacks that
        self.state = WorkerState.IDLE
        self.execution: Execution | None = None
        self.activity: Activity = "idle"
        self.is_leaving = False
        self._free_at = -math.inf  # last tick in which nothing overruled its work

    def follow_site(self, validator: TaskValidator) -> None:
        self._validator = validator
        self.bidder.follow_site(validator)
        self._resting.follow_site(validator.site)
        self._booking.site = validator.site
        self._area = self._dead_spot_area()
        if self.execution is not None:
            self.execution.follow_site(validator.checks_for(self.execution.task))

    def _dead_spot_area(self) -> DeadSpotArea | None:
        robot, radios = self._robot, self._validator.site.radios
        teammates = robot.find(TeammateRule)
        return None if teammates is None or radios is None else DeadSpotArea(robot, teammates.pairing.areas, radios)

    def _absence_of_world(self) -> Absence:
        config = self._robot.config
        if config.teammates is not None:
            return Reservation(self._robot, config.teammates.unheard)
        if config.apart:
            return Rounds(self._own, self.bidder, self._resting.parking)
        return WorkAlone(self._own, self.bidder, self._resting)

    def observe(self, context: TickContext) -> None:
        part = self._follow_log(context.tick, context.here.numbers)
        is_together = self._robot.planner.excursion.phase is ExcursionPhase.TOGETHER
        overruled = self._ticks_overruled(context.tick)
        self.state = next_state(self.state, self._claims(context, overruled))
        execution = self.execution if self.state in AT_WORK else None
        self.absence.update(context, execution, part)
        if execution is not None and part is not None:
            self.state = next_state(self.state, [self._work(context, execution, part, overruled <= 1)])
        self._abort_unwanted_action()
        self.activity = self._activity()
        self._report(context, part, is_together)
        self._resting.update(context, self.execution is not None, self.activity == "idle")
        self._robot.energy.is_idle = self._resting.is_idle
        if self._area is not None and context.tick % self._rate == self._rate // 2:
            self._area.update(context, self._stops_ahead())

    def _stops_ahead(self) -> list[Array]:
        """Return the places of the stops that remain, and then those of a booked task; m."""
        execution, booked = self.steering, self._board.booked.get(self._own.name)
        if execution is None:
            return []
        stops = execution.task.stops[execution.progress :]
        if booked is not None and booked[0].number != execution.number:
            stops += self._validator.site.located(booked[0].task).stops[booked[1].start :]
        return [stop.place() for stop in stops]

    # The first step: what the log says

    def _follow_log(self, tick: int, here: Vector) -> Part | None:
        """Begin or end the execution as the log says, and return the part that this robot holds."""
        held = self._board.held.get(self._own.name) if self._client.is_current else None
        is_blank = self._deck.state.is_blank and self._client.is_current
        if is_blank:
            self._deck.adopt(self._logged_load(held))
        held = self._skip_finished(held, tick)
        if held is None:
            self.state = next_state(self.state, [WorkerEvent.PART_ENDED])
            self.execution = None
            return None
        entry, part = held
        if self.execution is None or self.execution.token != part.token:
            self.execution = self._begin(entry, part)
            self.state = next_state(self.state, [WorkerEvent.AWARDED])
        execution = self.execution
        execution.follow(entry, part, tick)
        if is_blank:
            execution.recover(part, here)
        if execution.failure is not None and execution.failure not in self._client.queued:
            self._client.queued.append(execution.failure)
        if execution.failure is not None or execution.has_failed:
            self.absence.end()
        return part

    def _skip_finished(self, held: tuple[OpenTask, Part] | None, tick: int) -> tuple[OpenTask, Part] | None:
        """Return the booked part instead of the held one, if the robot has left that for it."""
        if held is None or self._deck.state.finished != (held[0].number, held[1].token):
            self._finished = None
            return held
        if self._finished is None:
            running = self.execution  # None after a restart
            self._finished = running if running is not None and running.token == held[1].token else self._begin(*held)
            self._finished.progress = self._finished.end
        self._finished.milestones.tick = tick
        return self._board.booked.get(self._own.name)

    def _begin(self, entry: OpenTask, part: Part) -> Execution:
        self._resting.note_award()
        self._reporter.note_award(part)
        kind = kind_of(entry.task)
        return kind.execution(entry, part, self._own, self._validator.checks_of(kind))

    def _logged_load(self, held: tuple[OpenTask, Part] | None) -> str:
        """Return the task whose load the log has on this robot. That of a held task follows from its progress."""
        load = self._board.loads.get(self._own.name, "")
        if held is None or load not in ("", held[0].task.name):
            return load
        return held[0].task.name if held[0].task.carries(held[1].start) else ""

    # The second step: what else claims the robot

    def _claims(self, context: TickContext, overruled: float) -> Iterator[WorkerEvent]:
        """Yield those that hold, in the order of precedence. The work has been `overruled` for so many ticks."""
        orders, execution = self._robot.active_orders, self.execution
        may_move = follows_tasks(self._robot) and orders.cruises and orders.stop is None
        if not may_move or self.is_leaving or overruled > PAUSED_AFTER_S * self._rate:
            yield WorkerEvent.PAUSE
        is_acting = execution is not None and self._deck.state.action is not None
        if self._robot.energy.must_charge and not is_acting:
            yield WorkerEvent.LOW_BATTERY
        is_committed = is_acting or (execution is not None and execution.is_loaded)
        if not is_committed and (self.out_of_service or self._is_shut_out(context)):
            yield WorkerEvent.CANNOT_SERVE
        if execution is not None and self._reporter.has_given_back(execution):
            yield WorkerEvent.GIVEN_BACK
        yield WorkerEvent.FREE

    def _ticks_overruled(self, tick: int) -> float:
        """Return the ticks since the work was last free to move the robot, or held it by itself."""
        trip = None if self.execution is None else self.execution.trip
        is_handed_over = trip is not None and trip.is_handed_over
        if self._deck.state.action is not None or is_handed_over or self.absence.holds_robot(tick):
            self._free_at = float(tick)
        elif not self._robot.intents.is_overruled(Source.TASK):
            self._free_at = tick - 1.0
        return tick - self._free_at

    def _is_shut_out(self, context: TickContext) -> bool:
        """The answer needs a path search, so the robot asks once per second."""
        execution = self.execution
        return execution is not None and context.tick % self._rate == 0 and execution.is_shut_out(context.reference)

    @property
    def out_of_service(self) -> str:
        """Why the robot takes no new tasks until an operator reinstates it; '' if it does."""
        suspended = self._robot.active_orders.service.suspended
        if suspended or self._deck.state.withdrawn:
            return self._deck.state.withdrawn or f"suspended by {suspended}"
        return "" if follows_tasks(self._robot) else "it follows an order"

    # The third step: what the execution does

    def _work(self, context: TickContext, execution: Execution, part: Part, is_trying: bool) -> WorkerEvent:
        if self.absence.waits:
            return WorkerEvent.HELD
        execution.is_reserved = self.absence.covers(part)
        has_lease = execution.is_reserved or self._client.has_lease(part) or self.absence.works_alone
        execution.update(context, part, has_lease, is_trying)
        has_next = self._finished is None and self._own.name in self._board.booked
        if execution.is_done and has_next and self._reporter.keeps_booking(execution):
            self._deck.note_finished(execution.number, execution.token)
        return WorkerEvent.STANDS if execution.activity in ("staying", "acting") else WorkerEvent.PROCEEDS

    # What follows from the state

    def _abort_unwanted_action(self) -> None:
        """A halt only suspends the running action. Any other interruption ends it."""
        orders = self._robot.active_orders
        is_halted = orders.stop is not None and orders.descent is Descent.NONE
        if self.execution is None or not (self.execution.wants_action or is_halted):
            self._deck.abort()

    def _activity(self) -> Activity:
        if (execution := self._running) is not None:
            return execution.activity
        if self.state is WorkerState.WAITING:
            return "waiting"
        if self.state in (WorkerState.PAUSED, WorkerState.INTERRUPTED):
            return "paused"
        return "charging" if self._is_docking else "idle"

    def _report(self, context: TickContext, part: Part | None, is_together: bool) -> None:
        is_at_work = self.state in AT_WORK
        is_ready = not self.out_of_service and self._deck.state.action is None
        may_bid = (is_at_work or self.state is WorkerState.IDLE) and is_ready
        may_bid = may_bid and (is_together or self.absence.works_alone)
        if self._finished is not None:
            _, held = self._board.held[self._own.name]
            self._reporter.report_work(context, self._finished, held, is_at_work, may_bid=False, books=False)
        elif self.execution is None or part is None:
            self._reporter.report_free(context, may_bid)
        else:
            may_book = is_at_work and not self.out_of_service and self.absence.covers(part)
            books = may_book and self._booking.is_wanted(context, self.execution)
            self._reporter.report_work(context, self.execution, part, is_at_work, may_bid, books)

    def _spare_energy(self) -> float | None:
        """Return what the robot may use for a task, J; None while it tops up its battery."""
        charge = self._robot.energy.charge
        if self._is_docking and charge < TOPPED_UP:
            return None
        return math.inf if charge >= FULL else self._robot.energy.spare

    @property
    def _is_docking(self) -> bool:
        return self._robot.intents.of(Source.CHARGING) is not None

    @property
    def _running(self) -> Execution | None:
        """The execution, if it has been updated in this tick."""
        return self.execution if self.state in (WorkerState.WORKING, WorkerState.AT_STOP) else None

    # Motion

    @property
    def steering(self) -> Execution | None:
        """The running execution, unless the robot has to leave a dock first."""
        if self.state is WorkerState.WORKING:
            return None if self._is_docking else self.execution
        return self._running

    def intent(self) -> Intent | None:
        """Return that of the execution, or else the way to where the robot parks."""
        if not follows_tasks(self._robot):
            return None
        execution = self._running
        if execution is None:
            intent = self._resting.parking.intent(takes_pose=self.activity == "idle")
            if self._resting.parking.is_under_way:  # it would otherwise turn back at each dead spot on its way
                return intent
        else:
            intent = execution.intent()
            intent = intent if execution is self.steering else Intent(goal=intent.goal, travel=intent.travel)
        return replace(intent, awaits_log=True) if self.absence.awaits_log else intent
