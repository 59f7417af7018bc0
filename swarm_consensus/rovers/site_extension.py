"""Switches a running robot to another version of its site."""

from __future__ import annotations

from typing import cast

from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.extension import Extension
from swarm_consensus.robot.parts import Parts
from swarm_consensus.robot.plugins.robot_context import RobotContext
from swarm_consensus.rovers.site_exit import SiteExit
from swarm_consensus.rovers.site_switch import SiteSwitch


class SiteExtension(Extension):
    def __init__(self, robot: Parts) -> None:
        self._robot = robot
        self.switch = SiteSwitch(robot.config, robot.shield, robot.radio.world)
        robot.intents.add(SiteExit(self.switch, robot.shield, robot.planner, robot.guidance.mission))

    def begin(self) -> None:
        """Switch to the site that is due, unless the robot must first leave what that closes."""
        robot, change = self._robot, self.switch.change
        if change is None or self.switch.defer():
            return
        following = cast(AgentConfig, change.following)
        is_new_map = self.switch.switch(following)
        robot.shield.follow_site()
        robot.radio.world.follow_site()
        if is_new_map:
            robot.neighbours.follow_site()
            robot.geofence.follow_site()
            robot.planner.follow_site()
            robot.guidance.mission.reconfigure()
        robot.systems.follow_site(following.systems, robot.context, is_new_map)


def site_switch_of(robot: RobotContext | Parts) -> SiteSwitch | None:
    """Return a robot's switch; None if its site takes no updates."""
    extension = robot.find(SiteExtension)
    return None if extension is None else extension.switch
