"""Adds an external controller, such as Nav2, to a robot. It joins with the controller's first report."""

from __future__ import annotations

from swarm_consensus.robot.extension import Extension
from swarm_consensus.robot.parts import Parts
from swarm_consensus.robot.shaping import MotionProposal, ShapingStep
from swarm_consensus.robot.stop_table import StopRow
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.rovers.delegation import Delegation


class ControllerExtension(Extension):
    def __init__(self, robot: Parts) -> None:
        state = robot.intents.controller
        self._delegation = Delegation(robot.config, robot.shield, robot.intents, robot.planner, robot.guidance.mission)
        robot.stops.add(StopRow.NO_CONTROLLER, lambda: state.unavailable)
        robot.guidance.steps.add(ShapingStep.EXTERNAL_CONTROLLER, self._delegate)

    def sense(self, now: TickContext) -> None:
        self._delegation.observe(now)

    def _delegate(self, proposal: MotionProposal) -> None:
        delegated = self._delegation.steer(
            proposal.now, proposal.pose, proposal.preferred, proposal.override, proposal.leaves_approach
        )
        if delegated is not None:
            proposal.override = delegated
            proposal.preferred = delegated.preferred
