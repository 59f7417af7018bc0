"""The fraction of the area that live robots have seen, on the ground truth."""

from __future__ import annotations

from collections.abc import Iterator

import shapely

from swarm_consensus.arrays import Array
from swarm_consensus.evaluation.judge import Expectation, Judge
from swarm_consensus.motion.behaviours.common.partition import free_samples
from swarm_consensus.motion.behaviours.common.survey import SIGHT, in_sight
from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import prisms
from swarm_consensus.simulation.record import TickRecord

SAMPLES = 10_000  # finer than the robots' own grid


class Exploration(Judge):
    """Accumulates the free area that has been within a robot's sensor range and line of sight."""

    def __init__(self, scenario: Scenario) -> None:
        self._sight = scenario.mission.sight_m or SIGHT
        self._least = scenario.expect.explored_share
        obstacles = prisms(scenario)
        self._unseen = free_samples(fence_corners(scenario.bounds_m), obstacles, 0.0, SAMPLES)
        self._total = len(self._unseen)
        solid = [each for each in scenario.obstacles if not each.keep_out]
        self._walls = [(each.height_m, shapely.Polygon(each.polygon_m)) for each in solid]
        self._tall: dict[int, shapely.Geometry] = {}  # union of the walls taller than a robot, by their number

    @property
    def share(self) -> float:
        """Fraction of the free area that has been seen; 1.0 if there is no free area."""
        return 1.0 - len(self._unseen) / max(self._total, 1)

    def look(self, record: TickRecord) -> None:
        self.see(record.truth.position[record.alive])

    def findings(self) -> Iterator[Expectation]:
        least = self._least
        if least is not None:
            yield Expectation("explored_share", f"at least {least:g}", f"{self.share:.4f}", self.share >= least)

    def see(self, position: Array) -> None:
        """Mark the area that is visible from the true positions of the live robots, (k, 3) m."""
        for place in position:
            seen = in_sight(place[:2], self._unseen, self._sight, self._taller(place[2]))
            if seen.any():
                self._unseen = self._unseen[~seen]

    def _taller(self, altitude: float) -> shapely.Geometry:
        walls = [wall for height, wall in self._walls if height > altitude]
        if len(walls) not in self._tall:
            self._tall[len(walls)] = taller = shapely.union_all(walls)
            shapely.prepare(taller)
        return self._tall[len(walls)]
