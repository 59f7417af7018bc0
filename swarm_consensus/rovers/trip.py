"""A robot's trip to one destination: for a task, a route, an order, a goal of the user's program, or a dock.

A robot arrives in three steps. Its setpoint *passes* the destination, its body *is there*, and it has *arrived* once it
is at rest at the pose. A waypoint needs only the first or the second.

Until the robot is there, it travels to `Trip.goal` while no source steers. A source whose trip must not wait for that
calls `Trip.steer`. At a station with an approach corridor, the first two steps concern the entrance.
"""

from __future__ import annotations

import math
from enum import Enum
from typing import Final

import numpy as np
from msgspec.structs import replace

from swarm_consensus.motion.behaviour import PreferredVelocity, Situation, straight
from swarm_consensus.motion.behaviours.common.goal_seeking import go_to
from swarm_consensus.motion.planning.progress import ProgressWatch
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.destination import Destination
from swarm_consensus.robot.intents import Intent, Source, TripGoal
from swarm_consensus.robot.messages import ControllerResult, VelocityCommand
from swarm_consensus.robot.planning.lazy_situation import whole
from swarm_consensus.robot.planning.progress_monitor import blocker
from swarm_consensus.robot.plugins.component import Override
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.robot.tracking.following import VehiclePose
from swarm_consensus.rovers.destination_queue import DestinationQueue, Onward, Rivals
from swarm_consensus.rovers.docking import Docking
from swarm_consensus.rovers.positioning import Positioning, UnicycleSteering, commanded
from swarm_consensus.rovers.run_in import RANGE, run_in
from swarm_consensus.safety.limits import Limit
from swarm_consensus.utilities.arrays import Array, spatial

ARRIVAL_RADIUS: Final = 0.3  # m, within which a destination is reached
BLOCKED_S: Final = 30.0  # without progress, after which a trip is blocked
_SETTLES_S: Final = 3.0  # for which the setpoint must be there if the body cannot get as near, as in wind
_HELD_UP_S: Final = 1.0  # without progress, after which a robot looks whether it is another's turn
_RUNS_IN_S: Final = 2.5  # without progress, after which a rover leaves its arc; the path is measured once per second
_STEP: Final = 0.1  # m by which the remaining path must shrink to count as progress
_DETOUR: Final = 0.5  # m in any direction that count as progress, the first time; Nav2's default
_TURNING: Final = 0.2  # rad/s, beyond the noise of odometry
_FACING: Final = 0.15  # rad
_WAITING: Final = 0.25  # weight of the time for which a robot waits for right of way, unless it waits for a lost robot
_DIVERSIONS: Final = (Source.LAY_BY, Source.DEAD_SPOT)
_IN_COMPANY: Final = (Source.ORDER, Source.ROUTE)  # others may share these trips, so the behaviour finds the way


class TripOutcome(Enum):
    """The state of a trip. One that is blocked or unreachable goes on trying, and its client decides whether to end."""

    UNDER_WAY = "under way"
    ARRIVED = "arrived"
    BLOCKED = "blocked"
    UNREACHABLE = "unreachable"  # blocked, and the map has no path


def _is_stale(limit: Limit, context: TickContext, config: AgentConfig) -> bool:
    """Return whether a limit comes from a robot whose state is stale, so that its possible region grows."""
    oldest = context.tick - config.max_age
    return limit.kind == "near" and limit.robot is not None and context.neighbours.newest(limit.robot) < oldest


def _is_corrected(context: TickContext) -> bool:
    """Return whether tracking has replaced the last command, as after an outlier of the odometry."""
    return any(limit.kind == "tracking" for limit in context.active)


class Trip:
    """Call `update` in each tick, and state `intent`.

    Parameters
    ----------
    source
        The source of motion to which the trip belongs.
    stay
        For how long the robot keeps its right of way at the destination, s. None: it is no waypoint or stop.
    patience
        Time without progress after which the trip is blocked, s; by default `BLOCKED_S`. It does not run while the
        robot waits for its turn at the destination.
    rivals
        Returns the other robots that are known to have the same destination.
    onward
        Returns where such a robot may go afterwards, m.

    Attributes
    ----------
    target
        Where the robot can be, (3,) m.
    remaining
        The length of the path, m, as of the last second.
    blocker
        What has held the robot up since its last progress, as "blocked by rover_2"; '' if that is unknown.
    must_stand
        Set it if the robot counts as arrived only while this trip holds it still, as before an action.
    docking_error
        Why an external controller has failed to dock. The trip is blocked until its client takes this away.
    """

    def __init__(
        self,
        robot: RobotContext,
        source: Source,
        destination: Destination,
        stay: float | None = None,
        patience: float | None = None,
        rivals: Rivals = tuple,
        onward: Onward = lambda _: (),
    ) -> None:
        self._robot = robot
        self._source = source
        self._goes_alone = source not in _IN_COMPANY
        self._patience = patience or BLOCKED_S
        self.destination = destination
        position = destination.position
        corridor = destination.corridor
        if corridor is not None:
            position = np.array((*corridor.point(-corridor.length), position[2]))
        self._goal = TripGoal(spatial(position), None if stay is None else stay + _SETTLES_S)  # the body lags
        self._queue = DestinationQueue(robot, destination, stay or 0.0, rivals, onward)
        self.target = position
        self.watch = ProgressWatch(_STEP, _DETOUR)
        self.outcome = TripOutcome.UNDER_WAY
        self.passes = False
        self.is_there = False
        self.remaining = math.inf
        self.blocker = ""
        self.must_stand = False
        self.docking_error: ControllerResult | None = None
        self._is_closed = False  # the destination is in an area that will open again
        self._is_diverted = False  # one of `_DIVERSIONS` drove in the last tick
        self._passed = 0.0  # s for which the setpoint has been there
        self._positioning: Positioning | Docking | None = None
        self._context: TickContext | None = None

    @property
    def goal(self) -> TripGoal:
        """Where the robot heads for now."""
        place = self._queue.place
        return self._goal if place is None or self.is_there else TripGoal(spatial(place), 0.0)

    def intent(self, takes_pose: bool = True) -> Intent:
        """Travel to the goal. A trip that `takes_pose` then steers the robot to rest, in the row of its source.

        It does not take over a robot that passes by on its way into radio contact, which may have little time left.
        """
        positioning = self._positioning
        takes_pose = takes_pose and not self._is_diverted
        awaits_controller = isinstance(positioning, Docking) and positioning.awaits_controller
        travel = self._travel if self._goes_alone else None
        if self._is_shut:  # only the log can open it
            return Intent(goal=self.goal, travel=travel, awaits_log=True)
        steers = takes_pose and (self.is_there or self._runs_in or self._is_in_line)
        return Intent(
            goal=self.goal,
            travel=travel,
            steer=self.override if steers else None,
            queues_behind=None if self.is_there else self._queue.awaited,
            takes_turns=self.destination.corridor is not None and self._queue.place is None,
            has_queued=self._queue.has_queued,
            has_turn=self._queue.has_turn,
            awaits_controller=self.destination if awaits_controller else None,
        )

    def _travel(self, situation: Situation, goal: Array) -> PreferredVelocity:
        """Take the shortest path. On the way to a stop, ask linked robots to follow and idle ones to move aside."""
        preferred = go_to(situation, goal)
        if self.goal.stay is None:
            return replace(preferred, pushing=False)
        return replace(preferred, left=math.dist(situation.position.tolist(), goal.tolist()))

    @property
    def _is_shut(self) -> bool:
        """Whether the robot obeys two versions of the site, and one of them lacks the destination's corridor."""
        config = self._robot.config
        corridor = self.destination.corridor
        return bool(config.joint) and corridor is not None and corridor not in config.corridors

    @property
    def _is_in_line(self) -> bool:
        """Whether a differential drive is at its place in the queue of a station, and need not return into contact."""
        place = self._queue.place
        context = self._context
        if place is None or context is None or self.is_there or not self._robot.config.vehicle.on_axle:
            return False
        return not context.is_unheard and math.dist(context.here.numbers[:2], place[:2]) < ARRIVAL_RADIUS

    @property
    def _runs_in(self) -> bool:
        """Whether the robot is near a corridor that it may enter forwards, and has not begun to line up."""
        corridor = self.destination.corridor
        context = self._context
        if corridor is None or corridor.backwards or context is None or self._positioning is not None:
            return False
        is_free = self._queue.place is None and context.corridor is None and self.watch.idle < _RUNS_IN_S
        is_near = math.dist(context.here.numbers[:2], self._goal.position[:2]) < RANGE
        return is_free and is_near and self._robot.config.vehicle.on_axle

    @property
    def obstacle(self) -> str:
        """Why the trip is blocked or unreachable; '' if it is neither."""
        if self.docking_error is not None:
            return f"blocked by {self.docking_error.error}"
        if self.outcome is TripOutcome.UNREACHABLE:
            return ": ".join(filter(None, ("no path leads there", self.blocker)))
        if self.outcome is TripOutcome.BLOCKED:
            return self.blocker or "no progress"
        return ""

    @property
    def is_handed_over(self) -> bool:
        """Whether the user's program may be docking the robot with commands that overrule this trip."""
        takes_commands = self._robot.config.takeover > 0 and not self._robot.intents.controller.is_used
        is_docking = self.is_there and self.outcome is not TripOutcome.ARRIVED
        return takes_commands and self.destination.is_controlled and is_docking

    def restart(self) -> None:
        """Forget the progress so far, and the lack of it."""
        self.watch.restart()
        self.blocker = ""

    def update(self, context: TickContext, is_trying: bool = True) -> None:
        """Advance by one tick. Unless the robot `is_trying`, the tick does not count towards the patience."""
        if self._positioning is not None and self._may_have_moved(context):
            self._positioning = None
        if self._positioning is not None and self.outcome is not TripOutcome.ARRIVED and _is_corrected(context):
            self._positioning.note_correction()
        self._context = context
        self._is_diverted = self._robot.intents.driver in _DIVERSIONS
        if not self.is_there:
            self._queue.update(context, is_held_up=self.watch.idle > _HELD_UP_S)
            is_trying = is_trying and not self._queue.awaits_turn
        if math.isinf(self.remaining):
            self._robot.planner.pay_for_goal()
        if context.tick % self._robot.config.rate == 0 or math.isinf(self.remaining):
            self._plan(context)
        self._measure(context)
        positioning = self._positioning
        controller = self._robot.intents.controller
        if controller.docking_error is not None and isinstance(positioning, Docking):
            self.docking_error = controller.docking_error
            controller.docking_error = None
        is_settled = self.is_there and (positioning is None or positioning.is_done or controller.awaits_retry)
        if is_settled or self._robot.progress.awaited_zone:
            self.restart()
        elif is_trying and not self._is_closed:
            self._watch_progress(context, self.remaining if positioning is None else positioning.remaining)
        if positioning is not None and positioning.is_done:
            self.outcome = TripOutcome.ARRIVED
            self.docking_error = None
        elif self.watch.idle <= self._patience:
            self.outcome = TripOutcome.UNDER_WAY
        elif self.outcome is TripOutcome.UNDER_WAY:
            self.outcome = TripOutcome.BLOCKED if self._has_path(context) else TripOutcome.UNREACHABLE

    def _may_have_moved(self, context: TickContext) -> bool:
        """Return whether something else has driven the robot, so that it must come to rest at the pose anew."""
        if self._context is None or self._context.tick < context.tick - self._robot.config.rate:
            return True
        turns = context.odometry is not None and abs(float(context.odometry.angular_velocity[2])) > _TURNING
        stirs = self.must_stand and self.outcome is TripOutcome.ARRIVED  # a stop lets it track its setpoint, with noise
        return self._robot.intents.driver is not self._source and (stirs or turns or any(context.moves))

    def _plan(self, context: TickContext) -> None:
        robot = self._robot
        target = np.array(self._goal.position)
        self._is_closed = self._is_shut or bool(robot.planner.closed_at(float(target[0]), float(target[1])))
        if robot.active_orders.has_goal and robot.config.vehicle.dims == 3:
            target[2] = robot.planner.above_walls(target, robot.geofence.level)
        nearest = robot.planner.guidance.nearest_free_point(target)
        if not self._is_closed and math.dist(nearest, target[:2]) <= self.destination.slack:
            target[:2] = nearest
        target[2] = robot.geofence.above_ground(target[0], target[1], target[2])
        path = robot.planner.guidance.distance(context.reference, target)
        dims = self._dims
        direct = math.dist(context.reference[:dims], target[:dims])
        self.remaining = max(path, direct) if math.isfinite(path) else direct
        self.target = target

    @property
    def _dims(self) -> int:
        """The coordinates that count. An ordered altitude replaces that of any destination but an ordered one."""
        orders = self._robot.active_orders
        return self._robot.config.vehicle.dims if orders.altitude is None or orders.has_goal else 2

    def _measure(self, context: TickContext) -> None:
        config = self._robot.config
        dims = self._dims
        target = self.target[:dims].tolist()
        gap = math.dist(context.here.numbers[:dims], target)
        self.passes = gap < ARRIVAL_RADIUS
        self._passed = self._passed + config.period if self.passes else 0.0
        if context.corridor is not None:  # a rover leaves any other corridor first
            self.is_there = context.corridor == self.destination.corridor
            if not self.is_there:
                self._positioning = None
            return
        if gap > 2.0 * ARRIVAL_RADIUS + config.vehicle.offset or context.odometry is None:
            self.is_there = False
            self._positioning = None
            return
        if self._passed > _SETTLES_S:
            within = ARRIVAL_RADIUS + config.vehicle.reach
        else:
            within = max(ARRIVAL_RADIUS, config.vehicle.offset + _STEP)
        is_near = self.passes and math.dist(context.odometry.position[:dims], target) < within
        self.is_there = is_near or self._positioning is not None

    def _watch_progress(self, context: TickContext, remaining: float) -> None:
        progress = self._robot.progress
        config = self._robot.config
        awaited = progress.report()[1] if progress.waits else ""
        weight = _WAITING if awaited and awaited not in context.neighbours.lost_names else 1.0
        self.watch.elapse(config.period * weight)
        if self.watch.approach(remaining, context.here.numbers):
            self.blocker = ""
        elif self._robot.intents.controller.error:
            self.blocker = f"blocked by {self._robot.intents.controller.error}"
        elif awaited:
            self.blocker = f"blocked by {awaited}"
        elif context.active and (not self.blocker or any(limit.robot is not None for limit in context.active)):
            self.blocker = f"blocked by {blocker(context.active, config.names)}"  # a robot explains more than a wall

    def _has_path(self, context: TickContext) -> bool:
        planner = self._robot.planner
        dims = self._robot.config.vehicle.dims
        is_free = math.dist(planner.guidance.nearest_free_point(self.target), self.target[:2]) < _STEP
        return (is_free or dims == 3) and planner.leads(context.reference[:dims], self.target[:dims])

    def override(self, situation: Situation) -> Override | None:
        """Return how to come to rest at the pose; None until the robot is there, or runs in to a corridor."""
        context = self._context
        destination = self.destination
        if context is None or context.odometry is None:
            return None
        config = self._robot.config
        pose = VehiclePose(context.odometry)
        positioning = self._positioning
        if (command := self._before_corridor(pose, situation.speed)) is not None:
            waits = self._is_in_line
            return replace(commanded(command, pose.heading, waits), yields=True, waits=waits)
        if not self.is_there:
            return None
        if positioning is None and destination.corridor is not None:
            positioning = Docking(config, destination, destination.corridor, self._robot.intents.controller)
        elif positioning is None:
            positioning = Positioning(config, destination.within, destination.heading, destination.within_angle)
        self._positioning = positioning
        if isinstance(positioning, Docking):
            is_tied = any(limit.is_link or _is_stale(limit, context, config) for limit in context.active)
            return positioning.step(pose, situation.position, context.corridor is not None, is_tied)
        target = situation.position.copy()
        target[: self._dims] = self.target[: self._dims]
        return positioning.step(pose, situation.position, target)

    def _before_corridor(self, pose: VehiclePose, speed: float) -> VelocityCommand | None:
        """Return the command of a rover that runs in, or that faces the entrance while it waits; else None."""
        config = self._robot.config
        corridor = self.destination.corridor
        if corridor is None:
            return None
        if self._is_in_line:
            x, y = corridor.point(-corridor.length)
            angle = math.remainder(math.atan2(y - pose.position[1], x - pose.position[0]) - pose.heading, math.tau)
            turn = angle if abs(angle) > _FACING else 0.0
            return UnicycleSteering(config).command(0.0, turn, 0.0)
        return run_in(config, corridor, pose, speed, self._robot.planner.guidance) if self._runs_in else None

    def steer(self, situation: Situation) -> Override:
        """Return how to move, for a source that steers all the way. The path ignores links."""
        if (override := self.override(situation)) is not None:  # its client reports the arrival, with the outcome
            return replace(override, preferred=replace(override.preferred, arrived=False))
        way = replace(whole(situation), waypoint=self._robot.planner.ahead, beside=straight)
        goal = self.goal
        target = self.target if goal is self._goal else np.array(goal.position)
        return Override(replace(go_to(way, target[: len(situation.position)]), arrived=False))
