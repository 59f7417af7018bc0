"""The in-memory runner: all agents run in this process and are called in turn."""

from __future__ import annotations

import gc
import signal
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager

from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.run.disks import Disks
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.simulation.engine import Simulation


def run_in_memory(
    simulation: Simulation,
    *,
    realtime: bool = False,
    make_agent: Callable[..., Agent] = Agent,
    disks: Disks | None = None,
) -> None:
    """Run a simulation to its end.

    Parameters
    ----------
    simulation
        A simulation at its first tick.
    realtime
        Keep pace with the wall clock if the machine is fast enough.
    make_agent
        Creates an agent from its configuration and, if there is a log, its storage. Tests pass baselines and mutants.
    disks
        The robots' storage; None for storage that lasts only for this run.
    """
    bare = (disks or Disks()).making(make_agent)

    def make(config: AgentConfig) -> Agent:
        agent = bare(config)
        agent.share_reading()
        return agent

    configs = agent_configs(simulation.scenario, simulation.robots)
    rejoin_configs = agent_configs(simulation.scenario, simulation.robots, rejoin=True)
    agents = [make(config) for config in configs]
    start = time.monotonic()
    with _interrupts() as noted, infrequent_collection():
        while not simulation.done:
            inputs = simulation.begin()
            for event in simulation.events:
                if event.on:
                    agents[event.robot] = make((configs if event.first else rejoin_configs)[event.robot])
            simulation.finish([agent.tick(s) if s else None for agent, s in zip(agents, inputs, strict=True)])
            if noted:
                raise KeyboardInterrupt
            if realtime:
                time.sleep(max(0.0, start + simulation.time - time.monotonic()))


@contextmanager
def infrequent_collection() -> Iterator[None]:
    """Collect garbage less often: a run allocates many objects but few cycles."""
    before = gc.get_threshold()
    gc.set_threshold(max(before[0], 50_000) if before[0] else 0, *before[1:])
    try:
        yield
    finally:
        gc.set_threshold(*before)


@contextmanager
def _interrupts() -> Iterator[list[int]]:
    """Defer the first Ctrl-C to the end of the tick, so that no observer sees half a tick. A second one raises.

    This applies only with Python's default handler: a background job ignores SIGINT, and callers may have their own.
    """
    noted: list[int] = []
    in_main = threading.current_thread() is threading.main_thread()  # only that thread receives signals
    if not in_main or signal.getsignal(signal.SIGINT) is not signal.default_int_handler:
        yield noted
        return

    def note(number: int, _: object) -> None:
        if noted:
            raise KeyboardInterrupt
        noted.append(number)

    before = signal.signal(signal.SIGINT, note)
    try:
        yield noted
    finally:
        signal.signal(signal.SIGINT, before)
