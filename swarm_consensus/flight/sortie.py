"""A *sortie* is one flight from take-off to landing. This extension adds its climb, its return and its landing.

A rover that is ordered home returns in the same way.
"""

from __future__ import annotations

import math
from typing import Final

import numpy as np

from swarm_consensus.flight.column import FlightColumn
from swarm_consensus.flight.endurance import Endurance
from swarm_consensus.flight.flight_times import FlightTimes
from swarm_consensus.flight.ground_avoidance import over_ground
from swarm_consensus.flight.landing import LANDING_PATIENCE_S, TRAFFIC_PATIENCE_S, Landing, LandingPhase
from swarm_consensus.flight.landing_site import LandingSite
from swarm_consensus.flight.take_off import TakeOffCheck
from swarm_consensus.motion.behaviour import PreferredVelocity, Situation
from swarm_consensus.motion.potential import saturate
from swarm_consensus.robot.extension import Extension
from swarm_consensus.robot.intents import Intent, Source
from swarm_consensus.robot.life.control import LifeCycleFeed
from swarm_consensus.robot.life.life_cycle import ON_GROUND
from swarm_consensus.robot.life.pad import NEAR
from swarm_consensus.robot.messages import Descent, LifeState
from swarm_consensus.robot.override import Override
from swarm_consensus.robot.parts import Parts
from swarm_consensus.robot.planning.lazy_situation import context_of
from swarm_consensus.robot.shaping import MotionProposal, ShapingStep
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.robot.tracking.body import HeldSegment
from swarm_consensus.robot.vehicle import SINKING
from swarm_consensus.safety.reasons import Hold, Reason
from swarm_consensus.safety.rules.flight.terrain_rule import TerrainRule
from swarm_consensus.utilities.arrays import Array, norm

_CLIMB_S: Final = 10.0  # maximum duration of the climb to the start altitude, which other robots may block
_NOT_LANDING: Final = ON_GROUND | {LifeState.PILOT, LifeState.LANDED}


class SortieControl(Extension):
    """It is also the source of motion for the climb, the return and the landing.

    Attributes
    ----------
    awaits_territory
        Set it while the return must wait until the robot has claimed or released a territory.
    is_left_behind
        Set it if the robots that go home would leave this one without a quorum, so that it returns too.
    """

    def __init__(self, robot: Parts) -> None:
        config, life = robot.config, robot.life
        self.source = Source.SORTIE
        self._config = config
        self._shield = robot.shield
        self._active_orders = robot.orders
        self._geofence = robot.geofence
        self._intents = robot.intents
        self._mission = robot.guidance.mission
        self._life = life
        self._cycle = life.cycle
        self._vehicle = life.vehicle
        self._inputs = life.inputs
        self._faults = life.faults
        self._pad = life.pad
        self._flies = life.flies
        self._speed: float = config.roster[config.index].speed
        terrain = robot.rules.find(TerrainRule)
        if terrain is not None:
            robot.geofence.limit_heights(terrain.ground)
            robot.guidance.steps.add(ShapingStep.UNEVEN_GROUND, self._follow_ground)
        times = FlightTimes(config.vehicle, self._speed, life.pad.top, config.terrain)
        self._endurance = Endurance(config.battery_reserve or 0.0, times)
        self._site = LandingSite(config, robot.geofence, robot.planner)
        self._take_off = TakeOffCheck(robot, self._site, self._endurance)
        self._column = FlightColumn(config, robot.shield)
        self._landing: Landing | None = None
        self._climbing = 0  # ticks for which the robot has been climbing
        self.awaits_territory = False
        self.is_left_behind = False
        life.feed = SortieFeed(self)
        robot.intents.add(self)

    @property
    def pad(self) -> tuple[float, float] | None:
        """The point that ``home`` returns to, m."""
        return self._pad.place

    @property
    def homeward(self) -> tuple[float, float] | None:
        """The `pad`, while the robot is on its way there."""
        return self._pad.place if self._landing is not None and self._landing.returns else None

    @property
    def has_landed(self) -> bool:
        """Whether the robot has come to rest, so that it needs no more space than it occupies."""
        return self._life.is_down or self._vehicle.state in ON_GROUND or self._cycle.state is LifeState.LANDED

    @property
    def lands_if_cut_off(self) -> bool:
        return self._vehicle.state is LifeState.IN_SWARM and not self.has_landed

    def return_unless_it_can_wait(self) -> bool:
        """Begin the return if the charge would not last through another drone's battery change; return whether so."""
        self._endurance.must_return = self._endurance.must_return or not self._endurance.can_wait
        return self._endurance.must_return

    def way_to(self, here: Array, place: tuple[float, float]) -> float:
        """Return the length of the path around the obstacles to a point, m."""
        return self._site.way_to(here, place)

    # Before the life cycle advances

    def column(self) -> FlightColumn | None:
        """Return the column while the robot occupies it under the autopilot's control."""
        state = self._column_state()
        if state is None:
            return None
        self._column.state = state
        self._column.top = 0.0 if self._vehicle.is_lost else self._pad.top  # without a position it does not take off
        return self._column

    def _column_state(self) -> LifeState | None:
        """Return READY, TAKING_OFF or LANDING, or None outside the column."""
        vehicle = self._vehicle.state
        if vehicle is None or vehicle is LifeState.IN_SWARM or not self._config.vehicle.trails:
            return None
        if vehicle in ON_GROUND and not (vehicle is LifeState.BOOTING and self._cycle.active):
            return LifeState.TAKING_OFF if self._cycle.motors == "armed" else LifeState.READY
        if vehicle in (LifeState.ARMED, LifeState.TAKING_OFF):
            return LifeState.TAKING_OFF
        return vehicle if vehicle is LifeState.LANDING and not self._life.uncontrolled else None

    def watch(self, context: TickContext, cut_off: Hold | None, unheard: Hold | None) -> None:
        """Tell the life cycle whether the drone may take off, must return or land, and has ended its climb."""
        vehicle = self._vehicle.state
        is_free = cut_off is None and vehicle is LifeState.IN_SWARM and self._life.halted is None
        self._faults.note_height(is_free and self._take_off.is_below_floor(self._shield.setpoint[2]))
        has_restarted_aloft = self._cycle.active and vehicle is LifeState.BOOTING  # the driver
        if vehicle in ON_GROUND and not has_restarted_aloft:
            self._rest()
            self._take_off.watch(context, self._faults.grounding or cut_off or unheard or self._shield.fault)
        elif vehicle is not None:
            self._watch_flight(context)
        self._watch_climb(context)

    def _rest(self) -> None:
        """Forget what has ended the last flight."""
        self._inputs.forced = Descent.NONE
        self._inputs.low = False
        self._inputs.released = False
        self._endurance.reset()
        self.is_left_behind = False

    def _watch_flight(self, context: TickContext) -> None:
        """Check whether a low battery, lost contact, a fault or a wrong position forces a return or a landing."""
        inputs, config, charge, tick = self._inputs, self._config, context.charge, context.tick
        if tick % self._config.rate == 0 and charge is not None and config.battery_reserve is not None:
            here = self._shield.setpoint
            x, y = self._pad.place or (here[0], here[1])
            way = self._site.way_to(context.reference, (x, y))
            tilt = None if context.odometry is None else context.odometry.orientation
            self._endurance.is_exposed = self._faults.expects_battery_change and not context.neighbours.is_apart
            self._endurance.delay = TRAFFIC_PATIENCE_S * self._site.passes_lost(context.neighbours, (x, y))
            self._endurance.update(tick * config.period, charge, here, (x, y, self._pad.cruise), way, tilt)
        self._endurance.must_return = self._endurance.must_return or self._faults.has_lost_charge
        returns = self._endurance.must_return or self._active_orders.is_finished or self.is_left_behind
        inputs.forced = Descent.HOME if returns else Descent.NONE
        must_land = inputs.unfit is not None and inputs.unfit.reason in (Reason.MISPLACED, Reason.LEFT)
        if must_land or self._faults.expired is not None or (inputs.drained and self._life.halted is not None):
            inputs.forced = Descent.HERE

    def _watch_climb(self, context: TickContext) -> None:
        """Check whether the climb after a take-off has reached its altitude, or has taken too long."""
        vehicle = self._vehicle.state
        climbs = self._cycle.state is LifeState.TAKING_OFF and (vehicle is None or vehicle is LifeState.IN_SWARM)
        self._climbing = self._climbing + 1 if climbs else 0
        self._inputs.climbed = climbs and (
            context.here.numbers[2] >= self._climb_to - NEAR or self._climbing > _CLIMB_S * self._config.rate
        )

    # After it has advanced

    def observe(self, now: TickContext) -> None:
        """Advance the landing. During its last part, the altitude band is open at the bottom."""
        life, vehicle = self._life, self._vehicle.state
        if self._cycle.descent is not Descent.NONE or self._landing is not None or life.is_forced:
            self._land(now, life.is_cut_off)
        landing = self._landing
        life.has_spot = landing is not None
        life.is_down = landing is not None and landing.phase is LandingPhase.DOWN
        passes_floor = landing is not None and landing.passes_floor(vehicle is not None)
        reserves = passes_floor and vehicle is LifeState.IN_SWARM
        self._shield.descend(reserves, life.ground + self._pad.ground, life.is_forced)
        if passes_floor:
            self._shield.filter.confine(self._geofence.wall, (-math.inf, self._geofence.band[1]))

    def _land(self, context: TickContext, cut_off: bool) -> None:
        """Begin, advance or end the landing. Once the autopilot has it, it outlasts its cause and keeps its column."""
        cycle, inputs, landing, vehicle = self._cycle, self._inputs, self._landing, self._vehicle.state
        # without a driver, `OrderedDescent` lowers the robot to the bottom of the altitude band
        if vehicle is None and cycle.descent is Descent.HERE:
            self._landing = None
            self._intents.errand = None
            self._life.is_forced = self._flies and self._faults.cut_off_ticks >= LANDING_PATIENCE_S * self._config.rate
        elif (cycle.descent is Descent.NONE and not cycle.released) or (self._flies and cycle.state in _NOT_LANDING):
            self._landing = None
            self._intents.errand = None
            self._life.is_forced = False
            inputs.arrived = False
            inputs.released = False
        elif not cycle.released and cycle.state not in _NOT_LANDING:
            if landing is None or (landing.descent is not cycle.descent and landing.phase is LandingPhase.APPROACH):
                landing = self._landing = self._begin_landing(context)
            landing.advance(context, inputs, cut_off, self.awaits_territory, self._endurance.must_land)
            self._life.is_forced = landing.is_forced
            inputs.arrived = not landing.returns
            is_blind = self._faults.has_lost_pose and not self._config.stacked  # else another drone may be below
            inputs.released = landing.gives_up or is_blind or landing.phase is LandingPhase.DOWN

    def _begin_landing(self, context: TickContext) -> Landing:
        descent, pad = self._cycle.descent, self._pad
        x, y, z = context.here.numbers
        what = "landing"
        if descent is Descent.HOME and pad.place is not None:
            what = "returning home"
            x, y = pad.place
            z = max(z, pad.cruise)
        self._intents.errand = self._cause(what)
        lowest = pad.cruise if self._config.vehicle.trails and not self._config.anywhere else math.inf
        landing = Landing(self._config, self._geofence, self._site, descent, (x, y, z), pad.ground, pad.top, lowest)
        self._site.review(context.neighbours, context.reference, False, landing.returns)
        return landing

    def _cause(self, what: str) -> Hold:
        """Return why the robot does `what`: it lands, or returns home."""
        orders, descent, must_return = self._active_orders, self._cycle.descent, self._endurance.must_return
        if orders.disarmed is not None or (orders.descent >= descent and not orders.rearmed):
            return Hold(Reason.ORDERED_DOWN, f"{what}, as ordered")
        if (fault := self._faults.expired) is not None:
            return Hold(fault.reason, f"{what}: {fault.text}")
        if orders.is_finished and descent is Descent.HOME and not must_return:
            return Hold(Reason.FINISHED, f"{what}: its work is done")
        if self.is_left_behind and not must_return:
            return Hold(Reason.NO_QUORUM, f"{what}: the majority has left")
        why = "its charge is unknown" if self._faults.has_lost_charge else "low battery"
        return self._inputs.unfit or Hold(Reason.LOW_BATTERY, f"{what}: {why}")

    # The source of motion

    def intent(self) -> Intent | None:
        return Intent(steer=self._steer) if self._life.has_goal else None

    def _steer(self, situation: Situation) -> Override:
        context = context_of(situation)
        goal = self._goal(context)
        if not self._is_vertical:
            return Override(self._mission.travel(situation, goal), hurries=True, yields=False)
        x, y, z = (goal - context.reference).tolist()
        speed = min(self._speed, math.sqrt(max(norm(x, y, z), 1.0) * self._mission.braking))
        velocity = saturate(np.array([x, y, max(z, -SINKING * self._speed)]), speed)
        return Override(PreferredVelocity(velocity, arrived=False, keeps_course=True), hurries=True, yields=False)

    def _goal(self, context: TickContext) -> Array:
        """Return the target of the climb or the landing, (3,) m."""
        if self._landing is not None and not self._must_climb:
            return self._landing.goal(self._vehicle.state is not None, self._life.ground)
        x, y, _ = context.here.numbers
        return np.array([x, y, self._climb_to])

    @property
    def _climb_to(self) -> float:
        """The altitude at which a take-off ends, m: the start altitude, or a lower ordered one."""
        ordered = self._active_orders.altitude
        x, y, _ = self._shield.setpoint
        return self._geofence.level_at(x, y, self._pad.cruise if ordered is None else min(self._pad.cruise, ordered))

    @property
    def _is_vertical(self) -> bool:
        """Whether the goal is straight above or below."""
        return self._landing is None or self._landing.phase is not LandingPhase.APPROACH or self._must_climb

    @property
    def _must_climb(self) -> bool:
        """Whether a pilot or a failsafe has left the drone too low to fly to its landing spot."""
        landing, tail = self._landing, self._shield.tail
        x, y, z = self._shield.setpoint
        if landing is None or landing.phase is not LandingPhase.APPROACH or tail is None or self._life.is_forced:
            return False
        return self._flies and min(z, tail[2]) < self._geofence.bottom(x, y)

    def _follow_ground(self, proposal: MotionProposal) -> None:
        ground, here = self._geofence.height_limits, self._shield.peers.here
        assert ground is not None
        proposal.velocity = over_ground(ground, self._config.vehicle, here, proposal.velocity, self._speed)


class SortieFeed(LifeCycleFeed):
    def __init__(self, sortie: SortieControl) -> None:
        self._sortie = sortie

    def held_segment(self) -> HeldSegment | None:
        return self._sortie.column()

    def watch(self, context: TickContext, cut_off: Hold | None, unheard: Hold | None) -> None:
        self._sortie.watch(context, cut_off, unheard)
