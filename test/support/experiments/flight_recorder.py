"""Real nodes that drive across a room and record their flights.

See ``bench/timing/flight_recorder.py``.
"""

from __future__ import annotations

import cmath
import io
import json
import math
import signal
import subprocess
import sys
import time
from array import array
from collections.abc import Callable, Iterator
from contextlib import contextmanager, redirect_stdout
from functools import partial
from pathlib import Path
from typing import Any

import numpy as np

from swarm_consensus.cli import main as swarm

ROOM = (10.0, 8.0)  # m, from the centre to the walls
RATE = 20
BEAMS = 360
PATIENCE_S = 120.0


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
        "armed": True,
        "mission": {"behaviour": "go_to", "goal_m": [7, 0]},
        "duration_s": 60,
    } | keys


class Yard:
    """Robot nodes in their own processes, started from fleet folders, and ideal bases for them in this process."""

    def __init__(self, described: dict[str, Any], folder: Path) -> None:
        from diagnostic_msgs.msg import DiagnosticArray
        from geometry_msgs.msg import TwistStamped
        from nav_msgs.msg import Odometry
        from rclpy.experimental import EventsExecutor
        from rclpy.node import Node
        from sensor_msgs.msg import LaserScan

        self.folder, self.names = folder, [robot["name"] for robot in described["robots"]]
        (folder / "site.yaml").write_text(json.dumps(described))
        with redirect_stdout(io.StringIO()):
            assert swarm(["fleet", "make", str(folder / "site.yaml"), "--out", str(folder / "fleet")]) == 0
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self.statuses: dict[str, dict[str, str]] = {name: {} for name in self.names}
        self.places = {name: complex(-7 + 2 * (at // 4), -3 + 2 * (at % 4)) for at, name in enumerate(self.names)}
        self.odom_origin: complex | None = None  # m; with one, odometry is in the frame `odom`, which begins there
        self.sensor = ("", 0.0)  # the frame that odometry describes, and how far it is ahead of the body, m
        self.headings = dict.fromkeys(self.names, 0.0)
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
        from rclpy.task import Future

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
            heading = self.headings[name] = self.headings[name] + turn / RATE
            place = self.places[name] = self.places[name] + cmath.rect(forward / RATE, heading)
            message = publisher.msg_type()
            message.header.stamp, message.header.frame_id = stamp, "map" if self.odom_origin is None else "odom"
            message.child_frame_id, ahead = self.sensor
            place += cmath.rect(ahead, heading) - (self.odom_origin or 0)
            pose, twist = message.pose.pose, message.twist.twist
            pose.position.x, pose.position.y = place.real, place.imag
            pose.orientation.z, pose.orientation.w = math.sin(heading / 2.0), math.cos(heading / 2.0)
            twist.linear.x, twist.linear.y, twist.angular.z = forward, ahead * turn, turn
            publisher.publish(message)
            if name in self._scan and self._steps % 2:
                self._send_scan(name, stamp)

    def _send_scan(self, name: str, stamp: Any) -> None:
        """Publish the distances to the room's walls, with noise, which does not compress."""
        place, step = self.places[name], math.tau / BEAMS
        beams = np.exp(1j * (self.headings[name] - math.pi + step * np.arange(BEAMS) + 1e-9))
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
    from swarm_consensus.ros.environment import local_domain
    from swarm_consensus.ros.executor import session

    with local_domain(inputs=True), session():
        made = Yard(described, folder)
        try:
            yield made
        finally:
            made.close()
