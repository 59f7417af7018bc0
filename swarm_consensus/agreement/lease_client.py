"""One member's client for leases from the log: it requests, renews, releases and, as leader, reclaims them.

`LeaseClient` adds one rule to `semaphore` and `lease`: only one request of each kind is in flight per queue. On a slow
network, more renewals would queue up and all arrive too late. `LockClient` configures it for the locks of applications,
and `swarm_consensus.systems.charging.permits` for docks.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Protocol

from swarm_consensus.agreement.host import LogClient
from swarm_consensus.agreement.lease import Grantor, Holder, LeaseSettings
from swarm_consensus.agreement.semaphore import (
    Ask,
    AskOf,
    ExchangePermit,
    GiveBack,
    PermitGrant,
    Place,
    Reclaim,
    Renew,
    Request,
    pack,
)

RELEASED = "given back"  # reply to a program that releases a lock
KEPT = 7  # older renewals that remain valid besides the latest
_EMPTY = Place(1)  # a queue that is created on first use


def lock_reply(token: int) -> tuple[bool, str]:
    """Return the reply to a lock request: whether it is granted, and a message. Token 0 means not granted."""
    return token > 0, f"token {token}" if token else "it waits for its turn; ask again"


class Queues(Protocol):
    """The holders and waiters in one member's copy of the log, such as `Semaphores`."""

    @property
    def places(self) -> Mapping[str, Place]:
        """Queues by name."""
        ...


class LeaseClient(LogClient):
    """The leases of member `own`. A subclass defines which queues it wants.

    Parameters
    ----------
    final
        A release is final: the member never uses a released lease, even while its replica still shows it as valid.
    strict
        A lease counts only if this client has proposed its latest renewal, whatever the clock showed before a restart.
        Any other grant is released, and the client's clock never runs backwards. Needs `final`.
    """

    def __init__(self, own: int, lease: LeaseSettings, semaphores: Queues, *, final: bool, strict: bool) -> None:
        self.semaphores = semaphores
        self._own, self._lease, self._final, self._strict = own, lease, final, strict
        self._grantor = Grantor(lease)
        self._holders: dict[str, Holder] = {}
        self._pending: dict[tuple[object, ...], bytes] = {}  # by kind and queue: commands without a result
        self._renewals: dict[str, list[int]] = {}  # by queue: ticks of the latest renewals since the start
        self._released: dict[str, tuple[int, int]] = {}  # by queue: highest released token, and tick of the release
        self._since: int | None = None  # tick at which the member started
        self._tick = 0

    def begin(self, tick: int, jump: int = 0) -> None:
        self._since = tick if self._since is None else self._since
        self._tick = max(tick, self._tick) if self._strict else tick

    def grant(self, queue: str) -> PermitGrant | None:
        """Return this member's grant in a queue, unless it has made a final release."""
        held = self._held(queue)
        return None if held is None or held.token <= self._released.get(queue, (0, 0))[0] else held

    def valid_grant(self, queue: str, tick: int) -> PermitGrant | None:
        """Return that grant if its lease is valid at a tick of this member's clock."""
        grant = self.grant(queue)
        if grant is None or self._since is None or not self._holder(queue).may_use(tick, grant.renewed):
            return None
        return None if self._strict and grant.renewed not in self._renewals.get(queue, ()) else grant

    def act(self, leads: bool) -> None:
        for queue in self._queue_names():
            wants = self._wants(queue)
            if wants:
                self._acquire(queue)
            if self._strict:
                self._release_stale(queue, bool(wants))
            elif wants is False and (self.grant(queue) is not None or self._waits(queue)):
                if self._final and not self._is_pending(GiveBack, queue):
                    self._note_release(queue)
                self._send(GiveBack(queue, self._own, self._tick))
        for reclaim in self._grantor.overdue(self.semaphores.places, self._tick, leads):
            self._send(reclaim)

    def answered(self, command: bytes, result: bytes = b"") -> None:
        self._pending = {key: pending for key, pending in self._pending.items() if pending != command}

    def begin_anew(self) -> None:
        """Forget the tokens and requests of a log that was set aside."""
        for record in (self._released, self._renewals, self._pending, self._holders):
            record.clear()

    # for subclasses

    def _wants(self, queue: str) -> bool | None:
        """Return whether the member wants to wait or hold a lease in a queue; None if that is not known yet."""
        raise NotImplementedError

    def _wants_exchange(self, queue: str) -> bool:
        """Return whether the member wants to exchange its slot for another of the same queue."""
        return False

    def _permits(self, queue: str) -> int:
        """Return the number of permits that a request states; 0 if it states none."""
        return 0

    def _queue_names(self) -> Iterable[str]:
        return self.semaphores.places

    def _route(self, request: Request | Reclaim, command: bytes) -> bool:
        """Send a request to the log that owns its queue; return False if it was dropped."""
        return self.submit(command)

    # the protocol

    def _acquire(self, queue: str) -> None:
        grant, waits, exchanges = self.grant(queue), self._waits(queue), self._wants_exchange(queue)
        if waits == (grant is not None) and not exchanges:  # join the queue, or cancel an exchange
            permits = self._permits(queue)
            self._send(AskOf(queue, self._own, permits) if permits else Ask(queue, self._own))
        elif grant is None or (self._strict and self._is_pending(Renew, queue)):
            return  # a strict client keeps its renewal timer, and renews as soon as the result arrives
        elif exchanges and not waits:
            self._send(ExchangePermit(queue, grant.token, self._tick))
        elif self._holder(queue).renewal_due(self._tick) and self._send(Renew(queue, grant.token, self._tick)):
            self._note_renewal(queue)

    def _note_renewal(self, queue: str) -> None:
        self._renewals[queue] = [*self._renewals.get(queue, [])[-KEPT:], self._tick]

    def _release_stale(self, queue: str, wants: bool) -> None:
        """Release a grant that is already released locally, is unwanted, or predates a restart."""
        held = self._held(queue)
        if held is None:
            return
        token, when = self._released.get(queue, (0, 0))
        if held.token > token:
            if wants and (not held.renewed or held.renewed in self._renewals.get(queue, ())):
                return
            when = max(self._tick, held.renewed)  # not before any known renewal, even if the clock was set back
            self._released[queue] = (held.token, when)
        self._release(queue, when)  # identical each time, so the request queue drops repeats

    def _release(self, queue: str, when: int) -> None:
        self.submit(pack(GiveBack(queue, self._own, when)))

    def _note_release(self, queue: str) -> None:
        grant = self.grant(queue)
        self._released[queue] = (self._released.get(queue, (0, 0))[0] if grant is None else grant.token, self._tick)

    def _send(self, request: Request | Reclaim) -> bool:
        """Send a request unless one of its kind is in flight; return whether it was sent."""
        key = (type(request), request.place, request.token if isinstance(request, Reclaim) else 0)
        if key in self._pending or not self._route(request, command := pack(request)):
            return False
        self._pending[key] = command
        return True

    def _is_pending(self, kind: type, queue: str) -> bool:
        return (kind, queue, 0) in self._pending

    def _held(self, queue: str) -> PermitGrant | None:
        """Return this member's grant as the replica shows it."""
        grants = self.semaphores.places.get(queue, _EMPTY).grants
        return next((grant for grant in grants if grant.robot == self._own), None)

    def _waits(self, queue: str) -> bool:
        return self._own in self.semaphores.places.get(queue, _EMPTY).waiting

    def _holder(self, queue: str) -> Holder:
        if queue not in self._holders:
            self._holders[queue] = Holder(self._lease, self._since or 0)
        return self._holders[queue]


class LockClient(LeaseClient):
    """The named locks of member `own`. A partitioned or restarted holder stops before another member can start."""

    def __init__(self, own: int, lease: LeaseSettings, semaphores: Queues) -> None:
        super().__init__(own, lease, semaphores, final=True, strict=True)
        self.wanted: set[str] = set()  # locks that this member requests or holds

    def token(self, lock: str, tick: int) -> int:
        """Return the lock's fencing token if the lease is valid in this tick, else 0."""
        grant = self.valid_grant(lock, tick) if lock in self.wanted else None
        return 0 if grant is None else grant.token

    def give_back(self, lock: str) -> None:
        """Release a lock at once, even though the log shows it as held until the release is applied."""
        self.wanted.discard(lock)
        self._note_release(lock)
        self._release(lock, self._tick)

    def _wants(self, queue: str) -> bool:
        return queue in self.wanted

    def _queue_names(self) -> Iterable[str]:
        return sorted({*self.wanted, *self.semaphores.places})
