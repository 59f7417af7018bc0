"""One robot's tick: from odometry and received frames to a velocity command and one frame for the radio.

The robot steers a setpoint (`reference` in the code): a point without inertia that satisfies every safety constraint
exactly. The vehicle tracks the setpoint within a bound, and the distances between setpoints allow for that bound. The
guarantees therefore need no other model of the vehicle, and odometry noise never enters them.
"""

from __future__ import annotations

import math
from collections.abc import Mapping
from dataclasses import replace
from typing import Any, Final, TypeVar

import numpy as np
from mypy_extensions import mypyc_attr

from swarm_consensus.arrays import Array, Point, Vector, norm, spatial
from swarm_consensus.motion.behaviour import PreferredVelocity, Situation
from swarm_consensus.motion.potential import shortened
from swarm_consensus.network.decoded_frame import DecodedFrame, note
from swarm_consensus.plugins import PluginError
from swarm_consensus.robot.active_orders import ActiveOrders
from swarm_consensus.robot.admission.membership import RETIRED, Membership
from swarm_consensus.robot.admission.roll_call import RollCall
from swarm_consensus.robot.admission.start_up import StartUp
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.disk import Disk, MemoryDisk
from swarm_consensus.robot.guidance.airspace import Airspace
from swarm_consensus.robot.guidance.arbiter import BehaviourArbiter
from swarm_consensus.robot.guidance.deadlock import DeadlockResolver
from swarm_consensus.robot.guidance.gaze import Gaze
from swarm_consensus.robot.identity import Secrets
from swarm_consensus.robot.messages import (
    STOP,
    LifeState,
    Motors,
    Odometry,
    Status,
    TickInput,
    TickOutput,
    VehicleState,
    VelocityCommand,
)
from swarm_consensus.robot.peers.neighbours import Neighbours
from swarm_consensus.robot.planning.geofence import Geofence
from swarm_consensus.robot.planning.navigation import PathPlanner
from swarm_consensus.robot.planning.progress_monitor import ProgressMonitor, blocker
from swarm_consensus.robot.plugins.component import Switch, SystemComponent
from swarm_consensus.robot.plugins.components import Components
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.radio.link_security import LinkSecurity
from swarm_consensus.robot.radio.transceiver import Transceiver
from swarm_consensus.robot.sortie.control import SortieControl
from swarm_consensus.robot.sortie.local_orders import LocalOrder
from swarm_consensus.robot.supervisor import ALONE, cut_off, is_alone, out_of_contact
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.robot.tick_decision import TickDecision
from swarm_consensus.robot.tracking.body import Body
from swarm_consensus.robot.tracking.following import VehiclePose, lead
from swarm_consensus.robot.tracking.odometry_checks import UNUSED, twist_fault, usable
from swarm_consensus.robot.tracking.pass_through import PassThrough
from swarm_consensus.robot.tracking.stall_monitor import GENTLE, StallMonitor
from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.filter import Safety
from swarm_consensus.safety.ledger import Ledger, Seat
from swarm_consensus.safety.limits import Limit
from swarm_consensus.safety.reasons import Hold, Reason
from swarm_consensus.safety.sensing.outline import UNSEEN
from swarm_consensus.safety.sensing.perception import Perception
from swarm_consensus.safety.span import RobotPlace

_STILL: Final = np.zeros(3)
_NOWHERE: Final = np.full(3, np.nan)
_STRAYED: Final = Limit("strayed")
_STAYS: Final = Limit("near")  # the robot has announced a stop to the robots near it
_STALLED: Final = Hold(Reason.BLOCKED, "blocked: the vehicle does not move when commanded; it retries slowly")
_REGAINS: Final = PreferredVelocity(_STILL, arrived=False, pushing=True)
_Kind = TypeVar("_Kind", bound=SystemComponent)


@mypyc_attr(allow_interpreted_subclasses=True)
class Agent:
    """One robot, from the tick at which it is switched on.

    Parameters
    ----------
    config
        Its configuration. The first `tick` puts the setpoint where the robot is.
    storage
        Storage of the replicated log; None: in memory.
    secrets
        Its private keys, required if `config.trust` is set; otherwise `KeyFault` is raised.
    disk
        Storage of all other files; None: in memory.
    """

    def __init__(
        self,
        config: AgentConfig,
        storage: Any = None,
        secrets: Secrets | None = None,
        disk: Disk | None = None,
    ) -> None:
        disk = disk or MemoryDisk()
        config = self.config = replace(config) if config.anywhere else config  # its roster grows in place
        self._membership = Membership(config, disk, self._grow) if config.anywhere else None
        self._link_security = LinkSecurity(config.index, config.trust, secrets)
        self.names = tuple(peer.name for peer in config.roster)
        self._own: int = config.index
        self._dims = config.vehicle.dims
        self._speed: float = config.roster[config.index].speed
        self._period: float = config.period
        self._safety = Safety(config)
        self._components, self._active_orders = Components(), ActiveOrders(config.task)
        self._roll_call = RollCall(config)
        self._geofence = Geofence(config, self._safety.clearance)
        planner = self._planner = PathPlanner(config, self._safety.clearance)
        self._deadlock = DeadlockResolver(config, planner.ahead)
        requests = self._deadlock.requests
        self._arbiter = BehaviourArbiter(
            config, self._active_orders, self._geofence, planner, self._components, requests
        )
        self._sortie = SortieControl(config, self._active_orders, self._geofence, planner, disk)
        self._airspace = Airspace(config)
        self._stall, self._progress = StallMonitor(config), ProgressMonitor(config)
        robot = RobotContext(
            config=config,
            active_orders=self._active_orders,
            geofence=self._geofence,
            planner=planner,
            situation=self._arbiter.situation,
            clearance=self._safety.clearance,
            disk=disk,
            storage=storage,
            secrets=secrets,
            components=self._components,
            progress=self._progress,
            fleet=Ledger([Seat()] * len(config.roster)) if self._membership is None else self._membership.ledger,
        )
        self._components.make(config.systems, robot)
        self._radio = Transceiver(
            config, self._link_security, self._components, requests, self._roll_call, self._membership
        )
        self._now = -1  # tick
        self._reserves = False  # the setpoint is below the hovering vehicle, to reserve the landing column
        self._cut_off: Hold | None = None
        self._way_out: tuple[int, Vector] | None = None  # the drone that it gives way to, and the velocity to do so
        self._body = Body(config)
        self._start = StartUp(config, self._roll_call, self._membership, self._body, self._sortie, self._components)
        self._pass_through = PassThrough(config, self._body.traits) if self._components.take_commands else None
        self._perception = Perception(config, self._safety.lookout) if config.vehicle.scanners else None
        self._gaze = Gaze(config.vehicle, config.period)
        self._no_scan: Hold | None = None
        self._charge: float | None = None
        self._vehicle: VehicleState | None = None  # the driver's report in this tick
        self.sensed: Odometry | None = None  # the usable odometry of this tick
        self._blind = ""  # status text for missing odometry
        self._reference: Point | None = None
        self._velocity: Vector = (0.0, 0.0, 0.0)  # m/s, of the setpoint in this tick
        self._active: tuple[Limit, ...] = ()  # the constraints that were active
        self._pose: VehiclePose | None = None
        self._context: TickContext | None = None  # None until the robot has had a position
        self.decision: TickDecision | None = None  # of the last tick
        self.neighbours: Neighbours | None = None
        self.unready = ""  # why preflight checks keep it from moving; '' if they do not

    def halt(self) -> None:
        """Stop from the next tick on, in every state, and stay stopped across restarts."""
        self.order("halt")

    def resume(self) -> None:
        """End a `halt`. A later operator's order to move does the same."""
        self.order("resume")

    def order(self, order: LocalOrder) -> None:
        """Apply an unsigned local order. In a world with operators, the caller passes on only `halt`."""
        self._sortie.orders.give(order, self._now)

    def leave(self) -> None:
        """Stop, and prepare a clean shutdown. Go on calling `tick` until `has_left`, for at most `LEAVE_S`."""
        self._start.leave()

    @property
    def has_left(self) -> bool:
        """Whether the other robots can do without this one after `leave`, or after it was retired."""
        return self._start.has_left(self._context is not None, self._now)

    @property
    def is_retired(self) -> bool:
        """Whether an operator has retired this robot. It lands and leaves by itself."""
        return self._membership is not None and self._membership.is_retired

    @property
    def stage(self) -> tuple[LifeState, Motors]:
        """The state of the life cycle, and the order to the vehicle's driver."""
        return self._sortie.life.state, self._sortie.life.motors

    def share_reading(self) -> None:
        """Decode each frame once for all robots of this process. This does not pay for a single robot."""
        self._radio.inbox.shares = True

    def part(self, kind: type[_Kind]) -> _Kind | None:
        """Return the component of a shipped system by its type, or None if the world has no such system."""
        return self._components.find(kind)

    @property
    def blind(self) -> str:
        """Why the robot has no position; '' if it has one."""
        return "" if self.sensed is not None else self._blind

    @property
    def takes_commands(self) -> bool:
        """Whether the world file lets the user's program drive this robot."""
        return self._pass_through is not None

    @property
    def answers(self) -> bool:
        """Whether the robot answers queries."""
        return self._components.answers

    def answer(self, question: bytes, now: float) -> bytes | None:
        """Answer a query to this robot between two ticks, or return None. `now` is monotonic time in s."""
        return self._components.answer(question, now)

    def switches(self) -> Mapping[str, Switch]:
        """Return the on/off services of its systems, by name. Call them between two ticks."""
        return self._components.switches()

    def close(self) -> None:
        """Release storage at shutdown."""
        self._components.close()

    def tick(self, tick_input: TickInput, *, report: bool = True) -> TickOutput:
        """Run one control period.

        Parameters
        ----------
        tick_input
            Tick, odometry and received packets, which may contain arbitrary bytes.
        report
            Whether to build the status, which is not needed in every tick.

        Returns
        -------
        TickOutput
            Command, frame and status. The frame carries the setpoint at the end of the period, which is already
            certain, so the state is exact until then.
        """
        self.perceive(tick_input)
        return self.act(report=report)

    def perceive(self, tick_input: TickInput) -> None:
        """Run the first half of `tick`: update the robot's knowledge of itself and of the others."""
        tick = self._now = tick_input.tick
        self._charge, self._vehicle = tick_input.charge, tick_input.vehicle
        pose = self._pose = self._usable(tick_input)
        odometry = self.sensed = None if pose is None else pose.odometry
        neighbours = self._wake(tick, pose)
        notes = self._radio.receive(neighbours, tick_input.frames, tick, self._arbiter.topic)
        if self._membership is not None and pose is not None:  # after the frames that can admit it in this tick
            scans = () if self._context is None else self._context.scans
            placed = self._start.place(pose, neighbours, scans, self._no_scan, tick)
            self._reference = self._reference if placed is None else placed
        self._components.act(self._reference.array if self._start.started and self._reference is not None else None)
        if self._active_orders.take_change():
            self._geofence.order(self._active_orders.area)
            self._arbiter.reconfigure()
        sortie = self._sortie
        sortie.vehicle.observe(tick_input, pose)
        if self._reference is None:
            sortie.boot(tick)
            return
        self._check_vehicle(pose, neighbours)
        here = self._reference
        self._geofence.look(here.numbers, self._body.tail)
        self._safety.observe(None if pose is None else pose.position, here.numbers, self._body.tail)
        context = self._context = TickContext(
            tick=tick,
            here=here,
            moves=self._velocity,
            neighbours=neighbours,
            view=neighbours.view_from(here.numbers, tick, self._body.tail),
            odometry=odometry,
            notes=notes,
            active=self._active,
            charge=self._charge,
            readings=tick_input.readings,
            external=tick_input.external,
        )
        if self._perception is not None:
            self._scan(self._perception, context, tick_input)
        self._start.observe(neighbours, tick)
        if self._start.started:
            self._arbiter.observe(context)
            self._components.observe(context)
        self._update_life_cycle(context)

    def _grow(self) -> None:
        """Extend all parts by the robot that was appended to the roster."""
        self.names = self.config.names
        assert self.neighbours is not None
        self.neighbours.grow()
        self._link_security.grow(self.config.trust)
        self._radio.inbox.grow()
        self._safety.grow()
        self._arbiter.grow()
        self._components.grow()

    def _scan(self, perception: Perception, context: TickContext, tick_input: TickInput) -> None:
        """Update the free space about the segment, or about a vehicle that has left its segment."""
        body, safety = self._body, self._safety
        context.scans = perception.receive(context.tick, tick_input.scans)
        is_off = body.off is not None
        if body.away or not self._start.started or is_off != (safety.outline is None) or (is_off and context.scans):
            perception.forget()
        own = RobotPlace(*body.rests) if is_off else context.neighbours.here
        perception.update(context.scans, own, safety.clearance, 0.0 if safety.margin is None else safety.margin.widest)
        safety.outline, self._no_scan = None if is_off else perception.outline, perception.fault

    def _usable(self, tick_input: TickInput) -> VehiclePose | None:
        """Return the vehicle's pose; or None, and note why there is none."""
        pose, fault = usable(tick_input.odometry), tick_input.fault
        if pose is not None:  # the first setpoint is the stopping point; a drone may be falling or flown fast
            most = math.inf if self._start.started or self._dims == 3 else 2.0 * self.config.vehicle.speed
            fault = twist_fault(pose, self._body.traits, most)
        self._blind = f"{UNUSED}: {fault}" if fault else "odometry stale"
        return None if fault else pose

    def situation(self) -> Situation | None:
        """Return what a behaviour sees after `perceive`; None until the robot has had a position."""
        return None if self._context is None else self._arbiter.situation(self._context)

    def act(self, *, report: bool = True) -> TickOutput:
        """Run the second half of `tick`: decide, move the setpoint and build the frame."""
        context, neighbours, pose, tick = self._context, self.neighbours, self._pose, self._now
        assert neighbours is not None
        if context is None:
            decision = self.decision = _holding(self._unlocated())
            return TickOutput(STOP, b"", self._status(neighbours, decision) if report else None)
        held = self._hold(context.odometry, neighbours, tick)
        if held is None:
            decision = self._go(context, pose)
        elif held.regains and not self._deadlock.must_stay(tick):
            decision = self._regain(held, neighbours)
        else:
            decision = held
        command = self._move(pose, decision)
        if self._perception is not None:
            if pose is not None and (held is None or held.cause is ALONE):  # a stop also forbids turning
                _glance(self._gaze, neighbours, pose)
            turned = self._gaze.turned(command)
            command = command if command is STOP else turned
        if self._dims == 2:
            self._stall.command(command)
        self._active, self.decision = decision.active, decision
        assert self._reference is not None
        if not self._reserves:
            self._reference = self._body.follow(self._reference)
        frame = self._beacon(tick, neighbours, decision)
        return TickOutput(command, frame, self._status(neighbours, decision) if report else None)

    def _wake(self, tick: int, pose: VehiclePose | None) -> Neighbours:
        """Initialise what depends on when and where the robot was switched on, and check the start pose."""
        if self.neighbours is None:
            ledger = None if self._membership is None else self._membership.ledger
            self.neighbours = Neighbours(self.config, boot=tick, site=self._planner.map, ledger=ledger)
            self._radio.sequence = tick  # one frame per tick, so no sequence number from before a restart is reused
        if self._membership is not None:
            self._deadlock.follow(self.config, self._membership.ledger)
        elif not self._start.started and pose is not None:
            self._reference = self._start.begin(pose, self.neighbours, tick)
        return self.neighbours

    def _check_vehicle(self, pose: VehiclePose | None, neighbours: Neighbours) -> None:
        """Check that the vehicle is under control and within its tracking error bound: the others rely on both."""
        assert self._reference is not None
        body, sortie = self._body, self._sortie
        adrift, vehicle, column = body.adrift, sortie.vehicle, sortie.column
        away = "" if vehicle.hold is None else vehicle.hold.text
        body.uncontrolled = sortie.uncontrolled or not self._start.started
        if column is None:
            self._reference = body.update(away, pose, self._reference, self._geofence.band[0], sortie.unpowered)
        else:
            top = 0.0 if vehicle.is_lost else sortie.top  # without a position it does not take off
            self._reference = body.occupy(away, pose, self._reference, top, column)
            if column is not LifeState.TAKING_OFF:
                self._deadlock.stay(self._now)
        if self._dims == 2:
            self._stall.update(None if away else pose)
        claim, misplaced = body.recovery.claim, not self._start.started
        if vehicle.horizontal or vehicle.vertical or claim or misplaced or neighbours.bounds.reports:
            neighbours.report_bounds(self._now + 1, vehicle.horizontal, vehicle.vertical, misplaced, claim)
        if body.adrift != adrift:
            neighbours.links.suspend(body.adrift)
        room = body.berth if body.recovery.active else body.room  # the setpoint may enter the margin for the jump
        if room != neighbours.extra_errors[self._own]:
            neighbours.widen(room)
        self._safety.widen(body.berth, vehicle.horizontal)

    def _update_life_cycle(self, context: TickContext) -> None:
        """Advance the life cycle, and check whether a drone needs the space that this robot is in."""
        assert self._reference is not None
        sortie, neighbours, band = self._sortie, context.neighbours, self._geofence.band
        unfit = self._start.misplaced or (Hold(Reason.PREFLIGHT, self.unready) if self.unready else None)
        membership, unheard = self._membership, self._no_scan
        if membership is None:
            self._cut_off = cut_off(neighbours, self.names, context.tick)
            unheard = unheard if self._roll_call.out else self._start.unacknowledged(context.tick)
        else:
            self._cut_off = membership.hold or out_of_contact(neighbours, self.names, context.tick)
            unfit = RETIRED if membership.is_retired else unfit
        self._cut_off = self._radio.world.stop(self._cut_off)
        sortie.observe(context, unfit, self._cut_off, unheard)
        if self._reserves and not sortie.reserves and not self._body.away:
            self._reference = self._body.retract(self._reference)
            neighbours.view_from(self._reference.numbers, context.tick, self._body.tail)
        self._reserves = sortie.reserves
        self._safety.keep(self._geofence.wall, (-math.inf, band[1]) if sortie.passes_floor else band)
        gives_way = bool(neighbours.uncertain) and not self._reserves
        self._way_out = self._airspace.give_way(neighbours, band) if gives_way else None

    def _unlocated(self) -> Hold:
        """Return why a robot without odometry stops; its driver may know more."""
        vehicle = self._sortie.vehicle
        if vehicle.hold is not None and vehicle.state is not None:
            return vehicle.hold
        return Hold(Reason.NO_ODOMETRY, self._blind)

    def _hold(self, odometry: Odometry | None, neighbours: Neighbours, tick: int) -> TickDecision | None:
        """Return the decision to stop, or None if the robot may move."""
        sortie, vehicle = self._sortie, self._sortie.vehicle.hold
        if sortie.stops or odometry is None or self._start.leaves is not None:
            return _holding(self._start.leaves or (sortie.halted if sortie.stops else None) or self._unlocated())
        if vehicle is not None:
            return _holding(sortie.life.hold or vehicle)
        if self._start.misplaced is not None or self.unready:
            return _holding(self._start.misplaced or Hold(Reason.PREFLIGHT, self.unready))
        descends = self._active_orders.descends
        urgent = descends or self._way_out is not None  # overrides the mission's reasons to wait
        ordered = sortie.hold(neighbours) or (None if urgent else _of_system(self._components.reason_to_hold(True)))
        off = None if descends and not sortie.has_goal else self._body.off
        if off is not None and ordered is None:  # a robot that may be marked as lost must not move its setpoint
            cause = _STALLED if self._stall.blocked else Hold(Reason.TRACKING_ERROR, off.words)
            return TickDecision(
                cause.text, regains=off.regains and self._cut_off is None and self._start.out, cause=cause
            )
        waits = ordered or (None if sortie.insists else self._cut_off)
        if waits is None and not self._start.out:
            waits = self._cut_off or self._start.unacknowledged(tick)
        if waits is None and not (urgent or sortie.has_goal):
            waits = self._no_scan
        if waits is None and not urgent:
            try:
                alone = is_alone(neighbours, len(self.names)) and not sortie.has_goal
                waits = ALONE if alone else _of_system(self._components.reason_to_hold(False))
            except PluginError as fault:
                return _failed(fault)
        return self._pause() if waits is None else _holding(waits)

    def _pause(self) -> TickDecision | None:
        """Return the decision to stand between two attempts to move a stalled vehicle, or None."""
        return TickDecision(_STALLED.text, regains=True, cause=_STALLED) if self._stall.pauses else None

    def _preferred_velocity(self, context: TickContext) -> PreferredVelocity:
        """Return the preferred velocity. Benchmark baselines override this."""
        if self._way_out is not None:
            return PreferredVelocity(np.array(self._way_out[1][: self._dims]), arrived=False, pushing=True)
        sortie = self._sortie
        if sortie.has_goal:
            return self._arbiter.head_for(context, sortie.goal(context), sortie.is_vertical)
        return self._arbiter.preferred(context)

    def _go(self, context: TickContext, pose: VehiclePose | None) -> TickDecision:
        """Move as the constraints allow; stop if a user's behaviour fails."""
        try:
            preferred = self._preferred_velocity(context)
        except PluginError as fault:
            return _failed(fault)
        override = self._arbiter.override
        if override is not None and override.command is not None and pose is not None:
            decision = self._pass(override.command, preferred, context, pose)
        else:
            decision = self._steer(preferred, context.neighbours, context.tick)
        self._progress.update(preferred, context.here.numbers, decision.active)
        if preferred.arrived:
            self._stall.blocked = False
        if self._stall.blocked:
            decision.mode, decision.cause = _STALLED.text, _STALLED
        elif self._way_out is not None:
            name = self.names[self._way_out[0]]
            decision.cause = Hold(Reason.GIVING_WAY, f"gives way to {name}", name)
        elif decision.mode != "moving":
            decision.cause = Hold(Reason.BLOCKED, "held", blocker(decision.active, self.names))
        else:
            decision.cause = self._sortie.cause or (None if override is None else override.cause)
        return decision

    def _pass(
        self, command: VelocityCommand, preferred: PreferredVelocity, context: TickContext, pose: VehiclePose
    ) -> TickDecision:
        """Pass a user's command through the safety filter, or else steer by its `preferred` velocity."""
        through, body, tick = self._pass_through, self._body, context.tick
        if through is None or body.strayed or self._reserves:
            return self._steer(preferred, context.neighbours, tick)
        constraints, stays = self._constraints(context.neighbours), self._deadlock.must_stay(tick)
        stop: Limit | None = _STAYS if stays else constraints.blocked
        if stop is not None and self._dims == 3:
            return self._steer(preferred, context.neighbours, tick)
        if stop is not None:  # a rover may still turn on the spot
            constraints.add_stop(stop)
        speed, perception = GENTLE * self._speed if self._stall.blocked else self._speed, self._perception
        speed = speed if perception is None else max(perception.setpoint_limit(speed), 1e-3)
        through.begin(tick, pose, context.here.numbers, body.rests, speed, self._safety.margin)
        passed, active = through.filtered(command, constraints), tuple(through.active)
        active = active if perception is None else perception.noted(active, spatial(command.linear))
        if passed is None:
            decision = self._steer(preferred, context.neighbours, tick)
            decision.active = decision.active or active
            return decision
        wanted, velocity = spatial(preferred.velocity), passed.velocity if stop is None else (0.0, 0.0, 0.0)
        if not stays:
            self._deadlock.after_fixed_course(tick, wanted, velocity, active)
        decision = TickDecision("moving", np.array(wanted), velocity, active, note=preferred.note)
        decision.command = passed.command
        return decision

    def _regain(self, held: TickDecision, neighbours: Neighbours) -> TickDecision:
        """Move the setpoint towards the vehicle's measured position, within the constraints."""
        assert self._reference is not None
        body, recovery = self._body, self._body.recovery
        if recovery.returns or recovery.looks:
            return held
        limits = self._constraints(neighbours)
        can_ask = recovery.active and neighbours.can_make_room(body.rests[0], body.rests[1])
        if limits.blocked is not None:
            held.active = (limits.blocked,)
        elif not self._reserves:
            direct = requested = body.towards(self._reference.numbers)
            is_far = recovery.active and recovery.is_far
            if is_far:  # around the walls, and around the robots in between
                direct = self._towards_vehicle(self._reference)
                requested = self._deadlock.before_filter(direct, can_ask)
            result = limits.nearest(requested[0], requested[1], requested[2])
            held.velocity, held.active = (result.x, result.y, result.z), result.limits
            if is_far:
                self._deadlock.after_filter(self._now, _REGAINS, direct, requested, held.velocity, held.active, False)
        if recovery.active:
            recovery.advance(norm(held.velocity[0], held.velocity[1]), can_ask)
        return held

    def _towards_vehicle(self, here: Point) -> Vector:
        """Return the velocity of a ground robot's setpoint along the shortest path to the vehicle, m/s."""
        x, y, _ = spatial(self._planner.past_known(here.array[:2], np.array(self._body.rests[:2])))
        return shortened((x - here.numbers[0]) / self._period, (y - here.numbers[1]) / self._period, 0.0, self._speed)

    def _constraints(self, neighbours: Neighbours) -> Constraints:
        """Collect this tick's constraints. Those of systems do not keep a robot in the path of a descending drone."""
        constraints = self._safety.limits(neighbours, self._components.closed())
        if self._way_out is None:
            self._components.add_constraints(constraints)
        if self._no_scan is not None and self._safety.outline is not None:  # a drone may still climb and land
            constraints.add_stop(UNSEEN)
        if self._pass_through is not None:
            self._deadlock.excuse_if_apart(self._now, constraints)
        return constraints

    def _steer(self, preferred: PreferredVelocity, neighbours: Neighbours, tick: int) -> TickDecision:
        """Pass the preferred velocity through deadlock resolution and the safety filter."""
        assert self._reference is not None
        deadlock, pushing, message = self._deadlock, preferred.pushing, preferred.note
        original = spatial(preferred.velocity)
        desired: Array = preferred.velocity if self._dims == 3 else np.array(original)
        if deadlock.must_stay(tick):
            return TickDecision("moving", desired=desired, active=self._active, pushing=pushing, note=message)
        constraints = self._constraints(neighbours)
        if constraints.blocked is not None:
            blocking = (constraints.blocked,)
            deadlock.after_fixed_course(tick, original, (0.0, 0.0, 0.0), blocking)
            return TickDecision("held", desired=desired, active=blocking, pushing=pushing, note=message)
        if self._reserves:
            down = constraints.along(0.0, 0.0, -self._speed)
            deadlock.after_fixed_course(tick, (0.0, 0.0, -self._speed), (0.0, 0.0, down.z), down.limits)
            return TickDecision("moving", desired=desired, velocity=(0.0, 0.0, down.z), active=down.limits)
        near_cylinder = bool(neighbours.uncertain)
        if near_cylinder and pushing and self._dims == 3 and self._way_out is None:
            original = self._airspace.overfly(neighbours, original, self._geofence.band)
        requested = self._safety.off_walls(deadlock.before_filter(original, preferred.keeps_course))
        if self._body.strayed:
            requested = self._body.towards(self._reference.numbers)
        if self._stall.blocked:
            requested = shortened(requested[0], requested[1], requested[2], GENTLE * self._speed)
        perception, before = self._perception, self._velocity
        if perception is not None and perception.people is not None:
            before = perception.people.resumed(before, requested)
        requested = self._body.eased(requested, before)
        if perception is not None:
            requested = shortened(requested[0], requested[1], requested[2], perception.setpoint_limit(self._speed))
        result = constraints.nearest(requested[0], requested[1], requested[2])
        filtered, active = (result.x, result.y, result.z), result.limits
        if perception is not None:
            active = perception.noted(active, original)
            if self._pose is not None and self._no_scan is None and not preferred.arrived:
                self._gaze.update(requested, result, self._pose.heading)
        if self._body.strayed:
            active = (*active, _STRAYED)
        return TickDecision(
            mode="moving" if result.feasible else "infeasible",
            desired=desired,
            velocity=filtered,
            active=active,
            pushing=deadlock.after_filter(tick, preferred, original, requested, filtered, active, near_cylinder),
            note=message,
        )

    def _move(self, pose: VehiclePose | None, decision: TickDecision) -> VelocityCommand:
        """Advance the setpoint as far as the vehicle can follow, and return the command."""
        self._velocity = (0.0, 0.0, 0.0)
        if (
            pose is None
            or self._sortie.stops
            or self._active_orders.uncertain
            or self._sortie.unpowered
            or not self._start.started
            or not self._start.out
            or self.unready
            or self._start.leaves is not None
        ):
            return STOP
        body, regains = self._body, decision.regains
        is_held = decision.mode != "moving" and not regains
        if body.away or (body.off and is_held) or (self._stall.pauses and not regains):
            return STOP
        assert self._reference is not None
        here, rests, moves = self._reference.numbers, body.rests, decision.velocity
        if self._reserves and body.tail is not None:  # only the setpoint descends; the vehicle hovers
            z = max(here[2] + self._period * moves[2], min(self._sortie.ground, here[2]))
            self._reference = Point(here[0], here[1], z)
            return lead(
                body.traits, spatial(body.tail), rests, (0.0, 0.0, 0.0), pose.heading, self._speed, self._period
            )[1]
        if body.off is not None and not regains:  # it lands or is to be disarmed: descend vertically
            rests, moves = (here[0], here[1], rests[2]), (0.0, 0.0, moves[2])
        speed = GENTLE * self._speed if self._stall.blocked else self._speed
        speed = speed if self._perception is None else self._perception.tracking_limit(speed)
        share, command = 1.0, decision.command
        if command is None:
            margin = self._safety.margin
            share, command = lead(body.traits, here, rests, moves, pose.heading, speed, self._period, margin)
        if regains and body.recovery.active:  # the vehicle does not follow, and a detour may lead away from it
            share = 1.0
        if _moves(moves):
            u, v, w = share * moves[0], share * moves[1], share * moves[2]
            self._velocity, period = (u, v, w), self._period
            self._reference = Point(here[0] + period * u, here[1] + period * v, here[2] + period * w)
        return self._recover(pose) if regains else command

    def _recover(self, pose: VehiclePose) -> VelocityCommand:
        """Return the command of a vehicle that is away from its setpoint (`JumpRecovery`)."""
        assert self._reference is not None
        body, recovery = self._body, self._body.recovery
        if not recovery.active or self._stall.pauses:
            return STOP
        if not recovery.returns:
            return VelocityCommand(_STILL, recovery.yaw_rate)
        here, speed, perception = self._reference.numbers, GENTLE * self._speed, self._perception
        speed = speed if perception is None else perception.tracking_limit(speed)
        command = lead(body.traits, here, body.rests, (0.0, 0.0, 0.0), pose.heading, speed, self._period)[1]
        if perception is None:
            return command
        if self._no_scan is not None:
            return STOP
        forward = spatial(command.linear)[0]
        x, y = forward * math.cos(pose.heading), forward * math.sin(pose.heading)
        result = self._safety.scanned(perception.outline, RobotPlace(*body.rests)).along(x, y, 0.0)
        self._gaze.update((x, y, 0.0), result, pose.heading)
        return VelocityCommand(np.array((math.copysign(norm(result.x, result.y), forward), 0.0, 0.0)), command.yaw_rate)

    def refused(self) -> tuple[tuple[str, int], ...]:
        """Return the number of packets refused since the start, by cause."""
        return self._radio.refused()

    def _status(self, neighbours: Neighbours, decision: TickDecision) -> Status:
        refused = self.refused()
        status = Status(  # positional arguments, and the rest afterwards: twice as fast
            decision.mode,
            _NOWHERE if self._reference is None else self._reference.array,
            decision.desired,
            np.array(decision.velocity),
            neighbours.links.names,
            neighbours.lost_names,
            tuple([limit.words(self.names) for limit in decision.active]),
            sum([count for _, count in refused]),
        )
        status.lambda2 = neighbours.link_state.lambda2
        status.refused, status.charge = refused, self._charge
        status.vehicle, status.reception = self._vehicle, neighbours.reception
        if (sensed := self.sensed) is not None:
            status.altitude, status.speed = float(sensed.position[2]), math.hypot(*sensed.velocity.tolist())
        status.tail, status.strays, status.faulty = self._body.tail, self._body.room, decision.faulty
        for name, reported in self._components.status().items():
            setattr(status, name, reported)
        if self._membership is not None:
            status.members = self._membership.status()
        life, cause = self._sortie.life, decision.cause
        status.state, status.armed = life.state, life.motors
        if cause is not None:
            status.reason, status.detail = cause.reason, cause.detail
        if cause is not None and decision.mode == "moving":
            status.errand = cause.text
        elif self._geofence.outside and (self._geofence.index or life.state is LifeState.TAKING_OFF):
            status.errand = self._geofence.errand
        if cause is None and life.state is LifeState.IN_SWARM:
            reason, detail = self._progress.report()
            if reason is not Reason.ARRIVED or not status.errand:  # a dock is not the goal of its mission
                status.reason, status.detail = reason, detail
            if neighbours.parking_closed:
                self._report_closed_goal(status)
        return status

    def _report_closed_goal(self, status: Status) -> None:
        aim = self._components.aim()
        goal = self._active_orders.task.goal if aim is None else aim
        area = "" if goal is None else self._planner.closed_at(float(goal[0]), float(goal[1]))
        if area:
            status.reason, status.detail = Reason.BLOCKED, area
            status.errand = f"its goal is in {area}, which is closed while a robot is missing"

    def _beacon(self, tick: int, neighbours: Neighbours, decision: TickDecision) -> bytes:
        """Build this tick's frame."""
        assert self._reference is not None
        beacon = DecodedFrame()
        beacon.sender, beacon.tick, beacon.pushing = self._own, tick + 1, decision.pushing
        beacon.position, beacon.velocity = self._reference.numbers, self._velocity
        beacon.stays = self._deadlock.announcement(tick, self._velocity)
        behaviour = note(self._arbiter.topic, decision.note)
        return self._radio.send(beacon, self._body.annotate(beacon), behaviour, neighbours, tick)


def _glance(gaze: Gaze, neighbours: Neighbours, pose: VehiclePose) -> None:
    """Turn towards a link that may lie in the scanner's blind sector."""
    sensed = neighbours.sensed
    if sensed is not None and sensed.glance is not None and gaze.glance(sensed.glance, pose.heading):
        sensed.glance = None


def _holding(cause: Hold) -> TickDecision:
    return TickDecision(cause.text, cause=cause)


def _failed(fault: PluginError) -> TickDecision:
    return TickDecision(str(fault), faulty=True, cause=Hold(Reason.FAULT, str(fault)))


def _of_system(words: str | None) -> Hold | None:
    return Hold(Reason.SYSTEM, words) if words else None


def _moves(velocity: Vector) -> bool:
    return velocity[0] != 0.0 or velocity[1] != 0.0 or velocity[2] != 0.0
