"""The parts of a robot that a system's component can access."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, TypeVar

from swarm_consensus.motion.behaviour import Situation
from swarm_consensus.robot.active_orders import ActiveOrders
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.disk import Disk
from swarm_consensus.robot.energy import EnergyState
from swarm_consensus.robot.identity import Secrets
from swarm_consensus.robot.intents import Intents
from swarm_consensus.robot.planning.geofence import Geofence
from swarm_consensus.robot.planning.navigation import PathPlanner
from swarm_consensus.robot.planning.progress_monitor import ProgressMonitor
from swarm_consensus.robot.plugins.components import Components
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.safety.ledger import Ledger

if TYPE_CHECKING:
    from swarm_consensus.safety.rules.territories.rule import Territories

_Kind = TypeVar("_Kind")


@dataclass(frozen=True, slots=True)
class RobotContext:
    """Passed to each component's constructor. A user's system gets read-only views of the robot's parts."""

    config: AgentConfig
    active_orders: ActiveOrders
    geofence: Geofence
    planner: PathPlanner
    situation: Callable[[TickContext], Situation]  # a tick as behaviours see it
    clearance: float  # m, between the setpoint and a wall
    disk: Disk  # small files that survive a restart
    storage: Any  # of the replicated log; None: in memory
    secrets: Secrets | None
    components: Components  # those created so far; shipped systems come first
    progress: ProgressMonitor
    fleet: Ledger  # read only; with ``starts: file`` every robot is a member
    territories: Territories  # to leave radio range, ask ``planner.excursion``
    intents: Intents = field(default_factory=Intents)  # who drives the robot; empty for a user's system
    energy: EnergyState = field(default_factory=EnergyState)  # likewise
    parts: Sequence[Sequence[object]] = ()  # the shield's rules and the extensions; empty for a user's system

    def find(self, kind: type[_Kind]) -> _Kind | None:
        """Return the robot's rule or extension of a type; None if it has none, and for a user's system."""
        return next((part for parts in self.parts for part in parts if isinstance(part, kind)), None)
