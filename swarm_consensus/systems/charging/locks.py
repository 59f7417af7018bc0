"""``swarm locks``: replay the log of a run or a robot to list permit holders and waiting robots.

The only times in the log are the holders' own ticks. A permit is held from its first renewal until it is released, and
at most for one lease after its last renewal. Application locks are queues like those of docks, but have no slots.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from rich.table import Table

from swarm_consensus.agreement.machines import LOCKS, PERMITS, Machines
from swarm_consensus.agreement.quorum import majority
from swarm_consensus.agreement.raft.messages import COMMAND
from swarm_consensus.agreement.semaphore import GiveBack, PermitGrant, Place, Reclaim, Semaphores, read
from swarm_consensus.agreement.sessions import Sessions
from swarm_consensus.agreement.skipping import note_skipped
from swarm_consensus.errors import InputError
from swarm_consensus.scenario import Scenario
from swarm_consensus.systems.charging.configuration import permits_of
from swarm_consensus.systems.charging.docks import DockConfig
from swarm_consensus.systems.shared_log.reading import SharedLog, name_of

ENDS: dict[type, str] = {GiveBack: "returned", Reclaim: "lease over"}
LOCK = "lock "  # prefix of an application lock's name, since a dock may have the same name


@dataclass(slots=True)
class Tenure:
    """The lifetime of one permit, from grant to release."""

    queue: str
    token: int
    robot: int
    slot: int
    index: int  # of the granting entry; 0 if it precedes the oldest entry
    first: int = 0  # tick of the first renewal; 0: it was never renewed, so never used
    last: int = 0  # tick of the last renewal
    ended: str = ""  # how it ended; '' while it is held
    end: int = 0  # index of the entry that ended it


class _Watched(Semaphores):
    """Semaphores that record each permit's tenure. Queue names are displayed with the prefix `word`."""

    def __init__(self, permits: Mapping[str, int], word: str = "") -> None:
        super().__init__(permits)
        self._word = word
        self.tenures: list[Tenure] = []

    @property
    def shown(self) -> dict[str, Place]:
        """All queues, by display name."""
        return {self._word + name: place for name, place in self.places.items()}

    def apply(self, index: int, command: bytes) -> bytes:
        answer = super().apply(index, command)
        self.look(index, ENDS.get(type(read(command)), "?"))
        return answer

    def empty(self, place: str, token: int) -> None:
        super().empty(place, token)
        self.look(0, "other squad's")

    def reconfigure(self, index: int) -> None:
        for place in self.places.values():
            place.grants = []
        self.look(index, "docks changed")
        super().reconfigure(index)
        self.look(index, "")

    def look(self, index: int, how: str) -> None:
        """Update the tenures from the permits that are outstanding now."""
        out = {(name, grant.token): grant for name, place in self.shown.items() for grant in place.grants}
        for tenure in self.tenures:
            grant = out.pop((tenure.queue, tenure.token), None)
            if grant is not None:
                _renewed(tenure, grant)
            elif not tenure.ended:
                # an exchange may have waited for another robot's release
                moved = any((name, new.robot) == (tenure.queue, tenure.robot) for (name, _), new in out.items())
                tenure.ended, tenure.end = "exchanged" if moved else how, index
        for (name, token), grant in out.items():
            self.tenures.append(Tenure(name, token, grant.robot, grant.slot, index))
            _renewed(self.tenures[-1], grant)


def _renewed(tenure: Tenure, grant: PermitGrant) -> None:
    tenure.first = tenure.first or grant.renewed
    tenure.last = grant.renewed


@dataclass(frozen=True, slots=True)
class Locks:
    """The dock permits and application locks of a run."""

    log: SharedLog
    places: Mapping[str, tuple[str, ...]]  # by dock queue: the slot name of each permit
    tenures: tuple[Tenure, ...]  # sorted by token, docks before locks
    queues: Mapping[str, Place]  # as of the last committed entry
    since: int  # index of the oldest available entry


def locks_of(log: SharedLog, scenario: Scenario, where: str | Path) -> Locks:
    """Replay the permits in the committed part of a log. `where` names the source in error messages.

    Raises
    ------
    InputError
        If the world has neither permits nor locks.
    """
    names = () if scenario.agreement is None else scenario.agreement.locks
    config = permits_of(scenario) or DockConfig((), ())
    if not config.queues and not names:
        why = "add agreement.permits or agreement.locks to the world file"
        raise InputError([f"{where}: this world has neither permits nor locks; {why}"])
    robot, committed = _committed(log)
    saved = log.saved[robot]
    # with several logs, locks are queues next to the dock queues, under their display names
    docks, locks = _Watched(config.counts), _Watched(dict.fromkeys(names, 1), LOCK)
    machines = Machines(log.layout.reached(robot, {PERMITS: docks, LOCKS: locks}))
    sessions = Sessions(machines)
    sessions.restore(saved.snapshot.state)
    note_skipped(machines, saved.entries[: max(committed - saved.snapshot.index, 0)], saved.snapshot.index + 1)
    for each in (docks, locks):
        each.look(0, "")
    for index, entry in enumerate(saved.entries, start=saved.snapshot.index + 1):
        if index <= committed and entry.kind == COMMAND:
            sessions.apply(index, entry.data)
    tenures = [tenure for each in (docks, locks) for tenure in sorted(each.tenures, key=lambda tenure: tenure.token)]
    places = {
        queue: tuple([f"{config.docks[dock].name} {place + 1}" for dock, place in berths])
        for queue, berths in config.queues
    }
    return Locks(log, places, tuple(tenures), locks.shown | docks.shown, saved.snapshot.index + 1)


def _committed(log: SharedLog) -> tuple[str, int]:
    """Return a robot and the last index of its log that is committed, by a commit index or a majority of voters."""
    voters = log.voters
    for index in range(max(map(log.last, log.saved)), 0, -1):
        for _, holders in log.holders(index):
            among = [robot for robot in holders if robot in voters]
            aware = [robot for robot in holders if log.commits.get(robot, 0) >= index]
            if aware or len(among) >= majority(len(voters)):
                return min(aware or among, key=lambda robot: log.saved[robot].snapshot.index), index
    return next(iter(log.saved)), 0


def locks_tables(locks: Locks) -> tuple[Table, Table]:
    return tenures_table(locks), queues_table(locks)


def tenures_table(locks: Locks) -> Table:
    """Return one row for each permit that was granted or outstanding since the oldest available entry."""
    shown = Table("token", "queue", "place", "held by", "from, s", "to, s", "ended", "entries")
    if locks.since > 1:
        last = locks.since - 1
        shown.caption = f"entries up to {last} were compacted; permits that had ended by then are not listed"
    rate = locks.log.rate
    for each in locks.tenures:
        times = [f"{tick / rate:.2f}" if tick else "never" for tick in (each.first, each.last)]
        begun = str(each.index) if each.index else f"before {locks.since}"
        shown.add_row(
            str(each.token),
            each.queue,
            locks.places[each.queue][each.slot] if each.queue in locks.places else "",
            name_of(locks.log.roster_at(each.index or locks.since - 1), each.robot),
            *times,
            each.ended or "held",
            f"{begun} to {each.end}" if each.end else f"from {begun}",
        )
    return shown


def queues_table(locks: Locks) -> Table:
    """Return one row per queue with its holders and waiters, as of the last committed entry."""
    shown = Table("queue", "permits", "held by", "waiting, in order")
    names = locks.log.names
    for queue, place in locks.queues.items():
        held = ", ".join(f"{name_of(names, grant.robot)} ({grant.token})" for grant in place.grants)
        waiting = ", ".join(name_of(names, robot) for robot in place.waiting)
        shown.add_row(queue, str(place.permits), held or "nobody", waiting or "nobody")
    return shown
