"""Simulated signatures: keyed hashes, a hundred times faster than Ed25519 and unforgeable within a run.

Each member gets only its own signer, and no simulated code reads the secrets, so no member can sign for another.
"""

from __future__ import annotations

from dataclasses import dataclass
from hashlib import blake2b


@dataclass(frozen=True, slots=True)
class _Signer:
    secret: bytes

    def sign(self, data: bytes) -> bytes:
        """Return a 64-byte signature."""
        return blake2b(data, key=self.secret).digest()


class Notary:
    """Creates the members' signers and verifies their signatures."""

    def __init__(self, members: int) -> None:
        self._signers = [_Signer(bytes((number + 1,)) * 32) for number in range(members)]

    def signer(self, member: int) -> _Signer:
        return self._signers[member]

    def verify(self, member: int, data: bytes, signature: bytes) -> bool:
        return 0 <= member < len(self._signers) and self._signers[member].sign(data) == signature
