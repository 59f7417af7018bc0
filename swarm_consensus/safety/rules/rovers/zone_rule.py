"""The rule for zones: it keeps a robot out of those that it may not enter, and within the speed limits of all (S17)."""

from __future__ import annotations

import math

from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.filter import SafetyFilter
from swarm_consensus.safety.limits import SpeedRule
from swarm_consensus.safety.rule import Measurement, Rule, RuleRow, SpeedCaps
from swarm_consensus.safety.rules.rovers.rule import RoverRule
from swarm_consensus.safety.rules.rovers.zones import ZoneMap
from swarm_consensus.safety.vehicle import RESERVE
from swarm_consensus.utilities.arrays import Vector


class ZoneRule(Rule):
    """`zones` are those of the site in force. An update of the site replaces them."""

    def __init__(self, safety: SafetyFilter) -> None:
        super().__init__(RuleRow.ZONES, SpeedRule.ZONE)
        self._safety = safety
        self._own = safety.peers.here
        self._rover = safety.find(RoverRule)
        self.zones = self._mapped()
        if safety.has_observed and self.zones.speed_limits is not None:
            self.zones.speed_limits.follow_site(is_first=True)

    def _mapped(self) -> ZoneMap:
        config = self._safety.config
        momentum = None if self._rover is None else self._rover.body.momentum
        speed = config.roster[config.index].speed
        return ZoneMap(config.zones, config.vehicle, speed, config.period, config.gain, momentum)

    def follow_site(self) -> None:
        self._rover = self._safety.find(RoverRule)
        before = self.zones
        if before.zones == self._safety.config.zones:
            return
        self.zones = self._mapped()
        if before.speed_limits is not None:  # it knows the recent commands
            self.zones.speed_limits = before.speed_limits
        if self._safety.has_observed and self.zones.speed_limits is not None:
            self.zones.speed_limits.follow_site(is_first=before.speed_limits is None)

    def observe(self, vehicle: Measurement) -> None:
        self.zones.observe(self._own, vehicle.position, self._safety.excess.total)
        if self.zones.speed_limits is not None:
            self.zones.speed_limits.follow_course(None if self._rover is None else self._rover.body.heading)

    def limit_speed(self, caps: SpeedCaps) -> None:
        limits = self.zones.speed_limits
        if limits is not None:
            caps.planned = min(caps.planned, limits.pace)
            caps.setpoint = min(caps.setpoint, limits.pace)
            caps.tracking = min(caps.tracking, limits.command_limit / RESERVE)  # the gate would slow a turn down too

    def constrain(self, into: Constraints) -> None:
        self.zones.keep(into, self._own)

    def must_stand(self) -> bool:
        is_in_door: bool = self.zones.must_stand
        return is_in_door

    def let_through(self, linear: Vector, yaw_rate: float, share: float) -> float:
        limits = self.zones.speed_limits
        return share if limits is None else limits.let_through(linear, yaw_rate, share)

    def note_command(self, linear: Vector, yaw_rate: float, share: float) -> None:
        if self.zones.speed_limits is not None:
            self.zones.speed_limits.note_command(linear, yaw_rate, share)

    def reported_speed(self) -> float:
        limits = self.zones.speed_limits
        return math.inf if limits is None else limits.pace
