"""The signed description of one version of the site: a `Manifest` whose name says what it replaces."""

from __future__ import annotations

import re
from functools import lru_cache
from hashlib import blake2b
from typing import Final, NamedTuple

from swarm_consensus.network.keys import KEY, PrivateKey
from swarm_consensus.network.manifest import Manifest, sign

ANYBODY: Final = PrivateKey(bytes(KEY))  # signs for a fleet without keys, and for a quorum of robots
_NAME: Final = re.compile(r"site ([0-9a-f]{8}) ([0-9a-f]{8}) ([0-9a-f]{8})")
_CHUNK: Final = 384  # bytes; with its proof it leaves room in a frame for the log


class Succession(NamedTuple):
    """The sites are given by their `Fingerprint.site`."""

    before: bytes
    after: bytes
    swarm: bytes  # `swarm_mark`


def swarm_mark(swarm: bytes) -> bytes:
    """Return what binds a signature to the swarm with this name."""
    return blake2b(swarm, digest_size=4).digest()


def signed_version(number: int, succession: Succession, data: bytes, key: PrivateKey = ANYBODY) -> Manifest:
    """Return the manifest of the packed site `data`."""
    return sign(" ".join(["site", *[each.hex() for each in succession]]), number, data, key, _CHUNK)


@lru_cache(maxsize=16)
def succession_of(manifest: Manifest) -> Succession:
    """Return what a manifest's name says; empty digests if it is not that of a site."""
    found = _NAME.fullmatch(manifest.name)
    return Succession(b"", b"", b"") if found is None else Succession(*map(bytes.fromhex, found.groups()))


def digest_of(manifest: Manifest) -> bytes:
    return succession_of(manifest).after


def update_id(manifest: Manifest) -> str:
    """Return the text by which statuses refer to an update."""
    return f"{manifest.number}-{manifest.root[:4].hex()}"
