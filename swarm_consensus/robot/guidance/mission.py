"""The mission's behaviour as a source of motion, and the `Situation` that all sources see."""

from __future__ import annotations

import dataclasses
import math
from contextlib import suppress
from copy import deepcopy
from typing import Final, cast

from msgspec.structs import replace

from swarm_consensus.motion.behaviour import Briefing, PreferredVelocity, Situation, Task, straight
from swarm_consensus.motion.behaviours import SHIPPED, WITH_GOAL
from swarm_consensus.motion.behaviours.common.goal_seeking import GAIN, go_to
from swarm_consensus.motion.behaviours.loading import topic_of
from swarm_consensus.motion.planning.budget import resume
from swarm_consensus.motion.potential import saturate
from swarm_consensus.robot.active_orders import ActiveOrders
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.guidance.running_behaviour import RunningBehaviour
from swarm_consensus.robot.intents import Intent, Intents, Source
from swarm_consensus.robot.override import Override
from swarm_consensus.robot.planning.geofence import Geofence
from swarm_consensus.robot.planning.lazy_situation import LazySituation, whole
from swarm_consensus.robot.planning.navigation import PathPlanner
from swarm_consensus.robot.plugins.components import Components
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.robot.tracking.following import APPROACH
from swarm_consensus.safety.clearances import turning_clearance
from swarm_consensus.safety.obstacles import Prism
from swarm_consensus.safety.wall_density import unmapped_range
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.utilities.plugins import PluginError
from swarm_consensus.utilities.work import Work

LEVEL: Final = 0.3  # m, within which an ordered altitude is reached


class MissionSource:
    """Lets the trip travel, or runs the behaviour of the task in force. Tell it of each new task, geofence and goal."""

    def __init__(
        self,
        config: AgentConfig,
        orders: ActiveOrders,
        geofence: Geofence,
        planner: PathPlanner,
        systems: Components,
        intents: Intents,
    ) -> None:
        self.source = Source.MISSION
        self._config = config
        self._orders = orders
        self._geofence = geofence
        self._planner = planner
        self._systems = systems
        self._intents = intents
        self._dims = config.vehicle.dims
        self._link = config.radio_range - config.margin - 2.0 * (config.vehicle.reach + config.vehicle.uncertainty)
        self._speed = config.roster[config.index].speed
        # m/s^2, twice the deceleration of an approach
        self.braking: float = 2.0 * APPROACH * config.vehicle.braking if self._dims == 3 else math.inf
        self.top_speed: float = self._speed  # m/s, for which sources plan; an external controller may be slower
        self._intent = Intent(steer=self._steer)
        self._preparation: Work[None] | None = None  # of the map for a new geofence; the robot stands meanwhile
        self.reconfigure()

    def follow_fence(self) -> None:
        """Do `reconfigure` once the planner has the map for a new geofence. Call `resume` in each tick."""
        self._preparation = self._planner.preparing(self._planned_task(), self._planned_goal(), self._geofence.corners)
        self.resume()

    def follow_task(self) -> None:
        """Do `reconfigure`, unless that is to come."""
        if self._preparation is None:
            self.reconfigure()

    def resume(self) -> None:
        if self._preparation is not None and resume(self._preparation, self._planner.budget):
            self.reconfigure()

    def follow_goal(self) -> None:
        """Head for the new goal of a trip, or for the task's once the trip is over.

        Paths hold for one altitude, and a user's behaviour may have taken its goal from the briefing. In all other
        cases the planner and the behaviour keep what they have learnt.
        """
        if self._preparation is not None:
            return
        goal = self._planned_goal()
        if self._task.behaviour in SHIPPED and self._planner.head_for(goal):
            self._set_goal(goal)
        else:
            self.reconfigure()

    def reconfigure(self) -> None:
        """Construct the paths and the behaviour for the task and the geofence that are in force."""
        task = self._planned_task()
        goal = self._planned_goal()
        self._preparation = None
        self._planner.reconfigure(task, goal, self._geofence.corners, self._geofence.band[1])
        self._task = task
        self._set_goal(goal)
        self.is_base: bool = task.base == self._config.index
        self._stops_at_goal = self.braking < math.inf and task.behaviour in ("go_to", "tasks")
        # The topic of the behaviour's messages includes the geofence, since they may describe the shared area.
        ordered = self._geofence.index
        topic = topic_of(task.behaviour)
        self.topic = f"{topic} {ordered % 1000}" if ordered else topic  # at most 16 characters
        self.behaviour = RunningBehaviour(self._briefing(), self._config)
        if self.behaviour.is_users_law:
            self._intents.has_users_law = True

    def _set_goal(self, goal: Array | None) -> None:
        self._goal = goal
        self._shown_goal = None if goal is None else goal[: self._dims]
        follows_goal = goal is not None and self._task.behaviour in WITH_GOAL
        self._climbs = self._dims == 3 and self._orders.altitude is not None and not follows_goal

    def _planned_task(self) -> Task:
        """Return the task in force, for a drone at the altitude that orders and the geofence allow."""
        task, ordered = self._orders.task, self._orders.altitude
        if self._dims == 2:
            return task
        altitude = task.altitude if ordered is None else self._geofence.level(ordered)
        highest = self._geofence.band[1] - self._config.vehicle.headroom  # it may have started above an ordered ceiling
        return dataclasses.replace(task, altitude=min(altitude, highest))

    def _planned_goal(self) -> Array | None:
        """Return the goal of the trip or the task, (3,) m.

        If a drone's goal or altitude was ordered, the goal moves into the altitude band and above a wall under it.
        """
        orders, level = self._orders, self._geofence.level
        goal = self._intents.goal(orders.task)
        if goal is None or self._dims == 2 or (orders.altitude is None and not orders.has_goal):
            return goal
        goal = goal.copy()
        if orders.altitude is not None and not orders.has_goal:
            goal[2] = level(orders.altitude)
        goal[2] = self._geofence.above_ground(goal[0], goal[1], self._planner.above_walls(goal, level))
        return goal

    def grow(self) -> None:
        """Tell the behaviour of a longer roster. A user's behaviour without ``grow`` is constructed again."""
        if not self.behaviour.grow(self._briefing()):
            with suppress(PluginError):  # the old one goes on, and stops the robot if it fails
                self.behaviour = RunningBehaviour(self._briefing(), self._config)

    @property
    def behaviour_name(self) -> str:
        name: str = self._orders.task.behaviour
        return name

    def intent(self) -> Intent | None:
        return self._intent

    def _steer(self, situation: Situation) -> Override:
        if self._preparation is not None:
            return Override(PreferredVelocity(0.0 * situation.position, arrived=False))
        behaviour, trip = self.behaviour, self._intents.trip
        if trip is not None and trip.travel is not None and situation.goal is not None:
            override = Override(trip.travel(situation, situation.goal), yields=behaviour.yields)
        else:
            override = behaviour.steer(situation)
        preferred = override.preferred
        if behaviour.is_assisted and self._stops_at_goal and situation.goal is not None:
            preferred = self._braked(preferred, situation, situation.goal)
        if self._climbs:
            preferred = self._keep_altitude(situation, preferred)
        return override if preferred is override.preferred else replace(override, preferred=preferred)

    def travel(self, situation: Situation, place: Array) -> PreferredVelocity:
        """Return the velocity to a place, (3,) m, for another source. It leads around walls, and ignores links."""
        goal = place[: self._dims]
        situation = replace(whole(situation), waypoint=self._planner.ahead, beside=straight)
        return self._braked(go_to(situation, goal), situation, goal)

    def _braked(self, preferred: PreferredVelocity, situation: Situation, goal: Array) -> PreferredVelocity:
        """Slow a drone down early enough to stop at its goal, since its velocity may change only gradually."""
        left = math.dist(situation.position.tolist(), goal.tolist())
        if not left * self.braking < self._speed * self._speed:
            return preferred
        return replace(preferred, velocity=saturate(preferred.velocity, math.sqrt(left * self.braking)))

    def _keep_altitude(self, situation: Situation, preferred: PreferredVelocity) -> PreferredVelocity:
        """Steer a behaviour without a goal to the ordered altitude, except where its path must cross over a wall."""
        aim = self._planner.asked if situation.goal is None else situation.goal
        if aim is not None and not self._planner.guidance.leads(situation.position, aim):
            return preferred
        velocity, error = preferred.velocity.copy(), self._task.altitude - float(situation.position[2])
        velocity[2] = min(max(GAIN * error, -self._speed), self._speed)
        arrived = bool(preferred.arrived) and abs(error) < LEVEL
        return replace(preferred, velocity=saturate(velocity, self._speed), arrived=arrived)

    def paced(self, preferred: PreferredVelocity) -> PreferredVelocity:
        """Limit a velocity to the speed that the swarm has agreed on, if there is one."""
        if self._task.agreed_speed is None:
            return preferred
        return replace(preferred, velocity=saturate(preferred.velocity, self._pace()))

    def situation(self, context: TickContext) -> Situation:
        """Return this tick as behaviours and systems see it."""
        goal = self._present_goal(context.reference)
        seen = LazySituation(context, self._planner, self._config, self._dims, goal, self._pace(), self._task.base)
        return cast(Situation, seen)  # a `LazySituation` has all attributes of a `Situation`

    def _pace(self) -> float:
        """Return the speed limit, m/s, lowered to this robot's estimate of an agreed speed."""
        name = self._task.agreed_speed
        agreed = None if name is None else self._systems.value(name)
        speed = min(self._speed, self.top_speed)
        return speed if agreed is None else min(max(float(agreed[0]), 0.0), speed)

    def _present_goal(self, setpoint: Array) -> Array | None:
        """Return the goal, (d,) m: the trip's or the task's, or else the swarm's agreed one. The base has none."""
        if self.is_base:
            return None
        if self._shown_goal is not None:  # an operator's goal takes precedence over the swarm's decision
            return self._shown_goal
        place, name = self._systems.agreed_goal(), self._task.agreed_goal
        if place is None and name is not None:
            place = self._systems.value(name)
        return None if place is None else self._task.above(place, setpoint[: self._dims])

    def _briefing(self) -> Briefing:
        config, planner = self._config, self._planner
        task, fence, obstacles = self._task, self._geofence.corners, config.obstacles
        if task.behaviour not in SHIPPED:
            task = dataclasses.replace(task, goal=self._goal, stay=self._intents.stay)  # a route's next waypoint
            # A user's code may write to arrays. The options are its own objects.
            task = deepcopy(task, {id(task.options): task.options})
            fence = fence.copy()
            obstacles = tuple([Prism(each.polygon.copy(), each.height) for each in obstacles])
        return Briefing(
            task=task,
            index=config.index,
            count=len(config.roster),
            dims=self._dims,
            period=config.period,
            speed=self._speed,
            link=self._link,
            clearance=turning_clearance(config),
            fence=fence,
            obstacles=obstacles,
            guidance=planner.lasting_guidance,
            way=planner.ahead,
            rise=planner.rise,
            speeds=_planned_speeds(config),
            map=planner.map,
            scanners=config.vehicle.scanners,
            walls_block=config.walls_block,
            wall_range=unmapped_range(config.wall_ranges)[0],
            excursion=planner.excursion,
            roams=config.teammates is not None,
        )


def _planned_speeds(config: AgentConfig) -> tuple[float, ...]:
    """Return the speed limits by robot index, m/s. They are the same on all robots."""
    speeds = [peer.speed for peer in config.roster]
    speeds[config.index] = max(speeds[config.index], config.advertised_speed)
    return (*config.planned_speeds, *speeds[len(config.planned_speeds) :])
