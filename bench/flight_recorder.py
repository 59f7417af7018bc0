"""CPU time and disk space of the flight recorder, on real nodes with ten neighbours each.

Eleven rovers with signed frames and a replicated log drive across a room, at 20 Hz. Every second node
records, and in a second run the others do, so that both groups see the same load. CPU time is that of all threads.
In the case with scanners, two robots have one and are compared: eleven would saturate two cores.
"""

from __future__ import annotations

import argparse
import cmath
import io
import json
import math
import os
import signal
import subprocess
import sys
import time
from array import array
from collections.abc import Callable, Iterator
from contextlib import contextmanager, redirect_stdout
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import numpy as np

from swarm_consensus.cli import main as swarm
from swarm_consensus.cli.parser import seconds
from swarm_consensus.flight_record.reader import read_sessions
from swarm_consensus.flight_record.replay import replay

ROOM = (10.0, 8.0)  # m, from the centre to the walls
RATE = 20
BEAMS = 360
PATIENCE_S = 120.0
MOST = 0.10  # of a node's CPU time


def world(count: int, scanner: bool, **keys: Any) -> dict[str, Any]:
    vehicles = ["seeing" if scanner and number < 2 else "turtlebot" for number in range(count)]
    return {
        "file_version": 1,
        "name": "yard",
        "bounds_m": [[-ROOM[0], -ROOM[1]], list(ROOM)],
        "radio": {"range_m": 60},
        "control": {"starts": "anywhere", "rate_hz": RATE},
        "vehicles": {"seeing": {"kind": "rover", "like": "turtlebot", "scanner": {}}},
        "robots": [{"name": f"rover_{number}", "vehicle": vehicle} for number, vehicle in enumerate(vehicles)],
        "security": {"seal": "identity"},
        "agreement": {},
        "mission": {"behaviour": "go_to", "goal_m": [7, 0]},
        "duration_s": 60,
    } | keys


class Yard:
    """Robot nodes in their own processes, started from fleet folders, and ideal bases for them in this process."""

    def __init__(self, described: dict[str, Any], folder: Path) -> None:
        from diagnostic_msgs.msg import DiagnosticArray  # noqa: PLC0415 - ROS is optional
        from geometry_msgs.msg import TwistStamped  # noqa: PLC0415
        from nav_msgs.msg import Odometry  # noqa: PLC0415
        from rclpy.experimental import EventsExecutor  # noqa: PLC0415
        from rclpy.node import Node  # noqa: PLC0415
        from sensor_msgs.msg import LaserScan  # noqa: PLC0415

        self.folder, self.names = folder, [robot["name"] for robot in described["robots"]]
        (folder / "site.yaml").write_text(json.dumps(described))
        with redirect_stdout(io.StringIO()):
            assert swarm(["fleet", "make", str(folder / "site.yaml"), "--out", str(folder / "fleet")]) == 0
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self.statuses: dict[str, dict[str, str]] = {name: {} for name in self.names}
        self.places = {name: complex(-7 + 2 * (at // 4), -3 + 2 * (at % 4)) for at, name in enumerate(self.names)}
        self._headings = dict.fromkeys(self.names, 0.0)
        self._commands = dict.fromkeys(self.names, (0.0, 0.0, -math.inf))  # m/s, rad/s, and when it came
        self._steps, self._rng = 0, np.random.default_rng(0)
        node = self.node = Node("bases", start_parameter_services=False)
        self._odom = {name: node.create_publisher(Odometry, f"/{name}/odom", 10) for name in self.names}
        scanning = [robot["name"] for robot in described["robots"] if robot["vehicle"] == "seeing"]
        self._scan = {name: node.create_publisher(LaserScan, f"/{name}/scan", 10) for name in scanning}
        for name in self.names:
            node.create_subscription(TwistStamped, f"/{name}/cmd_vel", partial(self._on_command, name), 10)
            node.create_subscription(DiagnosticArray, f"/{name}/status", partial(self._on_status, name), 10)
        node.create_timer(1.0 / RATE, self._step)
        self._executor = EventsExecutor()
        self._executor.add_node(node)

    def start(self, name: str, *parameters: str) -> None:
        """Start a node as the start script of its fleet folder does."""
        home = self.folder / "fleet" / name
        given = [f"scenario:={home}/world.yaml", f"keys:={home}/keys", *parameters]
        command = [sys.executable, "-m", "swarm_consensus.ros.robot.robot_node", "--ros-args", "-r", f"__ns:=/{name}"]
        command += ["-r", "tx:=/swarm/air", "-r", "rx:=/swarm/air", *(word for one in given for word in ("-p", one))]
        self.statuses[name] = {}
        with (self.folder / f"{name}.log").open("ab") as log:
            self.processes[name] = subprocess.Popen(command, stdout=log, stderr=log)

    def records(self, name: str) -> Path:
        return self.folder / "fleet" / name / "facts" / f"{name}.flights"

    def until(self, holds: Callable[[], object], limit: float = PATIENCE_S) -> None:
        """Run the bases until a condition holds."""
        from rclpy.task import Future  # noqa: PLC0415

        end = time.monotonic() + limit
        while not holds():
            assert time.monotonic() < end, "".join(log.read_text()[-1500:] for log in self.folder.glob("*.log"))
            self._executor.spin_until_future_complete(Future(), timeout_sec=0.05)

    def moves(self, *names: str) -> None:
        """Wait until these robots have each gone 0.1 m."""
        before = dict(self.places)
        self.until(lambda: all(abs(self.places[name] - before[name]) > 0.1 for name in names))

    def stop(self, *names: str, number: int = signal.SIGINT) -> None:
        """Signal nodes and wait for their exit."""
        processes = [self.processes[name] for name in names]
        for process in processes:
            process.send_signal(number)
        self.until(lambda: all(each.poll() is not None for each in processes))

    def close(self) -> None:
        for process in self.processes.values():
            process.kill()
            process.wait()
        self._executor.shutdown()
        self.node.destroy_node()

    def _on_command(self, name: str, message: Any) -> None:
        self._commands[name] = (message.twist.linear.x, message.twist.angular.z, time.monotonic())

    def _on_status(self, name: str, message: Any) -> None:
        self.statuses[name] = {pair.key: pair.value for pair in message.status[0].values}

    def _step(self) -> None:
        self._steps += 1
        stamp = self.node.get_clock().now().to_msg()
        for name, publisher in self._odom.items():
            forward, turn, told = self._commands[name]
            forward, turn = (forward, turn) if time.monotonic() - told < 0.25 else (0.0, 0.0)
            heading = self._headings[name] = self._headings[name] + turn / RATE
            place = self.places[name] = self.places[name] + cmath.rect(forward / RATE, heading)
            message = publisher.msg_type()
            message.header.stamp, message.header.frame_id = stamp, "map"
            pose, twist = message.pose.pose, message.twist.twist
            pose.position.x, pose.position.y = place.real, place.imag
            pose.orientation.z, pose.orientation.w = math.sin(heading / 2.0), math.cos(heading / 2.0)
            twist.linear.x, twist.angular.z = forward, turn
            publisher.publish(message)
            if name in self._scan and self._steps % 2:
                self._send_scan(name, stamp)

    def _send_scan(self, name: str, stamp: Any) -> None:
        """Publish the distances to the room's walls, with noise, which does not compress."""
        place, step = self.places[name], math.tau / BEAMS
        beams = np.exp(1j * (self._headings[name] - math.pi + step * np.arange(BEAMS) + 1e-9))
        across = (np.copysign(ROOM[0], beams.real) - place.real) / beams.real
        ranges = np.minimum(across, (np.copysign(ROOM[1], beams.imag) - place.imag) / beams.imag)
        ranges = np.where(ranges < 12.0, ranges + self._rng.normal(0.0, 0.005, BEAMS), np.inf)
        message = self._scan[name].msg_type(angle_min=-math.pi, angle_max=math.pi - step, angle_increment=step)
        message.header.stamp, message.header.frame_id = stamp, f"{name}/base_link"
        message.range_min, message.range_max, message.ranges = 0.05, 12.0, array("f", ranges.tolist())
        self._scan[name].publish(message)


@contextmanager
def yard(described: dict[str, Any], folder: Path) -> Iterator[Yard]:
    """Yield a `Yard` in an unused ROS domain on this machine."""
    from swarm_consensus.ros.environment import local_domain  # noqa: PLC0415 - ROS is optional
    from swarm_consensus.ros.executor import session  # noqa: PLC0415

    with local_domain(inputs=True), session():
        made = Yard(described, folder)
        try:
            yield made
        finally:
            made.close()


def cpu_seconds(process: subprocess.Popen[bytes]) -> float:
    """Return the CPU time of a process's threads."""
    return sum(int(file.read_text().split()[0]) for file in Path(f"/proc/{process.pid}/task").glob("*/schedstat")) / 1e9


def stored_bytes(folder: Path) -> int:
    return sum(file.stat().st_size for file in folder.rglob("*.flight"))


def measure(count: int, scanner: bool, duration: float, half: int) -> tuple[list[float], list[float], list[float]]:
    """Return the CPU share of each node without and with the recorder, and the bytes per second of each record."""
    with TemporaryDirectory() as folder, yard(world(count, scanner), Path(folder)) as site:
        compared = site.names[:2] if scanner else site.names
        recorded = compared[half::2]
        for name in site.names:
            site.start(name, f"record:={str(name in recorded).lower()}")
        site.moves(*site.names)
        cpu = {name: cpu_seconds(process) for name, process in site.processes.items()}
        sizes, began = {name: stored_bytes(site.records(name)) for name in recorded}, time.monotonic()
        site.until(lambda: time.monotonic() - began > duration, 2 * duration)
        took = time.monotonic() - began
        shares = {name: (cpu_seconds(process) - cpu[name]) / took for name, process in site.processes.items()}
        rates = [(stored_bytes(site.records(name)) - sizes[name]) / took for name in recorded]
        site.stop(*site.names)
        result = replay(read_sessions(site.records(recorded[0]))[0][0])
        assert result.ended, result
        assert not result.frames, result
        if (ran := result.ticks / (result.elapsed * RATE)) < 0.95:
            print(f"note: {recorded[0]} ran only {ran:.0%} of its ticks; use a quiet computer, or fewer --robots")
    return [shares[name] for name in compared if name not in recorded], [shares[name] for name in recorded], rates


def main() -> int:
    """Print the recorder's cost without and with a scanner. The exit status is 1 if it exceeds 10 %."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--duration", type=seconds, default=30.0, help="of each of the four runs, s (default: 30)")
    parser.add_argument("--robots", type=int, choices=range(2, 17), default=11, metavar="N", help="default: 11")
    given = parser.parse_args()
    os.environ.setdefault("OPENBLAS_NUM_THREADS", "1")
    worst = 0.0
    print("scanner    CPU alone  recording    cost    MB/h")
    for scanner in (False, True):
        runs = [measure(given.robots, scanner, given.duration, half) for half in (0, 1)]
        off, on, rate = (float(np.mean([*first, *second])) for first, second in zip(*runs, strict=True))
        # the geometric mean cancels differences between the two groups, and between the two runs
        cost = math.sqrt(math.prod(np.mean(recorded) / np.mean(plain) for plain, recorded, _ in runs)) - 1.0
        worst, label = max(worst, cost), f"{BEAMS} beams" if scanner else "none"
        print(f"{label:10} {off:9.2%} {on:10.2%} {cost:+7.1%} {rate * 3600 / 1e6:7.0f}", flush=True)
    return int(worst > MOST)


if __name__ == "__main__":
    sys.exit(main())
