"""A station whose data a test or a benchmark sets, and which records what the page sends."""

from __future__ import annotations

import math
from collections.abc import Collection, Sequence
from typing import Any

from swarm_consensus.ground_station.console.actions import Action, ActionRequest

STATES = [
    {"level": "ok", "state": "in_swarm", "reason": "", "activity": "moving"},
    {"level": "warning", "state": "in_swarm", "reason": "blocked", "activity": "blocked by a neighbour " * 9},
    {"level": "error", "state": "failsafe", "reason": "gnss", "activity": "no fix"},
    {"level": "idle", "state": "landed", "reason": "ordered_down", "activity": "at home"},
]
ROW = STATES[0] | {
    "gone": "",
    "halted": False,
    "behaviour": "patrol",
    "age": 0.1,
    "stale": False,
    "via": None,
    "altitude": 2.5,
    "speed": 1.2,
    "charge": 0.5,
    "gnss": {"fix": "good", "horizontal": 1.5, "vertical": 0.7},
    "link": {"station": 0.9, "neighbours": 0.8, "count": 2},
    "lambda2": 1.0,
    "preflight": None,
}
ALARM = {"id": 1, "level": "error", "robot": "", "text": "no fix", "age": 3, "active": True, "acknowledged": False}
GIVEN = {"number": 1, "words": "land", "state": "allowed", "why": "", "hindered": {}}
GIVEN |= {kind: [] for kind in ("obeyed", "under_way", "ended", "superseded", "lost", "silent", "apart")}
HALT = {"index": 7, "author": "bob", "action": "halt", "all": False, "robots": [0], "points": [], "altitude": None}


class ScriptedStation:
    """Robots that stand in a ring of radius 3 m. `panels` is what `lists` returns."""

    def __init__(self, names: Sequence[str]) -> None:
        self.operator = "alice"
        self.actions: list[Action] = []
        self.given: list[tuple[str, list[str]]] = []
        self.refusal = ""
        self.plan: dict[str, Any] = {
            "name": "yard",
            "fence": [[-5, -5], [5, -5], [5, 5], [-5, 5]],
            "altitude": [1.0, 9.0],
            "walls": [],
            "docks": [],
            "goals": [],
            "orders": True,
            "mission": "patrol",
            "origin": None,
            "robots": [{"name": name, "flies": True, "radius": 0.1} for name in names],
        }
        angles = [math.tau * robot / len(names) for robot in range(len(names))]
        self.places = [(round(3.0 * math.cos(angle), 2), round(3.0 * math.sin(angle), 2)) for angle in angles]
        self.panels: dict[str, Any] = {"alarms": [], "in_force": [], "orders": [], "proposal": None, "notice": ""}
        self.panels["robots"] = [ROW | {"name": name} for name in names]

    def moment(self) -> dict[str, Any]:
        count = len(self.places)
        links = [[robot, (robot + step) % count] for robot in range(count) for step in (1, 2, 3) if step < count]
        return {"robots": [[x, y, 2.5, 0.0, 0.1, 0] for x, y in self.places], "links": links}

    def lists(self) -> dict[str, Any]:
        return self.panels

    def give(self, words: Sequence[str], to: Sequence[str]) -> str:
        self.given.append((" ".join(words), list(to)))
        return self.refusal

    def act(self, request: ActionRequest) -> str:
        return next(action for action in self.actions if action.name == request.action).run(request)

    def acknowledge(self, alarms: Collection[int]) -> None:
        self.panels["alarms"] = [
            each | {"acknowledged": True} if each["id"] in alarms else each for each in self.panels["alarms"]
        ]

    def dismiss(self, place: Sequence[float]) -> None:
        if place == self.panels["proposal"]:
            self.panels["proposal"] = None

    def read_journal(self, robot: str) -> None:
        line = {"time": 3.5, "who": "<b>bob</b>", "what": "arm", "allowed": False, "why": "<b>role</b>"}
        self.panels["journal"] = {"robot": robot, "wrong": "", "lines": [line]}


class BusyStation(ScriptedStation):
    """Robots that circle. Each update changes all states, alarms and orders, and shows its number as the notice."""

    def __init__(self, count: int) -> None:
        super().__init__([f"robot_{number}" for number in range(count)])
        self.moments = self.updates = 0

    def moment(self) -> dict[str, Any]:
        self.moments += 1
        count, turn = len(self.places), self.moments / 50.0
        polar = [(1.0 + 3.5 * robot / count, turn + robot) for robot in range(count)]
        self.places = [(round(r * math.cos(angle), 2), round(r * math.sin(angle), 2)) for r, angle in polar]
        return super().moment() | {"number": self.moments}

    def lists(self) -> dict[str, Any]:
        self.updates += 1
        number, some = self.updates, range(self.updates % 9)
        changing = {"speed": number % 30 / 10, "charge": number % 100 / 100}
        return self.panels | {
            "robots": [row | STATES[(number + i) % 4] | changing for i, row in enumerate(self.panels["robots"])],
            "alarms": [ALARM | {"id": number + i} for i in some],
            "orders": [GIVEN | {"number": number, "why": "a long reason " * 3 * i} for i in reversed(some)],
            "in_force": [HALT | {"index": i} for i in some],
            "notice": str(number),
        }
