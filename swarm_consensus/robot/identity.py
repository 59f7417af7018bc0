"""A robot's keys, and the public keys that it trusts."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Literal, TypeAlias

from swarm_consensus.agreement.people import Freshness, Person
from swarm_consensus.network.keys import PrivateKey
from swarm_consensus.network.replay import MarkShelf
from swarm_consensus.network.seal import Identity

Sealing: TypeAlias = Literal["identity", "group", "none"]


@dataclass(frozen=True, slots=True)
class Trust:
    """The public information that all robots share."""

    swarm: bytes  # name that signatures are bound to, unique among swarms with the same keys
    seal: Sealing  # authentication of frames
    roster: tuple[Identity, ...]  # public keys of all robots, by robot index
    people: tuple[tuple[bytes, Person], ...] = ()  # initial operators by public key; empty: no orders
    freshness: Freshness = Freshness()  # how long a view of the roles stays valid
    devices: tuple[tuple[str, Identity], ...] = ()  # docks and job executors, by name


@dataclass(frozen=True, slots=True)
class Secrets:
    """One robot's private state, which must survive its crashes. It is never recorded or sent."""

    key: PrivateKey
    epoch: int  # number of this start: larger than any earlier one, and already stored
    shelf: MarkShelf  # store of its replay marks
    group: bytes = field(default=b"", repr=False)  # group key, if frames are authenticated with one
