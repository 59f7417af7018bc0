"""A test network of mesh nodes with a given topology and packet loss."""

from __future__ import annotations

from collections.abc import Callable, Iterable

import msgspec

from swarm_consensus.network.frame import Parcels
from swarm_consensus.network.mesh import Mesh
from swarm_consensus.network.mesh_settings import MeshSettings

RATE = 20
_decoder = msgspec.msgpack.Decoder(Parcels)
Links = dict[int, set[int]]


def row(count: int) -> Links:
    """Return a path graph."""
    return {i: {j for j in (i - 1, i + 1) if 0 <= j < count} for i in range(count)}


class Air:
    """Mesh nodes and the frames that they exchange.

    `links` is the topology, and `loses` decides whether a robot's frame in a tick is lost to a receiver.
    """

    def __init__(
        self,
        links: Links,
        settings: MeshSettings | None = None,
        loses: Callable[[int, int, int], bool] = lambda sender, to, tick: False,
        kind: type[Mesh] = Mesh,
    ) -> None:
        self.links = links
        self.tick = 1000
        self.meshes = [kind(i, len(links), settings or MeshSettings(), RATE) for i in range(len(links))]
        # per robot: (origin, message) in order of arrival
        self.got: list[list[tuple[int, bytes]]] = [[] for _ in links]
        self.when: dict[tuple[int, bytes], int] = {}  # (robot, message) -> tick of arrival
        self.said: list[bytes] = [b""] * len(links)  # in the last tick
        self.room = 1000
        self._loses = loses
        for mesh in self.meshes:
            mesh.begin(self.tick)

    def step(self, ticks: int = 1) -> None:
        """Advance the network by some ticks."""
        for _ in range(ticks):
            self.tick += 1
            before, self.said = self.said, [b""] * len(self.links)
            for i, mesh in enumerate(self.meshes):
                mesh.begin(self.tick)
                for sender in sorted(self.links[i]):
                    if not self._loses(sender, i, self.tick):
                        mesh.meet(sender)
                        self.tell(i, sender, before[sender])
            for i, mesh in enumerate(self.meshes):
                self.said[i] = b"".join(map(bytes, mesh.take(self.room)))

    def tell(self, robot: int, sender: int, said: bytes) -> None:
        """Deliver a frame's mesh message to a robot."""
        if said:
            for origin, payload in self.meshes[robot].unpack(sender, _decoder.decode(said)):
                self.got[robot].append((origin, payload))
                self.when.setdefault((robot, payload), self.tick)

    def send(self, origin: int, to: Iterable[int], payload: bytes) -> None:
        """Queue a message, which is transmitted in the next tick."""
        assert self.meshes[origin].send(to, payload) is not None

    @property
    def spent(self) -> int:
        """Total bytes sent."""
        return sum(mesh.sent for mesh in self.meshes)
