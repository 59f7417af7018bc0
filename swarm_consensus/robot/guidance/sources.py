"""The sources of motion that every robot has, apart from its mission. `robot.intents` has their order."""

from __future__ import annotations

import numpy as np
from msgspec.structs import replace

from swarm_consensus.motion.behaviour import PreferredVelocity, Situation, straight
from swarm_consensus.motion.behaviours.common.goal_seeking import go_to
from swarm_consensus.motion.potential import saturate
from swarm_consensus.robot.active_orders import ActiveOrders
from swarm_consensus.robot.guidance.mission import MissionSource
from swarm_consensus.robot.intents import Intent, Source
from swarm_consensus.robot.override import Override
from swarm_consensus.robot.peers.neighbours import Neighbours
from swarm_consensus.robot.planning.geofence import Geofence
from swarm_consensus.robot.planning.lazy_situation import context_of, whole
from swarm_consensus.robot.planning.navigation import PathPlanner
from swarm_consensus.robot.vehicle import SINKING


class OrderedDescent:
    """Descends vertically to the lowest allowed altitude. A ground robot stays."""

    def __init__(self, speed: float, orders: ActiveOrders) -> None:
        self.source = Source.DESCENT
        self._speed = speed  # m/s
        self._orders = orders

    def intent(self) -> Intent | None:
        return Intent(steer=self._steer) if self._orders.descends else None

    def _steer(self, situation: Situation) -> Override:
        velocity = np.zeros(len(situation.position))
        velocity[2:] = -SINKING * self._speed
        return Override(PreferredVelocity(velocity, arrived=True), hurries=True, yields=False)


class GeofenceReturn:
    """Heads for an ordered geofence from outside, around the walls."""

    def __init__(self, geofence: Geofence, planner: PathPlanner) -> None:
        self.source = Source.GEOFENCE
        self._geofence = geofence
        self._planner = planner

    def intent(self) -> Intent | None:
        return Intent(steer=self._steer) if self._geofence.outside else None

    def _steer(self, situation: Situation) -> Override:
        aim = self._geofence.aim(context_of(situation).reference, situation.tick)
        guided = replace(whole(situation), waypoint=self._planner.back_inside(aim), beside=straight)
        return Override(go_to(guided, aim[: len(situation.position)]), yields=False)


class ShadowExit:
    """Steps out of a wall's radio shadow, to where a link can form."""

    def __init__(self, speed: float, neighbours: Neighbours) -> None:
        self.source = Source.RADIO_SHADOW
        self._speed = speed  # m/s
        self._neighbours = neighbours

    def intent(self) -> Intent | None:
        return None if self._neighbours.aside is None else Intent(steer=self._steer)

    def _steer(self, situation: Situation) -> Override:
        assert self._neighbours.aside is not None
        velocity = np.zeros(len(situation.position))
        velocity[:2] = self._speed * self._neighbours.aside
        return Override(PreferredVelocity(saturate(velocity, self._speed), arrived=False), yields=False)


class StandingBase:
    """Keeps the base robot in place. Its behaviour still runs, for its notes to the others."""

    def __init__(self, mission: MissionSource) -> None:
        self.source = Source.BASE
        self._mission = mission

    def intent(self) -> Intent | None:
        return Intent(steer=self._steer) if self._mission.is_base else None

    def _steer(self, situation: Situation) -> Override:
        note = self._mission.behaviour.steer(situation).preferred.note
        return Override(PreferredVelocity(np.zeros(len(situation.position)), arrived=True, note=note), yields=False)
