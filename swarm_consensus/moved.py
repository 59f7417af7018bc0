"""Aliases for the released import paths of modules that have moved.

The classes implement `importlib.abc.Loader` and `MetaPathFinder` without deriving from them: importing that module
would double the time of ``swarm --help``.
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
_UTILITIES = "arrays block_file cdr datagram geodesy installed plugins receipts whole_file"
# Old path: new path, for packages and modules. The longest matching prefix counts.
MOVED = {
    "nodes": "ros",
    "nodes.orders": "ros.robot.robot_parameters",
    "run.disks": "scenario.disks",
    "simulation.scenario": "scenario",
    "simulation.reading": "scenario.reading",
    "simulation.placement": "scenario.placement",
    "graph.spectrum": "graph.weights.spectrum",
    "motion.laws": "motion.behaviours.loading",
    "motion.batch.compiled": "motion.batch.step",
    "motion.batch.neighbours": "motion.batch.step",
    "run.run": "runner",
    "run.worlds": "scenario.find",
    "scenario.worlds": "scenario.find",
    "scenario.find": "scenario.reading.find",
    "ros.stimuli": "ros.robot.inputs",
    "robot.path_planner": "robot.navigation",
    "robot.state": "robot.messages",
    "robot.states": "robot.messages",
    "motion.safety": "safety",
    "motion.sensing": "safety.sensing",
    "run.environment": "ros.environment",
    "agreement.asking": "systems.shared_log.queries",
    "agreement.journal": "systems.operators.merkle_journal",
    "robot.folder_disk": "agreement.folder_disk",
    "member": "agreement.member",
    "maps": "scenario.maps",
    **{f"scenario.reading.{name}": f"scenario.syntax.{name}" for name in ("degrees", "form", "text")},
    "api": "run.api",
    "rl": "run.rl",
    "station": "ground_station",
    "ground_station.client.orders": "ground_station.client.order_sender",
    "motion.behaviours.common.survey": "motion.behaviours.common.search_grid",
    "motion.mapping.corridor": "motion.mapping.link_cells",
    "motion.planning.guidance": "motion.planning.path_guide",
    "systems.charging.corridor": "systems.charging.dock_excursion",
    "systems.squads.orders": "systems.squads.global_state",
    **{name: f"ground_station.{name}" for name in ("console", "fleet", "play", "preflight")},
    **{name: f"utilities.{name}" for name in _UTILITIES.split()},
    "debrief": "flight_record.debrief",
    "systems.tasks.pictures": "systems.tasks.evaluation.plots",
    "systems.tasks.actions": "systems.tasks.model.actions",
    "systems.tasks.listing": "systems.tasks.board.listing",
    "systems.tasks.surveying": "systems.tasks.surveys.flight.surveying",
}
# modules that kept their names: (old package, new package, modules)
_REGROUPED = (
    ("agreement", "systems.operators", "authority commands roles"),
    ("motion", "motion.allocation", "assignment auction"),
    ("motion", "motion.safety", "constraints limits links obstacles separation sight trail"),
    ("robot", "robot.planning", "navigation"),
    ("robot", "robot.plugins", "component robot_context system"),
    ("robot", "robot.tracking", "following"),
    ("ros", "ros.drivers", "crazyflie_node deadman mavlink_node"),
    ("ros", "ros.robot", "robot_node robot_parameters"),
    ("ros", "ros.sim", "world_node"),
    ("ros", "ros.station", "ground_station"),
)
MOVED |= {f"{old}.{name}": f"{new}.{name}" for old, new, names in _REGROUPED for name in names.split()}
# The classes of `scenario` that are in the module `schema` of a system.
_SECTIONS = {
    "charging": "Claims Dock",
    "choices": "Choice Interest",
    "decisions": "DecisionSpec",
    "estimates": "Field Lie Quantity",
    "files": "Bundle",
    "operators": "Attacker CommandSpec Operator",
    "shared_log": "Agreement Job Permits When",
    "squads": "Squads",
}


def moved_class(name: str) -> object:
    """Return the class of a system's section that was released as a name in `scenario`."""
    for system, names in _SECTIONS.items():
        if name in names.split():
            return getattr(import_module(f"{PACKAGE}.systems.{system}.schema"), name)
    raise AttributeError(f"module '{PACKAGE}.scenario' has no attribute {name!r}")


def successor(name: str) -> str | None:
    """Return the present name of a module, or None if it has not moved."""
    old = start = name.removeprefix(f"{PACKAGE}.")
    while start and start not in MOVED:
        start = start.rpartition(".")[0]
    if not start:
        return None
    moved = f"{PACKAGE}.{MOVED[start]}{old[len(start) :]}"
    return successor(moved) or moved  # it may have moved again in a later release


class Forwarding:
    """Loads a module under its old name."""

    def create_module(self, spec: ModuleSpec) -> ModuleType:
        module = import_module(successor(spec.name) or spec.name)
        self._spec = module.__spec__
        return module

    def exec_module(self, module: ModuleType) -> None:
        """Restore the spec that the import system has overwritten. The module has already run."""
        module.__spec__ = self._spec

    def get_code(self, name: str) -> CodeType | None:
        """Return its code, for ``python -m``."""
        spec = find_spec(successor(name) or name)
        loader = None if spec is None else spec.loader
        find: Callable[[str], CodeType | None] = getattr(loader, "get_code", lambda _: None)
        return None if spec is None else find(spec.name)


class Finder:
    """Comes first on ``sys.meta_path``; the standard finder would load a moved package's modules a second time."""

    def find_spec(
        self, name: str, path: Sequence[str] | None = None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        now = successor(name) if name.startswith(f"{PACKAGE}.") else None
        found = None if now is None else find_spec(now)
        return (
            None
            if found is None
            else ModuleSpec(name, cast("Loader", Forwarding()), is_package=bool(found.submodule_search_locations))
        )


sys.meta_path.insert(0, Finder())
