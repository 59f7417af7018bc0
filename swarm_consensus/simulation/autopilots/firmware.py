"""Base class of the simulated ArduPilot and PX4: arming, land detection, battery and manual takeover."""

from __future__ import annotations

import math
from abc import ABC, abstractmethod
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from types import SimpleNamespace

import numpy as np

from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.scenario import Sortie
from swarm_consensus.simulation.autopilots.air import Air
from swarm_consensus.simulation.autopilots.estimator import ZERO, Estimator, EstimatorTraits, LocalFrame, SensorDrift
from swarm_consensus.simulation.physics.ground import TOUCHING, resting_height
from swarm_consensus.utilities.arrays import Vector
from swarm_consensus.utilities.geodesy import GeoPlace
from swarm_consensus.vehicles.mavlink.autopilot import Autopilot
from swarm_consensus.vehicles.mavlink.link import AUTOPILOT
from swarm_consensus.vehicles.mavlink.requests import Fly, Stay, Track

UNINITIALISED, BOOTING, STANDBY, ACTIVE, CRITICAL, TERMINATED = 0, 1, 3, 4, 5, 8  # MAV_STATE
ON_GROUND, IN_AIR, TAKING_OFF, LANDING = 1, 2, 3, 4  # MAV_LANDED_STATE
ACCEPTED, REJECTED, DENIED, UNSUPPORTED, FAILED = range(5)  # MAV_RESULT
_CLEAR = 0.1  # m, above which a take-off has left the ground
CALM_DRIFT = 0.3  # m/s, drift without a position and without wind: both autopilots touched down 4 to 8 m away
PILOT_DESCENT = 0.5  # m/s, of a manual landing
_CELLS = 3
# States of charge of a lithium-polymer cell, and its voltages at rest, V.
_RESTING = (0.0, 0.05, 0.1, 0.25, 0.45, 0.62, 0.75, 0.85, 1.0), (3.27, 3.5, 3.68, 3.75, 3.82, 3.88, 3.98, 4.07, 4.2)
_SAG = 0.18  # V per cell while the motors run: three cells with a tenth of their charge then have 10.5 V
GAIN = 1.0  # 1/s: PSC_NE_POS_P of ArduCopter is 1, MPC_XY_P of PX4 0.95


class Guidance:
    """An autopilot's position loop: computes the simulated body's velocity command from setpoints and the estimate.

    Controls the estimated position, so an estimation error displaces the true body.

    Vectors are in the world frame.
    """

    def __init__(self, model: VehicleModel, estimator: Estimator, period: float) -> None:
        self.velocity = ZERO  # m/s, of the body
        self._model, self._estimator, self._period = model, estimator, period
        self._compensated = ZERO  # m, the part of the estimation error that has already displaced the body

    def release(self) -> None:
        """Treat the current estimation error as compensated, so that only later changes of it displace the body."""
        self._compensated = self._estimator.error

    def stopping_point(self) -> Vector:
        """Return where the estimate comes to rest if the body brakes now, m."""
        x, y, z = self._estimator.position
        u, v, w = self.velocity
        ahead = self._model.lag + 0.5 * math.sqrt(u * u + v * v + w * w) / self._model.braking
        return x + ahead * u, y + ahead * v, z + ahead * w

    def follow(self, velocity: Vector) -> Vector:
        """Return the command with which the estimated position moves at a velocity, m/s."""
        ex, ey, ez = self._estimator.error
        cx, cy, cz = self._compensated
        x, y, z = GAIN * (ex - cx), GAIN * (ey - cy), GAIN * (ez - cz)
        self._compensated = (cx + self._period * x, cy + self._period * y, cz + self._period * z)
        return velocity[0] - x, velocity[1] - y, velocity[2] - z

    def approach(self, target: Vector, velocity: Vector = ZERO, acceleration: Vector = ZERO) -> Vector:
        """Return the command towards a target, m, that has a velocity, m/s, and an acceleration, m/s^2.

        The loop acts on stopping points, because the body's lag contains the real autopilot's own position loop. They
        are relative to the moving target, since the gains of a real autopilot do not grow with its speed.
        """
        self.release()
        lag, braking = self._model.lag, self._model.braking
        ahead = lag + 0.5 * math.dist(velocity, self.velocity) / braking  # s
        spare = max(1.0 - math.hypot(*acceleration) / braking, 1e-3)
        lead = min(lag / spare, lag + math.hypot(*velocity) / braking)  # s, inverts the body's response
        axes = zip(target, velocity, acceleration, self._estimator.position, self.velocity, strict=True)
        x, y, z = [v + lead * a + GAIN * (p - at + ahead * (v - own)) for p, v, a, at, own in axes]
        return x, y, z


def limited(velocity: Vector, horizontal: float, up: float, down: float) -> Vector:
    """Return a velocity within an autopilot's speed limits, m/s."""
    x, y, z = velocity
    speed = math.hypot(x, y)
    if speed > horizontal:
        x, y = x * horizontal / speed, y * horizontal / speed
    return x, y, min(max(z, -down), up)


def _drain(sortie: Sortie, charge: float) -> float:
    """Return how fast a state of charge falls in a hover, 1/s. With age, that grows with the square of what is used."""
    root = math.sqrt(sortie.drain_ratio - 1.0)
    return (1.0 + (root * (1.0 - charge)) ** 2) * (math.atan(root) / root if root else 1.0) / sortie.flight_time_s


class MavlinkMessage(SimpleNamespace):
    """Mimics a pymavlink message: the name is in ``mavpackettype``, and the fields are attributes."""

    mavpackettype: str
    stream = 0

    def get_msgId(self) -> int:  # noqa: N802 - pymavlink's name
        """Return the number of a streamed message."""
        return self.stream

    def get_srcComponent(self) -> int:  # noqa: N802 - pymavlink's name
        """Return the sender's component ID."""
        return AUTOPILOT

    def get_type(self) -> str:
        """Return the message's name."""
        return self.mavpackettype


@dataclass(frozen=True, slots=True)
class AutopilotTruth:
    """The true state of a simulated autopilot, whatever its driver believes."""

    armed: bool  # the motors run
    airborne: bool  # according to the land detector
    mode: str  # as the driver names it: "GUIDED", "OFFBOARD", "LAND", ...
    failsafe: str  # the cause of an active failsafe: "battery", "position" or "offboard"; "": none


@dataclass(frozen=True, slots=True)
class FirmwareTraits:
    """The constants in which the autopilots differ."""

    protocol: Autopilot
    version: int  # flight_sw_version
    parameters: Mapping[str, float]  # defaults; integers are INT32 parameters
    rates: Mapping[int, float]  # default stream rates, Hz, by message number
    estimator: EstimatorTraits
    boot_mode: str
    pilot_mode: str  # mode of a manual takeover
    arming_delay: float  # s, from arming until a take-off can start
    spool_up: float  # s, from the start of a take-off until the autopilot reports that it is airborne
    lift_off: float  # s, from the start of a take-off until the body leaves the ground
    land_detection: float  # s, from touchdown until the autopilot reports it
    critical_charge: float  # state of charge at which the battery failsafe triggers
    battery_delay: float  # s, for which the charge must have been that low
    camera: str  # the parameter that enables the camera


class Firmware(ABC):
    """The flight logic of one autopilot. In each control period, call `sense`, then any requests, then `control`.

    `zero` is the origin of the world frame, and `period` the control period, s. `rng` generates the sensor errors.
    """

    traits: FirmwareTraits

    def __init__(
        self, sortie: Sortie, model: VehicleModel, zero: GeoPlace, period: float, rng: np.random.Generator
    ) -> None:
        self.sortie = sortie
        self.air = Air(sortie)
        self.parameters = dict(self.traits.parameters)
        self.estimator = Estimator(SensorDrift(sortie, rng), self.traits.estimator, period)
        self.guidance = Guidance(model, self.estimator, period)
        self.outbox: list[MavlinkMessage] = []  # pending one-off messages, such as texts and events
        self.now = 0.0  # s
        self.booted = math.inf  # s
        self.frame: LocalFrame | None = None
        self.home: Vector | None = None  # m, position estimate at arming
        self.mode = self.intended_mode = self.traits.boot_mode
        self.armed = self.airborne = False
        self.failsafe = ""
        self.charge = 1.0  # the true one
        self.uncounted = 0.0  # by which the reported state of charge is higher
        self.battery_critical = False
        self.camera_fails = False
        self.pictures = 0  # that the camera has taken
        self.switch_engaged = False  # ArduPilot's safety switch or PX4's kill switch, which prevents arming
        self.awaits_button = False  # PX4's safety button has not been pressed
        self.has_battery = True  # false: only USB powers the autopilot
        self.fence: list[tuple[int, float, int, int]] = []  # command, first parameter, latitude, longitude in 1e-7 deg
        self.heading = 0.0  # rad, counter-clockwise from east
        self.sticks: Vector = ZERO  # m/s, world frame: the pilot's command in `pilot_mode`
        self.pilot_lands = False
        self._zero, self._period = zero, period
        self._ground = resting_height(model) + TOUCHING
        self._touches = self._set_down = True
        self._left_ground = False  # in this flight
        self._armed_at = self._landed_at = self._flew_at = self._charged_at = -math.inf
        self._climbs_from = math.inf  # s, start of the take-off
        self.reported: str | None = ""  # the pre-arm check that failed when it last reported them
        self._hold: Vector | None = None  # m, the position that the present mode holds

    @property
    def truth(self) -> AutopilotTruth:
        return AutopilotTruth(self.armed, self.airborne, self.mode, self.failsafe)

    @property
    def voltage(self) -> float:
        """The battery's voltage, V."""
        if not self.has_battery:
            return 0.0
        return _CELLS * (float(np.interp(self.charge, *_RESTING)) - _SAG * self.armed)

    @property
    def near_ground(self) -> bool:
        """Whether the vehicle is parked, taking off, landing, or still on the ground after a landing."""
        lands = self.landed_state != IN_AIR or self.mode == "LAND" or self.pilot_lands
        return not self._left_ground or lands or self._set_down

    def boot(self, now: float) -> None:
        """Power on at a time, s; the parameters are kept."""
        self.booted = now
        self.estimator.restart(now + self.sortie.boot_s)
        self.frame = self.home = None
        self.failsafe = ""
        self.mode = self.intended_mode = self.traits.boot_mode

    def sense(self, now: float, position: Vector | None, velocity: Vector, heading: float, altitude: float) -> None:
        """Update at a time, s, from the measured position, m, velocity, m/s, heading, rad, and true height, m."""
        self.now, self.heading = now, heading
        self._touches = altitude <= self._ground
        self._set_down = self._touches and self.near_ground
        self._left_ground = self.airborne and (self._left_ground or altitude > self._ground + _CLEAR)
        estimator = self.estimator
        estimator.update(now, position, self._left_ground and not self._touches)
        error = estimator.velocity_error
        self.guidance.velocity = (
            (velocity[0] + error.real, velocity[1] + error.imag, velocity[2]) if error else velocity
        )
        if self._hold is not None and estimator.jump:  # a reset moves the target, not the body
            self._hold = (self._hold[0] + estimator.jump.real, self._hold[1] + estimator.jump.imag, self._hold[2])
        if self.frame is None and estimator.valid:
            self.frame = LocalFrame(self._zero, self.traits.protocol.projection, estimator.position)
            self.home = estimator.position
        self.air.feel(complex(velocity[0], velocity[1]), not self._touches)
        if self.armed:
            self.charge = max(self.charge - self._period * self.air.load * _drain(self.sortie, self.charge), 0.0)
            if self.charge == 0.0:
                self.disarm()
        if self.charge > self.traits.critical_charge:
            self._charged_at = now
        elif now - self._charged_at >= self.traits.battery_delay:
            self.battery_critical = True
        self._monitor()

    def control(self) -> tuple[float, float, float, float]:
        """Return the velocity in the world frame, m/s, and the yaw rate, rad/s, for this period."""
        if not self.armed:
            return 0.0, 0.0, 0.0, 0.0
        (x, y, z), turn = self._fly()
        self._detect_ground(z)
        if not self.airborne or self.now - self._climbs_from < self.traits.lift_off:
            self.guidance.release()
            return 0.0, 0.0, 0.0, 0.0
        if self._touches:
            return 0.0, 0.0, z, 0.0
        if not self.estimator.valid:
            (east, north), drift = self.sortie.wind_m_s, -CALM_DRIFT * self.estimator.direction
            x, y = east + drift.real, north + drift.imag
        return (*self.air.reached(x, y), z, turn)

    def _detect_ground(self, climb: float) -> None:
        """Run the land detector, given the vertical velocity that the present mode asks for, m/s."""
        now = self.now
        if self.airborne:
            if not self._touches or climb > 0.0:
                self._flew_at = now
            elif now - self._flew_at >= self.traits.land_detection:
                self.airborne, self._landed_at, self._climbs_from = False, now, math.inf
        elif climb > 0.0:
            earliest = self._armed_at + self.traits.arming_delay
            self._climbs_from, self._flew_at = min(self._climbs_from, max(now, earliest)), now
            self.airborne = now - self._climbs_from >= self.traits.spool_up
        else:
            self._climbs_from = math.inf
            self._idle(now - max(self._armed_at, self._landed_at), self._landed_at > self._armed_at)

    def arm(self) -> int:
        """Start the motors if the pre-arm checks pass; return the MAV_RESULT."""
        if self.armed:
            return ACCEPTED
        refusal = self.refusal()
        if refusal:
            return self._refuse(refusal)
        self.armed, self._armed_at, self.home, self._hold = True, self.now, self.estimator.position, None
        return ACCEPTED

    def disarm(self) -> None:
        """Stop the motors."""
        self.armed = self.airborne = self.pilot_lands = False
        self._climbs_from = math.inf

    def change_battery(self) -> None:
        self.charge = 1.0
        self.battery_critical = False

    def reset_battery(self, values: Sequence[float]) -> int:
        """Execute MAV_CMD_BATTERY_RESET, if the autopilot has it; return the MAV_RESULT."""
        return UNSUPPORTED

    def take_picture(self) -> MavlinkMessage | None:
        """Trigger the camera, and return the feedback. A camera that is not set up, or has failed, gives none."""
        if self.frame is None or self.camera_fails or not self.parameters[self.traits.camera]:
            return None
        self.pictures += 1
        north, east, _ = self.frame.to_global(self.estimator.position)
        if self.traits.protocol.streamed:
            fields = {"image_index": self.pictures - 1, "lat": north, "lon": east, "capture_result": 1}
            return MavlinkMessage(mavpackettype="CAMERA_IMAGE_CAPTURED", **fields)
        return MavlinkMessage(mavpackettype="CAMERA_FEEDBACK", img_idx=self.pictures, lat=north, lng=east)

    def take_over(self, sticks: Vector) -> None:
        """Let the pilot switch to a manual mode and fly at a velocity in the world frame, m/s."""
        self.sticks = sticks if self.airborne else ZERO
        self.select(self.traits.pilot_mode)

    def hand_back(self, lands: bool) -> None:
        """Let the pilot release the sticks, and then land or switch back to the driver's mode."""
        self.sticks, self._hold = ZERO, None
        if self.mode != self.traits.pilot_mode:
            return
        if lands:
            self.pilot_lands = self.armed
        elif self.airborne:
            self.select(self.traits.protocol.ours)

    def _enter(self, mode: str) -> None:
        self.mode, self._hold, self.pilot_lands = mode, None, False
        self.guidance.release()

    def _hover(self) -> Vector:
        """Return the command that holds the position at which the present mode began, m/s."""
        if self._hold is None:
            self._hold = self.guidance.stopping_point()
        return self.guidance.approach(self._hold)

    def _vertically(self, up: float) -> Vector:
        """Return the command that climbs at a speed, m/s, above the position at which the present mode began."""
        x, y, _ = self._hover()
        return x, y, up

    def _piloted(self) -> Vector:
        if self.pilot_lands:
            return self._vertically(-PILOT_DESCENT)
        return self.guidance.follow(self.sticks)

    def _turn_to(self, course: float) -> float:
        """Return the yaw rate towards a course clockwise from north, rad/s."""
        return math.remainder(0.5 * math.pi - course - self.heading, math.tau)

    @property
    @abstractmethod
    def landed_state(self) -> int:
        """MAV_LANDED_STATE."""

    @abstractmethod
    def select(self, mode: str) -> int:
        """Change the mode as the driver or the pilot asks; return the MAV_RESULT."""

    @abstractmethod
    def take_off(self, values: Sequence[float]) -> int:
        """Execute MAV_CMD_NAV_TAKEOFF; return the MAV_RESULT."""

    @abstractmethod
    def take_setpoint(self, setpoint: Fly | Stay | Track) -> None:
        """Handle SET_POSITION_TARGET_LOCAL_NED."""

    @abstractmethod
    def estimator_status(self) -> MavlinkMessage:
        """Return the message with the estimator's flags."""

    @property
    @abstractmethod
    def system_status(self) -> int:
        """MAV_STATE."""

    @property
    @abstractmethod
    def sends_position(self) -> bool:
        """Whether the autopilot sends LOCAL_POSITION_NED, once it has an origin."""

    @abstractmethod
    def refusal(self) -> str:
        """Return why arming is refused, or ''."""

    @abstractmethod
    def _refuse(self, refusal: str) -> int:
        """Report a refused arming; return the MAV_RESULT."""

    @abstractmethod
    def _monitor(self) -> None:
        """Trigger and clear failsafes."""

    @abstractmethod
    def _fly(self) -> tuple[Vector, float]:
        """Return the velocity, m/s, and the yaw rate, rad/s, that the present mode asks for."""

    @abstractmethod
    def _idle(self, seconds: float, flown: bool) -> None:
        """Disarm after idling on the ground for too long, before or after a flight."""
