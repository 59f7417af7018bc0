"""The steps of docs/flying.md on real autopilot programs, through the ROS nodes and in real time."""

from __future__ import annotations

import math
import re
import time
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import yaml

from sitl.observer import Observer
from sitl.programs import FIRST, Judge, Sitl
from sitl.px4 import Px4

GUIDE = Path(__file__).resolve().parents[3] / "docs" / "flying.md"
MISSION_S = 20.0
AWAY = 8.0  # m, distance from its pad that each drone must reach in that time


def guide_world(kind: type[Sitl], count: int) -> dict[str, Any]:
    """Return the first world of the guide, with its row of drones continued westwards and the autopilot's preset."""
    text = re.findall(r"```yaml\n(.*?)```", GUIDE.read_text(), re.DOTALL)[0]
    world: dict[str, Any] = yaml.safe_load(text.replace("copter_450", "px4_quad") if kind is Px4 else text)
    robots = world["robots"]
    (x, y, z), spacing = robots[0]["position_m"], robots[1]["position_m"][0] - robots[0]["position_m"][0]
    for i in range(2, count):
        robots.append(robots[0] | {"name": f"drone_{i + 1}", "position_m": [x - (i - 1) * spacing, y, z]})
    return world


class Site:
    """The autopilots, one launch for each, and an operator who watches the robots' status."""

    def __init__(self, stack: ExitStack, folder: Path, kind: type[Sitl], count: int) -> None:
        world = guide_world(kind, count)
        (folder / "site.yaml").write_text(yaml.safe_dump(world, sort_keys=False, default_flow_style=None))
        names = [robot["name"] for robot in world["robots"]]
        self.pads = [robot["position_m"] for robot in world["robots"]]
        programs = []
        for i, name in enumerate(names):
            programs.append(kind(FIRST + i, self.pads[i][:2], folder / name, {}, False))
            stack.callback(programs[i].close)
        self.judge = Judge(programs)
        self._observer = Observer(stack, folder, names, self.judge)
        self.swarm("check site.yaml")
        for name in (*names, "ada"):
            self.swarm(f"keys new {name}")
        for name, program in zip(names, programs, strict=True):
            arguments = f"robot:={name} scenario:=site.yaml driver:=mavlink connection:={program.connection}"
            launch = f"ros2 launch swarm_consensus robot.launch.py {arguments} configure:=true"
            self._observer.start(launch, f"{name}.log")

    def swarm(self, words: str) -> None:
        """Run a ``swarm`` subcommand, which must succeed."""
        self.judge.expect(self._observer.run(f"swarm {words}"), f"swarm {words} failed")

    def order(self, order: str) -> None:
        """Give an order as the operator."""
        self.judge.ordered = order == "arm"
        self.swarm(f"command {order} --operator ada --scenario site.yaml")

    def sortie(self) -> None:
        """Arm, follow the mission and return."""
        judge, observer = self.judge, self._observer
        observer.wait(120, lambda: observer.all_in("ready", "landed"), "not all are ready")
        self.swarm("preflight site.yaml")
        self.order("arm")
        judge.note("take_off_s", observer.wait(60, lambda: observer.all_in("in_swarm"), "not all took off"))
        observer.wait(MISSION_S)
        away = min(math.dist(each.position[:2], pad[:2]) for each, pad in zip(judge.programs, self.pads, strict=True))
        judge.expect(away > AWAY, "a drone did not follow the mission")
        self.order("home")
        judge.note("home_s", observer.wait(120, judge.landed, "not all landed"))
        judge.note("from_pad_m", judge.farthest(self.pads))


def two_sorties(stack: ExitStack, folder: Path, kind: type[Sitl], count: int) -> Judge:
    """Go from power-on through two sorties, without a restart between them."""
    site = Site(stack, folder, kind, count)
    judge = site.judge
    try:
        site.sortie()
        clocks, began = [program.clock for program in judge.programs], time.monotonic()
        site.sortie()
        slowest = min(program.clock - clock for program, clock in zip(judge.programs, clocks, strict=True))
        judge.note("real_time_factor", slowest / (time.monotonic() - began))
    except TimeoutError as error:
        judge.expect(False, str(error))
    return judge
