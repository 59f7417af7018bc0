"""Robots whose claims overlap settle them without a wait, and without a flood of new claims."""

from __future__ import annotations

import numpy as np
import pytest
import shapely

from swarm_consensus import PreferredVelocity
from swarm_consensus.motion.behaviour import Briefing, Situation
from swarm_consensus.run.experiment import make_engine, resolve
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.run.options import Options
from swarm_consensus.safety.rules.territories.rule import Territories
from swarm_consensus.safety.territory import ClaimStage

RATE, ASKED = 10, 30  # Hz; the tick of all requests


class AskForStrip:
    """Ask for a strip north of the robot that overlaps those of its neighbours."""

    def __init__(self, briefing: Briefing) -> None:
        self._excursion = briefing.excursion

    def __call__(self, situation: Situation) -> PreferredVelocity:
        x = situation.position[0]
        if situation.tick == ASKED:
            self._excursion.request(shapely.box(x - 1.7, 2.0, x + 1.7, 6.0), partly=True)
        return PreferredVelocity(np.zeros(2), arrived=False)


@pytest.mark.parametrize("count", [2, 6])
def test_a_claim_is_drawn_again_as_soon_as_a_lower_index_overlaps_it(count: int) -> None:
    options = Options(
        {
            "file_version": 1,
            "name": "strips",
            "bounds_m": [[-3, -2], [18, 8]],
            "radio": {"range_m": 30.0, "loss": 0.0},
            "control": {"rate_hz": RATE, "apart_s": 60},
            "vehicles": {"scout": {"kind": "rover", "like": "rover", "tracking_m": 0.1}},
            "robots": [{"name": f"r{n}", "vehicle": "scout", "position_m": [3 * n, 0]} for n in range(count)],
            "mission": {"behaviour": f"{__name__}:AskForStrip"},
            "agreement": {},
            "duration_s": 10,
        },
        physics="kinematic",
    )
    loop = TickLoop(make_engine(options, resolve(options)))
    made: list[dict[int, int]] = [{} for _ in range(count)]  # by robot and number of the claim: its tick
    for _ in range(ASKED + 5 * RATE):
        loop.step()
        entries = [agent.parts.shield.filter.get(Territories).own for agent in loop.agents]
        for entry in filter(None, entries):
            made[entry.robot].setdefault(entry.number, entry.tick)
    assert [entry.stage for entry in entries] == [ClaimStage.HELD] * count
    assert len(made[0]) == 1
    for ticks in made[1:]:
        assert 2 <= len(ticks) <= 3
        assert ticks[1] - ticks[0] < RATE  # the least wait for a robot that stands in the claim
