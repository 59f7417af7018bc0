"""The MAVLink side of a simulated autopilot: it streams telemetry and answers the driver's requests."""

from __future__ import annotations

import math
from collections.abc import Callable, Mapping, Sequence
from functools import partial

from swarm_consensus.simulation.autopilots.firmware import (
    ACCEPTED,
    BOOTING,
    DENIED,
    FAILED,
    REJECTED,
    UNSUPPORTED,
    Firmware,
    MavlinkMessage,
)
from swarm_consensus.vehicles.mavlink.camera import IMAGE_CAPTURED
from swarm_consensus.vehicles.mavlink.jumps import HORIZONTAL_95
from swarm_consensus.vehicles.mavlink.link import COMPANION
from swarm_consensus.vehicles.mavlink.px4 import LOWERS
from swarm_consensus.vehicles.mavlink.requests import (
    ARM,
    FENCE,
    REQUEST_MESSAGE,
    RESET_BATTERY,
    RUN_CHECKS,
    SET_INTERVAL,
    SET_MODE,
    TAKE_OFF,
    TAKE_PICTURE,
    FenceRead,
    FlightOrder,
    ParameterRead,
    Request,
    Write,
    encode,
)

_QUADROTOR, _ARMED, _CUSTOM_MODE = 2, 128, 1
_HEARTBEAT, _ORIGIN, _TIMESYNC, _ALTITUDE, _CURRENT_MODE = 0, 49, 111, 141, 436  # message numbers
_INT32, _REAL32 = 6, 9  # MAV_PARAM_TYPE
_PREARM, _MOTORS = 1 << 28, 1 << 15  # MAV_SYS_STATUS_PREARM_CHECK and _SENSOR_MOTOR_OUTPUTS
_HALF = math.sqrt(0.5)
_STATUS_S = 0.5  # PX4 sends CURRENT_MODE only when its status is updated: this often, and on each change
_EARLY = 1e-6  # s, so that rounding never delays a message by a tick
_BYTES = 50  # of an average message
# Streams that the driver does not read: Hz in PX4 1.15's onboard mode, and those of ArduCopter 4.5's stream groups.
_ONBOARD = {30: 100, 33: 50, 105: 50, 331: 30, 65: 20} | dict.fromkeys((36, 62, 74, 83, 85, 87, 141, 231), 10)
_GROUPS = (2, 27, 29, 30, 33, 36, 62, 65, 74, 116, 125, 129, 137, 147, 152, 163, 178, 241)
LEAST_ACCURACY = 0.3  # m, what the receiver of ArduCopter's simulator reports


class MavlinkEndpoint:
    """Connects a `Firmware` to a driver. A message is sent at most once in a control period."""

    def __init__(self, firmware: Firmware) -> None:
        self._firmware = firmware
        self._state: Sequence[float] = ()
        self._intervals: dict[int, float] = {}  # s, by message number
        self._due: dict[int, float] = {}
        protocol = firmware.traits.protocol
        self._modes = {
            name: main << 16 | sub << 24 if protocol.sub_modes else main for (main, sub), name in protocol.modes.items()
        }
        self._makers: dict[int, Callable[[], MavlinkMessage | None]] = {
            _HEARTBEAT: self._heartbeat,
            1: self._system_status,
            24: self._gnss,
            31: self._attitude,
            32: self._position,
            _ORIGIN: self._origin,
            _TIMESYNC: self._time,
            148: self._version,
            242: self._home,
            245: self._landed_state,
            protocol.estimator: firmware.estimator_status,
        }
        self._is_px4 = protocol.sub_modes
        if self._is_px4:
            self._makers |= {_ALTITUDE: self._altitude, _CURRENT_MODE: self._current_mode, IMAGE_CAPTURED: lambda: None}
        self._mode = ("", "")
        self._byte_rate, self._slowed_until = math.inf, 0.0
        self.reset()

    def reset(self) -> None:
        """Return to the default message rates, as after a boot."""
        rates = {**self._firmware.traits.rates, _TIMESYNC: 1.0}  # replaces the TIMESYNC requests of the driver's link
        self._intervals = {number: 1.0 / rate for number, rate in rates.items()}
        self._due = dict.fromkeys(sorted(self._intervals), -math.inf)

    def limit(self, byte_rate: float) -> None:
        """Become a serial port of some bytes per second, on which all streams slow down alike until they fit."""
        self._byte_rate = byte_rate
        self._add(_ONBOARD if self._is_px4 else {})

    def serve_station(self, rate: float, download: float = 0.0) -> None:
        """Act as ArduPilot does if a ground station requests all streams at a rate, Hz, and parameters for some s."""
        self._add(dict.fromkeys((*_GROUPS, 1, 24, 32, 193), rate))
        self._slowed_until = max(self._slowed_until, self._firmware.now + download)

    def _add(self, rates: Mapping[int, float]) -> None:
        for number, rate in rates.items():
            self._makers.setdefault(number, partial(MavlinkMessage, mavpackettype=f"STREAM_{number}"))
            self._stream(number, 1.0 / rate)

    def send(self, state: Sequence[float]) -> list[MavlinkMessage]:
        """Return the messages that are due, given the body's 13 numbers in the order of `Truth`."""
        firmware, due = self._firmware, self._due
        messages, firmware.outbox, self._state = firmware.outbox, [], state
        if self._mode != (firmware.mode, firmware.intended_mode):
            self._mode = (firmware.mode, firmware.intended_mode)
            due[_CURRENT_MODE if self._is_px4 else _HEARTBEAT] = -math.inf
        now = firmware.now
        slowing = 4.0 if now < self._slowed_until else 1.0
        if self._byte_rate < math.inf:
            slowing = max(slowing, sum(_BYTES / each for each in self._intervals.values()) / self._byte_rate)
        for number, time in due.items():
            if time <= now:
                due[number] = now + self._intervals[number] * (1.0 if number == _HEARTBEAT else slowing) - _EARLY
                message = self._makers[number]()
                if message is not None:
                    message.stream = number
                    messages.append(message)
                    if number == _ORIGIN and self._is_px4:  # PX4 sends its origin only once
                        due[number] = math.inf
        return messages

    def take(self, request: Request) -> None:
        """Execute a request; the next `send` returns the reply."""
        firmware = self._firmware
        if isinstance(request, FlightOrder):
            result = self._command(request.number, (*request.values, *(0.0,) * (7 - len(request.values))))
            answer = {"command": request.number, "result": result, "target_component": COMPANION}
            firmware.outbox.append(MavlinkMessage(mavpackettype="COMMAND_ACK", **answer))
        elif isinstance(request, ParameterRead | Write):
            self._parameter(request)
        elif not isinstance(request, FenceRead):
            firmware.take_setpoint(request)
        elif request.item is not None and request.item < len(firmware.fence):
            fields = dict(zip(("command", "param1", "x", "y"), firmware.fence[request.item], strict=True))
            reply = MavlinkMessage(mavpackettype="MISSION_ITEM_INT", mission_type=FENCE, seq=request.item, **fields)
            firmware.outbox.append(reply)
        elif request == FenceRead():
            reply = MavlinkMessage(mavpackettype="MISSION_COUNT", mission_type=FENCE, count=len(firmware.fence))
            firmware.outbox.append(reply)

    def _command(self, number: int, values: Sequence[float]) -> int:
        firmware = self._firmware
        if number == ARM:
            return firmware.arm() if values[0] else self._disarm()
        if number == SET_MODE:
            mode = firmware.traits.protocol.modes.get((round(values[1]), round(values[2])))
            return FAILED if mode is None else firmware.select(mode)
        if number in (TAKE_OFF, RESET_BATTERY):
            return firmware.take_off(values) if number == TAKE_OFF else firmware.reset_battery(values)
        if number == TAKE_PICTURE:
            firmware.outbox += filter(None, [firmware.take_picture() if values[4] == 1.0 else None])
            return ACCEPTED
        if number in (SET_INTERVAL, REQUEST_MESSAGE):
            return self._stream(round(values[0]), values[1] * 1e-6 if number == SET_INTERVAL else None)
        if number == RUN_CHECKS:
            firmware.reported = None
        return ACCEPTED if number == RUN_CHECKS else UNSUPPORTED

    def _disarm(self) -> int:
        if self._firmware.airborne:
            return REJECTED if self._is_px4 else FAILED
        self._firmware.disarm()
        return ACCEPTED

    def _stream(self, number: int, interval: float | None) -> int:
        """Send a message at an interval, s, or once."""
        if number not in self._makers:
            return FAILED
        if interval is None:
            message = self._makers[number]()
            if message is None:
                return DENIED
            self._firmware.outbox.append(message)
        elif self._is_px4 and number == _HEARTBEAT:  # PX4's heartbeat rate is fixed
            return FAILED
        else:
            least = _STATUS_S if number == _CURRENT_MODE else 0.0
            self._intervals[number] = max(interval, least) if interval > 0.0 else math.inf
            if not (self._is_px4 and number == _ORIGIN):
                self._due = dict(sorted({**self._due, number: -math.inf}.items()))
        return ACCEPTED

    def _parameter(self, request: ParameterRead | Write) -> None:
        firmware, name = self._firmware, request.name
        if name not in firmware.parameters:
            return
        if isinstance(request, Write):
            firmware.parameters[name] = request.value
            for each in LOWERS.get(name, ()):
                firmware.parameters[each] = min(firmware.parameters[each], request.value)
        kind = _INT32 if isinstance(firmware.traits.parameters[name], int) else _REAL32
        value = firmware.parameters[name]
        value = encode(value, kind) if firmware.traits.protocol.bytewise else float(value)
        firmware.outbox.append(
            MavlinkMessage(mavpackettype="PARAM_VALUE", param_id=name, param_value=value, param_type=kind)
        )

    def _heartbeat(self) -> MavlinkMessage:
        firmware = self._firmware
        return MavlinkMessage(
            mavpackettype="HEARTBEAT",
            type=_QUADROTOR,
            autopilot=firmware.traits.protocol.number,
            base_mode=_CUSTOM_MODE | _ARMED * firmware.armed,
            custom_mode=self._modes[firmware.mode],
            system_status=firmware.system_status,
        )

    def _current_mode(self) -> MavlinkMessage:
        mode, intended = self._modes[self._firmware.mode], self._modes[self._firmware.intended_mode]
        return MavlinkMessage(mavpackettype="CURRENT_MODE", custom_mode=mode, intended_custom_mode=intended)

    def _landed_state(self) -> MavlinkMessage:
        return MavlinkMessage(mavpackettype="EXTENDED_SYS_STATE", landed_state=self._firmware.landed_state)

    def _time(self) -> MavlinkMessage:
        now, booted = self._firmware.now, self._firmware.booted
        return MavlinkMessage(mavpackettype="TIMESYNC", tc1=round(1e9 * (now - booted)), ts1=math.floor(1e9 * now))

    def _version(self) -> MavlinkMessage:
        return MavlinkMessage(mavpackettype="AUTOPILOT_VERSION", flight_sw_version=self._firmware.traits.version)

    def _system_status(self) -> MavlinkMessage:
        firmware = self._firmware
        is_safe = firmware.switch_engaged or firmware.system_status == BOOTING
        return MavlinkMessage(
            mavpackettype="SYS_STATUS",
            onboard_control_sensors_enabled=0 if self._is_px4 else _PREARM | _MOTORS * (not is_safe),
            onboard_control_sensors_health=_PREARM if firmware.armed or not firmware.refusal() else 0,
            battery_remaining=round(100.0 * (firmware.charge + firmware.uncounted)),
            voltage_battery=round(1000.0 * firmware.voltage),  # mV
            current_battery=1500 if firmware.armed else 0,  # cA
        )

    def _gnss(self) -> MavlinkMessage:
        firmware = self._firmware
        sortie, estimator = firmware.sortie, firmware.estimator
        accuracy = sortie.gnss_accuracy_m if estimator.accuracy is None else estimator.accuracy
        if accuracy is None:
            accuracy = max(sortie.gnss_error_m[1] / HORIZONTAL_95, LEAST_ACCURACY)
        north, east, up = (0, 0, 0) if firmware.frame is None else firmware.frame.to_global(estimator.measured)
        return MavlinkMessage(
            mavpackettype="GPS_RAW_INT",
            fix_type=3 if estimator.has_fix else 1,
            time_usec=round(1e6 * (firmware.now - firmware.booted)),
            lat=north,
            lon=east,
            alt=up,
            h_acc=round(1000.0 * accuracy),
            v_acc=round(1000.0 * accuracy),
        )

    def _attitude(self) -> MavlinkMessage:
        state = self._state
        x, y, z, w = self._firmware.air.tilted(state[3:7])
        return MavlinkMessage(
            mavpackettype="ATTITUDE_QUATERNION",
            q1=_HALF * (w + z),
            q2=_HALF * (x + y),
            q3=_HALF * (x - y),
            q4=_HALF * (w - z),
            rollspeed=state[10],
            pitchspeed=-state[11],
            yawspeed=-state[12],
        )

    def _position(self) -> MavlinkMessage | None:
        firmware = self._firmware
        if firmware.frame is None or not firmware.sends_position or math.isnan(self._state[0]):
            return None
        north, east, down = firmware.frame.to_local(firmware.estimator.position)
        u, v, w = firmware.guidance.velocity
        boot = round(1000.0 * (firmware.now - firmware.booted))
        return MavlinkMessage(
            mavpackettype="LOCAL_POSITION_NED", time_boot_ms=boot, x=north, y=east, z=down, vx=v, vy=u, vz=-w
        )

    def _altitude(self) -> MavlinkMessage:
        frame, estimator = self._firmware.frame, self._firmware.estimator
        local = math.nan if frame is None else -frame.to_local(estimator.position)[2]
        return MavlinkMessage(mavpackettype="ALTITUDE", altitude_monotonic=estimator.barometer, altitude_local=local)

    def _origin(self) -> MavlinkMessage | None:
        if self._firmware.frame is None:
            return None
        north, east, up = self._firmware.frame.origin
        return MavlinkMessage(mavpackettype="GPS_GLOBAL_ORIGIN", latitude=north, longitude=east, altitude=up)

    def _home(self) -> MavlinkMessage | None:
        frame, home = self._firmware.frame, self._firmware.home
        if frame is None or home is None:
            return None
        north, east, down = frame.to_local(home)
        return MavlinkMessage(mavpackettype="HOME_POSITION", x=north, y=east, z=down)
