"""Checks of ``control.apart_s``, the time for which robots may work out of radio range."""

from __future__ import annotations

import math
from collections.abc import Iterator

from swarm_consensus.motion.excursion import SPARE_S
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks.visits import clock_error, clock_limit, shortest_absence
from swarm_consensus.scenario.models import fastest, has_autopilot, models_of
from swarm_consensus.scenario.partly import each_sure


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
    control, least = scenario.control, shortest_absence(scenario)
    if control.apart_s < least:
        yield (
            f"must be 0 or at least {least:g}: claiming and releasing a territory may each take lost_after_s, which "
            f"is {control.lost_after_s:g}, and a robot plans to be back {SPARE_S:g} s early"
        )
    if control.apart_s > clock_limit(scenario):
        yield (
            f"must be at most {clock_limit(scenario):g}: two clocks with errors of {1e6 * clock_error(scenario):g} ppm "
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
