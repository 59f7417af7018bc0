"""Broadcast on one shared 802.11 channel: how long a frame takes, who waits for whom, and which frames collide.

A radio senses exactly the senders that it can receive. Any overlap at a receiver destroys all frames involved, however
near one sender is, and a broadcast is neither acknowledged nor repeated.

References
----------
M. Sepulcre, M. Gonzalez-Martín, J. Gozalvez, R. Molina-Masegosa, B. Coll-Perales, "Analytical models of the performance
of IEEE 802.11p vehicle to vehicle communications", IEEE Trans. Veh. Technol., 2021. The tests compare with its model.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import NamedTuple

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.utilities.arrays import Array

MAC_BYTES = 36  # 802.11 header, LLC/SNAP and checksum
_DSSS_RATES = (1.0, 2.0, 5.5, 11.0)  # Mbit/s, of 802.11b


@dataclass(frozen=True, slots=True)
class Wifi:
    """The timing of a channel. The defaults are those of 802.11a."""

    rate: float  # bit/s
    headers: int  # bytes that IP, UDP and the middleware add to a frame
    preamble: float = 20e-6  # s
    symbol: float = 4e-6  # s; a transmission is a whole number of symbols
    padding: int = 22  # service and tail bits
    slot: float = 9e-6  # s
    gap: float = 34e-6  # s for which the channel must be idle before a radio sends or counts down (DIFS)
    window: int = 15  # largest backoff, in slots

    @staticmethod
    def at(rate_mbit_s: float, headers: int) -> Wifi:
        """Return the timing of 802.11b for one of its four rates, and otherwise that of 802.11a."""
        if rate_mbit_s in _DSSS_RATES:
            return Wifi(1e6 * rate_mbit_s, headers, 192e-6, 1e-6, 0, 20e-6, 50e-6, 31)
        return Wifi(1e6 * rate_mbit_s, headers)

    def duration(self, size: Array) -> Array:
        """Return how long frames of these sizes, in bytes, are on the air, s."""
        bits = 8.0 * (size + self.headers + MAC_BYTES) + self.padding
        return np.asarray(self.preamble + self.symbol * np.ceil(bits / (self.rate * self.symbol) - 1e-9))

    def airtime(self, size: Array) -> Array:
        """Return the channel time that frames of these sizes need, with the gap and the mean backoff, s."""
        return self.duration(size) + self.gap + 0.5 * self.window * self.slot


class Contention(NamedTuple):
    """What became of the frames of one tick."""

    end: Array  # (n,) s, when each transmission ended; infinite if there was none
    clear: NDArray[np.bool_]  # (n, n) nothing overlapped the row's frame at the column's radio


class SharedMedium:
    """Carrier sense with random backoff (the distributed coordination function), for the frames of one tick at a time.

    A frame that cannot start within `patience`, s, is dropped, because its successor is then due. Frames that are late
    precede those of the next tick, which neither delay nor destroy them.
    """

    def __init__(self, wifi: Wifi, patience: float, rng: np.random.Generator) -> None:
        self._wifi, self._patience, self._rng = wifi, patience, rng
        self._idle: Array | None = None  # (n,) s, end of the last transmission that each radio sent or sensed

    def contend(self, ready: Array, size: Array, reaches: NDArray[np.bool_]) -> Contention:
        """Send one frame per radio.

        `ready`, (n,) s, is when each frame is handed to its radio, infinite for none, and `size` is in bytes.
        `reaches`, (n, n), is true where the column's radio receives the row's.
        """
        wifi, count = self._wifi, len(ready)
        before = np.full(count, -np.inf) if self._idle is None else self._idle
        duration, occupies = wifi.duration(size), reaches | np.eye(count, dtype=bool)
        backoff = self._rng.integers(wifi.window + 1, size=count).astype(float)
        free = before + wifi.gap  # from when each radio may send or count down
        plan = np.where(ready >= free, ready, free + backoff * wifi.slot)
        start = np.full(count, np.inf)
        for _ in range(int(np.isfinite(ready).sum())):
            sender = int(plan.argmin())
            now, plan[sender] = plan[sender], np.inf
            if now > ready[sender] + self._patience:
                continue
            start[sender] = now
            # a radio needs half a slot to sense a transmission, so those that start in the same slot collide
            defers = occupies[sender] & (plan >= now + 0.5 * wifi.slot) & (plan < np.inf)
            counting = defers & (ready < free) & (free < now)
            backoff[counting] -= np.floor((now - free[counting]) / wifi.slot + 1e-3)
            np.maximum(free, now + duration[sender] + wifi.gap, out=free, where=occupies[sender])
            np.copyto(plan, free + backoff * wifi.slot, where=defers & (ready < free))
        self._idle, end = free - wifi.gap, start + duration
        overlaps = (start[:, None] < end) & (start < end[:, None]) & ~np.eye(count, dtype=bool)
        disturbed = overlaps.astype(np.float32) @ occupies.astype(np.float32) > 0.0
        return Contention(end, ~disturbed & (start[:, None] >= before))
