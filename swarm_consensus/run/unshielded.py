"""Robots without a safety filter, as a baseline in simulation. No world file or node parameter selects them."""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import Any

import numpy as np
from msgspec.structs import replace

from swarm_consensus.motion.potential import saturate, shortened
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.intents import WITHOUT_MEANWHILE, Source
from swarm_consensus.robot.messages import VelocityCommand
from swarm_consensus.robot.shaping import MotionProposal, ShapingStep
from swarm_consensus.robot.stop_table import StopRow
from swarm_consensus.robot.table import RowTable
from swarm_consensus.robot.tracking.following import rest_point_of, tracking_command
from swarm_consensus.safety.constraints import Constraints, FilterResult
from swarm_consensus.safety.limits import Closed
from swarm_consensus.safety.reasons import Hold
from swarm_consensus.safety.shield import MotionRequest, SetpointFollower, Shield
from swarm_consensus.safety.vehicle import LEASH
from swarm_consensus.utilities.arrays import Vector, spatial

NOTE = "the safety filter was off (shield=False): only each vehicle's own limits changed a command"
# The stops and the sources of motion that keep a guarantee or make room. Orders and a vehicle's state still count.
_SAFETY_STOPS = frozenset(
    {
        StopRow.POSITION_IN_DOUBT,
        StopRow.OFF_SETPOINT,
        StopRow.CUT_OFF,
        StopRow.NO_CLEARANCE,
        StopRow.SENSOR_FAULT,
        StopRow.PARTING,
        StopRow.ALONE,
        StopRow.STALLED,
    }
)
_SAFETY_SOURCES = frozenset({Source.GIVING_WAY, Source.GEOFENCE, Source.SITE, Source.RADIO_SHADOW, Source.LAY_BY})
_FLOWN_AS_USUAL = (Source.SORTIE, Source.DESCENT)  # a take-off and a landing need the usual steps


class NoShield(Shield):
    """A shield that has no constraints, and does not stop when the robot loses contact with the others."""

    def supervise(self, admitted: bool, barred: Hold | None) -> None:
        self.permit.admitted = True

    @property
    def is_unlinked(self) -> bool:
        return False

    def travel_limit(self) -> float:
        return math.inf

    def constraints(self, closed: Sequence[Closed] = ()) -> Constraints:
        config = self.config
        return Constraints(config.vehicle.dims, config.roster[config.index].speed)


class _FreeSetpoint(NoShield):
    """The setpoint moves exactly as requested, and does not wait for its vehicle."""

    def announce_stop(self, until: int) -> None:
        pass

    def keep_near(self, point: Vector, most: float) -> None:
        """Draw the setpoint to within a distance of its vehicle, m, so that laws know where that is."""
        x, y, z = self._setpoint
        gap = (x - point[0], y - point[1], z - point[2] if self.config.vehicle.dims == 3 else 0.0)
        u, v, w = shortened(*gap, most)
        self._setpoint = (x + (u - gap[0]), y + (v - gap[1]), z + (w - gap[2]))

    def _filtered(self, request: MotionRequest) -> FilterResult:
        return super()._filtered(request) if self.reserves else FilterResult(*request.velocity, [], True)

    def _followed_share(self, result: FilterResult, follower: SetpointFollower) -> float:
        return 1.0


class UnshieldedAgent(Agent):
    """A robot whose source of motion commands the vehicle, without the safety filter and without assistance."""

    def __init__(self, config: AgentConfig, **parts: Any) -> None:
        super().__init__(config, **parts, shield=_FreeSetpoint)
        self._speed: float = config.roster[config.index].speed
        self._command: VelocityCommand | None = None  # of this tick; None if the usual controller drives
        self.parts.guidance.steps.add(ShapingStep.BASELINE, self._pass)

    def _advance(self) -> None:
        robot = self.parts
        shield, pose, traits = robot.shield, robot.tracking.pose, robot.tracking.body.traits
        if isinstance(shield, _FreeSetpoint) and shield.is_placed and pose is not None and self._command is not None:
            shield.keep_near(rest_point_of(traits, pose), LEASH * traits.tracking)
        self._command = None
        super()._advance()
        robot.intents.urgent = None
        # Extensions may have added rows in this tick.
        robot.intents.sources = [each for each in robot.intents.sources if each.source not in _SAFETY_SOURCES]
        if not _SAFETY_STOPS.isdisjoint(robot.stops.rows):
            stops, robot.stops = robot.stops, RowTable()
            for row, check in zip(stops.rows, stops.entries, strict=True):
                if row not in _SAFETY_STOPS:
                    robot.stops.add(row, check)

    def _pass(self, proposal: MotionProposal) -> None:
        """Settle a proposal with the source's own velocity, within the vehicle's limits."""
        if proposal.source in _FLOWN_AS_USUAL:
            return
        robot, preferred, wanted = self.parts, proposal.preferred, proposal.stated.command
        if proposal.source not in WITHOUT_MEANWHILE:
            preferred = robot.guidance.mission.behaviour.with_note(preferred, proposal.situation)
        velocity = proposal.velocity = spatial(saturate(preferred.velocity, self._speed))
        if velocity != spatial(preferred.velocity):
            proposal.causes += ("speed_limit",)
        proposal.decision.desired = velocity
        proposal.decision.note = preferred.note
        self._command = self._tracking(proposal, velocity) if wanted is None else self._within_limits(wanted)
        proposal.settle(MotionRequest(velocity))

    def _tracking(self, proposal: MotionProposal, velocity: Vector) -> VelocityCommand:
        traits, pose = self.parts.tracking.body.traits, proposal.pose
        gap = spatial(np.subtract(self.parts.shield.setpoint, rest_point_of(traits, pose)))
        ahead = self.config.period + traits.silence
        return tracking_command(traits, pose.heading, gap, velocity, 1.0, traits.tracking, self._speed, ahead)

    def _within_limits(self, command: VelocityCommand) -> VelocityCommand:
        traits = self.parts.tracking.body.traits
        yaw_rate = min(max(command.yaw_rate, -traits.yaw_rate), traits.yaw_rate)
        return traits.within_wheel_limit(VelocityCommand(saturate(command.linear, self._speed), yaw_rate))

    def gated(self, command: VelocityCommand, now: int) -> VelocityCommand:
        own, proposal = self._command, self.parts.guidance.proposal
        if own is None or proposal is None:
            return command
        if self.config.vehicle.dims == 3 and proposal.stated.command is None:
            return replace(own, yaw_rate=self._yaw_rate(proposal, command))
        return own

    def _yaw_rate(self, proposal: MotionProposal, usual: VelocityCommand) -> float:
        """Return that of a multirotor whose position is tracked, rad/s."""
        law, fastest = proposal.law, self.parts.tracking.yaw.fastest
        return usual.yaw_rate if law is None or law.yaw_rate is None else min(max(law.yaw_rate, -fastest), fastest)


def agent_class(shield: bool) -> type[Agent]:
    return Agent if shield else UnshieldedAgent


def baseline_marks(shield: bool) -> tuple[dict[str, Any], list[str]]:
    """Return the metrics and the notes by which a verdict says that the safety filter was off."""
    return ({}, []) if shield else ({"shield": False}, [NOTE])
