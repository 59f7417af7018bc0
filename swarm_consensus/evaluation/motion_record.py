"""The collective motion metrics of `swarm_consensus.motion.metrics` at each tick, on the ground truth."""

from __future__ import annotations

from dataclasses import dataclass, field

from swarm_consensus.arrays import Array
from swarm_consensus.graph import proximity
from swarm_consensus.motion.behaviours.common.flock import SIGHT
from swarm_consensus.motion.metrics import cohesion_radius, deviation_energy, order, polarisation, velocity_mismatch


@dataclass(slots=True)
class MotionRecord:
    """Values tick by tick; NaN where there is nothing to measure."""

    spacing: float | None  # m, of the lattice that the mission asks for
    order: list[float] = field(default_factory=list)  # mean pairwise cosine of the velocities
    polarisation: list[float] = field(default_factory=list)
    mismatch: list[float] = field(default_factory=list)  # m^2/s^2
    cohesion: list[float] = field(default_factory=list)  # m, radius
    energy: list[float] = field(default_factory=list)  # planar lattice deviation energy; empty without a lattice

    def update(self, position: Array, velocity: Array) -> None:
        """Append t ticks of the live robots' positions and velocities, (t, n, 3), in m and m/s."""
        self.order += order(velocity).tolist()
        self.polarisation += polarisation(velocity).tolist()
        self.mismatch += velocity_mismatch(velocity).tolist()
        self.cohesion += cohesion_radius(position).tolist()
        if self.spacing is not None:
            for plane in position[..., :2]:
                near = proximity(plane, SIGHT * self.spacing)
                self.energy.append(float(deviation_energy(plane, near, self.spacing)))
