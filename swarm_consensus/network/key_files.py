"""Key, epoch and replay-mark files: short text files with a checksum.

A private key must be a regular file that only its owner can read (0600); anything else is rejected unread. The checks
use the open file descriptor, so the file cannot be swapped between the check and the read.
"""

from __future__ import annotations

import os
import re
import stat
from collections.abc import Mapping
from dataclasses import dataclass
from hashlib import blake2b
from pathlib import Path

from swarm_consensus.network.keys import SEED, KeyFault, PrivateKey, PublicKey
from swarm_consensus.network.replay import Mark
from swarm_consensus.network.seal import LARGEST_EPOCH, Identity
from swarm_consensus.utilities.whole_file import create_durably, write_durably

PRIVATE, PUBLIC, GROUP, EPOCH, MARKS, ADDED = ".key", ".pub", ".group", ".epoch", ".marks", ".added"
LARGEST = 1_000_000  # bytes; 10,000 marks
_LAST_DATED = LARGEST_EPOCH - 2**24  # cap on clock-derived epochs: a wrong clock still leaves millions of starts
_NAME = re.compile(r"[A-Za-z][A-Za-z0-9_]{0,63}")


def folder(given: str | None) -> Path:
    """Return the key directory: `given`, else `$SWARM_KEYS`, else `~/.swarm/keys`."""
    return Path(given or os.environ.get("SWARM_KEYS") or Path.home() / ".swarm" / "keys")


@dataclass(frozen=True, slots=True)
class Listed:
    """A line of `swarm keys list`."""

    name: str
    identity: Identity
    has_private: bool


def new_key(folder: Path, name: str, expires: int = 0) -> PublicKey:
    """Create `name.key` (0600), `name.pub` and `name.epoch` for a robot or an operator.

    The folder is created (0700) if necessary. Others reject the key from the Unix time `expires` on; 0 means never.
    The public key is written last, and a private key without one is kept, so a repetition completes an interrupted
    call. Raises `KeyFault` if a public key of this name exists.
    """
    _checked(name)
    _make(folder)
    private = folder / (name + PRIVATE)
    if (folder / (name + PUBLIC)).exists():
        raise KeyFault(
            f"{private if private.exists() else folder / (name + PUBLIC)}: exists; a key is never overwritten"
        )
    if not private.exists():
        begin_epochs(folder, name)
        _create(private, "private key", {"name": name, "seed": os.urandom(SEED).hex()}, 0o600)
    try:
        public = private_key(folder, name).public
    except KeyFault as fault:
        raise KeyFault(f"{fault}; if no robot or operator uses this key yet, delete the file") from None
    fields = {"name": name, "key": public.raw.hex(), "expires": str(expires)}
    _create(folder / (name + PUBLIC), "public key", fields, 0o644)
    return public


def new_group(folder: Path, name: str) -> None:
    """Create a shared group key, `name.group` (0600); raise `KeyFault` if it exists."""
    _checked(name)
    _make(folder)
    _create(folder / (name + GROUP), "group key", {"name": name, "secret": os.urandom(SEED).hex()}, 0o600)


def private_key(folder: Path, name: str) -> PrivateKey:
    """Read a private key.

    Raises `KeyFault` if the file is missing, corrupt, not a regular file, owned by another user or accessible to
    others.
    """
    path = folder / (_checked(name) + PRIVATE)
    fields = _read(path, "private key", secret=True)
    return PrivateKey(_hex(path, fields, "seed", SEED))


def group_secret(folder: Path, name: str) -> bytes:
    """Read a group key, with the same checks as for a private key."""
    path = folder / (_checked(name) + GROUP)
    return _hex(path, _read(path, "group key", secret=True), "secret", SEED)


def identity(folder: Path, name: str) -> Identity:
    """Read a public key; raise `KeyFault` if the file is missing or corrupt."""
    path = folder / (_checked(name) + PUBLIC)
    fields = _read(path, "public key", secret=False)
    return Identity(PublicKey(_hex(path, fields, "key", SEED)), _integer(path, fields, "expires"))


def addition_file(name: str, packet: bytes) -> bytes:
    """Return the content of `name.added`, for the signed notice that adds a robot to its fleet."""
    return _text("addition", {"name": name, "packet": packet.hex()})


def addition(folder: Path, name: str) -> bytes:
    """Read the notice in `name.added`; raise `KeyFault` if the file is missing or corrupt."""
    path = folder / (_checked(name) + ADDED)
    if not path.exists():
        raise KeyFault(f"{path}: does not exist; 'swarm fleet make' signs it for each robot with added: true")
    fields = _read(path, "addition", secret=False)
    return _hex(path, fields, "packet", len(fields.get("packet", "")) // 2)


def listed(folder: Path) -> list[Listed]:
    """Return the keys in a folder, sorted by name."""
    names = sorted(path.name.removesuffix(PUBLIC) for path in folder.glob("*" + PUBLIC))
    return [Listed(name, identity(folder, name), (folder / (name + PRIVATE)).exists()) for name in names]


def begin_epochs(folder: Path, name: str) -> None:
    """Create `name.epoch` if it is missing, for a robot whose key is not stored in a file."""
    _checked(name)
    _make(folder)
    if not (folder / (name + EPOCH)).exists():
        _create(folder / (name + EPOCH), "epoch", {"name": name, "epoch": "0"}, 0o600)


def next_epoch(folder: Path, name: str, now: int = 0) -> int:
    """Increase the stored epoch for this start, and return it once it is on disk.

    The epoch is at least `now` (Unix time, s), so a robot's frames are still accepted after an old copy of its key
    folder is restored. The epoch increases even if the clock is wrong.

    Raises `KeyFault` if the file is missing: the robot needs a new key, because it must never reuse an epoch.
    """
    path = folder / (_checked(name) + EPOCH)
    if not path.exists():
        raise KeyFault(f"{path}: is missing; the last epoch of this key is unknown, so make a new key")
    stored = _integer(path, _read(path, "epoch", secret=False), "epoch")
    epoch = max(stored + 1, min(now, _LAST_DATED))
    if epoch > LARGEST_EPOCH:
        raise KeyFault(f"{path}: no epoch is left after {epoch - 1}; make a new key")
    replace_file(path, _text("epoch", {"name": name, "epoch": str(epoch)}))
    return epoch


class MarkFile:
    """Persistent store for a receiver's replay marks. A missing file means that nothing has been received yet."""

    def __init__(self, path: Path) -> None:
        self._path = path

    def load(self) -> dict[bytes, Mark]:
        """Return the stored marks; raise `KeyFault` if the file is corrupt."""
        if not self._path.exists():
            return {}
        fields = _read(self._path, "replay marks", secret=False)
        try:
            marks = {bytes.fromhex(sender): mark.split() for sender, mark in fields.items()}
            return {sender: (int(epoch), int(counter)) for sender, (epoch, counter) in marks.items()}
        except ValueError:
            raise KeyFault(
                f"{self._path}: a replay mark is malformed; must be a hex key, an epoch and a counter"
            ) from None

    def save(self, marks: Mapping[bytes, Mark]) -> None:
        """Store the marks atomically."""
        fields = {sender.hex(): f"{epoch} {counter}" for sender, (epoch, counter) in sorted(marks.items())}
        replace_file(self._path, _text("replay marks", fields))


def _checked(name: str) -> str:
    if not _NAME.fullmatch(name):
        raise KeyFault(f"name '{name}' must be letters, digits and '_', at most 64, and begin with a letter")
    return name


def _make(folder: Path) -> None:
    try:
        folder.mkdir(mode=0o700, parents=True, exist_ok=True)
    except OSError as error:
        raise KeyFault(f"{folder}: cannot be created: {error.strerror}") from None


def _text(what: str, fields: Mapping[str, str]) -> bytes:
    body = f"swarm {what} 1\n" + "".join(f"{name}: {value}\n" for name, value in fields.items())
    return f"{body}check: {_checksum(body)}\n".encode()


def _checksum(body: str) -> str:
    return blake2b(body.encode(), digest_size=16).hexdigest()


def _create(path: Path, what: str, fields: Mapping[str, str], mode: int) -> None:
    try:
        create_durably(path, _text(what, fields), mode)
    except FileExistsError:
        raise KeyFault(f"{path}: exists; a key is never overwritten") from None
    except OSError as error:
        raise KeyFault(f"{path}: cannot be created: {error.strerror}") from None


def replace_file(path: Path, data: bytes) -> None:
    """Replace a file atomically: after a crash it has either the old or the new content."""
    try:
        write_durably(path, data, 0o600)
    except OSError as error:
        raise KeyFault(f"{path}: can't be written: {error.strerror}") from None


def _read(path: Path, what: str, secret: bool) -> dict[str, str]:
    flags = os.O_RDONLY | os.O_CLOEXEC | os.O_NONBLOCK | (os.O_NOFOLLOW if secret else 0)
    try:
        handle = os.open(path, flags)
    except FileNotFoundError:
        option = " --group" if what == "group key" else ""
        repair = f"'swarm keys new{option}' makes keys"
        if path.suffix == PUBLIC:  # a new key would not match the owner's private key
            repair = f"copy it from {path.stem}, where 'swarm keys new {path.stem}' made it"
        raise KeyFault(f"{path}: does not exist; {repair}") from None
    except OSError as error:
        reason = "is a link, must be the file itself" if path.is_symlink() else f"can't be read: {error.strerror}"
        raise KeyFault(f"{path}: {reason}") from None
    try:
        _inspect(path, os.fstat(handle), secret)
        return _fields(path, os.read(handle, LARGEST + 1), what)
    finally:
        os.close(handle)


def _inspect(path: Path, status: os.stat_result, secret: bool) -> None:
    if not stat.S_ISREG(status.st_mode):
        raise KeyFault(f"{path}: is not a regular file")
    if status.st_size > LARGEST:
        raise KeyFault(f"{path}: has {status.st_size} bytes, must be at most {LARGEST}")
    if secret and status.st_uid != os.geteuid():
        raise KeyFault(f"{path}: belongs to user {status.st_uid}, must belong to user {os.geteuid()}, the current user")
    mode = stat.S_IMODE(status.st_mode)
    if secret and mode & 0o077:
        raise KeyFault(f"{path}: has permissions {mode:04o}, others may use it; must be 0600 ('chmod 600 {path}')")


def _fields(path: Path, data: bytes, what: str) -> dict[str, str]:
    text = data.decode("ascii", errors="replace")
    body, mark, check = text.rpartition("check: ")
    first = f"swarm {what} 1\n"
    if not first.startswith(text[: len(first)]):
        raise KeyFault(f"{path}: is not a version 1 {what} file")
    if not mark or not check.endswith("\n"):
        raise KeyFault(f"{path}: is cut off after {len(data)} bytes")
    if check != _checksum(body) + "\n":
        raise KeyFault(f"{path}: is damaged, its checksum does not match")
    lines = (line.partition(": ") for line in body.removeprefix(first).splitlines())
    return {name: value for name, _, value in lines}


def _hex(path: Path, fields: Mapping[str, str], name: str, size: int) -> bytes:
    try:
        value = bytes.fromhex(fields.get(name, ""))
    except ValueError:
        value = b""
    if len(value) != size:
        raise KeyFault(f"{path}: {name} must be {size} bytes in hexadecimal")
    return value


def _integer(path: Path, fields: Mapping[str, str], name: str) -> int:
    text = fields.get(name, "")
    if not text.isdecimal():
        raise KeyFault(f"{path}: {name} is '{text}', must be a whole number")
    return int(text)
