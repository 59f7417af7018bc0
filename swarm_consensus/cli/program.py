"""``swarm``: run, check and compare worlds from a terminal."""

from __future__ import annotations

import argparse
import gc
import importlib.util
import os
import sys
from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, get_args

from swarm_consensus import __version__
from swarm_consensus.cli.fleet import add_fleet
from swarm_consensus.cli.parser import (
    BAD_INPUT,
    FAILED,
    HELD,
    INTERRUPTED,
    NO_READER,
    Parser,
    metres,
    part,
    seconds,
    seeds,
    whole,
)
from swarm_consensus.cli.preflight import add_preflight
from swarm_consensus.cli.shared import add_shared
from swarm_consensus.errors import InputError, SwarmError
from swarm_consensus.run.options import Physics

if TYPE_CHECKING:
    from rich.console import Console

_OBJECTS = 50_000  # new ones between two looks for garbage: nearly all that a command makes while it loads stays


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the command line.

    Parameters
    ----------
    arguments
        Without the program's name; None: those of the process.

    Returns
    -------
    int
        0 every expectation held; 1 one did not; 2 bad input; 130 interrupted; 141 nobody read the output to its end.
    """
    gc.set_threshold(_OBJECTS)
    parser = build_parser()
    chosen = parser.parse_args(arguments)
    command: Callable[[argparse.Namespace], int] = chosen.command
    try:
        status = command(chosen)
        sys.stdout.flush()
        return status
    except InputError as error:
        for problem in error.problems:
            sys.stderr.write(f"swarm: {problem}\n")
    except SwarmError as error:
        sys.stderr.write(f"swarm: {error}\n")
    except KeyboardInterrupt:
        sys.stderr.write("swarm: interrupted\n")
        return INTERRUPTED
    except (BrokenPipeError, SystemExit):  # rich makes the one into the other
        # whoever reads has seen enough; what is left must not be flushed at exit
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        return NO_READER
    except OSError as error:
        sys.stderr.write(f"swarm: {error.filename or 'a file'}: {(error.strerror or str(error)).lower()}\n")
    return BAD_INPUT


def build_parser() -> argparse.ArgumentParser:
    """Return the parser of all verbs."""
    parser = Parser(prog="swarm", description="Robots that move together and agree, over an unreliable radio.")
    parser.add_argument("--version", action="version", version=f"swarm_consensus {__version__}")
    verbs = parser.add_subparsers(metavar="VERB", required=True, parser_class=Parser)
    _add_run(verbs.add_parser("run", help="run a world and judge it"))
    worlds = verbs.add_parser("worlds", help="list the worlds that can be named without a path")
    worlds.set_defaults(command=_worlds)
    check = verbs.add_parser("check", help="say everything that is wrong with scenario files")
    check.add_argument("files", nargs="+", metavar="FILE", help="a scenario file, or the name of a world")
    _add_vehicle(check)
    check.set_defaults(command=_check)
    _add_import(verbs.add_parser("import", help="make a world file from a map"))
    schema = verbs.add_parser("schema", help="print the JSON schema of world files, for editors")
    schema.set_defaults(command=_schema)
    report = verbs.add_parser("report", help="write the report of a run folder anew")
    report.add_argument("folder", metavar="DIR", help="run folder")
    report.set_defaults(command=_report)
    add_shared(verbs)
    add_fleet(verbs)
    add_preflight(verbs)
    _add_sweep(verbs.add_parser("sweep", help="run a world with many seeds, in memory"))
    _add_graph(verbs.add_parser("graph", help="say how fast a network averages, and how many liars it bears"))
    _add_calibrate(verbs.add_parser("calibrate", help="measure a vehicle in a short flight, for the world file"))
    bench = verbs.add_parser("bench", help="run the benchmarks of a source checkout")
    bench.add_argument("names", nargs="*", metavar="NAME", help="which; all by default")
    bench.set_defaults(command=_bench)
    return parser


def _add_vehicle(parser: argparse.ArgumentParser) -> None:
    parser.add_argument(
        "--vehicle", metavar="NAME", help="all robots of its kind are this one, in a world as large as it needs"
    )


def _add_run(parser: argparse.ArgumentParser) -> None:
    parser.description = "Run a world and judge it. Exit status: 0 every expectation held, 1 one did not, 2 bad input."
    parser.add_argument("world", metavar="WORLD", help="a scenario file, or the name of a world (see 'swarm worlds')")
    parser.add_argument("--robots", type=whole(1), metavar="N", help="so many robots; groups change in proportion")
    _add_vehicle(parser)
    parser.add_argument("--seed", type=whole(0), default=0, metavar="S", help="of starts, radio and noise (0)")
    parser.add_argument("--transport", choices=("dds", "memory"), help="dds if ROS is installed, else memory")
    parser.add_argument(
        "--processes", choices=("one", "each"), default="each", help="with dds: each robot its own (each)"
    )
    parser.add_argument(
        "--pace", choices=("fast", "realtime"), default="fast", help="in lockstep, or by the clock (fast)"
    )
    parser.add_argument(
        "--physics", choices=get_args(Physics), help="pybullet if it is installed, else mujoco, else kinematic"
    )
    parser.add_argument("--duration", type=seconds, metavar="S", help="so long instead of the scenario's duration, s")
    parser.add_argument("--out", metavar="DIR", help="run folder (runs/<world>-seed<seed>)")
    parser.add_argument("--gui", action="store_true", help="show the PyBullet world in a window")
    parser.add_argument("--video", action="store_true", help="film the PyBullet or MuJoCo world into video.mp4")
    parser.set_defaults(command=_run)


def _add_import(parser: argparse.ArgumentParser) -> None:
    parser.description = (
        "Make a world file from a floor plan of Nav2 (its YAML file), a GeoJSON file, or the fence of a QGroundControl"
        " plan: fence, obstacles, and a few rovers to begin with."
    )
    parser.add_argument("map", metavar="FILE", help="the map")
    parser.add_argument(
        "--tolerance",
        type=metres,
        default=0.1,
        metavar="M",
        help="walls may be so much thicker, to be simpler, m (0.1)",
    )
    parser.add_argument(
        "--origin", type=float, nargs=2, metavar=("LAT", "LON"), help="degrees of the world's zero (the plan's home)"
    )
    parser.add_argument("--out", metavar="FILE", help="write the world there instead of printing it")
    parser.set_defaults(command=_import)


def _add_sweep(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("world", metavar="WORLD", help="a scenario file, or the name of a world")
    parser.add_argument(
        "--seeds", type=seeds, default=range(20), metavar="A..B", help="from A to B, both included (0..19)"
    )
    parser.add_argument("--robots", type=whole(1), metavar="N", help="so many robots")
    _add_vehicle(parser)
    parser.add_argument("--physics", choices=get_args(Physics), default="kinematic", help="(kinematic)")
    parser.add_argument(
        "--jobs", type=whole(1), default=os.cpu_count() or 1, metavar="N", help="runs at a time (all cores)"
    )
    parser.add_argument(
        "--cluster", metavar="ADDRESS", help="run them on the workers of the dask scheduler there, not on this machine"
    )
    parser.set_defaults(command=_sweep)


def _add_graph(parser: argparse.ArgumentParser) -> None:
    parser.description = "Spectrum, averaging weights and robustness of a graph; of a world's, the links at the start."
    parser.add_argument("graph", metavar="FILE|WORLD", help="an edge list ('a b [weight]' a line), or a world")
    parser.add_argument("--draw", metavar="FILE", help="draw it: .svg, .png or .pdf")
    parser.add_argument(
        "--tolerance",
        type=part,
        default=1e-3,
        metavar="E",
        help="part of the error left when averaging is done (1e-3)",
    )
    parser.add_argument("--seed", type=whole(0), default=0, metavar="S", help="of a world's start (0)")
    parser.set_defaults(command=_graph)


def _add_calibrate(parser: argparse.ArgumentParser) -> None:
    parser.description = (
        "Fly or drive a vehicle for two to three minutes by its driver's topics, and write its data for the world file."
        " Exit status: 0 written, 1 it could not be measured, 2 bad input, 130 interrupted, once it has stopped."
    )
    parser.add_argument("robot", metavar="ROBOT", help="its name, which is the namespace of its topics")
    parser.add_argument("--speed", type=float, required=True, metavar="V", help="its top speed in the swarm, m/s")
    parser.add_argument("--room", type=float, required=True, metavar="L", help="length of free room about it, m")
    parser.add_argument("--radius", type=float, required=True, metavar="R", help="from its centre to its outermost tip")
    parser.add_argument("--kind", choices=("multirotor", "rover"), default="multirotor", help="(multirotor)")
    parser.add_argument(
        "--stamped", action=argparse.BooleanOptionalAction, default=True, help="cmd_vel is a TwistStamped, or a Twist"
    )
    parser.add_argument("--odom", default="odom", metavar="TOPIC", help="of its odometry (odom)")
    parser.add_argument("--cmd-vel", default="cmd_vel", metavar="TOPIC", help="of its commands (cmd_vel)")
    parser.add_argument("--sim-time", action="store_true", help="by the clock of a simulation, /clock")
    parser.add_argument("--wait", type=seconds, default=15.0, metavar="S", help="for its driver, s (15)")
    parser.add_argument("--yes", action="store_true", help="begin at once")
    parser.add_argument("--out", metavar="FILE", help="write the data there, too")
    parser.set_defaults(command=_calibrate)


def _run(chosen: argparse.Namespace) -> int:
    from swarm_consensus.run.options import Options, usual_physics  # noqa: PLC0415
    from swarm_consensus.run.run import run, show  # noqa: PLC0415
    from swarm_consensus.run.terminal import terminal  # noqa: PLC0415

    console = terminal()
    physics = chosen.physics or usual_physics()
    if not chosen.physics and physics == "kinematic":
        console.print("note: neither pybullet nor mujoco is installed, using kinematic instead of rigid bodies")
    options = Options(
        world=chosen.world,
        robots=chosen.robots,
        seed=chosen.seed,
        transport=chosen.transport or ("dds" if _installed("rclpy", "dds", "memory", console) else "memory"),
        processes=chosen.processes,
        pace=chosen.pace,
        physics=physics,
        duration=chosen.duration,
        out=chosen.out,
        gui=chosen.gui,
        video=chosen.video,
        vehicle=chosen.vehicle,
    )
    result = run(options, console)
    show(result, console)
    return HELD if result.verdict.held else FAILED


def _installed(module: str, wanted: str, other: str, console: Console) -> bool:
    """Tell whether what the better choice needs is installed, and say so if it is not."""
    if importlib.util.find_spec(module) is not None:
        return True
    console.print(f"note: {module} is not installed, using {other} instead of {wanted}")
    return False


def _worlds(_: argparse.Namespace) -> int:
    from swarm_consensus.scenario.find import load, worlds  # noqa: PLC0415

    for path in worlds():
        try:
            sys.stdout.write(f"{path.stem:14} {load(path).description}\n")
        except InputError as error:  # other packages have folders of this name, too
            sys.stderr.write(f"swarm: note: {path} is no world: {error.problems[0]}\n")
    return HELD


def _check(chosen: argparse.Namespace) -> int:
    from swarm_consensus.evaluation.weaker import weaker  # noqa: PLC0415
    from swarm_consensus.scenario.checks.consequences import consequences  # noqa: PLC0415
    from swarm_consensus.scenario.checks.takeoff import takeoff_warnings  # noqa: PLC0415
    from swarm_consensus.scenario.find import find_world, load  # noqa: PLC0415

    problems: list[str] = []
    for name in chosen.files:
        try:
            scenario = load(find_world(name))
            words = ""
            if chosen.vehicle is not None:
                from swarm_consensus.scenario.reading.refit import with_vehicle  # noqa: PLC0415

                refit = with_vehicle(scenario, chosen.vehicle, name)
                scenario, words = refit.scenario, f"{name}: {refit.words(refit.scenario.duration_s)}\n"
            sys.stdout.write(f"{name}: ok, '{scenario.name}'\n{words}")
            sys.stdout.writelines(f"{name}: {line}\n" for line in consequences(scenario))
            sys.stdout.writelines(f"{name}: note: {note}\n" for note in weaker(scenario))
            sys.stderr.writelines(f"swarm: warning: {name}: {words}\n" for words in takeoff_warnings(scenario))
        except InputError as error:
            problems += error.problems
    if problems:
        raise InputError(problems)
    return HELD


def _import(chosen: argparse.Namespace) -> int:
    from pathlib import Path  # noqa: PLC0415

    from swarm_consensus.maps.worlds import imported, origin_at  # noqa: PLC0415

    out = None if chosen.out is None else Path(chosen.out)
    if out is not None and out.exists():
        raise InputError([f"--out {out}: exists; name another file"])
    origin = None if chosen.origin is None else origin_at(*chosen.origin)
    text, notes = imported(Path(chosen.map), chosen.tolerance, origin)
    sys.stderr.writelines(f"swarm: note: {note}\n" for note in notes)
    if out is None:
        sys.stdout.write(text)
    else:
        out.write_text(text, encoding="utf-8")
        sys.stdout.write(f"{out}: written; look at it with 'swarm run {out}'\n")
    return HELD


def _schema(_: argparse.Namespace) -> int:
    import json  # noqa: PLC0415

    from swarm_consensus.cli.schema import schema  # noqa: PLC0415

    sys.stdout.write(json.dumps(schema(), indent=1) + "\n")
    return HELD


def _report(chosen: argparse.Namespace) -> int:
    from swarm_consensus.evaluation.report import write_report  # noqa: PLC0415

    sys.stdout.write(f"{write_report(chosen.folder)}\n")
    return HELD


def _sweep(chosen: argparse.Namespace) -> int:
    from swarm_consensus.run.options import Options  # noqa: PLC0415
    from swarm_consensus.run.progress import as_they_come  # noqa: PLC0415
    from swarm_consensus.run.run import resolve  # noqa: PLC0415
    from swarm_consensus.run.sweep import judged_runs  # noqa: PLC0415
    from swarm_consensus.run.tally import Tally  # noqa: PLC0415
    from swarm_consensus.run.terminal import terminal  # noqa: PLC0415

    console, tally = terminal(), Tally()
    options = Options(world=chosen.world, robots=chosen.robots, vehicle=chosen.vehicle, physics=chosen.physics)
    runs = judged_runs(resolve(options, console.out), chosen.seeds, chosen.physics, chosen.jobs, chosen.cluster)
    for verdict in as_they_come(runs, len(chosen.seeds), console):
        tally.add(verdict)
    console.print(tally.table())
    return FAILED if tally.failed else HELD


def _graph(chosen: argparse.Namespace) -> int:
    from pathlib import Path  # noqa: PLC0415

    from swarm_consensus.cli.graph_report import report  # noqa: PLC0415
    from swarm_consensus.run.terminal import terminal  # noqa: PLC0415

    draw = None if chosen.draw is None else Path(chosen.draw)
    console = terminal(markup=False, emoji=False)  # names of nodes are any words
    report(chosen.graph, console, seed=chosen.seed, tolerance=chosen.tolerance, draw=draw)
    return HELD


def _calibrate(chosen: argparse.Namespace) -> int:
    from pathlib import Path  # noqa: PLC0415

    from swarm_consensus.ros.sim.runner import check_ros  # noqa: PLC0415
    from swarm_consensus.vehicles.calibration.plan import Plan, announced, check_file, confirm, written  # noqa: PLC0415

    fields = ("robot", "kind", "speed", "room", "radius", "stamped", "odom", "cmd_vel", "sim_time")
    plan = Plan(**{name: getattr(chosen, name) for name in fields})
    out = None if chosen.out is None else Path(chosen.out)
    if out is not None:
        check_file(out)
    check_ros("swarm calibrate")
    sys.stderr.write(announced(plan))
    if not chosen.yes:
        confirm(sys.stdin)
    from swarm_consensus.ros.drivers.calibrator import calibrate  # noqa: PLC0415 - ROS is optional

    def tell(doing: str) -> None:
        sys.stderr.write(f"{plan.robot} {doing}\n")

    ended = calibrate(plan, tell, chosen.wait)
    if ended.data is None:
        sys.stderr.write(f"swarm: {plan.robot} was not calibrated: {ended.words}\n")
        return FAILED
    section = written(plan, ended.data)
    sys.stdout.write(section)
    if out is not None:
        out.write_text(section, encoding="utf-8")
    return HELD


def _bench(chosen: argparse.Namespace) -> int:
    from swarm_consensus.run.benchmarks import run_benchmarks  # noqa: PLC0415

    return run_benchmarks(chosen.names)
