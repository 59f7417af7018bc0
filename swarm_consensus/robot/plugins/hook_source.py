"""Turns the hooks `prefer`, `aim`, `route` and `goal` of a user's component into an `Intent`."""

from __future__ import annotations

from swarm_consensus.robot.intents import Intent, Source
from swarm_consensus.robot.plugins.component import SystemComponent
from swarm_consensus.utilities.arrays import Array


def overrides(component: SystemComponent, hook: str) -> bool:
    return getattr(getattr(component, hook), "__func__", None) is not getattr(SystemComponent, hook)


class HookSource:
    """The source of motion of a component that has these hooks.

    Such a component states nothing in advance: its `prefer` returns None in the ticks in which it does not drive.
    """

    source = Source.USER_SYSTEM

    def __init__(self, component: SystemComponent) -> None:
        self._component = component
        self._has_aim = overrides(component, "aim")  # such a trip ranks like one to a dock in traffic

    def intent(self) -> Intent:
        component = self._component
        return Intent(
            agreed_goal=component.goal(), steer=component.prefer, path=self._path, is_dock_visit=self._has_aim
        )

    def _path(self) -> Array | None:
        route, aim = self._component.route(), self._component.aim()
        return aim[None] if route is None and aim is not None else route
