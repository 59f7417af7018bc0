"""The messages between a robot and the executor of its actions.

As with a job, the robot repeats its request until the executor replies. A request can also be repeated by another robot
that has taken the task over. It then has the same `key`, and a higher `token`.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import Annotated, Any, Literal, TypeAlias

import msgspec
from msgspec import Meta

from swarm_consensus.agreement.raft.messages import Count
from swarm_consensus.errors import try_decode
from swarm_consensus.network.kinds import TASK
from swarm_consensus.scenario import Strict
from swarm_consensus.systems.tasks.model.commands import Place, Why, shortened
from swarm_consensus.systems.tasks.model.task import Name
from swarm_consensus.systems.tasks.model.task_data import read_data

TRIGGER_NOTE = "trigger"  # the topic of the number of a trigger in a frame, for a simulated camera
TOPIC = "action"  # of the note in a robot's frame
Fault: TypeAlias = Literal["", "robot", "station", "task"]  # what has caused an error; '': unknown


class TaskAction(msgspec.Struct, array_like=True, frozen=True):
    """Asks the executor to run the action of a stop. The robot stands there until it gets the result."""

    task: Name
    number: Count  # of the task in the log
    stop: Count  # index among its stops
    action: Name
    robot: Name
    token: Count  # fencing token: higher for each further holder of the task
    place_cm: Place
    place_name: Name = ""
    data_json: str = ""
    attempt: Count = 0  # earlier ones at this stop that have failed or were aborted
    abort: bool = False  # end the action safely, or do not begin it, and then answer as usual

    @property
    def key(self) -> str:
        """The same for every repetition of this action, and for no other action. Execute each key once."""
        first = f"{self.task}/{self.number}/{self.stop}"
        return f"{first}/{self.attempt}" if self.attempt > 0 else first

    @property
    def data(self) -> dict[str, Any]:
        """The task's ``data``."""
        return dict(read_data(self.data_json))

    @property
    def place(self) -> tuple[float, float]:
        """The position of the stop, m."""
        return self.place_cm[0] / 100.0, self.place_cm[1] / 100.0


class ActionResult(msgspec.Struct, array_like=True, frozen=True, tag=0):
    key: str
    token: Count
    error: Why = ""  # '' if the action has succeeded
    fault: Fault = ""
    loaded: bool | None = None  # whether a load is on board now; None: an action that fails has moved none


class ExecutorAnswer(Strict, frozen=True):
    """A result as a user's executor gives it."""

    error: str = ""
    fault: Fault = ""
    loaded: bool | None = None

    def result(self, key: str, token: int = 0) -> ActionResult:
        error = self.error or (self.fault and f"the {self.fault} is at fault")
        return ActionResult(key, token, shortened(error), self.fault, self.loaded)


class Detection(msgspec.Struct, array_like=True, frozen=True, tag=1):
    """A detector tells a robot that it has found what a search is for."""

    task: Name
    robot: Name
    place: Place


class Exposure(msgspec.Struct, array_like=True, frozen=True, tag=2):
    """A simulated camera confirms a picture, as a real one does with `PictureTaken`."""

    number: Count
    latitude: Annotated[float, Meta(ge=-90.0, le=90.0)] | None = None
    longitude: Annotated[float, Meta(ge=-180.0, le=180.0)] | None = None
    altitude: float | None = None


@dataclass(frozen=True, slots=True)
class ActionEffect:
    """A request that the simulated executor has confirmed, for the first time or again."""

    robot: int
    request: TaskAction


Reply: TypeAlias = ActionResult | Detection | Exposure
_request_decoder = msgspec.msgpack.Decoder(TaskAction)
_reply_decoder: msgspec.msgpack.Decoder[Reply] = msgspec.msgpack.Decoder(Reply)


def read_request(payload: msgspec.Raw) -> TaskAction | None:
    return try_decode(_request_decoder, payload)


def pack_reply(reply: Reply) -> bytes:
    return TASK + msgspec.msgpack.encode(reply)


def read_reply(packet: bytes) -> Reply | None:
    return try_decode(_reply_decoder, packet[len(TASK) :])
