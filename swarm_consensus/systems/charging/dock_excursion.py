"""Takes a robot that its links keep from a dock there, in a territory that contains the whole dock.

Out of range the robot cannot renew its permit, and needs none: no other robot can enter the territory. For the same
reason the dock sees no higher fencing token, and goes on accepting the one with which the robot left.
"""

from __future__ import annotations

import numpy as np
import shapely

from swarm_consensus.agreement.semaphore import PermitGrant
from swarm_consensus.motion.excursion import PACE, ExcursionPhase, ExcursionPlan, round_trip
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.systems.charging.charging_task import ChargingPlanner
from swarm_consensus.systems.charging.reserve import AWAY, HELD_S

_SLOWER = 2.0  # than at the dock's rated power, that charging may be


class DockExcursion:
    """Call `update` in each tick, before the planner."""

    def __init__(self, robot: RobotContext, planner: ChargingPlanner) -> None:
        self._robot, self._planner, self._excursion = robot, planner, robot.planner.excursion
        self._plan: ExcursionPlan | None = None
        self._permit: tuple[int, PermitGrant] | None = None  # the dock of the plan, and the grant for it
        self._held = 0  # ticks for which links have held the robot back

    def update(self, context: TickContext) -> None:
        planner, excursion, config = self._planner, self._excursion, self._robot.config
        self._held = self._held + 1 if excursion.is_held_back else 0
        planner.exclusive = None
        if self._plan is not None and excursion.plan is self._plan:
            is_apart = excursion.phase is ExcursionPhase.APART
            if not planner.has_plan or not (is_apart or planner.permit):
                excursion.finish()
            elif is_apart:
                planner.exclusive = self._permit
        elif self._plan is not None:
            self._plan = None
            if excursion.phase is ExcursionPhase.RETURNING:  # its time is up
                planner.end_visit()
        elif self._held >= HELD_S * config.rate and planner.permit is not None and config.battery is not None:
            self._permit = number, _ = planner.permit
            dock, speed = planner.docks[number], config.roster[config.index].speed
            way = self._robot.planner.distance(context.reference, np.append(dock.position, context.reference[2]))
            charging = config.battery.capacity / (min(dock.power, config.battery.charge) - config.battery.idle)
            area = shapely.Point(dock.position).buffer(1.09 * (planner.keep[number] + AWAY), quad_segs=2)
            duration = round_trip(way, PACE * speed) + _SLOWER * charging + HELD_S
            before = excursion.plan
            excursion.request(area, duration, is_urgent=planner.must_charge)
            self._plan = None if excursion.plan is before else excursion.plan
