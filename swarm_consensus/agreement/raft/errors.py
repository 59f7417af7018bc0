"""Exceptions of Raft. The other protocols share them through `swarm_consensus.agreement.errors`."""

from swarm_consensus.errors import InputError, SwarmError


class AgreementError(SwarmError):
    """A request was rejected; the message gives the reason."""


class SettingsError(InputError):
    """Invalid settings or membership, with one message per problem."""
