"""A desk and robots' computers, on which the manual's commands run as written.

Each is a network namespace with its own home and /dev/shm; they share only the network. A script replaces `rsync`. If
`ros2`, which has no wheel, is missing, a script starts the node that the launch file would start.
"""

from __future__ import annotations

import math
import os
import shutil
import signal
import subprocess
import sys
from collections.abc import Iterable
from pathlib import Path

from dds.lab import Lab

ROOT = Path(__file__).parents[2]
DESK = "desk"
END_S = 30.0  # timeout for a requested shutdown
PATIENCE_S = 240.0  # overall timeout, enough for a busy computer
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
        for name in (DESK, *robots):
            home = folder / name
            (home / "ws/venv/bin").mkdir(parents=True)
            (home / "shm").mkdir()
            lines = f'PATH="{folder}/bin:{Path(sys.executable).parent}:$PATH"; export PYTHONPATH="{ROOT}"\n'
            (home / "ws/venv/bin/activate").write_text(lines)
        (folder / "bin").mkdir()
        shims = [] if shutil.which("ros2") else [("ros2", ROS2)]
        for name, text in (
            *shims,
            ("rsync", COPIES),
            ("swarm", '#!/bin/sh\nexec python3 -m swarm_consensus.cli "$@"\n'),
        ):
            (folder / "bin" / name).write_text(text)
            (folder / "bin" / name).chmod(0o755)

    def start(self, machine: str, commands: str, name: str) -> subprocess.Popen[bytes]:
        """Start a shell command in a machine's home directory."""
        home = self.folder / machine
        own = f"mount --bind {home}/shm /dev/shm && cd {home} && . ws/venv/bin/activate && {commands}"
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
        return "\n".join(f"== {path.name}\n{path.read_text()[-2000:]}" for path in sorted(self.folder.glob("*.log")))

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
