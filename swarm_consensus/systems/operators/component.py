"""Operators on one robot: committed orders become its `ActiveOrders`, and its journal records who ordered what."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from msgspec import Raw

from swarm_consensus.motion.behaviour import PreferredVelocity, Situation
from swarm_consensus.motion.behaviours import SHIPPED, load_solvers, shipped
from swarm_consensus.network.frame import Message
from swarm_consensus.network.kinds import ORDER, PacketHandler
from swarm_consensus.robot.active_orders import Area
from swarm_consensus.robot.admission.taken_out import TakenOutRobots
from swarm_consensus.robot.intents import Intent, Source
from swarm_consensus.robot.plugins.component import Priority, SystemComponent
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.plugins.site_follower import SiteFollower
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.safety.census import bits_of
from swarm_consensus.systems.operators.audit_log import KEPT, SPAN, AuditLog
from swarm_consensus.systems.operators.feasibility import free_objection, release_objection
from swarm_consensus.systems.operators.order_syntax import NOWHERE, OrderValidator, TerritoryRelease
from swarm_consensus.systems.operators.ordered_goal import OrderedGoal
from swarm_consensus.systems.operators.orders import COMMANDS, OrderDesk
from swarm_consensus.systems.operators.proposer_turns import ProposerTurns
from swarm_consensus.systems.operators.roles import ALL, Order
from swarm_consensus.systems.operators.status import RecentRulings
from swarm_consensus.systems.operators.world_objections import WorldObjections
from swarm_consensus.systems.operators.zone_orders import ZoneFollower
from swarm_consensus.systems.shared_log.component import LogComponent
from swarm_consensus.utilities.arrays import Array

RETRY_S = 5  # s between attempts to write the journal to a disk that fails


@dataclass(frozen=True, slots=True)
class OperatorConfig:
    """The same on all robots."""

    # The mission's goals, (g, 2) m, and its docks and patrol points, (s, 2) m. A geofence must contain them.
    goals: Array = field(default_factory=lambda: NOWHERE)
    sites: Array = field(default_factory=lambda: NOWHERE)
    span: int = SPAN  # rulings per segment of the journal, and in memory
    kept: int = KEPT  # closed segments on a robot's disk
    behaviour: str = ""  # the mission's


class OperatorsComponent(SystemComponent, SiteFollower):
    """Needs the replicated log and authentication."""

    source = Source.ORDER

    def __init__(self, settings: OperatorConfig, robot: RobotContext) -> None:
        log, config, trust = robot.components.find(LogComponent), robot.config, robot.config.trust
        assert log is not None
        assert trust is not None
        for name in SHIPPED:  # an order may select any of them, and a tick has no time for an import
            shipped(name)
        load_solvers()
        # a robot that restarts or starts anywhere is behind even with an empty disk
        held = log.storage.load()
        behind = config.start is None or bool(held.entries or held.snapshot.index)
        sense = self.validator = OrderValidator(config, settings.goals, settings.sites, settings.behaviour)
        largest = log.config.settings.message_bytes
        self.desk = OrderDesk(
            config,
            trust,
            largest,
            behind=behind or bool(config.zones),  # a zone may have been closed before its first start
            disk=robot.disk,
            sense=sense,
            fleet=robot.fleet,
            retained=settings.span,
        )
        self._turns = ProposerTurns(config.index, config.rate)
        if log.is_fleet_wide:  # each squad that hears a halt must propose it to its own log
            self.desk.turns = self._turns
        log.machines[COMMANDS] = self.desk.machine
        log.reader = self.desk
        log.journal = lambda: self.minutes.durable_lines() if self.minutes else ()
        self._robot = robot
        self._log = log
        self._swarm = trust.swarm
        self._config = settings
        self._tick = 0
        self._retry = 0  # earliest tick for writing to the journal after a failure
        self._present = ALL  # bitmap of the robots that were received lately, directly or through others
        self.desk.release_objection = self._release_objection
        self.desk.free_objection = self._free_objection
        self._zones = ZoneFollower(robot.active_orders, robot.disk)
        self._taken_out = TakenOutRobots(config, robot.active_orders)
        self.open_journal()
        self._goal = OrderedGoal(robot, resumes=behind)
        self._rulings = RecentRulings(self.desk.machine, config.rate)
        log.anew += [self.open_journal, self._goal.forget]
        self.follow_site(settings, robot, False)

    def follow_site(self, settings: OperatorConfig, robot: RobotContext, is_new_map: bool) -> None:
        """Replicas may have different sites, so the robot that proposes an order checks it against its own."""
        self._config = settings
        self.desk.world_objections = WorldObjections(robot.config, settings.goals, settings.sites, settings.behaviour)

    def open_journal(self) -> None:
        """Open the journal that belongs to the stored log."""
        secrets, disk, limits = self._robot.secrets, self._robot.disk, (self._config.span, self._config.kept)
        self.minutes = None if secrets is None else AuditLog(self._log.storage, secrets.key, self._swarm, disk, *limits)

    def packet_handlers(self) -> Mapping[bytes, PacketHandler]:
        return {ORDER: lambda packet: self.desk.take_request(packet, self._tick)}

    def begin(self, tick: int) -> None:
        self._tick = tick
        territories = self._robot.territories
        if territories.is_used:
            holders = [each.robot for each in territories.table.entries.values() if each.rings]
            self._note_unreachable(bits_of(holders), territories.holds)

    def _note_unreachable(self, robots: int, is_apart: bool) -> None:
        """Note the bitmap of the robots that move out of radio contact, and whether this one does.

        A halt for one of them gets a place in the frames even when these are full.
        """
        self.desk.halts.unreachable = robots
        self.desk.is_apart = is_apart
        self.priority = Priority.TURNS if self.desk.halts.undelivered else Priority.OFFERED

    def hear(self, sender: int, tick: int, message: Message) -> None:
        self._goal.hear(sender, message)
        self._turns.hear(message, self._tick)
        self.desk.halts.hear(sender, message, self._tick)

    def act(self, position: Array | None) -> None:
        """Write new rulings to the journal, and apply the orders in force."""
        desk, orders = self.desk, self._robot.active_orders
        self._write_journal()
        while desk.machine.released:
            self._release(*desk.machine.released.pop())
        desk.note_landing(orders.landed_at)
        if desk.decide(self._tick):
            self._change_task(self._present_altitude(position))
        desk.log_fault = self._log.log_node.stopped
        desk.leads = self._log.log_node.leads
        desk.restrain(orders)
        self._zones.follow(desk.machine.zones, desk.behind)

    def _write_journal(self) -> None:
        """If the disk fails, the robot tries again later, and obeys the orders all the same."""
        if self.minutes is None or self._tick < self._retry:
            return
        self.minutes.keep(self.desk.machine.lines, self.desk.machine.before, self._proposer)
        if self.minutes.stopped:
            self._retry = self._tick + RETRY_S * self._robot.config.rate
            self.desk.refused["journal not written"] += 1

    def _present_altitude(self, position: Array | None) -> float:
        """Return the altitude for goals that have none, m. During a take-off or a landing, that of the start."""
        config = self._robot.config
        lowest = float(config.altitude[0])
        if position is None:
            return config.task.altitude or lowest
        altitude = float(position[2])
        is_cruising = self._robot.active_orders.cruises and altitude >= lowest
        return altitude if is_cruising else config.task.altitude or altitude

    def _change_task(self, altitude: float) -> None:
        desk, orders, fence = self.desk, self._robot.active_orders, self.desk.fence
        area = None if fence is None else Area(fence[0], fence[1].corners, fence[1].altitude)
        orders.change(desk.task(self._robot.config.task, altitude), area)
        orders.is_directed = desk.directs
        self._goal.order(desk.goal, desk.altitude, altitude)

    def _free_objection(self, order: Order) -> str:
        names = self._robot.config.names
        return free_objection(order, [name for robot, name in enumerate(names) if self._is_present(robot)])

    def _release_objection(self, order: Order) -> str:
        claims = {each.robot: each.number for each in self._robot.territories.table.latest.values() if each.rings}
        return release_objection(order, self._robot.config.names, claims, list(filter(self._is_present, claims)))

    def _is_present(self, robot: int) -> bool:
        return robot == self._robot.config.index or bool(self._present >> robot & 1)

    def _release(self, release: TerritoryRelease, tick: int) -> None:
        """Revoke a claim that predates the order. Numbers begin again if all robots lose their tables."""
        names, territories = self._robot.config.names, self._robot.territories
        entry = territories.table.latest.get(names.index(release.robot)) if release.robot in names else None
        if entry is not None and entry.tick <= tick:
            territories.revoke(entry.robot, release.claim)

    def reason_to_hold(self) -> str | None:
        """An order that the log has skipped may have been a restraint, so it counts as a halt of all robots."""
        skipped = self._log.log_node.last_skipped(COMMANDS)
        motion = self.desk.standing.get("motion") if skipped else None
        if not skipped or (motion is not None and motion.index > skipped):
            return None
        return f"the log has skipped the order in entry {skipped}: check the orders in force, and resume"

    def intent(self) -> Intent | None:
        return self._goal.intent()

    def observe(self, context: TickContext) -> None:
        self._present = context.neighbours.liveness.present
        self._taken_out.update(context.neighbours, context.tick, self.desk.machine.zones.off_floor)
        self._goal.observe(context)
        if self._robot.config.teammates is not None:  # robots with scanners drive on in dead spots
            itself = bits_of([self._robot.config.index]) if context.is_unheard else 0
            self._note_unreachable(context.neighbours.census.lost_bits | itself, context.is_unheard)

    def observe_fleet(self, context: TickContext) -> None:
        self._present = context.neighbours.liveness.present
        self._taken_out.update(context.neighbours, context.tick, self.desk.machine.zones.off_floor)

    def adjust(self, situation: Situation, preferred: PreferredVelocity) -> PreferredVelocity:
        return self._goal.adjust(situation, preferred)

    def _proposer(self, line: int) -> str:
        robot, roster = self.desk.machine.proposers[line], self._robot.config.roster
        return roster[robot].name if robot is not None and robot < len(roster) else ""

    def say(self, room: int) -> tuple[Raw, ...]:
        """Relay a halt, and answer ground stations; they repeat a request that gets no answer."""
        halts = self.desk.halts.notes()
        other = self.desk.notes() or self._turns.notes() or self._goal.notes(self._tick)
        both_fit = sum(map(len, halts + other)) <= room
        return halts + other if both_fit else halts or other

    def status(self) -> Mapping[str, Any]:
        orders = self.desk.status(self._robot.active_orders.motors, self._robot.geofence.told)
        return {"orders": orders, "reports": self._rulings.reports(self._tick), "taken_out": self._taken_out.names}

    def refused(self) -> Mapping[str, int]:
        return self.desk.refused
