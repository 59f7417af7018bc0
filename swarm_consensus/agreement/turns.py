"""One robot's client for replicated locks: it requests, renews and releases leases, and checks their validity.

It adds four rules to `semaphore` and `lease`:

- **A release is final.** The robot never uses a released permit, even while its replica still shows a valid lease.
- A permit is valid only while a renewal proposed since the last restart is fresh by the robot's own clock, whatever
  that clock showed before. A partitioned holder therefore stops before another robot can start.
- Only one renewal is in flight at a time. On a slow network, more would queue up and all arrive too late.
- The robot releases any permit that it does not want or that it held before a crash.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TypeAlias

from swarm_consensus.agreement.lease import Grantor, Holder, LeaseSettings
from swarm_consensus.agreement.semaphore import Ask, GiveBack, PermitGrant, Place, Renew, Semaphores, pack, read

LOCKS = "locks"  # name of the state machine
GIVEN = "given back"  # reply to a program that releases a lock
KEPT = 7  # older renewals that remain valid besides the latest
Asking: TypeAlias = Callable[[bytes], bool]  # submits a command; returns False if the queue is full
_NOWHERE = Place(1)


def told(token: int) -> tuple[bool, str]:
    """Return the reply to a lock request: whether it is granted, and a message. Token 0 means not granted."""
    return token > 0, f"token {token}" if token else "it waits for its turn; ask again"


class LockClient:
    """The lock client of member `own`. `locks` is its replica's state machine, and `ask` submits commands to it."""

    def __init__(self, own: int, lease: LeaseSettings, locks: Semaphores, ask: Asking) -> None:
        self.wanted: set[str] = set()  # locks that this robot requests or holds
        self._own, self._lease, self._locks, self._ask = own, lease, locks, ask
        self._grantor, self._holders = Grantor(lease), dict[str, Holder]()
        self._renewals: dict[str, list[int]] = {}  # by lock: ticks of the latest renewals since startup
        self._renewing: set[str] = set()  # locks with a renewal in flight
        self._released: dict[str, tuple[int, int]] = {}  # by lock: (highest released token, tick of release)
        self._tick = self._since = 0

    def start(self, tick: int) -> None:
        """Record the tick at which this robot started."""
        self._tick = self._since = tick

    def token(self, lock: str, tick: int) -> int:
        """Return the lock's fencing token if the lease is valid in this tick, else 0."""
        grant = self._grant(lock)
        if lock not in self.wanted or lock not in self._holders or grant is None:
            return 0
        is_ours = grant.renewed in self._renewals.get(lock, ())
        return grant.token if is_ours and self._holders[lock].may_use(tick, grant.renewed) else 0

    def give_back(self, lock: str) -> None:
        """Release a lock at once, even though the log shows it as held until the release is applied."""
        self.wanted.discard(lock)
        grant = self._grant(lock)
        self._released[lock] = (self._released.get(lock, (0, 0))[0] if grant is None else grant.token, self._tick)
        self._ask(pack(GiveBack(lock, self._own, self._tick)))

    def act(self, tick: int, leads: bool) -> None:
        """Submit the requests, renewals, releases and reclaims that are due in this tick."""
        self._tick = tick
        for lock in self.wanted:
            holder = self._holders.setdefault(lock, Holder(self._lease, self._since))
            grant = self._grant(lock)
            if grant is None:
                if self._own not in self._locks.places.get(lock, _NOWHERE).waiting:
                    self._ask(pack(Ask(lock, self._own)))
            elif lock not in self._renewing and holder.renewal_due(tick):
                self._renew(lock, grant.token)
        for lock, place in self._locks.places.items():
            held = next((grant for grant in place.grants if grant.robot == self._own), None)
            if held is not None and self._must_release(lock, held):
                token, when = self._released.get(lock, (0, 0))
                if held.token > token:
                    # The release must not predate any known renewal, even if the clock was set back.
                    token, when = held.token, max(tick, held.renewed)
                    self._released[lock] = (token, when)
                # The command is identical each time, so the queue deduplicates it.
                self._ask(pack(GiveBack(lock, self._own, when)))
        for reclaim in self._grantor.overdue(self._locks.places, tick, leads):
            self._ask(pack(reclaim))

    def answered(self, command: bytes) -> None:
        """Record that a command has completed, so that the next renewal may be sent."""
        request = read(command)
        if isinstance(request, Renew):
            self._renewing.discard(request.place)

    def _grant(self, lock: str) -> PermitGrant | None:
        """Return this robot's grant of a lock, unless it has been released."""
        place, (released, _) = self._locks.places.get(lock), self._released.get(lock, (0, 0))
        grants = () if place is None else place.grants
        return next((grant for grant in grants if grant.robot == self._own and grant.token > released), None)

    def _renew(self, lock: str, token: int) -> None:
        if self._ask(pack(Renew(lock, token, self._tick))):
            self._renewing.add(lock)
            self._renewals[lock] = [*self._renewals.get(lock, [])[-KEPT:], self._tick]

    def _must_release(self, lock: str, held: PermitGrant) -> bool:
        """Return whether a grant is already released locally, is unwanted, or predates a restart."""
        ours = not held.renewed or held.renewed in self._renewals.get(lock, ())
        return held.token <= self._released.get(lock, (0, 0))[0] or lock not in self.wanted or not ours
