"""Thins out a flood where robots are dense, so that its cost does not grow with their number.

A robot with many neighbours announces whom it receives. For the sender of a parcel, a robot then knows how many others
can pass it on to each of its neighbours. It forwards with the probability that gives the worst served one `RELAYS`
copies. A robot that bridges two groups, or has a neighbour that announces nothing, thus always forwards.

An announcement lists the frames of a single tick. Unreliable links are often missing from it, so more robots forward
as packet loss rises.
"""

from __future__ import annotations

from typing import Final

DENSE: Final = 16  # neighbours from which a robot announces them
RELAYS: Final = 5
CONFIRMED: Final = 2  # other robots that must be heard passing a parcel on, for it not to be repeated
_GOLDEN: Final = 0.6180339887498949  # its multiples are spread evenly modulo 1


class Neighbourhood:
    """The neighbours of the robot `own`, and theirs. A neighbour counts for `fresh` ticks after its last frame."""

    def __init__(self, own: int, fresh: int) -> None:
        self.heard_at: dict[int, int] = {}  # by neighbour: tick of its last frame
        self._own = own
        self._fresh = fresh
        self._announced: dict[int, tuple[int, int]] = {}  # by robot: the bitmap of its neighbours, and the tick
        self._shares: dict[int, float] = {}  # cache of `share`
        self._tick = 0

    def begin(self, tick: int) -> None:
        self._tick = tick
        if (tick + self._own) % (self._fresh // 2) == 0:
            self._shares.clear()

    def neighbours(self) -> list[int]:
        oldest = self._tick - self._fresh
        return [robot for robot, tick in self.heard_at.items() if tick >= oldest]

    def announcement(self) -> bytes:
        """Return the bitmap to send in this tick, or b''."""
        if (self._tick + self._own) % (self._fresh // 2) or len(self.neighbours()) < DENSE:
            return b""
        bits = sum([1 << robot for robot, tick in self.heard_at.items() if tick == self._tick])
        self._announced[self._own] = bits, self._tick
        return bits.to_bytes((bits.bit_length() + 7) // 8, "little")

    def note_announcement(self, robot: int, bitmap: bytes) -> None:
        self._announced[robot] = int.from_bytes(bitmap, "little"), self._tick

    def share(self, sender: int) -> float:
        """Return the share of a sender's floods that this robot must forward."""
        share = self._shares.get(sender)
        if share is None:
            reached = self._neighbours_of(sender)
            others = self.neighbours() if reached else []
            helpers = min([(reached & self._neighbours_of(robot)).bit_count() for robot in others], default=0)
            share = self._shares[sender] = RELAYS / max(helpers, RELAYS)
        return share

    def has_turn(self, sender: int, draw: int) -> bool:
        """Return whether to forward a flood from a sender. `draw` depends on the parcel, and not on the robot."""
        return (self._own + draw % 9973) * _GOLDEN % 1.0 < self.share(sender)

    def unserved(self, senders: set[int]) -> list[int]:
        """Return the neighbours that are neither among the senders of a parcel, nor receive several of them."""
        bits = sum([1 << robot for robot in senders])
        others = [robot for robot in self.neighbours() if robot not in senders]
        return [robot for robot in others if (self._neighbours_of(robot) & bits).bit_count() < CONFIRMED]

    def _neighbours_of(self, robot: int) -> int:
        bits, tick = self._announced.get(robot, (0, 0))
        return bits if tick >= self._tick - 4 * self._fresh else 0  # eight announcements, since any may be lost
