"""A robot's dealings in permits where squads own the docks: its own squad's log, or the one of another squad.

To who goes to docks all look alike. What is asked of another squad goes to its leader, who brings it into that log and
tells how the queue stands there. Such a message may be late: the permit in it is then good for less time, since a lease
counts from the tick at which the holder proposed its newest renewal. What it has given back a robot never uses again.

A permit also ends with its squad's title to the dock, whatever is left of its lease.

Locks for programs beside the robots' nodes are queues like those of docks, without a place where anybody goes.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace

from swarm_consensus.agreement.machines import unpack
from swarm_consensus.agreement.semaphore import GiveBack, PermitGrant, Place, Reclaim, Semaphores, read
from swarm_consensus.systems.charging.docks import DockConfig
from swarm_consensus.systems.charging.permits import DockPermits
from swarm_consensus.systems.squads.ledger import SquadLedger
from swarm_consensus.systems.squads.messages import QueueView
from swarm_consensus.systems.squads.orders import SquadConfig

LOCK = "lock "  # with which the names of their queues begin: no dock is called so
FAR = 1.0  # robots more in line that make up for asking another squad


class _Queues:
    """All queues: those of the own squad as its log has them, the others as their owners told."""

    def __init__(self, orders: DockConfig) -> None:
        self.counts = orders.counts
        self.told: dict[str, tuple[int, QueueView]] = {}  # by dock of another squad: when that was heard, and what
        self.home: tuple[Semaphores, SquadLedger] | None = None
        self._places: dict[str, Place] = {}
        self._seen: object = None  # the global state for which they are so; None: they are to be looked up anew

    def renew(self) -> None:
        """Look up anew what changed."""
        self._seen = None

    @property
    def places(self) -> Mapping[str, Place]:
        """Queues by name."""
        assert self.home is not None
        semaphores, ledger = self.home
        if self._seen is not ledger.state:
            self._seen = ledger.state
            self._places = {
                name: semaphores.places[name] if ledger.owns(name) else self._afar(name) for name in self.counts
            }
        return self._places

    def _afar(self, dock: str) -> Place:
        _, view = self.told.get(dock, (0, None))
        grants, waiting = ([], []) if view is None else (list(view.grants), list(view.waiting))
        return Place(self.counts[dock], grants, waiting)


class SquadPermits(DockPermits):
    """What one robot wants and has, in whichever log.

    Parameters
    ----------
    own
        Place in the roster.
    orders
        The same for all.
    squads
        The same for all.
    again
        Ticks after which another squad is asked again.
    """

    def __init__(self, own: int, orders: DockConfig, squads: SquadConfig, again: int) -> None:
        self._queues = _Queues(orders)
        super().__init__(own, orders, self._queues)
        self.orders = replace(orders, queues=tuple([each for each in orders.queues if not each[0].startswith(LOCK)]))
        self._has_locks = len(self.orders.queues) < len(orders.queues)
        self._locks: set[str] = set()  # queues of locks that programs want, or use
        self._ending: set[str] = set()  # of those that were given back, and that the log does not know of so far
        self.abroad: list[tuple[str, bytes]] = []  # docks of other squads, and requests for their logs
        self._squads, self._again = squads, again
        self._gone: dict[str, int] = {}  # by dock: highest token that was given back
        self._since: dict[bytes, int] = {}  # when another squad was asked

    def settle(self, semaphores: Semaphores, ledger: SquadLedger) -> None:
        """Go by the log of a squad from now on."""
        self._queues.home, self._queues.told = (semaphores, ledger), {}
        self._queues.renew()
        self._asked, self._since = {}, {}

    @property
    def _ledger(self) -> SquadLedger:
        assert self._queues.home is not None
        return self._queues.home[1]

    def take_view(self, view: QueueView) -> None:
        """Take in how a queue of another squad stands."""
        dock = self._squads.docks[view.dock] if view.dock < len(self._squads.docks) else ""
        _, known = self._queues.told.get(dock, (0, None))
        news = (view.title.epoch, view.index)
        fits = dock and all(0 <= grant.slot < self._queues.counts[dock] for grant in view.grants)
        if fits and (known is None or news >= (known.title.epoch, known.index)):
            self._queues.told[dock] = (self._tick, view)
            self._queues.renew()

    def begin(self, tick: int) -> None:
        """Go on to a tick."""
        super().begin(tick)
        oldest = tick - self.orders.lease.lease_ticks
        for dock in [dock for dock, (when, _) in self._queues.told.items() if when <= oldest]:
            del self._queues.told[dock]
            self._queues.renew()

    def grant(self, queue: str) -> PermitGrant | None:
        """Return this robot's permit of a queue, if it has one and has not given it back."""
        found = super().grant(queue)
        return None if found is None or found.token <= self._gone.get(queue, 0) else found

    def load(self, queue: str) -> float:
        """Return how many have or await each permit of a queue; of other squads' docks as at the last barrier."""
        if self._ledger.owns(queue) or queue in self._queues.told:
            return super().load(queue)
        tally = self._ledger.state.tallies[self._squads.things.index(queue)]
        return (tally + FAR) / self.orders.counts[queue]

    def left(self, queue: str) -> int:
        """Return for how many ticks this robot may still use its permit, by its own clock alone."""
        until = self._until(queue)
        left = super().left(queue)
        return left if until is None else max(min(left, until - self._tick), 0)

    def _until(self, queue: str) -> int | None:
        """Return when the title ends of the squad that gave the permit; None: it has no end so far."""
        if self._ledger.owns(queue):
            return self._ledger.until(queue)
        _, view = self._queues.told.get(queue, (0, None))
        return 0 if view is None else self._squads.until(view.title.last)

    # locks

    def take_lock(self, lock: str) -> int:
        """Want a lock until it is given back; return its token while this robot may use it, else 0."""
        queue = LOCK + lock
        self._locks.add(queue)
        grant = self.grant(queue)
        return 0 if grant is None or queue in self._ending or self.left(queue) <= 0 else grant.token

    def give_lock_back(self, lock: str) -> None:
        """Use a lock no more, from now on, whatever the log says for a while."""
        self._locks.discard(LOCK + lock)
        self._ending.add(LOCK + lock)

    def _wants(self, queue: str) -> bool | None:
        return queue in self._locks - self._ending if queue.startswith(LOCK) else super()._wants(queue)

    def _moves(self, queue: str) -> bool:
        return super()._moves(queue) and not queue.startswith(LOCK)

    @property
    def _docks(self) -> Mapping[str, Place]:
        places = self._queues.places
        return {name: places[name] for name in self.orders.counts} if self._has_locks else places

    def _end_locks(self) -> None:
        """Let programs have those locks again of which the log knows that they were given back."""
        for queue in list(self._ending):
            if super().grant(queue) is None and self._own not in self._queues.places[queue].waiting:
                self._ending.discard(queue)

    def due(self, leads: bool) -> Iterator[bytes]:
        """Yield what is to be asked of the own squad's log in this tick; what is for others goes to `abroad`."""
        for command in [each for each, since in self._since.items() if self._tick - since >= self._again]:
            del self._since[command]
            self.answered(command)
        self._end_locks()
        for command in super().due(leads):
            found = unpack(command)
            request = None if found is None else read(found[1])
            assert request is not None
            if isinstance(request, GiveBack):
                held = super().grant(request.place)
                self._gone[request.place] = max(self._gone.get(request.place, 0), 0 if held is None else held.token)
            if self._ledger.owns(request.place):
                yield command
            elif isinstance(request, Reclaim):
                self.answered(command)  # its owner's business
            else:
                self._since[command] = self._tick
                self.abroad.append((request.place, command))
