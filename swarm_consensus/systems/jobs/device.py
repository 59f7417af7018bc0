"""Simulated job executor: executes each occurrence at most once and replies, with packet loss in both directions."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any, Literal

import numpy as np

from swarm_consensus.agreement.machines import JOBS
from swarm_consensus.agreement.trigger import Executor, JobRuling, pack_ruling
from swarm_consensus.network.frame import notes_of
from swarm_consensus.robot.devices import Voice, plain
from swarm_consensus.robot.radio.link_security import FrameVerifier
from swarm_consensus.simulation.device import Device, Now
from swarm_consensus.systems.jobs.worker import read_effort


@dataclass(frozen=True, slots=True)
class Effect:
    """An attempt as the executor received it."""

    robot: int
    job: str
    number: int  # the occurrence
    token: int
    verdict: Literal["go", "done", "stale"]  # go: it was executed


class JobExecutor(Device):
    """The executor of all jobs of a scenario; it never loses its state.

    `verifier` verifies frames and `voice` signs replies. Each request and reply is lost with probability `loss`.
    """

    def __init__(self, verifier: FrameVerifier, rng: np.random.Generator, loss: float, voice: Voice = plain) -> None:
        self.executor = Executor()
        self._verifier = verifier
        self._rng = rng
        self._loss = loss
        self._voice = voice
        self._answers: list[JobRuling] = []  # for the next tick
        self._effects: tuple[Effect, ...] = ()  # of this tick

    def serves_computers(self) -> bool:
        """The leader of the log makes the attempts."""
        return True

    def speak(self, now: Now, heard: list[list[bytes]]) -> None:
        """Deliver the replies to the previous tick's requests."""
        for robot, answers in enumerate(self.answers(len(heard))):
            heard[robot] += answers

    def listen(self, now: Now, frames: Sequence[bytes | None]) -> None:
        """Execute this tick's requests."""
        self._effects = self.execute(frames)

    def seen(self) -> Mapping[str, Any]:
        """Return this tick's attempts."""
        return {"observations": self._effects}

    def execute(self, frames: Sequence[bytes | None]) -> tuple[Effect, ...]:
        """Process one frame per robot, and return the attempts."""
        found = []
        self._answers = []
        for robot, packet in enumerate(frames):
            frame = None if packet is None else self._verifier.frame(packet)
            for note in [] if frame is None else notes_of(frame, JOBS):
                effort = read_effort(note)
                if effort is not None and effort.attempt.robot == robot and not self._is_lost():
                    number, token = effort.attempt.number, effort.attempt.token
                    verdict = self.executor.admits(effort.attempt, effort.job)
                    found.append(Effect(robot, effort.job, number, token, verdict))
                    self._answers.append(JobRuling(effort.job, robot, token, verdict, number))
        return tuple(found)

    def answers(self, count: int) -> list[tuple[bytes, ...]]:
        """Return the replies to the previous tick that reach each of `count` robots."""
        found: list[tuple[bytes, ...]] = [()] * count
        for ruling in self._answers:
            if not self._is_lost():
                found[ruling.robot] = (*found[ruling.robot], self._voice(pack_ruling(ruling)))
        return found

    def _is_lost(self) -> bool:
        return bool(self._rng.random() < self._loss)
