"""Stand-ins for the agent's storage and private key, which pass every call through one function.

The recorder's function makes the real call and notes its result. The replay's function returns the noted result.
"""

# ruff: noqa: PLW0108 - a replay has no real object whose method could be looked up
from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import TYPE_CHECKING, Any, TypeAlias

from swarm_consensus.agreement.raft.messages import Config, Ready, Saved
from swarm_consensus.network.keys import PrivateKey, PublicKey
from swarm_consensus.network.replay import Mark
from swarm_consensus.utilities.receipts import Receipt

if TYPE_CHECKING:
    from swarm_consensus.agreement.replica import LogStorage
    from swarm_consensus.network.gossip import ChunkStore, FileChunk
    from swarm_consensus.network.replay import MarkShelf
    from swarm_consensus.robot.disk import Disk

Tap: TypeAlias = Callable[[str, Any, Callable[[], Any]], Any]
"""Takes the name of a call, the type of its result, and the real call. Returns the result."""
PENDING = bool | None  # the result of a write: True if it has returned a receipt


def _write(tap: Tap, name: str, call: Callable[[], Receipt]) -> Receipt:
    """Pass a write through the tap, and also each later look at its receipt: a replay sees the same completions."""
    real: Any = None

    def write() -> bool | None:
        nonlocal real
        real = call()
        return None if real is None else True

    return (lambda: bool(tap("durable", bool, lambda: real()))) if tap(name, PENDING, write) else None


class TappedDisk:
    def __init__(self, tap: Tap, real: Disk) -> None:
        self._tap, self._real = tap, real

    def load(self, name: str) -> bytes | None:
        found: bytes | None = self._tap(f"disk.load {name}", bytes | None, lambda: self._real.load(name))
        return found

    def save(self, name: str, data: bytes) -> Receipt:
        return _write(self._tap, f"disk.save {name}", lambda: self._real.save(name, data))

    def remove(self, name: str) -> None:
        self._tap(f"disk.remove {name}", None, lambda: self._real.remove(name))

    def shelf(self, name: str) -> ChunkStore:
        opened: list[ChunkStore] = []
        self._tap(f"disk.shelf {name}", None, lambda: opened.append(self._real.shelf(name)))
        return _TappedChunks(self._tap, lambda: opened[0])

    def check(self) -> None:
        self._tap("disk.check", None, lambda: self._real.check())

    def close(self) -> None:
        self._tap("disk.close", None, lambda: self._real.close())


class _TappedChunks:
    def __init__(self, tap: Tap, real: Callable[[], ChunkStore]) -> None:
        self._tap, self._real = tap, real

    def load(self) -> Iterable[FileChunk]:
        from swarm_consensus.network.gossip import FileChunk  # noqa: PLC0415 - few worlds distribute files

        return list(self._tap("chunks.load", list[FileChunk], lambda: list(self._real().load())))

    def keep(self, chunk: FileChunk) -> None:
        self._tap("chunks.keep", None, lambda: self._real().keep(chunk))


class TappedLog:
    def __init__(self, tap: Tap, real: LogStorage) -> None:
        self._tap, self._real = tap, real

    def load(self) -> Saved:
        saved: Saved = self._tap("log.load", Saved, lambda: self._real.load())
        return saved

    def save(self, ready: Ready) -> Receipt:
        return _write(self._tap, "log.save", lambda: self._real.save(ready))

    def label(self, identity: int, roster: Sequence[str]) -> None:
        self._tap("log.label", None, lambda: self._real.label(identity, roster))

    def keep_copy(self, suffix: str) -> str:
        return str(self._tap("log.keep_copy", str, lambda: self._real.keep_copy(suffix)))

    def set_aside(self, suffix: str, config: Config) -> str:
        return str(self._tap("log.set_aside", str, lambda: self._real.set_aside(suffix, config)))

    def append_journal(self, lines: Sequence[bytes], anew: bool = False) -> Receipt:
        return _write(self._tap, "log.append_journal", lambda: self._real.append_journal(lines, anew))

    def journal(self) -> list[bytes]:
        return list(self._tap("log.journal", list[bytes], lambda: list(self._real.journal())))

    def close(self) -> None:
        self._tap("log.close", None, lambda: self._real.close())


class TappedMarks:
    def __init__(self, tap: Tap, real: MarkShelf) -> None:
        self._tap, self._real = tap, real

    def load(self) -> Mapping[bytes, Mark]:
        return dict(self._tap("marks.load", list[tuple[bytes, Mark]], lambda: list(self._real.load().items())))

    def save(self, marks: Mapping[bytes, Mark]) -> Receipt:
        return _write(self._tap, "marks.save", lambda: self._real.save(marks))


class TappedKey(PrivateKey):
    """Only signatures pass the tap, and they are public. `shared_secret` is not available."""

    def __init__(self, tap: Tap, real: PrivateKey, public: PublicKey) -> None:
        self._tap, self._real, self.public = tap, real, public

    def sign(self, purpose: bytes, data: bytes) -> bytes:
        return bytes(self._tap("sign", bytes, lambda: self._real.sign(purpose, data)))
