"""Source seeking: robots spread out and then gather, whatever the initial tick."""

from __future__ import annotations

import numpy as np
import pytest
from situations import brief, seen

from swarm_consensus.motion.behaviour import Task
from swarm_consensus.motion.behaviours.seek import Seek


@pytest.mark.parametrize("start", [0, 20 * 1_800_000_000])
def test_it_spreads_first_and_then_gathers(start: int) -> None:
    """On a robot ticks count from 1970."""
    law, place, other = Seek(brief(Task("seek", spread=5.0), count=2)), np.array([1.0, 0.0]), np.array([[-1.0, 0.0]])
    goal = np.array([-4.0, 0.0])
    wishes = [law(seen(place, other, tick=start + tick, goal=goal)).velocity[0] for tick in range(120)]
    assert max(wishes[:99]) > 0.0  # away from the other one
    assert max(wishes[100:]) < 0.0


def test_restarted_robot_joins_the_gathered_swarm() -> None:
    law, place = Seek(brief(Task("seek", spread=5.0), count=2)), np.array([1.0, 0.0])
    preferred = law(seen(place, np.array([[-1.0, 0.0]]), tick=600, goal=np.array([-4.0, 0.0])))
    assert preferred.velocity[0] < 0.0
