"""Sharing one charger's power: a consensus price finds the optimal allocation, and loans enforce the limit.

The price may be wrong at any time, so safety does not rest on it. A robot draws its demand at its current price, but
never more than it provably owns under `swarm_consensus.optimization.loans`.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import Annotated

import msgspec
import numpy as np
from msgspec import Meta, Raw

from swarm_consensus.errors import try_decode
from swarm_consensus.optimization.charging import Charging
from swarm_consensus.optimization.loans import LARGEST, Loans, Purse, potential
from swarm_consensus.optimization.negotiator import Negotiator, NegotiatorSettings, Offer
from swarm_consensus.robot.messages import Odometry
from swarm_consensus.systems.choices.settling import ChoiceInput, Settling
from swarm_consensus.utilities.arrays import Array

RENEW = 4  # ticks between loan renewals
NEAR = 0.25  # m; a robot draws power only this far inside the charger's range
_LOAN = 6  # bytes of a loan in a frame
_DRAW = 130  # bytes of an entry besides offers and loans
_encoder = msgspec.msgpack.Encoder()


class Share(msgspec.Struct, array_like=True, frozen=True):
    """A robot's frame entry for a power choice."""

    draw: Annotated[float, Meta(ge=0.0, le=LARGEST)]  # W in this tick; the charger supplies this
    potential: Annotated[float, Meta(ge=-LARGEST, le=LARGEST)]  # W
    loans: Loans
    offer: Offer


_decoder = msgspec.msgpack.Decoder(Share)


@dataclass(frozen=True, slots=True)
class Power:
    """One robot's configuration for sharing a charger."""

    name: str
    share: float  # W, its share of the charger's limit
    urgency: float  # utility per W and unit of missing charge
    saturation: float  # diminishing return, per W squared
    most: float  # W, maximum that its battery accepts
    ramp: float  # W, maximum change of the draw per tick
    span: int  # duration of a loan, ticks
    charger: Array  # (2,) m
    reach: float  # m, range of the charger
    settings: NegotiatorSettings

    def term(self, odometry: Odometry | None, charge: float | None) -> Charging:
        """Return the robot's utility of power: higher for an emptier battery, and zero away from the charger."""
        missing = 1.0 if charge is None else min(max(1.0 - charge, 0.0), 1.0)
        there = odometry is not None and float(np.hypot(*(odometry.position[:2] - self.charger))) <= self.reach - NEAR
        return Charging(self.urgency * missing, self.saturation, self.most if there and missing else 0.0, self.share)


class RunningPower(Settling):
    """A power choice on one robot."""

    def __init__(self, own: int, config: Power, room: int, patience: int) -> None:
        self._own = own
        self._config = config
        self._purse: Purse | None = None  # created in the first tick
        self._charging = config.term(None, None)
        self._received: dict[int, Loans] = {}  # each sender's latest loans since the last tick
        self._potential = 0.0
        self._potentials: dict[int, float] = {}  # latest received
        negotiator = Negotiator(own, self._charging, np.zeros(1), config.settings)
        super().__init__(config.name, negotiator, room - _DRAW, patience, _LOAN)

    def take_offer(self, sender: int, entry: Raw) -> None:
        """Handle a neighbour's offer and loans."""
        share = read_share(entry)
        if share is not None:
            self.negotiator.step(sender, share.offer)
            self._received[sender] = share.loans
            self._potentials[sender] = share.potential

    def tick(self, now: ChoiceInput) -> Raw:
        """Do one round, draw the demand as far as it is covered, and lend the surplus."""
        config = self._config
        if self._purse is None:
            self._purse = Purse(self._own, config.share, config.span, config.ramp, since=now.tick)
        purse = self._purse
        for sender, loans in self._received.items():
            purse.hear(sender, now.tick, loans)
        self._received.clear()
        charging = config.term(now.odometry, now.charge)
        if charging != self._charging:
            self._charging = charging
            self.negotiator.replace(charging)
        offer = self.round(now)
        wanted = charging.drawn(self.negotiator.slope)
        draw = purse.use(now.tick, wanted)
        others = {robot: self._potentials[robot] for robot in now.near if robot in self._potentials}
        self._potential = potential(self._potential, float(self.negotiator.slope[0]), list(others.values()))
        if now.tick % RENEW == 0:
            amounts = {robot: self._potential - other for robot, other in others.items() if other < self._potential}
            largest = sorted(amounts, key=lambda robot: -amounts[robot])[: self.negotiator.most]
            purse.lend(now.tick, {robot: amounts[robot] for robot in largest}, wanted)
        return Raw(_encoder.encode(Share(draw, self._potential, purse.said, offer)))

    def value(self) -> Array:
        """Return the current draw, (1,) W."""
        return np.array([0.0 if self._purse is None else self._purse.used])


def read_share(entry: Raw) -> Share | None:
    """Decode a power entry; return None if it is malformed."""
    return try_decode(_decoder, entry)
