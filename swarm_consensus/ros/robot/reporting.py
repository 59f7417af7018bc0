"""Connects a real robot's `ReportForwarder` to its link. Its packets bypass the agent and the flight record."""

from __future__ import annotations

from itertools import count
from pathlib import Path

from rclpy.node import Node

from swarm_consensus.ground_station.relay.forwarder import ReportForwarder
from swarm_consensus.network import key_files, seal
from swarm_consensus.network.frame import ROBOTS
from swarm_consensus.network.kinds import PacketHandler
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.ros.robot.staggered_sender import StaggeredSender


class RobotReports(ReportForwarder):
    """Signs with the robot's key in the folder `keys`, and transmits with `send`."""

    def __init__(self, node: Node, config: AgentConfig, keys: Path, send: PacketHandler) -> None:
        trust = config.trust
        if trust is None or trust.seal == "none":
            super().__init__(config)
        elif trust.seal == "group":
            group = key_files.group_secret(keys, trust.swarm.decode())
            super().__init__(config, seal.by_group(group, trust.swarm), group)
        else:
            key = key_files.private_key(keys, config.names[config.index])
            super().__init__(config, seal.by_identity(key, trust.swarm))
        self.turns = count(config.index)  # see `status_to_report`
        self._sender = StaggeredSender(node, send, ROBOTS + config.index, config.rate)  # at another phase than frames

    def send(self, tick: int) -> None:
        if packet := self.packet():
            self._sender.put(packet, tick)
