"""One robot's end of the radio: checks received packets, hands each message to its reader, and assembles the frame."""

from __future__ import annotations

from collections.abc import Sequence

from msgspec import Raw

from swarm_consensus.network.decoded_frame import DecodedFrame, note
from swarm_consensus.network.inbox import Inbox
from swarm_consensus.network.kinds import NOTICE
from swarm_consensus.robot.admission.ledger_gossip import TOPIC as MEMBERS
from swarm_consensus.robot.admission.membership import Membership
from swarm_consensus.robot.admission.roll_call import TOPIC as HERE
from swarm_consensus.robot.admission.roll_call import RollCall
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.guidance.yield_requests import TOPIC as COME
from swarm_consensus.robot.guidance.yield_requests import YieldRequests
from swarm_consensus.robot.peers.neighbours import Neighbours
from swarm_consensus.robot.plugins.components import Components
from swarm_consensus.robot.radio.frame_builder import StateRelay, build
from swarm_consensus.robot.radio.link_security import LinkSecurity, refusals
from swarm_consensus.robot.radio.world_check import TOPIC as WORLD
from swarm_consensus.robot.radio.world_check import WorldCheck
from swarm_consensus.safety.error_bounds import TOPIC as BOUNDS


class Transceiver:
    """Of the two start-up protocols, `membership` applies if it is given, and otherwise `roll_call`."""

    def __init__(
        self,
        config: AgentConfig,
        security: LinkSecurity,
        components: Components,
        requests: YieldRequests,
        roll_call: RollCall,
        membership: Membership | None,
    ) -> None:
        self._own: int = config.index
        self._rate: int = config.rate
        self._room: int = config.room
        self._security, self._components, self._requests = security, components, requests
        self._roll_call, self._membership = roll_call, membership
        self.inbox = Inbox(
            own=config.index,
            roster_size=len(config.roster),
            future_ticks=2,  # the end of the sender's period, and one tick of clock error
            oldest_ticks=config.lost_after,
        )
        self.world = WorldCheck(config)
        self._relay = StateRelay()
        self.sequence = 0  # of the last frame
        self._refused = 0
        self._refusals: tuple[tuple[str, int], ...] = ()  # that total by cause

    def receive(
        self, neighbours: Neighbours, packets: Sequence[bytes], tick: int, topic: str
    ) -> tuple[tuple[int, Raw], ...]:
        """Read this tick's packets; return the notes on `topic`, that of the behaviour, each with its sender."""
        notes: list[tuple[int, Raw]] = []
        packets, membership = self._components.begin(tick, packets), self._membership
        if membership is not None:
            packets = _without_notices(membership, neighbours, packets, tick)
        opened, senders = self._security.open(packets, tick // self._rate)
        if len(opened) < len(packets):
            self.world.overhear(packets, tick)
        for number, data in enumerate(opened):
            sender = None if senders is None else senders[number]
            decoded = self.inbox.take(data, tick, sender)
            if decoded is None:
                self.world.refused(data, sender, tick)
            elif self.world.accepts(decoded, tick) and self._is_usable(decoded, neighbours, tick):
                self._read(decoded, neighbours, tick, topic, notes)
        self.world.update(tick)
        return tuple(notes)

    def _is_usable(self, frame: DecodedFrame, neighbours: Neighbours, tick: int) -> bool:
        """Show a frame to the start-up protocol, which may reject it."""
        membership = self._membership
        if membership is not None:
            is_usable = membership.accepts(frame, tick)
            membership.apply(neighbours, tick)
            return is_usable
        if not self._roll_call.out:
            self._roll_call.meet(frame, tick)
        return True

    def _read(
        self, frame: DecodedFrame, neighbours: Neighbours, tick: int, topic: str, notes: list[tuple[int, Raw]]
    ) -> None:
        sender, parts = frame.sender, self._components
        neighbours.update(frame)
        parts.meet(sender)
        if frame.claims:
            neighbours.learn(frame.tick, frame.claims)
        bounds: tuple[Raw, ...] = ()
        for received in frame.remarks:
            words = received.words
            if words is None:
                parts.hear(sender, frame.tick, received.message())
            elif received.topic == topic:
                notes.append((sender, words))
            elif received.topic == HERE:
                self._roll_call.hear(received, tick)
            elif received.topic == COME:
                self._requests.note_request(sender, words, tick)
            elif received.topic == BOUNDS:
                bounds = (*bounds, words)
            elif received.topic not in (MEMBERS, WORLD):
                parts.hear(sender, frame.tick, received.message())
        if bounds or neighbours.bounds.reports:
            neighbours.hear_bounds(sender, frame.tick, bounds)

    def send(
        self, beacon: DecodedFrame, tail: tuple[Raw, ...], behaviour: tuple[Raw, ...], neighbours: Neighbours, tick: int
    ) -> bytes:
        """Return this tick's packet. `beacon` has the robot's motion, and `tail` the message for a body's inertia."""
        membership = self._membership
        substitute = None if membership is None else membership.substitute(tick)
        if substitute is not None:
            return substitute
        # Steps of one, because messages alternate by sequence number; but the clock may have been set since the start.
        self.sequence = (tick if tick - self.sequence > self._rate else self.sequence) + 1
        beacon.sequence = self.sequence
        beacon.held, beacon.anchor = neighbours.links.bitmap, neighbours.links.anchor
        here = note(HERE, self._roll_call.words(tick)) if membership is None else membership.notes(tick)
        is_out = self._roll_call.out if membership is None else membership.out
        own = (*tail, *here, *note(COME, self._requests.words), *self.world.urgent(is_out))
        if neighbours.bounds.reports:
            own = (*own, *neighbours.bounds.note((self._own,)))
        spare = self.world.spare(tick)
        return self._security.seal(
            build(beacon, own, behaviour, neighbours, self._relay, self._components, self._room, spare)
        )

    def refused(self) -> tuple[tuple[str, int], ...]:
        """Return the number of packets refused since the start, by cause."""
        others = self._components.refused()
        if self._membership is not None and self._membership.refused:
            others["notice"] = self._membership.refused
        total = self.inbox.dropped + self._security.refused + sum(others.values())
        if total != self._refused:
            self._refused, self._refusals = total, refusals(self.inbox.counts, self._security.counts, others)
        return self._refusals


def _without_notices(
    membership: Membership, neighbours: Neighbours, packets: Sequence[bytes], tick: int
) -> Sequence[bytes]:
    """Hand the notices to the membership protocol, and return the other packets."""
    membership.begin(tick)
    membership.apply(neighbours, tick)
    rest = []
    for packet in packets:
        if bytes(packet[:2]) == NOTICE:
            membership.take_notice(bytes(packet), neighbours, tick)
            membership.apply(neighbours, tick)
        else:
            rest.append(packet)
    return rest
