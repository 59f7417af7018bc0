"""Drives a robot's life cycle from its position and its neighbours: take-off clearance, climb, return and landing.

A *sortie* is one flight from take-off to landing. A drone's *column* is the vertical line between the ground and the
altitude band, in which its autopilot takes off or lands. The drone broadcasts the column as its segment
(`safety.trail`), so the separation constraint keeps other robots out of it. A robot is *cut off* while it lacks
the state updates that it needs to move (`Shield.cut_off`).
"""

from __future__ import annotations

import math
from typing import Final

import numpy as np

from swarm_consensus.flight.endurance import Endurance
from swarm_consensus.flight.flight_times import FlightTimes
from swarm_consensus.flight.landing import LANDING_PATIENCE_S, NEAR, TRAFFIC_PATIENCE_S, Landing, LandingPhase
from swarm_consensus.flight.landing_site import NOISE, LandingSite
from swarm_consensus.robot.active_orders import ActiveOrders
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.disk import Disk
from swarm_consensus.robot.failures import InternalErrors
from swarm_consensus.robot.life.arming import Arming
from swarm_consensus.robot.life.fault_timers import FaultTimers
from swarm_consensus.robot.life.life_cycle import ON_GROUND, LifeCycle, LifeCycleInputs
from swarm_consensus.robot.life.local_orders import LocalOrders
from swarm_consensus.robot.life.pad import Pad
from swarm_consensus.robot.life.vehicle_monitor import VehicleMonitor
from swarm_consensus.robot.messages import NOT_ARMED, Descent, LifeState
from swarm_consensus.robot.planning.geofence import Geofence
from swarm_consensus.robot.planning.navigation import PathPlanner
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.robot.tracking.body import VehicleControl
from swarm_consensus.safety.reasons import Hold, Reason
from swarm_consensus.safety.shield import Shield
from swarm_consensus.utilities.arrays import Array

_CLIMB_S: Final = 10.0  # maximum duration of the climb to the start altitude, which other robots may block
_NOT_LANDING: Final = ON_GROUND | {LifeState.PILOT, LifeState.LANDED}
_HALTED: Final = Hold(Reason.HALTED, "halted")
_ORDERS_UNKNOWN: Final = Hold(Reason.ORDERS_UNKNOWN, "waiting for the log to confirm the orders in force")
_AT_HOME: Final = Hold(Reason.ORDERED_DOWN, "at home: waiting for an order to resume")
_RELEASED: Final = Hold(Reason.ORDERED_DOWN, "landing")


class SortieControl:
    """Feeds one robot's `LifeCycle` in each tick, and provides the goal of its climb or landing.

    `disk` stores the robot's local orders across restarts. While it fails, the robot stops, and a drone lands in time.
    So it does once `errors` has stopped it.
    """

    def __init__(
        self,
        config: AgentConfig,
        shield: Shield,
        active_orders: ActiveOrders,
        geofence: Geofence,
        planner: PathPlanner,
        disk: Disk,
        errors: InternalErrors,
    ) -> None:
        self._shield = shield
        self._control = VehicleControl()
        self._config = config
        self._active_orders = active_orders
        self._geofence = geofence
        self._flies: bool = config.vehicle.dims == 3
        self.orders = LocalOrders(config, active_orders, disk)
        flown = config.restarted and self.orders.flown
        self.life = LifeCycle(active_orders, config.rate, self._flies, config.restarted, flown)
        self.vehicle = VehicleMonitor(config, self.life)
        self._inputs = LifeCycleInputs()
        self._arming = Arming(config)
        self._site = LandingSite(config, geofence, planner)
        self._pad = Pad(config, self.orders.pad)
        times = FlightTimes(config.vehicle, config.roster[config.index].speed, self._pad.top, config.terrain)
        self._endurance = Endurance(config.battery_reserve or 0.0, times)
        if self._pad.was_left:
            self.life.note_interrupted()
        self.faults = FaultTimers(config, disk, errors)
        self._landing: Landing | None = None
        self._climbing = 0  # ticks for which the robot has been climbing
        self._no_clearance: Hold | None = None
        self.halted: Hold | None = None
        self.stops = False  # command zero velocity instead of tracking the setpoint
        self.is_forced = False  # the robot may move although it is cut off, because it must land
        self.uncontrolled = False  # the vehicle has moved without the safety filter, and has not rejoined since
        self.awaits_territory = False  # its return waits until it has claimed or released one
        self.is_left_behind = False  # the robots that go home would leave it without a quorum, so it returns too
        self.cause: Hold | None = None  # reason for the current return or landing

    def control(self) -> VehicleControl:
        """Return who controls the vehicle. The result is valid until the next call."""
        control, vehicle = self._control, self.vehicle
        control.away = "" if vehicle.hold is None else vehicle.hold.text
        control.uncontrolled = self.uncontrolled
        x, y, _ = self._shield.setpoint
        control.carried = self.unpowered
        control.column = self.column
        control.floor = self._geofence.bottom(x, y)
        control.top = 0.0 if vehicle.is_lost else self._pad.top  # without a position it does not take off
        control.horizontal = vehicle.horizontal
        control.vertical = vehicle.vertical
        control.fence = self._geofence.enclosure
        return control

    @property
    def idle(self) -> Hold | None:
        """Why the vehicle must not even track its setpoint, or None."""
        return _ORDERS_UNKNOWN if self._active_orders.uncertain else NOT_ARMED if self.unpowered else None

    @property
    def sinks(self) -> bool:
        """Whether the robot descends vertically from wherever it is."""
        return self._active_orders.descends and not self.has_goal

    @property
    def _is_down(self) -> bool:
        return self._landing is not None and self._landing.phase is LandingPhase.DOWN

    @property
    def column(self) -> LifeState | None:
        """READY, TAKING_OFF or LANDING while the robot occupies its column under the autopilot's control; else None."""
        vehicle = self.vehicle.state
        if vehicle is None or vehicle is LifeState.IN_SWARM or not self._config.vehicle.trails:
            return None
        if vehicle in ON_GROUND and not (vehicle is LifeState.BOOTING and self.life.active):
            return LifeState.TAKING_OFF if self.life.motors == "armed" else LifeState.READY
        if vehicle in (LifeState.ARMED, LifeState.TAKING_OFF):
            return LifeState.TAKING_OFF
        return vehicle if vehicle is LifeState.LANDING and not self.uncontrolled else None

    @property
    def has_goal(self) -> bool:
        """Whether the robot climbs after its take-off, returns or lands."""
        return self._landing is not None or self.life.climbs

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
        return self._is_down or self.vehicle.state in ON_GROUND or self.life.state is LifeState.LANDED

    @property
    def lands_if_cut_off(self) -> bool:
        return self.vehicle.state is LifeState.IN_SWARM and not self.has_landed

    def return_unless_it_can_wait(self) -> bool:
        """Begin the return if the charge would not last through another drone's battery change; return whether so."""
        self._endurance.must_return = self._endurance.must_return or not self._endurance.can_wait
        return self._endurance.must_return

    def way_to(self, here: Array, place: tuple[float, float]) -> float:
        """Return the length of the path around the obstacles to a point, m."""
        return self._site.way_to(here, place)

    @property
    def unpowered(self) -> bool:
        """Whether a vehicle without a driver is disarmed. It does not hold its position, so a person may carry it."""
        return self.vehicle.state is None and self.life.motors == "disarmed"

    def forget_start(self) -> None:
        """Take the next position as the point that ``home`` returns to, unless a flight is under way."""
        self._pad.place = self._pad.place if self._pad.was_left else None

    @property
    def resumes_flight(self) -> bool:
        """Whether the node has started during the drone's flight, as both its disk and its driver say."""
        return self._pad.was_left and self.vehicle.state is not None and self.vehicle.state not in ON_GROUND

    def boot(self, tick: int) -> None:
        """Advance the life cycle before the robot has its first position."""
        self._inputs.vehicle = self.vehicle.state
        self._step(tick)

    def observe(self, context: TickContext, unfit: Hold | None, cut_off: Hold | None, unheard: Hold | None) -> None:
        """Advance the life cycle by one tick, and request its landing and its geofence of the shield.

        Each of the last three arguments is a reason to stop, or None. `unfit`: a start check fails. `cut_off`: the
        robot lacks recent states of a majority or of a linked neighbour. `unheard`: another robot has not acknowledged
        this one yet.
        """
        inputs, active_orders, tick, vehicle = self._inputs, self._active_orders, context.tick, self.vehicle.state
        self._watch_halts(tick)
        self._watch_faults(context.charge, cut_off is not None)
        inputs.vehicle = vehicle
        inputs.located = True
        inputs.unfit = unfit
        if unfit is None:
            self.orders.note_checked()
            self._pad.place = self._pad.place or (context.neighbours.here.x, context.neighbours.here.y)
        if vehicle is None:
            self._watch_direct(context, unfit is None)
        elif vehicle in ON_GROUND:
            unsafe = self.faults.grounding or cut_off or unheard or self._shield.filter.perception.fault
            self._watch_ground(context, unsafe)
        else:
            self._watch_flight(context)
        self._watch_climb(context)

        self._step(tick)

        lands = _RELEASED if self.life.descent is not Descent.NONE else None
        active_orders.stop = self.halted or active_orders.disarmed or lands
        if lands is not None or self._landing is not None or self.is_forced:
            self._land(context, cut_off is not None)
        self._request_limits()

    def _watch_halts(self, tick: int) -> None:
        """Find the halt that holds the robot. A local halt also stops the vehicle, and yields to no other order."""
        self.stops = self.orders.halts(tick)
        if self.stops:
            self.halted = _HALTED
        else:
            self.halted = None if self._active_orders.halt_yields else self._active_orders.halted
        self._inputs.halted = self.halted is not None

    def _watch_faults(self, charge: float | None, cut_off: bool) -> None:
        """Check the battery, and advance the timers of the faults that force a landing if they last."""
        inputs, reserve = self._inputs, self._config.battery_reserve
        self.faults.note_charge(charge is not None)
        inputs.drained = charge is not None and reserve is not None and charge <= reserve
        self.faults.note_contact(cut_off, charge is not None and not inputs.drained)
        is_cut_off = (cut_off and not self.faults.awaits_grounded) or self._active_orders.uncertain
        is_free = not cut_off and self.vehicle.state is LifeState.IN_SWARM and self.halted is None
        is_low = is_free and self._is_below_floor(self._shield.setpoint[2])
        self.faults.update(is_cut_off, self.vehicle.state is LifeState.FAILSAFE, is_low)

    def _is_below_floor(self, altitude: float) -> bool:
        """Return whether an altitude, m, is too near the terrain for the drone to move horizontally from its place."""
        rule, (x, y, _) = self._geofence.ground_rule, self._shield.setpoint
        return rule is not None and altitude < rule.limits(x, y, x, y)[0]

    def _watch_climb(self, context: TickContext) -> None:
        """Check whether the climb after a take-off has reached its altitude, or has taken too long."""
        vehicle = self.vehicle.state
        climbs = self.life.state is LifeState.TAKING_OFF and (vehicle is None or vehicle is LifeState.IN_SWARM)
        self._climbing = self._climbing + 1 if climbs else 0
        self._inputs.climbed = climbs and (
            context.here.numbers[2] >= self._climb_to - NEAR or self._climbing > _CLIMB_S * self._config.rate
        )

    def _request_limits(self) -> None:
        """Give the shield the geofence, which is open at the bottom during the last part of a landing."""
        band, landing, vehicle = self._geofence.band, self._landing, self.vehicle.state
        passes_floor = landing is not None and landing.passes_floor(vehicle is not None)
        self._shield.land(
            passes_floor and vehicle is LifeState.IN_SWARM, self._below + self._pad.ground, self.is_forced
        )
        self._shield.filter.keep(self._geofence.wall, (-math.inf, band[1]) if passes_floor else band)

    @property
    def _below(self) -> float:
        """The altitude of the terrain below the setpoint, m."""
        x, y, _ = self._shield.setpoint
        return self._geofence.ground(x, y)

    def _step(self, tick: int) -> None:
        life, active_orders, vehicle = self.life, self._active_orders, self.vehicle.state
        life.step(tick, self._inputs)
        self._pad.is_left = self._pad.is_left or life.active or life.state is LifeState.IN_SWARM
        if self._flies and (vehicle in (LifeState.PREFLIGHT, LifeState.READY) or life.state is LifeState.LANDED):
            self.orders.note_ground(tick, self._pad.is_left)
            self._pad.is_left = False
            self._pad.was_left = False
        active_orders.motors = life.motors
        active_orders.descends = life.descent is not Descent.NONE and (
            vehicle is not None or active_orders.descent is not Descent.NONE or self._arming.sinks
        )
        if vehicle is None:
            return
        if life.active:
            place = self._pad.place
            self.orders.note_flight(None if place is None else (place[0], place[1], self._pad.ground))
        if life.state in (LifeState.PILOT, LifeState.FAILSAFE):
            self.uncontrolled = True
        elif vehicle in (LifeState.PREFLIGHT, LifeState.READY) and not self.vehicle.is_lost:  # it stands in its column
            self.uncontrolled = False
        elif life.released:
            self.uncontrolled = self.uncontrolled or (vehicle is LifeState.IN_SWARM and not self._is_down)
        elif vehicle is LifeState.IN_SWARM or life.motors == "armed":
            self.uncontrolled = False

    def _watch_direct(self, context: TickContext, started: bool) -> None:
        """Update the life cycle's inputs for a vehicle without a driver."""
        inputs, disarmed, here = self._inputs, self._active_orders.disarmed, context.neighbours.here
        if started and (disarmed is not None or self._arming.stage != "armed"):
            lowest = self._geofence.above_ground(here.x, here.y, -math.inf)
            low = max(self._geofence.band[0], lowest - self._config.vehicle.headroom)
            self._arming.look("" if disarmed is None else disarmed.text, context.reference, context.odometry, low)
        inputs.resting = self._arming.stage
        inputs.low = self._flies and here.z < self._geofence.bottom(here.x, here.y)
        if self.life.descent is not Descent.HOME:
            inputs.released = not self._flies or here.z < self._below + self._pad.ground + NEAR

    def _watch_ground(self, context: TickContext, unsafe: Hold | None) -> None:
        """Check whether the drone may take off from its position."""
        inputs, reserve, charge = self._inputs, self._config.battery_reserve, context.charge
        if self.life.active and self.vehicle.state is LifeState.BOOTING:  # the driver has restarted in flight
            self._watch_flight(context)
            return
        inputs.forced = Descent.NONE
        inputs.low = False
        inputs.released = False
        self._endurance.reset()
        self.is_left_behind = False
        if self.life.motors == "armed":
            here = context.neighbours.here
            self._pad.place = (here.x, here.y)
            self._pad.ground = min(min(here.z, here.w) - self._below, self._config.vehicle.height)
        if context.tick % self._config.rate == 0 or inputs.blocked is not self._no_clearance:
            self._no_clearance = self._clearance(context)
        inputs.blocked = unsafe or self._no_clearance
        if inputs.unfit is None and self.faults.has_lost_charge:
            inputs.unfit = Hold(Reason.LOW_BATTERY, "its charge is unknown: check the battery's monitor")
        if inputs.unfit is None and reserve is not None and charge is not None and charge < self._endurance.for_takeoff:
            text = f"battery at {100 * charge:.0f} %, must be {100 * self._endurance.for_takeoff:.0f} % for a take-off"
            inputs.unfit = Hold(Reason.LOW_BATTERY, f"{text}: change it")

    def _clearance(self, context: TickContext) -> Hold | None:
        """In the region of a lost robot a drone can only move away from it, which it may not do below the floor."""
        neighbours, must_climb = context.neighbours, self._is_below_floor(self._below + self._pad.top)
        for robot in neighbours.placed:
            unsure = neighbours.places.rho[robot] if must_climb else self._shield.base_case.uncertainty(robot)
            unsure = unsure if neighbours.is_stationary(robot) else 0.0
            lack = neighbours.margins.contact[robot] + unsure - neighbours.gap(robot).distance
            if lack > NOISE:
                name, least = self._config.roster[robot].name, neighbours.margins.apart[robot] + unsure
                text = f"too close to {name} for a take-off: must be {least:.1f} m from it"
                return Hold(Reason.NO_CLEARANCE, text, name)
        if not self._site.is_open((context.neighbours.here.x, context.neighbours.here.y)):
            return Hold(Reason.NO_CLEARANCE, "too close to an obstacle or to the fence for a take-off: move it")
        return None

    def _watch_flight(self, context: TickContext) -> None:
        """Check whether a low battery, lost contact, a fault or a wrong position forces a return or a landing."""
        inputs, config, charge, tick = self._inputs, self._config, context.charge, context.tick
        if tick % self._config.rate == 0 and charge is not None and config.battery_reserve is not None:
            here = self._shield.setpoint
            x, y = self._pad.place or (here[0], here[1])
            way = self._site.way_to(context.reference, (x, y))
            tilt = None if context.odometry is None else context.odometry.orientation
            self._endurance.is_exposed = self.faults.expects_battery_change and not self._shield.territories.holds
            self._endurance.delay = TRAFFIC_PATIENCE_S * self._site.passes_lost(context.neighbours, (x, y))
            self._endurance.update(tick * config.period, charge, here, (x, y, self._pad.cruise), way, tilt)
        self._endurance.must_return = self._endurance.must_return or self.faults.has_lost_charge
        returns = self._endurance.must_return or self._active_orders.is_finished or self.is_left_behind
        inputs.forced = Descent.HOME if returns else Descent.NONE
        must_land = inputs.unfit is not None and inputs.unfit.reason in (Reason.MISPLACED, Reason.LEFT)
        if must_land or self.faults.expired is not None or (inputs.drained and self.halted is not None):
            inputs.forced = Descent.HERE

    def _land(self, context: TickContext, cut_off: bool) -> None:
        """Begin, advance or end the landing. Once the autopilot has it, it outlasts its cause and keeps its column."""
        life, inputs, landing, vehicle = self.life, self._inputs, self._landing, self.vehicle.state
        # without a driver, `BehaviourArbiter` lowers the robot to the bottom of the altitude band
        if vehicle is None and life.descent is Descent.HERE:
            self._landing = None
            self.cause = None
            self.is_forced = self._flies and self.faults.cut_off_ticks >= LANDING_PATIENCE_S * self._config.rate
        elif (life.descent is Descent.NONE and not life.released) or (self._flies and life.state in _NOT_LANDING):
            self._landing = None
            self.cause = None
            self.is_forced = False
            inputs.arrived = False
            inputs.released = False
        elif not life.released and life.state not in _NOT_LANDING:
            if landing is None or (landing.descent is not life.descent and landing.phase is LandingPhase.APPROACH):
                landing = self._landing = self._begin_landing(context)
            landing.advance(context, inputs, cut_off, self.awaits_territory, self._endurance.must_land)
            self.is_forced = landing.is_forced
            inputs.arrived = not landing.returns
            is_blind = self.faults.has_lost_pose and not self._config.stacked  # else another drone may be below
            inputs.released = landing.gives_up or is_blind or landing.phase is LandingPhase.DOWN

    def _begin_landing(self, context: TickContext) -> Landing:
        descent, active_orders, (x, y, z) = self.life.descent, self._active_orders, context.here.numbers
        what = "landing"
        if descent is Descent.HOME and self._pad.place is not None:
            what, (x, y), z = "returning home", self._pad.place, max(z, self._pad.cruise)
        if active_orders.disarmed is not None or (active_orders.descent >= descent and not active_orders.rearmed):
            self.cause = Hold(Reason.ORDERED_DOWN, f"{what}, as ordered")
        elif (fault := self.faults.expired) is not None:
            self.cause = Hold(fault.reason, f"{what}: {fault.text}")
        elif active_orders.is_finished and descent is Descent.HOME and not self._endurance.must_return:
            self.cause = Hold(Reason.FINISHED, f"{what}: its work is done")
        elif self.is_left_behind and not self._endurance.must_return:
            self.cause = Hold(Reason.NO_QUORUM, f"{what}: the majority has left")
        else:
            why = "its charge is unknown" if self.faults.has_lost_charge else "low battery"
            self.cause = self._inputs.unfit or Hold(Reason.LOW_BATTERY, f"{what}: {why}")
        pad = self._pad
        lowest = pad.cruise if self._config.vehicle.trails and not self._config.anywhere else math.inf
        landing = Landing(self._config, self._geofence, self._site, descent, (x, y, z), pad.ground, pad.top, lowest)
        self._site.review(context.neighbours, context.reference, False, landing.returns)
        return landing

    def hold(self) -> Hold | None:
        """Return why the life cycle keeps a robot where it is, or None."""
        life, vehicle = self.life, self.vehicle.state
        if vehicle is None:
            if self._arming.reason_to_hold is not None:
                disarmed = self._active_orders.disarmed
                return disarmed or Hold(Reason.TRACKING_ERROR, self._arming.reason_to_hold)
            return self.halted or life.hold or (_AT_HOME if self._is_down and not self._flies else None)
        return self.halted or (_RELEASED if life.released else None)

    def goal(self, context: TickContext) -> Array:
        """Return the target of the climb or the landing, (3,) m."""
        if self._landing is not None and not self._must_climb:
            return self._landing.goal(self.vehicle.state is not None, self._below)
        x, y, _ = context.here.numbers
        return np.array([x, y, self._climb_to])

    @property
    def _climb_to(self) -> float:
        """The altitude at which a take-off ends, m: the start altitude, or a lower ordered one."""
        ordered = self._active_orders.altitude
        x, y, _ = self._shield.setpoint
        return self._geofence.level_at(x, y, self._pad.cruise if ordered is None else min(self._pad.cruise, ordered))

    @property
    def is_vertical(self) -> bool:
        """Whether the goal is straight above or below."""
        return self._landing is None or self._landing.phase is not LandingPhase.APPROACH or self._must_climb

    @property
    def _must_climb(self) -> bool:
        """Whether a pilot or a failsafe has left the drone too low to fly to its landing spot."""
        landing, (x, y, z), tail = self._landing, self._shield.setpoint, self._shield.tail
        if landing is None or landing.phase is not LandingPhase.APPROACH or tail is None or self.is_forced:
            return False
        return self._flies and min(z, tail[2]) < self._geofence.bottom(x, y)
