"""What a rover adds to the core if scanners keep it apart from teammates that it cannot hear."""

from __future__ import annotations

from msgspec import Raw

from swarm_consensus.motion.potential import shortened
from swarm_consensus.network.decoded_frame import DecodedFrame
from swarm_consensus.robot.extension import Extension
from swarm_consensus.robot.messages import Status, VelocityCommand
from swarm_consensus.robot.parts import Parts
from swarm_consensus.robot.radio.frame_builder import OwnNotes
from swarm_consensus.robot.radio.listener import FrameListener
from swarm_consensus.robot.shaping import MotionProposal, ShapingStep
from swarm_consensus.robot.tick_context import TickContext, TickDecision
from swarm_consensus.robot.tracking.tracking import Correction
from swarm_consensus.rovers.dead_spots import DeadSpotPilot
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.safety.rules.rovers.teammate_rule import TEAMMATES, TeammateRule
from swarm_consensus.safety.rules.rovers.teammates import pairing, promised_areas
from swarm_consensus.utilities.arrays import norm, spatial


class TeammateExtension(Extension):
    def __init__(self, robot: Parts) -> None:
        guidance = robot.guidance
        self._robot = robot
        self._rule = robot.rules.get(TeammateRule)
        self._pilot = DeadSpotPilot(
            robot.config, self._rule, guidance.progress, robot.planner, guidance.mission, robot.life.orders
        )
        for source in self._pilot.sources:
            robot.intents.add(source)
        guidance.steps.add(ShapingStep.UNHEARD_ROBOTS, self._give_wide_berth)
        guidance.steps.add(ShapingStep.UNHEARD_ROBOTS_SPEED, self._keep_pace)
        robot.tracking.corrections.add(Correction.UNHEARD_ROBOTS, self._keep_limit)
        robot.radio.listeners.append(PairingListener(self._rule.pairing))

    def sense(self, now: TickContext) -> None:
        now.is_unheard = not self._rule.contact.is_in_contact

    def observe(self, now: TickContext) -> None:
        if self._robot.admission.started:
            self._pilot.observe(now, self._robot.systems.intents())

    def _give_wide_berth(self, proposal: MotionProposal) -> None:
        proposal.velocity = self._pilot.steered(proposal.velocity)

    def _keep_pace(self, proposal: MotionProposal) -> None:
        pace, wanted = self._rule.pace, proposal.unturned
        x, y, z = proposal.velocity
        proposal.velocity = shortened(x, y, z, pace)
        if wanted is not None and pace < norm(wanted[0], wanted[1]):
            proposal.labels = (*proposal.labels, TEAMMATES)

    def _keep_limit(self, command: VelocityCommand) -> VelocityCommand:
        """Limit the speed, but not the turn."""
        limit = self._rule.limit
        if abs(spatial(command.linear)[0]) > limit:
            return VelocityCommand(command.linear.clip(-limit, limit), command.yaw_rate)
        return command

    def report(self, status: Status, decision: TickDecision) -> None:
        _report_impasse(status, self._rule, decision)
        _report_invisible(status, self._robot, self._rule, decision)


class PairingListener(FrameListener):
    def __init__(self, pairs: pairing.Pairing) -> None:
        super().__init__()
        self._pairs = pairs

    def hear(self, frame: DecodedFrame, topic: str, payload: Raw) -> None:
        if topic == pairing.TOPIC:
            self._pairs.hear(frame.sender, frame.tick, payload)
        elif topic == promised_areas.TOPIC:
            self._pairs.areas.hear(frame.tick, payload)

    def say(self, notes: OwnNotes) -> None:
        notes.required = (*notes.required, *self._pairs.notes())


def _report_impasse(status: Status, teammates: TeammateRule, decision: TickDecision) -> None:
    """Say why a robot that wants to move cannot, if no other stop applies."""
    impasse = teammates.impasse
    if impasse is not None and decision.is_moving and status.reason is not Reason.ARRIVED and any(decision.desired):
        status.mode = impasse.text
        status.reason = impasse.reason
        status.detail = impasse.detail


def _report_invisible(status: Status, robot: Parts, teammates: TeammateRule, decision: TickDecision) -> None:
    """Name a robot that the scanner should show, but does not."""
    if not teammates.visibility.invisible:
        return
    name = robot.names[min(teammates.visibility.invisible)]
    status.errand = f"its scanner does not show {name}; make that robot visible in the scan plane, and restart"
    if not teammates.pace and decision.is_moving:
        status.mode = f"stopped: {status.errand}"
        status.reason = Reason.NO_SCAN
        status.detail = name
