"""Writes into a stored world the defaults of the release that stored it, so that it keeps its meaning.

A release is identified by the format version of its fleet folders.
"""

from __future__ import annotations

from msgspec.structs import replace

from swarm_consensus.robot.presets import CAUTIOUS
from swarm_consensus.scenario import Scenario

DERIVED_SINCE = 3  # version from which a vehicle's omitted values follow from its size and speed
SAFE_DEFAULTS_SINCE = 4  # version from which an omitted key permits nothing, such as a start without an order
_VERSIONS = {"0.2": 2, "0.3": 2, "0.4": 3, "0.5": 3, "0.6": 3}  # of the releases with other defaults


def version_of_release(release: str) -> int | None:
    """Return the version for a release such as ``0.6.0``; None if it has the current defaults."""
    return _VERSIONS.get(".".join(release.split(".")[:2]))


def is_migrated(version: int | None) -> bool:
    """Return whether the text of a world of this version would mean something else as new input."""
    return version is not None and version < SAFE_DEFAULTS_SINCE


def migrated(scenario: Scenario, version: int | None) -> Scenario:
    """Return a well-formed world with the keys that its version implied. None stands for new input."""
    if version is None or not is_migrated(version):
        return scenario
    if version < DERIVED_SINCE:
        scenario = with_cautious_presets(scenario)
    return replace(scenario, armed=scenario.armed is not False)


def with_cautious_presets(scenario: Scenario) -> Scenario:
    """Give each vehicle without ``like`` the cautious preset of its kind, as releases before 0.4.0 do."""
    if any(each.footprint_m for each in scenario.vehicles.values()):  # none of those releases has read such a file
        return scenario
    vehicles = {name: replace(each, like=each.like or CAUTIOUS[each.kind]) for name, each in scenario.vehicles.items()}
    return replace(scenario, vehicles=vehicles)
