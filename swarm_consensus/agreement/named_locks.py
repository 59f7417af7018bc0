"""The locks of a stand-alone member: created on first use, and usable after one commit if they are free."""

from __future__ import annotations

from collections.abc import Mapping

import msgspec

from swarm_consensus.agreement.lease import LeaseSettings
from swarm_consensus.agreement.lease_client import LockClient, Queues
from swarm_consensus.agreement.raft.messages import Count
from swarm_consensus.agreement.semaphore import Ask, GiveBack, Place, Renew, Semaphores, pack, read
from swarm_consensus.errors import try_decode


class Take(Ask, frozen=True, tag=16):
    """An `Ask` that is also the first renewal if the lock is granted at once."""

    proposed: Count  # tick of the member's clock


_take_decoder = msgspec.msgpack.Decoder(Take)


class NamedLocks(Semaphores):
    """Semaphores created on first use, with one permit unless configured otherwise."""

    def __init__(self, permits: Mapping[str, int]) -> None:
        super().__init__(permits)
        self._given = frozenset(permits)

    def apply(self, index: int, command: bytes) -> bytes:
        """Apply a request, and delete its lock if that is idle and not configured."""
        request = read(command) or try_decode(_take_decoder, command)
        if request is None:
            return msgspec.msgpack.encode(0)
        name = request.place
        place = self.places.setdefault(name, Place(1))
        token = self._take(place, request) if isinstance(request, Take) else self._carry_out(place, request)
        if not (place.grants or place.waiting or name in self._given):
            del self.places[name]
        return msgspec.msgpack.encode(token)

    def _take(self, place: Place, request: Take) -> int:
        token = self._carry_out(place, Ask(request.place, request.robot))
        # A grant that was used before a restart is not adopted: each turn has a token of its own.
        if any(grant.token == token and not grant.renewed for grant in place.grants):
            self._renew(place, Renew(request.place, token, request.proposed))
        return token

    def reconfigure(self, index: int) -> None:
        """Void all permits. An entry holds fewer than 256 commands, so no token exceeds 256 times its index."""
        super().reconfigure(256 * index)

    def restore(self, state: bytes) -> None:
        _, places = msgspec.msgpack.decode(state, type=tuple[int, dict[str, msgspec.Raw]])
        self.places = {name: self.places.get(name) or Place(1) for name in {*self._given, *places}}
        super().restore(state)


class PromptLocks(LockClient):
    """A lock client that may acquire and release a lock many times in one tick.

    Ticks therefore cannot order a release and the next grant. Instead, no grant of a lock is used while a release of
    that lock is in flight, since the release might apply to it.
    """

    def __init__(self, own: int, lease: LeaseSettings, semaphores: Queues) -> None:
        super().__init__(own, lease, semaphores)
        self._releasing: dict[bytes, str] = {}  # releases without a result, and their locks

    def token(self, lock: str, tick: int) -> int:
        return 0 if lock in self._releasing.values() else super().token(lock, tick)

    def act(self, leads: bool) -> None:
        super().act(leads)
        for lock in self._released.keys() - self.wanted:
            if self._held(lock) is None:  # keep no record of a lock that is not in use
                del self._released[lock]
                self._holders.pop(lock, None)
                self._renewals.pop(lock, None)

    def answered(self, command: bytes, result: bytes = b"") -> None:
        super().answered(command, result)
        self._releasing.pop(command, None)

    def begin_anew(self) -> None:
        super().begin_anew()
        self._releasing.clear()

    def _acquire(self, queue: str) -> None:
        if self._tick == self._since:
            return  # a release from before a restart may carry this tick
        grant = self.grant(queue)
        if grant is None and not self._waits(queue):
            if self._send(Take(queue, self._own, self._tick)):
                self._note_renewal(queue)
                self._holders.pop(queue, None)
                self._holder(queue).renewal_due(self._tick)
            return
        if grant is not None and not grant.renewed:  # granted after waiting: renew at once
            self._holders.pop(queue, None)
        super()._acquire(queue)

    def _release(self, queue: str, when: int) -> None:
        if self.submit(command := pack(GiveBack(queue, self._own, when))):
            self._releasing[command] = queue
