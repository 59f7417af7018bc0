"""The driver, a simulated autopilot with a point mass, and a scripted robot node."""

from __future__ import annotations

import math
from collections.abc import Callable
from dataclasses import replace
from typing import Any

import numpy as np

from swarm_consensus.robot.messages import LifeState, VelocityCommand
from swarm_consensus.robot.presets import presets
from swarm_consensus.scenario import Sortie
from swarm_consensus.simulation.autopilots.endpoint import MavlinkEndpoint
from swarm_consensus.simulation.autopilots.firmware import Firmware
from swarm_consensus.vehicles.mavlink.frames import GeoPlace
from swarm_consensus.vehicles.mavlink.pilot import FlightReport, FlightTask, Pilot
from swarm_consensus.vehicles.mavlink.requests import (
    REQUEST_MESSAGE,
    RUN_CHECKS,
    SET_INTERVAL,
    FlightOrder,
    Request,
)

STEP = 0.05  # s
HERE = GeoPlace(52.0, 4.0, 7.0)
MODEL = replace(presets()["copter_450"], speed=1.0, tracking=0.3, silence=0.5)  # both autopilots can keep these


class Vehicle:
    """A simulated autopilot and its body; it has the interface of `Link`."""

    system = 1
    others: frozenset[int] = frozenset()

    def __init__(self, kind: type[Firmware]) -> None:
        self.firmware = kind(Sortie(), MODEL, HERE, STEP, np.random.default_rng(0))
        self.time = 0.0
        self.position, self.velocity = np.array([0.0, 0.0, MODEL.height]), np.zeros(3)
        self.heading = 0.0  # rad, counter-clockwise from east
        self.requests: list[Request] = []
        self.passes: Callable[[Any], bool] = lambda _: True  # filters messages and requests
        self.endpoint = MavlinkEndpoint(self.firmware)
        self.boot()

    @property
    def commands(self) -> list[int]:
        """The commands it got, apart from requests for telemetry."""
        numbers = [request.number for request in self.requests if isinstance(request, FlightOrder)]
        return [number for number in numbers if number not in (SET_INTERVAL, REQUEST_MESSAGE, RUN_CHECKS)]

    def boot(self) -> None:
        self.firmware.boot(self.time)
        self.endpoint.reset()

    def step(self) -> None:
        command = np.array(self.firmware.control()[:3])
        lag = MODEL.lag + float(np.linalg.norm(self.velocity)) / MODEL.braking
        self.velocity += STEP * (command - self.velocity) / lag
        self.position += STEP * self.velocity
        if self.position[2] < MODEL.height:
            self.position[2], self.velocity[:] = MODEL.height, 0.0
        self.time += STEP
        (x, y, z), (u, v, w) = self.position.tolist(), self.velocity.tolist()
        self.firmware.sense(self.time, (x, y, z), (u, v, w), self.heading, z)

    def poll(self, _: float) -> list[Any]:
        turned = (0.0, 0.0, math.sin(self.heading / 2), math.cos(self.heading / 2))
        return list(filter(self.passes, self.endpoint.send((*self.position, *turned, *self.velocity, 0.0, 0.0, 0.0))))

    def send(self, request: Request) -> None:
        self.requests.append(request)
        if self.passes(request):
            self.endpoint.take(request)


class Crew:
    """Steps a vehicle and its driver."""

    def __init__(self, kind: type[Firmware], order: str = "armed", **task: Any) -> None:
        self.vehicle, self.order = Vehicle(kind), order
        self.firmware = self.vehicle.firmware
        self.task = replace(FlightTask(MODEL, 1.0, 2.0, HERE, configure=True), **task)
        self.pilot = Pilot(self.task)
        self.velocity: tuple[float, float, float] | None = (0.0, 0.0, 0.0)  # None: the robot's node is silent

    @property
    def report(self) -> FlightReport:
        return self.pilot.report(self.vehicle.time)

    @property
    def state(self) -> LifeState:
        return self.report.vehicle.state

    @property
    def seen(self) -> np.ndarray:
        seen = self.pilot.see()
        assert seen is not None
        return np.array(seen.position)

    def step(self) -> None:
        vehicle, pilot = self.vehicle, self.pilot
        vehicle.step()
        now = vehicle.time
        for message in vehicle.poll(now):
            pilot.take_message(message, now)
        requests = []
        if self.velocity is not None:
            pilot.told(self.order, now)
            requests += pilot.steer(VelocityCommand(np.array(self.velocity), 0.0), now)
        for request in [*requests, *pilot.tick(now)]:
            vehicle.send(request)
        assert (self.report.why == "") == (self.state is LifeState.IN_SWARM)

    def until(self, state: LifeState, seconds: float = 30.0) -> list[LifeState]:
        """Step until the driver reports a state, and return the states on the way."""
        states = [self.state]
        for _ in range(round(seconds / STEP)):
            self.step()
            if self.state is not states[-1]:
                states.append(self.state)
            if self.state is state:
                return states
        raise AssertionError(f"never {state}, but {states}: {self.report.why}")

    def wait(self, seconds: float) -> None:
        for _ in range(round(seconds / STEP)):
            self.step()

    def restart_driver(self, after: float) -> None:
        for _ in range(round(after / STEP)):
            self.vehicle.step()
            self.vehicle.poll(self.vehicle.time)
        self.pilot = Pilot(self.task)
