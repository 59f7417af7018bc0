"""Assembles the parts of one robot."""

from __future__ import annotations

from dataclasses import replace
from functools import partial
from typing import Any, cast

from swarm_consensus.robot.active_orders import ActiveOrders
from swarm_consensus.robot.admission.silence_store import SilenceStore
from swarm_consensus.robot.admission.start_up import admission_for
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.disk import Disk
from swarm_consensus.robot.guidance.guidance import MotionGuidance
from swarm_consensus.robot.identity import Secrets
from swarm_consensus.robot.intents import Intents
from swarm_consensus.robot.life.control import SortieControl
from swarm_consensus.robot.peers.neighbours import Neighbours
from swarm_consensus.robot.planning.geofence import Geofence
from swarm_consensus.robot.planning.navigation import PathPlanner
from swarm_consensus.robot.plugins.components import Components
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.radio.transceiver import Transceiver
from swarm_consensus.robot.tracking.tracking import VehicleTracking
from swarm_consensus.rovers.site_exit import SiteExit
from swarm_consensus.rovers.site_switch import SiteSwitch
from swarm_consensus.safety.clearances import turning_clearance, wall_clearance
from swarm_consensus.safety.rules.territories.rule import Territories
from swarm_consensus.safety.shield import Shield
from swarm_consensus.scanners.near_zone_store import NearZoneStore
from swarm_consensus.territories.excursions import ExcursionControl
from swarm_consensus.territories.store import load_territories, save_territories


def is_updated(config: AgentConfig) -> bool:
    """Return whether the site can change while the robot runs."""
    return config.fingerprint is not None and bool(config.fingerprint.site)


class Parts:
    """The arguments are those of `Agent`."""

    def __init__(
        self, config: AgentConfig, storage: Any, secrets: Secrets | None, disk: Disk, shield: type[Shield]
    ) -> None:
        config = self.config = replace(config) if config.anywhere or is_updated(config) else config  # changes in place
        self.site = SiteSwitch(config)
        self.disk = disk
        self.admission = admission_for(config, disk, self._grow)
        self.names: tuple[str, ...] = config.names
        clearance, fleet = wall_clearance(config), self.admission.fleet
        orders = self.orders = ActiveOrders(config.task)
        geofence = self.geofence = Geofence(config, turning_clearance(config))
        planner = self.planner = PathPlanner(config, clearance, geofence)
        systems = self.systems = Components()
        intents = self.intents = Intents()
        self.controller = intents.controller
        self.neighbours = Neighbours(config, 0, planner.map, fleet if config.anywhere else None)
        stored, save = load_territories(config, disk), partial(save_territories, config, disk)
        territories = Territories(config, self.neighbours, stored, save)
        self.silence = SilenceStore(config, self.neighbours.lease, disk)
        self.shield = shield(config, self.neighbours, territories)
        geofence.mind(self.shield.filter.ground)
        self.near_zone_store = NearZoneStore(config, self.shield.filter.perception, disk)
        self.tracking = VehicleTracking(config, self.shield)
        self.sortie = SortieControl(config, self.shield, orders, geofence, planner, disk, systems.errors)
        self.excursions = ExcursionControl(
            config, territories, self.neighbours, planner, self.sortie, orders, systems, self.admission, intents
        )
        guidance = self.guidance = MotionGuidance(
            config,
            self.shield,
            self.neighbours,
            self.tracking,
            self.sortie,
            systems,
            orders,
            geofence,
            planner,
            self.excursions,
            intents,
        )
        requests, people = guidance.deadlock.requests, self.shield.filter.perception.people
        self.radio = Transceiver(
            config, secrets, self.neighbours, systems, requests, self.admission, people, territories
        )
        situation, progress = guidance.mission.situation, guidance.progress
        shared = self._shared = RobotContext(
            config,
            orders,
            geofence,
            planner,
            situation,
            clearance,
            disk,
            storage,
            secrets,
            systems,
            progress,
            fleet,
            territories,
            self.shield.zones,
            intents,
            areas=None if self.neighbours.pairing is None else self.neighbours.pairing.areas,
            site=self.site,
        )
        systems.make(config.systems, shared)
        for source in systems.sources:
            intents.add(source)
        if is_updated(config):
            self.site.world = self.radio.world
            self.site.shield = self.shield
            intents.add(SiteExit(self.site, self.shield, planner, guidance.mission))

    def switch_on(self, tick: int) -> None:
        """Set the tick at which the robot starts."""
        self.neighbours.boot(tick)
        self.silence.load()
        self.radio.sequence = tick  # one frame per tick, so no sequence number from before a restart is reused

    def follow_site(self) -> None:
        """Switch to the site that is due, unless the robot must first leave what that closes."""
        change, shield = self.site.change, self.shield
        assert change is not None
        if self.site.defer():
            return
        following = cast(AgentConfig, change.following)
        is_new_map = self.site.switch(following)
        shield.follow_site()
        self.radio.world.follow_site()
        if is_new_map:
            self.neighbours.follow_site()
            self.geofence.follow_site()
            self.planner.follow_site()
            self.guidance.mission.reconfigure()
        object.__setattr__(self._shared, "zones", shield.zones)  # all components hold this object
        self.systems.follow_site(following.systems, self._shared, is_new_map)

    def _grow(self) -> None:
        """Extend all parts by the robot that was appended to the roster."""
        self.names = self.config.names
        self.neighbours.grow()
        self.radio.grow()
        self.guidance.mission.grow()
        self.systems.grow()
