"""One robot's folder of flight records: ``SESSION/SEGMENT.flight``, bounded in size.

Exact replay needs the beginning of a session, and an investigation its end. A session therefore loses its middle first.
"""

from __future__ import annotations

import errno
import os
import shutil
from contextlib import suppress
from pathlib import Path

from swarm_consensus.flight_record.events import KIND, SUFFIX, VERSION
from swarm_consensus.utilities.block_file import BlockWriter, packed

DEFAULT_MB, LEAST_MB = 3000, 10
RESERVE = 250_000_000  # bytes of the disk that stay free; five times what the preflight check requires
SEGMENTS = 64  # in a full folder
BRIEF_S = 60.0  # duration of a session's first segment, so that the file names tell which sessions were brief
LOOP_KEEPS = 3  # sessions kept at each end of a crash loop
CLEAN, RAISED = "clean", "raised"  # empty files that say how a session ended
_PAGE = 4096  # bytes; a file takes up to this much more than its size


class RecordFolder:
    """Writes one session, and keeps all sessions within `bound` bytes. It touches the disk only in `write` and `end`.

    Raises `OSError`; the next `write` tries again.
    """

    def __init__(self, path: Path, bound: int = DEFAULT_MB * 10**6, reserve: int = RESERVE) -> None:
        self.path, self._bound, self._reserve = path, bound, reserve
        self._session: Path | None = None
        self._writer: BlockWriter | None = None
        self._header = b""  # packed
        self._segments = 0  # opened so far
        self._limit = 0  # bytes that the open segment may reach; room for them has been made

    def write(self, header: bytes, block: bytes, elapsed: float) -> None:
        """Append a block to the session with this header, which began `elapsed` seconds ago."""
        self._header = self._header or packed(header)
        writer, size = self._writer, len(block) + len(block) // 1000 + 32  # the most that it takes when packed
        if writer is not None and (
            writer.size + size > self._limit
            or (self._segments == 1 and elapsed > BRIEF_S)
            or self._spare(writer.path) < size
        ):
            self._close()
        try:
            writer = self._writer = self._writer or self._open(size)
            writer.append(block)
            writer.start_sync()
        except OSError:
            self._close()
            raise

    def end(self, clean: bool, raised: bool) -> None:
        """Close the session, and note how it ended."""
        self._close()
        if self._session is not None and (clean or raised):
            (self._session / (CLEAN if clean else RAISED)).touch()

    def _spare(self, path: Path) -> int:
        """Return the bytes of a file's disk that the recorder may still use; none if the file has been deleted."""
        try:
            return shutil.disk_usage(path).free - self._reserve - 2 * _PAGE
        except FileNotFoundError:
            return 0

    def _close(self) -> None:
        writer, self._writer = self._writer, None
        if writer is not None:
            with suppress(OSError):
                writer.close()

    def _open(self, size: int) -> BlockWriter:
        """Make room for a segment that holds at least `size` bytes of events, and create it."""
        self.path.mkdir(parents=True, exist_ok=True)
        sessions = self._sessions()
        used = sum(sum(segments.values()) for segments in sessions.values())
        allowed, least = min(self._bound, used + self._spare(self.path)), len(self._header) + size + 2 * _PAGE
        if allowed < 4 * least:  # too little for a beginning and an end: keep what is there
            if self._bound < 4 * least:
                raise OSError(errno.EFBIG, f"record_mb must be at least {4 * least // 10**6 + 1} for this robot")
            raise OSError(errno.ENOSPC, f"the disk is full; the last {self._reserve / 1e6:g} MB are left to the robot")
        if self._session is None:
            used -= self._forget_crash_loop(sessions)
            self._session = self.path / f"{max((int(each.name) for each in sessions), default=0) + 1:06}"
        self._limit = min(max(allowed // SEGMENTS, least + 4 * len(self._header), 16 * _PAGE), allowed // 4)
        while used + self._limit + _PAGE > allowed:
            used -= self._delete_one(sessions, allowed)
        self._session.mkdir(exist_ok=True)
        writer = BlockWriter(self._session / f"{self._segments:06}{SUFFIX}", KIND, VERSION)
        try:
            writer.write(self._header)
        except OSError:
            writer.close()
            writer.path.unlink()
            raise
        self._segments += 1
        return writer

    def _sessions(self) -> dict[Path, dict[Path, int]]:
        """Return the sessions with their segments and the space that these take, both oldest first."""
        folders = [each for each in self.path.iterdir() if _is_number(each.name) and each.is_dir()]
        return {
            folder: {
                file: os.lstat(file).st_size + _PAGE
                for file in sorted(folder.glob(f"*{SUFFIX}"))
                if _is_number(file.stem)
            }
            for folder in sorted(folders, key=lambda each: int(each.name))
        }

    def _forget_crash_loop(self, sessions: dict[Path, dict[Path, int]]) -> int:
        """Delete the middle of the latest series of brief sessions without a clean end; return the bytes freed."""
        loop = []
        for session in reversed(sessions):
            if any(int(file.stem) for file in sessions[session]) or (session / CLEAN).exists():
                break
            loop.append(session)
        repeats = [(each, file) for each in loop[LOOP_KEEPS - 1 : -LOOP_KEEPS] for file in sessions[each]]
        return sum(self._delete(sessions, session, file) for session, file in repeats)

    def _delete_one(self, sessions: dict[Path, dict[Path, int]], allowed: int) -> int:
        """Delete the middle segment of the oldest session, and return its size.

        The first session that raised an exception since the last clean end may keep half of the space.
        """
        crashed = None
        for session in reversed(sessions):
            if (session / CLEAN).exists():
                break
            crashed = session if (session / RAISED).exists() else crashed
        oldest = next(
            session
            for session, segments in sessions.items()
            if segments and (session != crashed or sum(segments.values()) > allowed // 2)
        )
        files = list(sessions[oldest])
        return self._delete(sessions, oldest, files[(len(files) - 1) // 2])

    def _delete(self, sessions: dict[Path, dict[Path, int]], session: Path, file: Path) -> int:
        file.unlink(missing_ok=True)
        size = sessions[session].pop(file)
        if not sessions[session]:
            for name in (CLEAN, RAISED):
                (session / name).unlink(missing_ok=True)
            with suppress(OSError):  # the user's own files stay
                session.rmdir()
        return size


def _is_number(name: str) -> bool:
    return name.isascii() and name.isdigit() and len(name) >= 6
