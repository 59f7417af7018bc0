"""Recorded laser scans through the robot node's input path and the constraints from scans.

The folder holds CARMEN logs, ``*.log`` or ``*.log.gz``, with corrected poses. Each scan is serialised as a LaserScan,
with Odometry before and after it. Scans are replayed 2 s apart, because not all logs have usable times.

*Escapes.* From each pose the setpoint is pushed in four directions for 1.5 s, without a further scan. A return escapes
if it was outside the clearance at first, and the setpoint then comes closer than that.

*Held-out beams.* The robot gets every second beam. The table gives the share of the other returns within 2 m that lie
in the space that it takes to be free: without memory, with its memory of the preceding scans, and after it has
also seen the held-out beams once.
"""

from __future__ import annotations

import argparse
import gzip
import math
from array import array
from collections.abc import Callable, Iterator
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import numpy as np
import shapely
from _support import store
from rich.console import Console
from rich.table import Table

from swarm_consensus.robot.messages import TickInput
from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.rules.scans.perception import Perception
from swarm_consensus.safety.span import RobotPlace
from swarm_consensus.scenario import Radio, Robot, Scanner, Scenario, Vehicle
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.placement import place
from swarm_consensus.utilities.arrays import Array

CLEARANCE, SPEED, GAIN, NEAR = 0.31, 1.0, 3.0, 2.0  # m, m/s, 1/s, m
RATE, PUSHES, PUSH_TICKS = 20, 4, 30
NO_ECHO = 80.0  # m; the logs have about 81 for "no return"
Sweep = tuple[Array, Array, Array]  # pose x, y, heading; angles; ranges


def sweeps(path: Path) -> Iterator[Sweep]:
    """Yield the scans of a log, which cover 180 degrees."""
    with (gzip.open if path.suffix == ".gz" else open)(path, "rt") as log:
        for words in (line.split() for line in log if line.startswith("FLASER")):
            count = int(words[1])
            angles = math.pi * (np.arange(count) / (count // 2 * 2) - 0.5)
            yield np.array(words[2 + count : 5 + count], float), angles, np.array(words[2 : 2 + count], float)


def returns(pose: Array, angles: Array, ranges: Array, within: float) -> Array:
    """Return the end points of the beams that are shorter than a distance, (k, 2) m, straight from the log."""
    angles, ranges = pose[2] + angles[ranges < within], ranges[ranges < within]
    points: Array = pose[:2] + ranges[:, None] * np.column_stack((np.cos(angles), np.sin(angles)))
    return points


class Replay:
    """A robot's input path and perception. It stands in for the rclpy node, with a manual clock."""

    def __init__(self, memory: float) -> None:
        from swarm_consensus.ros.qos import CLOCK  # noqa: PLC0415 - ROS is optional
        from swarm_consensus.ros.robot.inputs import FromClock  # noqa: PLC0415
        from swarm_consensus.ros.robot.scan_input import ScanInput  # noqa: PLC0415

        scanner = Scanner(field_of_view_rad=math.pi, error_m=0.02, memory_s=memory, no_return="above_max")
        scenario = Scenario(
            file_version=1,
            name="log",
            bounds_m=[[-9.0, -9.0], [9.0, 9.0]],
            radio=Radio(range_m=5.0),
            vehicles={"mine": Vehicle(kind="rover", like="rover", scanner=scanner)},
            robots=[Robot(vehicle="mine", name="robot", position_m=[0.0, 0.0])],
            duration_s=1.0,
        )
        config = replace(agent_configs(scenario, place(scenario, np.random.default_rng(0)))[0], rate=RATE)
        self.nanoseconds, self.perception = 10**18, Perception(config, NEAR)
        self._callbacks: dict[str, Callable[..., None]] = {}
        self._inputs: list[TickInput] = []
        source = FromClock(self, RATE, CLOCK, self._inputs.append, lambda: self.nanoseconds * 1e-9)
        source.scans = ScanInput(self, "robot", config.vehicle, source.frames)

    def create_subscription(self, _: type, topic: str, callback: Callable[..., None], *__: Any, **___: Any) -> None:
        self._callbacks[topic] = callback

    def create_publisher(self, *_: Any) -> None:
        pass

    def create_timer(self, _: float, callback: Callable[..., None]) -> None:
        self._callbacks["timer"] = callback

    def get_clock(self) -> Any:
        return SimpleNamespace(now=lambda: self)

    def get_logger(self) -> Any:
        return SimpleNamespace(warning=print)

    def see(self, pose: Array, angles: Array, ranges: Array, after: float = 2.0) -> None:
        """Deliver a scan, `after` s later than the last, while the robot passes the pose at 1 m/s and 1 rad/s."""
        from nav_msgs.msg import Odometry  # noqa: PLC0415
        from sensor_msgs.msg import LaserScan  # noqa: PLC0415

        stamp = self.nanoseconds + round(after * 1e9) - 50_000_000
        for shift in (-0.02, 0.03):
            x, y, heading = (pose + shift * np.array([math.cos(pose[2]), math.sin(pose[2]), 1.0])).tolist()
            odometry = Odometry()
            odometry.pose.pose.position.x, odometry.pose.pose.position.y = x, y
            turn = odometry.pose.pose.orientation
            turn.z, turn.w = math.sin(0.5 * heading), math.cos(0.5 * heading)
            self.nanoseconds = stamp + round(shift * 1e9)
            self._publish("odom", odometry, self.nanoseconds, "map")
        first, second, *_, last = angles.tolist()
        scan = LaserScan(angle_min=first, angle_max=last, angle_increment=second - first, range_max=NO_ECHO)
        scan.ranges = array("f", ranges)
        self._publish("scan", scan, stamp, "robot/base_link")
        self.nanoseconds = stamp + 50_000_000
        self._callbacks["timer"]()
        tick = self._inputs.pop()
        scans = self.perception.receive(tick.tick, tick.scans)
        if self.perception.fault is not None:
            raise SystemExit(f"a recorded scan was refused: {self.perception.fault}")
        self.perception.update(scans, RobotPlace(*pose[:2].tolist(), 0.0), CLEARANCE, 0.0)

    def _publish(self, topic: str, message: Any, stamp: int, frame: str) -> None:
        from rclpy.serialization import serialize_message  # noqa: PLC0415

        message.header.stamp.sec, message.header.stamp.nanosec = divmod(stamp, 10**9)
        message.header.frame_id = frame
        self._callbacks[topic](serialize_message(message))

    def pushed(self, start: Array, direction: float) -> Array:
        """Return the path of a setpoint that is pushed in a direction, rad, through the constraints, (k, 2) m."""
        outline, path = self.perception.outline, [start.tolist()]
        for _ in range(PUSH_TICKS):
            (x, y), constraints = path[-1], Constraints(2, SPEED)
            outline.measure(RobotPlace(x, y, 0.0), CLEARANCE + SPEED / GAIN)
            outline.keep_clear(constraints, CLEARANCE, GAIN)
            velocity = constraints.nearest(SPEED * math.cos(direction), SPEED * math.sin(direction), 0.0)
            path.append([x + velocity.x / RATE, y + velocity.y / RATE])
        return np.array(path)

    def takes_for_free(self, points: Array) -> int:
        """Count the points inside the outline."""
        outline = self.perception.outline
        corners = [(outline._xs[corner], outline._ys[corner]) for corner in range(outline._corners)]
        return int(shapely.contains_xy(shapely.Polygon(corners), *points.T).sum())


def escapes(log: list[Sweep]) -> list[str]:
    """Return the returns checked, those that escape with and without constraints, and the mean travel."""
    robot, random = Replay(10.0), np.random.default_rng(0)
    checked, escaped, travel = 0, np.zeros(2, int), []
    for pose, angles, ranges in log:
        robot.see(pose, angles, ranges)
        points = shapely.points(returns(pose, angles[ranges >= CLEARANCE], ranges[ranges >= CLEARANCE], NO_ECHO))
        for direction in (pose[2] + random.uniform(-2.0, 2.0, PUSHES)).tolist():
            end = pose[:2] + SPEED * PUSH_TICKS / RATE * np.array([math.cos(direction), math.sin(direction)])
            paths = shapely.LineString(robot.pushed(pose[:2], direction)), shapely.LineString([pose[:2], end])
            escaped += [(shapely.distance(points, path) < CLEARANCE - 1e-6).sum() for path in paths]
            checked += len(points)
            travel.append(paths[0].length)
    return [f"{checked:,}", *(f"{count:,}" for count in escaped), f"{np.mean(travel):.2f} m"]


def held_out(log: list[Sweep]) -> list[str]:
    """Return the number of held-out returns, and the share of them in free space for each kind of memory."""
    robots, count, inside = (Replay(0.0), Replay(10.0), Replay(10.0)), 0, np.zeros(3)
    for pose, angles, ranges in log:
        robots[2].see(pose, angles[1::2], ranges[1::2], 1.9)
        for robot, after in zip(robots, (2.0, 2.0, 0.1), strict=True):
            robot.see(pose, angles[::2], ranges[::2], after)
        others = np.where(ranges >= CLEARANCE, ranges, math.inf)[1:-1:2]  # the clearance is free by assumption
        points = returns(pose, angles[1:-1:2], others, NEAR)
        count += len(points)
        inside += [robot.takes_for_free(points) for robot in robots]
    return [f"{count:,}", *(f"{share:.2%}" for share in inside / max(count, 1))]


def main() -> None:
    """Run the benchmark and print its results. The exit status is 1 if a return escapes."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("folder", type=Path, nargs="?", help="with CARMEN logs")
    parser.add_argument("--scans", type=int, metavar="N", help="only the first N scans of each log (all)")
    chosen = parser.parse_args()
    if chosen.folder is None:
        print("skipped: give the folder with the laser logs")
        return
    logs = {
        path.name.partition(".")[0].removesuffix("-corrected"): list(sweeps(path))
        for path in sorted(chosen.folder.glob("*.log*"))
    }
    if not logs or not all(log[: chosen.scans] for log in logs.values()):
        parser.error(f"{chosen.folder} must hold *.log or *.log.gz files, each with FLASER lines")
    first = Table("log", "scans", "returns checked", "escaped", "without constraints", "travel")
    second = Table("log", "held-out returns", "free without memory", "with memory", "seen once")
    results = {name: escapes(log[: chosen.scans]) for name, log in logs.items()}
    rows = []
    for name, log in logs.items():
        shares = held_out(log[: chosen.scans])
        cells = (name, *results[name][:3], *shares[1:3])
        rows.append(
            dict(zip(("Log", "Returns", "Escaped", "Unfiltered", "Free, one scan", "With memory"), cells, strict=True))
        )
        first.add_row(name, str(len(log[: chosen.scans])), *results[name])
        second.add_row(name, *shares)
    Console().print(first, second)
    store(*rows)
    if any(row[1] != "0" for row in results.values()):
        raise SystemExit(1)


if __name__ == "__main__":
    main()
