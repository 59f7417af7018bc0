"""Predicts a world's airtime share for ``swarm check``, from the frames of its first seconds."""

from __future__ import annotations

from contextlib import closing
from typing import NamedTuple

import numpy as np

from swarm_consensus.errors import InputError
from swarm_consensus.evaluation.airtime import CROWDED, RELIEF
from swarm_consensus.run.experiment import make_engine
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.run.options import Options
from swarm_consensus.scenario import Scenario
from swarm_consensus.simulation.radio import wifi_of

_SECONDS = 4  # simulated; the first, in which robots find each other, does not count
_WINDOWS = 6  # the median of their means leaves out the burst of traffic when a log elects its leader


class AirtimeForecast(NamedTuple):
    """The steady traffic of a world's first seconds."""

    start: float  # airtime share of the busiest robot
    together: float  # the share if all robots are in range of each other
    size: float  # bytes of the mean frame


def forecast(scenario: Scenario) -> AirtimeForecast:
    """Simulate the start of a scenario that has ``radio.rate_mbit_s``. Raise `InputError` if that is not possible."""
    wifi, rate = wifi_of(scenario), scenario.control.rate_hz
    assert wifi is not None
    engine, ticks = make_engine(Options(scenario, physics="kinematic"), scenario), []
    with closing(engine.world):
        loop = TickLoop(engine)
        for tick in range(_SECONDS * rate):
            sizes = np.array([len(output.frame) for output in loop.step() if output and output.frame], float)
            if tick >= rate and len(sizes) and engine.airtime is not None:
                ticks.append([sizes.mean(), wifi.airtime(sizes).mean(), *engine.airtime])
    if len(ticks) < _WINDOWS:
        raise InputError([f"no robot sends in the first {_SECONDS} s"])
    size, each, *shares = np.median([part.mean(axis=0) for part in np.array_split(ticks, _WINDOWS)], axis=0).tolist()
    return AirtimeForecast(max(shares), max(*shares, len(engine.robots) * rate * each), size)


def predict_airtime(scenario: Scenario) -> tuple[str, str]:
    """Return the `forecast` as a sentence, and a warning or ''."""
    try:
        start, together, size = forecast(scenario)
    except InputError as error:  # a world for hardware needs no start positions
        return f"airtime: not predicted, because {error.problems[0]}", ""
    prediction = (
        f"airtime: {start:.0%} at the busiest robot at the start, {together:.0%} if all robots are in range of each "
        f"other (frames of {size:.0f} bytes, {scenario.control.rate_hz} per second)"
    )
    gathers = scenario.mission.behaviour == "rendezvous" or scenario.mission.goal_m is not None
    share, when = (together, "once the robots have gathered") if gathers else (start, "at the start")
    warning = (
        f"radio.rate_mbit_s is {scenario.radio.rate_mbit_s:g}, so frames need {share:.0%} of the airtime {when}, and "
        f"above {CROWDED:.0%} many of them collide; {RELIEF}"
    )
    return prediction, warning if share > CROWDED else ""
