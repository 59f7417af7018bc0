"""Voter replacement: the leader promotes a learner in place of a voter that has been silent for too long.

Changes go through the log one at a time, and the silent voter is removed before the new one is added. The quorum of
2k + 1, of 2k and again of 2k + 1 voters is then always k + 1. In the other order it would temporarily be k + 2, and
permanently if the new voter failed just then. A change is proposed only if a majority of the voters before and after it
have been heard from recently, so a partitioned leader changes nothing.

These rules serve liveness only. Quorum intersection depends neither on them nor on whether the silent voter has really
failed (`raft/membership`). A removed voter that returns is a learner and may be promoted again.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable

from swarm_consensus.agreement.errors import AgreementError
from swarm_consensus.agreement.quorum import has_majority
from swarm_consensus.agreement.raft.membership import members
from swarm_consensus.agreement.raft.messages import Config
from swarm_consensus.agreement.raft.node import Node


def next_config(config: Config, own: int, heard: Collection[int], fit: Collection[int], wanted: int) -> Config | None:
    """Return the next configuration on the way to `wanted` responsive voters, or None if there is none.

    `own` is the leader, which always stays. `heard` are the members heard from recently, and `fit` those learners among
    them that have nearly the whole log.
    """
    voters, living = set(config.voters), {own, *heard}
    silent = sorted(voters - living)
    if fit and len(voters) < wanted:
        after = voters | {min(fit)}
    elif len(voters) > wanted or (silent and fit):
        after = voters - {silent[0] if silent else max(voters - {own})}  # else the highest robot index
    else:
        return None
    if not (has_majority(voters, living) and has_majority(after, living)):
        return None
    everybody = {*config.voters, *config.learners}
    return members(sorted(after), sorted(everybody - after))


class VoterReplacement:
    """The leader's failure detector: keeps `wanted` voters and replaces any that is silent for `silence` ticks."""

    def __init__(self, own: int, wanted: int, silence: int) -> None:
        self._own = own
        self._wanted = wanted
        self._silence = silence
        self._since: int | None = None  # tick at which this robot became leader; members do not reply to it before that
        self._heard: dict[int, int] = {}  # by member: tick of its last message

    def note_heard(self, senders: Iterable[int], tick: int) -> None:
        """Record the senders of this tick's messages."""
        for sender in senders:
            self._heard[sender] = tick

    def act(self, node: Node, tick: int) -> None:
        """Propose a membership change if this robot is the leader and one is due."""
        lead = node.lead
        if lead is None:
            self._since = None
            return
        if self._since is None:
            self._since = tick
        if tick - self._since < self._silence:
            return
        heard = {member for member, when in self._heard.items() if tick - when < self._silence}
        log, config = node.state.log, node.state.members.current
        if not all(lead.counts(voter) for voter in config.voters if voter != self._own):
            return  # a voter has lost its storage and must be readmitted first
        near = {m for m, progress in lead.followers.items() if log.last - progress.match <= node.state.settings.window}
        target = self._next(config, heard, near.intersection(config.learners, heard))
        if target is None:
            return
        try:
            node.change(target)
        except AgreementError:
            return  # another change or a leadership transfer is in progress; retried in the next tick

    def _next(self, config: Config, heard: set[int], fit: set[int]) -> Config | None:
        """Return the next configuration or None, as `next_config` does."""
        return next_config(config, self._own, heard, fit, self._wanted)
