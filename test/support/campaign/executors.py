"""Executors that move physical loads, slowly and unreliably, and the judge of what the robots ask of them.

Each robot has one executor on board. It loses its keys when the robot loses power.
"""

from __future__ import annotations

import math
from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass
from random import Random

from campaign.findings import Finding
from swarm_consensus.robot.messages import Status
from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.systems.tasks.model.actions import ExecutorAnswer, TaskAction
from swarm_consensus.systems.tasks.model.status import TaskStatus

AT_REST = 0.02  # m/s, at the start of an action
STILL = 0.02  # m and rad, by which a rover may move during an action
_AT_PLACE_M = 0.6  # the verdict counts no stop as served from farther away
_ODOMETRY_ERROR = 0.02  # m and rad: the tolerances apply to the robot's own localisation
_LOADS = {"load": True, "pick": True, "unload": False, "drop": False}  # whether the deck is then occupied


@dataclass
class _Motion:
    """An action from its first request until the mechanism is at rest."""

    request: TaskAction
    ends: float  # s
    answer: ExecutorAnswer
    pose: tuple[float, float, float]  # m and rad, at its start
    is_aborted: bool = False


class Executors:
    """Give `answer` to the simulation as its executor, and call `step` after each tick.

    Attributes
    ----------
    decks
        By robot, the task whose load is really on board.
    delivered
        The tasks whose load was put down by an action.
    acting
        The robots whose mechanism has moved in the last tick.
    broken
        The robots whose lift does not work.
    failing
        The share of actions that fail.
    """

    def __init__(self, engine: Engine, seed: int, longest: float, sensors: float) -> None:
        """An action takes up to `longest`, s. `sensors` is the probability that answers say what is on board."""
        self._engine = engine
        self._rng = Random(f"{seed} executors")
        self._longest = longest
        self._index = {robot.name: index for index, robot in enumerate(engine.robots)}
        self._has_sensor = self._rng.random() < sensors
        self._results: dict[str, dict[str, ExecutorAnswer]] = defaultdict(dict)  # by robot and key
        self._taken: set[str] = set()  # tasks whose load has left its shelf
        self.running: dict[str, _Motion] = {}  # by robot
        self.acting: set[str] = set()
        self.decks: dict[str, str] = {}
        self.delivered: set[str] = set()
        self.broken: set[str] = set()
        self.failing = 0.0
        self.findings: list[Finding] = []

    def answer(self, request: TaskAction) -> ExecutorAnswer | None:
        robot, motion = request.robot, self.running.get(request.robot)
        if request.key in self._results[robot]:
            return self._results[robot][request.key]
        if motion is not None and motion.request.key != request.key:
            self._find("two_actions", f"{robot} requests {request.key} during {motion.request.key}")
        elif motion is not None and request.abort and not motion.is_aborted:
            motion.is_aborted = True
            if self._rng.random() < 0.7:  # otherwise it is too late
                motion.ends = self._engine.time + self._rng.uniform(0.0, 2.0)
                motion.answer = ExecutorAnswer("aborted")
        elif motion is None and request.abort:
            return self._with_sensor(robot, ExecutorAnswer("it is not running"))
        elif motion is None:
            self._begin(request)
        return None

    def _begin(self, request: TaskAction) -> None:
        robot, rng, loads = request.robot, self._rng, _LOADS.get(request.action.lower())
        index, on_board = self._index[robot], self.decks.get(robot)
        speed = math.hypot(*self._engine.truth.velocity[index])
        if speed > AT_REST and self._engine.robots[index].model.dims == 2:
            self._find("moving", f"{robot} requests {request.key} at {speed:.2f} m/s")
        if self._engine.robots[index].model.dims == 2:
            self._check_pose(request, index)
        if loads and (on_board or request.task in self._taken):
            self._find("second_load", f"{robot} loads {request.task}, with {on_board} on board")
        if loads is False and on_board != request.data.get("load", request.task):
            self._find("empty_delivery", f"{robot} unloads {request.task}, with {on_board} on board")
        answer = ExecutorAnswer()
        if robot in self.broken:
            answer = ExecutorAnswer("the lift is stuck", rng.choice(["", "", "robot"]))
        elif rng.random() < self.failing:
            answer = ExecutorAnswer("it has failed", rng.choice(["", "robot", "station", "task"]))
        ends = self._engine.time + self._longest * rng.random() ** 2
        self.running[robot] = _Motion(request, ends, answer, self._pose(index))

    def _check_pose(self, request: TaskAction, index: int) -> None:
        """A rover that acts at a named place must truly be within its tolerances."""
        x, y, heading = self._pose(index)
        for place in self._engine.site.places:
            distance = math.dist(place.at_m[:2], (x, y))
            is_meant = distance <= _AT_PLACE_M and request.place_name in (place.name, "")
            if place.parking or place.within_m is None or not is_meant:
                continue
            turn = 0.0 if place.heading_rad is None else abs(math.remainder(heading - place.heading_rad, math.tau))
            if distance > place.within_m + _ODOMETRY_ERROR or turn > place.within_rad + _ODOMETRY_ERROR:
                self._find("wrong_pose", f"{request.robot} acts {distance:.2f} m and {turn:.2f} rad from {place.name}")

    def step(self, statuses: Sequence[Status | None]) -> None:
        self.acting = set(self.running)
        for robot, index in self._index.items():
            self._check_belief(robot, statuses[index])
            motion, is_alive = self.running.get(robot), self._engine.alive[index]
            if motion is not None and self._engine.robots[index].model.dims == 2:
                (x, y, heading), (u, v, before) = self._pose(index), motion.pose
                moved = max(math.hypot(x - u, y - v), abs(math.remainder(heading - before, math.tau)))
                if moved > STILL:
                    self._find(
                        "motion_during_action", f"{robot} has moved {moved:.2f} m or rad in {motion.request.key}"
                    )
            if motion is not None and not is_alive and self._rng.random() < 0.5:
                motion.answer = ExecutorAnswer("the power has failed")
            if motion is not None and (self._engine.time >= motion.ends or not is_alive):
                self._end(self.running.pop(robot))
            if not is_alive:
                self._results.pop(robot, None)

    def _check_belief(self, robot: str, status: Status | None) -> None:
        """A robot that drives must know of its load."""
        report = None if status is None or not status.velocity.any() else status.report_of(TaskStatus)
        if report is not None and report.task is not None and robot in self.decks and not report.load:
            self._find("forgotten_load", f"{robot} works on {report.task.name} with {self.decks[robot]} on board")

    def _end(self, motion: _Motion) -> None:
        request, loads = motion.request, _LOADS.get(motion.request.action.lower())
        if not motion.answer.error and loads:
            self.decks[request.robot] = request.task
            self._taken.add(request.task)
        elif not motion.answer.error and loads is False:
            self.delivered.add(self.decks.pop(request.robot, ""))
        self._results[request.robot][request.key] = self._with_sensor(request.robot, motion.answer)

    def _with_sensor(self, robot: str, answer: ExecutorAnswer) -> ExecutorAnswer:
        return ExecutorAnswer(answer.error, answer.fault, robot in self.decks if self._has_sensor else None)

    def _pose(self, index: int) -> tuple[float, float, float]:
        truth = self._engine.truth
        return float(truth.position[index][0]), float(truth.position[index][1]), heading_of(truth.orientation[index])

    def _find(self, kind: str, text: str) -> None:
        self.findings.append(Finding(kind, f"{text}, at {self._engine.time:.1f} s"))
