"""Mutants of the squad protocol, which test that the invariant checks detect bugs."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import ExitStack, contextmanager
from typing import Any
from unittest.mock import patch

from swarm_consensus.agreement.machines import pack
from swarm_consensus.systems.jobs.worker import Values, nothing
from swarm_consensus.systems.squads import barriers, ledger
from swarm_consensus.systems.squads.barriers import Barriers
from swarm_consensus.systems.squads.global_state import GlobalChange
from swarm_consensus.systems.squads.ledger import SQUAD, Adopt, SquadLedger
from swarm_consensus.systems.squads.ledger import pack as pack_entry
from swarm_consensus.systems.squads.logs import RootLog, SquadLog
from swarm_consensus.systems.squads.member import SquadMember
from swarm_consensus.systems.squads.messages import Placed
from swarm_consensus.systems.squads.permits import SquadPermits


class InTwoSquads(SquadMember):
    """Keeps participating in its old log after it has changed squads."""

    old: SquadLog | None = None

    def _change(self, placed: Placed) -> None:
        before = self.log
        super()._change(placed)
        if self.log is not before:
            self.old = before

    def act(self, values: Values = nothing) -> None:
        super().act(values)
        if self.old is not None:
            self.old.begin(self._tick)
            self.old.act()


class Eager(SquadMember):
    """Adopts every global state into its squad's log, even from a barrier that the squad missed."""

    def _attend_barrier(self, root: RootLog) -> None:
        state = root.barriers.state
        if state.number > self.state.number:
            self.log.ask(pack(SQUAD, pack_entry(Adopt(state))))
        super()._attend_barrier(root)


def _wish(self: SquadLedger, change: GlobalChange) -> bool:
    """Apply a global change as soon as it is requested, without waiting for a barrier."""
    self.changes += 1
    self._common[change.machine].apply(self.changes, change.data)
    return True


_few = property(lambda self: self.open > self.state.number and bool(self.reports))
Patch = tuple[Any, str, Any]  # owner, attribute name, replacement
PLANTED: Mapping[str, tuple[type[SquadMember], tuple[Patch, ...]]] = {
    "a robot votes in two squads": (InTwoSquads, ()),
    "a barrier is closed without a majority": (SquadMember, ((Barriers, "may_close", _few),)),
    "a dock is given away before its title ends": (SquadMember, ((barriers, "TERM", 0),)),
    "a title to a dock has no end": (SquadMember, ((SquadPermits, "_until", lambda *_: None),)),
    "tokens of a new owner begin anew": (
        SquadMember,
        ((SquadLedger, "epoch", lambda *_: 0), (ledger, "EPOCH", 0)),
    ),
    "a squad goes by a state without having been there": (Eager, ()),
    "what concerns all is in force where it is asked for": (SquadMember, ((SquadLedger, "_wish", _wish),)),
}


@contextmanager
def planted(bug: str) -> Iterator[type[SquadMember]]:
    """Apply a mutant's patches and yield the member class to run."""
    kind, patches = PLANTED[bug]
    with ExitStack() as stack:
        for owner, name, value in patches:
            stack.enter_context(patch.object(owner, name, value))
        yield kind
