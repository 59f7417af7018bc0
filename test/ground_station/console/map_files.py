"""Worlds, floor plans and tile files for the tests of the map."""

from __future__ import annotations

import sqlite3
from collections.abc import Mapping
from contextlib import closing
from pathlib import Path
from typing import Any

import numpy as np
from PIL import Image

from swarm_consensus.scenario import Origin, Radio, Robot, Scenario

ORIGIN = Origin(latitude_deg=60.0, longitude_deg=10.0)


def site(**changes: Any) -> Scenario:
    keys = {"bounds_m": [[-20.0, -15.0], [20.0, 15.0]], "origin": ORIGIN} | changes
    robot = Robot(name="a", vehicle="rover", position_m=[0.0, 0.0])
    return Scenario(file_version=1, name="site", radio=Radio(range_m=9.0), robots=[robot], duration_s=1.0, **keys)


def floor_plan(folder: Path, yaw: float = 0.5) -> Path:
    """Write a room of 10 x 6 m with its corner at [-3, -2]. A pillar stands 7 to 8 m along it and 4 to 5 m across."""
    pixels = np.zeros((60, 100), np.uint8)
    pixels[2:-2, 2:-2] = 254
    pixels[10:20, 70:80] = 0
    Image.fromarray(pixels).save(folder / "room.pgm")
    (folder / "room.yaml").write_text(f"image: room.pgm\nresolution: 0.1\norigin: [-3, -2, {yaw}]\n")
    return folder / "room.yaml"


def tile_file(path: Path, tiles: Mapping[tuple[int, int, int], bytes]) -> Path:
    """Write an MBTiles file from images by zoom level, column and row from the south."""
    with closing(sqlite3.connect(path)) as file, file:
        file.execute("CREATE TABLE metadata (name text, value text)")
        file.execute("CREATE TABLE tiles (zoom_level integer, tile_column integer, tile_row integer, tile_data blob)")
        file.execute("INSERT INTO metadata VALUES ('attribution', '<a href=x>&copy; Mappers</a> &lt;i&gt;')")
        file.executemany("INSERT INTO tiles VALUES (?, ?, ?, ?)", [(*key, data) for key, data in tiles.items()])
    return path
