"""The robot's side of dock permits that the replicated log grants.

Each queue is a semaphore of `swarm_consensus.agreement.semaphore`, and each of its permits maps to one dock slot. This
module does not know the robot's position; the planner in `charging_task` decides which permits are wanted.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.agreement.lease_client import LeaseClient, Queues
from swarm_consensus.agreement.semaphore import (
    ExchangePermit,
    GiveBack,
    PermitGrant,
    Place,
    Semaphores,
    who_yields,
)
from swarm_consensus.systems.charging.docks import Berth, DockConfig


class DockPermits(LeaseClient):
    """The permits that robot `own` wants and holds, according to its copy of the log. The planner sets `wanted`."""

    keeps_turn = True  # queues are first come, first served
    states_permits = False  # set it if the machine is `Semaphores`, whose resources may then change

    def __init__(self, own: int, config: DockConfig, semaphores: Queues, *, final: bool = False) -> None:
        super().__init__(own, config.lease, semaphores, final=final, strict=False)
        # queues in which to wait or hold a permit; None while unknown after a start
        self.wanted: frozenset[str] | None = None
        self.charge = 1.0  # unused: the charge gives no priority
        self.elsewhere = False
        self.configure(config)

    def configure(self, config: DockConfig) -> None:
        """Take over the docks of a site. Permits for any other queue are given back."""
        self.config = config
        self._berths = dict(config.queues)
        self._queue_of = {dock: queue for queue, berths in config.queues for dock, _ in berths}

    def berth(self, queue: str, grant: PermitGrant) -> Berth:
        """Return the slot of a permit. One from before an update of the site may be beyond the last."""
        berths = self._berths[queue]
        return berths[grant.slot % len(berths)]

    def load(self, queue: str) -> float:
        """Return the number of holders and waiters per permit of a queue."""
        place = self.semaphores.places[queue]
        return (len(place.waiting) + len(place.grants)) / place.permits

    def waiting(self, queue: str) -> list[int]:
        """Return the robots in a queue, in order."""
        return self.semaphores.places[queue].waiting

    def left(self, queue: str) -> int:
        """Return how many more ticks this robot may use its permit, by its own clock."""
        grant = self.valid_grant(queue, self._tick)
        if grant is None:
            return 0
        if self._is_pending(ExchangePermit, queue) or self._is_pending(GiveBack, queue) or self._waits(queue):
            return 0  # another robot may already hold it
        return grant.renewed + self.config.lease.hold_ticks - self._tick

    @property
    def _docks(self) -> Mapping[str, Place]:
        """The dock queues."""
        return self.semaphores.places

    def holders(self, dock: int) -> Iterator[PermitGrant]:
        """Yield the outstanding permits for a dock."""
        if (queue := self._queue_of.get(dock)) is not None:  # `count` can leave a dock without a permit
            yield from (grant for grant in self._docks[queue].grants if self.berth(queue, grant)[0] == dock)

    def out(self) -> tuple[int, ...]:
        """Return the tokens of all outstanding permits."""
        return tuple(sorted(grant.token for place in self._docks.values() for grant in place.grants))

    @property
    def must_yield(self) -> bool:
        """Whether this robot is the one that must release its permits to break a deadlock.

        Every robot derives the same victim from the log, so the deadlocked robots need no further agreement.
        """
        return who_yields(self._docks) == self._own

    def _wants(self, queue: str) -> bool | None:
        return None if self.wanted is None else queue in self.wanted

    def _permits(self, queue: str) -> int:
        return len(self._berths.get(queue, ())) if self.states_permits else 0

    def _wants_exchange(self, queue: str) -> bool:
        return self.elsewhere


def check_stored(semaphores: Semaphores) -> None:
    """Raise `StorageError` if the restored log has more permits than the docks have slots."""
    if semaphores.shrunk:
        raise StorageError(
            f"the stored log has more permits for '{semaphores.shrunk}' than the dock has places; docks cannot change "
            "during a log: give all robots a new folder for it"
        )
