"""One computer runs the README's fleet. The other runs the README's simulation, and a process that has no key.

Each is a network namespace. The simulation has the robots' names, and the environment that a ROS distribution sets up.
"""

from __future__ import annotations

import math
import re
import shutil
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing
from pathlib import Path

import pytest
import yaml
from dds.lab import Lab, LabError
from dds.machines import DESK, ON_BOARD, PATIENCE_S, ROOT, Site

from swarm_consensus.scenario.placement import placed_roster
from swarm_consensus.scenario.reading.find import load

README = (ROOT / "README.md").read_text(encoding="utf-8")
(SITE,) = re.findall(r"^```yaml\n(# site.yaml.*?)^```$", README, re.M | re.S)
STARTS = {robot["name"]: robot["position_m"] for robot in yaml.safe_load(SITE)["robots"]}
# The same without a log, where each robot has somewhere to go.
GOALS = "{behaviour: go_to, goals_m: {bot_1: [7, 3], bot_2: [3.5, 3], bot_3: [3.2, 5.5]}}\nduration_s: 30\n"
WITHOUT_LOG = SITE[: SITE.index("{behaviour: tasks}")] + GOALS
ROBOTS = "robots"  # the computer; its address follows
ADDRESS = "10.77.0.2"
DOMAIN = "ROS_DOMAIN_ID=5"
STILL_S = 3.0
VISITOR = Path(__file__).with_name("keyless_visitor.py")


def command(start: str) -> str:
    return re.findall(rf"^({re.escape(start)}.*?) *(?:#.*)?$", README, re.M)[0]


@pytest.fixture
def site(tmp_path: Path) -> Iterator[Site]:
    with ExitStack() as stack:
        try:
            lab = stack.enter_context(closing(Lab([DESK, ROBOTS])))
        except LabError as error:
            pytest.skip(f"no network namespaces here: {error}")
        yield stack.enter_context(closing(Site(lab, tmp_path, [ROBOTS])))


def track(site: Site, robot: str) -> list[tuple[float, ...]]:
    """Return a base's true poses so far: Unix time, x and y."""
    path = site.folder / ROBOTS / f"{robot}.track"
    return [tuple(map(float, line.split())) for line in path.read_text().split("\n")[:-1]] if path.exists() else []


def travelled(site: Site, since: float = 0.0) -> float:
    """Return how far the robot that has moved most has got from its place at a Unix time, m."""
    tracks = [[pose[1:] for pose in track(site, robot) if pose[0] >= since] for robot in STARTS]
    return max([math.dist(each[0], place) for each in tracks for place in each], default=0.0)


@pytest.mark.release
@pytest.mark.parametrize("world", [SITE, WITHOUT_LOG], ids=["readme", "without_log"])
def test_no_wheel_turns_until_the_administrator_arms_and_one_command_halts_all(site: Site, world: str) -> None:
    def desk(commands: str, name: str) -> bool:
        site.log(name).unlink(missing_ok=True)
        return site.do(DESK, f"export {DOMAIN} && {commands}", name) == 0

    def until(holds: Callable[[], bool]) -> None:
        end = time.monotonic() + PATIENCE_S
        while not holds():
            assert time.monotonic() < end, site.told()
            time.sleep(0.1)

    def intrude() -> None:
        """Run the simulations and the visitor, who knows the robots' address, and has made keys of its own."""
        visitor = f"ROS_STATIC_PEERS={ADDRESS} python3 {VISITOR} {' '.join(STARTS)}"
        assert desk(visitor, "visitor"), site.told()
        assert desk("swarm fleet make site.yaml --out forged", "forged"), site.told()
        for order in ("arm", "resume"):
            assert not desk(f"cd forged && swarm command {order} --wait 2", "forged"), site.told()

    def simulate() -> None:
        assert desk(f"{command('swarm run site.yaml')} --transport dds --pace realtime --duration 6 || true", "run")
        assert "Run folder" in site.log("run").read_text(), site.told()  # 6 s are too short for its verdict to hold
        if shutil.which("ros2"):
            launch = command("ros2 launch swarm_consensus swarm").rpartition("=")[0]
            assert desk(f"{launch}=site.yaml duration:=6 out:=launched || true", "launch")
            assert (site.folder / DESK / "launched/verdict.json").exists(), site.told()

    (site.folder / DESK / "site.yaml").write_text(world)
    shutil.copytree(ROOT / "examples/maps", site.folder / DESK / "examples/maps")
    assert desk(command("swarm fleet make"), "make"), site.told()
    for robot, (x, y) in STARTS.items():
        shutil.copytree(site.folder / DESK / "fleet" / robot, site.folder / ROBOTS / robot)
        base = f"python3 {ROOT}/test/dds/base.py {robot} {x} {y} {robot}.track"
        site.start(ROBOTS, f"exec env {DOMAIN} {ON_BOARD} {base}", f"{robot}_base")
        site.start(ROBOTS, f"exec env {DOMAIN} sh {robot}/start", robot)
    until(lambda: desk(command("swarm preflight"), "preflight"))

    simulate()
    intrude()
    assert travelled(site) == 0.0

    assert desk(command("swarm command arm"), "arm"), site.told()
    until(lambda: travelled(site) > 0.1)
    assert desk(command("swarm command halt"), "halt"), site.told()
    halted = time.time()
    # The setpoints stand from now on, and each vehicle is within its tracking bound of its own.
    reach = placed_roster(load(site.folder / DESK / "fleet/ground-station/world.yaml"))[0].model.reach
    intrude()
    until(lambda: all(track(site, robot)[-1][0] > halted + STILL_S for robot in STARTS))
    assert travelled(site, halted) <= reach

    assert desk("swarm command resume", "resume"), site.told()  # so they stood for the halt, with work left
    until(lambda: travelled(site, halted) > 2.0 * reach)
