"""Launch a simulation with one process per robot: ``ros2 launch swarm_consensus swarm.launch.py world:=rendezvous``.

``ros2 launch`` exits with status 0 if all expectations of the world passed or the run was interrupted, otherwise with
1. Each node keeps itself on this computer's loopback interface.
"""

import atexit
from collections.abc import Callable
from pathlib import Path
from tempfile import TemporaryDirectory

from launch import LaunchContext, LaunchDescription, LaunchDescriptionEntity
from launch.actions import DeclareLaunchArgument, OpaqueFunction, Shutdown
from launch.events.process import ProcessExited
from launch.substitutions import LaunchConfiguration
from launch_ros.actions import Node
from launch_ros.parameter_descriptions import ParameterValue

from swarm_consensus.errors import InputError, SwarmError
from swarm_consensus.ros.launching.caller import call

SIGKILL_TIMEOUT_S = "60"  # from SIGTERM to SIGKILL, to write the recording and the report; launch's default is 5 s
CLEAN_EXITS = (0, 130)  # exit status of the world node: all expectations passed; interrupted


def generate_launch_description() -> LaunchDescription:
    return LaunchDescription(
        [
            DeclareLaunchArgument("world", description="a world file, or the name of a shipped world"),
            DeclareLaunchArgument("seed", default_value="0", description="seed of start poses, radio and noise"),
            DeclareLaunchArgument("robots", default_value="", description="overrides the world's number of robots"),
            DeclareLaunchArgument("duration", default_value="", description="overrides the world's duration, in s"),
            DeclareLaunchArgument("out", default_value="", description="run folder (runs/<world>-seed<seed>)"),
            DeclareLaunchArgument(
                "physics",
                default_value="",
                choices=["", "pybullet", "mujoco", "kinematic"],
                description="physics engine (default: the first one installed)",
            ),
            DeclareLaunchArgument(
                "pace",
                default_value="realtime",
                choices=["realtime", "fast"],
                description="realtime: wall clock; fast: lockstep",
            ),
            OpaqueFunction(function=_swarm),
        ]
    )


def _swarm(context: LaunchContext) -> list[LaunchDescriptionEntity]:
    """Place the robots once, then start the world node and all robot nodes."""

    def argument(name: str) -> str:
        return LaunchConfiguration(name).perform(context)

    def number(name: str, kind: Callable[[str], float]) -> float | None:
        text = argument(name)
        try:
            return kind(text) if text else None
        except ValueError:
            raise InputError([f"{name}:={text}: not a {'whole ' if kind is int else ''}number"]) from None

    seed = number("seed", int) or 0
    count, duration = number("robots", int), number("duration", float)
    folder = TemporaryDirectory(prefix="swarm_consensus_")
    text, robots = call(
        "placed_world", world=argument("world"), count=count, seed=seed, duration=duration, folder=folder.name
    )
    path = Path(folder.name) / "world.yaml"
    path.write_text(text, encoding="utf-8")
    world = {"seed": seed, "world": _text(path)}
    world |= {name: _text(argument(name)) for name in ("physics", "pace", "out")}
    atexit.register(folder.cleanup)  # after the world node has copied the robots' logs into the run folder
    return [
        Node(
            package="swarm_consensus",
            executable="world_node",
            parameters=[world],
            output="screen",
            sigkill_timeout=SIGKILL_TIMEOUT_S,
            on_exit=_ended,
        ),
        *(_robot(robot, path, argument("pace")) for robot in robots),
    ]


def _ended(event: ProcessExited, context: LaunchContext) -> Shutdown:
    """End the launch with the run. Only an exception makes ``ros2 launch`` exit with a non-zero status."""
    if event.returncode not in CLEAN_EXITS and not context.is_shutdown:
        how = "did not hold" if event.returncode == 1 else "could not be evaluated"
        raise SwarmError(f"the world's expectations {how}: world_node ended with exit status {event.returncode}")
    return Shutdown(reason="the run has ended")


def _robot(robot: str, world: Path, pace: str) -> Node:
    live = pace == "realtime"
    return Node(
        package="swarm_consensus",
        executable="robot_node",
        namespace=robot,
        parameters=[
            {"scenario": _text(world), "robot": _text(robot)},
            {"pace": "clock" if live else "lockstep", "use_sim_time": live, "seal": "simulated"},
        ],
        output="screen",
    )


def _text(value: object) -> ParameterValue:
    """Wrap a value so that launch does not parse it as YAML."""
    return ParameterValue(str(value), value_type=str)
