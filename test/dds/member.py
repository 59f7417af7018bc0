"""One on-board robot on a stationary vehicle, with a log client: ``member.py SCENARIO ROBOT FOLDER X Y``.

The node, agent, storage and DDS are real. The client increments counters through the replicated log, one operation at a
time. Its requests, the replies and the robot's log state go to ``FOLDER/ROBOT.jsonl``, stamped with the monotonic
clock, which all processes of a host share.
"""

from __future__ import annotations

import json
import os
import random
import sys
import time
from collections.abc import Iterable
from pathlib import Path

import numpy as np
from nav_msgs.msg import Odometry as OdometryMessage
from rclpy.node import Node
from simulator.counters import Counters, answer_of, pack_add

from swarm_consensus.agreement.machines import pack, unpack
from swarm_consensus.agreement.requests import Answer, Requests
from swarm_consensus.agreement.sessions import Outcome
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import Odometry
from swarm_consensus.ros.conversions import odometry_to_ros
from swarm_consensus.ros.executor import EventLoop, session
from swarm_consensus.ros.processes import die_with_parent
from swarm_consensus.ros.qos import CLOCK
from swarm_consensus.ros.robot.robot_node import RobotNode
from swarm_consensus.ros.robot.robot_parameters import RobotParameters, load_agent
from swarm_consensus.systems.shared_log.component import LogComponent
from swarm_consensus.utilities.cdr import pack_texts

KEYS = 2
MACHINE = "counters"


class Diary:
    """An event log, one line per event, that survives a kill of the process."""

    def __init__(self, path: Path) -> None:
        self._file = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_APPEND)

    def note(self, what: str, **details: object) -> None:
        line = json.dumps({"what": what, "ns": time.monotonic_ns(), **details})
        os.write(self._file, f"{line}\n".encode())


class Client(Requests):
    """Replaces a robot's requests with a sequence of increments."""

    def __init__(self, own: int, again: int, diary: Diary) -> None:
        super().__init__(own, again)
        self._diary = diary
        self._draw = random.Random(own)

    def due(self, tick: int) -> bytes | None:
        if not self:
            key, amount = self._draw.randrange(KEYS), self._draw.randint(1, 9)
            self._diary.note("call", key=key, amount=amount)
            self.ask(pack(MACHINE, pack_add(key, amount)))
        return super().due(tick)

    def match(self, outcomes: Iterable[Outcome]) -> list[Answer]:
        answers = super().match(outcomes)
        for each in answers:
            found = unpack(each.data)
            if found is not None and found[0] == MACHINE:
                self._diary.note("answer", value=answer_of(each.answer) if each.known else None)
        return answers


class Vehicle(Node):
    """A vehicle that stays at its start position."""

    def __init__(self, robot: str, position: np.ndarray, rate: int) -> None:
        super().__init__("vehicle", namespace=robot, start_parameter_services=False, enable_rosout=False)
        still = np.zeros(3)
        odometry = Odometry(0, position, np.array([0.0, 0.0, 0.0, 1.0]), still, still)
        message = odometry_to_ros(odometry, 0, rate, pack_texts("map", f"{robot}/base_link"))
        self._odom = self.create_publisher(OdometryMessage, "odom", CLOCK.control)
        self.create_timer(1.0 / rate, lambda: self._odom.publish(message))


def equip(agent: Agent, diary: Diary) -> None:
    """Attach the client and its state machine to a robot."""
    log = agent.part(LogComponent)
    assert log is not None
    facts = log.log_node
    facts._machines._machines[MACHINE] = Counters()
    facts._requests = Client(agent.config.index, facts._requests._again, diary)


def watch(node: Node, agent: Agent, diary: Diary) -> None:
    """Record the robot's log state at 4 Hz."""

    def look() -> None:
        log = agent.part(LogComponent)
        standing = None if log is None else log.log_node.standing(agent.names)
        if standing is not None:
            diary.note("stands", leader=standing.leader, term=standing.term, commit=standing.commit)

    node.create_timer(0.25, look)


def main() -> None:
    die_with_parent()
    scenario, robot, folder = Path(sys.argv[1]), sys.argv[2], Path(sys.argv[3])
    diary = Diary(folder / f"{robot}.jsonl")
    with session([sys.argv[0], "--ros-args", "-r", "tx:=/swarm/air", "-r", "rx:=/swarm/air"]):
        agent = load_agent(RobotParameters(scenario, robot, seal="none"))
        equip(agent, diary)
        node = RobotNode(agent, "clock", namespace=robot)
        vehicle = Vehicle(robot, np.array([float(sys.argv[4]), float(sys.argv[5]), 0.0]), agent.config.rate)
        watch(node, agent, diary)
        loop = EventLoop()
        loop.add(node)
        loop.add(vehicle)
        diary.note("up")
        try:
            loop.run()
        finally:
            loop.close()
            agent.close()


if __name__ == "__main__":
    main()
