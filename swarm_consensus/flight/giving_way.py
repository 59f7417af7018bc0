"""Adds the rules of the `airspace` to a robot that has neighbours with autopilots or with position errors."""

from __future__ import annotations

import numpy as np

from swarm_consensus.flight.airspace import Airspace
from swarm_consensus.motion.behaviour import PreferredVelocity, Situation
from swarm_consensus.robot.extension import Extension
from swarm_consensus.robot.intents import Intent, Source
from swarm_consensus.robot.override import Override
from swarm_consensus.robot.parts import Parts
from swarm_consensus.robot.shaping import MotionProposal, ShapingStep
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.safety.reasons import Hold, Reason
from swarm_consensus.utilities.arrays import Vector


class AirspaceExtension(Extension):
    """It is also the source of motion that leaves the space which another robot needs."""

    def __init__(self, robot: Parts) -> None:
        self.source = Source.GIVING_WAY
        self._robot = robot
        self._airspace = Airspace(robot.config)
        self._velocity: Vector = (0.0, 0.0, 0.0)  # m/s, of the way out
        robot.intents.add(self)
        if robot.life.flies:
            robot.guidance.steps.add(ShapingStep.AIRSPACE, self._pass_in_good_time)

    def observe(self, now: TickContext) -> None:
        robot, neighbours = self._robot, self._robot.neighbours
        robot.intents.urgent = None
        if not neighbours.has_cylinders or robot.shield.reserves or neighbours.is_apart:
            return
        way_out = self._airspace.give_way(neighbours, robot.geofence.band)
        if way_out is not None:
            name = robot.names[way_out[0]]
            self._velocity = way_out[1]
            robot.intents.urgent = Hold(Reason.GIVING_WAY, f"giving way to {name}", name)

    def intent(self) -> Intent | None:
        return None if self._robot.intents.urgent is None else Intent(steer=self._steer)

    def _steer(self, situation: Situation) -> Override:
        velocity = np.array(self._velocity[: len(situation.position)])
        return Override(PreferredVelocity(velocity, arrived=False, pushing=True), hurries=True, yields=False)

    def _pass_in_good_time(self, proposal: MotionProposal) -> None:
        robot, neighbours = self._robot, self._robot.neighbours
        if neighbours.uncertain and proposal.preferred.pushing and robot.intents.urgent is None:
            proposal.velocity = self._airspace.overfly(neighbours, proposal.velocity, robot.geofence.band)
