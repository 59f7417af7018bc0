"""The behaviour that a robot runs, and how the stack treats its output."""

from __future__ import annotations

from msgspec.structs import replace

from swarm_consensus.motion.behaviour import Briefing, PreferredVelocity, Situation
from swarm_consensus.motion.behaviours import LAWS, ON_GRAPH, SHIPPED
from swarm_consensus.motion.behaviours.loading import asked, made, regrown
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.override import LawOutput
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
        self._is_recorded: bool = is_mission and (name in LAWS or not self._is_shipped or not self.is_assisted)
        self.yields: bool = self.is_assisted and bool(getattr(self._law, "yields", True))
        self._is_lazy: bool = bool(getattr(self._law, "lazy", False))

    def preferred(self, situation: Situation) -> PreferredVelocity:
        """Call the behaviour. Raises `PluginError` if it fails."""
        try:
            return asked(self._law, self._shown(situation), self._is_shipped)
        except PluginError as fault:
            raise PluginError(f"{fault} (behaviour {self._name})") from fault

    def recorded(self, preferred: PreferredVelocity) -> LawOutput | None:
        """Return what a run records of the behaviour's output; None unless it is a motion law."""
        if not self._is_recorded:
            return None
        is_users = not self._is_shipped
        return LawOutput(preferred, is_users, is_users or self._name in ON_GRAPH, self.is_assisted)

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
