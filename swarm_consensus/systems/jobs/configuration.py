"""From the world file to the settings of jobs."""

from __future__ import annotations

from swarm_consensus.agreement.trigger import MissedRule
from swarm_consensus.scenario import Scenario
from swarm_consensus.systems.jobs.worker import Condition, JobConfig
from swarm_consensus.systems.shared_log.configuration import times_of
from swarm_consensus.systems.shared_log.schema import When


def condition_of(when: When, rate: int) -> Condition:
    return Condition(when.quantity, when.above, max(round(when.quiet_s * rate), 1))


def job_config_of(scenario: Scenario) -> JobConfig:
    jobs, rate = () if scenario.agreement is None else scenario.agreement.jobs, scenario.control.rate_hz
    return JobConfig(
        schedules=tuple((job.name, times_of(job)) for job in jobs if job.when is None),
        conditions=tuple((job.name, condition_of(job.when, rate)) for job in jobs if job.when is not None),
        missed=tuple((job.name, MissedRule(job.missed != "each", job.expires_s or 0)) for job in jobs),
    )
