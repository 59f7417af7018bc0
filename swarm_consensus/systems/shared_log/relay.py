"""Messages to robots that are no neighbours: one mesh for all systems of a robot that need it."""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Iterable
from hashlib import blake2b
from typing import TypeAlias

from msgspec import Raw

from swarm_consensus.network.authors import Authors
from swarm_consensus.network.frame import Message, Parcels
from swarm_consensus.network.mesh import Mesh, MeshSettings
from swarm_consensus.network.mesh_parts import AROUND, FRAGMENT, WIDEST
from swarm_consensus.robot.identity import Secrets, Trust
from swarm_consensus.robot.part import Priority, SystemComponent
from swarm_consensus.robot.robot_context import RobotContext

PARCEL = FRAGMENT + WIDEST + AROUND  # bytes that a parcel may need
_CHANNEL = b"\xc0"  # first byte of a `MeshChannel` message; no shipped system starts one with it
_QUEUE = 256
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


class MeshChannel:
    """Best-effort messages between the components of one system, over any number of hops.

    Create it in the component's constructor, with the same `topic` on every robot.
    """

    def __init__(self, robot: RobotContext, topic: str) -> None:
        relay = relay_of(robot, MeshSettings())
        self._mesh = relay.mesh
        self._prefix = _CHANNEL + blake2b(topic.encode(), digest_size=4).digest()
        self._received: deque[tuple[int, bytes]] = deque(maxlen=_QUEUE)
        relay.readers.insert(0, self._take)

    def send(self, to: Iterable[int], payload: bytes) -> bool:
        """Send to these robot indices. Returns False if the payload is too long or the mesh is busy in this tick."""
        return self._mesh.send(map(int, to), self._prefix + bytes(payload)) is not None

    def receive(self) -> list[tuple[int, bytes]]:
        """Return sender and payload of the messages since the last call, at most the newest 256."""
        received = list(self._received)
        self._received.clear()
        return received

    def _take(self, origin: int, payload: bytes) -> bool:
        ours = payload.startswith(self._prefix)
        if ours:
            self._received.append((origin, payload[len(self._prefix) :]))
        return ours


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
