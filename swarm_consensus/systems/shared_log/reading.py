"""``swarm log``: display the replicated log from the robots' files in a run folder, or from a query to one robot.

Nothing is locked or written, so the swarm may still be running.
"""

from __future__ import annotations

import logging
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from pathlib import Path

import msgspec
from rich.table import Table

from swarm_consensus.agreement import semaphore, trigger
from swarm_consensus.agreement.folder_disk import FOLDER, why_empty
from swarm_consensus.agreement.machines import JOBS, LOCKS, PERMITS, REPORTS, Machines, read_part, read_report, unpack
from swarm_consensus.agreement.quorum import majority
from swarm_consensus.agreement.raft.identity import identity_text
from swarm_consensus.agreement.raft.membership import Members, config_of
from swarm_consensus.agreement.raft.messages import COMMAND, MEMBERS, Config, Entry, Saved
from swarm_consensus.agreement.renumbering import NOBODY
from swarm_consensus.agreement.sessions import Command, Machine, Open, Sessions
from swarm_consensus.agreement.skipping import note_skipped, read_failure
from swarm_consensus.errors import InputError, nearest, try_decode
from swarm_consensus.scenario.reading.find import load_run_world
from swarm_consensus.scenario.registry import SHIPPED, shipped
from swarm_consensus.scenario.roster import roster_names
from swarm_consensus.systems.shared_log.disk_copy import read_disk
from swarm_consensus.systems.shared_log.layout import ONE, LogLayout, layout_of

logger = logging.getLogger(__name__)

REAL = 1_000_000_000  # s; a larger value is Unix time rather than simulation time
_request_decoder: msgspec.msgpack.Decoder[Open | Command] = msgspec.msgpack.Decoder(Open | Command)


@dataclass(frozen=True, slots=True)
class SharedLog:
    """The stored logs of the robots of a run."""

    names: tuple[str, ...]  # the roster; `shared` replaces it by the latest one that the log records
    rate: int  # ticks per second
    saved: dict[str, Saved]  # by robot
    commits: Mapping[str, int] = field(default_factory=dict)  # by robot: its commit index
    layout: LogLayout = ONE
    foreign: Mapping[str, Saved] = field(default_factory=dict)  # by robot: a log with another identity
    rosters: tuple[tuple[int, tuple[str, ...]], ...] = ()  # the recorded rosters, each with its first index

    @classmethod
    def shared(
        cls,
        names: tuple[str, ...],
        rate: int,
        saved: Mapping[str, Saved],
        commits: Mapping[str, int],
        layout: LogLayout,
        robot: str | None = None,
    ) -> SharedLog:
        """Return the log of `robot`, or else the one that most of `saved` have, with the names that it records."""
        identities = {name: identity_of(each) for name, each in saved.items()}
        known = [identity for identity in identities.values() if identity]
        ours = identities.get(robot or "") or max(known, key=known.count, default=0)
        foreign = {name: saved[name] for name, identity in identities.items() if identity not in (0, ours)}
        copies = {name: each for name, each in saved.items() if name not in foreign}
        rosters = tuple(sorted({found for each in copies.values() for found in _rosters(each)}))
        return cls(rosters[-1][1] if rosters else names, rate, copies, commits, layout, foreign, rosters)

    def roster_at(self, index: int) -> tuple[str, ...]:
        """Return the names behind the robot indexes in an entry."""
        earlier = [names for first, names in self.rosters if first <= index]
        return earlier[-1] if earlier else self.rosters[0][1] if self.rosters else self.names

    def entry(self, robot: str, index: int) -> Entry | None:
        """Return a robot's entry at an index; None if it is missing or compacted."""
        saved = self.saved[robot]
        place = index - saved.snapshot.index - 1
        return saved.entries[place] if 0 <= place < len(saved.entries) else None

    def last(self, robot: str) -> int:
        """Return the index of a robot's last entry."""
        return self.saved[robot].snapshot.index + len(self.saved[robot].entries)

    @property
    def voters(self) -> set[str]:
        """Names of the voters in the newest configuration."""
        newest = max(self.saved.values(), key=lambda saved: saved.vote.term)
        config = _config_of(newest)
        return set(_voter_names(config, self.names if config.names else self.roster_at(0)))

    @property
    def newest(self) -> str:
        """The robot with the most up-to-date log by Raft's election rule. It has all committed entries."""
        return max(self.saved, key=lambda name: (_last_term(self.saved[name]), self.last(name)))

    def is_committed(self, index: int, holders: Collection[str]) -> bool:
        """Return whether an entry is committed.

        It is if a majority of the voters hold it, a snapshot covers it, or a holder's commit index has reached it.
        """
        covered = any(saved.snapshot.index >= index for saved in self.saved.values())
        known = any(self.commits.get(robot, 0) >= index for robot in holders)
        return covered or known or len(self.voters.intersection(holders)) >= majority(len(self.voters))

    def replay(self, machines: Mapping[str, Machine]) -> None:
        """Bring state machines, by name, from their initial state to that of the last committed entry."""
        robot = self.newest
        reached, saved = Machines(self.layout.reached(robot, machines)), self.saved[robot]
        sessions, first = Sessions(reached), saved.snapshot.index + 1
        committed: list[Entry] = []
        sessions.restore(saved.snapshot.state)
        for index, entry in enumerate(saved.entries, first):
            if not self.is_committed(index, [other for other in self.saved if self.entry(other, index) == entry]):
                break
            committed.append(entry)
        note_skipped(reached, committed, first)
        for index, entry in enumerate(committed, first):
            if entry.kind == COMMAND:
                sessions.apply(index, entry.data)

    def holders(self, index: int) -> list[tuple[Entry, list[str]]]:
        """Return the distinct entries at an index with their holders, the most frequent first."""
        found: dict[Entry, list[str]] = {}
        for robot in self.saved:
            entry = self.entry(robot, index)
            if entry is not None:
                found.setdefault(entry, []).append(robot)
        return sorted(found.items(), key=lambda pair: -len(pair[1]))


def identity_of(saved: Saved) -> int:
    """Return the identity of a stored log, or 0 if it has none."""
    return saved.identity or _config_of(saved).log


def _last_term(saved: Saved) -> int:
    return saved.entries[-1].term if saved.entries else saved.snapshot.term


def _config_of(saved: Saved) -> Config:
    return Members(saved.snapshot, saved.entries).current


def _voter_names(config: Config, names: Sequence[str]) -> list[str]:
    return [dict(config.names).get(voter) or name_of(names, voter) for voter in config.voters]


def _rosters(saved: Saved) -> Iterator[tuple[int, tuple[str, ...]]]:
    """Yield the rosters that a stored log records, each with the index from which it is known to hold."""
    machines = Machines({})
    Sessions(machines).restore(saved.snapshot.state)
    record = machines.record
    if record.names:
        yield saved.snapshot.index, record.names
    for index, entry in enumerate(saved.entries, saved.snapshot.index + 1):
        before, record = record, record.after(entry.data)
        if record.names != before.names:
            yield index, record.names


def read_log(folder: str | Path, robot: str | None = None) -> SharedLog:
    """Read the log of a run folder; with squads, that of `robot`'s squad or else of the first squad.

    Raises
    ------
    InputError
        If `folder` is not a run folder, or its world has no replicated log.
    StorageError
        If a robot's file is corrupt.
    """
    folder = Path(folder)
    scenario = load_run_world(folder)
    names = tuple(roster_names(scenario))
    if scenario.agreement is None:
        raise InputError(
            [f"{folder}: the robots of this run shared no log, because its world file has no section agreement"]
        )
    layout = layout_of(scenario)
    files = {name: folder / FOLDER / f"{name}.sqlite" for name in layout.mates(robot)}
    saved = {name: found for name, file in files.items() if (found := read_disk(file, name)) is not None}
    if not saved:
        raise InputError([f"{folder}: {why_empty(folder, 'log')}"])
    return SharedLog.shared(names, scenario.control.rate_hz, saved, {}, layout, robot)


def read_latest(folder: str | Path, robot: str | None = None) -> SharedLog:
    """Read a log as `read_log` does, for a view of its latest state.

    A file does not store which entries are committed, so one robot's folder proves only its snapshot. A warning names
    the later entries that the missing voters may have committed. They count if the folder has only learners' files.
    """
    log = read_log(folder, robot)
    voters, newest = log.voters, log.newest
    missing = voters - log.saved.keys() - log.foreign.keys()
    unproven = []
    for index, entry in enumerate(log.saved[newest].entries, log.saved[newest].snapshot.index + 1):
        holders = {name for name in log.saved if log.entry(name, index) == entry}
        if not log.is_committed(index, holders | missing):
            break
        if not log.is_committed(index, holders):
            unproven.append(index)
    if not unproven:
        return log
    has_voter = not voters.isdisjoint(log.saved)
    logger.warning(
        "warning: %s lacks the files of the voters %s, so it does not prove that the entries from %d on were "
        "committed; they are %s. Copy those files into %s, or ask a running robot with --live",
        folder,
        ", ".join(sorted(missing)),
        unproven[0],
        "left out" if has_voter else "included",
        Path(folder) / FOLDER,
    )
    return log if has_voter else replace(log, commits={newest: unproven[-1]})


def robots_table(log: SharedLog) -> Table:
    """Return one row per robot, with its role, term, last index and the identity of its log."""
    shown = Table("robot", "", "term", "entries", "snapshot up to", "log")
    if log.rosters:
        shown.caption = f"members: {', '.join(log.names)}"
    voters = log.voters
    for robot, saved in (*log.saved.items(), *log.foreign.items()):
        role = "has another log" if robot in log.foreign else "votes" if robot in voters else "learns"
        first, identity = saved.snapshot.index, identity_text(identity_of(saved)) or "no identity"
        last = first + len(saved.entries)
        shown.add_row(robot, role, str(saved.vote.term), str(last), str(first or "none"), identity)
    return shown


def entries_table(log: SharedLog, robot: str | None = None) -> Table:
    """Return one row per entry, of one robot or of all.

    After the last committed entry, robots may hold conflicting entries, of which at most one survives.

    Raises
    ------
    InputError
        If there is no such robot.
    """
    if robot is not None and robot not in log.saved:
        raise InputError([f"no robot '{robot}' in this run{nearest(robot, log.saved)}"])
    shown = Table("index", "term", "what", "held by")
    stored = {index for name, each in log.saved.items() for index in range(each.snapshot.index, log.last(name) + 1)}
    for index in sorted(stored):
        for entry, holders in log.holders(index):
            if robot is None or robot in holders:
                by = "all" if 1 < len(log.saved) == len(holders) else ", ".join(holders)
                held = by if log.is_committed(index, holders) else f"{by}: not committed"
                shown.add_row(
                    str(index),
                    str(entry.term),
                    describe(entry, log.roster_at(index), log.rate, log.layout),
                    held,
                )
    return shown


def _describe_failure(data: bytes, names: Sequence[str]) -> str:
    if (failure := read_failure(data)) is None:
        return ""
    witnesses = ", ".join([name_of(names, robot) for robot in failure.witnesses])
    text = f"{witnesses} cannot apply entry {failure.index}"
    return f"{text}, so all skip it" if failure.is_decisive else text


def describe(entry: Entry, names: Sequence[str], rate: int, layout: LogLayout = ONE) -> str:
    """Describe an entry."""
    if entry.kind == MEMBERS:
        return f"voters {', '.join(_voter_names(config_of(entry), names))}"
    if entry.kind != COMMAND:
        return "no-op of a new leader"
    if part := read_part(entry.data):
        return f"roster{', continued:' if part.first else ''} {', '.join(part.names)}"
    request = try_decode(_request_decoder, entry.data)
    if request is None:
        return _describe_failure(entry.data, names) or f"{len(entry.data)} bytes, not a valid command"
    if isinstance(request, Open):
        return f"{name_of(names, request.nonce % 256)} opens a session"
    found = unpack(request.data)
    machine, data = found or ("nobody", request.data)
    text = _describe_command(machine, data, names, rate) or layout.say(machine, data)
    text = text or "".join([shipped(name).describe_entry(machine, data) for name in SHIPPED])
    return text or f"{len(data)} bytes for {machine}"


def _describe_command(machine: str, data: bytes, names: Sequence[str], rate: int) -> str:
    """Describe a state machine command; return '' if it is unknown or malformed."""
    if machine == REPORTS:
        report = read_report(data)
        return "" if report is None else f"{name_of(names, report.robot)} reports at {report.tick / rate:.2f} s"
    if machine in (PERMITS, LOCKS):
        permit = semaphore.read(data)
        return "" if permit is None else _describe_permit(permit, names, rate)
    job = trigger.read(data) if machine == JOBS else None
    return "" if job is None else _describe_job(job, names)


def _describe_job(request: trigger.Request, names: Sequence[str]) -> str:
    """Describe a job command. An attempt's token is the index of the entry that begins it."""
    if isinstance(request, trigger.Move):
        return f"{request.job}: the schedule continues after {when(request.second)}"
    if isinstance(request, trigger.Begin):
        return f"{name_of(names, request.robot)} is assigned {request.job}, occurrence {when(request.number)}"
    if isinstance(request, trigger.End | trigger.RenewJob):
        outcome = request.outcome if isinstance(request, trigger.End) else "renewed"
        return f"{request.job}, attempt of entry {request.token}: {outcome}"
    if isinstance(request, trigger.Start):
        return f"{request.job}: nothing was due up to {when(request.number)}"
    if isinstance(request, trigger.GiveUp):
        return f"{request.job}: occurrences up to {when(request.number)} are skipped as too late"
    return f"{request.job}: occurrence {when(request.number)} is due"


def when(number: int) -> str:
    """Format an occurrence: a simulation second, a UTC time, or the number of a conditional occurrence."""
    if number < REAL:
        return str(number)
    return datetime.fromtimestamp(trigger.second_of(number), UTC).strftime("%Y-%m-%d %H:%M:%S UTC")


def _describe_permit(request: semaphore.Request, names: Sequence[str], rate: int) -> str:
    if isinstance(request, semaphore.Ask):
        return f"{name_of(names, request.robot)} asks for {request.place}"
    if isinstance(request, semaphore.Renew):
        return f"permit {request.token} of {request.place} renewed at {request.proposed / rate:.2f} s"
    if isinstance(request, semaphore.GiveBack):
        return f"{name_of(names, request.robot)} releases {request.place}"
    if isinstance(request, semaphore.ExchangePermit):
        return f"the holder of permit {request.token} of {request.place} requests another slot"
    return f"the lease of permit {request.token} of {request.place} is over"


def name_of(names: Sequence[str], robot: int) -> str:
    """Return the name for a robot index."""
    return names[robot] if robot < len(names) else "a former robot" if robot == NOBODY else f"robot {robot}"
