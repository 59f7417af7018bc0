"""The backgrounds of the console's map: a floor plan, raster tiles, and the map that robots have discovered."""

from __future__ import annotations

import asyncio
import html
import io
import math
import re
import secrets
import sqlite3
from contextlib import closing
from pathlib import Path
from typing import Any, NamedTuple

import numpy as np
from aiohttp import web
from PIL import Image

from swarm_consensus.errors import InputError
from swarm_consensus.evaluation.discovered import digits_of, tiles_of
from swarm_consensus.motion.mapping.grid import Grid
from swarm_consensus.motion.mapping.tiles import SIDE, Key
from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.scenario import Origin, Scenario
from swarm_consensus.scenario.maps.formats import read_map
from swarm_consensus.scenario.maps.occupancy import read_shades

SERVER_ZOOM = 19  # the deepest level that is requested from a tile server, unless the user names another
DEEPEST = 24  # zoom level; a pixel is then 1 cm or less
LATITUDE = 85.0  # degrees, where Web Mercator ends
_SIGNATURES = {b"\x89PNG": "image/png", b"\xff\xd8\xff": "image/jpeg", b"RIFF": "image/webp"}
_SERVER = re.compile(r"(https?://[A-Za-z0-9.-]+(?::\d{1,5})?)/(?:[^\s{}]|\{[zxy]\})*")
_TILE = "SELECT tile_data FROM tiles WHERE zoom_level = ? AND tile_column BETWEEN ? AND ? AND tile_row BETWEEN ? AND ?"
_EQUATOR = 40_075_017.0  # m
LONGEST = 4096  # pixels along a side, which the browser of a tablet still draws


class FloorImage(NamedTuple):
    png: bytes  # black; opaque where occupied, faint where unknown, transparent where free
    transform: list[float]  # a to f: column u and row v lie at x = a u + c v + e and y = b u + d v + f, m


def floor_image(path: Path) -> FloorImage:
    """Return the picture of a Nav2 map, given its YAML file; else raise `InputError`."""
    if not path.is_file():
        raise InputError([f"{path}: no such file"])
    try:
        content = read_map(path)
    except InputError:
        content = None
    except OSError as error:
        raise InputError([f"{path}: can't be read: {error.strerror}"]) from None
    if not isinstance(content, dict):
        raise InputError([f"{path}: a floor plan must be the YAML file of a Nav2 map, with image and resolution"])
    opacity, axes, corner = read_shades(content, path)
    factor = math.ceil(max(opacity.size) / LONGEST)
    opacity = opacity.reduce(factor)
    png = io.BytesIO()
    Image.merge("LA", [Image.new("L", opacity.size), opacity]).save(png, "PNG", compress_level=3)
    return FloorImage(png.getvalue(), [*(factor * axes).ravel().tolist(), *corner.tolist()])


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
    origin, radius
        The site lies within `radius` metres east, west, north and south of `origin`.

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

    def __init__(self, path: Path, origin: Origin, radius: float) -> None:
        if not path.is_file():
            raise InputError([f"--tiles {path}: no such file; name an MBTiles file, or a URL that begins with http"])
        self._uri = f"{path.resolve().as_uri()}?mode=ro&immutable=1"
        try:
            metadata = dict(self._rows("SELECT name, value FROM metadata"))
            samples = {zoom: self._first(zoom, *_around(origin, radius, zoom)) for zoom in range(DEEPEST + 1)}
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


def _around(origin: Origin, radius: float, zoom: int) -> tuple[int, int, int, int]:
    """Return the first and last column, and the first and last row, of the tiles within `radius` metres of a point."""
    latitude = math.radians(origin.latitude_deg)
    x, y = 0.5 + origin.longitude_deg / 360.0, 0.5 - math.asinh(math.tan(latitude)) / math.tau
    half = radius / (_EQUATOR * math.cos(latitude))
    west, east, north, south = (math.floor(2**zoom * share) for share in (x - half, x + half, y - half, y + half))
    return west, east, north, south


class Background:
    """The backgrounds of one console. `show` may be called from any thread, all else in the server's.

    Parameters
    ----------
    scenario
        The world, for its ``floor_plan`` and ``origin``. None: only the discovered map.
    floor_plan
        The YAML file of a Nav2 map, instead of the world's.
    tiles
        An MBTiles file, or the URL template of a tile server.
    attribution
        Credit for the tiles, instead of the file's.
    zoom
        The deepest zoom level of the tile server.

    Attributes
    ----------
    notes
        Sentences for the user. A world's unreadable floor plan is only a note: it may be on another computer.

    Raises
    ------
    InputError
        If `floor_plan` or `tiles` cannot be used.
    """

    def __init__(
        self,
        scenario: Scenario | None = None,
        floor_plan: Path | None = None,
        tiles: str = "",
        attribution: str = "",
        zoom: int = SERVER_ZOOM,
    ) -> None:
        self.notes: list[str] = []
        self._floor: FloorImage | None = None if floor_plan is None else floor_image(floor_plan)
        if floor_plan is None and scenario is not None and scenario.floor_plan:
            try:
                self._floor = floor_image(Path(scenario.floor_plan))
            except InputError as error:
                self.notes.append(f"the floor plan is not shown: {error.problems[0]}; name it with --floor-plan")
        self._file: TileFile | None = None
        self._hosts: list[str] = []
        self._tiles = self._open(scenario, tiles, attribution, zoom) if tiles else None
        self._grid: Grid | None = None  # the newest
        self._split: Grid | None = None  # the one that `_discovered` holds
        self._discovered: dict[Key, tuple[int, str]] = {}  # each tile's states, and the version that changed them
        self._session, self._version = secrets.token_hex(4), 0  # a page starts again when the session changes

    def _open(self, scenario: Scenario | None, tiles: str, attribution: str, zoom: int) -> dict[str, Any]:
        if scenario is None or scenario.origin is None:
            repair = "add origin: {latitude_deg: ..., longitude_deg: ...} to it, or use --floor-plan"
            raise InputError([f"--tiles {tiles}: the world has no origin that places it on the Earth; {repair}"])
        if abs(scenario.origin.latitude_deg) > LATITUDE:
            found = f"origin.latitude_deg is {scenario.origin.latitude_deg:g}"
            raise InputError([f"--tiles {tiles}: {found}, and tiles end at ±{LATITUDE:g}; use --floor-plan"])
        if "://" in tiles:
            self._hosts.append(server_of(tiles))
            return {"url": tiles, "zooms": [0, zoom], "attribution": attribution}
        self._file = TileFile(Path(tiles), scenario.origin, float(np.abs(fence_corners(scenario.bounds_m)).max()))
        credit = attribution or self._file.attribution
        return {"url": "background/tiles/{z}/{x}/{y}", "zooms": list(self._file.zooms), "attribution": credit}

    def describe(self) -> dict[str, Any]:
        """Return ``plan.background`` for the page."""
        floor = self._floor and {"url": "background/floor.png", "transform": self._floor.transform}
        return {"floor": floor, "tiles": self._tiles}

    def image_sources(self) -> list[str]:
        """Return what the Content-Security-Policy must add to ``img-src``: the tile server, if one is named."""
        return self._hosts

    def routes(self) -> list[web.RouteDef]:
        """Return the routes from which the page fetches the backgrounds."""
        return [
            web.get("/background/floor.png", self._get_floor),
            web.get("/background/tiles/{z:[0-9]{1,2}}/{x:[0-9]{1,8}}/{y:[0-9]{1,8}}", self._get_tile),
            web.get("/background/discovered/{since:[0-9]{1,12}}", self._get_discovered),
        ]

    def show(self, grid: Grid | None) -> None:
        """Replace the discovered map. The caller must not change the grid afterwards."""
        self._grid = grid

    def update(self) -> dict[str, Any] | None:
        """Return the ``session`` and ``version`` of the discovered map; None before there is one.

        A page that has an older version fetches the tiles that changed since, so it may miss any number of updates.
        """
        grid = self._grid
        if grid is not self._split:
            self._split = grid
            states = dict.fromkeys(self._discovered, "")  # a tile that has vanished is sent as empty
            states |= {} if grid is None else {key: digits_of(cells) for key, cells in tiles_of(grid)}
            changed = {key: text for key, text in states.items() if self._discovered.get(key, (0, ""))[1] != text}
            self._version += bool(changed)
            self._discovered |= {key: (self._version, text) for key, text in changed.items()}
        return {"session": self._session, "version": self._version} if self._version else None

    async def _get_discovered(self, request: web.Request) -> web.Response:
        since = int(request.match_info["since"])
        tiles = [[*key, text] for key, (version, text) in self._discovered.items() if version > since]
        response = web.json_response({"session": self._session, "version": self._version, "side": SIDE, "tiles": tiles})
        response.enable_compression()
        return response

    async def _get_floor(self, _: web.Request) -> web.Response:
        if self._floor is None:
            raise web.HTTPNotFound
        return web.Response(body=self._floor.png, content_type="image/png")

    async def _get_tile(self, request: web.Request) -> web.Response:
        address = [int(request.match_info[name]) for name in "zxy"]
        # In a thread, because a slow disk must not delay orders.
        found = None if self._file is None else await asyncio.to_thread(self._file.tile, *address)
        if found is None:
            raise web.HTTPNotFound
        return web.Response(body=found[0], content_type=found[1])
