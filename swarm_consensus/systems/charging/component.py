"""Charging on one robot: a low battery sends it to a dock, which it enters only with a lease."""

from __future__ import annotations

import dataclasses
from collections.abc import Mapping, Sequence
from functools import partial
from typing import Any

import numpy as np
from msgspec import Raw
from msgspec.structs import replace

from swarm_consensus.agreement.machines import PERMITS
from swarm_consensus.agreement.semaphore import Semaphores
from swarm_consensus.motion.behaviour import Situation
from swarm_consensus.network.decoded_frame import note
from swarm_consensus.network.frame import Message, Note
from swarm_consensus.network.kinds import DOCK, PacketHandler
from swarm_consensus.robot.admission.taken_out import taken_out
from swarm_consensus.robot.devices import Devices
from swarm_consensus.robot.intents import Intent, Source
from swarm_consensus.robot.plugins.component import Override, Priority, SystemComponent
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.plugins.site_follower import SiteFollower
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.rovers.trip import Trip, TripOutcome
from swarm_consensus.safety.limits import Closed
from swarm_consensus.systems.charging.charging_task import TOPIC, ChargingPlanner, ChargingTask, packed_token
from swarm_consensus.systems.charging.dock_claims import CLAIM, DockClaims
from swarm_consensus.systems.charging.dock_distances import way_among_zones
from swarm_consensus.systems.charging.dock_excursion import DockExcursion
from swarm_consensus.systems.charging.docks import DockConfig, Rights
from swarm_consensus.systems.charging.permits import DockPermits, check_stored
from swarm_consensus.systems.charging.status import Docked, lease_reports
from swarm_consensus.systems.shared_log.component import LogComponent
from swarm_consensus.utilities.arrays import Array

SILENT_BATTERY_S = 30.0  # for which the last reading counts; a TurtleBot 4 reports every 10 s


def _outline(config: DockConfig) -> list[object]:
    return [(dock.name, dock.place, dock.reach, dock.power, dock.spots.tolist()) for dock in config.docks]


class ChargingComponent(SystemComponent, SiteFollower):
    """The docks arbitrate on their own; see `with_log` for leases from the replicated log."""

    priority = Priority.ALWAYS
    source = Source.CHARGING

    def __init__(self, settings: DockConfig | None, robot: RobotContext) -> None:
        config = robot.config
        self._robot = robot
        self._devices = Devices(config.trust)
        self.claims = None if settings is None else DockClaims(config.index, settings, self._devices)
        self.errand = ChargingTask()
        self._trip: Trip | None = None  # to a dock at a named place, while the robot may enter it
        self._tick = 0
        self._charge_valid_until = 0  # tick
        self._is_unheard = False  # it drives on out of radio contact
        self._place: Array = np.zeros(2)  # m, where the robot is

    @classmethod
    def with_log(cls, config: DockConfig, robot: RobotContext) -> ChargingComponent:
        """Register the permits with the replicated log, and return a component that takes its leases from there."""
        log = robot.components.find(LogComponent)
        assert log is not None
        log.machines[PERMITS] = semaphores = Semaphores(config.counts, stated=True)
        log.clients[PERMITS] = permits = DockPermits(robot.config.index, config, semaphores)
        permits.states_permits = True
        return cls(None, robot)

    def complete(self) -> None:
        """Connect the planner to the source of leases. Raises `StorageError` if the stored log is for other docks."""
        robot = self._robot
        rights: Rights = self._permits() if self.claims is None else self.claims
        planner = robot.planner
        among_zones = None if planner.zones is None else partial(way_among_zones, planner)
        self.charging = ChargingPlanner(
            robot.config,
            rights,
            robot.fleet,
            planner.ahead,
            planner.cut_off,
            robot.clearance,
            planner.past_walls,
            among_zones,
        )
        self._fence = robot.geofence.corners
        self._excursion = DockExcursion(robot, self.charging)

    def follow_site(self, settings: DockConfig, robot: RobotContext, is_new_map: bool) -> None:
        """Plan anew. A robot keeps its permit for a dock that remains, as after a restart."""
        rights = self.charging.rights
        is_new = _outline(settings) != _outline(rights.config)
        if is_new:
            assert isinstance(rights, DockPermits), "docks that arbitrate on their own cannot change"
            assert isinstance(rights.semaphores, Semaphores)
            for queue, count in settings.counts.items():
                rights.semaphores.add(queue, count)
            rights.configure(settings)
            rights.wanted = None
            self.errand = ChargingTask(closed=tuple(range(len(settings.docks))))
        if is_new or is_new_map:
            self._robot = robot
            self.complete()

    def _permits(self) -> DockPermits:
        log = self._robot.components.find(LogComponent)
        assert log is not None
        client, semaphores = log.log_node.clients[PERMITS], log.machines[PERMITS]
        assert isinstance(client, DockPermits)
        assert isinstance(semaphores, Semaphores)
        check_stored(semaphores)
        return client

    def packet_handlers(self) -> Mapping[bytes, PacketHandler]:
        claims, rate = self.claims, self._robot.config.rate
        return {} if claims is None else {DOCK: lambda packet: claims.take_answer(packet, self._tick // rate)}

    def begin(self, tick: int) -> None:
        self._tick = tick
        if self.claims is not None:
            self.claims.begin(tick)

    def hear(self, sender: int, tick: int, message: Message) -> None:
        if self.claims is not None and isinstance(message, Note) and message.topic == CLAIM:
            self.claims.overhear(sender, message)

    def observe(self, context: TickContext) -> None:
        fence, stays = self._robot.geofence.corners, self._robot.active_orders.task.base == self._robot.config.index
        charge = 1.0 if stays else context.charge  # the base has its own power supply
        if charge is not None:
            self._robot.energy.charge = charge
            self._charge_valid_until = context.tick + round(SILENT_BATTERY_S * self._robot.config.rate)
        if fence is not self._fence:
            self._fence = fence
            self.charging.keep_to(fence)
        self._place = context.reference[:2]
        self._is_unheard = context.is_unheard
        self.charging.is_idle = self._robot.energy.is_idle
        self.charging.occupancy.territories = self._robot.territories.table.entries
        self.charging.occupancy.taken_out = taken_out(self._robot.config, self._robot.active_orders, context.neighbours)
        self._excursion.update(context)
        self.errand = self.charging.tick(context.tick, context.reference, charge, context.neighbours, context.view)
        self._follow_trip(context)
        self._robot.energy.spare = self.charging.spare
        self._robot.energy.must_charge = self.charging.must_charge

    def _follow_trip(self, context: TickContext) -> None:
        """At a named place, the robot presents its token only once it is at rest at the pose."""
        permit = self.charging.permit if self.errand.target is not None else None
        destination = None if permit is None else self._robot.config.places.get(self.charging.docks[permit[0]].place)
        if permit is None or destination is None:
            self._trip = None
            return
        if self._trip is None or self._trip.destination is not destination:
            self._trip = Trip(self._robot, self.source, destination)
        self._trip.update(context)
        if self._trip.docking_error is not None:
            self._trip.docking_error = None
            self.charging.give_up(permit[0], context.tick)
        if self._trip.outcome is not TripOutcome.ARRIVED:
            what = f"driving to {self.charging.docks[permit[0]].name}"
            self.errand = dataclasses.replace(self.errand, what=what, target=self._trip.target[:2], token=None)

    def reason_to_hold(self) -> str | None:
        """Wait for a recent battery reading: the robot would otherwise run its battery flat."""
        return (
            None if self.charging.knows and self._tick <= self._charge_valid_until else "waiting for the battery state"
        )

    def intent(self) -> Intent | None:
        if not self.errand.what:
            return None
        if self.errand.awaits_news and self._is_unheard:
            return Intent(awaits_log=True)
        trip = Intent() if self._trip is None else self._trip.intent()
        return replace(trip, goal=None, steer=self._steer, path=self._path, is_dock_visit=True)

    def _steer(self, situation: Situation) -> Override:
        """Approach, wait for or leave a dock. A docked robot neither sends nor follows yield requests."""
        errand = self.errand
        if self._trip is not None and (override := self._trip.override(situation)) is not None:
            return override
        preferred, turn = self.charging.preferred(errand, situation), errand.turn if errand.token is None else None
        return Override(preferred, turn, waits=errand.target is None, hurries=True)

    def _path(self) -> Array:
        """Return the target on or beside a dock, or the robot's own position while it waits."""
        return (self._place if self.errand.target is None else self.errand.target)[None]

    def closed(self) -> Sequence[Closed]:
        """Return the docks that the robot must not enter now."""
        return [self.charging.closed[dock] for dock in self.errand.closed]

    def say(self, room: int) -> tuple[Raw, ...]:
        """Present the fencing token to a dock, and send requests to docks that arbitrate on their own."""
        token = self.errand.token
        shown = () if token is None else note(TOPIC, packed_token(token))
        return shown if self.claims is None else (*shown, *self.claims.due())

    def status(self) -> Mapping[str, Any]:
        reports, token = lease_reports(self.charging.told(), self.charging.rights.out()), self.errand.token
        docked = () if token is None else (Docked(self.charging.docks[token.dock].name),)
        return {"errand": self.errand.what, "reports": (*reports, *docked)}

    def refused(self) -> Mapping[str, int]:
        return self._devices.refused
