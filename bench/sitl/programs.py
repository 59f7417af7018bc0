"""ArduCopter and PX4 in their own simulators (SITL), observed on a MAVLink link that the driver does not use.

``SWARM_ARDUCOPTER`` names ArduCopter's program and ``SWARM_ARDUCOPTER_DEFAULTS`` its ``copter.parm``. ``SWARM_PX4``
names PX4's build folder, with ``bin/px4`` and ``etc``. docs/flight-tests.md describes the hook that lockstep needs.
"""

from __future__ import annotations

import math
import os
import signal
import socket
import struct
import subprocess
import sys
from collections.abc import Mapping, Sequence
from itertools import combinations
from pathlib import Path
from typing import Any

import numpy as np

from swarm_consensus.arrays import Array
from swarm_consensus.vehicles.mavlink.frames import GeoPlace, from_origin
from swarm_consensus.vehicles.mavlink.link import dialect
from swarm_consensus.vehicles.mavlink.requests import encode

ORIGIN = GeoPlace(52.0, 4.0, 3.0)
NORTH, EAST = 111_267.4, 68_678.0  # m per degree at the origin
FIRST = int(os.environ.get("SWARM_SITL_FIRST", "3"))  # instance; PX4 locks its number across network namespaces
CONTACT = 0.72  # m, between the centres of two drones of radius 0.36 m
LOW = 0.4  # m, altitude below which a drone counts as on the ground
ARDUCOPTER_STREAMS = ((0, 1e5), (30, 2e5), (108, 2e4))  # HEARTBEAT, ATTITUDE, SIM_STATE, and their intervals in us
PX4_LINKS = """#!/bin/sh
mavlink start -x -u $((14580+px4_instance)) -r 4000000 -f -m onboard -o $((14540+px4_instance))
observer=$((19450+px4_instance))
mavlink start -x -u $observer -r 4000000 -m custom -o $((19410+px4_instance))
mavlink stream -r 50 -s HIL_STATE_QUATERNION -u $observer
mavlink stream -r 10 -s HEARTBEAT -u $observer
mavlink stream -r 5 -s ATTITUDE -u $observer
"""


def isolate() -> None:
    """Start this script again in a network namespace with only loopback: the autopilots listen on all addresses."""
    if [name for _, name in socket.if_nameindex()] != ["lo"] or not os.environ.get("SWARM_ISOLATED"):
        inside = ["unshare", "-n", "sh", "-c", 'ip link set lo up && exec "$@"', "sh", sys.executable, *sys.argv]
        if os.environ.get("SWARM_ISOLATED"):
            sys.exit("the network namespace has interfaces other than loopback")
        os.execvpe("unshare", inside, {**os.environ, "SWARM_ISOLATED": "1"})
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the autopilots are terminated too


class Sitl:
    """One autopilot process and its ground truth.

    Parameters
    ----------
    number
        The instance number, which selects the ports.
    spot
        The drone's start position: east, north, m.
    folder
        Receives the files that the process writes.
    parameters
        Overrides of the autopilot's defaults.
    stepped
        Whether its time advances only through `allow`.
    """

    name = ""
    step = 0.0  # s, between two exchanges of messages in lockstep

    def __init__(
        self, number: int, spot: Sequence[float], folder: Path, parameters: Mapping[str, float], stepped: bool
    ) -> None:
        self.connection = f"udpin:127.0.0.1:{14540 + number}"  # for the driver
        self.position: Array = np.array([*spot, 0.0])  # m, ground truth
        self.armed = self.alive = False
        self.texts: list[str] = []
        self.clock = 0.0  # s, the autopilot's clock
        self.wind = math.nan  # m/s, at the vehicle; known for ArduCopter in lockstep
        self._number, self._folder = number, folder
        self._place = ORIGIN.latitude + spot[1] / NORTH, ORIGIN.longitude + spot[0] / EAST
        self._mav: Any = dialect().MAVLink(None, srcSystem=254, srcComponent=190)
        self._mav.robust_parsing = True
        self._observer = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self._observer.bind(("127.0.0.1", 19410 + number))
        self._observer.setblocking(False)
        self._peer: Any = None
        self._system = 0
        self._gate, theirs = socket.socketpair()
        self._gate.settimeout(120.0)
        folder.mkdir(parents=True)
        command, environment = self._command(parameters, theirs.fileno() if stepped else None)
        with theirs, (folder / "autopilot.log").open("w") as log:
            self._process = subprocess.Popen(
                command,
                cwd=folder,
                env={**os.environ, **environment},
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                pass_fds=(theirs.fileno(),),
                start_new_session=True,
            )

    def _command(self, parameters: Mapping[str, float], gate: int | None) -> tuple[list[str], dict[str, str]]:
        raise NotImplementedError

    def allow(self, time: float) -> None:
        """Let the program run up to a time of its own clock, s."""
        raise NotImplementedError

    def reached(self) -> float:
        """Wait until the program has stopped, and return its time, s."""
        raise NotImplementedError

    def set(self, **parameters: float) -> None:
        """Set parameters; for PX4 a Python int is an integer parameter."""
        for name, value in parameters.items():
            kind = 6 if self.name == "px4" and isinstance(value, int) else 9
            self._send(self._mav.param_set_encode(self._system, 1, name.encode(), encode(value, kind), kind))

    def observe(self) -> None:
        """Read the ground truth that has arrived."""
        while True:
            try:
                data, self._peer = self._observer.recvfrom(65536)
            except OSError:
                return
            for message in self._mav.parse_buffer(data) or ():
                self._take(message, message.get_type())

    def _take(self, message: Any, kind: str) -> None:
        if kind == "HEARTBEAT" and message.get_srcComponent() == 1:
            self._system, self.armed = message.get_srcSystem(), bool(message.base_mode & 128)
            for number, interval in () if self.alive or self.name == "px4" else ARDUCOPTER_STREAMS:
                self._send(self._mav.command_long_encode(self._system, 1, 511, 0, number, interval, 0, 0, 0, 0, 0))
        elif kind == "SIM_STATE":
            self._locate(message.lat_int, message.lon_int, message.alt)
        elif kind == "ATTITUDE":
            self.clock = message.time_boot_ms * 1e-3
        elif kind == "HIL_STATE_QUATERNION":
            self._locate(message.lat, message.lon, message.alt * 1e-3 + 0.15)  # SIH rests 0.15 m below its origin
        elif kind == "STATUSTEXT":
            self.texts.append(message.text)

    def _locate(self, latitude: int, longitude: int, altitude: float) -> None:
        if latitude:
            self.position = np.array(
                [*from_origin(ORIGIN, latitude / 1e7, longitude / 1e7), altitude - ORIGIN.altitude]
            )
            self.alive = self._system > 0

    def _send(self, message: Any) -> None:
        self._observer.sendto(message.pack(self._mav), self._peer)
        self._mav.seq = (self._mav.seq + 1) % 256

    def close(self) -> None:
        """Kill the autopilot and the shells that PX4 starts in its process group."""
        os.killpg(self._process.pid, signal.SIGKILL)
        self._process.wait()
        self._observer.close()
        self._gate.close()


class ArduCopter(Sitl):
    """ArduCopter with the physics model ``+``."""

    name, step = "arducopter", 0.025

    def _command(self, parameters: Mapping[str, float], gate: int | None) -> tuple[list[str], dict[str, str]]:
        own = self._folder / "own.parm"
        own.write_text("".join(f"{name} {value:.9g}\n" for name, value in parameters.items()))
        command = [
            _named("SWARM_ARDUCOPTER"),
            *("--model", "+", "--speedup", "1", f"-I{self._number}"),
            *("--home", f"{self._place[0]:.8f},{self._place[1]:.8f},{ORIGIN.altitude},{70 * self._number % 360}"),
            *("--defaults", f"{_named('SWARM_ARDUCOPTER_DEFAULTS')},{own}"),
            *("--serial0", f"udpclient:127.0.0.1:{14540 + self._number}"),
            *("--serial1", f"udpclient:127.0.0.1:{19410 + self._number}"),
        ]
        return command, {} if gate is None else {"LOCKSTEP": f"{gate},{gate}"}

    def allow(self, time: float) -> None:
        self._gate.send(struct.pack("d", time * 1e6))

    def reached(self) -> float:
        time, *_, self.wind, _ = struct.unpack("10d", self._gate.recv(80))
        return float(time * 1e-6)

    def shift_gnss(self, east: float, north: float) -> None:
        """Set the error of the GNSS position, m."""
        self.set(**gnss_error(east, north))


class Px4(Sitl):
    """PX4 with its built-in simulator SIH, as a quadrotor."""

    name, step = "px4", 0.01

    def _command(self, parameters: Mapping[str, float], gate: int | None) -> tuple[list[str], dict[str, str]]:
        build = Path(_named("SWARM_PX4"))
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


class Judge:
    """Evaluates a flight against the simulators' ground truth."""

    def __init__(self, programs: Sequence[Sitl]) -> None:
        self.programs = programs
        self.ordered = False  # an order to arm is in force
        self.nearest = math.inf  # m, minimum distance between two centres
        self.misses: list[str] = []
        self.figures: dict[str, Any] = {}
        self._armed = [False] * len(programs)

    def observe(self) -> None:
        """Read the ground truth, check for arming without an order, and update the minimum distance."""
        for i, program in enumerate(self.programs):
            program.observe()
            self.expect(self.ordered or self._armed[i] or not program.armed, f"drone_{i + 1} armed without an order")
            self._armed[i] = program.armed
        for first, second in combinations(self.programs, 2):
            self.nearest = min(self.nearest, math.dist(first.position, second.position))

    def expect(self, holds: object, miss: str) -> None:
        """Record a failed expectation unless the condition holds."""
        if not holds and miss not in self.misses:
            self.misses.append(miss)

    def landed(self) -> bool:
        """Return whether all drones are on the ground with their motors off."""
        return all(not program.armed and program.position[2] < LOW for program in self.programs)

    def farthest(self, spots: Sequence[Sequence[float]]) -> float:
        """Return the greatest horizontal distance of a drone from its spot, m."""
        return max(math.dist(each.position[:2], spot[:2]) for each, spot in zip(self.programs, spots, strict=True))

    def note(self, name: str, value: float) -> None:
        """Add a measurement to the result."""
        self.figures.setdefault(name, []).append(round(float(value), 2))

    def result(self) -> dict[str, Any]:
        self.expect(self.nearest >= CONTACT, "contact")
        return {"nearest_m": round(self.nearest, 2), **self.figures, "misses": self.misses}


def gnss_error(east: float, north: float) -> dict[str, float]:
    """Return ArduCopter's parameters for an error of the GNSS position, m."""
    return {"SIM_GPS1_GLTCH_X": north / NORTH, "SIM_GPS1_GLTCH_Y": east / EAST}


def site(starts: Sequence[Sequence[float]], goals: Sequence[Sequence[float]] = (), **vehicle: Any) -> dict[str, Any]:
    """Return a world with an operator, in which the drones gather unless each is given a goal."""
    names = [f"drone_{i + 1}" for i in range(len(starts))]
    go_to = {"behaviour": "go_to", "goals_m": {name: list(goal) for name, goal in zip(names, goals, strict=False)}}
    return {
        "file_version": 1,
        "name": "site",
        "bounds_m": [[-40, -40], [40, 40]],
        "altitude_m": [1.5, 10],
        "origin": {"latitude_deg": ORIGIN.latitude, "longitude_deg": ORIGIN.longitude, "altitude_m": ORIGIN.altitude},
        "radio": {"range_m": 90 if goals else 60},
        "vehicles": {"copter": {"kind": "multirotor", "like": "copter_450"} | vehicle},
        "robots": [
            {"name": name, "vehicle": "copter", "position_m": list(start)}
            for name, start in zip(names, starts, strict=True)
        ],
        "operators": [{"name": "ada", "role": "administrator"}],
        "security": {"seal": "identity"},
        "agreement": {},
        "armed": False,
        "mission": go_to if goals else {"behaviour": "rendezvous", "goal_m": [4, 20]},
        "duration_s": 600,
    }


def crossing(count: int, **vehicle: Any) -> dict[str, Any]:
    """Return a world in which two or four drones cross a circle of 32 m."""
    spots = [(16, 0), (0, 16), (-16, 0), (0, -16)][:: 4 // count]
    return site([(x, y, 5) for x, y in spots], [(-x, -y) for x, y in spots], **vehicle)


def _named(variable: str) -> str:
    if not os.environ.get(variable):
        sys.exit(f"{variable} is not set: see docs/flight-tests.md")
    return str(Path(os.environ[variable]).resolve())
