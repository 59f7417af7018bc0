"""Decisions among robots of which some may be captured, as a part of one robot."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from swarm_consensus.arrays import Array
from swarm_consensus.network.keys import KeyFault
from swarm_consensus.robot.part import SystemComponent
from swarm_consensus.robot.robot_context import RobotContext
from swarm_consensus.systems.decisions.decisions import Decisions, DecisionsConfig, Keys
from swarm_consensus.systems.shared_log.relay import relay_of


class DecisionsComponent(SystemComponent):
    """One robot's part in them.

    Parameters
    ----------
    orders
        Its own.
    robot
        Which.

    Raises
    ------
    KeyFault
        If it has no key to vote with, or does not know those of others.
    """

    binding = True

    def __init__(self, orders: DecisionsConfig, robot: RobotContext) -> None:
        config, secrets = robot.config, robot.secrets
        if config.trust is None or secrets is None:
            raise KeyFault("decisions are voted on with keys, and this robot was given none")
        keys = Keys(secrets.key, tuple(identity.key for identity in config.trust.roster))
        relay = relay_of(robot, orders.mesh)
        self.decisions = Decisions(config.index, orders, keys, relay.mesh, robot.disk, config.fence, config.obstacles)
        relay.readers.insert(0, self.decisions.take_in)  # the log counts what it can't read as a fault
        self._robot = robot

    def act(self, position: Array | None) -> None:
        """Vote, from the tick on in which the robot knows where it is."""
        if position is not None:
            self.decisions.start(position)
            self.decisions.act()

    def reason_to_hold(self) -> str | None:
        """Say what is not decided; who comes down does so whatever the swarm decides."""
        return None if self._robot.mandate.descends else self.decisions.reason_to_hold()

    def goal(self) -> Array | None:
        """Return where to meet."""
        return self.decisions.place

    def status(self) -> Mapping[str, Any]:
        """Tell how they stand."""
        return {"decisions": self.decisions.status(self._robot.config.names)}
