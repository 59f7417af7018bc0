"""Follows docs/ros.md and the README's deployment on a ROS distribution, with its `ros2` and the system's colcon.

``SWARM_ROS`` names the distribution's prefix, such as /opt/ros/jazzy. The commands come from the two pages. Scripts
replace `rosdep` and `rsync`, and `dds/base.py` the vehicles. The machines share one workspace, which pip must fill.
"""

from __future__ import annotations

import json
import math
import os
import re
import shlex
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
import yaml
from dds.lab import Lab, LabError
from dds.machines import DESK, ON_BOARD, PATIENCE_S, ROOT, Site, nearest

from swarm_consensus.systems.tasks.deliveries.judge import WITHIN

PREFIX = os.environ.get("SWARM_ROS", "")
README = (ROOT / "README.md").read_text(encoding="utf-8")
PAGE = (ROOT / "docs/ros.md").read_text(encoding="utf-8")
SYSTEM_PATH = "/usr/bin:/bin"
WORKSPACE = ". ws/install/setup.sh"
CHECKOUT = f"export PATH={Path(sys.executable).parent}:$PATH"  # the README's environment on the user's computer

pytestmark = [
    pytest.mark.release,
    pytest.mark.dds,
    pytest.mark.skipif(not PREFIX, reason="SWARM_ROS names no ROS distribution for the system's Python"),
]


def block(page: str, containing: str) -> str:
    """Return the first block of a page that contains a text."""
    return next(text for text in re.findall(r"^```\w*\n(.*?)^```$", page, re.M | re.S) if containing in text)


def command(start: str) -> str:
    """Return the README's command that starts with a prefix."""
    return re.findall(rf"^({re.escape(start)}.*?) *(?:#.*)?$", README, re.M)[0]


def typed(home: Path, commands: str) -> str:
    """Run commands in the checkout of a user who has no environment active, and return their output."""
    own = ("PYTHON", "VIRTUAL_ENV", "LD_LIBRARY_PATH", "AMENT", "COLCON", "SWARM", "ROS", "_ROS")
    variables = {name: value for name, value in os.environ.items() if not name.startswith(own)}
    variables.setdefault("XDG_CONFIG_HOME", str(Path.home() / ".config"))  # pip's settings
    variables |= {"HOME": str(home), "PATH": f"{home}/bin:{SYSTEM_PATH}", "ROS_AUTOMATIC_DISCOVERY_RANGE": "LOCALHOST"}
    script = ["bash", "-ec", commands.replace("/opt/ros/jazzy", PREFIX)]
    done = subprocess.run(script, cwd=home / "checkout", env=variables, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


@pytest.fixture(scope="module")
def home(tmp_path_factory: pytest.TempPathFactory, copied: Callable[[Path], None]) -> Path:
    """A home folder in which the installation of docs/ros.md has run."""
    home = tmp_path_factory.mktemp("home")
    copied(home / "checkout")
    (home / "bin").mkdir()
    (home / "bin/rosdep").symlink_to("/bin/true")
    typed(home, "git init -q && git add . && git -c user.name=user -c user.email=user@localhost commit -qm checkout")
    assert "(compiled, default build)" in typed(home, block(PAGE, "colcon build"))
    return home


class InstalledSite(Site):
    """Machines whose commands start with the system's programs only, as those of a systemd unit do."""

    def install(self, home: Path) -> None:
        """Leave the workspace to the test."""

    def entry(self, commands: str) -> str:
        variables = "HOME=$HOME HOMES=$HOMES COLUMNS=120 ROS_AUTOMATIC_DISCOVERY_RANGE=SUBNET"
        return f"exec env -i {variables} PATH={self.folder}/bin:{SYSTEM_PATH} sh -c {shlex.quote(commands)}"


@pytest.fixture
def world() -> dict:
    return yaml.safe_load(block(README, "# site.yaml"))


@pytest.fixture
def site(home: Path, world: dict, tmp_path: Path) -> Iterator[Site]:
    robots = [robot["name"] for robot in world["robots"]]
    try:
        lab = Lab([DESK, *robots])
    except LabError as error:
        pytest.skip(f"no network namespaces here: {error}")
    made = InstalledSite(lab, tmp_path, robots)
    try:
        for machine in (DESK, *robots):
            (tmp_path / machine / "ws").symlink_to(home / "ws")
        yield made
    finally:
        made.close()
        lab.close()


def has_served(track: dict[int, tuple[float, float]], task: dict) -> bool:
    """Return whether a true path visits a task's stops in their order."""
    places = (track[at] for at in sorted(track))
    return all(any(math.dist(place, stop["at_m"]) < WITHIN for place in places) for stop in task["stops"])


def test_three_robots_deployed_by_the_readme_deliver_its_orders(site: Site, world: dict) -> None:
    starts = {robot["name"]: robot["position_m"] for robot in world["robots"]}
    first = next(iter(starts))

    def desk(commands: str, name: str, installation: str = CHECKOUT) -> bool:
        site.log(name).unlink(missing_ok=True)
        return site.do(DESK, f"{installation} && {commands}", name) == 0

    def until(holds: Callable[[], bool]) -> None:
        end = time.monotonic() + PATIENCE_S
        while not holds():
            assert time.monotonic() < end, site.told()
            assert all(site.processes[robot].poll() is None for robot in starts), site.told()

    def all_are_done() -> bool:
        query = f"cd fleet/ground-station && swarm task list {first} --live world.yaml --json"
        listed = desk(query, "tasks", WORKSPACE)
        return listed and site.log("tasks").read_text().count('"state":"done"') == len(world["tasks"])

    (site.folder / DESK / "site.yaml").write_text(block(README, "# site.yaml"))
    shutil.copytree(ROOT / "examples/maps", site.folder / DESK / "examples/maps")
    copies = [command("rsync").replace(first, robot) for robot in starts]
    assert desk(" && ".join([command("swarm fleet make"), "swarm fleet check", *copies]), "made"), site.told()
    for robot, (x, y) in starts.items():
        base = f"python3 {ROOT}/test/dds/base.py {robot} {x} {y} track"
        site.start(robot, f". {PREFIX}/setup.sh && exec {ON_BOARD} {base}", f"{robot}_base")
        unit = (site.folder / robot / "mission/swarm.service").read_text()
        service = f"env RUNTIME_DIRECTORY=$HOME {re.findall('ExecStart=(.*)', unit)[0]}"
        site.start(robot, f"exec {service if robot == first else command('sh mission/start')}", robot)

    until(lambda: desk(command("swarm preflight"), "preflight"))
    assert "from source" not in site.log("preflight").read_text()
    assert desk(command("swarm command arm"), "arm"), site.told()
    until(all_are_done)
    tracks = [site.track(robot) for robot in starts]
    assert all(any(has_served(track, task) for track in tracks) for task in world["tasks"])
    assert nearest(tracks) > 2.0 * max(vehicle["radius_m"] for vehicle in world["vehicles"].values())
    for robot in starts:  # as systemd stops a unit: only `ros2 launch` gets the signal
        site.processes[robot].send_signal(signal.SIGINT)
        assert site.processes[robot].wait(PATIENCE_S) == 0, site.told()


def test_the_workspace_simulates_a_world(home: Path) -> None:
    simulation = block(PAGE, "swarm.launch.py").strip()
    typed(home, f"cd ~/ws && . install/setup.sh\n{simulation} robots:=3 pace:=fast out:=run")
    assert json.loads((home / "ws/run/verdict.json").read_text())["held"]
