"""Majority quorums, which tolerate crashes: any two share a member."""

from __future__ import annotations

from collections.abc import Collection, Iterable

from swarm_consensus.agreement.raft.errors import AgreementError


def majority(members: int) -> int:
    """Return floor(n / 2) + 1. Raises `AgreementError` if n < 1."""
    if members < 1:
        raise AgreementError(f"a majority of {members} members does not exist; there must be at least 1")
    return members // 2 + 1


def founding_quorum(members: int) -> int:
    """Return the number of votes needed to bootstrap a log: the least q with 2 q - n >= 2, but at most n.

    Such a set shares two members with any other and with any majority, so one of the two may have lost its disk.
    """
    return min(members, majority(members + 1))


def has_majority(members: Collection[int], in_favour: Collection[int]) -> bool:
    """Return whether more than half of the members are in favour; duplicates and non-members do not count."""
    return len(members) > 0 and len(set(members).intersection(in_favour)) >= majority(len(members))


def reached_by_majority(values: Iterable[int]) -> int:
    """Given one value per member, return the largest value that a majority has reached."""
    ranked = sorted(values, reverse=True)
    return ranked[majority(len(ranked)) - 1]
