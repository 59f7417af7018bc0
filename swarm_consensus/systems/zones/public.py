"""The interface of zones: their status."""

from typing import TYPE_CHECKING

from swarm_consensus.systems.exports import lazy_exports

if TYPE_CHECKING:
    from swarm_consensus.systems.zones.status import DOOR_SHUT, LOST_HOLDER, TOO_FAST, ZoneStatus
else:
    __getattr__ = lazy_exports(__file__)
