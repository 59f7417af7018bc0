"""Runs a session in real time behind the console's web server, until the user ends it."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing, contextmanager

from swarm_consensus.console.background import Background
from swarm_consensus.console.server import ConsoleServer, new_code
from swarm_consensus.console.server_thread import ServerThread
from swarm_consensus.errors import SwarmError
from swarm_consensus.play.pace import RealTimePace
from swarm_consensus.play.recording import Recording
from swarm_consensus.play.session import Session
from swarm_consensus.run.interrupts import deferred_interrupts, stop_signals
from swarm_consensus.run.options import Options
from swarm_consensus.run.run_record import Run
from swarm_consensus.scenario import Scenario

ADDRESS, PORT = "127.0.0.1", 8765


def play(
    options: Options,
    scenario: Scenario,
    background: Background,
    port: int | None,
    tell: Callable[[str], None],
    opened: Callable[[str], None],
) -> Run | None:
    """Play a world until Ctrl-C, SIGTERM or SIGHUP, and return the run if ``options.out`` names a folder.

    `port` None selects `PORT` if it is free, and else any. `tell` receives lines for the terminal, and `opened` the
    URL that logs a page in.

    Raises
    ------
    SwarmError
        If the port or the folder cannot be used, or the simulation fails. ``swarm report`` then recovers the run.
    """
    with stop_signals(), closing(Session(options, scenario, background)) as session, ExitStack() as stack:
        code = new_code()
        with deferred_interrupts() as interrupts, serving(session, code, port) as url:
            recording = None if options.out is None else stack.enter_context(Recording.of(options, session))
            tell(f"Playing {scenario.name}. Ctrl-C ends it.\n\n    {url}\n\nLogin code, if a page asks for it: {code}")
            if session.watch_only:
                tell(session.watch_only)
            opened(url)
            pace = RealTimePace(1.0 / scenario.control.rate_hz, time.monotonic())
            while not (interrupts and session.engine.tick):
                session.step()
                time.sleep(pace.pause(time.monotonic()))
                session.pace_notice = pace.notice
        tell(f"Ended after {session.engine.time:.0f} s; contacts: {len(session.engine.world.contacts)}.")
        return None if recording is None else recording.finish()


@contextmanager
def serving(session: Session, code: str, port: int | None) -> Iterator[str]:
    """Serve a session's console on loopback, and yield the URL that logs a page in."""
    console = ConsoleServer(session.station.picture.map, session.station, code, None, session.background)
    for each in (PORT, 0) if port is None else (port,):
        server = ServerThread(console.app(), ADDRESS, each)
        try:
            try:
                bound = server.start()
            except SwarmError:
                if port is None and each:
                    continue
                raise
            yield f"http://{ADDRESS}:{bound}/#token={console.token}"
            return
        finally:
            server.stop()
