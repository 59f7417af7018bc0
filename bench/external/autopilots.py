"""ArduCopter SITL as a simulator backend: one process per drone, flown by the MAVLink driver.

``SWARM_ARDUCOPTER`` names the SITL binary and ``SWARM_ARDUCOPTER_DEFAULTS`` its parameter file. The binary listens on
all addresses, so `alone` restarts a script in a private network namespace.
"""

from __future__ import annotations

import math
import os
import subprocess
import sys
import time
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import numpy as np

from swarm_consensus.errors import InputError
from swarm_consensus.robot.messages import VelocityCommand
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.physics.rotation import rotate
from swarm_consensus.simulation.physics.world import Contact, Truth
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.vehicles.mavlink.frames import GeoPlace, from_origin
from swarm_consensus.vehicles.mavlink.link import Link
from swarm_consensus.vehicles.mavlink.pilot import FlightTask, Pilot
from swarm_consensus.vehicles.mavlink.requests import FlightOrder, Write
from swarm_consensus.vehicles.mavlink.transport import Transport, connect

PROGRAM, DEFAULTS = (os.environ.get(name, "") for name in ("SWARM_ARDUCOPTER", "SWARM_ARDUCOPTER_DEFAULTS"))
ORIGIN = GeoPlace(52.0, 4.0, 0.0)
METRE = 1.0 / 111_195.0  # degrees of latitude per metre, accurate enough to place a vehicle
POSITION, SIMULATED, HZ = 32, 108, 50  # two MAVLink message IDs, and their requested rate
HURRY = 5.0  # simulation speed-up until take-off
PATIENCE_S = 240.0  # take-off timeout, in vehicle time


def alone() -> None:
    """Restart the script in a private network namespace that has only loopback.

    Exits if the SITL binary is not configured or the namespace cannot be created.
    """
    if not PROGRAM:
        sys.exit("SWARM_ARDUCOPTER must name an ArduCopter built for its simulator")
    if os.environ.get("SWARM_ALONE"):
        return
    inside = ["unshare", "-n", "sh", "-c", 'ip link set lo up && exec "$@"', "sh", sys.executable, *sys.argv]
    sys.exit(subprocess.run(inside, env={**os.environ, "SWARM_ALONE": "1"}, check=False).returncode)


class Vehicle:
    """One SITL process and the driver that flies it."""

    def __init__(self, number: int, robot: PlacedRobot, folder: Path) -> None:
        self.speed = HURRY
        self._since = time.monotonic(), 0.0  # wall time and vehicle time at the last change of speed-up
        folder.mkdir(parents=True, exist_ok=True)
        x, y, _ = robot.position.tolist()
        place = ORIGIN.latitude + y * METRE, ORIGIN.longitude + x * METRE / math.cos(math.radians(ORIGIN.latitude))
        home = f"{place[0]:.8f},{place[1]:.8f},{ORIGIN.altitude},{90.0 - math.degrees(robot.heading):g}"
        given = ["--defaults", str(Path(DEFAULTS).resolve())] if DEFAULTS else []
        self._log = (folder / "program.log").open("w")
        command = [PROGRAM, "--model", "+", "--speedup", f"{self.speed:g}", "--home", home, f"-I{number}", *given]
        self._running = subprocess.Popen(command, cwd=folder, stdout=self._log, stderr=self._log)
        self._link = Link(_opened(f"tcp:127.0.0.1:{5760 + 10 * number}"))
        self.pilot = Pilot(FlightTask(robot.model, robot.speed, float(robot.position[2]), ORIGIN, configure=True))
        self.clock = 0.0  # s, the vehicle's clock
        self.true: Array | None = None  # (3,) m, ground-truth position
        self.speaks = True  # False: the companion computer is off
        self.said = ""

    @property
    def now(self) -> float:
        """Vehicle time extrapolated from the wall clock, s."""
        ours, its = self._since
        return its + (time.monotonic() - ours) * self.speed

    def run(self, speed: float) -> None:
        """Set the simulation speed-up."""
        self._since, self.speed = (time.monotonic(), self.now), speed
        self._link.send(parameter("SIM_SPEEDUP", speed))

    def hear(self) -> None:
        """Process all pending MAVLink messages and tick the driver."""
        now = self.now
        for message in self._link.poll(now):
            self.pilot.take_message(message, now)
            kind = message.get_type()
            if kind == "LOCAL_POSITION_NED":
                self.clock = message.time_boot_ms / 1000.0
            elif kind == "SIM_STATE":
                there = message.lat_int / 1e7, message.lon_int / 1e7
                self.true = np.array([*from_origin(ORIGIN, *there), message.alt - ORIGIN.altitude])
        if self.speaks:
            for request in self.pilot.tick(now):
                self._link.send(request)

    def tell(self, command: VelocityCommand, order: str = "armed") -> None:
        """Forward the node's order and velocity command for one period."""
        if self.speaks:
            self.pilot.told(order, self.now)
            for request in self.pilot.steer(command, self.now):
                self._link.send(request)

    def ask(self, *requests: Any) -> None:
        """Send requests that bypass the driver, as a ground station would."""
        for request in requests:
            self._link.send(request)

    def close(self) -> None:
        self._running.kill()
        self._running.wait()
        self._link.close()
        self._log.close()


class Autopilots:
    """A `swarm_consensus.simulation.physics.world.World` backed by real autopilot software.

    Robots observe their autopilots' estimates, while the returned paths are SITL ground truth. The processes write
    their files to `folder` and run at `speed` times real time.
    """

    substeps = 1

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot], folder: Path, speed: float = 1.0) -> None:
        self.contacts: list[Contact] = []
        self.late = 0  # ticks that began more than half a period late
        self.steps = 0
        self.events: dict[int, list[tuple[int, tuple[Any, ...]]]] = {}  # step -> (vehicle, operator requests)
        self._period = 1.0 / scenario.control.rate_hz
        self.vehicles = [Vehicle(i, robot, folder / robot.name) for i, robot in enumerate(robots)]
        self._next = 0.0
        self._take_off(speed)

    def _take_off(self, speed: float) -> None:
        end = self.vehicles[0].now + PATIENCE_S
        still = VelocityCommand(np.zeros(3), 0.0)
        armed = [False] * len(self.vehicles)
        while any(vehicle.pilot.report(vehicle.now).why for vehicle in self.vehicles):
            for index, vehicle in enumerate(self.vehicles):
                vehicle.hear()
                was_armed, armed[index] = armed[index], vehicle.pilot.heard.armed
                vehicle.tell(still, "disarmed" if was_armed and not armed[index] else "armed")  # renews the order
            time.sleep(0.02 / self.vehicles[0].speed)
            if self.vehicles[0].now > end:
                whys = [vehicle.pilot.report(vehicle.now).why for vehicle in self.vehicles]
                raise TimeoutError(f"not all fly: {whys}")
        for vehicle in self.vehicles:
            vehicle.run(speed)
            vehicle.ask(*(FlightOrder(511, (float(number), 1e6 / HZ)) for number in (POSITION, SIMULATED)))
        for _ in range(60):
            self._pass(0.05)
        self._next = self.vehicles[0].clock

    def _pass(self, seconds: float) -> None:
        end = self.vehicles[0].clock + seconds
        while self.vehicles[0].clock < end:
            for vehicle in self.vehicles:
                vehicle.hear()
            time.sleep(0.001)

    def away(self) -> list[str]:
        """Return for each vehicle why it is not under control, or '' if it is."""
        return [vehicle.pilot.report(vehicle.now).why for vehicle in self.vehicles]

    def truth(self) -> Truth:
        """Return the autopilots' state estimates."""
        seen = [vehicle.pilot.see() for vehicle in self.vehicles]
        assert all(seen)
        turned = np.array([each.orientation for each in seen if each])
        return Truth(
            np.array([each.position for each in seen if each]),
            turned,
            rotate(turned, np.array([each.velocity for each in seen if each])),
            np.zeros((len(seen), 3)),
        )

    def step(self, commands: Array) -> Array:
        """Send the commands and wait for one period of vehicle time."""
        for vehicle, command in zip(self.vehicles, commands, strict=True):
            vehicle.tell(VelocityCommand(command[:3], float(command[3])))
        for number, requests in self.events.get(self.steps, ()):
            self.vehicles[number].ask(*requests)
        self.steps += 1
        self._next += self._period
        self.late += self.vehicles[0].clock > self._next + 0.5 * self._period
        self._next = max(self._next, self.vehicles[0].clock - self._period)
        while True:
            for vehicle in self.vehicles:
                vehicle.hear()
            if self.vehicles[0].clock >= self._next:
                break
            time.sleep(0.001)
        return np.array([[vehicle.true for vehicle in self.vehicles]], dtype=float)

    def set_power(self, robot: int, on: bool) -> None:
        """Switch a robot's companion computer on or off. The autopilot keeps flying."""
        self.vehicles[robot].speaks = on

    def close(self) -> None:
        for vehicle in self.vehicles:
            vehicle.close()


def parameter(name: str, value: float) -> Write:
    """Return a request that sets an autopilot parameter."""
    return Write(name, value, 9)


def _opened(connection: str) -> Transport:
    """Connect, retrying until the process listens."""
    for _ in range(300):
        try:
            return connect(connection)
        except InputError:
            time.sleep(0.1)
    raise TimeoutError(f"nobody listens at {connection}")
