"""The state machine of the leases on zones. Every replica has it, since an update may add the first such zone."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final

from swarm_consensus.agreement.semaphore import Semaphores
from swarm_consensus.safety.config import Zone
from swarm_consensus.systems.shared_log.component import LogComponent

ZONES: Final = "zones"  # its name in the log


def zone_machine(log: LogComponent, zones: Iterable[Zone]) -> Semaphores:
    """Return the machine, which is added to a log that has not started and lacks it."""
    capacities = {zone.name: zone.capacity for zone in zones if zone.capacity}
    machine = log.machines.setdefault(ZONES, Semaphores(capacities, stated=True))
    assert isinstance(machine, Semaphores)
    return machine
