"""One robot's tick: from what it heard and where it is to a velocity command and one frame for the radio.

The robot steers a *reference*, a point without inertia that obeys every safety limit exactly; its vehicle follows the
reference within a bound that the distances between references allow for. So the guarantees need no model of the
vehicle beyond that bound, and noise of the odometry never enters them.
"""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from typing import Any, Final, TypeVar

import numpy as np
from msgspec import Raw
from mypy_extensions import mypyc_attr

from swarm_consensus.arrays import Array, Point, Vector, norm, spatial
from swarm_consensus.motion.behaviour import PreferredVelocity
from swarm_consensus.motion.safety.constraints import Constraints
from swarm_consensus.motion.safety.limits import Limit
from swarm_consensus.network.decoded_frame import DecodedFrame
from swarm_consensus.network.inbox import Inbox
from swarm_consensus.plugins import PluginError
from swarm_consensus.robot.active_orders import ActiveOrders
from swarm_consensus.robot.airspace import Airspace
from swarm_consensus.robot.arbiter import BehaviourArbiter
from swarm_consensus.robot.body import Body
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.deadlock import DeadlockResolver
from swarm_consensus.robot.disk import Disk, MemoryDisk
from swarm_consensus.robot.error_bounds import TOPIC as BOUNDS
from swarm_consensus.robot.following import VehiclePose, lead
from swarm_consensus.robot.frame_builder import build, note
from swarm_consensus.robot.geofence import Geofence
from swarm_consensus.robot.identity import Secrets
from swarm_consensus.robot.link_security import LinkSecurity, refusals
from swarm_consensus.robot.local_orders import LocalOrder
from swarm_consensus.robot.navigation import PathPlanner
from swarm_consensus.robot.neighbours import FIRST_STEPS, Neighbours
from swarm_consensus.robot.odometry_checks import UNUSED, astray, usable
from swarm_consensus.robot.part import Switch, SystemComponent
from swarm_consensus.robot.parts import Components
from swarm_consensus.robot.robot_context import RobotContext
from swarm_consensus.robot.roll_call import TOPIC as HERE
from swarm_consensus.robot.roll_call import RollCall
from swarm_consensus.robot.safety import Safety, add_constraints
from swarm_consensus.robot.sortie import SortieControl
from swarm_consensus.robot.state import STOP, Odometry, Status, TickInput, TickOutput, VelocityCommand
from swarm_consensus.robot.states import Hold, LifeState, Motors, Reason
from swarm_consensus.robot.supervisor import ALONE, cut_off, is_alone
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.robot.yield_requests import TOPIC as COME

_STILL: Final = np.zeros(3)
_NOWHERE: Final = np.full(3, np.nan)


@mypyc_attr(free_list_len=1)
class TickDecision:
    """What one tick came to.

    Parameters
    ----------
    mode
        "moving", or why not.
    desired
        What the behaviour asked for, shape (3,), m/s.
    velocity
        What the filter let through, m/s.
    active
        What shaped that.
    pushing
        Blocked, and asking those who have arrived to make way.
    note
        What the behaviour says to its like.
    regains
        The vehicle stands, and its reference goes to where that is.
    faulty
        The behaviour failed.
    cause
        Why the robot does not follow its mission; None: it does.
    """

    def __init__(
        self,
        mode: str,
        desired: Array = _STILL,
        velocity: Vector = (0.0, 0.0, 0.0),
        active: tuple[Limit, ...] = (),
        pushing: bool = False,
        note: bytes | None = None,
        regains: bool = False,
        faulty: bool = False,
        cause: Hold | None = None,
    ) -> None:
        self.mode = mode
        self.desired = desired
        self.velocity = velocity
        self.active = active
        self.pushing = pushing
        self.note = note
        self.regains = regains
        self.faulty = faulty
        self.cause = cause


_STRAYED: Final = Limit("strayed")
_BLOCKED: Final = Hold(Reason.BLOCKED, "held")
_Kind = TypeVar("_Kind", bound=SystemComponent)


@mypyc_attr(allow_interpreted_subclasses=True)
class Agent:
    """One robot, from the tick at which it is switched on.

    Parameters
    ----------
    config
        Its orders. The first `tick` sets the reference to where the robot then is.
    storage
        Its disk, for the log that the swarm shares; None: one in memory.
    secrets
        What it alone knows; it is needed where `config.trust` is given.
    disk
        Its disk, for all else; None: one in memory.

    Raises
    ------
    KeyFault
        If they are needed and missing.
    """

    def __init__(
        self,
        config: AgentConfig,
        storage: Any = None,
        secrets: Secrets | None = None,
        disk: Disk | None = None,
    ) -> None:
        self.config = config
        self._air = LinkSecurity(config.index, config.trust, secrets)
        self.names = tuple(peer.name for peer in config.roster)
        me = config.roster[config.index]
        self._own: int = config.index
        self._dims = config.vehicle.dims
        self._speed: float = me.speed
        self._period: float = config.period
        self._rate: int = config.rate
        self._room: int = config.room
        self._safety = Safety(config)
        self._parts, self._mandate = Components(), ActiveOrders(config.task)
        self._roll_call = RollCall(config)
        self._geofence = Geofence(config, self._safety.clearance)
        planner = PathPlanner(config, self._safety.clearance)
        self._deadlock = DeadlockResolver(config, planner.ahead)
        requests = self._deadlock.requests
        self._arbiter = BehaviourArbiter(config, self._mandate, self._geofence, planner, self._parts, requests)
        disk = disk or MemoryDisk()
        self._sortie = SortieControl(config, self._mandate, self._geofence, planner, disk)
        self._airspace = Airspace(config)
        robot = RobotContext(
            config=config,
            mandate=self._mandate,
            geofence=self._geofence,
            planner=planner,
            situation=self._arbiter.situation,
            clearance=self._safety.clearance,
            disk=disk,
            storage=storage,
            secrets=secrets,
            parts=self._parts,
        )
        self._parts.make(config.systems, robot)
        self._inbox = Inbox(
            own=config.index,
            roster_size=len(config.roster),
            future_ticks=2,  # the end of the sender's period, and one tick of clock error
            oldest_ticks=config.lost_after,
        )
        self._now = -1  # tick
        self._misplaced: Hold | None = None  # why its odometry contradicts its start
        self._started = False  # that check has passed
        self._reserves = False  # the reference is below the hovering vehicle
        self._cut_off: Hold | None = None
        self._way_out: tuple[int, Vector] | None = None  # to whom it gives way, and how
        self._body = Body(config)
        self._charge: float | None = None
        self.sensed: Odometry | None = None  # where it is, by its own sensors; None: it does not know
        self._blind = ""  # why it would stand if there is no odometry
        self._sequence = 0
        self._told: tuple[int, tuple[tuple[str, int], ...]] = (0, ())  # what was refused: how many, and by cause
        self._reference: Point | None = None
        self._began: Point | None = None  # its first reference, where others count with it until they know it
        self._velocity: Vector = (0.0, 0.0, 0.0)  # m/s, of that in this period
        self._active: tuple[Limit, ...] = ()  # what shaped it
        self.neighbours: Neighbours | None = None
        self.unready = ""  # why it must not move yet, for reasons of its computer and its vehicle; '': it may

    def halt(self) -> None:
        """Stop, and stay so, also after a restart: obeyed always, from the next tick on."""
        self.order("halt")

    def resume(self) -> None:
        """Move on after a `halt`; a later order of people that lets it move does the same."""
        self.order("resume")

    def order(self, order: LocalOrder) -> None:
        """Take an order that nobody has signed. Where there are operators, the caller passes on `halt` alone."""
        self._sortie.orders.give(order, self._now)

    @property
    def stage(self) -> tuple[LifeState, Motors]:
        """The state of the life cycle, and the order to the vehicle's driver."""
        return self._sortie.life.state, self._sortie.life.motors

    def share_reading(self) -> None:
        """Read each frame once together with the other robots of this process; it does not pay for a robot alone."""
        self._inbox.shares = True

    def part(self, kind: type[_Kind]) -> _Kind | None:
        """Return what a system does on this robot, by its type; None: the mission has no such system."""
        return self._parts.find(kind)

    @property
    def blind(self) -> str:
        """Why it does not know where it is; '' if it does."""
        return "" if self.sensed is not None else self._blind

    @property
    def answers(self) -> bool:
        """Whether a person can ask it something."""
        return self._parts.answers

    def answer(self, question: bytes, now: float) -> bytes | None:
        """Answer a person who asks this robot alone, between two ticks, at a time in s of a steady clock; None: not."""
        return self._parts.answer(question, now)

    def switches(self) -> Mapping[str, Switch]:
        """Return what programs beside this robot's node may switch on and off, between two ticks, by name."""
        return self._parts.switches()

    def close(self) -> None:
        """Let go of the disk, as the last thing that this robot does."""
        self._parts.close()

    def tick(self, stimulus: TickInput, *, report: bool = True) -> TickOutput:
        """Decide for one period.

        Parameters
        ----------
        stimulus
            Tick, odometry and frames; frames may hold anything at all.
        report
            Whether to tell the status, too, which nobody needs in every tick.

        Returns
        -------
        TickOutput
            A command, a frame and the status. The frame tells the reference at the end of the period, which is certain
            already, so that it is news until then.
        """
        tick = self._now = stimulus.tick
        self._charge = stimulus.charge
        pose = usable(stimulus.odometry)
        odometry = self.sensed = None if pose is None else pose.odometry
        self._blind = f"{UNUSED}: {stimulus.fault}" if stimulus.fault else "odometry stale"
        neighbours = self._wake(tick, pose)
        notes = self._hear(neighbours, stimulus.frames, tick)
        self._parts.act(self._reference.array if self._started and self._reference is not None else None)
        if self._mandate.take_up():
            self._geofence.order(self._mandate.area)
            self._arbiter.take_up()
        sortie = self._sortie
        sortie.vehicle.observe(stimulus, pose)
        if self._reference is None:
            sortie.boot(tick)
            return TickOutput(STOP, b"", self._status(neighbours, _holding(self._unlocated())) if report else None)
        self._watch(pose, neighbours)
        here = self._reference
        self._geofence.look(here.numbers, self._body.tail)
        context = TickContext(
            tick=tick,
            here=here,
            moves=self._velocity,
            neighbours=neighbours,
            view=neighbours.look(here.numbers, tick, self._body.tail),
            odometry=odometry,
            notes=notes,
            active=self._active,
            charge=self._charge,
            readings=stimulus.readings,
        )
        self._roll_call.attend(neighbours, tick)
        if self._started:
            self._arbiter.attend(context)
            self._parts.attend(context)
        self._attend(context)
        held = self._hold(odometry, neighbours, tick)
        if held is None:
            decision = self._go(context)
        elif held.regains and not self._deadlock.must_stay(tick):
            decision = self._regain(held, neighbours)
        else:
            decision = held
        if not self._roll_call.out:
            decision = self._stay_near(decision)
        command = self._move(pose, decision)
        self._active = decision.active
        if not self._reserves:
            self._reference = self._body.follow(self._reference)
        frame = self._beacon(tick, neighbours, decision)
        return TickOutput(command, frame, self._status(neighbours, decision) if report else None)

    def _hear(self, neighbours: Neighbours, frames: Sequence[bytes], tick: int) -> tuple[tuple[int, Raw], ...]:
        """Take in frames; return the notes for this robot's behaviour, each with its sender."""
        notes, parts, calls, topic = [], self._parts, self._deadlock.requests, self._arbiter.topic
        opened, senders = self._air.open(parts.begin(tick, frames), tick // self._rate)
        for number, data in enumerate(opened):
            said = self._inbox.take(data, tick, None if senders is None else senders[number])
            if said is None:
                continue
            neighbours.update(said)
            sender = said.sender
            parts.meet(sender)
            if not self._roll_call.out:
                self._roll_call.meet(said, tick)
            if said.claims:
                neighbours.learn(said.tick, said.claims)
            bounds: tuple[Raw, ...] = ()
            for remark in said.remarks:
                words = remark.words
                if words is None:
                    parts.hear(sender, said.tick, remark.message())
                elif remark.topic == topic:
                    notes.append((sender, words))
                elif remark.topic == HERE:
                    self._roll_call.hear(remark, tick)
                elif remark.topic == COME:
                    calls.note_request(sender, words, tick)
                elif remark.topic == BOUNDS:
                    bounds = (*bounds, words)
                else:
                    parts.hear(sender, said.tick, remark.message())
            if bounds or neighbours.bounds.reports:
                neighbours.hear_bounds(sender, said.tick, bounds)
        return tuple(notes)

    def _wake(self, tick: int, pose: VehiclePose | None) -> Neighbours:
        """Set up what depends on when and where the robot was switched on."""
        if self.neighbours is None:
            self.neighbours = Neighbours(self.config, boot=tick)
            self._sequence = tick  # one frame a tick: never below a number that was used before a restart
        if not self._started and pose is not None:
            fault, self._reference = astray(pose.odometry, self.config), self._body.begin(pose)
            if not fault and self._misplaced is not None:
                self.neighbours.wait_to_be_heard(tick)
            self._started, self._misplaced = not fault, Hold(Reason.MISPLACED, fault) if fault else None
            self._began = None if self.config.start is None else self._reference
        return self.neighbours

    def _watch(self, pose: VehiclePose | None, neighbours: Neighbours) -> None:
        """Look whether the vehicle does what it is told, and is where it should be; the others count on it."""
        assert self._reference is not None
        body, sortie = self._body, self._sortie
        adrift, room, vehicle, column = body.adrift, body.room, sortie.vehicle, sortie.column
        away = "" if vehicle.hold is None else vehicle.hold.text
        body.uncontrolled = sortie.uncontrolled or not self._started
        if column is None:
            self._reference = body.look(away, pose, self._reference, self._geofence.band[0], sortie.unpowered)
        else:
            top = 0.0 if vehicle.is_lost else sortie.top  # without a position it does not take off
            self._reference = body.occupy(away, pose, self._reference, top, column)
            if column is not LifeState.TAKING_OFF:
                self._deadlock.stay(self._now)
        if vehicle.horizontal or vehicle.vertical or not self._started or neighbours.bounds.reports:
            neighbours.report_bounds(self._now + 1, vehicle.horizontal, vehicle.vertical, not self._started)
        if body.adrift != adrift:
            neighbours.let_go(body.adrift)
        if body.room != room:
            neighbours.widen(body.room)
        self._safety.widen(body.berth, vehicle.horizontal)

    def _attend(self, context: TickContext) -> None:
        """Advance the life cycle, and look whether a drone needs the space that this robot is in."""
        assert self._reference is not None
        sortie, neighbours, band = self._sortie, context.neighbours, self._geofence.band
        self._cut_off = cut_off(neighbours, self.names, context.tick)
        unfit = self._misplaced or (Hold(Reason.PREFLIGHT, self.unready) if self.unready else None)
        sortie.attend(context, unfit, self._cut_off, None if self._roll_call.out else self._unacknowledged())
        if self._reserves and not sortie.reserves and not self._body.away:
            self._reference = self._body.retract(self._reference)
            neighbours.look(self._reference.numbers, context.tick, self._body.tail)
        self._reserves = sortie.reserves
        self._safety.keep(self._geofence.wall, (-math.inf, band[1]) if sortie.passes_floor else band)
        gives_way = bool(neighbours.uncertain) and not self._reserves
        self._way_out = self._airspace.give_way(neighbours, band) if gives_way else None

    def _unlocated(self) -> Hold:
        """Return why a robot without odometry stands: its driver may know more."""
        vehicle = self._sortie.vehicle
        if vehicle.hold is not None and vehicle.state is not None:
            return vehicle.hold
        return Hold(Reason.NO_ODOMETRY, self._blind)

    def _hold(self, odometry: Odometry | None, neighbours: Neighbours, tick: int) -> TickDecision | None:
        """Return that the robot must hold still, and why, or None."""
        sortie, vehicle = self._sortie, self._sortie.vehicle.hold
        if sortie.stops or odometry is None:
            return _holding(sortie.halted if sortie.stops and sortie.halted else self._unlocated())
        if vehicle is not None:
            return _holding(sortie.life.hold or vehicle)
        if self._misplaced is not None or self.unready:
            return _holding(self._misplaced or Hold(Reason.PREFLIGHT, self.unready))
        descends = self._mandate.descends
        urgent = descends or self._way_out is not None  # the mission's reasons to wait do not count
        ordered = sortie.hold(neighbours) or (None if urgent else _of_system(self._parts.reason_to_hold(True)))
        off = None if descends and not sortie.has_goal else self._body.off
        if off is not None and ordered is None:  # who is presumed dead has stopped: its reference, too
            cause = Hold(Reason.TRACKING_ERROR, off.words)
            return TickDecision(off.words, regains=off.regains and self._cut_off is None, cause=cause)
        waits = ordered or (None if sortie.insists else self._cut_off)
        if waits is None and not urgent:
            try:
                alone = is_alone(neighbours, len(self.names)) and not sortie.has_goal
                waits = ALONE if alone else _of_system(self._parts.reason_to_hold(False))
            except PluginError as fault:
                return _failed(fault)
        return None if waits is None else _holding(waits)

    def _wish(self, context: TickContext) -> PreferredVelocity:
        """Ask what the robot is to do; baselines of benchmarks ask for something else."""
        if self._way_out is not None:
            return PreferredVelocity(np.array(self._way_out[1][: self._dims]), arrived=False, pushing=True)
        sortie = self._sortie
        if sortie.has_goal:
            return self._arbiter.head_for(context, sortie.goal(context), sortie.is_vertical)
        return self._arbiter.wish(context)

    def _go(self, context: TickContext) -> TickDecision:
        """Do what the behaviour wishes, as far as the limits allow; if it fails the robot stands."""
        try:
            wish = self._wish(context)
        except PluginError as fault:
            return _failed(fault)
        decision = self._steer(wish, context.neighbours, context.tick)
        if self._way_out is not None:
            name = self.names[self._way_out[0]]
            decision.cause = Hold(Reason.GIVING_WAY, f"gives way to {name}", name)
        elif decision.mode != "moving":
            decision.cause = _BLOCKED
        else:
            decision.cause = self._sortie.cause
        return decision

    def _regain(self, held: TickDecision, neighbours: Neighbours) -> TickDecision:
        """Stand, and let the reference go to where the body is said to be, as far as the limits allow."""
        assert self._reference is not None
        limits = self._constraints(neighbours)
        if limits.blocked is not None:
            held.active = (limits.blocked,)
        elif not self._reserves:
            x, y, z = self._body.towards(self._reference.numbers)
            passed = limits.nearest(x, y, z)
            held.velocity, held.active = (passed.x, passed.y, passed.z), passed.limits
        return held

    def _stay_near(self, decision: TickDecision) -> TickDecision:
        """Go no farther than a few steps from the start before all know of this robot, and don't take off."""
        config = self.config
        if self._began is None or self._reference is None or not _moves(decision.velocity):
            return decision
        ahead = config.period + config.vehicle.silence  # s, for which it may go on by itself
        aloft = self._dims == 2 or self._reference.numbers[2] >= self._geofence.band[0]
        (x, y, z), (u, v, w), began = self._reference.numbers, decision.velocity, self._began.numbers
        x, y, z = x + ahead * u - began[0], y + ahead * v - began[1], z + ahead * w - began[2]
        if aloft and norm(x, y, z) <= FIRST_STEPS * self._speed:
            return decision
        cause = self._unacknowledged()
        return TickDecision(cause.text, desired=decision.desired, cause=cause)

    def _unacknowledged(self) -> Hold:
        name, ignored = self.names[self._roll_call.unaware], self._roll_call.is_ignored(self._now)
        why = ": no robot accepts its frames; the world files or the keys may differ (swarm preflight)" * ignored
        return Hold(Reason.NOT_ACKNOWLEDGED, f"not heard by {name}{why}", name)

    def _constraints(self, neighbours: Neighbours) -> Constraints:
        """Collect this tick's constraints. Those of systems do not keep a robot in the path of a descending drone."""
        constraints = self._safety.limits(neighbours, self._parts.closed())
        if self._way_out is None:
            add_constraints(constraints, self._parts.constraints())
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
        requested = deadlock.before_filter(original, preferred.keeps_course)
        if self._body.strayed:
            requested = self._body.towards(self._reference.numbers)
        requested = self._body.eased(requested, self._velocity)
        result = constraints.nearest(requested[0], requested[1], requested[2])
        filtered, active = (result.x, result.y, result.z), result.limits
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
        """Advance the reference as the vehicle can follow, and return the command."""
        self._velocity = (0.0, 0.0, 0.0)
        if pose is None or self._sortie.stops or self._mandate.uncertain or self._sortie.unpowered or not self._started:
            return STOP
        body, regains = self._body, decision.regains
        if body.away or (body.off and decision.mode != "moving" and not regains):
            return STOP
        assert self._reference is not None
        here, rests, moves = self._reference.numbers, body.rests, decision.velocity
        if self._reserves and body.tail is not None:  # the reference alone goes down, and the vehicle hovers
            z = max(here[2] + self._period * moves[2], min(self._sortie.ground, here[2]))
            self._reference = Point(here[0], here[1], z)
            return lead(
                body.traits, spatial(body.tail), rests, (0.0, 0.0, 0.0), pose.heading, self._speed, self._period
            )[1]
        if body.off is not None and not regains:  # it lands, or is to be disarmed: straight down where it is
            rests, moves = (here[0], here[1], rests[2]), (0.0, 0.0, moves[2])
        share, command = lead(body.traits, here, rests, moves, pose.heading, self._speed, self._period)
        if _moves(moves):
            u, v, w = share * moves[0], share * moves[1], share * moves[2]
            self._velocity, period = (u, v, w), self._period
            self._reference = Point(here[0] + period * u, here[1] + period * v, here[2] + period * w)
        return STOP if regains else command

    def refused(self) -> tuple[tuple[str, int], ...]:
        """Return what was refused since the start, by cause."""
        orders = self._parts.refused()
        total = self._inbox.dropped + self._air.refused + sum(orders.values())
        if total != self._told[0]:
            self._told = total, refusals(self._inbox.counts, self._air.counts, orders)
        return self._told[1]

    def _status(self, neighbours: Neighbours, decision: TickDecision) -> Status:
        refused = self.refused()
        status = Status(  # by place, and the rest afterwards: it takes half as long
            decision.mode,
            _NOWHERE if self._reference is None else self._reference.array,
            decision.desired,
            np.array(decision.velocity),
            neighbours.held_names,
            neighbours.lost_names,
            tuple([limit.words(self.names) for limit in decision.active]),
            sum([count for _, count in refused]),
        )
        status.lambda2 = neighbours.link_state.lambda2
        status.refused, status.charge = refused, self._charge
        status.tail, status.strays, status.faulty = self._body.tail, self._body.room, decision.faulty
        for name, told in self._parts.status().items():
            setattr(status, name, told)
        life, cause = self._sortie.life, decision.cause
        status.state, status.armed = life.state, life.motors
        if cause is not None:
            status.reason, status.detail = cause.reason, cause.detail
        if cause is not None and decision.mode == "moving":
            status.errand = cause.text
        elif self._geofence.outside and (self._geofence.index or life.state is LifeState.TAKING_OFF):
            status.errand = self._geofence.errand
        return status

    def _beacon(self, tick: int, neighbours: Neighbours, decision: TickDecision) -> bytes:
        """Build this tick's frame."""
        assert self._reference is not None
        # by one each time, since things take turns by it; but the clock may have been set since the start
        self._sequence = (tick if tick - self._sequence > self._rate else self._sequence) + 1
        beacon = DecodedFrame()
        beacon.sender, beacon.sequence, beacon.tick = self._own, self._sequence, tick + 1
        beacon.position, beacon.velocity = self._reference.numbers, self._velocity
        beacon.held, beacon.anchor, beacon.pushing = neighbours.beacon, neighbours.anchor, decision.pushing
        beacon.stays = self._deadlock.announcement(tick, self._velocity)
        here, come = note(HERE, self._roll_call.words(tick)), note(COME, self._deadlock.requests.words)
        own = (*self._body.told(beacon), *here, *come)
        if neighbours.bounds.reports:
            own = (*own, *neighbours.bounds.note((self._own,)))
        behaviour = note(self._arbiter.topic, decision.note)
        return self._air.seal(build(beacon, own, behaviour, neighbours, self._parts, self._room))


def _holding(cause: Hold) -> TickDecision:
    return TickDecision(cause.text, cause=cause)


def _failed(fault: PluginError) -> TickDecision:
    return TickDecision(str(fault), faulty=True, cause=Hold(Reason.FAULT, str(fault)))


def _of_system(words: str | None) -> Hold | None:
    return Hold(Reason.SYSTEM, words) if words else None


def _moves(velocity: Vector) -> bool:
    return velocity[0] != 0.0 or velocity[1] != 0.0 or velocity[2] != 0.0
