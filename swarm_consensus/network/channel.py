"""The simulated radio channel: range, walls, airtime, packet loss, latency, duplication and reordering.

All robots send one frame per tick: at the same time if airtime is free, and otherwise staggered, as real nodes do.
Every tick consumes the same number of random values for each ordered pair of robots, whether or not a frame is sent, so
two runs with one seed differ only where their robots do.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, NamedTuple

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.network.airtime import SharedMedium, Wifi
from swarm_consensus.network.stagger import phase
from swarm_consensus.network.walls import Attenuation, Wall, cut_by_walls
from swarm_consensus.utilities.arrays import Array

if TYPE_CHECKING:
    from swarm_consensus.network.access_points import AccessPoints

REORDER_PERIODS = 3.0  # maximum extra delay of a reordered frame, in periods
_ROUNDED = 1e-6  # periods; rounding tolerance of an arrival time
_UNUSED = np.ones((1, 1))  # placeholder for random values that the model does not use
_CAUSES = ("sent", "delivered", "duplicated", "reordered", "lost", "out_of_range", "walls", "partition", "dead")


@dataclass(frozen=True, slots=True)
class Outage:
    """A temporary network partition: frames pass only between robots of the same group.

    An outage with `loss` has a direction: it drops frames by that matrix, and `group` only describes it to evaluators.
    """

    start: float  # s
    end: float  # s
    group: NDArray[np.int_]  # (n,) group index of each robot
    loss: Array | None = None  # (n, n) packet loss probability from the row's robot to the column's


@dataclass(frozen=True, slots=True)
class ChannelModel:
    """Parameters of the radio channel."""

    range: float  # m
    period: float  # s per tick
    walls: tuple[Wall, ...] = ()  # obstacles that block line of sight
    loss: float = 0.0  # packet loss probability, independent for each receiver
    delay: float = 0.0  # s
    jitter: float = 0.0  # s, extra delay, uniform in [0, jitter]
    duplicate: float = 0.0  # probability of a second copy, one period later and with its own jitter
    reorder: float = 0.0  # probability of an extra delay of up to `REORDER_PERIODS`
    partitions: tuple[Outage, ...] = field(default=())
    wifi: Wifi | None = None  # None: airtime is free
    attenuation: Attenuation | None = None  # None: one wall blocks a frame
    access_points: AccessPoints | None = None  # None: frames pass directly


class _Arrivals(NamedTuple):
    """The frames due at one tick, sorted by receiver and then by sender."""

    time: Array | float  # (m,) s, or one time for all
    sender: NDArray[np.intp]  # (m,)
    receiver: NDArray[np.intp]  # (m,)
    frames: Sequence[bytes | None]  # all frames of the sending tick, indexed by sender


class Channel:
    """The radio medium shared by all robots. `rng` must not be used for anything else."""

    def __init__(self, model: ChannelModel, rng: np.random.Generator) -> None:
        self._model = model
        self._rng = rng
        self._due: dict[int, list[_Arrivals]] = {}
        self._counts = dict.fromkeys(_CAUSES if model.wifi is None else (*_CAUSES, "congested", "collided"), 0)
        self._medium = None if model.wifi is None else SharedMedium(model.wifi, model.period, rng.spawn(1)[0])
        # (n,) share of the last period that each node's own frame and those that reach it needed; None if it is free
        self.airtime: Array | None = None
        self._skip: Callable[[int], object] = getattr(rng.bit_generator, "advance", rng.random)
        twice, late = model.duplicate > 0.0, model.reorder > 0.0
        self._used = (model.jitter > 0.0, twice, twice and model.jitter > 0.0, late, late)
        self.pairs: NDArray[np.intp] = np.zeros((2, 0), dtype=np.intp)  # senders and receivers of the last `deliver`
        self.cut: frozenset[int] = frozenset()  # robots whose radio is cut; each is a partition of its own
        self.outages = list(model.partitions)  # a caller may add to them

    @property
    def counts(self) -> dict[str, int]:
        """Frame counts so far, one per frame and receiver.

        sent + duplicated = delivered + lost + out_of_range + walls + partition + dead + `in_flight`, and on a shared
        channel + congested + collided.
        """
        return dict(self._counts)

    @property
    def in_flight(self) -> int:
        return sum(len(arrivals.sender) for due in self._due.values() for arrivals in due)

    def send(self, now: float, frames: Sequence[bytes | None], position: Array, alive: NDArray[np.bool_]) -> None:
        """Transmit the frames of the tick at time `now` (s), one per robot or None.

        `position` is the ground truth, shape (n, 3), m. A robot that is not `alive`, shape (n,), neither sends nor
        receives.
        """
        count, model, counts = len(frames), self._model, self._counts
        outages = [outage for outage in self.outages if outage.start <= now < outage.end]
        lost, jitter, twice, jitter2, held_back, back = self._draw(count, lossy=bool(model.loss or outages))
        sends = np.array([frame is not None for frame in frames], dtype=bool) & alive
        senders, living = int(np.count_nonzero(sends)), int(np.count_nonzero(alive))
        open_ = self._in_range(position) & sends[:, None] & alive
        open_.reshape(-1)[:: count + 1] = False  # a robot does not receive its own frame
        counts["sent"] += senders * (count - 1)
        counts["dead"] += senders * (count - living)
        counts["out_of_range"] += senders * (living - 1) - int(np.count_nonzero(open_))
        for outage in outages:
            passes = outage.group[:, None] == outage.group if outage.loss is None else lost >= outage.loss
            open_ = self._keep(open_, passes, "partition")
        if self.cut:
            works = np.array([robot not in self.cut for robot in range(count)])
            open_ = self._keep(open_, works[:, None] & works, "partition")
        if model.walls and model.access_points is None:
            open_ = self._keep(open_, self._in_sight(open_, position), "walls")
        arrival: Array | float = now + model.delay
        if self._medium is not None:
            open_, end = self._share(now, frames, sends, open_)
            arrival = np.broadcast_to(end[:, None] + model.delay, open_.shape)
        if model.loss:
            open_ = self._keep(open_, lost >= model.loss, "lost")
        again = None
        if model.duplicate:
            again = open_ & (twice < model.duplicate)
            counts["duplicated"] += int(np.count_nonzero(again))
            second = (arrival + model.jitter * jitter2 if model.jitter else arrival) + model.period
        if model.jitter:
            arrival = arrival + model.jitter * jitter
        if model.reorder:
            late = open_ & (held_back < model.reorder)
            counts["reordered"] += int(np.count_nonzero(late))
            arrival = arrival + np.where(late, REORDER_PERIODS * model.period * back, 0.0)
        self._post(now, frames, open_, arrival)
        if again is not None:
            self._post(now, frames, again, second)

    def deliver(self, now: float, alive: NDArray[np.bool_]) -> list[list[bytes]]:
        """Return the frames that each robot receives at this tick, in order of arrival.

        `now` (s) must not decrease between calls. Frames for a robot that is not `alive`, shape (n,), are dropped.
        """
        tick, count = round(now / self._model.period), len(alive)
        due = [arrivals for key in sorted(self._due) if key <= tick for arrivals in self._due.pop(key)]
        if not due:
            self.pairs = self.pairs[:, :0]
            return [[] for _ in range(count)]
        frames, sender, receiver = due[0].frames, due[0].sender, due[0].receiver
        which = sender  # indices into `frames`
        if len(due) > 1 or isinstance(due[0].time, np.ndarray):
            frames = [frame for arrivals in due for frame in arrivals.frames]
            sizes = [len(arrivals.sender) for arrivals in due]
            batch = np.repeat(np.arange(len(due)), sizes)
            time = np.concatenate([np.broadcast_to(each.time, size) for each, size in zip(due, sizes, strict=True)])
            sender = np.concatenate([each.sender for each in due])
            receiver = np.concatenate([each.receiver for each in due])
            order = np.lexsort((batch, sender, time, receiver))
            sender, receiver = sender[order], receiver[order]
            which = batch[order] * count + sender
        ends = np.searchsorted(receiver, np.arange(count + 1)).tolist()
        source: list[bytes] = np.array(frames, dtype=object)[which].tolist()
        received = [source[a:b] if lives else [] for a, b, lives in zip(ends, ends[1:], alive.tolist(), strict=False)]
        delivered = sum(map(len, received))
        self.pairs = np.stack((sender, receiver))
        if delivered < len(source):
            self.pairs = self.pairs[:, alive[receiver]]
        self._counts["delivered"] += delivered
        self._counts["dead"] += len(source) - delivered
        return received

    def _share(
        self, now: float, frames: Sequence[bytes | None], sends: NDArray[np.bool_], reaches: NDArray[np.bool_]
    ) -> tuple[NDArray[np.bool_], Array]:
        """Contend for the channel. Return the pairs whose frame survives, and when each transmission ends, s."""
        wifi, period = self._model.wifi, self._model.period
        assert wifi is not None
        assert self._medium is not None
        tick, size = round(now / period), np.array([len(frame or b"") for frame in frames], dtype=float)
        ready = now + period * np.array([phase(node, tick) for node in range(len(frames))])
        needs = sends * wifi.airtime(size) / period
        self.airtime = needs + (needs[:, None] * reaches).sum(axis=0)
        end, clear = self._medium.contend(np.where(sends, ready, np.inf), size, reaches)
        return self._keep(self._keep(reaches, np.isfinite(end)[:, None], "congested"), clear, "collided"), end

    def _draw(self, count: int, *, lossy: bool) -> list[Array]:
        """Return six (n, n) arrays of random values. The generator skips those that the model does not use."""
        found, over = [], 0
        for used in (lossy, *self._used):
            if not used:
                found.append(_UNUSED)
                over += count * count
                continue
            if over:
                self._skip(over)
            found.append(self._rng.random((count, count)))
            over = 0
        if over:
            self._skip(over)
        return found

    def _keep(self, open_: NDArray[np.bool_], passes: NDArray[np.bool_], cause: str) -> NDArray[np.bool_]:
        """Remove the pairs that do not pass, and count them under `cause`."""
        kept = open_ & passes
        self._counts[cause] += int(np.count_nonzero(open_)) - int(np.count_nonzero(kept))
        return kept

    def _in_range(self, position: Array) -> NDArray[np.bool_]:
        if self._model.access_points is not None:
            return self._model.access_points.connect(position)
        along = np.ascontiguousarray(position.T)  # twice as fast as an inner product
        apart = along[:, :, None] - along[:, None]
        apart *= apart
        return np.asarray(apart.sum(axis=0) <= self._model.range**2)

    def _in_sight(self, open_: NDArray[np.bool_], position: Array) -> NDArray[np.bool_]:
        sight = np.ones_like(open_)
        first, second = np.nonzero(np.triu(open_ | open_.T))  # line of sight is symmetric
        seen = ~cut_by_walls(position[first], position[second], self._model.walls, self._model.attenuation)
        sight[first, second] = sight[second, first] = seen
        return sight

    def _post(
        self, now: float, frames: Sequence[bytes | None], pairs: NDArray[np.bool_], arrival: Array | float
    ) -> None:
        """Queue frames for the first tick at or after their arrival time, but no earlier than the next tick."""
        receiver, sender = np.divmod(np.flatnonzero(pairs.T), len(pairs))  # twice as fast as `nonzero`
        if not len(sender):
            return
        period = self._model.period
        soonest = round(now / period) + 1
        if not isinstance(arrival, np.ndarray):
            tick = max(math.ceil(arrival / period - _ROUNDED), soonest)
            self._due.setdefault(tick, []).append(_Arrivals(arrival, sender, receiver, frames))
            return
        time = arrival[sender, receiver]
        ticks = np.maximum(np.ceil(time / period - _ROUNDED).astype(np.int64), soonest)
        for key in np.unique(ticks).tolist():
            at = ticks == key
            self._due.setdefault(key, []).append(_Arrivals(time[at], sender[at], receiver[at], frames))
