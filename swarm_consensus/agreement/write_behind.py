"""Storage that is written behind the tick, by a thread: a slow, full or hanging disk never delays the control loop.

The classes here wrap a real robot's log, files and replay marks. They read the disk at the start, answer later reads
from memory, and return a `Receipt` for each write. Writes complete in order. A write that replaces or joins a
waiting one takes its place in that order. One that fails is repeated, so nothing is lost when the disk works again.
"""

from __future__ import annotations

import threading
import time
from collections import deque
from collections.abc import Callable, Hashable, Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from typing import TYPE_CHECKING

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.agreement.memory_storage import MemoryStorage

if TYPE_CHECKING:
    from swarm_consensus.agreement.folder_disk import FolderDisk
    from swarm_consensus.agreement.raft.messages import Config, Ready
    from swarm_consensus.agreement.storage import Storage
    from swarm_consensus.network.gossip import ChunkStore, FileChunk
    from swarm_consensus.network.replay import Mark, MarkShelf
    from swarm_consensus.utilities.receipts import Receipt

CAPACITY = 1024  # queued writes. Chunks may use half; the other writers wait for their receipts or replace their write.
STALL_S = 2.0  # a write that takes longer is a fault
RETRY_S = 0.5  # between two attempts of a write that fails
FLUSH_S = 5.0  # the longest wait for a queue at shutdown
_ARCHIVES = ("journal-", "bundle_")  # files that are too large to keep in memory


@dataclass(slots=True)
class _QueuedWrite:
    call: Callable[..., object]
    arguments: tuple[object, ...]
    key: Hashable
    done: bool = False


class WriteQueue:
    """Runs writes in order, after `start` in a thread. `place` names the disk, and `clock` returns seconds."""

    def __init__(self, place: object, clock: Callable[[], float] = time.monotonic) -> None:
        self._place, self._clock = place, clock
        self._writes: deque[_QueuedWrite] = deque()
        self._waiting: dict[Hashable, _QueuedWrite] = {}  # the writes that have not begun, by key
        self._changed = threading.Condition()  # guards both; never held during a write
        self._since: float | None = None  # when the first write began
        self._fault = ""  # why its last attempt failed

    def __len__(self) -> int:
        return len(self._writes)

    def put(
        self, call: Callable[..., object], *arguments: object, key: Hashable = None, joins: bool = False
    ) -> Receipt:
        """Queue a call, or raise `StorageError` if the queue is full.

        It replaces a call with the same `key` that has not begun. With `joins`, the arguments of both are passed.
        """
        with self._changed:
            if (write := self._waiting.get(key)) is not None:
                write.call, write.arguments = call, (*write.arguments, *arguments) if joins else arguments
            elif len(self._writes) < CAPACITY:
                write = _QueuedWrite(call, arguments, key)
                self._writes.append(write)
                if key is not None:
                    self._waiting[key] = write
                self._changed.notify_all()
            else:
                raise StorageError(f"{CAPACITY} writes to {self._place} are waiting")
        return lambda: write.done

    def check(self) -> None:
        """Raise `StorageError` while a write fails or hangs."""
        fault, since = self._fault, self._since
        if fault or (since is not None and self._clock() - since > STALL_S):
            raise StorageError(fault or f"a write to {self._place} has not finished after {STALL_S:g} s")

    def begin(self) -> None:
        """Take up the first write, which nothing can then replace or join."""
        with self._changed:
            self._waiting.pop(self._writes[0].key, None)
            self._since = self._clock()

    def attempt(self) -> bool:
        """Run the write that has begun, and return whether it is durable."""
        write = self._writes[0]
        try:
            write.call(*write.arguments)
        except Exception as error:  # the thread must outlive any of them
            self._fault = str(error) or repr(error)
            return False
        with self._changed:
            write.done, write.arguments, self._since, self._fault = True, (), None, ""
            self._writes.popleft()
            self._changed.notify_all()
        return True

    def start(self) -> WriteQueue:
        """Start the thread. It is a daemon, so that a disk that hangs does not keep the process alive."""
        threading.Thread(target=self._run, name="storage", daemon=True).start()
        return self

    def flush(self) -> bool:
        """Wait at most `FLUSH_S` until all writes are durable, and return whether they are."""
        with self._changed:
            return self._changed.wait_for(lambda: not self._writes, FLUSH_S)

    def _run(self) -> None:
        while True:
            with self._changed:
                self._changed.wait_for(self.__len__)
            self.begin()
            while not self.attempt():
                time.sleep(RETRY_S)


class QueuedDisk:
    """A `Disk` that writes to `real` through `queue`. `check` and `close` also cover the `others`."""

    def __init__(self, real: FolderDisk, queue: WriteQueue, *others: WriteQueue) -> None:
        self._real, self._queue, self._queues = real, queue, (queue, *others)
        self._files: dict[str, bytes | None] = {}
        self._unread = set(real.names())
        for name in [name for name in self._unread if not name.startswith(_ARCHIVES)]:
            with suppress(StorageError):  # `load` raises it, if the robot needs the file
                self._files[name] = real.load(name)
                self._unread.remove(name)

    def load(self, name: str) -> bytes | None:
        return self._real.load(name) if name in self._unread else self._files.get(name)

    def save(self, name: str, data: bytes) -> Receipt:
        if not name.startswith(_ARCHIVES):
            self._files[name] = data
            self._unread.discard(name)
        return self._queue.put(self._real.save, name, data, key=name)

    def remove(self, name: str) -> None:
        self._files.pop(name, None)
        self._unread.discard(name)
        self._queue.put(self._real.remove, name, key=name)

    def shelf(self, name: str) -> ChunkStore:
        return _QueuedChunks(lambda: self._real.shelf(name), self._queue, name in self._unread)

    def check(self) -> None:
        for queue in self._queues:
            queue.check()

    def close(self) -> None:
        if [queue for queue in self._queues if not queue.flush()]:
            self.check()
            raise StorageError(f"the last writes have not finished after {FLUSH_S:g} s")


@dataclass(frozen=True, slots=True)
class _QueuedChunks:
    real: Callable[[], ChunkStore]
    queue: WriteQueue
    resumes: bool  # the file existed at the start

    def load(self) -> Iterable[FileChunk]:
        return self.real().load() if self.resumes else ()

    def keep(self, chunk: FileChunk) -> None:
        if len(self.queue) < CAPACITY // 2:  # after a restart, a chunk that is missing is fetched again
            self.queue.put(lambda: self.real().keep(chunk))


class QueuedMarks:
    """A `MarkShelf` that writes to `real` through `queue`."""

    def __init__(self, real: MarkShelf, queue: WriteQueue) -> None:
        self.load, self._real, self._queue = real.load, real, queue

    def save(self, marks: Mapping[bytes, Mark]) -> Receipt:
        return self._queue.put(self._real.save, marks)


class QueuedLog(MemoryStorage):
    """A `LogStorage` that writes to `real` through `queue`. All that is saved during one sync shares the next."""

    def __init__(self, real: Storage, queue: WriteQueue) -> None:
        saved = real.load()
        super().__init__(saved.snapshot.config)
        self._restore(saved)
        self._journal, self._real, self._queue = real.journal(), real, queue
        self._batch = object()  # the key of saves that may be joined
        self._last: Receipt = None

    def save(self, ready: Ready) -> Receipt:
        if ready.is_persistent:
            self._persist(ready)
            self._last = self._queue.put(self._real.save, ready, key=self._batch, joins=True)
        return self._last

    def label(self, identity: int, roster: Sequence[str]) -> None:
        super().label(identity, roster)
        self._last = self._queue.put(self._real.label, identity, roster)

    def append_journal(self, lines: Sequence[bytes], anew: bool = False) -> Receipt:
        super().append_journal(lines, anew)
        return self._queue.put(self._real.append_journal, lines, anew)

    def keep_copy(self, suffix: str) -> str:
        def copy() -> None:
            with suppress(StorageError):  # a disk without room for a copy may have room for the log
                self._real.keep_copy(suffix)

        self._batch = object()
        self._queue.put(copy)
        return self._real.beside(suffix)

    def set_aside(self, suffix: str, config: Config) -> str:
        self._batch = object()
        self._empty(config, self._real.new_disk())
        self._last = self._queue.put(self._real.set_aside, suffix, config, self._disk)
        return self._real.beside(suffix)

    def close(self) -> None:
        self._queue.put(self._real.close)
