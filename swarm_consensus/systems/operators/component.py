"""Operators on one robot: committed orders become its `ActiveOrders`, and its journal records who ordered what."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from msgspec import Raw

from swarm_consensus.arrays import Array
from swarm_consensus.network.kinds import ORDER, PacketHandler
from swarm_consensus.robot.active_orders import Area
from swarm_consensus.robot.component import SystemComponent
from swarm_consensus.robot.robot_context import RobotContext
from swarm_consensus.systems.operators.audit_log import AuditLog
from swarm_consensus.systems.operators.order_syntax import NOWHERE, OrderValidator
from swarm_consensus.systems.operators.orders import COMMANDS, OrderDesk
from swarm_consensus.systems.shared_log.component import LogComponent


@dataclass(frozen=True, slots=True)
class OperatorConfig:
    """The same on all robots."""

    armed: bool = True  # False: no robot moves before an `arm` order
    # The mission's goals, (g, 2) m, and its docks and patrol points, (s, 2) m. A geofence must contain them.
    goals: Array = field(default_factory=lambda: NOWHERE)
    sites: Array = field(default_factory=lambda: NOWHERE)


class OperatorsComponent(SystemComponent):
    """Needs the replicated log and authentication."""

    def __init__(self, orders: OperatorConfig, robot: RobotContext) -> None:
        log, config, trust = robot.components.find(LogComponent), robot.config, robot.config.trust
        assert log is not None
        assert trust is not None
        # a restarted robot is behind even with an empty disk
        held = log.storage.load()
        behind = config.start is None or bool(held.entries or held.snapshot.index)
        sense = OrderValidator(config, orders.goals, orders.sites)
        largest = log.orders.settings.message_bytes
        self.desk = OrderDesk(config, trust, largest, behind=behind, disk=robot.disk, armed=orders.armed, sense=sense)
        log.machines[COMMANDS] = self.desk.machine
        log.reader = self.desk
        self.minutes = None if robot.secrets is None else AuditLog(log.storage, robot.secrets.key, trust.swarm)
        if self.minutes is not None:
            log.journal = lambda: self.minutes.lines if self.minutes else ()
        self._robot = robot
        self._tick = 0

    def packet_handlers(self) -> Mapping[bytes, PacketHandler]:
        return {ORDER: lambda packet: self.desk.take_request(packet, self._tick)}

    def begin(self, tick: int) -> None:
        self._tick = tick

    def act(self, position: Array | None) -> None:
        """Write new rulings to the journal, and apply the orders in force."""
        desk, active_orders, config = self.desk, self._robot.active_orders, self._robot.config
        if self.minutes is not None:
            self.minutes.keep(desk.machine.lines)
        if desk.decide(self._tick):
            altitude = float(config.altitude[0] if position is None else position[2])
            if position is None or altitude < config.altitude[0]:  # on the ground: use its start altitude
                altitude = config.task.altitude or altitude
            fence = desk.fence
            area = None if fence is None else Area(fence[0], fence[1].corners, fence[1].altitude)
            active_orders.change(desk.task(config.task, altitude), area)
            active_orders.is_directed = desk.directs
        desk.restrain(active_orders)

    def say(self, room: int) -> tuple[Raw, ...]:
        """Answer ground stations; they repeat a request that gets no answer."""
        return self.desk.notes()

    def status(self) -> Mapping[str, Any]:
        return {"orders": self.desk.status(self._robot.active_orders.motors, self._robot.geofence.told)}

    def refused(self) -> Mapping[str, int]:
        return self.desk.refused
