"""Imposes a simulated radio on the frames that a real robot receives. See docs/specification/airtime.md."""

from __future__ import annotations

import math
from collections.abc import Iterable, Sequence
from dataclasses import replace

import numpy as np

from swarm_consensus.network.channel import REORDER_PERIODS, Channel, ChannelModel, Outage
from swarm_consensus.network.frame import Frame, FrameError, decode
from swarm_consensus.network.seal import inside
from swarm_consensus.utilities.arrays import Array

MOST_HELD = 4096  # frames that wait for their delay; further ones are lost
RECENT_S = 3.0  # for which a sender counts as heard; the window of the preflight measurements
_SLOTS = 15  # frames per transmission on the channel, whose work grows with the square of this number
_EARLIEST = 2  # ticks by which a frame may be ahead; an inbox refuses earlier ones


class RadioEmulator:
    """One robot's receiver on a `Channel`, whose node 0 is the robot and whose other nodes are the received frames.

    Range and walls are judged between two setpoints: that in the received frame, and that in the robot's own last one.
    Frames are neither authenticated nor changed here. A forged one therefore has no effect on any other, short of a
    flood, and the robot refuses it as usual.

    Parameters
    ----------
    model
        The radio. Its partitions and its airtime are ignored.
    own
        The robot's index.
    rng
        Must not be used for anything else.
    description
        The radio in words, for the robot's status.
    """

    def __init__(self, model: ChannelModel, own: int, rng: np.random.Generator, description: str = "") -> None:
        loss = np.ones((_SLOTS + 1, _SLOTS + 1))
        loss[:, 0] = 0.0
        only_to_the_robot = Outage(-math.inf, math.inf, np.zeros(_SLOTS + 1, dtype=int), loss)
        self._channel = Channel(replace(model, partitions=(only_to_the_robot,), wifi=None), rng)
        self._alive = np.ones(_SLOTS + 1, dtype=bool)
        self._own = own
        self._period = model.period
        self._longest = math.ceil((model.delay + model.jitter) / model.period + REORDER_PERIODS) + 1  # ticks of delay
        self._position: tuple[float, float, float] | None = None  # m; None until the robot has sent a frame
        self._tick = 0  # of the last `receive`
        self._now = 0  # the channel's tick, which stays small: Unix time is too coarse for its rounding
        self._heard: dict[int, int] = {}  # by sender, the last tick in which one of its frames was passed on
        self._has_judged = False  # the last `receive` had a position
        self.description = description

    @property
    def held(self) -> int:
        """The number of frames that wait for their delay."""
        return self._channel.in_flight

    def hears(self, sender: int) -> bool:
        """Return whether a frame of a robot has been passed on in the last `RECENT_S`."""
        return (self._tick - self._heard.get(sender, -math.inf)) * self._period <= RECENT_S

    def note_sent(self, packet: bytes) -> None:
        """Take the robot's position from a packet that it sends."""
        if (frame := _frame_in(packet)) is not None:
            self._position = frame.position

    def receive(self, packets: Iterable[bytes], tick: int, measured: Array | None = None) -> list[bytes]:
        """Take the packets that have arrived since the last call, and return those that the robot gets in this tick.

        Only other robots' frames are dropped or delayed. Their delay counts from the tick in which they were sent.
        The `measured` position, (3,) m, serves until the robot has sent a frame. With neither, it gets all frames.
        """
        position = measured if self._position is None else np.array(self._position)
        if position is not None and not self._has_judged:  # it has heard senders that may be out of range
            self._heard.clear()
        self._has_judged = position is not None
        self._now += min(tick - self._tick, self._longest + _EARLIEST)
        self._tick = tick
        passed: list[bytes] = []
        by_age: dict[int, list[tuple[bytes, Frame]]] = {}  # ticks since the end of the sender's period
        for packet in packets:
            frame = _frame_in(packet)
            if frame is None or frame.sender == self._own or frame.tick > tick + _EARLIEST:
                passed.append(packet)  # a delay would hide that the sender's clock is ahead
            elif position is not None:
                by_age.setdefault(min(tick - frame.tick, self._longest), []).append((packet, frame))
            else:
                passed.append(packet)
                self._heard[frame.sender] = tick
        room = MOST_HELD - self.held
        for age, frames in sorted(by_age.items(), reverse=True):
            admitted = frames[: max(room, 0)]
            room -= len(admitted)
            for first in range(0, len(admitted), _SLOTS):
                self._transmit(admitted[first : first + _SLOTS], position, self._now - age - 1)
        delivered = self._channel.deliver(self._now * self._period, self._alive)[0]
        self._heard |= {decode(inside(packet)).sender: tick for packet in delivered}
        return passed + delivered

    def _transmit(self, frames: Sequence[tuple[bytes, Frame]], own: Array | None, tick: int) -> None:
        packets: list[bytes | None] = [None] * (_SLOTS + 1)
        position = np.zeros((_SLOTS + 1, 3))
        position[0] = own
        for slot, (packet, frame) in enumerate(frames, 1):
            packets[slot] = packet
            position[slot] = frame.position
        self._channel.send(tick * self._period, packets, position, self._alive)


def _frame_in(packet: bytes) -> Frame | None:
    try:
        return decode(inside(packet))
    except FrameError:
        return None
