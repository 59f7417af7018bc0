"""Which other robots have a position, in lists that change only when one first appears, is lost or returns."""

from __future__ import annotations

from collections.abc import Iterable

from swarm_consensus.safety.known_places import KnownPlaces
from swarm_consensus.safety.lost_robots import LostRobots


class PeerCensus:
    """Lists and bitmaps of robot indices, without the robot's `own`.

    Attributes
    ----------
    heard, running
        The robots that have a state, and those of them that are not lost.
    placed
        The robots whose position is known or assumed.
    unknown
        The robots that may be anywhere, failed or not.
    heard_bits
        The robots that have a state, or need none.
    is_current
        False if `take` is due.
    """

    def __init__(self, own: int) -> None:
        self._own = own
        self.heard: list[int] = []
        self.running: list[int] = []
        self.placed: tuple[int, ...] = ()
        self.unknown: tuple[int, ...] = ()
        self.heard_bits = 0
        self.lost_bits = 0
        self.is_current = False

    def take(self, places: KnownPlaces, silent: LostRobots, lost: tuple[int, ...]) -> None:
        self.heard = []
        self.running = []
        unknown: list[int] = []
        for robot in range(int(places.count)):
            if robot == self._own:
                continue
            if places.ticks[robot] >= 0:
                self.heard.append(robot)
                if robot not in lost:
                    self.running.append(robot)
            elif robot in silent.accounted or robot in silent.computers:
                self.heard_bits |= 1 << robot
            elif robot not in silent.absent:
                self.heard_bits &= ~(1 << robot)
                unknown.append(robot)
        self.placed = (*self.heard, *silent.absent)
        self.unknown = tuple(unknown)
        self.lost_bits = bits_of(lost)
        self.is_current = True


def bits_of(robots: Iterable[int]) -> int:
    """Return a bitmap of robot indices."""
    bits = 0
    for robot in robots:
        bits |= 1 << robot
    return bits
