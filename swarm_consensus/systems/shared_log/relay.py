"""Messages to robots that are no neighbours: one mesh for all systems of a robot that need it."""

from __future__ import annotations

from collections.abc import Callable
from typing import TypeAlias

from msgspec import Raw

from swarm_consensus.network.authors import Authors
from swarm_consensus.network.frame import Message, Parcels
from swarm_consensus.network.mesh import Mesh, MeshSettings
from swarm_consensus.network.mesh_parts import AROUND, FRAGMENT, WIDEST
from swarm_consensus.robot.identity import Secrets, Trust
from swarm_consensus.robot.part import Priority, RobotContext, SystemComponent

PARCEL = FRAGMENT + WIDEST + AROUND  # bytes that a parcel may need
Reader: TypeAlias = Callable[[int, bytes], bool]  # takes who wrote a message, and its bytes; False: it is for another


class Relay(SystemComponent):
    """One robot's.

    Parameters
    ----------
    mesh
        As it is before the first tick.
    """

    priority = Priority.REST

    def __init__(self, mesh: Mesh) -> None:
        self.mesh = mesh
        self.readers: list[Reader] = []  # each message is for the first that takes it

    def begin(self, tick: int) -> None:
        """Go on to a tick."""
        self.mesh.begin(tick)

    def meet(self, sender: int) -> None:
        """Take note of a neighbour."""
        self.mesh.meet(sender)

    def hear(self, sender: int, tick: int, message: Message) -> None:
        """Take in what a neighbour passes on."""
        if isinstance(message, Parcels):
            for origin, payload in self.mesh.unpack(sender, message):
                any(reader(origin, payload) for reader in self.readers)

    def say(self, room: int) -> tuple[Raw, ...]:
        """Pass on, and say."""
        return self.mesh.take(room)

    def lacks(self) -> int:
        """Ask for the room of one parcel where something waits."""
        return PARCEL if self.mesh.waits else 0


def relay_of(robot: RobotContext, settings: MeshSettings) -> Relay:
    """Return the relay of a robot; whoever needs it first adds it."""
    found = robot.parts.find(Relay)
    if found is None:
        config = robot.config
        authors = _authors(config.trust, robot.secrets)
        found = Relay(Mesh(config.index, len(config.roster), settings, config.rate, authors))
        robot.parts.add(found)
    return found


def _authors(trust: Trust | None, secrets: Secrets | None) -> Authors | None:
    """Return what proves who wrote a message; None where a seal proves no more than that one of the swarm said it."""
    if trust is None or secrets is None or trust.seal != "identity":
        return None
    return Authors(trust.swarm, secrets.key, tuple(identity.key for identity in trust.roster))
