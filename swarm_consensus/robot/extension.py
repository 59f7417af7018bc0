"""What only some robots need: a robot is the core, plus the extensions that `extension_table` selects for it."""

from __future__ import annotations

from mypy_extensions import mypyc_attr

from swarm_consensus.robot.messages import Status
from swarm_consensus.robot.shaping import MotionProposal
from swarm_consensus.robot.tick_context import TickContext, TickDecision
from swarm_consensus.safety.reasons import ActiveStop
from swarm_consensus.safety.shield import ShieldStep


@mypyc_attr(allow_interpreted_subclasses=True)
class Extension:
    """Its constructor gets the robot's `Parts`, and adds its rows to the core's tables.

    These are the rules of the shield, the stops, the sources of motion, the shaping steps, the corrections of the
    command, and the radio's listeners. In each tick, the hooks are called in the order in which they stand here.
    """

    def begin(self) -> None:
        """Run before anything is read."""

    def sense(self, now: TickContext) -> None:
        """Run after the shield has observed, and before admission and the systems. It may add to `now`."""

    def observe(self, now: TickContext) -> None:
        """Run after the systems and the life cycle have advanced."""

    def learn(self, proposal: MotionProposal | None, stop: ActiveStop | None, step: ShieldStep) -> None:
        """Take the shield's answer, before the command is computed. There is no `proposal` if the robot stops."""

    def report(self, status: Status, decision: TickDecision) -> None:
        """Add to the status."""
