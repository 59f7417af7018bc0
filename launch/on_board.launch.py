"""Launch your own programs on a robot, such as its base's driver, so that no other computer can reach them.

Use it in place of your own launch file, whose arguments it passes on:

    ros2 launch swarm_consensus on_board.launch.py package:=turtlebot3_bringup launch_file:=robot.launch.py

They then communicate by UDP on loopback, without shared memory.
"""

from pathlib import Path

from launch import LaunchContext, LaunchDescription, LaunchDescriptionEntity
from launch.actions import (
    DeclareLaunchArgument,
    IncludeLaunchDescription,
    OpaqueFunction,
    SetEnvironmentVariable,
)
from launch.launch_description_sources import AnyLaunchDescriptionSource
from launch.substitutions import LaunchConfiguration
from launch_ros.substitutions import FindPackageShare

from swarm_consensus.errors import InputError
from swarm_consensus.ros.environment import on_board_variables


def generate_launch_description() -> LaunchDescription:
    return LaunchDescription(
        [
            DeclareLaunchArgument("launch_file", description="a path, or with package, a name in its folder launch"),
            DeclareLaunchArgument("package", default_value="", description="the package that has the launch file"),
            OpaqueFunction(function=_on_board),
        ]
    )


def _on_board(context: LaunchContext) -> list[LaunchDescriptionEntity]:
    given, package = (LaunchConfiguration(name).perform(context) for name in ("launch_file", "package"))
    folder = Path(FindPackageShare(package).perform(context), "launch") if package else Path()
    file = (folder / Path(given).expanduser()).resolve()
    if not file.is_file():
        raise InputError([f"launch_file {file}: no such file; give its path, or its name and package:=NAME"])
    # Not within a group's scope, which would end before the actions that a timer or an event starts.
    variables = [SetEnvironmentVariable(name, value) for name, value in on_board_variables().items()]
    return [*variables, IncludeLaunchDescription(AnyLaunchDescriptionSource(str(file)))]
