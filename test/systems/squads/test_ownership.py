"""What a squad may do by itself ends with its ownership, and what concerns all squads waits for a barrier."""

from __future__ import annotations

from types import SimpleNamespace

from msgspec.structs import replace
from simulator.squads import squad_config

from swarm_consensus.agreement import semaphore
from swarm_consensus.agreement.semaphore import Ask, Renew, Semaphores
from swarm_consensus.agreement.trigger import Triggers
from swarm_consensus.systems.squads.global_state import GlobalChange
from swarm_consensus.systems.squads.ledger import Adopt, Changes, Mark, SquadLedger, Wish, pack
from swarm_consensus.systems.squads.permits import SquadPermits

CONFIG = squad_config(squads=3, size=4, docks=3, jobs=0)


def test_a_global_change_applies_only_once_a_barrier_has_ordered_it() -> None:
    applied, change = [], GlobalChange("orders", b"halt", b"key")
    orders = SimpleNamespace(apply=lambda _, data: applied.append(data))
    ledger = SquadLedger(1, CONFIG, None, Triggers([]), {}, {"orders": orders})
    ledger.apply(1, pack(Wish(change)))
    ledger.apply(2, pack(Changes(1, (change,))))
    assert applied == []
    ledger.apply(3, pack(Adopt(replace(ledger.state, number=1, changes=1))))
    ledger.apply(4, pack(Changes(1, (change,))))
    assert applied == [b"halt"]


def test_a_permit_ends_with_the_ownership_of_its_dock_although_it_is_renewed() -> None:
    docks = CONFIG.log.permits
    semaphores = Semaphores(docks.counts)
    ledger, permits = SquadLedger(1, CONFIG, semaphores, Triggers([]), {}), SquadPermits(4, docks, CONFIG, 10)
    permits.settle(semaphores, ledger)
    ledger.apply(1, pack(Mark(1)))
    semaphores.apply(2, semaphore.pack(Ask("dock_1", 4)))
    (grant,), end, left = semaphores.places["dock_1"].grants, CONFIG.until(1), []
    for tick in (end - 2, end - 1, end):
        permits.begin(tick)
        semaphores.apply(tick, semaphore.pack(Renew("dock_1", grant.token, tick)))
        left.append(permits.left("dock_1"))
    assert left == [2, 1, 0]
