"""Follows the tutorial "Your own robot" literally, from an empty folder to four robots that gather. About a minute.

Each robot is a network namespace with its own home and /dev/shm; they share only the network. A script replaces
`rsync`, and `base.py` replaces the vehicle. If `ros2`, which has no wheel, is missing, a script starts the node that
the launch file would start.
"""

from __future__ import annotations

import math
import os
import re
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path

import pytest
from dds.lab import Lab, LabError

from swarm_consensus.ros.executor import INTERRUPTED

ROOT = Path(__file__).parents[2]
PAGE = (ROOT / "docs" / "tutorials" / "your-robot.md").read_text(encoding="utf-8")
DESK = "desk"
STARTS = {"rover_1": (-3.0, -1.5), "rover_2": (-3.0, 0.0), "rover_3": (-3.0, 1.5), "rover_4": (-1.5, 0.0)}
GOAL, WITHIN_M, RADIUS_M = (4.0, 0.0), 1.5, 0.3  # as in the tutorial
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


def block(start: str) -> str:
    """Return the tutorial's commands that start with a prefix."""
    (found,) = (text for text in re.findall(r"^```\w*\n(.*?)^```$", PAGE, re.M | re.S) if text.startswith(start))
    return str(found)


class Site:
    """The machines and their processes."""

    def __init__(self, lab: Lab, folder: Path) -> None:
        self.lab, self.folder = lab, folder
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        for name in (DESK, *STARTS):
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
        return {round(4 * float(at)): (float(x), float(y)) for at, x, y in rows}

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


@pytest.fixture
def site(tmp_path: Path) -> Iterator[Site]:
    try:
        lab = Lab([DESK, *STARTS])
    except LabError as error:
        pytest.skip(f"no network namespaces here: {error}")
    made = Site(lab, tmp_path)
    try:
        yield made
    finally:
        made.close()
        lab.close()


@pytest.mark.slow
def test_four_robots_start_by_the_tutorial_pass_preflight_gather_and_are_updated_one_at_a_time(site: Site) -> None:
    end = time.monotonic() + PATIENCE_S
    (site.folder / DESK / "site.yaml").write_text(block("# site.yaml"))
    for commands in (block("swarm fleet make"), *(copying(robot) for robot in STARTS)):
        assert site.do(DESK, commands, "made") == 0, site.told()
    for robot, (x, y) in STARTS.items():
        site.start(robot, f"exec python3 {ROOT}/test/dds/base.py {robot} {x} {y} track", f"{robot}_base")
        site.start(robot, started(), robot)

    def ready() -> bool:
        """Repeat the tutorial's check, which takes a few seconds each time."""
        assert time.monotonic() < end, site.told()
        site.log("preflight").unlink(missing_ok=True)
        return site.do(DESK, block("swarm preflight"), "preflight") == 0

    def gathered() -> bool:
        tracks = [site.track(robot) for robot in STARTS]
        return all(math.dist(track[max(track)], GOAL) <= WITHIN_M for track in tracks)

    while not ready():
        pass
    while not gathered():
        assert ready(), site.told()
    for robot in STARTS:  # as `systemctl restart` after an update of the package
        assert site.stop(robot) in (0, INTERRUPTED)
        site.start(robot, started(), robot)
        while not ready():
            pass
        assert "rejoin:=true" in site.log(robot).read_text()
    assert gathered()
    assert nearest([site.track(robot) for robot in STARTS]) > 2.0 * RADIUS_M


def copying(robot: str) -> str:
    """Return the tutorial's copy command, adapted to another robot."""
    return block("rsync").replace("rover_1", robot)


def started() -> str:
    """Return the tutorial's start command as systemd calls it, with its output logged."""
    return (
        f"mkdir -p run; export RUNTIME_DIRECTORY=$PWD/run; exec {block('sh mission').strip().replace('sh ', 'sh -x ')}"
    )


def nearest(tracks: list[dict[int, tuple[float, float]]]) -> float:
    """Return the smallest distance between two robots at the same time, in m."""
    pairs = [(one, other) for number, one in enumerate(tracks) for other in tracks[:number]]
    return min(math.dist(one[at], other[at]) for one, other in pairs for at in one.keys() & other.keys())
