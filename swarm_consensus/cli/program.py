"""Entry point of ``swarm``, and the subcommands that run, check and analyse worlds."""

from __future__ import annotations

import argparse
import errno
import gc
import importlib.util
import io
import json
import os
import sys
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, get_args

from swarm_consensus import __version__, compiled
from swarm_consensus.cli.calibration import add_calibrate
from swarm_consensus.cli.coordination import add_coordination
from swarm_consensus.cli.fleet import add_fleet
from swarm_consensus.cli.gateway import add_gateway
from swarm_consensus.cli.parser import (
    BAD_INPUT,
    BROKEN_PIPE,
    FAILED,
    INTERRUPTED,
    SUCCESS,
    Parser,
    add_vehicle,
    metres,
    part,
    seconds,
    whole,
)
from swarm_consensus.cli.play import add_play
from swarm_consensus.cli.preflight import add_preflight
from swarm_consensus.cli.replay import add_replay
from swarm_consensus.cli.report import add_report
from swarm_consensus.cli.sweep import add_sweep
from swarm_consensus.cli.system_commands import SystemCommands
from swarm_consensus.cli.tasks import add_task
from swarm_consensus.errors import InputError, SwarmError
from swarm_consensus.run.options import VIDEO_SIZE, Physics
from swarm_consensus.utilities.whole_file import replacing

if TYPE_CHECKING:
    from rich.console import Console

    from swarm_consensus.scenario import Scenario

_OBJECTS = 50_000  # allocations between garbage collections; nearly all objects created during imports stay alive


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the command line with `arguments` (without the program name; default: those of the process).

    Returns the exit status: 0 all expectations met, 1 one failed, 2 bad input, 130 interrupted, 141 broken pipe.
    """
    gc.set_threshold(_OBJECTS)
    if isinstance(sys.stdout, io.TextIOWrapper) and sys.stdout.errors == "strict":
        sys.stdout.reconfigure(errors="backslashreplace")  # as stderr, for text that the terminal's encoding lacks
    parser = build_parser(sys.argv[1:] if arguments is None else arguments)
    args = parser.parse_args(arguments)
    command: Callable[[argparse.Namespace], int] = args.command
    try:
        status = command(args)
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
    except (BrokenPipeError, SystemExit):  # rich turns a broken pipe into SystemExit
        # The reader has closed the pipe, so the remaining output must not be flushed at exit.
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        return BROKEN_PIPE
    except OSError as error:
        sys.stderr.write(f"swarm: {_file_problem(error)}\n")
    return BAD_INPUT


def _file_problem(error: OSError) -> str:
    """Describe a failed access to a file. Writers of named files put the name into the error."""
    reason = (error.strerror or str(error)).lower()
    if error.errno not in (errno.ENOSPC, errno.EDQUOT):
        return f"{error.filename or 'a file'}: {reason}"
    name = "standard output, or a temporary file"
    try:
        sys.stdout.flush()
    except OSError:  # it would fail again at exit
        name = "standard output"
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
    return f"{error.filename or name}: {reason}; free space, and repeat the command"


def build_parser(arguments: Sequence[str] = ()) -> argparse.ArgumentParser:
    """Return the parser with all subcommands.

    A built-in subcommand loads no user's system, so that an installed package cannot delay or replace a halt.
    """
    parser = Parser(prog="swarm", description="Swarm motion control and consensus over an unreliable radio.")
    version = f"swarm_consensus {__version__} ({compiled.BUILD})"
    parser.add_argument("--version", action="version", version=version, help="show the version and the build in use")
    subcommands = parser.add_subparsers(metavar="COMMAND", required=True, parser_class=Parser)
    _add_run(subcommands.add_parser("run", help="simulate a world and evaluate its expectations"))
    add_play(subcommands)
    worlds = subcommands.add_parser("worlds", help="list the worlds that can be run by name")
    worlds.set_defaults(command=_worlds)
    check = subcommands.add_parser("check", help="validate world files and list every problem")
    check.add_argument("files", nargs="+", metavar="FILE", help="world file, or the name of a world")
    add_vehicle(check)
    drawn = "draw the site to this PNG file (default, for one world with obstacles: runs/<file>-site.png)"
    check.add_argument("--draw", type=Path, metavar="FILE", help=drawn)
    check.add_argument("--verbose", action="store_true", help="also list each robot's stops, steps and rules, in order")
    check.set_defaults(command=_check)
    _add_import(subcommands.add_parser("import", help="create a world file from a map"))
    schema = subcommands.add_parser("schema", help="print the JSON schema of world files, for editors")
    schema.set_defaults(command=_schema)
    add_report(subcommands.add_parser("report", help="write the HTML report of a run, or of flight records"))
    add_replay(subcommands)
    add_coordination(subcommands)
    (systems := SystemCommands(subcommands)).add_shipped()
    add_task(subcommands)
    add_gateway(subcommands)
    add_fleet(subcommands)
    add_preflight(subcommands)
    add_sweep(subcommands.add_parser("sweep", help="run a world with many seeds and settings, without ROS"))
    _add_graph(subcommands.add_parser("graph", help="analyse a graph's convergence and Byzantine robustness"))
    add_calibrate(subcommands.add_parser("calibrate", help="measure a vehicle's parameters in a short test run"))
    bench = subcommands.add_parser("bench", help="run the benchmarks of a source checkout")
    bench.add_argument("names", nargs="*", metavar="NAME", help="benchmarks to run (default: all)")
    bench.set_defaults(command=_bench)
    if arguments and arguments[0] not in (*subcommands.choices, "--version"):
        systems.add_installed()
    return parser


def _add_run(parser: argparse.ArgumentParser) -> None:
    parser.description = (
        "Simulate a world and evaluate it. Exit status: 0 all expectations met, 1 one failed, 2 bad input."
    )
    parser.add_argument("world", metavar="WORLD", help="world file, or the name of a world (see 'swarm worlds')")
    parser.add_argument("--robots", type=whole(1), metavar="N", help="number of robots; groups scale in proportion")
    add_vehicle(parser)
    parser.add_argument("--seed", type=whole(0), default=0, metavar="S", help="random seed (default: 0)")
    parser.add_argument("--transport", choices=("dds", "memory"), help="default: dds if ROS is installed, else memory")
    parser.add_argument(
        "--processes", choices=("one", "each"), default="each", help="with dds: one process, or one per robot (default)"
    )
    parser.add_argument(
        "--pace", choices=("fast", "realtime"), default="fast", help="lockstep (fast, the default) or wall-clock time"
    )
    parser.add_argument(
        "--physics", choices=get_args(Physics), help="default: the first installed of pybullet, mujoco, kinematic"
    )
    parser.add_argument("--duration", type=seconds, metavar="S", help="override the world's duration, s")
    parser.add_argument(
        "--tick-budget", type=seconds, metavar="S", help="charge each S of a tick's CPU time as one missed tick"
    )
    parser.add_argument("--no-shield", action="store_true", help="a baseline in memory, without the safety filter")
    parser.add_argument("--out", metavar="DIR", help="run folder (default: runs/<world>-seed<seed>)")
    parser.add_argument("--gui", action="store_true", help="show the PyBullet world in a window")
    parser.add_argument("--video", action="store_true", help="record the PyBullet or MuJoCo world to video.mp4")
    size = f"record a video of this size in pixels (default: {VIDEO_SIZE[0]}x{VIDEO_SIZE[1]})"
    parser.add_argument("--video-size", type=_picture_size, metavar="WxH", help=size)
    parser.set_defaults(command=_run)


def _picture_size(text: str) -> tuple[int, int]:
    width, _, height = text.lower().partition("x")
    try:
        return int(width), int(height)
    except ValueError:
        raise argparse.ArgumentTypeError(f"'{text}' is not a width and a height such as 1280x720") from None


def _add_import(parser: argparse.ArgumentParser) -> None:
    parser.description = (
        "Create a world file with a geofence, obstacles and a few rovers from a Nav2 map (its YAML file), "
        "a level of Open-RMF's building.yaml with its places, doors and lanes (alone, or over a Nav2 map), "
        "GeoJSON, KML, KMZ, GML, a shapefile (.shp or .zip), a geofence of QGroundControl or Mission Planner, "
        "or a scene: an SDF or URDF world, or a mesh. "
        "The surveys and corridor scans of a QGroundControl plan become tasks for drones, with the plan's speed, "
        "camera and terrain. A Nav2 dock file becomes the section places, "
        "and Crazyswarm2's crazyflies.yaml a world with its Crazyflies."
    )
    parser.add_argument("map", metavar="FILE", help="map file")
    parser.add_argument(
        "--tolerance",
        type=metres,
        default=0.1,
        metavar="M",
        help="largest growth of simplified walls, m (default: 0.1)",
    )
    parser.add_argument(
        "--origin", type=float, nargs=2, metavar=("LAT", "LON"), help="world origin, degrees (default: the plan's home)"
    )
    parser.add_argument(
        "--inside", type=float, nargs=2, metavar=("X", "Y"), help="a point of the site: metres, or degrees on its map"
    )
    parser.add_argument(
        "--keep-out", "--keepout", action="append", default=[], metavar="FILE", help="YAML file of a Nav2 keep-out mask"
    )
    parser.add_argument("--speed-mask", metavar="FILE", help="YAML file of a Nav2 speed mask")
    parser.add_argument("--speed-type", choices=("percent", "absolute"), help="unit of its limits (default: percent)")
    parser.add_argument("--speed-base", type=float, metavar="B", help="a cell's limit is B + K * value (default: 100)")
    parser.add_argument("--speed-multiplier", type=float, metavar="K", help="see --speed-base (default: -1)")
    parser.add_argument("--route-graph", metavar="FILE", help="GeoJSON file of a Nav2 route graph")
    parser.add_argument("--building", metavar="FILE", help="building.yaml with places, doors and lanes for a Nav2 map")
    parser.add_argument("--layer", metavar="NAME", help="its layer that shows the map (default: found by its image)")
    parser.add_argument(
        "--reference-points",
        type=float,
        nargs=4,
        action="append",
        metavar=("RMF_X", "RMF_Y", "X", "Y"),
        help="a point of the building and the same point on the map, m; three or more replace the layer",
    )
    parser.add_argument("--level", metavar="NAME", help="level of a building (default: its reference level)")
    parser.add_argument("--graph", type=whole(0), metavar="N", help="graph_idx of its lanes (default: the lowest)")
    parser.add_argument(
        "--lane-width", dest="lane_width_m", type=metres, metavar="M", help="greatest width of a lane, m (default: 3)"
    )
    parser.add_argument("--floor", dest="floor_m", type=float, metavar="Z", help="z of a scene's floor (default: 0)")
    parser.add_argument(
        "--clear-height", dest="clear_height_m", type=metres, metavar="M", help="a scene's mapped height (default: 1.8)"
    )
    parser.add_argument("--unit", dest="unit_m", type=float, metavar="M", help="length of a mesh's unit, m")
    parser.add_argument("--up", choices=("y", "z"), help="a mesh's upward axis")
    parser.add_argument("--swath", type=metres, metavar="M", help="survey the map's polygons in lanes of this width, m")
    parser.add_argument("--corridor", type=metres, metavar="M", help="survey the map's lines as corridors this wide, m")
    parser.add_argument("--out", metavar="FILE", help="write the world to this file instead of printing it")
    parser.set_defaults(command=_import)


def _add_graph(parser: argparse.ArgumentParser) -> None:
    parser.description = (
        "Report the spectrum, averaging weights and robustness of a graph, or of a world's initial links."
    )
    parser.add_argument("graph", metavar="FILE|WORLD", help="edge list, matrix or file of NetworkX; or a world")
    parser.add_argument("--encoding", default="", metavar="NAME", help="of FILE, such as cp1250 (default: UTF-8)")
    parser.add_argument("--draw", metavar="FILE", help="plot the graph to a .svg, .png or .pdf file")
    parser.add_argument(
        "--tolerance",
        type=part,
        default=1e-3,
        metavar="E",
        help="relative error at convergence (default: 1e-3)",
    )
    parser.add_argument("--seed", type=whole(0), default=0, metavar="S", help="seed of start positions (default: 0)")
    parser.set_defaults(command=_graph)


def _run(args: argparse.Namespace) -> int:
    from swarm_consensus.run.options import Options, usual_physics  # noqa: PLC0415
    from swarm_consensus.run.terminal import terminal  # noqa: PLC0415
    from swarm_consensus.runner import run, show  # noqa: PLC0415

    console = terminal()
    physics = args.physics or usual_physics()
    if not args.physics and physics == "kinematic":
        console.print("note: neither pybullet nor mujoco is installed, using kinematic instead of rigid bodies")
    may_use_dds = args.tick_budget is None and not args.no_shield
    options = Options(
        world=args.world,
        robots=args.robots,
        seed=args.seed,
        transport=args.transport
        or ("dds" if may_use_dds and _installed("rclpy", "dds", "memory", console) else "memory"),
        processes=args.processes,
        pace=args.pace,
        physics=physics,
        duration=args.duration,
        out=args.out,
        gui=args.gui,
        video=args.video or args.video_size is not None,
        video_size=args.video_size or VIDEO_SIZE,
        tick_budget=args.tick_budget,
        vehicle=args.vehicle,
        overwrite=False,
        shield=not args.no_shield,
    )
    result = run(options, console)
    show(result, console)
    return SUCCESS if result.verdict.held else FAILED


def _installed(module: str, wanted: str, other: str, console: Console) -> bool:
    """Return whether `module` is installed, and print a note about the fallback if it is not."""
    if importlib.util.find_spec(module) is not None:
        return True
    console.print(f"note: {module} is not installed, using {other} instead of {wanted}")
    return False


def _worlds(_: argparse.Namespace) -> int:
    from swarm_consensus.scenario.reading.find import load, worlds  # noqa: PLC0415

    for path in worlds():
        try:
            sys.stdout.write(f"{path.stem:14} {load(path).description}\n")
        except InputError as error:  # other ROS packages also have a folder named worlds
            sys.stderr.write(f"swarm: note: {path} is not a world file: {error.problems[0]}\n")
    return SUCCESS


def _check(args: argparse.Namespace) -> int:
    from swarm_consensus.scenario.partly import sure  # noqa: PLC0415
    from swarm_consensus.scenario.reading.find import find_world  # noqa: PLC0415

    is_single = len(args.files) == 1
    if args.draw and not (is_single and args.draw.suffix.lower() == ".png"):
        raise InputError([f"--draw {args.draw}: needs one world, and a file name that ends in .png"])
    problems: list[str] = []
    for name in args.files:
        scenario = None  # an invalid world is drawn too, as far as it can be read
        try:
            path = find_world(name)
            scenario, found = _examined(name, path)
            if found:
                raise InputError(found)
            scenario, scaling = _refitted(name, scenario, args.vehicle)
            _describe(name, scenario, scaling)
            if args.verbose:
                _list_composition(name, scenario)
        except InputError as error:
            problems += error.problems
        if scenario is not None and is_single and (args.draw or any(sure(lambda world: world.obstacles, scenario))):
            sys.stdout.write(f"{name}: {_drawn(scenario, args.draw, path.stem)}\n")
    if problems:
        raise InputError(problems)
    return SUCCESS


def _examined(name: str, path: Path) -> tuple[Scenario, list[str]]:
    """Print the notes of a world's map. Return the valid part of the world, and its problems with their warnings."""
    from swarm_consensus.scenario.checks.progress import target_warnings  # noqa: PLC0415
    from swarm_consensus.scenario.limits import read_text  # noqa: PLC0415
    from swarm_consensus.scenario.partly import sure  # noqa: PLC0415
    from swarm_consensus.scenario.reading.find import folder_of, version_of_world  # noqa: PLC0415
    from swarm_consensus.scenario.reading.loading import examine  # noqa: PLC0415
    from swarm_consensus.scenario.reading.stored import purpose_of  # noqa: PLC0415

    version, purpose = version_of_world(path), purpose_of(path, moves=True)
    scenario, problems = examine(read_text(path), str(path), True, folder_of(path), version, purpose)
    for note in sure(lambda world: world.included_map.notes if world.included_map else (), scenario):
        sys.stdout.write(f"{name}: note: map: {note}\n")
    if problems:
        problems += [f"warning: {name}: {each}" for each in sure(target_warnings, scenario)]
    return scenario, problems


def _refitted(name: str, scenario: Scenario, vehicle: str | None) -> tuple[Scenario, str]:
    """Return the world for the option ``--vehicle``, and a line about its scaling; '' without the option."""
    if vehicle is None:
        return scenario, ""
    from swarm_consensus.scenario.reading.refit import with_vehicle  # noqa: PLC0415

    refit = with_vehicle(scenario, vehicle, name)
    return refit.scenario, f"{name}: {refit.summary(refit.scenario.duration_s)}\n"


def _describe(name: str, scenario: Scenario, scaling: str) -> None:
    """Print what the robots of a valid world will do, with notes and warnings."""
    from swarm_consensus.evaluation.weaker import weaker  # noqa: PLC0415
    from swarm_consensus.scenario.checks.fleet import placeholders  # noqa: PLC0415
    from swarm_consensus.scenario.checks.missions import mission_summary  # noqa: PLC0415
    from swarm_consensus.scenario.checks.progress import progress_warnings  # noqa: PLC0415
    from swarm_consensus.scenario.checks.room import room_lines  # noqa: PLC0415
    from swarm_consensus.scenario.checks.vehicles import consequences  # noqa: PLC0415
    from swarm_consensus.scenario.systems import systems_of  # noqa: PLC0415

    sys.stderr.writelines(f"swarm: warning: {warning}\n" for warning in progress_warnings(scenario, name))
    sys.stdout.write(f"{name}: ok, '{scenario.name}'\n{scaling}")
    sys.stdout.writelines(f"{name}: {line}\n" for line in (mission_summary(scenario), *consequences(scenario)))
    sys.stdout.writelines(f"{name}: {line}\n" for line in room_lines(scenario))
    sys.stdout.writelines(f"{name}: {line}\n" for each in systems_of(scenario) for line in each.forecasts(scenario))
    is_real_site = scenario.included_map or scenario.floor_plan or scenario.origin
    if is_real_site:
        sys.stdout.writelines(f"{name}: note: {note}\n" for note in placeholders(scenario))
    sys.stdout.writelines(f"{name}: note: {note}\n" for note in weaker(scenario))
    if scenario.radio.rate_mbit_s is not None:
        from swarm_consensus.run.airtime import predict_airtime  # noqa: PLC0415 - loads the simulator

        prediction, crowded = predict_airtime(scenario)
        sys.stdout.write(f"{name}: {prediction}\n")
        sys.stderr.write(f"swarm: warning: {name}: {crowded}\n" if crowded else "")


def _list_composition(name: str, scenario: Scenario) -> None:
    from swarm_consensus.cli.composition import composition_lines  # noqa: PLC0415 - loads the robot

    sys.stdout.writelines(f"{name}: {line}\n" for line in composition_lines(scenario))


def _drawn(scenario: Scenario, path: Path | None, name: str) -> str:
    """Draw a site, and return where the picture is or why there is none."""
    if importlib.util.find_spec("matplotlib") is None:
        return "note: the site is not drawn, because matplotlib is not installed"
    from swarm_consensus.evaluation.site_plan import draw_site  # noqa: PLC0415

    try:
        draw_site(scenario, path := path or Path("runs", f"{name}-site.png"))
    except OSError as error:
        return f"note: the site is not drawn: {error.filename}: {str(error.strerror).lower()}; name a file with --draw"
    return f"the site is drawn in {path}"


def _import(args: argparse.Namespace) -> int:
    from swarm_consensus.scenario.maps.dock_files import docks_in, imported_places  # noqa: PLC0415
    from swarm_consensus.scenario.maps.outlines import MapWarning  # noqa: PLC0415
    from swarm_consensus.scenario.maps.worlds import imported, origin_at  # noqa: PLC0415
    from swarm_consensus.scenario.reading.crazyflie_files import imported_crazyflies, lists_crazyflies  # noqa: PLC0415
    from swarm_consensus.scenario.reading.loading import parse  # noqa: PLC0415

    out = None if args.out is None else Path(args.out)
    if out is not None and out.exists():
        raise InputError([f"--out {out}: exists; name another file"])
    origin = None if args.origin is None else origin_at(*args.origin)
    inside = None if args.inside is None else (args.inside[0], args.inside[1])
    masks = [Path(mask) for mask in args.keep_out]
    if (docks := docks_in(Path(args.map))) is not None:
        text, notes = imported_places(Path(args.map), docks)
    elif lists_crazyflies(Path(args.map)):
        text, notes = imported_crazyflies(Path(args.map))
    else:
        names = "speed_mask speed_type speed_base speed_multiplier route_graph building layer level graph lane_width_m"
        names += " floor_m clear_height_m unit_m up"
        keys = {name: value for name in names.split() if (value := getattr(args, name)) is not None}
        if pairs := args.reference_points:
            keys["reference_points_m"] = {"rmf": [each[:2] for each in pairs], "robot": [each[2:] for each in pairs]}
        text, notes = imported(
            Path(args.map), args.tolerance, origin, inside, masks, out, args.swath, args.corridor, **keys
        )
        parse(text, args.map)
    sys.stderr.writelines(f"swarm: {'warning' if isinstance(note, MapWarning) else 'note'}: {note}\n" for note in notes)
    if out is None:
        sys.stdout.write(text)
    else:
        with replacing(out) as partial:  # half a file would block the repeated command
            partial.write_text(text, encoding="utf-8")
        next_step = f"try it with 'swarm run {out}'" if docks is None else "copy the section into your world file"
        sys.stdout.write(f"{out}: written; {next_step}\n")
    return SUCCESS


def _schema(_: argparse.Namespace) -> int:
    from swarm_consensus.cli.schema import schema  # noqa: PLC0415

    sys.stdout.write(json.dumps(schema(), indent=1) + "\n")
    return SUCCESS


def _graph(args: argparse.Namespace) -> int:
    from swarm_consensus.cli.graph_source import read_graph  # noqa: PLC0415

    graph = read_graph(args.graph, args.seed, args.encoding)  # a bad file is refused before the slow imports
    from swarm_consensus.cli.graph_report import report  # noqa: PLC0415
    from swarm_consensus.run.terminal import terminal  # noqa: PLC0415

    draw = None if args.draw is None else Path(args.draw)
    report(graph, args.graph, terminal(), tolerance=args.tolerance, draw=draw)
    return SUCCESS


def _bench(args: argparse.Namespace) -> int:
    from swarm_consensus.run.benchmarks import run_benchmarks  # noqa: PLC0415

    return run_benchmarks(args.names)
