"""One robot's table of the other robots: their states, the distances to keep, and which are lost.

A robot's state is the position of its setpoint and the tick at which it is valid. It comes from the robot itself or is
relayed by a third robot; the newest state counts (`KnownPlaces`).
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import TYPE_CHECKING, Any, Final

import numpy as np
from librt.vecs import vec
from msgspec import Raw
from mypy_extensions import i64

from swarm_consensus.network.decoded_frame import DecodedFrame
from swarm_consensus.network.frame import ROBOTS, ROUNDING, Anchor, LinkClaim, Trail, unpack_ids
from swarm_consensus.safety.advertisements import Advertisements
from swarm_consensus.safety.census import PeerCensus
from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.cylinder import Gap
from swarm_consensus.safety.error_bounds import ErrorBound
from swarm_consensus.safety.known_places import FOR_EVER, ROWS, KnownPlaces
from swarm_consensus.safety.ledger import Ledger
from swarm_consensus.safety.link_maintenance import LinkMaintenance
from swarm_consensus.safety.liveness import Liveness
from swarm_consensus.safety.lost_robots import LostRobots
from swarm_consensus.safety.margins import Margins
from swarm_consensus.safety.tracking_monitor import max_extra_error
from swarm_consensus.safety.travel import farthest_travel
from swarm_consensus.utilities.arrays import Array, Vector

if TYPE_CHECKING:
    from swarm_consensus.safety.sight.links import MappedSight


_NOISE: Final = 0.05  # m
_PEEK: Final = 0.1  # m of extra wall clearance; a link with less is not formed, and is dropped even if it is short


class PeerTable:
    """`boot` is the tick at which the robot was switched on, and `ledger` its membership, if any."""

    def __init__(self, config: SafetyConfig, boot: int, ledger: Ledger | None = None) -> None:
        self._config = config
        self._own: int = config.index
        self._max_age: i64 = config.max_age
        self.liveness = Liveness(config, boot, ledger)
        self.lease = self.liveness.lease
        self.places = KnownPlaces(config)
        self.here = self.places.here
        self.margins = Margins(config)
        self.state_lifetime: int | None = None  # ticks; set by a rule that keeps robots apart without the motion lease
        self._advertisements = Advertisements()
        self.silent = LostRobots(config, self.places, self.liveness, self._advertisements)
        self.census = PeerCensus(config.index)
        self.lost: tuple[int, ...] = ()  # presumed failed, or absent
        self._dropped: tuple[int, ...] = ()  # lost robots whose links were dropped
        self.adrift: tuple[int, ...] = ()  # robots whose vehicles are not under control
        self.misplaced: tuple[int, ...] = ()  # robots whose odometry contradicts their start pose
        self.uncertain: tuple[int, ...] = ()  # robots that have position errors, or may descend at any time
        self.is_uncertain: vec[bool] = vec[bool]([False] * ROWS)
        self.placed_at: i64 = boot  # tick at which this robot's segment last jumped sideways
        self.is_confined = False  # the others may take this robot to be in its territory, and then ignore its states
        self.is_apart = False  # it is there, and ignores theirs
        self.parking_closed = False  # a robot whose position is unknown may be in a parking area
        self._measure()
        self.walls = _sight(config, self) if config.blocking else None
        self.sensed: Any = None  # a `SensedSight`, if the robot `senses_walls`
        widest = float(self.margins.sight.max()) + _PEEK  # of all pairs, so that all robots use the same margin
        self.links = LinkMaintenance(config, self.places.used(self.margins.max_length), widest)
        self._note_known()

    def boot(self, tick: int) -> None:
        """Set the tick at which the robot was switched on."""
        self.liveness.switch_on(tick)

    def follow_site(self) -> None:
        """Take over the walls that block the radio. They change only in a fleet that maintains no links."""
        self.walls = _sight(self._config, self) if self._config.blocking else None

    def grow(self) -> None:
        """Append the last robot of the roster."""
        peer = self._config.roster[-1]
        self.places.add(peer, self._config.period)
        self.lease.grow()
        self.margins.bounds.count += 1
        self._measure()
        self.links.grow(
            peer.name, self.margins.max_length[self.places.count - 1] + self.margins.extra_errors[self._own]
        )

    def note_departure(self, robot: int, stopped: int, place: Vector | None) -> None:
        """Treat a robot that has stood since a tick as lost. `place`, m, is avoided unless it has a recent state."""
        self.silent.departed[robot] = stopped
        if 0 <= self.newest(robot) < stopped - self._config.rate:  # it may have gone anywhere since
            self.forget(robot, stopped - self._config.rate - 2)
        if place is not None and self.newest(robot) < 0 and robot not in self.silent.accounted:
            self.silent.absent[robot] = place
            self._put(robot, place)
        self.links.drop((robot,))
        self.census.is_current = False

    def forget(self, robot: int, tick: int) -> None:
        """Drop what is known of a robot until this tick, also if others still relay it."""
        floors = self.silent.floors
        floors[robot] = max(floors[robot], tick + 2)  # a frame carries the state of the next tick
        self.places.forget(robot)
        self.silent.absent.pop(robot, None)
        self.census.heard_bits &= ~(1 << robot)
        self.adrift = tuple([each for each in self.adrift if each != robot])
        self.margins.extra_errors[robot] = 0.0
        self._measure()

    def note_return(self, robot: int, started: int) -> None:
        """Note that a robot has been running again since a tick."""
        self.silent.departed.pop(robot, None)
        if self.silent.floors[robot] < FOR_EVER:
            self.silent.floors[robot] = min(self.silent.floors[robot], started)
        self.census.is_current = False

    def account_for(self, robot: int, until: int) -> None:
        """Treat a robot as lost, and as known to all, although it has no state. Ignore its states until a tick."""
        self.silent.accounted.add(robot)
        self.silent.floors[robot] = 0
        self.forget(robot, until)
        self.links.drop((robot,))

    def readmit(self, robot: int, tick: int, ends: tuple[Anchor, Anchor] | None) -> None:
        """Require a state of a robot from this tick or later; `ends` are its segment then, mm, if it is recent."""
        self.silent.accounted.discard(robot)
        floors = self.silent.floors
        floors[robot] = tick if floors[robot] >= FOR_EVER else max(floors[robot], tick)
        self.census.is_current = False
        if ends is not None and self.newest(robot) < tick == floors[robot]:
            (x, y, z), (u, v, w) = ends
            self.places.trail(robot, 0.001 * u, 0.001 * v, 0.001 * w)
            self._place(robot, tick, 0.001 * x, 0.001 * y, 0.001 * z, ROUNDING)
            self.lease.last[robot] = max(self.lease.last[robot], tick)
        elif 0 <= self.newest(robot) < tick:
            self.forget(robot, tick - 2)

    def update(self, frame: DecodedFrame) -> None:
        """Read an accepted frame: the sender's own state, and the states that it relays."""
        sender, tick = frame.sender, frame.tick
        self.lease.hear(frame)
        self.margins.planes.hear(frame)
        epoch, held, anchor = (tick - 1) // self._max_age, frame.held, frame.anchor
        if self._advertisements.put(sender, epoch, held, anchor):
            self.links.topology.note_links(sender, tick - 1, unpack_ids(held), anchor)
        places = self.places
        ticks, stays = places.ticks, tick + frame.stays
        if places.trails[sender]:  # its position comes in a message, together with its tail
            places.stays[sender] = max(places.stays[sender], stays)
        elif tick > ticks[sender] and tick >= self.silent.floors[sender]:
            x, y, z = frame.position
            self._learn(sender, tick, x, y, z, 0.0)
            places.stays[sender] = stays
        for seen in frame.sighted:
            robot = seen.robot
            if robot < places.count and ticks[robot] < seen.tick <= tick and (places.trails[robot] or not seen.trails):
                if seen.tick < self.silent.floors[robot]:
                    continue
                entry = seen.entry
                if seen.trails:
                    self._follow(entry)
                is_exact = robot == sender and frame.stays > 0  # any other state in a message is rounded
                self._learn(robot, seen.tick, entry.x, entry.y, entry.z, 0.0 if is_exact else ROUNDING)
        if self.sensed is not None:
            self.sensed.hear(frame, self.is_at_state(int(sender)))

    def is_at_state(self, robot: int) -> bool:
        """Return whether a robot has reported no doubt about its position."""
        report = self.margins.bounds.reports.get(robot)
        is_off = robot in self.adrift or self.margins.extra_errors[robot] > 0.0
        return not is_off and (report is None or not (report.horizontal > 0.0 or report.misplaced))

    def _follow(self, seen: Trail) -> None:
        """Read the tail of a vehicle with inertia."""
        robot, (u, v, w) = seen.robot, seen.tail
        self.places.trail(robot, u, v, w)
        # capped, so that a false report cannot stop every robot in range
        extra_error = min(seen.room, max_extra_error(self._config.roster[robot].reach))
        if extra_error != self.margins.extra_errors[robot]:
            self.margins.extra_errors[robot] = extra_error
            self._measure()
        if seen.adrift != (robot in self.adrift):
            self.adrift = tuple(sorted({*self.adrift} ^ {robot}))
            self.links.drop(self.adrift)
            self.census.is_current = False

    def hear_bounds(self, sender: int, tick: int, notes: Sequence[Raw]) -> None:
        """Read the error bounds in a frame; a frame without any clears them."""
        if self.margins.bounds.hear(sender, tick, notes):
            self._measure()

    def report_bounds(self, tick: int, horizontal: float, vertical: float, misplaced: bool, claim: float = 0.0) -> None:
        """Set this robot's position errors beyond the world file's bounds, m, and report them to the others.

        The others add `claim`, m, to the horizontal error and give way. This robot may move into the space they leave.
        """
        if self.margins.bounds.put(ErrorBound(self._own, tick, horizontal + claim, vertical, misplaced)):
            self.margins.claim = claim
            self._measure()

    def widen(self, extra_error: float) -> None:
        """Set this robot's extra tracking error, m."""
        if extra_error != self.margins.extra_errors[self._own]:
            self.margins.extra_errors[self._own] = extra_error
            self._measure()

    def _measure(self) -> None:
        """Update the margins, and the robots that report a wrong start pose."""
        self.margins.measure()
        reports, floors = self.margins.bounds.reports, self.silent.floors
        wrong = [robot for robot in reports if reports[robot].misplaced and reports[robot].tick >= floors[robot]]
        self.misplaced = tuple([robot for robot in wrong if robot != self._own])
        self.census.is_current = False

    def descends(self, robot: int) -> bool:
        """Return whether a drone may descend without notice: its autopilot is in control, or it is lost."""
        return self._config.roster[robot].lands and (robot in self.adrift or robot in self.lost)

    def keeps_column(self, robot: int) -> bool:
        """Return whether the two robots keep their separation in the plane, so that either can land where it is.

        If a pilot or a failsafe has put one above the other, they keep it in space while they move apart.
        """
        if not self.places.lands[robot] or self._config.stacked:
            return False
        own, peer = self._config.roster[self._own].localisation, self._config.roster[robot].localisation
        return bool(self.places.gap[robot] >= self.margins.stated_contact(robot) + own[0] + peer[0] - _NOISE)

    def may_escape(self, robot: int) -> bool:
        """Return whether this robot may leave the space below a drone although that drone could be in any direction.

        A rover does not once a lost drone may have landed, because it could drive into it.
        """
        if robot not in self.lost:
            return robot in self.adrift
        config = self._config
        is_up = self.liveness.tick < self.lease.last[robot] + config.land_after
        is_below = self.is_stationary(robot) and self.descends(robot) and not self.keeps_column(robot)
        return is_below and (is_up or config.roster[self._own].flies)

    def slack(self, robot: int, is_planar: bool = False) -> float:
        """Return by how much the last state of a robot exceeds the separation with the world file's bounds, m."""
        if not (self.is_uncertain[robot] or self.places.lands[robot]):
            return self.places.gap[robot] - self.margins.stated_contact(robot)
        gap = self.stated_gap(robot, False, is_planar)
        inside = 0.0 if gap.distance > 0.0 else gap.radius - gap.across  # of the cylinder, which it must leave first
        return gap.distance - inside - self.margins.stated_contact(robot)

    def stated_gap(self, robot: int, column: bool, is_planar: bool) -> Gap:
        """Return `gap` without the position errors that are reported at run time."""
        own, peer = self._config.roster[self._own].localisation, self._config.roster[robot].localisation
        return Gap(self.here, self.places.span(robot).other, own[0] + peer[0], own[1] + peer[1], column, is_planar)

    def gap(self, robot: int) -> Gap:
        """Return the distances to a robot. They are valid until the next call."""
        other = self.places.span(robot).other
        wide, high = self.margins.wide[robot], self.margins.high[robot]
        return Gap(self.here, other, wide, high, self.descends(robot), self.keeps_column(robot))

    def note_advertisement(self, advertisement: LinkClaim) -> None:
        """Read a new relayed link advertisement.

        It also proves that its author was alive, and crosses a large swarm faster than relayed states do.
        """
        robot, epoch, held, anchor = advertisement.robot, advertisement.epoch, advertisement.held, advertisement.anchor
        self._advertisements.put(robot, epoch, held, anchor)
        self.lease.note_alive(robot, epoch * self._max_age)
        if anchor is not None:
            self.links.topology.note_links(robot, epoch * self._max_age, unpack_ids(held), anchor)

    def leave_out(self) -> None:
        """Assume that robots which never sent a frame are at their start positions, and drop the links to them."""
        peers = self._config.roster
        self.silent.absent = {robot: home for robot in self.census.unknown if (home := peers[robot].home) is not None}
        for robot, home in self.silent.absent.items():
            self._put(robot, home)
        self.links.drop(self.silent.absent)
        self._note_known()

    def _put(self, robot: int, home: tuple[float, float, float]) -> None:
        x, y, z = home
        self.places.put(robot, x, y, z)
        self.places.trail(robot, x, y, z)

    def _learn(self, robot: i64, tick: i64, x: float, y: float, z: float, rounding: float) -> None:
        self.lease.note_alive(robot, tick)
        self._place(robot, tick, x, y, z, rounding)

    def _place(self, robot: i64, tick: i64, x: float, y: float, z: float, rounding: float) -> None:
        places = self.places
        first = places.ticks[robot] < 0
        places.ticks[robot], places.max_travel[robot], places.rounding[robot] = tick, math.inf, rounding
        places.put(robot, x, y, z)
        if first:
            self.silent.absent.pop(int(robot), None)
            self.census.heard_bits |= 1 << int(robot)  # `int`: 64 bits are too few for 100 robots
            self.census.is_current = False

    def view_from(self, setpoint: Vector, tick: int, tail: Vector | None = None) -> None:
        """Update the links, and where the others may be during this tick.

        A robot that was silent for too long is lost, and its link is dropped. Other links change at the end of an epoch
        (`TopologyControl`). A link forms only if the other robot is certainly in range. Both ends therefore maintain a
        link only while it is in range, and from then on both keep it there.

        `setpoint` and `tail` are the ends of this robot's segment, m; without inertia there is no tail.
        """
        x, y, z = setpoint
        self.here.move(x, y, z)
        if tail is not None:
            x, y, z = tail
            self.here.trail(x, y, z)
        if self.is_apart and self.links.maintained:
            self.links.drop_all()
        if self.state_lifetime is not None:
            self._drop_states_before(tick - self.state_lifetime)
        self._mark_lost(tick)
        if not self.census.is_current:
            self._note_known()
        self.liveness.update(tick)
        self.silent.doubted = None
        for robot in self.lost:
            is_covered = self.silent.is_covered(robot) or (self.is_apart and not self.liveness.quorate(tick))
            if is_covered:
                self.places.travel_ticks[robot] = 0
            elif self.is_leased:
                self.places.travel_ticks[robot] = self.silent.travel_ticks(robot, tick)
            else:  # it may not have stopped
                self.places.travel_ticks[robot] = FOR_EVER
        if self.silent.absent:
            self._place_absent_drones(self.here.z)
        self.places.measure(tick)
        for robot in self.lost:
            self._confine(robot)
        if self.sensed is not None:
            self.sensed.update(tick, self.is_at_state(self._own) and not self.links.suspended)
        self._turn_links(setpoint, tick)

    def _drop_states_before(self, oldest: int) -> None:
        """Drop the states from before a tick, and need no others of these robots."""
        for robot in range(int(self.places.count)):
            is_old = max(self.newest(robot), self.liveness.boot) < oldest
            if is_old and not self.silent.is_covered(robot) and robot not in self.silent.computers:
                self.silent.accounted.add(robot)
                self.forget(robot, oldest - 2)

    def _turn_links(self, setpoint: Vector, tick: int) -> None:
        if self.links.topology.is_due(tick):
            far, rho = self.places.far, self.places.rho
            here, distances = np.array(setpoint), np.array([far[i] + rho[i] for i in range(self.places.count)])
            tight = self._tight(distances)
            hidden = [] if self.walls is None else self.walls.hidden(_PEEK)
            excluded = {*self.lost, *hidden, *self.adrift, *tight}
            if self.is_apart:
                excluded.update(range(len(distances)))
            marked = tight | self._strained() if self.marks_links else set()
            self.links.end_epoch(tick, here, distances, excluded, marked)

    def _place_absent_drones(self, altitude: float) -> None:
        """Assume the nearest possible altitude for absent drones: they may be in the air or on the ground."""
        for robot, (x, y, highest) in self.silent.absent.items():
            if self._config.roster[robot].flies:
                self._put(robot, (x, y, min(highest, altitude)))

    def _tight(self, distances: Array) -> set[int]:
        """Return the robots in range whose link would not certainly clear all unmapped walls, with some to spare."""
        sensed = self.sensed
        if sensed is None:
            return set()
        near = [
            robot
            for robot in self.placed
            if self.links.holds[robot] or distances[robot] <= self.margins.max_length[robot]
        ]
        return {robot for robot in near if not sensed.is_clear(robot, float(self.margins.sight[robot]))}

    def _strained(self) -> set[int]:
        """Return the robots whose links should be replaced by others before they hold this robot back."""
        sensed, sight = self.sensed, self.margins.sight
        if sensed is None:
            return set()
        return {robot for robot in self.links.maintained if sensed.is_strained(robot, float(sight[robot]))}

    def _mark_lost(self, tick: i64) -> None:
        """Mark robots that were silent for too long as lost; a new state brings one back.

        The link to a robot that never sent a frame is kept until this robot starts without it.
        """
        silent = self.silent.find(tick)
        if not silent and not self.lost:
            return
        dropped = tuple([robot for robot in silent if self.newest(robot) >= 0])
        if tuple(silent) != self.lost or dropped != self._dropped:
            for robot in self.lost:
                self.places.travel_ticks[robot] = FOR_EVER
            self.lost = tuple(silent)
            self._dropped = dropped
            self.census.is_current = False
            self.links.drop(dropped)

    def _note_known(self) -> None:
        """Update what changes only when a robot first appears, is lost or returns."""
        margins = self.margins
        self.census.take(self.places, self.silent, self.lost)
        for robot in self.uncertain:
            self.is_uncertain[robot] = False
        for robot in self.placed:
            self.is_uncertain[robot] = margins.wide[robot] + margins.high[robot] > 0.0 or self.descends(robot)
        self.uncertain = tuple([robot for robot in self.placed if self.is_uncertain[robot]])

    def _confine(self, robot: int) -> None:
        """Shrink the uncertainty radius of a stationary robot to the limit on its unacknowledged `travel`."""
        places = self.places
        if not self.is_stationary(robot) or robot in self.silent.departed:
            return
        if self.margins.has_border:
            return  # rovers come nearer across a lane border than that limit allows for
        if self._config.is_computer:
            return  # robots limit their travel only towards a body
        if 0 <= places.ticks[robot] < self.lease.last[robot]:
            return  # the limit applies to its last state, which other robots have and will relay
        if not self.is_confined and self.knows_place(robot):  # else it has not limited its travel for this robot
            way_out = max(places.gap[robot], self.margins.contact[robot]) if places.lands[robot] else places.gap[robot]
            extra = 3.0 * places.rounding[robot]  # covers two errors: of the distance, and of the region's centre
            bound = farthest_travel(way_out + extra, self.slack(robot, self.keeps_column(robot)))
            places.max_travel[robot] = min(places.max_travel[robot], bound)
        places.rho[robot] = min(places.rho[robot], places.max_travel[robot])

    def knows_place(self, robot: int) -> bool:
        """Return whether a robot has acknowledged a state of this one from after its last placement."""
        return self.lease.granted[robot] > self.placed_at

    def keeps_planes(self, robot: int) -> bool:
        """Return whether a robot's announced planes count: its filter controls its vehicle, and its states arrive."""
        return self.is_leased and not (robot in self.lost or robot in self.adrift or robot in self.misplaced)

    def is_grounded(self, robot: int) -> bool:
        """Return whether a robot's last state is the column of a drone that is on the ground or lands."""
        return self.places.ticks[robot] >= 0 and self.silent.is_grounded(robot)

    def is_stationary(self, robot: int) -> bool:
        """Return whether a robot is lost, and known to have stopped."""
        return self.places.travel_ticks[robot] != FOR_EVER

    @property
    def is_leased(self) -> bool:
        """Whether robots need the motion lease to move."""
        return self.state_lifetime is None

    @property
    def heard(self) -> Sequence[int]:
        """The other robots with a known state, lost or not."""
        return self.census.heard

    @property
    def placed(self) -> tuple[int, ...]:
        """The other robots whose position is known or assumed."""
        return self.census.placed

    @property
    def marks_links(self) -> bool:
        """Whether a bitmap of links also marks the obstructed ones, for which it needs room."""
        return self._config.senses_walls and 2 * len(self._config.roster) <= ROBOTS

    def positions(self, robots: Sequence[int]) -> Array:
        """Return the last known setpoints of these robots, (k, 3) m."""
        return self.places.points(robots)

    def newest(self, robot: int) -> int:
        """Return the tick of a robot's newest state; negative if there is none."""
        return self.places.ticks[robot]


def _sight(config: SafetyConfig, peers: PeerTable) -> MappedSight:
    from swarm_consensus.safety.sight.links import MappedSight  # noqa: PLC0415 - most walls let the radio pass

    return MappedSight(config, peers)
