"""The lockstep simulation engine: advances physics, radio and sensors by one control period at a time.

`begin` returns each robot's input for the tick. The caller runs the robots, in memory or over DDS, and passes their
outputs to `finish`. The engine never sees a robot's internal state, and a robot never sees the ground truth.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from itertools import repeat
from typing import TYPE_CHECKING, Protocol

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.arrays import Array
from swarm_consensus.errors import InputError
from swarm_consensus.network.channel import Channel
from swarm_consensus.network.frame import FrameError, unpack_ids
from swarm_consensus.network.frame_reader import decode_frame_cached
from swarm_consensus.network.seal import inside
from swarm_consensus.robot.state import STOP, Odometry, TickInput, TickOutput
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.device import Now, Site
from swarm_consensus.simulation.landings import Landings
from swarm_consensus.simulation.physics.world import Airfield, Truth, World
from swarm_consensus.simulation.radio import channel_model
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.simulation.sensors import OdometrySensor
from swarm_consensus.simulation.surroundings import Surroundings, record_fields

if TYPE_CHECKING:
    from swarm_consensus.simulation.autopilots.firmware import AutopilotTruth
    from swarm_consensus.simulation.scanners import Scanners
    from swarm_consensus.simulation.sortie import SortieDrones


@dataclass(frozen=True, slots=True)
class PowerEvent:
    """A robot is switched off or on at this tick."""

    robot: int  # robot index
    on: bool
    dry: bool = False  # the battery is empty, so the vehicle loses power too
    first: bool = False  # first power-on of a robot that joins late


class Observer(Protocol):
    """Receives the data of a run, and must not modify it."""

    def observe(self, path: Array) -> None:
        """Receive the true positions after each physics step that follows the recorded tick, (s, n, 3) m."""
        ...

    def record(self, record: TickRecord) -> None:
        """Receive the record of a tick, before the physics advances."""
        ...


class Engine:
    """Runs a scenario in a physics world, tick by tick.

    Parameters
    ----------
    scenario
        A validated scenario.
    robots
        The roster, as `place` returns it.
    world
        A world built for the same robots.
    rng
        Random generator for radio and sensors. Nothing else may draw from it.
    """

    def __init__(
        self, scenario: Scenario, robots: Sequence[PlacedRobot], world: World, rng: np.random.Generator
    ) -> None:
        radio_rng, sensor_rng, *other_rngs = rng.spawn(6)
        self.scenario = scenario
        self.robots = tuple(robots)
        self.world = world
        self.tick = 0
        self.last_tick = round(scenario.duration_s * scenario.control.rate_hz)
        self.alive = np.ones(len(robots), dtype=bool)
        self.events: tuple[PowerEvent, ...] = ()
        self.observers: list[Observer] = []
        self._run_dry: Callable[[int], None] = getattr(world, "run_dry", lambda _: None)
        no_reasons = ("",) * len(robots)
        self._away: Callable[[], Sequence[str]] = getattr(world, "away", lambda: no_reasons)
        self._sensor = OdometrySensor(robots, sensor_rng, scenario.control.rate_hz)
        readings, lies, strangers, answers = other_rngs
        rngs = {"readings": readings, "lies": lies, "strangers": strangers, "answers": answers, "other": rng}
        self._surroundings = Surroundings(Site(scenario, self.robots, rngs))
        self._channel = Channel(channel_model(scenario, robots, len(self._surroundings.antennas)), radio_rng)
        self.devices, self.batteries = self._surroundings.devices, self._surroundings.batteries
        self._others = len(self._surroundings.antennas)  # devices that share the robots' radio channel
        self._read: tuple[tuple[float, ...], ...] = ()
        self._asked: list[list[bytes]] = []  # packets received by each device antenna
        self._plan = _power_plan(scenario, robots)
        self._odometry: tuple[Odometry | None, ...] = ()
        self._airfield = world if isinstance(world, Airfield) else None
        self._drones = self._park(rng)
        self.scanners = self._mount_scanners(rng)  # None if no robot has one
        self._landings = Landings(robots, on_ground=self._drones is not None)
        self._permitted: frozenset[int] = frozenset()  # touchdown permissions last passed to the world
        self._truth: Truth = world.truth()

    def _park(self, rng: np.random.Generator) -> SortieDrones | None:
        """Put the multirotors on the ground and give them their autopilots, if the scenario is a sortie."""
        if self.scenario.sortie is None:
            return None
        if self._airfield is None:
            raise InputError(["sortie is given, but drones cannot start on the ground in this physics: remove it"])
        from swarm_consensus.simulation.sortie import SortieDrones  # noqa: PLC0415 - loads the MAVLink driver

        return SortieDrones(self.scenario, self.robots, self._airfield, rng.spawn(1)[0])

    def _mount_scanners(self, rng: np.random.Generator) -> Scanners | None:
        if not any(robot.model.scanners for robot in self.robots):
            return None
        from swarm_consensus.simulation.scanners import Scanners  # noqa: PLC0415 - most worlds have none

        return Scanners(self.scenario, self.robots, rng.spawn(1)[0])

    @property
    def autopilots(self) -> tuple[AutopilotTruth | None, ...]:
        """The true state of each robot's simulated autopilot, None where it has none; empty without a sortie."""
        return () if self._drones is None else self._drones.truth()

    @property
    def time(self) -> float:
        """Simulated time at the start of the current tick, s."""
        return self.tick / self.scenario.control.rate_hz

    @property
    def done(self) -> bool:
        """True once the scenario's duration is over."""
        return self.tick >= self.last_tick

    @property
    def truth(self) -> Truth:
        """The ground truth at the last `begin`."""
        return self._truth

    def returns(self, robot: int) -> bool:
        """Return whether a robot is switched on at a later tick of the run."""
        if self.batteries is not None and self.batteries.empty[robot]:
            return False
        later = (events for tick, events in self._plan.items() if self.tick < tick < self.last_tick)
        return any(event.on and event.robot == robot for events in later for event in events)

    def begin(self) -> tuple[TickInput | None, ...]:
        """Apply the scripted power faults, read the sensors and deliver radio frames.

        Returns one input per robot, None for a robot without power. ``events`` lists the robots switched at this tick.
        """
        self.events = self._power_events()
        for event in self.events:
            self.set_power(event.robot, event.on)
            if event.dry:
                self._run_dry(event.robot)
        self._truth = self.world.truth()
        self._odometry = self._sensor.measure(self._truth, self.tick)
        readings = self._read = self._surroundings.sense(self._truth.position)
        received = self._channel.deliver(self.time, self._powered_radios)
        received, self._asked = received[: len(self.robots)], received[len(self.robots) :]
        for device in self.devices:
            device.speak(self._now, received)
        charge = [None] * len(self.robots) if self.batteries is None else self.batteries.sensed()
        frames = map(tuple, received)
        inputs = list(map(TickInput, repeat(self.tick), self._odometry, frames, readings, charge, self._away()))
        if self._drones is not None:
            self._drones.sense(self.tick, self._truth, self._sensor.numbers, inputs)
            self._odometry = tuple([each.odometry for each in inputs])
        if self.scanners is not None:
            self.scanners.sense(self.tick, self._truth, self.alive, inputs)
        return tuple([each if alive else None for each, alive in zip(inputs, self.alive.tolist(), strict=True)])

    def _power_events(self) -> tuple[PowerEvent, ...]:
        """Return this tick's power events: scripted faults, and batteries that have run empty."""
        planned = self._plan.get(self.tick, ())
        if self.batteries is None:
            return planned
        empty = self.batteries.empty
        dry = [PowerEvent(robot, on=False, dry=True) for robot in np.flatnonzero(empty & self.alive).tolist()]
        return (*(event for event in planned if not empty[event.robot]), *dry)

    def set_power(self, robot: int, on: bool) -> None:
        """Switch a robot off or on, in the physics and on the radio. Also used when its process exits unexpectedly."""
        self.alive = self.alive.copy()  # earlier records refer to the old array
        self.alive[robot] = on
        if self._drones is None or robot not in self._drones:  # an autopilot and its driver outlive the node
            self.world.set_power(robot, on)

    def finish(self, responses: Sequence[TickOutput | None]) -> None:
        """Send the frames, record the tick and advance the physics by one period.

        `responses` has one entry per robot. A robot whose entry is None sends nothing and stops.
        """
        frames = [response.frame or None if response else None for response in responses]
        velocities = [STOP if response is None else response.command for response in responses]
        commands = np.zeros((len(velocities), 4))
        commands[:, :3], commands[:, 3] = [each.linear for each in velocities], [each.yaw_rate for each in velocities]
        positions = self._truth.position
        if self._others:
            positions = np.concatenate((positions, self._surroundings.antennas))
        self._channel.send(
            self.time, [*frames, *self._surroundings.answer(self._asked)], positions, self._powered_radios
        )
        for device in self.devices:
            device.listen(self._now, frames)
        flown = commands if self._drones is None else self._drones.steer(self.tick, responses, commands)
        self._permit_touchdowns(responses)
        self._record(responses, frames, commands)
        if self.batteries is not None:
            given = sum([each.power for each in self.devices if each.power is not None], np.zeros(len(self.robots)))
            self.batteries.step(self._truth.velocity, self.alive, given)
        path = self.world.step(flown)
        for observer in self.observers:
            observer.observe(path)
        self.tick += 1

    def _permit_touchdowns(self, responses: Sequence[TickOutput | None]) -> None:
        self._landings.update(responses, {} if self._drones is None else self._drones.near_ground())
        if self._landings.permitted is not self._permitted and self._airfield is not None:
            self._permitted = self._landings.permitted
            self._airfield.permit_touchdown(self._permitted)

    @property
    def _now(self) -> Now:
        return Now(self.tick, self.time, self._truth.position, self.alive)

    @property
    def _powered_radios(self) -> NDArray[np.bool_]:
        """Mask of the powered radios: the robots, then the device antennas."""
        return np.append(self.alive, np.ones(self._others, dtype=bool)) if self._others else self.alive

    def _record(self, responses: Sequence[TickOutput | None], frames: Sequence[bytes | None], commands: Array) -> None:
        if not self.observers:
            return
        record = TickRecord(
            tick=self.tick,
            time=self.time,
            truth=self._truth,
            odometry=self._odometry,
            command=commands,
            alive=self.alive,
            held=tuple(_held(frame) for frame in frames),
            status=tuple(response.status if response else None for response in responses),
            radio=self.radio_counts,
            charge=None if self.batteries is None else self.batteries.share,
            readings=self._read,
            measured=self._sensor.numbers,
            passed=self._channel.pairs,
            may_land=self._landings.permitted,
            autopilots=self.autopilots,
            **record_fields(self.devices),
        )
        for observer in self.observers:
            observer.record(record)

    @property
    def radio_counts(self) -> Mapping[str, int]:
        """Frame counts so far, by outcome."""
        return self._channel.counts


Simulation = Engine  # the name in versions 0.1 and 0.2


def _held(frame: bytes | None) -> frozenset[int] | None:
    """Return the maintained links that a frame advertises. The verdict uses what was actually transmitted."""
    if frame is None:
        return None
    try:
        return unpack_ids(decode_frame_cached(inside(frame)).held)
    except FrameError:
        return None


def _power_plan(scenario: Scenario, robots: Sequence[PlacedRobot]) -> dict[int, tuple[PowerEvent, ...]]:
    """Return the power events by tick, for robots that join late and for the scripted faults."""
    index = {robot.name: i for i, robot in enumerate(robots)}
    rate = scenario.control.rate_hz
    late = [(i, tick) for i, robot in enumerate(robots) if (tick := round(robot.joins * rate))]
    plan: dict[int, tuple[PowerEvent, ...]] = {}
    if late:
        plan[0] = tuple(PowerEvent(i, on=False) for i, _ in late)
    for i, tick in late:
        plan[tick] = (*plan.get(tick, ()), PowerEvent(i, on=True, first=True))
    # a restart precedes a crash in the same tick
    for fault in sorted(scenario.faults, key=lambda fault: fault.crash_s):
        switches = [(fault.crash_s, False)] + ([(fault.restart_s, True)] if fault.restart_s is not None else [])
        for time, on in switches:
            tick = round(time * rate)
            plan[tick] = (*plan.get(tick, ()), PowerEvent(index[fault.robot], on))
    return plan
