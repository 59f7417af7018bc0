"""What one robot knows of the others, and which links it holds.

News of a robot is a position of its reference and the tick at which it holds, heard from itself or from a third robot
(`Sightings`); the newest counts (`KnownPlaces`).
"""

from __future__ import annotations

import math
from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING, Any, Final

import numpy as np
from librt.vecs import vec
from msgspec import Raw
from mypy_extensions import i64
from numpy.typing import NDArray

from swarm_consensus.arrays import Array, Numbers, Truths, Vector, spatial
from swarm_consensus.motion.potential import Repulsion
from swarm_consensus.motion.safety.constraints import Constraints
from swarm_consensus.motion.safety.cylinder import Gap, keep_outside
from swarm_consensus.motion.safety.links import keep_linked
from swarm_consensus.motion.safety.separation import keep_apart
from swarm_consensus.motion.topology.link_obstruction import Anchor, LinkObstruction, sight_margin
from swarm_consensus.motion.topology.topology_control import TopologyControl
from swarm_consensus.network.decoded_frame import DecodedFrame, LinkAdvertisement, RelayedState
from swarm_consensus.network.frame import pack_ids
from swarm_consensus.network.frame_writer import FrameWriter
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.error_bounds import ErrorBound, ErrorBounds
from swarm_consensus.robot.known_places import FOR_EVER, NEVER, KnownPlaces, View
from swarm_consensus.robot.link_state import LinkState
from swarm_consensus.robot.odometry_checks import start_tolerance
from swarm_consensus.robot.stray import most_room
from swarm_consensus.robot.vehicle import LIFT

if TYPE_CHECKING:
    from swarm_consensus.motion.safety.obstacles import Prism
    from swarm_consensus.motion.safety.sight import Sight

FIRST_STEPS: Final = 0.5  # s: nobody goes farther than in that time from its start before all know of it (`RollCall`)
RELAYED: Final = 3  # second-hand news in each frame; the table goes round in n / 3 ticks
_NOISE: Final = 0.05  # m
_PEEK: Final = 0.1  # m, beyond what is kept: a link nearer to a wall isn't taken up, and is let go even if it is short


class Neighbours:
    """One robot's table of the others.

    Parameters
    ----------
    config
        The robot's orders.
    boot
        Tick at which the robot was switched on.
    """

    def __init__(self, config: AgentConfig, boot: int) -> None:
        count = len(config.roster)
        self._config = config
        self._own: int = config.index
        self._max_age: i64 = config.max_age
        self._lost_after: i64 = config.lost_after
        self._next = 0
        self.places = KnownPlaces(config)
        self.here = self.places.here  # of this robot
        self.view = View(self.places)
        # columns by place in the roster, since each tick looks at all of them
        self._since: vec[i64] = vec[i64]([boot] * count)  # tick of the last news of a robot, for who is presumed dead
        self._since[self._own] = FOR_EVER
        self._said = [DecodedFrame()] * count  # last frame of each
        self._claimed = [DecodedFrame()] * count  # that which told its links as they are
        self._epochs: vec[i64] = vec[i64]([NEVER] * count)  # in which it did
        self._rooms = [0.0] * count  # m, by which bodies stray farther than they should
        self.holds: vec[bool] = vec[bool]([False] * count)  # whether this robot holds a link to another
        self.apart: vec[float] = vec[float]([0.0] * count)  # m, smallest distances allowed at one altitude:
        self.contact: vec[float] = vec[float]([0.0] * count)  # m, those without position errors, plus
        self.wide: vec[float] = vec[float]([0.0] * count)  # m, the horizontal error bounds of both robots
        self.high: vec[float] = vec[float]([0.0] * count)  # m, their vertical ones
        self.bounds = ErrorBounds(config.index, count)
        self.misplaced: tuple[int, ...] = ()  # whose odometry contradicts their start
        self.uncertain: tuple[int, ...] = ()  # that have position errors, or may descend at any time
        self.is_uncertain: vec[bool] = vec[bool]([False] * count)
        self.reach: vec[float] = vec[float]([0.0] * count)  # m, within which links are kept
        self._loose = False  # the own vehicle does not do what it is told
        self.adrift: tuple[int, ...] = ()  # whose vehicles don't do what they are told
        self._separations: Array | None = None  # of the `living`; None: they changed
        self._widest_kept = -1.0  # m, the largest of these; -1: likewise
        self._measure()
        self.walls = _sight(config.blocking) if config.blocking else None
        reach = self.range if config.redundancy else np.zeros(count)  # 0: no link is ever within it
        start = config.start_links if config.redundancy else ()
        # the widest margin of all pairs, which is the same for all robots
        self._widest = float(self.sight.max()) + _PEEK
        walls = LinkObstruction(config.blocking, self._widest)
        self._holding = TopologyControl(config.index, reach, config.max_age, config.redundancy, start, walls)
        walled = bool(config.obstacles)  # links can be caught on them, whether they block the radio or not
        self.link_state = LinkState(config.index, count, config.max_age, config.lost_after, config.rate, walled)
        self.absent: dict[int, tuple[float, float, float]] = {}  # never heard of: where the scenario has them, m
        self.lost: tuple[int, ...] = ()  # presumed dead, or absent
        self._buried: tuple[int, ...] = ()  # those of them whose link was let go
        self._parting: dict[int, int] = {}  # tick at which a link was let go, until news of its other end are newer
        self._still_until: i64 = 0 if config.start_links else boot + config.lost_after  # a returner waits to be heard
        self.aside: Array | None = None  # (2,) where to it has to go to be seen, as a share of its speed
        self.keeps_links = config.redundancy > 0  # False: the swarm was told that it may fall apart
        self.count = 0  # robots that were heard of lately, itself included
        self.heard_bits = 0  # the others of which there is news, a bit each
        self._living: NDArray[np.intp] | None = None
        self._note_links()
        self._note_known()

    def update(self, said: DecodedFrame) -> None:
        """Take in an accepted frame: the sender's own news, and where it knew others, or itself, to be."""
        sender, tick = said.sender, said.tick
        epoch, known = (tick - 1) // self._max_age, self._claimed[sender]
        if epoch != self._epochs[sender] or said.held != known.held or not said.is_at(known):
            # they change with the epoch, and where somebody dies
            self._epochs[sender], self._claimed[sender] = epoch, said
            self._holding.note_links(sender, tick - 1, said.links, said.anchor)
            self.link_state.note_frame(said)
        self._said[sender] = said
        places = self.places
        ticks, stays = places.ticks, tick + said.stays
        if places.trails[sender]:  # its place comes with its tail, as a message
            places.stays[sender] = max(places.stays[sender], stays)
        elif tick > ticks[sender]:
            x, y, z = said.position
            self._learn(sender, tick, x, y, z)
            places.stays[sender] = stays
        for seen in said.sighted:
            robot = seen.robot
            if robot < len(ticks) and ticks[robot] < seen.tick <= tick and (places.trails[robot] or not seen.trails):
                if seen.trails:
                    self._follow(seen)
                self._learn(robot, seen.tick, seen.x, seen.y, seen.z)

    def _follow(self, seen: RelayedState) -> None:
        """Take in where the body of one that has inertia was."""
        robot = int(seen.robot)
        self.places.trail(robot, seen.u, seen.v, seen.w)
        room = min(seen.room, most_room(self._config.roster[robot].reach))  # a liar must not freeze all within range
        if room != self._rooms[robot]:
            self._rooms[robot] = room
            self._measure()
        if seen.adrift != (robot in self.adrift):
            self.adrift = tuple(sorted({*self.adrift} ^ {robot}))
            self._holding.drop(self.adrift)
            self._note_links()
            self._is_noted = False

    def hear_bounds(self, sender: int, tick: int, notes: Sequence[Raw]) -> None:
        """Take in the error bounds in a frame, or that it has none."""
        if self.bounds.hear(sender, tick, notes):
            self._measure()

    def report_bounds(self, tick: int, horizontal: float, vertical: float, misplaced: bool) -> None:
        """Count with own position errors beyond those of the world file, m, and tell the others."""
        if self.bounds.put(ErrorBound(self._own, tick, horizontal, vertical, misplaced)):
            self._measure()

    def let_go(self, adrift: bool) -> None:
        """Hold no links, or form new ones again, since the own vehicle does not do what it is told, or does again."""
        self._loose = adrift
        if adrift:
            self._drop_all()

    def _drop_all(self) -> None:
        self._holding.drop(range(len(self._said)))
        self._note_links()

    def widen(self, room: float) -> None:
        """Count from now on with an own body that strays farther than it should by so much, m."""
        self._rooms[self._own] = room
        self._measure()

    def _measure(self) -> None:
        """Spell out the distances that are kept from each other robot."""
        config = self._config
        me = config.roster[self._own]
        self._separations, self._widest_kept = None, -1.0
        mine, longest = me.reach + self._rooms[self._own], float(config.radio_range) - float(config.margin)
        sight, error, (wide, high) = [], math.hypot(*me.localisation), self._errors(self._own)
        for robot, (peer, room) in enumerate(zip(config.roster, self._rooms, strict=True)):
            theirs, (horizontal, vertical) = peer.reach + room, self._errors(robot)
            self.contact[robot] = me.radius + mine + peer.radius + theirs
            self.wide[robot], self.high[robot] = wide + horizontal, high + vertical
            self.apart[robot] = self.contact[robot] + self.wide[robot]
            theirs += math.hypot(*peer.localisation)
            self.reach[robot] = longest - (mine + error) - theirs
            sight.append(sight_margin(mine + error, theirs))
        self.sight = np.array(sight)  # m, kept clear of walls by links
        reports = self.bounds.reports
        self.misplaced = tuple([robot for robot in reports if reports[robot].misplaced and robot != self._own])
        self._is_noted = False

    def _errors(self, robot: int) -> tuple[float, float]:
        """Return a robot's horizontal and vertical error bounds, m; a false report cannot close the whole world."""
        config, report = self._config, self.bounds.reports.get(robot)
        horizontal, vertical = config.roster[robot].localisation
        if report is not None:
            horizontal += min(report.horizontal, config.radio_range)
            vertical += min(report.vertical, config.altitude[1])
        return horizontal, vertical

    def least(self, robot: int) -> float:
        """Return the horizontal distance to keep from a robot by the error bounds of the world file, m."""
        roster = self._config.roster
        return float(self.contact[robot] + roster[robot].localisation[0] + roster[self._own].localisation[0])

    def descends(self, robot: int) -> bool:
        """Tell whether a drone may descend without notice: its autopilot is in control, or nothing is heard of it."""
        peer = self._config.roster[robot]
        return bool(peer.flies and peer.trails) and (robot in self.adrift or self.places.walks[robot] != FOR_EVER)

    def gap(self, robot: int) -> Gap:
        """Return the distances to a robot; they hold until the next ones are asked for."""
        other = self.places.span(robot).other
        return Gap(self.here, other, self.wide[robot], self.high[robot], self.descends(robot))

    def velocity(self, robot: int) -> Vector:
        """Return the velocity of a robot's reference in its last frame, m/s."""
        return self._said[robot].velocity

    def pushes(self, robot: int) -> bool:
        """Tell whether a robot has reported that it is blocked far from its goal."""
        return self._said[robot].pushing

    def learn(self, tick: int, claims: list[LinkAdvertisement]) -> None:
        """Take in what others said that they hold, as the sender of a frame of a tick passes it on.

        Who said so lived then. Claims cross a large swarm faster than news of places, which go round the table.
        """
        for claim in self.link_state.take_in(tick, claims):
            first, robot = claim.epoch * self._max_age, claim.robot
            self._since[robot] = max(self._since[robot], first)
            self._follow_up(robot)
            if claim.has_anchor:
                self._holding.note_links(int(robot), int(first), claim.links, claim.anchor)

    def leave_out(self) -> None:
        """Count with those that were never heard of where the scenario has them, and hold no links to them."""
        peers = self._config.roster
        self.absent = {robot: home for robot in self.unknown if (home := peers[robot].home) is not None}
        for robot, home in self.absent.items():
            self._put(robot, home)
        self._holding.drop(self.absent)
        self._note_links()
        self._note_known()

    def _put(self, robot: int, home: tuple[float, float, float]) -> None:
        x, y, z = home
        self.places.put(robot, x, y, z)
        self.places.trail(robot, x, y, z)

    def join_late(self) -> None:
        """Hold none of the links of the start, since the others went on without this robot."""
        self._drop_all()

    def _learn(self, robot: i64, tick: i64, x: float, y: float, z: float) -> None:
        places = self.places
        first = places.ticks[robot] < 0
        places.ticks[robot], self._since[robot] = tick, max(self._since[robot], tick)
        places.put(robot, x, y, z)
        if first:
            self.absent.pop(int(robot), None)
            self.heard_bits |= 1 << int(robot)  # `int`, since 64 bits would not do for a hundred
            self._is_noted = False
        self._follow_up(robot)

    def _follow_up(self, robot: i64) -> None:
        """Take into account what became known late of one that is presumed dead."""
        if self.places.walks[robot] != FOR_EVER:
            self.places.walks[robot] = self._walk_of(int(robot))

    def look(self, reference: Vector, tick: int, tail: Array | None = None) -> View:
        """Bring links up to date and return the others as they may be during the period that begins now.

        Who was silent too long is presumed dead, and its link let go. Links between the living change where an epoch
        ends (`TopologyControl`). One is taken up only where the other is surely within range, so that both ends hold a
        link only while it is within, and from then on both keep it there.

        Parameters
        ----------
        reference
            The robot's own, m.
        tick
            The present tick.
        tail
            Where its body trails, shape (3,), m; None: it has no inertia.
        """
        x, y, z = reference
        self.here.move(x, y, z)
        if tail is not None:
            x, y, z = spatial(tail)
            self.here.trail(x, y, z)
        self._bury(tick)
        if not self._is_noted:
            self._note_known()
        self._count(tick)
        if self.absent:
            self._look_up(self.here.z)
        self.places.measure(tick)
        if self._holding.is_due(tick):
            self._turn(np.array(reference), tick)
        self.link_state.look(tick, self.beacon, self.lost, self.anchor)
        self.aside = None if self.held or self.walls is None else self._off_walls(self.walls, np.array(reference), tick)
        return self.view

    def _turn(self, reference: Array, tick: int) -> None:
        """Let links go, and take others up, where an epoch ends."""
        hidden = self._hidden(reference)
        loose: Iterable[int] = range(len(self._said)) if self._loose else self.adrift
        surely = np.array(self.places.far) + np.array(self.places.rho)
        if self._holding.turn(tick, reference, surely, {*self.lost, *hidden, *loose}):
            before = self.held
            self._note_links()
            self._parting.update({robot: tick for robot in before if robot not in self.held})

    def _look_up(self, altitude: float) -> None:
        """Put those that fly, and are off, at the height that is nearest: they may be in the air, or on the ground."""
        for robot, (x, y, highest) in self.absent.items():
            if self._config.roster[robot].flies:
                self._put(robot, (x, y, min(highest, altitude)))

    def _hidden(self, reference: Array) -> tuple[int, ...]:
        """Return those that may be behind a wall that blocks the radio, or nearly."""
        if self.walls is None:
            return ()
        places = self.positions(range(len(self._said)))
        here = self.here
        tails = (np.array([here.u, here.v, here.w]), self.places.tails()) if self.places.trailing else None
        seen = self.walls.surely(reference, places, self.view.rho, self.sight + _PEEK, tails)
        return tuple(np.flatnonzero(~seen).tolist())

    def _off_walls(self, walls: Sight, reference: Array, tick: int) -> Array | None:
        """Return where to a robot without a link is to leave the walls beside it, (2,), as a share of its speed.

        All lines of sight begin too near to them there, so that neither end takes up a link. It moves only while it
        hears of a majority now: those who presume it dead later take it to have stopped that soon. None: it stays.
        """
        heard = 0  # itself included
        for last in self.places.ticks:
            heard += last >= tick - self._max_age
        if not self.keeps_links or heard < 2 or 2 * heard <= len(self._said):
            return None
        return walls.way_out(reference, self._widest)

    @property
    def anchor(self) -> Anchor:
        """Where the own reference was when the epoch began, mm."""
        return self._holding.anchor

    def _bury(self, tick: i64) -> None:
        """Presume dead who was silent too long; one that is heard again is back.

        The link to one that was never heard of is kept until this robot sets out without it.
        """
        oldest = tick - self._lost_after
        silent, absent = [], self.absent
        for robot, last in enumerate(self._since):
            if last < oldest or (absent and robot in absent):
                silent.append(robot)
        if not silent and not self.lost:
            return
        buried = tuple([robot for robot in silent if self.newest(robot) >= 0])
        if tuple(silent) != self.lost or buried != self._buried:
            self.lost, self._buried = tuple(silent), buried
            self._holding.drop(buried)
            self._note_links()
            self._note_known()

    def _count(self, tick: i64) -> None:
        """Hold still without a majority: those who were cut off together may be dead to a majority that moves on.

        Who counts must be heard of within less than `lost_after`, so that a minority stands before it is presumed
        dead, and a robot that is back in the majority waits until that had time to hear of it. Half the roster counts
        as a majority if the first robot is in it, so that no two halves both move.
        """
        newest: i64 = tick - max(self._lost_after - self._max_age, self._max_age)
        count: i64 = 0
        for last in self._since:
            if last >= newest:
                count += 1
        self.count = int(count)
        if 2 * count + i64(self._since[0] >= newest) <= len(self._since):
            self._still_until = tick + self._lost_after

    def has_majority(self, tick: int) -> bool:
        """Tell whether there are news of a majority that are newer than a tick."""
        newer = [last > tick for last in self._since]
        return 2 * newer.count(True) + int(newer[0]) > len(newer)

    def wait_to_be_heard(self, tick: int) -> None:
        """Stand still until the others have had time to learn this robot's new position."""
        self._still_until = tick + self._lost_after

    def quorate(self, tick: int) -> bool:
        """Tell whether a majority was heard of, and has been for long enough to know of this robot."""
        return tick >= self._still_until

    def _note_links(self) -> None:
        """Spell out what only changes with the links."""
        self.held: tuple[int, ...] = tuple(sorted(self._holding.held))
        for robot in range(len(self._said)):
            self.holds[robot] = False
        for robot in self.held:
            self.holds[robot] = True
        self.held_names = self._names_of(self.held)
        self.beacon = pack_ids(self.held)  # the held links as the bitmap of a frame

    def _note_known(self) -> None:
        """Spell out what only changes when a robot is heard for the first time, is lost or is back."""
        self._is_noted = True
        self.lost_names = self._names_of(self.lost)
        places = self.places
        for robot in range(len(self._said)):
            places.walks[robot] = FOR_EVER
        for robot in self.lost:
            places.walks[robot] = self._walk_of(robot)
        self.lost_bits = bits_of(self.lost)
        self._placed: list[int] = []
        self._known: list[int] = []  # of these those that are not lost
        unheard: list[int] = []
        for robot, last in enumerate(places.ticks):
            if robot == self._own:
                continue
            if last >= 0:
                self._placed.append(robot)
                if places.walks[robot] == FOR_EVER:
                    self._known.append(robot)
            elif robot not in self.absent:
                unheard.append(robot)
        self.unknown = tuple(unheard)  # dead or alive they may be anywhere
        self.placed: tuple[int, ...] = (*self._placed, *self.absent)  # all others whose position is known or assumed
        for robot in self.placed:
            self.is_uncertain[robot] = self.wide[robot] + self.high[robot] > 0.0 or self.descends(robot)
        self.uncertain = tuple([robot for robot in self.placed if self.is_uncertain[robot]])
        self._separations, self._widest_kept, self._living = None, -1.0, None

    def _walk_of(self, robot: int) -> int:
        """Return for how long one that is presumed dead may have moved after the last news of its place, ticks.

        It has stopped, even if it lives: soon, if it holds a link to one who is heard, since those links are stale to
        it too; and at the latest when it found itself in a minority.
        """
        config, peer = self._config, self._config.roster[robot]
        if robot in self.absent:  # it may start as far off as its body strays, and turned
            off = peer.reach + start_tolerance(peer.reach, peer.localisation[0])
            return math.ceil(FIRST_STEPS * config.rate + off / (peer.speed * config.period))
        places = self.places
        if peer.flies and places.z[robot] <= peer.height + _NOISE and places.w[robot] >= peer.height + LIFT - _NOISE:
            return 0  # on the ground, or landing: it leaves its column only after it has heard a majority
        soon, last = 2 * self._max_age + 2, self._since[robot]  # it lived until then, wherever it was
        # by what it held when it was last heard of: a link that it had let go before that does not stop it
        held = [other for other in self.link_state.held_by(robot, last - 1) if other < len(self._said)]
        stops = any(self._since[other] > last + soon for other in held)  # the other end was not cut off with it
        silent = math.ceil(peer.silence * config.rate)  # ticks for which it goes on without news
        return last - self.places.ticks[robot] + (soon if stops else self._lost_after + 2) + silent

    def _names_of(self, robots: Iterable[int]) -> tuple[str, ...]:
        return tuple([self._config.roster[robot].name for robot in robots])

    @property
    def heard(self) -> Sequence[int]:
        """The others of which there is news, dead or alive."""
        return self._placed

    @property
    def separation(self) -> Array:
        """Smallest distance allowed from each other, shape (n,), m."""
        return np.array(self.apart)

    @property
    def range(self) -> Array:
        """Distance within which a link to each other is kept, shape (n,), m."""
        return np.array(self.reach)

    def positions(self, robots: Sequence[int]) -> Array:
        """Return where the given robots' references were last known, shape (k, 3), m."""
        return self.places.points(robots)

    def newest(self, robot: int) -> int:
        """Return the tick of the newest news of a robot's place; below 0: there was none."""
        return self.places.ticks[robot]

    # arrays of what a law sees of the `living`, shape (k,) or (k, dims)

    @property
    def living(self) -> NDArray[np.intp]:
        """Who was heard of and is not lost."""
        if self._living is None:
            self._living = np.array(self._known, dtype=np.intp)
        return self._living

    def offsets(self, dims: int) -> Array:
        """Return the own reference minus theirs, m."""
        numbers, places, flies = Numbers(), self.places, dims == 3
        here = self.here
        for robot in self._known:
            numbers.add(here.x - places.x[robot])
            numbers.add(here.y - places.y[robot])
            if flies:
                numbers.add(here.z - places.z[robot])
        return numbers.rows(dims)

    def velocities(self, dims: int) -> Array:
        """Return how their references moved when they were last heard themselves, m/s."""
        numbers, flies = Numbers(), dims == 3
        for robot in self._known:
            u, v, w = self._said[robot].velocity
            numbers.add(u)
            numbers.add(v)
            if flies:
                numbers.add(w)
        return numbers.rows(dims)

    def distances(self) -> Array:
        """Return how far off they are, m."""
        numbers, distance = Numbers(), self.places.distance
        for robot in self._known:
            numbers.add(distance[robot])
        return numbers.array()

    def separations(self) -> Array:
        """Return the smallest distances allowed, m."""
        if self._separations is None:
            numbers = Numbers()
            for robot in self._known:
                numbers.add(self.apart[robot])
            self._separations = numbers.array()
        return self._separations.copy()

    @property
    def widest(self) -> float:
        """The largest of them, m; 0: there are none."""
        if self._widest_kept < 0.0:
            self._widest_kept = 0.0
            for robot in self._known:
                self._widest_kept = max(self._widest_kept, self.apart[robot])
        return self._widest_kept

    def linked(self) -> NDArray[np.bool_]:
        """Tell to whom this robot holds a link."""
        truths = Truths()
        for robot in self._known:
            truths.add(self.holds[robot])
        return truths.array()

    def pushing(self) -> NDArray[np.bool_]:
        """Tell who says that it is blocked, far from its goal."""
        truths = Truths()
        for robot in self._known:
            truths.add(self._said[robot].pushing)
        return truths.array()

    def repulsion(self, width: float, speed: float, flies: bool) -> Vector:
        """Return how they push this robot away (`Repulsion`), m/s."""
        found, here, places, apart = Repulsion(width, speed), self.here, self.places, self.apart
        for robot in self._known:
            distance, separation = places.distance[robot], apart[robot]
            if distance < separation + width:
                z = here.z - places.z[robot] if flies else 0.0
                found.add(here.x - places.x[robot], here.y - places.y[robot], z, distance, separation)
        return found.velocity

    def stale(self, tick: int) -> int | None:
        """Return a robot whose link is held on news that is too old to move on, or None.

        A link that was just let go counts until something newer is known of its other end: if the radio fell apart at
        that moment, those beyond it believe that it is held, and take this robot to stand as soon as it is stale.
        """
        oldest, places = tick - self._max_age, self.places
        if self._parting:
            self._parting = {
                robot: since
                for robot, since in self._parting.items()
                if places.ticks[robot] <= since and places.walks[robot] == FOR_EVER
            }
        for robot in self.held:
            if places.ticks[robot] < oldest:
                return robot
        for robot in self._parting:
            if places.ticks[robot] < oldest:
                return robot
        return None

    def sightings(self) -> tuple[Raw, ...]:
        """Return the next few second-hand news as messages of a frame, going round the table frame by frame.

        News of the dead too: who has just been switched on must know where they lie.
        """
        placed, places = self._placed, self.places
        if not placed:
            return ()
        count = min(RELAYED, len(placed))
        chosen = [placed[(self._next + i) % len(placed)] for i in range(count)]
        self._next = (self._next + count) % len(placed)
        trailing = [robot for robot in chosen if places.trails[robot]]
        said = []
        if len(trailing) < count:
            message = FrameWriter()
            message.begin(b"sightings", count - len(trailing))
            for robot in chosen:
                if not places.trails[robot]:
                    message.sighting(robot, places.ticks[robot], places.x[robot], places.y[robot], places.z[robot])
            said.append(Raw(message.written()))
        if trailing:
            message = FrameWriter()
            message.begin(b"trails", len(trailing))
            for robot in trailing:
                here = (places.x[robot], places.y[robot], places.z[robot])
                tail = (places.u[robot], places.v[robot], places.w[robot])
                message.trail(robot, places.ticks[robot], here, tail, self._rooms[robot], robot in self.adrift)
            said.append(Raw(message.written()))
        return (*said, *self.bounds.note(chosen)) if self.bounds.reports else tuple(said)


def keep_others(
    into: Constraints,
    neighbours: Neighbours,
    horizon: float,
    step: float,
    gain: float,
    near: list[Any],
    link: list[Any],
) -> None:
    """Add the limits that keep a robot clear of all others, and its links to those to which it holds one.

    Parameters
    ----------
    into
        Limits of this robot.
    neighbours
        As it looked in this tick.
    horizon
        Slack beyond which a limit can't bind, m.
    step
        The farthest that the robot comes while it goes on as it is told now, m.
    gain
        Share of the slack that may be used up per second, 1/s.
    near, link
        What such limits are called, for each place in the roster.
    """
    places, apart, reach, holds = neighbours.places, neighbours.apart, neighbours.reach, neighbours.holds
    gap, far, rho = places.gap, places.far, places.rho
    for robot in range(len(near)):
        if neighbours.is_uncertain[robot]:
            is_lost, adrift = places.walks[robot] != FOR_EVER, robot in neighbours.adrift
            least = neighbours.contact[robot]
            keep_outside(into, neighbours.gap(robot), least, rho[robot], gain, is_lost, adrift, near[robot])
        elif gap[robot] - rho[robot] - apart[robot] < horizon:
            is_lost = places.walks[robot] != FOR_EVER
            keep_apart(into, places.span(robot), apart[robot], rho[robot], gain, is_lost, near[robot])
        if holds[robot] and reach[robot] - far[robot] - rho[robot] < horizon + step:
            keep_linked(into, places.span(robot), reach[robot], rho[robot], step, gain, link[robot])


def bits_of(robots: Iterable[int]) -> int:
    """Return places in the roster as a bit each."""
    bits = 0
    for robot in robots:
        bits |= 1 << robot
    return bits


def _sight(walls: Sequence[Prism]) -> Sight:
    """Return what keeps lines of sight past walls."""
    from swarm_consensus.motion.safety.sight import Sight  # noqa: PLC0415 - most walls let the radio pass

    return Sight(walls)
