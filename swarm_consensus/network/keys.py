"""Ed25519 keys and signatures (RFC 8032) with domain separation.

The signed data starts with the name of its purpose (frame, vote, bundle root), so a signature is invalid for any other
purpose. libsodium rejects small-order points and non-canonical scalars, so signatures are not malleable and no key
verifies every message.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from functools import lru_cache
from hashlib import blake2b
from typing import NoReturn

from nacl.exceptions import CryptoError
from nacl.public import Box
from nacl.signing import SigningKey, VerifyKey

from swarm_consensus.errors import SwarmError

SEED = 32  # bytes of a private key
KEY = 32  # bytes of a public key
SIGNATURE = 64  # bytes
_IS_SHARED = ContextVar("is_shared", default=False)


class KeyFault(SwarmError):  # noqa: N818
    """A key or key file is unusable."""


def _for_purpose(purpose: bytes, data: bytes) -> bytes:
    """Return the bytes to sign. The length prefix keeps one purpose from being a prefix of another."""
    return bytes((len(purpose),)) + purpose + data


def _is_signed(key: VerifyKey, message: bytes, signature: bytes) -> bool:
    try:
        key.verify(message, signature)
    except (CryptoError, ValueError):
        return False
    return True


_is_signed_cached = lru_cache(maxsize=512)(_is_signed)


@contextmanager
def shared_verification() -> Iterator[None]:
    """Verify each signature once for all simulated receivers. The results are the same; a robot's CPU time is not."""
    token = _IS_SHARED.set(True)
    try:
        yield
    finally:
        _IS_SHARED.reset(token)


class PublicKey:
    """The public key of a robot or an operator. Raises `KeyFault` unless `raw` has 32 bytes."""

    __slots__ = ("_key", "raw")

    def __init__(self, raw: bytes) -> None:
        if len(raw) != KEY:
            raise KeyFault(f"a public key of {len(raw)} bytes, must be {KEY}")
        self.raw = raw
        self._key = VerifyKey(raw)

    def verify(self, purpose: bytes, data: bytes, signature: bytes) -> bool:
        """Return whether this key's owner signed the data for this purpose. Never raises."""
        if len(signature) != SIGNATURE:
            return False
        check = _is_signed_cached if _IS_SHARED.get() else _is_signed
        return check(self._key, _for_purpose(purpose, data), bytes(signature))

    @property
    def fingerprint(self) -> str:
        """16 hex digits of the key's BLAKE2b hash, for display only: verification uses the full key."""
        text = blake2b(self.raw, digest_size=8).hexdigest()
        return "-".join(text[i : i + 4] for i in range(0, 16, 4))

    def __eq__(self, other: object) -> bool:
        return isinstance(other, PublicKey) and self.raw == other.raw

    def __hash__(self) -> int:
        return hash(self.raw)

    def __repr__(self) -> str:
        return f"PublicKey({self.fingerprint})"


class PrivateKey:
    """A private key. It cannot be printed or pickled; only `key_files` stores it.

    `seed` is 32 bytes from the operating system's random source; any other length raises `KeyFault`.
    """

    __slots__ = ("_key", "public")

    def __init__(self, seed: bytes) -> None:
        if len(seed) != SEED:
            raise KeyFault(f"a private key of {len(seed)} bytes, must be {SEED}")
        self._key = SigningKey(seed)
        self.public = PublicKey(bytes(self._key.verify_key))

    def sign(self, purpose: bytes, data: bytes) -> bytes:
        """Return the deterministic 64-byte signature of the data for a purpose."""
        return self._key.sign(_for_purpose(purpose, data)).signature

    def shared_secret(self, peer: PublicKey) -> bytes:
        """Return 32 bytes that only the owners of the two keys can compute (X25519, as in libsodium's `crypto_box`).

        Derive a key for each purpose from it. Raises `KeyFault` if the peer's key is not a valid point.
        """
        try:
            return Box(self._key.to_curve25519_private_key(), peer._key.to_curve25519_public_key()).shared_key()
        except CryptoError:
            raise KeyFault(f"the public key {peer.fingerprint} is not an Ed25519 key; make a new one") from None

    def __repr__(self) -> str:
        return f"PrivateKey(of {self.public.fingerprint})"

    def __reduce__(self) -> NoReturn:
        raise TypeError("a private key cannot be pickled")
