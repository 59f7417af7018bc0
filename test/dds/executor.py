"""A job executor: ``executor.py FOLDER`` receives frames, replies, and logs each attempt."""

from __future__ import annotations

import sys
from pathlib import Path

import numpy as np
from member import Diary
from rclpy.node import Node
from std_msgs.msg import UInt8MultiArray

from swarm_consensus.network.frame import FrameError, decode
from swarm_consensus.network.replay import MemoryMarks
from swarm_consensus.robot.radio.link_security import FrameVerifier
from swarm_consensus.ros.executor import EventLoop, session
from swarm_consensus.ros.processes import die_with_parent
from swarm_consensus.ros.qos import CLOCK
from swarm_consensus.ros.wire import frame_from_ros, frame_to_ros
from swarm_consensus.systems.jobs.device import JobExecutor


def main() -> None:
    die_with_parent()
    diary, office = (
        Diary(Path(sys.argv[1]) / "executor.jsonl"),
        JobExecutor(FrameVerifier(None, b"", MemoryMarks()), np.random.default_rng(0), loss=0.0),
    )
    with session():
        node = Node("executor", start_parameter_services=False, enable_rosout=False)

        def hear(message: bytes) -> None:
            data = frame_from_ros(message)
            try:
                frames = [None] * decode(data).sender + [data]
            except FrameError:
                return  # a robot without a position sends an empty frame
            for effect in office.execute(frames):
                diary.note("attempt", number=effect.number, token=effect.token, verdict=effect.verdict)
            for answer in [each for answers in office.answers(len(frames)) for each in answers]:
                air.publish(frame_to_ros(answer))

        air = node.create_publisher(UInt8MultiArray, "/swarm/air", CLOCK.air)
        node.create_subscription(UInt8MultiArray, "/swarm/air", hear, CLOCK.air, raw=True)
        loop = EventLoop()
        loop.add(node)
        diary.note("up")
        loop.run()
        loop.close()


if __name__ == "__main__":
    main()
