"""The status keys of a robot that accepts external inputs."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from swarm_consensus.robot.messages import StatusReport


@dataclass(frozen=True, slots=True)
class ExternalStatus(StatusReport):
    input: str  # what drives the robot: "command", "goal" or "none"; "overruled" by an operator's order
    goal: str = ""  # `GoalState` of the last goal; '' before the first
    goal_reason: str = ""  # why that goal was aborted

    def entries(self) -> dict[str, str]:
        return {"input": self.input, "input_goal": self.goal, "input_goal_reason": self.goal_reason}


def read(entries: Mapping[str, str]) -> Iterator[ExternalStatus]:
    if "input" in entries:
        yield ExternalStatus(entries["input"], entries["input_goal"], entries["input_goal_reason"])
