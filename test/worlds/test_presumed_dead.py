"""In any partition, a live robot that is declared lost stops within the region that the others avoid."""

from __future__ import annotations

import numpy as np
import pytest

from swarm_consensus.robot.peers.neighbours import Neighbours
from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario import Mission, Partition, Radio, Robot, Scenario
from swarm_consensus.scenario.checks import check
from swarm_consensus.utilities.arrays import Array, Vector

EPOCH = 1.0  # s, the interval at which links change


def split(seed: int) -> Scenario:
    """Return a scenario of multirotors on crossing paths; a minority is partitioned just as links are dropped."""
    rng = np.random.default_rng(seed)
    while True:
        count = int(rng.integers(5, 9))
        cut = [f"d_{index + 1}" for index in range(int(rng.integers(2, (count + 1) // 2)))]
        start = round(int(rng.integers(4, 14)) * EPOCH + float(rng.choice([-0.05, 0.0, 0.05, 0.1])), 2)
        outage = Partition(from_s=start, until_s=start + 9.0, groups=[cut])
        places, goals = rng.uniform((-11, -7), (-4, 7), (count, 2)), rng.uniform((-3, -7), (11, 7), (count, 2))
        robots = [
            Robot(vehicle="multirotor", name=f"d_{index + 1}", position_m=[*place, 1.0])
            for index, place in enumerate(places.round(2).tolist())
        ]
        scenario = Scenario(
            file_version=1,
            name="split",
            bounds_m=[[-12.0, -8.0], [12.0, 8.0]],
            radio=Radio(range_m=round(float(rng.uniform(5.0, 8.0)), 2), partitions=[outage]),
            robots=robots,
            mission=Mission(
                behaviour="go_to",
                goals_m={robot.name: [*goal, 1.0] for robot, goal in zip(robots, goals.round(2).tolist(), strict=True)},
            ),
            duration_s=start + 9.0,
        )
        if not check(scenario):
            return scenario


def farthest_out(scenario: Scenario, monkeypatch: pytest.MonkeyPatch) -> float:
    """Return how far, in m, a lost robot ever left the region that moving robots assume; negative if it never did."""
    look, where, out = Neighbours.view_from, dict[int, Array](), [-np.inf]

    def watched(self: Neighbours, reference: Vector, tick: int, tail: Vector | None = None) -> None:
        look(self, reference, tick, tail)
        where[self._config.index] = np.array(reference)
        for robot in self.lost if self.liveness.quorate(tick) else ():
            known = self.positions([robot])[0]
            out.append(float(np.linalg.norm(where[robot] - known) - self.places.rho[robot]))

    monkeypatch.setattr(Neighbours, "view_from", watched)
    judged_run(scenario, 0)
    return max(out)


@pytest.mark.release
@pytest.mark.parametrize("seed", range(3))
def test_partitioned_robot_stays_within_the_region_that_others_avoid(
    seed: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    assert farthest_out(split(seed), monkeypatch) <= 0.0
