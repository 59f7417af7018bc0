"""Turns the grid of a benchmark for multi-agent path finding into a site for rovers.

A cell is 1.5 m wide, so a passage of one cell fits one `CART` and not two. A step is one cell at full speed, 1.5 s.
The rovers are kinematic, have a radius of 0.25 m and a tracking error bound of 0.2 m, tick at 10 Hz, are all in radio
range and lose 10 % of their packets.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import groupby
from typing import Any

import _support  # noqa: F401
from experiments.large_fleets import CART

CELL = 1.5  # m
STEP = CELL / CART["speed_m_s"]  # s


class GridSite:
    """`lines` are the rows from the top, in which the character `shelf` is an obstacle."""

    def __init__(self, lines: Sequence[str], shelf: str) -> None:
        self._lines = lines
        self._shelf = shelf

    def place(self, column: float, row: float) -> list[float]:
        return [round(CELL * (column + 0.5), 2), round(CELL * (len(self._lines) - row - 0.5), 2)]

    def places(self, mark: str) -> list[list[float]]:
        return [self.place(x, y) for y, line in enumerate(self._lines) for x, cell in enumerate(line) if cell == mark]

    def _shelves(self) -> Iterator[list[list[float]]]:
        for y, line in enumerate(self._lines):
            west = -0.5
            for mark, run in groupby(line):
                east = west + len(list(run))
                if mark == self._shelf:
                    corners = (west, y - 0.5), (east, y - 0.5), (east, y + 0.5), (west, y + 0.5)
                    yield [self.place(*corner) for corner in corners]
                west = east

    def world(
        self, starts: Sequence[list[float]], tasks: list[dict[str, Any]], steps: float, range_m: float
    ) -> dict[str, Any]:
        return {
            "file_version": 1,
            "name": "grid",
            "bounds_m": [[0, 0], [CELL * len(self._lines[0]), CELL * len(self._lines)]],
            "obstacles": [{"polygon_m": corners} for corners in self._shelves()],
            "radio": {"range_m": range_m, "loss": 0.1},
            "robots": [{"name": f"bot_{i}", "vehicle": "cart", "position_m": at} for i, at in enumerate(starts)],
            "mission": {"behaviour": "tasks"},
            "agreement": {},
            "vehicles": {"cart": CART},
            "tasks": tasks,
            "control": {"rate_hz": 10},
            "expect": {"contacts": 0},
            "duration_s": STEP * steps,
        }
