"""The state from which a robot computes its velocity in one tick."""

from __future__ import annotations

import numpy as np
from msgspec import Raw
from mypy_extensions import mypyc_attr

from swarm_consensus.arrays import Array, Point, Vector
from swarm_consensus.robot.messages import ExternalInput, Odometry
from swarm_consensus.robot.peers.neighbours import Neighbours
from swarm_consensus.safety.known_places import View
from swarm_consensus.safety.limits import Limit
from swarm_consensus.safety.sensing.scan import Scan


@mypyc_attr(free_list_len=1)
class TickContext:
    """The inputs of one tick's decision.

    Parameters
    ----------
    here
        The robot's setpoint.
    moves, active
        The setpoint's velocity in the previous tick, m/s, and the constraints that were active.
    neighbours, view
        The other robots, and their position uncertainty.
    odometry
        None if the robot has no position.
    notes
        Messages of the same behaviour on neighbours, each with its sender.
    charge
        State of charge, 0 to 1; None without a battery.
    readings
        Values of the systems' sensors.
    external
        What the user's program has sent since the last tick.

    Attributes
    ----------
    scans : tuple of Scan
        The valid scans that arrived in this tick, `cleaned`.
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
        external: ExternalInput | None = None,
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
        self.external = external
        self.scans: tuple[Scan, ...] = ()

    @property
    def reference(self) -> Array:
        """The setpoint, (3,) m."""
        return self.here.array

    @property
    def velocity(self) -> Array:
        """The setpoint's velocity in the previous tick, (3,) m/s."""
        return np.array(self.moves)
