"""From the world file to the robots' settings for docks and leases."""

from __future__ import annotations

from math import cos, pi, sin

import numpy as np

from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks.paths import beyond_links
from swarm_consensus.scenario.models import models_of
from swarm_consensus.scenario.roster import roster_names
from swarm_consensus.systems.charging import docks
from swarm_consensus.systems.charging.docks import Berth, DockConfig
from swarm_consensus.systems.charging.reserve import SLACK
from swarm_consensus.systems.charging.schema import Dock
from swarm_consensus.systems.shared_log.configuration import lease_of
from swarm_consensus.systems.shared_log.schema import Permits
from swarm_consensus.utilities.arrays import Array

TOGETHER = "docks"  # name of the queue, if all docks share one


def ring(places: int, apart: float) -> float:
    """Return the radius of a ring of slots whose neighbours are `apart` from each other, m."""
    return 0.0 if places == 1 else 0.5 * apart / sin(pi / places)


def spots(dock: Dock, reach: float) -> Array:
    """Return the slots of a dock, (places, 2) m: its centre, or a ring as wide as possible.

    The ring is wide because the others avoid a robot that fails on a dock by as far as it may have moved.
    """
    radius = 0.0 if dock.places == 1 else dock.reach_m - reach
    angles = [2.0 * pi * number / dock.places for number in range(dock.places)]
    x, y = dock.position_m[:2]
    return np.array([[x + radius * cos(angle), y + radius * sin(angle)] for angle in angles])


def queues_of(given: Permits, docks: list[Dock]) -> tuple[tuple[str, tuple[Berth, ...]], ...]:
    """Return the queues, and the dock slot of each of their leases."""
    each = [(dock.name, tuple((number, place) for place in range(dock.places))) for number, dock in enumerate(docks)]
    if given.per == "dock":
        return tuple((name, berths[: given.count]) for name, berths in each)
    # the first slot of every dock before the second of any
    berths = sorted((berth for _, mine in each for berth in mine), key=lambda berth: (berth[1], berth[0]))
    return ((TOGETHER, tuple(berths[: given.count])),)


def permits_of(scenario: Scenario) -> DockConfig | None:
    """Return the settings for leases from the log; None if the world has none."""
    agreement = scenario.agreement
    if agreement is None or agreement.permits is None or not scenario.docks:
        return None
    names, given = roster_names(scenario), agreement.permits
    return DockConfig(
        docks=docks_of(scenario),
        queues=queues_of(given, scenario.docks),
        lease=lease_of(given, agreement.clock_drift, scenario.control.rate_hz),
        tours=tuple((names.index(robot), tuple(tour)) for robot, tour in given.tours.items()),
    )


def claims_of(scenario: Scenario) -> DockConfig | None:
    """Return the settings for docks that arbitrate on their own; None if the world has none."""
    given = scenario.claims
    if given is None or not scenario.docks:
        return None
    lease = lease_of(given, given.clock_drift, scenario.control.rate_hz)
    return DockConfig(docks_of(scenario), queues_of(Permits(), scenario.docks), lease)


def docks_of(scenario: Scenario) -> tuple[docks.DockModel, ...]:
    reach = max(model.reach for model in models_of(scenario)) + SLACK
    return tuple(
        docks.DockModel(
            name=dock.name,
            position=np.array(dock.position_m[:2], dtype=float),
            reach=dock.reach_m,
            power=dock.power_w,
            spots=spots(dock, reach),
            corridor=beyond_links(scenario, dock.position_m),
            place=dock.place,
        )
        for dock in scenario.docks
    )
