"""One robot's tick: from odometry and received frames to a velocity command and one frame for the radio."""

from __future__ import annotations

import math
from collections.abc import Mapping, Sequence
from typing import Any, TypeVar

from msgspec import Raw
from mypy_extensions import mypyc_attr

from swarm_consensus.motion.behaviour import Situation
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.disk import Disk, MemoryDisk
from swarm_consensus.robot.extension_table import ExtensionLoader
from swarm_consensus.robot.identity import Secrets
from swarm_consensus.robot.life.local_orders import LocalOrder
from swarm_consensus.robot.messages import STOP, LifeState, Motors, Odometry, TickInput, TickOutput, VelocityCommand
from swarm_consensus.robot.parts import Parts
from swarm_consensus.robot.plugins.component import Subscriber, Switch, SystemComponent
from swarm_consensus.robot.roles import role_of
from swarm_consensus.robot.status import status_of
from swarm_consensus.robot.stops import add_core_stops, first_stop
from swarm_consensus.robot.tick_context import TickContext, TickDecision
from swarm_consensus.safety.shield import Shield
from swarm_consensus.utilities.arrays import spatial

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
    shield
        Another shield, for a baseline in simulation. No world file or node parameter selects one.
    """

    def __init__(
        self,
        config: AgentConfig,
        storage: Any = None,
        secrets: Secrets | None = None,
        disk: Disk | None = None,
        *,
        shield: type[Shield] = Shield,
    ) -> None:
        self.parts = Parts(config, secrets, disk or MemoryDisk(), shield)
        add_core_stops(self.parts)
        self._loader = ExtensionLoader(self.parts)
        self._loader.follow_config()
        self.parts.add_systems(storage)
        self.config = self.parts.config
        self.neighbours = self.parts.neighbours
        self._role = role_of(self.parts)
        self._notes: tuple[tuple[int, Raw], ...] = ()  # for the behaviour, among its frames
        self._now: TickContext | None = None  # None until the robot has had a position
        self.decision = TickDecision()  # of the last tick
        self.unready = ""  # why preflight checks keep it from moving; '' if they do not

    def tick(self, tick_input: TickInput, *, report: bool = True) -> TickOutput:
        """Run one control period, and return the command, the frame and, if `report` is set, the status.

        Received packets may contain arbitrary bytes. The frame carries the setpoint at the end of the period, which is
        already certain, so the state is exact until then.
        """
        self.perceive(tick_input)
        return self.act(report=report)

    def perceive(self, tick_input: TickInput) -> None:
        """Run the first half of `tick`: sense, and advance the state machines."""
        self._sense(tick_input)
        self._agree()
        self._advance()

    def _sense(self, given: TickInput) -> None:
        """Read the odometry and the frames. Put the setpoint at a vehicle that is starting."""
        robot, tick = self.parts, given.tick
        if robot.given.tick < 0:
            robot.switch_on(tick)
        for extension in robot.extensions:
            extension.begin()
        self._loader.follow_config()
        robot.given = given
        robot.admission.unready = self.unready
        pose = self._role.pose(given)
        self._notes = robot.radio.receive(given.frames, tick, robot.guidance.mission.topic)
        robot.life.vehicle.observe(given, pose)
        if pose is None or (robot.neighbours.is_apart and robot.admission.started):  # it goes on without admission
            return
        if robot.admission.place(pose, robot.neighbours, robot.tracking.witness, robot.life, tick):
            robot.tracking.body.begin(pose)

    def _agree(self) -> None:
        """Run the systems' protocols, and take over the orders that they have settled."""
        robot = self.parts
        robot.systems.act(robot.shield.setpoint if robot.admission.started and robot.shield.is_placed else None)
        robot.life.orders.require_arming(robot.given.tick)
        robot.life.orders.retry_save()
        robot.guidance.follow_orders(robot.admission.fleet)

    def _advance(self) -> None:
        """Check the vehicle, and advance the state machines."""
        robot = self.parts
        given, shield, admission, life = robot.given, robot.shield, robot.admission, robot.life
        if not shield.is_placed:
            self._role.advance_unplaced(given)
            return
        tracking = robot.tracking
        tracking.check(given, life.control(), admission.started, life.orders.resumed)
        now = TickContext(given, shield, robot.neighbours, self.sensed, self._notes, self.decision.active)
        self._now = now
        self._loader.follow_events()
        for extension in robot.extensions:
            extension.sense(now)
        if robot.neighbours.lost or robot.neighbours.lease.withheld:
            robot.silence.update(given.tick)
        admission.observe(robot.neighbours, life, robot.systems, given.tick)
        shield.supervise(admission.started and admission.out, admission.hold)
        robot.plane_choice.announce(given.tick)
        robot.guidance.observe(now, admission.started)
        life.faults.note_pose(tracking.off if tracking.monitor.waits else None, tracking.monitor.has_given_up)
        life.observe(now, admission.unfit, robot.radio.stop(shield.cut_off), admission.unacknowledged())
        for extension in robot.extensions:
            extension.observe(now)

    def act(self, *, report: bool = True) -> TickOutput:
        """Run the second half of `tick`: propose, enforce and act."""
        return self._output(self._move(), self._send(), report)

    def _move(self) -> VelocityCommand:
        robot, now = self.parts, self._now
        guidance, shield, tracking = robot.guidance, robot.shield, robot.tracking
        if now is None:
            self.decision = self._role.decide_unplaced()
            guidance.decision = self.decision
            return STOP

        # Propose. Nothing here can break a guarantee.
        stop = first_stop(robot)
        request = guidance.request(now, stop)

        # Enforce. Only this call moves the setpoint.
        step = shield.step(request, stop, tracking)

        # Act.
        for extension in robot.extensions:
            extension.learn(guidance.proposal, stop, step)
        self.decision = guidance.learn(now, request, step)
        command = self.gated(tracking.command(step, stop, self.decision), now.tick)
        tracking.monitor.command(command)
        return command

    def _send(self) -> bytes:
        robot = self.parts
        if self._now is None and not self._role.sends_unplaced:
            return b""
        topic = robot.guidance.mission.topic
        return robot.radio.send(robot.shield, robot.tracking.body, self.decision, topic, robot.given.tick)

    def _output(self, command: VelocityCommand, frame: bytes, report: bool) -> TickOutput:
        return TickOutput(command, frame, status_of(self.parts, self.decision) if report else None)

    def gated(self, command: VelocityCommand, now: int) -> VelocityCommand:
        """Return what the shield lets through of the last tick's command. Call it again before sending that.

        `now` is the tick by the robot's clock at that moment.
        """
        share = self.parts.shield.gate.let_through(spatial(command.linear), command.yaw_rate, now)
        if share == 1.0:
            return command
        return VelocityCommand(share * command.linear, share * command.yaw_rate) if share else STOP

    def situation(self) -> Situation | None:
        """Return what a behaviour sees after `perceive`; None until the robot has had a position."""
        return None if self._now is None else self.parts.guidance.mission.situation(self._now)

    @property
    def sensed(self) -> Odometry | None:
        """The usable odometry of this tick."""
        pose = self.parts.tracking.pose
        return None if pose is None else pose.odometry

    @property
    def names(self) -> tuple[str, ...]:
        return self.parts.names

    def heading_of(self, robot: int) -> float | None:
        """Return another robot's last heading, rad; None unless the laws tell each other."""
        heading = math.nan if self._now is None else float(self._now.law_link.headings((robot,))[0])
        return None if math.isnan(heading) else heading

    def refused(self) -> tuple[tuple[str, int], ...]:
        """Return the number of packets refused since the start, by cause."""
        return self.parts.radio.refused()

    def halt(self) -> None:
        """Stop from the next tick on, in every state, and stay stopped across restarts."""
        self.order("halt")

    def resume(self) -> None:
        """End a `halt`, and confirm a jump of the odometry. A later operator's order to move does the same."""
        self.order("resume")

    def order(self, order: LocalOrder) -> None:
        """Apply an unsigned local order. In a world with operators, the caller passes on only those that stop it."""
        self.parts.life.orders.give(order, self.parts.given.tick)

    def leave(self) -> None:
        """Stop, and prepare a clean shutdown. Go on calling `tick` until `has_left`, for at most `LEAVE_S`."""
        self.parts.admission.leave()

    @property
    def has_left(self) -> bool:
        """Whether the other robots can do without this one after `leave`, or after it was retired."""
        return self.parts.admission.has_left(self.parts.given.tick)

    @property
    def is_retired(self) -> bool:
        """Whether an operator has retired this robot. It lands and leaves by itself."""
        return self.parts.admission.fleet.is_retired(self.config.index)

    @property
    def stage(self) -> tuple[LifeState, Motors]:
        """The state of the life cycle, and the order to the vehicle's driver."""
        return self.parts.life.cycle.state, self.parts.life.cycle.motors

    def share_reading(self) -> None:
        """Decode each frame once for all robots of this process. This does not pay for a single robot."""
        self.parts.radio.inbox.shares = True

    def part(self, kind: type[_Kind]) -> _Kind | None:
        """Return the component of a shipped system by its type, or None if the world has no such system."""
        return self.parts.systems.find(kind)

    @property
    def blind(self) -> str:
        """Why the robot has no position; '' if it has one."""
        return self.parts.tracking.blind

    @property
    def takes_commands(self) -> bool:
        """Whether the world file lets the user's program drive this robot."""
        return self.parts.systems.take_commands

    @property
    def answers(self) -> bool:
        """Whether the robot answers queries."""
        return self.parts.systems.answers

    def answer(self, question: bytes, now: float) -> bytes | None:
        """Answer a query to this robot between two ticks, or return None. `now` is monotonic time in s."""
        return self.parts.systems.answer(question, now)

    def switches(self) -> Mapping[str, Switch]:
        """Return the on/off services of its systems, by name. Call them between two ticks."""
        return self.parts.systems.switches()

    def subscriptions(self) -> Mapping[str, Subscriber]:
        """Return the handlers of its systems' text topics, by name. Call them between two ticks."""
        return self.parts.systems.subscriptions()

    def publications(self) -> Mapping[str, Sequence[str]]:
        """Return the texts that its systems publish after the last tick, by topic."""
        return self.parts.systems.publications()

    def close(self) -> None:
        """Release storage at shutdown, once all writes are durable. Raises `StorageError` if one is lost."""
        try:
            self.parts.systems.close()
        finally:
            self.parts.disk.close()


def tick_together(agents: list[Agent], inputs: list[TickInput]) -> list[TickOutput]:
    """Return the result of each agent's `tick`, faster.

    All run one stage before any runs the next, because the code of a whole tick does not fit the processor's caches.
    """
    for agent, given in zip(agents, inputs, strict=True):
        agent._sense(given)
    for agent in agents:
        agent._agree()
    for agent in agents:
        agent._advance()
    commands = [agent._move() for agent in agents]
    frames = [agent._send() for agent in agents]
    return [agent._output(commands[row], frames[row], True) for row, agent in enumerate(agents)]
