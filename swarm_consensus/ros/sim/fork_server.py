"""A fork server for robot processes. It does the slow imports once, so that each robot starts quickly.

The arguments are the file descriptor of a socket and the `SharedSettings` as JSON. Each request on the socket is a JSON
list of a robot's name, its rejoin flag and how often its disk was replaced, with a file descriptor for the robot's
output. The reply is the PID of the new process.
That process becomes a child of the client, which can therefore wait for it, and ``ps`` and ``top`` show it
under the robot's name. The server exits when the socket closes.

A forked process keeps only one thread. Of the libraries loaded here only LTTng starts threads; it comes with rclpy and
waits for a tracer. The server must not initialise ROS or load user code.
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
from dataclasses import replace
from pathlib import Path

import msgspec
import numpy as np
from rcl_interfaces.msg import ParameterEvent
from rclpy.type_support import check_for_type_support

from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import Odometry, TickInput
from swarm_consensus.ros.executor import run_main, session
from swarm_consensus.ros.processes import die_with_parent, single_instance
from swarm_consensus.ros.robot import robot_node
from swarm_consensus.ros.robot.robot_parameters import Pace, RobotParameters, load_agent, read_scenario
from swarm_consensus.ros.sim.simulated_robot import simulated_node
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.disks import Disks
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.roster import MOST_ROBOTS

LONGEST = 65536  # bytes, maximum size of a request


class SharedSettings(msgspec.Struct, frozen=True):
    """Settings shared by all robots of a run."""

    scenario: str  # path of the world file with placed robots
    pace: Pace
    ours: bool = False  # the world file refers to no user code, so it can be loaded once for all robots


def main() -> int:
    """Fork a robot process for each request until the socket closes."""
    die_with_parent()
    line, shared = socket.socket(fileno=int(sys.argv[1])), msgspec.json.decode(sys.argv[2], type=SharedSettings)
    scenario = prepare(shared)
    while True:
        request, files, _, _ = socket.recv_fds(line, LONGEST, 1)
        if not request:
            return 0
        if _fork_robot(line, files[0]):
            die_with_parent()  # the parent has changed
            name, rejoin, wiped = json.loads(request)
            Path("/proc/self/comm").write_text(name)
            params = RobotParameters(Path(shared.scenario), name, shared.pace, rejoin=rejoin, seal="simulated")
            _end(_run_robot(replace(params, disk=MOST_ROBOTS * wiped) if wiped else params, scenario))
        os.close(files[0])


def prepare(shared: SharedSettings) -> Scenario | None:
    """Do the start-up work common to all robots. Return the scenario if it can be loaded here."""
    scenario = None
    if shared.ours:
        scenario = read_scenario(RobotParameters(Path(shared.scenario), "", seal="simulated"))
        _warm_up(scenario)
    for message in (*robot_node.MESSAGES, ParameterEvent):
        check_for_type_support(message)
    inspect.getmodule(sys._getframe())  # fills inspect's module cache, which the first log call would do
    gc.collect()
    gc.freeze()  # so that the forked processes keep sharing these memory pages
    return scenario


def _warm_up(scenario: Scenario) -> None:
    """Run one tick for each kind of vehicle, so that lazy imports and the path planner's map are cached."""
    configs = agent_configs(scenario, place(scenario, np.random.default_rng(0)))
    for config in {config.vehicle: config for config in configs}.values():
        agent, still = Disks().making(Agent)(config), np.zeros(3)
        here = still if config.start is None else config.start
        agent.tick(TickInput(0, Odometry(0, here, np.array([0.0, 0.0, 0.0, 1.0]), still, still), ()))
        agent.close()


def _run_robot(params: RobotParameters, scenario: Scenario | None) -> int:
    """Run a robot node until a signal arrives, and return the exit status."""

    def run(_: list[str]) -> None:
        with session([params.robot]), single_instance(params.robot):
            agent = load_agent(params, scenario)
            robot_node.serve(simulated_node(agent, params.pace), agent, params)

    try:
        return run_main(run, [])
    except Exception:
        traceback.print_exc()
        return 1


def _end(status: int) -> None:
    """Exit a forked process without library teardown, in which LTTng would wait for threads that do not exist."""
    atexit._run_exitfuncs()
    sys.stdout.flush()
    sys.stderr.flush()
    os._exit(status)


def _fork_robot(line: socket.socket, output: int) -> bool:
    """Fork twice, and return True in the new process, whose parent is then the client.

    The intermediate process exits at once, so the new one is reparented to the nearest subreaper, which is the client.
    The pipe blocks the new process until that has happened.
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
    os.read(reading, 1)  # returns when the pipe closes
    os.close(reading)
    os.setsid()  # Ctrl-C must reach only the client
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
