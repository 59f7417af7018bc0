"""Configuration of squads, and the global state that they agree on at each barrier."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Annotated

import msgspec
from msgspec import Meta

from swarm_consensus.agreement.raft.messages import Count, Member
from swarm_consensus.systems.charging.docks import DockConfig
from swarm_consensus.systems.jobs.worker import JobConfig
from swarm_consensus.systems.shared_log.log_node import LogConfig

LEAST = 4  # robots per squad: one delegate and three voters
TERM = 3  # barriers for which a squad keeps its docks and jobs after the last barrier it attended
KEYS = 256  # recent change keys kept for deduplication
EPOCH = 10**9  # tokens per ownership epoch, so that later owners issue higher tokens and no two squads the same


class Title(msgspec.Struct, array_like=True, frozen=True):
    """Ownership of a dock or job: which squad's log grants its permits or runs it.

    It expires `TERM` barriers after the last barrier that the squad attended. Another squad gets it at the following
    barrier at the earliest, so clocks may differ by a whole period.
    """

    squad: Member
    epoch: Count = 0  # increases with each transfer
    last: Count = 0  # last barrier attended; 0: none yet, and ownership cannot move


class GlobalChange(msgspec.Struct, array_like=True, frozen=True):
    """A command for a state machine that all squads replicate, such as an operator order; it commits at a barrier."""

    machine: Annotated[str, Meta(max_length=32)]
    data: bytes
    key: Annotated[bytes, Meta(max_length=16)]  # of changes with the same key only the first counts
    hurries: bool = False  # it goes ahead of the commands that wait to be proposed


class GlobalState(msgspec.Struct, array_like=True, frozen=True):
    """The state agreed at a barrier. It is complete, so a squad that missed some barriers needs only the newest."""

    number: Count = 0  # of the barrier; one is due at each multiple of the period
    epoch: Count = 0  # of the newest ownership
    squads: bytes = b""  # by robot: its squad
    titles: tuple[Title, ...] = ()  # in the order of `SquadConfig.things`
    tallies: tuple[Count, ...] = ()  # likewise: number of holders and waiters, or the last completed occurrence
    present: tuple[Member, ...] = ()  # squads that reported
    root: bytes = b""  # Merkle root of the previous root, the reports and the new changes
    changes: Count = 0  # total number of applied global changes, which are totally ordered

    def fits(self, other: GlobalState) -> bool:
        """Return whether another state has the same numbers of robots, docks and jobs."""
        mine, its = [(len(each.squads), len(each.titles), len(each.tallies)) for each in (self, other)]
        return mine == its

    def members(self, squad: int) -> tuple[int, ...]:
        """Return the robots of a squad."""
        return tuple([robot for robot, each in enumerate(self.squads) if each == squad])


@dataclass(frozen=True, slots=True)
class SquadLogConfig(LogConfig):
    """A log's configuration, with the docks and jobs that the squads divide among themselves."""

    permits: DockConfig | None = None  # None if there are neither docks nor locks
    jobs: JobConfig = JobConfig()


@dataclass(frozen=True, slots=True)
class SquadConfig:
    """Configuration of squads; identical on all robots."""

    squads: tuple[tuple[int, ...], ...]  # initial robot indexes of each squad
    delegates: frozenset[int]  # may vote in the root log, and never in a squad's
    log: SquadLogConfig  # template of each squad's log, apart from its members
    barrier: int  # ticks between two barriers
    wait: int  # ticks after which a squad that has not reported is absent
    owners: tuple[int, ...] = ()  # initial owner of each of `things`
    farther: int = 1  # hop distance between delegates, relative to that within a squad

    @property
    def docks(self) -> tuple[str, ...]:
        """Names of the dock queues."""
        return () if self.log.permits is None else tuple(name for name, _ in self.log.permits.queues)

    @property
    def things(self) -> tuple[str, ...]:
        """Names of everything that squads own: docks, then jobs."""
        return (*self.docks, *self.log.jobs.names)

    def first_state(self) -> GlobalState:
        """Return the global state before the first barrier."""
        count = sum(map(len, self.squads))
        table = bytes([next(n for n, squad in enumerate(self.squads) if robot in squad) for robot in range(count)])
        titles = tuple([Title(squad, epoch) for epoch, squad in enumerate(self.owners, start=1)])
        return GlobalState(epoch=len(titles), squads=table, titles=titles, tallies=(0,) * len(titles))

    def until(self, last: int) -> int:
        """Return the tick at which an ownership that was last renewed at barrier `last` expires."""
        return (last + TERM) * self.barrier
