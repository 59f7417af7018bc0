"""The part of the tick in which a robot differs from a computer, which is a member of the roster without a body.

A computer keeps the table of the other robots, the motion lease, the admission protocol and the log exactly as a robot
does, so it counts in each of their quorums. Its shield is never placed, and so never moves anything.
"""

from __future__ import annotations

from swarm_consensus.robot.messages import LifeState, TickInput
from swarm_consensus.robot.parts import Parts
from swarm_consensus.robot.stops import no_odometry
from swarm_consensus.robot.tick_context import TickContext, TickDecision
from swarm_consensus.robot.tracking.following import VehiclePose

_ORIGIN = (0.0, 0.0, 0.0)  # the table measures distances from some point; on a computer, nothing rests on them


class RobotRole:
    """How a member gets its pose, and what it does until its shield is placed. A robot waits, and sends no frame."""

    sends_unplaced = False

    def __init__(self, parts: Parts) -> None:
        self._parts = parts

    def pose(self, given: TickInput) -> VehiclePose | None:
        return self._parts.tracking.observe(given, self._parts.admission.started)

    def advance_unplaced(self, given: TickInput) -> None:
        """Advance the state machines by one tick, after the frames were read."""
        self._parts.life.boot(given.tick)

    def decide_unplaced(self) -> TickDecision:
        return TickDecision(no_odometry(self._parts) or self._parts.admission.leaves)


class ComputerRole(RobotRole):
    """A computer never has a pose, and takes part in the protocols without one."""

    sends_unplaced = True

    def pose(self, given: TickInput) -> VehiclePose | None:
        return None

    def advance_unplaced(self, given: TickInput) -> None:
        computer = self._parts
        tick, neighbours, admission = given.tick, computer.neighbours, computer.admission
        admission.started = True  # there is no start pose to check
        computer.life.orders.note_checked()  # so that its next start may be a `rejoin`
        neighbours.view_from(_ORIGIN, tick)
        if neighbours.lost or neighbours.lease.withheld:
            computer.silence.update(tick)
        admission.observe(neighbours, computer.life, computer.systems, tick)
        computer.life.cycle.state = LifeState.IN_SWARM if admission.out else LifeState.BOOTING
        computer.systems.observe_fleet(TickContext(given, computer.shield, neighbours, None))

    def decide_unplaced(self) -> TickDecision:
        """Only a fault is a reason to stop."""
        computer, admission = self._parts, self._parts.admission
        fault = admission.leaves or admission.failed_check or computer.systems.errors.hold or computer.radio.stop(None)
        return TickDecision(fault)


def role_of(parts: Parts) -> RobotRole:
    return ComputerRole(parts) if parts.config.is_computer else RobotRole(parts)
