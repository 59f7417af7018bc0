"""What the system that charges a robot and the systems that give it work know of each other."""

from __future__ import annotations

import math


class EnergyState:
    """A robot without docks keeps the initial values.

    Attributes
    ----------
    charge
        The last reported state of charge, 0 to 1. A battery may report only every few seconds.
    spare
        The energy above the reserve at which the robot must go to a dock, J; infinite while it is unknown.
    must_charge
        Whether the robot is on a required visit to a dock: from reaching its reserve until it has left the dock.
    is_idle
        Set by the system that gives it work. An idle robot charges early on a slot that no other robot needs.
    """

    def __init__(self) -> None:
        self.charge = 1.0
        self.spare = math.inf
        self.must_charge = False
        self.is_idle = False
