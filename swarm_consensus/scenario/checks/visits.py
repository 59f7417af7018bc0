"""How far robots can visit goals beyond their links.

The checks of goals need this also without ``control.apart_s``, because they offer that key as a repair.
"""

from __future__ import annotations

import math

from swarm_consensus.motion.excursion import SPARE_S, round_trip
from swarm_consensus.scenario import CLOCK_DRIFT, Scenario
from swarm_consensus.scenario.models import fastest, pace_of

CRYSTAL = 25e-6  # rate error of a computer's clock that runs free, unless agreement.clock_drift is smaller


def shortest_absence(scenario: Scenario) -> float:
    """Return the least ``apart_s`` in which a robot can leave and return, s."""
    return 2.0 * scenario.control.lost_after_s + SPARE_S


def clock_error(scenario: Scenario) -> float:
    """Return the relative rate error of a robot's clock."""
    return min(CRYSTAL, CLOCK_DRIFT if scenario.agreement is None else scenario.agreement.clock_drift)


def clock_limit(scenario: Scenario) -> float:
    """Return the time in which two clocks drift apart by half a tick, s. They may differ by the other half anyway."""
    drift = clock_error(scenario)
    return round(0.5 / scenario.control.rate_hz / (2.0 * drift), 0) if drift else math.inf


def _visits(scenario: Scenario) -> bool:
    return scenario.mission.behaviour == "go_to" and not scenario.mission.routes_m


def visit_reach(scenario: Scenario) -> float:
    """Return how far beyond its links the fastest robot can visit a goal of the mission, m."""
    if not _visits(scenario) or scenario.control.apart_s <= SPARE_S:
        return 0.0
    return (scenario.control.apart_s - SPARE_S) / (round_trip(1.0, max(fastest(scenario).values())) - SPARE_S)


def visit_repair(scenario: Scenario, way: float) -> str:
    """Return the end of a sentence that offers the ``apart_s`` with which any robot can travel that far, m, or ''."""
    speed = min(pace_of(scenario, entry) for entry in scenario.robots)
    needed = math.floor(max(round_trip(way, speed), shortest_absence(scenario))) + 1
    is_possible = _visits(scenario) and needed <= clock_limit(scenario)
    return f"; or let robots leave radio range, with control.apart_s: {needed}" if is_possible else ""
