"""The lockstep simulation engine: advances physics, radio and sensors by one control period at a time.

`begin` returns each robot's input for the tick. The caller runs the robots, in memory or over DDS, and passes their
outputs to `finish`. The engine never sees a robot's internal state, and a robot never sees the ground truth.

Between two ticks the caller may do what people do on a site: `shut_down`, `switch_off`, `carry`, `change_battery`,
`switch_on`, `notify`, `put_down` and `take_away` an obstacle, or set `radio_cut`.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass
from itertools import repeat
from typing import TYPE_CHECKING, Protocol, runtime_checkable

import numpy as np
from msgspec import structs
from numpy.typing import NDArray

from swarm_consensus.errors import InputError
from swarm_consensus.network.channel import Channel
from swarm_consensus.network.decoded_frame import decode_frame_cached
from swarm_consensus.network.frame import FrameError, unpack_ids
from swarm_consensus.network.seal import inside
from swarm_consensus.robot.admission.membership import LEAVE_S
from swarm_consensus.robot.admission.notices import WordKind
from swarm_consensus.robot.messages import STOP, LifeState, Odometry, TickInput, TickOutput
from swarm_consensus.scenario import NoticeSpec, Obstacle, Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.computers import SimulatedComputers
from swarm_consensus.simulation.device import Now, Site
from swarm_consensus.simulation.physics.world import Airfield, Truth, World
from swarm_consensus.simulation.radio import channel_model
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.simulation.script import NoticeSender, ScriptedAction, SentNotice, depot_of, script_of
from swarm_consensus.simulation.sensors import OdometrySensor
from swarm_consensus.simulation.surroundings import Surroundings, record_fields
from swarm_consensus.utilities.arrays import Array

if TYPE_CHECKING:
    from swarm_consensus.simulation.autopilots.firmware import AutopilotTruth
    from swarm_consensus.simulation.scanners import Scanners
    from swarm_consensus.simulation.sortie import SortieDrones

_INSTANT_S = 1e-6  # a world file's intervals cannot be empty
_DOWN = (LifeState.LANDING, LifeState.LANDED)
_UP = (LifeState.IN_SWARM, LifeState.RETURNING)


class Landings:
    """Tracks which multirotors may be on the ground or below the altitude band.

    A drone may touch the ground from the start of a landing until it has taken off again.

    `on_ground` is true if the multirotors start on the ground.
    """

    def __init__(self, robots: Sequence[PlacedRobot], on_ground: bool) -> None:
        self._rows = [row for row, robot in enumerate(robots) if robot.model.dims == 3]
        self.permitted = frozenset(self._rows if on_ground else ())  # replaced only when it changes
        self._intends = set(self.permitted)

    def update(self, responses: Sequence[TickOutput | None], autopilots: Mapping[int, bool]) -> None:
        """Update from the robots' statuses and from whether each autopilot is parked, taking off or landing."""
        intends = self._intends
        for row in self._rows:
            response = responses[row]
            if response is None or response.status is None:
                continue
            state = response.status.state
            if state in _DOWN:
                intends.add(row)
            elif intends and (state in _UP or row in autopilots):
                intends.discard(row)
        if intends or autopilots or self.permitted:
            permitted = intends.union([row for row, down in autopilots.items() if down])
            if permitted != self.permitted:
                self.permitted = frozenset(permitted)


@dataclass(frozen=True, slots=True)
class PowerEvent:
    """A robot is switched off or on at this tick."""

    robot: int  # robot index
    on: bool
    dry: bool = False  # the battery is empty, so the vehicle loses power too
    first: bool = False  # a fresh start, not a `rejoin`
    new_computer: bool = False  # its disk is blank


class Observer(Protocol):
    """Receives the data of a run, and must not modify it."""

    def observe(self, path: Array) -> None:
        """Receive the true positions after each physics step that follows the recorded tick, (s, n, 3) m."""
        ...

    def record(self, record: TickRecord) -> None:
        """Receive the record of a tick, before the physics advances."""
        ...


@runtime_checkable
class SiteObserver(Protocol):
    def follow_site(self, world: Scenario, version: int, obstacles: list[Obstacle]) -> None:
        """Receive the world whose site has come into force with this version, before the tick's record.

        `obstacles` are numbered as in contacts. Those on that site's map are ``known``.
        """
        ...


def _mapped_solids(scenario: Scenario) -> list[Obstacle]:
    return [each for each in scenario.obstacles if each.known and not each.keep_out]


def _is_among(obstacle: Obstacle, mapped: list[Obstacle]) -> bool:
    """Return whether a simulated obstacle, which an update may have put up, is one of the `mapped` ones."""
    return structs.replace(obstacle, known=True, from_s=0.0) in mapped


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
        self.site = scenario  # the world whose site is in force; `scenario` keeps the first, with all obstacles so far
        self.site_version = 1
        self.robots = tuple(robots)
        self.world = world
        self.tick = 0
        self.last_tick = round(scenario.duration_s * scenario.control.rate_hz)
        self.alive = np.ones(len(robots), dtype=bool)
        self.off_site: frozenset[int] = frozenset()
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
        self.outages = self._channel.outages  # of the radio; a caller may add to them
        self.devices, self.batteries = self._surroundings.devices, self._surroundings.batteries
        self.computers = SimulatedComputers(scenario, robots)
        self._antennas = np.concatenate((self.computers.antennas, self._surroundings.antennas))  # on the same channel
        self._read: tuple[tuple[float, ...], ...] = ()
        self._asked: list[list[bytes]] = []  # packets received by each computer, then by each device antenna
        self._script = script_of(scenario, robots)
        self._switched: list[PowerEvent] = []  # since the last `begin`
        self._carried: frozenset[int] = frozenset()  # since the last record
        self._deadlines: dict[int, int] = {}  # the tick at which each robot that is shutting down loses power
        self._clean: frozenset[int] = frozenset()  # robots that are shutting down, or have done so
        self._unused = set(range(len(robots)))  # robots that have never had a tick
        self._notices = NoticeSender(scenario)
        if scenario.control.starts == "anywhere":
            self.devices = (*self.devices, self._notices)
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
        """The ground truth at the last `begin` or `carry`."""
        return self._truth

    def returns(self, robot: int) -> bool:
        """Return whether a robot is switched on at a later tick of the run."""
        if self.batteries is not None and self.batteries.empty[robot]:
            return False
        later = (
            each for tick, actions in self._script.items() if self.tick < tick < self.last_tick for each in actions
        )
        return any(each.robot == robot and each.what in ("join", "restart") for each in later)

    @property
    def leaving(self) -> Collection[int]:
        """The robots that are shutting down. The runner calls their `Agent.leave`, and reports with `has_left`."""
        return self._deadlines.keys()

    def shut_down(self, robot: int) -> None:
        """Shut a robot down cleanly: it loses power when it has left, or after `LEAVE_S`."""
        if self.alive[robot] and robot not in self._deadlines:
            self._deadlines[robot] = self.tick + round(LEAVE_S * self.scenario.control.rate_hz)
            self._clean |= {robot}

    def has_left(self, robot: int) -> None:
        """Cut the power of a robot that has left the fleet, because it was shut down or retired."""
        self.shut_down(robot)
        self.switch_off(robot)

    def switch_off(self, robot: int) -> None:
        """Cut a robot's power without warning."""
        if self.alive[robot]:
            self._switch(PowerEvent(robot, on=False))

    def switch_on(self, robot: int, *, new_computer: bool = False) -> None:
        """Start a robot that is off and on the site, with a blank disk if it has a `new_computer`.

        With ``control.starts: anywhere``, only a start after a loss of power is a `rejoin`.
        """
        if self.alive[robot] or robot in self.off_site:
            why = "is running; switch it off" if self.alive[robot] else "is off the site; carry it back"
            raise InputError([f"{self.robots[robot].name} {why} before switching it on"])
        fresh = self.scenario.control.starts == "anywhere" and (robot in self._clean or robot in self._unused)
        self._switch(PowerEvent(robot, on=True, first=fresh or new_computer, new_computer=new_computer))

    def change_battery(self, robot: int) -> None:
        """Give a full battery to a robot that is switched off. A drone's autopilot boots again with the robot."""
        if self.alive[robot] or self._is_airborne(robot):
            why = "is running; switch it off" if self.alive[robot] else "is in the air; let it land"
            raise InputError([f"{self.robots[robot].name} {why} before changing its battery"])
        if self._drones is not None and robot in self._drones:
            self._drones.switch_off(robot)
            self._drones.drones[robot].firmware.change_battery()
        if self.batteries is not None:
            self.batteries.fill(robot)

    def _is_airborne(self, robot: int) -> bool:
        return self._drones is not None and robot in self._drones and self._drones.drones[robot].firmware.armed

    def carry(self, robot: int, place: Sequence[float] | None, heading: float = 0.0) -> None:
        """Put a robot that is switched off on the ground at [x, y], m, with a heading, rad; None: off the site."""
        if self.alive[robot]:
            raise InputError([f"{self.robots[robot].name} is running; switch it off before carrying it"])
        east, north, *_ = depot_of(self.scenario, self.robots, robot) if place is None else place
        self.world.carry(robot, float(east), float(north), float(heading))
        if self._drones is not None and robot in self._drones:
            self.world.set_power(robot, True)  # the autopilot switches the motors
            self._drones.switch_off(robot)
        self._sensor.forget(robot)
        self.off_site = self.off_site | {robot} if place is None else self.off_site - {robot}
        self._carried |= {robot}
        self._truth = self.world.truth()

    def notify(self, word: WordKind, robot: int, heard_by: Sequence[int] = (), *, force: bool = False) -> SentNotice:
        """Repeat an operator's word about a robot until one of the robots `heard_by` (default: all) answers."""
        if self._notices not in self.devices:
            raise InputError([f"the word '{word}' needs a world with control.starts: anywhere"])
        names = [self.robots[each].name for each in heard_by]
        notice = NoticeSpec(at_s=self.time, robot=self.robots[robot].name, word=word, force=force, heard_by=names)
        return self._notices.send(notice)

    def put_down(self, polygon: Sequence[Sequence[float]], height: float) -> int:
        """Add an obstacle that is not on the robots' map to `scenario`, and return its index. Lengths are in m."""
        since = max(self.time, _INSTANT_S)  # one that is there from the start would block the radio
        obstacle = Obstacle([list(corner) for corner in polygon], height, known=False, from_s=since)
        self._set_obstacles([*self.scenario.obstacles, obstacle])
        return len(self.scenario.obstacles) - 1

    def take_away(self, index: int) -> None:
        """Remove an obstacle that `put_down` has added. It stays in `scenario`, with its ``until_s``."""
        obstacles = list(self.scenario.obstacles)
        until = max(self.time, obstacles[index].from_s + _INSTANT_S)
        obstacles[index] = structs.replace(obstacles[index], until_s=until)
        self._set_obstacles(obstacles)

    def change_site(self, world: Scenario, version: int) -> None:
        """Make the walls, doors and docks those of another world, and let the observers judge by its site."""
        now, old, new = max(self.time, _INSTANT_S), *[_mapped_solids(each) for each in (self.site, world)]
        obstacles = []
        for each in self.scenario.obstacles:
            is_gone = _is_among(each, old) and not _is_among(each, new)
            obstacles.append(structs.replace(each, known=False, until_s=now + _INSTANT_S) if is_gone else each)
        obstacles += [structs.replace(each, known=False, from_s=now) for each in new if each not in old]
        if obstacles != self.scenario.obstacles:
            self._set_obstacles(obstacles)
        self.site = world
        self.site_version = version
        self.devices = (*self.devices, *self._surroundings.follow_site(world))
        mapped = [structs.replace(each, known=_is_among(each, new)) for each in obstacles]
        for observer in self.observers:
            if isinstance(observer, SiteObserver):
                observer.follow_site(world, version, mapped)

    def _set_obstacles(self, obstacles: list[Obstacle]) -> None:
        self.scenario = structs.replace(self.scenario, obstacles=obstacles)
        self.world.set_obstacles(obstacles)
        if self.scanners is not None:
            self.scanners.set_scene(self.scenario, self.robots)

    @property
    def radio_cut(self) -> frozenset[int]:
        """The robots that neither reach nor receive any robot or station. They are not told so."""
        return self._channel.cut

    @radio_cut.setter
    def radio_cut(self, robots: frozenset[int]) -> None:
        self._channel.cut = robots

    def begin(self) -> tuple[TickInput | None, ...]:
        """Apply the scripted power faults, read the sensors and deliver radio frames.

        Returns one input per robot, None for a robot without power. ``events`` lists the robots switched at this tick.
        """
        for robot in [robot for robot, tick in self._deadlines.items() if tick <= self.tick]:
            self.switch_off(robot)
        for action in self._script.get(self.tick, ()):
            self._act(action)
        if self.batteries is not None:
            for robot in np.flatnonzero(self.batteries.empty & self.alive).tolist():
                self._switch(PowerEvent(robot, on=False, dry=True))
                self._run_dry(robot)
        self.events, self._switched = tuple(self._switched), []
        if self._unused:
            self._unused = {robot for robot in self._unused if not self.alive[robot]}
        self._truth = self.world.truth()
        self._odometry = self._sensor.measure(self._truth, self.tick)
        readings = self._read = self._surroundings.sense(self._truth.position)
        received = self._channel.deliver(self.time, self._powered_radios)
        received, self._asked = received[: len(self.robots)], received[len(self.robots) :]
        at_computers = self._asked[: len(self.computers)]
        for device in self.devices:
            is_wired = at_computers and device.serves_computers()
            device.speak(self._now, received + at_computers if is_wired else received)
        self.computers.begin(self.tick, at_computers)
        for robot in self._channel.cut:
            received[robot] = []
        charge = [None] * len(self.robots) if self.batteries is None else self.batteries.sensed()
        frames = map(tuple, received)
        inputs = list(map(TickInput, repeat(self.tick), self._odometry, frames, readings, charge, self._away()))
        if self._drones is not None:
            self._drones.sense(self.tick, self._truth, self._sensor.numbers, inputs)
            self._odometry = tuple([each.odometry for each in inputs])
        if self.scanners is not None:
            self.scanners.show([polygon for device in self.devices for polygon in device.solids()])
            self.scanners.sense(self.tick, self._truth, self.alive, inputs)
        return tuple([each if alive else None for each, alive in zip(inputs, self.alive.tolist(), strict=True)])

    def _act(self, action: ScriptedAction) -> None:
        robot = action.robot
        if action.what == "shut_down":
            self.shut_down(robot)
            return
        self.switch_off(robot)  # the script holds, whatever a caller has done meanwhile
        if action.what == "carry":
            self.carry(robot, action.place, action.heading)
        elif action.what == "join" and robot not in self.off_site:
            self._switch(PowerEvent(robot, on=True, first=True))
        elif action.what == "restart" and robot not in self.off_site:
            if action.new_battery and not self._is_airborne(robot):
                self.change_battery(robot)
            self.switch_on(robot, new_computer=action.new_computer)

    def _switch(self, event: PowerEvent) -> None:
        if event.on:
            if self.batteries is not None and self.batteries.empty[event.robot]:
                return
            self._clean -= {event.robot}
        self._switched.append(event)
        self.set_power(event.robot, event.on)

    def set_power(self, robot: int, on: bool) -> None:
        """Switch a robot off or on, in the physics and on the radio. Also used when its process exits unexpectedly."""
        self.alive = self.alive.copy()  # earlier records refer to the old array
        self.alive[robot] = on
        self._deadlines.pop(robot, None)
        if self._drones is None or robot not in self._drones:  # an autopilot and its driver outlive the node
            self.world.set_power(robot, on)
        elif on:
            self._drones.drones[robot].switch_on(self.time)

    def finish(self, responses: Sequence[TickOutput | None]) -> None:
        """Send the frames, record the tick and advance the physics by one period.

        `responses` has one entry per robot. A robot whose entry is None sends nothing and stops.
        """
        frames = [response.frame or None if response else None for response in responses]
        velocities = [STOP if response is None else response.command for response in responses]
        commands = np.zeros((len(velocities), 4))
        commands[:, :3], commands[:, 3] = [each.linear for each in velocities], [each.yaw_rate for each in velocities]
        positions = self._truth.position
        if len(self._antennas):
            positions = np.concatenate((positions, self._antennas))
        wired = self.computers.finish()
        replies = self._surroundings.answer(self._asked[len(wired) :])
        self._channel.send(self.time, [*frames, *wired, *replies], positions, self._powered_radios)
        for device in self.devices:
            device.listen(self._now, frames + wired if wired and device.serves_computers() else frames)
        flown = commands if self._drones is None else self._drones.steer(self.tick, responses, commands)
        self._permit_touchdowns(responses)
        self._record(responses, frames, commands)
        self._carried = frozenset()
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
        drones = {} if self._drones is None else self._drones.drones
        return Now(self.tick, self.time, self._truth.position, self.alive, drones)

    @property
    def _powered_radios(self) -> NDArray[np.bool_]:
        """Mask of the powered radios: the robots, then the antennas. A computer that is off ignores its packets."""
        return np.append(self.alive, np.ones(len(self._antennas), dtype=bool)) if len(self._antennas) else self.alive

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
            leaving=self._clean,
            off_site=self.off_site,
            carried=self._carried,
            airtime=self.airtime,
            computers=self.computers.statuses,
            **record_fields(self.devices),
        )
        for observer in self.observers:
            observer.record(record)

    @property
    def radio_counts(self) -> Mapping[str, int]:
        """Frame counts so far, by outcome."""
        return self._channel.counts

    @property
    def airtime(self) -> Array | None:
        """The share of the last period that frames needed at each robot, (n,); None if airtime is free."""
        return None if self._channel.airtime is None else self._channel.airtime[: len(self.robots)]


def _held(frame: bytes | None) -> frozenset[int] | None:
    """Return the maintained links that a frame advertises. The verdict uses what was actually transmitted."""
    if frame is None:
        return None
    try:
        return unpack_ids(decode_frame_cached(inside(frame)).held)
    except FrameError:
        return None
