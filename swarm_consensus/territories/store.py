"""A robot's table of territories on its disk."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import Final, Literal

import msgspec

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.errors import UNREADABLE
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.disk import TERRITORY_FILE, Disk
from swarm_consensus.safety.territory import Territory
from swarm_consensus.utilities.receipts import is_durable

FILE: Final = TERRITORY_FILE


class StoredTerritories(msgspec.Struct):
    """The content of `FILE`, as JSON."""

    version: Literal[1]
    world: bytes  # the fingerprint; under another one, indices and coordinates may mean something else
    entries: list[Territory]


def load_territories(config: AgentConfig, disk: Disk) -> list[Territory]:
    """Return the stored entries. Without any, the robot learns them from the quorum that it needs to move."""
    try:
        stored = msgspec.json.decode(disk.load(FILE) or b"", type=StoredTerritories)
    except UNREADABLE:
        return []
    return stored.entries if stored.world in (_world(config), config.fingerprint and config.fingerprint.digest) else []


def save_territories(config: AgentConfig, disk: Disk, entries: list[Territory]) -> Callable[[], bool] | None:
    """Store the entries, as `TerritoryTable` asks."""
    try:
        return partial(is_durable, disk.save(FILE, msgspec.json.encode(StoredTerritories(1, _world(config), entries))))
    except StorageError:
        return None


def _world(config: AgentConfig) -> bytes:
    """Return the digest of the settings that no update of the site changes."""
    return b"" if config.fingerprint is None else config.fingerprint.fleet or config.fingerprint.digest
