"""Writes a session as an ordinary run."""

from __future__ import annotations

import time
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path

from swarm_consensus.evaluation.recovery import reporting_full_disk
from swarm_consensus.play.session import Session
from swarm_consensus.run.folder import create_folder, logging_to
from swarm_consensus.run.interrupts import deferred_interrupts
from swarm_consensus.run.options import Options
from swarm_consensus.run.run_record import Run, RunRecord
from swarm_consensus.scenario import LARGEST
from swarm_consensus.scenario.reading.overrides import with_duration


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
