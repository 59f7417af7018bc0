"""Sources of raster tiles in Web Mercator for the console's map: an MBTiles file, or a server that the user names."""

from __future__ import annotations

import html
import math
import re
import sqlite3
from contextlib import closing
from pathlib import Path

from swarm_consensus.errors import InputError
from swarm_consensus.scenario import Origin

DEEPEST = 24  # zoom level; a pixel is then 1 cm or less
LATITUDE = 85.0  # degrees, where Web Mercator ends
_SIGNATURES = {b"\x89PNG": "image/png", b"\xff\xd8\xff": "image/jpeg", b"RIFF": "image/webp"}
_SERVER = re.compile(r"(https?://[A-Za-z0-9.-]+(?::\d{1,5})?)/(?:[^\s{}]|\{[zxy]\})*")
_TILE = "SELECT tile_data FROM tiles WHERE zoom_level = ? AND tile_column BETWEEN ? AND ? AND tile_row BETWEEN ? AND ?"
_EQUATOR = 40_075_017.0  # m


def server_of(template: str) -> str:
    """Return the scheme, host and port of a tile server's URL template; raise `InputError` if it is malformed."""
    found = _SERVER.fullmatch(template)
    if found is None or not all(part in template for part in ("{z}", "{x}", "{y}")):
        form = "https://HOST/{z}/{x}/{y}.png, with one host name and no other placeholder"
        raise InputError([f"--tiles {template}: must have the form {form}"])
    return found[1]


class TileFile:
    """A raster MBTiles file, which is only read.

    Parameters
    ----------
    path
        The file.
    origin, reach
        The site lies within `reach` metres east, west, north and south of `origin`.

    Attributes
    ----------
    zooms
        The lowest and highest zoom level that has a tile of the site.
    attribution
        The file's attribution, as plain text.

    Raises
    ------
    InputError
        If the file is not MBTiles, holds vector tiles, or has no tile of the site.
    """

    def __init__(self, path: Path, origin: Origin, reach: float) -> None:
        if not path.is_file():
            raise InputError([f"--tiles {path}: no such file; name an MBTiles file, or a URL that begins with http"])
        self._uri = f"{path.resolve().as_uri()}?mode=ro&immutable=1"
        try:
            metadata = dict(self._rows("SELECT name, value FROM metadata"))
            samples = {zoom: self._first(zoom, *_around(origin, reach, zoom)) for zoom in range(DEEPEST + 1)}
        except sqlite3.Error as error:
            raise InputError([f"--tiles {path}: is not an MBTiles file ({error}); export it as MBTiles"]) from None
        zooms = [zoom for zoom, data in samples.items() if data]
        if metadata.get("format") == "pbf" or (zooms and not _media_type(samples[zooms[-1]])):
            raise InputError([f"--tiles {path}: has vector or unknown tiles; export it with PNG, JPEG or WebP tiles"])
        if not zooms:
            site = f"latitude {origin.latitude_deg:g}, longitude {origin.longitude_deg:g}"
            raise InputError([f"--tiles {path}: has no tile of the site at {site}; export that area, or check origin"])
        self.zooms = zooms[0], zooms[-1]
        self.attribution = html.unescape(re.sub(r"<[^<>]*>", "", str(metadata.get("attribution") or "")))

    def tile(self, zoom: int, x: int, y: int) -> tuple[bytes, str] | None:
        """Return an image and its media type, or None. `y` counts from the north; the file counts from the south."""
        if zoom > DEEPEST:
            return None
        try:
            data = self._first(zoom, x, x, y, y)
        except sqlite3.Error:  # a damaged or unplugged file leaves gaps in the background
            return None
        media_type = _media_type(data)
        return (data, media_type) if media_type else None

    def _first(self, zoom: int, west: int, east: int, north: int, south: int) -> bytes:
        """Return the data of any tile in a range of columns and rows; empty if there is none."""
        last = 2**zoom - 1
        rows = self._rows(f"{_TILE} LIMIT 1", zoom, west, east, last - south, last - north)
        return rows[0][0] if rows and isinstance(rows[0][0], bytes) else b""

    def _rows(self, query: str, *values: int) -> list[tuple[object, object]]:
        with closing(sqlite3.connect(self._uri, uri=True)) as connection:
            return connection.execute(query, values).fetchall()


def _media_type(data: bytes) -> str:
    return next((name for signature, name in _SIGNATURES.items() if data.startswith(signature)), "")


def _around(origin: Origin, reach: float, zoom: int) -> tuple[int, int, int, int]:
    """Return the first and last column, and the first and last row, of the tiles within `reach` metres of a point."""
    latitude = math.radians(origin.latitude_deg)
    x, y = 0.5 + origin.longitude_deg / 360.0, 0.5 - math.asinh(math.tan(latitude)) / math.tau
    half = reach / (_EQUATOR * math.cos(latitude))
    west, east, north, south = (math.floor(2**zoom * share) for share in (x - half, x + half, y - half, y + half))
    return west, east, north, south
