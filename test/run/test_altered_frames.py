"""A short run of bench/campaigns/altered_frames.py: no corruption of received frames makes a tick raise."""

from __future__ import annotations

import numpy as np
import pytest
from experiments import altered_frames
from experiments.altered_frames import Deceived, broken

from swarm_consensus.network.frame import Frame, FrameError, Sighting, Sightings, encode, packed, read
from swarm_consensus.robot.messages import TickInput, TickOutput

WORLDS = ("bundle", "captured", "dismissed", "docks", "informed", "jobs", "maze", "plume")
NEWS = packed(Sightings((Sighting(4, 90, 1.0, 2.0, 0.1), Sighting(5, 91, 1.5, -2.0, 0.1))))
FRAME = encode(Frame(3, 100, 101, (1.0, 2.0, 0.1), (0.1, 0.0, 0.0), b"\x06", False, (NEWS,), (1000, 2000, 100)))


@pytest.mark.release
@pytest.mark.parametrize("world", WORLDS)
def test_altered_frames_never_make_a_tick_raise(world: str) -> None:
    assert broken(world, 0, 2.0) == ""


def test_altered_frames_differ_and_most_are_still_read() -> None:
    rng = np.random.default_rng(0)
    frames = [altered_frames.altered(rng, FRAME) for _ in range(500)]
    assert sum(frame != FRAME for frame in frames) > 450
    read_at_all = 0
    for frame in frames:
        try:
            read(frame)
        except FrameError:
            continue
        read_at_all += 1
    assert read_at_all > 250


@pytest.mark.parametrize("data", [b"", b"SC", b"SC\x01\x00\x01\xc0", b"SC\x01\x00\x01\x90", b"garbage"])
def test_non_frame_is_left_unchanged(data: bytes) -> None:
    assert altered_frames.altered(np.random.default_rng(0), data) == data


def test_tick_that_raises_is_reported_with_its_location() -> None:
    class Brittle(Deceived):
        def tick(self, tick_input: TickInput, *, report: bool = True) -> TickOutput:
            return super().tick(tick_input, report=report) if tick_input.tick < 5 else [][tick_input.tick]

    assert broken("swap", 0, 1.0, Brittle).startswith("IndexError in test_altered_frames.py, line ")
