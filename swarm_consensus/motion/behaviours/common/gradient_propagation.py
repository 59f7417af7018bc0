"""Going along with those who know where to: what a robot does that was told no goal, while some others were.

Who knows a goal and hears one that does not says so. The others say how many links they are away from one who knows,
by what their neighbours say, and each follows a neighbour that is nearer. So all stream after the few who know, and
nobody needs to be told beforehand who these are. What is not repeated is forgotten, so that the count grows past the
number of robots, and all stay where they are, once nobody knows a goal any more.
"""

from __future__ import annotations

from typing import Annotated, TypeAlias

import msgspec
import numpy as np
from msgspec import Meta

from swarm_consensus.errors import UNREADABLE
from swarm_consensus.motion.behaviour import Briefing, PreferredVelocity, Situation
from swarm_consensus.motion.behaviours.common.chase import Chase, is_near

KEPT_S = 1.0  # for which what a neighbour said counts
REST = 0.1  # m/s: who is slower has stopped
Links: TypeAlias = Annotated[int, Meta(ge=0, le=256)]  # from one who knows a goal: 0 says that it does itself
_decoder = msgspec.msgpack.Decoder(Links)


class GradientPropagation:
    """What one robot knows of who knows.

    Parameters
    ----------
    briefing
        Of the robot.
    """

    def __init__(self, briefing: Briefing) -> None:
        self._count = briefing.count
        self._kept = round(KEPT_S / briefing.period)
        self._chase = Chase(briefing)
        self._said: dict[int, tuple[int, int]] = {}  # by robot, with the tick at which it was heard
        self._followed: int | None = None

    def update(self, situation: Situation) -> None:
        """Take in what others said since the last tick; to be called first."""
        oldest = situation.tick - self._kept
        self._said = {robot: (tick, links) for robot, (tick, links) in self._said.items() if tick > oldest}
        for robot, words in situation.notes:
            try:
                self._said[robot] = situation.tick, _decoder.decode(words)
            except UNREADABLE:
                continue  # of another version, or no word at all

    def words(self) -> bytes | None:
        """Return what one who knows a goal is to say: that it does, if somebody does not."""
        return msgspec.msgpack.encode(0) if any(links for _, links in self._said.values()) else None

    def follow(self, situation: Situation) -> PreferredVelocity:
        """Come along behind a linked neighbour that is nearer to one who knows; without one, stay."""
        # who comes to a base would stay there if it followed only who holds a link to it
        heard = situation.linked if situation.base is None else np.ones_like(situation.linked)
        near = [(self._links_of(int(situation.others[k])), k) for k in np.flatnonzero(heard).tolist()]
        least = min([links for links, _ in near], default=self._count)
        said = msgspec.msgpack.encode(min(least + 1, self._count))
        if least >= self._count:
            return PreferredVelocity(np.zeros_like(situation.position), arrived=True, note=said)
        place = self._choose(situation, [k for links, k in near if links == least])
        velocity = self._chase.velocity(situation, place)
        if is_near(situation, place) and float(np.linalg.norm(situation.other_velocity[place])) <= REST:
            return PreferredVelocity(velocity, arrived=True, note=said)
        return PreferredVelocity(
            velocity, arrived=False, pushing=True, left=float(situation.distance[place]), note=said
        )

    def _links_of(self, robot: int) -> int:
        heard = self._said.get(robot)
        return self._count if heard is None else heard[1]

    def _choose(self, situation: Situation, places: list[int]) -> int:
        """Stay with the neighbour that was followed if it will do, else take the nearest."""
        for place in places:
            if situation.others[place] == self._followed:
                return place
        place = min(places, key=situation.distance.item)
        self._followed = int(situation.others[place])
        return place
