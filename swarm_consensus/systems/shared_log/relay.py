"""Multi-hop messages: one mesh, shared by all systems of a robot."""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Iterable
from hashlib import blake2b
from typing import TypeAlias

from msgspec import Raw

from swarm_consensus.network.frame import Message, Parcels
from swarm_consensus.network.mesh import Mesh
from swarm_consensus.network.mesh_parts import AROUND, FRAGMENT, WIDEST
from swarm_consensus.network.mesh_settings import Authors, MeshSettings
from swarm_consensus.robot.identity import Secrets, Trust
from swarm_consensus.robot.plugins.component import Priority, SystemComponent
from swarm_consensus.robot.plugins.robot_context import RobotContext

PARCEL = FRAGMENT + WIDEST + AROUND  # bytes that one fragment may need
_CHANNEL = b"\xc0"  # first byte of a `MeshChannel` message; no shipped system starts one with it
_QUEUE = 256
Reader: TypeAlias = Callable[[int, bytes], bool]  # gets origin and payload; returns False if it is for another reader


class Relay(SystemComponent):
    """Drives the mesh in each tick, and dispatches its messages."""

    priority = Priority.REST

    def __init__(self, robot: RobotContext, settings: MeshSettings) -> None:
        self._robot, config = robot, robot.config
        self.mesh = Mesh(config.index, len(config.roster), settings, config.rate, _authors(config.trust, robot.secrets))
        self.readers: list[Reader] = []  # the first reader that accepts a message gets it

    def grow(self) -> None:
        config = self._robot.config
        self.mesh.grow(len(config.roster), _authors(config.trust, self._robot.secrets))

    def begin(self, tick: int) -> None:
        self.mesh.begin(tick)

    def meet(self, sender: int) -> None:
        self.mesh.meet(sender)
        if self.mesh.has_unchecked:
            self._dispatch(self.mesh.checked())

    def hear(self, sender: int, tick: int, message: Message) -> None:
        if isinstance(message, Parcels):
            self._dispatch(self.mesh.unpack(sender, message))

    def _dispatch(self, messages: Iterable[tuple[int, bytes]]) -> None:
        for origin, payload in messages:
            for reader in self.readers:
                if reader(origin, payload):
                    break

    def say(self, room: int) -> tuple[Raw, ...]:
        return self.mesh.take(room)

    def reserved_bytes(self) -> int:
        """Reserve frame space for one fragment while any is queued."""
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
    """Return the robot's relay. The first system that needs it creates it, with its settings."""
    found = robot.components.find(Relay)
    if found is None:
        found = Relay(robot, settings)
        robot.components.add(found)
    return found


def _authors(trust: Trust | None, secrets: Secrets | None) -> Authors | None:
    """Return the signer of messages; None if the authentication does not identify single robots."""
    if trust is None or secrets is None or trust.seal != "identity":
        return None
    return Authors(trust.swarm, secrets.key, tuple(identity.key for identity in trust.roster))
