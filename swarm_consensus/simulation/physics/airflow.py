r"""Downwash and ground effect. docs/physics.md names the sources.

The air below a hovering multirotor is a turbulent jet. At the depth s and the distance r from its axis, both in units
of the distance between opposite rotors, it moves down at

.. math:: u = \frac{U B}{s - s_0} \left(1 + (\sqrt 2 - 1) \frac{r^2}{S^2 (s - s_0)^2}\right)^{-2},

where U is the induced velocity of hover. A rotor in the jet loses thrust in proportion to u, and the body has drag.
The momentum of several jets adds up, and with it the square of u.

At the height h, a rotor of radius R gains the share :math:`k (R / 4 h)^2` of its thrust.
"""

from __future__ import annotations

import math
from typing import Final

import numpy as np

from swarm_consensus.simulation.physics.airframe import Airframe
from swarm_consensus.simulation.physics.rotors import Rotors, body_axes

_DECAY: Final = 10.11  # B
_SPREAD: Final = 0.07668  # S
_ORIGIN: Final = -5.817  # s_0
_SHAPE: Final = math.sqrt(2.0) - 1.0
_THRUST_LOSS: Final = 0.29  # share of thrust lost per U of inflow: 0.07 s/m for a Crazyflie
_GROUND_GAIN: Final = 11.37  # k
_LEAST_HEIGHT: Final = 1.63  # rotor radii, below which the ground effect stays at 27 %
_WIDEST: Final = 6.0  # half-widths from its axis, beyond which the jet has under 0.5 % of its speed and is ignored
_DEEPEST: Final = 100.0  # s beyond which the jet costs a rotor under 3 % of its thrust, and is ignored


def jet_speed(hover: float, span: float, depth: float, aside: float) -> float:
    """Return u, m/s, for U in m/s. The distance between opposite rotors, the depth and r are in m."""
    along = depth / span - _ORIGIN
    ratio = aside / (span * _SPREAD * along)
    falling = 1.0 + _SHAPE * ratio * ratio
    return hover * _DECAY / (along * falling * falling)


class Airflow:
    """The air around the multirotors whose robot indices are `rows`. `frames` are their airframes."""

    def __init__(self, rows: list[int], frames: list[Airframe]) -> None:
        self._rows = rows
        self._spans: list[float] = [2.0 * frame.arm for frame in frames]  # m
        self._sides: list[float] = [frame.side for frame in frames]  # m
        self._radii: list[float] = [frame.rotor_radius for frame in frames]  # m
        self._induced: list[float] = [frame.induced_speed for frame in frames]  # m/s
        self._above: list[list[int]] = [[] for _ in rows]  # the multirotors whose jets may reach each one

    def look_ahead(self, states: list[list[float]], seconds: float) -> None:
        """Find the jets that can reach each multirotor within a time, s. `states` are those of all robots."""
        if len(self._rows) < 2:
            return
        own = np.array([states[row] for row in self._rows])
        x, y, z, spans = own[:, 0], own[:, 1], own[:, 2], np.array(self._spans)
        travel = 4.0 * seconds * float(np.abs(own[:, 7:10]).max())  # m, of a pair
        depth = z - z[:, None] + travel  # m, of the row's multirotor below the column's
        reach = _WIDEST * _SPREAD * (depth - _ORIGIN * spans) + travel + spans[:, None]
        is_near = np.hypot(x - x[:, None], y - y[:, None]) < reach
        below, above = np.nonzero(is_near & (depth > 0.0) & (depth < _DEEPEST * spans))
        self._above = [[] for _ in self._rows]
        for lower, upper in zip(below.tolist(), above.tolist(), strict=True):
            if lower != upper:
                self._above[lower].append(upper)

    def act_on(self, index: int, rotors: Rotors, states: list[list[float]], power: list[bool]) -> None:
        """Set the efficiency and the downwash of one multirotor's rotors. `index` counts within `rows`."""
        state = states[self._rows[index]]
        ratio = 0.25 / max(state[2] / self._radii[index], _LEAST_HEIGHT)
        gain = 1.0 + _GROUND_GAIN * ratio * ratio
        a = b = c = d = centre = 0.0  # (m/s)^2
        for upper in self._above[index]:
            source = states[self._rows[upper]]
            depth = source[2] - state[2]
            if depth <= 0.0 or not power[self._rows[upper]]:
                continue
            (nx, ny, _), (lx, ly, _), _ = body_axes(state)
            side, x, y = self._sides[index], state[0] - source[0], state[1] - source[1]
            centre += self._squared_jet(upper, depth, x, y)
            a += self._squared_jet(upper, depth, x + side * (nx + lx), y + side * (ny + ly))
            b += self._squared_jet(upper, depth, x - side * (nx - lx), y - side * (ny - ly))
            c += self._squared_jet(upper, depth, x - side * (nx + lx), y - side * (ny + ly))
            d += self._squared_jet(upper, depth, x + side * (nx - lx), y + side * (ny - ly))
        loss = _THRUST_LOSS / self._induced[index]
        rotors.downwash = math.sqrt(centre)
        rotors.efficiency = (
            gain * max(1.0 - loss * math.sqrt(a), 0.0),
            gain * max(1.0 - loss * math.sqrt(b), 0.0),
            gain * max(1.0 - loss * math.sqrt(c), 0.0),
            gain * max(1.0 - loss * math.sqrt(d), 0.0),
        )

    def _squared_jet(self, upper: int, depth: float, x: float, y: float) -> float:
        speed = jet_speed(self._induced[upper], self._spans[upper], depth, math.sqrt(x * x + y * y))
        return speed * speed
