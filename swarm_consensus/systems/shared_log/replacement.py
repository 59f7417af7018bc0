"""Voter replacement: the leader keeps the votes with robots that are running and stay.

Changes go through the log one at a time. A silent voter is removed before its successor is added. The quorum of 2k + 1,
of 2k and again of 2k + 1 voters is then always k + 1. In the other order it would temporarily be k + 2, and permanently
if the new voter failed just then. A voter that is about to leave still replies, so its successor is added first;
without a successor, the set of voters shrinks. A leader that leaves goes last. A change is proposed only if a majority
of the voters before and after it have been heard from recently, so a partitioned leader changes nothing.

These rules serve liveness only. Quorum intersection depends neither on them nor on whether a voter has really failed or
left (`raft/membership`). A removed voter that returns is a learner and may be promoted again.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable
from contextlib import suppress

from swarm_consensus.agreement.errors import AgreementError
from swarm_consensus.agreement.quorum import has_majority
from swarm_consensus.agreement.raft.membership import members
from swarm_consensus.agreement.raft.messages import Config
from swarm_consensus.agreement.raft.node import Node

SILENCE = 4  # election timeouts after which a silent voter is replaced, where replacement is the default


def next_config(
    config: Config,
    own: int,
    heard: Collection[int],
    fit: Collection[int],
    wanted: int,
    leaving: Collection[int] = (),
    patient: bool = False,
) -> Config | None:
    """Return the next configuration on the way to `wanted` responsive voters that stay, or None if there is none.

    Parameters
    ----------
    own
        The leader. It keeps its vote unless it is the last of `leaving` to have one.
    heard, fit
        The members heard from recently, and those learners among them that have nearly the whole log.
    leaving
        Members that must give up their votes, and get none.
    patient
        The leader is too new to conclude that a silent voter has failed.
    """
    voters, living = set(config.voters), {own, *heard}
    staying, silent = voters.difference(leaving), sorted(voters - living)
    successors = sorted(set(fit).difference(leaving))
    promoted = successors[:1] if len(staying) < wanted else []
    spare = sorted(voters - staying - {own}) if staying & living else []  # never shrink onto robots that leave
    steps = [voter for voter in silent if voter in spare]
    steps += promoted + spare if len(voters) <= wanted else spare + promoted
    if len(staying) > wanted:
        steps += silent[:1] or [max(staying - {own})]
    if not patient and (successors or staying != voters):
        steps += silent[:1]
    if voters - staying == {own}:
        steps.append(own)
    for member in steps:
        after = voters ^ {member}
        if has_majority(voters, living) and has_majority(after, living):
            return members(sorted(after), sorted({*voters, *config.learners} - after))
    return None


class VoterReplacement:
    """The leader's failure detector: keeps `wanted` voters and replaces any that is silent for `silence` ticks.

    A robot that has replaced one of the `computers` gives the vote back, since only a computer is always in range.
    """

    def __init__(self, own: int, wanted: int, silence: int, computers: Collection[int] = ()) -> None:
        self._own = own
        self._computers = set(computers)
        self._wanted = wanted
        self._silence = silence
        self._since: int | None = None  # tick at which this robot became leader; members do not reply to it before that
        self._patient = True  # it has led for less than `silence`
        self._heard: dict[int, int] = {}  # by member: tick of its last message
        self._transfer_due = 0  # tick from which a leadership transfer may be repeated

    def note_heard(self, senders: Iterable[int], tick: int) -> None:
        """Record the senders of this tick's messages."""
        for sender in senders:
            self._heard[sender] = tick

    def act(self, node: Node, tick: int) -> None:
        """Propose a membership change if this robot is the leader and one is due."""
        lead, state = node.lead, node.state
        if lead is None:
            self._since = None
            return
        if self._since is None:
            self._since = tick
        self._patient = tick - self._since < self._silence
        log, config = state.log, state.members.current
        if state.members.index > log.commit or not lead.is_established:
            return
        if not all(lead.counts(voter) for voter in config.voters if voter != self._own):
            return  # a voter has lost its storage and must be readmitted first
        heard = {member for member, when in self._heard.items() if tick - when < self._silence}
        fit = {
            member
            for member in heard.intersection(config.learners, lead.followers)
            if lead.followers[member].match >= max(log.last - state.settings.window, 1)
            and tick - self._heard[member] < state.settings.election_ticks  # a wrong guess could cost the quorum
        }
        target = self._next(config, heard, fit)
        if target is None:
            return
        with suppress(AgreementError):  # a leadership transfer is in progress; retried in the next tick
            if self._own in target.voters:
                node.change(target)
            elif tick >= self._transfer_due:
                self._transfer_due = tick + state.settings.heartbeat_ticks
                self._resign(node, target, heard.intersection(target.voters))

    def _resign(self, node: Node, target: Config, heirs: set[int]) -> None:
        """Transfer leadership to the most advanced voter, which then removes this one."""
        assert node.lead is not None
        followers = node.lead.followers
        if not has_majority(node.state.members.current.voters, heirs):
            node.change(target)  # the heirs could not finish the handover if this robot were switched off first
        node.transfer(max(heirs, key=lambda heir: (followers[heir].match, self._heard[heir])))

    def _next(self, config: Config, heard: set[int], fit: set[int]) -> Config | None:
        """Return the next configuration or None, as `next_config` does."""
        leaving = self._stand_ins(config, heard, fit, set())
        return next_config(config, self._own, heard, fit, self._wanted, leaving, self._patient)

    def _stand_ins(self, config: Config, heard: set[int], fit: set[int], gone: set[int]) -> set[int]:
        """Return the robots that must give up their votes, or get none, to make room for the running computers."""
        voters, living = set(config.voters) - gone, {self._own, *heard}
        ready = self._computers & (fit | voters & living)
        if not ready:
            return set()
        robots = sorted(voters - self._computers, key=lambda robot: (robot not in living, robot != self._own, robot))
        room = self._wanted - len(ready)
        return {*robots[room:], *(fit - self._computers if ready & fit else ())}
