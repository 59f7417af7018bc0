"""The file ``silent``, with which a restarted robot can still confirm where a robot stopped that failed earlier.

An entry says that this robot has granted another one nothing after some tick (`safety.lease`). It stays true because
that robot gets no grant while the disk may hold the entry. A missing or unreadable file is safe: it only leaves doubt.
"""

from __future__ import annotations

from typing import Final, Literal

import msgspec

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.errors import UNREADABLE
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.disk import SILENCE_FILE, Disk
from swarm_consensus.safety.census import bits_of
from swarm_consensus.safety.lease import Lease
from swarm_consensus.utilities.receipts import Receipt, is_durable

FILE: Final = SILENCE_FILE


class StoredSilence(msgspec.Struct):
    """The content of `FILE`, as JSON."""

    version: Literal[1]
    rate: int  # ticks per second
    ticks: dict[str, int]  # by robot name


class SilenceStore:
    """Call `load` once the lease is switched on, and `update` in each tick with a lost or withheld robot."""

    def __init__(self, config: AgentConfig, lease: Lease, disk: Disk) -> None:
        self._config = config
        self._lease = lease
        self._disk = disk
        self._saved = 0  # bitmap of the robots in the last write; -1 if that has failed
        self._receipt: Receipt = None

    def load(self) -> None:
        config, lease = self._config, self._lease
        try:
            stored = msgspec.json.decode(self._disk.load(FILE) or b"", type=StoredSilence)
        except UNREADABLE:
            return
        for robot, name in enumerate(config.names):
            if name in stored.ticks and robot != config.index:
                lease.withheld |= 1 << robot
                if stored.rate == config.rate and 0 <= stored.ticks[name] < lease.forgotten[robot]:
                    lease.forgotten[robot] = stored.ticks[name]
        self._saved = lease.withheld

    def update(self, tick: int) -> None:
        """Store the robots that have had no grant for `lost_after`, and release the others once that is durable."""
        config, lease = self._config, self._lease
        newest = [*map(max, lease.last, lease.forgotten)]
        silent = [robot for robot, granted in enumerate(newest) if granted < tick - config.lost_after]
        bits = bits_of(silent)
        if bits != self._saved and (self._saved >= 0 or tick % config.rate == 0):
            lease.withheld |= bits
            stored = StoredSilence(1, config.rate, {config.roster[robot].name: newest[robot] for robot in silent})
            try:
                self._receipt = self._disk.save(FILE, msgspec.json.encode(stored))
                self._saved = bits
            except StorageError:
                self._saved = -1
        if self._saved >= 0 and is_durable(self._receipt):
            lease.withheld = self._saved
