"""One robot, on board: its node in its namespace, with the vehicle's topics and the air.

With ``driver:=mavlink connection:=...`` the node that flies an ArduPilot or PX4 vehicle runs beside it, with
``driver:=crazyflie connection:=...`` that of a Crazyflie. With ``base:=...`` it finds the topics of a known base.

``ros2 launch`` ends with exit status 1 if a node did not start, or ended by itself. What was launched beside it, such
as the vehicle's driver, goes on meanwhile. The deadman and the robot's node end together, so that systemd can restart
both.
"""

import signal
from pathlib import Path

import numpy as np
from launch import LaunchContext, LaunchDescription, LaunchDescriptionEntity
from launch.actions import DeclareLaunchArgument, EmitEvent, OpaqueFunction, RegisterEventHandler, TimerAction
from launch.event_handlers import OnProcessExit, OnShutdown
from launch.events import Shutdown, matches_action
from launch.events.process import ProcessExited, SignalProcess
from launch.substitutions import LaunchConfiguration
from launch_ros.actions import Node
from launch_ros.parameter_descriptions import ParameterValue

from swarm_consensus.errors import InputError, SwarmError, nearest
from swarm_consensus.scenario.find import load
from swarm_consensus.scenario.placement import place
from swarm_consensus.vehicles.mavlink.transport import EXAMPLES

DRIVERS = {  # executables, and what `connection` is to them
    "mavlink": ("mavlink_node", EXAMPLES),
    "crazyflie": ("crazyflie_node", "cf231, its name in crazyflies.yaml"),
}
MAVLINK = {"system": "0", "configure": "false", "level": "true"}  # arguments of that driver alone
CONFIG = Path(__file__).resolve().parents[1] / "config"
TOPICS = {name: name for name in ("odom", "cmd_vel", "readings", "battery")} | {"tx": "/swarm/air", "rx": "/swarm/air"}
TOPICS |= {"tf": "/tf"}  # and with `_static` at its end
BASES = {  # where their topics are, in the robot's namespace; config/ has a file of parameters for each
    "ros2_control": {"odom": "diff_drive_controller/odom", "cmd_vel": "diff_drive_controller/cmd_vel"},
    "clearpath": {"odom": "platform/odom/filtered", "battery": "platform/bms/state", "tf": "tf"},
    "turtlebot3": {"battery": "battery_state"},
    "turtlebot4": {"battery": "battery_state", "tf": "tf"},
}
DRIVES_ON = {"turtlebot3"}  # bases that go on for good as told last: a node stops them when the robot's is silent
DEADMAN_GRACE_S = 1.0  # by which the deadman outlives the robot's node: its timeout of 0.4 s, and time to send the stop


def generate_launch_description() -> LaunchDescription:
    return LaunchDescription(
        [
            DeclareLaunchArgument("scenario", description="placed scenario, the world.yaml of a run folder"),
            DeclareLaunchArgument("robot", description="name of this robot in the scenario"),
            DeclareLaunchArgument("params_file", default_value="", description="on top of that of the vehicle"),
            DeclareLaunchArgument(
                "rejoin",
                default_value="",
                choices=["", "true", "false"],
                description="true: it comes back after a crash",
            ),
            DeclareLaunchArgument("seal", default_value="", description="identity (default), group, none, simulated"),
            DeclareLaunchArgument("keys", default_value="", description="folder ($SWARM_KEYS or ~/.swarm/keys)"),
            DeclareLaunchArgument(
                "driver",
                default_value="",
                choices=["", *DRIVERS],
                description="of the vehicle; none unless named",
            ),
            DeclareLaunchArgument(
                "base", default_value="", choices=["", *BASES], description="ground robot whose topics these are"
            ),
            DeclareLaunchArgument(
                "connection",
                default_value="",
                description="; ".join(f"of driver:={name}: {what}" for name, (_, what) in DRIVERS.items()),
            ),
            DeclareLaunchArgument(
                "system", default_value=MAVLINK["system"], description="MAVLink system; 0: the first heard"
            ),
            DeclareLaunchArgument(
                "configure",
                default_value=MAVLINK["configure"],
                choices=["true", "false"],
                description="true: the driver sets what is wrong among the autopilot's parameters",
            ),
            DeclareLaunchArgument(
                "level",
                default_value=MAVLINK["level"],
                choices=["true", "false"],
                description="false: the driver counts altitude from sea level, not from the ground under the vehicle",
            ),
            *(
                DeclareLaunchArgument(name, default_value=topic, description=f"topic to take for {name}")
                for name, topic in TOPICS.items()
            ),
            OpaqueFunction(function=_robot),
        ]
    )


def _robot(context: LaunchContext) -> list[LaunchDescriptionEntity]:
    def argument(name: str) -> str:
        return LaunchConfiguration(name).perform(context)

    scenario, robot, base = Path(argument("scenario")).resolve(), argument("robot"), argument("base")
    files = [CONFIG / f"{name}.yaml" for name in (_vehicle(scenario, robot), base) if name]
    if argument("params_file"):
        files.append(Path(argument("params_file")).resolve())
    for params in files:
        if not params.is_file():  # ROS would start the node without it
            raise InputError([f"params_file {params}: no such file"])
    texts = {"scenario": str(scenario), "robot": robot}
    texts |= {name: argument(name) for name in ("seal", "keys") if argument(name)}  # else as params_file has them
    own: dict[str, object] = {name: ParameterValue(value, value_type=str) for name, value in texts.items()}
    if argument("rejoin"):
        own["rejoin"] = argument("rejoin") == "true"
    failed: list[str] = []  # what ended by itself, and with which status

    def ended(event: ProcessExited, context: LaunchContext) -> None:
        if event.returncode not in (0, 130) and not context.is_shutdown:  # 130: interrupted
            name = event.action.node_executable if isinstance(event.action, Node) else event.process_name
            failed.append(f"{name} of {robot} ended with exit status {event.returncode}")

    def tell(event: Shutdown, context: LaunchContext) -> None:
        """Tell whoever started the launch, maybe systemd: only an exception gives it another status than 0."""
        if failed:
            raise SwarmError("\n".join(failed))

    def node(executable: str, parameters: list[object]) -> Node:
        return Node(
            package="swarm_consensus",
            executable=executable,
            namespace=robot,
            parameters=parameters,
            remappings=_remappings({name: argument(name) for name in TOPICS}, BASES.get(base, {})),
            output="screen",
            on_exit=ended,
        )

    nodes = [node("robot_node", [*map(str, files), own])]
    handlers = [RegisterEventHandler(OnShutdown(on_shutdown=tell))]
    if base in DRIVES_ON:
        nodes.append(node("deadman", []))
        handlers += _end_together(*nodes)
    driver = argument("driver")
    if driver:
        executable, example = DRIVERS[driver]
        if not argument("connection"):
            raise InputError([f"connection is missing: how driver:={driver} reaches it, as {example}"])
        told: dict[str, object] = {name: own[name] for name in ("scenario", "robot")}
        told["connection"] = ParameterValue(argument("connection"), value_type=str)
        if driver == "mavlink":
            if not argument("system").isdecimal():
                raise InputError([f"system:={argument('system')}: not a whole number from 0 to 255"])
            told |= {"system": int(argument("system"))}
            told |= {name: argument(name) == "true" for name in ("configure", "level")}
        nodes.append(node(executable, [told]))
    foreign = [f"{name}:={argument(name)}" for name, usual in MAVLINK.items() if argument(name) != usual]
    if foreign and driver != "mavlink":
        raise InputError([f"{foreign[0]} is for driver:=mavlink alone"])
    return [*handlers, *nodes]


def _end_together(robot: Node, deadman: Node) -> list[RegisterEventHandler]:
    """End each of the two nodes when the other has ended, and leave all other processes of the launch running.

    The deadman first gets the time to stop the base. The robot must not drive without the deadman, its only stop.
    """

    def after(ended: Node, other: Node, delay: float) -> RegisterEventHandler:
        def end_other(_: ProcessExited, context: LaunchContext) -> list[TimerAction]:
            terminate = SignalProcess(signal_number=signal.SIGTERM, process_matcher=matches_action(other))
            over = context.is_shutdown or other.return_code is not None
            return [] if over else [TimerAction(period=delay, actions=[EmitEvent(event=terminate)])]

        return RegisterEventHandler(OnProcessExit(target_action=ended, on_exit=end_other))

    return [after(robot, deadman, DEADMAN_GRACE_S), after(deadman, robot, 0.0)]


def _remappings(given: dict[str, str], base: dict[str, str]) -> list[tuple[str, str]]:
    """Return where each topic is: as given, or else as a base has it."""
    found = {name: base.get(name, topic) if topic == TOPICS[name] else topic for name, topic in given.items()}
    tf = found.pop("tf")
    moved = [(name, topic) for name, topic in found.items() if topic != name]
    return moved if tf == "/tf" else [*moved, ("/tf", tf), ("/tf_static", f"{tf}_static")]


def _vehicle(scenario: Path, robot: str) -> str:
    """Look up in the scenario what kind of vehicle the robot is."""
    roster = {placed.name: placed.model.kind for placed in place(load(scenario), np.random.default_rng(0))}
    if robot not in roster:
        raise InputError([f"{scenario}: no robot is named '{robot}'{nearest(robot, list(roster))}"])
    return roster[robot]
