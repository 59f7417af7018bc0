"""Everything that a robot derives from its site is part of the switch.

Two fleets that start with different sites are updated to the same one. Their robots must then be equal in all that
they hold. A new value that is derived from the site fails here, until it uses `PerSite` or a ``follow_site``.
"""

from __future__ import annotations

from typing import Any

import pytest
from object_graph import differences
from scanning_fleet import JACKAL
from site_updates import settle, started
from two_halls import OPERATED, box, halls, until

from swarm_consensus.robot.agent import Agent
from swarm_consensus.scenario.fingerprint import SITE_SECTIONS

# What may differ, by class or attribute. Add nothing here that a robot uses in place of its present site.
EXEMPT = {
    "the history of the log": "Log MemoryStorage MemoryDisk Machines.digest Machines.record SiteState StoredSites",
    "the folder, and the versions on their way": "FolderWorld SiteLibrary SiteExchange WorldCheck.other_site",
    "the folder, for entries of 0.6.0 and earlier": "OperatorsComponent.validator Commands._sense Semaphores._setup",
    "idle leases, which no snapshot has": "Semaphores.places",
    "counters": "Mesh.sent SiteMap._touches Mapper._layout DockDistances._calls",
    "times": "ZoneLeases._since ChargingPlanner._since Occupancy._past",
    "the order of creation": "FleetLog._state_machines",
    "the course of a disc, without which it keeps the limits in all directions": "SpeedLimits._momentum",
    "the progress of work on the present site": "Roadmap._complete Roadmap._is_prebuilt Roadmap._paid",
    "the last question and its answer": "Enclosure._ends Enclosure._around",
}
STARTS = [[-6.0, -1.0], [-6.0, 1.0]]
ROVERS = halls(STARTS, [], **OPERATED) | {
    "mission": {"behaviour": "tasks"},
    "agreement": {"permits": {}},
    "battery": {"capacity_j": 1e6, "idle_w": 1, "motion_j_m": 5, "charge_w": 40},
    "control": {"rate_hz": 10, "redundancy": 0, "starts": "anywhere"},
    "radio": {"range_m": 40, "walls": "block"},
}
FLEETS = {
    "rectangles with scanners": ROVERS
    | {
        "vehicles": {"cart": JACKAL | {"footprint_m": [0.5, 0.4]}},
        "control": {"rate_hz": 10, "separation": "scanner", "starts": "anywhere"},
        "radio": ROVERS["radio"] | {"access_points_m": [[0, 4]]},
    },
    "discs": ROVERS,
    "drones": ROVERS
    | {
        "robots": [{"name": f"r{i}", "vehicle": "crazyflie", "position_m": [*e, 1]} for i, e in enumerate(STARTS)],
        "sortie": {},
    },
    "a base": ROVERS | {"mission": {"behaviour": "tasks", "base": "r1"}},
}


def site(shift: float, count: int) -> dict[str, Any]:
    """Return a site in which each key depends on `shift`, m, and each list has `count` entries."""
    rows = [shift + 4.0 * row - 3.0 for row in range(count)]
    rules = {"capacity": 1, "speed_m_s": 0.3}
    return {
        "bounds_m": [[-8, -5], [10 + shift, 5]],
        "obstacles": [{"polygon_m": box(1, y, 1.3, y + 0.2)} for y in rows],
        "parking_m": [box(2.6, y, 3, y + 0.4) for y in rows],
        "places": [{"name": f"place {y}", "at_m": [8, y], "heading_rad": 0, "approach_m": 0.8} for y in rows],
        "zones": [{"name": f"zone {y}", "polygon_m": box(4, y, 4.5, y + 0.5), **rules} for y in rows],
        "docks": [{"name": f"dock_{abs(round(10 * y))}", "position_m": [5.8, y]} for y in rows],
    }


def updated(first: dict[str, Any], last: dict[str, Any]) -> Agent:
    sim = started(first)
    settle(sim, sim.update_site(last))
    until(sim, 12.0)  # when both have forgotten who had another site
    return sim._loop.agents[0]


def stale(fleet: dict[str, Any], first: dict[str, Any]) -> list[str]:
    """Return where a robot that began on the `first` site differs from one that was built for the last."""
    last, exempt = fleet | site(0.0, 2), set(" ".join(EXEMPT.values()).split())
    almost_last = last | {"places": [*last["places"], {"name": "spare", "at_m": [0, 4]}]}
    robots = updated(fleet | first, last), updated(almost_last, last)
    return list(differences(*robots, lambda step: step in exempt or step.partition(".")[0] in exempt))


def test_the_sites_differ_in_every_key() -> None:
    one, other = site(0.3, 1), site(0.0, 2)
    assert {key for key in one if one[key] != other[key]} == set(SITE_SECTIONS) - {"map"}  # which becomes obstacles


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize("fleet", FLEETS)
def test_a_robot_that_has_switched_equals_one_that_was_built_for_the_site(fleet: str) -> None:
    assert stale(FLEETS[fleet], site(0.3, 1)) == []


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.parametrize("fleet", FLEETS)
def test_so_does_one_that_had_no_parking_area_place_or_zone(fleet: str) -> None:
    assert stale(FLEETS[fleet], site(0.3, 1) | {"parking_m": [], "places": [], "zones": []}) == []
