"""Exceptions of the consensus protocols and their storage."""

from __future__ import annotations

from swarm_consensus.agreement.raft.errors import AgreementError, SettingsError
from swarm_consensus.errors import SwarmError

__all__ = ["AgreementError", "SettingsError", "StorageError"]


class StorageError(SwarmError):
    """The storage is corrupt, belongs to another robot, or cannot be written."""
