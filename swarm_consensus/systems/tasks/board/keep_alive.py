"""Keeps a task with its holder without log entries, as long as the holder has nothing to report.

A keep-alive goes to the leader alone, and only postpones the expiry of a lease. It allows the holder nothing: whatever
needs a valid lease still needs a renewal in the log. So a lost or false keep-alive cannot make an action run twice.
"""

from __future__ import annotations

from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.robot.tick_context import TickContext
from swarm_consensus.systems.shared_log.component import LogComponent
from swarm_consensus.systems.shared_log.relay import MeshChannel
from swarm_consensus.systems.tasks.model.commands import Place
from swarm_consensus.systems.tasks.model.parts import Part
from swarm_consensus.systems.tasks.model.task import centimetres

_TOPIC = "~tasks"  # a user's channel may be named "tasks"


class KeepAlives:
    """Call `receive` in each tick, and `observe` in those with a position."""

    def __init__(self, robot: RobotContext, log: LogComponent) -> None:
        self._robot = robot
        self._log = log
        self._channel = MeshChannel(robot, _TOPIC)
        self._received: dict[str, tuple[bytes, int]] = {}  # by robot: its token, and the tick
        self._context: TickContext | None = None

    def observe(self, context: TickContext) -> None:
        self._context = context

    def receive(self, tick: int) -> None:
        for sender, token in self._channel.receive():
            self._received[self._robot.config.names[sender]] = token, tick

    def send(self, token: int, tick: int) -> bool:
        """Return False if this robot does not follow the log, so that it should lose its task."""
        leader, config = self._log.log_node.recent_leader, self._robot.config
        if leader == config.index:
            self._received[config.names[leader]] = b"%d" % token, tick
            return True
        return leader is not None and self._channel.send([leader], b"%d" % token)

    def is_alive(self, part: Part, since: int, tick: int) -> bool:
        """Return whether the holder of a part has sent a keep-alive for it between two ticks."""
        token, received = self._received.get(part.robot, (b"", 0))
        return token == b"%d" % part.token and since < received <= tick

    def place_of(self, part: Part) -> Place | None:
        return None if self._context is None else _newer_place(part, self._robot.config, self._context)


def _newer_place(part: Part, config: AgentConfig, context: TickContext) -> Place | None:
    """Return where the holder of a part was last heard, if that was after its last renewal."""
    known = context.neighbours
    if part.robot not in config.names or known.newest(robot := config.names.index(part.robot)) <= part.renewed:
        return None
    x, y = context.here.numbers[:2] if robot == config.index else (known.places.x[robot], known.places.y[robot])
    return centimetres(x), centimetres(y)
