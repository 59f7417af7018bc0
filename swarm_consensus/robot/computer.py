"""The tick of a computer: a member of the roster that has no body.

It keeps the table of the other robots, the motion lease, the admission protocol and the log exactly as a robot does, so
it counts in each of their quorums. Its shield is never placed, and so never moves anything.
"""

from __future__ import annotations

from swarm_consensus.robot.messages import LifeState, TickInput
from swarm_consensus.robot.parts import Parts
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.safety.reasons import Hold

_ORIGIN = (0.0, 0.0, 0.0)  # the table measures distances from some point; on a computer, nothing rests on them


def advance_computer(computer: Parts, given: TickInput) -> None:
    """Advance the protocols by one tick, after the frames were read."""
    tick, neighbours, admission = given.tick, computer.neighbours, computer.admission
    admission.started = True  # there is no start pose to check
    computer.sortie.orders.note_checked()  # so that its next start may be a `rejoin`
    neighbours.view_from(_ORIGIN, tick)
    if neighbours.lost or neighbours.lease.withheld:
        computer.silence.update(tick)
    admission.observe(neighbours, computer.sortie, computer.systems, tick)
    computer.sortie.life.state = LifeState.IN_SWARM if admission.out else LifeState.BOOTING
    computer.systems.observe_fleet(TickContext(given, computer.shield, neighbours, None))


def fault_of(computer: Parts) -> Hold | None:
    """Return what a computer's status reports instead of normal operation, or None."""
    admission = computer.admission
    return admission.leaves or admission.failed_check or computer.systems.errors.hold or computer.radio.stop(None)
