"""Distributed locks, a replicated log and scheduled jobs over Raft, without a world file or a central server.

```python
peers = {"scout": ("10.0.0.1", 47100), "digger": ("10.0.0.2", 47100), "hauler": ("10.0.0.3", 47100)}
with Member("scout", peers, Udp("scout", peers), "facts") as me:
    with me.lock("dock") as turn:  # blocks until the lock is granted
        while charging() and turn.holds:
            ...
    me.log.append("left the dock")
```

A background thread runs the protocol. `Member` may be called from any thread.
"""

from __future__ import annotations

import threading
import time
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from types import MappingProxyType, TracebackType
from typing import Literal, Protocol

import msgspec
import numpy as np

from swarm_consensus.agreement.errors import AgreementError, StorageError
from swarm_consensus.agreement.lease import LeaseSettings
from swarm_consensus.agreement.participant import LogParticipant
from swarm_consensus.agreement.raft.membership import members
from swarm_consensus.agreement.raft.messages import Message
from swarm_consensus.agreement.raft.settings import Settings
from swarm_consensus.errors import UNREADABLE, InputError, nearest
from swarm_consensus.member.jobs import JobRunner
from swarm_consensus.robot.folder_disk import open_disk

RATE = 20  # ticks per second
VOTERS = 7  # the first members by name vote; the rest are learners
SETTINGS = Settings(election_ticks=20, heartbeat_ticks=4, delay_ticks=2)
JOB_S = 4  # s, or as many election timeouts if those are longer: the lease of a running job
_encoder = msgspec.msgpack.Encoder()
_decoder: msgspec.msgpack.Decoder[Message] = msgspec.msgpack.Decoder(Message)


class MemberTransport(Protocol):
    """Carries messages between members; it may lose, delay, duplicate and reorder them. `Udp` implements it."""

    def send(self, to: str, data: bytes) -> None:
        """Send up to 1100 bytes to a member, or drop them. Must not block."""

    def receive(self) -> Iterable[bytes]:
        """Return the messages received since the last call. Must not block."""

    def close(self) -> None:
        """Release the transport's resources."""


class LockTurn:
    """One acquisition of a lock, with its fencing token."""

    def __init__(self, token: int, is_held: Callable[[int], bool]) -> None:
        self.token = token  # increases with each grant, so a resource can reject a stale holder's token
        self._is_held = is_held

    @property
    def holds(self) -> bool:
        """Whether the lease is valid. After a partition it turns False before another member can get the lock."""
        return self._is_held(self.token)


class SharedLines:
    """The replicated log: every member sees the same lines in the same order."""

    def __init__(self, member: Member) -> None:
        self._member = member

    def append(self, line: str | bytes, timeout_s: float | None = None) -> int:
        """Append a line and return its number once it is committed.

        Raises
        ------
        TimeoutError
            If the commit was not confirmed in time. The line may still be committed later.
        AgreementError
            If the log is full, too many lines are pending, or the line is too long.
        """
        return self._member.add_line(line.encode() if isinstance(line, str) else line, timeout_s)

    def __iter__(self) -> Iterator[tuple[str, bytes]]:
        """Yield the author and the content of each line that this member has applied."""
        return iter(self._member.lines())


class Member:
    """One member of a Raft cluster that provides locks, a log and jobs.

    Parameters
    ----------
    name
        Name of this member.
    peers
        Names of all members, including this one. Must be the same on every member.
    transport
        Carries messages to and from the other members.
    folder
        Folder of the member's database, which must survive restarts. A member that loses it is readmitted by the
        others.
    places
        Number of simultaneous holders for each lock that allows more than one. Must be the same on every member.
    settings, lease
        Raft and lease timing, in ticks of 1/20 s. Must be the same on every member.

    Raises
    ------
    InputError
        If `name` is not among the peers.
    StorageError
        If the database cannot be used.
    """

    def __init__(
        self,
        name: str,
        peers: Iterable[str],
        transport: MemberTransport,
        folder: str | Path,
        places: Mapping[str, int] = MappingProxyType({}),
        settings: Settings = SETTINGS,
        lease: LeaseSettings | None = None,
    ) -> None:
        self.names = sorted(set(peers))
        if name not in self.names:
            raise InputError([f"member '{name}' is not in peers{nearest(name, self.names)}; list it there too"])
        indices = range(len(self.names))
        disk = open_disk(Path(folder), name, members(indices[:VOTERS], indices[VOTERS:]))
        lease, own = lease or LeaseSettings(), self.names.index(name)
        rng, job_timeout = np.random.default_rng(), JOB_S * max(RATE, settings.election_ticks)
        self._core = LogParticipant(own, disk, rng, settings, lease, places, RATE, job_timeout)
        self._own, self._longest, self._transport = own, settings.message_bytes - 64, transport
        self.log = SharedLines(self)
        self._clock_offset = time.time() - time.monotonic()  # immune to later steps of the wall clock
        self._changed = threading.Condition()
        self._turns: dict[str, threading.Lock] = {}  # serialises this member's own threads
        self._jobs = JobRunner(self._core.jobs, self._changed, lambda: None, Path(folder) / f"{name}.jobs", self._now)
        self._fault: StorageError | None = None
        self._ends, self._over = threading.Event(), False
        self._thread = threading.Thread(target=self._run, name=f"member {name}", daemon=True)
        self._thread.start()

    def __enter__(self) -> Member:
        return self

    def __exit__(self, kind: type[BaseException] | None, fault: BaseException | None, _: TracebackType | None) -> None:
        self.close()

    def close(self) -> None:
        """Stop the member. Locks that it holds become free when their leases expire."""
        if not self._ends.is_set():
            self._jobs.close()
            self._ends.set()
            self._thread.join()
            self._transport.close()
            self._core.close()

    @contextmanager
    def lock(self, name: str, timeout_s: float | None = None) -> Iterator[LockTurn]:
        """Acquire a lock in first-come, first-served order, and release it on exit.

        Raises
        ------
        TimeoutError
            If the lock was not granted in time.
        """
        end = None if timeout_s is None else time.monotonic() + timeout_s
        with self._changed:
            turns = self._turns.setdefault(name, threading.Lock())
        if not turns.acquire(timeout=-1 if timeout_s is None else timeout_s):
            raise TimeoutError(
                f"no turn with '{name}' within {timeout_s:g} s: another thread of this member holds the lock"
            )
        try:
            with self._changed:
                self._core.wanted.add(name)
                try:
                    token = self._wait(lambda: self._core.token(name, self._now()), end, f"no turn with '{name}'")
                except BaseException:
                    self._core.give_back(name)
                    raise
            try:
                yield LockTurn(token, lambda mine: self._is_held(name, mine))
            finally:
                with self._changed:
                    self._core.give_back(name)
        finally:
            turns.release()

    def take(self, name: str) -> int:
        """Request a lock without blocking; return the fencing token while it is held, else 0. For polling loops.

        The request stays active until `give_back`. Do not mix this with `lock` for the same lock.
        """
        with self._changed:
            self._core.wanted.add(name)
            return self._core.token(name, self._now())

    def give_back(self, name: str) -> None:
        """Release a lock requested with `take`, or cancel the request."""
        with self._changed:
            self._core.give_back(name)

    def _is_held(self, name: str, token: int) -> bool:
        with self._changed:
            return self._core.token(name, self._now()) == token

    def add_line(self, line: bytes, timeout_s: float | None = None) -> int:
        """Append a line; see `SharedLines.append`."""
        if len(line) > self._longest:
            raise AgreementError(f"a line of {len(line)} bytes, must be at most {self._longest}")
        end = None if timeout_s is None else time.monotonic() + timeout_s
        with self._changed:
            number = self._core.append(line)
            if not number:
                raise AgreementError("too many lines are pending: no quorum of members is responding")
            self._wait(lambda: number in self._core.results, end, "the commit of the line was not confirmed")
            place = self._core.results.pop(number)
        if not place:
            raise AgreementError("the line was not confirmed: the log is full, or this member's session expired")
        return place

    def lines(self) -> list[tuple[str, bytes]]:
        """Return the applied lines of the log as (author, line) pairs."""
        with self._changed:
            return [(self.names[line.member], line.data) for line in self._core.ledger.lines]

    def job(
        self,
        name: str,
        do: Callable[[int], object],
        every_s: int,
        missed: Literal["each", "latest"] = "latest",
        expires_s: int = 0,
        timeout_s: float | None = None,
    ) -> None:
        """Run `do` on one member at each multiple of `every_s` of the wall clock. Register the job on every member.

        `do` runs in its own thread and receives the second at which it was due; `member.jobs.current_job` gives it a
        fencing token. An occurrence is repeated if `do` raises or exceeds `timeout_s`, or if the member loses contact
        for about 4 s before it has reported the end. Of the occurrences missed during an outage, `each` or only the
        `latest` runs, unless it is more than `expires_s` late (0: no limit).

        Raises
        ------
        InputError
            If an argument is out of range.
        """
        self._jobs.add(name, do, every_s, missed, expires_s, timeout_s)

    def _now(self) -> int:
        return int((self._clock_offset + time.monotonic()) * RATE)

    def _wait(self, ready: Callable[[], int], end: float | None, context: str) -> int:
        """Wait until `ready` returns a true value, and return that. The caller holds `_changed`."""
        while not (found := ready()):
            if self._fault is not None:
                raise self._fault
            if self._over:
                raise AgreementError(f"{context}: this member was closed")
            left = None if end is None else end - time.monotonic()
            if left is not None and left <= 0:
                raise TimeoutError(
                    f"{context} in time: no quorum is responding, or other members are ahead in the queue"
                )
            self._changed.wait(left)
        return found

    def _run(self) -> None:
        try:
            while not self._ends.wait(0.5 / RATE):
                self._step()
        except StorageError as error:
            self._fault = error
        finally:
            with self._changed:
                self._over = True
                self._changed.notify_all()

    def _step(self) -> None:
        """Receive messages, advance the protocol, send its output and start the jobs that are due."""
        received = [message for data in self._transport.receive() if (message := self._read(data))]
        with self._changed:
            outgoing = self._core.act(self._now(), received)
            self._jobs.start_due()
            self._changed.notify_all()
        for message in outgoing:
            self._transport.send(self.names[message.to], _encoder.encode(message))

    def _read(self, data: bytes) -> Message | None:
        """Decode a message; return None unless it is from a peer and addressed to this member."""
        try:
            message = _decoder.decode(data)
        except UNREADABLE:
            return None
        is_ours = message.to == self._own != message.sender and message.sender < len(self.names)
        return message if is_ours else None
