"""The status key ``tasks``: what one robot works on, and its view of the task board."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Literal, TypeAlias

import msgspec

from swarm_consensus.robot.messages import StatusReport
from swarm_consensus.systems.tasks.model.parts import TaskOutcome
from swarm_consensus.systems.tasks.model.task import StoredTask

# travelling: to a stop or a lane; staying: for ``stay_s``; acting: it waits for the executor; waiting: for the log
Activity: TypeAlias = Literal["idle", "travelling", "staying", "acting", "surveying", "waiting", "charging", "paused"]


class Picture(msgspec.Struct, array_like=True, frozen=True):
    """A picture that a robot has taken. The fields are as in `Trigger`."""

    task: str
    number: int
    time_s: float
    x: float
    y: float
    z: float
    heading: float


@dataclass(slots=True)
class TaskStatus(StatusReport):
    activity: Activity
    task: StoredTask | None = None  # the one that it holds
    number: int = 0  # of that task
    progress: int = 0  # stops served, or the position along the lanes
    end: int = 0  # the progress at which its part ends
    is_loaded: bool = False
    token: int = 0  # the fencing token of its part
    triggers: int = 0  # camera triggers since the robot started
    # The board as this robot knows it
    open: int = 0
    done: int = 0
    failed: int = 0
    cancelled: int = 0
    outcomes: tuple[TaskOutcome, ...] = ()  # the latest few and its own last, oldest first
    stranded: tuple[str, ...] = ()  # a sentence for each of the first few stranded loads
    # The robot itself
    load: str = ""  # the task whose load is on board; it may have ended
    out_of_service: str = ""  # why it takes no tasks until it is reinstated
    alarm: str = ""  # what an operator must do
    pictures: tuple[Picture, ...] = ()  # those of the last seconds, oldest first
    stranded_on: tuple[str, ...] = ()  # the robot of each sentence in `stranded`
    action_error: str = ""  # the executor's answer to an action that has failed in the last seconds

    def entries(self) -> dict[str, str]:
        name = "" if self.task is None else self.task.name
        return {"task": name, "task_activity": self.activity, "tasks": msgspec.json.encode(self).decode()}

    def recorded(self) -> dict[str, str]:
        return {"task": "" if self.task is None else self.task.name, "task_activity": self.activity}

    def warnings(self) -> tuple[str, ...]:
        failed = [f"task {each.name} has failed: {each.why}" for each in self.outcomes if each.ending == "failed"]
        gaps = [f"task {each.name} is done, but {each.why}" for each in self.outcomes if each.has_gaps]
        return (*filter(None, [self.alarm]), *self.stranded, *failed, *gaps)


_decoder = msgspec.json.Decoder(TaskStatus)


def read(entries: Mapping[str, str]) -> Iterator[TaskStatus]:
    if "tasks" in entries:
        yield _decoder.decode(entries["tasks"])
