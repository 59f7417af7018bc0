"""The versions of the site on a robot's disk, with which it restarts before it has heard the log."""

from __future__ import annotations

from contextlib import suppress
from typing import Literal

import msgspec

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.errors import try_decode
from swarm_consensus.network.manifest import Manifest
from swarm_consensus.robot.disk import SITE_FILE, Disk
from swarm_consensus.utilities.receipts import Receipt, is_durable


class StoredVersion(msgspec.Struct, array_like=True, frozen=True):
    manifest: Manifest
    data: bytes


class StoredSites(msgspec.Struct, array_like=True, frozen=True):
    """The content of the file, as MessagePack."""

    version: Literal[1] = 1  # of this format
    current: StoredVersion | None = None
    coming: StoredVersion | None = None
    is_doubtful: bool = False  # the robot has rejoined, and the fleet may have gone on without it
    obeys_both: bool = False  # the robot may have reported that it obeys both versions


_decoder = msgspec.msgpack.Decoder(StoredSites)


class SiteStore:
    """`again` is the number of ticks after which a failed write is repeated."""

    def __init__(self, disk: Disk, again: int) -> None:
        self._disk = disk
        self._again = again
        self._receipt: Receipt = None
        self._retry = 0  # tick
        self.sites = StoredSites()
        self.fault = ""  # why the last write has failed
        with suppress(StorageError):
            self.sites = try_decode(_decoder, disk.load(SITE_FILE) or b"") or StoredSites()

    def keep(self, sites: StoredSites, tick: int) -> bool:
        """Store these versions unless that is done, and return whether they are durable."""
        if sites != self.sites and tick >= self._retry:
            try:
                self._receipt = self._disk.save(SITE_FILE, msgspec.msgpack.encode(sites))
                self.sites = sites
                self.fault = ""
            except StorageError as error:
                self._retry = tick + self._again
                self.fault = f"cannot store the site: {error}"
        return sites == self.sites and is_durable(self._receipt)
