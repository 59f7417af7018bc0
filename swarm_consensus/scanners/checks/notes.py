"""Notes on what robots with a scanner assume about walls and people."""

from __future__ import annotations

from collections.abc import Iterator

from swarm_consensus.network.walls import wall_ranges
from swarm_consensus.safety.sight.wall_count import THIN
from swarm_consensus.safety.wall_density import unmapped_range
from swarm_consensus.scanners.checks.mounting import scanner_notes
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks.paths import in_map_terms
from swarm_consensus.scenario.checks.site import top_speed
from swarm_consensus.scenario.models import models_of
from swarm_consensus.scenario.placement import senses_walls
from swarm_consensus.scenario.roster import names_of

_ROUNDED = 1e-6  # m/s


def sensing_notes(scenario: Scenario) -> Iterator[str]:
    """Yield why robots with a scanner may hit what is not on their map."""
    if not any(model.scanners for model in models_of(scenario)):
        return
    yield from _unmapped_wall_notes(scenario)
    yield from _people_notes(scenario)
    by_field = {note.partition(",")[0]: note for note in scanner_notes(scenario)}  # one for all robots of a vehicle
    yield from (in_map_terms(scenario, note) for note in by_field.values())


def _unmapped_wall_notes(scenario: Scenario) -> Iterator[str]:
    """Yield what robots that maintain links assume about the walls that weaken their radio."""
    length, crossed = unmapped_range(wall_ranges(scenario.radio.attenuation))
    has_links = scenario.control.redundancy and sum(len(names_of(each)) for each in scenario.robots) > 1
    if length and senses_walls(scenario) and has_links:
        yield (
            f"radio.wall_loss_db is {scenario.radio.wall_loss_db:g}: robots assume that a link of up to {length:.1f} m "
            f"crosses at most {crossed} walls, and that whatever is at most {THIN:g} m thick is one wall; if the site "
            "has more, increase it or use radio.walls: block instead"
        )


def _people_notes(scenario: Scenario) -> Iterator[str]:
    """Yield where the contact speed of the section ``people`` does not apply."""
    people = scenario.people
    if people is None:
        if scenario.pedestrians:
            yield "there are pedestrians but no section people: robots may touch a moving person at full speed"
        return
    if any(model.dims == 3 and model.trails for model in models_of(scenario)):
        yield "an autopilot does not slow down near people: keep them away from where drones take off and land"
    speeds = [top_speed(each) for each in scenario.pedestrians]
    if count := sum(speed > people.walking_speed_m_s + _ROUNDED for speed in speeds):
        yield (
            f"people.walking_speed_m_s is {people.walking_speed_m_s:g}, but {count} of the pedestrians are faster, up "
            f"to {max(speeds):.2f} m/s: the contact speed is not guaranteed for them"
        )
