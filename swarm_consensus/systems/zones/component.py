"""Zones on one robot: connects its path, its leases and the doors to the shield's `ZoneRule` and to the planners."""

from __future__ import annotations

import math
from collections import deque
from collections.abc import Iterable, Mapping, Sequence
from itertools import accumulate
from typing import Any, Final

import msgspec
import numpy as np
from msgspec import Raw
from msgspec.structs import asdict, replace

from swarm_consensus.errors import try_decode
from swarm_consensus.motion.behaviour import PreferredVelocity, Situation
from swarm_consensus.motion.behaviours.common.goal_seeking import GAIN
from swarm_consensus.motion.planning.zone_costs import ZoneTraffic, layout_of
from swarm_consensus.motion.potential import attraction
from swarm_consensus.network.decoded_frame import note
from swarm_consensus.network.frame import Message, Note
from swarm_consensus.network.kinds import DOOR, PacketHandler
from swarm_consensus.robot.devices import EXECUTOR, Devices
from swarm_consensus.robot.planning.behaviour_target import behaviour_target
from swarm_consensus.robot.plugins.component import Subscriber, SystemComponent, VelocityConstraint
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.plugins.site_follower import SiteFollower
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.rovers.facing import turning_to
from swarm_consensus.safety.rules.rovers.zone_rule import ZoneRule
from swarm_consensus.systems.shared_log.component import LogComponent
from swarm_consensus.systems.zones.access import AVOIDED_S, ZoneAccess
from swarm_consensus.systems.zones.approach import EVERY_S, ZoneApproach
from swarm_consensus.systems.zones.coverage import ZoneCoverage
from swarm_consensus.systems.zones.door_berth import DoorBerth
from swarm_consensus.systems.zones.doors import ACTION, RESULT, TOPIC, DoorResult
from swarm_consensus.systems.zones.leases import ZoneLeases
from swarm_consensus.systems.zones.machine import ZONES, zone_machine
from swarm_consensus.systems.zones.status import ZoneStatus
from swarm_consensus.utilities.arrays import Array

_ASKS_DOOR_S: Final = 5.0  # before it could reach a door, at which a robot asks it to open
_PUSHES_S: Final = 3.0  # for which a robot without a path wants a zone after it was held at its border
_KEPT_S: Final = 2.0  # for which a goal counts after the robot has last steered for it
_AT_DOOR: Final = 0.5  # m from where the shield would stop it, at which a robot waits for a door
_SLOW: Final = 0.05  # m/s
_TOO_FAST: Final = 1.1  # share of a limit that the mean speed by odometry must exceed for an alarm
_MEAN_S: Final = 1.0  # time constant of that mean
_ALARM_S: Final = 60.0  # for which it is reported
_SHUT: Final = "shut"  # the topic of a note with the doors that have stayed shut
_HEARD_S: Final = 5.0  # for which such a note counts
_shut_decoder: msgspec.msgpack.Decoder[list[int]] = msgspec.msgpack.Decoder(list[int])
_json_decoder = msgspec.json.Decoder(DoorResult)
_packet_decoder = msgspec.msgpack.Decoder(DoorResult)


class ZonesComponent(SystemComponent, SiteFollower):
    def __init__(self, _: None, robot: RobotContext) -> None:
        config, log = robot.config, robot.components.find(LogComponent)
        self._devices = Devices(config.trust) if log is None else log.devices
        self._every = max(round(EVERY_S * config.rate), 1)
        self._tick = 0
        self.access: ZoneAccess | None = None  # None if no zone has had a capacity
        self._begin(robot)

    def follow_site(self, settings: None, robot: RobotContext, is_new_map: bool) -> None:
        """Go on as after a restart, but with the same leases. A door that is no longer needed is closed."""
        if is_new_map:
            doors = [] if self.access is None else [self._zones[door].name for door in self.access.doors.in_use]
            self._begin(robot)
            if self.access is not None:
                self.access.inherit(doors)

    def _begin(self, robot: RobotContext) -> None:
        config, log = robot.config, robot.components.find(LogComponent)
        rule = robot.find(ZoneRule)
        assert rule is not None
        self._robot = robot
        self._zones = config.zones
        self._rule = rule.zones
        self._traffic = robot.planner.zones or ZoneTraffic(layout_of((), 1.0, 0.0, ()))  # an update removed them all
        if self.access is not None:
            self.access.leases.follow_site(robot)
            self.access = ZoneAccess(robot, self.access.leases)
        elif log is not None and any(zone.capacity for zone in config.zones):
            leases = ZoneLeases(robot, log.config.lock_lease, zone_machine(log, config.zones))
            log.attach(ZONES, leases)
            self.access = ZoneAccess(robot, leases)
        self._coverage = None if self.access is None else ZoneCoverage(config, self.access)
        self._approach = ZoneApproach(robot, self._traffic, self.access)
        self._berth = DoorBerth(config, self._traffic.layout)
        self._route: Array | None = None  # (k, 2) m, the path or the target of the source that last yielded to traffic
        self._pushed: dict[int, int] = {}  # by zone: last tick at which its border held a robot that has no path
        self._speeds: dict[int, float] = {}  # m/s, mean by odometry in each zone that the robot is in
        self._too_fast: dict[int, int] = {}  # by zone: last tick at which that exceeded the limit
        self._heard_shut: dict[int, int] = {}  # by zone: last tick at which another robot said that it stays shut
        self._lost_holders: tuple[tuple[str, str], ...] = ()

    def begin(self, tick: int) -> None:
        self._tick = tick
        self._rule.permitted = frozenset()
        if self.access is not None:
            self.access.doors.tick = tick

    def hear(self, sender: int, tick: int, message: Message) -> None:
        if isinstance(message, Note) and message.topic == _SHUT:
            doors = try_decode(_shut_decoder, message.words)
            self._heard_shut |= dict.fromkeys(self._approach.limited.intersection(doors or ()), self._tick)

    @property
    def _shut(self) -> set[int]:
        """The doors that have recently stayed shut for this robot."""
        return set() if self.access is None else self._recent(self.access.shut, AVOIDED_S)

    def observe(self, context: TickContext) -> None:
        rule, access, approach, names = self._rule, self.access, self._approach, self._robot.active_orders.closed_zones
        rule.closed = frozenset(
            [index for index, zone in enumerate(self._zones if names else ()) if zone.name in names]
        )
        if (context.tick + self._robot.config.index) % self._every == 0:
            self._review(context)
        if access is not None and (coverage := self._coverage) is not None:
            ahead = approach.crossing.later.union(approach.crossing.distances)
            if approach.is_paused:
                coverage.give_up(context)
            coverage.update(context, ahead, rule.touched & approach.limited, approach.needed, approach.goal)
            pushed = self._pushes(context) | coverage.sought
            reach = _ASKS_DOOR_S * self._robot.config.roster[self._robot.config.index].speed
            near = {zone for zone, distance in approach.crossing.distances.items() if distance < reach + _AT_DOOR}
            kept = rule.touched & approach.limited | {*coverage.kept} | self._berth.kept(context, access, rule.touched)
            access.update(context, kept, approach.needed | pushed, near | pushed)
            rule.permitted = access.permitted
            self._traffic.permitted = access.permitted
        awaited = self._door_ahead() if approach.awaited is None else approach.awaited
        self._traffic.awaited = "" if awaited is None else self._zones[awaited].name

    def observe_fleet(self, context: TickContext) -> None:
        """As the leader, a computer reclaims the lease of a robot that it knows to be outside."""
        if self.access is not None:
            self.access.leases.context = context

    def _review(self, context: TickContext) -> None:
        access, rule, traffic = self.access, self._rule, self._traffic
        traffic.avoided = rule.closed.union(self._shut, self._recent(self._heard_shut, _HEARD_S))
        if self._tick - self._robot.intents.yielded_at > _KEPT_S * self._robot.config.rate:
            self._route = None
        way, here = None, context.reference[:2]
        if self._route is not None and (rule.closed or access is not None):
            is_plan = len(self._route) > 1
            way = np.vstack((here, self._route)) if is_plan else self._robot.planner.guidance.way(here, self._route[0])
        occupied = rule.inside | (rule.touched & traffic.permitted - rule.closed)
        self._approach.review(context, way, occupied, rule.closed)
        self._lost_holders = (
            access.leases.lost_holders(context) if access is not None and context.neighbours.lost else ()
        )
        if access is not None:
            traffic.queues = {zone: n for zone in self._approach.limited if (n := len(access.leases.rivals(zone)))}
        self._watch_speed(context)

    def _recent(self, ticks: Mapping[int, int], seconds: float) -> set[int]:
        return {zone for zone, tick in ticks.items() if self._tick - tick < seconds * self._robot.config.rate}

    def _pushes(self, context: TickContext) -> set[int]:
        """Return the zones that the robot drives against although no path leads there, as under a joystick."""
        is_stuck = not self._approach.crossing.distances and math.hypot(*context.moves) < _SLOW
        if context.active and (self._route is None or is_stuck):
            for zone in self._approach.limited - self._rule.closed:
                if self._rule.limits[zone] in context.active:
                    self._pushed[zone] = self._tick
        return self._recent(self._pushed, _PUSHES_S)

    def _door_ahead(self) -> int | None:
        """Return the door for which the robot waits, or None."""
        if self._rule.must_stand:
            return min(zone for zone in self._rule.touched - self._rule.permitted if self._zones[zone].door)
        near = _AT_DOOR + self._berth.braking
        for zone, distance in self._approach.crossing.distances.items():
            if distance <= near and self._zones[zone].door and zone not in self._rule.permitted:
                return zone
        return None

    def _watch_speed(self, context: TickContext) -> None:
        """Monitor the assumption that the vehicle slows down as its model says."""
        speed = 0.0 if context.odometry is None else math.hypot(*context.odometry.velocity.tolist())
        before, weight = self._speeds, EVERY_S / _MEAN_S
        self._speeds = {zone: weight * speed + (1.0 - weight) * before.get(zone, 0.0) for zone in self._rule.inside}
        for zone, mean in self._speeds.items():
            if mean > _TOO_FAST * self._zones[zone].speed + _SLOW:
                self._too_fast[zone] = self._tick

    def adjust(self, situation: Situation, preferred: PreferredVelocity) -> PreferredVelocity:
        """Head for the place to wait at, or stand in front of a door."""
        self._route = self._route_ahead(situation, preferred)
        here, place = situation.position, self._traffic.diversion
        contact = None if self._coverage is None else self._coverage.place
        place = place if contact is None else contact
        if self._approach.stands_aside:
            return replace(preferred, velocity=np.zeros(len(here)), arrived=True, pushing=False, left=None)
        if contact is None and self._approach.awaited is None and self._door_ahead() is not None:
            velocity = np.zeros(len(here))
        elif contact is None and self._approach.facing is not None:
            velocity = np.zeros(len(here))
            velocity[:2] = turning_to(situation, *self._approach.facing.tolist())
        elif place is not None:
            goal = np.concatenate((place, here[2:]))
            self._robot.intents.detour = lambda: goal[None, :2]
            velocity = attraction(here, self._robot.planner.guidance.waypoint(here, goal), goal, GAIN, situation.speed)
        else:
            return preferred
        return replace(preferred, velocity=velocity, arrived=False, pushing=False, left=None)

    def _route_ahead(self, situation: Situation, preferred: PreferredVelocity) -> Array | None:
        """Return the path of the winning intent, (k, 2) m, or else the target of the behaviour; None if it has none."""
        if (path := self._robot.intents.path()) is not None:
            return path[:, :2]
        target = situation.goal
        if target is None:
            target = behaviour_target(self._robot.planner, situation, preferred, cosine=0.0)
        return None if target is None else target[None, :2]

    def constraints(self) -> Sequence[VelocityConstraint]:
        """Keep a robot whose path is not the planner's from driving against a lane. One under manual control may."""
        intents, is_planned = self._robot.intents, self._route is not None and len(self._route) == 1
        if (intents.yielded_at < self._tick or is_planned) and not intents.controller.follows_path:
            return ()
        angles = [self._zones[zone].direction for zone in sorted(self._rule.inside)]
        return [VelocityConstraint((-math.cos(e), -math.sin(e)), 0.0, "zones") for e in angles if e is not None]

    # The executor of doors: a simulated one on the radio, or the user's on ROS topics

    def say(self, room: int) -> tuple[Raw, ...]:
        """Return as many notes as fit. They take turns to be the first, so that each is sent in a full frame too."""
        if self.access is None:
            return ()
        turn, phase = divmod(self._tick, self.access.doors.every)
        notes: list[tuple[str, object]] = [(TOPIC, each) for each in self.access.doors.due()]
        if phase == 0 and self._shut:
            notes.append((_SHUT, sorted(self._shut)))
        messages = deque([part for topic, words in notes for part in note(topic, msgspec.msgpack.encode(words))])
        messages.rotate(turn)
        sizes = accumulate(map(len, messages))
        return tuple([message for message, size in zip(messages, sizes, strict=True) if size <= room])

    def packet_handlers(self) -> Mapping[bytes, PacketHandler]:
        return {DOOR: self._on_packet}

    def _on_packet(self, packet: bytes) -> None:
        signed = self._devices.heard(EXECUTOR, packet, self._tick // self._robot.config.rate)
        self._receive(None if signed is None else try_decode(_packet_decoder, signed[len(DOOR) :]))

    def publications(self) -> Mapping[str, Sequence[str]]:
        if self.access is None:
            return {}
        name = self._robot.config.roster[self._robot.config.index].name
        requests = [{"key": action.key, "robot": name, **asdict(action)} for action in self.access.doors.due()]
        return {ACTION: [msgspec.json.encode(request).decode() for request in requests]}

    def subscriptions(self) -> Mapping[str, Subscriber]:
        return {} if self.access is None else {RESULT: self._on_text}

    def _on_text(self, text: str) -> None:
        self._receive(try_decode(_json_decoder, text.encode(errors="replace")))

    def _receive(self, result: DoorResult | None) -> None:
        if result is not None and self.access is not None:
            self.access.doors.receive(result)

    def status(self) -> Mapping[str, Any]:
        access = self.access
        report = ZoneStatus(
            held=self._names(() if access is None else access.held),
            closed=self._names(self._rule.closed),
            shut=self._names(self._shut),
            too_fast=self._names(self._recent(self._too_fast, _ALARM_S)),
            lost_holders=self._lost_holders,
            awaited=self._traffic.awaited,
            opened=self._names([zone for zone in self._rule.permitted if self._zones[zone].door]),
        )
        return {"reports": (report,)}

    def _names(self, zones: Iterable[int]) -> tuple[str, ...]:
        return tuple([self._zones[zone].name for zone in sorted(zones)])
