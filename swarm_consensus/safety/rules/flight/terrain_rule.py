"""S15: the rule that keeps a drone between the floor and the ceiling of its `terrain`."""

from __future__ import annotations

import math

from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.filter import SafetyFilter
from swarm_consensus.safety.lookahead import Lookahead
from swarm_consensus.safety.rule import Measurement, Rule, RuleRow
from swarm_consensus.safety.rules.flight.terrain import HeightLimits


class TerrainRule(Rule):
    def __init__(self, safety: SafetyFilter) -> None:
        super().__init__(RuleRow.TERRAIN)
        config = safety.config
        assert config.terrain is not None
        self._safety = safety
        self._gain = Lookahead(config).gain
        self.ground = HeightLimits(config.terrain, config.vehicle, config.roster[config.index].speed, config.period)

    def observe(self, vehicle: Measurement) -> None:
        excess = self._safety.excess
        self.ground.widen(excess.tracking + excess.horizontal, excess.tracking + excess.vertical)

    def constrain(self, into: Constraints) -> None:
        self.ground.lands = self._safety.altitude.band[0] == -math.inf
        self.ground.keep(into, self._safety.peers.here, self._gain)
