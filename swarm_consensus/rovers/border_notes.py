"""The note in which a rectangle announces its lane border. See docs/specification/frames.md."""

from __future__ import annotations

import msgspec
from msgspec import Raw

from swarm_consensus.errors import try_decode
from swarm_consensus.network.decoded_frame import BORDER, DecodedFrame, note
from swarm_consensus.network.frame import Count
from swarm_consensus.robot.radio.frame_builder import OwnNotes
from swarm_consensus.robot.radio.listener import FrameListener
from swarm_consensus.safety.rules.rovers.border_rule import BorderRule, LaneBorder

_decoder = msgspec.msgpack.Decoder(tuple[LaneBorder, Count])


class BorderListener(FrameListener):
    def __init__(self, rule: BorderRule) -> None:
        super().__init__()
        self._rule = rule

    def hear(self, frame: DecodedFrame, topic: str, payload: Raw) -> None:
        if topic == BORDER and (said := try_decode(_decoder, payload)) is not None:
            self._rule.hear(frame.sender, *said)

    def say(self, notes: OwnNotes) -> None:
        if (announcement := self._rule.announcement) is not None:
            notes.planes += note(BORDER, msgspec.msgpack.encode(announcement))
