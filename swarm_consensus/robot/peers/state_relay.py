"""Relayed states: which ones a robot asks for, and which ones it sends.

A robot asks for a state when its uncertainty has grown by an eighth of the free space to that robot, so near robots are
refreshed often and distant ones seldom. It also asks after half as many ticks as the fleet has robots, for the sake of
behaviours. The states that pass any point of the swarm therefore number about two per tick, whatever its size.
"""

from __future__ import annotations

from typing import Final

from msgspec import Raw
from mypy_extensions import i64

from swarm_consensus.network.decoded_frame import DecodedFrame
from swarm_consensus.network.frame import Sighting, Sightings, Trail, Trails, packed
from swarm_consensus.network.frame_compact import in_mm
from swarm_consensus.robot.peers.relay_schedule import RelaySchedule
from swarm_consensus.safety.config import SafetyConfig
from swarm_consensus.safety.peer_table import PeerTable

RELAYED: Final = 3  # states per frame, at most
UNASKED: Final = 4  # frames between states that nobody asked for; they reach robots whose requests are not received
_SHARE: Final = 0.125  # of the free space
_SOONEST: Final = 2  # frames without a state, before a robot asks for one
_NEWS: Final = 6  # frames for which a state is offered, at least


class StateRelay:
    """In each tick, call `hear` before `peers` reads a frame, and then `wants` and `messages`."""

    def __init__(self, peers: PeerTable, config: SafetyConfig) -> None:
        self._peers = peers
        self._own: int = config.index
        self.schedule = RelaySchedule(config.index)
        self._frames = 0

    def hear(self, frame: DecodedFrame) -> None:
        schedule, ticks = self.schedule, self._peers.places.ticks
        schedule.hear(frame.sender, frame.wants_states)
        if frame.tick > ticks[frame.sender]:
            schedule.learn(frame.sender, frame.sender)
        for seen in frame.sighted:
            if ticks[seen.robot] < seen.tick <= frame.tick:
                schedule.learn(seen.robot, frame.sender)
            elif ticks[seen.robot] == seen.tick:
                schedule.overhear(seen.robot)

    def wants(self) -> list[int]:
        """Return the robots whose state is unknown or due. That of a lost robot is due until it is its last."""
        peers, wanted = self._peers, []
        for robot in range(peers.places.count):
            state, age = peers.places.ticks[robot], self.schedule.age(robot)
            if age < _SOONEST or robot == self._own or robot in peers.silent.computers:
                continue
            if state < 0 or (state < peers.lease.last[robot] if robot in peers.lost else age >= self._patience(robot)):
                wanted.append(int(robot))
        return wanted

    def _patience(self, robot: i64) -> i64:
        """Return after how many frames without a robot's state this robot asks for one."""
        peers = self._peers
        if peers.links.holds[robot]:
            return 0
        free: float = peers.places.gap[robot] - peers.margins.apart[robot]
        return min(int(_SHARE * free / peers.places.steps[robot]), peers.places.count // 2)

    def _is_news(self, robot: int) -> bool:
        """Return whether a neighbour that asks for a state is likely to have an older one."""
        peers = self._peers
        if robot >= peers.places.count or peers.places.ticks[robot] < 0:
            return False
        age = self.schedule.age(robot)
        return age < _NEWS or robot in peers.lost or age < self._patience(robot)

    def messages(self) -> tuple[Raw, ...]:
        """Return the states that this frame relays, in whole millimetres, as messages."""
        peers, places, placed = self._peers, self._peers.places, self._peers.heard
        chosen = self.schedule.choose(RELAYED, self._is_news, self._patience)
        self._frames += 1
        turn, phase = divmod(self._frames + self._own, UNASKED)
        if placed and not chosen and not phase:
            chosen = [placed[(turn + self._own) % len(placed)]]
        sightings, trails = [], []
        for robot in chosen:
            x, y, z = in_mm((places.x[robot], places.y[robot], places.z[robot]))
            if places.trails[robot]:
                tail = in_mm((places.u[robot], places.v[robot], places.w[robot]))
                state = (robot, places.ticks[robot], x, y, z, tail)
                trails.append(Trail(*state, peers.margins.extra_errors[robot], robot in peers.adrift))
            else:
                sightings.append(Sighting(robot, places.ticks[robot], x, y, z))
        messages = [packed(Sightings(tuple(sightings)))] if sightings else []
        if trails:
            messages.append(packed(Trails(tuple(trails))))
        return (*messages, *peers.margins.bounds.note(chosen)) if peers.margins.bounds.reports else tuple(messages)
