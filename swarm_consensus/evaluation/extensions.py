"""What an extension adds to the evaluation of a run. `scenario.extensions` says which worlds need which."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from typing import NamedTuple, Protocol

import numpy as np
import shapely
from numpy.typing import NDArray

from swarm_consensus.evaluation.breaches import BreachLog
from swarm_consensus.evaluation.judge import Judge, Tell
from swarm_consensus.evaluation.maintained_links import MaintainedLinks
from swarm_consensus.evaluation.partings import Partings
from swarm_consensus.evaluation.stretch import Ends, Stretch
from swarm_consensus.robot.messages import Status
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.extensions import extension_in, needed_extensions
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.utilities.arrays import Array


class ZoneMark(NamedTuple):
    """Points are [x, y] in m."""

    name: str
    short: str  # the name on a map
    rules: str
    kind: str  # what the legend calls it
    colour: str
    corners: list[list[float]]
    at: list[float]  # where its label begins
    arrow: list[list[float]]  # one line that draws the shaft and the head; empty without a direction

    @property
    def label(self) -> str:
        return f"{self.short}: {self.rules}" if self.rules else self.short


class AssumptionCheck:
    """Checks an extension's assumptions against the ground truth, and notes their breaches in a log."""

    def look(self, record: TickRecord) -> None:
        """Process one tick."""

    def outline(self, record: TickRecord, robot: int) -> shapely.Geometry | None:
        """Return a robot's body from above, if the extension gives it another shape than a disc."""
        return None


class EvaluationExtension:
    """The part of an extension that judges a run. Its module ``judges.extension`` calls it ``EXTENSION``."""

    def judges(self, scenario: Scenario, robots: Sequence[PlacedRobot], tell: Tell) -> Sequence[Judge]:
        """Return its evaluators, which follow those of the core and precede those of the systems."""
        return ()

    def assumptions(self, scenario: Scenario, robots: Sequence[PlacedRobot], log: BreachLog) -> AssumptionCheck | None:
        return None

    def radio_graph(self, scenario: Scenario, count: int) -> RadioModel | None:
        """Return the radio graph of `count` robots, if frames do not pass between them directly."""
        return None

    def partings(
        self, scenario: Scenario, robots: Sequence[PlacedRobot], links: MaintainedLinks, tell: Tell
    ) -> Partings | None:
        """Return the evaluator of robots that leave radio range by agreement."""
        return None

    def marks(self, scenario: Scenario) -> Sequence[ZoneMark]:
        """Return the areas to draw on a map; of an invalid world, those that can be drawn."""
        return ()


class RadioModel(Protocol):
    """Which robots can exchange frames. `RadioGraph` describes the methods."""

    living: NDArray[np.intp]

    def keep(self, alive: NDArray[np.bool_]) -> None: ...

    def update(self, seen: Stretch, near: Ends) -> tuple[Array, NDArray[np.int_]]: ...

    def watch(self, moves: Stretch, near: Ends) -> tuple[int, tuple[int, int, NDArray[np.intp]] | None]: ...


def evaluation_extensions(scenario: Scenario, also: Collection[str] = ()) -> list[EvaluationExtension]:
    """Return the extensions that a scenario needs, and those of the packages `also`."""
    packages = dict.fromkeys([*needed_extensions(scenario), *also])
    return [extension_in(package, "judges.extension") for package in packages]


def extensions_shown(statuses: Iterable[Status | None]) -> tuple[str, ...]:
    """Return the packages whose work shows in the robots' statuses, although the world file need not ask for it.

    A robot may claim a territory for its way home or to a dock, and a user's code may do so in any world.
    """
    return ("territories",) if any(status and status.territories for status in statuses) else ()


def marks_of(scenario: Scenario) -> list[ZoneMark]:
    """Return the areas that the extensions draw on the map of a world."""
    return [mark for extension in evaluation_extensions(scenario) for mark in extension.marks(scenario)]
