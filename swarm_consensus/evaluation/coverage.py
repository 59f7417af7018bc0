"""How well the living robots cover the area, on the ground truth: distances from its places to the nearest of them."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

import numpy as np
from numpy.typing import NDArray
from scipy.spatial import cKDTree

from swarm_consensus.arrays import Array
from swarm_consensus.evaluation.judge import Expectation, Judge
from swarm_consensus.motion.behaviour import Peak
from swarm_consensus.motion.behaviours.common.partition import density, free_samples
from swarm_consensus.motion.safety.obstacles import fence_corners
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import prisms
from swarm_consensus.scenario.roster import base_of
from swarm_consensus.simulation.record import TickRecord

SAMPLES = 20_000  # ten times as fine as the robots' own grid


class CoverageJudge(Judge):
    """Judges where the living stand at the end.

    Parameters
    ----------
    scenario
        Checked.
    """

    def __init__(self, scenario: Scenario) -> None:
        self._scenario = scenario
        self._alive: NDArray[np.bool_] = np.zeros(0, dtype=bool)
        self._last: Array = np.zeros((0, 3))

    def look(self, record: TickRecord) -> None:
        """See who lives."""
        self._alive, self._last = record.alive, record.truth.position

    def observe(self, path: Array, time: float) -> None:
        """Take where all are at the end of a period."""
        self._last = path[-1]

    def findings(self) -> Iterator[Expectation]:
        """Judge how far places are from the nearest robot."""
        expect, found = self._scenario.expect, covered(self._scenario, self._last, self._alive)
        measured = (
            ("covered_within_m", expect.covered_within_m, found.farthest if found else np.inf),
            ("coverage_rms_m", expect.coverage_rms_m, found.rms if found else np.inf),
        )
        for name, bound, value in measured:
            if bound is not None:
                yield Expectation(
                    name, f"at most {bound:g} m", f"{value:.3f} m" if found else "nobody lives", value <= bound
                )


@dataclass(frozen=True, slots=True)
class Covered:
    """How far places are from their nearest robot."""

    farthest: float  # m, of the place that is worst off
    rms: float  # m, root of the mean square, by density: of the cost that Lloyd's law lowers


def covered(scenario: Scenario, position: Array, alive: NDArray[np.bool_]) -> Covered | None:
    """Measure the coverage in the plane, of which the base has no part.

    Parameters
    ----------
    scenario
        Its fence, obstacles and density count.
    position
        True positions, shape (n, 3), m.
    alive
        Shape (n,).

    Returns
    -------
    Covered or None
        None if nobody lives.
    """
    base = base_of(scenario)
    if base is not None:
        alive = alive & (np.arange(len(alive)) != base)
    if not alive.any():
        return None
    places = free_samples(fence_corners(scenario.bounds_m), prisms(scenario), 0.0, SAMPLES)
    mass = density(places, [Peak(np.array(p.at_m), p.width_m, p.weight) for p in scenario.mission.density])
    distance = np.asarray(cKDTree(position[alive, :2]).query(places)[0])
    counted = np.minimum(distance, scenario.mission.sight_m or np.inf)  # what nobody sees may as well be farther away
    return Covered(farthest=float(distance.max()), rms=float(np.sqrt(mass @ counted**2 / mass.sum())))
