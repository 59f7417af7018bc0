"""A software rasteriser with a depth buffer, for machines without a GPU or a rendering engine."""

from __future__ import annotations

import math

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.arrays import Array

_LIGHT = np.array([4.0, -6.0, 10.0]) / math.sqrt(152.0)  # direction towards the light
_SHADE = 0.55  # brightness of an unlit face
_FINE = 2  # supersampling factor per axis, for anti-aliasing


class Canvas:
    """Renders convex faces through a pinhole camera.

    The camera is at `eye` and looks at `target`, both (3,) m, but not straight down. `view` is the vertical field of
    view, rad. `width` and `height` are in pixels. `ground` is the colour of the plane z = 0, RGB from 0 to 1.
    """

    def __init__(self, eye: Array, target: Array, view: float, width: int, height: int, ground: Array) -> None:
        ahead = (target - eye) / np.linalg.norm(target - eye)
        right = np.cross(ahead, [0.0, 0.0, 1.0])
        right /= np.linalg.norm(right)
        self._eye, self._axes = eye, np.stack((right, np.cross(ahead, right), ahead), axis=-1)  # right, down, ahead
        self._lens = 0.5 * height * _FINE / math.tan(0.5 * view)  # focal length, pixels
        self._middle = 0.5 * _FINE * np.array([width, height])
        x = (np.arange(width * _FINE) + 0.5 - self._middle[0]) / self._lens
        y = (np.arange(height * _FINE) + 0.5 - self._middle[1]) / self._lens
        self._rays = x, y  # ray coordinates of columns and rows, at depth 1
        up = self._axes[2]
        nearness = -(up[0] * x + up[1] * y[:, None] + up[2]) / eye[2]
        self._nearness = np.maximum(nearness, 0.0)  # 1/m, inverse depth of each pixel
        self._pixels = np.broadcast_to(ground, (*nearness.shape, 3)).astype(np.float32)

    def copy(self) -> Canvas:
        """Return an independent copy to draw on."""
        other = object.__new__(Canvas)
        other.__dict__.update(self.__dict__, _nearness=self._nearness.copy(), _pixels=self._pixels.copy())
        return other

    def paint(self, corners: Array, colour: Array) -> None:
        """Draw a face with depth testing and back-face culling.

        `corners`, (k, 3) m, form a planar convex polygon, counter-clockwise from outside. `colour` is RGB from 0 to 1,
        in full light.
        """
        seen = (corners - self._eye) @ self._axes
        out = np.cross(corners[1] - corners[0], corners[2] - corners[1])
        size = float(np.linalg.norm(out))
        normal = out @ self._axes
        distance = float(normal @ seen[0])
        if distance >= 0.0 or size == 0.0 or seen[:, 2].min() <= 1e-3:
            return
        places = seen[:, :2] / seen[:, 2:] * self._lens + self._middle
        low = np.maximum(np.floor(places.min(axis=0)), 0.0).astype(int)
        high = np.minimum(np.ceil(places.max(axis=0)), 2.0 * self._middle).astype(int)
        if (low >= high).any():
            return
        part = slice(low[1], high[1]), slice(low[0], high[0])
        x, y = self._rays[0][part[1]], self._rays[1][part[0], None]
        nearness = (normal[0] * x + normal[1] * y + normal[2]) / distance
        covered = nearness > self._nearness[part]
        flat = seen[:, :2] / seen[:, 2:]
        for (ax, ay), (bx, by) in zip(flat, np.roll(flat, -1, axis=0), strict=True):
            covered &= (bx - ax) * (y - ay) <= (by - ay) * (x - ax)  # y points down, which reverses the winding
        light = _SHADE + (1.0 - _SHADE) * max(0.0, float(out @ _LIGHT) / size)
        self._nearness[part][covered] = nearness[covered]
        self._pixels[part][covered] = light * colour

    def picture(self) -> NDArray[np.uint8]:
        """Return the image, shape (height, width, 3)."""
        rows, columns, _ = self._pixels.shape
        fine = self._pixels.reshape(rows // _FINE, _FINE, columns // _FINE, _FINE, 3)
        return np.asarray(255.0 * fine.mean(axis=(1, 3)) + 0.5).astype(np.uint8)
