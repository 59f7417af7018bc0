"""Predicts a world's airtime share for ``swarm check``, from the frames of its first seconds."""

from __future__ import annotations

from contextlib import closing

import numpy as np

from swarm_consensus.errors import InputError
from swarm_consensus.evaluation.airtime import CROWDED, RELIEF
from swarm_consensus.run.experiment import make_engine
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.run.options import Options
from swarm_consensus.scenario import Scenario
from swarm_consensus.simulation.radio import wifi_of

_SECONDS = 4  # simulated; the first half, in which robots find each other and elect a leader, does not count


def predict_airtime(scenario: Scenario) -> tuple[str, str]:
    """Return the prediction as a sentence, and a warning or ''. The scenario must have ``radio.rate_mbit_s``."""
    wifi, rate, mission = wifi_of(scenario), scenario.control.rate_hz, scenario.mission
    assert wifi is not None
    try:
        engine = make_engine(Options(scenario, physics="kinematic"), scenario)
    except InputError as error:  # a world for hardware needs no start positions
        return f"airtime: not predicted, because {error.problems[0]}", ""
    sizes: list[int] = []
    shares = []
    with closing(engine.world):
        loop = TickLoop(engine)
        for tick in range(_SECONDS * rate):
            outputs = loop.step()
            if 2 * tick >= _SECONDS * rate and engine.airtime is not None:
                sizes += [len(output.frame) for output in outputs if output and output.frame]
                shares.append(engine.airtime)
    if not sizes:
        return f"airtime: not predicted, because no robot sends in the first {_SECONDS} s", ""
    start = float(np.mean(shares, axis=0).max())
    together = max(start, len(engine.robots) * rate * float(wifi.airtime(np.array(sizes)).mean()))
    prediction = (
        f"airtime: {start:.0%} at the busiest robot at the start, {together:.0%} if all robots are in range of each "
        f"other (frames of {np.mean(sizes):.0f} bytes, {rate} per second)"
    )
    gathers = mission.behaviour == "rendezvous" or mission.goal_m is not None
    share, when = (together, "once the robots have gathered") if gathers else (start, "at the start")
    warning = (
        f"radio.rate_mbit_s is {scenario.radio.rate_mbit_s:g}, so frames need {share:.0%} of the airtime {when}, and "
        f"above {CROWDED:.0%} many of them collide; {RELIEF}"
    )
    return prediction, warning if share > CROWDED else ""
