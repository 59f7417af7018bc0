"""Reads the jobs and the permits from the log of a run folder."""

from __future__ import annotations

from pathlib import Path

from swarm_consensus.agreement.trigger import JobState
from swarm_consensus.scenario.reading.find import load
from swarm_consensus.systems.charging.locks import Locks, locks_of
from swarm_consensus.systems.jobs.outcomes import jobs_of
from swarm_consensus.systems.shared_log.reading import SharedLog, read_latest


def read_jobs(folder: str | Path, robot: str | None = None) -> tuple[SharedLog, dict[str, tuple[str, JobState]]]:
    """Return the log of a run folder, and each job's schedule and committed state.

    With squads, the log is that of `robot`'s squad, or else of the first squad.
    """
    log = read_latest(folder, robot)
    return log, jobs_of(log, load(Path(folder) / "world.yaml"), folder)


def read_locks(folder: str | Path, robot: str | None = None) -> Locks:
    """Read the permits from the committed log of a run folder; with squads, from the log of `robot`'s squad."""
    log = read_latest(folder, robot)
    return locks_of(log, load(Path(folder) / "world.yaml"), folder)
