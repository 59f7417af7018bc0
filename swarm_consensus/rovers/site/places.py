"""How a rover approaches a named place."""

from __future__ import annotations

import math

from swarm_consensus.safety.settings.corridor import ApproachCorridor
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.scenario import NamedPlace

SLACK = 0.25  # m, from a stop or a place to the nearest point that the robot can reach


def corridor_of(place: NamedPlace, model: VehicleModel) -> ApproachCorridor | None:
    """Return the corridor in which a vehicle approaches a place. A multirotor needs none."""
    if not place.approach_m or place.heading_rad is None or model.dims == 3:
        return None
    direction = place.heading_rad + math.pi if place.backwards else place.heading_rad
    return ApproachCorridor(place.at_m[0], place.at_m[1], direction, place.approach_m, place.backwards)
