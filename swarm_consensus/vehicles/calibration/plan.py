"""What `swarm calibrate` is asked for, what it says beforehand, and what it writes."""

from __future__ import annotations

import math
import re
import sys
from dataclasses import dataclass
from pathlib import Path
from typing import TextIO

from swarm_consensus.errors import InputError
from swarm_consensus.vehicles.calibration.fit import Data
from swarm_consensus.vehicles.calibration.pilot import Kind
from swarm_consensus.vehicles.calibration.room import BEHIND, BESIDE, least_room

_SPEEDS, _RADII = (0.1, 50.0), (0.01, 10.0)  # m/s, m: as a world file takes them; slower is lost in noise
_NAME = re.compile(r"[A-Za-z][A-Za-z0-9_]*(/[A-Za-z][A-Za-z0-9_]*)*")


@dataclass(frozen=True, slots=True)
class Plan:
    """One calibration."""

    robot: str  # its namespace
    kind: Kind
    speed: float  # m/s, top speed for which the data are to hold
    room: float  # m, length of the free strip
    radius: float  # m, of the ball about its centre that holds its body
    stamped: bool = True  # whether its driver takes TwistStamped, not Twist
    odom: str = "odom"  # topics, relative to the namespace
    cmd_vel: str = "cmd_vel"
    sim_time: bool = False  # by /clock instead of this computer's clock

    def __post_init__(self) -> None:
        problems = []
        if not _NAME.fullmatch(self.robot):
            problems.append(f"'{self.robot}' is no robot's name: letters, digits and _, a letter first")
        if not _SPEEDS[0] <= self.speed <= _SPEEDS[1]:
            problems.append(f"--speed is {self.speed:g} m/s, must be from {_SPEEDS[0]:g} to {_SPEEDS[1]:g}")
        if not _RADII[0] <= self.radius <= _RADII[1]:
            problems.append(f"--radius is {self.radius:g} m, must be from {_RADII[0]:g} to {_RADII[1]:g}")
        if not (self.room > 0.0 and math.isfinite(self.room)):
            problems.append(f"--room is {self.room:g} m, must be the length of free room in m")
        if not problems and self.room < (least := least_room(self.speed, self.radius)):
            problems.append(
                f"--room is {self.room:g} m, must be at least {least:g} for {self.speed:g} m/s and a radius of "
                f"{self.radius:g} m: find more room, or give a lower --speed"
            )
        if problems:
            raise InputError(problems)


def announced(plan: Plan) -> str:
    """Say what the vehicle will do and which room it takes, before it does."""
    flies = plan.kind == "multirotor"
    behind, beside = BEHIND * plan.room, BESIDE * plan.room
    first = "hovers where and as high as it is to fly, in the mode that takes velocity commands"
    return (
        f"{plan.robot} {'flies' if flies else 'drives'} by itself for about three minutes, at up to {plan.speed:g} "
        f"m/s: it stops from three speeds, ahead and back, is told nothing for a moment, and zigzags.\n"
        f"As seen from it there must be nobody and nothing {plan.room - behind:.1f} m ahead, {behind:.1f} m behind and "
        f"{beside:.1f} m to either side.\n"
        f"Before: it {first if flies else 'stands there, ready to take velocity commands'}; nothing else commands it. "
        f"Ctrl-C stops it; keep the remote control at hand.\n"
    )


def written(plan: Plan, data: Data) -> str:
    """Return the section ``vehicles`` of a world file."""
    facts = {
        "kind": plan.kind,
        "radius_m": f"{plan.radius:g}",
        "speed_m_s": repr(float(data.speed)),
        "lag_s": f"{data.lag:g}",
        "braking_m_s2": f"{data.braking:g}",
        "silence_s": f"{data.silence:g}",
        "tracking_m": f"{data.tracking:g}",
    }
    if plan.kind == "rover":
        facts |= {"lookahead_m": f"{data.lookahead:g}", "yaw_rate_rad_s": f"{data.yaw_rate:g}"}
    name = plan.robot.rpartition("/")[2]
    return f"vehicles:\n  {name}: {{{', '.join(f'{key}: {value}' for key, value in facts.items())}}}\n"


def confirm(terminal: TextIO) -> None:
    """Wait for Enter.

    Raises
    ------
    InputError
        If nobody can press it.
    """
    sys.stderr.write("Enter to begin, Ctrl-C to leave it: ")
    sys.stderr.flush()
    if not terminal.readline():
        sys.stderr.write("\n")
        raise InputError(["nobody is there to press Enter: give --yes where nobody needs to"])


def check_file(path: Path) -> None:
    """Look whether the result can be written there, before anything flies.

    Raises
    ------
    InputError
        If not.
    """
    if path.exists():
        raise InputError([f"--out {path} exists already: name a new file"])
    if not path.parent.is_dir():
        raise InputError([f"--out {path}: there is no folder {path.parent}"])
