"""Assembles the core of one robot. Extensions and systems are added to it afterwards."""

from __future__ import annotations

from dataclasses import replace
from typing import Any, TypeVar, cast

from swarm_consensus.robot.active_orders import ActiveOrders
from swarm_consensus.robot.admission.silence_store import SilenceStore
from swarm_consensus.robot.admission.start_up import admission_for
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.disk import Disk
from swarm_consensus.robot.extension import Extension
from swarm_consensus.robot.guidance.guidance import MotionGuidance
from swarm_consensus.robot.identity import Secrets
from swarm_consensus.robot.intents import Intents
from swarm_consensus.robot.life.control import LifeControl
from swarm_consensus.robot.messages import TickInput
from swarm_consensus.robot.peers.neighbours import Neighbours
from swarm_consensus.robot.peers.plane_choice import PlaneChoice
from swarm_consensus.robot.planning.geofence import Geofence
from swarm_consensus.robot.planning.navigation import PathPlanner
from swarm_consensus.robot.plugins.components import Components
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.radio.transceiver import Transceiver
from swarm_consensus.robot.stop_table import StopCheck
from swarm_consensus.robot.table import RowTable
from swarm_consensus.robot.tracking.tracking import VehicleTracking
from swarm_consensus.safety.clearances import turning_clearance
from swarm_consensus.safety.rule import RuleRow
from swarm_consensus.safety.rules import wall_clearance
from swarm_consensus.safety.shield import Shield

_Kind = TypeVar("_Kind")


class Parts:
    """The arguments are those of `Agent`.

    Attributes
    ----------
    given
        The input of the present tick.
    obstruction
        What may block the robot until a person has dealt with it, for the status; '' if there is nothing.
    """

    def __init__(self, config: AgentConfig, secrets: Secrets | None, disk: Disk, shield: type[Shield]) -> None:
        if config.anywhere or config.takes_updates:  # it changes in place
            config = replace(config)
        self.config = config
        self.disk = disk
        self.secrets = secrets
        self.given = TickInput(-1, None, ())
        self.obstruction = ""
        self.extensions: list[Extension] = []
        self.stops: RowTable[StopCheck] = RowTable()
        self.intents = Intents()
        self.systems = Components()
        self.admission = admission_for(config, disk, self._grow)
        self.names: tuple[str, ...] = config.names
        self.orders = ActiveOrders(config.task)
        self.geofence = Geofence(config, turning_clearance(config))
        self.planner = PathPlanner(config, wall_clearance(config), self.geofence)
        self.neighbours = Neighbours(config, 0, self.planner.map, self.admission.fleet if config.anywhere else None)
        self.silence = SilenceStore(config, self.neighbours.lease, disk)
        self.shield = shield(config, self.neighbours)
        self.rules = self.shield.filter
        self.plane_choice = PlaneChoice(config, self.neighbours, self.shield)
        self.tracking = VehicleTracking(config, self.shield)
        self.life = LifeControl(config, self.shield, self.orders, self.geofence, disk, self.systems.errors)
        self.guidance = MotionGuidance(
            config,
            self.shield,
            self.neighbours,
            self.tracking,
            self.systems,
            self.orders,
            self.geofence,
            self.planner,
            self.intents,
        )
        requests = self.guidance.deadlock.requests
        self.radio = Transceiver(config, secrets, self.neighbours, self.systems, requests, self.admission)
        self.context: RobotContext | None = None  # which all components hold

    def add_systems(self, storage: Any) -> None:
        """Create the components of the systems. `storage` is that of the replicated log."""
        if not self.config.systems:
            return
        self.context = RobotContext(
            config=self.config,
            active_orders=self.orders,
            geofence=self.geofence,
            planner=self.planner,
            situation=self.guidance.mission.situation,
            clearance=self.planner.clearance,
            disk=self.disk,
            storage=storage,
            secrets=self.secrets,
            components=self.systems,
            progress=self.guidance.progress,
            fleet=self.admission.fleet,
            territories=cast(Any, self.rules.of_row(RuleRow.TERRITORIES)),  # None if no system `may_part`
            intents=self.intents,
            parts=(self.rules.rules, self.extensions),
        )
        self.systems.make(self.config.systems, self.context)
        for source in self.systems.sources:
            self.intents.add(source)

    def find(self, kind: type[_Kind]) -> _Kind | None:
        """Return the extension of a type, or None if the robot does not have it."""
        for extension in self.extensions:
            if isinstance(extension, kind):
                return extension
        return None

    def switch_on(self, tick: int) -> None:
        """Set the tick at which the robot starts."""
        self.neighbours.boot(tick)
        self.silence.load()
        self.radio.sequence = tick  # one frame per tick, so no sequence number from before a restart is reused

    def _grow(self) -> None:
        """Extend all parts by the robot that was appended to the roster."""
        self.names = self.config.names
        self.neighbours.grow()
        self.radio.grow()
        self.guidance.mission.grow()
        self.systems.grow()
