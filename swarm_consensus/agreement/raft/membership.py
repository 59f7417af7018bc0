"""Raft cluster membership, changed one voter at a time (section 4 of the dissertation; no joint consensus).

A configuration takes effect when it is appended, committed or not. This is safe because majorities of two
configurations that differ by one voter always intersect. Two more rules are needed: a change waits until the previous
one is committed, and a leader's first change waits until an entry of its own term is committed (D. Ongaro, "bug in
single-server membership changes", raft-dev, 2015).

**A member is a robot together with its disk.** Each disk gets a random ID when it is created. A configuration registers
the disk ID of each voter, and votes and replies carry the sender's. A robot that starts with an empty disk is therefore
a new member despite its unchanged index, and the old voter has failed permanently. The new member does not vote or
campaign, and its log does not count towards a quorum. So every guarantee that holds under permanent crashes also holds
when any number of disks is lost. The leader readmits the member in two changes: it demotes it to learner, and promotes
it once it has caught up. This needs no operator and no timely message.

**Bootstrap** needs another rule, because no disk is registered before the first entry. Members without a log vote with
any disk, but a candidate needs `quorum.founding_quorum` votes, q of n with 2 q >= n + 2:

- Two sets of q share two members, as do a set of q and any majority. If one of the two has lost its disk after voting
  or storing an entry, the other still remembers: no term has two leaders, and no second log is created.
- The first entry registers the disks of the members that voted. The others are admitted later, as above.

This requires three of three voters, or four of five. Fewer is unsafe: if one of two connected voters has lost its disk
and only the unreachable third has the log, the state is indistinguishable from a first start.

A voter that never starts must not block the bootstrap for ever. Members therefore report whether they have run since
the swarm started, and after a timeout a majority of such members is enough. Any two of these majorities share a member
that never restarted and so has forgotten nothing. A robot that rejoins a running swarm must be started as such.

Not guaranteed: a new log is created if a bootstrap quorum has lost its disks, or if a majority without a log starts as
if for the first time and receives no voter that has one. The two logs then never mix (`identity`).

Disk ID 0 and configurations without IDs come from version 0.1.0, and match each other.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence

import msgspec

from swarm_consensus.agreement.raft.errors import AgreementError, SettingsError
from swarm_consensus.agreement.raft.messages import MEMBERS, Config, Entry, Snapshot
from swarm_consensus.errors import try_decode

_encoder = msgspec.msgpack.Encoder()
_decoder = msgspec.msgpack.Decoder(Config)


def members(voters: Sequence[int], learners: Sequence[int] = ()) -> Config:
    """Return a configuration of voters and learners, given by robot index.

    Raises
    ------
    SettingsError
        If there is no voter, or a member is listed twice or is outside 0 to 255.
    """
    problems = [] if voters else ["voters is empty, must name at least 1 member"]
    listed = [*voters, *learners]
    for member in sorted({each for each in listed if listed.count(each) > 1}):
        problems.append(
            f"member {member} is listed {listed.count(member)} times among voters and learners, must be once"
        )
    problems += [f"member {each} must be from 0 to 255" for each in listed if not 0 <= each <= 255]
    if problems:
        raise SettingsError(problems)
    return Config(tuple(sorted(voters)), tuple(sorted(learners)))


def advice(config: Config) -> str:
    """Return a warning if the number of voters is even, else ''."""
    count = len(config.voters)
    if count % 2:
        return ""
    return f"{count} voters tolerate no more failures than {count - 1} would ({(count - 1) // 2}); use an odd number"


def entry_of(config: Config, term: int) -> Entry:
    """Return the log entry for a configuration."""
    return Entry(term, MEMBERS, _encoder.encode(config))


def config_of(entry: Entry) -> Config:
    """Return the configuration in a validated entry of the kind `MEMBERS`."""
    return _decoder.decode(entry.data)


def is_sound(entry: Entry) -> bool:
    """Return False for a configuration entry that is unreadable, has no voter or lists a member twice."""
    if entry.kind != MEMBERS:
        return True
    config = try_decode(_decoder, entry.data)
    if config is None:
        return False
    return bool(config.voters) and len({*config.voters, *config.learners}) == len(config.voters) + len(config.learners)


def check_step(old: Config, new: Config) -> None:
    """Check that the majorities of two configurations intersect.

    Raises
    ------
    AgreementError
        If more than one voter is added or removed, or no voter would remain.
    """
    changed = set(old.voters) ^ set(new.voters)
    if len(changed) > 1:
        raise AgreementError(f"voters {sorted(changed)} would change at once, must be one at a time")
    if not new.voters:
        raise AgreementError("the last voter cannot be removed: nothing could be committed without it")


class Members:
    """The configurations in a log. The latest is in effect. `local` translates each, given its predecessor."""

    def __init__(
        self,
        snapshot: Snapshot,
        entries: Iterable[Entry],
        local: Callable[[Config, Config], Config] = lambda new, _: new,
    ) -> None:
        self._local = local
        self._history = [(snapshot.index, local(snapshot.config, snapshot.config))]
        self.index, self.current = self._history[0]
        self.append(snapshot.index + 1, entries)

    def append(self, first: int, entries: Iterable[Entry]) -> None:
        """Record the configurations among validated entries appended from index `first`."""
        for offset, entry in enumerate(entries):
            if entry.kind == MEMBERS:
                self._history.append((first + offset, self._local(config_of(entry), self.current)))
                self.index, self.current = self._history[-1]

    def cut(self, first: int) -> None:
        """Drop the configurations from index `first` on, after the log was truncated."""
        while self._history[-1][0] >= first:
            self._history.pop()
        self.index, self.current = self._history[-1]

    def at(self, index: int) -> Config:
        """Return the configuration in effect at an index, which must not be below the snapshot's."""
        return next(config for offset, config in reversed(self._history) if offset <= index)

    def compact(self, index: int) -> None:
        """Drop the configurations superseded at the snapshot's index."""
        self._history = [(index, self.at(index)), *(each for each in self._history if each[0] > index)]
        self.index, self.current = self._history[-1]

    def translate(self) -> None:
        """Translate all configurations again, after the roster has grown."""
        self._history = [(index, self._local(config, config)) for index, config in self._history]
        self.index, self.current = self._history[-1]

    def may_lead(self, member: int, committed: int) -> bool:
        """Return whether a member may campaign.

        A removed voter may until it knows that its removal is committed, as its log may be needed (section 4.2.2).
        """
        if member in self.current.voters:
            return True
        return self.index > committed and len(self._history) > 1 and member in self._history[-2][1].voters
