"""Behaviour arbitration: what a robot wishes to do now. Its behaviour says so, unless something goes before it.

That is, in this order: to come down; to return into the fence; to leave walls that hide it from the others; to stay, if
it is the base; an errand of a system; to come to a neighbour whom its link holds up. Nothing here moves the robot: the
filter comes after it.
"""

from __future__ import annotations

import dataclasses
from typing import Final, cast

import numpy as np
from msgspec.structs import replace

from swarm_consensus.arrays import Array
from swarm_consensus.motion.behaviour import Briefing, PreferredVelocity, Situation, straight
from swarm_consensus.motion.behaviours import SHIPPED
from swarm_consensus.motion.behaviours.go_to import go_to
from swarm_consensus.motion.laws import asked, made, topic_of
from swarm_consensus.motion.potential import saturate
from swarm_consensus.robot.active_orders import ActiveOrders
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.geofence import Geofence
from swarm_consensus.robot.lazy_situation import LazySituation, whole
from swarm_consensus.robot.navigation import PathPlanner
from swarm_consensus.robot.part import Override
from swarm_consensus.robot.parts import Components
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.robot.yield_requests import HOME, KEPT, YieldRequests

SINKING: Final = 0.3  # share of its speed at which a multirotor lands


class BehaviourArbiter:
    """One robot's.

    Parameters
    ----------
    config
        Its orders.
    mandate, geofence
        What people ordered.
    planner
        Its ways.
    parts
        Of the mission's systems, which may have errands for it.
    """

    def __init__(
        self,
        config: AgentConfig,
        mandate: ActiveOrders,
        geofence: Geofence,
        planner: PathPlanner,
        parts: Components,
        requests: YieldRequests,
    ) -> None:
        self._config = config
        self._mandate, self._geofence, self._planner, self._parts = mandate, geofence, planner, parts
        self._dims = config.vehicle.dims
        self._link = config.radio_range - config.margin - 2.0 * (config.vehicle.reach + config.vehicle.uncertainty)
        self._speed = config.roster[config.index].speed
        self.take_up()
        self.calls = requests
        self._held_up = -config.rate  # tick at which links last kept it from an errand

    def take_up(self) -> None:
        """Go on with the task and the fence that are in force."""
        task, ceiling = self._mandate.task, self._geofence.band[1]
        if self._dims == 3:  # it may have begun higher than people let it fly now
            task = dataclasses.replace(task, altitude=min(task.altitude, ceiling - self._config.vehicle.headroom))
        self._planner.take_up(task, self._geofence.corners, ceiling)
        self._task, self._stays = task, task.base == self._config.index
        self._goal = None if task.goal is None else task.goal[: self._dims]
        # of the notes by which robots of one behaviour talk; what they say may be about the area that they share
        ordered = self._geofence.index
        topic = topic_of(task.behaviour)
        self.topic = f"{topic} {ordered % 1000}" if ordered else topic  # at most 16 letters
        self._law, self._is_ours = made(task.behaviour, self._briefing()), task.behaviour in SHIPPED

    def attend(self, context: TickContext) -> None:
        """Look at what lies in the way, and call nobody so far."""
        self._planner.look(context)
        self.calls.words = None

    def wish(self, context: TickContext) -> PreferredVelocity:
        """Return what the robot is to do, and how fast, before anything holds it.

        Raises
        ------
        PluginError
            If its behaviour, or a system of the user's own, fails.
        """
        if self._mandate.descends:
            return self._descend()
        situation = self.situation(context)
        if self._geofence.outside:
            wish = self._return_inside(context, situation)
        elif context.neighbours.aside is not None:
            wish = self._step_aside(context.neighbours.aside)
        elif self._stays:
            said = self._asked(situation).note
            wish = PreferredVelocity(np.zeros(self._dims), arrived=True, note=said)
        elif (errand := self._parts.prefer(situation)) is not None:
            wish = self._run(errand, context, situation)
            if errand.hurries:
                return wish
        else:
            wish = self._give_way(context, situation, self._asked(situation))
        if self._task.agreed_speed is not None:
            wish = replace(wish, velocity=saturate(wish.velocity, self._pace()))
        return wish

    def _asked(self, situation: Situation) -> PreferredVelocity:
        """Ask the behaviour."""
        return asked(self._law, self._shown(situation), self._is_ours)

    def _shown(self, situation: Situation) -> Situation:
        """Return what the behaviour sees."""
        return situation if self._is_ours else whole(situation)

    def head_for(self, context: TickContext, goal: Array, vertical: bool) -> PreferredVelocity:
        """Return how to climb, to return or to land, whatever the behaviour says; the goal is (3,) m."""
        if vertical:
            x, y, z = (goal - context.reference).tolist()
            velocity = np.array([x, y, max(z, -SINKING * self._speed)])
            return PreferredVelocity(saturate(velocity, self._speed), arrived=False, keeps_course=True)
        situation = replace(whole(self.situation(context)), waypoint=self._planner.ahead, beside=straight)
        return go_to(situation, goal[: self._dims])

    def _descend(self) -> PreferredVelocity:
        """Sink straight to the lowest altitude that is allowed; a robot on the ground stays."""
        velocity = np.zeros(self._dims)
        velocity[2:] = -SINKING * self._speed
        return PreferredVelocity(velocity=velocity, arrived=True)

    def _return_inside(self, context: TickContext, situation: Situation) -> PreferredVelocity:
        """Head for the ordered fence from outside, as for a goal, round the walls; a note is the behaviour's only."""
        aim = self._geofence.aim(context.reference, context.tick)
        way = self._planner.back_inside(aim)
        return go_to(replace(whole(situation), waypoint=way, beside=straight), aim[: self._dims])

    def _step_aside(self, share: Array) -> PreferredVelocity:
        """Leave walls that hide the robot, (2,) as a share of its speed."""
        velocity = np.zeros(self._dims)
        velocity[:2] = self._speed * share
        return PreferredVelocity(saturate(velocity, self._speed), arrived=False)

    def _run(self, errand: Override, context: TickContext, situation: Situation) -> PreferredVelocity:
        """Go on with an errand; who only waits comes after those who are on their way.

        Of these each goes on while it gets on; one that links hold up comes after another whose turn is earlier.
        """
        wish = errand.wish
        if errand.turn is not None:
            if not errand.waits:
                self.calls.call(wish, context.velocity, context.active, errand.turn)
                if self.calls.words is not None:
                    self._held_up = context.tick
            if errand.waits or context.tick - self._held_up < KEPT * self._config.rate:
                wish = self._called(context, situation, errand.turn) or wish
        meanwhile = getattr(self._law, "meanwhile", None)
        return wish if meanwhile is None else replace(wish, note=meanwhile(self._shown(situation)))

    def _give_way(self, context: TickContext, situation: Situation, wish: PreferredVelocity) -> PreferredVelocity:
        """Do what the behaviour wishes, unless a link holds up somebody who has less to go."""
        left = HOME if wish.left is None else 1 + round(10.0 * wish.left)
        called = self._called(context, situation, left)
        if called is not None:
            return replace(called, note=wish.note)
        if wish.left is not None:
            self.calls.call(wish, context.velocity, context.active, left)
        return wish

    def _called(self, context: TickContext, situation: Situation, left: int) -> PreferredVelocity | None:
        """Come to who is held up by its link to this robot, and call those who hold up this one."""
        answer = self.calls.answer(situation, left)
        if answer is None:
            return None
        wish, least = answer
        self.calls.call(wish, context.velocity, context.active, least)
        return wish

    def situation(self, context: TickContext) -> Situation:
        """Return what a law, and a system, sees of a tick."""
        goal, count = self._present_goal(context.reference), len(self._config.roster)
        seen = LazySituation(context, self._planner, self._dims, goal, self._pace(), count, self._task.base)
        return cast(Situation, seen)  # it has all that one has

    def _pace(self) -> float:
        """Return the speed limit, m/s; if the swarm agrees on it, what this robot believes of it now."""
        name = self._task.agreed_speed
        agreed = None if name is None else self._parts.value(name)
        return self._speed if agreed is None else min(max(float(agreed[0]), 0.0), self._speed)

    def _present_goal(self, reference: Array) -> Array | None:
        """Return the goal, (d,) m, none for the base; if the swarm decides or agrees on it, as this robot knows it."""
        if self._stays:
            return None
        if self._goal is not None:  # also what people ordered after the swarm had decided
            return self._goal
        place, name = self._parts.goal(), self._task.agreed_goal
        if place is None and name is not None:
            place = self._parts.value(name)
        return None if place is None else self._task.above(place, reference[: self._dims])

    def _briefing(self) -> Briefing:
        """Tell the behaviour all that does not change."""
        config, planner = self._config, self._planner
        return Briefing(
            task=self._task,
            index=config.index,
            count=len(config.roster),
            dims=self._dims,
            period=config.period,
            speed=self._speed,
            link=self._link,
            clearance=planner.clearance,
            fence=self._geofence.corners,
            obstacles=config.obstacles,
            guidance=planner.guidance,
            way=planner.ahead,
            rise=planner.rise,
            speeds=tuple([peer.speed for peer in config.roster]),
        )
