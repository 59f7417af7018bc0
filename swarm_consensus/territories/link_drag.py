"""Notices that links keep a robot from its goal, so that it needs a territory to get there."""

from __future__ import annotations

from typing import Final

from swarm_consensus.flight.sortie import SortieControl
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.tick_context import TickContext

_HELD_S: Final = 3.0  # for which links hold a robot back before it asks for a territory


class LinkDrag:
    def __init__(self, config: AgentConfig, sortie: SortieControl) -> None:
        self._rate = config.rate
        self._speed = config.roster[config.index].speed
        self._sortie = sortie
        self._watched: tuple[int, float, int] | None = None  # tick, distance to the goal, m, and ticks held by links

    def restart(self) -> None:
        self._watched = None

    def holds_back(self, now: TickContext, goal: tuple[float, float] | None, previous: bool) -> bool:
        """Return whether links leave the robot less than a third of its speed towards a goal, m.

        Call it in each tick. Between two measurements, the answer is the `previous` one.
        """
        is_tied = any(limit.is_link for limit in now.active)
        if goal is None or (self._watched is None and not is_tied):
            self._watched = None
            return False
        since, distance, tied = self._watched or (now.tick, self._sortie.way_to(now.reference, goal), 0)
        self._watched = since, distance, tied + is_tied
        if now.tick - since < _HELD_S * self._rate:
            return previous
        left = self._sortie.way_to(now.reference, goal)
        is_slow = distance - left < min(self._speed * _HELD_S, left) / 3.0 and left > 1.0
        is_slow = is_slow or now.corridor is not None  # the goal of a rover that docks is the entrance behind it
        self._watched = (now.tick, left, 0) if tied else None
        return is_slow and 4 * tied > now.tick - since
