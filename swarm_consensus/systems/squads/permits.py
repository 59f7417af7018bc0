"""The permit client for docks that squads own: it uses the robot's own squad log or that of another squad.

The charging planner sees no difference. A request for another squad's dock goes to that squad's leader, which proposes
it and sends back the state of the queue. A late reply only shortens the permit, since a lease counts from the tick at
which the holder proposed its latest renewal. A robot never reuses a permit that it has released. A permit also ends
with the squad's ownership of the dock, however much of its lease remains.

Application locks are queues like those of docks, but have no slots.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace

from swarm_consensus.agreement.machines import PERMITS, pack
from swarm_consensus.agreement.semaphore import Place, Reclaim, Request, Semaphores
from swarm_consensus.systems.charging.docks import DockConfig
from swarm_consensus.systems.charging.permits import DockPermits
from swarm_consensus.systems.squads.global_state import SquadConfig
from swarm_consensus.systems.squads.ledger import SquadLedger
from swarm_consensus.systems.squads.messages import QueueView

LOCK = "lock "  # prefix of lock queues; no dock name can start with it
FAR = 1.0  # cost of using another squad's dock, in waiting robots


class _Queues:
    """All queues: the own squad's from its log, the others as their owners last reported them."""

    def __init__(self, config: DockConfig) -> None:
        self.counts = config.counts
        self.views: dict[str, tuple[int, QueueView]] = {}  # by dock of another squad: arrival tick and view
        self.home: tuple[Semaphores, SquadLedger] | None = None
        self._places: dict[str, Place] = {}
        self._seen: object = None  # global state for which `_places` is valid; None: invalid

    def invalidate(self) -> None:
        self._seen = None

    @property
    def places(self) -> Mapping[str, Place]:
        """Queues by name."""
        assert self.home is not None
        semaphores, ledger = self.home
        if self._seen is not ledger.state:
            self._seen = ledger.state
            self._places = {
                name: semaphores.places[name] if ledger.owns(name) else self._remote(name) for name in self.counts
            }
        return self._places

    def _remote(self, dock: str) -> Place:
        _, view = self.views.get(dock, (0, None))
        grants, waiting = ([], []) if view is None else (list(view.grants), list(view.waiting))
        return Place(self.counts[dock], grants, waiting)


class SquadPermits(DockPermits):
    """The permits that robot `own` wants and holds in any squad's log. Remote requests repeat every `again` ticks."""

    def __init__(self, own: int, config: DockConfig, squads: SquadConfig, again: int) -> None:
        self._queues = _Queues(config)
        super().__init__(own, config, self._queues, final=True)
        self.config = replace(config, queues=tuple([each for each in config.queues if not each[0].startswith(LOCK)]))
        self._has_locks = len(self.config.queues) < len(config.queues)
        self._locks: set[str] = set()  # lock queues that applications want or hold
        self._ending: set[str] = set()  # released locks whose release has not committed yet
        self.abroad: list[tuple[str, bytes]] = []  # outgoing requests for other squads' docks
        self._squads, self._again = squads, again
        self._sent: dict[bytes, int] = {}  # tick at which each remote request was sent

    def settle(self, semaphores: Semaphores, ledger: SquadLedger) -> None:
        """Switch to a squad's log."""
        self._queues.home, self._queues.views = (semaphores, ledger), {}
        self._queues.invalidate()
        self._pending, self._sent = {}, {}

    @property
    def _ledger(self) -> SquadLedger:
        assert self._queues.home is not None
        return self._queues.home[1]

    def take_view(self, view: QueueView) -> None:
        """Handle another squad's report of a queue."""
        dock = self._squads.docks[view.dock] if view.dock < len(self._squads.docks) else ""
        _, known = self._queues.views.get(dock, (0, None))
        version = (view.title.epoch, view.index)
        fits = dock and all(0 <= grant.slot < self._queues.counts[dock] for grant in view.grants)
        if fits and (known is None or version >= (known.title.epoch, known.index)):
            self._queues.views[dock] = (self._tick, view)
            self._queues.invalidate()

    def begin(self, tick: int, jump: int = 0) -> None:
        """Advance to a tick, and drop reports that are older than a lease."""
        super().begin(tick)
        oldest = tick - self.config.lease.lease_ticks
        for dock in [dock for dock, (when, _) in self._queues.views.items() if when <= oldest]:
            del self._queues.views[dock]
            self._queues.invalidate()

    def load(self, queue: str) -> float:
        """Return the holders and waiters per permit; for a remote dock without a report, as of the last barrier."""
        if self._ledger.owns(queue) or queue in self._queues.views:
            return super().load(queue)
        tally = self._ledger.state.tallies[self._squads.things.index(queue)]
        return (tally + FAR) / self.config.counts[queue]

    def left(self, queue: str) -> int:
        """Return how many more ticks this robot may use its permit, by its own clock."""
        until = self._until(queue)
        left = super().left(queue)
        return left if until is None else max(min(left, until - self._tick), 0)

    def _until(self, queue: str) -> int | None:
        """Return the tick at which the granting squad's ownership expires; None if there is no limit yet."""
        if self._ledger.owns(queue):
            return self._ledger.until(queue)
        _, view = self._queues.views.get(queue, (0, None))
        return 0 if view is None else self._squads.until(view.title.last)

    # locks

    def take_lock(self, lock: str) -> int:
        """Request a lock until it is released; return its fencing token while this robot may use it, else 0."""
        queue = LOCK + lock
        self._locks.add(queue)
        grant = self.grant(queue)
        return 0 if grant is None or queue in self._ending or self.left(queue) <= 0 else grant.token

    def give_lock_back(self, lock: str) -> None:
        """Stop using a lock immediately, even though the log still shows it as held."""
        self._locks.discard(LOCK + lock)
        self._ending.add(LOCK + lock)

    def _wants(self, queue: str) -> bool | None:
        return queue in self._locks - self._ending if queue.startswith(LOCK) else super()._wants(queue)

    def _wants_exchange(self, queue: str) -> bool:
        return super()._wants_exchange(queue) and not queue.startswith(LOCK)

    @property
    def _docks(self) -> Mapping[str, Place]:
        places = self._queues.places
        return {name: places[name] for name in self.config.counts} if self._has_locks else places

    def _end_locks(self) -> None:
        """Make locks available again once their release has committed."""
        for queue in list(self._ending):
            if self._held(queue) is None and not self._waits(queue):
                self._ending.discard(queue)

    def act(self, leads: bool) -> None:
        """Submit this tick's commands to the own squad's log; those for other squads are added to `abroad`."""
        for command in [each for each, sent in self._sent.items() if self._tick - sent >= self._again]:
            del self._sent[command]
            self.answered(command)
        self._end_locks()
        super().act(leads)

    def _route(self, request: Request | Reclaim, command: bytes) -> bool:
        if self._ledger.owns(request.place):
            return self.submit(command)
        if isinstance(request, Reclaim):
            return False  # only the owner reclaims
        self._sent[command] = self._tick
        self.abroad.append((request.place, pack(PERMITS, command)))
        return True
