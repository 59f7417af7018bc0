"""Serves the stops of a task: the trip to each, the stay, the action, and what follows if that fails."""

from __future__ import annotations

import math
from itertools import islice

from swarm_consensus.robot.destination import Destination
from swarm_consensus.robot.intents import Intent, Source
from swarm_consensus.robot.messages import ControllerResult
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.rovers.site.places import SLACK
from swarm_consensus.rovers.trip import ARRIVAL_RADIUS, Trip, TripOutcome
from swarm_consensus.systems.tasks.deliveries.checks import DeliveryChecks
from swarm_consensus.systems.tasks.deliveries.pricing import is_shut_out
from swarm_consensus.systems.tasks.interface.context import WorkerContext
from swarm_consensus.systems.tasks.interface.execution import NEAR_S, Execution
from swarm_consensus.systems.tasks.model.actions import ActionResult, TaskAction
from swarm_consensus.systems.tasks.model.commands import Fail, shortened
from swarm_consensus.systems.tasks.model.parts import OpenTask, Part
from swarm_consensus.systems.tasks.model.task import LOAD, TaskStop, handling_of
from swarm_consensus.utilities.arrays import Array, Vector

ACTION_S = 300.0  # without a result, after which an action counts as blocked
RETRY_S = 30.0  # after an error of the station
TRIES = 3  # robots that try an action, and attempts of an empty robot at a faulty station
_GUESSED = 3  # free tasks, of which another robot is expected to take one next
_STANDS = 0.05  # m/s


class DeliveryExecution(Execution):
    def __init__(self, entry: OpenTask, part: Part, worker: WorkerContext, checks: DeliveryChecks) -> None:
        super().__init__(entry, part)
        self._robot = worker.robot
        self._board = worker.board
        self._deck = worker.deck
        self._near = NEAR_S * worker.speed  # m
        self._checks = checks
        self._first = part.start
        self._logged = entry.task
        self.task = checks.site.located(entry.task)
        self._begin_leg()

    def _begin_leg(self) -> None:
        stop = self._stop = self.task.stops[self.progress]
        config = self._robot.config
        unnamed = Destination(stop.place(config.task.altitude), slack=SLACK + 0.05)
        destination = config.places.get(stop.name, unnamed)
        self._trip = Trip(self._robot, Source.TASK, destination, 0.0, rivals=self._rivals, onward=self._onward)
        self._trip.must_stand = bool(stop.action)
        self._stayed = 0  # ticks
        self._acted = 0  # ticks
        self._pause = 0  # ticks
        self._station_error = ""

    def follow_site(self, checks: DeliveryChecks) -> None:
        """Follow moved places. A running action ends where it has begun. A place that is gone fails the task."""
        self._checks = checks
        self.task = checks.site.located(self._logged)
        if self.is_done:
            return
        places, rest = self._robot.config.places, self.task.stops[self.progress :]
        is_acting = self._deck.state.action is not None
        gone = next((stop.name for stop in rest[is_acting:] if stop.name and stop.name not in places), "")
        if gone:
            self._fail(f"an update of the site has removed its place {gone!r}")
        elif not is_acting and places.get(self._stop.name, self._trip.destination) is not self._trip.destination:
            self._begin_leg()

    def follow(self, entry: OpenTask, part: Part, tick: int) -> None:
        """Take over a redirection, the result of an action, and an operator's word that the deck is empty."""
        super().follow(entry, part, tick)
        deck = self._deck
        if entry.task is not self._logged:
            self._logged = entry.task
            self.task = self._checks.site.located(entry.task)
            if not self.is_done and self.task.stops[self.progress] != self._stop:
                deck.abort()
                self._begin_leg()
        number, token, served = deck.state.served
        while (number, token) == (self.number, self.token) and self.progress < served:
            self.milestones.note("action_ended", self.progress, self._stop.action)
            self._advance()
        if deck.failure is not None:
            (action, result) = deck.failure
            deck.failure = None
            if (action.number, action.token, action.stop) == (self.number, self.token, self.progress):
                self._take_error(part, action, result)
        if not self.is_done and self.task.carries(self.progress) and not deck.state.load:
            self._fail(f"its load is no longer on {part.robot}")

    def recover(self, part: Part, here: Vector) -> None:
        """Begin with a blank disk. A robot that is at its stop, m, may have moved the load without reporting it."""
        is_there = math.dist(here[:2], self._stop.place()[:2]) < ARRIVAL_RADIUS + SLACK
        if part.is_loaded and is_there and handling_of(self._stop.action):
            self._deck.inquire(self._action(part))

    def _take_error(self, part: Part, action: TaskAction, result: ActionResult) -> None:
        """Try again, leave the task to another robot, or fail it."""
        deck, why = self._deck, f"{action.action!r} has failed on {action.robot}: {result.error}"
        self.milestones.note("action_ended", self.progress, f"{action.action}: {result.error}")
        self.retries = action.attempt + 1
        self._acted = 0
        self.is_loaded = self.task.carries(self.progress)
        is_unchanged = self.is_loaded == self._has_load
        if result.fault == "robot":
            deck.withdraw(why)
        elif not (result.fault or action.abort or part.failed_on):
            deck.strike(why)
        if is_unchanged and action.abort and not result.fault:
            return
        if is_unchanged and result.fault == "station" and self._may_retry:
            self._pause = round(RETRY_S * self._robot.config.rate)
            self._station_error = why
            return
        # Nothing is known of other actions, so only the executor can tell that another robot may repeat one.
        may_repeat = result.fault == "robot" or (not result.fault and handling_of(action.action) == LOAD)
        self._give_up(part, why, may_repeat and is_unchanged)

    def _take_docking_error(self, part: Part, result: ControllerResult) -> None:
        """Treat a fault of the station or of the robot like an executor's. The trip itself tries again."""
        why = f"docking at {self._stop.name} has failed on {part.robot}: {result.error}"
        self._trip.docking_error = None
        self.retries += 1
        if result.fault == "robot":
            self._deck.withdraw(why)
        if result.fault == "station" and self._may_retry:
            self._station_error = why
        else:
            self._give_up(part, why, result.fault == "robot")

    @property
    def _may_retry(self) -> bool:
        """Whether the robot tries again at a faulty station."""
        return self.is_loaded or self.retries < TRIES

    def _give_up(self, part: Part, why: str, may_repeat: bool) -> None:
        """Leave the task to another robot if one `may_repeat` the stop, or else fail it."""
        tried = {*part.failed_on, part.robot}
        may_pass = may_repeat and not self.is_loaded and len(tried) < TRIES
        self.has_failed = may_pass and self._checks.has_other_worker(self.task, tried)
        if not self.has_failed:
            self._fail(why)

    @property
    def _has_load(self) -> bool:
        return self._deck.state.load == self.task.name

    def _fail(self, why: str) -> None:
        self.failure = self.failure or Fail(self.number, shortened(why), self.token, not self._has_load)

    def update(self, context: TickContext, part: Part, has_lease: bool, is_trying: bool) -> None:
        if self.is_done or self.failure is not None or self.has_failed:
            self.activity = "waiting"
            return
        if self._deck.state.action is not None:
            self._await_result(part, has_lease)
            return
        trip, stop = self._trip, self._stop
        trip.update(context, is_trying)
        if trip.docking_error is not None:
            self._take_docking_error(part, trip.docking_error)
        self.milestones.watch(trip, self.progress)
        self.remaining = trip.remaining if self.progress == self._first and not (trip.is_there or self._stayed) else 0.0
        self.activity = "travelling"
        self.blocked = trip.obstacle or self._station_error * self.is_loaded
        if not self._is_at_stop(context):
            return
        if not self._stayed:
            self.milestones.note("arrived", self.progress, stop.name)
        self._stayed = self._stayed + 1
        self._pause = max(self._pause - 1, 0)
        if self._pause or self._stayed * 1000 <= stop.stay_ms * self._robot.config.rate:
            self.activity = "staying"
            return
        # The log must know of a load before it is taken, or a failure just after that would send another robot for it.
        self.is_loaded = self.is_loaded or handling_of(stop.action) == LOAD
        self.activity = "waiting"
        self._station_error = ""
        if not self._may_serve(part, has_lease):
            return
        if not stop.action:
            self._advance()
        elif trip.outcome is TripOutcome.ARRIVED:
            self._start_action(part)
        else:
            self.activity = "travelling"  # it comes to rest

    def _is_at_stop(self, context: TickContext) -> bool:
        """A stay begins once the robot stands. It goes on while the robot is there, as when wind moves a drone."""
        trip = self._trip
        if trip.outcome is TripOutcome.ARRIVED or trip.destination.has_pose:
            return trip.outcome is TripOutcome.ARRIVED
        speed = math.inf if context.odometry is None else math.hypot(*context.odometry.velocity.tolist())
        stands = max(speed, math.hypot(*context.moves)) < _STANDS
        return trip.is_there and (stands or self._stayed > 0 or not self._stop.stay_ms)

    def _start_action(self, part: Part) -> None:
        stop, load = self._stop, self._deck.state.load
        if handling_of(stop.action) == LOAD and load and not self.task.carries(self.progress):
            self.is_loaded = False
            self.blocked = f"it still has the load of {load}"
            return
        self._deck.start(self._action(part))
        self.milestones.note("action_begun", self.progress, stop.action)
        self.activity = "acting"
        self.wants_action = True

    def _action(self, part: Part) -> TaskAction:
        stop = self._stop
        names = self.task.name, self.number, self.progress, stop.action, part.robot
        return TaskAction(*names, self.token, (stop.x, stop.y), stop.name, self.task.data, self.retries)

    def _await_result(self, part: Part, has_lease: bool) -> None:
        self.activity = "acting"
        self.wants_action = self._may_serve(part, has_lease)
        self.remaining = 0.0
        self._acted += 1
        if self._acted > ACTION_S * self._robot.config.rate:
            self.blocked = f"the executor has not answered {self._stop.action!r} for {ACTION_S:g} s"

    def _may_serve(self, part: Part, has_lease: bool) -> bool:
        """Return whether no other robot can hold the task now."""
        if self.is_loaded:
            # A report on its way to the log may say that the last load is gone, so a further one waits for that.
            is_logged = (part.start, part.retries) == (self.progress, self.retries)
            is_known = is_logged or handling_of(self._stop.action) != LOAD
            return part.is_loaded and (is_known or self.is_reserved)
        return has_lease and not part.cost

    def is_shut_out(self, here: Array) -> bool:
        return is_shut_out(self._robot, self.task.stops[self.progress :], here)

    def needs_lease_soon(self, part: Part) -> bool:
        is_far = not self._trip.is_there and self._trip.remaining > self._near
        return not (part.is_loaded or is_far)

    @property
    def trip(self) -> Trip:
        return self._trip

    def ahead(self) -> list[tuple[Array, float]]:
        return [(stop.place(), stop.stay_ms / 1000.0) for stop in self.task.stops[self.progress :]]

    def _rivals(self) -> list[int]:
        """Return the other robots whose next stop is at the same place."""
        names, own = self._robot.config.names, self._robot.config.index
        held = [(entry.task.stops, part) for entry, part in self._board.held.values() if not part.stranded]
        bound = [part.robot for stops, part in held if stops and _is_same_place(stops[part.start], self._stop)]
        return [names.index(robot) for robot in bound if robot in names and robot != names[own]]

    def _onward(self, robot: int) -> list[Array]:
        """Return where a robot may go from this stop, m: to its next one, or else to where the oldest tasks begin."""
        held = self._board.held.get(self._robot.config.names[robot])
        own = () if held is None else held[0].task.stops[held[1].start :]
        free = (each.task.stops for each in self._board.open.values() if not each.parts[0].robot)
        stops = [stop for stop in own[:2] if not _is_same_place(stop, self._stop)][:1]
        stops = stops or [stop for each in islice(free, _GUESSED) for stop in each[:1]]
        return [stop.place() for stop in {(each.x, each.y): each for each in stops}.values()]

    def _advance(self) -> None:
        """Count the present stop as served."""
        self.progress = self.progress + 1
        self.retries = 0
        self.blocked = ""
        self.is_loaded = self.task.carries(self.progress)
        if not self.is_done:
            self._begin_leg()
            return
        if not self.is_loaded:
            self._deck.drop_assumed_load(self.task.name)
        if any(stop.action for stop in self.task.stops):
            self._deck.acquit()

    def intent(self) -> Intent:
        """At a stop the robot yields to nobody, not even to its own trip to a dock."""
        return self._trip.intent(takes_pose=not self.is_done)


def _is_same_place(stop: TaskStop, other: TaskStop) -> bool:
    """A named place may have moved since the log got its coordinates."""
    within = 100.0 * (ARRIVAL_RADIUS + SLACK)  # cm
    has_same_name = bool(stop.name) and stop.name == other.name
    return has_same_name or math.hypot(stop.x - other.x, stop.y - other.y) < within
