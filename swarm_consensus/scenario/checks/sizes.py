"""Checks of the lengths of a world's lists.

They only count, and they run before all other checks, which then ignore a list that is too long. Some of those compare
all pairs of entries.
"""

from __future__ import annotations

from collections.abc import Iterator

from swarm_consensus.scenario import Graph, Robot, Scenario
from swarm_consensus.scenario.checks.fields import size_problems
from swarm_consensus.scenario.limits import MOST_CORNERS, MOST_PLACES, MOST_SCANNERS, MOST_ZONES
from swarm_consensus.scenario.models import scanners_of
from swarm_consensus.scenario.partly import each_sure, sure
from swarm_consensus.scenario.roster import MOST_ROBOTS
from swarm_consensus.scenario.systems import shipped_systems

MOST_ACCESS_POINTS = 64
MOST_GRAPHS = 32
_ONE_EACH = "; give at most one per robot"


def problems(scenario: Scenario) -> Iterator[str]:
    """Report each list that exceeds its limit, in the core's sections and in those of the shipped systems."""
    core = _robots, _slots, _shapes, _graphs, _places, _zones, _access_points, _scanners
    return each_sure((*core, *(system.check_sizes for system in shipped_systems(scenario))), scenario)


def _robots(scenario: Scenario) -> Iterator[str]:
    count = sum(next(sure(_count, entry), 1) for entry in scenario.robots)
    return size_problems("robots", count, MOST_ROBOTS, "robots", "; use fewer")


def _count(entry: Robot) -> Iterator[int]:
    yield 1 if entry.group is None else entry.count or 1


def _slots(scenario: Scenario) -> Iterator[str]:
    return size_problems("mission.slots_m", len(scenario.mission.slots_m), MOST_ROBOTS, "slots", _ONE_EACH)


def _shapes(scenario: Scenario) -> Iterator[str]:
    for index, shape in enumerate(scenario.mission.shapes):
        for count in sure(lambda shape: [len(shape.slots_m)], shape):
            yield from size_problems(f"mission.shapes[{index}].slots_m", count, MOST_ROBOTS, "slots", _ONE_EACH)


def _graphs(scenario: Scenario) -> Iterator[str]:
    if isinstance(graph := scenario.mission.graph, Graph):
        yield from size_problems("mission.graph.graphs", len(graph.graphs), MOST_GRAPHS, "graphs")


def _places(scenario: Scenario) -> Iterator[str]:
    return size_problems("places", len(scenario.places), MOST_PLACES, "entries")


def _zones(scenario: Scenario) -> Iterator[str]:
    if len(scenario.zones) > MOST_ZONES:
        return size_problems("zones", len(scenario.zones), MOST_ZONES, "entries", "; merge some")
    corners = sum(count for zone in scenario.zones for count in sure(lambda zone: [len(zone.polygon_m)], zone))
    return size_problems("zones", corners, MOST_CORNERS, "corners in all", "; simplify the polygons")


def _access_points(scenario: Scenario) -> Iterator[str]:
    return size_problems("radio.access_points_m", len(scenario.radio.access_points_m), MOST_ACCESS_POINTS, "points")


def _scanners(scenario: Scenario) -> Iterator[str]:
    for name, vehicle in scenario.vehicles.items():
        for count in sure(lambda vehicle: [len(scanners_of(vehicle))], vehicle):
            yield from size_problems(f"vehicles.{name}.scanner", count, MOST_SCANNERS, "scanners")
