"""The state that a simulation returns after each step."""

from __future__ import annotations

from collections.abc import Sequence
from copy import copy
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.robot.messages import STOP, Status, TickOutput
from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.run.api.external import control_of
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.safety.scan import Scan
from swarm_consensus.utilities.arrays import Array

if TYPE_CHECKING:
    from swarm_consensus.systems.external.public import GoalProgress


@dataclass(frozen=True, slots=True, eq=False)
class SwarmState:
    """The ground truth of n robots, and what each one reports. Rows are in the order of `names`; arrays are copies.

    Attributes
    ----------
    time : float
        Simulated time, s.
    names : tuple of str
        Names of the robots.
    positions : Array
        Centres of the bodies, shape (n, 3), m, world frame (east, north, up).
    velocities : Array
        Shape (n, 3), m/s, world frame.
    headings : Array
        Shape (n,), rad, counter-clockwise from east.
    alive : ndarray of bool
        Whether each robot had power in the last step, shape (n,).
    commands : Array
        What each robot sent to its vehicle in the last step, after the safety filter, shape (n, 4): forward, left and
        up in m/s, and the yaw rate in rad/s.
    status : tuple of Status or None
        Each robot's status, with `state`, `reason`, `active` and `text`. None without power and before the first step.
    goals : tuple of GoalProgress or None
        Progress towards the last goal given to `step`, with `state`, `remaining` in m and `reason`. None without one.
    scans : tuple of tuple of Scan
        For each robot, the last scan that it received from each of its scanners, with `ranges` in m and `points()` in
        the world frame. Empty before the first scan and without a scanner.
    """

    time: float
    names: tuple[str, ...]
    positions: Array
    velocities: Array
    headings: Array
    alive: NDArray[np.bool_]
    commands: Array
    status: tuple[Status | None, ...] = field(repr=False)
    goals: tuple[GoalProgress | None, ...] = field(repr=False)
    scans: tuple[tuple[Scan, ...], ...] = field(default=(), repr=False)


def state_of(loop: TickLoop, outputs: Sequence[TickOutput | None]) -> SwarmState:
    """Return the state between two ticks, given the robots' outputs of the last one."""
    engine, truth = loop.engine, loop.engine.world.truth()
    commands = [STOP if each is None else each.command for each in outputs]
    controls = [control_of(loop, robot) for robot in range(len(loop.agents))]
    return SwarmState(
        time=engine.time,
        names=tuple([robot.name for robot in engine.robots]),
        positions=truth.position.copy(),
        velocities=truth.velocity.copy(),
        headings=np.array([heading_of(each) for each in truth.orientation]),
        alive=engine.alive.copy(),
        commands=np.column_stack([[each.linear for each in commands], [each.yaw_rate for each in commands]]),
        status=tuple([None if each is None else each.status for each in outputs]),
        goals=tuple([None if each is None else copy(each.progress) for each in controls]),
        scans=((),) * len(outputs) if engine.scanners is None else engine.scanners.latest_copies(),
    )
