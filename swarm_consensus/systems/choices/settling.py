"""The ADMM loop that all kinds of choice share: receive offers, do one round, send an offer."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Protocol

import msgspec
from msgspec import Raw

from swarm_consensus.errors import try_decode
from swarm_consensus.optimization.negotiator import Negotiator, Offer, offers_in
from swarm_consensus.robot.messages import Odometry
from swarm_consensus.utilities.arrays import Array

_encoder = msgspec.msgpack.Encoder()
_offer_decoder = msgspec.msgpack.Decoder(Offer)


@dataclass(frozen=True, slots=True)
class ChoiceInput:
    """A robot's local inputs in one tick."""

    tick: int
    near: Sequence[int]  # indexes of the robots heard from recently
    odometry: Odometry | None
    readings: Sequence[float]
    charge: float | None = None  # state of charge; None if unknown


class RunningChoice(Protocol):
    """One choice on one robot."""

    name: str

    def take_offer(self, sender: int, entry: Raw) -> None:
        """Handle a neighbour's entry."""

    def tick(self, now: ChoiceInput) -> Raw:
        """Do one round, and return the entry to send."""

    def forget(self, robot: int) -> None:
        """Remove a lost robot."""

    def value(self) -> Array:
        """Return the current value for display, (d,)."""

    def spread(self) -> float:
        """Return the largest coordinate difference between this robot's value and a neighbour's."""


class Settling:
    """A choice solved by a `Negotiator`.

    Its frame entry may take `room` bytes, of which each offer needs `beside` extra. A neighbour's offers expire after
    `patience` ticks without a message.
    """

    def __init__(self, name: str, negotiator: Negotiator, room: int, patience: int, beside: int = 0) -> None:
        self.name = name
        self.negotiator = negotiator
        self.settled = False  # whether all robots have converged once; every receiver relays this flag
        self._patience = patience
        self._begun: int | None = None  # tick of the first round
        negotiator.most = max(offers_in(room, negotiator.term.size, negotiator.settings, beside), 1)

    def take_offer(self, sender: int, entry: Raw) -> None:
        """Handle a neighbour's offer."""
        offer = read_offer(entry)
        if offer is not None:
            self.settled = self.settled or offer.settled
            self.negotiator.step(sender, offer)

    def tick(self, now: ChoiceInput) -> Raw:
        """Do one round, and return the encoded offer."""
        return Raw(_encoder.encode(self.round(now)))

    def round(self, now: ChoiceInput) -> Offer:
        """Do one round, and return the offer."""
        if not self.negotiator.calm:  # at convergence a silent neighbour is harmless, and dropping it disturbs all
            self.negotiator.expire(now.tick - self._patience)
        offer = self.negotiator.tick(now.tick, now.near)
        self._begun = now.tick if self._begun is None else self._begun
        # on a slow radio there are no neighbours at first, and a lone robot trivially converges
        alone = self.negotiator.settings.robots > 1 and not now.near and now.tick - self._begun <= self._patience
        self.settled = self.settled or (self.negotiator.done and not alone)
        return msgspec.structs.replace(offer, settled=True) if self.settled else offer

    def forget(self, robot: int) -> None:
        """Remove a lost robot, so that the others converge to the optimum without it."""
        self.negotiator.forget(robot)

    def value(self) -> Array:
        """Return the current value."""
        return self.negotiator.point

    def spread(self) -> float:
        """Return its distance from the neighbours' values."""
        return self.negotiator.apart


def read_offer(entry: Raw) -> Offer | None:
    """Decode an offer; return None if it is malformed."""
    return try_decode(_offer_decoder, entry)
