"""A log node that drives its own mesh. On a real robot the relay drives one mesh for all components."""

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
    """In each tick call `begin`, then `meet` and `hear` per received frame, `act`, and `take` for the frame to send."""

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
        super().begin(tick)
        self.mesh.begin(tick)

    def meet(self, sender: int) -> None:
        """Record a neighbour."""
        self.mesh.meet(sender)

    def hear(self, sender: int, message: Parcels) -> None:
        """Process the packets that a neighbour forwards."""
        for origin, payload in self.mesh.unpack(sender, message):
            self.take_in(origin, payload)

    def take(self, room: int) -> tuple[Raw, ...]:
        """Return the payloads for the outgoing frame, within a budget of `room` bytes."""
        return self.mesh.take(room)
