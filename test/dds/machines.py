"""A desk and robots' computers, on which the manual's commands run as written.

Each is a network namespace with its own home and /dev/shm; they share only the network. A script replaces `rsync`. If
`ros2`, which has no wheel, is missing, a script starts the node that the launch file would start.
"""

from __future__ import annotations

import math
import os
import shlex
import shutil
import signal
import subprocess
import sys
from collections.abc import Iterable
from pathlib import Path

from dds.lab import Lab

from swarm_consensus.ros.environment import on_board_variables

ROOT = Path(__file__).parents[2]
DESK = "desk"
END_S = 30.0  # timeout for a requested shutdown
PATIENCE_S = 240.0  # overall timeout, enough for a busy computer
# Precedes a command, and gives it the environment that on_board.launch.py would.
ON_BOARD = shlex.join(["env", *(f"{name}={value}" for name, value in on_board_variables({}).items())])
COPIES = """#!/bin/sh
# rsync -a FOLDER/ USER@ROBOT:NAME
to=${3#*@}
cp -a "$2." "$HOMES/${to%%:*}/${to#*:}"
"""
ROS2 = """#!/bin/sh
# ros2 launch swarm_consensus robot.launch.py robot:=NAME NAME:=VALUE...
name=${4#robot:=}
shift 4
for each in "$@"; do
    set -- "$@" -p "$each"
    shift
done
exec python3 -m swarm_consensus.ros.robot.robot_node --ros-args -r __ns:=/$name -r tx:=/swarm/air -r rx:=/swarm/air "$@"
"""


class Site:
    """The machines and their processes."""

    def __init__(self, lab: Lab, folder: Path, robots: Iterable[str]) -> None:
        self.lab, self.folder = lab, folder
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self._script(folder / "bin/rsync", COPIES)
        for name in (DESK, *robots):
            (folder / name / "shm").mkdir(parents=True)
            self.install(folder / name)

    def _script(self, path: Path, text: str) -> None:
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(0o755)

    def install(self, home: Path) -> None:
        """Give a machine a workspace that runs the package and the Python of the tests."""
        programs = home / "ws/venv/bin"
        path = f"{self.folder}/bin:{programs}:{Path(sys.executable).parent}"
        self._script(programs / "activate", f'PATH="{path}:$PATH"; export PYTHONPATH="{ROOT}"\n')
        self._script(programs / "swarm", '#!/bin/sh\nexec python3 -m swarm_consensus.cli "$@"\n')
        if not shutil.which("ros2"):
            self._script(programs / "ros2", ROS2)

    def entry(self, commands: str) -> str:
        """Return the shell commands that run `commands` in a machine's surroundings."""
        return f". ws/venv/bin/activate && {commands}"

    def start(self, machine: str, commands: str, name: str) -> subprocess.Popen[bytes]:
        """Start a shell command in a machine's home directory."""
        home = self.folder / machine
        own = f"mount --bind {home}/shm /dev/shm && cd {home} && {self.entry(commands)}"
        environment = {"HOME": str(home), "HOMES": str(self.folder), "ROS_AUTOMATIC_DISCOVERY_RANGE": "SUBNET"}
        environment |= {"ROS_DOMAIN_ID": "", "COLUMNS": "120", "ROS_LOG_DIR": f"{home}/log"}
        started = self.lab.start(machine, ["setsid", "unshare", "-m", "sh", "-c", own], environment, self.log(name))
        self.processes[name] = started
        return started

    def do(self, machine: str, commands: str, name: str) -> int:
        """Run a shell command on a machine, and return its exit status."""
        return self.start(machine, commands, name).wait(PATIENCE_S)

    def log(self, name: str) -> Path:
        return self.folder / f"{name}.log"

    def told(self) -> str:
        """Return the end of each log, and the exit statuses, which tell a process that hangs from one that crashed."""
        logs = [f"== {path.name}\n{path.read_text()[-2000:]}" for path in sorted(self.folder.glob("*.log"))]
        statuses = {name: process.poll() for name, process in self.processes.items()}
        return "\n".join([*logs, f"== exit statuses\n{statuses}"])

    def track(self, robot: str) -> dict[int, tuple[float, float]]:
        """Return a robot's positions in m, by Unix time in quarters of a second."""
        path = self.folder / robot / "track"
        rows = [line.split() for line in path.read_text().splitlines()] if path.exists() else []
        return {round(4 * float(at)): (float(x), float(y)) for at, x, y in (row for row in rows if len(row) == 3)}

    def stop(self, name: str) -> int:
        """Interrupt a command and its children, as systemd does, and return its exit status."""
        process = self.processes[name]
        if process.poll() is None:
            os.killpg(process.pid, signal.SIGINT)
        try:
            return process.wait(END_S)
        except subprocess.TimeoutExpired:
            os.killpg(process.pid, signal.SIGKILL)
            return process.wait()

    def close(self) -> None:
        for name in self.processes:
            self.stop(name)


def nearest(tracks: list[dict[int, tuple[float, float]]]) -> float:
    """Return the smallest distance between two robots at the same time, in m."""
    pairs = [(one, other) for number, one in enumerate(tracks) for other in tracks[:number]]
    return min(math.dist(one[at], other[at]) for one, other in pairs for at in one.keys() & other.keys())
