"""The robot node, which also appends to the file $WATCH the senders of each tick's frames, and each status."""

from __future__ import annotations

import json
import os
import sys
import time
from contextlib import suppress
from pathlib import Path
from typing import Any

from swarm_consensus.network.frame import FrameError, decode
from swarm_consensus.network.seal import inside
from swarm_consensus.robot.messages import Status, TickInput
from swarm_consensus.ros.robot import robot_node


def note(**entry: Any) -> None:
    with Path(os.environ["WATCH"]).open("a") as file:
        file.write(json.dumps({"at": time.time(), **entry}) + "\n")


class WatchedNode(robot_node.RobotNode):
    def _tick(self, tick_input: TickInput) -> None:
        senders = set()
        for packet in tick_input.frames:
            with suppress(FrameError):
                frame = decode(inside(packet))
                if frame.tick > tick_input.tick - 5:  # not one that has waited in a queue
                    senders.add(frame.sender)
        note(heard=sorted(senders))
        super()._tick(tick_input)

    def _report(self, status: Status, tick: int) -> None:
        super()._report(status, tick)
        note(status=status.text, stopped=status.is_stopped, refused=dict(status.refused))


if __name__ == "__main__":
    robot_node.RobotNode = WatchedNode  # type: ignore[misc]
    sys.exit(robot_node.main())
