"""Charges robots for their computing time: a tick that exceeds its budget costs the robot the following ticks."""

from __future__ import annotations

import time
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass, field, replace

from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import STOP, TickInput, TickOutput


@dataclass(slots=True)
class _Computer:
    """The state of one robot's computer, from the tick at which it is switched on."""

    agent: Agent
    sent: TickOutput = field(default_factory=lambda: TickOutput(STOP, b"", None))  # its last output
    late: TickOutput | None = None  # the output that it is still computing
    began: int = 0  # tick at which it began that output
    due: int = 0  # tick at which that output is ready
    missed: list[TickInput] = field(default_factory=list)  # their frames and scans wait in its queues


class Overruns:
    """Runs the agents' ticks, and delays the output of a tick by one period for each `budget` that it has used up.

    Meanwhile the robot sends no frame, and its vehicle follows the previous command until its command timeout.
    The command of a delayed output is replaced by zero, as on a node.
    `budget` is the time in s on `clock` that corresponds to one period of the robot's computer.
    """

    def __init__(self, budget: float, clock: Callable[[], float] = time.thread_time) -> None:
        self._budget, self._clock = budget, clock
        self._computers: dict[int, _Computer] = {}
        self.missed: Counter[str] = Counter()  # ticks, by robot name
        self.longest = 0.0  # s

    def tick(self, agent: Agent, given: TickInput) -> TickOutput:
        """Return what reaches the vehicle and the radio in this tick."""
        config = agent.config
        computer = self._computers.get(config.index)
        if computer is None or computer.agent is not agent:
            computer = self._computers[config.index] = _Computer(agent)
        if computer.late is None:
            inputs, computer.missed = [*computer.missed, given], []
            frames = tuple(frame for each in inputs for frame in each.frames)
            queued = replace(given, frames=frames, scans=tuple(scan for each in inputs for scan in each.scans))
            began = self._clock()
            computer.late = agent.tick(queued)
            took = self._clock() - began
            self.longest = max(self.longest, took)
            computer.began, computer.due = given.tick, given.tick + int(took / self._budget)
        else:
            computer.missed.append(given)
            self.missed[config.names[config.index]] += 1
        if given.tick >= computer.due:
            ready, computer.late = computer.late, None
            computer.sent = TickOutput(agent.gated(ready.command, given.tick), ready.frame, ready.status)
            return computer.sent
        timed_out = (given.tick - computer.began) / config.rate >= config.vehicle.silence
        return TickOutput(STOP if timed_out else computer.sent.command, b"", computer.sent.status)

    def note(self) -> str:
        """Return a sentence for the verdict."""
        most = ", ".join(f"{name} {count}" for name, count in self.missed.most_common(3))
        missed = f"{self.missed.total()} ticks were missed{f' (most: {most})' if most else ''}"
        return f"{missed} with a budget of {1e3 * self._budget:g} ms; the longest took {1e3 * self.longest:.1f} ms"
