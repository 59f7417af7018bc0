"""The ground truth of two rooms with a door between them, in a file that the processes of a test share."""

from __future__ import annotations

import cmath
import math
import time
from pathlib import Path
from typing import Any

import numpy as np

STARTS = {"cart_1": 0j, "cart_2": -0.5 + 2.5j, "cart_3": -0.5 - 2.5j}  # m
WALLS = ([[3, 0.9], [3.2, 0.9], [3.2, 4], [3, 4]], [[3, -4], [3.2, -4], [3.2, -0.9], [3, -0.9]])
DOOR = [[3, -0.9], [3.2, -0.9], [3.2, 0.9], [3, 0.9]]
ACCESS_POINT, COVERAGE = 1.5 + 0j, 6.0  # m
RADIUS, LIDAR_AHEAD, RANGE = 0.3, 0.05, 6.0  # m
BEAMS = 360
OPENS_S = 1.5
_DOOR_ROW = len(STARTS)  # its newest token, 1 if that asks it to open, and since when


def world() -> dict[str, Any]:
    scanner = {"range_m": RANGE, "beams": BEAMS, "position_m": [LIDAR_AHEAD, 0], "min_range_m": 0.05}
    cart = {"kind": "rover", "like": "jackal", "radius_m": RADIUS, "speed_m_s": 0.6, "localisation_m": [0.05, 0]}
    return {
        "file_version": 1,
        "name": "two_rooms",
        "bounds_m": [[-3, -4], [11, 4]],
        "obstacles": [{"polygon_m": wall} for wall in WALLS],
        "zones": [{"name": "gate", "polygon_m": DOOR, "door": True}],
        "vehicles": {"cart": cart | {"scanner": scanner}},
        "radio": {"range_m": COVERAGE, "access_points_m": [[ACCESS_POINT.real, ACCESS_POINT.imag]]},
        "control": {"rate_hz": 10, "separation": "scanner", "starts": "anywhere"},
        "robots": [{"name": name, "vehicle": "cart", "position_m": [at.real, at.imag]} for name, at in STARTS.items()],
        "mission": {"behaviour": "tasks"},
        "agreement": {"computers": ["office"]},
        "security": {"seal": "identity"},
        "operators": [{"name": "ada", "role": "administrator"}, {"name": "wms", "role": "operator"}],
        "duration_s": 300,
    }


class Floor:
    """Rovers are given by their row in `STARTS`. The first to open the file creates it."""

    def __init__(self, path: Path) -> None:
        if not path.exists():
            np.array([*[[at.real, at.imag, 0.0] for at in STARTS.values()], [0.0, 0.0, 0.0]]).tofile(path)
        self._rows = np.memmap(path, float, "r+", shape=(len(STARTS) + 1, 3))
        self._rng = np.random.default_rng(0)

    def place(self, row: int) -> complex:
        return complex(*self._rows[row, :2])

    def heading(self, row: int) -> float:
        return float(self._rows[row, 2])

    def put(self, row: int, place: complex, heading: float) -> None:
        self._rows[row] = place.real, place.imag, heading

    @property
    def is_open(self) -> bool:
        _, opens, since = self._rows[_DOOR_ROW]
        return bool(opens and time.time() > since + OPENS_S)

    def request(self, action: str, token: int) -> bool:
        """Obey a request to the door unless it is outdated, and return whether it has taken effect."""
        newest, opens, since = self._rows[_DOOR_ROW]
        if token < newest:
            return False
        self._rows[_DOOR_ROW] = token, action == "open", since if opens else time.time()
        return action == "close" or self.is_open

    def solids(self) -> list[list[list[float]]]:
        return [*WALLS] if self.is_open else [*WALLS, DOOR]

    def ranges(self, row: int) -> list[float]:
        """Return a scan of the walls, the door and the other rovers, m, from -pi on."""
        lidar = self.place(row) + cmath.rect(LIDAR_AHEAD, self.heading(row))
        back = np.exp(-1j * (self.heading(row) - math.pi + math.tau * np.arange(BEAMS) / BEAMS + 1e-9))[:, None]
        # in the frame of each beam, which points along the real axis
        corners = np.array(self.solids()) @ [1, 1j] - lidar
        start, end = corners.reshape(-1) * back, np.roll(corners, 1, axis=1).reshape(-1) * back
        crossing = start.real - start.imag * (end.real - start.real) / (end.imag - start.imag)
        walls = np.where((start.imag * end.imag <= 0) & (crossing > 0), crossing, np.inf)
        centres = np.array([self.place(other) - lidar for other in range(len(STARTS)) if other != row]) * back
        depth = np.sqrt(np.maximum(RADIUS**2 - centres.imag**2, 0.0))
        rovers = np.where((depth > 0) & (centres.real > 0), centres.real - depth, np.inf)
        nearest = np.hstack((walls, rovers)).min(axis=1) + self._rng.normal(0.0, 0.003, BEAMS)
        return np.where(nearest < RANGE, nearest, np.inf).tolist()
