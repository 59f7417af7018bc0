"""Runs a session in real time behind the console's web server, until the user ends it."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path

from swarm_consensus.errors import SwarmError
from swarm_consensus.evaluation.recovery import reporting_full_disk
from swarm_consensus.ground_station.console.background import Background
from swarm_consensus.ground_station.console.server import ConsoleServer, ServerThread, new_code
from swarm_consensus.ground_station.play.session import Session
from swarm_consensus.run.folder import create_folder, logging_to
from swarm_consensus.run.interrupts import deferred_interrupts, stop_signals
from swarm_consensus.run.options import Options
from swarm_consensus.run.run_record import Run, RunRecord
from swarm_consensus.scenario import LARGEST, Scenario
from swarm_consensus.scenario.reading.refit import with_duration

ADDRESS, PORT = "127.0.0.1", 8765
REST_S = 0.002  # the least pause after a tick, in which the web server and the user's actions get their turn
_CATCH_UP_S = 0.25  # a longer delay, such as a suspended computer, is not made up for
_WINDOW_S = 3.0  # over which the speed is measured
_SLOW = 0.9  # share of real time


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


class RealTimePace:
    """Schedules ticks with a `period` from the time `now`, both in s.

    Attributes
    ----------
    notice : str
        A sentence for the user while the simulation is slower than real time.
    """

    def __init__(self, period: float, now: float) -> None:
        self.notice = ""
        self._period, self._due = period, now
        self._since, self._ticks = now, 0

    def pause(self, now: float) -> float:
        """Return how long to sleep after a tick that ended at `now`, s."""
        self._due = max(self._due + self._period, now - _CATCH_UP_S)
        self._ticks += 1
        if now - self._since >= _WINDOW_S:
            speed = self._ticks * self._period / (now - self._since)
            slow = f"This computer simulates at {speed:.0%} of real time; try fewer --robots or a smaller world."
            self.notice, self._since, self._ticks = slow if speed < _SLOW else "", now, 0
        return max(self._due - now, REST_S)


class Recording:
    """The run folder of a session. The user's actions are its events, and dropped obstacles are in its world file."""

    def __init__(self, session: Session, record: RunRecord, folder: Path) -> None:
        self._engine, self._record, self._folder = session.engine, record, folder
        self._started = time.monotonic()
        session.interventions.on_event = self._note

    @classmethod
    @contextmanager
    def of(cls, options: Options, session: Session) -> Iterator[Recording]:
        """Record a session from its first tick. Without `finish`, ``swarm report`` can recover the folder."""
        folder = create_folder(options.out, session.engine.scenario.name, options.seed)
        with (
            reporting_full_disk(folder),
            logging_to(folder / "log.txt"),
            closing(RunRecord(options, session.engine, session.disks, folder)) as record,
        ):
            yield cls(session, record, folder)

    def _note(self, done: str) -> None:
        self._record.monitor.add_event(self._engine.time, f"the user {done}")
        self._record.save_world(self._folder)

    def finish(self) -> Run:
        """Evaluate the run as one whose duration is the time played, and write its report."""
        engine, record = self._engine, self._record
        with deferred_interrupts():
            engine.scenario = with_duration(engine.scenario, min(engine.time, LARGEST))
            record.save_world(self._folder)
            return record.save(self._folder, record.verdict(time.monotonic() - self._started, [], complete=True))
