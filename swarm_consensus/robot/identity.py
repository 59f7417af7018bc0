"""A robot's keys, and the public keys that it trusts."""

from __future__ import annotations

import math
from dataclasses import dataclass, field
from typing import Literal, TypeAlias

import msgspec

from swarm_consensus.agreement.errors import SettingsError
from swarm_consensus.network.keys import PrivateKey
from swarm_consensus.network.replay import MarkShelf
from swarm_consensus.network.seal import Identity

Sealing: TypeAlias = Literal["identity", "group", "none"]


class Person(msgspec.Struct, array_like=True, frozen=True):
    """An operator and the role granted to them."""

    name: str
    role: str
    expires: int
    index: int  # log index of the grant; 0 for an initial role


@dataclass(frozen=True, slots=True)
class Freshness:
    """Staleness bounds for a robot's view of the roles. Must be the same on all robots."""

    fresh_ticks: int = 20  # validity of a view, from the request of its linearizable read
    ask_ticks: int = 4  # interval between reads
    delay_ticks: int = 6  # longest typical latency of a read
    # Bound on the relative error of any robot's tick length. `bound_ticks` ASSUMES THIS, and that a suspended robot
    # counts the ticks it missed before it obeys an order. Lease reads add the assumptions in Raft's `Settings`.
    clock_drift: float = 0.01

    @property
    def bound_ticks(self) -> float:
        """Longest time, in nominal ticks, for which an order can still be obeyed after a revocation is committed.

        Fewer than t - a + 1 local ticks pass between a read requested in tick a and an order obeyed in tick t.
        """
        return (self.fresh_ticks + 1) * (1 + self.clock_drift)

    def validate(self) -> None:
        """Raise `SettingsError` if a value is out of range or a view would expire in normal operation."""
        problems = [
            f"{name} is {getattr(self, name)}, must be at least {least}"
            for name, least in (("fresh_ticks", 1), ("ask_ticks", 1), ("delay_ticks", 0))
            if getattr(self, name) < least
        ]
        if not (0.0 <= self.clock_drift < 0.5 and math.isfinite(self.clock_drift)):
            problems.append(f"clock_drift is {self.clock_drift}, must be at least 0 and less than 0.5")
        least = self.ask_ticks + self.delay_ticks
        if not problems and self.fresh_ticks <= least:
            problems.append(
                f"fresh_ticks is {self.fresh_ticks}, must be more than {least}: ask_ticks {self.ask_ticks} and "
                f"delay_ticks {self.delay_ticks}, or robots reject orders between two reads"
            )
        if problems:
            raise SettingsError(problems)


@dataclass(frozen=True, slots=True)
class Trust:
    """The public information that all robots share."""

    swarm: bytes  # name that signatures are bound to, unique among swarms with the same keys
    seal: Sealing  # authentication of frames
    roster: tuple[Identity, ...]  # public keys of all robots, by robot index
    people: tuple[tuple[bytes, Person], ...] = ()  # initial operators by public key; empty: no orders
    freshness: Freshness = Freshness()  # how long a view of the roles stays valid
    devices: tuple[tuple[str, Identity], ...] = ()  # docks and job executors, by name
    fleet: Identity | None = None  # signs notices that change the fleet; None: robots accept none


@dataclass(frozen=True, slots=True)
class Secrets:
    """One robot's private state, which must survive its crashes. It is never recorded or sent."""

    key: PrivateKey
    epoch: int  # number of this start: larger than any earlier one, and already stored
    shelf: MarkShelf  # store of its replay marks
    group: bytes = field(default=b"", repr=False)  # group key, if frames are authenticated with one
