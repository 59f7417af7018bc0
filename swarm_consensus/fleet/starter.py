"""What starts a robot from its folder: a shell script, and the systemd unit that calls it."""

from __future__ import annotations

import re
import shlex
from collections.abc import Sequence
from dataclasses import dataclass

from swarm_consensus.errors import InputError

HOME = "mission"  # the folder's name on a robot, in the home of its user
SETUPS = ("~/ws/venv/bin/activate", "~/ws/install/setup.sh")  # of the workspace that docs/ros.md builds
START, UNIT = "start", "swarm.service"
OURS = ("robot", "scenario", "keys", "rejoin")  # arguments of the launch that the script gives itself
_ROBOT = re.compile(r" robot:=(\w+) ")
_ARGUMENT = re.compile(r"([a-z_]+):=(.*)")

_SCRIPT = """\
#!/bin/sh
# Starts {robot}. 'swarm fleet make' writes this file anew; what is this computer's own goes into a file `local` beside
# it, which is read before the launch: exported variables, and   set -- odom:=/its/odometry
cd "$(dirname "$0")" || exit 2
for file in {setups}; do
    [ ! -r "$file" ] || . "$file"
done
{variables}[ ! -r ./local ] || . ./local
rejoin=false  # true where systemd starts it again while the others go on
if [ -n "$RUNTIME_DIRECTORY" ]; then
    [ ! -e "$RUNTIME_DIRECTORY/begun" ] || rejoin=true
    touch "$RUNTIME_DIRECTORY/begun"
fi
exec ros2 launch swarm_consensus robot.launch.py robot:={robot} scenario:="$PWD/world.yaml" keys:="$PWD/keys" \\
    rejoin:=$rejoin {arguments}"$@"
"""
_SERVICE = """\
# sudo cp ~/{home}/{unit} /etc/systemd/system/ && sudo systemctl enable --now {unit}
[Unit]
Description={robot}, one of a swarm
Wants=network-online.target time-sync.target
After=network-online.target time-sync.target

[Service]
User={user}
WorkingDirectory=~
ExecStart=/bin/sh {home}/{start}
# kept by 'systemctl restart', and gone after 'stop': by it the script knows that the others go on
RuntimeDirectory=%N
RuntimeDirectoryPreserve=restart
# as Ctrl-C does in a terminal: at SIGTERM a launch leaves its nodes behind
KillSignal=SIGINT
# only the launch is signalled, and it signals each node once: a second signal would cut the node's clean-up short
KillMode=mixed
Restart=on-failure
RestartSec=1

[Install]
WantedBy=multi-user.target
"""


@dataclass(frozen=True, slots=True)
class Starting:
    """How robots start, the same for all of a fleet."""

    arguments: Sequence[str] = ()  # of robot.launch.py: ``name:=value``
    setups: Sequence[str] = SETUPS  # shell files by which a robot enters ROS and this package, where they are there
    domain: int | None = None  # ROS_DOMAIN_ID; None: as the robot has it
    user: str = "robot"  # on the robots' computers


def files(robot: str, how: Starting) -> dict[str, str]:
    """Return the script and the unit of a robot, by file name.

    Parameters
    ----------
    robot
        Its name.
    how
        What is the same for all.

    Raises
    ------
    InputError
        If an argument is none, or one that the script gives itself.
    """
    problems = []
    for argument in how.arguments:
        found = _ARGUMENT.fullmatch(argument)
        if found is None:
            problems.append(f"'{argument}' must be NAME:=VALUE, an argument of robot.launch.py")
        elif found[1] in OURS:
            problems.append(f"'{argument}': each robot has its own {found[1]}, which its folder gives")
    if problems:
        raise InputError(problems)
    variables = "" if how.domain is None else f"export ROS_DOMAIN_ID={how.domain}\n"
    arguments = "".join(f"{shlex.quote(each)} " for each in how.arguments)
    setups = " ".join(map(_path, how.setups))
    return {
        START: _SCRIPT.format(robot=robot, setups=setups, variables=variables, arguments=arguments),
        UNIT: _SERVICE.format(home=HOME, unit=UNIT, start=START, robot=robot, user=how.user),
    }


def robot_of(script: str) -> str:
    """Return the name of the robot that a script starts; '' if it starts none."""
    found = _ROBOT.search(script)
    return found[1] if found else ""


def _path(path: str) -> str:
    """Quote a path for the shell, which is to put the home of its own user in place of a ``~``."""
    return f"~/{shlex.quote(path[2:])}" if path.startswith("~/") else shlex.quote(path)
