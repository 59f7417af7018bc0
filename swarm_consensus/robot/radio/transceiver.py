"""One robot's end of the radio: checks received packets, hands each message to its reader, and assembles the frame."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final

from msgspec import Raw
from msgspec.structs import replace

from swarm_consensus.network.decoded_frame import DIGEST, RESERVED, DecodedFrame, note
from swarm_consensus.network.frame import COMPACT, HEADER, VERSION, Frame, Trail, Trails, packed
from swarm_consensus.network.frame_compact import in_mm
from swarm_consensus.network.inbox import Inbox
from swarm_consensus.network.kinds import FRAME
from swarm_consensus.robot.admission.interface import Admission
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.guidance.yield_requests import TOPIC as COME
from swarm_consensus.robot.guidance.yield_requests import YieldRequests
from swarm_consensus.robot.identity import Secrets
from swarm_consensus.robot.peers.neighbours import Neighbours
from swarm_consensus.robot.plugins.components import Components
from swarm_consensus.robot.radio.frame_builder import OwnNotes, build
from swarm_consensus.robot.radio.link_security import LinkSecurity, refusals
from swarm_consensus.robot.radio.listener import FrameListener
from swarm_consensus.robot.radio.world_check import WorldCheck
from swarm_consensus.robot.tick_context import TickDecision
from swarm_consensus.robot.tracking.body import Body
from swarm_consensus.safety.error_bounds import TOPIC as BOUNDS
from swarm_consensus.safety.plane_notes import planes_note
from swarm_consensus.safety.reasons import Hold, Reason
from swarm_consensus.safety.shield import Shield

_FORMAT: Final[bytes] = FRAME + bytes([COMPACT])
# Compiled code would look these up in every frame.
_BOUNDS: Final[str] = BOUNDS
_DIGEST: Final[str] = DIGEST
_UNHEARD: Final = (Reason.WAITING_FOR_ROBOT, Reason.NOT_ACKNOWLEDGED, Reason.STALE_NEIGHBOUR, Reason.NO_QUORUM)


class Transceiver:
    """In each tick, call `receive` and then `send`."""

    def __init__(
        self,
        config: AgentConfig,
        secrets: Secrets | None,
        neighbours: Neighbours,
        components: Components,
        requests: YieldRequests,
        admission: Admission,
    ) -> None:
        self._own: int = config.index
        self._rate: int = config.rate
        self._room: int = config.room
        self._config = config
        self._security = LinkSecurity(config.index, config.trust, secrets, config.rate)
        self._neighbours = neighbours
        self._components = components
        self._requests = requests
        self._admission = admission
        self.inbox = Inbox(
            own=config.index,
            roster_size=len(config.roster),
            future_ticks=2,  # the end of the sender's period, and one tick of clock error
            oldest_ticks=config.lost_after,
        )
        self.world = WorldCheck(config)
        self.listeners: list[FrameListener] = []  # of the extensions
        self.has_heard_claim = False  # a frame has mentioned a territory
        self.sequence = 0  # of the last frame
        self._other_format = ""  # a text on frames of another release
        self._other_until = 0  # its last tick
        self._refused = 0
        self._refusals: tuple[tuple[str, int], ...] = ()  # that total by cause

    def grow(self) -> None:
        """Accept the last robot of the roster."""
        self._security.grow(self._config.trust)
        self.inbox.grow()

    def receive(self, packets: Sequence[bytes], tick: int, topic: str) -> tuple[tuple[int, Raw], ...]:
        """Read this tick's packets; return the notes on `topic`, that of the behaviour, each with its sender."""
        notes: list[tuple[int, Raw]] = []
        neighbours = self._neighbours
        neighbours.liveness.begin(tick)
        packets = self._security.limit_replies(packets, tick)
        packets = self._admission.screen(self._components.begin(tick, packets), neighbours, tick)
        opened, senders = self._security.open(packets, tick // self._rate)
        if len(opened) < len(packets):
            self.world.overhear(packets, tick)
        for number, data in enumerate(opened):
            sender = None if senders is None else senders[number]
            decoded = self.inbox.take(data, tick, sender)
            if not data.startswith(_FORMAT) and data.startswith(FRAME):
                self._note_format(data, decoded, tick)
            if decoded is None:
                self.world.refused(data, sender, tick)
            elif not self.world.accepts(decoded, tick):
                continue
            elif not self._is_usable(decoded, tick):
                self._read_for_systems(decoded)
            elif self._admission.accepts(decoded, neighbours, tick):
                self._read(decoded, neighbours, tick, topic, notes)
            elif neighbours.is_apart and not self._admission.fleet.is_revoked(decoded.sender):
                self._read_for_systems(decoded)  # the membership has changed while it was away
        self.world.update(tick)
        if tick > self._other_until:
            self._other_format = ""
        return tuple(notes)

    def _is_usable(self, frame: DecodedFrame, tick: int) -> bool:
        """Return whether the robot knows what a frame's states presuppose. Without a listener, it knows no claim."""
        if self._admission.fleet.is_revoked(frame.sender):
            return True
        is_screened = False
        for listener in self.listeners:
            if not listener.accepts(frame, tick):
                return False
            is_screened = is_screened or listener.knows_claims
        if not is_screened:
            for remark in frame.remarks:
                if remark.topic == _DIGEST:
                    self.has_heard_claim = True
                    return False
        return True

    def _read_for_systems(self, frame: DecodedFrame) -> None:
        """Pass on the messages of a frame that is otherwise unusable, so that a halt takes effect at once."""
        for received in frame.remarks:
            if received.topic not in RESERVED:
                self._components.hear(frame.sender, frame.tick, received.message)

    def _note_format(self, data: bytes, frame: DecodedFrame | None, tick: int) -> None:
        """Remember a frame of another release, whose sender cannot read this robot's frames."""
        if len(data) > HEADER and (data[2] != VERSION or frame is not None):  # a refused frame of format 1 is noise
            name = "a robot" if frame is None else self._config.roster[frame.sender].name
            self._other_format = f"{name} sends frames of format {data[2]}, and this robot of format {COMPACT}"
            self._other_until = tick + self._config.lost_after

    def explained(self, hold: Hold) -> Hold:
        """Add to a stop for lack of frames that a neighbour runs another release."""
        if not self._other_format or hold.reason not in _UNHEARD:
            return hold
        return replace(hold, text=f"{hold.text}; {self._other_format}: install one release on all robots")

    def _read(
        self, frame: DecodedFrame, neighbours: Neighbours, tick: int, topic: str, notes: list[tuple[int, Raw]]
    ) -> None:
        sender, parts = frame.sender, self._components
        neighbours.update(frame)
        parts.meet(sender)
        bounds: tuple[Raw, ...] = ()
        for received in frame.remarks:
            payload = received.words
            if payload is None:
                parts.hear(sender, frame.tick, received.message)
            elif received.topic == topic:
                notes.append((sender, payload))
            elif received.topic == COME:
                self._requests.note_request(sender, payload, tick)
            elif received.topic == _BOUNDS:
                bounds = (*bounds, payload)
            elif received.topic not in RESERVED:
                parts.hear(sender, frame.tick, received.message)
            else:
                for listener in self.listeners:
                    listener.hear(frame, received.topic, payload)
        if bounds or neighbours.margins.bounds.reports:
            neighbours.hear_bounds(sender, frame.tick, bounds)

    def send(self, shield: Shield, body: Body, decision: TickDecision, topic: str, tick: int) -> bytes:
        """Return this tick's packet, after the shield's step. `topic` is that of the behaviour."""
        admission, neighbours = self._admission, self._neighbours
        substitute = admission.substitute(tick)
        if substitute is not None:
            return substitute
        # Steps of one, because messages alternate by sequence number; but the clock may have been set since the start.
        self.sequence = (tick if tick - self.sequence > self._rate else self.sequence) + 1
        links, tail = neighbours.links, shield.tail
        x, y, z = shield.setpoint if shield.is_placed else (0.0, 0.0, 0.0)  # receivers ignore a computer's position
        if tail is not None and not shield.announcement:  # receivers allow for rounding, except in an announced stop
            tail, (x, y, z) = in_mm(tail), in_mm(shield.setpoint)
        state = (self._own, self.sequence, tick + 1, (x, y, z), in_mm(shield.velocity), links.bitmap, decision.pushing)
        beacon = Frame(*state, (), links.anchor, shield.announcement)
        own = (*neighbours.lease.echo(beacon.tick), *admission.notes(tick), *note(COME, self._requests.payload))
        own = (*own, *self.world.urgent(admission.out))
        if tail is not None:
            own = (packed(Trails((Trail(self._own, tick + 1, x, y, z, tail, body.extra_error, body.adrift),))), *own)
        if neighbours.margins.bounds.reports:
            own = (*own, *neighbours.margins.bounds.note((self._own,)))
        notes = OwnNotes(own, self.world.spare(tick))
        notes.planes = planes_note(shield.planes.newest, (x, y, z), tick + 1)
        for listener in self.listeners:
            listener.say(notes)
        frame = build(beacon, notes, note(topic, decision.note), neighbours, self._components, self._room)
        return self._security.seal(frame)

    def stop(self, hold: Hold | None) -> Hold | None:
        """Return why the robot must stop, given a stop for lack of frames, whose cause may not be the radio."""
        if hold is not None and self._security.disk_fails:
            return Hold(hold.reason, "stopped: its disk cannot store the replay counters of frames; free space on it")
        return self.world.stop(hold)

    def refused(self) -> tuple[tuple[str, int], ...]:
        """Return the number of packets refused since the start, by cause."""
        others = self._components.refused()
        if notices := self._admission.refused():
            others["notice"] = notices
        total = self.inbox.dropped + self._security.refused + sum(others.values())
        if total != self._refused:
            self._refused = total
            self._refusals = refusals(self.inbox.counts, self._security.counts, others)
        return self._refusals
