"""What a robot says in one tick, put together so that it fits into a frame.

The beacon goes always, and with it what systems say each tick in bounded size. Then the behaviour's note and what else
is said each tick; where both are too long they go in turns. Claims of links, sightings and systems share what is left.
"""

from __future__ import annotations

from typing import Final

from msgspec import Raw
from mypy_extensions import i64, mypyc_attr

from swarm_consensus.network.decoded_frame import DecodedFrame
from swarm_consensus.network.frame import LONGEST, ROOM, FrameError, Note, packed
from swarm_consensus.network.frame_writer import FrameWriter
from swarm_consensus.robot.neighbours import Neighbours
from swarm_consensus.robot.part import Priority
from swarm_consensus.robot.parts import Components

WORDS: Final = 720  # bytes, the most that a behaviour may say in a frame: beacon, sightings and values need the rest
_ALWAYS: Final = Priority.ALWAYS
_TURNS: Final = Priority.TURNS
_OFFERED: Final = Priority.OFFERED
_TASK: Final = Priority.TASK
_REST: Final = Priority.REST
_MANY: Final = 2  # bytes that msgpack spends on the length of a list of more than 15 messages


@mypyc_attr(free_list_len=1)
class FrameBuilder:
    """One frame while it is written.

    Parameters
    ----------
    beacon
        What it says without messages.
    room
        Bytes that it may have.
    """

    def __init__(self, beacon: DecodedFrame, room: int = ROOM) -> None:
        to = self._to = FrameWriter()
        to.head()
        to.add(b"\x9a")  # a list of ten
        to.whole(beacon.sender)
        to.whole(beacon.sequence)
        to.whole(beacon.tick)
        to.vector(beacon.position)
        to.vector(beacon.velocity)
        to.bitmap(beacon.held)
        to.truth(beacon.pushing)
        self._place: i64 = len(to)  # of the number of messages, of which there is none so far
        to.many(0)
        last = FrameWriter()
        last.anchor(beacon)
        last.whole(beacon.stays)
        self._last = last.written()
        self._count: i64 = 0
        self.left = int(room - len(to) - len(last) - _MANY)  # bytes for more

    def add(self, messages: tuple[Raw, ...]) -> None:
        """Say these, which fit."""
        for message in messages:
            self._to.add(bytes(message))
            self._count += 1
            self.left -= len(message)

    def offer(self, messages: tuple[Raw, ...], spare: int = 0) -> None:
        """Say these, if they leave so many bytes to spare."""
        if messages and _size(messages) + spare <= self.left:
            self.add(messages)

    def frame(self) -> bytes:
        """Return the bytes for the radio.

        Raises
        ------
        FrameError
            'oversized' if they are too many.
        """
        whole = self._to.frame(self._place, self._count, self._last)
        if len(whole) > LONGEST:
            raise FrameError("oversized")
        return whole


def build(
    beacon: DecodedFrame,
    own: tuple[Raw, ...],
    behaviour: tuple[Raw, ...],
    neighbours: Neighbours,
    parts: Components,
    room: int,
) -> bytes:
    """Return this tick's frame.

    Parameters
    ----------
    beacon
        What the frame says without messages.
    own
        What is said of the robot itself; together with the beacon it fits.
    behaviour
        What the behaviour says to its like; where systems need the same room it is said in every second frame.
    neighbours
        For second-hand news of positions and links.
    parts
        Of the mission's systems.
    room
        Bytes that it may have.
    """
    frame, odd = FrameBuilder(beacon, room), beacon.sequence % 2 == 1
    frame.add(own)
    for said in parts.say(_ALWAYS, frame.left):
        frame.add(said)
    turns = [behaviour, *parts.say(_TURNS, frame.left)]
    for said in turns if odd else reversed(turns):
        frame.offer(said)
    for said in parts.say(_OFFERED, frame.left, later_first=not odd):
        frame.offer(said)
    sightings = neighbours.sightings()
    links = neighbours.link_state.longest + _size(sightings)
    for said in parts.say(_TASK, frame.left - links):
        frame.add(said)
    if frame.left >= links:
        frame.add(neighbours.link_state.claims())
    frame.offer(sightings, spare=parts.lacks() if odd else 0)
    for said in parts.say(_REST, frame.left):
        frame.add(said)
    return frame.frame()


def note(topic: str, words: bytes | None) -> tuple[Raw, ...]:
    """Return what a behaviour says as a message; nothing if it is too long, rather than lose the beacon."""
    return () if words is None or len(words) > WORDS else (packed(Note(topic, Raw(words))),)


def _size(messages: tuple[Raw, ...]) -> int:
    """Return the bytes of messages."""
    total = 0
    for message in messages:
        total += len(message)
    return total
