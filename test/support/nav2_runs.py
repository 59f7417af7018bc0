"""Steps `nav2_site` in memory, with agents that a stand-in for Nav2 drives."""

from __future__ import annotations

from experiments.nav2_site import nav2_site
from nav2_model import ControlledAgent

from swarm_consensus.robot.agent import Agent
from swarm_consensus.run.experiment import make_engine, resolve
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.run.options import Options
from swarm_consensus.systems.tasks.model.status import TaskStatus


class SiteRun:
    """`kinds` makes the agent of each robot. `outputs` are those of the last tick."""

    def __init__(self, *kinds, orders=1, **keys):
        scenario = resolve(Options(nav2_site(orders, len(kinds) or 1, **keys)))
        self.engine = make_engine(Options(scenario, physics="kinematic"), scenario)
        kinds = kinds or (ControlledAgent,)
        self.loop = TickLoop(self.engine, make_agent=lambda config, **parts: kinds[config.index](config, **parts))
        self.agent: Agent = self.loop.agents[0]
        self.outputs = self.loop.step()

    def until(self, holds, seconds=90.0, inputs=lambda: None):
        """Step until a condition holds, and return how long that took."""
        began = self.engine.time
        while not holds():
            assert self.engine.time < began + seconds, [each.status.text for each in self.outputs]
            self.outputs = self.loop.step(inputs())
        return self.engine.time - began

    def wait(self, seconds, inputs=lambda: None):
        end = self.engine.time + seconds
        self.until(lambda: self.engine.time >= end, seconds + 1.0, inputs)

    @property
    def status(self):
        return self.outputs[0].status

    def tasks(self, robot=0):
        return self.outputs[robot].status.report_of(TaskStatus) or TaskStatus("idle")

    @property
    def position(self):
        return self.agent.sensed.position[:2].copy()

    @property
    def action(self):
        """What the first robot asks of its controller; None if nothing."""
        goal = self.agent.parts.intents.controller.goal
        return goal and goal.action
