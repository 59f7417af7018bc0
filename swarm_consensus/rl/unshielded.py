"""A robot without its safety filter, for comparison in simulation. No world file or node parameter selects it."""

from __future__ import annotations

from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import Odometry
from swarm_consensus.robot.peers.neighbours import Neighbours
from swarm_consensus.robot.tick_decision import TickDecision
from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.reasons import Reason

_SILENCE = {Reason.WAITING_FOR_ROBOT, Reason.STALE_NEIGHBOUR, Reason.NO_QUORUM, Reason.ALONE}


class UnshieldedAgent(Agent):
    """Keeps only its speed and acceleration limits, and does not stop when it loses contact with the others."""

    def _constraints(self, neighbours: Neighbours) -> Constraints:
        constraints = Constraints(self._dims, self._speed)
        self._deadlock.excuse_if_apart(self._now, constraints)
        return constraints

    def _hold(self, odometry: Odometry | None, neighbours: Neighbours, tick: int) -> TickDecision | None:
        held = super()._hold(odometry, neighbours, tick)
        return None if held is not None and held.cause is not None and held.cause.reason in _SILENCE else held

    def _stay_near(self, decision: TickDecision) -> TickDecision:
        return decision
