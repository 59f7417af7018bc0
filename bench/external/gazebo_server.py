"""Gazebo's server, stepped over a pipe for gazebo.py. It runs in Gazebo's own Python, which has the module gz.sim8.

Arguments: the SDF file, the physics steps per tick, and the robots' names. Each input line is a JSON list with each
robot's speed and yaw rate. They take effect half a tick late, as if they had passed a network and a driver. The reply
lists, for each robot, its true state, its wheel odometry (x, y, yaw, speed, yaw rate) and the models that it touched.
"""

from __future__ import annotations

import json
import math
import os
import sys
from functools import partial
from importlib import import_module
from queue import SimpleQueue

from swarm_consensus.run.gazebo.messages import TWIST, _part, _parts, read_odometry, write_twist
from swarm_consensus.run.gazebo.transport import GazeboNode

PATIENCE_S = 60.0  # for a message from Gazebo's publishing thread


def read_contacts(data: bytes) -> set[str]:
    """Return the names of all models in a gz.msgs.Contacts."""
    collisions = (_part(contact, side) for contact in _parts(data, 2) for side in (2, 3))
    return {_part(collision, 3).decode().partition("::")[0] for collision in collisions}


def newest(queue: SimpleQueue[bytes], steps: int) -> list[float]:
    """Return the planar state in the last of the next `steps` odometry messages."""
    odometry = read_odometry([queue.get(timeout=PATIENCE_S) for _ in range(steps)][-1])
    x, y, z, w = odometry.orientation
    yaw = math.atan2(2.0 * (w * z + x * y), 1.0 - 2.0 * (y * y + z * z))
    return [*odometry.position[:2], yaw, odometry.linear[0], odometry.angular[2]]


def serve(sdf: str, steps: int, names: list[str]) -> None:
    """Answer each line of standard input, until it ends."""
    replies = os.fdopen(os.dup(1), "w", buffering=1)
    os.dup2(2, 1)  # Gazebo logs to standard output
    sim = import_module("gz.sim8")
    config = sim.ServerConfig()
    config.set_sdf_file(sdf)
    server, transport = sim.Server(config), GazeboNode()
    drives = [transport.advertise(f"/{name}/cmd_vel", TWIST) for name in names]
    queues: list[list[SimpleQueue[bytes]]] = [[SimpleQueue(), SimpleQueue()] for _ in names]
    touched: list[set[str]] = [set() for _ in names]
    server.run(True, 2 * steps, False)  # the robots settle on their wheels, and odometry starts
    for name, (true, wheels), others in zip(names, queues, touched, strict=True):
        transport.subscribe(f"/{name}/odom", true.put)
        transport.subscribe(f"/{name}/wheels", wheels.put)
        transport.subscribe(f"/{name}/contacts", partial(lambda into, data: into.update(read_contacts(data)), others))
    for line in sys.stdin:
        server.run(True, steps // 2, False)
        for drive, command in zip(drives, json.loads(line), strict=True):
            drive(write_twist(*command))
        server.run(True, steps - steps // 2, False)
        states = [[newest(queue, steps) for queue in pair] for pair in queues]
        replies.write(json.dumps([[*state, sorted(others)] for state, others in zip(states, touched, strict=True)]))
        replies.write("\n")
    os._exit(0)  # Gazebo's threads may call back into Python while it shuts down


if __name__ == "__main__":
    serve(sys.argv[1], int(sys.argv[2]), sys.argv[3:])
