"""What the properties of a drawn shape say about it. The keys and values are those of OpenStreetMap, and names."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

_ZONE_WORD = r"(no[-_ ]?(fly|go|flight)|keep[-_ ]?out|nfz|exclusion)"
_ZONE = re.compile(rf"(?<![a-z0-9]){_ZONE_WORD}(?![a-z])", re.IGNORECASE)
# A layer's name must say nothing else, since "Field and no-fly zones" holds more than zones.
ZONE_LAYER = re.compile(rf"\s*{_ZONE_WORD}[-_ ]?(zone|area)?s?\s*", re.IGNORECASE)
_SOLID = re.compile(
    r"\s*(obstacle|tree|pylon|mast|pole|tower|chimney|crane|(wind[-_ ])?turbine)[-_ \d]*", re.IGNORECASE
)
_LENGTH = re.compile(r"\s*(\d{1,4}(?:\.\d+)?)\s*m?\s*")
NAMING = ("name", "title", "type", "kind", "zone")  # properties that may say what a shape is
_CLASSES = ("natural", "power", "man_made")  # OpenStreetMap keys of trees, pylons and masts
_ROUTES = ("highway", "railway", "route")  # OpenStreetMap keys of lines that are not walls


class Tags:
    """The properties of one shape, whose keys may have any case."""

    def __init__(self, properties: Mapping[str, Any]) -> None:
        self._values = {
            key.lower(): str(value) for key, value in properties.items() if isinstance(value, (str, int, float))
        }

    @property
    def label(self) -> str:
        """Its name or class, or nothing."""
        return next(filter(None, map(self._values.get, (*NAMING, *_CLASSES))), "")

    @property
    def is_zone(self) -> bool:
        return any(_ZONE.search(self._values.get(key, "")) for key in NAMING)

    @property
    def is_building(self) -> bool:
        return any(self._values.get(key, "no") != "no" for key in ("building", "building:part"))

    @property
    def is_solid(self) -> bool:
        """Whether it is a building, is called an obstacle, or has a height in any unit."""
        is_named = any(_SOLID.fullmatch(self._values.get(key, "")) for key in (*NAMING, *_CLASSES))
        return self.is_building or self.has_length("height") or is_named

    @property
    def is_road(self) -> bool:
        is_barrier = self.is_zone or "barrier" in self._values or "power" in (*self._values, self._values.get("route"))
        return any(key in self._values for key in _ROUTES) and not is_barrier

    def has_length(self, key: str) -> bool:
        """Return whether a key, or the key with ``_m``, has a length other than zero, in any unit."""
        return any(re.search("[1-9]", self._values.get(each, "")) for each in (key, f"{key}_m"))

    def metres(self, key: str) -> float | None:
        """Return a positive length, also from the key with ``_m``; None if it is missing or has another unit."""
        given = _LENGTH.fullmatch(self._values.get(key, self._values.get(f"{key}_m", "")))
        return (float(given[1]) or None) if given else None
