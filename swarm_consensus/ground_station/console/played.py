"""Read-only replay of a run folder in the operator console."""

from __future__ import annotations

import signal
from collections.abc import Callable
from pathlib import Path

from swarm_consensus.errors import InputError
from swarm_consensus.evaluation.replay import replay
from swarm_consensus.evaluation.report import read_run
from swarm_consensus.ground_station.console.background import Background
from swarm_consensus.ground_station.console.server import ConsoleServer, ServerThread
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.systems import systems_of


def play(
    folder: Path,
    address: str,
    port: int,
    tell: Callable[[str], None],
    background: Callable[[Scenario], Background] = Background,
) -> None:
    """Serve the replay of a run folder until SIGINT or SIGTERM; `tell` receives the URL once the server listens.

    `background` makes the map's background for the run's world.

    Raises
    ------
    SwarmError
        If `folder` is not a run folder, no tick was recorded, or the address and port cannot be bound.
    """
    scenario, verdict, series = read_run(folder)
    if not len(series["time"]):
        raise InputError([f"{folder}: the run ended before its first tick, so there is nothing to play"])
    run = replay(scenario, verdict, series)
    run["sheets"] = [sheet for system in systems_of(scenario) for sheet in system.sheets(verdict.metrics)]
    chosen = background(scenario)
    run["map"] = {**run["map"], "background": chosen.describe()}
    app = ConsoleServer(run["map"], None, run=run, background=chosen).app()
    ends = {signal.SIGINT, signal.SIGTERM}
    signal.pthread_sigmask(signal.SIG_BLOCK, ends)  # before the thread, which inherits it
    server = ServerThread(app, address, port)
    try:
        tell(f"http://{address}:{server.start()}")
        signal.sigwait(ends)
    finally:
        server.stop()
        signal.pthread_sigmask(signal.SIG_UNBLOCK, ends)
