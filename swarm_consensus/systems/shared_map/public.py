"""The interface of the shared map: a robot's component, and a listener's copy."""

from typing import TYPE_CHECKING

from swarm_consensus.systems.exports import lazy_exports

if TYPE_CHECKING:
    from swarm_consensus.systems.shared_map.component import SharedMapComponent
    from swarm_consensus.systems.shared_map.device import MapListener
    from swarm_consensus.systems.shared_map.messages import MapNote
    from swarm_consensus.systems.shared_map.replica import OverheardMap
else:
    __getattr__ = lazy_exports(__file__)
