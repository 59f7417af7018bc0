"""PX4 in its built-in simulator. ``SWARM_PX4`` names its build folder, with ``bin/px4`` and ``etc``."""

from __future__ import annotations

import math
import os
import struct
from collections.abc import Mapping
from pathlib import Path
from typing import Any, ClassVar

from sitl.programs import ORIGIN, Sitl, named

PX4_LINKS = """#!/bin/sh
mavlink start -x -u $((14580+px4_instance)) {link} -o $((14540+px4_instance))
observer=$((19450+px4_instance))
mavlink start -x -u $observer -r 4000000 -m custom -o $((19410+px4_instance))
mavlink stream -r 50 -s HIL_STATE_QUATERNION -u $observer
mavlink stream -r 10 -s HEARTBEAT -u $observer
mavlink stream -r 50 -s CAMERA_IMAGE_CAPTURED -u $observer
mavlink stream -r 5 -s ATTITUDE -u $observer
"""
SET_MODE, POSCTL, OFFBOARD = 176, 3, 6
STICKS_KNOWN_S = 0.3  # PX4 refuses POSCTL until it has received the sticks for this long
QUIET = 0.1  # share of the IMU noise while the motors are off; with all of it PX4 1.15 needs 30 s to pass its checks


class Px4(Sitl):
    """PX4 1.15, 1.16 or 1.18 with its built-in simulator SIH, as a quadrotor."""

    name, preset, step = "px4", "px4_quad", 0.025
    wander = 1.0
    profile = "onboard"  # MAV_x_MODE of a serial link; this is the default of TELEM 2
    with_switch: ClassVar = {
        "COM_RC_IN_MODE": 0,
        "RC_CHAN_CNT": 8,
        **{f"RC_MAP_{name}": i for i, name in enumerate(("ROLL", "PITCH", "THROTTLE", "YAW", "KILL_SW"), start=1)},
    }
    with_fence: ClassVar = {"GF_ACTION": 2}
    with_rtk: ClassVar = {"SIM_GPS_NOISE": 0.02}
    with_plain_gnss: ClassVar = {"SIM_GPS_NOISE": 1.0}
    with_battery: ClassVar = {"SIM_BAT_DRAIN": 900.0, "SIM_BAT_MIN_PCT": 0.0}
    with_camera: ClassVar = {"TRIG_MODE": 4, "TRIG_INTERFACE": 3}
    with_gnss_height: ClassVar = {"EKF2_HGT_REF": 1}

    def __init__(self, *arguments: Any) -> None:
        self.values: dict[str, bytes] = {}  # the parameters that PX4 has reported, as it encodes them
        self.listed = math.inf  # their number
        self._boots = 0
        self._rest: float | None = None  # m, the altitude at which SIH holds the drone on the ground
        self._killed = False
        self._forward: float | None = None  # the pilot's stick; None before the first takeover
        self._takeover = self._beat = 0.0  # s, when to select POSCTL, and when to send the next heartbeat
        super().__init__(*arguments)

    def _command(self, parameters: Mapping[str, float], gate: int | None) -> tuple[list[str], dict[str, str]]:
        build = Path(named("SWARM_PX4"))
        self._is_1_15 = (build / "etc/init.d-posix/px4-rc.params").exists()
        given = {**({} if self._boots else parameters), "SIH_LOC_H0": ORIGIN.altitude + self.ground}
        # SIH has no delay. With the default of 110 ms, the estimate leads by that much travel; 1.18 sets 0 by itself.
        given["EKF2_GPS_DELAY"] = 0.0
        self._boots, self._beat = self._boots + 1, 0.0
        link = "-r 4000000 -f -m onboard" if gate is None else "-r 4000000 -m minimal"
        link = f"-r {self._baud // 20} -m {self.profile}" if self._baud else link  # PX4's default on a serial port
        scripts = {"px4-rc.mavlink": PX4_LINKS.format(link=link.removesuffix(" -m normal"))}
        if self._is_1_15:  # it reads no parameters from the environment, and its place in 1e-7 degrees
            scripts["px4-rc.params"] = "".join(
                f"param set {k} {v}\n" for k, v in (given | {"SIH_NOISE": QUIET}).items()
            )
        for name, script in scripts.items():  # found on PATH before the stock scripts
            (self._folder / name).write_text(script)
            (self._folder / name).chmod(0o755)
        latitude, longitude = (round(each * 1e7) if self._is_1_15 else f"{each:.8f}" for each in self._place)
        environment = {
            "PATH": f"{self._folder}:{os.environ['PATH']}",
            "PX4_SYS_AUTOSTART": "10040",
            "PX4_SIM_MODEL": "sihsim_quadx",
            "PX4_HOME_LAT": str(latitude),
            "PX4_HOME_LON": str(longitude),
            "SIH_SEED": str(100 * self._boots + self._number),
            **{f"PX4_PARAM_{name}": str(value) for name, value in given.items()},
            **({} if gate is None else {"SIH_GATE_FD": str(gate)}),
        }
        return [f"{build}/bin/px4", "-d", "-i", str(self._number), "-w", str(self._folder), f"{build}/etc"], environment

    def allow(self, time: float) -> None:
        if self.alive:
            self._transmit(time)
        self._gate.send(struct.pack("Q", round(time * 1e6)))

    def _transmit(self, time: float) -> None:
        """Send what a ground station and the pilot's transmitter send all the time."""
        if time >= self._beat:  # PX4 sends texts only to a ground station
            self._beat = time + 1.0
            self._send(self._mav.heartbeat_encode(6, 8, 0, 0, 4))
        if "RC_MAP_KILL_SW" in self._parameters:
            channels = (*[1500] * 4, 2000 if self._killed else 1000, *[1000] * 3)
            self._send(self._mav.rc_channels_override_encode(self._system, 1, *channels))
        if self._forward is not None:
            self._send(self._mav.manual_control_encode(self._system, round(1000 * self._forward), 0, 500, 0, 0))
        if 0.0 < self._takeover <= self.clock:
            self._takeover = 0.0
            self.command(SET_MODE, 1, POSCTL)

    def reached(self) -> float:
        return float(struct.unpack("Q", self._gate.recv(8))[0] * 1e-6)

    @staticmethod
    def with_wind(speed: float) -> dict[str, float]:
        """Return a wind to the north with gusts. The drag tilts the drone by 12° in 6 m/s; the stock drag by 31°."""
        return {"SIH_WIND_N": float(speed), "SIH_GUST": speed / 6.0, "SIH_KDV": 0.35}

    @staticmethod
    def gnss_error(east: float, north: float, up: float = 0.0) -> dict[str, float]:
        return {"SIM_GPS_OFF_E": float(east), "SIM_GPS_OFF_N": float(north), "SIM_GPS_OFF_U": float(up)}

    def lose_gnss(self, lost: bool) -> None:
        self.set(SIM_GPS_USED=0 if lost else 10)

    def drain(self, percent: float) -> None:
        self.set(SIM_BAT_MIN_PCT=float(percent), SIM_BAT_DRAIN=1.0)

    def hold_switch(self, held: bool) -> None:
        self._killed = held

    def take_over(self, forward: float) -> None:
        self._forward, self._takeover = forward, self.clock + STICKS_KNOWN_S

    def hand_back(self) -> None:
        self.command(SET_MODE, 1, OFFBOARD)

    def list_parameters(self) -> None:
        """Request all parameters. `values` is complete when it has `listed` entries."""
        self.values, self.listed = {}, math.inf
        self._send(self._mav.param_request_list_encode(self._system, 1))

    def _take(self, message: Any, kind: str) -> None:
        armed = self.armed
        super()._take(message, kind)
        if self.armed != armed and self._is_1_15:  # as the simulator of 1.16 does by itself
            self.set(SIH_NOISE=1.0 if self.armed else QUIET)
        if kind == "PARAM_VALUE" and message.param_id != "_HASH_CHECK":
            self.values[message.param_id], self.listed = struct.pack("f", message.param_value), message.param_count
        elif kind == "HIL_STATE_QUATERNION":
            if self._rest is None or not self.alive:  # SIH lets it sink by up to 0.15 m at the start
                self._rest = message.alt * 1e-3
            altitude = message.alt * 1e-3 - self._rest + ORIGIN.altitude + self.ground
            self._locate(message.lat, message.lon, altitude, message.attitude_quaternion)
