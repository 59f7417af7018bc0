"""How long a rover stands after it was placed or admitted, since others may rely on its being elsewhere, or off."""

from __future__ import annotations

from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.liveness import Liveness
from swarm_consensus.safety.peer_table import PeerTable
from swarm_consensus.safety.rules.rovers.teammates.pairing import Pairing
from swarm_consensus.safety.settings.teammates import TeammateModel


class Arrival:
    """Such knowledge counts for `Pairing.trusted`, unless a robot has shown that it has replaced it.

    Attributes
    ----------
    placed_at
        The tick of the last placement, or the last one before the admission; 0 if there was none.
    """

    def __init__(self, config: SafetyConfig, model: TeammateModel) -> None:
        self._config = config
        self._unmoving = {config.index, model.base, *config.computers}
        self._stands_until = -1  # tick
        self.placed_at = 0

    def update(self, peers: PeerTable, pairing: Pairing, is_admitted: bool) -> bool:
        """Return whether the robot must stand in this tick."""
        liveness = peers.liveness
        tick = int(liveness.tick)
        placed_at = max(peers.placed_at, tick if self._config.anywhere and not is_admitted else 0)
        if placed_at > self.placed_at:
            self.placed_at = placed_at
            self._stands_until = placed_at + pairing.trusted + 1
        if tick + pairing.lasts < self._stands_until and self._is_known(pairing, liveness):
            self._stands_until = max(tick + pairing.lasts, self.placed_at + pairing.keep)
        return tick <= self._stands_until

    def _is_known(self, pairing: Pairing, liveness: Liveness) -> bool:
        """Return whether every robot that may move has the new position. Only a quorum knows who has joined."""
        if not (liveness.has_quorum and liveness.lease.is_granted(self.placed_at + 1)):
            return False
        others = [robot for robot in range(len(self._config.roster)) if robot not in self._unmoving]
        return all(pairing.is_known_to(robot, self.placed_at) or liveness.needs_admission(robot) for robot in others)
