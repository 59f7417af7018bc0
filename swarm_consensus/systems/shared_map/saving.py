"""Saves a robot's discovered map at shutdown, without replacing one that shows more of the site."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING

import numpy as np

from swarm_consensus.motion.mapping.grid import GREYS, NAV2_FILES, Grid
from swarm_consensus.motion.mapping.tiles import UNKNOWN

if TYPE_CHECKING:
    from swarm_consensus.robot.disk import Disk

LATEST_FILES = ("latest_map.yaml", "latest_map.pgm")
_COVERED = 0.98  # least share of a map that its successor must know; two runs never see quite the same cells
_PLACE = re.compile(rb"resolution: (\d{1,3}(?:\.\d+)?)\norigin: \[(-?\d{1,9}\.\d), (-?\d{1,9}\.\d), 0\]\n")
_HEADER = re.compile(rb"P5\n(\d{1,9}) (\d{1,9})\n255\n")


def save_map(disk: Disk, grid: Grid) -> None:
    """Write ``map.yaml`` if the grid covers what that map shows, and else ``latest_map.yaml``."""
    plan, image = (disk.load(name) for name in NAV2_FILES)
    replaces = (plan is None and image is None) or _covers(grid, plan or b"", image or b"")
    for name, data in grid.nav2_files(NAV2_FILES if replaces else LATEST_FILES).items():
        disk.save(name, data)
    for name in LATEST_FILES if replaces and plan is not None else ():
        disk.remove(name)


def _covers(grid: Grid, plan: bytes, image: bytes) -> bool:
    """Return whether a grid knows the known cells of a saved map; False if a robot has not written those files."""
    place, header = _PLACE.search(plan), _HEADER.match(image)
    if place is None or header is None:
        return False
    (resolution, west, south), (width, height) = map(float, place.groups()), map(int, header.groups())
    pixels = np.frombuffer(image, dtype=np.uint8, offset=header.end())
    if len(pixels) != width * height:
        return False
    was_known = GREYS[UNKNOWN] != pixels.reshape(height, width)[::-1].T
    columns, rows = (
        np.floor((start - origin + resolution * (np.arange(count) + 0.5)) / grid.resolution).clip(-1, size).astype(int)
        for start, origin, count, size in zip(
            (west, south), grid.origin, was_known.shape, grid.cells.shape, strict=True
        )
    )
    is_known = np.pad(grid.cells != UNKNOWN, 1)[np.ix_(columns + 1, rows + 1)]  # the border stands for all outside
    return bool(np.count_nonzero(was_known & is_known) >= _COVERED * np.count_nonzero(was_known))
