"""Members by name: translates between the configurations in a log and today's roster indexes.

A running member knows the others by their index in the roster, which the user may edit between two starts. A stored
configuration therefore carries the names of its voters, and is translated whenever it is loaded or received. Learners
count towards no quorum, so they need no names: the leader makes every other robot of the roster a learner.

Editing the roster never changes a quorum. A voter that is missing from it gets a spare index and counts as crashed,
until a leader has removed it by an ordinary membership change.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Sequence

import msgspec

from swarm_consensus.agreement.raft.membership import members
from swarm_consensus.agreement.raft.messages import Config
from swarm_consensus.agreement.raft.quorum import has_majority

SPARE = 255  # the first index for a voter that is not in the roster; further ones count down
SPELLED = 9  # most names that a configuration entry repeats; with 100 voters it would not fit into a message


def with_names(config: Config, names: Sequence[str]) -> Config:
    """Return a configuration with the names of its voters, unless it has them. `names` is the roster of its indexes."""
    if config.names:
        return config
    listed = sorted({*config.voters, *dict(config.disks)})
    return msgspec.structs.replace(config, names=tuple((each, names[each]) for each in listed if each < len(names)))


def abbreviated(config: Config, before: Config) -> Config:
    """Omit from a large configuration the names that its predecessor has for the same disks, but keep one."""
    if len(config.names) <= SPELLED:
        return config
    known, disks = _names_by_disk(before), dict(config.disks)
    new = tuple((each, name) for each, name in config.names if known.get(disks.get(each, 0)) != name)
    return msgspec.structs.replace(config, names=new or config.names[:1])


def _names_by_disk(config: Config) -> dict[int, str]:
    names, uses = dict(config.names), Counter(disk for _, disk in config.disks)
    return {disk: names[each] for each, disk in config.disks if disk and uses[disk] == 1 and each in names}


class Roster:
    """Today's members of a log. `names` must be the same on all, except that some may lack the latest additions.

    `founders` is the configuration of a new log. Its voters are also those that an existing log converges to, unless
    the owner sets `elects` to False and chooses them itself. The owner may update `names`, `retired` and `gone`.
    """

    def __init__(self, names: Sequence[str], founders: Config) -> None:
        self.names, self.founders = tuple(names), founders
        self.elects = True
        self.retired: Collection[int] = ()  # removed from the log for good
        self.gone: Collection[int] = ()  # known to be switched off
        self._spare: dict[str, int] = {}

    def index(self, name: str) -> int:
        """Return the roster index of a name, or a spare one."""
        if name in self.names:
            return self.names.index(name)
        return self._spare.setdefault(name, SPARE - len(self._spare))

    def name(self, member: int) -> str:
        """Return the name for a roster index or a spare one."""
        if member < len(self.names):
            return self.names[member]
        return next((name for name, spare in self._spare.items() if spare == member), f"member {member}")

    def named(self, config: Config) -> Config:
        """Return a configuration in today's indexes with the names of its voters, unless it has them."""
        listed = sorted({*config.voters, *dict(config.disks)})
        return msgspec.structs.replace(config, names=config.names or tuple((each, self.name(each)) for each in listed))

    def local(self, config: Config, before: Config) -> Config:
        """Translate a stored configuration into today's indexes. `before` has the names that it omits."""
        known = _names_by_disk(before)
        names = {each: known[disk] for each, disk in config.disks if disk in known} | dict(config.names)
        new = {old: self.index(name) for old, name in names.items()}
        voters = {new.get(each, each) for each in config.voters}
        return Config(
            tuple(sorted(voters)),
            tuple(sorted({new.get(each, each) for each in config.learners} - voters)),
            tuple(sorted((new.get(each, each), disk) for each, disk in config.disks)),
            tuple(sorted((new[old], name) for old, name in names.items())),
            config.log,
        )

    def missing(self, config: Config) -> list[str]:
        """Return the voters that are not in the roster, if the others are no majority without them."""
        if has_majority(config.voters, range(len(self.names))):
            return []
        return sorted(self.name(voter) for voter in config.voters if voter >= len(self.names))

    def next_config(self, config: Config, heard: Collection[int]) -> Config | None:
        """Return the leader's next step from `config` towards this roster, or None.

        `heard` are the members that respond, including the leader. No step leaves the log without a responding quorum.
        """
        wanted = [each for each in range(len(self.names)) if each not in self.retired]
        voters = set(config.voters)
        if set(config.learners) == set(wanted) - voters:
            surplus = voters.difference(wanted) if self.elects else {each for each in voters if each >= len(self.names)}
            ranked = sorted(wanted, key=lambda each: each not in self.founders.voters)
            elected = set(ranked[: len(self.founders.voters)]) if self.elects else voters
            if not surplus and elected <= voters.intersection(heard):
                surplus = voters - elected
            if surplus:
                voters.remove(max(surplus))
            elif promoted := elected.intersection(heard) - voters:
                voters.add(min(promoted))
            if voters == set(config.voters) or not has_majority(voters, heard):
                return None
        return members(sorted(voters), sorted(set(wanted) - voters))
