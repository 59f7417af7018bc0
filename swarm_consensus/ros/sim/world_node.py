"""The world node: a simulation for robot nodes that are started separately, for example by ``ros2 launch``.

In each namespace ``/<robot>`` it publishes the inputs of `swarm_consensus.ros.robot.robot_node` (``odom``, ``rx`` and,
where they apply, ``readings``, ``battery``, ``vehicle`` and the scans) and subscribes to ``cmd_vel``, ``tx`` and
``status``. It also publishes ``/clock`` (rosgraph_msgs/Clock, s) and the topics of `swarm_consensus.ros.scenery`.

Its parameters are in `swarm_consensus.ros.sim.hosting.PARAMETERS`.

The node waits for all robots before the first tick. It cannot kill a robot's process, so a scripted crash only
disconnects the robot, which keeps its memory when power returns.

Exit status: 0 all expectations passed; 1 one failed; 2 invalid input; 130 interrupted.
"""

from __future__ import annotations

import shutil
import sys
import time
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any, cast, get_args

from swarm_consensus.agreement.folder_disk import FOLDER
from swarm_consensus.errors import SwarmError, nearest
from swarm_consensus.ros.confinement import simulation_session
from swarm_consensus.ros.executor import INTERRUPTED, run_main
from swarm_consensus.ros.parameter_services import Values
from swarm_consensus.ros.parameters import read_parameters
from swarm_consensus.ros.sim.hosting import PARAMETERS, host
from swarm_consensus.ros.sim.process_manager import ProcessManager
from swarm_consensus.run.experiment import execute, resolve, show
from swarm_consensus.run.options import Options, Pace, Physics, usual_physics
from swarm_consensus.run.terminal import terminal
from swarm_consensus.scenario.disks import Disks
from swarm_consensus.scenario.reading.find import find_world
from swarm_consensus.simulation.engine import Engine

_TRIES, _PAUSE_S = 20, 0.25  # for copying the storage of robots that are shutting down


def check_options(given: Mapping[str, Any]) -> Options:
    """Convert type-checked parameters to run options. An empty string counts as not given.

    Raises `SwarmError` if ``world`` is missing, or ``physics`` or ``pace`` is invalid.
    """
    if not given.get("world"):
        raise SwarmError("parameter world is missing: a world file, or the name of a shipped world")
    physics = given.get("physics") or usual_physics()
    pace = given.get("pace") or "realtime"
    for name, value, known in (("physics", physics, get_args(Physics)), ("pace", pace, get_args(Pace))):
        if value not in known:
            raise SwarmError(
                f"parameter {name} is '{value}', must be {', '.join(known[:-1])} or {known[-1]}{nearest(value, known)}"
            )
    return Options(
        world=given["world"],
        seed=given.get("seed", 0),
        transport="dds",
        processes="each",
        pace=cast("Pace", pace),
        physics=cast("Physics", physics),
        duration=given.get("duration"),
        out=given.get("out") or None,
    )


def run(arguments: list[str]) -> int:
    """Run a world to its end, evaluate it, print the verdict and return the exit status."""
    console = terminal()
    with simulation_session(arguments):
        options = check_options(read_parameters(arguments, "world", PARAMETERS)[0])
        try:
            result = execute(options, resolve(options, console.out), console, _host, Disks())
        except KeyboardInterrupt:
            sys.stderr.write("world: interrupted\n")
            return INTERRUPTED
    show(result, console)
    return 0 if result.verdict.held else 1


def _host(options: Options, simulation: Engine, folder: Path) -> tuple[str, ...]:
    world = str(options.world)
    disks = find_world(world).parent / FOLDER  # the robots' storage, if they were given this world file
    used: Values = {"world": world, "seed": options.seed, "physics": options.physics, "out": str(folder)}
    try:
        return host(simulation, lambda _: ProcessManager(), options.pace, parameters=used)
    finally:
        if disks.is_dir():
            _take_over(disks, folder / FOLDER)


def _take_over(disks: Path, folder: Path) -> None:
    """Copy a consistent snapshot of the robots' storage.

    On Ctrl-C the robots exit together with the world, and a robot that closes its log deletes its write-ahead log file.
    """
    for _ in range(_TRIES):
        with suppress(OSError):  # includes `shutil.Error`
            before = _stamps(disks)
            shutil.copytree(disks, folder)
            if _stamps(disks) == before:
                return
        shutil.rmtree(folder, ignore_errors=True)
        time.sleep(_PAUSE_S)
    sys.stderr.write(f"world: the robots' logs in {disks} could not be copied into the run folder\n")


def _stamps(folder: Path) -> dict[Path, tuple[int, int]]:
    """Return the size and modification time of everything in a folder."""
    found = {path: path.stat() for path in folder.rglob("*")}
    return {path: (status.st_size, status.st_mtime_ns) for path, status in found.items()}


def main() -> int:
    """Console script ``world_node``."""
    return run_main(run, sys.argv)


if __name__ == "__main__":
    sys.exit(main())
