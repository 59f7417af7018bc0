"""Where a team has been. Its links held on that way, so it can always go back. Points are x + iy, m."""

from __future__ import annotations

from collections import deque
from collections.abc import Mapping
from itertools import islice

import numpy as np

from swarm_consensus.motion.mapping.tiles import Points

STEP = 0.6  # m that some robot moves between two entries
KEPT = 100  # entries


class TeamHistory:
    def __init__(self) -> None:
        self._entries: deque[Mapping[int, complex]] = deque(maxlen=KEPT)  # the newest first

    def add(self, places: Mapping[int, complex]) -> None:
        """Note the places of all robots, if one has moved far enough."""
        if not self._entries or max(_distances(places, self._entries[0]), default=STEP) >= STEP:
            self._entries.appendleft(places)

    def way_back(self, places: Mapping[int, complex], steps: int) -> dict[int, Points] | None:
        """Return each robot's place and up to `steps` earlier ones; None if the history ends here.

        The entries that the team has gone back through are dropped.
        """
        offsets = [sum(_distances(places, entry)) for entry in islice(self._entries, steps)]
        for _ in range(int(np.argmin(offsets)) if offsets else 0):
            self._entries.popleft()
        earlier = list(islice(self._entries, 1, steps + 1))
        if not earlier:
            return None
        return {
            robot: np.array([place, *[entry[robot] for entry in earlier if robot in entry]])
            for robot, place in places.items()
        }


def _distances(places: Mapping[int, complex], entry: Mapping[int, complex]) -> list[float]:
    return [abs(place - entry[robot]) for robot, place in places.items() if robot in entry]
