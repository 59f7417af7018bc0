"""Imports point one way, and optional dependencies are imported only where they are used."""

from __future__ import annotations

import ast
import subprocess
import sys
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from functools import cache
from graphlib import CycleError, TopologicalSorter
from importlib import import_module
from pathlib import Path

import pytest
from house import loaded

ROOT = Path(__file__).parents[1] / "swarm_consensus"
# Each top-level package may import itself and those in a lower layer.
LAYERS = [
    {"compiled", "errors", "utilities"},
    {"graph", "network"},
    {"safety"},
    {"consensus", "motion", "agreement", "optimization"},
    {"robot"},
    {"scenario", "vehicles"},
    {"simulation"},
    {"evaluation"},
    {"scanners", "flight", "laws"},
    {"rovers", "territories"},
    {"systems"},
    {"run"},
    {"ground_station", "flight_record"},
    {"ros"},
    {"runner"},
    {"cli"},
]
LAYER = {package: number for number, packages in enumerate(LAYERS) for package in packages}
CORE = tuple(package for layer in LAYERS[1:7] for package in sorted(layer) if package != "vehicles")
TYPES_ONLY = ROOT / "scenario" / "declared.py"  # imports the systems' schemas, but not at run time
TRANSPORTS = ("swarm_consensus.agreement.member", "swarm_consensus.agreement.write_behind")  # core modules with I/O
# Algorithms that deliveries and surveys do not need. The rest reaches their systems through `scenario.registry`.
# The other modules of `graph` are open to all, since the motion laws use them.
OPTIONAL = (
    "agreement.byzantine",
    "consensus",
    "graph.robustness",
    "graph.weights",
    "motion.batch",
    "optimization",
    "systems.choices",
    "systems.decisions",
    "systems.estimates",
    "systems.files",
    "systems.squads",
)
GRAPH_EXPORTS = ("swarm_consensus.graph", "swarm_consensus.graph.weights")  # anything may import their `__all__`


def modules() -> list[Path]:
    return sorted(ROOT.rglob("*.py"))


def module_name(path: Path) -> str:
    return ".".join(path.relative_to(ROOT.parent).with_suffix("").parts).removesuffix(".__init__")


PATHS = {module_name(path): path for path in modules()}


@cache
def imported(path: Path) -> list[str]:
    """Return what a module imports, including lazy and type-only imports."""
    return [] if path == TYPES_ONLY else list(_imports(path))


def _imports(path: Path) -> Iterator[str]:
    for node in ast.walk(ast.parse(path.read_text())):
        if isinstance(node, ast.Import):
            yield from (alias.name for alias in node.names)
        elif isinstance(node, ast.ImportFrom) and node.module:
            yield node.module
            names = (f"{node.module}.{alias.name}" for alias in node.names)
            yield from (name for name in names if node.module == "swarm_consensus" or name in PATHS)


def package_of(path: Path) -> str:
    return path.relative_to(ROOT).parts[0].removesuffix(".py")


@pytest.mark.slow
def test_packages_import_only_from_lower_layers() -> None:
    imports = {
        (module_name(path), package_of(path), name.split(".")[1])
        for path in modules()
        for name in imported(path)
        if name.startswith("swarm_consensus.") and name in PATHS and package_of(path) != "__init__"
    }
    assert {package for _, package, _ in imports} >= set(CORE)
    upwards = {
        f"{module} imports {other}"
        for module, package, other in imports
        if other != package and LAYER[other] > 0 and LAYER[other] >= LAYER[package]
    }
    assert upwards == set()


@pytest.mark.slow
def test_the_core_has_no_clock_no_socket_and_no_global_randomness() -> None:
    impure = {
        "time",
        "datetime",
        "random",
        "socket",
        "threading",
        "asyncio",
        "subprocess",
        "swarm_consensus.utilities.datagram",
    }
    users = {
        module_name(path)
        for path in modules()
        if package_of(path) in CORE and any({name, name.partition(".")[0]} & impure for name in imported(path))
    }
    assert f"{TRANSPORTS[0]}.udp" in users  # the rule finds what it looks for
    assert {module for module in users if not module.startswith(TRANSPORTS)} == set()


def is_optional(name: str) -> bool:
    return f"{name}.".startswith(tuple(f"swarm_consensus.{part}." for part in OPTIONAL))


def optional_imports(source: str) -> list[str]:
    """Return what a source text imports from the optional algorithms, other than the exports of `graph`."""
    names = []
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.Import):
            names += [alias.name for alias in node.names]
        elif isinstance(node, ast.ImportFrom):
            exported = import_module(node.module).__all__ if node.module in GRAPH_EXPORTS else ()
            names += [f"{node.module}.{alias.name}" for alias in node.names if alias.name not in exported]
    return list(filter(is_optional, names))


@pytest.mark.parametrize(
    ("source", "is_allowed"),
    [
        ("from swarm_consensus.graph import components, robustness", True),
        ("from swarm_consensus.graph import weights", False),
        ("from swarm_consensus.graph.robustness import robustness", False),
        ("from swarm_consensus import consensus", False),
        ("def late():\n    import swarm_consensus.systems.squads.schema", False),
    ],
)
def test_an_import_of_an_optional_algorithm_is_found(source: str, is_allowed: bool) -> None:
    assert (optional_imports(source) == []) == is_allowed


@pytest.mark.slow
def test_the_rest_imports_optional_algorithms_only_through_the_registry_and_the_exports_of_graph() -> None:
    assert {f"swarm_consensus.{part}" for part in OPTIONAL} <= set(PATHS)
    rest = {name: path for name, path in PATHS.items() if not is_optional(name) and name not in GRAPH_EXPORTS}
    suspects = {name: path for name, path in rest.items() if any(map(is_optional, imported(path)))}
    assert {name: found for name, path in suspects.items() if (found := optional_imports(path.read_text()))} == {}


@pytest.mark.slow
def test_the_rest_imports_systems_only_through_their_public_modules() -> None:
    outside = [path for path in modules() if package_of(path) != "systems"]
    used = {name for path in outside for name in imported(path) if name.startswith("swarm_consensus.systems")}
    public = ("charging", "external", "operators", "shared_log", "shared_map", "site_updates", "tasks", "zones")
    assert used == {f"swarm_consensus.systems.{name}.public" for name in public}


@pytest.mark.slow
def test_the_files_of_the_robot_have_no_import_cycle() -> None:
    graph = {module_name(path): set(imported(path)) for path in (ROOT / "robot").rglob("*.py")}
    assert len(list(TopologicalSorter(graph).static_order())) >= len(graph) > 30  # raises CycleError


def folder_cycle(imports: Mapping[Path, Iterable[Path]], parent: Path) -> list[str]:
    """Return an import cycle among the subfolders of `parent` and its own files, which count as one node; or [].

    A subfolder includes everything below it. The files at the top of the package are separate nodes, as in `LAYERS`.
    So are those of `robot` and `safety`, whose folders lie between their configuration and their entry point.
    """

    def node(path: Path) -> str:
        first, *rest = path.relative_to(parent).parts
        return first if rest or parent in (ROOT, ROOT / "robot", ROOT / "safety") else "."

    graph: dict[str, set[str]] = {}
    for path, targets in imports.items():
        if parent in path.parents:
            inside = {node(target) for target in targets if parent in target.parents}
            graph.setdefault(node(path), set()).update(inside - {node(path)})
    try:
        TopologicalSorter(graph).prepare()
    except CycleError as error:
        return list(error.args[1])
    return []


@pytest.mark.parametrize(
    ("imports", "nodes"),
    [
        ({"a.py": "x/b.py", "x/b.py": "y/c.py"}, set()),
        ({"a.py": "x/b.py", "x/b.py": "c.py"}, {".", "x"}),
        ({"x/a.py": "y/b.py", "y/deep/c.py": "x/d.py"}, {"x", "y"}),
    ],
)
def test_a_folder_cycle_is_found_although_no_files_form_one(imports: dict[str, str], nodes: set[str]) -> None:
    parent = ROOT / "example"
    assert set(folder_cycle({parent / one: [parent / other] for one, other in imports.items()}, parent)) == nodes


@pytest.mark.slow
def test_folders_have_no_import_cycle_at_any_depth() -> None:
    files = [path for path in modules() if path != ROOT / "__init__.py"]  # it re-exports names from all layers
    imports = {path: [PATHS[name] for name in imported(path) if name in PATHS] for path in files}
    cycles = {
        str(parent.relative_to(ROOT)): folder_cycle(imports, parent) for parent in {path.parent for path in files}
    }
    assert {parent: cycle for parent, cycle in cycles.items() if cycle} == {}


@pytest.mark.slow
def test_the_top_level_names_load_on_first_use() -> None:
    program = """
import sys, swarm_consensus as sc
assert "numpy" not in sys.modules
from swarm_consensus import Member, Options, PreferredVelocity, Situation, System, run_world
from swarm_consensus.runner import run
assert run is run_world and "rclpy" not in sys.modules and "Member" in dir(sc) and not hasattr(sc, "Simulator")
"""
    assert subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, check=False).stderr == ""


@pytest.mark.slow
def test_each_class_has_a_name_of_its_own() -> None:
    names = Counter(
        node.name for path in modules() for node in ast.parse(path.read_text()).body if isinstance(node, ast.ClassDef)
    )
    assert [name for name, count in names.items() if count > 1] == []


@pytest.mark.slow
@pytest.mark.parametrize("world", ["swap", "docks", "captured"])
def test_a_robot_loads_neither_a_simulator_nor_an_evaluator(world: str) -> None:
    packages = {name.split(".")[1] for name in loaded(world) if "." in name}
    assert "robot" in packages
    assert not packages & {"simulation", "evaluation", "cli"}
    assert ("systems" in packages) == (world != "swap")


def importable_without(module: str, packages: list[str]) -> str:
    """Import all modules of some packages in a fresh interpreter in which `module` is missing."""
    names = [
        module_name(path)
        for path in modules()
        if package_of(path) in packages
        and not path.name.startswith(("bullet", "bodies", "mujoco"))
        and path.name != "__main__.py"
    ]
    program = f"""
import sys, importlib
class Missing:
    def find_spec(self, name, path=None, target=None):
        if name.partition(".")[0] == {module!r}:
            raise ModuleNotFoundError(name)
sys.meta_path.insert(0, Missing())
for name in {names!r}:
    importlib.import_module(name)
"""
    result = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, check=False)
    return result.stderr


@pytest.mark.release
@pytest.mark.parametrize("module", ["rclpy", "pybullet", "mujoco"])
def test_everything_but_its_own_package_imports_without(module: str) -> None:
    assert importable_without(module, [*CORE, "run", "cli"]) == ""
