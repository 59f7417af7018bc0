"""Feeds a robot's life cycle with its orders, its faults and the state of its vehicle.

A robot is *cut off* while it lacks the state updates that it needs to move (`Shield.cut_off`).
"""

from __future__ import annotations

import math
from typing import Final

from mypy_extensions import mypyc_attr

from swarm_consensus.robot.active_orders import ActiveOrders
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.disk import Disk
from swarm_consensus.robot.failures import InternalErrors
from swarm_consensus.robot.life.arming import Arming
from swarm_consensus.robot.life.fault_timers import FaultTimers
from swarm_consensus.robot.life.life_cycle import ON_GROUND, LifeCycle, LifeCycleInputs
from swarm_consensus.robot.life.local_orders import LocalOrders
from swarm_consensus.robot.life.pad import NEAR, Pad
from swarm_consensus.robot.life.vehicle_monitor import VehicleMonitor
from swarm_consensus.robot.messages import NOT_ARMED, Descent, LifeState
from swarm_consensus.robot.planning.geofence import Geofence
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.robot.tracking.body import HeldSegment, VehicleControl
from swarm_consensus.safety.reasons import Hold, Reason
from swarm_consensus.safety.shield import Shield

_HALTED: Final = Hold(Reason.HALTED, "halted")
_ORDERS_UNKNOWN: Final = Hold(Reason.ORDERS_UNKNOWN, "waiting for the log to confirm the orders in force")
_AT_HOME: Final = Hold(Reason.ORDERED_DOWN, "at home: waiting for an order to resume")
_RELEASED: Final = Hold(Reason.ORDERED_DOWN, "landing")


@mypyc_attr(allow_interpreted_subclasses=True)
class LifeCycleFeed:
    """What an extension adds to the inputs of the life cycle. The base class adds nothing."""

    def held_segment(self) -> HeldSegment | None:
        """Return the segment within which an autopilot moves the vehicle in this tick, or None."""
        return None

    def watch(self, context: TickContext, cut_off: Hold | None, unheard: Hold | None) -> None:
        """Add to `LifeControl.inputs`, before the life cycle advances."""


class LifeControl:
    """Call `observe` in each tick.

    `disk` stores the robot's local orders across restarts. While it fails, the robot stops, and a drone lands in time.
    So it does once `errors` has stopped it.
    """

    def __init__(
        self,
        config: AgentConfig,
        shield: Shield,
        active_orders: ActiveOrders,
        geofence: Geofence,
        disk: Disk,
        errors: InternalErrors,
    ) -> None:
        self._shield = shield
        self._control = VehicleControl()
        self._config = config
        self._active_orders = active_orders
        self._geofence = geofence
        self._arming = Arming(config)
        self.flies: bool = config.vehicle.dims == 3
        self.orders = LocalOrders(config, active_orders, disk)
        flown = config.restarted and self.orders.flown
        self.cycle = LifeCycle(active_orders, config.rate, self.flies, config.restarted, flown)
        self.vehicle = VehicleMonitor(config, self.cycle)
        self.inputs = LifeCycleInputs()
        self.pad = Pad(config, self.orders.pad)
        if self.pad.was_left:
            self.cycle.note_interrupted()
        self.faults = FaultTimers(config, disk, errors)
        self.halted: Hold | None = None
        self.stops = False  # command zero velocity instead of tracking the setpoint
        self.uncontrolled = False  # the vehicle has moved without the safety filter, and has not rejoined since
        self.is_cut_off = False
        # An extension sets the rest.
        self.feed = LifeCycleFeed()
        self.has_spot = False  # the robot is on its way to where it will come to rest, or is there
        self.is_down = False  # it has reached that spot
        self.is_forced = False  # it may move although it is cut off, because it must land

    def control(self) -> VehicleControl:
        """Return who controls the vehicle. The result is valid until the next call."""
        control, vehicle = self._control, self.vehicle
        control.away = "" if vehicle.hold is None else vehicle.hold.text
        control.uncontrolled = self.uncontrolled
        x, y, _ = self._shield.setpoint
        control.carried = self.unpowered
        control.held = self.feed.held_segment()
        control.floor = self._geofence.bottom(x, y)
        control.horizontal = vehicle.horizontal
        control.vertical = vehicle.vertical
        control.fence = self._geofence.enclosure
        return control

    @property
    def idle(self) -> Hold | None:
        """Why the vehicle must not even track its setpoint, or None."""
        if self._active_orders.uncertain:
            return _ORDERS_UNKNOWN
        return NOT_ARMED if self.unpowered else None

    @property
    def sinks(self) -> bool:
        """Whether the robot descends vertically from wherever it is."""
        return self._active_orders.descends and not self.has_goal

    @property
    def has_goal(self) -> bool:
        """Whether the robot climbs after its take-off, returns or lands."""
        return self.has_spot or self.cycle.climbs

    @property
    def unpowered(self) -> bool:
        """Whether a vehicle without a driver is disarmed. It does not hold its position, so a person may carry it."""
        return self.vehicle.state is None and self.cycle.motors == "disarmed"

    def forget_start(self) -> None:
        """Take the next position as the point that ``home`` returns to, unless a flight is under way."""
        self.pad.place = self.pad.place if self.pad.was_left else None

    @property
    def resumes_flight(self) -> bool:
        """Whether the node has started during the drone's flight, as both its disk and its driver say."""
        return self.pad.was_left and self.vehicle.state is not None and self.vehicle.state not in ON_GROUND

    def boot(self, tick: int) -> None:
        """Advance the life cycle before the robot has its first position."""
        self.inputs.vehicle = self.vehicle.state
        self._step(tick)

    def observe(self, context: TickContext, unfit: Hold | None, cut_off: Hold | None, unheard: Hold | None) -> None:
        """Advance the life cycle by one tick, and give the shield the geofence.

        Each of the last three arguments is a reason to stop, or None. `unfit`: a start check fails. `cut_off`: the
        robot lacks recent states of a majority or of a linked neighbour. `unheard`: another robot has not acknowledged
        this one yet.
        """
        inputs, active_orders = self.inputs, self._active_orders
        tick, vehicle = context.tick, self.vehicle.state
        self.is_cut_off = cut_off is not None
        self._watch_halts(tick)
        self._watch_faults(context.charge, cut_off is not None)
        inputs.vehicle = vehicle
        inputs.located = True
        inputs.unfit = unfit
        if unfit is None:
            self.orders.note_checked()
            self.pad.place = self.pad.place or (context.neighbours.here.x, context.neighbours.here.y)
        if vehicle is None:
            self._watch_direct(context, unfit is None)
        self.feed.watch(context, cut_off, unheard)

        self._step(tick)

        lands = _RELEASED if self.cycle.descent is not Descent.NONE else None
        active_orders.stop = self.halted or active_orders.disarmed or lands
        self._shield.filter.confine(self._geofence.wall, self._geofence.band)

    def _watch_halts(self, tick: int) -> None:
        """Find the halt that holds the robot. A local halt also stops the vehicle, and yields to no other order."""
        self.stops = self.orders.halts(tick)
        if self.stops:
            self.halted = _HALTED
        else:
            self.halted = None if self._active_orders.halt_yields else self._active_orders.halted
        self.inputs.halted = self.halted is not None

    def _watch_faults(self, charge: float | None, cut_off: bool) -> None:
        """Check the battery, and advance the timers of the faults that force a landing if they last."""
        inputs, reserve = self.inputs, self._config.battery_reserve
        self.faults.note_charge(charge is not None)
        inputs.drained = charge is not None and reserve is not None and charge <= reserve
        self.faults.note_contact(cut_off, charge is not None and not inputs.drained)
        is_cut_off = (cut_off and not self.faults.awaits_grounded) or self._active_orders.uncertain
        self.faults.update(is_cut_off, self.vehicle.state is LifeState.FAILSAFE)

    @property
    def ground(self) -> float:
        """The altitude of the terrain below the setpoint, m."""
        x, y, _ = self._shield.setpoint
        return self._geofence.ground(x, y)

    def _step(self, tick: int) -> None:
        cycle, active_orders, vehicle = self.cycle, self._active_orders, self.vehicle.state
        cycle.step(tick, self.inputs)
        self.pad.is_left = self.pad.is_left or cycle.active or cycle.state is LifeState.IN_SWARM
        if self.flies and (vehicle in (LifeState.PREFLIGHT, LifeState.READY) or cycle.state is LifeState.LANDED):
            self.orders.note_ground(tick, self.pad.is_left)
            self.pad.is_left = False
            self.pad.was_left = False
        active_orders.motors = cycle.motors
        active_orders.descends = cycle.descent is not Descent.NONE and (
            vehicle is not None or active_orders.descent is not Descent.NONE or self._arming.sinks
        )
        if vehicle is None:
            return
        if cycle.active:
            place = self.pad.place
            self.orders.note_flight(None if place is None else (place[0], place[1], self.pad.ground))
        if cycle.state in (LifeState.PILOT, LifeState.FAILSAFE):
            self.uncontrolled = True
        elif vehicle in (LifeState.PREFLIGHT, LifeState.READY) and not self.vehicle.is_lost:  # it stands in its column
            self.uncontrolled = False
        elif cycle.released:
            self.uncontrolled = self.uncontrolled or (vehicle is LifeState.IN_SWARM and not self.is_down)
        elif vehicle is LifeState.IN_SWARM or cycle.motors == "armed":
            self.uncontrolled = False

    def _watch_direct(self, context: TickContext, started: bool) -> None:
        """Update the life cycle's inputs for a vehicle without a driver."""
        inputs, disarmed, here = self.inputs, self._active_orders.disarmed, context.neighbours.here
        if started and (disarmed is not None or self._arming.stage != "armed"):
            lowest = self._geofence.above_ground(here.x, here.y, -math.inf)
            low = max(self._geofence.band[0], lowest - self._config.vehicle.headroom)
            self._arming.look("" if disarmed is None else disarmed.text, context.reference, context.odometry, low)
        inputs.resting = self._arming.stage
        inputs.low = self.flies and here.z < self._geofence.bottom(here.x, here.y)
        if self.cycle.descent is not Descent.HOME:
            inputs.released = not self.flies or here.z < self.ground + self.pad.ground + NEAR

    def hold(self) -> Hold | None:
        """Return why the life cycle keeps a robot where it is, or None."""
        cycle, vehicle = self.cycle, self.vehicle.state
        if vehicle is None:
            if self._arming.reason_to_hold is not None:
                disarmed = self._active_orders.disarmed
                return disarmed or Hold(Reason.TRACKING_ERROR, self._arming.reason_to_hold)
            return self.halted or cycle.hold or (_AT_HOME if self.is_down and not self.flies else None)
        return self.halted or (_RELEASED if cycle.released else None)
