"""Why a request to the swarm has not succeeded. Invalid input raises `InputError` instead."""

from __future__ import annotations

from swarm_consensus.errors import SwarmError


class UnconfirmedError(SwarmError):
    """No robot answers, or the log has no quorum. The request may still take effect, and repeating it is safe."""


class ForbiddenError(SwarmError):
    """The operator's role does not permit it."""


class ConflictError(SwarmError):
    """The name is that of another task, or the task has ended otherwise."""


class NotFoundError(SwarmError):
    """The swarm knows no such task or robot."""


class BusyError(SwarmError):
    """A limit is reached for now."""
