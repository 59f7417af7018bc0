"""Operators, as a part of one robot: their orders become its mandate, and its journal says who ordered what."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from msgspec import Raw

from swarm_consensus.arrays import Array
from swarm_consensus.network.kinds import ORDER, PacketHandler
from swarm_consensus.robot.active_orders import Area
from swarm_consensus.robot.part import SystemComponent
from swarm_consensus.robot.robot_context import RobotContext
from swarm_consensus.systems.operators.audit_log import AuditLog
from swarm_consensus.systems.operators.order_syntax import NOWHERE, OrderValidator
from swarm_consensus.systems.operators.orders import COMMANDS, OrderDesk
from swarm_consensus.systems.shared_log.component import LogComponent


@dataclass(frozen=True, slots=True)
class OperatorConfig:
    """What each robot is told of what operators may do; the same for all."""

    armed: bool = True  # False: no robot moves before somebody orders so
    # (g, 2) m, to where the mission sends anybody, and (s, 2) m, docks and what is patrolled; a fence must not leave
    # them out
    goals: Array = field(default_factory=lambda: NOWHERE)
    sites: Array = field(default_factory=lambda: NOWHERE)


class OperatorsComponent(SystemComponent):
    """One robot's dealings with them.

    Parameters
    ----------
    orders
        The same for all.
    robot
        Which; it shares a log, and trusts somebody.
    """

    def __init__(self, orders: OperatorConfig, robot: RobotContext) -> None:
        log, config, trust = robot.parts.find(LogComponent), robot.config, robot.config.trust
        assert log is not None
        assert trust is not None
        # who comes back is behind even with a new disk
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

    def takers(self) -> Mapping[bytes, PacketHandler]:
        """Hear ground stations."""
        return {ORDER: lambda packet: self.desk.take_request(packet, self._tick)}

    def begin(self, tick: int) -> None:
        """Go on to a tick."""
        self._tick = tick

    def act(self, position: Array | None) -> None:
        """Write down what was ruled, and take up what is to be obeyed."""
        desk, mandate, config = self.desk, self._robot.mandate, self._robot.config
        if self.minutes is not None:
            self.minutes.keep(desk.machine.lines)
        if desk.decide(self._tick):
            altitude = float(config.altitude[0] if position is None else position[2])
            if position is None or altitude < config.altitude[0]:  # on the ground: as high as its start
                altitude = config.task.altitude or altitude
            fence = desk.fence
            area = None if fence is None else Area(fence[0], fence[1].corners, fence[1].altitude)
            mandate.change(desk.task(config.task, altitude), area)
        desk.restrain(mandate)

    def say(self, room: int) -> tuple[Raw, ...]:
        """Answer a ground station, which asks again if nothing came."""
        return self.desk.notes()

    def status(self) -> Mapping[str, Any]:
        """Tell how orders stand, and what became of arming."""
        return {"orders": self.desk.status(self._robot.mandate.motors, self._robot.geofence.told)}

    def refused(self) -> Mapping[str, int]:
        """Count requests."""
        return self.desk.refused
