"""``swarm jobs``: list job attempts and outcomes from the log of a run folder or of a running robot."""

from __future__ import annotations

from pathlib import Path

from rich.table import Table

from swarm_consensus.agreement.machines import JOBS
from swarm_consensus.agreement.trigger import JobState, Triggers, second_of
from swarm_consensus.errors import InputError
from swarm_consensus.scenario import Scenario
from swarm_consensus.systems.shared_log.reading import SharedLog, when
from swarm_consensus.systems.shared_log.schema import Job as JobOrders


def jobs_of(log: SharedLog, scenario: Scenario, where: str | Path) -> dict[str, tuple[str, JobState]]:
    """Return each job's schedule and committed state. `where` names the source in error messages.

    Raises
    ------
    InputError
        If the world has no jobs.
    """
    jobs = [] if scenario.agreement is None else scenario.agreement.jobs
    if not jobs:
        raise InputError([f"{where}: this swarm has no jobs; define them in agreement.jobs of the world file"])
    states = job_states(log, [job.name for job in jobs])
    return {job.name: (_due(job), states[job.name]) for job in jobs}


def job_states(log: SharedLog, names: list[str]) -> dict[str, JobState]:
    """Replay the committed entries, and return the state of each job."""
    triggers = Triggers(names)
    log.replay({JOBS: triggers})
    return triggers.jobs


def jobs_table(log: SharedLog, jobs: dict[str, tuple[str, JobState]]) -> Table:
    """Return one row per retained attempt, with each job's newest last."""
    shown = Table("job", "due", "done up to", "attempt", "at occurrence", "by", "outcome")
    for name, (due, job) in jobs.items():
        first = (name, due, when(second_of(job.done)) if job.done else "nothing yet")
        if not job.attempts:
            shown.add_row(*first, "", "", "", "")
        for place, attempt in enumerate(job.attempts):
            robot = log.names[attempt.robot] if attempt.robot < len(log.names) else "a former robot"
            cells = (str(attempt.token), when(second_of(attempt.number)), robot, attempt.outcome)
            shown.add_row(*(first if place == 0 else ("", "", "")), *cells)
    return shown


def _due(job: JobOrders) -> str:
    if job.when is not None:
        return f"while {job.when.quantity} is above {job.when.above:g}"
    return job.schedule if job.schedule is not None else f"every {job.every_s} s"
