"""Three real nodes deliver on `nav2_site`, each with its own real Nav2 and network namespace.

It needs root, iproute2, and the install prefix of Nav2 in ``SWARM_NAV2``; see CONTRIBUTING.md.
"""

from __future__ import annotations

import os
import signal
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from itertools import combinations
from pathlib import Path
from typing import NamedTuple

import numpy as np
import shapely

from experiments.links import LINKS, SCRIPTS, WiredFleet, wired
from experiments.nav2_site import DOOR, RADIUS, SLOW_ZONE, STARTS, WALLS, nav2_site
from swarm_consensus.ros.environment import on_board_variables

EXECUTOR = SCRIPTS.parents[1] / "examples" / "task_executor.py"
ROBOT = SCRIPTS / "nav2_robot"
LOCAL = {"ROS_AUTOMATIC_DISCOVERY_RANGE": "LOCALHOST"}


class GroundTruth(NamedTuple):
    robot_gap: float  # m, the least between two bodies
    wall_gap: float  # m
    in_door: int  # the most robots that have overlapped it at once
    zone_speed: float  # m/s, the highest of a robot that overlaps the slow zone


class Nav2Fleet:
    def __init__(self, wired_fleet: WiredFleet) -> None:
        self.wired = wired_fleet

    def start(self, name: str) -> None:
        """Start all of a robot but its Nav2."""
        fleet, place = self.wired, [*map(str, STARTS[name]), str(self.wired.folder / f"{name}.track")]
        fleet.launch(name, f"{name}_base", [str(ROBOT / "rover.py"), name, *place], **on_board_variables({}))
        fleet.launch(name, f"executor_{name}", [str(EXECUTOR), name], **LOCAL)
        fleet.start_node(name, fleet.arguments)

    def start_nav2(self, name: str, *arguments: str) -> None:
        words = [str(ROBOT / "start.py"), f"robot:={name}", f"namespace:={name}", *arguments]
        self.wired.launch(name, f"nav2_{name}", words, **LOCAL)

    def kill_nav2(self, name: str) -> None:
        if (process := self.wired.processes.get(f"nav2_{name}")) is not None and process.returncode is None:
            with suppress(ProcessLookupError):  # it has not made its process group yet
                os.killpg(process.pid, signal.SIGKILL)
            process.kill()
            process.wait()

    def logged(self, prefix: str, text: str) -> int:
        """Return how often a text stands in the logs whose names have a prefix."""
        return sum(log.read_text().count(text) for log in self.wired.folder.glob(f"{prefix}*.log"))

    @property
    def delivered(self) -> int:
        return self.logged("executor_", "unload")

    def await_deliveries(self, count: int) -> float:
        """Wait until so many loads have arrived, and return the Unix time. Each delivery may take a while."""
        for number in range(self.delivered, count):
            self.wired.until(lambda number=number: self.delivered > number, 180.0)
        return time.time()

    def track(self, name: str) -> np.ndarray:
        """Return rows of time, x, y and speed."""
        return np.loadtxt((self.wired.folder / f"{name}.track").read_text().split("\n")[:-1])

    def ground_truth(self) -> GroundTruth:
        tracks = [self.track(name) for name in STARTS]
        times = np.arange(max(each[0, 0] for each in tracks), min(each[-1, 0] for each in tracks), 0.05)
        x, y, speed = (np.array([np.interp(times, each[:, 0], each[:, k]) for each in tracks]) for k in (1, 2, 3))
        points, walls = shapely.points(x, y), shapely.union_all([shapely.Polygon(each) for each in WALLS])
        in_door, in_zone = (shapely.dwithin(points, shapely.Polygon(each), RADIUS) for each in (DOOR, SLOW_ZONE))
        return GroundTruth(
            min(shapely.distance(one, other).min() for one, other in combinations(points, 2)) - 2.0 * RADIUS,
            shapely.distance(points, walls).min() - RADIUS,
            in_door.sum(axis=0).max(),
            np.abs(speed[in_zone]).max(initial=0.0),
        )


@contextmanager
def nav2_fleet(folder: Path, orders: int, navigation: str = "nav2", **keys: object) -> Iterator[Nav2Fleet]:
    """Yield a fleet whose robots have been started, but not their Nav2. Raises `LabError`."""
    world = nav2_site(orders, **keys)
    del world["expect"]
    with wired(folder, len(STARTS), (*LINKS["udp"], f"navigation:={navigation}"), **world) as wired_fleet:
        fleet = Nav2Fleet(wired_fleet)
        try:
            for name in STARTS:
                fleet.start(name)
            yield fleet
        finally:
            for name in STARTS:
                fleet.kill_nav2(name)
