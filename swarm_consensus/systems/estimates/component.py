"""Quantities on which robots agree by averaging, as a part of one robot."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from msgspec import Raw

from swarm_consensus.arrays import Array
from swarm_consensus.network.frame import Message, Values
from swarm_consensus.robot.part import Priority, SystemComponent
from swarm_consensus.robot.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.systems.estimates.quantities import Quantities
from swarm_consensus.systems.estimates.rounds import QuantityConfig


class EstimatesComponent(SystemComponent):
    """What one robot believes of them.

    Parameters
    ----------
    orders
        The quantities, in the same order on all robots.
    robot
        Which.
    """

    priority = Priority.ALWAYS

    def __init__(self, orders: Sequence[QuantityConfig], robot: RobotContext) -> None:
        config = robot.config
        self.quantities = Quantities(config.index, orders, config.max_age, config.lost_after)
        self._said: tuple[Raw, ...] = ()

    def hear(self, sender: int, tick: int, message: Message) -> None:
        """Take in the values of a neighbour."""
        if isinstance(message, Values):
            self.quantities.take_values(sender, tick, message)

    def attend(self, context: TickContext) -> None:
        """Do a round of each."""
        lost = context.neighbours.lost
        self._said = (self.quantities.tick(context.tick, context.readings, context.reference, lost),)

    def say(self, room: int) -> tuple[Raw, ...]:
        """Tell the own values."""
        return self._said

    def value(self, name: str) -> Array | None:
        """Return the own value."""
        return self.quantities.value(name)

    def status(self) -> Mapping[str, Any]:
        """Tell all values."""
        return {"values": self.quantities.status()}
