"""One simulation run from the world file to the verdict, independent of the transport."""

from __future__ import annotations

import dataclasses
import logging
import os
import re
import sys
from collections.abc import Callable, Mapping
from contextlib import closing, suppress
from pathlib import Path, PurePath
from typing import Any

import msgspec
import numpy as np
from rich.console import Console
from rich.table import Column, Table
from rich.text import Text

from swarm_consensus.errors import InputError, SwarmError
from swarm_consensus.evaluation.recovery import reporting_full_disk
from swarm_consensus.evaluation.verdict import table
from swarm_consensus.evaluation.video import Film
from swarm_consensus.run.folder import create_folder, logging_to
from swarm_consensus.run.interrupts import deferred_interrupts, discard_output_to_closed_terminal, stop_signals
from swarm_consensus.run.options import Options, WorldSource
from swarm_consensus.run.progress import ProgressLine
from swarm_consensus.run.run_record import Run, RunRecord
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks.progress import progress_warnings
from swarm_consensus.scenario.data_files import data_folder
from swarm_consensus.scenario.disks import Disks
from swarm_consensus.scenario.placement import PlacedRobot, place, require_starts
from swarm_consensus.scenario.reading.find import find_world, load
from swarm_consensus.scenario.reading.loading import parse, with_built_in_keys
from swarm_consensus.scenario.reading.refit import with_duration, with_robots, with_vehicle
from swarm_consensus.scenario.syntax.text import write
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.physics.kinematic import KinematicWorld
from swarm_consensus.simulation.physics.world import World

logger = logging.getLogger(__name__)

Drive = Callable[[Options, Engine, Path], tuple[str, ...]]
SOURCE = "world"  # what messages call such a world
_LINE = re.compile(r" \(line \d+\)$")  # of a text that the user never sees


def execute(
    options: Options,
    scenario: Scenario,
    console: Console,
    drive: Drive,
    disks: Disks,
    *,
    overwrite: bool | None = False,
) -> Run:
    """Place the robots, let `drive` run the simulation, evaluate it and write the run folder (see `create_folder`)."""
    if scenario.terrain is not None and options.physics != "kinematic" and not (options.gui or options.video):
        console.out(f"note: {options.physics} does not simulate terrain, using kinematic physics instead")
        options = dataclasses.replace(options, physics="kinematic")
    simulation = make_engine(options, scenario)
    try:
        folder = create_folder(options.out, scenario.name, options.seed, overwrite=overwrite)
        with (
            stop_signals(),
            reporting_full_disk(folder),
            logging_to(folder / "log.txt"),
            closing(RunRecord(options, simulation, disks, folder)) as record,
        ):
            return _run(options, simulation, folder, console, drive, record)
    finally:
        simulation.world.close()


def resolve(options: Options, tell: Callable[[str], None] | None = None, folder: Path = Path()) -> Scenario:
    """Load the world file and apply the overrides in the options.

    Parameters
    ----------
    options
        The arguments of ``swarm run``.
    tell
        Called with a line of text for each warning, and if the world was rescaled for another vehicle.
    folder
        Where relative paths start if the world is a dictionary.

    Raises
    ------
    InputError
        If the file or an override is invalid, or no robot can ever move.
    """
    scenario, source = _read(options.world, folder)
    if options.robots is not None:
        scenario = with_robots(scenario, options.robots)
    refit = None if options.vehicle is None else with_vehicle(scenario, options.vehicle)
    scenario = scenario if refit is None else refit.scenario
    if options.duration is not None:
        scenario = with_duration(scenario, options.duration)
    if refit is not None and tell is not None:
        tell(f"{scenario.name}, {refit.summary(scenario.duration_s)}")
    for warning in progress_warnings(scenario, source, simulated=True):
        if tell is not None:
            tell(f"warning: {warning}")
    return scenario


def make_engine(options: Options, scenario: Scenario) -> Engine:
    """Place the robots by ``options.seed``, and return the engine at its first tick. The caller closes its world."""
    place_rng, run_rng = np.random.default_rng(options.seed).spawn(2)
    require_starts(scenario)
    robots = place(scenario, place_rng)
    world = make_world(options, scenario, robots)
    try:
        return Engine(scenario, robots, world, run_rng)
    except BaseException:
        world.close()
        raise


def make_world(options: Options, scenario: Scenario, robots: tuple[PlacedRobot, ...]) -> World:
    """Create the physics world that the options select.

    Raises
    ------
    InputError
        If the physics engine is missing or cannot provide the window or video, or the robots are not placed.
    """
    if not all(isinstance(robot, PlacedRobot) for robot in robots):
        repair = "swarm_consensus.Simulation(world) places the robots and builds the world for you"
        raise InputError([f"robots must be the result of scenario.placement.place(scenario, rng); {repair}"])
    if options.physics == "kinematic":
        if options.gui or options.video:
            needs = "--gui needs --physics pybullet, and --video needs --physics pybullet or mujoco"
            raise InputError([f"the kinematic world cannot be rendered: {needs}"])
        return KinematicWorld(scenario, robots)
    if scenario.terrain is not None:
        repair = "use --physics kinematic, without --gui and --video"
        raise InputError([f"{scenario.name}: terrain is given, which {options.physics} does not simulate; {repair}"])
    if options.physics == "mujoco":
        if options.gui:
            raise InputError(["--gui needs --physics pybullet; with MuJoCo, use --video instead of --gui"])
        from swarm_consensus.simulation.physics.mujoco_world import MujocoWorld  # noqa: PLC0415 - an extra

        return MujocoWorld(scenario, robots)
    if options.gui and sys.platform == "linux" and not os.environ.get("DISPLAY"):
        # PyBullet would exit the process without raising an exception
        raise InputError(["--gui needs a screen, and DISPLAY is not set; --video records the run without one"])
    from swarm_consensus.simulation.physics.bullet import BulletWorld  # noqa: PLC0415 - PyBullet is an extra

    return BulletWorld(scenario, robots, gui=options.gui)


def show(result: Run, console: Console) -> None:
    """Print the verdict, its notes, and the paths of the report and the run folder.

    The `console` may be a user's, which reads markup in strings.
    """
    console.print(table(result.verdict))
    for sheet in result.sheets:
        shown = Table(*[Column(Text(each)) for each in sheet.columns], title=Text(sheet.title, "table.title"))
        for row in sheet.rows:
            shown.add_row(*map(Text, row))
        console.print(shown)
    for note in result.verdict.notes:
        console.print(Text(f"note: {note}"), soft_wrap=True)
    console.print(Text(f"Report: {result.folder / 'report.html'}"), soft_wrap=True)
    console.print(Text(f"Run folder: {result.folder}"), soft_wrap=True)


def _read(world: WorldSource, folder: Path) -> tuple[Scenario, str]:
    """Return the validated world, and what messages call it."""
    if isinstance(world, Mapping | Scenario):
        return parse_values(world, folder), SOURCE
    return load(find_world(world), moves=True), str(world)


def _run(options: Options, simulation: Engine, folder: Path, console: Console, drive: Drive, record: RunRecord) -> Run:
    scenario, monitor = simulation.scenario, record.monitor
    film = Film(simulation.world, folder, scenario, monitor.names, moving=options.video, size=options.video_size)
    simulation.observers.append(film)
    notes: list[str] = []
    stopped: BaseException | None = None
    progress = ProgressLine(monitor, console, options)
    simulation.observers.append(progress)
    try:
        with progress:
            notes += drive(options, simulation, folder)
    except (KeyboardInterrupt, BrokenPipeError, SystemExit) as error:  # Ctrl-C, or stdout was closed
        stopped = error
    except OSError:
        if not discard_output_to_closed_terminal():  # the progress bar can notice that before SIGHUP arrives
            raise
        stopped = KeyboardInterrupt()
    except SwarmError as error:
        stopped = error
    with deferred_interrupts() as interrupts:
        when = f"at {simulation.time:.2f} s of {scenario.duration_s:g} s"
        if stopped is not None:
            notes.append(f"aborted {when}: {stopped}" if isinstance(stopped, SwarmError) else f"interrupted {when}")
        if isinstance(stopped, KeyboardInterrupt):
            with suppress(OSError, SystemExit):  # whatever reads the output may have been stopped too
                console.print(f"Stopped at {simulation.time:.2f} s: writing the run folder…", highlight=False)
        verdict = record.verdict(progress.elapsed, notes, complete=stopped is None)
        film.finish(simulation.time)
        result = record.save(folder, verdict)
        for note in notes:
            logger.warning(note)
    if interrupts and stopped is None:
        stopped = KeyboardInterrupt()
    if stopped is not None:
        if not isinstance(stopped, BrokenPipeError | SystemExit):
            console.print(Text(f"Run folder: {folder}"), soft_wrap=True)
        raise stopped
    return result


def parse_values(world: Mapping[str, Any] | Scenario, folder: Path = Path()) -> Scenario:
    """Validate the content of a world file, in which numpy values may stand for lists and numbers.

    Raises `InputError` with one sentence per problem.
    """
    folder = data_folder(world, folder) if isinstance(world, Scenario) else folder
    try:
        return parse(write(plain(world, "")), SOURCE, folder=folder)
    except InputError as error:
        raise InputError(_LINE.sub("", problem) for problem in error.problems) from None


def plain(value: Any, path: str) -> Any:
    """Return a deep copy that holds only the types of YAML. `path` names the value in an `InputError`."""
    if isinstance(value, msgspec.Struct):
        content = msgspec.to_builtins(value, enc_hook=lambda each: plain(each, path))
        value = with_built_in_keys(content) if isinstance(value, Scenario) else content
    elif isinstance(value, np.ndarray | np.generic):
        value = value.tolist()
    if isinstance(value, Mapping):
        return {plain(key, path): plain(each, f"{path}.{key}".lstrip(".")) for key, each in value.items()}
    if isinstance(value, list | tuple):
        return [plain(each, f"{path}[{index}]") for index, each in enumerate(value)]
    if isinstance(value, PurePath):
        return str(value)
    if value is None or type(value) in (bool, int, float, str, bytes):
        return value
    kind = type(value).__name__
    raise InputError([f"{SOURCE}: {path} is of type {kind}, must be a number, text, a list or a dictionary"])
