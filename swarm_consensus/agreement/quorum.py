"""Quorum sizes.

A *majority* quorum tolerates crashes: any two share a member. A *Byzantine* quorum tolerates f Byzantine members: any
two share an honest member, and the honest members can form one on their own.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable

from swarm_consensus.agreement.errors import AgreementError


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


def max_byzantine_faults(members: int) -> int:
    """Return the largest f with n >= 3f + 1 (Pease, Shostak, Lamport, J. ACM 27, 1980)."""
    return (members - 1) // 3


def byzantine_quorum(members: int, liars: int) -> int:
    """Return the least q for which any two sets of q share more than f members: floor((n + f) / 2) + 1.

    For n = 3f + 1 this is the familiar 2f + 1, which is too few for larger n: with n = 6 and f = 1, two sets of 3 can
    be disjoint. Raises `AgreementError` if n < 3f + 1, where either the honest members cannot form a quorum or two
    quorums may share only Byzantine members.
    """
    if liars < 0 or members < 3 * liars + 1:
        most = max_byzantine_faults(members)
        raise AgreementError(f"{members} members tolerate f = {most} Byzantine faults, not {liars} (n >= 3f + 1)")
    return (members + liars) // 2 + 1


def one_honest(liars: int) -> int:
    """Return f + 1, the smallest number of members that must include an honest one."""
    return liars + 1
