"""Replaces a GeoTIFF under the key ``terrain`` by a grid in the world frame, so that robots need no GIS library."""

from __future__ import annotations

import os
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

import msgspec

from swarm_consensus.errors import InputError
from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks.site import fence_problems
from swarm_consensus.scenario.limits import TERRAIN_BYTES
from swarm_consensus.scenario.partly import Unread
from swarm_consensus.scenario.reading.missing import missing_file
from swarm_consensus.scenario.syntax.form import spell, valid_part
from swarm_consensus.utilities.geodesy import GeoPlace

_NEEDED = ("bounds_m", "origin")


def include_terrain(content: dict[str, Any], folder: Path, unread: Sequence[str]) -> list[str]:
    """Replace the file's name in a world's unvalidated content, in metres, by its grid; or return why not.

    The key is then removed. So it is if the geofence or the origin is invalid or `unread`, which other checks report.
    """
    name, site = content.pop("terrain"), valid_part({key: content[key] for key in _NEEDED if key in content})
    try:
        with suppress(Unread):
            if not any(path.startswith(_NEEDED) for path in unread) and not any(fence_problems(site)):
                content["terrain"] = _grid(site, name, folder)
    except InputError as error:
        return list(error.problems)
    return []


def _grid(scenario: Scenario, name: str, folder: Path) -> Any:
    path, given = folder / os.path.expanduser(name), f"terrain is {spell(name)}"
    if not os.path.isfile(path):
        raise InputError([missing_file("terrain", name, path)])
    if (size := path.stat().st_size) > TERRAIN_BYTES:
        limit = f"must have at most {TERRAIN_BYTES // 10**6} MB"
        raise InputError([f"{given}, which has {size // 10**6} MB, {limit}; cut out the site with gdal_translate"])
    if (origin := scenario.origin) is None:
        raise InputError([f"{given}, but origin is missing; add the position and the elevation of the point [0, 0]"])
    zero = GeoPlace(origin.latitude_deg, origin.longitude_deg, origin.altitude_m)
    try:
        from swarm_consensus.scenario.reading.geotiff import reduced  # noqa: PLC0415 - needs rasterio
    except ImportError:
        repair = "install the extra `survey`; robots get the grid from `swarm fleet make`"
        raise InputError([f"{given}, which needs rasterio; {repair}"]) from None
    try:
        grid = reduced(path.resolve(), zero, fence_corners(scenario.bounds_m))
    except InputError as error:
        raise InputError(f"{given}, {problem}" for problem in error.problems) from None
    return msgspec.json.decode(msgspec.json.encode(grid))
