"""Makes the same requests of Nav2's real servers and of their stand-in, and reports what the robot has done.

As a program, it starts the real servers and a rover in its own network namespace, and prints the report as JSON.
"""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
import time
from importlib import import_module
from pathlib import Path

import numpy as np
from geometry_msgs.msg import Twist

from swarm_consensus.robot.destination import Destination
from swarm_consensus.ros.nav2.action_channel import ActionChannel
from swarm_consensus.ros.nav2.goals import GoalWriter
from swarm_consensus.ros.nav2.server_watch import ServerWatch
from swarm_consensus.safety.settings.corridor import ApproachCorridor

START = (-5.0, 0.0)  # m; the rover faces east, along a free line
PERIOD = 0.05  # s
_PATIENCE = 1200  # periods


class Requests:
    """`step(is_held)` lets a period pass, and returns the time, the rover's x and Nav2's last forward speed or None."""

    def __init__(self, node, step, deactivate, prefix):
        actions = import_module("nav2_msgs.action")
        self._step, self._deactivate, self._writer = step, deactivate, GoalWriter(actions, "map")
        self._time, self._x, _ = step(False)
        self._follow = ActionChannel(node, actions.FollowPath, f"{prefix}/follow_path")
        self._dock = ActionChannel(node, actions.DockRobot, f"{prefix}/dock_robot")
        self._undock = ActionChannel(node, actions.UndockRobot, f"{prefix}/undock_robot")
        self._watches = [ServerWatch(node, f"{prefix}/{e}_server", self._time) for e in ("controller", "docking")]
        self._limits = node.create_publisher(import_module("nav2_msgs.msg").SpeedLimit, f"{prefix}/speed_limit", 1)

    def _run(self, periods, until=lambda: None, is_held=False):
        """Return what `until` has returned, the duration and the speeds."""
        began, speeds = self._time, []
        for number in range(periods):
            self._time, self._x, speed = self._step(is_held)
            speeds += [abs(speed)] if speed is not None else []
            if number % 10 == 9:
                for watch in self._watches:
                    watch.look(self._time)
                for channel in (self._follow, self._dock, self._undock):
                    channel.look()
            if found := until():
                break
        return found, self._time - began, speeds

    def _path(self, length, parameters=None):
        parameters = self._watches[0].parameters if parameters is None else parameters
        self._follow.send(self._writer.follow_path(np.array([(self._x, 0.0), (self._x + length, 0.0)]), parameters))

    def _outcome(self, channel, is_held=False):
        (has_succeeded, code), seconds, speeds = self._run(_PATIENCE, channel.poll, is_held)
        self._run(20)
        return {"outcome": "succeeded" if has_succeeded else code, "s": seconds, "m/s": max(speeds, default=0.0)}

    def report(self):
        channels, watches = (self._follow, self._dock, self._undock), self._watches
        self._run(_PATIENCE, lambda: all(e.is_ready for e in channels) and all(e.parameters for e in watches))
        self._run(40)
        found = {"parameters": {"m/s": watches[1].parameters["controller.v_linear_max"]}}
        found |= self._following() | self._docking()
        self._deactivate()
        self._run(_PATIENCE, lambda: watches[0].trouble)
        self._path(1.0)
        return found | {"inactive": self._outcome(self._follow) | {"trouble": watches[0].trouble}}

    def _following(self):
        self._path(1.0, {})
        found, start = {"no goal checker": self._outcome(self._follow)}, self._x
        self._path(1.5)
        found["path"] = self._outcome(self._follow) | {"m": self._x - start}
        for _ in range(3):  # a new path does not restart the progress checker
            self._path(3.0)
            self._run(40, self._follow.poll, is_held=True)
        found["held"] = self._outcome(self._follow, is_held=True)
        self._path(3.0)
        for limit in (0.2, 0.6, 0.0):
            self._limits.publish(self._limits.msg_type(percentage=False, speed_limit=limit))
            found[f"limit {limit}"] = {"m/s": self._run(30, self._follow.poll, is_held=True)[2][-1]}
        self._follow.cancel()
        self._run(50, is_held=True)
        return found | {"cancelled": {"m/s": max(self._run(20)[2], default=0.0)}}

    def _docking(self):
        x = self._x + 0.7
        place = Destination(np.array((x, 0.0, 0.0)), name="shelf", corridor=ApproachCorridor(x, 0.0, 0.0, 0.7))
        self._dock.send(self._writer.dock_robot(place, by_name=True))
        found = {"unknown dock": self._outcome(self._dock)}
        self._dock.send(self._writer.dock_robot(place, by_name=False))
        found["held dock"] = self._outcome(self._dock, is_held=True)
        self._dock.send(self._writer.dock_robot(place, by_name=False))
        found["dock"] = self._outcome(self._dock) | {"m": self._x - x}
        self._undock.send(self._writer.undock_robot())
        return found | {"undock": self._outcome(self._undock) | {"m": self._x - x}}


def stand_in_report():
    from nav2_stand_in import NAMESPACE, StandInNode

    node, commands, pose = StandInNode(), [], [*START, 0.0]
    node.create_subscription(Twist, "cmd_vel_in", commands.append, 1)

    def step(is_held):
        node.advance(node.time + PERIOD, tuple(pose))
        speed = commands.pop().linear.x if commands else None
        pose[0] += PERIOD * (speed or 0.0) * (not is_held)
        return node.time, pose[0], speed

    return Requests(node, step, lambda: setattr(node.servers, "state", "inactive"), NAMESPACE).report()


def real_report(folder):
    """Nav2 runs without a namespace."""
    import rclpy
    from dds.nav2_robot import rover
    from lifecycle_msgs.msg import Transition
    from lifecycle_msgs.srv import ChangeState
    from rclpy.task import Future

    rclpy.init()
    node, commands, executor = rover.Rover("r0", complex(*START), folder / "track"), [], rover.EventsExecutor()
    node.create_subscription(Twist, "cmd_vel_in", commands.append, 1)
    base, life = (
        node.create_publisher(Twist, "cmd_vel", 1),
        node.create_client(ChangeState, "/controller_server/change_state"),
    )
    executor.add_node(node)

    def step(is_held):
        executor.spin_until_future_complete(Future(), timeout_sec=PERIOD)
        command, commands[:] = commands[-1] if commands else None, []
        if command is not None and not is_held:
            base.publish(command)
        return time.monotonic(), node.here.real, command and command.linear.x

    def deactivate():
        life.call_async(ChangeState.Request(transition=Transition(id=Transition.TRANSITION_DEACTIVATE)))

    words = [sys.executable, Path(rover.__file__).with_name("start.py"), "robot:=r0", "namespace:=/"]
    with (folder / "nav2.log").open("w") as log, subprocess.Popen(words, stdout=log, stderr=log) as nav2:
        try:
            return Requests(node, step, deactivate, "").report()
        finally:
            os.killpg(nav2.pid, signal.SIGKILL)


if __name__ == "__main__":
    print(json.dumps(real_report(Path(sys.argv[1]))))
