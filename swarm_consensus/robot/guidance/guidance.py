"""Turns the proposals of behaviours, systems and the life cycle into one request to the shield."""

from __future__ import annotations

import math
from typing import TYPE_CHECKING, Final

import numpy as np

from swarm_consensus.flight.airspace import Airspace
from swarm_consensus.flight.ground_avoidance import over_ground
from swarm_consensus.motion.behaviour import PreferredVelocity
from swarm_consensus.motion.potential import shortened
from swarm_consensus.robot.active_orders import ActiveOrders
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.guidance.arbiter import MotionArbiter
from swarm_consensus.robot.guidance.deadlock import DeadlockResolver
from swarm_consensus.robot.guidance.mission import MissionSource
from swarm_consensus.robot.guidance.sources import (
    ExcursionReturn,
    GeofenceReturn,
    GivingWay,
    OrderedDescent,
    ShadowExit,
    SortieFlight,
    StandingBase,
)
from swarm_consensus.robot.intents import Intents, Source
from swarm_consensus.robot.life.control import SortieControl
from swarm_consensus.robot.messages import LawStep, VelocityCommand
from swarm_consensus.robot.override import LawOutput
from swarm_consensus.robot.peers.neighbours import Neighbours
from swarm_consensus.robot.planning.geofence import Geofence
from swarm_consensus.robot.planning.navigation import PathPlanner
from swarm_consensus.robot.planning.progress_monitor import ProgressMonitor, blocker
from swarm_consensus.robot.plugins.components import Components
from swarm_consensus.robot.tick_context import TickContext, TickDecision
from swarm_consensus.robot.tracking.following import VehiclePose, eased
from swarm_consensus.robot.tracking.pass_through import PassThrough
from swarm_consensus.robot.tracking.tracking import STALLED, VehicleTracking
from swarm_consensus.robot.vehicle import within_vertical_limits
from swarm_consensus.rovers.dead_spots import DeadSpotPilot
from swarm_consensus.rovers.docking import leaving
from swarm_consensus.safety.constraints import TOLERANCE, Constraints
from swarm_consensus.safety.ledger import Ledger
from swarm_consensus.safety.limits import Limit
from swarm_consensus.safety.reasons import ActiveStop, Hold, Reason
from swarm_consensus.safety.rules.rovers.teammates.rule import TEAMMATES
from swarm_consensus.safety.shield import STILL, MotionRequest, Shield, ShieldStep
from swarm_consensus.territories.excursions import RETURNING, ExcursionControl
from swarm_consensus.utilities.arrays import Vector, norm, spatial
from swarm_consensus.utilities.plugins import PluginError

if TYPE_CHECKING:
    from swarm_consensus.rovers.delegation import Delegation
    from swarm_consensus.rovers.passage_pilot import PassagePilot

_FASTEST_LAW: Final = 1e6  # m/s, in a `LawStep`; the records of a diverging law must not overflow
_STRAYED: Final = Limit("strayed")
_STAYS: Final = Limit("near")  # the robot has announced a stop to the robots near it
_REGAINS: Final = PreferredVelocity(np.zeros(3), arrived=False, pushing=True)


class MotionGuidance:
    """In each tick, call `request`, pass the result to the shield, and call `learn` with its answer."""

    def __init__(
        self,
        config: AgentConfig,
        shield: Shield,
        neighbours: Neighbours,
        tracking: VehicleTracking,
        sortie: SortieControl,
        systems: Components,
        orders: ActiveOrders,
        geofence: Geofence,
        planner: PathPlanner,
        excursions: ExcursionControl,
        intents: Intents,
    ) -> None:
        self._intents = intents
        self._config = config
        self._shield = shield
        self._neighbours = neighbours
        self._tracking = tracking
        self._sortie = sortie
        self._systems = systems
        self._orders = orders
        self._geofence = geofence
        self._planner = planner
        self._perception = shield.filter.perception
        self._speed: float = config.roster[config.index].speed
        self.deadlock = DeadlockResolver(config, planner.ahead)
        self.progress = ProgressMonitor(config, planner)
        mission = self.mission = MissionSource(config, orders, geofence, planner, systems)
        self.arbiter = MotionArbiter(config, intents, mission, systems, self.deadlock.requests)
        self._airspace = Airspace(config)
        self.giving_way = GivingWay(config, neighbours, geofence, self._airspace)
        intents.add(self.giving_way)
        intents.add(ExcursionReturn(excursions, mission))
        intents.add(SortieFlight(self._speed, sortie, mission))
        intents.add(OrderedDescent(self._speed, orders))
        intents.add(GeofenceReturn(geofence, planner))
        intents.add(ShadowExit(self._speed, neighbours))
        intents.add(StandingBase(mission))
        intents.add(mission)
        self._dead_spots: DeadSpotPilot | None = None
        if shield.filter.teammates is not None:
            self._dead_spots = DeadSpotPilot(
                config, shield.filter.teammates, self.progress, planner, mission, sortie.orders
            )
            for source in self._dead_spots.sources:
                intents.add(source)
        self._pass_through = PassThrough(config, tracking.body.traits)
        self._pilot: PassagePilot | None = None
        if shield.filter.body is not None and shield.filter.body.uses_passages:
            from swarm_consensus.rovers import passage_pilot  # noqa: PLC0415 - round robots start without it

            self._pilot = passage_pilot.PassagePilot(config, shield.filter.body)
        self._delegation: Delegation | None = None  # None without an external controller
        self._preferred: PreferredVelocity | None = None  # of this tick; None if the robot stops
        self._original: Vector | None = None  # m/s, before deadlock resolution; None if that did not apply
        self.decision = TickDecision()

    def follow_orders(self, fleet: Ledger) -> None:
        """Switch to a new task, geofence or fleet."""
        self.deadlock.follow(self._config, fleet)
        current = self._orders.current
        if current.take_change():
            current.follow_trip(self.arbiter.trip_goal())
            if self._geofence.order(current.area):
                self.mission.follow_fence()
            else:
                self.mission.follow_task()

    def observe(self, now: TickContext, started: bool) -> None:
        """Update the geofence and, once the start pose has passed its check, the path planner and the systems."""
        self._geofence.look(self._shield.setpoint, self._shield.tail)
        if self._delegation is None and now.external is not None and now.external.controller is not None:
            from swarm_consensus.rovers import delegation  # noqa: PLC0415 - few robots have one

            self._delegation = delegation.Delegation(
                self._config, self._shield, self._intents, self._planner, self.mission
            )
        if self._delegation is not None:
            self._delegation.observe(now)
        if started:
            self._planner.update(now)
            self.mission.resume()
            self._systems.observe(now)
            if self._orders.current.follow_trip(self.arbiter.trip_goal()):  # a trip has ended or begun
                self.mission.follow_task()
            if self._dead_spots is not None:
                self._dead_spots.observe(now, self._systems.intents())

    def look_out(self) -> None:
        """Check whether a drone needs the space that this robot is in."""
        self.giving_way.look_out(not (self._shield.reserves or self._neighbours.is_apart))

    @property
    def is_urgent(self) -> bool:
        """Whether the robot descends or gives way, which overrides the mission's reasons to wait."""
        return self._orders.descends or self.giving_way.cause is not None

    def request(self, now: TickContext, stop: ActiveStop | None) -> MotionRequest | None:
        """Return this tick's request, or None to stand. A user's behaviour or system that fails stops the robot."""
        self.arbiter.begin()
        self._preferred = None
        self._original = None
        self._shield.filter.corridor.requested = None
        if self._shield.filter.body is not None:
            self._shield.filter.body.requested = False
        self.decision = TickDecision(None if stop is None else stop.hold)
        pose = self._tracking.pose
        if self._tracking.body.is_parked:
            self._shield.announce_stop(self.deadlock.stay(now.tick))
        if stop is not None or pose is None:
            return self._regain(now) if stop is not None and stop.regains and not self._shield.stays else None
        try:
            preferred = self._preferred = self._propose(now, pose)
        except PluginError as fault:
            self.decision = TickDecision(Hold(Reason.FAULT, str(fault)))
            return None
        override, decision, (x, y, z) = self.arbiter.override, self.decision, spatial(preferred.velocity)
        if not norm(x, y, z) < math.inf:  # a user's code was checked before
            text = f"the preferred velocity is not finite (behaviour {self._orders.task.behaviour})"
            self._preferred = None
            self.decision = TickDecision(Hold(Reason.FAULT, text))
            return None
        # the shield would shorten it too, and the deadlock resolution would take that for an obstacle
        limit = self._shield.speed
        decision.desired = shortened(x, y, z, limit) if norm(x, y, z) > limit + TOLERANCE else (x, y, z)
        decision.note = preferred.note
        command, pilot = None if override is None else override.command, self._pilot
        if pilot is not None and command is not None:
            command = pilot.limited(command, pose)
        elif pilot is not None:
            is_crowded = any(each.robot is not None for each in now.active)
            command = pilot.command(complex(decision.desired[0], decision.desired[1]), pose, is_crowded)
        if command is not None and self._passes(command, now, pose):
            if (slows := self._body_limit()) is not None:
                decision.active = (slows, *decision.active)
            decision.pushing = preferred.pushing and bool(decision.active)
            return MotionRequest(decision.velocity)
        return self._steer(preferred, now)

    def _body_limit(self) -> Limit | None:
        """Return what the pilot has slowed a rover's command down for, or else the gate its last one."""
        return (None if self._pilot is None else self._pilot.blocker) or self._tracking.blocker

    def _propose(self, now: TickContext, pose: VehiclePose) -> PreferredVelocity:
        """Return the preferred velocity, and leave the command that goes with it in the arbiter's `override`.

        A rover in an approach corridor that wants to go anywhere else first leaves that corridor.
        """
        preferred, leaves = self.arbiter.preferred(now), False
        override = self.arbiter.override
        if override is not None and override.command is not None:
            self._shield.filter.corridor.requested = override.corridor
        elif now.corridor is not None:
            override = self.arbiter.override = leaving(self._config, now.corridor, pose)
            preferred, leaves = override.preferred, True
        delegated = None if self._delegation is None else self._delegation.steer(now, pose, preferred, override, leaves)
        if delegated is None:
            return preferred
        self.arbiter.override = delegated
        return delegated.preferred

    def _constraints(self, tick: int) -> Constraints:
        """Add those of the systems to the shield's, unless they could keep the robot below a descending drone."""
        constraints = self._shield.constraints(self._systems.closed())
        if self.giving_way.cause is None:
            self._systems.add_constraints(constraints)
        if self._systems.take_commands or self._shield.filter.corridor.active is not None:  # it must start at once
            self.deadlock.excuse_if_apart(tick, constraints)
        return constraints

    def _passes(self, command: VelocityCommand, now: TickContext, pose: VehiclePose) -> bool:
        """Filter a user's command. Return False if the tracking controller must follow its velocity instead."""
        through, body, shield, decision = self._pass_through, self._tracking.body, self._shield, self.decision
        if body.strayed or shield.reserves:
            return False
        constraints = self._constraints(now.tick)
        stop: Limit | None = _STAYS if shield.stays else constraints.blocked
        if stop is not None and self._tracking.body.traits.flies:
            return False
        if stop is not None:  # a rover may still turn on the spot
            constraints.add_stop(stop)
        speed = max(self._perception.setpoint_limit(min(self._tracking.speed, shield.filter.speed)), 1e-3)
        through.begin(now.tick, pose, shield.setpoint, body.rest_point, speed, shield.filter.margin)
        through.is_close = shield.filter.is_close
        passed = through.filtered(command, constraints)
        decision.active = self._perception.noted(tuple(through.active), spatial(command.linear))
        if passed is None:
            return False
        self._tracking.passes = passed.command
        decision.velocity = passed.velocity if stop is None else STILL
        if not shield.stays:
            self.deadlock.after_fixed_course(now.tick, decision.desired, decision.velocity, decision.active)
        return True

    def _steer(self, preferred: PreferredVelocity, now: TickContext) -> MotionRequest | None:
        """Apply deadlock resolution and the vehicle's limits to the preferred velocity."""
        shield, tracking, decision, original = self._shield, self._tracking, self.decision, self.decision.desired
        decision.pushing = preferred.pushing
        if shield.stays:
            decision.active = now.active or decision.active
            return None
        blocked = self._constraints(now.tick).blocked
        if blocked is not None:
            decision.is_moving = False
            decision.active = (blocked,)
            self.deadlock.after_fixed_course(now.tick, original, STILL, decision.active)
            return None
        if shield.reserves:
            decision.pushing = False
            decision.note = None
            return MotionRequest((0.0, 0.0, -self._speed), True)
        law = self.arbiter.law
        if not (law is None or law.is_assisted or tracking.body.strayed or tracking.body.off is not None):
            return MotionRequest(self._paced(original))
        if tracking.body.traits.trails and not preferred.keeps_course:
            original = within_vertical_limits(original)
        if (
            self._neighbours.uncertain
            and preferred.pushing
            and self._tracking.body.traits.flies
            and self.giving_way.cause is None
        ):
            original = self._airspace.overfly(self._neighbours, original, self._geofence.band)
            original = original if preferred.keeps_course else self._airspace.keep_right(self._neighbours, original)
        self._original = original
        body, perception = tracking.body, self._perception
        velocity = self.deadlock.before_filter(original, preferred.keeps_course)
        velocity = shield.filter.off_walls(velocity if self._dead_spots is None else self._dead_spots.steered(velocity))
        if body.strayed:
            velocity = body.towards(shield.setpoint)
        if (ground := shield.filter.ground) is not None:
            velocity = over_ground(ground, self._config.vehicle, self._neighbours.here, velocity, self._speed)
        if tracking.monitor.is_blocked:
            velocity = shortened(velocity[0], velocity[1], velocity[2], tracking.speed)
        before = tracking.velocity
        before = before if perception.people is None else perception.people.resumed(before, velocity)
        x, y, z = self._paced(eased(body.traits, velocity, before, self._config.period))
        # away from its setpoint, a drone only descends
        return MotionRequest((x, y, z)) if body.off is None else MotionRequest((0.0, 0.0, z), True)

    def _paced(self, velocity: Vector) -> Vector:
        """Limit a velocity, m/s, to the speed that the scans allow."""
        (x, y, z), teammates = velocity, self._shield.filter.teammates
        if self._perception.has_scanners:
            x, y, z = shortened(x, y, z, self._perception.setpoint_limit(self._speed))
        return (x, y, z) if teammates is None else shortened(x, y, z, teammates.pace)

    def _regain(self, now: TickContext) -> MotionRequest | None:
        """Ask for the setpoint to move towards the vehicle's measured position."""
        body, shield = self._tracking.body, self._shield
        recovery = body.recovery
        if recovery.returns or recovery.looks:
            return None
        blocked = self._constraints(now.tick).blocked
        if blocked is not None or shield.reserves:
            self.decision.active = () if blocked is None else (blocked,)
            if recovery.active:
                recovery.advance(0.0, self._can_ask())
            return None
        if not (recovery.active and recovery.is_far):
            return MotionRequest(body.towards(shield.setpoint))
        # around the walls, and around the robots in between
        (u, v, _), period = shield.setpoint, self._config.period
        x, y, _ = spatial(self._planner.past_known(np.array((u, v)), np.array(body.rest_point[:2])))
        self._original = shortened((x - u) / period, (y - v) / period, 0.0, self._speed)
        return MotionRequest(self.deadlock.before_filter(self._original, self._can_ask()))

    def _can_ask(self) -> bool:
        rest_point = self._tracking.body.rest_point
        return self._neighbours.can_make_room(rest_point[0], rest_point[1])

    def learn(self, now: TickContext, request: MotionRequest | None, step: ShieldStep) -> TickDecision:
        """Update the deadlock resolution from the shield's answer, and return what the robot reports."""
        decision, preferred, tracking = self.decision, self._preferred, self._tracking
        if preferred is not None and self.arbiter.law is not None:
            decision.law = self._law_step(self.arbiter.law, preferred, request, now.tick)
        if request is not None and tracking.passes is None:
            self._learn_filtered(now.tick, request.velocity, step)
        self._shield.announce_stop(self.deadlock.stays_until)
        if preferred is None:
            return decision
        self.progress.update(preferred, step.start, decision.active, self._intents.winner, self._body_limit())
        override, pose = self.arbiter.override, tracking.pose
        if (
            pose is not None
            and override is not None
            and override.heading is not None
            and self._tracking.body.traits.flies
        ):
            tracking.gaze.face(override.heading, pose.heading)  # also during an announced stop
        if tracking.monitor.is_blocked and not preferred.arrived:
            decision.is_moving = False
            decision.cause = STALLED
        elif self.giving_way.cause is not None:
            decision.cause = self.giving_way.cause
        elif not decision.is_moving:
            decision.cause = Hold(Reason.BLOCKED, "held", blocker(decision.active, self._config.names))
        elif self._intents.driver is Source.EXCURSION:
            decision.cause = RETURNING
        else:
            decision.cause = self._sortie.cause or (None if override is None else override.cause)
        return decision

    def _law_step(
        self, law: LawOutput, preferred: PreferredVelocity, request: MotionRequest | None, tick: int
    ) -> LawStep:
        assisted = self.decision.desired if request is None else request.velocity
        turned = 0.0 if self._original is None or preferred.keeps_course else self.deadlock.angle
        neighbours = f"{self._neighbours.listened(tick):x}" if law.reads_graph else ""
        x, y, z = spatial(law.preferred.velocity)
        own = shortened(x, y, z, _FASTEST_LAW)
        return LawStep(own, assisted, self._shield.velocity, turned, law.is_users, neighbours)

    def _learn_filtered(self, tick: int, requested: Vector, step: ShieldStep) -> None:
        decision, preferred, original, tracking = self.decision, self._preferred, self._original, self._tracking
        velocity, active, deadlock, pose = step.velocity, step.result.limits, self.deadlock, tracking.pose
        if preferred is None:
            if original is not None:
                deadlock.after_filter(tick, _REGAINS, original, requested, velocity, active, False)
            if tracking.body.recovery.active:
                tracking.body.recovery.advance(norm(velocity[0], velocity[1]), self._can_ask())
        elif original is None:
            deadlock.after_fixed_course(tick, requested, velocity, active)
        else:
            active, teammates = self._perception.noted(active, original), self._shield.filter.teammates
            if teammates is not None and teammates.pace < norm(original[0], original[1]) and TEAMMATES not in active:
                active = (*active, TEAMMATES)
            if pose is not None and self._perception.is_working and not preferred.arrived:
                tracking.gaze.update(requested, step.result, pose.heading)
            law = self.arbiter.law
            active = (*active, _STRAYED) if tracking.body.strayed else active
            decision.is_moving = step.result.feasible
            near_cylinder, has_budget = bool(self._neighbours.uncertain), law is not None and law.reads_graph
            decision.pushing = deadlock.after_filter(
                tick, preferred, original, requested, velocity, active, near_cylinder, has_budget
            )
        decision.velocity = velocity
        decision.active = active or decision.active
