"""S11: a robot with scanners stays within the space that they have shown to be free, and is slow among people."""

from __future__ import annotations

import math
from collections.abc import Callable
from functools import partial
from typing import Final

from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.filter import SafetyFilter
from swarm_consensus.safety.limits import UNSEEN, Limit, SpeedRule
from swarm_consensus.safety.lookahead import Lookahead
from swarm_consensus.safety.reasons import Hold
from swarm_consensus.safety.rule import Measurement, Rule, RuleRow, SpeedCaps
from swarm_consensus.safety.rules.scans.overhang import shows
from swarm_consensus.safety.rules.scans.perception import Perception
from swarm_consensus.safety.scan import Scan
from swarm_consensus.safety.span import RobotPlace
from swarm_consensus.safety.vehicle import RESERVE

_PEOPLE: Final = Limit("people")


class ScanRule(Rule):
    """Gives the outline of the free space to the rule for walls, unless the vehicle is away from its segment.

    Attributes
    ----------
    used
        This tick's scans, as the shield uses them.
    has_forgotten
        The earlier scans were discarded in this tick.
    lacks_clearance
        Returns whether only the circle within the body is known to be free, instead of the clearance.
    """

    def __init__(self, safety: SafetyFilter) -> None:
        super().__init__(RuleRow.SCANS, SpeedRule.PEOPLE)
        self._config = safety.config
        self._own = safety.peers.here
        self._walls = safety.walls
        self._lookahead = Lookahead(safety.config)
        self.perception = Perception(safety.config, safety.walls.lookout)
        safety.peers.silent.is_sensed = partial(shows, safety.config)
        self.used: list[Scan] = []
        self.has_forgotten = False
        self.lacks_clearance: Callable[[], bool] | None = None

    def observe(self, vehicle: Measurement) -> None:
        perception, walls = self.perception, self._walls
        if not perception.has_scanners:
            return
        is_off = vehicle.stopping_point is not None
        was_off = walls.sensed is None
        usable = perception.receive(vehicle.tick, vehicle.scans)
        self.has_forgotten = not vehicle.is_controlled or is_off != was_off or (is_off and bool(usable))
        if self.has_forgotten:
            perception.forget()
        free = walls.clearance
        if self.lacks_clearance is not None and self.lacks_clearance():
            free = self._config.vehicle.inner_radius
        margin = walls.clearance - free + (0.0 if walls.margin is None else walls.margin.widest)
        self.used = perception.update(usable, vehicle.stopping_point or self._own, free, margin)
        walls.sensed = None if is_off else perception.outline

    def limit_speed(self, caps: SpeedCaps) -> None:
        people = self.perception.people
        if people is None:
            return
        caps.setpoint = min(caps.setpoint, people.pace)
        if people.slows:
            caps.tracking = min(caps.tracking, people.speed / RESERVE)  # the vehicle does not catch up among people
            caps.label = _PEOPLE
            caps.labelled_speed = people.speed

    def reported_speed(self) -> float:
        people = self.perception.people
        return math.inf if people is None or self._config.vehicle.dims == 3 else people.speed

    def constraints_at(self, place: RobotPlace) -> Constraints:
        """Return the constraints of the scans alone, for a vehicle at a `place` that is away from its setpoint."""
        config, outline, clearance = self._config, self.perception.outline, self._walls.clearance
        into = Constraints(config.vehicle.dims, config.roster[config.index].speed)
        outline.measure(place, clearance + self._lookahead.horizon)
        outline.keep_clear(into, clearance, self._lookahead.gain)
        return into


class ScanFaultRule(Rule):
    """Allows no horizontal motion while a scanner's last scan is stale or unusable. A drone may still land."""

    def __init__(self, safety: SafetyFilter) -> None:
        super().__init__(RuleRow.SCAN_FAULT)
        self._walls = safety.walls
        self._perception = safety.get(ScanRule).perception

    def fault(self) -> Hold | None:
        return self._perception.fault

    def constrain(self, into: Constraints) -> None:
        if self._perception.fault is not None and self._walls.sensed is not None:
            into.add_stop(UNSEEN)
