"""Robots, their MAVLink drivers and real autopilot programs in lockstep of simulated time, from power-on."""

from __future__ import annotations

import math
import re
import time
from collections import deque
from collections.abc import Callable, Mapping, Sequence
from contextlib import ExitStack
from dataclasses import astuple
from pathlib import Path
from typing import Any

import msgspec
import numpy as np

from sitl.programs import FIRST, Judge, Sitl
from sitl.wire import Wire
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import (
    ExternalInput,
    LifeState,
    Odometry,
    Status,
    TickInput,
    TickOutput,
    VehicleState,
)
from swarm_consensus.ros.drivers.mavlink_node import load_task
from swarm_consensus.safety.shield import Shield
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.disks import Disks
from swarm_consensus.scenario.identities import simulated_key, swarm_of
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.find import load
from swarm_consensus.scenario.syntax.text import write
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.physics.kinematic import KinematicWorld
from swarm_consensus.simulation.physics.world import Contact, Truth
from swarm_consensus.systems.operators.orders import packet_of
from swarm_consensus.systems.operators.roles import sign
from swarm_consensus.systems.operators.schema import CommandSpec
from swarm_consensus.systems.operators.scripted import body_of
from swarm_consensus.utilities.arrays import Array
from swarm_consensus.vehicles.mavlink.backup import add_to_backup
from swarm_consensus.vehicles.mavlink.link import Link
from swarm_consensus.vehicles.mavlink.pilot import Pilot
from swarm_consensus.vehicles.mavlink.place import Seen
from swarm_consensus.vehicles.mavlink.requests import Write
from swarm_consensus.vehicles.pictures import PICTURE, TRIGGER, Trigger

REPORT_TICKS = 10  # interval of a node's status messages and of an order's repetitions
REPEATS = 6  # transmissions of each order
HELD_S = 0.5  # a node uses its last odometry for this long
TRUTH_S = 0.05  # the ground truth has no time stamp, and is at most this much older or newer than it seems
WAITING = ("waiting for the driver", VehicleState(LifeState.BOOTING), None)
UNDER_WAY = (LifeState.TAKING_OFF, LifeState.IN_SWARM)  # the driver's states in which its error bounds must hold


class Driver:
    """The logic of the driver's ROS node, without ROS."""

    def __init__(self, world: Path, robot: str, wire: Wire, parameters: Mapping[str, Any]) -> None:
        _, self.task = load_task({"scenario": str(world), "configure": True, **parameters}, robot)
        self.pilot, self.link, self.wire = Pilot(self.task), Link(wire), wire
        self._backup = parameters.get("backup") if self.task.restore is None else None
        self._moved = False

    def listen(self, now: float) -> None:
        """Pass the autopilot's messages to the pilot."""
        self.wire.now = now
        for message in self.link.poll(now):
            self.pilot.take_message(message, now)
            self._moved = self._moved or message.get_type() == "LOCAL_POSITION_NED"

    def odometry(self) -> Seen | None:
        """Return the odometry if it is new."""
        moved, self._moved = self._moved, False
        return self.pilot.see() if moved else None

    def drive_camera(self, now: float, agent: Agent) -> None:
        """Pass on the messages of the topics ``task/trigger`` and ``task/picture``."""
        for text in agent.publications().get(TRIGGER, ()):
            self.pilot.camera.trigger(msgspec.json.decode(text, type=Trigger).number, now)
        for picture in self.pilot.camera.confirmed():
            agent.subscriptions()[PICTURE](msgspec.json.encode(picture).decode())

    def steer(self, now: float, output: TickOutput | None, reports: bool) -> None:
        """Pass a robot's output to the autopilot."""
        if output is not None and output.status is not None and reports:
            self.pilot.told(output.status.armed, now)
        for request in [*(self.pilot.steer(output.command, now) if output else ()), *self.pilot.tick(now)]:
            if self._backup and isinstance(request, Write):
                add_to_backup(Path(self._backup), request.replaces)
            self.link.send(request)


class Field:
    """One flight. It is also the `World` of the simulation, which supplies the radio.

    Parameters
    ----------
    stack
        Terminates the autopilot processes on exit.
    folder
        Receives the world file, the log and the autopilots' files.
    kind
        The autopilot class.
    world
        The content of the world file. Its rovers follow the drones in the roster, and have kinematic physics.
    parameters
        Parameter overrides for each autopilot.
    misplaced
        Each drone's offset east and north of its start position in the world file, m.
    grounds
        The height of each drone's pad above the origin, m. With them the drivers run with ``level:=false``.
    baud
        The rate of the drivers' links; 0 for no limit.
    """

    substeps = 1

    def __init__(
        self,
        stack: ExitStack,
        folder: Path,
        kind: type[Sitl],
        world: Mapping[str, Any],
        parameters: Sequence[Mapping[str, float]] = (),
        misplaced: Sequence[Sequence[float]] = (),
        *,
        grounds: Sequence[float] = (),
        baud: int = 0,
    ) -> None:
        self.folder = folder
        self._file = folder / "world.yaml"
        self._file.write_text(write(dict(world)))
        self._log = stack.enter_context((folder / "flight.log").open("w", buffering=1))
        self.scenario = load(self._file)
        self._robots = place(self.scenario, np.random.default_rng(0))
        self.names = [robot.name for robot in self._robots]
        drones = [robot for robot in self._robots if robot.model.dims == 3]
        self._rovers = KinematicWorld(self.scenario, rovers) if (rovers := self._robots[len(drones) :]) else None
        self.pads = [each.position[:2] + (misplaced[i] if misplaced else 0) for i, each in enumerate(drones)]
        self.programs: list[Any] = []
        for i, name in enumerate(self.names[: len(drones)]):
            spot = (*self.pads[i], grounds[i] if grounds else 0.0)
            self.programs.append(kind(FIRST + i, spot, folder / name, parameters[i] if parameters else {}, True, baud))
            stack.callback(self.programs[i].close)
        self.judge = Judge(self.programs)
        self.judge.ordered = self.scenario.armed is not False
        self.contacts: list[Contact] = []
        self.each_second: Callable[[float], None] = lambda _: None
        self.each_tick: Callable[[], None] = lambda: None
        self.external: dict[int, Callable[[], ExternalInput]] = {}  # a user's program, by drone
        self.track: list[Array] = []  # m, the true positions at each tick
        self.drivers: list[Driver | None] = [None] * len(drones)
        self.status: list[Status | None] = [None] * len(self.names)
        self.seen: list[Seen | None] = [None] * len(self.names)
        self.now = 0.0  # s since power-on
        self._level = not grounds
        self._truths: deque[tuple[float, Array]] = deque(maxlen=200)  # the recent times and true positions
        self._held: dict[int, tuple[float, Odometry]] = {}  # the last odometry of each drone, and when it arrived
        self._zero = [program.reached() for program in self.programs]
        self._simulation = Engine(self.scenario, self._robots, self, np.random.default_rng(0))
        self._make = Disks().making(Agent)
        self._agents = [self._make(config) for config in agent_configs(self.scenario, self._robots)]
        self._reports = [WAITING] * len(self.names)
        self._orders: list[tuple[int, bytes]] = []  # first tick, and packet
        self._said = [""] * len(self.names)
        for i in range(len(drones)):
            self.start_driver(i)
            stack.callback(self.stop_driver, i)

    def start_driver(self, drone: int, **given: Any) -> None:
        """Start a new driver, without any state from an earlier one. `given` are its ROS parameters."""
        program = self.programs[drone]
        backup = self._file.with_name(f"{self.names[drone]}.param")
        parameters = {"connection": program.connection, "level": self._level, "backup": str(backup), **given}
        self.drivers[drone] = Driver(self._file, self.names[drone], Wire(program.transport(), drone), parameters)

    def stop_driver(self, drone: int) -> None:
        """Stop a driver abruptly, as in a crash."""
        if driver := self.drivers[drone]:
            driver.link.close()
        self.drivers[drone] = None

    def stop_node(self, drone: int) -> None:
        """Stop a robot's node abruptly, as in a crash."""
        self._simulation.set_power(drone, False)

    def start_node(self, drone: int, rejoin: bool = True) -> None:
        """Restart a robot's node from its disk. The start script of a fleet passes `rejoin` except after a boot."""
        self._agents[drone] = self._make(agent_configs(self.scenario, self._robots, rejoin=rejoin)[drone])
        self._simulation.set_power(drone, True)
        self._held.pop(drone, None)

    def stop_computer(self, drone: int) -> None:
        """Cut the power of the computer that runs a drone's node and driver."""
        self.stop_node(drone)
        self.stop_driver(drone)

    def start_computer(self, drone: int) -> None:
        """Boot a drone's computer."""
        self._reports[drone] = WAITING
        self.start_node(drone, rejoin=False)
        self.start_driver(drone)

    def start_autopilot(self, drone: int) -> None:
        """Boot an autopilot again after `Sitl.power_off`."""
        self.programs[drone].power_on()
        self._zero[drone] = self.programs[drone].reached() - self.now

    def cut(self, *drones: int) -> None:
        """Make these radios fail, and all others work."""
        self._simulation.radio_cut = frozenset(drones)

    def flown(self, drone: int, seconds: float) -> float:
        """Return the length of a drone's true path in the last seconds, sampled twice a second, m."""
        rate = self.scenario.control.rate_hz
        path = np.array(self.track[-round(seconds * rate) :: rate // 2])[:, drone]
        return float(np.linalg.norm(np.diff(path, axis=0), axis=1).sum())

    def order(self, order: Any, **details: Any) -> None:
        """Send an operator's signed order to all robots."""
        self.say(f"order {order} {details or ''}")
        swarm, command = swarm_of(self.scenario), CommandSpec(self.now, "ada", order, self.names, **details)
        key, body = simulated_key(swarm, "operator", "ada"), body_of(command, self.names, swarm)
        self._orders.append((self._simulation.tick, packet_of(sign(key, len(self._orders) + 1, body, swarm))))
        if order in ("arm", "disarm", "land", "home"):
            self.judge.ordered = order == "arm"

    def run(self, seconds: float, until: Callable[[], object] = lambda: False) -> bool:
        """Fly until a condition holds, and return whether it did within the time."""
        end = self.now + seconds
        while not until():
            if self.now >= end:
                return False
            self._tick()
        return True

    def all_in(self, *states: LifeState) -> bool:
        """Return whether each robot reports one of these states."""
        return all(status is not None and status.state in states for status in self.status)

    def say(self, words: str) -> None:
        """Write a line to the log."""
        print(f"{self.now:7.2f} {words}", file=self._log)

    def shield(self, drone: int) -> Shield:
        """Return the shield of a drone's running node."""
        return self._agents[drone].parts.shield

    def _tick(self) -> None:
        tick, inputs = self._simulation.tick, self._simulation.begin()
        if tick % self.scenario.control.rate_hz == 0:
            self.each_second(self.now)
        self.each_tick()
        due = range(0, REPEATS * REPORT_TICKS, REPORT_TICKS)
        packets = tuple(packet for first, packet in self._orders if tick - first in due)
        outputs = []
        for i, (told, driver) in enumerate(zip(inputs, self.drivers, strict=False)):
            outputs.append(None if told is None else self._agents[i].tick(self._sense(i, told, packets)))
            self.status[i] = outputs[i] and outputs[i].status
            if driver is not None:
                if told is not None:
                    driver.drive_camera(self.now, self._agents[i])
                driver.steer(self.now, outputs[i], tick % REPORT_TICKS == 0)
            self._narrate(i, always=tick % 40 == 0)
        for i in range(len(self.drivers), len(inputs)):
            inputs[i].frames += () if i in self._simulation.radio_cut else packets
            outputs.append(self._agents[i].tick(inputs[i]))
            self.status[i] = outputs[i].status
        self._simulation.finish(outputs)
        self.track.append(self._truths[-1][1])

    def _sense(self, drone: int, told: TickInput, packets: tuple[bytes, ...]) -> TickInput:
        told.frames += () if drone in self._simulation.radio_cut else packets
        if driver := self.drivers[drone]:
            report, charge = driver.pilot.report(self.now), driver.pilot.charge
            self._reports[drone] = report.why, report.vehicle, None if math.isnan(charge) else charge
            if (seen := driver.odometry()) and (age := max(self.now - seen.time, 0.0)) < HELD_S:
                parts = seen.position, seen.orientation, seen.velocity, seen.rates
                measured = told.tick - round(age * self.scenario.control.rate_hz)
                self._held[drone], self.seen[drone] = (self.now, Odometry(measured, *map(np.array, parts))), seen
                if report.vehicle.state in UNDER_WAY:
                    self._compare(drone, seen, report.vehicle, driver.task.model)
        arrived, odometry = self._held.get(drone, (0.0, None))
        told.odometry = odometry if self.now - arrived < HELD_S else None
        told.external = self.external[drone]() if drone in self.external else None
        told.away, told.vehicle, told.charge = self._reports[drone]
        return told

    def _compare(self, drone: int, seen: Seen, vehicle: VehicleState, model: VehicleModel) -> None:
        """Check an estimate against the true position of the body's centre when it was measured.

        A reported bound of 0 means that none is known, and the vehicle's declared one applies, if it has one.
        """
        then = [truth[drone] for at, truth in self._truths if abs(at - min(seen.time, self.now)) <= TRUTH_S]
        centre = model.height if self._level else self.programs[drone].antenna
        off = np.array(then) + np.array([0.0, 0.0, centre]) - seen.position
        errors, misses = (np.hypot(*off.T[:2]).min(), np.abs(off[:, 2]).min()), len(self.judge.misses)
        reported = vehicle.horizontal, vehicle.vertical
        bounds = [own or declared or math.inf for own, declared in zip(reported, model.localisation, strict=True)]
        self.judge.compare(errors, bounds)
        if len(self.judge.misses) > misses:
            self.say(f"{self.names[drone]} has an error of {np.round(errors, 2)} m and reports {vehicle}")

    def _narrate(self, drone: int, always: bool) -> None:
        program, status, seen, name = self.programs[drone], self.status[drone], self.seen[drone], self.names[drone]
        while program.texts:
            self.say(f"{name} autopilot: {program.texts.pop(0)}")
        vehicle = self._reports[drone][1]
        words = f"{status.state.value} '{status.mode}' {status.armed}" if status else "no node"
        words += f", driver {vehicle.state.value}, motors {'on' if program.armed else 'off'}"
        before, self._said[drone] = self._said[drone], re.sub(r"[\d.]+", "", words)
        if before != self._said[drone] or (always and program.armed):
            estimate = seen and np.round(seen.position, 2).tolist()
            limits = status and (status.reference.round(2).tolist(), status.active, round(status.strays, 2))
            true, bounds = program.position.round(2).tolist(), (vehicle.horizontal, vehicle.vertical)
            self.say(f"{name} {words}; true {true} estimate {estimate} {bounds} {limits}")

    def truth(self) -> Truth:
        states = np.zeros((len(self.programs), 13))
        states[:, :3], states[:, 6] = [program.position for program in self.programs], 1.0
        rovers = [] if self._rovers is None else [np.hstack(astuple(self._rovers.truth()))]
        return Truth.of(np.vstack([states, *rovers]))

    def step(self, commands: Array) -> Array:
        """Advance by one tick. The drivers have already sent the drones' commands."""
        if self._rovers is not None:
            self._rovers.step(commands[len(self.programs) :])
        step = self.programs[0].step
        for _ in range(round(1.0 / self.scenario.control.rate_hz / step)):
            self.now = round(self.now + step, 6)
            running = [each for each in zip(self.programs, self._zero, strict=True) if each[0].powered]
            for program, zero in running:
                program.allow(zero + self.now)
            for program, _zero in running:
                program.reached()
            self.judge.observe()
            self._truths.append((self.now, np.array([program.position for program in self.programs])))
            for driver in filter(None, self.drivers):
                driver.listen(self.now)
        if self.programs[0].name == "px4" and any(each.powered and not each.alive for each in self.programs):
            time.sleep(0.1)  # its start script runs in real time
        return self.truth().position[None]

    def set_power(self, robot: int, on: bool) -> None:
        """Do nothing: an autopilot keeps running without the robot's node."""

    def close(self) -> None:
        """Do nothing: the exit stack terminates the processes."""
