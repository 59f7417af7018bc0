"""The sources of motion that every robot has, apart from its mission. `robot.intents` has their order."""

from __future__ import annotations

import math

import numpy as np
from msgspec.structs import replace

from swarm_consensus.flight.airspace import Airspace
from swarm_consensus.motion.behaviour import PreferredVelocity, Situation, straight
from swarm_consensus.motion.behaviours.common.goal_seeking import go_to
from swarm_consensus.motion.potential import saturate
from swarm_consensus.robot.active_orders import ActiveOrders
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.guidance.mission import MissionSource
from swarm_consensus.robot.intents import Intent, Source
from swarm_consensus.robot.life.control import SortieControl
from swarm_consensus.robot.override import Override
from swarm_consensus.robot.peers.neighbours import Neighbours
from swarm_consensus.robot.planning.geofence import Geofence
from swarm_consensus.robot.planning.lazy_situation import context_of, whole
from swarm_consensus.robot.planning.navigation import PathPlanner
from swarm_consensus.robot.vehicle import SINKING
from swarm_consensus.safety.reasons import Hold, Reason
from swarm_consensus.territories.excursions import ExcursionControl
from swarm_consensus.utilities.arrays import Vector, norm


class GivingWay:
    """Leaves the space that another drone needs. Call `look_out` in each tick."""

    def __init__(self, config: AgentConfig, neighbours: Neighbours, geofence: Geofence, airspace: Airspace) -> None:
        self.source = Source.GIVING_WAY
        self._config = config
        self._neighbours = neighbours
        self._geofence = geofence
        self._airspace = airspace
        self._velocity: Vector = (0.0, 0.0, 0.0)  # m/s
        self.cause: Hold | None = None  # None unless it gives way

    def look_out(self, may_move: bool) -> None:
        gives_way = self._neighbours.has_cylinders and may_move
        way_out = self._airspace.give_way(self._neighbours, self._geofence.band) if gives_way else None
        self.cause = None
        if way_out is not None:
            name = self._config.roster[way_out[0]].name
            self._velocity = way_out[1]
            self.cause = Hold(Reason.GIVING_WAY, f"giving way to {name}", name)

    def intent(self) -> Intent | None:
        return None if self.cause is None else Intent(steer=self._steer)

    def _steer(self, situation: Situation) -> Override:
        velocity = np.array(self._velocity[: len(situation.position)])
        return Override(PreferredVelocity(velocity, arrived=False, pushing=True), hurries=True, yields=False)


class ExcursionReturn:
    """Takes the robot from its territory back to the others."""

    def __init__(self, excursions: ExcursionControl, mission: MissionSource) -> None:
        self.source = Source.EXCURSION
        self._excursions = excursions
        self._mission = mission

    def intent(self) -> Intent | None:
        return None if self._excursions.goal is None else Intent(steer=self._steer)

    def _steer(self, situation: Situation) -> Override:
        assert self._excursions.goal is not None
        return Override(self._mission.travel(situation, self._excursions.goal), hurries=True, yields=False)


class SortieFlight:
    """Flies the climb, the return and the landing of the life cycle."""

    def __init__(self, speed: float, sortie: SortieControl, mission: MissionSource) -> None:
        self.source = Source.SORTIE
        self._speed = speed  # m/s
        self._sortie = sortie
        self._mission = mission

    def intent(self) -> Intent | None:
        return Intent(steer=self._steer) if self._sortie.has_goal else None

    def _steer(self, situation: Situation) -> Override:
        context = context_of(situation)
        goal = self._sortie.goal(context)
        if not self._sortie.is_vertical:
            return Override(self._mission.travel(situation, goal), hurries=True, yields=False)
        x, y, z = (goal - context.reference).tolist()
        speed = min(self._speed, math.sqrt(max(norm(x, y, z), 1.0) * self._mission.braking))
        velocity = saturate(np.array([x, y, max(z, -SINKING * self._speed)]), speed)
        return Override(PreferredVelocity(velocity, arrived=False, keeps_course=True), hurries=True, yields=False)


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
        note = self._mission.behaviour.preferred(situation).note
        return Override(PreferredVelocity(np.zeros(len(situation.position)), arrived=True, note=note), yields=False)
