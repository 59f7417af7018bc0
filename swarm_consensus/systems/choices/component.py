"""Choices that a swarm makes by distributed optimisation, as a part of one robot."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from msgspec import Raw

from swarm_consensus.arrays import Array
from swarm_consensus.network.frame import Choices, Message
from swarm_consensus.robot.part import Priority, SystemComponent
from swarm_consensus.robot.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.systems.choices.choices import Choice, Chooser


class ChoicesComponent(SystemComponent):
    """One robot's part in them.

    Parameters
    ----------
    orders
        The choices, in the same order on all robots.
    robot
        Which.
    """

    priority = Priority.TURNS

    def __init__(self, orders: Sequence[Choice], robot: RobotContext) -> None:
        config = robot.config
        self.chooser = Chooser(config.index, orders, config.max_age, config.lost_after)
        self._awaited = config.task.agreed_speed
        self._said: tuple[Raw, ...] = ()

    def hear(self, sender: int, tick: int, message: Message) -> None:
        """Take in what a neighbour offers."""
        if isinstance(message, Choices):
            self.chooser.take_offers(sender, message)

    def attend(self, context: TickContext) -> None:
        """Do a round of each."""
        lost, charge = context.neighbours.lost, context.charge
        self._said = (self.chooser.tick(context.tick, context.odometry, context.readings, lost, charge),)

    def reason_to_hold(self) -> str | None:
        """Wait until all agreed on the speed, if it is chosen."""
        awaited = self._awaited
        return None if awaited is None or self.chooser.settled(awaited) else f"settling {awaited}"

    def say(self, room: int) -> tuple[Raw, ...]:
        """Make an offer."""
        return self._said

    def value(self, name: str) -> Array | None:
        """Return the present choice."""
        return self.chooser.value(name)

    def status(self) -> Mapping[str, Any]:
        """Tell all choices."""
        return {"values": self.chooser.status()}
