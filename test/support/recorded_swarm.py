"""Flight records of robots that run in memory."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING, Any

from swarm_consensus.flight_record.folder import RecordFolder
from swarm_consensus.flight_record.recorded_agent import RecordedAgent
from swarm_consensus.flight_record.recorder import FlightRecorder
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.disk import MemoryDisk
from swarm_consensus.scenario.placement import as_placed
from swarm_consensus.scenario.reading.loading import dump

if TYPE_CHECKING:
    from swarm_consensus.simulation.engine import Engine


class RecordedSwarm:
    """A ``make_agent`` for `TickLoop` that records each robot in ``folder/ROBOT.flights``. Use it in a ``with``.

    A robot that restarts begins a new session. `limits` are further arguments of `RecordFolder`.
    """

    def __init__(self, engine: Engine, folder: Path, **limits: int) -> None:
        self._world, self._folder, self._limits = dump(as_placed(engine.scenario, engine.robots)), folder, limits
        self._running: dict[str, tuple[RecordedAgent, FlightRecorder]] = {}
        self._disks: dict[str, MemoryDisk] = {}

    def __call__(self, config: AgentConfig, **parts: Any) -> RecordedAgent:
        name = config.names[config.index]
        if name in self._running:
            self._running[name][1].close(False, False)
        parts.setdefault("disk", self._disks.setdefault(name, MemoryDisk()))
        recorder = _Immediate(RecordFolder(self._folder / f"{name}.flights", **self._limits), period=None)
        agent = RecordedAgent(config, **parts, sink=recorder, world=self._world)
        self._running[name] = agent, recorder
        return agent

    def __enter__(self) -> RecordedSwarm:
        return self

    def __exit__(self, *_: object) -> None:
        for agent, _recorder in self._running.values():
            agent.close()


class _Immediate(FlightRecorder):
    """Writes in the caller's thread, since a simulation can outrun a writer."""

    def put(self, event: bytes) -> None:
        super().put(event)
        if len(self._queue) >= 20:
            self.flush()
