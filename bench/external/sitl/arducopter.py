"""ArduCopter in its simulator. ``SWARM_ARDUCOPTER`` names the program, and ``..._DEFAULTS`` its ``copter.parm``."""

from __future__ import annotations

import socket
import struct
import time
from collections.abc import Mapping
from typing import Any, ClassVar

from sitl.programs import EAST, NORTH, ORIGIN, Sitl, named
from swarm_consensus.vehicles.mavlink.requests import RESET_BATTERY
from swarm_consensus.vehicles.mavlink.transport import Transport

STREAMS = ((0, 1e5), (30, 2e5), (108, 2.5e4))  # HEARTBEAT, ATTITUDE, SIM_STATE, and their intervals in us
GUIDED, LOITER = 4, 5
BEFORE_4_7 = {
    "SIM_GPS1_GLTCH_X": "SIM_GPS_GLITCH_X",
    "SIM_GPS1_GLTCH_Y": "SIM_GPS_GLITCH_Y",
    "SIM_GPS1_ACC": "SIM_GPS_ACC",
    "SIM_GPS1_GLTCH_Z": "SIM_GPS_GLITCH_Z",
    "SIM_GPS1_LCKTIME": "SIM_GPS_LOCKTIME",
}
PORTS = {"SERIAL2_PROTOCOL": 2, "LOG_BACKEND_TYPE": 0, "TERRAIN_ENABLE": 0}  # the driver is on TELEM2; no files


def for_all_versions(parameters: Mapping[str, float]) -> dict[str, float]:
    """Add the earlier names of parameters. Each version ignores the names that it does not know."""
    return {**parameters, **{old: parameters[new] for new, old in BEFORE_4_7.items() if new in parameters}}


class SerialEnd:
    """The driver's end of a serial line. The simulator limits the rate only of a TCP connection, which it opens."""

    def __init__(self) -> None:
        self.server = socket.create_server(("127.0.0.1", 0))
        self.server.setblocking(False)
        self.end: socket.socket | None = None

    def read(self) -> bytes:
        """Return the received bytes."""
        try:
            if self.end is None:
                self.end = self.server.accept()[0]
                self.end.setblocking(False)
                self.end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            return self.end.recv(4096)
        except BlockingIOError:
            return b""

    def write(self, data: bytes) -> None:
        """Send the data."""
        if self.end is not None:
            self.end.send(data)

    def keep(self) -> None:
        """Do nothing: there is only one peer."""

    def close(self) -> None:
        """Close both sockets."""
        for each in filter(None, (self.end, self.server)):
            each.close()


class ArduCopter(Sitl):
    """ArduCopter with the physics model ``+``."""

    name, preset, step = "arducopter", "copter_450", 0.025
    antenna = 0.1
    with_fence: ClassVar = {"FENCE_ENABLE": 1, "FENCE_TYPE": 4, "AVOID_ENABLE": 0}
    with_rtk: ClassVar = {"SIM_GPS1_ACC": 0.02}
    with_plain_gnss: ClassVar = {"SIM_GPS1_ACC": 1.5}
    with_battery: ClassVar = {"BATT_CAPACITY": 7000}
    with_camera: ClassVar = {"CAM1_TYPE": 1, "SERVO9_FUNCTION": 10}
    with_gnss_height: ClassVar = {"EK3_SRC1_POSZ": 3}
    started = 0  # s, the Unix time at which its clock began; its GNSS time counts from there
    _line: SerialEnd | None = None
    _sticks: tuple[int, ...] = ()  # us: roll, pitch, throttle, yaw

    def _command(self, parameters: Mapping[str, float], gate: int | None) -> tuple[list[str], dict[str, str]]:
        rate = {"SERIAL2_BAUD": 921}
        port = f"udpclient:127.0.0.1:{14540 + self._number}"
        if self._baud:
            rate = {"SERIAL2_BAUD": self._baud // 1000, "SERIAL0_BAUD": 2000, "SIM_BAUDLIMIT_EN": 1}
            self._line = SerialEnd()
            port = f"tcpclient:127.0.0.1:{self._line.server.getsockname()[1]}"
        own, values = self._folder / "own.parm", PORTS | rate | for_all_versions(parameters)
        own.write_text("".join(f"{name} {value:.9g}\n" for name, value in values.items()))
        altitude, heading = ORIGIN.altitude + self.ground, 70 * self._number % 360
        self.started = int(time.time())
        command = [
            named("SWARM_ARDUCOPTER"),
            *("--model", "+", "--speedup", "1", f"-I{self._number}"),
            *("--start-time", str(self.started)),
            *("--home", f"{self._place[0]:.8f},{self._place[1]:.8f},{altitude},{heading}"),
            *("--defaults", f"{named('SWARM_ARDUCOPTER_DEFAULTS')},{own}"),
            *("--serial0", f"udpclient:127.0.0.1:{19410 + self._number}"),
            *("--serial2", port),
        ]
        return command, {} if gate is None else {"LOCKSTEP": f"{gate},{gate}"}

    def transport(self) -> Transport:
        return self._line or super().transport()

    def allow(self, time: float) -> None:
        if self._sticks:
            self._observer.sendto(struct.pack("8H", *self._sticks, 0, 0, 0, 0), ("127.0.0.1", 5501 + 10 * self._number))
        self._gate.send(struct.pack("d", time * 1e6))

    def reached(self) -> float:
        time, *_, self.wind, _ = struct.unpack("10d", self._gate.recv(80))
        return float(time * 1e-6)

    @staticmethod
    def with_wind(speed: float) -> dict[str, float]:
        """Without SIM_WIND_T_ALT the wind reaches its speed only at 60 m."""
        return {"SIM_WIND_T_ALT": 3, "SIM_WIND_DIR": 225, "SIM_WIND_TURB": 2, "SIM_WIND_SPD": speed}

    @staticmethod
    def gnss_error(east: float, north: float, up: float = 0.0) -> dict[str, float]:
        return {"SIM_GPS1_GLTCH_X": north / NORTH, "SIM_GPS1_GLTCH_Y": east / EAST, "SIM_GPS1_GLTCH_Z": up}

    def lose_gnss(self, lost: bool) -> None:
        self.set(SIM_GPS1_ENABLE=not lost, SIM_GPS_DISABLE=lost)

    def drain(self, percent: float) -> None:
        self.command(RESET_BATTERY, 1, percent)

    def hold_switch(self, held: bool) -> None:
        self._send(self._mav.set_mode_encode(self._system, 128, held))

    def take_over(self, forward: float) -> None:
        self._sticks = (1500, round(1500 - 500 * forward), 1500, 1500)
        self.select(LOITER)

    def hand_back(self) -> None:
        self.select(GUIDED)

    def select(self, mode: int) -> None:
        """Select a flight mode by its number."""
        self._send(self._mav.set_mode_encode(self._system, 1, mode))

    def set(self, **parameters: float) -> None:
        super().set(**for_all_versions(parameters))

    def _take(self, message: Any, kind: str) -> None:
        super()._take(message, kind)
        if kind == "HEARTBEAT" and self._system and not self.alive:
            for number, interval in STREAMS:
                self.command(511, number, interval)
        elif kind == "SIM_STATE":
            attitude = message.q1, message.q2, message.q3, message.q4
            self._locate(message.lat_int, message.lon_int, message.alt - self.antenna, attitude)
