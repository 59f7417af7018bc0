"""The life cycle of a robot, from power-on to landing, as a state machine without geometry.

::

    booting -> preflight -> ready -> armed -> taking_off -> in_swarm -> returning -> landing -> landed -> armed ...
                                                  any state in the air <-> pilot, failsafe

It enforces four rules:

- The motors start only on an `arm` that is newer than both the robot's start and its last landing. ``armed: true`` in
  the world file counts as one such order, given at power-on.
- A repair never starts the motors: an `arm` is cancelled if the vehicle is absent, fails a check or refuses it. Only
  ``armed: true`` waits for the vehicle's first boot.
- `land`, `home` and `disarm` are executed in every state, except while a pilot has control.
- The autopilot is ordered to land only once the robot *releases* the vehicle to it. The robot never revokes that order.
"""

from __future__ import annotations

from typing import Final

from swarm_consensus.robot.active_orders import ActiveOrders
from swarm_consensus.robot.messages import Descent, LifeState, Motors
from swarm_consensus.safety.reasons import Hold, Reason

ARM_VALID_S: Final = 10.0  # an unexecuted `arm` expires, so that the motors never start unexpectedly
CONTACT_S: Final = 20.0  # for which ``armed: true`` waits for an absent vehicle; later, a person has plugged it in
ON_GROUND: Final = frozenset({LifeState.BOOTING, LifeState.PREFLIGHT, LifeState.READY})  # as a driver reports them
# Faults that a person repairs at the drone. They cancel a pending `arm`, or else the repair would start the motors.
_BY_HAND: Final = frozenset({Reason.MISPLACED, Reason.NO_CLEARANCE, Reason.LOW_BATTERY})
_NEEDS_ORDER: Final = Hold(Reason.DISARMED, "on the ground, disarmed: waiting for an order to arm")


class LifeCycleInputs:
    """The inputs of the life cycle in one tick."""

    def __init__(self) -> None:
        # the driver's report; None: no driver, and the vehicle follows every command
        self.vehicle: LifeState | None = None
        self.located = False  # the robot has had a position
        self.unfit: Hold | None = None  # a failed start check
        self.blocked: Hold | None = None  # why the robot may not take off now
        self.halted = False
        self.forced: Descent = Descent.NONE  # required by a low battery or by lost contact
        self.drained = False  # the battery is at its reserve, or below
        self.low = False  # without a driver: the robot is below the altitude band
        self.climbed = False  # the robot has reached its start altitude
        self.arrived = False  # the robot is above its landing spot
        self.released = False  # the autopilot may complete the landing; without a driver: the robot is on the ground
        self.resting: Motors = "disarmed"  # without a driver: progress of a `disarm`


class LifeCycle:
    """The life-cycle state of one robot.

    `rate` is in ticks per second, and `flies` is true for a drone. `rejoins` is true after a restart, when the drone
    may be in the air. `flown` is true if it has flown before that restart.
    """

    def __init__(
        self, active_orders: ActiveOrders, rate: int, flies: bool, rejoins: bool = False, flown: bool = False
    ) -> None:
        self._active_orders = active_orders
        self._flies = flies
        self._rejoins = rejoins
        self._flown = flown
        self._valid = round(ARM_VALID_S * rate)
        self._spent: int | None = None  # an `arm` from before this tick is ignored
        self._at_boot = not rejoins  # ``armed: true`` applies; a restart does not know whether it was cancelled
        self._patience = round(CONTACT_S * rate)
        self._was_ready = False  # the vehicle's first boot is over
        self._why = ""  # the driver's explanation
        self._cancels = False  # `VehicleState.cancels`
        self._cancelled: int | None = None  # an `arm` up to this tick is cancelled
        self._cause = ""  # why
        self._explained: int | None = -1  # the order that `_cause` refers to, as in `ActiveOrders.arming_at`
        self._parked = False  # without a driver: the robot has landed
        self.climbs = False  # the robot has taken off, and has not reached its start altitude yet
        self._arrived = False
        self.active = False  # the driver has reported running motors, and no landing since
        self.released = False
        self.state: LifeState = LifeState.BOOTING
        self.motors: Motors = "disarmed"
        self.descent: Descent = Descent.NONE  # the descent being executed
        self.hold: Hold | None = None  # why the robot stays on the ground

    def note_interrupted(self) -> None:
        """Allow for a drone that is still in the air at a first start. On the ground, that start is an ordinary one."""
        self._rejoins = True

    def note_driver(self, why: str, cancels: bool) -> None:
        """Take the explanation of the driver's state, and whether it cancels any order to arm."""
        self._why = why
        self._cancels = cancels

    def step(self, tick: int, inputs: LifeCycleInputs) -> None:
        """Advance by one tick."""
        if self._spent is None:
            self._spent = tick
        vehicle, before = inputs.vehicle, self.descent
        self.descent = max(self._ordered(), inputs.forced)
        self.hold = None
        self._arrived = self.descent is before and (self._arrived or inputs.arrived)
        if vehicle is None:
            self._without_driver(tick, inputs, before)
        elif vehicle is LifeState.BOOTING and (self.active or self._rejoins):
            self.state = LifeState.FAILSAFE if self.active else vehicle
            self.motors = "disarmed" if self.released else "disarming"
            if self._at_boot and not self.active:
                self._cancel_on_fault(tick, inputs, vehicle)
        elif vehicle in ON_GROUND:
            self._on_ground(tick, inputs, vehicle)
        else:
            self._in_flight(inputs, vehicle)
        self._active_orders.cruises = self.state is LifeState.IN_SWARM

    def _ordered(self) -> Descent:
        active_orders = self._active_orders
        if active_orders.disarmed is not None:
            return Descent.HERE
        return Descent.NONE if active_orders.rearmed else active_orders.descent

    def _on_ground(self, tick: int, inputs: LifeCycleInputs, vehicle: LifeState) -> None:
        if self.active or self.released:
            self._spent = tick
            self._flown = True
        self.active = False
        self.released = False
        self._rejoins = False
        self._cancel_on_fault(tick, inputs, vehicle)
        given = self._active_orders.arming_at
        if self.descent is not Descent.NONE and given is not None:
            self._spent = max(self._spent or 0, given + 1)
        self.motors = "disarmed"
        self.hold = inputs.unfit or inputs.blocked
        if not inputs.located or vehicle is LifeState.BOOTING:
            self.state = LifeState.BOOTING
        elif inputs.unfit is not None or vehicle is LifeState.PREFLIGHT:
            self.state = LifeState.PREFLIGHT
            self.hold = inputs.unfit
        else:
            self.state = LifeState.LANDED if self._flown else LifeState.READY
            if not self._is_ordered():
                self.hold = _NEEDS_ORDER if inputs.blocked is None or self.descent else inputs.blocked
            elif self._is_cancelled() or (given is not None and tick - given > self._valid):
                cause = self._cause if self._is_cancelled() else f"it expired after {ARM_VALID_S:g} s"
                text = f"on the ground, disarmed: waiting for a new order to arm; the last was cancelled: {cause}"
                self.hold = inputs.blocked or Hold(Reason.DISARMED, text)
            elif inputs.blocked is None and not inputs.halted:
                self.motors = "armed"
                self.climbs = True
                self._parked = False

    def _cancel_on_fault(self, tick: int, inputs: LifeCycleInputs, vehicle: LifeState) -> None:
        """Cancel every `arm` so far while there is a fault whose repair would otherwise start the motors."""
        given = self._active_orders.arming_at
        self._was_ready = self._was_ready or vehicle is LifeState.READY
        if given is None and not self._was_ready and not self._cancels:
            is_absent = vehicle is LifeState.BOOTING and tick - (self._spent or 0) > self._patience
            faults = [self._why] if is_absent else []
        elif self._cancels or vehicle is not LifeState.READY:
            faults = [self._why]
        else:
            faults = [hold.text for hold in (inputs.unfit, inputs.blocked) if hold and hold.reason in _BY_HAND]
        if faults:
            if given != self._explained or not self._is_ordered():  # the first fault explains the cancellation
                self._cause = faults[0]
            self._cancelled = tick
            self._explained = given

    def _is_cancelled(self) -> bool:
        given = self._active_orders.arming_at
        return self._cancelled is not None and (given is None or given <= self._cancelled)

    def _is_ordered(self) -> bool:
        given = self._active_orders.arming_at
        if self.descent is not Descent.NONE or self._spent is None:
            return False
        return self._at_boot and not self._flown if given is None else self._spent <= given

    def _in_flight(self, inputs: LifeCycleInputs, vehicle: LifeState) -> None:
        self.active, descends = True, self.descent is not Descent.NONE
        if vehicle is LifeState.PILOT:
            self.released = False
            self.climbs = False
        # still in its reserved column, so it can abort by landing
        elif vehicle in (LifeState.ARMED, LifeState.TAKING_OFF):
            self.released = self.released or descends or inputs.halted or inputs.unfit is not None
        else:
            self.released = self.released or vehicle is LifeState.LANDING or (descends and inputs.released)
        self.motors = "disarmed" if self.released else "disarming" if descends else "armed"
        if vehicle is not LifeState.IN_SWARM:
            self.state = vehicle
        elif self.released:
            self.state = LifeState.LANDING
        else:
            self.state = self._in_control(inputs)

    def _in_control(self, inputs: LifeCycleInputs) -> LifeState:
        self.climbs = self.climbs and not inputs.climbed and self.descent is Descent.NONE
        if self.descent is Descent.NONE:
            return LifeState.TAKING_OFF if self.climbs or inputs.low else LifeState.IN_SWARM
        return LifeState.RETURNING if self.descent is Descent.HOME and not self._arrived else LifeState.LANDING

    def _without_driver(self, tick: int, inputs: LifeCycleInputs, before: Descent) -> None:
        """Advance a vehicle without a driver, which `disarm` and `land` only bring to rest."""
        # in the first tick of a return, `released` still describes the place where the robot is
        released = inputs.released and (self.descent is before or self.descent is not Descent.HOME)
        if self._flies and self.state is LifeState.LANDING and self.descent is Descent.HOME and released:
            self._parked = True
            self.released = True
        if self._parked:
            self._on_ground(tick, inputs, LifeState.READY)
        elif not inputs.located or inputs.unfit is not None:
            self.state = LifeState.PREFLIGHT if inputs.located else LifeState.BOOTING
            self.motors = self._before_start()
            self.hold = inputs.unfit
        else:
            self.state = self._in_control(inputs)
            self.motors = inputs.resting
            self._flown = self._flown or inputs.resting == "armed"
            if self.descent is not Descent.NONE and released:
                self.state = LifeState.LANDED if self._flown else LifeState.READY

    def _before_start(self) -> Motors:
        """Return the order for a driver that may not have reported yet; "disarming" starts no take-off or landing."""
        if self._active_orders.disarmed is not None and not self._rejoins:
            return "disarmed"
        return "disarming" if self._flies or self._active_orders.disarmed is not None else "armed"
