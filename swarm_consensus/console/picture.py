"""The ground station's view of the swarm: each robot's latest frame and status, and their age."""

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

SILENT_S = 3.0  # s without a frame, after which a robot counts as out of radio range
_MIN_SPEED = 0.02  # m/s; a slower robot keeps its last heading


class SwarmPicture:
    """The latest known state of every robot. It has no clock: callers pass the time, in s.

    `scenario` must be the robots' own, after placement, and `robots` is the roster.
    """

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot]) -> None:
        self.names: tuple[str, ...] = ()
        self.map: dict[str, Any] = {}
        self._place: list[tuple[float, float, float] | None] = []  # m
        self._heading: list[float] = []  # rad, direction of the last observed motion
        self._received: list[float] = []  # s, arrival of each robot's last frame
        self._maintained: list[frozenset[int]] = []
        self._parts: tuple[tuple[int, ...], list[int]] = ((), [])
        self.status: dict[int, Status] = {}
        self._status_at: dict[int, float] = {}  # s, arrival of each robot's last status
        self._stages: dict[str, str] = {}  # of the robots that are not members, from the latest status
        self.grow(scenario, robots)

    def grow(self, scenario: Scenario, robots: Sequence[PlacedRobot]) -> None:
        """Adopt a roster that extends the present one. `map` is updated in place."""
        more = len(robots) - len(self.names)
        self.names = tuple(robot.name for robot in robots)
        self.map.update(map_of(scenario, robots))
        self._place += [None] * more
        self._heading += [0.0] * more
        self._received += [-math.inf] * more
        self._maintained += [frozenset()] * more
        self._parts = ((), [])

    def take_frame(self, frame: Frame, now: float) -> None:
        """Update from an authenticated frame."""
        robot = frame.sender
        if robot >= len(self.names):
            return
        self._place[robot], self._received[robot] = frame.position, now
        east, north, _ = frame.velocity
        if math.hypot(east, north) > _MIN_SPEED:
            self._heading[robot] = math.atan2(north, east)
        self._maintained[robot] = unpack_ids(frame.held)

    def take_status(self, name: str, status: Status, now: float) -> None:
        if name in self.names:
            robot = self.names.index(name)
            self.status[robot], self._status_at[robot] = status, now
            self._stages = dict(status.members)

    def gone(self, now: float) -> list[str]:
        """Return 'left', 'away' or 'retired' for each robot that is silent for that reason, and '' for the others."""
        stages = (self._stages.get(name, "") for name in self.names)
        return [
            stage if stage != "joining" and now - at > SILENT_S else ""
            for stage, at in zip(stages, self._received, strict=True)
        ]

    def is_silent(self, now: float) -> bool:
        """Return whether no frame has arrived for `SILENT_S`."""
        return now - max(self._received) > SILENT_S

    def heard_last(self) -> str:
        """Return the name of the robot whose frame arrived last."""
        return self.names[max(range(len(self.names)), key=self._received.__getitem__)]

    def moment(self, now: float) -> dict[str, Any]:
        """Return the positions and links that the page draws several times a second.

        Each robot has x, y, z in m, heading in rad, data age in s and the index of its connected component, or None if
        it is away or has not been heard. ``links`` lists the pairs in which both robots report the link as maintained.
        """
        links = [
            (one, other)
            for one, held in enumerate(self._maintained)
            for other in held
            if one < other < len(self.names) and one in self._maintained[other]
        ]
        in_range = [robot for robot, at in enumerate(self._received) if now - at <= SILENT_S]
        parts = self._components_of(links, in_range)
        places = [None if stage == "away" else place for stage, place in zip(self.gone(now), self._place, strict=True)]
        return {
            "robots": [
                None
                if place is None
                else [*(round(each, 2) for each in place), round(heading, 2), round(now - at, 1), part]
                for place, heading, at, part in zip(places, self._heading, self._received, parts, strict=True)
            ],
            "links": links,
        }

    def _components_of(self, links: Sequence[tuple[int, int]], in_range: Sequence[int]) -> list[int]:
        """Return the index of each robot's connected component, largest first; -1 for a robot that is out of range."""
        key = (*in_range, -1, *(robot for link in links for robot in link))
        if self._parts[0] != key:
            matrix = np.zeros((len(self.names), len(self.names)))
            for one, other in links:
                matrix[one, other] = matrix[other, one] = 1.0
            labels = components(matrix[np.ix_(in_range, in_range)]) if in_range else np.zeros(0, dtype=int)
            order = np.argsort(-np.bincount(labels), kind="stable").tolist() if in_range else []
            found = [-1] * len(self.names)
            for robot, label in zip(in_range, labels.tolist(), strict=True):
                found[robot] = order.index(label)
            self._parts = key, found
        return self._parts[1]

    def statuses(self, now: float) -> list[dict[str, Any] | None]:
        """Return each robot's status for the list beside the map; None for a robot that has not sent one."""
        return [
            None if robot not in self.status else _for_page(self.status[robot], now - self._status_at[robot])
            for robot in range(len(self.names))
        ]


def _for_page(status: Status, age: float) -> dict[str, Any]:
    return {
        "age": round(age, 1),
        "state": status.state.value,
        "reason": status.reason.value,
        "mode": status.text,
        "why": status.held_up_by,
        "errand": status.errand,
        "charge": None if status.charge is None else round(status.charge, 3),
        "lambda2": None if status.lambda2 is None else round(status.lambda2, 3),
    }
