"""Launch one robot's node on board, in the robot's namespace, remapped to the vehicle's topics and the radio topic.

``driver:=mavlink connection:=...`` also starts the driver for an ArduPilot or PX4 vehicle, and ``driver:=crazyflie
connection:=...`` the driver for a Crazyflie; ``connection`` defaults to that of the robot in the world file.
``base:=...`` selects the topics of a known mobile base.
``mocap:=TOPIC`` takes the pose from motion capture instead of the base's odometry.
``navigation:=nav2`` lets Nav2 follow the robot's paths and dock; start that with nav2.launch.py.

No other computer can reach the nodes' topics and services, unless ``on_board`` is false. The exception is the node that
receives the poses of ``mocap``. Without one of our drivers, a deadman stops the vehicle if the robot node fails.

``ros2 launch`` exits with status 1 if a node failed to start or exited unexpectedly. Other processes of the launch,
such as the vehicle's driver, keep running until then. The deadman and the robot node exit together, so that systemd can
restart both.
"""

import signal
from collections.abc import Callable
from pathlib import Path

from launch import LaunchContext, LaunchDescription, LaunchDescriptionEntity
from launch.actions import DeclareLaunchArgument, EmitEvent, OpaqueFunction, RegisterEventHandler, TimerAction
from launch.event_handlers import OnProcessExit, OnShutdown
from launch.events import Shutdown, matches_action
from launch.events.process import ProcessExited, SignalProcess
from launch.substitutions import LaunchConfiguration
from launch_ros.actions import Node
from launch_ros.parameter_descriptions import ParameterValue

from swarm_consensus.errors import InputError, SwarmError
from swarm_consensus.network.link_settings import DESCRIPTIONS
from swarm_consensus.ros.environment import simulation_variables, unannounced_variables
from swarm_consensus.ros.launching.caller import call
from swarm_consensus.vehicles.bases import SIMULATED
from swarm_consensus.vehicles.mavlink.transport import EXAMPLES
from swarm_consensus.vehicles.navigation import NAVIGATIONS
from swarm_consensus.vehicles.scanners import scan_topic

DRIVERS = {  # executable, and an example of `connection`
    "mavlink": ("mavlink_node", EXAMPLES),
    "crazyflie": ("crazyflie_node", "cf231, its name in crazyflies.yaml"),
}
# Arguments of the MAVLink driver only.
MAVLINK = {"system": "0", "configure": "false", "restore": "false", "backup": "", "level": "true", "camera": "true"}
MAVLINK |= {"time_socket": ""}
CONFIG = Path(__file__).resolve().parents[1] / "config"
TOPICS = {name: name for name in ("odom", "cmd_vel", "readings", "battery", "cmd_vel_in", "plan", "goal_pose")}
TOPICS |= {name: name for name in map(scan_topic, range(8))}  # as many as a vehicle can have
TOPICS |= {"tx": "/swarm/air", "rx": "/swarm/air"}
TOPICS |= {"cmd_vel_manual": "cmd_vel_manual"}  # a joystick, while Nav2 has cmd_vel_in
TOPICS |= {"amcl_pose": "amcl_pose"}  # the localiser's covariance
TOPICS |= {"tf": "/tf"}  # also remaps `/tf_static`
BASES = {  # topics relative to the robot's namespace; config/ has a parameter file for each base
    "ros2_control": {"odom": "diff_drive_controller/odom", "cmd_vel": "diff_drive_controller/cmd_vel"},
    "clearpath": {
        "odom": "platform/odom/filtered",
        "battery": "platform/bms/state",
        "tf": "tf",
        "scan": "sensors/lidar2d_0/scan",
    },
    "turtlebot3": {"battery": "battery_state"},
    "turtlebot4": {"battery": "battery_state", "tf": "tf"},
    "gazebo": {},
}
SWITCHES = ("rejoin", "goals", "stamped", "record", "on_board")  # the node's boolean parameters among the arguments
MOCAP_ODOM = "mocap/odom"  # not `odom`, on which the base publishes its own
DEADMAN_GRACE_S = 1.0  # the deadman outlives the robot node by its timeout (0.4 s) and the time to send the stop


def generate_launch_description() -> LaunchDescription:
    return LaunchDescription(
        [
            DeclareLaunchArgument("scenario", description="world file with placed robots, such as world.yaml of a run"),
            DeclareLaunchArgument("robot", description="name of this robot in the world file"),
            DeclareLaunchArgument(
                "params_file", default_value="", description="overrides the vehicle's parameter file"
            ),
            DeclareLaunchArgument(
                "rejoin",
                default_value="",
                choices=["", "true", "false"],
                description="true: the robot rejoins after a crash",
            ),
            DeclareLaunchArgument(
                "use_sim_time",
                default_value="",
                choices=["", "true", "false", "True", "False"],  # an including launch file passes on its own value
                description="true: all nodes use simulated time from /clock",
            ),
            DeclareLaunchArgument(
                "goals",
                default_value="",
                choices=["", "true", "false"],
                description="false: leave goal_pose and navigate_to_pose to Nav2",
            ),
            DeclareLaunchArgument(
                "navigation",
                default_value="",
                choices=["", *NAVIGATIONS],
                description="nav2: Nav2's servers follow the robot's paths and dock it",
            ),
            DeclareLaunchArgument("nav2_namespace", default_value="", description="of Nav2 (default: the robot's)"),
            DeclareLaunchArgument(
                "stamped",
                default_value="",
                choices=["", "true", "false", "True", "False"],
                description="true: cmd_vel is a TwistStamped; false: a Twist (default: as the driver subscribes)",
            ),
            DeclareLaunchArgument("seal", default_value="", description="identity (default), group, none, simulated"),
            DeclareLaunchArgument("keys", default_value="", description="key directory ($SWARM_KEYS or ~/.swarm/keys)"),
            DeclareLaunchArgument(
                "scan_frames", default_value="", description="frame_id of each scanner that has no tf, comma-separated"
            ),
            DeclareLaunchArgument(
                "record", default_value="", choices=["", "true", "false"], description="false: no flight record"
            ),
            DeclareLaunchArgument("record_folder", default_value="", description="folder for the flight records"),
            DeclareLaunchArgument("record_mb", default_value="", description="size limit of the flight records, MB"),
            *(DeclareLaunchArgument(name, default_value="", description=text) for name, text in DESCRIPTIONS.items()),
            DeclareLaunchArgument(
                "on_board",
                default_value="",
                choices=["", "true", "false"],
                description="false: other computers can reach the ROS topics, and drive the robot without a key",
            ),
            DeclareLaunchArgument(
                "driver",
                default_value="",
                choices=["", "none", *DRIVERS],
                description="vehicle driver to start (default: none)",
            ),
            DeclareLaunchArgument(
                "base", default_value="", choices=["", *BASES], description="mobile base whose topic names to use"
            ),
            DeclareLaunchArgument(
                "mocap", default_value="", description="PoseStamped or NamedPoseArray topic, to use instead of odom"
            ),
            DeclareLaunchArgument(
                "mocap_body", default_value="", description="rigid body in a NamedPoseArray (default: the robot's name)"
            ),
            DeclareLaunchArgument(
                "connection",
                default_value="",
                description="; ".join(f"for driver:={name}: {what}" for name, (_, what) in DRIVERS.items()),
            ),
            DeclareLaunchArgument(
                "system",
                default_value=MAVLINK["system"],
                description="MAVLink system ID; 0: the first autopilot detected",
            ),
            DeclareLaunchArgument(
                "configure",
                default_value=MAVLINK["configure"],
                choices=["true", "false"],
                description="true: the driver corrects wrong autopilot parameters",
            ),
            DeclareLaunchArgument(
                "restore",
                default_value=MAVLINK["restore"],
                choices=["true", "false"],
                description="true: the driver writes back the parameters that configure saved, and does not fly",
            ),
            DeclareLaunchArgument(
                "backup", default_value="", description="file of the saved parameters; default: in ~/.swarm/parameters"
            ),
            DeclareLaunchArgument(
                "time_socket", default_value="", description="socket of chrony, which gets the autopilot's GNSS time"
            ),
            DeclareLaunchArgument(
                "level",
                default_value=MAVLINK["level"],
                choices=["true", "false"],
                description="false: altitude is measured from sea level, not from the ground under the vehicle",
            ),
            DeclareLaunchArgument(
                "camera",
                default_value=MAVLINK["camera"],
                choices=["true", "false"],
                description="false: your own program triggers the camera, not the autopilot",
            ),
            *(
                DeclareLaunchArgument(name, default_value=topic, description=f"topic to use for {name}")
                for name, topic in TOPICS.items()
            ),
            OpaqueFunction(function=_robot),
        ]
    )


def _robot(context: LaunchContext) -> list[LaunchDescriptionEntity]:
    def argument(name: str) -> str:
        return LaunchConfiguration(name).perform(context)

    scenario, robot, base = Path(argument("scenario")).resolve(), argument("robot"), argument("base")
    texts = {"scenario": str(scenario), "robot": robot}  # these override params_file
    optional = ("seal", "keys", "scan_frames", "record_folder", "navigation", "nav2_namespace", *DESCRIPTIONS)
    texts |= {name: argument(name) for name in optional if argument(name)}
    switches = {name: argument(name).lower() == "true" for name in SWITCHES if argument(name)}
    own: dict[str, object] = {name: ParameterValue(value, value_type=str) for name, value in texts.items()} | switches
    params_file = argument("params_file")
    found = call("robot_settings", scenario=str(scenario), robot=robot, params_file=params_file, given=texts | switches)
    files = _parameter_files(found["kind"], base, params_file)
    variables, shared = _reach(found["reach"], base)
    defaults = [{"battery_full": 1.0}] if argument("driver") == "mavlink" else []  # params_file overrides these
    if size := argument("record_mb"):
        if not size.isdecimal():
            raise InputError([f"record_mb:={size}: not a whole number of MB"])
        own["record_mb"] = int(size)
    clock = [{"use_sim_time": argument("use_sim_time").lower() == "true"}] if argument("use_sim_time") else []
    failed: list[str] = []  # one message per node that exited unexpectedly

    def ended(event: ProcessExited, context: LaunchContext) -> None:
        if event.returncode not in (0, 130) and not context.is_shutdown:  # 130: interrupted
            name = event.action.node_executable if isinstance(event.action, Node) else event.process_name
            failed.append(f"{name} of {robot} ended with exit status {event.returncode}")

    def raise_failures(event: Shutdown, context: LaunchContext) -> None:
        """Raise if a node failed: only an exception makes ``ros2 launch`` exit with a non-zero status."""
        if failed:
            raise SwarmError("\n".join(failed))

    topics = _topics(argument)

    def node(executable: str, parameters: list[object], *remapped: tuple[str, str]) -> Node:
        return Node(
            package="swarm_consensus",
            executable=executable,
            namespace=robot,
            parameters=[*parameters, *clock],
            remappings=[*_remappings(topics, BASES.get(base, {})), *remapped],
            additional_env=variables or None,
            output="screen",
            on_exit=ended,
        )

    nodes = [node("robot_node", [*defaults, *map(str, files), own])]
    handlers = [RegisterEventHandler(OnShutdown(on_shutdown=raise_failures))]
    driver = argument("driver")
    if driver not in DRIVERS and found["timeout"] is not None:
        nodes.append(node("deadman", [shared | {"timeout": found["timeout"]}]))
        handlers += _end_together(*nodes)
    if argument("mocap"):
        body = ParameterValue(argument("mocap_body") or robot, value_type=str)
        nodes.append(node("mocap_node", [{"body": body}], ("pose", argument("mocap"))))
    if driver in DRIVERS:
        connection = argument("connection") or found["connection"]
        settings = shared | {name: own[name] for name in ("scenario", "robot")} | _driver_settings(argument, connection)
        nodes.append(node(DRIVERS[driver][0], [settings]))
    foreign = [f"{name}:={argument(name)}" for name, usual in MAVLINK.items() if argument(name) != usual]
    if foreign and driver != "mavlink":
        raise InputError([f"{foreign[0]} applies only to driver:=mavlink"])
    return [*handlers, *nodes]


def _driver_settings(argument: Callable[[str], str], connection: str) -> dict[str, object]:
    """Return the parameters that the launch arguments give only to the vehicle's driver."""
    driver = argument("driver")
    if not connection:
        raise InputError([f"connection is missing: driver:={driver} needs one, such as {DRIVERS[driver][1]}"])
    settings: dict[str, object] = {"connection": ParameterValue(connection, value_type=str)}
    if driver == "mavlink":
        if not argument("system").isdecimal():
            raise InputError([f"system:={argument('system')}: not a whole number from 0 to 255"])
        settings |= {"system": int(argument("system"))}
        settings |= {name: argument(name) == "true" for name in ("configure", "restore", "level", "camera")}
        settings |= {name: ParameterValue(argument(name), value_type=str) for name in ("backup", "time_socket")}
    return settings


def _reach(reach: str, base: str) -> tuple[dict[str, str], dict[str, object]]:
    """Return the variables of all nodes, and the parameters that give the others the `reach` of the robot node."""
    if reach == "simulation" or (reach == "on_board" and base in SIMULATED):
        variables = simulation_variables()
        return variables, {"on_board": bool(variables)}
    return unannounced_variables() if reach == "unannounced" else {}, {"on_board": reach == "on_board"}


def _topics(argument: Callable[[str], str]) -> dict[str, str]:
    """Return the topics that the launch arguments select."""
    topics = {name: argument(name) for name in TOPICS}
    if not argument("mocap"):
        return topics
    if argument("driver") in DRIVERS or topics["odom"] != TOPICS["odom"]:
        other = "driver" if argument("driver") in DRIVERS else "odom"
        raise InputError([f"mocap and {other}:={argument(other)} both supply the odometry; leave one of them out"])
    return topics | {"odom": MOCAP_ODOM}


def _parameter_files(kind: str, base: str, own: str) -> list[Path]:
    """Return the files of the vehicle's kind, of its base and of the user. A later one overrides an earlier one."""
    files = [CONFIG / f"{name}.yaml" for name in (kind, base) if name]
    if own:
        files.append(Path(own).resolve())
    for params in files:
        if not params.is_file():  # ROS would start the node without it
            raise InputError([f"params_file {params}: no such file"])
    return files


def _end_together(robot: Node, deadman: Node) -> list[RegisterEventHandler]:
    """Terminate each of the two nodes when the other exits, and leave all other processes of the launch running.

    The deadman first gets time to stop the base. The robot must not drive without it: it may be the only stop.
    """

    def after(ended: Node, other: Node, delay: float) -> RegisterEventHandler:
        def end_other(_: ProcessExited, context: LaunchContext) -> list[TimerAction]:
            terminate = SignalProcess(signal_number=signal.SIGTERM, process_matcher=matches_action(other))
            over = context.is_shutdown or other.return_code is not None
            return [] if over else [TimerAction(period=delay, actions=[EmitEvent(event=terminate)])]

        return RegisterEventHandler(OnProcessExit(target_action=ended, on_exit=end_other))

    return [after(robot, deadman, DEADMAN_GRACE_S), after(deadman, robot, 0.0)]


def _remappings(given: dict[str, str], base: dict[str, str]) -> list[tuple[str, str]]:
    """Return the topic remappings. Launch arguments override the defaults of the base."""
    found = {name: base.get(name, topic) if topic == TOPICS[name] else topic for name, topic in given.items()}
    tf = found.pop("tf")
    moved = [(name, topic) for name, topic in found.items() if topic != name]
    return moved if tf == "/tf" else [*moved, ("/tf", tf), ("/tf_static", f"{tf}_static")]
