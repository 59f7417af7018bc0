"""The behaviour that a robot runs, and how the stack treats its output."""

from __future__ import annotations

from msgspec.structs import replace

from swarm_consensus.motion.behaviour import Briefing, PreferredVelocity, Situation
from swarm_consensus.motion.behaviours import LAWS, ON_GRAPH, SHIPPED
from swarm_consensus.motion.behaviours.loading import asked, made, regrown
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.guidance.user_law import before_mission, following
from swarm_consensus.robot.override import LawOutput, Override
from swarm_consensus.robot.planning.lazy_situation import unplanned, whole
from swarm_consensus.utilities.plugins import PluginError


class RunningBehaviour:
    """Constructs the behaviour of a briefing's task, or raises `PluginError`."""

    def __init__(self, briefing: Briefing, config: AgentConfig) -> None:
        name: str = briefing.task.behaviour
        is_mission = name == config.task.behaviour  # and not one that an operator has ordered instead
        self._name = name
        self._law = made(name, briefing)
        self._is_shipped: bool = name in SHIPPED
        self.is_assisted: bool = config.assist or not is_mission
        self._is_recorded: bool = is_mission and (name in LAWS or not self.is_assisted)  # if it is shipped
        self.reads_graph: bool = not self._is_shipped or name in ON_GRAPH
        self.yields: bool = self.is_assisted and bool(getattr(self._law, "yields", True))
        self._is_lazy: bool = bool(getattr(self._law, "lazy", False))
        self.is_users_law: bool = not (self._is_shipped or self._is_lazy)

    def steer(self, situation: Situation) -> Override:
        """Call the behaviour. Raises `PluginError` if it fails."""
        if self.is_users_law and (standing := before_mission(situation)) is not None:
            return standing
        try:
            answer = asked(self._law, self._shown(situation), self._is_shipped)
            if not (self._is_shipped and isinstance(answer, PreferredVelocity)):
                return following(answer, situation, self.is_assisted, self.yields)
        except PluginError as fault:
            raise PluginError(f"{fault} (behaviour {self._name})") from fault
        law = LawOutput(answer, False, self.reads_graph, self.is_assisted) if self._is_recorded else None
        return Override(answer, yields=self.yields, law=law)

    def with_note(self, preferred: PreferredVelocity, situation: Situation) -> PreferredVelocity:
        """Add the behaviour's note to another source's velocity, if it has the method ``meanwhile``."""
        meanwhile = getattr(self._law, "meanwhile", None)
        return preferred if meanwhile is None else replace(preferred, note=meanwhile(self._shown(situation)))

    def grow(self, briefing: Briefing) -> bool:
        """Tell the behaviour of a longer roster. Return False if it must be constructed again instead."""
        return regrown(self._law, briefing) or self._is_shipped

    def _shown(self, situation: Situation) -> Situation:
        """Return the situation for the behaviour: complete for a user's, unless it has the attribute ``lazy``."""
        if self._is_lazy:  # a trained policy observes the path, also without assistance
            return situation
        if not self.is_assisted:
            return unplanned(situation)
        return situation if self._is_shipped else whole(situation)
