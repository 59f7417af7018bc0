"""Estimates whether the log can carry what a world asks of it. docs/specification/agreement.md has the model."""

from __future__ import annotations

from collections.abc import Iterator

from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.roster import robot_names
from swarm_consensus.systems.shared_log.configuration import mesh_of
from swarm_consensus.systems.shared_log.schema import Agreement, Permits

_ENTRY = 160  # bytes of the leader's budget per entry, with headers and acknowledgements
_IDLE = 1000  # bytes per second, for heartbeats and keep-alives
_FRAME = 1000  # bytes of a frame that the mesh can use
_TASK_S = 6.0  # between two entries of a robot that delivers over about 30 m


def demands(scenario: Scenario, agreement: Agreement) -> dict[str, float]:
    """Return the entries per second at full load, by their source."""
    robots, renewal = len(robot_names(scenario)), (agreement.permits or Permits()).renew_s
    slots = sum(dock.places for dock in scenario.docks) if agreement.permits else 0
    in_zones = sum(zone.capacity or 0 for zone in scenario.zones)
    always_renew = scenario.control.separation == "scanner" or any(not task.stops for task in scenario.tasks)
    interval = 2.0 * agreement.election_s if always_renew else _TASK_S
    return {
        "tasks": robots / interval if scenario.mission.behaviour == "tasks" else 0.0,
        "leases (agreement.permits.renew_s)": min(slots + in_zones + len(agreement.locks), robots) / renewal,
        "reports (agreement.report_s)": robots / agreement.report_s if agreement.report_s else 0.0,
    }


def load_notes(scenario: Scenario, agreement: Agreement) -> Iterator[str]:
    asked, budget = demands(scenario, agreement), mesh_of(scenario, agreement).bytes_s
    total, in_frames = sum(asked.values()), _FRAME * scenario.control.rate_hz
    needed, available = _IDLE + _ENTRY * total, min(budget, in_frames)
    if not total or needed <= available:
        return
    repairs = []
    if needed > budget:
        repairs.append(f"agreement.budget_bytes_s to {needed + 500:.0f}")
    if needed > in_frames:
        repairs.append(f"control.rate_hz to {needed // _FRAME + 1:.0f}")
    yield (
        f"the log can become the bottleneck: it commits about {max((available - _IDLE) / _ENTRY, 1):.0f} entries a "
        f"second, and the robots may ask for {total:.0f}, most of them for {max(asked, key=asked.__getitem__)}; "
        f"raise {' and '.join(repairs)}"
    )
