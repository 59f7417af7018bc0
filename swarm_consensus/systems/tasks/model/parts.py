"""An open task on the board, the parts of its work that remain, and the outcome of one that has ended."""

from __future__ import annotations

from typing import Literal, TypeAlias

import msgspec

from swarm_consensus.systems.tasks.model.commands import Place, SurveyGap
from swarm_consensus.systems.tasks.model.task import StoredTask, TaskStop

LEASE = 6  # election timeouts for which a robot holds a part without a renewal
RENEWAL = 2  # election timeouts between two renewals
PARTS = 256  # most parts of a survey
ATTEMPTS = 4  # times that robots may be blocked without any progress before a task fails
Ending: TypeAlias = Literal["done", "failed", "cancelled"]


class Part(msgspec.Struct, array_like=True, omit_defaults=True):
    """The progress from `start` up to `end` that remains, and the lease on it."""

    start: int
    end: int
    robot: str = ""  # the holder; '' if the part is free
    token: int = 0
    renewed: int = 0  # tick of the holder's clock at which it proposed the latest renewal
    place: Place = (0, 0)  # cm, of the holder then
    cost: int = 0  # the bid to beat; 0 once the holder has begun
    is_loaded: bool = False
    stranded: str = ""  # why a holder that keeps the part does not go on
    attempts: int = 0  # that ended blocked since the last progress
    due: int = 0  # as in the holder's latest `Update`
    retries: int = 0  # likewise
    failed_on: tuple[str, ...] = ()  # the robots on which the action of the next stop has failed
    taken_by: str = ""  # a lost drone that has photographed it
    is_booked: bool = False  # it was awarded as the holder's next, and the holder has not reported on it yet


class TaskDetails(msgspec.Struct, array_like=True, frozen=True):
    """What a task was to do, and when. It is kept beside the outcome. Times are ticks, and 0 if unknown."""

    priority: int = 0
    stops: tuple[TaskStop, ...] = ()
    served: int = 0  # stops
    data: str = ""
    due_s: int = 0
    submitted: int = 0
    assigned: int = 0
    ended: int = 0

    def time_left(self, rate: int, now: float) -> float | None:
        """Return the time until the deadline, s, from the ending or else from `now`, s; None if there is none."""
        if not (self.due_s and self.submitted):
            return None
        return self.submitted / rate + self.due_s - (self.ended / rate if self.ended else now)


class OpenTask(msgspec.Struct, array_like=True):
    number: int  # unique in this log
    task: StoredTask
    parts: list[Part]
    ended_before: int  # tasks that had ended at its submission; unused, but stored snapshots have it in this place
    why: str = ""  # a part has failed
    content: bytes = b""  # the digest of the task as it was submitted
    gaps: list[SurveyGap] = []  # of a survey, that could not be flown
    taken: dict[str, list[tuple[int, int]]] = {}  # by robot, the progress whose pictures are on board
    lost: list[str] = []  # drones that have fallen silent in the air, and have not answered since
    submitted: int = 0  # tick; 0 if a version up to 0.5.0 has stored the task in a snapshot
    assigned: int = 0  # tick at which a robot first got it

    def details(self, ended: int = 0) -> TaskDetails:
        task = self.task
        served = min([len(task.stops), *[part.start for part in self.parts]])
        return TaskDetails(
            task.priority, task.stops, served, task.data, task.due_s, self.submitted, self.assigned, ended
        )

    @property
    def state(self) -> Literal["waiting", "active", "stranded"]:
        if any(part.stranded for part in self.parts):
            return "stranded"
        return "active" if any(part.robot for part in self.parts) else "waiting"


class TaskOutcome(msgspec.Struct, array_like=True, frozen=True):
    number: int
    name: str
    ending: Ending
    robot: str = ""  # that finished it or made the find, or that still has its load
    place: Place | None = None  # cm, of the find or of that load
    why: str = ""
    has_gaps: bool = False  # a survey is done, apart from the gaps that `why` names
