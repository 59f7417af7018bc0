"""Lets an external controller carry out the motion that the winning intent and the rules of traffic have chosen.

The controller follows paths, docks and undocks. The robot's own tracking does what has no path of some length: waiting,
coming to rest at a pose, a step aside, and getting clear of what the shield has stopped the controller for. See
docs/specification/nav2.md.
"""

from __future__ import annotations

import math
from typing import Final

import numpy as np
from msgspec.structs import replace

from swarm_consensus.motion.behaviour import PreferredVelocity
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.controller import ControllerAction, ControllerGoal
from swarm_consensus.robot.destination import Destination
from swarm_consensus.robot.guidance.mission import MissionSource
from swarm_consensus.robot.intents import Intents
from swarm_consensus.robot.messages import STOP, ControllerReport, ControllerResult, VelocityCommand
from swarm_consensus.robot.override import Override
from swarm_consensus.robot.planning.behaviour_target import behaviour_target
from swarm_consensus.robot.planning.navigation import PathPlanner
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.robot.tracking.following import VehiclePose
from swarm_consensus.rovers.controller_path import ControllerPath, way_to
from swarm_consensus.rovers.docking import docked_within
from swarm_consensus.rovers.positioning import commanded
from swarm_consensus.safety.reasons import Hold, Reason
from swarm_consensus.safety.rules.rovers.corridor import SPEED
from swarm_consensus.safety.rules.rovers.rule import RoverRule
from swarm_consensus.safety.rules.rovers.speed_limits import CRUISE
from swarm_consensus.safety.rules.rovers.zone_rule import ZoneRule
from swarm_consensus.safety.settings.corridor import MOUTH
from swarm_consensus.safety.shield import Shield
from swarm_consensus.utilities.arrays import Array, spatial

HANDOVER: Final = 0.5  # m before the end of a path, from which the robot's own tracking drives
COMMAND_S: Final = 0.5  # for which a command is valid
STATION_RETRY_S: Final = 30.0  # after a fault of the station or of the robot, as for an executor's
_RETRY_S: Final = 1.0  # after any other failure
_FORGOTTEN_S: Final = 20.0  # after which a failure ends if the robot has had no occasion to try again
_SILENCE_S: Final = {ControllerAction.FOLLOW: 2.0, ControllerAction.DOCK: 15.0, ControllerAction.UNDOCK: 15.0}
_SHORTEST: Final = 1.0  # m, of a path that the controller is asked to begin
_PLAN_S: Final = 0.25  # between two searches for the path
_SLOW: Final = 0.1  # m/s, below which the robot waits, or is held
_HELD_S: Final = 0.5  # for which the shield may hold the controller, and for which the robot must be free afterwards
_CLEAR: Final = 0.75  # m that the robot drives by itself to get clear, at most
_ALIGNED: Final = 0.7  # cosine of the angle within which a behaviour's velocity leads to a target


class Delegation:
    """In each tick, call `observe`, and then `steer` unless the robot stops."""

    def __init__(
        self, config: AgentConfig, shield: Shield, intents: Intents, planner: PathPlanner, mission: MissionSource
    ) -> None:
        self._config = config
        self._shield = shield
        self._intents = intents
        self._planner = planner
        self._mission = mission
        self._state = intents.controller
        self._state.is_used = True
        self._attempt: _Attempt | None = None  # None while the controller stands by
        self._failure: _Failure | None = None  # until the controller drives again
        self._goals = 0  # so far
        self._path: ControllerPath | None = None  # the latest
        self._planned = -math.inf  # s, when that was searched
        self._top_speed = 0.0  # m/s, of the controller's commands so far
        self._manual_until = -math.inf  # s, for which a user's own command is valid
        self._clearing: _Clearing | None = None
        self._time = 0.0  # s

    def observe(self, context: TickContext) -> None:
        """Take the controller's report. The goal is withdrawn unless `steer` states it again."""
        state = self._state
        given = context.external
        self._time = context.tick * self._config.period
        if state.goal is None:
            self._attempt = None
        self._intents.detour = None
        state.goal = None
        if self._failure is not None and self._time > self._failure.retry_at + _FORGOTTEN_S:
            self._forget_failure()
        if state.docked is not None and context.corridor != state.docked.corridor:
            state.docked = None
        if given is not None and given.command is not None and self._config.takeover:
            self._manual_until = self._time + self._config.takeover * self._config.period
        if given is not None and given.controller is not None:
            self._take(given.controller, context)
        zones = self._shield.filter.find(ZoneRule)
        limit = math.inf if zones is None else round(zones.reported_speed() / CRUISE, 2)
        state.speed_limit = limit if limit < self._top_speed else 0.0  # Nav2 would speed up to a higher one

    def _take(self, report: ControllerReport, context: TickContext) -> None:
        state = self._state
        attempt = self._attempt
        why = report.unavailable
        stops = bool(why) and self._time >= self._manual_until  # a person may still drive the robot away
        state.unavailable = Hold(Reason.NO_CONTROLLER, f"stopped: {why}") if stops else None
        if attempt is None:
            return
        attempt.was_crowded = attempt.was_crowded or any(limit.robot is not None for limit in context.active)
        if report.command is not None:
            self._take_command(attempt, report.command)
        if report.result is not None and report.result.goal >= attempt.first:
            self._end(attempt, report.result, context)
        elif self._time - attempt.heard > _SILENCE_S[attempt.goal.action]:
            self._end(attempt, ControllerResult(attempt.first, "the controller, which sends no commands"), context)

    def _take_command(self, attempt: _Attempt, command: VelocityCommand) -> None:
        forward = float(command.linear[0])
        turn = command.yaw_rate
        moves = 0.0 < abs(forward) + abs(turn) < math.inf
        attempt.command = VelocityCommand(np.array((forward, 0.0, 0.0)), turn) if moves else STOP
        attempt.heard = self._time
        if moves:
            self._forget_failure()
        if moves and attempt.goal.action is ControllerAction.FOLLOW:
            self._top_speed = max(self._top_speed, abs(forward))
            self._mission.top_speed = max(self._top_speed, SPEED)  # right of way plans with it

    def _forget_failure(self) -> None:
        self._failure = None
        self._state.error = ""
        self._state.docking_error = None

    def _end(self, attempt: _Attempt, result: ControllerResult, context: TickContext) -> None:
        goal = attempt.goal
        state = self._state
        self._attempt = None
        if goal.action is ControllerAction.DOCK and not result.error:
            result = self._checked_docking(goal, result, context)
        if not result.error:
            self._forget_failure()
            state.docked = goal.place if goal.action is ControllerAction.DOCK else None
            is_short = goal.action is ControllerAction.FOLLOW or (state.docked is None and context.corridor is not None)
            self._clearing = _Clearing(context, _RETRY_S) if is_short else None  # it has ended before the robot would
            return
        # a controller that another robot has kept from the pose is not at fault
        is_fault = bool(result.fault) and not (result.fault == "robot" and attempt.was_crowded)
        self._failure = _Failure(goal, self._time + (STATION_RETRY_S if is_fault else _RETRY_S), is_fault)
        state.error = result.error
        state.docking_error = result if is_fault else None

    def _checked_docking(
        self, goal: ControllerGoal, result: ControllerResult, context: TickContext
    ) -> ControllerResult:
        """Turn a success into an error if the robot is not at the pose."""
        assert goal.place is not None
        gap = _distance(goal.place, context)
        if gap <= docked_within(self._config, goal.place):
            return result
        return ControllerResult(result.goal, f"the controller, which has docked {gap:.2f} m from the pose", "station")

    def steer(
        self, context: TickContext, pose: VehiclePose, preferred: PreferredVelocity, own: Override | None, leaves: bool
    ) -> Override | None:
        """Return how the controller drives the robot; None if the robot drives by itself.

        `own` is the robot's override, or None if traffic has changed its velocity. It `leaves` an approach corridor.
        """
        self._state.awaits_retry = False
        if self._time < self._manual_until:
            return None
        if self._is_held(context):
            self._clearing = _Clearing(context, _HELD_S)
        if self._clearing is not None and self._clearing.is_over(context, self._config.period):
            self._clearing = None
        if (place := self._place_to_leave(context, leaves)) is not None:
            self._state.docked = None
            return self._drive_corridor(ControllerAction.UNDOCK, place, pose)
        place = self._intents.winner.awaits_controller  # as of the last tick
        if own is not None and own.corridor is not None and place is not None and place is not self._state.docked:
            return self._drive_corridor(ControllerAction.DOCK, place, pose)
        if own is not None and own.command is not None and not own.yields:
            return None
        return self._follow(context, pose, preferred, own)

    def _is_held(self, context: TickContext) -> bool:
        """Return whether the shield has lately refused the controller's commands. A docking controller times out."""
        attempt = self._attempt
        if attempt is None or attempt.goal.action is ControllerAction.DOCK:
            return False
        is_held = attempt.command is not STOP and _is_constrained(context) and math.hypot(*context.moves) < _SLOW
        attempt.held = attempt.held + self._config.period if is_held else 0.0
        return attempt.held > _HELD_S

    # Docking

    def _place_to_leave(self, context: TickContext, leaves: bool) -> Destination | None:
        """Return the place from which the controller is to undock. The robot does by itself what that leaves undone."""
        attempt = self._attempt
        failure = self._failure
        if self._clearing is not None:
            return None
        if attempt is not None and attempt.goal.action is ControllerAction.UNDOCK:
            place = attempt.goal.place
            assert place is not None and place.corridor is not None  # noqa: PT018
            is_out = _distance(place, context) > place.corridor.length + MOUTH
            return place if leaves or (context.corridor is None and not is_out) else None
        if not leaves:
            return None
        if failure is not None and failure.goal.action is ControllerAction.UNDOCK:
            return failure.goal.place
        for place in self._config.places.values():
            if place.is_controlled and place.corridor == context.corridor:
                return place if _distance(place, context) <= docked_within(self._config, place) else None
        return None

    def _drive_corridor(self, action: ControllerAction, place: Destination, pose: VehiclePose) -> Override:
        attempt = self._attempt
        if attempt is None or attempt.goal.action is not action or attempt.goal.place is not place:
            attempt = self._begin(action, place=place)
        override = commanded(self._command(attempt), pose.heading)
        corridor = place.corridor if action is ControllerAction.DOCK else None
        return replace(override, corridor=corridor, cause=self._cause)

    # Paths

    def _follow(
        self, context: TickContext, pose: VehiclePose, preferred: PreferredVelocity, own: Override | None
    ) -> Override | None:
        attempt = self._attempt
        speed = math.hypot(*preferred.velocity)
        rover = self._shield.filter.find(RoverRule)
        creeps = rover is not None and rover.body.creeps
        if attempt is not None and attempt.goal.action is not ControllerAction.FOLLOW:
            attempt = None
        # The controller may have stopped for an obstacle that only it can see, so the robot must not drive on alone.
        is_refused = self._failure is not None and self._failure.goal.action is ControllerAction.FOLLOW
        runs_in = own is not None and own.command is not None and not own.waits
        if (speed < _SLOW and not runs_in) or (not is_refused and (self._clearing or creeps)):
            return None
        if self._time - self._planned >= _PLAN_S:
            self._planned = self._time
            self._path = self._plan(context, pose, preferred, own)
        path = self._path
        if is_refused:
            shortest = _SLOW
        elif attempt is None or runs_in:
            shortest = _SHORTEST
        else:
            shortest = HANDOVER
        if path is None or path.length < shortest:
            return Override(preferred, command=STOP, cause=self._cause) if is_refused else None
        if attempt is None:
            attempt = self._begin(ControllerAction.FOLLOW, path)
        elif path is not attempt.path and attempt.path is not None and path.differs(attempt.path):
            attempt.replace_path(self._next_number(), path)
        command = self._command(attempt)
        share = 1.0 if runs_in else speed / max(abs(float(command.linear[0])), speed)  # traffic may slow the robot
        if share != 1.0:
            command = VelocityCommand(share * command.linear, share * command.yaw_rate)
        return Override(preferred, command=command, cause=self._cause or (None if own is None else own.cause))

    def _plan(
        self, context: TickContext, pose: VehiclePose, preferred: PreferredVelocity, own: Override | None
    ) -> ControllerPath | None:
        """Return the path along which the preferred velocity leads; None if it leads to no known place."""
        intents = self._intents
        route: Array | None = None if intents.detour is None else intents.detour()
        if own is not None and (route := intents.path()) is None:
            situation = self._mission.situation(context)
            is_trip = intents.winner.goal is not None
            target = situation.goal if is_trip else behaviour_target(self._planner, situation, preferred, _ALIGNED)
            route = None if target is None else target[None]
        if route is None:
            return None
        if len(route) == 1:
            route = way_to(self._planner, context.reference[:2], route[0, :2])
        path = ControllerPath(np.vstack((pose.position[:2], route[1:, :2])), self._planner.guidance)
        return path if len(path.points) > 1 else None

    # Goals

    def _begin(
        self, action: ControllerAction, path: ControllerPath | None = None, place: Destination | None = None
    ) -> _Attempt | None:
        """Begin an attempt, unless the same has just failed."""
        failure = self._failure
        if failure is not None and (failure.goal.action, failure.goal.place) != (action, place):
            self._forget_failure()
        elif failure is not None and self._time < failure.retry_at:
            self._state.awaits_retry = failure.is_fault
            return None
        goal = ControllerGoal(self._next_number(), action, None if path is None else path.points, place)
        self._attempt = _Attempt(goal, path, self._time)
        return self._attempt

    def _next_number(self) -> int:
        self._goals += 1
        return self._goals

    def _command(self, attempt: _Attempt | None) -> VelocityCommand:
        """State the goal of an attempt for this tick, and return the controller's command."""
        if attempt is None:
            return STOP
        self._state.goal = attempt.goal
        return attempt.command if self._time - attempt.heard < COMMAND_S else STOP

    @property
    def _cause(self) -> Hold | None:
        error = self._state.error
        return Hold(Reason.BLOCKED, f"blocked by {error}", error) if error else None


class _Attempt:
    """Consecutive goals with one action, which the controller carries out without a stop."""

    def __init__(self, goal: ControllerGoal, path: ControllerPath | None, time: float) -> None:
        self.goal = goal
        self.path = path  # of that goal
        self.first = goal.number
        self.command = STOP
        self.heard = time  # s, of the last command
        self.held = 0.0  # s for which the shield has refused the commands
        self.was_crowded = False  # another robot has constrained this one

    def replace_path(self, number: int, path: ControllerPath) -> None:
        self.goal = ControllerGoal(number, self.goal.action, path.points)
        self.path = path


class _Failure:
    def __init__(self, goal: ControllerGoal, retry_at: float, is_fault: bool) -> None:
        self.goal = goal
        self.retry_at = retry_at  # s
        self.is_fault = is_fault  # of the station or of the robot


class _Clearing:
    """A short way that the robot drives by itself. It also ends once nothing has constrained it for `patience`, s."""

    def __init__(self, context: TickContext, patience: float) -> None:
        self._start = context.here.numbers
        self._patience = patience
        self._free = 0.0  # s

    def is_over(self, context: TickContext, period: float) -> bool:
        self._free = 0.0 if _is_constrained(context) else self._free + period
        return self._free > self._patience or math.dist(self._start, context.here.numbers) > _CLEAR


def _is_constrained(context: TickContext) -> bool:
    return any(limit.kind not in ("speed", "tracking") for limit in context.active)


def _distance(place: Destination, context: TickContext) -> float:
    """Return the distance from the vehicle to a place, m."""
    position = context.here.numbers if context.odometry is None else spatial(context.odometry.position)
    return math.dist(position[:2], place.position[:2])
