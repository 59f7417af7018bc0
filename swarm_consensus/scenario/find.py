"""The former path of `swarm_consensus.scenario.reading.find`."""

import sys

from swarm_consensus.scenario.reading import find
from swarm_consensus.scenario.reading.find import find_world, folders, load, worlds

__all__ = ["find_world", "folders", "load", "worlds"]

sys.modules[__name__] = find
