"""What a rover whose true body matters adds to the core: it uses approach corridors and narrow passages."""

from __future__ import annotations

from typing import Final

from swarm_consensus.robot.extension import Extension
from swarm_consensus.robot.messages import STOP, VelocityCommand
from swarm_consensus.robot.parts import Parts
from swarm_consensus.robot.shaping import MotionProposal, ShapingStep
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.robot.tracking.tracking import Correction
from swarm_consensus.rovers.border_notes import BorderListener
from swarm_consensus.rovers.docking import leaving
from swarm_consensus.rovers.passage_pilot import PassagePilot
from swarm_consensus.rovers.station_border import corridor_ahead, station_border
from swarm_consensus.safety.rules.rovers.border_rule import BorderRule, LaneBorder
from swarm_consensus.safety.rules.rovers.rule import RoverRule
from swarm_consensus.safety.settings.corridor import ApproachCorridor
from swarm_consensus.utilities.arrays import spatial

_HOLDING: Final = 0.05  # m/s or rad/s, up to which a command only holds the pose


class RoverExtension(Extension):
    def __init__(self, robot: Parts) -> None:
        rule = robot.rules.get(RoverRule)
        self._robot = robot
        self._corridor = rule.corridor
        self._body = rule.body
        self._pilot = PassagePilot(robot.config, rule.body) if rule.body.uses_passages else None
        robot.guidance.steps.add(ShapingStep.CORRIDOR_EXIT, self._enter_or_leave_corridor)
        if self._pilot is not None:
            robot.guidance.steps.add(ShapingStep.NARROW_PASSAGE, self._pilot_passage)
        robot.tracking.corrections.add(Correction.SWEPT_BODY, self._anticipate_gate)
        self._border = robot.rules.find(BorderRule)
        self._ahead: ApproachCorridor | None = None  # the last tick's motion was about to reach its entrance
        if self._border is not None:
            robot.radio.listeners.append(BorderListener(self._border))

    def sense(self, now: TickContext) -> None:
        """The shield has read the requests of the last tick. Those of this tick are made anew."""
        now.corridor = self._corridor.active
        self._corridor.requested = None
        self._body.requested = False

    def begin(self) -> None:
        """Ask for the lane border that the last tick's motion wanted, in an aisle or at a station."""
        robot, rule = self._robot, self._border
        if rule is None:
            return
        corridor = self._corridor.active or self._corridor.requested or self._ahead
        self._ahead = None
        if robot.intents.lane_border is not None:
            rule.requested = LaneBorder.through(*robot.intents.lane_border)
        elif corridor is not None:
            clearance = self._body.shape.side_clearance
            rule.requested = station_border(corridor, robot.config.corridors, robot.neighbours, clearance)

    def _enter_or_leave_corridor(self, proposal: MotionProposal) -> None:
        """Request the corridor of a source's command. A rover that wants to go anywhere else first leaves."""
        override, corridor = proposal.override, proposal.now.corridor
        if override is not None and override.command is not None:
            self._corridor.requested = override.corridor
        elif corridor is not None:
            way_out = leaving(self._robot.config, corridor, proposal.pose)
            proposal.override = way_out
            proposal.preferred = way_out.preferred
            proposal.leaves_approach = True
        if self._border is not None and (goal := proposal.situation.goal) is not None:
            here = complex(proposal.pose.position[0], proposal.pose.position[1])
            self._ahead = corridor_ahead(self._robot.config.corridors, here, complex(goal[0], goal[1]))

    def _pilot_passage(self, proposal: MotionProposal) -> None:
        pilot = self._pilot
        assert pilot is not None
        if proposal.command is not None:
            proposal.command = pilot.limited(proposal.command, proposal.pose)
        else:
            is_crowded = any(limit.robot is not None for limit in proposal.now.active)
            wanted = complex(proposal.velocity[0], proposal.velocity[1])
            proposal.command = pilot.command(wanted, proposal.pose, is_crowded)
        proposal.obstruction = pilot.blocker

    def _anticipate_gate(self, command: VelocityCommand) -> VelocityCommand:
        """Return what the gate will pass of a command. A disc that may not drive may still turn."""
        body, robot = self._body, self._robot
        if body.shape.is_round and not body.is_checking:
            return command
        linear = spatial(command.linear)
        share = robot.shield.gate.share(linear, command.yaw_rate, robot.given.tick)
        if share < 1.0 and max(abs(linear[0]), abs(command.yaw_rate)) > _HOLDING:
            robot.tracking.blocker = body.blocker(linear[0], command.yaw_rate)
        if share:
            return VelocityCommand(share * command.linear, share * command.yaw_rate)
        if not body.shape.is_round:
            return STOP
        return VelocityCommand(STOP.linear, body.share(0.0, command.yaw_rate) * command.yaw_rate)
