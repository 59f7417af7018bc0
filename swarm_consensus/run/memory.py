"""The in-memory runner: all agents run in this process and are called in turn."""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from functools import cached_property

from swarm_consensus.network.keys import shared_verification
from swarm_consensus.robot.agent import Agent, tick_together
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.equipment import Equipment
from swarm_consensus.robot.messages import ExternalInput, TickInput, TickOutput
from swarm_consensus.run.garbage import infrequent_collection
from swarm_consensus.run.interrupts import deferred_interrupts
from swarm_consensus.run.overruns import Overruns
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.disks import Disks
from swarm_consensus.simulation.engine import Engine


class TickLoop:
    """The agents of all robots and their engine, advanced one tick at a time.

    Parameters
    ----------
    engine
        An engine at its first tick.
    make_agent, disks, overruns
        As for `run_in_memory`.
    equipment
        Components that every robot gets ahead of those of the world file, also when it restarts.

    Attributes
    ----------
    agents : list of Agent
        In roster order. A robot that restarts gets a new one.
    """

    def __init__(
        self,
        engine: Engine,
        *,
        make_agent: Callable[..., Agent] = Agent,
        disks: Disks | None = None,
        equipment: Sequence[Equipment] = (),
        overruns: Overruns | None = None,
    ) -> None:
        self.engine = engine
        self._tick = overruns.tick if overruns else _tick
        self._disks = disks or Disks()
        self._make_agent, self._equipment = self._disks.making(make_agent), equipment
        self._may_retire = engine.scenario.control.starts == "anywhere"
        self._leaving: set[int] = set()  # robots whose agent was told to leave
        self._scenario = engine.scenario  # the robots' folders keep it
        self._configs = agent_configs(engine.scenario, engine.robots)
        self.agents = [self._boot(config) for config in self._configs]

    def begin(self) -> tuple[TickInput | None, ...]:
        """Start a tick: restart the robots that are switched on, and return each one's input; None without power."""
        inputs = self.engine.begin()
        for event in self.engine.events:
            self._leaving.discard(event.robot)
            if event.new_computer:
                self._disks.wipe(event.robot)
            if event.on:
                configs = self._configs if event.first else self._rejoin_configs
                self.agents[event.robot] = self._boot(configs[event.robot])
        for robot in self.engine.leaving:
            if robot not in self._leaving:
                self._leaving.add(robot)
                self.agents[robot].leave()
        return inputs

    def finish(self, outputs: Sequence[TickOutput | None]) -> None:
        """End the tick with what the agents returned for the inputs of `begin`."""
        self.engine.finish(outputs)
        for robot in range(len(outputs)) if self._may_retire else sorted(self._leaving):
            if self.agents[robot].has_left:
                self.engine.has_left(robot)

    def step(self, external: Mapping[int, ExternalInput] | None = None) -> list[TickOutput | None]:
        """Run a whole tick, with what the user's program sends by robot index, and return the robots' outputs."""
        inputs = self.begin()
        for robot, given in (external or {}).items():
            if (each := inputs[robot]) is not None:
                each.external = given
        running = [agent for agent, each in zip(self.agents, inputs, strict=True) if each]
        results = iter(self._run(running, [each for each in inputs if each]))
        outputs = [next(results) if each else None for each in inputs]
        with shared_verification():
            self.finish(outputs)
        return outputs

    def _run(self, agents: list[Agent], inputs: list[TickInput]) -> list[TickOutput]:
        if self._tick is _tick and all(type(agent) is Agent for agent in agents):  # a subclass may override `tick`
            with shared_verification():
                return tick_together(agents, inputs)
        return list(map(self._tick, agents, inputs))

    @cached_property
    def _rejoin_configs(self) -> tuple[AgentConfig, ...]:
        return agent_configs(self._scenario, self.engine.robots, rejoin=True)

    def _boot(self, config: AgentConfig) -> Agent:
        if self._equipment:
            config = replace(config, systems=(*self._equipment, *config.systems))
        agent = self._make_agent(config)
        agent.share_reading()
        return agent


def _tick(agent: Agent, given: TickInput) -> TickOutput:
    return agent.tick(given)


def run_in_memory(
    simulation: Engine,
    *,
    realtime: bool = False,
    make_agent: Callable[..., Agent] = Agent,
    disks: Disks | None = None,
    overruns: Overruns | None = None,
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
    overruns
        Charges late ticks as missed ones; None: computing takes no simulated time.
    """
    loop = TickLoop(simulation, make_agent=make_agent, disks=disks, overruns=overruns)
    start = time.monotonic()
    with deferred_interrupts() as noted, infrequent_collection():
        while not simulation.done:
            loop.step()
            if noted:
                raise KeyboardInterrupt
            if realtime:
                time.sleep(max(0.0, start + simulation.time - time.monotonic()))
