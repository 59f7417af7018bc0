"""The interface of evaluators, which check one aspect of a run against the ground truth."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from typing import Any, TypeAlias

import msgspec
from numpy.typing import NDArray

from swarm_consensus.evaluation.column import Column
from swarm_consensus.robot.messages import Status
from swarm_consensus.safety.territory import ClaimStage
from swarm_consensus.scenario import Scenario
from swarm_consensus.simulation.physics.world import Contact
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.utilities.arrays import Array

Tell: TypeAlias = Callable[[float, str], None]
"""Receives the time, s, and the text of an event for the run's log."""


class Expectation(msgspec.Struct, frozen=True):
    """One expectation of a run, and its outcome."""

    name: str
    bound: str
    value: str
    held: bool
    detail: str = ""  # time of the first violation and the robots involved
    open: bool = False  # the run ended early, and the expectation could still have been met
    measured: bool = True  # False: the flight records of a real sortie cannot show it; `held` is then False too

    def __bool__(self) -> bool:
        """Return `held`."""
        return bool(self.held)

    def mark(self, complete: bool) -> str:
        """Return the label of the outcome. In an incomplete run a pass is provisional."""
        if not self.measured:
            return "not measured"
        if self.held:
            return "held" if complete else "so far"
        return "open" if self.open else "FAILED"


def at_most(name: str, most: int | None, count: int, detail: str = "") -> list[Expectation]:
    """Return the outcome of an upper bound on a count; nothing if the world file sets no bound."""
    return [] if most is None else [Expectation(name, f"at most {most}", str(count), count <= most, detail)]


def holds_territory(status: Status | None, robot: int) -> bool:
    """Return whether a robot's own status says that it holds a territory."""
    return status is not None and any(
        each.robot == robot and each.stage is ClaimStage.HELD for each in status.territories
    )


class Sheet(msgspec.Struct, frozen=True):
    """A table that is shown with the verdict."""

    title: str
    columns: tuple[str, ...]
    rows: tuple[tuple[str, ...], ...]


class Judge:
    """Base class of evaluators. Every method has an empty default; override those that you need.

    An evaluator receives all ticks in order, but in batches, so it lags behind the simulation. ``swarm run``
    asks for its results every few seconds, so `findings`, `metrics`, `series` and `notes` must not change its state.
    """

    def look(self, record: TickRecord) -> None:
        """Process one tick, before its physics steps."""

    def observe(self, path: Array, time: float) -> None:
        """Process the true positions after each physics step of a period, (s, n, 3) m; `time` is its end, s."""

    def catch_up(self) -> None:
        """Take a sample that is not yet due, because a final result is asked for."""

    def findings(self) -> Iterable[Expectation]:
        """Return the outcomes of the scenario's expectations."""
        return ()

    def metrics(self) -> Mapping[str, Any]:
        """Return numbers for ``verdict.json``, by name."""
        return {}

    def series(self) -> Mapping[str, NDArray[Any] | Column]:
        """Return arrays for ``series.npz``, by name. A `Column` keeps the memory of a long run constant."""
        return {}

    def goals(self) -> Mapping[int, tuple[float, float] | None]:
        """Return goals that override the mission's, by robot index: x, y in m, or None for a robot ordered to stop."""
        return {}

    def notes(self) -> Iterable[str]:
        """Return remarks to show with the verdict."""
        return ()


class TouchJudge(Judge):
    """A shipped evaluator that tells the touches that a world file asks for from collisions."""

    def is_intended(self, contact: Contact) -> bool:
        raise NotImplementedError

    def follow_walls(self, world: Scenario) -> None:
        """Judge by another site from the next record on. Its obstacles are numbered as in contacts."""
        raise NotImplementedError


class SiteRulesJudge(Judge):
    """A shipped evaluator whose rules belong to the site."""

    def follow_site(self, world: Scenario, version: int) -> None:
        """Judge by the site of another world from the next record on."""
        raise NotImplementedError
