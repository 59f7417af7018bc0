"""Exceptions of the consensus protocols and their storage."""

from __future__ import annotations

from swarm_consensus.errors import InputError, SwarmError


class AgreementError(SwarmError):
    """A request was rejected; the message gives the reason."""


class SettingsError(InputError):
    """Invalid settings or membership, with one message per problem."""


class StorageError(SwarmError):
    """The storage is corrupt, belongs to another robot, or cannot be written."""
