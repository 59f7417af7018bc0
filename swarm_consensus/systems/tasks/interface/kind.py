"""One kind of task: how it is validated, priced, executed and judged, and how the board treats it.

To add a kind, subclass `TaskKind` and its four parts, and list it in `board.kinds`. All robots of a fleet must have the
same kinds. This interface is internal, and may change in any release.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Iterable, Sequence
from typing import TYPE_CHECKING, Generic, TypeVar

from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.systems.tasks.interface.checks import TaskChecks
from swarm_consensus.systems.tasks.interface.context import WorkerContext
from swarm_consensus.systems.tasks.interface.execution import Execution
from swarm_consensus.systems.tasks.interface.pricing import Pricing
from swarm_consensus.systems.tasks.interface.site import TaskSite
from swarm_consensus.systems.tasks.model.commands import Bid, Update
from swarm_consensus.systems.tasks.model.parts import Ending, OpenTask, Part
from swarm_consensus.systems.tasks.model.schema import TaskSpec
from swarm_consensus.systems.tasks.model.task import StoredTask

if TYPE_CHECKING:  # a robot loads no evaluator
    from swarm_consensus.systems.tasks.interface.judge import KindJudge

MARGIN = 2  # tenths of a second by which a bid must beat a robot that is approaching
_Checks = TypeVar("_Checks", bound=TaskChecks)


class TaskKind(ABC, Generic[_Checks]):
    """A kind has no state. The defaults are those of a task that one robot does from its beginning to its end.

    Attributes
    ----------
    keys
        The keys of a submission that ask for this kind.
    is_loss_sensitive
        The results stay on board, so robots report lost drones to the log, which then calls `note_losses`.
    """

    keys: tuple[str, ...]
    is_loss_sensitive = False

    # Recognition

    def keys_in(self, spec: TaskSpec) -> list[str]:
        """Return those of `keys` that a submission has."""
        return [key for key in self.keys if getattr(spec, key)]

    @abstractmethod
    def recognises(self, task: StoredTask) -> bool:
        """Return whether a task in the log is of this kind."""

    # The four parts

    def form_problems(self, spec: TaskSpec, path: str) -> Iterable[str]:
        """Report what makes no sense in any world. A problem is a sentence that begins with `path`."""
        return ()

    def simulation_key(self, spec: TaskSpec) -> str:
        """Return a key of a submission that only a simulation can use, or ''."""
        return ""

    @abstractmethod
    def checks(self, site: TaskSite) -> _Checks:
        """Return the validation for one world."""

    @abstractmethod
    def pricing(self, worker: WorkerContext, checks: _Checks) -> Pricing:
        """Return the source of one robot's bids."""

    @abstractmethod
    def execution(self, entry: OpenTask, part: Part, worker: WorkerContext, checks: _Checks) -> Execution:
        """Begin the work on a part that the log has awarded to a robot."""

    @abstractmethod
    def judge(self, scenario: Scenario, robots: Sequence[PlacedRobot]) -> KindJudge:
        """Return the judge for one simulation. Import it here, so that no robot loads it."""

    # The board's rules. Every replica applies them, so they may depend only on their arguments.

    def objection(self, task: StoredTask) -> str:
        """Return why the board refuses a task that no valid submission gives, or ''."""
        return ""

    def extent(self, task: StoredTask) -> int:
        """Return the progress at which a task is done."""
        return 1

    def stage(self, progress: int) -> int:
        """Return the share of a progress whose changes are reported at once, and not only with the next renewal."""
        return progress

    def won_by(self, bid: Bid, entry: OpenTask, part: Part) -> tuple[int, int] | None:
        """Return the start and the end of the progress that a bid takes from a part; None if it loses."""
        return None if part.robot and bid.cost + MARGIN >= part.cost else (part.start, part.end)

    def note_update(self, entry: OpenTask, part: Part, update: Update) -> None:
        """Record what a holder's update says beside its progress. The part still begins at the previous progress."""
        part.is_loaded = update.phase in ("loaded", "stranded")

    def outlasts_lease(self, part: Part) -> bool:
        """Return whether a silent holder keeps its part, because no other robot may repeat the work."""
        return part.is_loaded or part.due > 0

    def note_losses(self, entry: OpenTask, update: Update) -> None:
        """Take any robot's update, which may name a lost drone or come from one. This may add and remove parts."""

    def ends_with_find(self, task: StoredTask) -> bool:
        return False

    def conclusion(self, entry: OpenTask) -> tuple[Ending, str]:
        """Return the ending of a task of which no work is left, and the reason."""
        return "failed" if entry.why else "done", entry.why

    # Listings

    def label(self, task: StoredTask) -> str:
        """Return the key that has asked for a task."""
        return self.keys[0]

    def outline(self, task: StoredTask) -> list[list[list[float]]]:
        """Return the corners of the area that a map shows for a task, and then those of each hole; m."""
        return [[]]
