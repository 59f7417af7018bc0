"""The last of nine robots has its goal at the centre of a 3 x 3 block; the robots that have arrived let it in."""

from __future__ import annotations

import numpy as np
import pytest

from swarm_consensus.motion.behaviours.common import goal_seeking
from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario.reading.loading import parse

ROBOT = "  - {name: r%d, vehicle: rover, position_m: [%g, %g]}\n"
BLOCK = [(1.2 * x, 1.2 * y) for x in (-1, 0, 1) for y in (-1, 0, 1)]
STARTS = [(-3.0 - x, y - 1.0) for x in range(3) for y in range(3)]
WORLD = """
file_version: 1
name: block
bounds_m: [[-11, -4], [4, 4]]
radio: {range_m: 30, loss: 0.1, delay_s: 0.05}
mission: {behaviour: go_to, goals_m: {%s}}
expect: {contacts: 0, arrived_within_m: 0.5}
duration_s: 50
robots:
"""


def missed() -> list[str]:
    starts = [(-10.0, 0.0) if place == (0.0, 0.0) else start for place, start in zip(BLOCK, STARTS, strict=True)]
    goals = ", ".join(f"r{i}: [{x:g}, {y:g}]" for i, (x, y) in enumerate(BLOCK))
    robots = "".join(ROBOT % (i, x, y) for i, (x, y) in enumerate(starts))
    return [each.name for each in judged_run(parse(WORLD % goals + robots, "block"), 0).expectations if not each.held]


@pytest.mark.release
def test_last_robot_reaches_the_centre() -> None:
    assert missed() == []


@pytest.mark.release
def test_last_robot_stays_outside_if_no_robot_makes_way(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(goal_seeking, "making_way", lambda situation: np.zeros(len(situation.position)))
    assert missed() == ["arrived_within_m"]
