"""``swarm run`` as a Python function. It selects the transport, and so sits above ``run`` and ``ros``."""

from __future__ import annotations

from functools import partial
from pathlib import Path

from rich.console import Console

from swarm_consensus.ros.sim.runner import check_ros, run_dds
from swarm_consensus.run.experiment import Drive, execute, make_world, resolve, show
from swarm_consensus.run.memory import run_in_memory
from swarm_consensus.run.options import Options
from swarm_consensus.run.overruns import Overruns
from swarm_consensus.run.run_record import Run
from swarm_consensus.run.unshielded import agent_class
from swarm_consensus.scenario.disks import Disks
from swarm_consensus.simulation.engine import Engine

__all__ = ["Drive", "Run", "make_world", "resolve", "run", "show"]


def run(options: Options, console: Console | None = None, drive: Drive | None = None) -> Run:
    """Simulate a world and evaluate the result.

    Parameters
    ----------
    options
        The arguments of ``swarm run``.
    console
        Displays the progress; None displays nothing.
    drive
        Called with the options, the simulation and the run folder. It runs the robots to the end and returns notes for
        the verdict. None uses the transport in the options.

    Returns
    -------
    Run
        The verdict, the series and the run folder, which contains ``verdict.json``, ``recording.mcap`` with
        ``metadata.yaml``, ``report.html``, ``world.yaml``, ``series.npz`` and ``log.txt``.

    Raises
    ------
    InputError
        If the world file or an option is invalid. Nothing has run in that case.
    SwarmError
        If ROS is required but missing (before anything is written), the run was aborted, or the disk is full.
    KeyboardInterrupt
        On Ctrl-C, SIGTERM or SIGHUP. The run folder is complete up to that point, and the verdict records it.
    """
    console = console or Console(quiet=True)
    scenario = resolve(options, console.out)
    if options.transport == "dds" and drive is None:
        check_ros()
    disks = Disks()
    return execute(options, scenario, console, drive or partial(_drive, disks), disks, overwrite=options.overwrite)


def _drive(disks: Disks, options: Options, simulation: Engine, folder: Path) -> tuple[str, ...]:
    if options.transport == "memory":
        overruns = None if options.tick_budget is None else Overruns(options.tick_budget)
        is_paced, make_agent = options.pace == "realtime", agent_class(options.shield)
        run_in_memory(simulation, realtime=is_paced, make_agent=make_agent, disks=disks, overruns=overruns)
        return () if overruns is None else (overruns.note(),)
    return run_dds(simulation, folder / "world.yaml", processes=options.processes, pace=options.pace, disks=disks)
