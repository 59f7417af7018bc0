"""The camera of pictures and videos, which looks north and down at the world."""

from __future__ import annotations

import math
from dataclasses import dataclass

import numpy as np

from swarm_consensus.utilities.arrays import Array

PITCH = math.radians(55.0)  # below the horizon
VIEW = math.radians(25.0)  # vertical field of view; in a narrow one, equal distances look nearly equal
_RIGHT = np.array([1.0, 0.0, 0.0])
_DOWN = np.array([0.0, -math.sin(PITCH), -math.cos(PITCH)])
_AHEAD = np.array([0.0, math.cos(PITCH), -math.sin(PITCH)])
_AXES = np.column_stack((_RIGHT, _DOWN, _AHEAD))
_FILLED = 0.92  # share of the picture's width and height that the subject may fill
_NEAREST = 1e-3  # m, depth to which points behind the camera are moved


@dataclass(frozen=True, slots=True)
class Camera:
    """A pinhole camera. The size of its picture is in pixels."""

    eye: tuple[float, float, float]  # m
    width: int
    height: int

    @classmethod
    def showing(cls, points: Array, width: int, height: int, view: float = VIEW) -> Camera:
        """Return the nearest camera that has all points, (k, 3) m, in its picture, with the given field of view."""
        seen = points @ _AXES
        slope = _FILLED * math.tan(0.5 * view) * np.array([width / height, 1.0])
        # A point is in view if |aside - eye's aside| <= slope * (depth - eye's depth), across and down the picture.
        upper = (seen[:, :2] - slope * seen[:, 2:]).max(axis=0)
        lower = (seen[:, :2] + slope * seen[:, 2:]).min(axis=0)
        depth = ((lower - upper) / (2.0 * slope)).min()
        x, y, z = (_AXES @ np.append(0.5 * (upper + lower), depth)).tolist()
        return cls((x, y, z), width, height)

    def pixels(self, points: Array) -> Array:
        """Project points, (..., 3) m, to pixels from the upper left corner, (..., 2)."""
        aside = (points - self.eye) @ _AXES[:, :2]
        return np.asarray(aside * self.scale(points)[..., None] + (0.5 * self.width, 0.5 * self.height))

    def scale(self, points: Array) -> Array:
        """Return the pixels per metre at points, (..., 3) m."""
        depth = np.maximum((points - self.eye) @ _AHEAD, _NEAREST)
        return np.asarray(0.5 * self.height / math.tan(0.5 * VIEW) / depth)

    @property
    def target(self) -> Array:
        """The point of the ground in the middle of the picture, (3,) m."""
        return np.asarray(self.eye + _AHEAD * self.eye[2] / math.sin(PITCH))

    @property
    def ground(self) -> tuple[float, float, float, float]:
        """West, south, east and north of the ground on which something visible can stand, m."""
        x, y, z = self.eye
        reach = z / math.tan(PITCH - 0.5 * VIEW)
        aside = math.hypot(reach, z) * math.tan(0.5 * VIEW) * self.width / self.height
        return x - aside, y, x + aside, y + reach
