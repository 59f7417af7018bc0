"""Checks of ``control.apart_s``, the time for which robots may work out of radio range."""

from __future__ import annotations

import math
from collections.abc import Iterator

from swarm_consensus.motion.excursion import SPARE_S, round_trip
from swarm_consensus.scenario import CLOCK_DRIFT, Scenario
from swarm_consensus.scenario.checks.sortie import has_autopilot
from swarm_consensus.scenario.models import fastest, models_of, pace_of
from swarm_consensus.scenario.partly import each_sure

CRYSTAL = 25e-6  # rate error of a computer's clock that runs free, unless agreement.clock_drift is smaller


def apart_problems(scenario: Scenario) -> Iterator[str]:
    """Report an ``apart_s`` that the log, the protocol, the clocks or the batteries cannot support."""
    if apart := scenario.control.apart_s:
        for problem in each_sure((_log_problems, _time_problems, _battery_problems), scenario):
            yield f"control.apart_s is {apart:g}, {problem}"


def _log_problems(scenario: Scenario) -> Iterator[str]:
    if scenario.agreement is None:
        yield (
            "but there is no log, through which orders wait for a robot that is out of range and an operator frees "
            "the territory of one that has failed; add the section 'agreement: {}'"
        )


def _time_problems(scenario: Scenario) -> Iterator[str]:
    control, least = scenario.control, _shortest(scenario)
    if control.apart_s < least:
        yield (
            f"must be 0 or at least {least:g}: claiming and releasing a territory may each take lost_after_s, which "
            f"is {control.lost_after_s:g}, and a robot plans to be back {SPARE_S:g} s early"
        )
    if control.apart_s > clock_limit(scenario):
        yield (
            f"must be at most {clock_limit(scenario):g}: two clocks with errors of {1e6 * _drift(scenario):g} ppm "
            "then drift apart by half a tick, and frames that are a tick early are dropped; shorten it, lower "
            "control.rate_hz, or state the smaller error of better clocks as agreement.clock_drift"
        )


def _battery_problems(scenario: Scenario) -> Iterator[str]:
    battery, sortie, control = scenario.battery, scenario.sortie, scenario.control
    lasts = {}  # s
    if battery is not None and (power := battery.idle_w + battery.motion_j_m * max(fastest(scenario).values())):
        lasts["battery.capacity_j"] = battery.capacity_j / power
    if sortie is not None and any(map(has_autopilot, models_of(scenario))):
        lasts["sortie.flight_time_s"] = sortie.flight_time_s
    for field, time in lasts.items():
        if control.apart_s > (most := time * (1.0 - control.battery_reserve)):
            yield (
                f"must be at most {math.floor(most)}: at full speed a full battery then reaches "
                f"control.battery_reserve; shorten it, or increase {field}"
            )


def _shortest(scenario: Scenario) -> float:
    return 2.0 * scenario.control.lost_after_s + SPARE_S


def _drift(scenario: Scenario) -> float:
    return min(CRYSTAL, CLOCK_DRIFT if scenario.agreement is None else scenario.agreement.clock_drift)


def clock_limit(scenario: Scenario) -> float:
    """Return the time in which two clocks drift apart by half a tick, s. They may differ by the other half anyway."""
    drift = _drift(scenario)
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
    needed = math.floor(max(round_trip(way, speed), _shortest(scenario))) + 1
    is_possible = _visits(scenario) and needed <= clock_limit(scenario)
    return f"; or let robots leave radio range, with control.apart_s: {needed}" * is_possible
