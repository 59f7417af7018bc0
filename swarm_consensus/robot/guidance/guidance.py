"""Turns what the sources of motion want into one request to the shield, and learns from the shield's answer."""

from __future__ import annotations

from typing import Final

import numpy as np

from swarm_consensus.motion.behaviour import PreferredVelocity
from swarm_consensus.motion.potential import shortened
from swarm_consensus.robot.active_orders import ActiveOrders
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.guidance.arbiter import MotionArbiter
from swarm_consensus.robot.guidance.deadlock import DeadlockResolver
from swarm_consensus.robot.guidance.law_steps import law_step
from swarm_consensus.robot.guidance.mission import MissionSource
from swarm_consensus.robot.guidance.sources import GeofenceReturn, OrderedDescent, ShadowExit, StandingBase
from swarm_consensus.robot.guidance.steps import CoreSteps
from swarm_consensus.robot.intents import Intents
from swarm_consensus.robot.messages import LawStep
from swarm_consensus.robot.override import LawOutput
from swarm_consensus.robot.peers.neighbours import Neighbours
from swarm_consensus.robot.planning.geofence import Geofence
from swarm_consensus.robot.planning.navigation import PathPlanner
from swarm_consensus.robot.planning.progress_monitor import ProgressMonitor, blocker
from swarm_consensus.robot.plugins.components import Components
from swarm_consensus.robot.shaping import MotionProposal, shape
from swarm_consensus.robot.tick_context import TickContext, TickDecision
from swarm_consensus.robot.tracking.tracking import STALLED, VehicleTracking
from swarm_consensus.safety.ledger import Ledger
from swarm_consensus.safety.limits import Limit
from swarm_consensus.safety.reasons import ActiveStop, Hold, Reason
from swarm_consensus.safety.shield import MotionRequest, Shield, ShieldStep
from swarm_consensus.utilities.arrays import Vector, norm, spatial
from swarm_consensus.utilities.plugins import PluginError

_TOO_FAST: Final = Limit("speed")
_STRAYED: Final = Limit("strayed")
_REGAINS: Final = PreferredVelocity(np.zeros(3), arrived=False, pushing=True)


class MotionGuidance:
    """In each tick, call `request`, pass the result to the shield, and call `learn` with its answer.

    Attributes
    ----------
    steps
        The robot's shaping steps.
    proposal
        That of this tick; None if the robot stops.
    """

    def __init__(
        self,
        config: AgentConfig,
        shield: Shield,
        neighbours: Neighbours,
        tracking: VehicleTracking,
        systems: Components,
        orders: ActiveOrders,
        geofence: Geofence,
        planner: PathPlanner,
        intents: Intents,
    ) -> None:
        self._config = config
        self._shield = shield
        self._neighbours = neighbours
        self._tracking = tracking
        self._systems = systems
        self._orders = orders
        self._geofence = geofence
        self._planner = planner
        self._intents = intents
        self._speed: float = config.roster[config.index].speed
        self.deadlock = DeadlockResolver(config, planner.ahead)
        self.progress = ProgressMonitor(config, planner)
        self.mission = MissionSource(config, orders, geofence, planner, systems, intents)
        self._arbiter = MotionArbiter(intents, systems)
        self._core = CoreSteps(config, shield, tracking, systems, intents, self.mission, self.deadlock)
        self.steps = self._core.table()
        intents.add(OrderedDescent(self._speed, orders))
        intents.add(GeofenceReturn(geofence, planner))
        intents.add(ShadowExit(self._speed, neighbours))
        intents.add(StandingBase(self.mission))
        intents.add(self.mission)
        self._detour: Vector | None = None  # m/s, of a setpoint that goes around obstacles to its vehicle
        self.proposal: MotionProposal | None = None
        self.decision = TickDecision()

    def follow_orders(self, fleet: Ledger) -> None:
        """Switch to a new task, geofence or fleet."""
        self.deadlock.follow(self._config, fleet)
        current = self._orders.current
        if current.take_change():
            self._arbiter.choose_trip()  # an order brings its own
            if self._geofence.order(current.area):
                self.mission.follow_fence()
            else:
                self.mission.follow_task()

    def observe(self, now: TickContext, started: bool) -> None:
        """Update the geofence and, once the start pose has passed its check, the path planner and the systems."""
        self._geofence.look(self._shield.setpoint, self._shield.tail)
        if started:
            self._planner.update(now)
            self.mission.resume()
            self._systems.observe(now)
            if self._arbiter.choose_trip():
                self.mission.follow_goal()

    @property
    def is_urgent(self) -> bool:
        """Whether the robot descends or gives way, which overrides the mission's reasons to wait."""
        return self._orders.descends or self._intents.urgent is not None

    def request(self, now: TickContext, stop: ActiveStop | None) -> MotionRequest | None:
        """Return this tick's request, or None to stand. A user's behaviour or system that fails stops the robot."""
        self._intents.driver = None
        self._intents.keeps_lane = False
        self._intents.passes_closely = False
        self._intents.lane_border = None
        self.deadlock.requests.payload = None
        self._detour = None
        self.proposal = None
        self.decision = TickDecision(None if stop is None else stop.hold)
        pose = self._tracking.pose
        if self._tracking.body.is_parked:
            self._shield.announce_stop(self.deadlock.stay(now.tick))
        if stop is not None and stop.regains and not self._shield.stays:
            return self._regain(now)
        if stop is not None or pose is None:
            return None
        try:
            situation = self.mission.situation(now)
            source, override = self._arbiter.choose(situation)
            proposal = MotionProposal(now, pose, situation, source, override, self.decision)
            request = shape(self.steps, proposal)
        except PluginError as fault:
            self.decision = TickDecision(Hold(Reason.FAULT, str(fault)))
            return None
        self.proposal = proposal
        return request

    def _regain(self, now: TickContext) -> MotionRequest | None:
        """Ask for the setpoint to move towards the vehicle's measured position."""
        body, shield = self._tracking.body, self._shield
        recovery = body.recovery
        if recovery.returns or recovery.looks:
            return None
        blocked = self._core.constraints().blocked
        if blocked is not None or shield.reserves:
            self.decision.active = () if blocked is None else (blocked,)
            if recovery.active:
                recovery.advance(0.0, self._can_ask())
            return None
        if not (recovery.active and recovery.is_far):
            return MotionRequest(body.towards(shield.setpoint))
        # around the walls, and around the robots in between
        u, v, _ = shield.setpoint
        period: float = self._config.period
        x, y, _ = spatial(self._planner.past_known(np.array((u, v)), np.array(body.rest_point[:2])))
        self._detour = shortened((x - u) / period, (y - v) / period, 0.0, self._speed)
        return MotionRequest(self.deadlock.before_filter(self._detour, self._can_ask()))

    def _can_ask(self) -> bool:
        """Return whether other robots could make room at the vehicle's stopping point."""
        x, y, _ = self._tracking.body.rest_point
        return self._neighbours.can_make_room(x, y)

    def learn(self, now: TickContext, request: MotionRequest | None, step: ShieldStep) -> TickDecision:
        """Update the deadlock resolution from the shield's answer, and return what the robot reports."""
        decision, proposal, tracking = self.decision, self.proposal, self._tracking
        if proposal is not None and proposal.law is not None:
            decision.law = self._law_step(proposal.law, proposal, step)
        if request is not None and tracking.passes is None:
            if proposal is None:
                active = self._learn_regaining(now.tick, request.velocity, step)
            else:
                active = self._learn_filtered(proposal, request.velocity, step)
            decision.velocity = step.velocity
            decision.active = active or decision.active
        self._shield.announce_stop(self.deadlock.stays_until)
        if proposal is None:
            return decision
        obstruction = proposal.obstruction or tracking.blocker
        self.progress.update(proposal.preferred, step.start, decision.active, self._intents.winner, obstruction)
        if tracking.body.traits.flies:
            self._follow_yaw(proposal)
        self._note_cause(proposal)
        return decision

    def _note_cause(self, proposal: MotionProposal) -> None:
        """Say why the robot does not follow its mission, if it does not."""
        decision, intents, override = self.decision, self._intents, proposal.override
        if self._tracking.monitor.is_blocked and not proposal.preferred.arrived:
            decision.is_moving = False
            decision.cause = STALLED
        elif intents.urgent is not None:
            decision.cause = intents.urgent
        elif not decision.is_moving:
            decision.cause = Hold(Reason.BLOCKED, "held", blocker(decision.active, self._config.names))
        else:
            decision.cause = intents.winner.cause or intents.errand or (None if override is None else override.cause)

    def _law_step(self, law: LawOutput, proposal: MotionProposal, step: ShieldStep) -> LawStep:
        turned = 0.0 if proposal.unturned is None or proposal.preferred.keeps_course else self.deadlock.angle
        neighbours = f"{self._neighbours.listened(proposal.now.tick):x}" if law.reads_graph else ""
        tracking = self._tracking
        fastest = tracking.yaw.fastest if tracking.body.traits.flies else tracking.body.traits.yaw_rate
        return law_step(law, proposal, step, tracking.passes, fastest, turned, neighbours)

    def _follow_yaw(self, proposal: MotionProposal) -> None:
        """Turn a multirotor as its source or its law asks, also during an announced stop."""
        override, law, yaw = proposal.override, proposal.law, self._tracking.yaw
        if override is not None and override.heading is not None:
            yaw.face(override.heading, proposal.pose.heading)
        elif law is not None and law.yaw_rate is not None:
            yaw.spin(law.yaw_rate)
            if abs(law.yaw_rate) > yaw.fastest:
                self.decision.active = (*self.decision.active, _TOO_FAST)

    def _learn_regaining(self, tick: int, requested: Vector, step: ShieldStep) -> tuple[Limit, ...]:
        """Return the active constraints of a setpoint that moves to its vehicle."""
        active, recovery = step.result.limits, self._tracking.body.recovery
        if self._detour is not None:
            self.deadlock.after_filter(tick, _REGAINS, self._detour, requested, step.velocity, active, False)
        if recovery.active:
            recovery.advance(norm(step.velocity[0], step.velocity[1]), self._can_ask())
        return active

    def _learn_filtered(self, proposal: MotionProposal, requested: Vector, step: ShieldStep) -> tuple[Limit, ...]:
        """Return the active constraints, with the limits that have slowed the robot down before the filter."""
        tick, unturned, law = proposal.now.tick, proposal.unturned, proposal.law
        active: tuple[Limit, ...] = step.result.limits
        if unturned is None:
            self.deadlock.after_fixed_course(tick, requested, step.velocity, active)
            return active
        active = self._shield.caps.labelled(active, unturned)
        for label in proposal.labels:
            if label not in active:
                active = (*active, label)
        if self._tracking.body.strayed:
            active = (*active, _STRAYED)
        near_cylinder = bool(self._neighbours.uncertain)
        has_budget = law is not None and law.reads_graph
        self.decision.is_moving = step.result.feasible
        self.decision.pushing = self.deadlock.after_filter(
            tick, proposal.preferred, unturned, requested, step.velocity, active, near_cylinder, has_budget
        )
        return active
