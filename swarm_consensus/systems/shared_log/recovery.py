"""Forced recovery: the log continues without voters that an operator has removed with ``force``.

Robots without a leader tell each other how advanced their copies are (`CopyOffer`). Once all running robots have,
the robot with the most advanced copy looks at the voters in it. If those that are present are no majority and all the
others are forced, it begins a new *generation*: it applies its whole copy and stores the result as a snapshot in which
it is the only voter. The ordinary replacement of voters does the rest. Entries that no running robot stores are lost.

The snapshot's index and term are both `generation_start`, far above anything that the lost voters can have reached.

- Fencing tokens never exceed the index of the entry that grants them, so all new tokens are higher than the lost ones.
- To Raft, every other copy lags behind a snapshot, and is replaced with it. This includes that of a returning voter.
- Any message of the new generation gives that voter the new term, which it stores. A member whose term is of a later
  generation than its log never campaigns (`State.may_lead`), so the old log cannot continue beside the new one.
  A voter sends offers from its start, so it gets such a message before its first election if any robot has one.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Annotated

import msgspec
from msgspec import Meta

from swarm_consensus.agreement.quorum import has_majority
from swarm_consensus.agreement.raft.identity import NamedState
from swarm_consensus.agreement.raft.membership import members
from swarm_consensus.agreement.raft.messages import COMMAND, AppendReply, Count, Member, Snapshot
from swarm_consensus.agreement.raft.node import Node
from swarm_consensus.agreement.raft.state import GENERATION
from swarm_consensus.agreement.semaphore import Semaphores
from swarm_consensus.agreement.sessions import Machine, Sessions
from swarm_consensus.safety.ledger import Ledger

_FIRST = 2**12  # lowest generation of a recovered log, which leaves 2**32 entries to the original on any clock
_ROBOTS = 256
_END = 2**16  # disk IDs are shortened to keep offers small


class CopyOffer(msgspec.Struct, array_like=True, frozen=True):
    """The copy of a robot that has no leader."""

    log: Count  # the log's identity
    generation: Count  # the latest that the robot has heard of
    last_term: Count
    last_index: Count
    voters: Annotated[dict[Member, Count], Meta(min_length=1)]  # with the ends of their registered disk IDs
    disk: Count | None  # the end of its own; None if it has missed a recovery
    is_idle: bool  # it has had no leader for so long that all its leases have ended


def offer_of(state: NamedState, is_idle: bool) -> CopyOffer:
    """Describe a member's copy. One that has missed a recovery depends on the robot that carried it out."""
    log, config, generation = state.log, state.members.current, state.term // GENERATION
    if state.is_superseded:
        return CopyOffer(state.identity, generation, log.last_term, log.last, {generation % _ROBOTS: 0}, None, is_idle)
    voters = {voter: config.disk_of(voter) % _END for voter in config.voters}
    return CopyOffer(state.identity, generation, log.last_term, log.last, voters, state.disk % _END, is_idle)


def most_advanced(offers: Mapping[int, CopyOffer]) -> int:
    """Return the robot with the most advanced copy; the lowest index breaks a tie."""
    ranks = {robot: (each.generation, each.last_term, each.last_index, -robot) for robot, each in offers.items()}
    return max(ranks, key=ranks.__getitem__)


def awaited(offers: Mapping[int, CopyOffer], fleet: Ledger) -> list[int]:
    """Return the robots that the log waits for; none if it can elect a leader or may be recovered."""
    best = offers[most_advanced(offers)]
    voters, able = best.voters, _able(best, offers)
    if has_majority(voters, able):
        return []
    forced = _forced(voters, offers, fleet)
    absent = [voter for voter in voters if voter not in (offers if forced else able) and voter not in forced]
    running = [robot for robot, seat in enumerate(fleet.seats) if seat.boot and not fleet.is_gone(robot)]
    return absent or [robot for robot in running if robot not in offers]  # one of these may have a better copy


def must_recover(own: int, offers: Mapping[int, CopyOffer], fleet: Ledger) -> bool:
    """Return whether this robot must begin a new generation now."""
    voters = offers[own].voters
    return (
        most_advanced(offers) == own
        and not has_majority(voters, _able(offers[own], offers))
        and bool(_forced(voters, offers, fleet))
        and not awaited(offers, fleet)
        and all(each.is_idle for each in offers.values())
        and fleet.is_quorum(sum(1 << robot for robot in offers))
    )


def _able(copy: CopyOffer, offers: Mapping[int, CopyOffer]) -> list[int]:
    """Return the voters of a copy that are present with their disks. Before the first entry, any disk counts."""
    present = [voter for voter in copy.voters if voter in offers and offers[voter].disk is not None]
    return [voter for voter in present if offers[voter].disk == copy.voters[voter] or not copy.last_index]


def _forced(voters: Iterable[int], offers: Mapping[int, CopyOffer], fleet: Ledger) -> list[int]:
    """Return the voters that an operator has given up. Deleting one from the roster does not show that it is off."""
    return [voter for voter in voters if voter not in offers and voter < len(fleet.seats) and fleet.is_forced(voter)]


def generation_start(own: int, second: int, known: int) -> int:
    """Return the first index and term of a new generation, given the swarm's clock and the latest known generation.

    Generations follow the clock, so a new one also exceeds those that only lost robots knew of, if these began more
    than 256 s ago. No two robots choose the same.
    """
    least = max(_FIRST + second, known + 1)
    return (least + (own - least) % _ROBOTS) * GENERATION


def recover(node: Node, sessions: Sessions, machines: Iterable[Machine], start: int) -> None:
    """Make this member the only voter of a generation that begins at `start`. The next `Ready` stores it atomically.

    Entries that are not known to be committed are applied too, since the lost voters may have committed them. All
    permits and locks end, because a resource may have seen a higher token than their holders have.
    """
    state = node.state
    own, log, old = state.own, state.log, state.members.current
    for index, entry in enumerate(log.between(log.applied + 1, log.last), log.applied + 1):
        if entry.kind == COMMAND:
            sessions.apply(index, entry.data)
    for machine in machines:
        if isinstance(machine, Semaphores):
            for place in machine.places:
                machine.empty(place, start)
    alone = members([own], sorted({*old.voters, *old.learners} - {own}))
    config = msgspec.structs.replace(alone, disks=((own, state.disk),), log=old.log)
    Node.step(node, AppendReply(start, own, own, False, 0, 0))  # it becomes a follower in that term
    state.replace(Snapshot(start, start, config, sessions.snapshot()))
