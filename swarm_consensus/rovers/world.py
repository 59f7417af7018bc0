"""What rovers on a site add to a world: places, zones, footprints and teammates, and their checks."""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import ClassVar

from swarm_consensus.motion.planning.wall_distances import passage_bands
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.destination import Destination
from swarm_consensus.rovers.checks import dead_spots, footprints, places, zones
from swarm_consensus.rovers.site.places import SLACK, corridor_of
from swarm_consensus.rovers.site.teammates import teammates_of
from swarm_consensus.rovers.site.zones import zones_of
from swarm_consensus.safety.settings.teammates import TeammateModel
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.scenario import NamedPlace, Scenario
from swarm_consensus.scenario.configuration import count_founders, place_for
from swarm_consensus.scenario.extensions import CheckRow, WorldCheck, WorldExtension
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.utilities.arrays import Array


class RoverWorld(WorldExtension):
    checks: ClassVar[Mapping[CheckRow, WorldCheck]] = {
        CheckRow.PLACE_FORMS: places.form_problems,
        CheckRow.ZONE_FORMS: zones.form_problems,
        CheckRow.ACCESS_POINTS: dead_spots.access_point_problems,
        CheckRow.ZONE_RELATIONS: zones.relation_problems,
        CheckRow.SCANNER_SEPARATION: dead_spots.separation_problems,
        CheckRow.PLACE_SITES: places.site_problems,
        CheckRow.ZONE_OCCUPANTS: zones.occupant_problems,
        CheckRow.FOOTPRINT_ERRORS: footprints.odometry_problems,
        CheckRow.DEAD_SPOTS: dead_spots.dead_spot_warnings,
        CheckRow.STATION_NOTES: places.station_notes,
    }

    def configured(
        self, scenario: Scenario, members: Sequence[PlacedRobot], configs: Sequence[AgentConfig]
    ) -> Sequence[AgentConfig]:
        teammates = teammates_of(scenario)
        on_site = [_on_site(scenario, robot, config, teammates) for robot, config in zip(members, configs, strict=True)]
        if teammates is None:
            return on_site
        return _with_passages(on_site, count_founders(scenario, members), teammates)


def _on_site(
    scenario: Scenario, robot: PlacedRobot, config: AgentConfig, teammates: TeammateModel | None
) -> AgentConfig:
    """Return a robot's configuration with the places and zones of the site."""
    model = robot.model
    return replace(
        config,
        places={place.name: destination_of(place, model, place_for(robot, place.at_m)) for place in scenario.places},
        corridors=tuple(filter(None, [corridor_of(place, model) for place in scenario.places])),
        zones=zones_of(scenario, robot.speed, flies=model.dims == 3),
        teammates=teammates,
    )


def _with_passages(configs: Sequence[AgentConfig], founders: int, model: TeammateModel) -> list[AgentConfig]:
    """Tell all robots where the rectangles among the founders pass narrow places."""
    kinds = {config.vehicle: config for config in configs[:founders]}.values()
    bands = tuple([band for config in kinds for band in passage_bands(config)])
    return [replace(config, teammates=replace(model, passages=bands)) for config in configs]


def destination_of(place: NamedPlace, model: VehicleModel, position: Array) -> Destination:
    """Return a place for a vehicle, whose `position` there is (3,) m."""
    corridor = corridor_of(place, model)
    return Destination(
        position,
        place.heading_rad,
        place.within_m or math.inf,
        place.within_rad,
        slack=0.0 if place.within_m else SLACK + 0.05,
        corridor=corridor,
        name=place.name,
        is_parking=place.parking,
        is_controlled=place.controller and corridor is not None,
    )


EXTENSION = RoverWorld()
