"""One robot's work: it bids while it is free, carries out what the log awards it, and reports its progress."""

from __future__ import annotations

import math

from msgspec.structs import replace

from swarm_consensus.motion.excursion import ExcursionPhase
from swarm_consensus.robot.active_orders import TripGoal
from swarm_consensus.robot.messages import Descent
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.systems.charging.component import ChargingComponent
from swarm_consensus.systems.tasks.board.board import TaskBoard
from swarm_consensus.systems.tasks.board.client import TaskClient
from swarm_consensus.systems.tasks.deliveries.serving import StopsExecution
from swarm_consensus.systems.tasks.interface.execution import Execution
from swarm_consensus.systems.tasks.model.commands import Bid, Phase, Update, shortened
from swarm_consensus.systems.tasks.model.deck import Deck
from swarm_consensus.systems.tasks.model.parts import OpenTask, Part
from swarm_consensus.systems.tasks.model.status import Activity
from swarm_consensus.systems.tasks.model.task import LOAD, centimetres, handling_of
from swarm_consensus.systems.tasks.surveys.execution import SurveyExecution
from swarm_consensus.systems.tasks.surveys.flight.shutter import MISSES
from swarm_consensus.systems.tasks.worker.allocation import Bidder
from swarm_consensus.systems.tasks.worker.alone import WorkAlone
from swarm_consensus.systems.tasks.worker.parking import Parking
from swarm_consensus.systems.tasks.worker.reservation import Reservation
from swarm_consensus.systems.tasks.worker.rounds import Rounds
from swarm_consensus.utilities.arrays import Vector

BEHAVIOUR = "tasks"
BID_S = 1.0  # between two rounds of bids of an idle robot
NEAR_S = 3.0  # from its first stop, at which a robot can no longer be outbid
LATE_S = 5.0  # by which an approaching robot may fall behind its bid before it tells the log
HELD_S = 10.0  # for which a robot may be stopped, or driven by a user's program, before it gives its task back
IDLE_S = 3.0  # without work, after which a robot parks, charges or lands
FIRST_TASK_S = 60.0  # for which a drone waits for the first task of a flight
TOPPED_UP = 0.6  # state of charge up to which a robot that has gone to a dock stays there
FULL = 0.8  # state of charge from which a robot takes any task, since waiting would gain little
NO_PICTURES = f"its camera has missed {MISSES} pictures in a row"
_AT_STOP = ("staying", "acting")
_GIVING_UP = ("releasing", "blocked", "failed")


class TaskWorker:
    """Call `observe` in each tick. `execution` is the work on the part that the robot holds, if any."""

    def __init__(self, robot: RobotContext, board: TaskBoard, client: TaskClient, bidder: Bidder, deck: Deck) -> None:
        config = robot.config
        self._robot, self._board, self._client, self._bidder = robot, board, client, bidder
        self._deck = deck
        self._name, self._rate = config.names[config.index], config.rate
        self.charging: ChargingComponent | None = None
        self.execution: Execution | None = None
        teammates = config.teammates
        self.rounds = Rounds(robot, board, bidder) if teammates is None else Reservation(teammates.unheard, config.rate)
        self.activity: Activity = "idle"
        self.is_working = False  # in this tick, `execution` moves the robot
        self.asked_at = -math.inf  # last tick in which the robot was free to follow its mission
        self.is_leaving = False  # the robot shuts down
        self._reported: tuple[int, Phase, int, int, int, str] | None = None  # the token, phase and so on, as last sent
        self._may_have_loaded = False  # in a round before its restart
        self.parking = Parking(robot, deck)
        self._idle, self._next_bid = 0, 0  # ticks without work, and the tick of its next bids
        self._has_seen_work = False  # in this flight
        self._alone = WorkAlone(robot, board, bidder)

    def observe(self, context: TickContext) -> None:
        orders, charging = self._robot.active_orders, self.charging
        part = self._follow_log(context.tick, context.here.numbers)
        execution, rounds = self.execution, self.rounds
        is_together = self._robot.planner.excursion.phase is ExcursionPhase.TOGETHER
        is_acting = self._deck.state.action is not None
        is_handed_over = isinstance(execution, StopsExecution) and execution.trip.is_handed_over
        is_on_excursion = rounds.waits and not is_together and not 0 < rounds.due < context.tick
        if is_acting or is_handed_over or is_on_excursion or self._alone.is_claiming:  # its work stops or steers it
            self.asked_at = context.tick
        is_free = orders.task.behaviour == BEHAVIOUR and orders.cruises and orders.stop is None and not self.is_leaving
        is_free = is_free and context.tick - self.asked_at <= HELD_S * self._rate
        is_at_stop = execution is not None and (is_acting or self.activity in _AT_STOP)
        must_charge = charging is not None and charging.must_charge and not is_at_stop
        is_committed = execution is not None and (is_acting or execution.is_loaded)
        is_available = is_free and not must_charge and (is_committed or not self._must_release(context))
        token, phase = self._reported[:2] if self._reported else (0, "working")
        # the log may have given the part to another robot since
        has_given_up = execution is not None and execution.token == token and phase in _GIVING_UP
        self.is_working = is_available and execution is not None and not has_given_up
        if isinstance(rounds, Reservation):
            rounds.update(context.tick, execution if self.is_working else None, part)
            is_over = execution is None or execution.is_done or execution.has_failed or execution.failure is not None
            awaits_log = is_over or rounds.waits or not rounds.due
            self._robot.progress.awaits_log = awaits_log and orders.task.behaviour == BEHAVIOUR
        elif self._robot.config.apart:
            rounds.update(context, execution if self.is_working else None, part, self.parking.home)
        else:
            self._alone.update(execution if self.is_working else None, self._idle > IDLE_S * self._rate)
        if execution is not None and part is not None and self.is_working and not rounds.waits:
            execution.is_reserved = rounds.covers(part)
            has_lease = execution.is_reserved or self._client.has_lease(part) or self._alone.is_granted
            execution.update(context, part, has_lease, context.tick - self.asked_at <= 1)
        is_halted = orders.stop is not None and orders.descent is Descent.NONE
        if execution is None or not (execution.wants_action or is_halted):
            self._deck.abort()
        if execution is not None and self.is_working:
            self.activity = "waiting" if rounds.waits else execution.activity
        else:
            is_docking = charging is not None and charging.is_docking
            self.activity = "paused" if not is_free else "charging" if is_docking else "idle"
        if not self._client.is_updating:
            is_ready = not self.out_of_service and self._deck.state.action is None
            may_bid = is_ready and (is_together or self._alone.is_granted)
            self._report(context, part, is_available and not has_given_up, may_bid)
        elif execution is not None and self._client.is_renewal_due:  # a congested log must not cost it its task
            self._client.keep_alive(execution.token)
        self._idle = self._idle + 1 if execution is None and orders.cruises else 0
        self._rest(context)

    def _must_release(self, context: TickContext) -> bool:
        """Return whether a robot without a load gives its task back, and takes none."""
        execution = self.execution
        if isinstance(execution, StopsExecution) and context.tick % self._rate == 0 and not self.out_of_service:
            return self._bidder.is_shut_out(execution.task, execution.progress, context.reference)
        return bool(self.out_of_service)

    @property
    def out_of_service(self) -> str:
        """Why the robot takes no new tasks until an operator reinstates it; '' if it does."""
        orders = self._robot.active_orders
        if orders.service.suspended or self._deck.state.withdrawn:
            return self._deck.state.withdrawn or f"suspended by {orders.service.suspended}"
        return "" if orders.task.behaviour == BEHAVIOUR else "it follows an order"

    @property
    def steering(self) -> Execution | None:
        """The execution, unless the robot is paused, or has to leave a dock first."""
        is_docking = self.charging is not None and self.charging.is_docking and self.activity not in _AT_STOP
        return self.execution if self.is_working and not (is_docking or self.rounds.waits) else None

    @property
    def goal(self) -> TripGoal | None:
        """The next stop, or the place where the robot parks."""
        if self._robot.active_orders.task.behaviour != BEHAVIOUR:
            return None
        if self.is_working and not self.rounds.waits and isinstance(self.execution, StopsExecution):
            return self.execution.trip.goal
        return self.parking.goal

    def _follow_log(self, tick: int, here: Vector) -> Part | None:
        """Begin or end the execution as the log says, and return the part that this robot holds."""
        held = self._board.held.get(self._name) if self._client.is_current else None
        is_blank = self._deck.state.is_blank and self._client.is_current
        if is_blank:
            self._deck.adopt(self._logged_load(held))
        if held is None:
            self.execution = None
            return None
        entry, part = held
        if self.execution is None or self.execution.token != part.token:
            self._has_seen_work, self._may_have_loaded = True, part.is_loaded
            if entry.task.area is None:
                self.execution = StopsExecution(
                    entry, part, self._robot, self._board, self._deck, self._bidder.validator
                )
            else:
                self.execution = SurveyExecution(
                    entry, part, self._robot, self._bidder.lanes(entry), self._bidder.validator.origin
                )
        execution = self.execution
        execution.end, execution.wants_action = part.end, False
        execution.milestones.tick = tick
        if isinstance(execution, StopsExecution):
            execution.follow(entry, part)
            if is_blank:
                execution.recover(part, here)
        if isinstance(execution, SurveyExecution):
            execution.begin(tick / self._rate, part)
            if execution.shutter.misses >= MISSES and not self._deck.state.withdrawn:
                self._deck.withdraw(NO_PICTURES)
        if execution.failure is not None and execution.failure not in self._client.queued:
            self._client.queued.append(execution.failure)
        if execution.failure is not None or execution.has_failed:
            self.rounds.end()
        return part

    def _logged_load(self, held: tuple[OpenTask, Part] | None) -> str:
        """Return the task whose load the log has on this robot. That of a held task follows from its progress."""
        load = self._board.loads.get(self._name, "")
        if held is None or load not in ("", held[0].task.name):
            return load
        return held[0].task.name if held[0].task.carries(held[1].start) else ""

    def _possible_load(self) -> str | None:
        """Return the task whose load is on board or about to be; None if the robot does not know."""
        deck, execution = self._deck.state, self.execution
        if deck.is_blank or deck.load:
            return deck.load or None
        if deck.action is not None and handling_of(deck.action.action) == LOAD:
            return deck.action.task
        return execution.task.name if execution is not None and execution.is_loaded and not execution.failure else ""

    def _phase(self, execution: Execution, is_available: bool) -> Phase:
        # The log learns of a load that is taken apart only afterwards, or never if the robot restarts.
        unserved = execution.task.handling(execution.progress) if self.rounds.due or self._may_have_loaded else []
        is_loaded = execution.is_loaded or LOAD in unserved or self._deck.state.load == execution.task.name
        if execution.has_failed:
            return "failed"
        if execution.blocked:
            return "stranded" if is_loaded else "blocked"
        if is_loaded:
            return "loaded"
        if not is_available and self._deck.state.action is None and execution.failure is None:
            return "releasing"
        is_far = execution.remaining > NEAR_S * self._bidder.speed
        return "approaching" if is_far and not self.rounds.due else "working"

    def _report(self, context: TickContext, part: Part | None, is_available: bool, may_bid: bool) -> None:
        """Send an update if the state has changed, the lease needs a renewal, or the robot has a bid."""
        execution, client, (x, y, _) = self.execution, self._client, context.here.numbers
        sender = self._name, max(context.tick, 1), (centimetres(x), centimetres(y))
        load, lost = self._possible_load(), self._lost_drone(context)
        if execution is None or part is None:
            is_due = context.tick >= self._next_bid or self._bidder.seen != self._board.submitted
            bids = self._bids(context) if is_available and may_bid and client.is_current and is_due else ()
            is_back = any(self._name in entry.lost for entry in self._board.surveys.values())
            if bids or lost or is_back or not client.is_current or load != self._board.loads.get(self._name, ""):
                client.update(Update(*sender, bids=bids[: 1 if lost else None], load=load, milestones=(), lost=lost))
            return
        phase = self._phase(execution, is_available)
        served = execution.progress if execution.task.area is None else 0
        state = execution.token, phase, served, execution.retries, self.rounds.due, load or ""
        if phase == "approaching" and self._is_just_awarded(part, load):
            self._reported = state
        has_news = state != self._reported or execution.is_done or execution.gap or lost
        if not (has_news or client.is_renewal_due):
            return
        cost = self._bidder.cost(min(execution.remaining, 1e6), context.charge) if phase == "approaching" else 0
        if not has_news and self._may_skip_renewal(execution, part, cost, context) and client.keep_alive(part.token):
            return
        if phase == "blocked":
            self._bidder.avoid(execution.number, execution.end, context.tick)
        bids = self._bids(context) if is_available and may_bid and execution.is_done else ()
        causes = [self.rounds.obstacle, execution.blocked] if execution.blocked else []
        why = shortened("; ".join(filter(None, causes)), load or "")
        update = Update(*sender, execution.token, execution.progress, phase, cost, bids, why, self.rounds.due)
        update = replace(update, load=load, retries=execution.retries, milestones=execution.milestones.unsent)
        if execution.gap or lost:  # there is no room for bids too
            update = replace(update, bids=(), gap=execution.gap, lost=lost)
        if client.update(update := client.fitted(update)):
            self._reported = state
            execution.milestones.sent(len(update.milestones or ()))

    def _is_just_awarded(self, part: Part, load: str | None) -> bool:
        """Return whether the robot's last update was the winning bid, which says all that a first report would."""
        is_first = self._reported is None or self._reported[0] != part.token
        return is_first and self._client.is_confirmed(part) and load == self._board.loads.get(self._name, "")

    def _may_skip_renewal(self, execution: Execution, part: Part, cost: int, context: TickContext) -> bool:
        """Return whether the log knows all that matters, and the robot will not need a valid lease soon."""
        if not isinstance(execution, StopsExecution) or execution.milestones.unsent or part.stranded or part.due:
            return False
        if not self._client.is_confirmed(part):
            return False
        if cost:  # other robots estimate it from the last renewal
            return cost < part.cost + 10.0 * (LATE_S - (context.tick - part.renewed) / self._rate)
        is_far = not execution.trip.is_there and execution.trip.remaining > NEAR_S * self._bidder.speed
        return part.is_loaded or is_far

    def _lost_drone(self, context: TickContext) -> tuple[str, ...]:
        """Return a drone that has fallen silent in the air during a survey, unless the log knows that."""
        known, config = context.neighbours, self._robot.config
        for robot in known.lost if self._board.surveys and known.liveness.has_quorum else ():
            peer = config.roster[robot]
            is_in_the_air = peer.flies and known.newest(robot) >= 0 and not known.is_grounded(robot)
            is_gone = is_in_the_air or (peer.flies and robot in self._robot.planner.excursion.abandoned)
            is_gone = is_gone and known.is_stationary(robot) and robot not in known.silent.departed
            if is_gone and any(peer.name not in entry.lost for entry in self._board.surveys.values()):
                return (peer.name,)
        return ()

    def _bids(self, context: TickContext) -> tuple[Bid, ...]:
        charging, charge = self.charging, 1.0 if context.charge is None else context.charge
        if charging is not None and charging.is_docking and charge < TOPPED_UP:
            bids: tuple[Bid, ...] | None = ()
        else:
            spare = math.inf if charging is None or charge >= FULL else charging.spare
            bids = self._bidder.bids(context, spare, bool(self._deck.state.load))
        self._next_bid = context.tick + (round(BID_S * self._rate) if bids == () else 0)
        return bids or ()

    def _rest(self, context: TickContext) -> None:
        """Let an idle robot clear the way and charge, and end a drone's flight once no work is left for it."""
        orders, config = self._robot.active_orders, self._robot.config
        is_idle = self._idle > IDLE_S * self._rate
        if self.charging is not None:
            self.charging.is_idle = is_idle
        is_trying = self.activity == "idle"
        self.parking.update(context, is_idle and orders.task.behaviour == BEHAVIOUR, is_trying, self._board.held)
        if orders.motors == "disarmed" or orders.task.behaviour != BEHAVIOUR:
            orders.is_finished = self._has_seen_work = False
        elif config.vehicle.dims == 3 and context.tick % self._rate == 0 and self._client.is_current:
            has_work = self._client.expects_tasks or self._bidder.has_work()
            has_work = self.execution is not None or (has_work and self._deck.state.withdrawn != NO_PICTURES)
            has_work = has_work or self._would_block_a_stop(context.neighbours.widest)
            self._has_seen_work = self._has_seen_work or has_work
            has_waited = self._idle > (IDLE_S if self._has_seen_work else FIRST_TASK_S) * self._rate
            orders.is_finished = not has_work and (has_waited or orders.is_finished)

    def _would_block_a_stop(self, apart: float) -> bool:
        """Return whether a robot is under way to a stop within `apart` of this drone's home, m."""
        home = self.parking.home
        return home is not None and any(
            math.dist(self._bidder.validator.moved(stop).place()[:2], home[:2]) < apart
            for entry in self._board.open.values()
            if (part := entry.parts[0]).robot and not part.stranded
            for stop in entry.task.stops[part.start :]
        )
