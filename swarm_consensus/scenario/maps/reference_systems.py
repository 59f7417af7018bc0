"""The one conversion between a file's coordinate system and WGS 84, for maps and terrain. It never guesses a datum."""

from __future__ import annotations

import math
import re
from contextlib import suppress
from importlib import import_module
from typing import Any

from swarm_consensus.errors import InputError
from swarm_consensus.scenario.syntax.form import spell

# WGS 84, and the systems of Europe, the Americas, Asia, Oceania and Africa that are within about 2 m of it
_LIKE_WGS_84 = (
    *(4326, 4979, 9057, 9755, 7912, 9000),
    *(4258, 4937, 4171, 4619, 6706, 9777),
    *(4269, 4617, 4674, 6318, 6319),
    *(4490, 4612, 6668, 4283, 7843, 7844, 4167, 4148),
)
_CODE = re.compile(r"(EPSG|ESRI)(?:\W|xml|properties|code|\d+\.[\d.]*|0/)*(\d{4,6})\b", re.IGNORECASE)
_ACCURATE = 2.0  # m, error of a conversion that gets no note


def other_system(name: str) -> str:
    """Return the code in a name, URN or URL of a coordinate system, such as EPSG:4230; '' if it needs no conversion."""
    code = _CODE.search(name.replace("CRS27", "EPSG:4267"))
    return "" if code is None or int(code[2]) in _LIKE_WGS_84 else f"{code[1].upper()}:{code[2]}"


class Conversion:
    """Converts between WGS 84 and a `system`, given as a code or as WKT. Here x is east and y is north.

    Each problem is an `InputError` that begins with the `subject` and ends with the `repair`. The first use adds to
    `notes` if the conversion is inaccurate there.
    """

    def __init__(self, system: str, subject: str, repair: str, notes: list[str]) -> None:
        self._subject = subject
        self._repair = repair
        self._notes = notes
        self._is_used = False
        try:
            self._pyproj = import_module("pyproj")
        except ImportError:
            raise self._refusal(f"is {spell(system)}, which needs pyproj from the extra `survey`") from None
        try:
            given = self._pyproj.CRS.from_user_input(system)
        except self._pyproj.exceptions.CRSError:
            raise self._refusal(f"is {spell(system)}, which is no known coordinate system") from None
        self._system = given.to_2d()
        self._transformer = self._to_wgs_84(given)

    def _refusal(self, problem: str) -> InputError:
        return InputError([f"{self._subject} {problem}; {self._repair}"])

    def _to_wgs_84(self, given: Any) -> Any:
        """PROJ's ballpark transformation takes any datum for WGS 84, which can be wrong by hundreds of metres."""
        system, problem = self._system, f"names {spell(self._system.name)}, which has no known conversion to WGS 84"
        if not (system.is_geographic or system.is_projected):
            raise self._refusal(problem)
        with suppress(self._pyproj.exceptions.ProjError):
            return self._exact(system)
        for each in (system, given):  # the file's writer may have a newer name for the datum, under the same code
            with suppress(self._pyproj.exceptions.ProjError, KeyError):
                code = each.to_json_dict()["id"]
                return self._exact(self._pyproj.CRS.from_authority(code["authority"], code["code"]).to_2d())
        raise self._refusal(f"{problem}, and a guessed datum can be off by hundreds of metres")

    def _exact(self, system: Any) -> Any:
        is_alike = system.geodetic_crs.to_epsg(90) in _LIKE_WGS_84
        return self._pyproj.Transformer.from_crs(system, "EPSG:4326", always_xy=True, allow_ballpark=is_alike)

    @property
    def is_north_first(self) -> bool:
        """Whether the system's authority lists y before x."""
        return [axis.direction for axis in self._system.axis_info] == ["north", "east"]

    def to_degrees(self, x: float, y: float) -> tuple[float, float]:
        """Return the latitude and longitude of a point."""
        if self._system.is_projected and abs(x) <= 180.0 and abs(y) <= 90.0:
            raise self._refusal(f"is a projection, but the corner {[x, y]} seems to be in degrees")
        longitude, latitude = self._transformer.transform(x, y)
        if not (math.isfinite(longitude) and abs(latitude) <= 90.0):
            raise self._refusal(f"does not fit the corner {[x, y]}")
        self._note_error()
        return latitude, longitude

    def from_degrees(self, latitude: float, longitude: float) -> tuple[float, float]:
        """Return the x and y of a point."""
        x, y = self._transformer.transform(longitude, latitude, direction="INVERSE")
        if not math.isfinite(x + y):
            raise self._refusal(f"does not reach latitude {latitude:.5f}, longitude {longitude:.5f}")
        self._note_error()
        return x, y

    def _note_error(self) -> None:
        if self._is_used:
            return
        self._is_used = True
        try:
            error = self._transformer.get_last_used_operation().accuracy  # PROJ chooses among several by the position
        except self._pyproj.exceptions.ProjError:  # there was no choice
            error = self._transformer.accuracy
        if error > _ACCURATE:
            found = f"{spell(self._system.name)} is converted to WGS 84 with an error of about {error:g} m"
            self._notes.append(f"{found}; allow for it")
