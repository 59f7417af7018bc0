"""What a ground station knows of a swarm: what robots said on the air and in their status, and how long ago."""

from __future__ import annotations

import math
from collections.abc import Sequence
from typing import Any

import numpy as np

from swarm_consensus.evaluation.ground_map import map_of
from swarm_consensus.graph import components
from swarm_consensus.network.frame import Frame, unpack_ids
from swarm_consensus.robot.state import Status
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot

SILENT_S = 3.0  # s, after which a robot that is not heard counts as out of the station's reach
_STANDS = 0.02  # m/s: who is slower keeps the heading that it was seen with


class SwarmPicture:
    """All of it, without a clock: who tells it something says when that was, in s.

    Parameters
    ----------
    scenario
        Placed, the same that the robots have.
    robots
        The roster.
    """

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot]) -> None:
        count = len(robots)
        self.names = tuple(robot.name for robot in robots)
        self.map = map_of(scenario, robots)
        self._place: list[tuple[float, float, float] | None] = [None] * count  # m
        self._heading = [0.0] * count  # rad, in which each was seen to move
        self._heard = [-math.inf] * count  # s, when its last frame came
        self._held: list[frozenset[int]] = [frozenset()] * count
        self._parts: tuple[tuple[int, ...], list[int]] = ((), [])
        self.status: dict[int, Status] = {}
        self._told: dict[int, float] = {}  # s, when each told its status last

    def take_frame(self, frame: Frame, now: float) -> None:
        """Take a frame that is proven to be from a robot of the roster."""
        robot = frame.sender
        if robot >= len(self.names):
            return
        self._place[robot], self._heard[robot] = frame.position, now
        east, north, _ = frame.velocity
        if math.hypot(east, north) > _STANDS:
            self._heading[robot] = math.atan2(north, east)
        self._held[robot] = unpack_ids(frame.held)

    def take_status(self, name: str, status: Status, now: float) -> None:
        """Take what a robot tells of itself."""
        if name in self.names:
            robot = self.names.index(name)
            self.status[robot], self._told[robot] = status, now

    def is_silent(self, now: float) -> bool:
        """Tell whether nobody was heard of late."""
        return now - max(self._heard) > SILENT_S

    def heard_last(self) -> str:
        """Return the robot of which there is the newest news."""
        return self.names[max(range(len(self.names)), key=self._heard.__getitem__)]

    def moment(self, now: float) -> dict[str, Any]:
        """Return where all are, as a page draws it many times a second.

        For each robot: x, y, z in m, heading in rad, age of the news in s and number of its part; None if it was never
        heard. ``links`` are pairs of robots that both say they hold the link between them.
        """
        links = [
            (one, other)
            for one, held in enumerate(self._held)
            for other in held
            if one < other < len(self.names) and one in self._held[other]
        ]
        heard = [robot for robot, at in enumerate(self._heard) if now - at <= SILENT_S]
        parts = self._part_of(links, heard)
        return {
            "robots": [
                None
                if place is None
                else [*(round(each, 2) for each in place), round(heading, 2), round(now - at, 1), part]
                for place, heading, at, part in zip(self._place, self._heading, self._heard, parts, strict=True)
            ],
            "links": links,
        }

    def _part_of(self, links: Sequence[tuple[int, int]], heard: Sequence[int]) -> list[int]:
        """Return the number of the part that each robot is in, largest first; -1 for who is not heard."""
        key = (*heard, -1, *(robot for link in links for robot in link))
        if self._parts[0] != key:
            matrix = np.zeros((len(self.names), len(self.names)))
            for one, other in links:
                matrix[one, other] = matrix[other, one] = 1.0
            labels = components(matrix[np.ix_(heard, heard)]) if heard else np.zeros(0, dtype=int)
            order = np.argsort(-np.bincount(labels), kind="stable").tolist() if heard else []
            found = [-1] * len(self.names)
            for robot, label in zip(heard, labels.tolist(), strict=True):
                found[robot] = order.index(label)
            self._parts = key, found
        return self._parts[1]

    def told(self, now: float) -> list[dict[str, Any] | None]:
        """Return what each robot tells of itself, for the list beside the map; None for who told nothing."""
        return [
            None if robot not in self.status else _told(self.status[robot], now - self._told[robot])
            for robot in range(len(self.names))
        ]


def _told(status: Status, age: float) -> dict[str, Any]:
    return {
        "age": round(age, 1),
        "state": status.state.value,
        "reason": status.reason.value,
        "mode": status.mode,
        "why": status.held_up_by,
        "errand": status.errand,
        "charge": None if status.charge is None else round(status.charge, 3),
        "lambda2": None if status.lambda2 is None else round(status.lambda2, 3),
    }
