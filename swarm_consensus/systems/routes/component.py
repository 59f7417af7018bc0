"""A route on one robot: its goal is always the next waypoint. After a restart the route begins again."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from swarm_consensus.robot.destination import Destination
from swarm_consensus.robot.intents import Intent, Source
from swarm_consensus.robot.plugins.component import SystemComponent
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.rovers.trip import Trip
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.configuration import place_for
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.scenario.roster import route_named
from swarm_consensus.systems.routes.status import SkippedWaypoints
from swarm_consensus.utilities.arrays import Array

COVERED, COVERED_S = 2.0, 10.0  # m and s: an obstacle that stops a robot this near a waypoint for this long covers it


def route_of(scenario: Scenario, robot: PlacedRobot) -> Route | None:
    mission = scenario.mission
    places = route_named(mission, robot.name)
    stay = round((mission.stay_s or 0.0) * scenario.control.rate_hz)
    return Route(tuple([place_for(robot, place) for place in places]), stay, mission.repeat) if places else None


@dataclass(frozen=True, slots=True)
class Route:
    places: tuple[Array, ...]  # (3,) m each
    stay: int  # ticks to wait at each waypoint
    repeats: bool  # the last is followed by the first


class RouteComponent(SystemComponent):
    source = Source.ROUTE

    def __init__(self, route: Route, robot: RobotContext) -> None:
        self._route = route
        self._robot = robot
        self._next = 0  # waypoint
        self._stayed = 0  # ticks spent there
        self._trip = self._next_trip()
        self._skipped: tuple[SkippedWaypoints, ...] = ()

    def _next_trip(self) -> Trip:
        stay = self._route.stay * self._robot.config.period
        return Trip(self._robot, self.source, Destination(self._route.places[self._next]), stay)

    @property
    def _is_in_force(self) -> bool:
        """Whether no order has replaced the mission's goal or behaviour. Withdrawing one restores the mission."""
        orders = self._robot.active_orders
        return orders.current.is_mission and not orders.has_goal

    def intent(self) -> Intent | None:
        return self._trip.intent(takes_pose=False) if self._is_in_force else None

    def observe(self, context: TickContext) -> None:
        """Advance to the next waypoint after the wait, or if the robot is blocked."""
        trip, route, robot = self._trip, self._route, self._robot
        if not self._is_in_force:
            trip.restart()
            return
        awaits_formation = robot.active_orders.task.behaviour != "go_to" and not context.active
        trip.update(context, is_trying=not (robot.intents.is_overruled(self.source) or awaits_formation))
        self._stayed += trip.is_there
        at_wall = bool(context.active) and all(each.robot is None for each in context.active)
        why = trip.blocker if at_wall and trip.remaining < COVERED and trip.watch.idle > COVERED_S else trip.obstacle
        if (self._stayed > route.stay or why) and (route.repeats or self._next < len(route.places) - 1):
            if why:
                self._skipped = (SkippedWaypoints(sum(old.count for old in self._skipped) + 1, self._next, why),)
            self._advance()

    def _advance(self) -> None:
        self._next = (self._next + 1) % len(self._route.places)
        self._stayed = 0
        self._trip = self._next_trip()

    def status(self) -> Mapping[str, Any]:
        return {"reports": self._skipped}
