"""An autopilot in its own simulator (SITL), observed on a MAVLink link that the driver does not use.

docs/specification/flight-tests.md describes the variables that name the programs.

The published flights used ArduCopter master b1571a08d7 (surveys and corridors: 90700977c5) with the physics model
``+`` and copter.parm, and PX4's airframe 10040. The ground truth is the position at 50 Hz and the armed state, on a
second MAVLink link. PX4 uses the instance numbers 3 to 6, or starts at $SWARM_SITL_FIRST.

The lockstep cases need a hook in each program's simulator, which does not touch the flight code. Whenever the simulated
time reaches the allowed time, the simulator writes a report to a file descriptor and waits for the next allowed time:

- ArduCopter, with ``LOCKSTEP=IN,OUT``, writes ten doubles: the first is the time in µs, and the ninth the wind speed in
  m/s. It reads the time in µs as a double.
- PX4, with ``SIH_GATE_FD=FD``, writes and reads the time in µs as a uint64.

The fault cases and the PX4 surveys also need these additions to PX4's simulator modules:

- ``SIH_SEED``, an environment variable, seeds the sensor noise. On 1.15 only, ``SIH_NOISE`` scales the IMU noise.
- ``SIH_WIND_N`` is the wind to the north, and ``SIH_GUST`` the standard deviation of gusts with a correlation time of
  2 s, both in m/s.
- ``SIM_GPS_NOISE`` scales the position noise and the reported accuracy; below 0.1 the fix is RTK.
- ``SIM_GPS_OFF_E``, ``SIM_GPS_OFF_N`` and ``SIM_GPS_OFF_U`` offset the reported position, in m.
"""

from __future__ import annotations

import math
import os
import signal
import socket
import subprocess
import sys
from collections.abc import Mapping, Sequence
from itertools import combinations
from pathlib import Path
from typing import Any, ClassVar, NamedTuple

import numpy as np

from swarm_consensus.utilities.arrays import Array
from swarm_consensus.vehicles.mavlink.frames import GeoPlace, from_origin
from swarm_consensus.vehicles.mavlink.link import dialect
from swarm_consensus.vehicles.mavlink.requests import encode
from swarm_consensus.vehicles.mavlink.transport import Transport, connect

ORIGIN = GeoPlace(52.0, 4.0, 3.0)
NORTH, EAST = 111_267.4, 68_678.0  # m per degree at the origin
FIRST = int(os.environ.get("SWARM_SITL_FIRST", "3"))  # instance; PX4 locks its number across network namespaces
CONTACT = 0.72  # m, between the centres of two drones of radius 0.36 m
LOW = 0.4  # m, altitude below which a drone counts as on the ground
FENCE, INCLUSION = 1, 5001  # MAV_MISSION_TYPE_FENCE, MAV_CMD_NAV_FENCE_POLYGON_VERTEX_INCLUSION
MISSION, ABOVE_HOME = 0, 3  # MAV_MISSION_TYPE_MISSION, MAV_FRAME_GLOBAL_RELATIVE_ALT


class PlanItem(NamedTuple):
    """A MAVLink command of a mission or a fence, with its first two parameters and its place, m."""

    command: int
    values: tuple[float, float] = (0.0, 0.0)
    east: float = 0.0
    north: float = 0.0
    up: float = 0.0


def isolate() -> None:
    """Start this script again in a network namespace with only loopback: the autopilots listen on all addresses."""
    if [name for _, name in socket.if_nameindex()] != ["lo"] or not os.environ.get("SWARM_ISOLATED"):
        inside = ["unshare", "-n", "sh", "-c", 'ip link set lo up && exec "$@"', "sh", sys.executable, *sys.argv]
        if os.environ.get("SWARM_ISOLATED"):
            sys.exit("the network namespace has interfaces other than loopback")
        os.execvpe("unshare", inside, {**os.environ, "SWARM_ISOLATED": "1"})
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the autopilots are terminated too


class Sitl:
    """One autopilot process, its ground truth, and what people and faults can do to it.

    Parameters
    ----------
    number
        The instance number, which selects the ports.
    spot
        The drone's start position: east, north and, if it is not 0, the height of the ground above the origin, m.
    folder
        Receives the files that the process writes.
    parameters
        Overrides of the autopilot's defaults.
    stepped
        Whether its time advances only through `allow`.
    baud
        The rate of the driver's link; 0 for no limit.
    """

    name = preset = ""  # of the autopilot, and of the vehicle that matches its airframe
    step = 0.0  # s, between two exchanges of messages in lockstep
    antenna = 0.0  # m, height of the simulated GNSS antenna above `position`
    wander = 0.0  # m, by which the simulator's sensor noise moves a hovering drone
    with_switch: ClassVar[Mapping[str, float]] = {}  # parameters that `hold_switch` needs
    with_fence: ClassVar[Mapping[str, float]] = {}  # parameters that enable a polygon fence
    with_rtk: ClassVar[Mapping[str, float]] = {}  # parameters for a receiver that reports an accuracy of centimetres
    with_plain_gnss: ClassVar[Mapping[str, float]] = {}  # the same for metres
    with_battery: ClassVar[Mapping[str, float]] = {}  # parameters for a battery that lasts for about 15 minutes
    with_camera: ClassVar[Mapping[str, float]] = {}  # parameters for a camera that takes a picture on command
    with_gnss_height: ClassVar[Mapping[str, float]] = {}  # parameters that make GNSS the source of the height

    def __init__(
        self,
        number: int,
        spot: Sequence[float],
        folder: Path,
        parameters: Mapping[str, float],
        stepped: bool,
        baud: int = 0,
    ) -> None:
        self.connection = f"udpin:127.0.0.1:{14540 + number}"  # for the driver
        self.ground = spot[2] if len(spot) > 2 else 0.0  # m, above the origin
        self.position: Array = np.array([*spot[:2], self.ground])  # m, ground truth
        self.heading = 0.0  # rad, counter-clockwise from east; ground truth
        self.armed = self.alive = self.powered = False
        self.texts: list[str] = []
        self.pictures: list[tuple[float, float, float]] = []  # the true x, y and heading at each camera feedback
        self.clock = 0.0  # s, the autopilot's clock
        self.wind = math.nan  # m/s, at the vehicle; known for ArduCopter in lockstep
        self._number, self._folder, self._parameters = number, folder, parameters
        self._stepped, self._baud = stepped, baud
        self._mav: Any = dialect().MAVLink(None, srcSystem=254, srcComponent=190)
        self._mav.robust_parsing = True
        self._observer = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self._observer.bind(("127.0.0.1", 19410 + number))
        self._observer.setblocking(False)
        self._peer: Any = None
        folder.mkdir(parents=True)
        self.power_on()

    def power_on(self) -> None:
        """Start the program where the drone stands, with the parameters that it has stored."""
        self._place, self._system = degrees(*self.position[:2]), 0
        self._gate, theirs = socket.socketpair()
        self._gate.settimeout(120.0)
        command, environment = self._command(self._parameters, theirs.fileno() if self._stepped else None)
        with theirs, (self._folder / "autopilot.log").open("a") as log:
            self._process = subprocess.Popen(
                command,
                cwd=self._folder,
                env={**os.environ, **environment},
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                pass_fds=(theirs.fileno(),),
                start_new_session=True,
            )
        self.powered = True

    def power_off(self) -> None:
        """Kill the program and the shells that it has started in its process group."""
        os.killpg(self._process.pid, signal.SIGKILL)
        self._process.wait()
        self._gate.close()
        self.observe()
        self.armed = self.alive = self.powered = False

    def close(self) -> None:
        """End the program for good."""
        if self.powered:
            self.power_off()
        self._observer.close()

    def _command(self, parameters: Mapping[str, float], gate: int | None) -> tuple[list[str], dict[str, str]]:
        raise NotImplementedError

    def allow(self, time: float) -> None:
        """Let the program run up to a time of its own clock, s."""
        raise NotImplementedError

    def reached(self) -> float:
        """Wait until the program has stopped, and return its time, s."""
        raise NotImplementedError

    @staticmethod
    def with_wind(speed: float) -> dict[str, float]:
        """Return the parameters for a wind of this speed at flight altitude, m/s."""
        raise NotImplementedError

    @staticmethod
    def gnss_error(east: float, north: float, up: float = 0.0) -> dict[str, float]:
        """Return the parameters for an error of the GNSS position, m."""
        raise NotImplementedError

    def lose_gnss(self, lost: bool) -> None:
        """Take the receiver's fix away, or give it back."""
        raise NotImplementedError

    def drain(self, percent: float) -> None:
        """Let the battery's charge fall to this level at once."""
        raise NotImplementedError

    def hold_switch(self, held: bool) -> None:
        """Engage or release the switch that keeps the motors from starting."""
        raise NotImplementedError

    def take_over(self, forward: float) -> None:
        """Fly by hand in a mode that holds the position, with the stick this far forward, from -1 to 1."""
        raise NotImplementedError

    def hand_back(self) -> None:
        """Select the mode in which the autopilot follows the driver."""
        raise NotImplementedError

    def transport(self) -> Transport:
        """Open the driver's end of its link."""
        return connect(self.connection)

    def shift_gnss(self, east: float, north: float, up: float = 0.0) -> None:
        """Set the error of the GNSS position, m."""
        self.set(**self.gnss_error(east, north, up))

    def set(self, **parameters: float) -> None:
        """Set parameters; for PX4 a Python int is an integer parameter."""
        for name, value in parameters.items():
            kind = 6 if self.name == "px4" and isinstance(value, int) else 9
            self._send(self._mav.param_set_encode(self._system, 1, name.encode(), encode(value, kind), kind))

    def command(self, number: int, *values: float) -> None:
        """Send a COMMAND_LONG."""
        self._send(self._mav.command_long_encode(self._system, 1, number, 0, *values, *(0,) * (7 - len(values))))

    def upload_fence(self, corners: Sequence[Sequence[float]]) -> None:
        """Begin to upload an inclusion polygon."""
        self.upload([PlanItem(INCLUSION, (len(corners), 0), *corner) for corner in corners], FENCE)

    def upload(self, items: Sequence[PlanItem], kind: int = MISSION) -> None:
        """Begin to upload a mission or a fence, as a ground station does. The autopilot asks for each item."""
        self._items, self._kind = items, kind
        self._send(self._mav.mission_count_encode(self._system, 1, len(items), kind))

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
        elif kind == "ATTITUDE":
            self.clock = message.time_boot_ms * 1e-3
        elif kind in ("CAMERA_FEEDBACK", "CAMERA_IMAGE_CAPTURED"):
            self.pictures.append((*self.position[:2].tolist(), self.heading))
        elif kind == "STATUSTEXT":
            self.texts.append(message.text)
        elif kind in ("MISSION_REQUEST", "MISSION_REQUEST_INT") and message.target_system == self._mav.srcSystem:
            item, frame = self._items[message.seq], ABOVE_HOME if self._kind == MISSION else 0
            place = (round(each * 1e7) for each in degrees(item.east, item.north))
            fields = (message.seq, frame, item.command, 0, self._kind == MISSION, *item.values, 0, 0, *place, item.up)
            self._send(self._mav.mission_item_int_encode(self._system, 1, *fields, self._kind))

    def _locate(self, latitude: int, longitude: int, altitude: float, attitude: Sequence[float]) -> None:
        """Set the ground truth from 1e-7 degrees, the underside's altitude above sea level, m, and a NED quaternion."""
        if latitude:
            w, x, y, z = attitude
            self.heading = math.atan2(1.0 - 2.0 * (y * y + z * z), 2.0 * (w * z + x * y))
            self.position = np.array(
                [*from_origin(ORIGIN, latitude / 1e7, longitude / 1e7), altitude - ORIGIN.altitude]
            )
            self.alive = self._system > 0

    def _send(self, message: Any) -> None:
        self._observer.sendto(message.pack(self._mav), self._peer)
        self._mav.seq = (self._mav.seq + 1) % 256


class Judge:
    """Evaluates a flight against the simulators' ground truth."""

    def __init__(self, programs: Sequence[Sitl]) -> None:
        self.programs = programs
        self.ordered = False  # an order to arm is in force
        self.nearest = math.inf  # m, minimum distance between two centres
        self.misses: list[str] = []
        self.figures: dict[str, Any] = {}
        self.beyond = [-math.inf, -math.inf]  # m, largest position error minus its bound: horizontal, vertical
        self._armed: dict[int, bool] = {}

    def observe(self) -> None:
        """Read the ground truth, check for arming without an order, and update the minimum distance."""
        for i, program in enumerate(self.programs):
            program.observe()
            may_run = self.ordered or self._armed.get(i)
            self.expect(may_run or not program.armed, f"drone_{i + 1} armed without an order")
            self._armed[i] = program.armed
        for first, second in combinations(self.programs, 2):
            self.nearest = min(self.nearest, math.dist(first.position, second.position))

    def expect(self, holds: object, miss: str) -> None:
        """Record a failed expectation unless the condition holds."""
        if not holds and miss not in self.misses:
            self.misses.append(miss)

    def compare(self, errors: Sequence[float], bounds: Sequence[float]) -> None:
        """Check the horizontal and the vertical error of a drone that has not stopped against its bounds, m."""
        for i, axis in enumerate(("horizontal", "vertical")):
            self.beyond[i] = max(self.beyond[i], errors[i] - bounds[i])
            self.expect(errors[i] <= bounds[i], f"the {axis} error exceeds the reported bound")

    def landed(self) -> bool:
        """Return whether all drones are on the ground with their motors off."""
        return all(not each.armed and each.position[2] < each.ground + LOW for each in self.programs)

    def farthest(self, spots: Sequence[Sequence[float]]) -> float:
        """Return the greatest horizontal distance of a drone from its spot, m."""
        return max(math.dist(each.position[:2], spot[:2]) for each, spot in zip(self.programs, spots, strict=True))

    def note(self, name: str, value: float) -> None:
        """Add a measurement to the result."""
        self.figures.setdefault(name, []).append(round(float(value), 2))

    def result(self) -> dict[str, Any]:
        self.expect(self.nearest >= CONTACT, "contact")
        nearest = {"nearest_m": round(self.nearest, 2)} if math.isfinite(self.nearest) else {}
        beyond = [round(float(each), 2) if math.isfinite(each) else None for each in self.beyond]
        return {**nearest, "beyond_bound_m": beyond, **self.figures, "misses": self.misses}


def degrees(east: float, north: float) -> tuple[float, float]:
    """Return the latitude and longitude of a place in the world frame, m."""
    return ORIGIN.latitude + north / NORTH, ORIGIN.longitude + east / EAST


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
        "vehicles": {"copter": {"kind": "multirotor", "like": "copter_450", "braking_m_s2": 2.9} | vehicle},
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


def named(variable: str) -> str:
    """Return the path in an environment variable, or exit if it is not set."""
    if not os.environ.get(variable):
        sys.exit(f"{variable} is not set: see docs/specification/flight-tests.md")
    return str(Path(os.environ[variable]).resolve())
