"""How a rover that lacks a margin already may still move. Points are complex numbers, m.

It may move in a way that is certain to bring it no nearer, or come nearer by an `Allowance`. A tolerance that was
measured from each tick's position would let slow commands pass, and add up to any distance.
"""

from __future__ import annotations

import cmath
import math
from collections.abc import Callable

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.safety.rules.rovers.body.shape import HEADING_ERROR, NOISE, Travel


def are_behind(offsets: NDArray[np.complex128], course: float, travel: Travel, error: float) -> NDArray[np.bool_]:
    """Return which points a centre cannot approach, if it drives on a `course`, rad, and turns within a `travel`.

    `offsets` lead from the centre to the points, each of which may be anywhere within an `error`; m.
    """
    astern = cmath.rect(1.0, course + 0.5 * (travel.left - travel.right) + math.pi)
    angles = np.abs(np.angle(offsets / astern)) + 0.5 * (travel.left + travel.right) + HEADING_ERROR
    return np.asarray(np.abs(offsets) * np.cos(np.minimum(angles, math.pi)) > error)


class Allowance:
    """The most by which a rover may lack one margin: what it lacked when it first asked, and the odometry's noise."""

    def __init__(self) -> None:
        self._limit: float | None = None  # m

    def limit(self, lack: Callable[[], float]) -> float:
        """Return that bound, m. Only the first call measures the present `lack`, m."""
        if self._limit is None:
            self._limit = lack() + NOISE
        return self._limit

    def renew(self) -> None:
        """Call it when the rover has its margin again, or was put elsewhere."""
        self._limit = None

    @property
    def is_granted(self) -> bool:
        return self._limit is not None
