"""The backgrounds of the console's map: a floor plan, raster tiles, and the map that robots have discovered."""

from __future__ import annotations

import asyncio
import secrets
from pathlib import Path
from typing import Any

import numpy as np
from aiohttp import web

from swarm_consensus.console.tiles import LATITUDE, TileFile, server_of
from swarm_consensus.errors import InputError
from swarm_consensus.evaluation.discovered import digits_of, tiles_of
from swarm_consensus.maps.floor_image import FloorImage, floor_image
from swarm_consensus.motion.mapping.grid import Grid
from swarm_consensus.motion.mapping.tiles import SIDE, Key
from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.scenario import Scenario

SERVER_ZOOM = 19  # the deepest level that is requested from a tile server, unless the user names another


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
