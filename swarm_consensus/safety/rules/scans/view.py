"""The polygon that one scan shows to be free.

Two neighbouring valid beams with the ranges a and b, at an angle g, show their sector to be free up to

    min(a - e, b - e, w / g) (1 - g),

where e bounds the error of a return and w is the width of the thinnest obstacle. An obstacle that fits between the
beams is farther than w / g, and the factor 1 - g covers one that a beam hits off its nearest point. Invalid beams are
left out, so g grows and less is free. docs/specification/unmapped-obstacles.md has the proof.
"""

from __future__ import annotations

import math
from typing import Final

from librt.vecs import append, vec
from mypy_extensions import i64

from swarm_consensus.safety.scan import Scan, masked_beams
from swarm_consensus.safety.vehicle import ScannerModel

# What lies beyond an edge:
BLIND: Final = 0  # space that the scanner does not cover
FAR: Final = 1  # space that is too far to matter
SEEN: Final = 2  # an obstacle, its shadow, or space that the beams do not resolve
WALL: Final = 3  # a wall of the map

_STEP: Final = 0.03  # m; sectors whose free ranges differ by less share a corner
_CHORD: Final = 0.15  # rad, largest angle of an edge of the kind FAR
_PASSAGE: Final = 0.3  # m, narrowest opening in a wall that a person passes
_APART: Final = 0.1  # m by which a thin return is nearer than those on both sides
_SEAM: Final = 2.5  # beam spacings between the last beam and the first, below which a sweep is a full turn
_WIDE_GAP: Final = 0.05  # rad of invalid beams, beyond which older scans must not fill the gap


class ScanView:
    """The free polygon of a `cleaned` scan, counter-clockwise, cut off at `radius`, m, from the scanner.

    `explained` tells for each beam whether it ends on a wall of the map; `doubtful` tells whether it is NaN because
    of the `NearZone`, so that older scans may fill its direction. Both may be empty.

    Attributes
    ----------
    xs, ys, kinds
        The corners, m, and the kind of the edge that ends at each.
    gaps
        The directions between which beams are invalid, rad.
    thin
        Returns of a single beam, m. Such an obstacle may fit between the beams of the next scan.
    """

    def __init__(
        self, scan: Scan, model: ScannerModel, radius: float, explained: list[bool], doubtful: list[bool]
    ) -> None:
        self.scanner: int = scan.scanner
        self.time: float = scan.time
        self.duration: float = scan.time_increment * len(scan.ranges)  # s; negative if the last beam came first
        self.heading: float = scan.heading
        self.position: tuple[float, float, float] = scan.position
        self.xs: vec[float] = vec[float]()
        self.ys: vec[float] = vec[float]()
        self.kinds: vec[i64] = vec[i64]()
        self.gaps: list[tuple[float, float]] = []
        self.thin: list[tuple[float, float]] = []
        self._first: float = scan.heading + scan.angle_min
        self._step: float = scan.step
        self._drift: tuple[float, float] = (  # m per beam
            scan.velocity[0] * scan.time_increment,
            scan.velocity[1] * scan.time_increment,
        )
        self._masked: list[bool] = doubtful
        if model.mask or model.field_of_view < math.tau:
            self._masked = (masked_beams(scan, model) | (doubtful or False)).tolist()
        ranges = vec[float](scan.ranges)
        valid = vec[i64]()
        for beam in range(i64(len(ranges))):
            if not math.isnan(ranges[beam]):
                valid = append(valid, beam)
        free, kinds = self._sectors(scan, model, radius, ranges, valid, explained)
        self._trace(valid, free, kinds)
        if not model.wide_beams:
            self._find_thin(radius, ranges, valid)

    def _sectors(
        self, scan: Scan, model: ScannerModel, radius: float, ranges: vec[float], valid: vec[i64], explained: list[bool]
    ) -> tuple[vec[float], vec[i64]]:
        """Return the free range, m, and the kind of the sector that follows each valid beam."""
        masked = self._masked
        error: float = model.error
        thinnest: float = model.thinnest
        most: float = scan.range_max
        step = self._step
        covered = step if model.wide_beams else 0.0
        count: i64 = len(valid)
        has_walls = len(explained) > 0
        free, kinds = vec[float]([0.0] * count), vec[i64]([BLIND] * count)
        for number in range(count):
            is_last = number + 1 == count
            first, second = valid[number], valid[number + 1 - count]
            angle, width, kind = float(second - first) * step, thinnest, i64(SEEN)
            if is_last:  # the scanner has moved between these two beams
                angle, kind = angle + math.tau, BLIND
                across = self._drift[0] * math.sin(self._first) - self._drift[1] * math.cos(self._first)
                width -= abs(across) * float(first - second)
                self._note_gap(first, len(ranges) - 1, masked)
                self._note_gap(0, second, masked)
            elif second > first + 1 and self._note_gap(first, second, masked):
                kind = BLIND
            a, b, slit = ranges[first], ranges[second], max(angle - covered, 1e-9)
            nearest = min(a if a < b else b, most) - error
            if is_last and angle < _SEAM * step and nearest * slit < width:  # the sweep closes on an obstacle
                kind = SEEN
            if has_walls and kind == SEEN and explained[first] and explained[second] and nearest * slit < width:
                kind = WALL if (a - b) * (a - b) + a * b * angle * angle < _PASSAGE * _PASSAGE else SEEN
            beam_range = max(min(nearest, width / slit), 0.0) * max(1.0 - slit, 0.0)
            free[number], kinds[number] = (
                min(beam_range, radius),
                FAR if beam_range >= radius and kind != BLIND else kind,
            )
        return free, kinds

    def _note_gap(self, first: i64, second: i64, masked: list[bool]) -> bool:
        """Note the invalid beams between two beams, unless the mask explains them; return whether it does."""
        if masked and masked[first : second + 1].count(True) >= max(second - first - 1, 1):
            return True
        if float(second - first) * self._step > _WIDE_GAP:
            self.gaps.append((self._first + float(first) * self._step, self._first + float(second) * self._step))
        return False

    def _trace(self, valid: vec[i64], free: vec[float], kinds: vec[i64]) -> None:
        count: i64 = len(valid)
        before, kind, last = free[count - 1], kinds[count - 1], valid[0]
        for number in range(count):
            beam, after, following = valid[number], free[number], kinds[number]
            if kind == FAR and following == FAR and float(beam - last) * self._step < _CHORD:
                continue
            if abs(after - before) < _STEP:
                self._add(beam, min(before, after), kind)
            else:  # a radial edge bounds the shorter sector
                self._add(beam, before, kind)
                self._add(beam, after, kind if before < after else following)
            before, kind, last = after, following, beam

    def _find_thin(self, radius: float, ranges: vec[float], valid: vec[i64]) -> None:
        for number in range(1, i64(len(valid)) - 1):
            beam = valid[number]
            here = ranges[beam]
            before, after = valid[number - 1], valid[number + 1]
            if here < radius and after - before <= 3 and min(ranges[before], ranges[after]) > here + _APART:
                self.thin.append(self._point(beam, here))

    def _add(self, beam: i64, beam_range: float, kind: i64) -> None:
        x, y = self._point(beam, beam_range)
        self.xs = append(self.xs, x)
        self.ys = append(self.ys, y)
        self.kinds = append(self.kinds, kind)

    def _point(self, beam: i64, beam_range: float) -> tuple[float, float]:
        number = float(beam)
        angle = self._first + number * self._step
        x = self.position[0] + number * self._drift[0] + beam_range * math.cos(angle)
        return x, self.position[1] + number * self._drift[1] + beam_range * math.sin(angle)
