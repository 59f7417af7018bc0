"""A simulated world as a ROS 2 node of its own, for robots that somebody else starts, as ``ros2 launch`` does.

Robots stand behind the topics of `swarm_consensus.ros.robot.robot_node`, each in its namespace ``/<robot>``: the world
gives ``odom`` and ``rx`` and takes ``cmd_vel``, ``tx`` and ``status``; it publishes ``/clock`` (rosgraph_msgs/Clock,
s). It waits for all robots before the first tick. It can't take a robot's process away: one that crashes in the
scenario falls silent, and is still itself, memory and all, when its power comes back.

The parameters are those of `TYPES`. Exit status: 0 every expectation of the world held; 1 one did not; 2 bad
input; 130 interrupted.
"""

from __future__ import annotations

import shutil
import signal
import sys
import time
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any, cast, get_args

from swarm_consensus.errors import SwarmError, nearest
from swarm_consensus.robot.folder_disk import FOLDER
from swarm_consensus.ros.executor import INTERRUPTED, run_main, session
from swarm_consensus.ros.parameters import read_parameters
from swarm_consensus.ros.sim.hosting import host
from swarm_consensus.ros.sim.process_manager import ForeignProcesses
from swarm_consensus.run.disks import Disks
from swarm_consensus.run.experiment import execute, resolve, show
from swarm_consensus.run.options import Options, Pace, Physics, usual_physics
from swarm_consensus.run.terminal import terminal
from swarm_consensus.scenario.find import find_world
from swarm_consensus.simulation.engine import Simulation

_TRIES, _PAUSE_S = 20, 0.25  # to copy the disks of robots that end just now

TYPES = {
    "world": str,  # a scenario file, or the name of a world that ships with the package
    "seed": int,  # of starts, radio and noise; robots must have been placed with the same one
    "physics": str,  # pybullet, mujoco or kinematic; default: the first of them that is installed
    "pace": str,  # realtime (robots with pace clock) or fast (robots with pace lockstep)
    "duration": float,  # s, instead of the scenario's
    "out": str,  # run folder; default: runs/<world>-seed<seed>
}


def check_options(given: Mapping[str, Any]) -> Options:
    """Turn parameters into the options of a run.

    Parameters
    ----------
    given
        Values by name, of the right types; an empty string counts as not given.

    Raises
    ------
    SwarmError
        If the world is missing, or physics or pace are none that there are.
    """
    if not given.get("world"):
        raise SwarmError("parameter world is missing: a scenario file, or the name of a world")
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
    """Host a world to its end, judge the run, and show the verdict.

    Returns
    -------
    int
        Exit status.
    """
    console = terminal()
    with session(arguments):
        options = check_options(read_parameters(arguments, "world", TYPES)[0])
        try:
            result = execute(options, resolve(options, console.out), console, _host, Disks())
        except KeyboardInterrupt:
            sys.stderr.write("world: interrupted\n")
            return INTERRUPTED
    show(result, console)
    return 0 if result.verdict.held else 1


def _host(options: Options, simulation: Simulation, folder: Path) -> tuple[str, ...]:
    disks = find_world(options.world).parent / FOLDER  # of the robots, if they were given this file
    try:
        return host(simulation, lambda _: ForeignProcesses(), options.pace)
    finally:
        # launch sends SIGTERM 5 s after Ctrl-C: what comes now is the report, which may take longer
        signal.signal(signal.SIGTERM, signal.SIG_IGN)
        if disks.is_dir():
            _take_over(disks, folder / FOLDER)


def _take_over(disks: Path, folder: Path) -> None:
    """Copy the robots' disks as they are at one moment.

    At Ctrl-C robots end together with the world: who closes its log takes the write-ahead log beside it away.
    """
    for _ in range(_TRIES):
        with suppress(OSError):  # `shutil.Error` is one, too
            before = _stamps(disks)
            shutil.copytree(disks, folder)
            if _stamps(disks) == before:
                return
        shutil.rmtree(folder, ignore_errors=True)
        time.sleep(_PAUSE_S)
    sys.stderr.write(f"world: the robots' logs in {disks} could not be copied into the run folder\n")


def _stamps(folder: Path) -> dict[Path, tuple[int, int]]:
    """Return size and time of the last change of all that is in a folder."""
    found = {path: path.stat() for path in folder.rglob("*")}
    return {path: (status.st_size, status.st_mtime_ns) for path, status in found.items()}


def main() -> int:
    """Console script ``world_node``."""
    return run_main(run, sys.argv)


if __name__ == "__main__":
    sys.exit(main())
