"""A robot's ledger on its disk, by robot name, with the notices that have extended its roster."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import Final, Literal

import msgspec

from swarm_consensus.errors import UNREADABLE
from swarm_consensus.network.keys import PublicKey
from swarm_consensus.network.seal import Identity
from swarm_consensus.robot.admission.notices import Addition, read_notice, roster_digest
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.disk import LEDGER_FILE, Disk
from swarm_consensus.safety.ledger import NEWCOMER, Ledger, Seat, Stage
from swarm_consensus.utilities.receipts import Receipt

FILE: Final = LEDGER_FILE


class StoredLedger(msgspec.Struct):
    """The content of `FILE`, as JSON."""

    version: Literal[1]
    seats: dict[str, Seat]
    additions: tuple[bytes, ...]


def load_ledger(config: AgentConfig, disk: Disk) -> Ledger:
    """Return the stored ledger, or that of the first day. Stored additions that still fit extend `config`."""
    data, joining = disk.load(FILE), Seat(stage=Stage.JOINING)
    try:
        stored = StoredLedger(1, {}, ()) if data is None else msgspec.json.decode(data, type=StoredLedger)
    except UNREADABLE:  # the file may have said that this robot has left
        stored = StoredLedger(1, {config.names[config.index]: joining}, ())
    for packet in stored.additions:
        extend_roster(config, packet)
    founders = len(config.roster) - len(config.additions)
    first = [Seat()] * founders + [NEWCOMER] * len(config.additions)
    return Ledger([stored.seats.get(name, seat) for name, seat in zip(config.names, first, strict=True)])


def save_ledger(config: AgentConfig, seats: Sequence[Seat], disk: Disk) -> Receipt:
    """Store a ledger's entries, or raise `StorageError`."""
    stored = StoredLedger(1, dict(zip(config.names, seats, strict=True)), config.additions)
    return disk.save(FILE, msgspec.json.encode(stored))


def extend_roster(config: AgentConfig, packet: bytes) -> bool:
    """Append a robot to `config` in place if the packet is the authentic notice of the next addition."""
    notice, trust, names = read_notice(packet, config.trust), config.trust, config.names
    if not isinstance(notice, Addition) or notice.peer.name in names:
        return False
    if (notice.index, notice.before) != (len(names), roster_digest(names)):
        return False
    # all parts of the robot hold this object, and it is frozen for everything but additions
    object.__setattr__(config, "roster", (*config.roster, notice.peer))
    object.__setattr__(config, "additions", (*config.additions, packet))
    if trust is not None:
        identity = Identity(PublicKey(notice.key), notice.expires)
        object.__setattr__(config, "trust", replace(trust, roster=(*trust.roster, identity)))
    return True
