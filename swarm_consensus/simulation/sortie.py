"""The multirotors of a world with a ``sortie`` section: their parking positions and simulated autopilots."""

from __future__ import annotations

import math
from collections.abc import Sequence

import numpy as np

from swarm_consensus.arrays import Array
from swarm_consensus.geodesy import GeoPlace
from swarm_consensus.robot.messages import Odometry, TickInput, TickOutput
from swarm_consensus.robot.vehicle import takeoff_altitude
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks.sortie import has_autopilot
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.autopilots.ardupilot import SimulatedArduPilot
from swarm_consensus.simulation.autopilots.firmware import AutopilotTruth
from swarm_consensus.simulation.autopilots.px4 import SimulatedPx4
from swarm_consensus.simulation.drone import SimulatedDrone
from swarm_consensus.simulation.physics.world import Airfield, Truth
from swarm_consensus.vehicles.mavlink.pilot import FlightTask

DEFAULT_ORIGIN = GeoPlace(52.0, 4.0, 0.0)  # for worlds without `origin`
REPORTS_PER_S = 2  # status rate of a node; an in-memory run has a status in every tick, but must fly the same path
_NOTHING = (math.nan,) * 13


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
        self._turning: set[int] = set()  # robots whose motors are running in the physics
        for row, (robot, own) in enumerate(zip(robots, rng.spawn(len(robots)), strict=True)):
            if robot.model.dims == 2:
                continue
            east, north, up = robot.position.tolist()
            radius, angle = sortie.placement_error_m * math.sqrt(own.random()), math.tau * own.random()
            world.park(row, east + radius * math.cos(angle), north + radius * math.sin(angle))
            if has_autopilot(robot.model):
                altitude = takeoff_altitude(robot.model, scenario.altitude_m[0], up)
                task = FlightTask(robot.model, robot.speed, altitude, zero, configure=True)
                faults = [fault for fault in sortie.faults if fault.robot == robot.name]
                firmware = kind(sortie, robot.model, zero, 1.0 / self._rate, own)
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
        states, velocities, places = measured.tolist(), truth.velocity.tolist(), truth.position.tolist()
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
                tick_input.odometry = Odometry(tick, *np.split(measured[row], (3, 7, 10)))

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
