"""The premises of a log: what its entries are judged by, but cannot carry, such as the keys that verify signatures.

The log records a checksum of each premise when a leader first has it. A member that was given another value would
replay the same entries to another state, so it applies none.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import TypeAlias

from swarm_consensus.agreement.errors import StorageError

Premises: TypeAlias = Mapping[str, int]  # checksums, by the name that an error gives the premise


class PremiseError(StorageError):
    """A member's configuration differs from a premise that its log has recorded."""


def check_premises(recorded: Premises, own: Premises) -> None:
    """Raise `PremiseError` unless `own` has each of the `recorded` premises. It may have further ones."""
    changed = [name for name, checksum in sorted(recorded.items()) if own.get(name) != checksum]
    if changed:
        raise PremiseError(
            f"this folder differs from the log in the {' and the '.join(changed)}, so earlier orders and updates would"
            " be lost: restore the folder, and change roles with 'swarm command grant' and 'revoke'. To begin a new log"
            " instead, delete the log's file on all robots"
        )
