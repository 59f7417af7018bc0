"""Writes into a stored world the defaults of the release that stored it, so that it keeps its meaning.

A release is identified by the format version of its fleet folders.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from typing import Any

from msgspec import convert
from msgspec.structs import replace

from swarm_consensus.robot.presets import CAUTIOUS, presets
from swarm_consensus.scenario import Scenario, Vehicle
from swarm_consensus.scenario.extensions import CheckRow, row_findings
from swarm_consensus.scenario.ground import band_of
from swarm_consensus.scenario.models import IN_DOWNWASH, is_in_downwash, models_of
from swarm_consensus.scenario.world import USUAL_HEIGHT, top_of

DERIVED_SINCE = 3  # version from which a vehicle's omitted values follow from its size and speed
SAFE_DEFAULTS_SINCE = 4  # version from which an omitted key permits nothing, such as a start without an order
_VERSIONS = {"0.2": 2, "0.3": 2, "0.4": 3, "0.5": 3, "0.6": 3}  # of the releases with other defaults


def version_of_release(release: str) -> int | None:
    """Return the version for a release such as ``0.6.0``; None if it has the current defaults."""
    return _VERSIONS.get(".".join(release.split(".")[:2]))


def is_migrated(version: int | None) -> bool:
    """Return whether the text of a world of this version would mean something else as new input."""
    return version is not None and version < SAFE_DEFAULTS_SINCE


def migrated(content: dict[str, Any], version: int | None) -> Scenario:
    """Return a well-formed file as a world, with the keys that its version implied. None stands for new input."""
    scenario = convert(content, Scenario)
    if version is None or not is_migrated(version):
        return scenario
    if version < DERIVED_SINCE:
        scenario = with_cautious_presets(scenario)
    if (agreement := scenario.agreement) is not None:
        jobs = [replace(job, missed=job.missed or "each") for job in agreement.jobs]
        scenario = replace(scenario, agreement=replace(agreement, jobs=jobs))
    given = zip(scenario.obstacles, content.get("obstacles", ()), strict=True)
    obstacles = [each if "height_m" in keys else replace(each, height_m=USUAL_HEIGHT) for each, keys in given]
    scenario = _without_downwash(_with_implied_stacking(scenario))
    return replace(scenario, armed=scenario.armed is not False, obstacles=obstacles)


def _with_implied_stacking(scenario: Scenario) -> Scenario:
    """Switch stacked flight on if starts or goals are above each other, as releases up to 0.6.0 do."""
    if scenario.control.stacked_flight is None:
        with suppress(LookupError, ValueError, TypeError):  # the checks name an invalid vehicle or position
            if any(row_findings(CheckRow.IMPLIED_STACKING, scenario)):
                return replace(scenario, control=replace(scenario.control, stacked_flight="implied"))
    return scenario


def _without_downwash(scenario: Scenario) -> Scenario:
    """Give Crazyflies in stacked flight the tracking error bound of their preset, as releases up to 0.6.0 do."""
    preset, vehicles = Vehicle(kind="multirotor", like="crazyflie"), dict(scenario.vehicles)
    for name in dict.fromkeys([*vehicles, *(entry.vehicle for entry in scenario.robots)]):
        if is_in_downwash(scenario, name):
            vehicles[name] = replace(vehicles.get(name, preset), tracking_m=presets()["crazyflie"].tracking)
    return replace(scenario, vehicles=vehicles)


def safer_if_new(scenario: Scenario, version: int | None) -> Iterator[str]:
    """Yield what the migrated world of a fleet folder permits, although its author may never have chosen it."""
    if not is_migrated(version):
        return
    if scenario.control.stacked_flight == "implied":
        yield (
            "its starts or goals have switched stacked flight on, so a failed drone may land on another robot; "
            "move them apart or write control.stacked_flight: true, and run 'swarm fleet make' on your world file"
        )
    likes = [each for each in scenario.vehicles.values() if each.like == "crazyflie"]
    if scenario.control.stacked_flight and any((each.tracking_m or 0.0) < IN_DOWNWASH for each in likes):
        yield (
            f"its Crazyflies may fly above each other, where downwash causes tracking errors of {IN_DOWNWASH:g} m; "
            "new folders allow for that, so run 'swarm fleet make' on your world file"
        )
    if bursts := [job.name for job in getattr(scenario.agreement, "jobs", ()) if job.missed == "each"]:
        yield (
            f"after an outage, all missed occurrences of {', '.join(bursts)} run at once, which this folder assumes "
            "where missed is not given; new folders run only the latest, so run 'swarm fleet make' on your world file"
        )
    models, ceiling = models_of(scenario), band_of(scenario)[1]
    low = [
        index
        for index, each in enumerate(scenario.obstacles)
        if each.height_m == USUAL_HEIGHT and top_of(each) < ceiling
    ]
    if low and any(model.dims == 3 for model in models):
        more = f" and {len(low) - 1} more" if len(low) > 1 else ""
        yield (
            f"drones fly over obstacles[{low[0]}]{more} above "
            f"{USUAL_HEIGHT:g} m, which this folder assumes where height_m is missing; new folders keep drones out of "
            "such obstacles, so run 'swarm fleet make' on your world file"
        )


def with_cautious_presets(scenario: Scenario) -> Scenario:
    """Give each vehicle without ``like`` the cautious preset of its kind, as releases before 0.4.0 do."""
    if any(each.footprint_m for each in scenario.vehicles.values()):  # none of those releases has read such a file
        return scenario
    vehicles = {name: replace(each, like=each.like or CAUTIOUS[each.kind]) for name, each in scenario.vehicles.items()}
    return replace(scenario, vehicles=vehicles)
