"""The world file, version 1: one YAML file with site, radio, robots, mission, faults and expectations.

Lengths are in metres, times in seconds, angles in radians; the world frame is ENU. See docs/specification/keys.md.
`swarm schema` takes each field's description from its trailing comment.
"""

from swarm_consensus.scenario.basics import *  # noqa: F403
from swarm_consensus.scenario.vehicles import *  # noqa: F403
from swarm_consensus.scenario.world import *  # noqa: F403
