"""Detect deleted journal lines: every committed request in the log must have a ruling in the journal."""

from __future__ import annotations

from collections.abc import Sequence

import msgspec

from swarm_consensus.agreement.machines import unpack
from swarm_consensus.agreement.raft.messages import COMMAND, Entry
from swarm_consensus.agreement.sessions import Command
from swarm_consensus.errors import UNREADABLE
from swarm_consensus.systems.operators.commands import STRANGERS, Brought, JournalLine, read_request
from swarm_consensus.systems.operators.orders import COMMANDS
from swarm_consensus.systems.shared_log.reading import SharedLog

_command_decoder = msgspec.msgpack.Decoder(Command)
_brought_decoder = msgspec.msgpack.Decoder(Brought)


def gaps(log: SharedLog, robot: str, lines: Sequence[JournalLine]) -> list[int]:
    """Return the indexes of the committed requests in a robot's log that have no ruling in its journal.

    A journal that may legitimately omit lines, because it has reached `STRANGERS`, is not checked.
    """
    if len(lines) >= STRANGERS:
        return []
    written, saved = {line.index for line in lines}, log.saved[robot]
    asked: set[bytes] = set()
    found = []
    for index, entry in enumerate(saved.entries, saved.snapshot.index + 1):
        if not log.is_committed(index, [other for other in log.saved if log.entry(other, index) == entry]):
            break
        request = _request(entry)
        if request is not None and request not in asked and index not in written:
            found.append(index)
        asked |= {request} if request is not None else set()
    return found


def _request(entry: Entry) -> bytes | None:
    """Return the signed request in a log entry, or None."""
    if entry.kind != COMMAND:
        return None
    try:
        machine, data = unpack(_command_decoder.decode(entry.data).data) or ("", b"")
        brought = _brought_decoder.decode(data) if machine == COMMANDS else None
    except UNREADABLE:
        return None
    return brought.request if brought is not None and read_request(brought.request) is not None else None
