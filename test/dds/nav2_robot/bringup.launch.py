"""A user's launch file for Nav2: four of its servers, with the remappings of nav2_bringup."""

from launch import LaunchDescription
from launch.substitutions import LaunchConfiguration
from launch_ros.actions import Node

SERVERS = {  # package and executable by name
    "controller_server": ("nav2_controller", "controller_server"),
    "velocity_smoother": ("nav2_velocity_smoother", "velocity_smoother"),
    "collision_monitor": ("nav2_collision_monitor", "collision_monitor"),
    "docking_server": ("opennav_docking", "opennav_docking"),
}


def generate_launch_description():
    return LaunchDescription(
        [
            Node(
                package=package,
                executable=executable,
                name=name,
                namespace=LaunchConfiguration("namespace"),
                parameters=[LaunchConfiguration("params_file"), {"autostart_node": True, "bond_heartbeat_period": 0.0}],
                remappings=[("cmd_vel", "cmd_vel_nav")] * (name in ("controller_server", "velocity_smoother")),
                output="screen",
            )
            for name, (package, executable) in SERVERS.items()
        ]
    )
