"""The coordinates of a level in Open-RMF's building.yaml, as rmf_building_map_tools computes them.

Points are complex numbers, so that a level's scale and rotation are one factor.
"""

from __future__ import annotations

import cmath
from itertools import combinations
from statistics import fmean
from typing import NamedTuple

from swarm_consensus.scenario.basics import LARGEST
from swarm_consensus.scenario.map_limits import at_most
from swarm_consensus.scenario.maps.entries import MapEntry
from swarm_consensus.scenario.maps.outlines import Place
from swarm_consensus.scenario.syntax.form import spell

_FIDUCIALS = 100  # of a level; all their pairs are compared
_APART = 1e-6  # pixels between two points that differ


class Similarity(NamedTuple):
    """A rotation, a scaling and a translation of the plane."""

    factor: complex = 1.0
    offset: complex = 0.0

    def __call__(self, point: complex) -> complex:
        return self.factor * point + self.offset

    def then(self, other: Similarity) -> Similarity:
        return Similarity(other.factor * self.factor, other(self.offset))

    def inverse(self) -> Similarity:
        return Similarity(1.0 / self.factor, -self.offset / self.factor)


_UNMOVED = Similarity()


def parameter(parameters: MapEntry, name: str) -> MapEntry:
    """Return the value of a parameter, which the file gives as [type code, value]."""
    entry = parameters[name]
    if entry.value is not None and not (isinstance(entry.value, list) and len(entry.value) == 2):
        entry.refuse("must be [type code, value]")
    return entry[1]


def level_name(building: MapEntry, given: MapEntry) -> str:
    """Return the name of the `given` level, by default the reference level; else raise `InputError`."""
    names = [*building["levels"].by_name()]
    if not names:
        building["levels"].refuse("must have a level")
    return (given if given.text() else building["reference_level_name"]).choice(*names)


class BuildingLevel:
    """Converts the points of the level `name` into metres in the world frame. Invalid entries raise `InputError`.

    `frame` leads from the building's coordinates to the world frame.
    """

    def __init__(self, building: MapEntry, name: str, frame: Similarity = _UNMOVED) -> None:
        system = building["coordinate_system"]
        if system.text() in ("wgs84", "web_mercator"):
            system.refuse("which is not supported; draw the building in reference_image or cartesian_meters")
        self.entry = building["levels"][name]
        self.vertices = self.entry["vertices"].members()
        self.is_image = system.choice("reference_image", "cartesian_meters") == "reference_image"
        self.frame = frame
        self.drawing = _UNMOVED  # from the level's pixels, with y negated, to the building's coordinates
        reference = level_name(building, building["reference_level_name"])
        if self.is_image and name == reference:
            self.drawing = Similarity(self._measured_scale())
        elif self.is_image:
            self._align(BuildingLevel(building, reference), reference)

    @property
    def layers(self) -> dict[str, MapEntry]:
        return self.entry["layers"].by_name()

    def _drawn(self, x: MapEntry, y: MapEntry) -> complex:
        return complex(x.number(), -y.number() if self.is_image else y.number())

    def point(self, x: MapEntry, y: MapEntry) -> Place:
        point = self.frame(self.drawing(self._drawn(x, y)))
        if abs(point) > LARGEST:
            x.refuse(f"which is over {LARGEST:,.0f} m from the origin; check the measurements")
        return round(point.real, 3), round(point.imag, 3)

    def _vertex(self, index: MapEntry) -> tuple[MapEntry, MapEntry]:
        number = index.number()
        if not (number.is_integer() and 0 <= number < len(self.vertices)):
            index.refuse(f"must be the index of one of the level's {len(self.vertices):,} vertices, from 0")
        return self.vertices[int(number)][0], self.vertices[int(number)][1]

    def at(self, index: MapEntry) -> Place:
        return self.point(*self._vertex(index))

    def ends(self, edge: MapEntry) -> tuple[Place, Place]:
        return self.at(edge[0]), self.at(edge[1])

    def _measured_scale(self) -> float:
        scales = []
        for edge in self.entry["measurements"].members():
            pixels = abs(self._drawn(*self._vertex(edge[0])) - self._drawn(*self._vertex(edge[1])))
            if pixels < _APART:
                edge.refuse("must join two different points")
            scales.append(parameter(edge[2], "distance").number(0.001) / pixels)
        if not scales:
            self.entry["measurements"].refuse("so the scale is unknown; add a measurement in the traffic editor")
        return fmean(scales)

    def _fiducials(self) -> dict[str, complex]:
        entries = self.entry["fiducials"].members()
        at_most(len(entries), _FIDUCIALS, "fiducials on a level", self.entry.path, "delete some")
        return {each[2].text(): self._drawn(each[0], each[1]) for each in entries}

    def _align(self, reference: BuildingLevel, name: str) -> None:
        """Take the mean ratio of distances and the circular mean of angles, over all pairs of common fiducials."""
        theirs = reference._fiducials()
        pairs = [(own, theirs[key]) for key, own in self._fiducials().items() if key in theirs]
        steps = [(one[0] - two[0], one[1] - two[1]) for one, two in combinations(pairs, 2)]
        if not steps or min(abs(each) for step in steps for each in step) < _APART:
            self.entry["fiducials"].refuse(f"must share two or more names with level {spell(name)}, at distinct points")
        ratios = [own / other for own, other in steps]
        turn = cmath.phase(sum(ratio / abs(ratio) for ratio in ratios))
        factor = reference.drawing.factor / cmath.rect(fmean(map(abs, ratios)), turn)
        offset = sum(reference.drawing(other) - factor * own for own, other in pairs) / len(pairs)
        self.drawing = Similarity(factor, offset)
