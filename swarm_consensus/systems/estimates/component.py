"""Average consensus and its variants on one robot."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from msgspec import Raw

from swarm_consensus.network.frame import Message, Values
from swarm_consensus.robot.plugins.component import Priority, SystemComponent
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.systems.estimates.quantities import Quantities
from swarm_consensus.systems.estimates.rounds import QuantityConfig
from swarm_consensus.utilities.arrays import Array


class EstimatesComponent(SystemComponent):
    """Runs one round for each quantity per tick. `settings` has the same order on all robots."""

    priority = Priority.ALWAYS

    def __init__(self, settings: Sequence[QuantityConfig], robot: RobotContext) -> None:
        config = robot.config
        self.quantities = Quantities(config.index, settings, config.max_age, config.lost_after)
        self._outgoing: tuple[Raw, ...] = ()

    def hear(self, sender: int, tick: int, message: Message) -> None:
        if isinstance(message, Values):
            self.quantities.take_values(sender, tick, message)

    def observe(self, context: TickContext) -> None:
        lost = context.neighbours.lost
        self._outgoing = (self.quantities.tick(context.tick, context.readings, context.reference, lost),)

    def say(self, room: int) -> tuple[Raw, ...]:
        return self._outgoing

    def value(self, name: str) -> Array | None:
        return self.quantities.value(name)

    def status(self) -> Mapping[str, Any]:
        return {"values": self.quantities.status()}
