"""Heartbeat rounds, by which a leader confirms its leadership.

Each message from the leader carries the current round number, and each reply echoes it. A member that acknowledges
round r still followed this leader after r began. Once a majority has acknowledged r, no other leader can have been
elected before r began. Therefore:

- reads requested before r began may be served (ReadIndex, section 6.4);
- CheckQuorum is satisfied, and the leader lease runs for `lease_ticks` from the start of r (section 6.4.1).
"""

from __future__ import annotations

import msgspec

from swarm_consensus.agreement.raft.quorum import reached_by_majority


class Waiting(msgspec.Struct, frozen=True):
    """A read that waits for a round to be acknowledged."""

    round: int
    member: int  # the requester
    token: int
    index: int  # commit index at the time of the request


class ReadRounds:
    """The heartbeat rounds of one leader in one term."""

    def __init__(self, now: int) -> None:
        self.current = 1
        self.answered = 0  # latest round acknowledged by a majority
        self.confirmed = now  # tick at which that round began; the election is the first confirmation
        self._began = {1: now}
        self._waiting: list[Waiting] = []

    def begin(self, now: int) -> None:
        """Start a new round."""
        self.current += 1
        self._began[self.current] = now

    def wait(self, member: int, token: int, index: int) -> None:
        """Queue a read until the next round is acknowledged."""
        self._waiting.append(Waiting(self.current + 1, member, token, index))

    def count(self, answers: list[int]) -> list[Waiting]:
        """Given each voter's latest acknowledged round, return the reads that may now be served."""
        reached = reached_by_majority(answers)
        if reached <= self.answered:
            return []
        for number in range(self.answered, reached):
            self._began.pop(number, None)
        self.answered = reached
        self.confirmed = self._began[reached]
        allowed = [read for read in self._waiting if read.round <= reached]
        if allowed:
            self._waiting = [read for read in self._waiting if read.round > reached]
        return allowed
