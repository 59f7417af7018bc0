"""Distributed locks, a replicated log and scheduled jobs over Raft, without a world file or a central server.

```python
peers = {"scout": ("10.0.0.1", 47100), "digger": ("10.0.0.2", 47100), "hauler": ("10.0.0.3", 47100)}
with Member("scout", peers, Udp("scout", peers), "facts", keys="~/.swarm/keys") as me:
    with me.lock("dock") as turn:  # blocks until the lock is granted
        while charging() and turn.holds:
            ...
    me.log.append("left the dock")
```

A background thread runs the protocol. `Member` may be called from any thread.
"""

from __future__ import annotations

import logging
import selectors
import sys
import threading
import time
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import contextmanager
from itertools import islice
from pathlib import Path
from types import MappingProxyType, TracebackType
from typing import Literal, Protocol

import msgspec
import numpy as np

from swarm_consensus.agreement.errors import AgreementError, StorageError
from swarm_consensus.agreement.folder_disk import open_disk
from swarm_consensus.agreement.lease import LeaseSettings
from swarm_consensus.agreement.lines import Checkpoint, RolledOverError
from swarm_consensus.agreement.member.datagrams import MemberWire
from swarm_consensus.agreement.member.doorbell import Doorbell
from swarm_consensus.agreement.member.jobs import JobRunner
from swarm_consensus.agreement.participant import VOTERS, LogParticipant, founders
from swarm_consensus.agreement.pipeline import PENDING
from swarm_consensus.agreement.raft.messages import Message
from swarm_consensus.agreement.raft.quorum import has_majority
from swarm_consensus.agreement.raft.settings import Settings
from swarm_consensus.errors import InputError, nearest, try_decode

__all__ = ["VOTERS", "Checkpoint", "LockTurn", "Member", "MemberTransport", "RolledOverError", "SharedLines"]

RATE = 20  # ticks per second
SETTINGS = Settings(
    election_ticks=20, heartbeat_ticks=4, delay_ticks=2, message_bytes=900, snapshot_entries=1024, retained_entries=1024
)
JOB_S = 4  # s, or as many election timeouts if those are longer: the lease of a running job
LOCK_NAME, MEMBER_NAME = 600, 64  # longest names, bytes
BURST = 256  # datagrams per step, so that a flood cannot delay timeouts and commands
POLL_S = (0.001, 0.5 / RATE)  # s; shortest and longest interval of polling a transport without `fileno`
_encoder = msgspec.msgpack.Encoder()
_decoder: msgspec.msgpack.Decoder[Message] = msgspec.msgpack.Decoder(Message)
_logger = logging.getLogger(__name__)


def _uptime() -> float:
    """Return a monotonic time, s, that on Linux also runs during a suspend, so that a lease expires in it."""
    return time.clock_gettime(time.CLOCK_BOOTTIME) if sys.platform == "linux" else time.monotonic()


class MemberTransport(Protocol):
    """Carries messages between members; it may lose, delay, duplicate and reorder them. `Udp` implements it.

    Add a method ``fileno()`` whose descriptor is readable while messages are pending, and the member reacts at once.
    Without it, the member polls `receive`: every millisecond while busy, and every 25 ms while idle.
    """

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
        """Append a line and return its number, counted from 1, once a majority has synced it to disk.

        Raises
        ------
        TimeoutError
            If the commit was not confirmed in time. The message says whether the line may still be committed.
        AgreementError
            If the line is too long, too many lines are pending, or the member has stopped.
        """
        return self._member.add_line(_encoded("a line", line), timeout_s)

    def read(self, after: int = 0) -> list[tuple[str, bytes]]:
        """Return the author and the content of the lines that this member has applied after line number `after`.

        Raises
        ------
        RolledOverError
            If some of these lines are covered by a checkpoint and no longer stored.
        """
        return self._member.lines(after)

    def tail(self) -> tuple[Checkpoint, list[tuple[str, bytes]]]:
        """Return the latest checkpoint and all lines after it."""
        return self._member.tail()

    def __iter__(self) -> Iterator[tuple[str, bytes]]:
        """Yield all lines from the first, as `read` does."""
        return iter(self.read())


def _encoded(what: str, value: str | bytes) -> bytes:
    if not isinstance(value, str | bytes | bytearray | memoryview):
        raise AgreementError(f"{what} of type {type(value).__name__}, must be str or bytes")
    try:
        return value.encode() if isinstance(value, str) else bytes(value)
    except UnicodeEncodeError as error:
        raise AgreementError(f"{what} has an invalid character at position {error.start}, must be Unicode") from None


class _Appender:
    """A thread that waits for its line. Each has a lock of its own, so that a commit wakes no other thread."""

    def __init__(self) -> None:
        self.number: int | None = None
        self.done = threading.Lock()
        self.done.acquire()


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
    keys
        A folder of ``swarm keys`` with this member's private key and every member's public key. The member then
        accepts only authenticated messages. Give keys to all members or to none. Only members on a loopback address
        run without them, unless they are `unauthenticated`.
    group
        A name that tells this group from others with the same members and keys. Must be the same on every member.
    unauthenticated
        True runs without keys on any transport. Whoever can send on it can then take locks and write to the log.

    Raises
    ------
    InputError
        If `name` is not among the peers, a peer's name is longer than 64 bytes, or `keys` are needed.
    KeyFault
        If a key is missing or unusable.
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
        *,
        keys: str | Path | None = None,
        group: str = "",
        unauthenticated: bool = False,
    ) -> None:
        self.names = sorted(set(peers))
        if name not in self.names:
            raise InputError([f"member '{name}' is not in peers{nearest(name, self.names)}; list it there too"])
        if long := [peer for peer in self.names if len(peer.encode()) > MEMBER_NAME]:
            raise InputError(
                f"peers: '{peer[:20]}...' is too long, must be at most {MEMBER_NAME} bytes" for peer in long
            )
        if keys is None and len(self.names) > 1 and not (unauthenticated or getattr(transport, "is_loopback", False)):
            repair = f"run 'swarm keys new {name}' and pass keys=FOLDER, or unauthenticated=True on a trusted network"
            raise InputError([f"member '{name}' has no keys, so anybody on the network could forge messages; {repair}"])
        key_folder = None if keys is None else Path(keys).expanduser()
        self._datagrams = MemberWire(name, self.names, group, key_folder, transport.send)
        disk = open_disk(Path(folder), name, founders(len(self.names)))
        lease, own = lease or LeaseSettings(), self.names.index(name)
        rng, job_timeout = np.random.default_rng(), JOB_S * max(RATE, settings.election_ticks)
        self._changed = threading.Condition()  # guards everything; notified after each step
        self._bell, record = Doorbell(), Path(folder) / f"{name}.jobs"
        try:
            self._core = LogParticipant(own, self.names, disk, rng, settings, lease, places, RATE, job_timeout)
            self._jobs = JobRunner(
                self._core.jobs, self._changed, self._bell.ring, record, self._now, self._core.longest_name
            )
        except BaseException:
            disk.close()
            self._bell.close()
            raise
        self._core.syncing = self._syncing
        self._own, self._transport = own, transport
        self._silence = settings.election_ticks  # after which a member counts as unreachable
        self._heard: dict[int, int] = {}  # by member: tick of its last message
        self._warned: tuple[int, set[str]] = 0, set()  # a tick, and the warnings that held in it
        self._sync_began: int | None = None  # tick, during a write to disk
        self.log = SharedLines(self)
        self._clock_offset = time.time() - _uptime()  # immune to later steps of the wall clock
        self._turns: dict[str, list[object]] = {}  # by lock: this member's threads that want it, in order
        self._appenders: dict[bytes, _Appender] = {}
        self._fault: Exception | None = None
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
            self._bell.ring()
            self._thread.join()
            self._bell.close()
            self._transport.close()
            self._core.close()

    @property
    def leader(self) -> str | None:
        """The name of the current leader, if this member knows one."""
        index = self._core.leader
        return None if index is None else self.names[index]

    @property
    def refused(self) -> dict[str, int]:
        """The number of datagrams that this member has refused, by explanation."""
        return dict(self._datagrams.refused)

    @contextmanager
    def lock(self, name: str, timeout_s: float | None = None) -> Iterator[LockTurn]:
        """Acquire a lock in first-come, first-served order, and release it on exit.

        Raises
        ------
        TimeoutError
            If the lock was not granted in time.
        AgreementError
            If the name is too long, or the member has stopped.
        """
        self._check_name(name)
        end, mine = None if timeout_s is None else time.monotonic() + timeout_s, object()
        with self._changed:
            turns = self._turns.setdefault(name, [])
            turns.append(mine)
        try:
            with self._changed:
                while not (turns[0] is mine and (token := self._take(name))):
                    self._check_running(f"no turn with '{name}'")
                    left = None if end is None else end - time.monotonic()
                    if left is not None and left <= 0:
                        why = self._why_no_turn(name) if turns[0] is mine else "another thread of this member is ahead"
                        raise TimeoutError(f"no turn with '{name}' within {timeout_s:g} s: {why}")
                    self._changed.wait(left)
            yield LockTurn(token, lambda held: self._is_held(name, held))
        finally:
            with self._changed:
                if turns[0] is mine:
                    self.give_back(name)
                turns.remove(mine)
                if not turns:
                    del self._turns[name]

    def take(self, name: str) -> int:
        """Request a lock without blocking; return the fencing token while it is held, else 0. For polling loops.

        The request stays active until `give_back`. Do not mix this with `lock` for the same lock.
        """
        self._check_name(name)
        with self._changed:
            return self._take(name)

    def give_back(self, name: str) -> None:
        """Release a lock requested with `take`, or cancel the request."""
        self._check_name(name)
        with self._changed:
            self._core.give_back(name)
        self._bell.ring()

    def _take(self, name: str) -> int:
        if name not in self._core.wanted:
            self._core.wanted.add(name)
            self._bell.ring()
        return self._core.token(name, self._now())

    def _check_name(self, name: object) -> None:
        if not isinstance(name, str):
            raise AgreementError(f"a lock's name of type {type(name).__name__}, must be str")
        size, most = len(_encoded("a lock's name", name)), min(self._core.longest_name, LOCK_NAME)
        if size > most:
            raise AgreementError(f"the name of lock '{name[:20]}...' has {size} bytes, must have at most {most}")

    def _is_held(self, name: str, token: int) -> bool:
        with self._changed:
            return self._core.token(name, self._now()) == token

    def add_line(self, line: bytes, timeout_s: float | None = None) -> int:
        """Append a line; see `SharedLines.append`."""
        if len(line) > (most := self._core.longest_line):
            raise AgreementError(f"a line of {len(line)} bytes, must be at most {most}; split it")
        appender = _Appender()
        with self._changed:
            self._check_running("the line was not appended")
            if not (key := self._core.append(line)):
                why = self._why_stalled() or "append from fewer threads"
                raise AgreementError(f"the line was not appended, because {PENDING} lines are pending: {why}")
            self._appenders[key] = appender
        self._bell.ring()
        appender.done.acquire(timeout=-1 if timeout_s is None else min(max(timeout_s, 0), threading.TIMEOUT_MAX))
        if appender.number is None:
            with self._changed:
                if appender.number is None:
                    self._appenders.pop(key, None)
                    what = "was not appended" if self._core.withdraw(key) else "may still be committed"
                    self._check_running(f"the line {what}")
                    why = self._why_stalled() or "the leader is reachable, but disks or network are too slow"
                    raise TimeoutError(f"no commit within {timeout_s:g} s, and the line {what}: {why}")
        if not appender.number:
            raise AgreementError(
                "the line may or may not be committed: this member was cut off until its session expired "
                "or its log was set aside"
            )
        return appender.number

    def lines(self, after: int = 0) -> list[tuple[str, bytes]]:
        """Return applied lines; see `SharedLines.read`."""
        if after < 0:
            raise AgreementError(f"after is {after}, must be at least 0")
        with self._changed:
            return self._core.ledger.read(after)

    def tail(self) -> tuple[Checkpoint, list[tuple[str, bytes]]]:
        """Return the checkpoint and the stored lines; see `SharedLines.tail`."""
        with self._changed:
            checkpoint = self._core.ledger.checkpoint
            return checkpoint, self._core.ledger.read(checkpoint.number)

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
        return int((self._clock_offset + _uptime()) * RATE)

    # Explanations. The caller holds `_changed`.

    def _check_running(self, context: str) -> None:
        if isinstance(self._fault, StorageError):
            raise self._fault
        if self._over:
            why = "was closed" if self._fault is None else f"has stopped after {self._fault!r}"
            raise AgreementError(f"{context}: this member {why}") from self._fault

    def _name_of(self, member: int) -> str:
        return self.names[member] if member < len(self.names) else "a former member"

    def _why_stalled(self) -> str:
        """Return why nothing can be committed, or '' if the leader and its quorum are reachable."""
        leader, voters, since = self._core.leader, self._core.state.members.current.voters, self._now() - self._silence
        heard = {self._own, *(member for member, tick in self._heard.items() if tick >= since)}
        if self._sync_began is not None and self._now() - self._sync_began >= self._silence // 2:
            return f"this member's disk has been syncing for {(self._now() - self._sync_began) / RATE:g} s"
        if self._core.trouble and leader is None:
            return self._core.trouble
        if leader in heard and (leader != self._own or has_majority(voters, heard)):
            return ""
        silent = ", ".join(f"'{self._name_of(voter)}'" for voter in voters if voter not in heard)
        why = "no leader is elected yet" if has_majority(voters, heard) else "no quorum is responding"
        refusals = "".join(f"; this member refused {count} {text}" for text, count in self.refused.items())
        return why + (f" (no message from {silent})" if silent else "") + refusals

    def _why_no_turn(self, name: str) -> str:
        place = self._core.locks.places.get(name)
        holders = (
            [f"'{self._name_of(grant.robot)}'" for grant in place.grants if grant.robot != self._own] if place else []
        )
        if stalled := self._why_stalled():
            return stalled
        if place and len(holders) >= place.permits:
            return f"it is held by {', '.join(holders)}"
        return "the lock is free, but disks or network are too slow"

    # The protocol thread

    def _run(self) -> None:
        try:
            with selectors.DefaultSelector() as selector:
                self._serve(selector)
        except Exception as error:  # reported to every caller
            self._fault = error
            _logger.error("member '%s' has stopped: %s", self.names[self._own], error)
        finally:
            with self._changed:
                self._over = True
                self._changed.notify_all()
                for appender in self._appenders.values():
                    appender.done.release()

    def _serve(self, selector: selectors.BaseSelector) -> None:
        """Take a step at once after each command or datagram, and at each tick for the timeouts."""
        selector.register(self._bell, selectors.EVENT_READ, True)
        fileno = getattr(self._transport, "fileno", None)
        if fileno is not None:
            selector.register(fileno(), selectors.EVENT_READ, False)
        self._datagrams.greet()
        arrived: Iterator[bytes] = iter(())
        wait = poll = 0.0
        while not self._ends.is_set():
            if rung := any(key.data for key, _ in selector.select(wait)):
                self._bell.clear()
            if not (burst := list(islice(arrived, BURST))):
                burst = list(islice(arrived := iter(self._transport.receive()), BURST))
            is_due = self._step(burst)
            wait = 0.0 if is_due or len(burst) == BURST else -(self._clock_offset + _uptime()) % (1 / RATE)
            if fileno is None:
                poll = POLL_S[0] if rung or burst else min(max(1.5 * poll, POLL_S[0]), POLL_S[1])
                wait = min(wait, poll)
        self._step([])  # send the last releases, so that others need not wait for the leases to expire

    def _step(self, burst: list[bytes]) -> bool:
        """Process datagrams and commands with one sync for all, and return whether more commands are due."""
        core = self._core
        with self._changed:
            now = self._now()
            outgoing = core.act(now, [message for data in burst if (message := self._read(data, now))])
            for key, number in core.results.items():
                if appender := self._appenders.pop(key, None):
                    appender.number = number
                    appender.done.release()
            core.results.clear()
            self._jobs.start_due()
            if now > self._warned[0]:  # at most once per tick
                texts = {core.trouble, core.notice} - {""}
                for text in texts - self._warned[1]:
                    _logger.warning("member '%s': %s", self.names[self._own], text)
                self._warned = now, texts
            self._changed.notify_all()
            is_due = core.is_due
        self._send(outgoing)
        return is_due

    @contextmanager
    def _syncing(self, early: list[Message]) -> Iterator[None]:
        """Let other threads queue commands and check their leases during a write to disk."""
        self._sync_began = self._now()
        self._changed.release()
        try:
            self._send(early)
            yield
        finally:
            self._changed.acquire()
            self._sync_began = None

    def _send(self, messages: list[Message]) -> None:
        for message in messages:
            self._datagrams.send(message.to, _encoder.encode(message))

    def _read(self, data: bytes, now: int) -> Message | None:
        """Decode a datagram; return None unless it is a message from a peer to this member."""
        datagram = self._datagrams.read(bytes(data))
        if datagram is None:
            return None
        message = try_decode(_decoder, datagram.payload)
        if message is None or (message.sender, message.to) != (datagram.sender, self._own):
            name = self.names[datagram.sender]
            self._datagrams.refuse(f"from '{name}' that are damaged or meant for another member; check the addresses")
            return None
        self._heard[datagram.sender] = now
        self._core.jobs.hear_clock(datagram.sender, datagram.clock)
        return message
