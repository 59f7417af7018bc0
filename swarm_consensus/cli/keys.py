"""``swarm keys``: create, show and list keys. Each function returns the text to print, never a private key."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import UTC, datetime
from pathlib import Path

from swarm_consensus.errors import InputError, nearest
from swarm_consensus.network import key_files
from swarm_consensus.network.seal import Identity


def new_keys(folder: Path, names: Sequence[str], expires: int) -> str:
    """Create a key pair for each name, or none if a key exists or a name is repeated (`InputError`).

    Raises `KeyFault` for an unusable name or folder.
    """
    _check_unused(folder, names, key_files.PRIVATE)
    lines = []
    for name in names:
        public = key_files.new_key(folder, name, expires)
        lines.append(f"{name}: {public.fingerprint}, private key in {folder / (name + key_files.PRIVATE)}")
    return _text(lines)


def new_groups(folder: Path, names: Sequence[str], expires: int) -> str:
    """Create a group key for each name. Raises `InputError` if one exists or an expiry date is given."""
    if expires:
        raise InputError(["--expires cannot be used with --group: a group key is valid until it is replaced"])
    _check_unused(folder, names, key_files.GROUP)
    for name in names:
        key_files.new_group(folder, name)
    return _text(
        [f"{name}: in {folder / (name + key_files.GROUP)}; its holder can impersonate any robot" for name in names]
    )


def show(folder: Path, names: Sequence[str]) -> str:
    """Describe the public keys with these names. Raises `InputError` for an unknown name."""
    known = [each.name for each in key_files.listed(folder)]
    missing = [f"there is no key '{name}' in {folder}{nearest(name, known)}" for name in names if name not in known]
    if missing:
        raise InputError(missing)
    lines = []
    for name in names:
        identity = key_files.identity(folder, name)
        lines.append(f"{name}: {identity.key.fingerprint}, {identity.key.raw.hex()}, {_until(identity)}")
    return _text(lines)


def show_all(folder: Path) -> str:
    """List the keys in a folder, one per line."""
    keys = key_files.listed(folder)
    if not keys:
        return f"no keys in {folder}; 'swarm keys new NAME' creates one\n"
    return _text(
        [
            f"{each.name:20} {each.identity.key.fingerprint}  {_until(each.identity):20} "
            f"{'private and public key' if each.has_private else 'public key only'}"
            for each in keys
        ]
    )


def _check_unused(folder: Path, names: Sequence[str], ending: str) -> None:
    problems = [f"{folder / (name + ending)}: exists; a key is never overwritten" for name in names
                if (folder / (name + ending)).exists()]  # fmt: skip
    problems += [f"'{name}' is given twice" for name in sorted(set(names)) if names.count(name) > 1]
    if problems:
        raise InputError(problems)


def _until(identity: Identity) -> str:
    if not identity.expires:
        return "never expires"
    return f"until {datetime.fromtimestamp(identity.expires, UTC):%Y-%m-%d}"


def _text(lines: Sequence[str]) -> str:
    return "".join(line + "\n" for line in lines)
