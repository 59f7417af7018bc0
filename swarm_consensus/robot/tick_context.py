"""The state from which a robot computes its velocity in one tick."""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np
from msgspec import Raw
from mypy_extensions import mypyc_attr

from swarm_consensus.robot.law_link import NO_LINK, LawLink
from swarm_consensus.robot.messages import ExternalInput, LawStep, Odometry, TickInput
from swarm_consensus.robot.peers.neighbours import Neighbours
from swarm_consensus.safety.limits import Limit
from swarm_consensus.safety.reasons import Hold
from swarm_consensus.safety.scan import Scan
from swarm_consensus.safety.shield import Shield
from swarm_consensus.utilities.arrays import Array, Point, Vector

if TYPE_CHECKING:
    from swarm_consensus.safety.settings.corridor import ApproachCorridor


@mypyc_attr(free_list_len=1)
class TickDecision:
    """The outcome of one tick. `stop` is the reason why the robot has requested no motion, if there is one."""

    def __init__(self, stop: Hold | None = None) -> None:
        self.cause = stop  # why it does not follow its mission; None if it does
        self.is_moving = stop is None  # False if it stops, or the filter allows no motion
        self.desired: Vector = (0.0, 0.0, 0.0)  # m/s, the preferred velocity
        self.velocity: Vector = (0.0, 0.0, 0.0)  # m/s, the filtered one
        self.active: tuple[Limit, ...] = ()  # the active constraints
        self.pushing = False  # it is blocked, and asks robots that have arrived to make way
        self.note: bytes | None = None  # the behaviour's message to the same behaviour on neighbours
        self.law: LawStep | None = None  # for the status


@mypyc_attr(free_list_len=1)
class TickContext:
    """The inputs of one tick's decision. It has copies of the shield's state, so no proposer can change that."""

    def __init__(
        self,
        given: TickInput,
        shield: Shield,
        neighbours: Neighbours,
        odometry: Odometry | None,
        notes: tuple[tuple[int, Raw], ...] = (),
        active: tuple[Limit, ...] = (),
    ) -> None:
        x, y, z = shield.setpoint
        self.tick: int = given.tick
        self.here = Point(x, y, z)  # the setpoint
        self.moves: Vector = shield.velocity  # m/s, of the setpoint in the previous tick
        self.active = active  # the constraints that were active then
        self.neighbours = neighbours  # the other robots
        self.view = neighbours.view  # their position uncertainty
        self.odometry = odometry  # None if the robot has no position
        self.notes = notes  # messages of the same behaviour on neighbours, each with its sender
        self.charge: float | None = given.charge  # state of charge, 0 to 1; None without a battery
        self.readings: tuple[float, ...] = given.readings  # values of the systems' sensors
        self.external: ExternalInput | None = given.external  # what the user's program has sent since the last tick
        # Extensions set the rest.
        self.corridor: ApproachCorridor | None = None  # the approach corridor that the robot is in
        self.law_link: LawLink = NO_LINK
        self.is_unheard = False  # it is out of radio contact, and free to move
        self.scans: tuple[Scan, ...] = ()  # the valid ones of this tick, `cleaned`

    @property
    def reference(self) -> Array:
        """The setpoint, (3,) m."""
        return self.here.array

    @property
    def velocity(self) -> Array:
        """The setpoint's velocity in the previous tick, (3,) m/s."""
        return np.array(self.moves)
