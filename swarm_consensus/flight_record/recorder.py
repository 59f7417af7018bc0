"""Takes events from the tick's thread, and writes them in a thread of its own."""

from __future__ import annotations

import struct
import threading
import time
from collections import deque
from contextlib import suppress

from swarm_consensus.flight_record.events import SessionHeader, encode
from swarm_consensus.flight_record.folder import RecordFolder

QUEUE = 32 << 20  # bytes; several minutes, so that a shorter outage of the disk loses nothing
BLOCK = 256 << 10  # bytes of events in a block, at which it is complete
PERIOD_S = 1.0  # between two writes: what kill -9 can lose
SLOW_S = 10.0  # a write that takes longer is reported
CLOSE_S = 0.5  # the longest wait for the last write


class FlightRecorder:
    """An `EventSink` that never waits for the disk. While its queue of `capacity` bytes is full, it drops new events.

    With `period` None there is no thread, and the caller runs `flush`.
    """

    def __init__(self, folder: RecordFolder, capacity: int = QUEUE, period: float | None = PERIOD_S) -> None:
        self.folder, self._capacity, self._period = folder, capacity, period
        self.dropped = 0  # events
        self._queue: deque[bytes] = deque()
        self._header = b""
        self._began = time.monotonic()
        # Each of these is set by one thread only, so that no lock is needed.
        self._queued = 0  # bytes so far
        self._overflows = False
        self._unencodable = ""
        self._ending = (False, False)
        self._written = 0  # bytes so far
        self._fault = ""  # why the last write failed
        self._writing_since: float | None = None
        self._closed = threading.Event()
        self._thread = threading.Thread(target=self._run, name="flight recorder", daemon=True)

    @property
    def trouble(self) -> str:
        """Why events are not reaching the disk; '' if they are."""
        slow = self._overflows or self._busy_for() > SLOW_S
        return self._fault or ("the disk is too slow" if slow else self._unencodable)

    def begin(self, header: SessionHeader) -> None:
        self._header = encode(header)
        if self._period is not None:
            self._thread.start()

    def put(self, event: bytes) -> None:
        # After an overflow, wait for half of the queue: one long gap is of more use than many short ones.
        room = self._capacity // 2 if self._overflows else self._capacity
        self._overflows = self._queued - self._written + len(event) > room
        if self._overflows:
            self.dropped += 1
        else:
            self._queued += len(event)
            self._queue.append(event)

    def fail(self, why: str) -> None:
        self._unencodable = why

    def close(self, clean: bool, raised: bool) -> None:
        self._ending = (clean, raised)
        self._closed.set()
        if self._period is None:
            self._finish()
        else:  # a write that hangs already is not waited for
            self._thread.join(max(CLOSE_S - self._busy_for(), 0.0))

    def flush(self) -> None:
        """Write the queued events. After a failure they stay queued."""
        waiting = len(self._queue)
        while waiting:
            events: list[bytes] = []
            size = 0
            while len(events) < waiting and size < BLOCK:
                events.append(self._queue.popleft())
                size += len(events[-1])
            block = b"".join([struct.pack(">BI", 0xDD, len(events)), *events])  # a MessagePack array
            self._writing_since = time.monotonic()
            try:
                self.folder.write(self._header, block, self._writing_since - self._began)
            except OSError as error:
                self._fault = f"{self.folder.path}: {error.strerror or error}"
                self._queue.extendleft(reversed(events))
                return
            finally:
                self._writing_since = None
            self._written, self._fault, waiting = self._written + size, "", waiting - len(events)

    def _busy_for(self) -> float:
        """Return for how long the present write has lasted, s."""
        since = self._writing_since
        return 0.0 if since is None else time.monotonic() - since

    def _run(self) -> None:
        while not self._closed.wait(self._period):
            self.flush()
        self._finish()

    def _finish(self) -> None:
        self.flush()
        with suppress(OSError):
            self.folder.end(*self._ending)
