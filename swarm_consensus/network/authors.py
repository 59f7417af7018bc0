"""End-to-end signatures for mesh messages, because a relay may be Byzantine.

Frame authentication proves only the last hop, so with `identity` authentication each message also carries its author's
signature. The signature covers the send time and the recipients, which prevents redirecting a vote to another robot or
replaying an old message.
"""

from __future__ import annotations

from dataclasses import dataclass

from swarm_consensus.network.keys import SIGNATURE, PrivateKey, PublicKey

PURPOSE = b"swarm letter"


@dataclass(frozen=True, slots=True)
class Authors:
    """One robot's private key and the roster's public keys, for signing and verifying mesh messages."""

    swarm: bytes  # swarm name that the signatures are bound to
    own: PrivateKey
    roster: tuple[PublicKey, ...]

    def sign(self, head: bytes, payload: bytes) -> bytes:
        """Return the payload with a signature that also covers `head` (author, time, recipients; sent separately)."""
        return payload + self.own.sign(PURPOSE + self.swarm, head + payload)

    def open(self, author: int, head: bytes, signed: bytes) -> bytes | None:
        """Return the payload, or None if the signature is not that of robot `author`."""
        cut = max(len(signed) - SIGNATURE, 0)
        proven = self.roster[author].verify(PURPOSE + self.swarm, head + signed[:cut], signed[cut:])
        return signed[:cut] if proven else None
