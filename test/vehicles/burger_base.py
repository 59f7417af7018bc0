"""A stand-in for the path from a TurtleBot 3 Burger's ``cmd_vel`` to its wheels.

turtlebot3_node 2.3.6 sends whole hundredths. The board (OpenCR 68ec75d8) limits speed and turn separately, and each
wheel's goal to 337 units. The motor, an XL430-W250, refuses a goal above its Velocity Limit and keeps the last one.
"""

from __future__ import annotations

import math

import numpy as np

HALF_AXLE_M = 0.08
_UNITS = 1263.633  # of a goal, per m/s
_BOARD_M_S = 0.033 * math.tau * 61 / 60  # the wheel's radius, at 61 rpm
_BOARD_LIMIT, _MOTOR_LIMIT = 337, 265


class BurgerBase:
    def __init__(self) -> None:
        self.refused = 0  # commands of which a motor has refused its part
        self._goals = np.zeros(2)

    def wheels(self, forward: float, yaw_rate: float) -> np.ndarray:
        """Take a command, m/s and rad/s, and return the goals of the left and the right wheel, m/s."""
        sent = np.trunc([100.0 * forward, 100.0 * yaw_rate]) / 100.0
        ahead, aside = np.clip(sent * [1.0, HALF_AXLE_M], -_BOARD_M_S, _BOARD_M_S)
        asked = np.trunc(np.clip(_UNITS * np.array([ahead - aside, ahead + aside]), -_BOARD_LIMIT, _BOARD_LIMIT))
        is_refused = abs(asked) > _MOTOR_LIMIT
        self.refused += bool(is_refused.any())
        self._goals = np.where(is_refused, self._goals, asked)
        return self._goals / _UNITS
