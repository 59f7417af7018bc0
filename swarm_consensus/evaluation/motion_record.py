"""The collective motion metrics of `swarm_consensus.motion.metrics` at each tick, on the ground truth."""

from __future__ import annotations

import numpy as np

from swarm_consensus.evaluation.column import Column
from swarm_consensus.evaluation.running import RunningMean
from swarm_consensus.graph import proximity
from swarm_consensus.motion.behaviours.common.flock import SIGHT
from swarm_consensus.motion.metrics import cohesion_radius, deviation_energy, order, polarisation, velocity_mismatch
from swarm_consensus.utilities.arrays import Array


class MotionRecord:
    """Values tick by tick; NaN where there is nothing to measure. `spacing` is that of the mission's lattice, m."""

    def __init__(self, spacing: float | None) -> None:
        self.spacing = spacing
        self.order = Column()  # mean pairwise cosine of the velocities
        self.polarisation = Column()
        self.mismatch = Column()  # m^2/s^2
        self.cohesion = Column()  # m, radius
        self.energy = Column()  # planar lattice deviation energy; empty without a lattice
        self.mean_order, self.mean_polarisation, self.mean_mismatch = RunningMean(), RunningMean(), RunningMean()
        self.largest_cohesion = -np.inf  # m

    def update(self, position: Array, velocity: Array) -> None:
        """Append t ticks of the live robots' positions and velocities, (t, n, 3), in m and m/s."""
        for column, mean, values in (
            (self.order, self.mean_order, order(velocity)),
            (self.polarisation, self.mean_polarisation, polarisation(velocity)),
            (self.mismatch, self.mean_mismatch, velocity_mismatch(velocity)),
        ):
            column.extend(values.tolist())
            mean.add(values)
        radius = cohesion_radius(position)
        self.cohesion.extend(radius.tolist())
        self.largest_cohesion = float(np.fmax.reduce(radius, initial=self.largest_cohesion))
        if self.spacing is not None:
            for plane in position[..., :2]:
                near = proximity(plane, SIGHT * self.spacing)
                self.energy.append(float(deviation_energy(plane, near, self.spacing)))
