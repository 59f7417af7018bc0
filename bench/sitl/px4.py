"""PX4 in its built-in simulator. ``SWARM_PX4`` names its build folder, with ``bin/px4`` and ``etc``."""

from __future__ import annotations

import os
import struct
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from sitl.programs import ORIGIN, Sitl, named

PX4_LINKS = """#!/bin/sh
mavlink start -x -u $((14580+px4_instance)) -r 4000000 -f -m onboard -o $((14540+px4_instance))
observer=$((19450+px4_instance))
mavlink start -x -u $observer -r 4000000 -m custom -o $((19410+px4_instance))
mavlink stream -r 50 -s HIL_STATE_QUATERNION -u $observer
mavlink stream -r 10 -s HEARTBEAT -u $observer
mavlink stream -r 5 -s ATTITUDE -u $observer
"""


class Px4(Sitl):
    """PX4 with its built-in simulator SIH, as a quadrotor."""

    name, preset, step = "px4", "px4_quad", 0.01

    def _command(self, parameters: Mapping[str, float], gate: int | None) -> tuple[list[str], dict[str, str]]:
        build = Path(named("SWARM_PX4"))
        (self._folder / "px4-rc.mavlink").write_text(PX4_LINKS)  # found on PATH before the stock list of links
        (self._folder / "px4-rc.mavlink").chmod(0o755)
        environment = {
            "PATH": f"{self._folder}:{os.environ['PATH']}",
            "PX4_SYS_AUTOSTART": "10040",
            "PX4_SIM_MODEL": "sihsim_quadx",
            "PX4_HOME_LAT": f"{self._place[0]:.8f}",
            "PX4_HOME_LON": f"{self._place[1]:.8f}",
            "PX4_HOME_ALT": f"{ORIGIN.altitude}",
            **{f"PX4_PARAM_{name}": str(value) for name, value in parameters.items()},
            **({} if gate is None else {"SIH_GATE_FD": str(gate)}),
        }
        return [f"{build}/bin/px4", "-d", "-i", str(self._number), "-w", str(self._folder), f"{build}/etc"], environment

    def allow(self, time: float) -> None:
        self._gate.send(struct.pack("Q", round(time * 1e6)))

    def reached(self) -> float:
        return float(struct.unpack("Q", self._gate.recv(8))[0] * 1e-6)

    def lose_gnss(self, lost: bool) -> None:
        self.set(SIM_GPS_USED=0 if lost else 10)

    def _take(self, message: Any, kind: str) -> None:
        super()._take(message, kind)
        if kind == "HIL_STATE_QUATERNION":
            self._locate(message.lat, message.lon, message.alt * 1e-3 + 0.15)  # SIH rests 0.15 m below its origin
