"""Area coverage on the ground truth: the distance from each free point to the nearest live robot."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

import numpy as np
from numpy.typing import NDArray
from scipy.spatial import cKDTree

from swarm_consensus.evaluation.judge import Expectation, Judge
from swarm_consensus.motion.behaviour import Peak
from swarm_consensus.motion.behaviours.common.partition import density, free_samples
from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import prisms
from swarm_consensus.scenario.roster import is_worker, robot_names
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.utilities.arrays import Array

SAMPLES = 20_000  # ten times as fine as the robots' own grid


class CoverageJudge(Judge):
    """Evaluates the coverage of the live robots at the end of the run."""

    def __init__(self, scenario: Scenario) -> None:
        self._scenario = scenario
        self._alive: NDArray[np.bool_] = np.zeros(0, dtype=bool)
        self._last: Array = np.zeros((0, 3))

    def look(self, record: TickRecord) -> None:
        self._alive, self._last = record.alive, record.truth.position

    def observe(self, path: Array, time: float) -> None:
        self._last = path[-1]

    def findings(self) -> Iterator[Expectation]:
        expect, found = self._scenario.expect, covered(self._scenario, self._last, self._alive)
        measured = (
            ("covered_within_m", expect.covered_within_m, found.farthest if found else np.inf),
            ("coverage_rms_m", expect.coverage_rms_m, found.rms if found else np.inf),
        )
        for name, bound, value in measured:
            if bound is not None:
                yield Expectation(
                    name, f"at most {bound:g} m", f"{value:.3f} m" if found else "no robot alive", value <= bound
                )


@dataclass(frozen=True, slots=True)
class Covered:
    """Distances from the points of the area to their nearest robot."""

    farthest: float  # m, maximum
    rms: float  # m, density-weighted root mean square: the cost that Lloyd's algorithm reduces


def covered(scenario: Scenario, position: Array, alive: NDArray[np.bool_]) -> Covered | None:
    """Measure the planar coverage of the free area by the live workers; None if there are none.

    `position` is the ground truth, shape (n, 3), m, and `alive` has shape (n,).
    """
    alive = alive & np.array([is_worker(scenario.mission, name) for name in robot_names(scenario)])
    if not alive.any():
        return None
    samples = free_samples(fence_corners(scenario.bounds_m), prisms(scenario, known_only=False), 0.0, SAMPLES)
    mass = density(samples, [Peak(np.array(p.at_m), p.width_m, p.weight) for p in scenario.mission.density])
    distance = np.asarray(cKDTree(position[alive, :2]).query(samples)[0])
    counted = np.minimum(distance, scenario.mission.sight_m or np.inf)  # the cost saturates at the sensor range
    return Covered(farthest=float(distance.max()), rms=float(np.sqrt(mass @ counted**2 / mass.sum())))
