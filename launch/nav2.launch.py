"""Launch your Nav2 so that its commands go to the robot's node, and none directly to the base.

Use it in place of your own launch file, whose arguments it passes on:

    ros2 launch swarm_consensus nav2.launch.py robot:=rover_1 launch_file:=my_nav2.launch.py params_file:=nav2.yaml

Only the nodes in ``publishers`` are remapped. A rule for all nodes would precede their own rules, and so take the
velocity smoother and the collision monitor out of the chain.

As with on_board.launch.py, no other computer can reach Nav2, whose goals and commands move the robot.
"""

from pathlib import Path

from launch import LaunchContext, LaunchDescription, LaunchDescriptionEntity
from launch.actions import (
    DeclareLaunchArgument,
    GroupAction,
    IncludeLaunchDescription,
    OpaqueFunction,
    SetEnvironmentVariable,
)
from launch.launch_description_sources import AnyLaunchDescriptionSource
from launch.substitutions import LaunchConfiguration
from launch_ros.actions import SetRemap

from swarm_consensus.errors import InputError
from swarm_consensus.ros.environment import on_board_variables

PUBLISHERS = "collision_monitor,docking_server,following_server"  # those of nav2_bringup; the last is not in Jazzy


def generate_launch_description() -> LaunchDescription:
    return LaunchDescription(
        [
            DeclareLaunchArgument("robot", description="name of this robot in the world file"),
            DeclareLaunchArgument("launch_file", description="the launch file with which you start Nav2"),
            DeclareLaunchArgument(
                "publishers",
                default_value=PUBLISHERS,
                description="the nodes that command the base, comma-separated",
            ),
            DeclareLaunchArgument(
                "base_topic", default_value="cmd_vel", description="the topic on which they do, before any remapping"
            ),
            DeclareLaunchArgument(
                "on_board",
                default_value="true",
                choices=["true", "false"],
                description="false: other computers can reach Nav2, and drive the robot through it",
            ),
            OpaqueFunction(function=_nav2),
        ]
    )


def _nav2(context: LaunchContext) -> list[LaunchDescriptionEntity]:
    names = ("robot", "launch_file", "publishers", "base_topic")
    robot, given, publishers, topic = (LaunchConfiguration(name).perform(context) for name in names)
    file = Path(given).expanduser().resolve()
    if not file.is_file():
        raise InputError([f"launch_file {file}: no such file; give the path of the launch file that starts Nav2"])
    topics = dict.fromkeys(("cmd_vel", topic))  # the docking server has no parameter for its topic
    nodes = publishers.replace(",", " ").split()
    rules = [SetRemap(f"{node}:{name}", f"/{robot}/cmd_vel_in") for node in nodes for name in topics]
    variables = on_board_variables() if LaunchConfiguration("on_board").perform(context) == "true" else {}
    settings = [SetEnvironmentVariable(name, value) for name, value in variables.items()]
    return [*settings, GroupAction([*rules, IncludeLaunchDescription(AnyLaunchDescriptionSource(str(file)))])]
