"""The status keys of a robot that has skipped a waypoint of its route."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from swarm_consensus.robot.messages import StatusReport


@dataclass(frozen=True, slots=True)
class SkippedWaypoints(StatusReport):
    count: int  # since the robot started
    last: int  # index in the route
    reason: str

    def entries(self) -> dict[str, str]:
        return {"skipped": str(self.count), "skipped_waypoint": str(self.last), "skipped_reason": self.reason}

    def recorded(self) -> dict[str, str]:
        return self.entries()

    def warnings(self) -> tuple[str, ...]:
        return (f"skipped waypoint {self.last} of its route: {self.reason} ({self.count} skipped so far)",)


def read(entries: Mapping[str, str]) -> Iterator[SkippedWaypoints]:
    if "skipped" in entries:
        yield SkippedWaypoints(int(entries["skipped"]), int(entries["skipped_waypoint"]), entries["skipped_reason"])
