"""World-file validation of the shared map's expectations."""

from __future__ import annotations

from collections.abc import Iterator

from swarm_consensus.scenario import Scenario


def problems(scenario: Scenario) -> Iterator[str]:
    used = {robot.vehicle for robot in scenario.robots}
    if not any(vehicle.scanner for name, vehicle in scenario.vehicles.items() if name in used):
        for field in ("map_known_share", "map_wrong_share"):
            if getattr(scenario.expect, field) is not None:
                yield f"expect.{field} is given, but no robot has a scanner: add vehicles.NAME.scanner, or remove it"


PROBLEMS = (problems,)
