"""A robot's node of the shared log with a mesh of its own: on a robot the relay drives that, for all who need it."""

from __future__ import annotations

from collections.abc import Mapping
from types import MappingProxyType

from msgspec import Raw

from swarm_consensus.agreement.replica import LogStorage
from swarm_consensus.agreement.sessions import Machine
from swarm_consensus.network.frame import Parcels
from swarm_consensus.network.mesh import Mesh
from swarm_consensus.systems.shared_log.log_node import LogConfig, LogNode


class LoneFacts(LogNode):
    """Each tick: `begin`, `meet` and `hear` for each frame, `act`, then `take` for the own frame."""

    mesh: Mesh

    def __init__(
        self,
        own: int,
        count: int,
        orders: LogConfig,
        rate: int,
        storage: LogStorage | None = None,
        machines: Mapping[str, Machine] = MappingProxyType({}),
    ) -> None:
        super().__init__(own, count, orders, rate, Mesh(own, count, orders.mesh, rate), storage, machines)

    def begin(self, tick: int) -> None:
        """Go on to a tick."""
        super().begin(tick)
        self.mesh.begin(tick)

    def meet(self, sender: int) -> None:
        """Take note of a neighbour."""
        self.mesh.meet(sender)

    def hear(self, sender: int, message: Parcels) -> None:
        """Take in what a neighbour passes on."""
        for origin, payload in self.mesh.unpack(sender, message):
            self.take_in(origin, payload)

    def take(self, room: int) -> tuple[Raw, ...]:
        """Return what goes into the own frame."""
        return self.mesh.take(room)
