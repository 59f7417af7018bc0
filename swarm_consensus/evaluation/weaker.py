"""Warnings about guarantees that a scenario gives up, shown above its verdict and by ``swarm check``."""

from __future__ import annotations

import math

from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks.arrivals import visit_notes
from swarm_consensus.scenario.checks.site import unmapped_notes
from swarm_consensus.scenario.extensions import CheckRow, row_findings
from swarm_consensus.scenario.losses import losses
from swarm_consensus.scenario.systems import systems_of
from swarm_consensus.scenario.world import stop_of


def weaker(scenario: Scenario) -> tuple[str, ...]:
    """Return one sentence for each guarantee that the scenario gives up."""
    notes = []
    if not scenario.control.redundancy:
        what = "no links are maintained, so connectivity is not guaranteed"
        cause = "radio.access_points_m is given" if scenario.radio.access_points_m else "control.redundancy is 0"
        notes.append(
            f"{'control.separation is scanner' if scenario.control.separation == 'scanner' else cause}: {what}"
        )
    control = scenario.control
    outages = {f"radio.partitions[{i}]": each.until_s - each.from_s for i, each in enumerate(scenario.radio.partitions)}
    for index, fault in enumerate(scenario.faults):
        if fault.of_radio:
            outages[f"faults[{index}]"] = (fault.until_s or math.inf) - stop_of(fault)
    for path, length in outages.items():
        if control.redundancy and length > control.lost_after_s:
            what = "robots that are cut off for that long are marked as lost, so connectivity is not guaranteed"
            notes.append(f"{path} lasts longer than control.lost_after_s: {what}")
    notes.append(weakness(scenario))
    notes += row_findings(CheckRow.STACKING_NOTES, scenario)
    notes += losses(scenario)
    notes += unmapped_notes(scenario)
    notes += visit_notes(scenario)
    notes += row_findings(CheckRow.STATION_NOTES, scenario)
    for system in systems_of(scenario):
        notes += system.notes(scenario)
    return tuple(filter(None, notes))


def weakness(scenario: Scenario) -> str:
    """Return the weakness of the scenario's frame authentication; '' for the strongest mode."""
    security = scenario.security
    if security is None:
        return ""
    from swarm_consensus.network.seal import WEAKNESS  # noqa: PLC0415 - loads a library of ciphers

    caveat = WEAKNESS[security.seal]
    return f"security.seal is {security.seal}: {caveat}" if caveat else ""
