"""Launch a ground station that signs RViz goals with an operator's key, for real or simulated robots."""

from launch import LaunchDescription
from launch.actions import DeclareLaunchArgument
from launch.substitutions import LaunchConfiguration
from launch_ros.actions import Node
from launch_ros.parameter_descriptions import ParameterValue

from swarm_consensus.network.link_settings import DESCRIPTIONS

ARGUMENTS = {
    "keys": "key directory (default: $SWARM_KEYS or ~/.swarm/keys)",
    "swarm": "swarm name that signatures are bound to (default: the world's name)",
    "robot": "simulation only: the robot whose topics carry the requests",
    **DESCRIPTIONS,
}
SWITCHES = ("use_sim_time", "on_board")


def generate_launch_description() -> LaunchDescription:
    names = ("scenario", "operator", "seal", *ARGUMENTS)
    return LaunchDescription(
        [
            DeclareLaunchArgument("scenario", description="world file with placed robots, the same as on the robots"),
            DeclareLaunchArgument("operator", description="operator who signs, with the private key NAME.key"),
            DeclareLaunchArgument(
                "seal", default_value="identity", description="authentication: identity, group, none or simulated"
            ),
            DeclareLaunchArgument("use_sim_time", default_value="false", description="use simulated time from /clock"),
            DeclareLaunchArgument(
                "on_board", default_value="true", description="false: it also signs the goals of other computers"
            ),
            *(DeclareLaunchArgument(name, default_value="", description=text) for name, text in ARGUMENTS.items()),
            Node(
                package="swarm_consensus",
                executable="ground_station",
                parameters=[
                    {name: ParameterValue(LaunchConfiguration(name), value_type=str) for name in names},
                    {name: ParameterValue(LaunchConfiguration(name), value_type=bool) for name in SWITCHES},
                ],
                output="screen",
            ),
        ]
    )
