"""Starts Nav2 through our launch file, in a process group of its own: ``start.py NAME:=VALUE ...``."""

import os
import sys
from pathlib import Path

HERE = Path(__file__).parent


def launch() -> int:
    from launch import LaunchDescription, LaunchService
    from launch.actions import IncludeLaunchDescription

    given = {"launch_file": str(HERE / "bringup.launch.py"), "params_file": str(HERE / "parameters.yaml")}
    given |= dict(each.split(":=", 1) for each in sys.argv[1:])
    ours = IncludeLaunchDescription(str(HERE.parents[2] / "launch/nav2.launch.py"), launch_arguments=given.items())
    service = LaunchService()
    service.include_launch_description(LaunchDescription([ours]))
    return service.run()


if __name__ == "__main__":
    if os.getsid(0) == os.getpid():
        sys.exit(launch())
    os.setsid()
    os.execvp("sh", ["sh", "-c", '. "$SWARM_NAV2/setup.sh" && exec "$@"', "sh", sys.executable, *sys.argv])
