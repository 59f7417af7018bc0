"""The options of `swarm calibrate`, its safety notice and its output."""

from __future__ import annotations

import json
import math
import re
import sys
from dataclasses import dataclass
from pathlib import Path
from typing import TextIO

from swarm_consensus.errors import InputError
from swarm_consensus.vehicles.calibration.area import BEHIND, BESIDE, minimum_test_area
from swarm_consensus.vehicles.calibration.fit import Data
from swarm_consensus.vehicles.calibration.pilot import Kind

_SPEEDS, _RADII = (0.1, 50.0), (0.01, 10.0)  # m/s, m: the ranges of a world file; lower speeds are lost in noise
_NAME = re.compile(r"[A-Za-z][A-Za-z0-9_]*(/[A-Za-z][A-Za-z0-9_]*)*")


@dataclass(frozen=True, slots=True)
class Plan:
    """The validated options of one calibration."""

    robot: str  # ROS namespace
    kind: Kind
    speed: float  # m/s, top speed for which the data must hold
    room: float  # m, length of the test area
    radius: float  # m, of the vehicle's bounding sphere
    stamped: bool = True  # the driver subscribes to TwistStamped instead of Twist
    odom: str = "odom"  # topics, relative to the namespace
    cmd_vel: str = "cmd_vel"
    sim_time: bool = False  # use /clock instead of the system clock
    body_frame: str = ""  # the frame at the robot's centre, instead of the usual ones
    is_simulated: bool = False  # `robot` is a vehicle of a world
    urdf: str = ""  # the file of its body

    def __post_init__(self) -> None:
        problems = []
        if not _NAME.fullmatch(self.robot):
            problems.append(
                f"'{self.robot}' is not a valid robot name: use letters, digits and _, starting with a letter"
            )
        if not _SPEEDS[0] <= self.speed <= _SPEEDS[1]:
            problems.append(f"--speed is {self.speed:g} m/s, must be from {_SPEEDS[0]:g} to {_SPEEDS[1]:g}")
        if not _RADII[0] <= self.radius <= _RADII[1]:
            problems.append(f"--radius is {self.radius:g} m, must be from {_RADII[0]:g} to {_RADII[1]:g}")
        if not (self.room > 0.0 and math.isfinite(self.room)):
            problems.append(f"--room is {self.room:g} m, must be the length of the test area in m")
        if not problems and self.room < (least := minimum_test_area(self.speed, self.radius)):
            problems.append(
                f"--room is {self.room:g} m, must be at least {least:g} for {self.speed:g} m/s and a radius of "
                f"{self.radius:g} m: use a larger test area, or a lower --speed"
            )
        if problems:
            raise InputError(problems)


def announced(plan: Plan) -> str:
    """Return the safety notice: what the vehicle will do, and how much space it needs."""
    flies = plan.kind == "multirotor"
    behind, beside = BEHIND * plan.room, BESIDE * plan.room
    first = "must hover at its operating altitude, in the mode that accepts velocity commands"
    return (
        f"{plan.robot} will {'fly' if flies else 'drive'} autonomously for about {3 if flies else 4} minutes, at up to "
        f"{plan.speed:g} m/s: stops from three speeds in both directions, a command timeout test, and a zigzag.\n"
        f"Keep people and objects clear of the area {plan.room - behind:.1f} m ahead, {behind:.1f} m behind and "
        f"{beside:.1f} m to either side of the vehicle.\n"
        f"The vehicle {first if flies else 'must stand still, ready to accept velocity commands'}. "
        f"Nothing else may command it. Ctrl-C stops it; keep the remote control at hand.\n"
    )


def written(plan: Plan, data: Data) -> str:
    """Return the ``vehicles`` section of a world file."""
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
        facts |= {"creep_tracking_m": f"{data.creep_tracking:g}", "lookahead_m": "0"}
        facts["yaw_rate_rad_s"] = f"{data.yaw_rate:g}"
    if plan.urdf:
        facts["urdf"] = json.dumps(plan.urdf, ensure_ascii=False)
    if plan.is_simulated:
        facts["calibrated_in_simulation"] = "true"
    name = plan.robot.rpartition("/")[2]
    return f"vehicles:\n  {name}: {{{', '.join(f'{key}: {value}' for key, value in facts.items())}}}\n"


def confirm(terminal: TextIO) -> None:
    """Wait for Enter, or raise `InputError` if the input is closed."""
    sys.stderr.write("Press Enter to start, or Ctrl-C to cancel: ")
    sys.stderr.flush()
    if not terminal.readline():
        sys.stderr.write("\n")
        raise InputError(
            ["standard input is closed, so the start cannot be confirmed: use --yes to skip the confirmation"]
        )


def check_file(path: Path) -> None:
    """Raise `InputError` if the output file cannot be created. Call it before the vehicle moves."""
    if path.exists():
        raise InputError([f"--out {path} exists already: name a new file"])
    if not path.parent.is_dir():
        raise InputError([f"--out {path}: there is no folder {path.parent}"])
