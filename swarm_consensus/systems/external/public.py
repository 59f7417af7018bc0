"""The interface of external inputs: a robot's component, and the state of its goal."""

from typing import TYPE_CHECKING

from swarm_consensus.systems.exports import lazy_exports

if TYPE_CHECKING:
    from swarm_consensus.systems.external.component import ExternalControl
    from swarm_consensus.systems.external.goals import REPLACED, GoalProgress, GoalState
else:
    __getattr__ = lazy_exports(__file__)
