r"""What one robot knows of the whole swarm's links, and the algebraic connectivity of the network that they make.

Every robot says in each frame whose links it holds, and that changes only where an epoch ends (`motion.holding`). So a
claim "in epoch e robot j holds these" is true for all of the epoch, whoever repeats it. Robots pass on the claims they
learnt, newest knowledge first, each a few times; a claim of a later epoch replaces an earlier one. In an epoch of 20
ticks a wave of new claims so crosses the swarm in about a tick a hop, and what is lost on the way comes with a
repetition or with the next epoch's wave.

From the table each robot computes lambda_2 of the graph of links that *both* ends hold, among those it does not presume
dead: exact for what it knows. The estimate is None, not a guess, until the claims of all of them are known, and again
when one is older than `lost_after`. No safety rests on it.

The usual way, power iteration on the robots' values with averages in between (P. Yang et al., "Decentralized estimation
and control of graph connectivity for mobile sensor networks", Automatica 46, 2010), sends fewer bytes, but it turns
towards the second eigenvector by a factor of (1 - a lambda_3) / (1 - a lambda_2) a step, a < 2 / lambda_n. On a path of
20, lambda_2 = 0.025, lambda_3 = 0.098, lambda_n < 4, each step leaves more than 96 % of the error, before what averages
cost; and a lost message changes what is averaged.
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

from swarm_consensus.arrays import Array, Numbers
from swarm_consensus.graph import algebraic_connectivity
from swarm_consensus.motion.deadlock.homotopy import Network
from swarm_consensus.motion.topology.link_obstruction import Anchor
from swarm_consensus.network.decoded_frame import DecodedFrame, LinkAdvertisement
from swarm_consensus.network.frame import ROBOTS
from swarm_consensus.network.frame_writer import FrameWriter

PER_FRAME: Final = 6  # claims in a frame: in a swarm of 100 they all go round within an epoch of 20 ticks
ROOM: Final = 140  # bytes of a frame that they may take, whatever the size of the swarm
ANCHORED: Final = 238  # the same where they tell anchors
AROUND: Final = 10  # bytes of a message of them beside the claims
TOLD: Final = 6  # times that a claim is passed on: with two, 30 % of loss keep a path of 20 from ever knowing
_FRAMING: Final = 10  # bytes of a claim beside its bitmap, up to epoch 2^32
_ANCHOR: Final = 16  # bytes of an anchor, wherever it is
_UNHEARD: Final = -1
_NEVER: Final = 2**60  # an epoch: of the robot itself, and of those that there are not, no claim is news


class _Queue:
    """Whole numbers, first in, first out, of which it has room for so many; it makes no object of each."""

    def __init__(self, room: int) -> None:
        self._ring: vec[i64] = vec[i64]([0] * room)
        self._first: i64 = 0
        self.count: i64 = 0

    @property
    def is_full(self) -> bool:
        """Whether there is no room for one more."""
        return self.count == len(self._ring)

    def put(self, number: i64) -> None:
        """Add one at the end."""
        self._ring[(self._first + self.count) % len(self._ring)] = number
        self.count += 1

    def take(self) -> i64:
        """Take away the first, and return it."""
        number = self._ring[self._first]
        self._first = (self._first + 1) % len(self._ring)
        self.count -= 1
        return number


class LinkState:
    """One robot's table of who says to hold which links.

    Parameters
    ----------
    own
        Its place in the roster.
    count
        Number of robots n in the roster.
    epoch
        Length of an epoch, ticks.
    lost_after
        Age from which on a claim is not relied upon, ticks.
    every
        Ticks between two looks at the estimate, at least. They come towards the end of an epoch, when all know the same
        network, and in turns, so that not all compute in one tick.
    anchored
        Whether claims are passed on with the place where the robot was as the epoch began.
    """

    def __init__(self, own: int, count: int, epoch: int, lost_after: int, every: int, anchored: bool = False) -> None:
        self.lambda2: float | None = 0.0 if count == 1 else None  # of the held links; None: not known
        self._own = own
        self._count: i64 = count
        self._length: i64 = epoch
        self._lost_after = lost_after
        self._every = epoch * math.ceil(every / epoch)
        self._phase = epoch - 1 - own % max(epoch // 4, 1)  # by then the epoch's claims went round
        self._due = 0  # tick of the next look
        self._width = (count + 7) // 8  # bytes of a bitmap
        self._anchored = anchored
        room, each = (ANCHORED, _FRAMING + _ANCHOR) if anchored else (ROOM, _FRAMING)
        self._most = max(min(PER_FRAME, room // (self._width + each)), 1)
        self.longest = room + AROUND  # bytes of a message of claims
        # of each other's newest claim; side by side, since they are looked at some hundred times a tick
        self.epochs: vec[i64] = vec[i64]([_UNHEARD] * count + [_NEVER] * (ROBOTS - count))
        self.epochs[own] = _NEVER
        self._newest: i64 = _UNHEARD  # of these epochs
        self._lacks: i64 = count - 1  # others whose claim of that one is not known
        self._claims = [LinkAdvertisement(robot, 0, b"", None) for robot in range(count)]
        self._told: vec[i64] = vec[i64]([0] * count)  # how often each was passed on
        self._fresh = _Queue(count)  # whose claims were not passed on yet, in the order learnt
        self._waits: vec[bool] = vec[bool]([False] * count)  # whether a robot is among these
        self._again = _Queue(2 * count)  # which were, and will be once more: see `_mark`
        self._learnt: vec[i64] = vec[i64]([0] * count)  # how many claims of each
        self.network: Network | None = None  # as it is known, where anchors are told

    def note_frame(self, frame: DecodedFrame) -> None:
        """Take in what the sender of an accepted frame holds."""
        epoch = (frame.tick - 1) // self._length
        if epoch > self.epochs[frame.sender] and len(frame.held) <= self._width:
            self._learn(LinkAdvertisement(frame.sender, epoch, frame.held, frame.anchor if self._anchored else None))

    def held_by(self, robot: int, tick: int) -> frozenset[int]:
        """Return whose links another robot held at a tick; nobody's, if only what it held before is known."""
        claim = self._claims[robot]
        return claim.links if claim.epoch >= tick // self._length else frozenset()

    def take_in(self, tick: i64, claims: list[LinkAdvertisement]) -> list[LinkAdvertisement]:
        """Take in claims that a frame of a tick passes on; return what is news of these."""
        epoch: i64 = (tick - 1) // self._length
        news: list[LinkAdvertisement] = []
        if epoch <= self._newest and not self._lacks:  # as in most ticks: the wave has passed
            return news
        for claim in claims:
            known: i64 = self.epochs[claim.robot]
            if known < claim.epoch <= epoch and self._is_fit(claim):  # nobody knows of later epochs
                self._learn(claim)
                news.append(claim)
        return news

    def _is_fit(self, claim: LinkAdvertisement) -> bool:
        """Tell whether to pass on a claim: one longer than it need be would take others' room."""
        return len(claim.held) <= self._width and (self._anchored or not claim.has_anchor)

    def _learn(self, claim: LinkAdvertisement) -> None:
        robot = claim.robot
        if claim.epoch > self._newest:
            self._newest, self._lacks = claim.epoch, self._count - 1
        if claim.epoch == self._newest:
            self._lacks -= 1
        self.epochs[robot] = claim.epoch
        self._claims[robot] = claim
        self._told[robot] = 0
        self._learnt[robot] += 1
        if not self._waits[robot]:
            self._waits[robot] = True
            self._fresh.put(robot)

    def _mark(self, robot: i64) -> i64:
        """Return what stands for a robot's newest claim where it waits to be told again; older ones are passed over."""
        return self._learnt[robot] * self._count + robot

    def _tell_again(self, robot: i64) -> None:
        """Put a robot's claim where it waits for that."""
        if self._again.is_full:  # outdated marks make room
            for _ in range(self._again.count):
                mark = self._again.take()
                if mark == self._mark(mark % self._count):
                    self._again.put(mark)
        self._again.put(self._mark(robot))

    def claims(self) -> tuple[Raw, ...]:
        """Return the next claims to pass on as messages of a frame; none if all were told often enough."""
        chosen: list[i64] = []
        while self._fresh.count and len(chosen) < self._most:
            robot = self._fresh.take()
            self._waits[robot] = False
            chosen.append(robot)
        while self._again.count and len(chosen) < self._most:
            mark = self._again.take()
            robot = mark % self._count
            if mark == self._mark(robot):
                chosen.append(robot)
        for robot in chosen:
            self._told[robot] += 1
            if self._told[robot] < TOLD:
                self._tell_again(robot)
        if not chosen:
            return ()
        message = FrameWriter()
        message.begin(b"claims", len(chosen))
        for robot in chosen:
            claim = self._claims[robot]
            message.claim(claim)
        return (Raw(message.written()),)

    def look(self, tick: int, held: bytes, dead: Sequence[int], anchor: Anchor = (0, 0, 0)) -> None:
        """Bring the estimate up to date, where it is this robot's turn.

        Parameters
        ----------
        tick
            The present one.
        held
            Bitmap of the links that this robot holds.
        dead
            Robots that it presumes dead: they are no part of the network.
        anchor
            Of this robot.
        """
        if tick < self._due:
            return
        self._due = tick + 1 + (self._phase - tick - 1) % self._every
        self._claims[self._own] = LinkAdvertisement(self._own, tick // self._length, held, anchor)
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

    def _places(self) -> Array:
        """Return where robots were as they said what they hold, (n, 3) m; NaN: not known."""
        numbers = Numbers()
        for claim in self._claims:
            unit = 0.001 if claim.has_anchor else math.nan
            numbers.add(unit * float(claim.at_x))
            numbers.add(unit * float(claim.at_y))
            numbers.add(unit * float(claim.at_z))
        return numbers.array().reshape(self._count, 3)


@lru_cache(maxsize=256)  # links seldom change, and robots of one process mostly know the same ones
def _mutual(rows: bytes, count: int, dead: tuple[int, ...]) -> tuple[Array, bytes]:
    """Return the links that both ends claim, none of them of the dead, as an adjacency matrix (n, n) and as bits.

    Parameters
    ----------
    rows
        The links that each robot claims, as bitmaps of equal length.
    count
        Number of robots n.
    dead
        Places in the roster.
    """
    table = np.frombuffer(rows, dtype=np.uint8).reshape(count, -1)
    says = np.unpackbits(table, axis=1, count=count, bitorder="little").astype(bool)
    links = says & says.T
    np.fill_diagonal(links, False)
    gone = list(dead)
    links[gone] = links[:, gone] = False
    adjacency = links.astype(float)
    adjacency.flags.writeable = False  # all who ask get the same one
    return adjacency, np.packbits(links).tobytes()


@lru_cache(maxsize=256)
def _connectivity(bits: bytes, count: int, dead: tuple[int, ...]) -> float:
    """Return the algebraic connectivity of the links that `_mutual` found, among the living."""
    links = np.unpackbits(np.frombuffer(bits, dtype=np.uint8), count=count * count).reshape(count, count)
    living = [robot for robot in range(count) if robot not in dead]
    return algebraic_connectivity(links[np.ix_(living, living)].astype(float))
