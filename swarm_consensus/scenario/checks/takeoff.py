"""The warning for worlds whose real drones take off as soon as they are powered on."""

from __future__ import annotations

from collections.abc import Iterator

from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.models import model_of


def takeoff_warnings(scenario: Scenario, deployed: bool = False) -> Iterator[str]:
    """Yield a warning if real drones would take off without an order. Such a world is still valid.

    Parameters
    ----------
    scenario
        A world that has passed its checks.
    deployed
        True if the world is known to run on hardware. Otherwise an ideal multirotor, which has neither inertia nor a
        command timeout, is taken to exist only in simulation.
    """
    models = {entry.vehicle: model_of(scenario, entry.vehicle) for entry in scenario.robots}
    drones = [
        name
        for name, model in models.items()
        if model.kind == "multirotor" and (deployed or model.trails or model.silence > 0.0)
    ]
    if scenario.armed and drones:
        yield (
            f"armed is true (the default), so real drones ({', '.join(drones)}) take off at boot without an order:"
            " set 'armed: false' to keep them on the ground until they are armed"
        )
