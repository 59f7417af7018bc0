"""What a ground station knows of the territories: who holds one, where it is, and when its holder is due."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any, NamedTuple

from swarm_consensus.robot.messages import Status, search_area
from swarm_consensus.safety.territory import ClaimStage, Territory


def newest_claims(statuses: Iterable[Status], count: int) -> dict[int, tuple[int, ClaimStage]]:
    """Return the number and stage of the latest claim of each of `count` robots that any status lists."""
    claims = sorted({claim for status in statuses for claim in status.claims})
    return {robot: (number, stage) for robot, number, stage in claims if robot < count}


class TerritoryHolder(NamedTuple):
    """A robot that holds a territory, or has claimed one."""

    claim: int  # its number
    is_held: bool
    is_heard: bool  # by the station, directly or through other robots
    territory: Territory | None  # None until a report has brought it
    due_in: float | None  # s; None if the robot does not return, or its deadline is not known

    @property
    def is_out_of_range(self) -> bool:
        """Whether the robot is silent by agreement."""
        return self.is_held and not self.is_heard

    @property
    def is_late(self) -> bool:
        return self.is_held and self.due_in is not None and self.due_in < 0.0

    @property
    def text(self) -> str:
        if not self.is_held:
            return "has claimed a territory"
        where = "in contact" if self.is_heard else "out of range"
        if self.due_in is None:
            return where if self.territory is None else f"{where}; it goes home, and does not return"
        return f"{where}; {'overdue by' if self.is_late else 'due in'} {abs(self.due_in):.0f} s"

    @property
    def area(self) -> str:
        return "an area that is not received yet" if self.territory is None else search_area(self.territory)

    def for_page(self, name: str) -> dict[str, Any]:
        """Return its entry. ``rings`` are the outline and the holes, and ``place`` is the return place, m."""
        territory = self.territory
        rings = () if territory is None else territory.rings
        return {
            "name": name,
            "claim": self.claim,
            "text": self.text,
            "area": self.area,
            "held": self.is_held,
            "heard": self.is_heard,
            "overdue": self.is_late and not self.is_heard,
            "rings": [[[x / 100, y / 100] for x, y in zip(ring[::2], ring[1::2], strict=True)] for ring in rings],
            "place": territory.return_place[:2] if territory is not None and territory.due else None,
        }
