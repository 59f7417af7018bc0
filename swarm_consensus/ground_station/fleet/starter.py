"""The start script in a robot's folder, and the systemd unit that runs it."""

from __future__ import annotations

import re
import reprlib
import shlex
from collections.abc import Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import TYPE_CHECKING

from swarm_consensus.errors import InputError
from swarm_consensus.network.link_settings import BROADCAST, DESCRIPTIONS, MULTICAST, launch_values, read_link

if TYPE_CHECKING:
    from swarm_consensus.scenario import Scenario

HOME = "mission"  # name of the folder in the user's home directory on the robot
SETUPS = ("~/ws/venv/bin/activate", "~/ws/install/setup.sh")  # the workspace that docs/ros.md builds
START, UNIT, GATEWAY = "start", "swarm.service", "gateway"
OURS = ("robot", "scenario", "keys", "rejoin")  # launch arguments that the script sets itself
_RECORDER = ("record", "record_folder", "record_mb")
_WITHOUT_VEHICLE = ("params_file", "use_sim_time", "seal", "swarm", "on_board", "tx", "rx", *_RECORDER, *DESCRIPTIONS)
_OF_A_STATION = ("seal", "swarm", "link", "peers")
_ROBOT = re.compile(r" robot:=(\w+) ")
_ACCOUNT = re.compile(r"[A-Za-z0-9_][A-Za-z0-9_.@-]{0,254}")  # means the same to systemd, rsync and the shell
_ARGUMENT = re.compile(r"([a-z_][a-z_0-9]*):=(.*)")

_SCRIPT = """\
#!/bin/sh
# Starts {robot}. 'swarm fleet make' overwrites this file. Put settings for this computer in a file `local` next to it,
# which is sourced before the launch: exported variables, and launch arguments as   set -- odom:=/its/odometry
cd "$(dirname "$0")" || exit 2
for file in {setups}; do
    [ ! -r "$file" ] || . "$file"
done
{variables}[ ! -r ./local ] || . ./local
rejoin=false  # true if systemd restarts this robot while the others keep running
if [ -n "$RUNTIME_DIRECTORY" ]; then
    [ ! -e "$RUNTIME_DIRECTORY/begun" ] || rejoin=true
    touch "$RUNTIME_DIRECTORY/begun"
fi
exec ros2 launch swarm_consensus robot.launch.py robot:={robot} scenario:="$PWD/world.yaml" keys:="$PWD/keys" \\
    rejoin:=$rejoin {arguments}"$@"
"""
_GATEWAY = """\
#!/bin/sh
# Starts the order gateway:  sh gateway [OPTIONS].  'swarm fleet make' overwrites this file. Export SWARM_GATEWAY_TOKEN
# first, or in a file `local` next to it, which is sourced before the start. Options override those below.
cd "$(dirname "$0")" || exit 2
for file in {setups}; do
    [ ! -r "$file" ] || . "$file"
done
{variables}[ ! -r ./local ] || . ./local
exec swarm gateway world.yaml --keys keys --operator {operator} {options}"$@"
"""
_SERVICE = """\
# sudo cp ~/{home}/{unit} /etc/systemd/system/ && sudo systemctl enable --now {unit}
[Unit]
Description=swarm_consensus robot {robot}
Wants=network-online.target time-sync.target
After=network-online.target time-sync.target

[Service]
User={user}
WorkingDirectory=~
ExecStart=/bin/sh {home}/{start}
# survives 'systemctl restart' but not 'stop', which is how the script detects a restart
RuntimeDirectory=%N
RuntimeDirectoryPreserve=restart
# like Ctrl-C: on SIGTERM, ros2 launch exits and leaves its nodes running
KillSignal=SIGINT
# only the launch is signalled, and it signals each node once: a second signal would cut the node's clean-up short
KillMode=mixed
Restart=on-failure
RestartSec=1
# restarts a node that hangs: this bounds its start, and the running node shortens it
WatchdogSec=120
NotifyAccess=all
# as for a stop, so that a driver can land its vehicle
WatchdogSignal=SIGINT

[Install]
WantedBy=multi-user.target
"""


@dataclass(frozen=True, slots=True)
class Starting:
    """Start settings shared by all robots of a fleet."""

    arguments: tuple[str, ...] = ()  # for robot.launch.py: ``name:=value``
    setups: tuple[str, ...] = SETUPS  # shell files that set up ROS and this package; sourced if they exist
    domain: int | None = None  # ROS_DOMAIN_ID; None: keep the robot's setting
    user: str = "robot"  # account on the robots' computers

    def argument(self, name: str) -> str:
        """Return the value of a launch argument, or ''."""
        return dict(each.partition(":=")[::2] for each in self.arguments).get(name, "")


def arguments_of(robot: str, number: int, how: Starting) -> list[str]:
    """Return a robot's launch arguments, with its name for ``{robot}`` and its `number`, from 1, for ``{number}``."""
    return [each.replace("{robot}", robot).replace("{number}", str(number)) for each in how.arguments]


def startings(scenario: Scenario, how: Starting) -> dict[str, tuple[Starting, int]]:
    """Return the settings and the number for `arguments_of` of each robot and computer.

    A computer gets no launch argument that concerns a vehicle, and has the number 0.
    """
    from swarm_consensus.scenario.roster import computer_names, robot_names  # noqa: PLC0415 - not for swarm --help

    robots = {name: (how, number) for number, name in enumerate(robot_names(scenario), 1)}
    kept = tuple(each for each in how.arguments if each.partition(":=")[0] in _WITHOUT_VEHICLE)
    return robots | dict.fromkeys(computer_names(scenario), (replace(how, arguments=kept), 0))


def files(robot: str, how: Starting, number: int = 1) -> dict[str, str]:
    """Return a robot's start script and systemd unit, by file name. `number` is as for `arguments_of`.

    Raises `InputError` if the user or a launch argument is malformed, or if an argument selects an invalid link or is
    set by the script itself.
    """
    check_arguments(how.arguments)
    check_user(how.user)
    read_link(launch_values(how.arguments))
    arguments = "".join(f"{shlex.quote(each)} " for each in arguments_of(robot, number, how))
    return {
        START: _SCRIPT.format(robot=robot, arguments=arguments, **_environment(how)),
        UNIT: _SERVICE.format(home=HOME, unit=UNIT, start=START, robot=robot, user=how.user),
    }


def check_arguments(arguments: Sequence[str]) -> None:
    """Raise `InputError` if a launch argument is malformed, or is set by the start script itself."""
    problems = []
    for argument in arguments:
        found = _ARGUMENT.fullmatch(argument)
        if found is None:
            problems.append(f"'{argument}' must be NAME:=VALUE, an argument of robot.launch.py")
        elif found[1] in OURS:
            problems.append(f"'{argument}': {found[1]} is set by each robot's start script; leave it out")
    if problems:
        raise InputError(problems)


def check_user(user: str) -> None:
    """Raise `InputError` unless the text is the name of an account. systemd runs a unit with an empty one as root."""
    if not _ACCOUNT.fullmatch(user):
        rule = "must be the name of an account on the robots: letters and digits, with _ . @ or - among them"
        raise InputError([f"--user is {reprlib.repr(user)}, {rule}"])


def is_unicast(how: Starting) -> bool:
    """Return whether frames go to single addresses, at each of which only one socket gets them."""
    return not {MULTICAST, BROADCAST}.intersection(read_link(launch_values(how.arguments)).destinations)


def gateway_script(operator: str, how: Starting) -> str:
    """Return the script that starts a gateway from the folder that holds it."""
    given = [each.partition(":=") for each in how.arguments]
    options = "".join(f"--{name} {shlex.quote(value)} " for name, _, value in given if name in _OF_A_STATION)
    return _GATEWAY.format(operator=shlex.quote(operator), options=options, **_environment(how))


def _environment(how: Starting) -> dict[str, str]:
    variables = "" if how.domain is None else f"export ROS_DOMAIN_ID={how.domain}\n"
    return {"setups": " ".join(map(_path, how.setups)), "variables": variables}


def copy_command(fleet: Path, robot: str, user: str) -> str:
    """Return the shell command that copies a robot's folder to it."""
    return f"rsync -a {shlex.quote(f'{fleet / robot}/')} {user}@{robot}:{HOME}"


def robot_of(script: str) -> str:
    """Return the name of the robot that a script starts, or ''."""
    found = _ROBOT.search(script)
    return found[1] if found else ""


def _path(path: str) -> str:
    """Quote a path for the shell, leaving a leading ``~`` to be expanded on the robot."""
    return f"~/{shlex.quote(path[2:])}" if path.startswith("~/") else shlex.quote(path)
