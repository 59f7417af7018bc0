"""Space that teammates' scans show to be free of people: their own bodies, and the shadows behind them.

No return is ever taken for a robot, since a person may stand beside it or behind it. Instead, each rover that scans a
full turn broadcasts its free polygon. The receiver shrinks it by both position errors, and by what a person can walk
between the two scans. A note that is lost or late only leaves more space in which a person may be.
"""

from __future__ import annotations

import math
from typing import Annotated, Final

import msgspec
import numpy as np
import shapely
from msgspec import Meta, Raw
from numpy.typing import NDArray

from swarm_consensus.errors import UNREADABLE
from swarm_consensus.network.decoded_frame import note
from swarm_consensus.network.frame import FARTHEST
from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.rules.scans.view import BLIND, FAR, SEEN, ScanView
from swarm_consensus.safety.scan import Scan
from swarm_consensus.safety.span import RobotPlace

TOPIC: Final = "view"
_SECTORS: Final = 90
_UNIT: Final = 0.04  # m, of a range in a note
_MOST: Final = 8  # notes in use, the nearest first
_OLDEST: Final = 0.5  # s between two scans
_CHORDS: Final = 1.05  # shapely's buffer replaces arcs by chords, and simplifies its input
_RAYS: Final = np.exp(1j * np.linspace(0.0, math.tau, _SECTORS + 1))
_MIDDLES: Final = (_RAYS[:-1] * np.exp(1j * math.pi / _SECTORS)).view(float).reshape(-1, 2)  # of the sectors, as x, y
_Place = Annotated[float, Meta(ge=-FARTHEST, le=FARTHEST)]


class ViewNote(msgspec.Struct, array_like=True, frozen=True, gc=False):
    """The free range in each sector about a scanner, counter-clockwise from east."""

    time: Annotated[float, Meta(ge=-1.0, le=2.0**53)]  # s, of the middle of the sweep
    x: _Place
    y: _Place
    error: Annotated[float, Meta(ge=0.0, le=FARTHEST)]  # m: the position error, and a walk of half a sweep
    ranges: Annotated[bytes, Meta(min_length=_SECTORS, max_length=_SECTORS)]

    @property
    def reach(self) -> float:
        """The greatest range, m."""
        return _UNIT * max(self.ranges)

    def distance(self, other: ViewNote) -> float:
        return math.hypot(other.x - self.x, other.y - self.y)

    def polygon(self) -> shapely.Polygon:
        ranges = np.maximum(_UNIT * np.frombuffer(self.ranges, np.uint8), 1e-3)
        corners = np.column_stack((ranges * _RAYS[:-1], ranges * _RAYS[1:])).ravel() + complex(self.x, self.y)
        return shapely.Polygon(np.column_stack((corners.real, corners.imag)))


_decoder: Final = msgspec.msgpack.Decoder(ViewNote)


class SharedViews:
    """One robot's newest full view, and those of its teammates. People walk at up to `walk`, m/s."""

    def __init__(self, config: SafetyConfig, walk: float) -> None:
        self._vehicle = config.vehicle
        self._period = config.period
        self._walk = walk
        self._heard: dict[int, ViewNote] = {}
        self._entries: shapely.Geometry | None = None  # cache: the edges across which a person may come
        self.own: tuple[ScanView, ViewNote] | None = None

    def add(self, scan: Scan, view: ScanView, clearance: float) -> None:
        """Keep a view if it surrounds a rover. The `clearance`, m, includes the body and its position error."""
        vehicle, model = self._vehicle, self._vehicle.scanners[scan.scanner]
        if vehicle.dims == 3 or max(model.min_range, scan.range_min) + math.hypot(*model.position) > vehicle.radius:
            return  # a person could be below its scan plane, or within its minimum range
        (x, y, _), half = view.position, 0.5 * scan.time_increment * len(scan.ranges)
        if (ranges := _ranges(_corners(view) - complex(x, y))) is not None:
            error = float(clearance - vehicle.radius + self._walk * abs(half))
            self.own = (view, ViewNote(view.time + half, x, y, error, ranges))
            self._entries = None
            self._heard = {robot: each for robot, each in self._heard.items() if abs(each.time - view.time) <= _OLDEST}

    def note(self, nearest: float) -> tuple[Raw, ...]:
        """Return the view as a message, if it reaches as far as the `nearest` robot, m."""
        return note(TOPIC, msgspec.msgpack.encode(self.own[1])) if self.own and nearest < self.own[1].reach else ()

    def hear(self, sender: int, payload: Raw) -> None:
        """Read a teammate's note. A malformed one is ignored."""
        try:
            heard = _decoder.decode(payload)
        except UNREADABLE:
            return
        if heard != self._heard.get(sender):
            self._heard[sender], self._entries = heard, None

    def nearest_entry(self, view: ScanView, own: RobotPlace) -> float:
        """Return how far from a robot's segment all people were at the time of a view, m; 0 if no note helps."""
        if self.own is None or view is not self.own[0]:
            return 0.0
        if self._entries is None:
            self._entries = self._combined(*self.own)
        distance = shapely.distance(shapely.LineString([(own.u, own.v), (own.x, own.y)]), self._entries)
        return 0.0 if math.isnan(distance) else float(distance)

    def _combined(self, view: ScanView, mine: ViewNote) -> shapely.Geometry:
        """Return the outline of the union of all views, without this robot's edges along walls and blind sectors."""
        nearest = sorted(self._heard.values(), key=mine.distance)[:_MOST]
        near = [each for each in nearest if mine.distance(each) < mine.reach]
        clear = shapely.union_all([each.polygon().buffer(-self._margin(mine, each), quad_segs=4) for each in near])
        if clear.is_empty:
            return clear
        corners, kinds = _corners(view), np.array(list(view.kinds))
        ends = np.column_stack((np.roll(corners, 1), corners))[(kinds >= first_entry(view)) & (kinds <= SEEN)]
        edges = shapely.linestrings(np.dstack((ends.real, ends.imag)))
        shapely.prepare(clear)  # an overlay is slow, and needed only for the edges that cross the outline
        edges = edges[~shapely.contains_properly(clear, edges)]
        crosses = shapely.intersects(clear, edges)
        outside, cut = shapely.multilinestrings(edges[~crosses]), shapely.multilinestrings(edges[crosses])
        return shapely.GeometryCollection([outside, cut.difference(clear), clear.boundary.difference(mine.polygon())])

    def _margin(self, mine: ViewNote, theirs: ViewNote) -> float:
        """Return how far inside a teammate's view a person may be at the time of this robot's, m."""
        return _CHORDS * (mine.error + theirs.error + self._walk * (abs(theirs.time - mine.time) + self._period))


def first_entry(view: ScanView) -> int:
    """Return the first kind of edge across which a person may come; the last is `SEEN`.

    Invalid beams at the ends of a sweep may have met a person, but the view joins them with its blind sector.
    """
    return BLIND if view.gaps else FAR


def _corners(view: ScanView) -> NDArray[np.complex128]:
    return np.asarray(np.array(list(view.xs)) + 1j * np.array(list(view.ys)))


def _ranges(corners: NDArray[np.complex128]) -> bytes | None:
    """Return the distance to the nearest edge that touches each sector; None unless the polygon surrounds 0."""
    before = np.roll(corners, 1)
    edges, turns = corners - before, np.angle(corners * before.conj())
    shares = np.clip(-(before * edges.conj()).real / np.maximum(np.abs(edges) ** 2, 1e-12), 0.0, 1.0)
    distances = np.abs(before + shares * edges)
    if turns.sum() < math.pi or distances.min() < 1e-6:
        return None
    bisectors = np.angle(before) + 0.5 * turns
    alignment = _MIDDLES @ np.array((np.cos(bisectors), np.sin(bisectors)))
    touches = alignment >= np.cos(0.5 * np.abs(turns) + math.pi / _SECTORS) - 1e-12
    return bytes(np.minimum(np.where(touches, distances, math.inf).min(axis=1) / _UNIT, 255).astype(np.uint8))
