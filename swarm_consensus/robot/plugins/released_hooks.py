"""Turns the released hooks `prefer`, `aim`, `route` and `goal` of a user's component into an `Intent`."""

from __future__ import annotations

from swarm_consensus.robot.intents import Intent, Source
from swarm_consensus.robot.plugins.component import SystemComponent


def overrides(component: SystemComponent, hook: str) -> bool:
    return getattr(getattr(component, hook), "__func__", None) is not getattr(SystemComponent, hook)


class ReleasedHooks:
    """Such a component states nothing in advance: its `prefer` returns None in the ticks in which it does not drive."""

    source = Source.USER_SYSTEM

    def __init__(self, component: SystemComponent) -> None:
        self._component = component

    def intent(self) -> Intent:
        return Intent(agreed_goal=self._component.goal(), steer=self._component.prefer)
