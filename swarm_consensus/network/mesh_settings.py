"""The settings of the mesh, and the keys with which its messages are signed."""

from __future__ import annotations

from dataclasses import dataclass

from swarm_consensus.errors import InputError
from swarm_consensus.network.keys import SIGNATURE, PrivateKey, PublicKey

PURPOSE = b"swarm letter"


@dataclass(frozen=True, slots=True)
class Authors:
    """One robot's private key and the roster's public keys, for signing and verifying mesh messages.

    Frame authentication proves only the last hop, so with `identity` authentication each message also carries its
    author's signature. The signature covers the send time and the recipients, which prevents redirecting a vote to
    another robot or replaying an old message.
    """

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


@dataclass(frozen=True, slots=True)
class MeshSettings:
    """Mesh parameters, which must be the same on all robots."""

    bytes_s: int = 8000  # byte budget per robot and second, for own and forwarded parcels
    tells: int = 4  # maximum transmissions of a parcel per robot
    gap: int = 2  # ticks between retransmissions: one round trip to a neighbour
    hops: int = 16  # maximum number of relays
    fresh: int = 20  # ticks for which a neighbour or a distance stays valid
    lifetime: int = 40  # ticks after its creation at which a parcel expires

    def validate(self) -> None:
        """Raise `InputError` listing every setting that is out of range."""
        problems = [
            f"{name} is {getattr(self, name)}, must be from {least} to {most}"
            for name, least, most in (
                ("bytes_s", 500, 10**6),
                ("tells", 1, 16),
                ("gap", 1, 100),
                ("hops", 1, 254),
                ("fresh", 2, 10**4),
                ("lifetime", 2, 10**4),
            )
            if not least <= getattr(self, name) <= most
        ]
        if problems:
            raise InputError(problems)
