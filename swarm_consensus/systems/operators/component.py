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
from swarm_consensus.robot.intents import Intent, Source
from swarm_consensus.robot.plugins.component import Priority, SystemComponent
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.systems.operators.audit_log import KEPT, SPAN, AuditLog
from swarm_consensus.systems.operators.feasibility import free_objection, release_objection
from swarm_consensus.systems.operators.order_syntax import NOWHERE, OrderValidator, TerritoryRelease
from swarm_consensus.systems.operators.ordered_goal import OrderedGoal
from swarm_consensus.systems.operators.orders import COMMANDS, OrderDesk
from swarm_consensus.systems.operators.proposer_turns import ProposerTurns
from swarm_consensus.systems.operators.roles import ALL, Order
from swarm_consensus.systems.operators.status import RecentRulings
from swarm_consensus.systems.operators.zone_orders import ZoneFollower
from swarm_consensus.systems.shared_log.component import LogComponent
from swarm_consensus.utilities.arrays import Array

RETRY_S = 5  # s between attempts to write the journal to a disk that fails


@dataclass(frozen=True, slots=True)
class OperatorConfig:
    """The same on all robots."""

    armed: bool = True  # False: no robot moves before an `arm` order
    # The mission's goals, (g, 2) m, and its docks and patrol points, (s, 2) m. A geofence must contain them.
    goals: Array = field(default_factory=lambda: NOWHERE)
    sites: Array = field(default_factory=lambda: NOWHERE)
    span: int = SPAN  # rulings per segment of the journal, and in memory
    kept: int = KEPT  # closed segments on a robot's disk
    behaviour: str = ""  # the mission's


class OperatorsComponent(SystemComponent):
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
        sense = OrderValidator(config, settings.goals, settings.sites, settings.behaviour)
        largest = log.config.settings.message_bytes
        self.desk = OrderDesk(
            config,
            trust,
            largest,
            behind=behind or bool(config.zones),  # a zone may have been closed before its first start
            disk=robot.disk,
            armed=settings.armed,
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
        self._robot, self._log, self._swarm, self._config = robot, log, trust.swarm, settings
        self._tick = self._retry = 0  # `_retry`: earliest tick for writing to the journal after a failure
        self._present = ALL  # bitmap of the robots that were received lately, directly or through others
        self.desk.release_objection = self._release_objection
        self.desk.free_objection = self._free_objection
        self._zones = ZoneFollower(robot.active_orders, robot.disk) if config.zones else None
        self.open_journal()
        self._goal, self._rulings = OrderedGoal(robot, resumes=behind), RecentRulings(self.desk.machine, config.rate)
        log.anew += [self.open_journal, self._goal.forget]

    def open_journal(self) -> None:
        """Open the journal that belongs to the stored log."""
        secrets, disk, limits = self._robot.secrets, self._robot.disk, (self._config.span, self._config.kept)
        self.minutes = None if secrets is None else AuditLog(self._log.storage, secrets.key, self._swarm, disk, *limits)

    def packet_handlers(self) -> Mapping[bytes, PacketHandler]:
        return {ORDER: lambda packet: self.desk.take_request(packet, self._tick)}

    def begin(self, tick: int) -> None:
        self._tick, territories, halts = tick, self._robot.territories, self.desk.halts
        if territories.is_used:
            halts.holders = sum([1 << each.robot for each in territories.table.entries.values() if each.rings])
            self.desk.is_apart, self.priority = (
                territories.holds,
                Priority.TURNS if halts.awaiting else Priority.OFFERED,
            )

    def _mind_dead_spots(self, context: TickContext) -> None:
        """Treat the robots that are out of contact like the holders of territories."""
        halts = self.desk.halts
        halts.holders = context.neighbours.census.lost_bits | context.is_unheard << self._robot.config.index
        self.desk.is_apart = context.is_unheard
        self.priority = Priority.TURNS if halts.awaiting else Priority.OFFERED

    def hear(self, sender: int, tick: int, message: Message) -> None:
        self._goal.hear(sender, message)
        self._turns.hear(message, self._tick)
        self.desk.halts.hear(sender, message, self._tick)

    def act(self, position: Array | None) -> None:
        """Write new rulings to the journal, and apply the orders in force."""
        desk, active_orders, config = self.desk, self._robot.active_orders, self._robot.config
        if self.minutes is not None and self._tick >= self._retry:
            self.minutes.keep(desk.machine.lines, desk.machine.before, self._proposer)
            if self.minutes.stopped:  # orders are obeyed all the same
                self._retry = self._tick + RETRY_S * config.rate
                desk.refused["journal not written"] += 1
        while desk.machine.released:
            self._release(*desk.machine.released.pop())
        desk.note_landing(active_orders.landed_at)
        if desk.decide(self._tick):
            altitude = float(config.altitude[0] if position is None else position[2])
            if not active_orders.cruises or position is None or altitude < config.altitude[0]:
                altitude = config.task.altitude or altitude  # it takes off or lands: use its start altitude
            fence = desk.fence
            area = None if fence is None else Area(fence[0], fence[1].corners, fence[1].altitude)
            active_orders.change(desk.task(config.task, altitude), area)
            active_orders.is_directed = desk.directs
            self._goal.order(desk.goal, desk.altitude, altitude)
        desk.log_fault, desk.leads = self._log.log_node.stopped, self._log.log_node.leads
        desk.restrain(active_orders)
        if self._zones is not None:
            self._zones.follow(desk.machine.zones, desk.behind)

    def _free_objection(self, order: Order) -> str:
        config = self._robot.config
        present = self._present | 1 << config.index
        return free_objection(order, [name for robot, name in enumerate(config.names) if present >> robot & 1])

    def _release_objection(self, order: Order) -> str:
        config, entries = self._robot.config, self._robot.territories.table.latest.values()
        claims = {each.robot: each.number for each in entries if each.rings}
        received = [robot for robot in claims if self._present >> robot & 1 or robot == config.index]
        return release_objection(order, config.names, claims, received)

    def _release(self, release: TerritoryRelease, tick: int) -> None:
        """Revoke a claim that predates the order. Numbers begin again if all robots lose their tables."""
        names, territories = self._robot.config.names, self._robot.territories
        entry = territories.table.latest.get(names.index(release.robot)) if release.robot in names else None
        if entry is not None and entry.tick <= tick:
            territories.revoke(entry.robot, release.claim)

    def intent(self) -> Intent | None:
        return self._goal.intent()

    def observe(self, context: TickContext) -> None:
        self._present = context.neighbours.liveness.present
        self._goal.observe(context)
        if self._robot.config.teammates is not None:
            self._mind_dead_spots(context)

    def adjust(self, situation: Situation, preferred: PreferredVelocity) -> PreferredVelocity:
        return self._goal.adjust(situation, preferred)

    def _proposer(self, line: int) -> str:
        robot, roster = self.desk.machine.proposers[line], self._robot.config.roster
        return roster[robot].name if robot is not None and robot < len(roster) else ""

    def say(self, room: int) -> tuple[Raw, ...]:
        """Relay a halt, and answer ground stations; they repeat a request that gets no answer."""
        halt, others = self.desk.halts.notes(), self.desk.notes() or self._turns.notes() or self._goal.notes(self._tick)
        return halt + others if sum(map(len, halt + others)) <= room else halt or others

    def status(self) -> Mapping[str, Any]:
        orders = self.desk.status(self._robot.active_orders.motors, self._robot.geofence.told)
        return {"orders": orders, "reports": self._rulings.reports(self._tick)}

    def refused(self) -> Mapping[str, int]:
        return self.desk.refused
