"""Byzantine fault-tolerant decisions on one robot."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from swarm_consensus.network.keys import KeyFault
from swarm_consensus.robot.intents import Intent, Source
from swarm_consensus.robot.plugins.component import SystemComponent
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.systems.decisions.decisions import Decisions, DecisionsConfig, Keys
from swarm_consensus.systems.shared_log.relay import relay_of
from swarm_consensus.utilities.arrays import Array


class DecisionsComponent(SystemComponent):
    """Raises `KeyFault` without a key to sign votes with, or without the other robots' keys."""

    binding = True
    source = Source.DECISION

    def __init__(self, settings: DecisionsConfig, robot: RobotContext) -> None:
        config, secrets = robot.config, robot.secrets
        if config.trust is None or secrets is None:
            raise KeyFault("decisions need signed votes, but this robot has no key")
        keys = Keys(secrets.key, tuple(identity.key for identity in config.trust.roster))
        relay = relay_of(robot, settings.mesh)
        self.decisions = Decisions(config.index, settings, keys, relay.mesh, robot.disk, config.fence, config.obstacles)
        # first, because the log counts what it cannot decode as a fault
        relay.readers.insert(0, self.decisions.take_in)
        self._robot = robot

    def act(self, position: Array | None) -> None:
        """Vote, once the robot has a position."""
        if position is not None:
            self.decisions.start(position)
            self.decisions.act()

    def reason_to_hold(self) -> str | None:
        """Wait for the decision, unless the robot is descending."""
        return None if self._robot.active_orders.descends else self.decisions.reason_to_hold()

    def intent(self) -> Intent | None:
        place = self.decisions.place
        return None if place is None else Intent(agreed_goal=place)

    def status(self) -> Mapping[str, Any]:
        return {"reports": self.decisions.status(self._robot.config.names)}
