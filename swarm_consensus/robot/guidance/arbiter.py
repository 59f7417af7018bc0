"""Selects a robot's preferred velocity by priority. The safety filter runs afterwards.

Highest priority first: an ordered descent; returning inside the geofence; leaving a wall's radio shadow; staying, for
the base robot; a system's override; a detour out of radio contact;
following a yield request; the mission's behaviour.
"""

from __future__ import annotations

import dataclasses
import math
from contextlib import suppress
from copy import deepcopy
from typing import Final, cast

import numpy as np
from msgspec.structs import replace

from swarm_consensus.motion.behaviour import Briefing, PreferredVelocity, Situation, Task, straight
from swarm_consensus.motion.behaviours import SHIPPED, WITH_GOAL
from swarm_consensus.motion.behaviours.go_to import GAIN, go_to
from swarm_consensus.motion.behaviours.loading import topic_of
from swarm_consensus.motion.potential import saturate
from swarm_consensus.network.walls import unmapped_range
from swarm_consensus.robot.active_orders import ActiveOrders, TripGoal
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.guidance.dead_spots import DeadSpotPilot
from swarm_consensus.robot.guidance.running_behaviour import RunningBehaviour
from swarm_consensus.robot.guidance.yield_requests import HOME, KEPT, YieldRequests
from swarm_consensus.robot.planning.geofence import Geofence
from swarm_consensus.robot.planning.lazy_situation import LazySituation, whole
from swarm_consensus.robot.planning.navigation import PathPlanner
from swarm_consensus.robot.plugins.component import Override
from swarm_consensus.robot.plugins.components import Components
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.robot.tracking.following import APPROACH
from swarm_consensus.safety.filter import turning_clearance
from swarm_consensus.safety.obstacles import Prism
from swarm_consensus.utilities.arrays import Array, norm
from swarm_consensus.utilities.plugins import PluginError

SINKING: Final = 0.3  # share of its speed at which a multirotor lands
LEVEL: Final = 0.3  # m, within which an ordered altitude is reached


class BehaviourArbiter:
    def __init__(
        self,
        config: AgentConfig,
        active_orders: ActiveOrders,
        geofence: Geofence,
        planner: PathPlanner,
        parts: Components,
        requests: YieldRequests,
        dead_spots: DeadSpotPilot | None = None,
    ) -> None:
        self._dead_spots = dead_spots
        self._config = config
        self._active_orders = active_orders
        self._geofence = geofence
        self._planner = planner
        self._components = parts
        self._dims = config.vehicle.dims
        self._link = config.radio_range - config.margin - 2.0 * (config.vehicle.reach + config.vehicle.uncertainty)
        self._speed = config.roster[config.index].speed
        # m/s^2, twice the deceleration of an approach
        self._braking: float = 2.0 * APPROACH * config.vehicle.braking if self._dims == 3 else math.inf
        self.reconfigure()
        self.calls = requests
        self._trip_goal: TripGoal | None = None  # of the last tick
        self._held_up = -config.rate  # last tick at which links blocked an override
        self.override: Override | None = None  # the one that this tick's preferred velocity follows unchanged
        self.law: PreferredVelocity | None = None  # the output of the motion law or policy that drives in this tick
        self.is_users_law = False  # and not a shipped behaviour
        self.is_assisted = True  # False: only the shield may change this tick's preferred velocity

    def follow_trip(self) -> None:
        """Make the goal of the first system's trip that of the task, for as long as the trip lasts."""
        goal, orders, before = self._components.trip_goal(), self._active_orders, self._trip_goal
        self._trip_goal = goal
        if goal is not None and orders.task.goal is not goal.position:
            orders.change(dataclasses.replace(orders.task, goal=goal.position, stay=goal.stay), orders.area)
        elif goal is None and before is not None and orders.task.goal is before.position:
            orders.change(dataclasses.replace(orders.task, goal=None, stay=None), orders.area)

    def reconfigure(self) -> None:
        """Reconfigure for the task and the geofence that are in force."""
        task, ceiling = self._active_orders.task, self._geofence.band[1]
        if self._dims == 3:  # it may have started above the ordered ceiling
            task = self._at_ordered_altitude(task)
            task = dataclasses.replace(task, altitude=min(task.altitude, ceiling - self._config.vehicle.headroom))
        self._planner.reconfigure(task, self._geofence.corners, ceiling)
        self._task = task
        self._stays = task.base == self._config.index
        self._goal = None if task.goal is None else task.goal[: self._dims]
        follows_goal = task.goal is not None and task.behaviour in WITH_GOAL
        self._stops_at_goal = self._braking < math.inf and task.behaviour in ("go_to", "tasks")
        self._climbs = self._dims == 3 and self._active_orders.altitude is not None and not follows_goal
        # The topic of the behaviour's messages includes the geofence, since they may describe the shared area.
        ordered = self._geofence.index
        topic = topic_of(task.behaviour)
        self.topic = f"{topic} {ordered % 1000}" if ordered else topic  # at most 16 characters
        self._behaviour = RunningBehaviour(self._briefing(), self._config)

    def _at_ordered_altitude(self, task: Task) -> Task:
        """Apply an ordered altitude, and move an ordered goal into the altitude band and above a wall under it."""
        orders, level = self._active_orders, self._geofence.level
        if orders.altitude is not None:
            task = dataclasses.replace(task, altitude=level(orders.altitude))
        if task.goal is None or (orders.altitude is None and not orders.has_goal):
            return task
        goal = task.goal.copy()
        goal[2] = goal[2] if orders.has_goal else task.altitude
        goal[2] = self._geofence.above_ground(goal[0], goal[1], self._planner.above_walls(goal, level))
        return dataclasses.replace(task, goal=goal)

    def grow(self) -> None:
        """Tell the behaviour of a longer roster. A user's behaviour without ``grow`` is constructed again."""
        if not self._behaviour.grow(self._briefing()):
            with suppress(PluginError):  # the old one goes on, and stops the robot if it fails
                self._behaviour = RunningBehaviour(self._briefing(), self._config)

    def observe(self, context: TickContext) -> None:
        """Update the path planner, and clear this robot's yield request."""
        self._planner.update(context)
        self.calls.payload = self.override = None
        self.law = None
        self.is_users_law = False
        self.is_assisted = True

    @property
    def is_graph_law(self) -> bool:
        """Whether this tick's law is `consensus` or a user's, and so may read `Situation.is_neighbour`."""
        return self.is_users_law or (self.law is not None and self._task.behaviour == "consensus")

    def preferred(self, context: TickContext) -> PreferredVelocity:
        """Return the preferred velocity. Raises `PluginError` if a user's behaviour or system fails."""
        if self._active_orders.descends:
            return self._descend()
        situation = self.situation(context)
        if self._geofence.outside:
            preferred = self._return_inside(context, situation)
        elif context.neighbours.aside is not None:
            preferred = self._step_aside(context.neighbours.aside)
        elif self._stays:
            message = self._behaviour.preferred(situation).note
            preferred = PreferredVelocity(np.zeros(self._dims), arrived=True, note=message)
        elif (override := self._components.prefer(situation)) is not None:
            if override.is_law:
                self.law = override.preferred
                self.is_users_law = True
                self.is_assisted = self._config.assist
            preferred = self._follow_override(override, context, situation)
            if override.hurries:
                return preferred
        elif self._dead_spots is not None and self._dead_spots.goal is not None:
            preferred = self.head_back(context, self._dead_spots.goal)
            self.override = Override(preferred, cause=self._dead_spots.cause)
        else:
            preferred = self._follow_behaviour(context, situation)
        if self._task.agreed_speed is not None:
            preferred = replace(preferred, velocity=saturate(preferred.velocity, self._pace()))
        return preferred

    def _follow_behaviour(self, context: TickContext, situation: Situation) -> PreferredVelocity:
        behaviour = self._behaviour
        preferred = behaviour.preferred(situation)
        self.is_assisted = behaviour.is_assisted
        if behaviour.is_recorded:
            self.law = preferred
            self.is_users_law = not behaviour.is_shipped
        if behaviour.is_assisted and self._stops_at_goal and situation.goal is not None:
            preferred = self._braked(preferred, situation, situation.goal)
        if self._climbs:
            preferred = self._keep_altitude(situation, preferred)
        return self._give_way(context, situation, preferred) if behaviour.yields else preferred

    def _braked(self, preferred: PreferredVelocity, situation: Situation, goal: Array) -> PreferredVelocity:
        """Slow a drone down early enough to stop at its goal, since its velocity may change only gradually."""
        left = math.dist(situation.position.tolist(), goal.tolist())
        if not left * self._braking < self._speed * self._speed:
            return preferred
        return replace(preferred, velocity=saturate(preferred.velocity, math.sqrt(left * self._braking)))

    def _keep_altitude(self, situation: Situation, preferred: PreferredVelocity) -> PreferredVelocity:
        """Steer a behaviour without a goal to the ordered altitude, except where its path must cross over a wall."""
        aim = self._planner.asked if situation.goal is None else situation.goal
        if aim is not None and not self._planner.guidance.leads(situation.position, aim):
            return preferred
        velocity, error = preferred.velocity.copy(), self._task.altitude - float(situation.position[2])
        velocity[2] = min(max(GAIN * error, -self._speed), self._speed)
        arrived = bool(preferred.arrived) and abs(error) < LEVEL
        return replace(preferred, velocity=saturate(velocity, self._speed), arrived=arrived)

    def head_for(self, context: TickContext, goal: Array, vertical: bool) -> PreferredVelocity:
        """Return the preferred velocity for a climb, a return or a landing; `goal` is (3,) m."""
        if vertical:
            x, y, z = (goal - context.reference).tolist()
            velocity = np.array([x, y, max(z, -SINKING * self._speed)])
            speed = min(self._speed, math.sqrt(max(norm(x, y, z), 1.0) * self._braking))
            return PreferredVelocity(saturate(velocity, speed), arrived=False, keeps_course=True)
        situation = replace(whole(self.situation(context)), waypoint=self._planner.ahead, beside=straight)
        return self._braked(go_to(situation, goal[: self._dims]), situation, goal[: self._dims])

    def head_back(self, context: TickContext, place: Array) -> PreferredVelocity:
        """Return the preferred velocity to the return place of an excursion, (3,) m. The behaviour goes on talking."""
        return self._behaviour.with_note(self.head_for(context, place, False), self.situation(context))

    def _descend(self) -> PreferredVelocity:
        """Descend vertically to the lowest allowed altitude. A ground robot stays."""
        velocity = np.zeros(self._dims)
        velocity[2:] = -SINKING * self._speed
        return PreferredVelocity(velocity=velocity, arrived=True)

    def _return_inside(self, context: TickContext, situation: Situation) -> PreferredVelocity:
        """Head for the ordered geofence from outside, around the walls."""
        aim = self._geofence.aim(context.reference, context.tick)
        way = self._planner.back_inside(aim)
        return go_to(replace(whole(situation), waypoint=way, beside=straight), aim[: self._dims])

    def _step_aside(self, share: Array) -> PreferredVelocity:
        """Move to where a link can form; `share` is the direction, (2,), as a share of the speed."""
        velocity = np.zeros(self._dims)
        velocity[:2] = self._speed * share
        return PreferredVelocity(saturate(velocity, self._speed), arrived=False)

    def _follow_override(self, override: Override, context: TickContext, situation: Situation) -> PreferredVelocity:
        """Follow a system's override, unless a yield request ranks higher.

        A waiting robot follows any request. A robot that is under way follows one only while links block it too.
        """
        preferred = override.preferred
        if override.yields and (override.waits or not preferred.arrived):
            preferred = self._components.adjust(situation, preferred)
        if override.turn is not None:
            if not override.waits:
                self.calls.call(preferred, context.velocity, context.active, override.turn)
                if self.calls.payload is not None:
                    self._held_up = context.tick
            if override.waits or context.tick - self._held_up < KEPT * self._config.rate:
                preferred = self._follow_request(context, situation, override.turn) or preferred
        if preferred.velocity is override.preferred.velocity:
            self.override = override
        return self._behaviour.with_note(preferred, situation)

    def _give_way(self, context: TickContext, situation: Situation, preferred: PreferredVelocity) -> PreferredVelocity:
        """Follow the behaviour, unless a link blocks a neighbour with a shorter remaining path."""
        left = HOME if preferred.left is None else 1 + round(10.0 * preferred.left)
        called = self._follow_request(context, situation, left)
        if called is not None:
            return replace(called, note=preferred.note)
        preferred = self._components.adjust(situation, preferred)
        if preferred.left is not None:
            self.calls.call(preferred, context.velocity, context.active, left)
        return preferred

    def _follow_request(self, context: TickContext, situation: Situation, left: int) -> PreferredVelocity | None:
        """Follow a yield request, and pass it on to the robots that block this one."""
        answer = self.calls.answer(situation, left)
        if answer is None:
            return None
        preferred, least = answer
        self.calls.call(preferred, context.velocity, context.active, least)
        return preferred

    def situation(self, context: TickContext) -> Situation:
        """Return this tick as behaviours and systems see it."""
        goal, count = self._present_goal(context.reference), len(self._config.roster)
        seen = LazySituation(context, self._planner, self._dims, goal, self._pace(), count, self._task.base)
        return cast(Situation, seen)  # a `LazySituation` has all attributes of a `Situation`

    def _pace(self) -> float:
        """Return the speed limit, m/s, lowered to this robot's estimate of an agreed speed."""
        name = self._task.agreed_speed
        agreed = None if name is None else self._components.value(name)
        return self._speed if agreed is None else min(max(float(agreed[0]), 0.0), self._speed)

    def _present_goal(self, setpoint: Array) -> Array | None:
        """Return the goal, (d,) m: the task's, or else the one that the swarm agrees on. The base has none."""
        if self._stays:
            return None
        if self._goal is not None:  # an operator's goal takes precedence over the swarm's decision
            return self._goal
        place, name = self._components.goal(), self._task.agreed_goal
        if place is None and name is not None:
            place = self._components.value(name)
        return None if place is None else self._task.above(place, setpoint[: self._dims])

    def _briefing(self) -> Briefing:
        config, planner = self._config, self._planner
        task, fence, obstacles = self._task, self._geofence.corners, config.obstacles
        if task.behaviour not in SHIPPED:  # a user's code may write to arrays; the options are its own objects
            task, fence = deepcopy(task, {id(task.options): task.options}), fence.copy()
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
            speeds=tuple([peer.speed for peer in config.roster]),
            map=planner.map,
            scanners=config.vehicle.scanners,
            walls_block=config.walls_block,
            wall_range=unmapped_range(config.wall_ranges)[0],
            excursion=planner.excursion,
            roams=config.teammates is not None,
        )
