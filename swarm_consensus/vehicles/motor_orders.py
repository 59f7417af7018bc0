"""What a robot's node says of its motors, as the driver of its vehicle heeds it: when a flight begins, and ends."""

from __future__ import annotations

import math
from collections.abc import Iterator

FRESH_S = 0.25  # age of a velocity that is still obeyed
SURE_S = 2.0  # for which it must have been ordered to arm: a node that just began may not know of a later order
DEAF_S = 3.0  # since the last status of the robot's node, which comes twice a second
_STANDING = "on the ground, disarmed"


class MotorOrders:
    """What the robot's node said last, and when."""

    def __init__(self) -> None:
        self.word = ""  # `armed`, `disarming`, `disarmed`, or nothing
        self.commanded = -math.inf  # when its last velocity came, s
        self.spent = False  # the vehicle flew by this order, and was not ordered anew since
        self._heard = self._new = -math.inf  # when it was said last, and since when it is

    def hear(self, word: str, now: float) -> None:
        """Take in what it says, at a time, s."""
        if word != self.word:
            self._new = now
        self.word, self._heard = word, now
        if word in ("disarming", "disarmed"):
            self.spent = False

    def stands(self, now: float) -> bool:
        """Tell whether the order is ``armed`` and the robot's node has repeated it recently."""
        return self.word == "armed" and now - self._heard <= DEAF_S

    def missing(self, now: float) -> Iterator[str]:
        """Say what a flight waits for."""
        if now - self._heard > DEAF_S:
            yield f"{_STANDING}: waits for the robot's node"
        if not self.word:
            yield f"{_STANDING}: waits for an order, and the world file names no operators who could give one"
        if self.word != "armed" or now - self._new < SURE_S:
            yield f"{_STANDING}: waits for an order"
        if self.spent:
            yield f"{_STANDING}: to fly again it must be ordered to disarm, then to arm"
        if now - self.commanded > FRESH_S:
            yield f"{_STANDING}: waits for velocities of the robot's node"
