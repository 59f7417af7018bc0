"""Geodetic points: wherever a world file takes [x, y], it also takes {latitude_deg: .., longitude_deg: ..}.

They are converted to metres from the file's origin before anything else is read, with the formula that the vehicle
drivers use. Only this module and the schema know about degrees.
"""

from __future__ import annotations

from collections.abc import Iterator
from functools import lru_cache
from typing import Annotated, Any

import msgspec
from msgspec import Meta, inspect

from swarm_consensus.scenario.basics import Number, Strict
from swarm_consensus.scenario.syntax.form import form_of, problems
from swarm_consensus.scenario.vehicles import Origin
from swarm_consensus.utilities.geodesy import GeoPlace, apart, from_origin

FARTHEST = 50.0  # km from the origin, where the tangent plane is off by half a metre
RELATIVE = {"slots_m", "heights_m"}  # offsets from a formation's centre and rows of heights, not positions
_DIGITS = 4  # decimals of a converted coordinate in m
_LISTED = 3  # points that are listed with the same problem
_HOW = "{{latitude_deg: {:.7g}, longitude_deg: {:.7g}}}"


class DegreesPoint(Strict, frozen=True):
    """A WGS 84 position, in place of [x, y] or [x, y, z]."""

    latitude_deg: Annotated[float, Meta(ge=-90.0, le=90.0)]  # north is positive
    longitude_deg: Annotated[float, Meta(ge=-180.0, le=180.0)]  # east is positive
    altitude_m: Number | None = None  # z, above the origin; None: [x, y]


_type_info = lru_cache(inspect.type_info)  # that of a world takes 15 ms, and each submitted task needs it


class InMetres:
    """Converts all positions in a world file's unvalidated content to metres."""

    def __init__(self, content: Any, origin_unknown: bool = False) -> None:
        given = content.get("origin") if isinstance(content, dict) else None
        sound = given is not None and next(problems(given, inspect.type_info(Origin), ""), None) is None
        origin = msgspec.convert(given, Origin) if sound else None
        self._origin = (
            None if origin is None else GeoPlace(origin.latitude_deg, origin.longitude_deg, origin.altitude_m)
        )
        self._is_told = origin_unknown or (given is not None and not sound)  # other checks report an invalid origin
        self._astray: list[str] = []
        self.problems: list[str] = []
        self.read: set[str] = set()  # paths of the points that were in degrees
        self.unread: list[str] = []  # paths of the points that cannot be converted; they become [0, 0]
        self.content = self._read(content, _type_info(form_of(content)), "")
        self.problems += self._astray[:_LISTED]
        if len(self._astray) > _LISTED:
            self.problems.append(f"origin is also too far from {len(self._astray) - _LISTED} more of the positions")

    def worded(self, problem: str) -> str:
        """Adapt a message about [x, y, z] to a point that was given in degrees."""
        counted = " numbers, must be [" in problem and problem.partition(" ")[0] in self.read
        return f"{problem}; in degrees z is altitude_m" if counted else problem

    def _read(self, value: Any, kind: inspect.Type, path: str, places: bool = False) -> Any:
        """Convert all positions within a value; `places` says whether its points are positions."""
        if isinstance(kind, inspect.UnionType):
            kind = next(member for member in kind.types if not isinstance(member, inspect.NoneType))
        if isinstance(kind, inspect.StructType) and isinstance(value, dict):
            fields = {field.name: field.type for field in kind.fields}
            start = f"{path}." if path else ""
            return {
                key: self._read(each, fields[key], f"{start}{key}", has_places(key)) if key in fields else each
                for key, each in value.items()
            }
        if isinstance(kind, inspect.ListType) and isinstance(value, list):
            return [self._read(each, kind.item_type, f"{path}[{index}]", places) for index, each in enumerate(value)]
        if isinstance(kind, inspect.DictType) and isinstance(value, dict):
            return {key: self._read(each, kind.value_type, f"{path}.{key}", places) for key, each in value.items()}
        is_point = isinstance(kind, inspect.ListType) and isinstance(kind.item_type, inspect.FloatType)
        return self._point(value, path) if places and is_point and isinstance(value, dict) else value

    def _point(self, value: dict[Any, Any], path: str) -> list[float]:
        """Return a position in metres; [0, 0] if it cannot be converted."""
        found = list(self._wrong(value, path))
        self.problems += found
        if found or self._origin is None:
            self.unread.append(path)
            return [0.0, 0.0]
        place = msgspec.convert(value, DegreesPoint)
        there = GeoPlace(place.latitude_deg, place.longitude_deg, 0.0)
        away = apart(self._origin, there) / 1000.0
        if away > FARTHEST:
            self._astray.append(
                f"{path} is {_spelt(there)}, {away:.0f} km from origin, must be within {FARTHEST:g} km"
                f"{self._turned(value)}"
            )
            self.unread.append(path)
            return [0.0, 0.0]
        self.read.add(path)
        metres = from_origin(self._origin, there.latitude, there.longitude)
        altitude = () if place.altitude_m is None else (place.altitude_m,)
        return [round(each, _DIGITS) + 0.0 for each in (*metres, *altitude)]

    def _wrong(self, value: dict[Any, Any], path: str) -> Iterator[str]:
        """Report why a mapping is not a position. A missing origin is reported once."""
        found = list(problems(value, inspect.type_info(DegreesPoint), path))
        if found:
            turned = self._turned(value)
            yield from [f"{each}{turned}" if "_deg is" in each else each for each in found]
        elif self._origin is None and not self._is_told:
            self._is_told = True
            where = _spelt(GeoPlace(value["latitude_deg"], value["longitude_deg"], 0.0))
            yield (
                f"{path} is in degrees, but the file has no geodetic origin: add the line  "
                f"origin: {where}  or another point nearby"
            )

    def _turned(self, value: dict[Any, Any]) -> str:
        """Suggest swapping latitude and longitude if that would put the point near the origin."""
        latitude, longitude = value.get("longitude_deg"), value.get("latitude_deg")
        turned = {"latitude_deg": latitude, "longitude_deg": longitude}
        if self._origin is None or next(problems(turned, inspect.type_info(DegreesPoint), ""), None) is not None:
            return ""
        place = msgspec.convert(turned, DegreesPoint)
        there = GeoPlace(place.latitude_deg, place.longitude_deg, 0.0)
        near = apart(self._origin, there) <= 1000.0 * FARTHEST
        return "; are latitude and longitude swapped, here or in origin?" if near else ""


def has_places(field: str) -> bool:
    """Return whether a field's points are positions in the world frame, by the unit in its name."""
    return field.endswith("_m") and field not in RELATIVE


def _spelt(place: GeoPlace) -> str:
    return _HOW.format(place.latitude, place.longitude)
