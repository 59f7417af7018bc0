"""Keeps one robot's links clear of radio-blocking walls that are not in the world file.

Walls stand still, so a cell that a scan has once shown to be free contains none, whoever walks through it later. For a
link, a robot uses its own scans and those of the other end, which sends them as `LinkCells`. It never uses a third
robot's, so a mislocalised robot endangers only its own links. Every other cell counts as a wall (`sight.cells`).

Where walls only attenuate, a link may cross such cells while it is short enough for the walls that they may contain
(`link_walls`). That count uses the scans of all robots.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import Any, Final

import msgspec
import numpy as np
from msgspec import Raw

from swarm_consensus.errors import UNREADABLE
from swarm_consensus.motion.mapping.link_cells import LinkCells, add_to, free_along, mark
from swarm_consensus.motion.mapping.site_map import SiteMap
from swarm_consensus.motion.mapping.tiles import CELL, Cells, Key, assemble
from swarm_consensus.network.decoded_frame import DecodedFrame
from swarm_consensus.network.frame import Note, packed
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.peers.link_walls import CountedWalls
from swarm_consensus.safety.config import sight_room
from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.peer_table import PeerTable
from swarm_consensus.safety.sight.cells import Points, SightLine, beside, is_clear, rows_of
from swarm_consensus.safety.sight.links import Attenuation
from swarm_consensus.safety.sight.wall_count import CELL_RADIUS

TOPIC: Final = "sight"
_EVERY: Final = 0.25  # s between two messages, and between two readings of the map for a link
_SLACK: Final = 0.2  # m that the ends may move before the map is read again
_NEAR: Final = 1.0  # m from this robot, within which the cells of a message must end to be of use
_AGAIN: Final = 15.0  # s after which a robot glances along a link again, since a person may have hidden it
_PEEK: Final = 0.05  # m of extra clearance; a link with less is not formed, and is dropped even if it is short
_ACROSS: Final = 4  # constraints of a link that may touch cells on both sides
_SHORTER: Final = 1.0  # m below its range, within which a link's length constraint can be active
_AHEAD: Final = 1.5  # epochs of both robots' travel after which a link is tested for `is_strained`
_decoder: Final = msgspec.msgpack.Decoder(LinkCells)


class SensedSight:
    """Call `update` first.

    Attributes
    ----------
    glance
        The direction of a link that may lie in the scanner's blind sector, rad. The robot stops until whoever turns it
        that way resets this to None.
    """

    def __init__(self, config: AgentConfig, peers: PeerTable, site: SiteMap) -> None:
        self._config = config
        self._places = peers.places
        self._scanned = site.own.ever_free
        self._through = Attenuation(config, peers)
        self._counted = CountedWalls(config, self._through, site.ever_free, float(peers.margins.sight.max()))
        self._range = self._counted.reach.unseen
        self._ends: dict[int, tuple[complex, complex]] = {}  # m, of each link at the last `is_strained`
        self._every = max(round(_EVERY * config.rate), 1)
        self._rooms = [sight_room(config.roster, peer) for peer in config.roster]
        self._errors = [peer.localisation[0] for peer in config.roster]  # m, by which a robot misplaces what it sees
        self._told: dict[int, dict[Key, Cells]] = {}  # free cells, by the robot that has sent or stood on them
        self._read: dict[int, tuple[int, complex, complex, float, Points]] = {}  # cache for `_cells`
        self._turn = 0
        self._tick = 0
        self.glance: float | None = None
        self._watched = -1  # the robot that it glances at
        self._has_blind_sector = not any(each.field_of_view > 6.2 and not each.mask for each in config.vehicle.scanners)
        self._rested = 0j  # m, the setpoint at the last `look_along`
        self._glanced: dict[int, tuple[int, complex]] = {}  # by robot: the tick and the setpoint of the last glance

    def update(self, tick: int, is_placed: bool) -> None:
        """Begin a tick. `is_placed` says that the robot is within its error bounds, and so keeps clear of walls."""
        own = self._config.index
        self._tick = tick
        self._counted.tick = tick
        if not is_placed:
            self._forget(own)
        elif (tick + own) % self._every == 0:  # a scanner with a blind sector never shows the cells under it
            here, clearance = complex(self._places.here.x, self._places.here.y), self._rooms[own]
            (i, j), count = _cell(here.real - clearance, here.imag - clearance), math.ceil(2.0 * clearance / CELL) + 1
            centres = CELL * (np.arange(count)[:, None] + 1j * np.arange(count) + complex(i + 0.5, j + 0.5))
            mark(self._told.setdefault(own, {}), i, j, np.abs(centres - here) <= clearance - CELL_RADIUS)

    def _free(self, key: Key) -> Cells | None:
        """Return the cells of a tile that this robot knows to be free by itself."""
        scanned, stood = self._scanned(key), self._told.get(self._config.index, {}).get(key)
        return stood if scanned is None else scanned if stood is None else scanned | stood

    def keep(self, into: Constraints, robot: int, margin: float, limit: Any) -> None:
        """Add the constraints that keep the link to a robot `margin`, m, from every cell that may be a wall."""
        through, ahead = self._through, self._config.period + self._config.vehicle.silence
        link = self._link(robot, margin, through.step)
        if through.is_within(robot, self._range - _SHORTER):
            return
        if self._config.wall_ranges:
            reach = self._counted.keep(into, robot, link, self._tail(), limit)
            if reach is None:
                return
            through.keep(into, robot, self._counted.ranges_from(reach), limit)
        cells = self._cells(robot, link)
        rows = rows_of(link, cells) if len(cells) else []
        near = sum([gap <= link.step for _, gap in rows])
        for normal, gap in rows:
            into.add(normal.real, normal.imag, 0.0, 0.0, gap / ahead, limit)
        if self.glance is not None and robot == self._watched and self.is_clear(robot, margin):
            self.glance = None
        elif near >= _ACROSS and robot in self._told and robot not in self._glanced:  # at once, not at the next epoch
            self.look_along((robot,))

    def is_clear(self, robot: int, margin: float) -> bool:
        """Return whether the link to a robot certainly has more than its `margin`, m, or is too short to need it."""
        if self._through.is_within(robot, self._range):
            return True
        here = self._places.here
        link = self._link(robot, margin, math.hypot(here.x - here.u, here.y - here.v) + _PEEK)
        if self._config.wall_ranges:
            reach = self._counted.range_of(robot, link, self._tail())
            if self._through.is_within(robot, reach):
                return True
        return is_clear(link, self._cells(robot, link))

    def is_strained(self, robot: int, margin: float) -> bool:
        """Return whether a link through walls will soon hold its robots back. Call it once per epoch.

        Another link needs two epochs to take over, so both robots are assumed to go on as in the last one.
        """
        if not self._config.wall_ranges:
            return False
        link = self._link(robot, margin, self._through.step)
        own, other = self._ends.get(robot, (link.own, link.other))
        self._ends[robot] = link.own, link.other
        length = abs(link.other - link.own)
        link.own += _AHEAD * (link.own - own)
        link.other += _AHEAD * (link.other - other)
        link.tail = link.other
        growth = max(abs(link.other - link.own) - length, 0.0)
        if length + growth > self._config.radio_range:  # also if the other robot's position is unknown
            return True
        if self._through.is_within(robot, self._range - _SHORTER - growth):
            return False
        reach = self._counted.range_of(robot, link, link.own)
        return not self._through.is_within(robot, reach - 0.5 * _SHORTER - growth)

    def _tail(self) -> complex:
        return complex(self._places.here.u, self._places.here.v)

    def look_along(self, robots: Sequence[int]) -> None:
        """Glance at one of the robots whose links are not clear, if this robot has not moved since the last call."""
        places = self._places
        before, here = self._rested, complex(places.here.x, places.here.y)
        self._rested = here
        if not self._has_blind_sector or self.glance is not None or abs(here - before) > _SLACK:
            return
        for robot in robots:
            tick, place = self._glanced.get(robot, (0, complex(math.inf)))
            if abs(here - place) > 1.0 or self._tick - tick > _AGAIN * self._config.rate:
                self._glanced[robot], self._watched = (self._tick, here), robot
                self.glance = math.atan2(places.y[robot] - here.imag, places.x[robot] - here.real)
                return

    def _link(self, robot: int, margin: float, step: float) -> SightLine:
        places, own = self._places, self._config.index
        return SightLine(
            own=complex(places.here.x, places.here.y),
            other=complex(places.x[robot], places.y[robot]),
            tail=complex(places.u[robot], places.v[robot]),
            rho=places.rho_running[robot],
            step=step,
            margin=margin,
            rooms=(self._rooms[own], self._rooms[robot]),
            radius=CELL_RADIUS + max(self._errors[own], self._errors[robot]),
        )

    def _cells(self, robot: int, link: SightLine) -> Points:
        """Return the centres of the cells near a link that neither end has seen to be free."""
        if robot in self._read:
            read, own, other, radius, cells = self._read[robot]
            moved = max(abs(own - link.own), abs(other - link.other))
            if 0 <= self._tick - read < self._every and link.reach + moved <= radius:
                return cells
        own, other, radius = link.own, link.other, link.reach + _SLACK
        i, j = _cell(min(own.real, other.real) - radius, min(own.imag, other.imag) - radius)
        east, north = _cell(max(own.real, other.real) + radius, max(own.imag, other.imag) + radius)
        box = (i, j, east - i + 1, north - j + 1)
        x, y = np.nonzero((assemble(self._free, *box) | assemble(self._told.get(robot, {}).get, *box)) == 0)
        cells = beside(CELL * (x + 1j * y + complex(i + 0.5, j + 0.5)), own, other, radius)
        self._read[robot] = self._tick, own, other, radius, cells
        return cells

    def note(self, maintained: Sequence[int], others: Sequence[int]) -> tuple[Raw, ...]:
        """Return a message of free cells if one is due: in turn to each linked robot, and to one of the `others`."""
        if (self._tick + self._config.index) % self._every:
            return ()
        places, limit = self._places, self._config.radio_range
        linked = [robot for robot in maintained if places.distance[robot] <= limit]
        near = [robot for robot in others if places.distance[robot] <= limit and robot not in linked]
        if not linked and not near:
            return ()
        self._turn += 1
        rounds, slot = divmod(self._turn, len(linked) + bool(near))
        robot = linked[slot] if slot < len(linked) else near[rounds % len(near)]
        along = free_along(self._free, _cell(places.here.x, places.here.y), _cell(places.x[robot], places.y[robot]))
        return (packed(Note(TOPIC, Raw(msgspec.msgpack.encode(along)))),)

    def hear(self, frame: DecodedFrame, is_placed: bool) -> None:
        """Read the free cells in a frame, if they lead to this robot. A malformed message is ignored."""
        if not is_placed:
            self._forget(int(frame.sender))
            return
        payload = next((remark.words for remark in frame.remarks if remark.topic == TOPIC), None)
        if payload is None:
            return
        try:
            along = _decoder.decode(payload)
        except UNREADABLE:
            return
        here = _cell(self._places.here.x, self._places.here.y)
        start, end = CELL * math.dist(along.start, here), CELL * math.dist(along.end, here)
        if start <= self._config.radio_range and end <= _NEAR:
            add_to(self._told.setdefault(int(frame.sender), {}), along)

    def _forget(self, robot: int) -> None:
        """Discard the cells of a robot whose position is in doubt."""
        if self._told.pop(robot, None) is not None:
            self._read.clear()


def _cell(x: float, y: float) -> Key:
    return math.floor(x / CELL), math.floor(y / CELL)
