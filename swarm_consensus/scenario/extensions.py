"""What an extension adds to a world, and which worlds need it. An extension is imported only if it is needed.

The core's tables keep the order of all checks. An extension fills the rows that are its own, and the rows of an absent
extension find nothing. `evaluation.extensions` does the same for judges.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from enum import Enum, auto
from functools import cache
from importlib import import_module
from typing import TYPE_CHECKING, Any, ClassVar, TypeAlias

from swarm_consensus.robot.presets import presets
from swarm_consensus.safety.vehicle import VehicleModel
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.models import lands
from swarm_consensus.scenario.partly import Unread

if TYPE_CHECKING:
    from swarm_consensus.robot.config import AgentConfig
    from swarm_consensus.safety.settings.terrain import Terrain
    from swarm_consensus.scenario.placement import PlacedRobot

WorldCheck: TypeAlias = Callable[..., Iterable[str]]
"""Takes a scenario and the further arguments of its row, and yields sentences."""


class CheckRow(Enum):
    """A place in the core's checks that an extension fills."""

    # problems, in the stages of `scenario.checks`
    PLACE_FORMS = auto()
    ZONE_FORMS = auto()
    TERRAIN_GRID = auto()
    ACCESS_POINTS = auto()
    SORTIE = auto()
    SCANNER_MOUNTS = auto()
    TERRAIN_SITE = auto()
    ZONE_RELATIONS = auto()
    TIME_APART = auto()
    SCANNER_SEPARATION = auto()
    PLACE_SITES = auto()
    ZONE_OCCUPANTS = auto()
    STACKED_FLIGHT = auto()
    # problems of one entry, within a check of the core
    FOOTPRINT_ERRORS = auto()  # takes the path of an entry of ``robots``, and the entry
    START_HEIGHT = auto()  # likewise
    GOAL_HEIGHT = auto()  # takes the path of a goal, and the goal
    STACKED_SLOTS = auto()  # takes a sentence's subject, two slots' distance in the plane, and pairs of vehicle models
    # warnings, in `scenario.checks.progress`
    OPEN_SPACE = auto()
    DEAD_SPOTS = auto()
    # guarantees that a world gives up, in `evaluation.weaker`
    STACKING_NOTES = auto()
    SCANNER_NOTES = auto()
    STATION_NOTES = auto()
    # why a stored world has stacked flight although it does not say so, in `scenario.reading.migration`
    IMPLIED_STACKING = auto()


class WorldExtension:
    """The part of an extension that reads a world. The module ``world`` of its package calls it ``EXTENSION``."""

    checks: ClassVar[Mapping[CheckRow, WorldCheck]] = {}

    def completed(self, scenario: Scenario) -> Scenario:
        """Return a well-formed but unchecked scenario with the defaults that follow from its other keys."""
        return scenario

    def ground(self, scenario: Scenario) -> Terrain | None:
        """Return the ground, if the extension makes it uneven."""
        return None

    def configured(
        self, scenario: Scenario, members: Sequence[PlacedRobot], configs: Sequence[AgentConfig]
    ) -> Sequence[AgentConfig]:
        """Return the configurations of all robots and computers, with the extension's fields filled in."""
        return configs


def _needs_scanners(scenario: Scenario) -> bool:
    has_scanners = any(vehicle.scanner is not None for vehicle in scenario.vehicles.values())  # no preset has one
    return has_scanners or scenario.people is not None


def _needs_flight(scenario: Scenario) -> bool:
    """A multirotor without an autopilot, over level ground, needs only the core."""
    expect = scenario.expect
    expectations = expect.unordered_arming, expect.landed, expect.home_within_m, expect.flights_at_least
    return (
        scenario.terrain is not None
        or scenario.sortie is not None
        or bool(scenario.control.stacked_flight)
        or any(each is not None for each in expectations)
        or any(vehicle.kind == "multirotor" for vehicle in scenario.vehicles.values())
        or any(map(lands, _presets_of(scenario)))
    )


def _needs_rovers(scenario: Scenario) -> bool:
    return (
        bool(scenario.places or scenario.zones or scenario.doors or scenario.radio.access_points_m)
        or scenario.control.separation == "scanner"
        or scenario.mission.behaviour == "tasks"  # links may hold deliveries back
        or any(vehicle.footprint_m is not None for vehicle in scenario.vehicles.values())
        or any(model.footprint is not None for model in _presets_of(scenario))
    )


def _needs_territories(scenario: Scenario) -> bool:
    """Returns and docks also claim territories, but these need no check and no configuration."""
    return bool(scenario.control.apart_s)


def _presets_of(scenario: Scenario) -> list[VehicleModel]:
    """Return the presets that robots use, or that the file's vehicles are like. An unknown name has none."""
    names = {entry.vehicle for entry in scenario.robots} | {vehicle.like for vehicle in scenario.vehicles.values()}
    return [model for name, model in presets().items() if name in names]


# By package. A condition reads the file as it is written, because it is asked before the file is checked. It may be
# true needlessly, but must be true whenever the extension would find or change anything.
EXTENSIONS: Mapping[str, Callable[[Scenario], bool]] = {
    "scanners": _needs_scanners,
    "flight": _needs_flight,
    "rovers": _needs_rovers,
    "territories": _needs_territories,
}


def needed_extensions(scenario: Scenario) -> list[str]:
    """Return the packages that a scenario needs. A partly read one needs those that it cannot rule out."""
    return [package for package, is_needed in EXTENSIONS.items() if _may_hold(is_needed, scenario)]


def _may_hold(condition: Callable[[Scenario], bool], scenario: Scenario) -> bool:
    try:
        return condition(scenario)
    except Unread:
        return True


@cache
def extension_in(package: str, module: str) -> Any:
    """Import a module of an extension's package, and return its ``EXTENSION``."""
    return import_module(f"swarm_consensus.{package}.{module}").EXTENSION


def extensions_of(scenario: Scenario) -> list[WorldExtension]:
    """Return the extensions that a scenario needs."""
    return [extension_in(package, "world") for package in needed_extensions(scenario)]


def completed(scenario: Scenario) -> Scenario:
    """Return a well-formed scenario with the defaults that its extensions derive from it."""
    for extension in extensions_of(scenario):
        scenario = extension.completed(scenario)
    return scenario


def row_findings(row: CheckRow, scenario: Scenario, *arguments: Any) -> Iterator[str]:
    """Yield the sentences of the check that fills a row, if the scenario needs its extension."""
    for extension in extensions_of(scenario):
        if row in extension.checks:
            yield from extension.checks[row](scenario, *arguments)
