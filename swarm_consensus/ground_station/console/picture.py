"""The ground station's view of the swarm: each robot's latest frame and status, and their age."""

from __future__ import annotations

import math
from collections import deque
from collections.abc import Sequence
from typing import Any

import numpy as np

from swarm_consensus.evaluation.ground_map import map_of
from swarm_consensus.graph import components
from swarm_consensus.ground_station.client.silence import SilenceRule
from swarm_consensus.ground_station.console.territories import TerritoryHolder, newest_claims
from swarm_consensus.ground_station.relay.packets import period_of
from swarm_consensus.network.frame import FARTHEST, Frame, pack_ids, unpack_ids
from swarm_consensus.robot.messages import Status
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.safety.territory import ClaimStage, Territory
from swarm_consensus.scenario import Mission, Scenario
from swarm_consensus.scenario.placement import PlacedRobot

SILENT_S = 3.0  # s without a frame, after which a robot counts as out of radio range
MISSED = 4  # periods without a report, after which a robot that reports on the radio counts as silent
GAP_S = 1.25  # s without a frame or a message on the status topic, after which a robot is asked to report
RECEPTION_S = 5.0  # s over which the share of received frames is measured


class SwarmPicture:
    """The latest known state of every robot. It has no clock: callers pass the time, in s.

    `scenario` must be the robots' own, after placement, and `robots` is the roster.
    """

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot]) -> None:
        self.names: tuple[str, ...] = ()
        self.map: dict[str, Any] = {}
        self.frames: dict[int, Frame] = {}  # the latest of each robot
        self._rate, self.mission = scenario.control.rate_hz, scenario.mission
        self.control = scenario.control
        self._silence = SilenceRule(scenario)
        self.computers = {index for index, each in enumerate(robots) if each.is_computer}  # they have no position
        self._tick, self._tick_at = 0, 0.0  # of the frame that arrived last, and its arrival, s
        self._territories: dict[int, Territory] = {}  # the newest of each robot; a report has only a few
        self._arrivals: list[deque[float]] = []  # s, of each robot's frames within `RECEPTION_S`
        self._first: dict[int, float] = {}  # s, arrival of each robot's first frame
        self._received: list[float] = []  # s, time of each robot's last position, from a frame or a report
        self._limits: list[float] = []  # s, age at which each robot's data is stale
        self._published: dict[int, float] = {}  # s, arrival of the last message on each robot's status topic
        self.via: dict[int, int] = {}  # for a robot whose position is relayed: the robot that delivered it
        self._maintained: list[frozenset[int]] = []
        self._parts: tuple[tuple[int, ...], list[int]] = ((), [])
        self.status: dict[int, Status] = {}
        self._status_at: dict[int, float] = {}  # s, arrival of each robot's last status
        self._stages: dict[str, str] = {}  # of the robots that are not members, from the latest status
        self.grow(scenario, robots)

    def in_dead_spots(self, now: float) -> list[int]:
        """Return the robots that are not heard, but may still be at work, because scanners keep them apart."""
        silent = [(robot, name) for robot, name in enumerate(self.names) if not self.is_heard(robot, now)]
        limits = {robot: self._silence.allowed_s(name, self.status.get(robot)) for robot, name in silent}
        return [robot for robot, limit in limits.items() if self.age(robot, now) < limit]

    def grow(self, scenario: Scenario, robots: Sequence[PlacedRobot]) -> None:
        """Adopt a roster that extends the present one, or another site. `map` is updated in place."""
        more = len(robots) - len(self.names)
        self.names = tuple(robot.name for robot in robots)
        self.map.update(map_of(scenario, robots), mission=self.mission != Mission() and self.mission.behaviour)
        if not scenario.zones:
            self.map.pop("zones", None)
        self.map["revision"] = self.map.get("revision", -1) + 1
        self._arrivals += [deque(maxlen=math.ceil(RECEPTION_S * self._rate)) for _ in range(more)]
        self._received += [-math.inf] * more
        self._limits += [SILENT_S] * more
        self._maintained += [frozenset()] * more
        self._parts = ((), [])

    def take_frame(self, frame: Frame, now: float) -> None:
        """Update from an authenticated frame."""
        robot = frame.sender
        if robot >= len(self.names):
            return
        self._arrivals[robot].append(now)
        self._first.setdefault(robot, now)
        if self.has_restarted(frame):
            self._territories.clear()
        self._tick, self._tick_at = frame.tick, now
        self.via.pop(robot, None)
        self._locate(frame, now)

    def _locate(self, frame: Frame, at: float) -> None:
        robot = frame.sender
        self.frames[robot], self._received[robot] = frame, at
        self._maintained[robot] = unpack_ids(frame.held)

    def take_status(self, name: str, status: Status, now: float) -> None:
        if name in self.names:
            robot = self.names.index(name)
            self.status[robot], self._status_at[robot] = status, now
            self._stages, self._limits[robot], self._published[robot] = dict(status.members), SILENT_S, now
            self._note_territories(status)

    def take_report(self, robot: int, status: Status, at: float, via: int | None) -> None:
        """Update from a status that came over the radio, and was valid at the time `at`.

        `via` is the robot that delivered it; None if its author has no position yet. Frames take precedence.
        """
        if at >= self._status_at.get(robot, -math.inf):
            self.status[robot], self._status_at[robot], self._stages = status, at, dict(status.members)
            self._limits[robot] = MISSED * period_of(len(self.names), self._rate) / self._rate
        self._note_territories(status)
        is_newer = at > max(self._received[robot], self._last_frame(robot) + GAP_S / 2)
        if via is not None and is_newer and (np.abs([status.reference, status.velocity]) <= FARTHEST).all():
            held = pack_ids(self.names.index(name) for name in status.held if name in self.names)
            position, velocity = tuple(status.reference.tolist()), tuple(status.velocity.tolist())
            self._locate(Frame(robot, 0, self._tick, position, velocity, held, False), at)
            self.via[robot] = via

    def _note_territories(self, status: Status) -> None:
        for entry in status.territories:
            if entry.is_newer(self._territories.get(entry.robot)) and not entry.shape.is_empty:
                self._territories[entry.robot] = entry

    def holders(self, now: float) -> dict[int, TerritoryHolder]:
        """Return the robots that hold or claim a territory, according to the last status of any robot."""
        found = {}
        for robot, (number, stage) in newest_claims(self.status.values(), len(self.names)).items():
            entry, due_in = self._territories.get(robot), None
            entry = entry if entry is not None and entry.number == number else None
            if entry is not None and entry.due and self.frames:
                due_in = (entry.due - self._tick) / self._rate - (now - self._tick_at)
            if stage <= ClaimStage.HELD:
                found[robot] = TerritoryHolder(
                    number, stage is ClaimStage.HELD, self.is_heard(robot, now), entry, due_in
                )
        return found

    def _last_frame(self, robot: int) -> float:
        return self._arrivals[robot][-1] if self._arrivals[robot] else -math.inf

    def indirect(self, now: float) -> list[int]:
        """Return the robots whose frames or status topic do not arrive, so that only reports can show them."""
        last = [min(self._last_frame(robot), self._published.get(robot, -math.inf)) for robot in range(len(self.names))]
        return [robot for robot, at in enumerate(last) if now - at > GAP_S]

    def has_restarted(self, frame: Frame) -> bool:
        """Return whether a frame, not yet taken, shows that a simulation has begun again."""
        return frame.tick < self._tick - SILENT_S * self._rate

    def age(self, robot: int, now: float) -> float:
        """Return the age of a robot's position, s; infinite before the first."""
        return now - self._received[robot]

    def is_heard(self, robot: int, now: float) -> bool:
        """Return whether a robot's position is recent."""
        return now - self._received[robot] <= self._limits[robot]

    def heard(self, now: float) -> list[int]:
        """Return the robots that are in radio range, of the station or of robots that relay for them."""
        return [robot for robot in range(len(self.names)) if self.is_heard(robot, now)]

    def fresh_status(self, robot: int, now: float) -> Status | None:
        """Return a robot's status, unless it is stale."""
        return self.status[robot] if now - self._status_at.get(robot, -math.inf) <= self._limits[robot] else None

    def running(self, now: float) -> dict[str, Status]:
        """Return the statuses that are not stale, by name."""
        return {name: each for robot, name in enumerate(self.names) if (each := self.fresh_status(robot, now))}

    def place(self, robot: int) -> tuple[float, float, float] | None:
        """Return a robot's last setpoint, m, with its measured altitude: a take-off reserves the space above it."""
        frame, status = self.frames.get(robot), self.status.get(robot)
        if frame is None or robot in self.computers:
            return None
        is_current = self._status_at.get(robot, -math.inf) >= self._received[robot] - self._limits[robot]
        x, y, z = frame.position
        return x, y, status.altitude if is_current and status is not None and status.altitude is not None else z

    def speed(self, robot: int, now: float) -> float:
        """Return a robot's measured speed or, without a status that has one, that of its setpoint, m/s."""
        frame, status = self.frames.get(robot), self.fresh_status(robot, now)
        if status is not None and status.speed is not None:
            return status.speed
        return 0.0 if frame is None else math.hypot(*frame.velocity)

    def reception(self, robot: int, now: float) -> float | None:
        """Return the share of a robot's frames that have arrived lately; None in its first second."""
        span = min(now - self._first.get(robot, now), RECEPTION_S)
        if span < 1.0:
            return None
        return min(1.0, sum(at > now - span for at in self._arrivals[robot]) / (span * self._rate))

    def gone(self, now: float) -> list[str]:
        """Return 'left', 'away' or 'retired' for each robot that is silent for that reason, and '' for the others."""
        # the last robot to shut down has nobody to report it
        leaving = {self.names[robot]: "left" for robot, status in self.status.items() if status.reason is Reason.LEFT}
        claims = newest_claims(self.status.values(), len(self.names)).items()
        leaving |= {self.names[robot]: "away" for robot, (_, stage) in claims if stage is ClaimStage.REVOKED}
        leaving |= {name: "away" for status in self.running(now).values() for name in status.taken_out}
        stages = (self._stages.get(name) or leaving.get(name, "") for name in self.names)
        return [
            stage if stage != "joining" and not self.is_heard(robot, now) else "" for robot, stage in enumerate(stages)
        ]

    def is_silent(self, now: float) -> bool:
        """Return whether no frame has arrived for `SILENT_S`."""
        return now - max(self._received) > SILENT_S

    def heard_last(self) -> str:
        """Return the name of the robot whose frame arrived last."""
        return self.names[max(range(len(self.names)), key=self._last_frame)]

    def moment(self, now: float) -> dict[str, Any]:
        """Return the positions and links that the page draws several times a second.

        Each robot has x, y, z in m, heading in rad (None if unknown), data age in s and its connected component; or is
        None if it is away or has not been heard. ``links`` lists the pairs in which both robots maintain the link.
        """
        places = [None if stage == "away" else self.place(robot) for robot, stage in enumerate(self.gone(now))]
        statuses = [self.fresh_status(robot, now) for robot in range(len(self.names))]
        headings = [None if each is None or each.heading is None else round(each.heading, 2) for each in statuses]
        links = self._links()
        parts = self._components_of(links, self.heard(now))
        return {
            "robots": [
                None if place is None else [*(round(each, 2) for each in place), heading, round(now - at, 1), part]
                for place, heading, at, part in zip(places, headings, self._received, parts, strict=True)
            ],
            "links": links,
        }

    def parts(self, now: float) -> list[int]:
        """Return the component of each robot in the graph of maintained links; see `_components_of`."""
        return self._components_of(self._links(), self.heard(now))

    def _links(self) -> list[tuple[int, int]]:
        return [
            (one, other)
            for one, maintained in enumerate(self._maintained)
            for other in maintained
            if one < other < len(self.names) and one in self._maintained[other]
        ]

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
