"""What a robot knows in one tick, as it decides where to go."""

from __future__ import annotations

import numpy as np
from msgspec import Raw
from mypy_extensions import mypyc_attr

from swarm_consensus.arrays import Array, Point, Vector
from swarm_consensus.motion.safety.limits import Limit
from swarm_consensus.robot.known_places import View
from swarm_consensus.robot.neighbours import Neighbours
from swarm_consensus.robot.state import Odometry


@mypyc_attr(free_list_len=1)
class TickContext:
    """All of it.

    Parameters
    ----------
    tick
        The present one.
    here
        Where the own reference is.
    moves
        How that moved in the period before, m/s.
    neighbours, view
        The others, as it knows them now.
    odometry
        None: the robot does not know where it is.
    notes
        Of others with the same behaviour, each with its sender.
    active
        What shaped that velocity.
    charge
        Share of the battery's capacity that is left; None: no battery is sensed.
    readings
        Of the sensors of quantities.
    """

    def __init__(
        self,
        tick: int,
        here: Point,
        moves: Vector,
        neighbours: Neighbours,
        view: View,
        odometry: Odometry | None,
        notes: tuple[tuple[int, Raw], ...] = (),
        active: tuple[Limit, ...] = (),
        charge: float | None = None,
        readings: tuple[float, ...] = (),
    ) -> None:
        self.tick = tick
        self.here = here
        self.moves = moves
        self.neighbours = neighbours
        self.view = view
        self.odometry = odometry
        self.notes = notes
        self.active = active
        self.charge = charge
        self.readings = readings

    @property
    def reference(self) -> Array:
        """Where the own reference is, (3,) m."""
        return self.here.array

    @property
    def velocity(self) -> Array:
        """How the own reference moved in the period before, (3,) m/s."""
        return np.array(self.moves)
