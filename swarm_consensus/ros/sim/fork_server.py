"""Robots' processes as copies of one that has loaded what takes long: that one takes seconds to start, a copy does not.

Whoever starts this program gives it one end of a socket, by the number of the open file, and in JSON the `SharedOrders`
of all robots. Each message on the socket is a list in JSON, a robot's name and whether it comes back after a crash,
with a file for what it will write. The answer is the number of the robot's process. It is a child of the asking
process, not of this one, so that it can be waited for there, and ``ps`` and ``top`` call it by the robot's name. This
program ends with the socket.

A copy of a process has one thread, whatever the process had. Of what is loaded here only LTTng starts any, which comes
with rclpy and waits for somebody who traces. Nothing may open ROS here, and no code of the user's own may be loaded.
"""

from __future__ import annotations

import atexit
import gc
import inspect
import json
import os
import socket
import sys
import traceback
import warnings
from pathlib import Path

import msgspec
import numpy as np
from rcl_interfaces.msg import ParameterEvent
from rclpy.type_support import check_for_type_support

from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.state import Odometry, TickInput
from swarm_consensus.ros.executor import run_main, session
from swarm_consensus.ros.processes import die_with_parent, only_one
from swarm_consensus.ros.robot import robot_node
from swarm_consensus.ros.robot.robot_parameters import Pace, RobotParameters, load_agent, read_scenario
from swarm_consensus.ros.sim.simulated_robot import simulated_node
from swarm_consensus.run.disks import Disks
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.placement import place

LONGEST = 65536  # bytes, of a request


class SharedOrders(msgspec.Struct, frozen=True):
    """What all robots of a run have in common."""

    scenario: str  # path of the placed scenario
    pace: Pace
    ours: bool = False  # the scenario names no code of the user's own: it can be read once for all robots


def main() -> int:
    """Make processes until the socket ends; in each of these, be a robot."""
    die_with_parent()
    line, shared = socket.socket(fileno=int(sys.argv[1])), msgspec.json.decode(sys.argv[2], type=SharedOrders)
    scenario = prepare(shared)
    while True:
        request, files, _, _ = socket.recv_fds(line, LONGEST, 1)
        if not request:
            return 0
        if _copied(line, files[0]):
            die_with_parent()  # which is another one than before
            name, rejoin = json.loads(request)
            Path("/proc/self/comm").write_text(name)
            orders = RobotParameters(Path(shared.scenario), name, shared.pace, rejoin=rejoin, seal="simulated")
            _end(_be(orders, scenario))
        os.close(files[0])


def prepare(shared: SharedOrders) -> Scenario | None:
    """Do what every robot would do at its start; return the scenario, if that may be read here."""
    scenario = None
    if shared.ours:
        scenario = read_scenario(RobotParameters(Path(shared.scenario), "", seal="simulated"))
        _rehearse(scenario)
    for message in (*robot_node.MESSAGES, ParameterEvent):
        check_for_type_support(message)
    inspect.getmodule(sys._getframe())  # a logger asks for its caller, which looks at the file of every module once
    gc.collect()
    gc.freeze()  # so that copies share the memory of what was loaded
    return scenario


def _rehearse(scenario: Scenario) -> None:
    """Let a robot of each kind live for a tick: all others find loaded what it needed, and its map of ways."""
    configs = agent_configs(scenario, place(scenario, np.random.default_rng(0)))
    for config in {config.vehicle: config for config in configs}.values():
        agent, still = Disks().making(Agent)(config), np.zeros(3)
        here = still if config.start is None else config.start
        agent.tick(TickInput(0, Odometry(0, here, np.array([0.0, 0.0, 0.0, 1.0]), still, still), ()))
        agent.close()


def _be(orders: RobotParameters, scenario: Scenario | None) -> int:
    """Be a robot until a signal ends it; return the exit status."""

    def run(_: list[str]) -> None:
        with session([orders.robot]), only_one(orders.robot):
            agent = load_agent(orders, scenario)
            robot_node.serve(simulated_node(agent, orders.pace), agent, orders)

    try:
        return run_main(run, [])
    except Exception:
        traceback.print_exc()
        return 1


def _end(status: int) -> None:
    """End a copy without taking down what it shares with all others; LTTng would look for its threads there."""
    atexit._run_exitfuncs()
    sys.stdout.flush()
    sys.stderr.flush()
    os._exit(status)


def _copied(line: socket.socket, output: int) -> bool:
    """Make a copy of this process; True in the copy, whose parent is then the process that asked for it.

    The copy is made by a copy that ends at once. An orphan goes to its nearest ancestor that takes in such, which the
    asking process does. The pipe holds the orphan back until that has happened.
    """
    reading, writing = os.pipe()
    between = _fork()
    if between:
        os.waitpid(between, 0)
        os.close(reading)
        os.close(writing)
        return False
    if _fork():
        os._exit(0)
    os.close(writing)
    os.read(reading, 1)  # ends as the pipe does
    os.close(reading)
    os.setsid()  # Ctrl-C reaches the asking process alone
    for standard in (1, 2):
        os.dup2(output, standard)
    os.close(output)
    line.send(str(os.getpid()).encode())
    line.close()
    return True


def _fork() -> int:
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", DeprecationWarning)  # Python 3.12 warns of the threads, see above
        return os.fork()


if __name__ == "__main__":
    sys.exit(main())
