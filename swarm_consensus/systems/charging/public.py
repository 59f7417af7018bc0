"""The interface of charging: whether a robot is on a dock."""

from typing import TYPE_CHECKING

from swarm_consensus.systems.exports import lazy_exports

if TYPE_CHECKING:
    from swarm_consensus.systems.charging.status import Docked
else:
    __getattr__ = lazy_exports(__file__)
