"""The life cycle of one MAVLink multirotor: messages and time in, requests and a report out; no clock, no socket.

The state is derived from the latest telemetry and the order of the robot's node, so a driver that restarts finds it
again. Each state has one action.

==============  ======================================================================================================
BOOTING         requests telemetry
PREFLIGHT       reads the parameters and the fence, and corrects the parameters if that is allowed
READY           on the order ``armed``, selects GUIDED or OFFBOARD and arms; a refusal cancels the order
ARMED           starts the take-off
TAKING_OFF      climbs vertically to `FlightTask.altitude`
IN_SWARM        forwards velocity commands, and holds position when there are none
LANDING         selects LAND, and disarms on the ground
FAILSAFE        holds position if it still has control; never selects GUIDED or OFFBOARD
PILOT           sends no commands
==============  ======================================================================================================

A landing of ArduPilot that has lost its position is restarted through BRAKE when GNSS is back. A landing that
ends too late for a stop above the ground, as PX4's failsafe may when GNSS is back, is resumed.

After a flight or a cancelled order, the motors start only once the order has changed to ``disarmed`` and back.
"""

from __future__ import annotations

import math
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Any

import shapely

from swarm_consensus.robot.messages import Fix, LifeState, VehicleState, VelocityCommand
from swarm_consensus.safety.ground import ground_at
from swarm_consensus.safety.settings.terrain import Terrain
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.utilities.arrays import Vector
from swarm_consensus.vehicles.mavlink.ardupilot import ARDUPILOT, FULL_VOLTAGE
from swarm_consensus.vehicles.mavlink.autopilot import Autopilot
from swarm_consensus.vehicles.mavlink.battery import BatteryGauge
from swarm_consensus.vehicles.mavlink.camera import CameraTrigger
from swarm_consensus.vehicles.mavlink.fence import AutopilotFence
from swarm_consensus.vehicles.mavlink.frames import GeoPlace, heading
from swarm_consensus.vehicles.mavlink.interlocks import Interlocks
from swarm_consensus.vehicles.mavlink.link import AUTOPILOT
from swarm_consensus.vehicles.mavlink.parameters import ParameterRule, Stated
from swarm_consensus.vehicles.mavlink.place import Accuracy, Seen, WorldTransform
from swarm_consensus.vehicles.mavlink.px4 import Trajectory, within_limits
from swarm_consensus.vehicles.mavlink.requests import (
    ARM,
    SET_MODE,
    TAKE_OFF,
    TRANSFERS,
    FlightOrder,
    Fly,
    Request,
    Stay,
)
from swarm_consensus.vehicles.mavlink.shaping import VelocityShaper
from swarm_consensus.vehicles.mavlink.streams import StreamPacer
from swarm_consensus.vehicles.mavlink.telemetry import CRITICAL, IN_AIR, MULTIROTORS, ON_GROUND, TAKING_OFF, Telemetry
from swarm_consensus.vehicles.mavlink.tuning import MOST_DELAY_S, Throttle, Traffic, Tuning, telemetry_requests
from swarm_consensus.vehicles.motor_orders import FRESH_S, MotorOrders

ANSWER_S = 3.0  # a motor start within this time is the response to the driver's arming request
REASON_S = 0.3  # the reason for a refusal follows it within this time
SETTLE_S = 5.0  # a check that still fails this long after the boot needs a repair; PX4's pass 1.4 s after it
SPOOL_S = 5.0  # ArduPilot reports a take-off that it has accepted only when its motors are up to speed
GAP_S = 0.07  # maximum interval between setpoints for PX4
NEAR = 0.2  # m, below the take-off altitude, where the take-off ends
CLIMB_LEAD = 1.0  # m, by which PX4's take-off setpoint is above the vehicle; it climbs at about 1 m/s then
LOWEST = 0.3  # m, minimum take-off height
LANDED = {1: "on the ground", 2: "in the air", 3: "takes off", 4: "lands"}
_OF_CAMERAS = ("HEARTBEAT", "CAMERA_IMAGE_CAPTURED")
_STILL: Vector = (0.0, 0.0, 0.0)
RESTORED = "the saved parameters are restored: to fly, start the driver without restore:=true"
NO_CHARGE = (
    "the autopilot reports no state of charge: set up its battery's current sensor, capacity and cell count, or set "
    "control.battery_reserve to 0, so that only its failsafe ends a flight"
)
_FIXES = {Fix.GLITCH: "GNSS glitch", Fix.LOST: "position lost"}


@dataclass(frozen=True, slots=True)
class FlightTask:
    """The configuration of a `Pilot`."""

    model: VehicleModel
    speed: float  # m/s, the robot's limit
    altitude: float  # m above the ground, up to which the autopilot takes off
    origin: GeoPlace | None = None  # of the world frame
    level: bool = True  # see `WorldTransform`
    configure: bool = False  # correct wrong parameters
    extent: tuple[float, float] = (0.0, 0.0)  # m, distance and altitude that the autopilot's own fence must allow
    area: shapely.Geometry | None = None  # m, where the vehicle's centre may be; None: stored fences are not checked
    restore: Mapping[str, float] | None = None  # parameters to write back, instead of flying
    needs_camera: bool = False  # the autopilot must have one
    terrain: Terrain | None = None  # None: the ground is level, at the altitude of the origin
    needs_charge: bool = True  # the robot returns or docks by its state of charge


@dataclass(frozen=True, slots=True)
class FlightReport:
    """The state of a vehicle."""

    why: str  # explanation for operators; empty exactly in IN_SWARM
    armed: bool
    mode: str
    landed: str
    autopilot: str
    wrong: tuple[str, ...]  # parameters that break a rule
    vehicle: VehicleState


def _restoring(saved: Mapping[str, float]) -> tuple[ParameterRule, ...]:
    return tuple(ParameterRule({name: 1.0}, "it is the saved value", among=(value,)) for name, value in saved.items())


class Pilot:
    """Flies one vehicle for its robot's node."""

    def __init__(self, task: FlightTask) -> None:
        self.heard = Telemetry()
        self.others: tuple[int, ...] = ()  # systems on the link, if there are several and none is chosen
        self._task = task
        self.scanners = task.model.scanners
        self._orders = MotorOrders()
        self._throttle = Throttle()
        self._interlocks = Interlocks()
        self._traffic = Traffic()
        self._pacer = StreamPacer()
        self._gauge = BatteryGauge()
        self.camera = CameraTrigger()
        self._fence: AutopilotFence | None = None  # None while the autopilot enforces none
        self._accuracy = Accuracy(task.origin is not None, task.level)
        self._transform = WorldTransform(task.origin, task.model.height, task.level, task.terrain)
        self._tuning: Tuning | None = None
        self._asked = -math.inf  # time of the last arming request
        self._booted = math.inf  # since when parameters and position are known, and yet a check fails
        self._had_mode = False  # while arming: the autopilot has been in GUIDED or OFFBOARD
        self._rising = False  # the vehicle is taking off
        self._flown = False  # it has been airborne
        self._landing = False  # the driver is landing it
        self._drifts = False  # ArduPilot lands without position control
        self._brakes = False  # the driver is restoring that control
        self._piloted = False  # a person has had control since the vehicle last followed setpoints
        self._spot: Vector | None = None  # m, where the take-off began
        self._trajectory: Trajectory | None = None
        self._shaper: VelocityShaper | None = None
        self._command = (_STILL, 0.0)  # the last velocity, north, east, down, and yaw rate
        self._sent = -math.inf  # when the last setpoint went out

    @property
    def charge(self) -> float:
        """The battery's state of charge as a fraction of its capacity; nan if it is unknown."""
        return self._gauge.charge(self.heard)

    @property
    def _checks_charge(self) -> bool:
        return self._task.needs_charge and self.heard.autopilot is ARDUPILOT

    def take_message(self, message: Any, now: float) -> None:
        """Process a message that arrived from the autopilot or from a camera at a time, s."""
        if message.get_type() in _OF_CAMERAS and message.get_srcComponent() > AUTOPILOT:
            self.camera.take_own(message, now)  # it does not show that the autopilot is alive
            return
        telemetry = self.heard
        armed, restarts = telemetry.armed, telemetry.restarts
        was_landing = telemetry.autopilot is not None and telemetry.mode in telemetry.autopilot.landing
        telemetry.update(message, now)
        if telemetry.restarts != restarts:
            self._tuning = None
            self._fence = None
            self._had_mode = False
            self._interlocks = Interlocks("the autopilot has rebooted", now)
            self._traffic = Traffic()
            self._gauge = BatteryGauge()
            task = self._task
            self._transform = WorldTransform(task.origin, task.model.height, task.level, task.terrain)
        if telemetry.armed != armed:
            self._rising = telemetry.armed and now - self._asked < ANSWER_S
            self._flown = False
            self._landing = False
            self._had_mode = False
            self._drifts = False
            self._asked = -math.inf
            self._orders.spent = not telemetry.armed and self._orders.order == "armed"
            if self._task.terrain is not None and not telemetry.armed:  # it may stand far above its last pad
                self._transform.update(telemetry, now, grounded=True)
        self._flown = self._flown or telemetry.airborne
        if was_landing and telemetry.follows_setpoints and self._may_touch_down():
            self._landing = True
        self._interlocks.take(message, telemetry, now)
        self._traffic.take(message, telemetry, now)
        if message.get_type() == "SYS_STATUS" and self._checks_charge:
            self._gauge.update(telemetry, math.inf if self._tuning is None else self._tuning.limit(FULL_VOLTAGE), now)
        self.camera.take(message, now, lambda: self._transform.receiver_altitude(telemetry))
        if self._fence is not None and message.get_type() in TRANSFERS:
            self._fence.take(message, now)
        if self._tuning is not None and message.get_type() == "PARAM_VALUE":
            self._tuning.take_parameter(message.param_id, message.param_value, message.param_type)

    def _may_touch_down(self) -> bool:
        """Return whether the vehicle may be on the ground once it has stopped. It might have tipped over then."""
        telemetry, motion, model = self.heard, self.heard.motion, self._task.model
        if motion is None or telemetry.autopilot is None or not telemetry.airborne:
            return False
        if (seen := self._transform.see(telemetry, telemetry.autopilot)) is None:
            return False
        (x, y, z), speed = seen.position, math.hypot(*motion.velocity)
        drop = model.stopping(speed) * motion.velocity[2] / speed if speed else 0.0
        return z - drop - model.localisation[1] - model.height < ground_at(self._task.terrain, x, y)

    def told(self, order: str, now: float) -> None:
        """Receive the order of the robot's node: ``armed``, ``disarming``, ``disarmed``, or '' for none."""
        self._orders.receive(order, now)

    def steer(self, command: VelocityCommand, now: float, age: float = 0.0) -> list[Request]:
        """Return the setpoint for a velocity command of a given age, s; none if it is stale or not to be followed."""
        forward, left, up = command.linear.tolist()
        if age > FRESH_S or not math.isfinite(forward + left + up + command.yaw_rate):
            return []
        self._orders.commanded = now
        self._command = (_STILL, 0.0)
        motion, autopilot = self.heard.motion, self.heard.autopilot
        if motion is None or autopilot is None or self._state(now)[0] is not LifeState.IN_SWARM:
            return []
        course = heading(motion.attitude)
        cosine, sine = math.cos(course), math.sin(course)
        self._command = ((cosine * forward + sine * left, sine * forward - cosine * left, -up), -command.yaw_rate)
        return self._setpoint(now, autopilot)

    def see(self) -> Seen | None:
        """Return the odometry in the world frame, also while dead reckoning; None if the estimate is invalid."""
        telemetry, autopilot = self.heard, self.heard.autopilot
        return None if autopilot is None or telemetry.unsure() else self._transform.see(telemetry, autopilot)

    def report(self, now: float) -> FlightReport:
        """Return the state at a time, s."""
        telemetry, accuracy, tuning = self.heard, self._accuracy, self._tuning
        state, why = self._state(now)
        fix = Fix.LOST if telemetry.silent(now) else accuracy.fix(telemetry)
        cancels = bool(self._orders.cancelled) or (why != "" and why == self._interlocks.why(now))
        cancels = cancels or now - self._booted > SETTLE_S
        return FlightReport(
            why=why,
            armed=telemetry.armed,
            mode=telemetry.mode,
            landed=LANDED.get(telemetry.landed, "unknown"),
            autopilot="" if telemetry.autopilot is None else telemetry.autopilot.name,
            wrong=tuple(map(str, tuning.faults)) if tuning is not None and tuning.settled else (),
            vehicle=VehicleState(state, fix, accuracy.horizontal.value, accuracy.vertical.value, cancels),
        )

    def tick(self, now: float) -> list[Request]:
        """Return the requests that are due; call it about twenty times a second."""
        telemetry, autopilot, task = self.heard, self.heard.autopilot, self._task
        requests = telemetry_requests(telemetry, self._throttle, self._traffic, now, self._interlocks.bars_arming)
        if autopilot is not None and not autopilot.streamed:
            requests = self._pacer.pace(requests, telemetry, self._traffic, now)
        if autopilot is None or telemetry.kind not in MULTIROTORS or telemetry.silent(now):
            self._trajectory = None
            self._shaper = None
            self._watch(now)
            return requests
        if self._tuning is None:
            rules = autopilot.rules + autopilot.camera_rules * task.needs_camera
            rules = rules if task.restore is None else _restoring(task.restore)
            stated = Stated(
                task.speed, task.model, task.extent, "" if task.origin is None else "pad" if task.level else "sea"
            )
            self._tuning = Tuning(replace(autopilot, rules=rules), stated, task.configure)
        self._transform.update(
            telemetry, now, grounded=not telemetry.armed or (telemetry.landed == ON_GROUND and not self._flown)
        )
        self._accuracy.update(telemetry, self._transform, now)
        if not self._tuning.is_fenced or task.area is None or task.origin is None or task.restore is not None:
            self._fence = None
        elif self._fence is None:
            self._fence = AutopilotFence(task.area, task.origin)
        if self._fence is not None and not (telemetry.airborne and self._fence.conflict is not None):
            requests += self._fence.tick(now, self._orders.changed)
        writable = not (telemetry.armed or self.others or autopilot.unsupported(telemetry.version))
        requests += self.camera.requests(autopilot, now)
        if writable:
            requests += self._gauge.requests(now)
        return requests + self._tuning.tick(now, writable) + self._act(self._watch(now), now, autopilot)

    def _watch(self, now: float) -> LifeState:
        """Return the state, and cancel an order that the vehicle cannot execute."""
        telemetry, (state, why) = self.heard, self._state(now)
        if not telemetry.armed:
            if telemetry.refused >= self._orders.changed and now - telemetry.refused >= REASON_S:
                self._orders.cancel(telemetry.refusal)
            self._orders.watch("" if state is LifeState.READY else why, now)
        is_stuck = state is LifeState.PREFLIGHT and self._tuning is not None and self._tuning.settled
        is_stuck = is_stuck and not telemetry.unsure() and self._accuracy.fix(telemetry) is Fix.GOOD
        self._booted = min(self._booted, now) if is_stuck else math.inf
        return state

    def _state(self, now: float) -> tuple[LifeState, str]:
        """Return the state and its explanation."""
        telemetry, autopilot = self.heard, self.heard.autopilot
        if not telemetry.mode and not telemetry.kind:
            return LifeState.BOOTING, "waiting for the autopilot"
        if telemetry.silent(now):
            return LifeState.FAILSAFE if telemetry.armed else LifeState.BOOTING, "autopilot silent"
        if autopilot is None or telemetry.kind not in MULTIROTORS:
            why = "unsupported vehicle: this driver flies only multirotors with ArduPilot or PX4"
            return LifeState.PILOT if telemetry.armed else LifeState.PREFLIGHT, why
        if telemetry.armed:
            return self._armed_state(now, autopilot)
        problem = self._interlocks.why(now) or next(self._problems(autopilot, now), "")
        if problem:
            return LifeState.PREFLIGHT, problem
        return LifeState.READY, next(self._orders.missing(now), "arming")

    def _armed_state(self, now: float, autopilot: Autopilot) -> tuple[LifeState, str]:  # noqa: PLR0911
        """Return the state of a vehicle whose motors run. The first condition that holds decides."""
        telemetry = self.heard
        ordered = self._landing or self._orders.order == "disarmed"
        descending = telemetry.mode in autopilot.landing or (self._brakes and telemetry.mode == autopilot.holding)
        if not telemetry.landed:
            return LifeState.BOOTING, "waiting for the autopilot"
        if not (self._rising or self._flown or telemetry.airborne):
            return LifeState.PILOT, f"armed by hand in {telemetry.mode}"
        if not (telemetry.follows_setpoints or telemetry.failsafe or (descending and ordered)):
            return LifeState.PILOT, f"the pilot has control in {telemetry.mode}"
        if self._landing or (ordered and not (descending and telemetry.failsafe)):
            return LifeState.LANDING, "landing"
        fix = self._accuracy.fix(telemetry)
        if self._rising and not self._flown:
            return self._starting_state(fix, now)
        if not telemetry.follows_setpoints:
            cause = telemetry.cause or _FIXES.get(fix, "")
            return LifeState.FAILSAFE, f"autopilot failsafe in {telemetry.mode}{': ' if cause else ''}{cause}"
        return self._guided_state(fix, autopilot)

    def _starting_state(self, fix: Fix, now: float) -> tuple[LifeState, str]:
        """Return the state of a vehicle that the driver has armed, and that has not left the ground."""
        is_fit = self.heard.follows_setpoints and fix is Fix.GOOD and not self.heard.terminated
        if is_fit and self._orders.is_armed(now):
            return LifeState.ARMED, "armed"
        return LifeState.LANDING, "take-off cancelled"

    def _guided_state(self, fix: Fix, autopilot: Autopilot) -> tuple[LifeState, str]:
        """Return the state of a vehicle that has taken off and is in GUIDED or OFFBOARD."""
        telemetry, tuning = self.heard, self._tuning
        if telemetry.terminated or fix is not Fix.GOOD or self._traffic.delay > MOST_DELAY_S:
            cause = "the motors are killed" if telemetry.terminated else self._traffic.slow(autopilot) or _FIXES[fix]
            return LifeState.FAILSAFE, f"stopped: {cause}"
        if self._rising or telemetry.landed == TAKING_OFF:
            return LifeState.TAKING_OFF, "taking off"
        if telemetry.landed == ON_GROUND:
            return LifeState.FAILSAFE, "touched down without an order"
        problem = self._transform.missing or (autopilot.unsupported(telemetry.version) if telemetry.version else "")
        if not problem and tuning is not None and tuning.read and tuning.faults:
            problem = f"parameter {tuning.faults[0]}"
        problem = problem or self._setting(unknown="")
        return (LifeState.FAILSAFE, f"stopped: {problem}") if problem else (LifeState.IN_SWARM, "")

    def _setting(self, unknown: str) -> str:
        """Return why a restore or the autopilot's fence forbids a flight, '', or `unknown` before the download."""
        if self._fence is None:
            return "" if self._task.restore is None else RESTORED
        return unknown if self._fence.conflict is None else self._fence.conflict

    def _problems(self, autopilot: Autopilot, now: float) -> Iterator[str]:
        """Yield the preflight checks that fail."""
        telemetry, task = self.heard, self._task
        if self.others:
            systems = ", ".join(map(str, self.others))
            yield f"several vehicles are on this link (systems {systems}): choose one with the parameter system"
        parameters = "waiting for the autopilot" if self._tuning is None else self._tuning.wrong()
        setting = self._setting(unknown=f"reading {autopilot.name}'s fence")
        slow = self._traffic.slow(autopilot)
        yield from filter(None, (autopilot.unsupported(telemetry.version), parameters, setting, slow))
        if telemetry.unsure():
            yield f"waiting for the estimator: {telemetry.unsure()}"
        fix = self._accuracy.fix(telemetry)
        if fix is not Fix.GOOD:
            yield f"waiting for GNSS: {_FIXES[fix]}"
        yield from filter(None, (self._transform.missing, self._accuracy.problem(telemetry)))
        if telemetry.landed != ON_GROUND:
            yield "waiting for the autopilot to detect the ground"
        if not self._transform.rise(telemetry, task.altitude) >= LOWEST:  # also true for nan
            yield (
                f"the take-off altitude is {task.altitude:g} m, must be at least {LOWEST:g} m above the vehicle: "
                "raise its position_m and altitude_m in the world file"
            )
        if telemetry.fails_checks or self._interlocks.bars_arming:
            yield telemetry.refusal
        if task.needs_charge and math.isnan(telemetry.charge):
            yield NO_CHARGE
        if self._checks_charge and (problem := self._gauge.problem(now)):
            yield problem

    def _act(self, state: LifeState, now: float, autopilot: Autopilot) -> list[Request]:
        """Return the requests to send in a state."""
        telemetry = self.heard
        if not (telemetry.follows_setpoints and telemetry.airborne):
            self._trajectory = None
            self._shaper = None
        if not telemetry.armed:
            return self._start_motors(state, now, autopilot)
        if state is LifeState.BOOTING:
            return []
        self._piloted = state is LifeState.PILOT or (self._piloted and not telemetry.follows_setpoints)
        if state is LifeState.PILOT:
            self._rising = False
            self._landing = False
            self._drifts = False
            self._brakes = False
            return self._standby(autopilot)
        if not (autopilot.streamed or self._piloted) and self._can_end_drift(autopilot):
            self._landing = True
            self._brakes = True
            return self._select(autopilot.holding, now, autopilot)
        if state is LifeState.LANDING:
            self._rising = False
            self._landing = True
            self._flown = True
            return self._land(now, autopilot)
        return self._guide(state, now, autopilot) if telemetry.follows_setpoints else self._standby(autopilot)

    def _start_motors(self, state: LifeState, now: float, autopilot: Autopilot) -> list[Request]:
        """Arm a disarmed vehicle if it is ready and has the order, unless the autopilot has refused that order."""
        is_ordered = state is LifeState.READY and self._orders.is_armed(now)
        was_refused = self.heard.refused >= self._orders.changed
        # PX4 arms only with setpoints. They start early, because it gets no second request after a refusal.
        idle: list[Request] = [Fly(*_STILL, 0.0)] if is_ordered and autopilot.streamed else []
        if is_ordered and not any(self._orders.missing(now)) and not was_refused:
            return idle + self._arm(now, autopilot)
        self._had_mode = False
        return idle

    def _guide(self, state: LifeState, now: float, autopilot: Autopilot) -> list[Request]:
        """Return the setpoints in GUIDED or OFFBOARD: for the take-off, the node's last command, or a stop."""
        if self._rising:  # also during a glitch: the vehicle is safer at its take-off altitude than just above ground
            return self._climb(now) if autopilot.streamed else self._take_off(now)
        is_commanded = state is LifeState.IN_SWARM and now - self._orders.commanded <= FRESH_S
        if is_commanded:  # `steer` has sent the command, but PX4 needs it repeated
            return self._setpoint(now, autopilot) if autopilot.streamed and now - self._sent > GAP_S else []
        return self._stop(now, autopilot) if self.heard.landed == IN_AIR else []

    def _can_end_drift(self, autopilot: Autopilot) -> bool:
        """Return whether ArduPilot lands without position control, although its position is back.

        It regains that control only on entering LAND from another mode. The driver changes to BRAKE for that, but not
        while any failsafe is active.
        """
        telemetry = self.heard
        self._drifts = telemetry.mode in autopilot.landing and (self._drifts or bool(telemetry.unsure()))
        self._brakes = self._brakes and (self._drifts or telemetry.mode == autopilot.holding)
        if not (self._drifts and telemetry.airborne and telemetry.has_fix) or telemetry.unsure() or telemetry.glitch:
            return False
        return bool(self._traffic.heard["HEARTBEAT"][1].system_status != CRITICAL)

    def _arm(self, now: float, autopilot: Autopilot) -> list[Request]:
        """Select GUIDED or OFFBOARD, then arm."""
        if self.heard.follows_setpoints:
            self._had_mode = True
            if self._throttle.due("arm", now):
                self._asked = now
                return [FlightOrder(ARM, (1.0,))]
            return []
        if self._had_mode:
            self._orders.cancel(f"the pilot has selected {self.heard.mode}")
            return []
        return self._select(autopilot.ours, now, autopilot)

    def _take_off(self, now: float) -> list[Request]:
        """Let ArduPilot take off by itself; a setpoint would abort that."""
        telemetry, motion = self.heard, self.heard.motion
        self._rising = telemetry.landed != IN_AIR
        spooling = now - telemetry.accepted.get(TAKE_OFF, -math.inf) < SPOOL_S
        if telemetry.landed != ON_GROUND or motion is None or spooling or not self._throttle.due("take off", now):
            return []
        above_home = 0.0 if telemetry.home is None else telemetry.home - motion.position[2]
        return [
            FlightOrder(TAKE_OFF, (0.0,) * 6 + (above_home + self._transform.rise(telemetry, self._task.altitude),))
        ]

    def _climb(self, now: float) -> list[Request]:
        """Keep PX4's setpoint above the vehicle until it has reached the take-off altitude."""
        telemetry, motion, position = self.heard, self.heard.motion, self.heard.position
        if motion is None or position is None:
            return []
        if self._spot is None or not self._flown:
            self._spot = position
        north, east, _ = self._spot
        rise = self._transform.rise(telemetry, self._task.altitude)
        if telemetry.landed == IN_AIR and rise < NEAR:
            self._rising = False
            self._trajectory = Trajectory(self._task.model, (north, east, position[2] - rise), _STILL, now)
        offset, down = telemetry.resets.offset, motion.position[2] - min(rise, CLIMB_LEAD)
        return [Stay(north + offset[0], east + offset[1], down, heading(motion.attitude))]

    def _land(self, now: float, autopilot: Autopilot) -> list[Request]:
        telemetry = self.heard
        if telemetry.landed == ON_GROUND:
            idle: list[Request] = [Fly(*_STILL, 0.0)] if autopilot.streamed and telemetry.follows_setpoints else []
            return [*idle, FlightOrder(ARM, (0.0,))] if self._throttle.due("disarm", now) else idle
        if telemetry.mode in autopilot.landing:
            return self._standby(autopilot)
        stop = self._stop(now, autopilot) if telemetry.follows_setpoints else []
        return stop + self._select(autopilot.landing[0], now, autopilot)

    def _stop(self, now: float, autopilot: Autopilot) -> list[Request]:
        self._command = (_STILL, 0.0)
        return self._setpoint(now, autopilot)

    def _setpoint(self, now: float, autopilot: Autopilot) -> list[Request]:
        """Return the setpoint for the last command. ArduPilot integrates a velocity to a position by itself."""
        telemetry, (velocity, turn) = self.heard, self._command
        self._sent = now
        position, motion = telemetry.position, telemetry.motion
        if not autopilot.streamed:
            if self._shaper is None:
                self._shaper = VelocityShaper(self._task.model, _STILL if motion is None else motion.velocity, now)
            return [Fly(*self._shaper.shaped(velocity, now), turn)]
        measured = None if position is None or motion is None else (position, motion.velocity)
        if self._trajectory is None:
            if measured is None:
                return []
            self._trajectory = Trajectory(self._task.model, *measured, now)
        if self._tuning is not None:
            velocity = within_limits(velocity, self._tuning.limit)
        return [self._trajectory.follow(velocity, turn, measured, telemetry.resets.offset, now)]

    def _standby(self, autopilot: Autopilot) -> list[Request]:
        """Keep setpoints flowing while PX4 is in another mode, where they have no effect.

        Without them the pilot could not select OFFBOARD, and a failsafe for missing setpoints would not end.
        """
        motion = self.heard.motion
        if not autopilot.streamed or not self.heard.airborne or motion is None:
            return []
        return [Stay(*motion.position, heading(motion.attitude))]

    def _select(self, mode: str, now: float, autopilot: Autopilot) -> list[Request]:
        if not self._throttle.due(mode, now):
            return []
        return [FlightOrder(SET_MODE, (1.0, *map(float, autopilot.choice(mode))))]
