"""The fraction of the area that live robots or their scanners have seen, on the ground truth."""

from __future__ import annotations

import cmath
import math
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

import numpy as np
import shapely

from swarm_consensus.evaluation.judge import Expectation, Judge
from swarm_consensus.motion.behaviours.common.partition import free_samples
from swarm_consensus.motion.behaviours.common.search_grid import SIGHT, in_sight
from swarm_consensus.motion.mapping.tiles import Points
from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.safety.vehicle import ScannerModel
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot, prisms, solids
from swarm_consensus.scenario.world import roof_of
from swarm_consensus.simulation.rays import Fan, Outlines
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.utilities.arrays import Array

SAMPLES = 10_000  # finer than the robots' own grid
EVERY_S = 0.2  # s between the poses that count
RAYS = 720
MOST = 0.95  # the share of the metric ``explored_95_s``


class _SeenArea(Judge):
    """Checks ``explored_share``. Subclasses remove the `samples` of the free area that have been seen."""

    def __init__(self, scenario: Scenario, samples: Array) -> None:
        self._unseen, self._total = samples, len(samples)
        self._least = scenario.expect.explored_share

    @property
    def share(self) -> float:
        """Fraction of the free area that has been seen; 1.0 if there is no free area."""
        return 1.0 - len(self._unseen) / max(self._total, 1)

    def findings(self) -> Iterator[Expectation]:
        least = self._least
        if least is not None:
            yield Expectation("explored_share", f"at least {least:g}", f"{self.share:.4f}", self.share >= least)


class Exploration(_SeenArea):
    """Accumulates the free area that has been within a robot's sensor range and line of sight."""

    def __init__(self, scenario: Scenario) -> None:
        self._sight = scenario.mission.sight_m or SIGHT
        super().__init__(scenario, free_samples(fence_corners(scenario.bounds_m), prisms(scenario), 0.0, SAMPLES))
        solid = [each for each in scenario.obstacles if not each.keep_out]
        self._walls = [(roof_of(each), shapely.Polygon(each.polygon_m)) for each in solid]
        self._tall: dict[int, shapely.Geometry] = {}  # union of the walls taller than a robot, by their number

    def look(self, record: TickRecord) -> None:
        self.see(record.truth.position[record.alive])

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


class ScannedArea(_SeenArea):
    """Accumulates the free area that has been in a working scanner's range, field of view and line of sight.

    It does not read the robots' maps. Only permanent walls occlude.

    Attributes
    ----------
    last_discovery
        When each robot last saw floor that none had seen before, s.
    """

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot]) -> None:
        walls = solids(scenario)
        samples = free_samples(fence_corners(scenario.bounds_m), prisms(scenario, known_only=False), 0.0, SAMPLES)
        super().__init__(scenario, samples @ np.array((1.0, 1.0j)))
        self._walls = Outlines([wall.polygon.tolist() for wall in walls]) if walls else None
        self._heights = np.array([wall.height for wall in walls])
        self._scanners = [robot.model.scanners for robot in robots]
        self._every = max(round(EVERY_S * scenario.control.rate_hz), 1)
        self._most_at: float | None = None  # s
        self._seen: list[list[Points]] = [[] for _ in robots]  # the samples that each saw first
        self.last_discovery = [-math.inf] * len(robots)

    def look(self, record: TickRecord) -> None:
        if record.tick % self._every:
            return
        for robot in np.flatnonzero(record.alive).tolist():
            status = record.status[robot]
            if status is None or status.reason != Reason.NO_SCAN:
                x, y, z = record.truth.position[robot].tolist()
                for scanner in self._scanners[robot]:
                    seen = self.see(scanner, complex(x, y), z, heading_of(record.truth.orientation[robot]))
                    if len(seen):
                        self._seen[robot].append(seen)
                        self.last_discovery[robot] = record.time
        if self._most_at is None and self.share >= MOST:
            self._most_at = record.time

    def see(self, scanner: ScannerModel, place: complex, altitude: float, heading: float) -> Points:
        """Mark and return the new samples that a scanner covers, from a body at x + iy, m, with a heading, rad."""
        origin, forward = place + complex(*scanner.position) * cmath.rect(1.0, heading), heading + scanner.heading
        fan, step = Fan(origin, forward, math.tau / RAYS, RAYS), math.tau / RAYS
        if self._walls is not None:
            self._walls.add_to(fan, scanner.range, self._heights > altitude)
        away = (self._unseen - origin) * cmath.rect(1.0, -forward)
        angles = np.angle(away)
        beam_range = np.minimum(np.minimum(fan.ranges, np.roll(fan.ranges, -1)), scanner.range)  # between two rays
        seen = (np.abs(away) <= beam_range[np.floor(angles / step).astype(int)]) & (
            np.abs(angles) <= 0.5 * scanner.field_of_view
        )
        for first, last in scanner.mask:
            seen &= (angles - first) % math.tau > (last - first) % math.tau
        new = np.asarray(self._unseen[seen], complex)
        self._unseen = self._unseen[~seen]
        return new

    def shares_by_robot(self) -> list[float]:
        """Return the fraction of the free area that each robot has seen first."""
        return [sum(map(len, parts)) / max(self._total, 1) for parts in self._seen]

    def series(self) -> Mapping[str, Array]:
        owned = [(self._unseen, -1), *((part, robot) for robot, parts in enumerate(self._seen) for part in parts)]
        rows = [np.column_stack((part.real, part.imag, np.full(len(part), robot))) for part, robot in owned]
        return {"first_seen": np.concatenate(rows)}

    def metrics(self) -> Mapping[str, Any]:
        return {"explored_share": self.share, "explored_95_s": self._most_at}
