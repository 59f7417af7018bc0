"""The multirotors of a world with a ``sortie`` section: their parking positions, drivers, autopilots and faults."""

from __future__ import annotations

import math
from collections.abc import Sequence

import numpy as np

from swarm_consensus.robot.messages import LifeState, Odometry, TickInput, TickOutput, VehicleState
from swarm_consensus.scenario import Scenario, SortieFault
from swarm_consensus.scenario.ground import levelled, takeoff_height, terrain_of
from swarm_consensus.scenario.models import has_autopilot
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.autopilots.ardupilot import SimulatedArduPilot
from swarm_consensus.simulation.autopilots.endpoint import MavlinkEndpoint
from swarm_consensus.simulation.autopilots.estimator import ZERO
from swarm_consensus.simulation.autopilots.firmware import AutopilotTruth, Firmware
from swarm_consensus.simulation.autopilots.px4 import SimulatedPx4
from swarm_consensus.simulation.physics.world import Airfield, Truth
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.utilities.geodesy import GeoPlace
from swarm_consensus.vehicles.mavlink.pilot import FlightTask, Pilot
from swarm_consensus.vehicles.mavlink.place import Seen

RESTART_S = 2.0  # default downtime of a driver or autopilot restart
LOW_CHARGE = 0.2
GLITCH = (5.0, 0.0)  # m
_OFF = 1e18  # s, boot time of an autopilot without power; infinity marks one that has booted
_NO_DRIVER = ("waiting for the driver", VehicleState(LifeState.BOOTING))
DEFAULT_ORIGIN = GeoPlace(52.0, 4.0, 0.0)  # for worlds without `origin`
REPORTS_PER_S = 2  # status rate of a node; an in-memory run has a status in every tick, but must fly the same path
_NOTHING = (math.nan,) * 13


class SimulatedDrone:
    """Passes messages between a `Pilot` and a `Firmware`, as the driver's ROS node does on a real vehicle.

    The driver starts and the firmware boots at `power_on`, s. `faults` are those of this drone only.
    """

    def __init__(self, task: FlightTask, firmware: Firmware, power_on: float, faults: Sequence[SortieFault]) -> None:
        self.firmware = firmware
        self.pilot: Pilot | None = None  # None while the driver is not running
        self._task = task
        self._endpoint = MavlinkEndpoint(firmware)
        self._driver_from = self._link_from = self._boot_at = power_on  # s
        self._report = _NO_DRIVER
        self._charge: float | None = None
        changes = [(fault.at_s, True, fault) for fault in faults]
        changes += [(fault.until_s, False, fault) for fault in faults if fault.until_s is not None]
        self._changes = sorted(changes, key=lambda change: change[:2], reverse=True)

    def switch_off(self) -> None:
        """Cut the power of the driver and the autopilot."""
        self.firmware.disarm()
        self.pilot, self._report = None, _NO_DRIVER
        self._driver_from = self._link_from = self._boot_at = _OFF

    def switch_on(self, now: float) -> None:
        """Boot the driver and the autopilot, if they have no power."""
        if self._boot_at == _OFF:
            self._driver_from = self._link_from = self._boot_at = now

    def sense(self, now: float, state: Sequence[float], altitude: float, tick_input: TickInput) -> Seen | None:
        """Run the autopilot's sensors and the driver's receiver, and add the driver's report to the robot's input.

        `state` has 13 numbers: measured position (NaN during a dropout), orientation, world-frame velocity and
        body-frame angular velocity. `altitude` is the true height above the ground, m. Returns the odometry that the
        driver publishes in this tick, if any.
        """
        firmware = self.firmware
        while self._changes and self._changes[-1][0] <= now:
            _, begins, fault = self._changes.pop()
            (self._begin if begins else self._end)(fault, now)
        if tick_input.charge is not None:  # the world has the section `battery`
            firmware.charge = min(firmware.charge, tick_input.charge)
        if now >= self._boot_at:
            self._boot_at = math.inf
            firmware.boot(now)
            self._endpoint.reset()
        if self.pilot is None and now >= self._driver_from:
            self.pilot = Pilot(self._task)
        east, north, up, x, y, z, w, u, v, climb = state[:10]
        heading = math.atan2(2.0 * (w * z + x * y), 1.0 - 2.0 * (y * y + z * z))
        firmware.sense(now, None if math.isnan(east) else (east, north, up), (u, v, climb), heading, altitude)
        seen = self._receive(now, state)
        tick_input.charge, (tick_input.away, tick_input.vehicle) = self._charge, self._report
        return seen

    def _receive(self, now: float, state: Sequence[float]) -> Seen | None:
        messages, pilot = self._endpoint.send(state) if self._boot_at == math.inf else [], self.pilot
        if pilot is None:
            return None
        moved = False
        if now >= self._link_from:
            for message in messages:
                pilot.take_message(message, now)
                moved = moved or message.mavpackettype == "LOCAL_POSITION_NED"
        report, charge = pilot.report(now), pilot.charge
        self._report, self._charge = (report.why, report.vehicle), None if math.isnan(charge) else charge
        return pilot.see() if moved else None

    def steer(self, now: float, response: TickOutput | None, reports: bool) -> tuple[float, float, float, float]:
        """Pass a robot's output through driver and autopilot, and return the body's command for `World.step`.

        The driver receives the status only if `reports` is true.
        """
        pilot = self.pilot
        if pilot is not None:
            requests = []
            if response is not None:
                if reports and response.status is not None:
                    pilot.told(response.status.armed, now)
                requests = pilot.steer(response.command, now)
            requests += pilot.tick(now)
            if now >= self._link_from:
                for request in requests:
                    self._endpoint.take(request)
        east, north, up, turn = self.firmware.control()
        cosine, sine = math.cos(self.firmware.heading), math.sin(self.firmware.heading)
        return cosine * east + sine * north, cosine * north - sine * east, up, turn

    def _begin(self, fault: SortieFault, now: float) -> None:
        firmware = self.firmware
        back = now + RESTART_S if fault.until_s is None else fault.until_s
        match fault.kind:
            case "low_battery":
                firmware.charge = min(firmware.charge, LOW_CHARGE if fault.charge is None else fault.charge)
                firmware.battery_critical |= fault.failsafe
            case "gnss_glitch":
                firmware.estimator.offset = complex(*fault.offset_m or GLITCH)
            case "gnss_loss":
                firmware.estimator.jammed = True
            case "camera":
                firmware.camera_fails = True
            case "pilot_takeover":
                firmware.take_over(fault.velocity_m_s or ZERO)
                if fault.lands and fault.until_s is None:
                    self._end(fault, now)
            case "driver_restart":
                self.pilot, self._driver_from = None, max(back, self._driver_from)
            case "autopilot_restart":
                self._link_from = max(back, self._link_from)
                if not firmware.airborne:  # a reboot in flight is a crash, which the driver cannot handle
                    firmware.disarm()
                    self._boot_at = self._link_from

    def _end(self, fault: SortieFault, _: float) -> None:
        firmware = self.firmware
        if fault.kind == "gnss_glitch":
            firmware.estimator.offset = 0j
        elif fault.kind == "gnss_loss":
            firmware.estimator.jammed = False
        elif fault.kind == "camera":
            firmware.camera_fails = False
        elif fault.kind == "pilot_takeover":
            firmware.hand_back(fault.lands)


class SortieDrones:
    """Parks the multirotors, and inserts a driver and an autopilot between each suitable vehicle and its robot.

    The scenario must have a ``sortie`` section. `rng` generates the placement and sensor errors.
    """

    def __init__(
        self, scenario: Scenario, robots: Sequence[PlacedRobot], world: Airfield, rng: np.random.Generator
    ) -> None:
        sortie, origin = scenario.sortie, scenario.origin
        assert sortie is not None
        zero = GeoPlace(origin.latitude_deg, origin.longitude_deg, origin.altitude_m) if origin else DEFAULT_ORIGIN
        kind = SimulatedPx4 if sortie.autopilot == "px4" else SimulatedArduPilot
        self.drones: dict[int, SimulatedDrone] = {}  # by robot index
        self._world, self._count, self._rate = world, len(robots), scenario.control.rate_hz
        self._terrain = terrain_of(scenario)
        self._turning: set[int] = set()  # robots whose motors are running in the physics
        for row, (robot, own) in enumerate(zip(robots, rng.spawn(len(robots)), strict=True)):
            if robot.model.dims == 2:
                continue
            east, north, up = robot.position.tolist()
            radius, angle = sortie.placement_error_m * math.sqrt(own.random()), math.tau * own.random()
            world.park(row, east + radius * math.cos(angle), north + radius * math.sin(angle))
            if has_autopilot(robot.model):
                altitude = takeoff_height(scenario, robot.model, up)
                task = FlightTask(robot.model, robot.speed, altitude, zero, configure=True, terrain=self._terrain)
                faults = [fault for fault in sortie.faults if fault.robot == robot.name]
                firmware = kind(sortie, robot.model, zero, 1.0 / self._rate, own)
                firmware.parameters[firmware.traits.camera] = 1
                self.drones[row] = SimulatedDrone(task, firmware, robot.joins, faults)
                world.set_motors(row, False)

    def __contains__(self, robot: int) -> bool:
        """Return whether a robot has a simulated autopilot."""
        return robot in self.drones

    def switch_off(self, robot: int) -> None:
        """Cut the power of a drone's autopilot, and stop its motors."""
        self.drones[robot].switch_off()
        self._turning.discard(robot)
        self._world.set_motors(robot, False)

    def sense(self, tick: int, truth: Truth, measured: Array, inputs: Sequence[TickInput]) -> None:
        """Replace the odometry in the robots' inputs, and in `measured`, (n, 13), with what their drivers report."""
        now = tick / self._rate
        states, velocities = measured.tolist(), truth.velocity.tolist()
        places = levelled(self._terrain, truth.position).tolist()
        for row, drone in self.drones.items():
            state, tick_input = states[row], inputs[row]
            if tick_input.odometry is None:
                state[3:7], state[10:] = truth.orientation[row].tolist(), (0.0, 0.0, 0.0)
            state[7:10] = velocities[row]
            seen = drone.sense(now, state, places[row][2], tick_input)
            if seen is None:
                measured[row], tick_input.odometry = _NOTHING, None
                continue
            measured[row] = (*seen.position, *seen.orientation, *seen.velocity, *seen.rates)
            if tick_input.odometry is None:  # otherwise it is a view of that row already
                position, orientation, velocity, rates = np.split(measured[row], (3, 7, 10))
                tick_input.odometry = Odometry(tick, position, orientation, velocity, rates)

    def steer(self, tick: int, responses: Sequence[TickOutput | None], commands: Array) -> Array:
        """Return the commands, (n, 4), with each autopilot's output in place of its robot's command."""
        now, flown = tick / self._rate, commands.copy()
        reports = tick % (self._rate // REPORTS_PER_S) == 0
        for row, drone in self.drones.items():
            flown[row] = drone.steer(now, responses[row], reports)
            if drone.firmware.airborne != (row in self._turning):  # idling motors do not move the body
                self._turning ^= {row}
                self._world.set_motors(row, drone.firmware.airborne)
        return flown

    def near_ground(self) -> dict[int, bool]:
        """Return for each autopilot whether it is parked, taking off or landing."""
        return {row: drone.firmware.near_ground for row, drone in self.drones.items()}

    def truth(self) -> tuple[AutopilotTruth | None, ...]:
        """Return the true state of each robot's autopilot, None where it has none."""
        drones = self.drones
        return tuple([drones[row].firmware.truth if row in drones else None for row in range(self._count)])
