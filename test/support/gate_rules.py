"""Rules that put one check into a gate, for tests that feed that check themselves."""

from __future__ import annotations

from swarm_consensus.safety.rule import Rule
from swarm_consensus.safety.rules.rovers.body.check import SweepCheck
from swarm_consensus.safety.rules.rovers.speed_limits import SpeedLimits


class OnlyCommands(Rule):
    def __init__(self, check: SweepCheck | SpeedLimits) -> None:
        super().__init__()
        self._check = check

    def let_through(self, linear, yaw_rate, share):
        return self._check.let_through(linear, yaw_rate, share)

    def note_command(self, linear, yaw_rate, share):
        self._check.note_command(linear, yaw_rate, share)
