"""What a robot with scanners adds to the core, apart from the shield's rules."""

from __future__ import annotations

import math

import numpy as np
from msgspec import Raw

from swarm_consensus.motion.potential import shortened
from swarm_consensus.network.decoded_frame import DecodedFrame
from swarm_consensus.robot.extension import Extension
from swarm_consensus.robot.messages import VelocityCommand
from swarm_consensus.robot.parts import Parts
from swarm_consensus.robot.radio.frame_builder import OwnNotes
from swarm_consensus.robot.radio.listener import FrameListener
from swarm_consensus.robot.shaping import MotionProposal, ShapingStep
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.robot.tracking.tracking import Correction
from swarm_consensus.safety.reasons import ALONE, ActiveStop
from swarm_consensus.safety.rules.scans.rule import ScanRule
from swarm_consensus.safety.rules.scans.shared_views import TOPIC, SharedViews
from swarm_consensus.safety.shield import ShieldStep
from swarm_consensus.safety.span import RobotPlace
from swarm_consensus.scanners.gaze import Gaze
from swarm_consensus.scanners.near_zone_store import NearZoneStore
from swarm_consensus.scanners.witness import ScanWitness
from swarm_consensus.utilities.arrays import norm, spatial


class ScannerExtension(Extension):
    def __init__(self, robot: Parts) -> None:
        config = robot.config
        self._robot = robot
        self._speed: float = config.roster[config.index].speed
        self._rule = robot.rules.get(ScanRule)
        self._perception = self._rule.perception
        self._near_zones = NearZoneStore(config, self._perception, robot.disk)
        self._gaze = Gaze(config.vehicle, robot.tracking.yaw)
        robot.tracking.monitor.jumps.witness = ScanWitness(config, self._perception)
        robot.tracking.corrections.add(Correction.SENSED_RETURN, self._return_through_free_space)
        robot.guidance.steps.add(ShapingStep.SCANNER_SPEED, self._keep_speed)
        people = self._perception.people
        if people is not None:
            robot.guidance.steps.add(ShapingStep.RESUMED_SPEED, self._resume_speed)
            robot.radio.listeners.append(ViewListener(robot, people.shared))

    def sense(self, now: TickContext) -> None:
        robot = self._robot
        now.scans = self._perception.newest
        self._near_zones.update(now.tick, robot.guidance.decision.cause is None, robot.orders.resume_at)
        robot.obstruction = self._near_zones.advice

    def _resume_speed(self, proposal: MotionProposal) -> None:
        people = self._perception.people
        assert people is not None
        proposal.previous = people.resumed(proposal.previous, proposal.velocity)

    def _keep_speed(self, proposal: MotionProposal) -> None:
        x, y, z = proposal.velocity
        proposal.velocity = shortened(x, y, z, self._perception.setpoint_limit(self._speed))

    def learn(self, proposal: MotionProposal | None, stop: ActiveStop | None, step: ShieldStep) -> None:
        """Turn towards unseen space that blocks the robot, or along a link whose line of sight is unknown."""
        if proposal is not None and proposal.unturned is not None and not proposal.preferred.arrived:
            assert proposal.request is not None
            if self._perception.is_working:
                self._gaze.update(proposal.request.velocity, step.result, proposal.pose.heading)
        sight, pose = self._robot.neighbours.sensed, self._robot.tracking.pose
        may_turn = pose is not None and (stop is None or stop.hold is ALONE)
        if may_turn and sight is not None and sight.glance is not None:
            assert pose is not None
            if self._gaze.glance(sight.glance, pose.heading):
                sight.glance = None

    def _return_through_free_space(self, command: VelocityCommand) -> VelocityCommand:
        tracking = self._robot.tracking
        if not tracking.is_returning or tracking.pose is None:
            return command
        forward, heading = spatial(command.linear)[0], tracking.pose.heading
        x = forward * math.cos(heading)
        y = forward * math.sin(heading)
        result = self._rule.constraints_at(RobotPlace(*tracking.body.rest_point)).along(x, y, 0.0)
        self._gaze.update((x, y, 0.0), result, heading)
        return VelocityCommand(np.array((math.copysign(norm(result.x, result.y), forward), 0.0, 0.0)), command.yaw_rate)


class ViewListener(FrameListener):
    """Exchanges with neighbours what the scanners have shown to be free of people."""

    def __init__(self, robot: Parts, views: SharedViews) -> None:
        super().__init__()
        self._robot = robot
        self._views = views

    def hear(self, frame: DecodedFrame, topic: str, payload: Raw) -> None:
        if topic == TOPIC:
            self._views.hear(frame.sender, payload)

    def say(self, notes: OwnNotes) -> None:
        robot = self._robot
        body, places = robot.tracking.body, robot.neighbours.places
        if not notes.spare and robot.shield.admitted and body.off is None and not body.away:
            notes.spare = self._views.note(min(places.distance[: places.count]))
