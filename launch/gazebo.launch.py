"""Launch a world's rovers in Gazebo Harmonic: ``ros2 launch swarm_consensus gazebo.launch.py world:=site.yaml``.

It exports the world into a run folder, and starts Gazebo, a bridge and `robot.launch.py` for each robot. It ends with
Gazebo or on Ctrl-C. Nothing is recorded or evaluated, and nothing leaves this computer.
"""

from pathlib import Path

from launch import LaunchContext, LaunchDescription, LaunchDescriptionEntity
from launch.actions import (
    DeclareLaunchArgument,
    ExecuteProcess,
    GroupAction,
    IncludeLaunchDescription,
    LogInfo,
    OpaqueFunction,
    SetEnvironmentVariable,
    Shutdown,
)
from launch.events.process import ProcessExited
from launch.launch_description_sources import PythonLaunchDescriptionSource
from launch.substitutions import LaunchConfiguration
from launch_ros.actions import Node
from launch_ros.parameter_descriptions import ParameterValue

from swarm_consensus.errors import InputError, SwarmError
from swarm_consensus.ros.environment import simulation_variables
from swarm_consensus.ros.launching.caller import call
from swarm_consensus.run.gazebo import transport

ROBOT = Path(__file__).with_name("robot.launch.py")
SWITCHES = {"gui": "false: run Gazebo without a window", "bridge": "false: you start a bridge, such as ros_gz_bridge"}


def generate_launch_description() -> LaunchDescription:
    return LaunchDescription(
        [
            DeclareLaunchArgument("world", description="a world file with rovers, or the name of a shipped world"),
            DeclareLaunchArgument("seed", default_value="0", description="seed of start poses"),
            DeclareLaunchArgument("out", default_value="", description="run folder (runs/<world>-gazebo-seed<seed>)"),
            DeclareLaunchArgument("sdf", default_value="", description="Gazebo world to use instead of the export"),
            *(
                DeclareLaunchArgument(name, default_value="true", choices=["true", "false"], description=text)
                for name, text in SWITCHES.items()
            ),
            OpaqueFunction(function=_gazebo),
        ]
    )


def _gazebo(context: LaunchContext) -> list[LaunchDescriptionEntity]:
    def argument(name: str) -> str:
        return LaunchConfiguration(name).perform(context)

    if not argument("seed").isdecimal():
        raise InputError([f"seed:={argument('seed')}: not a whole number from 0"])
    if argument("sdf") and not Path(argument("sdf")).is_file():
        raise InputError([f"sdf:={argument('sdf')}: no such file"])
    try:
        program, environment = transport.prefix() / "bin" / "gz", transport.environment()
    except OSError as error:
        raise SwarmError(str(error)) from None
    out, robots = call("gazebo_world", world=argument("world"), seed=int(argument("seed")), out=argument("out"))
    folder = Path(out)
    world, sdf = str(folder / "world.yaml"), Path(argument("sdf") or folder / "world.sdf").resolve()
    headless = [] if argument("gui") == "true" else ["-s", "--headless-rendering"]
    command = [str(program), "sim", "-r", *headless, str(sdf)]
    actions = [
        *(SetEnvironmentVariable(name, value) for name, value in simulation_variables().items()),
        LogInfo(msg=f"exported to {folder}"),
        ExecuteProcess(cmd=command, name="gazebo", additional_env=environment, output="screen", on_exit=_ended),
    ]
    if argument("bridge") == "true":
        actions.append(
            Node(
                package="swarm_consensus",
                executable="gazebo_bridge",
                parameters=[{"scenario": ParameterValue(world, value_type=str)}],
                additional_env=transport.client_environment(),
                output="screen",
                on_exit=_ended,
            )
        )
    shared = {"scenario": world, "base": "gazebo", "use_sim_time": "true", "seal": "simulated"}
    for robot in robots:
        arguments = (shared | {"robot": robot}).items()
        included = IncludeLaunchDescription(PythonLaunchDescriptionSource(str(ROBOT)), launch_arguments=arguments)
        actions.append(GroupAction([included]))
    return actions


def _ended(event: ProcessExited, context: LaunchContext) -> Shutdown:
    """End the launch. Only an exception makes ``ros2 launch`` exit with a non-zero status."""
    if event.returncode != 0 and not context.is_shutdown:
        raise SwarmError(f"{event.process_name} ended with exit status {event.returncode}")
    return Shutdown(reason=f"{event.process_name} has ended")
