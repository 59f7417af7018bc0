"""The shaping steps that every robot has. `robot.shaping` has their order."""

from __future__ import annotations

import math
from typing import Final

from swarm_consensus.motion.potential import shortened
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.guidance.deadlock import DeadlockResolver
from swarm_consensus.robot.guidance.keeping_right import kept_right, wide_columns
from swarm_consensus.robot.guidance.mission import MissionSource
from swarm_consensus.robot.guidance.traffic import TrafficRules
from swarm_consensus.robot.intents import WITHOUT_MEANWHILE, Intents
from swarm_consensus.robot.plugins.components import Components
from swarm_consensus.robot.shaping import MotionProposal, Shaper, ShapingStep
from swarm_consensus.robot.table import RowTable
from swarm_consensus.robot.tracking.following import eased
from swarm_consensus.robot.tracking.pass_through import PassThrough
from swarm_consensus.robot.tracking.tracking import VehicleTracking
from swarm_consensus.robot.vehicle import within_vertical_limits
from swarm_consensus.safety.constraints import TOLERANCE, Constraints
from swarm_consensus.safety.limits import Limit
from swarm_consensus.safety.shield import STILL, MotionRequest, Shield
from swarm_consensus.utilities.arrays import norm, spatial
from swarm_consensus.utilities.plugins import PluginError

_STAYS: Final = Limit("near")  # the robot has announced a stop to the robots near it
_LEAST_SPEED: Final = 1e-3  # m/s, of the limit on a direct command, which is divided by it


class CoreSteps:
    def __init__(
        self,
        config: AgentConfig,
        shield: Shield,
        tracking: VehicleTracking,
        systems: Components,
        intents: Intents,
        mission: MissionSource,
        deadlock: DeadlockResolver,
    ) -> None:
        self._period: float = config.period
        self._speed: float = config.roster[config.index].speed
        self._shield = shield
        self._tracking = tracking
        self._body = tracking.body
        self._systems = systems
        self._intents = intents
        self._mission = mission
        self._deadlock = deadlock
        self._traffic = TrafficRules(config, intents, systems, deadlock.requests)
        self._pass_through = PassThrough(config, tracking.body.traits)

    def table(self) -> RowTable[Shaper]:
        """Return a table with the steps that can apply to this vehicle."""
        steps: RowTable[Shaper] = RowTable()
        steps.add(ShapingStep.TRAFFIC, self._traffic.apply)
        steps.add(ShapingStep.BEHAVIOUR_NOTE, self._add_note)
        steps.add(ShapingStep.AGREED_SPEED, self._keep_agreed_speed)
        steps.add(ShapingStep.SPEED_LIMIT, self._keep_speed_limit)
        steps.add(ShapingStep.DIRECT_COMMAND, self._pass_command)
        steps.add(ShapingStep.STANDSTILL, self._stand_if_held)
        if self._body.traits.trails:
            steps.add(ShapingStep.VERTICAL_SPEED, self._keep_vertical_speed)
        steps.add(ShapingStep.KEEPING_RIGHT, self._keep_right)
        steps.add(ShapingStep.RIGHT_HAND_RULE, self._turn_aside)
        if self._shield.walls.margin is not None:
            steps.add(ShapingStep.WALL_DISTANCE, self._turn_from_walls)
        steps.add(ShapingStep.STRAYED_VEHICLE, self._follow_strayed)
        steps.add(ShapingStep.STALLED_VEHICLE, self._slow_if_stalled)
        steps.add(ShapingStep.ACCELERATION, self._limit_acceleration)
        steps.add(ShapingStep.DESCENT_ONLY, self._only_descend)
        return steps

    def constraints(self) -> Constraints:
        """Add those of the systems to the shield's, unless they could keep the robot from giving way."""
        constraints = self._shield.constraints(self._systems.closed())
        if self._intents.urgent is None:
            self._systems.add_constraints(constraints)
        return constraints

    def _add_note(self, proposal: MotionProposal) -> None:
        if proposal.source not in WITHOUT_MEANWHILE:
            proposal.preferred = self._mission.behaviour.with_note(proposal.preferred, proposal.situation)

    def _keep_agreed_speed(self, proposal: MotionProposal) -> None:
        if not proposal.stated.hurries:
            proposal.preferred = self._mission.paced(proposal.preferred)

    def _keep_speed_limit(self, proposal: MotionProposal) -> None:
        """The shield would shorten the velocity too, and deadlock resolution would take that for an obstacle."""
        x, y, z = spatial(proposal.preferred.velocity)
        speed = norm(x, y, z)
        if not speed < math.inf:  # a user's code was checked before
            raise PluginError(f"the preferred velocity is not finite (behaviour {self._mission.behaviour_name})")
        limit = self._shield.caps.planned
        proposal.velocity = shortened(x, y, z, limit) if speed > limit + TOLERANCE else (x, y, z)
        proposal.previous = self._tracking.velocity
        proposal.command = None if proposal.override is None else proposal.override.command
        proposal.decision.desired = proposal.velocity
        proposal.decision.note = proposal.preferred.note

    def _pass_command(self, proposal: MotionProposal) -> None:
        """Filter a command. If that fails, the tracking controller follows its velocity instead."""
        command, shield, decision = proposal.command, self._shield, proposal.decision
        if command is None or self._body.strayed or shield.reserves:
            return
        tick = proposal.now.tick
        constraints = self.constraints()
        stop: Limit | None = _STAYS if shield.stays else constraints.blocked
        if stop is not None and self._body.traits.flies:
            return
        if stop is not None:  # a rover may still turn on the spot
            constraints.add_stop(stop)
        through = self._pass_through
        speed = max(min(self._tracking.speed, shield.caps.setpoint), _LEAST_SPEED)
        through.begin(tick, proposal.pose, shield.setpoint, self._body.rest_point, speed, shield.walls.margin)
        through.is_close = shield.walls.is_gated
        passed = through.filtered(command, constraints)
        decision.active = shield.caps.labelled(tuple(through.active), spatial(command.linear))
        if passed is None:
            return
        self._tracking.passes = passed.command
        decision.velocity = passed.velocity if stop is None else STILL
        if not shield.stays:
            self._deadlock.after_fixed_course(tick, decision.desired, decision.velocity, decision.active)
        obstruction = proposal.obstruction or self._tracking.blocker
        if obstruction is not None:
            decision.active = (obstruction, *decision.active)
        decision.pushing = proposal.preferred.pushing and bool(decision.active)
        proposal.settle(MotionRequest(decision.velocity))

    def _stand_if_held(self, proposal: MotionProposal) -> None:
        """Settle a proposal that the shield would refuse anyway. Otherwise decide whether it is assisted."""
        now, decision, law = proposal.now, proposal.decision, proposal.law
        decision.pushing = proposal.preferred.pushing
        if self._shield.stays:
            decision.active = now.active or decision.active
            proposal.settle(None)
        elif (blocked := self.constraints().blocked) is not None:
            decision.is_moving = False
            decision.active = (blocked,)
            self._deadlock.after_fixed_course(now.tick, decision.desired, STILL, decision.active)
            proposal.settle(None)
        elif self._shield.reserves:
            decision.pushing = False
            decision.note = None
            proposal.settle(MotionRequest((0.0, 0.0, -self._speed), True))
        else:
            needs_help = self._body.strayed or self._body.off is not None
            proposal.is_assisted = law is None or law.is_assisted or needs_help

    def _keep_vertical_speed(self, proposal: MotionProposal) -> None:
        if not proposal.preferred.keeps_course:
            proposal.velocity = within_vertical_limits(proposal.velocity)

    def _keep_right(self, proposal: MotionProposal) -> None:
        """Without a goal, or under right of way, a robot may near another on purpose. It avoids only wide columns."""
        preferred, now = proposal.preferred, proposal.now
        if not preferred.pushing or preferred.keeps_course or self._intents.urgent is not None:
            return
        goal = proposal.situation.goal if preferred.guided and not self._intents.plans_traffic else None
        if goal is not None:
            x, y, _ = spatial(goal)
            way = norm(x - now.here.numbers[0], y - now.here.numbers[1], 0.0)
            proposal.velocity = kept_right(now.neighbours, now.neighbours.census.running, proposal.velocity, way)
        elif now.neighbours.uncertain:
            proposal.velocity = kept_right(now.neighbours, wide_columns(now.neighbours), proposal.velocity, math.inf)

    def _turn_aside(self, proposal: MotionProposal) -> None:
        proposal.unturned = proposal.velocity
        proposal.velocity = self._deadlock.before_filter(proposal.velocity, proposal.preferred.keeps_course)

    def _turn_from_walls(self, proposal: MotionProposal) -> None:
        if self._intents.passes_closely:
            self._shield.pass_closely()
        if not (self._intents.keeps_lane or self._shield.peers.margins.has_border):
            proposal.velocity = self._shield.walls.steered(proposal.velocity)

    def _follow_strayed(self, proposal: MotionProposal) -> None:
        if self._body.strayed:
            proposal.velocity = self._body.towards(self._shield.setpoint)

    def _slow_if_stalled(self, proposal: MotionProposal) -> None:
        if self._tracking.monitor.is_blocked:
            x, y, z = proposal.velocity
            proposal.velocity = shortened(x, y, z, self._tracking.speed)

    def _limit_acceleration(self, proposal: MotionProposal) -> None:
        proposal.velocity = eased(self._body.traits, proposal.velocity, proposal.previous, self._period)

    def _only_descend(self, proposal: MotionProposal) -> None:
        if self._body.off is not None:
            proposal.settle(MotionRequest((0.0, 0.0, proposal.velocity[2]), True))
