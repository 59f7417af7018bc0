"""Distributed optimisation on one robot: runs every choice of the scenario by consensus ADMM.

Each choice is one entry of the frame's `swarm_consensus.network.frame.Choices` message, in scenario order, and does one
ADMM round per tick (`swarm_consensus.optimization.negotiator`). Packet loss and latency only slow convergence, robots
and links may come and go, and a malformed entry is ignored. If the offers to all neighbours do not fit into one frame,
the neighbours take turns.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import TypeAlias

import numpy as np
from msgspec import Raw

from swarm_consensus.network.frame import Choices, Message, packed
from swarm_consensus.optimization.field import Basis, Survey
from swarm_consensus.optimization.negotiator import Negotiator, NegotiatorSettings, point_of
from swarm_consensus.optimization.terms import Term
from swarm_consensus.robot.messages import Odometry, Value
from swarm_consensus.systems.choices.power import Power, RunningPower, read_share
from swarm_consensus.systems.choices.settling import ChoiceInput, RunningChoice, Settling, read_offer
from swarm_consensus.utilities.arrays import Array

MOST = 2  # choices per scenario
ROOM = 600  # bytes of a frame for all choices
_AROUND = 12  # bytes of message overhead


@dataclass(frozen=True, slots=True)
class Policy:
    """One robot's configuration for a small parameter vector on which all robots must agree."""

    name: str
    term: Term  # its cost; a max-min fair policy has one auxiliary variable
    start: Array  # (d,) or (d + 1,), initial point: the robot's own optimum
    size: int  # d
    settings: NegotiatorSettings


@dataclass(frozen=True, slots=True)
class Chart:
    """One robot's configuration for jointly mapping a scalar field in the plane."""

    name: str
    basis: Basis
    ridge: float  # this robot's regularisation weight
    every: float  # m between two measurements
    reading: int  # index among the tick's sensor readings
    settings: NegotiatorSettings


Choice: TypeAlias = Policy | Chart | Power


class Surveyor:
    """Samples a field at the first reading, and again whenever the robot has moved far enough.

    A stationary robot therefore gains no extra weight, and the map converges once all robots have arrived.
    """

    def __init__(self, chart: Chart) -> None:
        self.survey = Survey(chart.basis, chart.ridge)
        self._chart = chart
        self._last: Array | None = None

    def measure(self, odometry: Odometry | None, readings: Sequence[float]) -> bool:
        """Take a measurement if one is due; return whether it was."""
        at = self._chart.reading
        if odometry is None or at >= len(readings) or not np.isfinite(readings[at]):
            return False
        here = odometry.position[:2]
        if self._last is not None and float(np.hypot(*(here - self._last))) < self._chart.every:
            return False
        self._last = here.copy()
        self.survey.add(here[None], readings[at : at + 1])
        return True


class RunningPolicy(Settling):
    """A policy on one robot."""

    def __init__(self, own: int, config: Policy, room: int, patience: int) -> None:
        super().__init__(config.name, Negotiator(own, config.term, config.start, config.settings), room, patience)
        self._size = config.size

    def value(self) -> Array:
        """Return the policy without the auxiliary fairness variable."""
        return self.negotiator.point[: self._size]


class RunningMap(Settling):
    """A map on one robot."""

    def __init__(self, own: int, config: Chart, room: int, patience: int) -> None:
        self._surveyor = Surveyor(config)
        self._basis = config.basis
        self._peak: Array | None = None
        self._due = 0
        start = np.zeros(config.basis.size)
        term = self._surveyor.survey.term()
        super().__init__(config.name, Negotiator(own, term, start, config.settings), room, patience)

    def tick(self, now: ChoiceInput) -> Raw:
        """Take a measurement if one is due, and do one round."""
        if self._surveyor.measure(now.odometry, now.readings):
            self.negotiator.replace(self._surveyor.survey.term())
        offer_entry = super().tick(now)
        if self._peak is None or now.tick >= self._due:
            self._peak, self._due = self._basis.peak(self.negotiator.point, steps=_CLIMB), now.tick + _PEAK_PERIOD
        return offer_entry

    def value(self) -> Array:
        """Return the position of the map's maximum, (2,) m."""
        return np.full(2, np.nan) if self._peak is None else self._peak


_CLIMB = 40  # ascent steps to find a map's maximum
_PEAK_PERIOD = 10  # ticks between two such searches


class Chooser:
    """All choices of robot `own`, listed in `config` in the same order on all robots.

    A robot counts as a neighbour for `fresh` ticks after its last frame, and its last offer expires after `patience`
    ticks.
    """

    def __init__(self, own: int, config: Sequence[Choice], fresh: int, patience: int) -> None:
        self._parts = [_part(own, each, room_for(len(config)), patience) for each in config]
        self._by_name = {part.name: part for part in self._parts}
        self._fresh = fresh
        self._last_seen: dict[int, int] = {}  # tick of each robot's last frame
        self._lost: tuple[int, ...] = ()
        self._senders: set[int] = set()  # senders since the last tick

    def take_offers(self, sender: int, message: Choices) -> None:
        """Handle the offers in a sender's latest frame."""
        self._senders.add(sender)
        for part, entry in zip(self._parts, message.entries, strict=False):
            part.take_offer(sender, entry)

    def tick(
        self,
        tick: int,
        odometry: Odometry | None,
        readings: Sequence[float],
        lost: tuple[int, ...],
        charge: float | None = None,
    ) -> Raw:
        """Do one round of every choice, and return the message for the frame.

        `readings` are the sensor values, NaN or missing if unavailable. `lost` lists the indexes of lost robots, and
        `charge` is the state of charge, if known.
        """
        self._last_seen.update(dict.fromkeys(self._senders, tick))
        self._senders.clear()
        if lost != self._lost:
            for robot in set(lost) - set(self._lost):
                self._last_seen.pop(robot, None)
                for part in self._parts:
                    part.forget(robot)
            self._lost = lost
        near = sorted([robot for robot, at in self._last_seen.items() if at >= tick - self._fresh])
        now = ChoiceInput(tick, near, odometry, readings, charge)
        return packed(Choices(tuple([part.tick(now) for part in self._parts])))

    def value(self, name: str) -> Array | None:
        """Return the current value of a choice, (d,); for a map its maximum's position, m; None if there is none."""
        part = self._by_name.get(name)
        if part is None:
            return None
        value = part.value()
        return value if np.isfinite(value).all() else None

    def settled(self, name: str) -> bool:
        """Return whether all robots have converged on a choice once; it may move again if the swarm changes."""
        part = self._by_name.get(name)
        return isinstance(part, Settling) and part.settled

    def status(self) -> tuple[Value, ...]:
        """Return each choice's value and its distance from the neighbours' values."""
        return tuple([Value(part.name, part.value(), part.spread()) for part in self._parts])


def room_for(count: int) -> int:
    """Return the bytes of a frame available to each of `count` choices."""
    return (ROOM - _AROUND) // max(count, 1)


def _part(own: int, config: Choice, room: int, patience: int) -> RunningChoice:
    if isinstance(config, Policy):
        return RunningPolicy(own, config, room, patience)
    if isinstance(config, Power):
        return RunningPower(own, config, room, patience)
    return RunningMap(own, config, room, patience)


def chosen_in(messages: Iterable[Message], config: Sequence[Choice]) -> tuple[tuple[float, ...], ...] | None:
    """Return each choice's point in a frame's messages, empty if it has none; None without a `Choices` message."""
    for message in messages:
        if isinstance(message, Choices):
            return tuple(_point_in(entry, each) for entry, each in zip(message.entries, config, strict=False))
    return None


def _point_in(entry: Raw, config: Choice) -> tuple[float, ...]:
    if isinstance(config, Power):
        share = read_share(entry)
        return () if share is None else (share.draw,)
    offer = read_offer(entry)
    if offer is None:
        return ()
    size = config.term.size if isinstance(config, Policy) else config.basis.size
    point = point_of(offer, size, config.settings)
    return () if point is None else tuple(point.tolist())
