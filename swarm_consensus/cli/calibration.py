"""The subcommand ``swarm calibrate``."""

from __future__ import annotations

import argparse
import sys
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from swarm_consensus.cli.parser import FAILED, SUCCESS, seconds
from swarm_consensus.errors import InputError
from swarm_consensus.utilities.whole_file import naming

if TYPE_CHECKING:
    from swarm_consensus.vehicles.calibration.flight import Ended
    from swarm_consensus.vehicles.calibration.pilot import Kind
    from swarm_consensus.vehicles.calibration.plan import Plan


def add_calibrate(parser: argparse.ArgumentParser) -> None:
    parser.description = (
        "Fly or drive a vehicle for two to three minutes through its driver's topics, and print its "
        "parameters for the world file. Exit status: 0 success, 1 measurement failed, 2 bad input, 130 "
        "interrupted (after the vehicle has stopped)."
    )
    parser.add_argument("robot", metavar="ROBOT", help="robot name, which is the namespace of its topics")
    parser.add_argument("--world", metavar="WORLD", help="measure this world's vehicle ROBOT in simulation instead")
    parser.add_argument("--speed", type=float, required=True, metavar="V", help="top speed in the swarm, m/s")
    parser.add_argument("--room", type=float, required=True, metavar="L", help="length of the clear test area, m")
    parser.add_argument(
        "--radius", type=float, metavar="R", help="centre to outermost tip, m; required without --world"
    )
    parser.add_argument("--kind", choices=("multirotor", "rover"), default="multirotor", help="default: multirotor")
    parser.add_argument(
        "--stamped",
        action=argparse.BooleanOptionalAction,
        default=True,
        help="cmd_vel is TwistStamped (default) or Twist",
    )
    parser.add_argument("--odom", default="odom", metavar="TOPIC", help="odometry topic (default: odom)")
    centre = "frame at the robot's centre, if odometry describes a sensor (default: base_link or base_footprint)"
    parser.add_argument("--body-frame", default="", metavar="FRAME", help=centre)
    parser.add_argument("--cmd-vel", default="cmd_vel", metavar="TOPIC", help="command topic (default: cmd_vel)")
    parser.add_argument("--sim-time", action="store_true", help="use simulation time from /clock")
    parser.add_argument("--wait", type=seconds, default=15.0, metavar="S", help="driver timeout, s (default: 15)")
    parser.add_argument("--yes", action="store_true", help="start without asking for confirmation")
    parser.add_argument("--out", metavar="FILE", help="also write the parameters to this file")
    parser.set_defaults(command=_calibrate)


def _calibrate(args: argparse.Namespace) -> int:
    from swarm_consensus.vehicles.calibration.plan import check_file, written  # noqa: PLC0415

    out = None if args.out is None else Path(args.out)
    if out is not None:
        check_file(out)
    plan, ended = _on_robot(args) if args.world is None else _in_simulation(args)
    if ended.data is None:
        sys.stderr.write(f"swarm: {plan.robot} was not calibrated: {ended.reason}\n")
        return FAILED
    section = written(plan, ended.data)
    sys.stdout.write(section)
    if out is not None:
        with naming(out):
            out.write_text(section, encoding="utf-8")
    return SUCCESS


def _on_robot(args: argparse.Namespace) -> tuple[Plan, Ended]:
    from swarm_consensus.ros.sim.runner import check_ros  # noqa: PLC0415
    from swarm_consensus.vehicles.calibration.plan import Plan, announced, confirm  # noqa: PLC0415

    if args.radius is None:
        raise InputError(["--radius is missing: give the distance from the vehicle's centre to its outermost tip, m"])
    fields = ("robot", "kind", "speed", "room", "radius", "stamped", "odom", "cmd_vel", "sim_time", "body_frame")
    plan = Plan(**{name: getattr(args, name) for name in fields})
    check_ros("swarm calibrate")
    sys.stderr.write(announced(plan))
    if not args.yes:
        confirm(sys.stdin)
    from swarm_consensus.ros.station.calibrator import calibrate  # noqa: PLC0415 - ROS is optional

    return plan, calibrate(plan, partial(_report_step, plan.robot), args.wait)


def _in_simulation(args: argparse.Namespace) -> tuple[Plan, Ended]:
    from swarm_consensus.run.simulated_calibration import calibrate_simulated, model_named  # noqa: PLC0415
    from swarm_consensus.scenario.reading.find import find_world, load  # noqa: PLC0415
    from swarm_consensus.vehicles.calibration.plan import Plan  # noqa: PLC0415

    if args.radius is not None:
        raise InputError(["--radius is given, but with --world the vehicle has its own; remove it"])
    scenario = load(find_world(args.world))
    model, described = model_named(scenario, args.robot), scenario.vehicles.get(args.robot)
    urdf = "" if described is None or described.body is None else described.body.file
    kind: Kind = "rover" if model.dims == 2 else "multirotor"
    plan = Plan(args.robot, kind, args.speed, args.room, model.radius, is_simulated=True, urdf=urdf)
    return plan, calibrate_simulated(scenario, plan, partial(_report_step, plan.robot))


def _report_step(robot: str, step: str) -> None:
    sys.stderr.write(f"{robot} {step}\n")
