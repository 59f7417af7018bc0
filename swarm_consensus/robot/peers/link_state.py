"""Link-state flooding: each robot's view of all maintained links, and the algebraic connectivity of that graph.

Each frame lists the sender's maintained links, which change only at the end of an epoch (`motion.topology`). The
advertisement "robot j maintains these links in epoch e" therefore holds for the whole epoch, whichever robot relays it.
Robots relay them on demand (`relay_schedule`), and a later epoch replaces an earlier one. A wave of advertisements
crosses a sparse swarm at about one hop per tick. A lost one is repaired by a repetition or by the next epoch.

Each robot computes lambda_2 of the graph of links that *both* ends maintain, without the lost robots. The result is
exact for what it knows. It is None until all advertisements are known, and while one is older than `lost_after`. No
safety guarantee depends on it.

The usual method is power iteration with averaging in between (P. Yang et al., "Decentralized estimation and control of
graph connectivity for mobile sensor networks", Automatica 46, 2010). It sends fewer bytes, but its error shrinks only
by (1 - a lambda_3) / (1 - a lambda_2) per step, with a < 2 / lambda_n. On a path of 20 robots (lambda_2 = 0.025,
lambda_3 = 0.098, lambda_n < 4), each step leaves over 96 % of the error, not counting the averaging. Packet loss also
biases the averages.
"""

from __future__ import annotations

import math
from collections.abc import Sequence
from functools import lru_cache
from typing import Final

import numpy as np
from librt.vecs import vec
from msgspec import Raw
from mypy_extensions import i64

from swarm_consensus.graph import algebraic_connectivity
from swarm_consensus.motion.deadlock.homotopy import Network
from swarm_consensus.network.decoded_frame import DecodedFrame
from swarm_consensus.network.frame import ROBOTS, LinkClaim, LinkClaims, packed
from swarm_consensus.robot.peers.relay_schedule import RelaySchedule
from swarm_consensus.safety.known_places import ROWS
from swarm_consensus.safety.link_obstruction import Anchor
from swarm_consensus.utilities.arrays import Array

PER_FRAME: Final = 6  # advertisements per frame: those of 100 robots are all relayed within an epoch of 20 ticks
ROOM: Final = 140  # their byte budget per frame, for any swarm size
ANCHORED: Final = 238  # the same if they carry anchors
AROUND: Final = 10  # bytes of message overhead
_FRAMING: Final = 10  # bytes of an advertisement without its bitmap, up to epoch 2^32
_ANCHOR: Final = 16  # bytes of an anchor, at most
_LATE: Final = 12  # frames for which an advertisement of a past epoch is still relayed
_UNHEARD: Final = -1
_NEVER: Final = 2**60  # epoch of this robot and of unused indices, so that no advertisement is newer


class LinkState:
    """One robot's table of link advertisements.

    Parameters
    ----------
    own, count
        Its robot index, and the size of the roster.
    epoch
        Length of an epoch, ticks.
    lost_after
        Age at which an advertisement expires, ticks.
    every
        Minimum ticks between two estimates. They fall near the end of an epoch, when all robots know the same graph,
        and are staggered so that not all robots compute in one tick.
    anchored
        Whether advertisements carry the robot's position at the start of the epoch.
    marked
        Whether they have a second bit for each robot, which marks an obstructed link.
    """

    def __init__(
        self,
        own: int,
        count: int,
        epoch: int,
        lost_after: int,
        every: int,
        anchored: bool = False,
        marked: bool = False,
    ) -> None:
        self.lambda2: float | None = 0.0 if count == 1 else None  # None: unknown
        self._own = own
        self._count: i64 = count
        self._length: i64 = epoch
        self._lost_after = lost_after
        self._every = epoch * math.ceil(every / epoch)
        self._phase = epoch - 1 - own % max(epoch // 4, 1)  # by then the epoch's advertisements have spread
        self._due = 0  # tick of the next estimate
        self._width = ((2 * count if marked else count) + 7) // 8  # bytes of a bitmap
        self._anchored = anchored
        self._most = _per_frame(self._width, anchored)
        self.longest = (ANCHORED if anchored else ROOM) + AROUND  # bytes of a message of advertisements
        # Epoch of each robot's newest advertisement; contiguous, since a tick reads it hundreds of times.
        self.epochs: vec[i64] = vec[i64]([_UNHEARD] * count + [_NEVER] * (ROBOTS - count))
        self.epochs[own] = _NEVER
        self._claims = [LinkClaim(robot, 0, b"", None) for robot in range(count)]
        self._relay = RelaySchedule(own)
        self._is_served: vec[bool] = vec[bool]([True] * ROWS)  # whether every neighbour has had each
        self._epoch: i64 = 0  # the present one
        self._lost: Sequence[int] = ()  # their last advertisements tell a newcomer how far they may have moved
        self.network: Network | None = None  # the known graph, if advertisements carry anchors

    def grow(self) -> None:
        """Append a robot."""
        robot = int(self._count)
        self._count = robot + 1
        self._width = max(self._width, robot // 8 + 1)
        self.epochs[robot], self._most = _UNHEARD, _per_frame(self._width, self._anchored)
        self._claims.append(LinkClaim(robot, 0, b"", None))
        self.network = None

    def note_frame(self, frame: DecodedFrame) -> None:
        """Record the links of an accepted frame's sender, and the advertisements that it wants."""
        epoch = (frame.tick - 1) // self._length
        self._relay.hear(frame.sender, frame.wants_claims)
        if epoch > self.epochs[frame.sender] and len(frame.held) <= self._width:
            anchor = frame.anchor if self._anchored else None
            self._learn(LinkClaim(frame.sender, epoch, frame.held, anchor), frame.sender)

    def take_in(self, frame: DecodedFrame) -> list[LinkClaim]:
        """Record the advertisements that a frame relays, and return the new ones."""
        epoch: i64 = (frame.tick - 1) // self._length
        new: list[LinkClaim] = []
        for claim in frame.claims:
            known: i64 = self.epochs[claim.robot]
            if known < claim.epoch <= epoch and self._is_fit(claim):  # a later epoch cannot be known yet
                self._learn(claim, frame.sender)
                new.append(claim)
            elif known == claim.epoch:
                self._relay.overhear(claim.robot)
        return new

    def _is_fit(self, claim: LinkClaim) -> bool:
        """Refuse an advertisement that is longer than necessary: relaying it would displace others."""
        return len(claim.held) <= self._width and (self._anchored or claim.anchor is None)

    def _learn(self, claim: LinkClaim, source: i64) -> None:
        robot = claim.robot
        self.epochs[robot], self._claims[robot], self._is_served[robot] = claim.epoch, claim, False
        self._relay.learn(robot, source)

    def wants(self) -> list[int]:
        """Return the robots whose advertisement of this epoch must come through a relay.

        On a long chain each arrives after its epoch. A pause in the request then acknowledges it.
        """
        relay, wanted = self._relay, []
        for robot in range(self._count):
            if self.epochs[robot] >= self._epoch or relay.is_neighbour(robot):
                continue
            if self._is_served[robot] or 2 * relay.age(robot) >= self._length:
                wanted.append(int(robot))
        return wanted

    def claims(self) -> tuple[Raw, ...]:
        """Return the advertisements that this frame relays, as a message; none if no neighbour wants any."""
        chosen = self._relay.choose(self._most, self._is_news)
        for robot in range(self._count):
            if not self._is_served[robot] and self.epochs[robot] >= self._epoch:
                self._is_served[robot] = not self._relay.wanted >> int(robot) & 1
        return (packed(LinkClaims(tuple([self._claims[robot] for robot in chosen]))),) if chosen else ()

    def _is_news(self, robot: int) -> bool:
        """Return whether a neighbour that asks for a robot's advertisement is likely to lack the one known here."""
        if robot >= self._count or self.epochs[robot] == _UNHEARD:
            return False
        is_late = not self._is_served[robot] and self._relay.age(robot) < _LATE
        return self.epochs[robot] >= self._epoch or is_late or robot in self._lost

    def look(self, tick: int, maintained: bytes, dead: Sequence[int], anchor: Anchor = (0, 0, 0)) -> None:
        """Update the estimate if it is due.

        `maintained` is the bitmap of this robot's maintained links and `anchor` its anchor; `dead` are the lost robots.
        """
        self._epoch = tick // self._length
        self._lost = dead
        if tick < self._due:
            return
        self._due = tick + 1 + (self._phase - tick - 1) % self._every
        self._claims[self._own] = LinkClaim(self._own, tick // self._length, maintained, anchor)
        rows = b"".join([claim.held.ljust(self._width, b"\0") for claim in self._claims])
        links, bits = _mutual(rows, self._count, tuple(dead))
        if self._anchored:
            self.network = Network(links, self._places())
        oldest = max((tick - self._lost_after) // self._length, 0)
        for robot in range(self._count):
            if self.epochs[robot] < oldest and robot not in dead:
                self.lambda2 = None
                return
        self.lambda2 = _connectivity(bits, self._count, tuple(dead))

    def unlinked(self) -> list[int]:
        """Return the robots to which no path of links leads in `network`."""
        if self.network is None:
            return []
        reached = [self._own]
        for robot in reached:
            reached += [other for other in np.flatnonzero(self.network.links[robot]).tolist() if other not in reached]
        return [robot for robot in range(int(self._count)) if robot not in reached]

    def _places(self) -> Array:
        """Return the anchors of all robots, (n, 3) m; NaN if unknown."""
        return np.asarray(0.001 * np.array([claim.anchor or (math.nan,) * 3 for claim in self._claims], dtype=float))


def _per_frame(width: int, anchored: bool) -> int:
    """Return how many advertisements with bitmaps of `width` bytes a frame relays."""
    room, each = (ANCHORED, _FRAMING + _ANCHOR) if anchored else (ROOM, _FRAMING)
    return max(min(PER_FRAME, room // (width + each)), 1)


@lru_cache(maxsize=256)  # links seldom change, and robots of one process mostly know the same graph
def _mutual(rows: bytes, count: int, dead: tuple[int, ...]) -> tuple[Array, bytes]:
    """Return the links that both ends advertise, without lost robots, as an adjacency matrix (n, n) and as bits.

    `rows` is the concatenation of all robots' bitmaps, of equal length.
    """
    table = np.frombuffer(rows, dtype=np.uint8).reshape(count, -1)
    advertised = np.unpackbits(table, axis=1, count=count, bitorder="little").astype(bool)
    links = advertised & advertised.T
    np.fill_diagonal(links, False)
    gone = list(dead)
    links[gone] = links[:, gone] = False
    adjacency = links.astype(float)
    adjacency.flags.writeable = False  # the cache shares it
    return adjacency, np.packbits(links).tobytes()


@lru_cache(maxsize=256)
def _connectivity(bits: bytes, count: int, dead: tuple[int, ...]) -> float:
    """Return the algebraic connectivity of the result of `_mutual`, without the lost robots."""
    links = np.unpackbits(np.frombuffer(bits, dtype=np.uint8), count=count * count).reshape(count, count)
    living = [robot for robot in range(count) if robot not in dead]
    return algebraic_connectivity(links[np.ix_(living, living)].astype(float))
