"""Leader election: the randomised election timer and the vote tally."""

from __future__ import annotations

from collections.abc import Collection

from numpy.random import Generator

from swarm_consensus.agreement.raft.quorum import founding_quorum, has_majority

MOST = 4  # largest back-off factor of the election timeout


class ElectionTimer:
    """A member's election timer, in local ticks.

    The *timer* restarts on a message from the leader or when a vote is granted; when it expires, the member campaigns.
    The *last contact* with a leader is tracked separately: for `election_ticks` after it, vote requests are ignored
    unless they belong to a leadership transfer (section 4.2.3). Leader leases depend on this, so a member that has just
    started assumes a contact at its start, as one may have preceded the restart.

    Each candidacy doubles the timeout, up to a factor of `MOST`, until a leader commits an entry. Over many slow hops a
    vote takes longer than the base timeout, and elections would otherwise collide indefinitely. A partitioned member
    wins no pre-vote, so it never becomes a candidate and does not back off.
    """

    def __init__(self, election_ticks: int, rng: Generator) -> None:
        self._election_ticks = election_ticks
        self._rng = rng
        self._backoff = 1
        self._contact = 0
        self._wait = self._deadline = 0
        self.restart(0)

    def restart(self, now: int) -> None:
        """Restart with a timeout drawn from E to 2E - 1 (section 3.4), where E includes the back-off."""
        least = self._backoff * self._election_ticks
        self._wait = int(self._rng.integers(least, 2 * least))
        self._deadline = now + self._wait

    def back_off(self) -> None:
        """Back off after this member has become a candidate."""
        self._backoff = min(2 * self._backoff, MOST)

    def settle(self, now: int) -> None:
        """Reset the back-off once a leader has committed an entry of its term."""
        if self._backoff > 1:
            self._backoff = 1
            self.restart(now)

    def record_leader(self, now: int) -> None:
        """Record a message from the leader."""
        self._contact = now
        self._deadline = now + self._wait

    def is_over(self, now: int) -> bool:
        """Return whether the election timeout has expired."""
        return now >= self._deadline

    def trusts_leader(self, now: int) -> bool:
        """Return whether the last contact with a leader is recent enough to ignore candidates."""
        return now - self._contact < self._election_ticks


class ElectionBallot:
    """The votes for one candidate in one term. A duplicated reply counts once."""

    def __init__(self, pre: bool) -> None:
        self.pre = pre
        self._answers: dict[int, bool] = {}
        self.disks: dict[int, int] = {}  # disk ID of each voter that granted its vote
        self.stayed: set[int] = set()  # those of them that have run since the swarm started

    def count(self, voter: int, granted: bool) -> None:
        """Record a vote; only a voter's first reply counts."""
        self._answers.setdefault(voter, granted)

    def is_won(self, voters: Collection[int]) -> bool:
        """Return whether a majority of the voters granted their vote."""
        return has_majority(voters, [voter for voter, granted in self._answers.items() if granted])

    def founds(self, voters: Collection[int], patient: bool) -> bool:
        """Return whether there are enough votes to bootstrap a log.

        With `patient`, all voters are required, so that every disk ID is known from the start. If no disk has an ID,
        there is nothing to learn and a majority is enough.
        """
        if not any(self.disks.values()):
            return True
        return len(self.disks.keys() & set(voters)) >= (len(voters) if patient else founding_quorum(len(voters)))

    def is_lost(self, voters: Collection[int]) -> bool:
        """Return whether a majority of the voters rejected the candidate."""
        return has_majority(voters, [voter for voter, granted in self._answers.items() if not granted])
