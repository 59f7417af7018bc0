"""The return and the landing of one robot.

A drone flies to a free spot and descends to the bottom of the altitude band. Its setpoint then continues to the ground,
through the safety filter, while the vehicle hovers. The robot's segment now spans the whole column below the vehicle,
and the separation constraint keeps it clear like any other segment. Only then does the autopilot land. A drone without
a driver follows its setpoint to the ground, and a rover stops at its spot.

Hovering until the battery is empty is not safe either. A drone that makes no progress therefore drops these precautions
one by one, after the timeouts below.
"""

from __future__ import annotations

import math
from enum import IntEnum
from typing import Final

import numpy as np

from swarm_consensus.flight.landing_site import NOISE, LandingSite
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.life.life_cycle import LifeCycleInputs
from swarm_consensus.robot.life.pad import NEAR
from swarm_consensus.robot.messages import Descent, LifeState
from swarm_consensus.robot.planning.geofence import Geofence
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.robot.vehicle import CLIMB
from swarm_consensus.utilities.arrays import Array

# Seconds without progress after which a drone does the following:
RETURN_PATIENCE_S: Final = 20  # abandon the return and land nearby; half as long at the battery reserve
TRAFFIC_PATIENCE_S: Final = 60  # the same if drones in flight are near, and it knows that it has the charge
_BLOCKED_S: Final = 2  # the same near the pad and a lost drone, if waiting would take it below the reserve
SIDESTEP_S: Final = 5  # move away from a robot or an obstacle below; while cut off, as far as the shield allows
LANDING_PATIENCE_S: Final = 15  # land without a reserved column, if nothing is known below or it is cut off
LAST_RESORT_S: Final = 60  # land regardless of what is below
_SLOWEST: Final = 0.5  # m/s, at which an autopilot descends
_HOVERING: Final = 1.0  # m/s, highest horizontal speed of a drone that is blocked
_UPRIGHT: Final = 0.1  # m, largest horizontal distance from tail to setpoint in a column


class LandingPhase(IntEnum):
    """The phases of a landing, in order."""

    APPROACH = 0
    SINK = 1
    RESERVE = 2  # the setpoint descends below the hovering vehicle
    DOWN = 3  # the column is reserved; without a driver, the robot is on the ground


class Landing:
    """The state machine of one landing, preceded by a return if `descent` is HOME.

    `place` is the preferred spot with the altitude of the approach, m; `site` chooses the actual spot. `ground` is the
    height of the body's centre at rest above the terrain, and `top` that of the column's upper end, m.

    A return descends to the altitude `lowest`, m, on the way. It stays above the steepest climb from there at full
    speed, so it passes no lower over the surroundings of the pad than a drone that leaves.
    """

    def __init__(
        self,
        config: AgentConfig,
        geofence: Geofence,
        site: LandingSite,
        descent: Descent,
        place: tuple[float, float, float],
        ground: float,
        top: float,
        lowest: float = math.inf,
    ) -> None:
        self._config = config
        self._geofence = geofence
        self._site = site
        self._altitude = place[2]
        self._lowest = lowest
        self._slope: float = CLIMB / config.roster[config.index].speed
        self._ground = ground
        self._top = top
        self._resting = 0  # ticks on the ground
        self.descent = descent
        self.phase = LandingPhase.APPROACH
        self.returns = descent is Descent.HOME  # still heading for the take-off point
        self.is_forced = False  # the robot may move although it is cut off from the swarm
        self.gives_up = False  # the autopilot must land without a reserved column
        site.aim(place[0], place[1])

    def advance(
        self,
        context: TickContext,
        inputs: LifeCycleInputs,
        cut_off: bool,
        awaits: bool = False,
        must_land: bool = False,
    ) -> None:
        """Advance by one tick. A drone that `must_land` to keep its reserve does not wait for a lost one near its spot.

        The timeouts of a return do not run while it `awaits` a territory, or has the charge to wait for its radio or
        its vehicle. `FaultTimers` bounds those two waits.
        """
        here, in_control = context.neighbours.here, inputs.vehicle is None or inputs.vehicle is LifeState.IN_SWARM
        waits = self.returns and (awaits or (not inputs.drained and (cut_off or not in_control)))
        if context.tick % self._config.rate == 0 and not (
            waits or (inputs.halted and inputs.forced is not Descent.HERE)
        ):
            self._review(context, inputs, cut_off, must_land)
        off = math.hypot(here.x - self._site.spot[0], here.y - self._site.spot[1])
        if not in_control or off > (NEAR if self.phase is LandingPhase.APPROACH else 2.0 * NEAR):
            self.phase = LandingPhase.APPROACH
        elif not inputs.halted:
            self.phase = self._next(context, inputs.vehicle is not None)
            self.returns = False
            self._altitude = min(self._altitude, max(here.z, here.w))  # it does not climb again for another spot
        self.is_forced = self.is_forced and cut_off and self.phase is LandingPhase.APPROACH
        if self.returns and here.z - self._lowest >= self._slope * off:
            self._altitude = self._lowest

    def _review(self, context: TickContext, inputs: LifeCycleInputs, cut_off: bool, must_land: bool) -> None:
        """Update the landing spot, and apply the timeouts for a lack of progress."""
        site, here = self._site, context.neighbours.here
        site.review(context.neighbours, context.reference, self.phase is not LandingPhase.APPROACH, self.returns)
        if self.returns:
            is_passing = context.charge is not None and site.has_traffic(context.neighbours)
            patience = TRAFFIC_PATIENCE_S if is_passing else RETURN_PATIENCE_S
            patience = RETURN_PATIENCE_S // 2 if inputs.drained else patience
            patience = _BLOCKED_S if must_land and self._is_blocked(context) else patience
            if self._config.vehicle.dims == 3 and site.stalled >= patience:
                self.returns = False
                site.aim(here.x, here.y)
        elif inputs.vehicle is not None:
            is_open = site.is_open((here.x, here.y))
            below = site.below(context.neighbours)
            is_clear = is_open and not below
            self.is_forced = self.is_forced or (not is_clear and site.stalled >= SIDESTEP_S)
            wait = float(LANDING_PATIENCE_S if is_clear else LAST_RESORT_S)
            if is_open and cut_off:  # it would not learn that the robot below has left; a lower drone lands first
                is_second = any(self._config.roster[robot].lands for robot in below)
                height = here.z - self._geofence.ground(here.x, here.y)
                wait = min(wait, LANDING_PATIENCE_S + (height / _SLOWEST if is_second else 0.0))
            self.gives_up = site.stalled >= wait

    def _is_blocked(self, context: TickContext) -> bool:
        """Return whether it hovers near its spot with a lost drone in the way. A turn or traffic would end soon."""
        site, odometry = self._site, context.odometry
        hovers = odometry is None or math.hypot(odometry.velocity[0], odometry.velocity[1]) < _HOVERING
        return hovers and site.is_near(context.reference) and site.passes_lost(context.neighbours, site.spot)

    def _next(self, context: TickContext, has_driver: bool) -> LandingPhase:
        """Return the phase of a robot that is above its spot."""
        here, odometry, model = context.neighbours.here, context.odometry, self._config.vehicle
        if model.dims == 2:
            return LandingPhase.DOWN
        if self.phase is LandingPhase.APPROACH:
            return LandingPhase.SINK
        ground = self._geofence.ground(here.x, here.y) + self._ground
        if not has_driver:
            low = odometry is not None and odometry.position[2] < ground + model.localisation[1] + 2.0 * NOISE
            self._resting = self._resting + 1 if low and here.z <= ground + NOISE else 0
            return LandingPhase.DOWN if self._resting >= self._config.rate else self.phase
        if self.phase is not LandingPhase.SINK:
            return LandingPhase.DOWN if here.z <= ground else self.phase
        is_low = max(here.z, here.w) <= self._column_top(here.x, here.y) + NEAR
        is_low = is_low and not (odometry is not None and odometry.velocity[2] > NEAR)  # it would rise above its tail
        if is_low and math.hypot(here.x - here.u, here.y - here.v) < _UPRIGHT:
            return LandingPhase.RESERVE if model.trails else LandingPhase.DOWN
        return self.phase

    def _column_top(self, x: float, y: float) -> float:
        return self._geofence.level_at(x, y, self._geofence.ground(x, y) + self._top)

    def passes_floor(self, has_driver: bool) -> bool:
        """Return whether the setpoint may descend below the altitude band."""
        return self.phase >= (LandingPhase.RESERVE if has_driver else LandingPhase.SINK)

    def goal(self, has_driver: bool, ground: float) -> Array:
        """Return the setpoint's target, (3,) m. `ground` is the altitude of the terrain below the setpoint, m."""
        x, y = self._site.spot
        if self.passes_floor(has_driver):  # aim below the ground, since the approach is asymptotic
            return np.array([x, y, ground + self._ground - 2.0 * NOISE - self._config.vehicle.localisation[1]])
        if self.phase is LandingPhase.APPROACH:
            return np.array([x, y, self._geofence.level_at(x, y, self._altitude)])
        return np.array([x, y, self._geofence.level(ground + self._top)])
