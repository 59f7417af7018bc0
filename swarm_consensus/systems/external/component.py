"""The user's inputs on one robot. In order of precedence: a command, a required visit to a dock, a goal, the mission.

Operators' orders take precedence over all inputs, and the safety filter runs afterwards.
"""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

import msgspec
import numpy as np
from msgspec.structs import replace

from swarm_consensus.motion.behaviour import PreferredVelocity, Situation
from swarm_consensus.motion.potential import saturate
from swarm_consensus.robot.intents import Intent, Source
from swarm_consensus.robot.messages import STOP, ExternalInput, Goal, VelocityCommand
from swarm_consensus.robot.planning.lazy_situation import context_of
from swarm_consensus.robot.plugins.component import Override, SystemComponent
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.rovers.trip import Trip, TripOutcome
from swarm_consensus.safety.per_site import PerSite
from swarm_consensus.safety.reasons import Hold, Reason
from swarm_consensus.scenario.basics import LARGEST
from swarm_consensus.systems.external.goals import REPLACED, GoalProgress, GoalState, trip_to, unreachable
from swarm_consensus.systems.external.status import ExternalStatus
from swarm_consensus.utilities.arrays import Array

DOCKING = "docking"  # topic
_NO_INPUT = Hold(Reason.NO_INPUT, "waiting for input")
_STEP = 0.05  # m; poses that are closer together are dropped
_POSES = 2000  # that `rest` returns, about 100 m or more
_AHEAD = _STEP * np.arange(61)  # m, the places beyond the present one to which one update can advance
_ALIKE = 0.3  # m; of two parts of a new plan that are this equally near, the robot is on the earlier
_BIAS = 0.05  # m of distance per metre of plan, so that the earlier part wins where a plan doubles back
_END = 0.3  # m, from the end, at which a plan is finished


class UserPlan:
    """A path, (k, 2) m, with finite numbers and k > 0. The robot's place on it only advances, as in Nav2.

    An unfinished plan that is sent again keeps its place from the `previous` one.
    """

    def __init__(self, path: Array, previous: UserPlan | None = None) -> None:
        along = np.concatenate(([0.0], np.linalg.norm(np.diff(path, axis=0), axis=1).cumsum()))
        kept = np.diff(np.round(along / _STEP), prepend=-1.0) > 0.0
        kept[-1] = True
        self._axes: Array = path[kept].T.copy()  # (2, k) m
        self._along: Array = along[kept]  # m from the start
        self._place: float | None = None  # m from the start
        self._finished = False
        if previous is not None and not previous._finished and np.array_equal(previous._axes, self._axes):
            self._place = previous._place

    def rest(self, position: Array) -> Array:
        """Advance to the robot's `position`, (d,) m, and return the rest of the path, (k, 2) m.

        Its rows are the position, the place on the plan, at most `_POSES` further poses, and the end of the plan. The
        rest of a finished plan has no length.
        """
        here, end, length = position[:2], self._axes[:, -1], float(self._along[-1])
        places = np.minimum((self._first_place(here) if self._place is None else self._place) + _AHEAD, length)
        points = np.column_stack([np.interp(places, self._along, axis) for axis in self._axes])
        nearest = int(np.argmin(np.linalg.norm(points - here, axis=1) + _BIAS * _AHEAD))
        place = self._place = float(places[nearest])
        self._finished = self._finished or max(length - place, math.dist(here, end)) < _END
        if self._finished:
            return np.array((here, here))
        first = int(np.searchsorted(self._along, place, side="right"))
        return np.vstack((here, points[nearest], self._axes[:, first:-1][:, :_POSES].T, end))

    def _first_place(self, here: Array) -> float:
        """Return where a new plan passes the robot, m from its start."""
        if len(self._along) == 1:
            return 0.0
        steps, offsets = np.diff(self._axes), here[:, None] - self._axes[:, :-1]
        shares = np.clip((offsets * steps).sum(axis=0) / np.maximum((steps * steps).sum(axis=0), 1e-12), 0.0, 1.0)
        away = np.linalg.norm(offsets - shares * steps, axis=0)
        first = int(np.argmax(away <= away.min() + _ALIKE))
        return float(self._along[first] + shares[first] * (self._along[first + 1] - self._along[first]))


@dataclass(frozen=True, slots=True)
class ExternalConfig:
    timeout: int  # ticks for which a command is valid
    release: int  # ticks without input after which a robot returns to its mission
    patience: int  # ticks without progress after which a goal is aborted
    takes_goals: bool


class ExternalControl(SystemComponent):
    takes_commands = True
    source = Source.EXTERNAL

    def __init__(self, settings: ExternalConfig, robot: RobotContext) -> None:
        self._settings = settings
        self._robot = robot
        self._context: TickContext | None = None
        self._command: VelocityCommand | None = None  # None: stale
        self._commanded = -math.inf  # tick of the last command
        self._used = -math.inf  # last tick at which a command or a goal was in force
        config = robot.config
        self._has_controller = PerSite(config, lambda: any(each.is_controlled for each in config.places.values()))
        self._plan: UserPlan | None = None
        self._trip: Trip | None = None
        self._arrived = False  # at its last goal
        self.progress: GoalProgress | None = None  # towards the last goal

    def refusal(self, goal: Goal) -> str:
        """Return why the robot would reject a goal now; '' if it would accept it."""
        context = self._context
        if not self._settings.takes_goals:
            return "this world has operators: send a signed order (swarm command goto), or set external.unsigned_goals"
        if order := self._order():
            return order
        if context is None or context.odometry is None:
            return "the robot has no position, or has not passed its start check"
        return unreachable(goal, context.reference, self._robot)

    def _order(self) -> str:
        """Describe the order that overrules the inputs; '' if there is none."""
        orders = self._robot.active_orders
        if orders.is_directed and orders.task.behaviour != "external":
            return "an operator's order is in force; the order 'behaviour external' ends it"
        return "" if orders.stop is None else f"the robot takes no input in this state: {orders.stop.text}"

    def observe(self, context: TickContext) -> None:
        self._context = context
        if context.external is not None:
            self._take(context.external, context)
        if context.tick - self._commanded >= self._settings.timeout:
            self._command = None
        if order := self._order():
            self._command = None
            self._used = -math.inf
            self._end_trip(GoalState.ABORTED, order)
        if self._command is not None or self._trip is not None:
            self._used = context.tick
        if self._trip is not None and self._command is None and self._robot.energy.must_charge:
            self._trip.restart()

    def _take(self, received: ExternalInput, context: TickContext) -> None:
        if received.path is not None:
            path = np.asarray(received.path, dtype=float)
            is_valid = path.shape[1:] == (2,) and len(path) > 0 and np.abs(path).max() <= LARGEST
            self._plan = UserPlan(path, self._plan) if is_valid else None
        if received.cancel:
            self._end_trip(GoalState.CANCELED)
        if received.goal is not None:
            self._end_trip(GoalState.ABORTED, REPLACED)
            self.progress = GoalProgress(received.goal)
            self._arrived = False
            if reason := self.refusal(received.goal):
                self.progress.state = GoalState.ABORTED
                self.progress.reason = reason
            else:
                patience = self._settings.patience * self._robot.config.period
                self._trip = trip_to(received.goal, context.reference, self._robot, patience)
        if received.command is not None:
            self._command = _usable(received.command)
            self._commanded = context.tick
            self._arrived = self._arrived and self._command is STOP

    def _end_trip(self, state: GoalState, reason: str = "") -> None:
        if self._trip is not None and self.progress is not None:
            self.progress.state = state
            self.progress.reason = reason
        self._trip = None

    def intent(self) -> Intent | None:
        context, settings, robot = self._context, self._settings, self._robot
        if context is None or context.odometry is None:
            return None
        has_mission = robot.active_orders.task.behaviour != "external"
        if self._command is not None:
            return Intent(steer=self._follow, path=self._rest_of_plan)
        if robot.energy.must_charge:
            if context.tick - self._commanded >= settings.timeout + settings.release:
                return None
        elif self._trip is not None:
            return replace(self._trip.intent(), goal=None, steer=self._travel, path=self._end_of_trip)
        has_other_work = has_mission or robot.intents.of(Source.CHARGING) is not None
        is_released = has_other_work and context.tick - self._used >= settings.release
        return None if is_released else Intent(steer=self._stand)

    def _follow(self, situation: Situation) -> Override:
        command, context = self._command, context_of(situation)
        assert command is not None
        assert context.odometry is not None
        (forward, left, up), heading = command.linear.tolist(), heading_of(context.odometry.orientation)
        dims, cosine, sine = len(situation.position), math.cos(heading), math.sin(heading)
        left = left if dims == 3 else 0.0
        velocity = np.array((cosine * forward - sine * left, sine * forward + cosine * left, up)[:dims])
        preferred = PreferredVelocity(saturate(velocity, situation.speed), arrived=False, keeps_course=True)
        return Override(preferred, command=command, yields=self._follows_plan)

    @property
    def _follows_plan(self) -> bool:
        return self._plan is not None and self._command is not None and self._command is not STOP

    def _rest_of_plan(self) -> Array | None:
        if self._plan is None or self._context is None or not self._follows_plan:
            return None
        return self._plan.rest(self._context.reference)

    def _travel(self, situation: Situation) -> Override:
        """Advance the trip to the goal, whose patience therefore runs only while it drives."""
        trip = self._trip
        assert trip is not None
        assert self.progress is not None
        trip.update(context_of(situation))
        self.progress.remaining = trip.remaining
        if trip.outcome is TripOutcome.UNDER_WAY:
            return trip.steer(situation)
        self._arrived = trip.outcome is TripOutcome.ARRIVED
        if self._arrived:
            self._end_trip(GoalState.SUCCEEDED)
        else:
            self._end_trip(GoalState.ABORTED, ": ".join(filter(None, ("no progress", trip.blocker))))
        return self._stand(situation)

    def _end_of_trip(self) -> Array | None:
        return None if self._trip is None or self._trip.is_there else self._trip.target[None, :2]

    def _stand(self, situation: Situation) -> Override:
        dims = len(situation.position)
        return Override(
            PreferredVelocity(np.zeros(dims), arrived=True, keeps_course=True),
            command=STOP if dims == 2 else None,  # a multirotor holds its position against the wind
            yields=False,
            cause=None if self._arrived else _NO_INPUT,
        )

    def publications(self) -> Mapping[str, Sequence[str]]:
        """Ask the user's docking controller to drive, about twice a second while the robot waits for that."""
        if not self._has_controller():
            return {}
        intents, context = self._robot.intents, self._context
        place = None if intents.driver is None else intents.winner.awaits_controller
        if place is None or context is None or context.tick % max(self._robot.config.rate // 2, 1):
            return {DOCKING: ()}
        request = {"place": place.name, "at_m": place.position[:2].tolist(), "heading_rad": place.heading}
        return {DOCKING: (msgspec.json.encode(request).decode(),)}

    def status(self) -> Mapping[str, Any]:
        source = "command" if self._command is not None else "goal" if self._trip is not None else "none"
        goal = () if self.progress is None else (self.progress.state.value, self.progress.reason)
        return {"reports": (ExternalStatus("overruled" if self._order() else source, *goal),)}


def _usable(command: VelocityCommand) -> VelocityCommand:
    """Return a command in plain floats; `STOP` itself if it is zero, or if it is not four numbers in range."""
    numbers = np.append(command.linear, command.yaw_rate).astype(float)
    is_valid = len(numbers) == 4 and 0.0 < np.abs(numbers).max() <= LARGEST
    return VelocityCommand(numbers[:3], float(numbers[3])) if is_valid else STOP
