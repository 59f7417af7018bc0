"""The simulated executor of actions, which also carries the detector's reports. Requests and replies may be lost."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Any

from swarm_consensus.network.frame import notes_of
from swarm_consensus.robot.devices import EXECUTOR
from swarm_consensus.scenario.identities import verifier_of, voice_of
from swarm_consensus.simulation.device import Device, Now, Site
from swarm_consensus.systems.tasks.model.actions import (
    TOPIC,
    ActionEffect,
    ExecutorAnswer,
    Reply,
    TaskAction,
    pack_reply,
    read_request,
)
from swarm_consensus.systems.tasks.model.task import LOAD, UNLOAD, handling_of
from swarm_consensus.systems.tasks.surveys.evaluation.detector import SimulatedDetector

KEYS = 4096  # results that are retained
_HAS_MOVED: dict[bool | None, str] = {True: LOAD, False: UNLOAD}  # by whether a load is on board
_WANTED = TOPIC.encode()


def _at_once(request: TaskAction) -> ExecutorAnswer:
    """An action that is to be aborted, and has no result, was never begun."""
    return (
        ExecutorAnswer("it was not begun", loaded=handling_of(request.action) == UNLOAD)
        if request.abort
        else ExecutorAnswer()
    )


class TaskExecutor(Device):
    """Confirms each action at once. It checks no token, so that the verdict sees what an unguarded executor would.

    `callback` decides instead, if it is set. It is called for each request until it returns True (done), False
    (failed) or an `ExecutorAnswer` for that key, so None means that the action is still running.
    """

    def __init__(self, site: Site) -> None:
        scenario = site.scenario
        self._verifier = verifier_of(scenario)
        self._voice = voice_of(scenario, EXECUTOR)
        self._rng = site.rngs["answers"]
        self._loss = scenario.radio.loss
        self.detector = SimulatedDetector(site)
        self.callback: Callable[[TaskAction], ExecutorAnswer | bool | None] = _at_once
        self._results: dict[str, ExecutorAnswer] = {}  # by key
        self._replies: list[tuple[int, Reply]] = []  # for the next tick, each with its robot
        self._effects: list[ActionEffect] = []  # of this tick

    def speak(self, now: Now, heard: list[list[bytes]]) -> None:
        for robot, reply in self._replies:
            if self._rng.random() >= self._loss:
                heard[robot].append(self._voice(pack_reply(reply)))

    def listen(self, now: Now, frames: Sequence[bytes | None]) -> None:
        self._replies = []
        self._effects = []
        for robot, packet in enumerate(frames):
            frame = self._verifier.frame(packet) if packet and _WANTED in packet else None
            for note in [] if frame is None else notes_of(frame, TOPIC):
                request = read_request(note.words)
                if request is not None and self._rng.random() >= self._loss:
                    self._execute(robot, request)
        self._replies += self.detector.detections(now)

    def _execute(self, robot: int, request: TaskAction) -> None:
        answer = self._results[request.key] if request.key in self._results else self.callback(request)
        if answer is None:
            return
        answer = (
            answer if isinstance(answer, ExecutorAnswer) else ExecutorAnswer("" if answer else "the executor says so")
        )
        result = answer.result(request.key, request.token)
        if not (request.abort and result.error):  # a robot that takes the task over may still do the action
            self._results[request.key] = answer
        if len(self._results) > KEYS:
            del self._results[next(iter(self._results))]
        self._replies.append((robot, result))
        is_done = not result.error or (request.abort and handling_of(request.action) == _HAS_MOVED.get(result.loaded))
        self._effects += [ActionEffect(robot, request)] if is_done else []

    def seen(self) -> Mapping[str, Any]:
        return {"observations": tuple(self._effects)}
