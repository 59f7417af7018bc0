"""Modules that stand elsewhere since version 0.2: who imports one by its old name gets the one that there is.

A program that was written for version 0.1 goes on as it is. New ones use the new names.

Both classes have the methods of `importlib.abc.Loader` and `MetaPathFinder`, without them as bases: what that module
loads takes as long as all else that a command needs to say its usage.
"""

from __future__ import annotations

import sys
from collections.abc import Callable, Sequence
from importlib import import_module
from importlib.machinery import ModuleSpec
from importlib.util import find_spec
from types import CodeType, ModuleType
from typing import TYPE_CHECKING, cast

if TYPE_CHECKING:
    from importlib.abc import Loader

PACKAGE = __name__.rpartition(".")[0]
# folders, and modules that did not go along with theirs; the longest that fits counts
MOVED = {
    "nodes": "ros",
    "nodes.orders": "ros.robot.robot_parameters",
    "simulation.scenario": "scenario",
    "simulation.reading": "scenario.reading",
    "simulation.placement": "scenario.placement",
    "run.run": "runner",
    "run.worlds": "scenario.find",
    "scenario.worlds": "scenario.find",
    "ros.stimuli": "ros.robot.inputs",
    "robot.path_planner": "robot.navigation",
    "run.environment": "ros.environment",
    "agreement.asking": "systems.shared_log.queries",
    "agreement.journal": "systems.operators.merkle_journal",
}
# modules that kept their names: (old package, new package, modules)
_REGROUPED = (
    ("agreement", "systems.operators", "authority commands roles"),
    ("motion", "motion.allocation", "assignment auction"),
    ("motion", "motion.safety", "constraints limits links obstacles separation sight trail"),
    ("ros", "ros.drivers", "crazyflie_node deadman mavlink_node"),
    ("ros", "ros.robot", "robot_node robot_parameters"),
    ("ros", "ros.sim", "world_node"),
    ("ros", "ros.station", "ground_station"),
)
MOVED |= {f"{old}.{name}": f"{new}.{name}" for old, new, names in _REGROUPED for name in names.split()}


def successor(name: str) -> str | None:
    """Return the name that a module has now; None: it was never another one."""
    old = name.removeprefix(f"{PACKAGE}.")
    for start in sorted(MOVED, key=len, reverse=True):
        if old == start or old.startswith(f"{start}."):
            moved = f"{PACKAGE}.{MOVED[start]}{old[len(start) :]}"
            return successor(moved) or moved  # it may have moved again in a later release
    return None


class Forwarding:
    """Loads a module under its old name."""

    def create_module(self, spec: ModuleSpec) -> ModuleType:
        """Return the module that has taken its place."""
        module = import_module(successor(spec.name) or spec.name)
        self._spec = module.__spec__
        return module

    def exec_module(self, module: ModuleType) -> None:
        """Leave the module as it is: it has run."""
        module.__spec__ = self._spec

    def get_code(self, name: str) -> CodeType | None:
        """Return its code, for ``python -m``."""
        spec = find_spec(successor(name) or name)
        loader = None if spec is None else spec.loader
        find: Callable[[str], CodeType | None] = getattr(loader, "get_code", lambda _: None)
        return None if spec is None else find(spec.name)


class Finder:
    """Asked last, so that it costs nothing where names are right."""

    def find_spec(
        self, name: str, path: Sequence[str] | None = None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        """Return how to load a module by its old name; None: it never had one."""
        now = successor(name) if name.startswith(f"{PACKAGE}.") else None
        found = None if now is None else find_spec(now)
        return (
            None
            if found is None
            else ModuleSpec(name, cast("Loader", Forwarding()), is_package=bool(found.submodule_search_locations))
        )


sys.meta_path.append(Finder())
