"""Launch RViz with a view of the whole swarm: ``ros2 launch swarm_consensus view.launch.py``.

Add ``use_sim_time:=true`` for recordings and simulated worlds.
"""

from pathlib import Path

from launch import LaunchDescription
from launch.actions import DeclareLaunchArgument
from launch.substitutions import LaunchConfiguration
from launch_ros.actions import Node

# next to launch/, both in the source tree and when installed
VIEW = Path(__file__).parents[1] / "config" / "swarm.rviz"


def generate_launch_description() -> LaunchDescription:
    return LaunchDescription(
        [
            DeclareLaunchArgument("use_sim_time", default_value="false", description="use simulated time from /clock"),
            Node(
                package="rviz2",
                executable="rviz2",
                arguments=["-d", str(VIEW)],
                parameters=[{"use_sim_time": LaunchConfiguration("use_sim_time")}],
                output="screen",
            ),
        ]
    )
