"""Quorum sizes.

A *majority* quorum tolerates crashes: any two share a member. A *Byzantine* quorum tolerates f Byzantine members: any
two share an honest member, and the honest members can form one on their own.
"""

from __future__ import annotations

from swarm_consensus.agreement.errors import AgreementError
from swarm_consensus.agreement.raft.quorum import founding_quorum, has_majority, majority, reached_by_majority

__all__ = [
    "byzantine_quorum",
    "founding_quorum",
    "has_majority",
    "majority",
    "max_byzantine_faults",
    "one_honest",
    "reached_by_majority",
]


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
