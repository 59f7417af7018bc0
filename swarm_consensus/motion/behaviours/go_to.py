"""Go-to: each robot moves to its own goal, and then yields to robots that have not arrived.

Robots without a goal follow those that have one (`GradientPropagation`).
"""

from __future__ import annotations

from typing import Annotated, TypeAlias

import msgspec
import numpy as np
from msgspec import Meta
from msgspec.structs import replace

from swarm_consensus.errors import try_decode
from swarm_consensus.motion.behaviour import Briefing, PreferredVelocity, Situation, behaviour
from swarm_consensus.motion.behaviours.common.chase import Chase, is_near
from swarm_consensus.motion.behaviours.common.goal_seeking import go_to

KEPT_S = 1.0  # lifetime of a neighbour's hop count
REST = 0.1  # m/s, speed below which a robot has stopped
Links: TypeAlias = Annotated[int, Meta(ge=0, le=256)]  # hops to an informed robot; 0 for that robot itself
_decoder = msgspec.msgpack.Decoder(Links)


@behaviour("go_to")
class GoTo:
    """Move to the goal or, without one, follow the robots that have one."""

    def __init__(self, briefing: Briefing) -> None:
        self._gradient = GradientPropagation(briefing)

    def __call__(self, situation: Situation) -> PreferredVelocity:
        self._gradient.update(situation)
        if situation.goal is None:
            return self._gradient.follow(situation)
        preferred, note = go_to(situation, situation.goal), self._gradient.note()
        return preferred if note is None else replace(preferred, note=note)


class GradientPropagation:
    """One robot's table of its neighbours' hop counts.

    An informed robot announces hop count 0 when it receives a note from an uninformed one. Every other robot announces
    its hop count to the nearest informed robot and follows a neighbour with a lower count, so the informed robots need
    not be known in advance. Counts expire: if no informed robot is left, they grow to the swarm size and all robots
    stop.
    """

    def __init__(self, briefing: Briefing) -> None:
        self._count = briefing.count
        self._kept = round(KEPT_S / briefing.period)
        self._chase = Chase(briefing)
        self._hops: dict[int, tuple[int, int]] = {}  # by robot: tick of reception and hop count
        self._followed: int | None = None

    def update(self, situation: Situation) -> None:
        """Expire old counts and read the new notes. Call this first in each tick."""
        self._count, oldest = max(self._count, situation.count), situation.tick - self._kept
        self._hops = {robot: (tick, links) for robot, (tick, links) in self._hops.items() if tick > oldest}
        for robot, payload in situation.notes:
            if (links := try_decode(_decoder, payload)) is not None:
                self._hops[robot] = situation.tick, links

    def note(self) -> bytes | None:
        """Return the note of an informed robot: hop count 0, if some neighbour is uninformed."""
        return msgspec.msgpack.encode(0) if any(links for _, links in self._hops.values()) else None

    def follow(self, situation: Situation) -> PreferredVelocity:
        """Follow a linked neighbour that is nearer to an informed robot, or stop if there is none."""
        # with a base, consider unlinked robots too: a robot that followed only links would get stuck at the base
        known = situation.linked if situation.base is None else np.ones_like(situation.linked)
        near = [(self._links_of(int(situation.others[k])), k) for k in np.flatnonzero(known).tolist()]
        least = min([links for links, _ in near], default=self._count)
        encoded = msgspec.msgpack.encode(min(least + 1, self._count))
        if least >= self._count:
            return PreferredVelocity(np.zeros_like(situation.position), arrived=True, note=encoded)
        row = self._choose(situation, [k for links, k in near if links == least])
        velocity = self._chase.velocity(situation, row)
        if is_near(situation, row) and float(np.linalg.norm(situation.other_velocity[row])) <= REST:
            return PreferredVelocity(velocity, arrived=True, note=encoded)
        return PreferredVelocity(
            velocity, arrived=False, pushing=True, left=float(situation.distance[row]), note=encoded
        )

    def _links_of(self, robot: int) -> int:
        known = self._hops.get(robot)
        return self._count if known is None else known[1]

    def _choose(self, situation: Situation, rows: list[int]) -> int:
        """Return the row of the neighbour already followed if it is a candidate, else of the nearest candidate."""
        for row in rows:
            if situation.others[row] == self._followed:
                return row
        row = min(rows, key=situation.distance.item)
        self._followed = int(situation.others[row])
        return row
