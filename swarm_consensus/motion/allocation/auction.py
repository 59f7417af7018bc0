"""Distributed auction algorithm: assigns one slot to each robot at near-minimal total cost.

Each robot stores the highest known bid, price and bidder, for every slot. A robot that is not the highest bidder of any
slot bids for the slot with the best benefit net of price. It raises the price by that slot's advantage over the second
best, plus `step` (Bertsekas 1988). Robots exchange their tables and keep the higher bid for each slot; ties go to the
lower robot index (Zavlanos, Spesivtsev and Pappas 2008).

*Unreliable networks.* A bid is encoded as ``price * 512 + 256 - bidder`` and tables are merged by maximum, which is
idempotent, commutative and associative. Loss, delay, duplication and reordering therefore only cost time.

*Termination and optimality.* Prices only rise, and while some slot has no bid they are bounded by the spread of the
benefits plus steps. If information keeps reaching every robot, an outbid robot eventually bids again; once every slot
has a bid, each has exactly one highest bidder. After a bid, the slot's net benefit is within `step` of the best one at
the prices known to the bidder, and other prices only rise. For n robots and n slots the total benefit is thus within n
* step of the optimum (epsilon complementary slackness).

References
----------
D. P. Bertsekas, "The auction algorithm: a distributed relaxation method for the assignment problem", Annals of
Operations Research 14, 1988. M. M. Zavlanos, L. Spesivtsev, G. J. Pappas, "A distributed auction algorithm for the
assignment problem", 47th IEEE Conference on Decision and Control, 2008.
"""

from __future__ import annotations

import msgspec
import numpy as np
from msgspec import Raw
from numpy.typing import NDArray

from swarm_consensus.errors import try_decode

_BASE = 512  # radix of the bid encoding; exceeds the number of robots
_NO_BIDDER = 256  # bidder of a slot without a bid
MOST = 2**31 - 1  # maximum price, so that a bid fits into five bytes
_WIDTH = 5  # bytes per encoded bid
_PART = 140  # bids per message, which keeps it below 720 bytes


class _TablePart(msgspec.Struct, array_like=True, frozen=True):
    """The wire format of consecutive bids."""

    first: int  # slot of the first bid
    bids: bytes  # _WIDTH bytes each, little-endian


_encoder = msgspec.msgpack.Encoder()
_decoder = msgspec.msgpack.Decoder(_TablePart)


class Auction:
    """One robot's auction state. Each tick, `merge` the received tables, `bid`, and send the result of `encode`.

    Parameters
    ----------
    index
        Robot index, 0 to 255.
    benefits
        Constant integer benefit of each slot, shape (m,). Only differences matter; they are clipped at `MOST` / 4. The
        auction terminates only if there are at least as many slots as robots.
    step
        Bid increment epsilon, at least 1, in the unit of the benefits. A larger one is faster but less optimal.
    part
        Maximum number of bids per message.
    """

    def __init__(self, index: int, benefits: NDArray[np.int64], step: int, part: int = _PART) -> None:
        self._index = index
        self._benefits = np.maximum(benefits - benefits.max(initial=0), -(MOST // 4))
        self._step, self._part = step, part
        self._bids = np.zeros(len(benefits), dtype=np.int64)
        self._next_slot = 0  # first slot of the next message

    @property
    def slot(self) -> int | None:
        """The slot for which this robot is the highest known bidder."""
        mine = np.flatnonzero(self.bidders == self._index)
        # after a restart, bids from the previous run can win a second slot: take the better one
        return int(mine[np.argmax(self._benefits[mine])]) if mine.size else None

    @property
    def bidders(self) -> NDArray[np.int64]:
        """The highest bidder of each slot, shape (m,); 256 if there is no bid."""
        return np.asarray(_NO_BIDDER - self._bids % _BASE)

    @property
    def prices(self) -> NDArray[np.int64]:
        """Price of each slot, shape (m,)."""
        return np.asarray(self._bids // _BASE)

    def take(self, slot: int) -> None:
        """Outbid the holder of a slot, which is a lost robot."""
        price = min(int(self.prices[slot]) + self._step, MOST)
        self._bids[slot] = max(int(self._bids[slot]), price * _BASE + _NO_BIDDER - self._index)

    def bid(self) -> int | None:
        """Bid unless this robot already holds a slot. Return the slot that it holds afterwards, if any."""
        slot = self.slot
        if slot is not None or not len(self._bids):
            return slot
        prices = self.prices
        net = self._benefits - prices
        best = int(np.argmax(net))
        others = np.delete(net, best)
        lead = int(net[best] - others.max()) if others.size else 0
        price = min(int(prices[best]) + lead + self._step, MOST)
        self._bids[best] = max(int(self._bids[best]), price * _BASE + _NO_BIDDER - self._index)
        return self.slot

    def encode(self) -> bytes:
        """Encode the table as MessagePack. Successive calls return successive parts of a long table."""
        first = self._next_slot
        part, end = self._bids[first : first + self._part], first + self._part
        self._next_slot = end if end < len(self._bids) else 0
        return _encoder.encode(
            _TablePart(first, part.astype("<i8").view(np.uint8).reshape(-1, 8)[:, :_WIDTH].tobytes())
        )

    def merge(self, table: bytes | Raw) -> bool:
        """Merge a received table and return whether it differed from the local one. Malformed input is ignored."""
        message = try_decode(_decoder, table)
        if message is None:
            return False
        count, rest = divmod(len(message.bids), _WIDTH)
        if rest or message.first < 0 or message.first + count > len(self._bids):
            return False
        wide = np.zeros((count, 8), dtype=np.uint8)
        wide[:, :_WIDTH] = np.frombuffer(message.bids, dtype=np.uint8).reshape(count, _WIDTH)
        received = wide.reshape(-1).view("<i8").astype(np.int64)
        if (received % _BASE > _NO_BIDDER).any() or (received // _BASE > MOST).any():
            return False
        own = self._bids[message.first : message.first + count]
        differed = not np.array_equal(own, received)
        np.maximum(own, received, out=own)
        return differed
