"""File distribution on one robot."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from msgspec import Raw

from swarm_consensus.agreement.activation import Activations
from swarm_consensus.agreement.machines import pack
from swarm_consensus.network.frame import Message, Note
from swarm_consensus.robot.plugins.component import Priority, SystemComponent
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.systems.files.distribution import TOPIC, FileConfig, FileDistribution
from swarm_consensus.systems.operators.component import OperatorsComponent
from swarm_consensus.systems.shared_log.component import LogComponent
from swarm_consensus.utilities.arrays import Array


class FilesComponent(SystemComponent):
    """Distributes a bundle (a signed file), and activates it through the replicated log, which must exist.

    If the world has operators, only commanders and administrators may sign the bundle.
    """

    priority = Priority.REST

    def __init__(self, settings: FileConfig, robot: RobotContext) -> None:
        log, operators, config = (
            robot.components.find(LogComponent),
            robot.components.find(OperatorsComponent),
            robot.config,
        )
        assert log is not None
        commands = None if operators is None else operators.desk.machine
        activations = Activations(commands.roles.commanders, commands.bundle) if commands else Activations(tuple)
        log.machines[TOPIC] = activations
        self.bundles = FileDistribution(
            config.index,
            robot.fleet,
            settings,
            config.rate,
            robot.disk,
            activations,
            lambda data: log.log_node.ask(pack(TOPIC, data)),
        )
        self._config = config
        self._tick = 0

    def begin(self, tick: int) -> None:
        self._tick = tick

    def hear(self, sender: int, tick: int, message: Message) -> None:
        if isinstance(message, Note) and message.topic == TOPIC:
            self.bundles.take_note(sender, message)

    def act(self, position: Array | None) -> None:
        self.bundles.act(self._tick)
        self.priority = Priority.TURNS if self.bundles.is_crowded_out else Priority.REST

    def say(self, room: int) -> tuple[Raw, ...]:
        return self.bundles.take(room)

    def status(self) -> Mapping[str, Any]:
        report = self.bundles.status(self._config.names)
        return {} if report is None else {"reports": (report,)}
