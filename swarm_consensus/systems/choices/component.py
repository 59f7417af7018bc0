"""Distributed optimisation on one robot."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from msgspec import Raw

from swarm_consensus.network.frame import Choices, Message
from swarm_consensus.robot.plugins.component import Priority, SystemComponent
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.systems.choices.choices import Choice, Chooser
from swarm_consensus.utilities.arrays import Array


class ChoicesComponent(SystemComponent):
    """Runs one round of each choice per tick. `settings` has the same order on all robots."""

    priority = Priority.TURNS

    def __init__(self, settings: Sequence[Choice], robot: RobotContext) -> None:
        config = robot.config
        self.chooser = Chooser(config.index, settings, config.max_age, config.lost_after)
        self._awaited = config.task.agreed_speed
        self._outgoing: tuple[Raw, ...] = ()

    def hear(self, sender: int, tick: int, message: Message) -> None:
        if isinstance(message, Choices):
            self.chooser.take_offers(sender, message)

    def observe(self, context: TickContext) -> None:
        lost, charge = context.neighbours.lost, context.charge
        self._outgoing = (self.chooser.tick(context.tick, context.odometry, context.readings, lost, charge),)

    def reason_to_hold(self) -> str | None:
        """Wait until the swarm has converged on its speed, if the mission uses an agreed one."""
        awaited = self._awaited
        return None if awaited is None or self.chooser.settled(awaited) else f"settling {awaited}"

    def say(self, room: int) -> tuple[Raw, ...]:
        return self._outgoing

    def value(self, name: str) -> Array | None:
        return self.chooser.value(name)

    def status(self) -> Mapping[str, Any]:
        return {"values": self.chooser.status()}
