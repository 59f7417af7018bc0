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

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.arrays import Array
from swarm_consensus.robot.active_orders import ActiveOrders
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.disk import Disk
from swarm_consensus.robot.messages import NOT_ARMED, Descent, Fix, LifeState, TickInput
from swarm_consensus.robot.planning.geofence import Geofence
from swarm_consensus.robot.planning.navigation import PathPlanner
from swarm_consensus.robot.sortie.arming import Arming
from swarm_consensus.robot.sortie.endurance import TAKEOFF_MARGIN, Endurance
from swarm_consensus.robot.sortie.landing import LANDING_PATIENCE_S, NEAR, Landing, LandingPhase
from swarm_consensus.robot.sortie.landing_site import NOISE, LandingSite
from swarm_consensus.robot.sortie.life_cycle import ON_GROUND, LifeCycle, LifeCycleInputs
from swarm_consensus.robot.sortie.local_orders import LocalOrders
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.robot.tracking.body import VehicleControl
from swarm_consensus.robot.tracking.following import VehiclePose
from swarm_consensus.robot.vehicle import takeoff_altitude
from swarm_consensus.safety.reasons import Hold, Reason
from swarm_consensus.safety.shield import Shield

_CLIMB_S: Final = 10.0  # maximum duration of the climb to the start altitude, which other robots may block
_FAILSAFE_S: Final = 30.0  # for which a drone that does not follow commands may hover before its landing begins
_NOT_LANDING: Final = ON_GROUND | {LifeState.PILOT, LifeState.LANDED}
_HALTED: Final = Hold(Reason.HALTED, "halted")
_ORDERS_UNKNOWN: Final = Hold(Reason.ORDERS_UNKNOWN, "waiting for the log to confirm the orders in force")
_AT_HOME: Final = Hold(Reason.ORDERED_DOWN, "at home: waiting for an order to resume")
_RELEASED: Final = Hold(Reason.ORDERED_DOWN, "landing")
_GROUND: Final = 0.3  # m above its resting height, below which a vehicle that does not follow commands is on the ground
_BLIND_S: Final = 2.0  # time without odometry after which the driver's last report is distrusted
_GRAIN: Final = 0.1  # m, to which a growing bound is rounded up


class VehicleMonitor:
    """Derives from the driver's reports whether the vehicle follows commands, and the bound on its position error."""

    def __init__(self, config: AgentConfig, life: LifeCycle) -> None:
        self._config, self._life = config, life
        self._flies: bool = config.vehicle.dims == 3
        self.state: LifeState | None = None  # None: no driver has reported, or the robot is not a drone
        self.hold: Hold | None = None  # why the vehicle does not follow commands
        self.is_lost = False  # the vehicle has no position fix
        self.horizontal = self.vertical = 0.0  # m, position error beyond its localisation_m
        self._drift = 0.0  # m, bound on the drift since the fix was lost
        self._located = 0  # tick of the last odometry
        self._has_obeyed = False

    def observe(self, tick_input: TickInput, pose: VehiclePose | None) -> None:
        """Update from one tick's input."""
        report, away = tick_input.vehicle, tick_input.away
        if pose is not None:
            self._located = tick_input.tick
        if report is None and not away and self.state is None:
            self.hold, self._has_obeyed = None, True
            return
        state = self._guess(away, pose) if report is None else report.state
        self._has_obeyed = self._has_obeyed or state is LifeState.IN_SWARM
        if state is LifeState.IN_SWARM and tick_input.tick - self._located > _BLIND_S * self._config.rate:
            state = LifeState.FAILSAFE  # the driver may have died, and the autopilot may land at any time
        fix = Fix.GOOD if report is None else report.fix
        reason = Reason.VEHICLE if fix is Fix.GOOD else Reason.GNSS
        self.hold = Hold(reason, away) if away else None
        if report is not None and report.state is not LifeState.IN_SWARM and not away:
            self.hold = Hold(reason, f"the vehicle's state is {report.state.value}")
        self._life.note_driver(away or state.value, report is not None and report.cancels)
        self.state = state if self._flies else None
        self.is_lost = fix is Fix.LOST
        if fix is Fix.GOOD and state is not LifeState.BOOTING and pose is not None:
            self._drift = 0.0
        elif self.is_lost and self._flies and state not in ON_GROUND:
            self._drift += max(self._config.drift, self._config.vehicle.speed) * self._config.period
        if report is not None:
            horizontal, vertical = self._config.vehicle.localisation
            self.horizontal = max(report.horizontal - horizontal, 0.0) + math.ceil(self._drift / _GRAIN) * _GRAIN
            self.vertical = max(report.vertical - vertical, 0.0)

    def _guess(self, away: str, pose: VehiclePose | None) -> LifeState:
        """Return the state of a vehicle whose driver reports only whether it follows commands."""
        life = self._life
        if not away:
            return LifeState.IN_SWARM
        if pose is None:
            return LifeState.BOOTING
        if pose.position[2] < self._config.vehicle.height + _GROUND:
            return LifeState.READY
        if life.released:
            return LifeState.LANDING
        rises = self.state in (LifeState.READY, LifeState.TAKING_OFF) and life.motors == "armed"
        return LifeState.TAKING_OFF if rises or not self._has_obeyed else LifeState.FAILSAFE


class SortieControl:
    """Feeds one robot's `LifeCycle` in each tick, and provides the goal of its climb or landing.

    `disk` stores the robot's local orders across restarts. While it fails, the robot stops, and a drone lands in time.
    """

    def __init__(
        self,
        config: AgentConfig,
        shield: Shield,
        active_orders: ActiveOrders,
        geofence: Geofence,
        planner: PathPlanner,
        disk: Disk,
    ) -> None:
        self._shield, self._control = shield, VehicleControl()
        self._config, self._active_orders, self._geofence = config, active_orders, geofence
        me, model = config.roster[config.index], config.vehicle
        self._flies: bool = model.dims == 3
        self._rate: int = config.rate
        self.orders = LocalOrders(config, active_orders, disk)
        flown = config.restarted and self.orders.flown
        self.life = LifeCycle(active_orders, config.rate, self._flies, config.restarted, flown)
        self.vehicle = VehicleMonitor(config, self.life)
        self._inputs, self._arming = LifeCycleInputs(), Arming(config)
        self._site = LandingSite(config, geofence, planner)
        self._endurance = Endurance(config.battery_reserve or 0.0, me.speed)
        self._cruise: float = config.task.altitude if me.home is None else me.home[2]  # m, start altitude
        self.top: float = takeoff_altitude(model, config.altitude[0], self._cruise or math.inf)  # m, top of the column
        self.ground: float = model.height  # m, altitude of the body's centre at rest on the take-off point
        self._pad = None if me.home is None or config.start is not None else (me.home[0], me.home[1])  # m
        if (pad := self.orders.pad) is not None:
            self._pad, self.ground = (pad[0], pad[1]), pad[2]
            self.life.note_interrupted()
        self._is_up = False  # it has flown since it was last on the ground
        self._was_up = pad is not None  # the same before this start
        self._landing: Landing | None = None
        self._cut_off = self._climbing = 0  # ticks for which the robot has been cut off, and has been climbing
        self._failsafe = 0  # ticks for which the driver has been in FAILSAFE
        self._no_clearance: Hold | None = None
        self._disk, self._disk_fault_ticks = disk, 0
        self.disk_fault: Hold | None = None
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
        control.away, control.uncontrolled = "" if vehicle.hold is None else vehicle.hold.text, self.uncontrolled
        control.carried, control.column, control.floor = self.unpowered, self.column, self._geofence.band[0]
        control.top = 0.0 if vehicle.is_lost else self.top  # without a position it does not take off
        control.horizontal, control.vertical = vehicle.horizontal, vehicle.vertical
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
        return self._pad

    @property
    def homeward(self) -> tuple[float, float] | None:
        """The `pad`, while the robot is on its way there."""
        return self._pad if self._landing is not None and self._landing.returns else None

    @property
    def has_landed(self) -> bool:
        """Whether the robot has come to rest, so that it needs no more space than it occupies."""
        return self._is_down or self.vehicle.state in ON_GROUND or self.life.state is LifeState.LANDED

    @property
    def lands_if_cut_off(self) -> bool:
        return self.vehicle.state is LifeState.IN_SWARM and not self.has_landed

    def way_to(self, here: Array, place: tuple[float, float]) -> float:
        """Return the length of the path around the obstacles to a point, m."""
        return self._site.way_to(here, place)

    @property
    def unpowered(self) -> bool:
        """Whether a vehicle without a driver is disarmed. It does not hold its position, so a person may carry it."""
        return self.vehicle.state is None and self.life.motors == "disarmed"

    def forget_start(self) -> None:
        """Take the next position as the point that ``home`` returns to, unless a flight is under way."""
        self._pad = self._pad if self._was_up else None

    @property
    def resumes_flight(self) -> bool:
        """Whether the node has started during the drone's flight, as both its disk and its driver say."""
        return self._was_up and self.vehicle.state is not None and self.vehicle.state not in ON_GROUND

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
        self.stops = self.orders.halts(tick)
        self.halted = _HALTED if self.stops else None if active_orders.halt_yields else active_orders.halted
        self._cut_off = self._cut_off + 1 if cut_off is not None or active_orders.uncertain else 0
        self._watch_disk()
        self._failsafe = self._failsafe + 1 if vehicle is LifeState.FAILSAFE else 0
        inputs.vehicle, inputs.located, inputs.unfit, inputs.halted = vehicle, True, unfit, self.halted is not None
        if unfit is None:
            self.orders.note_checked()
            self._pad = self._pad or (context.neighbours.here.x, context.neighbours.here.y)
        if vehicle is None:
            self._watch_direct(context, unfit is None)
        elif vehicle in ON_GROUND:
            self._watch_ground(context, self.disk_fault or cut_off or unheard or self._shield.filter.perception.fault)
        else:
            self._watch_flight(context)
        climbs = self.life.state is LifeState.TAKING_OFF and (vehicle is None or vehicle is LifeState.IN_SWARM)
        self._climbing = self._climbing + 1 if climbs else 0
        inputs.climbed = climbs and (
            context.here.numbers[2] >= self._climb_to - NEAR or self._climbing > _CLIMB_S * self._rate
        )
        self._step(tick)
        lands = _RELEASED if self.life.descent is not Descent.NONE else None
        active_orders.stop = self.halted or active_orders.disarmed or lands
        if lands is not None or self._landing is not None or self.is_forced:
            self._land(context, cut_off is not None)
        band, landing = self._geofence.band, self._landing
        passes_floor = landing is not None and landing.passes_floor(vehicle is not None)
        self._shield.land(passes_floor and vehicle is LifeState.IN_SWARM, self.ground, self.is_forced)
        self._shield.filter.keep(self._geofence.wall, (-math.inf, band[1]) if passes_floor else band)

    def _step(self, tick: int) -> None:
        life, active_orders, vehicle = self.life, self._active_orders, self.vehicle.state
        life.step(tick, self._inputs)
        self._is_up = self._is_up or life.active or life.state is LifeState.IN_SWARM
        if self._flies and (vehicle in (LifeState.PREFLIGHT, LifeState.READY) or life.state is LifeState.LANDED):
            self.orders.note_ground(tick, self._is_up)
            self._is_up = self._was_up = False
        active_orders.motors = life.motors
        active_orders.descends = life.descent is not Descent.NONE and (
            vehicle is not None or active_orders.descent is not Descent.NONE or self._arming.sinks
        )
        if vehicle is None:
            return
        if life.active:
            self.orders.note_flight(None if self._pad is None else (self._pad[0], self._pad[1], self.ground))
        if life.state in (LifeState.PILOT, LifeState.FAILSAFE):
            self.uncontrolled = True
        elif life.released:
            self.uncontrolled = self.uncontrolled or (vehicle is LifeState.IN_SWARM and not self._is_down)
        elif vehicle is LifeState.IN_SWARM or life.motors == "armed":
            self.uncontrolled = False

    def _watch_disk(self) -> None:
        try:
            self._disk.check()
            self.disk_fault, self._disk_fault_ticks = None, 0
        except StorageError as error:
            self.disk_fault = Hold(Reason.DISK, f"stopped until its disk works again: {error}")
            self._disk_fault_ticks += 1

    def _watch_direct(self, context: TickContext, started: bool) -> None:
        """Update the life cycle's inputs for a vehicle without a driver."""
        inputs, disarmed, low = self._inputs, self._active_orders.disarmed, self._geofence.band[0]
        if started and (disarmed is not None or self._arming.stage != "armed"):
            self._arming.look("" if disarmed is None else disarmed.text, context.reference, context.odometry, low)
        inputs.resting, inputs.low = self._arming.stage, self._flies and context.neighbours.here.z < low
        if self.life.descent is not Descent.HOME:
            inputs.released = not self._flies or context.neighbours.here.z < self.ground + NEAR

    def _watch_ground(self, context: TickContext, unsafe: Hold | None) -> None:
        """Check whether the drone may take off from its position."""
        inputs, reserve, charge = self._inputs, self._config.battery_reserve, context.charge
        if self.life.active and self.vehicle.state is LifeState.BOOTING:  # the driver has restarted in flight
            self._watch_flight(context)
            return
        inputs.forced, inputs.low, inputs.released = Descent.NONE, False, False
        self._endurance.reset()
        self.is_left_behind = False
        if self.life.motors == "armed":
            here = context.neighbours.here
            self._pad, self.ground = (here.x, here.y), min(here.z, here.w, self._config.vehicle.height)
        if context.tick % self._rate == 0 or inputs.blocked is not self._no_clearance:
            self._no_clearance = self._clearance(context)
        inputs.blocked = unsafe or self._no_clearance
        if inputs.unfit is None and reserve is not None and charge is not None and charge < reserve + TAKEOFF_MARGIN:
            text = f"battery at {100 * charge:.0f} %, must be {100 * (reserve + TAKEOFF_MARGIN):.0f} % for a take-off"
            inputs.unfit = Hold(Reason.LOW_BATTERY, f"{text}: change it")

    def _clearance(self, context: TickContext) -> Hold | None:
        neighbours = context.neighbours
        for robot in neighbours.placed:
            lack = neighbours.contact[robot] - neighbours.gap(robot).distance
            if lack > NOISE:
                name = self._config.roster[robot].name
                text = f"too close to {name} for a take-off: must be {neighbours.apart[robot]:.1f} m from it"
                return Hold(Reason.NO_CLEARANCE, text, name)
        if not self._site.is_open((context.neighbours.here.x, context.neighbours.here.y)):
            return Hold(Reason.NO_CLEARANCE, "too close to an obstacle or to the fence for a take-off: move it")
        return None

    def _watch_flight(self, context: TickContext) -> None:
        """Check whether a low battery, lost contact, a fault or a wrong position forces a return or a landing."""
        inputs, config, charge, tick = self._inputs, self._config, context.charge, context.tick
        if tick % self._rate == 0 and charge is not None and config.battery_reserve is not None:
            way = 0.0 if self._pad is None else self._site.way_to(context.reference, self._pad)
            self._endurance.update(tick * config.period, charge, way, context.neighbours.here.z)
        returns = self._endurance.must_return or self._active_orders.is_finished or self.is_left_behind
        inputs.forced = Descent.HOME if returns else Descent.NONE
        drained = charge is not None and config.battery_reserve is not None and charge <= config.battery_reserve
        must_land = inputs.unfit is not None and inputs.unfit.reason in (Reason.MISPLACED, Reason.LEFT)
        must_land = must_land or self._failsafe > _FAILSAFE_S * self._rate
        if (
            max(self._cut_off, self._disk_fault_ticks) >= config.land_after
            or must_land
            or (drained and self.halted is not None)
        ):
            inputs.forced = Descent.HERE

    def _land(self, context: TickContext, cut_off: bool) -> None:
        """Begin, advance or end the landing."""
        life, inputs, landing, vehicle = self.life, self._inputs, self._landing, self.vehicle.state
        # without a driver, `BehaviourArbiter` lowers the robot to the bottom of the altitude band
        if vehicle is None and life.descent is Descent.HERE:
            self._landing, self.cause = None, None
            self.is_forced = self._flies and self._cut_off >= LANDING_PATIENCE_S * self._rate
        elif life.descent is Descent.NONE or (self._flies and life.state in _NOT_LANDING):
            self._landing, self.cause = None, None
            self.is_forced = inputs.arrived = inputs.released = False
        elif not life.released and life.state not in _NOT_LANDING:
            if landing is None or (landing.descent is not life.descent and landing.phase is LandingPhase.APPROACH):
                landing = self._landing = self._begin_landing(context)
            landing.advance(context, inputs, cut_off, self.awaits_territory)
            self.is_forced, inputs.arrived = landing.is_forced, not landing.returns
            inputs.released = landing.gives_up or landing.phase is LandingPhase.DOWN

    def _begin_landing(self, context: TickContext) -> Landing:
        descent, active_orders, (x, y, z) = self.life.descent, self._active_orders, context.here.numbers
        what = "landing"
        if descent is Descent.HOME and self._pad is not None:
            what, (x, y), z = "returning home", self._pad, max(z, self._cruise)
        if active_orders.disarmed is not None or (active_orders.descent >= descent and not active_orders.rearmed):
            self.cause = Hold(Reason.ORDERED_DOWN, f"{what}, as ordered")
        elif self._disk_fault_ticks >= self._config.land_after:
            self.cause = Hold(Reason.DISK, f"{what}: its disk has failed")
        elif self._cut_off >= self._config.land_after:
            self.cause = Hold(Reason.NO_QUORUM, f"{what}: cut off from the swarm")
        elif self._failsafe > _FAILSAFE_S * self._rate:
            self.cause = Hold(Reason.VEHICLE, f"{what}: the vehicle does not follow commands")
        elif active_orders.is_finished and descent is Descent.HOME and not self._endurance.must_return:
            self.cause = Hold(Reason.FINISHED, f"{what}: its work is done")
        elif self.is_left_behind and not self._endurance.must_return:
            self.cause = Hold(Reason.NO_QUORUM, f"{what}: the majority has left")
        else:
            self.cause = self._inputs.unfit or Hold(Reason.LOW_BATTERY, f"{what}: low battery")
        landing = Landing(self._config, self._geofence, self._site, descent, (x, y, z), self.ground, self.top)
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
        if self._landing is not None:
            return self._landing.goal(self.vehicle.state is not None)
        x, y, _ = context.here.numbers
        return np.array([x, y, self._climb_to])

    @property
    def _climb_to(self) -> float:
        """The altitude at which a take-off ends, m: the start altitude, or a lower ordered one."""
        ordered = self._active_orders.altitude
        return self._geofence.level(self._cruise if ordered is None else min(self._cruise, ordered))

    @property
    def is_vertical(self) -> bool:
        """Whether the goal is straight above or below."""
        return self._landing is None or self._landing.phase is not LandingPhase.APPROACH
