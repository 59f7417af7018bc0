"""How much of the source a robot needs: ``python bench/house.py [WORLD ...]``.

For each world: lines and files that a robot's node loads, and files that a tick of a robot runs through, as the median
of its first 200 ticks among its neighbours. Then the lines of the whole source.
"""

from __future__ import annotations

import argparse
import subprocess
import sys
from pathlib import Path

import numpy as np
from rich.console import Console
from rich.table import Table
from uncompiled import take_the_source

import swarm_consensus
from swarm_consensus.run.disks import Disks
from swarm_consensus.run.memory import run_in_memory
from swarm_consensus.scenario.find import find_world, load
from swarm_consensus.scenario.placement import place
from swarm_consensus.simulation.engine import Simulation
from swarm_consensus.simulation.physics.kinematic import KinematicWorld

SOURCE = Path(swarm_consensus.__file__).parent
TICKS = 200
LOAD = """
import sys, tempfile
from pathlib import Path
from swarm_consensus.ros.robot import robot_node
from swarm_consensus.ros.robot.robot_parameters import RobotParameters, load_agent
world, robot = sys.argv[1:]
load_agent(RobotParameters(Path(world), robot, seal="simulated", storage=Path(tempfile.mkdtemp()))).close()
print("\\n".join(name for name in sys.modules if name.startswith("swarm_consensus")))
"""


def loaded(world: str) -> list[str]:
    """Return our modules that the node of a world's first robot loads."""
    path = find_world(world)
    first = place(load(path), np.random.default_rng(0))[0].name
    call = [sys.executable, "-c", LOAD, str(path), first]
    return subprocess.run(call, capture_output=True, text=True, check=True).stdout.split()


def lines(name: str) -> int:
    """Return how many lines a module has."""
    path = SOURCE.joinpath(*name.split(".")[1:])
    return len((path / "__init__.py" if path.is_dir() else path.with_suffix(".py")).read_text().splitlines())


def touched(world: str) -> list[set[str]]:
    """Return our files that each tick of each robot runs through."""
    scenario = load(find_world(world))
    robots = place(scenario, np.random.default_rng(0))
    simulation = Simulation(scenario, robots, KinematicWorld(scenario, robots), np.random.default_rng(1))
    simulation.last_tick = TICKS
    found: list[set[str]] = []

    def watching(make):  # type: ignore[no-untyped-def]
        def made(config, **parts):  # type: ignore[no-untyped-def]
            agent = make(config, **parts)
            tick = agent.tick

            def watched(*given, **named):  # type: ignore[no-untyped-def]
                files: set[str] = set()
                sys.setprofile(lambda frame, event, _: files.add(frame.f_code.co_filename) if event == "call" else None)
                try:
                    return tick(*given, **named)
                finally:
                    sys.setprofile(None)
                    found.append({file for file in files if file.startswith(str(SOURCE))})

            agent.tick = watched
            return agent

        return made

    from swarm_consensus.robot.agent import Agent  # noqa: PLC0415

    run_in_memory(simulation, disks=Disks(), make_agent=watching(Agent))
    return found


def main() -> None:
    """Print the table."""
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("worlds", nargs="*", default=["rendezvous", "docks"], metavar="WORLD", help="(some)")
    parser.add_argument("--names", action="store_true", help="also name the files of a tick")
    chosen = parser.parse_args()
    take_the_source()
    table = Table("world", "lines that a node loads", "files", "files of a tick")
    for world in chosen.worlds:
        modules, ticks = loaded(world), sorted(touched(world), key=len)
        files = ticks[len(ticks) // 2]
        table.add_row(world, f"{sum(map(lines, modules)):,}", str(len(modules)), str(len(files)))
        if chosen.names:
            Console().print(*sorted(file.removeprefix(str(SOURCE)) for file in files), sep="\n")
    Console().print(table)
    whole = sum(len(path.read_text().splitlines()) for path in SOURCE.rglob("*.py"))
    Console().print(f"The whole source has {whole:,} lines.")


if __name__ == "__main__":
    main()
