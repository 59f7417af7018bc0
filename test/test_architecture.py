"""The house: imports point one way, and what is optional is only imported where it is used."""

from __future__ import annotations

import ast
import subprocess
import sys
from collections import Counter
from collections.abc import Iterator
from graphlib import TopologicalSorter
from pathlib import Path

import pytest
from house import loaded

ROOT = Path(__file__).parents[1] / "swarm_consensus"
# each room may use those on a lower floor, and itself
FLOORS = [
    {"compiled", "errors", "installed", "arrays", "geodesy", "plugins", "moved"},
    {"graph", "network"},
    {"consensus", "motion", "agreement", "optimization"},
    {"robot"},
    {"scenario", "vehicles"},
    {"simulation"},
    {"evaluation"},
    {"systems"},
    {"member"},
    {"run", "maps", "console", "fleet", "preflight"},
    {"ros"},
    {"runner"},
    {"cli"},
]
FLOOR = {room: number for number, rooms in enumerate(FLOORS) for room in rooms}
CORE = ("graph", "network", "consensus", "motion", "agreement", "optimization", "robot", "scenario", "simulation")


def modules() -> list[Path]:
    return sorted(ROOT.rglob("*.py"))


def imported(path: Path) -> Iterator[str]:
    """Yield what a module imports, including lazy and type-only imports."""
    for node in ast.walk(ast.parse(path.read_text())):
        if isinstance(node, ast.Import):
            yield from (alias.name for alias in node.names)
        elif isinstance(node, ast.ImportFrom) and node.module:
            yield node.module
            if node.module == "swarm_consensus":
                yield from (f"swarm_consensus.{alias.name}" for alias in node.names)


def room_of(path: Path) -> str:
    return path.relative_to(ROOT).parts[0].removesuffix(".py")


@pytest.mark.slow
@pytest.mark.parametrize("path", modules(), ids=lambda path: str(path.relative_to(ROOT)))
def test_no_arrow_points_up_or_sideways(path: Path) -> None:
    room = room_of(path)
    if room in ("__init__",):
        return
    for name in imported(path):
        package, _, rest = name.partition(".")
        other = rest.partition(".")[0]
        if package != "swarm_consensus" or other in ("", "__version__", room):
            continue
        assert FLOOR[other] < FLOOR[room] or (FLOOR[other] == 0), f"{path} imports {name}"


@pytest.mark.slow
@pytest.mark.parametrize("path", modules(), ids=lambda path: str(path.relative_to(ROOT)))
def test_the_core_has_no_clock_no_socket_and_no_global_randomness(path: Path) -> None:
    if room_of(path) in CORE:
        names = {name.partition(".")[0] for name in imported(path)}
        assert not names & {"time", "datetime", "random", "socket", "threading", "asyncio", "subprocess"}


def test_the_files_of_the_robot_have_no_import_cycle() -> None:
    graph = {}
    for path in (ROOT / "robot").glob("*.py"):
        graph[f"swarm_consensus.robot.{path.stem}"] = set(imported(path))
    assert len(list(TopologicalSorter(graph).static_order())) >= len(graph) > 30  # raises CycleError


def test_the_top_level_names_load_on_first_use() -> None:
    program = """
import sys, swarm_consensus as sc
assert "numpy" not in sys.modules
from swarm_consensus import Member, Options, PreferredVelocity, Situation, System, run_world
from swarm_consensus.run.run import run
assert run is run_world and "rclpy" not in sys.modules and "Member" in dir(sc) and not hasattr(sc, "Simulator")
"""
    assert subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, check=False).stderr == ""


@pytest.mark.slow
def test_each_class_has_a_name_of_its_own() -> None:
    names = Counter(
        node.name for path in modules() for node in ast.parse(path.read_text()).body if isinstance(node, ast.ClassDef)
    )
    assert [name for name, count in names.items() if count > 1] == []


@pytest.mark.parametrize("world", ["rendezvous", "docks", "captured"])
def test_a_robot_loads_neither_a_simulator_nor_a_judge(world: str) -> None:
    rooms = {name.split(".")[1] for name in loaded(world) if "." in name}
    assert "robot" in rooms
    assert not rooms & {"simulation", "evaluation", "cli"}
    assert ("systems" in rooms) == (world != "rendezvous")


def importable_without(module: str, rooms: list[str]) -> str:
    """Import all modules of some rooms in a fresh Python in which one package can't be found."""
    names = [
        ".".join(("swarm_consensus", *path.relative_to(ROOT).with_suffix("").parts)).removesuffix(".__init__")
        for path in modules()
        if room_of(path) in rooms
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


@pytest.mark.slow
@pytest.mark.parametrize("module", ["rclpy", "pybullet", "mujoco"])
def test_everything_but_its_own_room_imports_without(module: str) -> None:
    assert importable_without(module, [*CORE, "run", "cli"]) == ""
