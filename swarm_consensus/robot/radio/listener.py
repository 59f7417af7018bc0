"""How an extension reads and writes the notes of its own topics in frames."""

from __future__ import annotations

from msgspec import Raw
from mypy_extensions import mypyc_attr

from swarm_consensus.network.decoded_frame import DecodedFrame
from swarm_consensus.robot.radio.frame_builder import OwnNotes


@mypyc_attr(allow_interpreted_subclasses=True)
class FrameListener:
    """One that `knows_claims` decides on the frames that mention a territory, which are otherwise refused."""

    def __init__(self, knows_claims: bool = False) -> None:
        self.knows_claims = knows_claims

    def accepts(self, frame: DecodedFrame, tick: int) -> bool:
        """Return whether a frame's states, its echo and its links may be used."""
        return True

    def hear(self, frame: DecodedFrame, topic: str, payload: Raw) -> None:
        """Read a note with a reserved topic, in a frame that is used."""

    def say(self, notes: OwnNotes) -> None:
        """Add to this tick's notes."""
