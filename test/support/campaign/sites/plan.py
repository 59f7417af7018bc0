"""What happens on a site, apart from its world file."""

from __future__ import annotations

import math
from dataclasses import dataclass
from typing import Any, Literal

GATEWAY = "office"  # the operator as whom the gateway signs


@dataclass(frozen=True)
class PowerCut:
    """Times are in s.

    - ``robot``: one robot is off until a person restarts it.
    - ``mains``: the access points and the computer are off, and the robots drive on.
    - ``all``: the robots are off too, and start by themselves.
    """

    kind: Literal["robot", "mains", "all"]
    from_s: float
    until_s: float = math.inf
    robot: int = 0


@dataclass(frozen=True)
class Plan:
    """The orders and the faults. Times are in s."""

    order_every_s: float
    jam_s: float  # from when the door does not open, until a person repairs it
    aisle: str  # the zone that a person closes
    closed_s: tuple[float, float]
    power_cuts: tuple[PowerCut, ...]
    failing: int  # the robot that fails for good
    failure_s: float
    retires: bool  # with ``starts: anywhere``, that robot is retired as well as declared away
    reaction_s: float  # from an alarm until a person is there
    stay_s: float = 0.0  # at each stop, beside the action
    due_s: tuple[int, ...] = ()  # deadlines, of which half of the orders get one
    shift_s: float | None = None  # when the orders end; None: with the faults, and only a few are open at a time

    def computer_faults(self, world: dict[str, Any]) -> list[dict[str, Any]]:
        """Return the world file's part of the power cuts."""
        return [
            {"robot": name, "crash_s": cut.from_s, "restart_s": cut.until_s}
            for name in world["agreement"].get("computers", ())
            for cut in self.power_cuts
            if cut.kind != "robot"
        ]
