"""The other robots as behaviours and systems see them: the shield's table, and what only serves to propose motion."""

from __future__ import annotations

import math
from typing import Any, Final

import numpy as np
from librt.vecs import append, vec
from msgspec import Raw
from mypy_extensions import i64
from numpy.typing import NDArray

from swarm_consensus.motion.potential import Repulsion, repulsion
from swarm_consensus.network.decoded_frame import NO_FRAME, DecodedFrame, wants_note
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.peers.link_state import LinkState
from swarm_consensus.robot.peers.state_relay import StateRelay
from swarm_consensus.safety.known_places import ROWS, KnownPlaces
from swarm_consensus.safety.lease import bits_from
from swarm_consensus.safety.ledger import Ledger
from swarm_consensus.safety.peer_table import PeerTable
from swarm_consensus.safety.topology_control import FORM
from swarm_consensus.utilities.arrays import Array, Vector, length

RECEPTION_S: Final = 2  # over which `Neighbours.reception` is measured
_SPLIT: Final = 3  # epochs; for fewer, late advertisements can make a connected swarm look split
_NOISE: Final = 0.05  # m
_EXTRA_CLEARANCE: Final = 0.3  # m, extra distance from walls at which line of sight is certain with data 1/3 s old
_MIN_REPULSION: Final = 0.1  # fraction of the speed limit below which the repulsion from walls is ignored


class Neighbours(PeerTable):
    """`site` is the robot's map."""

    def __init__(self, config: AgentConfig, boot: int, site: Any = None, ledger: Ledger | None = None) -> None:
        count = len(config.roster)
        self._frames = [NO_FRAME] * ROWS  # last frame of each
        self._received: vec[i64] = vec[i64]([0] * ROWS)  # number of its frames since the boot
        self._received_before = [0] * ROWS  # the same when `reception` was last measured
        self._reception_due: i64 = boot + RECEPTION_S * config.rate  # tick
        self.reception: float | None = None  # share of frames received from the worst neighbour; None: it has none
        self.aside: Array | None = None  # (2,) direction in which it gains a link, as a share of the speed
        self._unlinked: list[int] = []  # robots to which no path of links leads, if it `senses_walls`
        self._has_asked = False  # its last request for relays named a robot
        self._split = 0  # epochs for which there have been some
        self.lost_names: tuple[str, ...] = ()
        self.has_cylinders = False  # the separation from some robot is not a sphere
        self._separations: Array | None = None  # cache for `separations`
        self._widest_kept = -1.0  # m, cache for `widest_running`; -1: invalid
        self._widest_of_all = -1.0  # the same for `widest`
        self._living: NDArray[np.intp] | None = None
        self._graph = config.graph
        self._listens = vec[bool]()  # cache for `listens`
        self._listened_at = -1  # its tick; -1: invalid
        super().__init__(config, boot, ledger)
        self.view = View(self.places)
        self.state_relay = StateRelay(self, config)
        if config.senses_walls:
            from swarm_consensus.robot.peers.link_sight import SensedSight  # noqa: PLC0415 - few robots need it

            self.sensed = SensedSight(config, self, site)
        walled = bool(config.obstacles) or any(peer.sees for peer in config.roster)  # links can catch on any wall
        self.link_state = LinkState(
            config.index, count, config.max_age, config.lost_after, config.rate, walled, self.marks_links
        )

    def boot(self, tick: int) -> None:
        super().boot(tick)
        self._reception_due = tick + RECEPTION_S * self._config.rate

    def grow(self) -> None:
        self.link_state.grow()
        super().grow()

    def update(self, frame: DecodedFrame) -> None:
        self.state_relay.hear(frame)
        super().update(frame)
        self._frames[frame.sender] = frame
        self._listened_at = -1
        self._received[frame.sender] += 1
        self.link_state.note_frame(frame)
        if frame.claims:
            for advertisement in self.link_state.take_in(frame):
                self.note_advertisement(advertisement)

    def wants(self, sequence: int) -> tuple[Raw, ...]:
        """Return the request for relays in the frame with this number. Among many neighbours, every second has one."""
        if (sequence + self._own) % 2 and not self.state_relay.schedule.is_sparse:
            return ()
        states, claims = self.state_relay.wants(), self.link_state.wants()
        has_asked, self._has_asked = self._has_asked, bool(states or claims)
        return wants_note(states, claims) if has_asked or self._has_asked else ()

    def view_from(self, setpoint: Vector, tick: int, tail: Vector | None = None) -> None:
        """Also update the link state, the reception, and the way to a link."""
        super().view_from(setpoint, tick, tail)
        if tick >= self._reception_due:
            self._measure_reception(tick)
        self.link_state.look(tick, self.links.bitmap, self.lost, self.links.anchor)
        seeks = self._split >= _SPLIT or not self.links.maintained
        self.aside = (
            self._towards_a_link(setpoint, tick) if seeks and self.links.enabled and not self.is_confined else None
        )

    def _tight(self, distances: Array) -> set[int]:
        """Also note whether the links leave the swarm split, and look along those that lack clearance."""
        tight = super()._tight(distances)
        if self.sensed is not None:
            self._unlinked = [robot for robot in self.link_state.unlinked() if robot not in self.lost + self.adrift]
            self._split = self._split + 1 if self._unlinked else 0
            wanted = [robot for robot in self.placed if self.links.holds[robot] or robot in self._unlinked]
            self.sensed.look_along([robot for robot in wanted if robot in tight])
        return tight

    def _note_known(self) -> None:
        super()._note_known()
        failed = [
            robot for robot in self.lost if robot not in self.silent.departed and robot not in self.silent.accounted
        ]
        self.lost_names = tuple([self._config.roster[robot].name for robot in failed])
        self.has_cylinders = bool(self.uncertain) or any(self.places.lands[robot] for robot in self.placed)
        self._separations = None
        self._widest_kept = -1.0
        self._widest_of_all = -1.0
        self._living = None
        self._listened_at = -1

    def _measure_reception(self, tick: int) -> None:
        """Update `reception` from the maintained links or, without any, from the robots in range.

        Each robot sends one frame per tick. One whose first frame came during this period is left out.
        """
        before, period = self._received_before, RECEPTION_S * self._config.rate
        received = [int(count) for count in self._received]
        in_range = [
            robot for robot in self.census.running if self.places.distance[robot] <= self.margins.max_length[robot]
        ]
        robots = [robot for robot in list(self.links.maintained) or in_range if before[robot] or not received[robot]]
        counts = [received[robot] - before[robot] for robot in robots]
        self.reception = min(min(counts) / (period + tick - int(self._reception_due)), 1.0) if counts else None
        self._received_before = received
        self._reception_due = tick + period

    def _towards_a_link(self, setpoint: Vector, tick: int) -> Array | None:
        """Return the direction in which a robot can gain a link that it lacks, (2,), or None.

        Near a wall every line of sight lacks clearance, so neither end would form a link. A robot without links leaves
        known walls. Otherwise it approaches the nearest robot that it receives directly, if that is too far away for a
        link or, among unmapped walls, unlinked.

        It moves only while it has fresh states of a quorum.
        """
        oldest, here = max(tick - self._max_age, 0), np.array(setpoint)
        heard = bits_from(self.places.ticks[: self.places.count], oldest)  # including this robot
        if heard.bit_count() < 2 or not self.liveness.is_quorum(heard):
            return None
        walls = None if self.links.maintained or self.silent.accounted else self.walls
        margin = self.links.wall_margin
        away = None if walls is None else escape_velocity(walls.wall_offsets(here, margin), margin)
        unlinked = [] if self.silent.accounted else self._unlinked
        direct = [robot for robot in unlinked or self._out_of_reach() if self._frames[robot].tick > oldest]
        if away is not None or not direct:
            return away
        distance, nearest = min([(self.places.distance[robot], robot) for robot in direct])
        towards: Array = (self.positions([nearest])[0] - here)[:2] / max(distance, _NOISE)
        return towards

    def _out_of_reach(self) -> list[int]:
        """Return the running robots if this one has no link, and is too far from all of them to form one."""
        places, running = self.places, [robot for robot in self.census.running if robot not in self.adrift]
        near = [
            robot for robot in running if places.far[robot] + places.rho[robot] <= FORM * self.margins.max_length[robot]
        ]
        return [] if near or self.links.maintained else running

    def can_make_room(self, x: float, y: float) -> bool:
        """Return whether every robot that moves away from this robot's setpoint also leaves the point (x, y), m."""
        here, places = self.here, self.places
        for robot in self.census.running:
            u, v = places.x[robot] - x, places.y[robot] - y
            if u * (places.x[robot] - here.x) + v * (places.y[robot] - here.y) <= 0.0:
                return False
        return True

    def velocity(self, robot: int) -> Vector:
        """Return the velocity of a robot's setpoint in its last frame, m/s."""
        return self._frames[robot].velocity

    def closed_radius(self, robot: int) -> float:
        """Return the distance, m, that the setpoint must keep from a robot's last known segment to move freely."""
        return self.margins.apart[robot] + self.places.rho[robot]

    def pushes(self, robot: int) -> bool:
        """Return whether a robot reports that it is blocked far from its goal."""
        return self._frames[robot].pushing

    @property
    def awaits_states(self) -> bool:
        """Whether a robot without a known position may be running, or keeps this one from starting."""
        return any(not self._config.anywhere or robot not in self.lost for robot in self.census.unknown)

    @property
    def separation(self) -> Array:
        """Minimum separation from each robot, (n,) m."""
        return self.places.used(self.margins.apart)

    @property
    def range(self) -> Array:
        """Maximum length of a maintained link to each robot, (n,) m."""
        return self.places.used(self.margins.max_length)

    # Arrays over the `living` robots for behaviours, shape (k,) or (k, dims)

    @property
    def living(self) -> NDArray[np.intp]:
        """Indices of the robots that have a known state and are not lost."""
        if self._living is None:
            self._living = np.array(self.census.running, dtype=np.intp)
            self._living.flags.writeable = False  # systems can read it
        return self._living

    def offsets(self, dims: int) -> Array:
        """Return this robot's setpoint minus theirs, m."""
        here, places, numbers = self.here, self.places, vec[float]()
        for robot in self.census.running:
            offset = here.x - places.x[robot], here.y - places.y[robot], here.z - places.z[robot]
            numbers = _extended(numbers, offset, dims)
        return np.array(numbers).reshape(-1, dims)

    def velocities(self, dims: int) -> Array:
        """Return the velocities of their setpoints in their own last frames, m/s."""
        numbers = vec[float]()
        for robot in self.census.running:
            numbers = _extended(numbers, self._frames[robot].velocity, dims)
        return np.array(numbers).reshape(-1, dims)

    def distances(self) -> Array:
        """Return the distances to them, m."""
        numbers = vec[float]()
        for robot in self.census.running:
            numbers = append(numbers, self.places.distance[robot])
        return np.array(numbers)

    def separations(self) -> Array:
        """Return the minimum separations, m."""
        if self._separations is None:
            self._separations = np.array([self.margins.apart[robot] for robot in self.census.running])
        return self._separations.copy()

    @property
    def widest(self) -> float:
        """The largest minimum separation from any other robot, heard or not, m; 0 if the roster has none."""
        if self._widest_of_all < 0.0:
            self._widest_of_all = 0.0
            for robot in range(len(self._config.roster)):
                if robot != self._own and robot not in self._config.computers:
                    self._widest_of_all = max(self._widest_of_all, self.margins.apart[robot])
        return self._widest_of_all

    @property
    def widest_running(self) -> float:
        """The largest of the `separations`, m; 0 without any."""
        if self._widest_kept < 0.0:
            self._widest_kept = 0.0
            for robot in self.census.running:
                self._widest_kept = max(self._widest_kept, self.margins.apart[robot])
        return self._widest_kept

    @property
    def standoff(self) -> float:
        """`Situation.standoff`, m: how far the others move during the command timeout, and a margin for settling."""
        if not self._config.roster[self._own].silence:
            return 0.0
        return max([self.places.rho[robot] for robot in self.census.running], default=0.0) + 0.3

    def listens(self, tick: int) -> vec[bool]:
        """Return whether a law listens to each: by the graph or, outside it, if it is heard directly."""
        if tick == self._listened_at:
            return self._listens
        graph, oldest, found = self._graph, tick - self._max_age, vec[bool]()
        nodes = graph.count if graph is not None and self._own < graph.count else 0
        sources = graph.sources(self._own, tick) if graph is not None and nodes else 0
        for robot in self.census.running:
            if robot < nodes:
                found = append(found, sources >> robot & 1 == 1)
            else:
                found = append(found, self._received[robot] > 0 and self._frames[robot].tick > oldest)
        self._listens = found
        self._listened_at = tick
        return found

    def listened(self, tick: int) -> int:
        """Return the bitmap of the robots to which a law `listens`."""
        bitmap, listens = 0, self.listens(tick)
        for row, robot in enumerate(self.census.running):
            if listens[row]:
                bitmap |= 1 << robot
        return bitmap

    def is_neighbour(self, tick: int) -> NDArray[np.bool_]:
        return np.array(self.listens(tick), dtype=bool)

    def weights(self, tick: int) -> Array:
        """Return the weight of the edge to each: 0 unless a law `listens` to it, and 1 by default."""
        listens, numbers = self.listens(tick), vec[float]()
        given: tuple[float, ...] = () if self._graph is None else self._graph.weights_of(self._own, tick)
        for row, robot in enumerate(self.census.running):
            numbers = append(numbers, given[robot] if robot < len(given) else 1.0 if listens[row] else 0.0)
        return np.array(numbers)

    def ages(self, tick: int) -> Array:
        """Return the ages of their states, s."""
        period: float = self._config.period
        numbers = vec[float]()
        for robot in self.census.running:
            numbers = append(numbers, max(tick - int(self.places.ticks[robot]), 0) * period)
        return np.array(numbers)

    def linked(self) -> NDArray[np.bool_]:
        """Return whether this robot maintains a link to each."""
        flags = vec[bool]()
        for robot in self.census.running:
            flags = append(flags, self.links.holds[robot])
        return np.array(flags, dtype=bool)

    def pushing(self) -> NDArray[np.bool_]:
        """Return whether each reports that it is blocked far from its goal."""
        flags = vec[bool]()
        for robot in self.census.running:
            flags = append(flags, self._frames[robot].pushing)
        return np.array(flags, dtype=bool)

    def repulsion(self, width: float, speed: float, flies: bool) -> Vector:
        """Return their repulsion on this robot (`Repulsion`), m/s. Drones that keep their columns repel sideways."""
        found, here, places, apart = Repulsion(width, speed), self.here, self.places, self.margins.apart
        for robot in self.census.running:
            distance, separation = places.distance[robot], apart[robot]
            x, y = here.x - places.x[robot], here.y - places.y[robot]
            if places.lands[robot] and not self._config.stacked:
                found.add(x, y, 0.0, math.sqrt(x * x + y * y), separation)
            elif distance < separation + width:
                found.add(x, y, here.z - places.z[robot] if flies else 0.0, distance, separation)
        return found.velocity


class View:
    """The position uncertainty of the other robots during one tick, by robot index."""

    def __init__(self, places: KnownPlaces) -> None:
        self._places = places

    @property
    def rho(self) -> Array:
        """How far each robot may be from its last known setpoint, (n,) m."""
        return self._places.used(self._places.rho)


def escape_velocity(offsets: Array, least: float) -> Array | None:
    """Return a velocity away from nearby walls, (2,), as a fraction of the speed limit; None if none is near.

    `offsets` comes from `Sight.wall_offsets`, and `least` is the distance from walls that line of sight requires, m.
    """
    push = repulsion(offsets, length(offsets), np.full(len(offsets), least), _EXTRA_CLEARANCE, 1.0)
    return push if length(push) > _MIN_REPULSION else None


def _extended(numbers: vec[float], row: Vector, dims: int) -> vec[float]:
    """Append the first `dims` numbers of a row. Numpy converts a `vec` much faster than a list of tuples."""
    numbers = append(append(numbers, row[0]), row[1])
    return append(numbers, row[2]) if dims == 3 else numbers
