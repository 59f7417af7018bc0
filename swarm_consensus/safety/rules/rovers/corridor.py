"""The approach corridor of a station, in which a rover may come closer to walls than its wall clearance.

A rover is *in* a corridor from a request or a placement there, until it has left through the entrance. Meanwhile its
segment stays in the corridor's rectangle, and its speed is limited. `SweepCheck` keeps its body from everything but the
station. See "Approach corridors" in docs/specification/collisions.md.
"""

from __future__ import annotations

import math
from typing import Final

from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.filter import SafetyFilter
from swarm_consensus.safety.limits import Limit, SpeedRule
from swarm_consensus.safety.lookahead import Lookahead
from swarm_consensus.safety.rule import Measurement, Rule, RuleRow, SpeedCaps
from swarm_consensus.safety.rules.rovers.speed_limits import COMMAND
from swarm_consensus.safety.settings.corridor import HALF_WIDTH, MOUTH, ApproachCorridor, overrun
from swarm_consensus.safety.span import RobotPlace

SPEED: Final = 0.3  # m/s, that neither the setpoint nor any point of the body exceeds in a corridor
_EDGE: Final = 0.05  # m beyond the rectangle, within which a placed robot counts as inside
_LIMIT: Final = Limit("corridor")


class CorridorRule(Rule):
    """One rover's state.

    Attributes
    ----------
    requested
        The corridor that the rover wants to enter or to stay in. Set it in each tick.
    active
        The corridor that the rover is in, or None.
    """

    def __init__(self, safety: SafetyFilter) -> None:
        super().__init__(RuleRow.APPROACH_CORRIDOR, SpeedRule.CORRIDOR)
        vehicle = safety.config.vehicle
        self._config = safety.config
        self._own = safety.peers.here
        self._gain = Lookahead(safety.config).gain
        self._end: float = vehicle.offset + overrun(vehicle)  # m beyond the pose, of the setpoint
        self._is_placed = True  # since the last update
        self.requested: ApproachCorridor | None = None
        self.active: ApproachCorridor | None = None

    def note_placement(self) -> None:
        self._is_placed = True

    def observe(self, vehicle: Measurement) -> None:
        corridors, own = self._config.corridors, self._own
        if not corridors:
            return
        if self._is_placed:
            inside = [each for each in corridors if self._contains(each, own, _EDGE, 0.0)]
            self.active = inside[0] if inside else None
            self._is_placed = False
        active, requested = self.active, self.requested
        if active is None:
            if requested in corridors and requested is not None and self._contains(requested, own, 0.0, MOUTH):
                self.active = requested
        elif requested != active and max([ahead for ahead, _ in _ends(active, own)]) <= -active.length:
            self.active = None

    def _contains(self, corridor: ApproachCorridor, own: RobotPlace, edge: float, behind: float) -> bool:
        first, last = -corridor.length - behind, self._end + edge
        return all(first < ahead <= last and abs(left) <= HALF_WIDTH + edge for ahead, left in _ends(corridor, own))

    def limit_speed(self, caps: SpeedCaps) -> None:
        if self.active is not None:
            caps.setpoint = min(caps.setpoint, SPEED)
            caps.command = min(caps.command, SPEED)
            caps.body = min(caps.body, COMMAND * SPEED)

    def reported_speed(self) -> float:
        """The status names the corridor, whatever else limits the speed in it."""
        return math.inf if self.active is None else -math.inf

    def constrain(self, into: Constraints) -> None:
        """Keep the setpoint between the sides and before the end. The tail follows it within that convex set."""
        corridor, own, gain = self.active, self._own, self._gain
        if corridor is None:
            return
        ahead, left = corridor.coordinates(own.x, own.y)
        cosine, sine = math.cos(corridor.heading), math.sin(corridor.heading)
        into.add(cosine, sine, 0.0, 0.0, gain * max(self._end - ahead, 0.0), _LIMIT)
        into.add(-sine, cosine, 0.0, 0.0, gain * max(HALF_WIDTH - left, 0.0), _LIMIT)
        into.add(sine, -cosine, 0.0, 0.0, gain * max(HALF_WIDTH + left, 0.0), _LIMIT)


def _ends(corridor: ApproachCorridor, own: RobotPlace) -> list[tuple[float, float]]:
    return [corridor.coordinates(own.x, own.y), corridor.coordinates(own.u, own.v)]
