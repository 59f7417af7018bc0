"""When within a tick a robot sends its frame.

All robots tick at the same instants. If they also sent then, they would contend for the channel in the first
milliseconds of the period and leave the rest unused.
"""

from __future__ import annotations

SPREAD = 0.9  # periods; the rest is left for the frame to arrive before the receiver's next tick
_MASK = 2**64 - 1


def phase(robot: int, tick: int) -> float:
    """Return the delay from the start of `tick` until the robot with this index sends, in periods, in [0, `SPREAD`).

    The delay is a hash (SplitMix64's finaliser), uniform and independent between robots and between ticks. With
    fixed delays, two senders that cannot hear each other would collide in every tick once they collide in one.
    A receiver can compute the delay from a frame's sender and tick.
    """
    mixed = ((tick << 16) + robot + 1) * 0x9E3779B97F4A7C15 & _MASK
    mixed = (mixed ^ mixed >> 30) * 0xBF58476D1CE4E5B9 & _MASK
    mixed = (mixed ^ mixed >> 27) * 0x94D049BB133111EB & _MASK
    return SPREAD * ((mixed ^ mixed >> 31) >> 32) / 2**32
