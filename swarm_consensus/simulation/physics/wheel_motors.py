"""The wheel motors of rovers that have a `wheel_speed`.

A motor does not saturate: it refuses a goal above its limit, and keeps its last one. The DYNAMIXEL XL430-W250 of a
TurtleBot 3 Burger does so, and the board's firmware (OpenCR 68ec75d8) passes such goals on.
"""

from __future__ import annotations

from collections.abc import Sequence

from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.utilities.arrays import Array

_ROUNDING = 1e-6  # m/s, far below a motor's resolution


class WheelGoals:
    """Keeps the goal of each wheel. `models` are those of all robots."""

    def __init__(self, models: Sequence[VehicleModel]) -> None:
        self._models = {row: model for row, model in enumerate(models) if model.track}
        self._goals = dict.fromkeys(self._models, (0.0, 0.0))  # m/s, left and right

    def accepted(self, commands: Array) -> Array:
        """Return the commands that the wheels execute, (n, 4), given those sent to the vehicles, (n, 4)."""
        if not self._models:
            return commands
        executed = commands.copy()
        for row, model in self._models.items():
            forward, _, _, turn = commands[row].tolist()
            aside, most = 0.5 * model.track * turn, model.wheel_speed + _ROUNDING
            asked, kept = (forward - aside, forward + aside), self._goals[row]
            left, right = (new if abs(new) <= most else old for new, old in zip(asked, kept, strict=True))
            self._goals[row] = (left, right)
            if (left, right) != asked:
                executed[row, 0] = 0.5 * (left + right)
                executed[row, 3] = (right - left) / model.track
        return executed
