"""World-file validation of the replicated log: voters, timing, jobs, locks and expectations."""

from __future__ import annotations

from collections.abc import Iterator

from swarm_consensus.agreement.errors import SettingsError
from swarm_consensus.agreement.quorum import founding_quorum
from swarm_consensus.agreement.raft.membership import advice
from swarm_consensus.errors import InputError, nearest
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks.fields import label_problems, name_problems, size_problems
from swarm_consensus.scenario.losses import deaths_of, end_of_majority
from swarm_consensus.scenario.roster import members, names_of, roster_names
from swarm_consensus.systems.shared_log.computer_checks import computer_problems
from swarm_consensus.systems.shared_log.configuration import log_config_of, mesh_of, settings_of, times_of, voters_of
from swarm_consensus.systems.shared_log.load import load_notes
from swarm_consensus.systems.shared_log.schema import Agreement, When

MOST = 7  # voters: each one costs messages, and 7 already tolerate three crashes
LEAST = 96  # bytes that a job or permit entry needs with the longest names and largest numbers
_EXPECTATIONS = ("jobs_within_s", "job_effects", "one_log", "minority_commits", "commits_at_least", "resumes_within_s")


def count_problems(scenario: Scenario) -> Iterator[str]:
    """Report a list of more than `MOST` voters. Each entry names at least one."""
    if (agreement := scenario.agreement) is not None:
        repair = "; the other robots receive the log as learners"
        yield from size_problems("agreement.voters", len(agreement.voters or ()), MOST, "entries", repair)
        yield from size_problems("agreement.computers", len(agreement.computers), MOST, "entries")


def problems(scenario: Scenario) -> Iterator[str]:
    agreement, expect = scenario.agreement, scenario.expect
    if agreement is None:
        for field in _EXPECTATIONS:
            if getattr(expect, field) not in (None, {}):
                yield f"expect.{field} is given, but agreement is missing: there is no log to evaluate"
        return
    yield from computer_problems(scenario, agreement)
    yield from _voter_problems(agreement, roster_names(scenario))
    yield from _setting_problems(scenario, agreement)
    yield from _job_problems(scenario, agreement)
    yield from _lock_problems(agreement)
    if expect.jobs_within_s is not None and not agreement.jobs:
        yield "expect.jobs_within_s is given, but agreement.jobs is missing"
    for index, job in enumerate(agreement.jobs):
        if expect.jobs_within_s is not None and (job.missed == "latest" or job.expires_s is not None):
            why = f"agreement.jobs[{index}] may skip some; use expect.job_effects"
            yield f"expect.jobs_within_s requires every occurrence, but {why}"
    if expect.resumes_within_s is not None and agreement.report_s is None:
        yield "expect.resumes_within_s is given, but agreement.report_s is missing: no robot would write to the log"
    yield from _replacement_problems(scenario, agreement)
    yield from _moving_voter_problems(scenario, agreement)
    jobs = [job.name for job in agreement.jobs]
    for name in expect.job_effects:
        if name not in jobs:
            yield f"expect.job_effects names '{name}', which is not in agreement.jobs{nearest(name, jobs)}"


def _voter_problems(agreement: Agreement, names: list[str]) -> Iterator[str]:
    voters: list[str] = []
    if agreement.voters == [] and not agreement.computers:
        yield ("agreement.voters is empty, must name at least 1 robot; omit it for the default of up to five voters")
    for label in agreement.voters or ():
        yield from label_problems("agreement.voters", [label], names)
        voters += members(label, names)
    for name in sorted({name for name in voters if voters.count(name) > 1}):
        yield f"agreement.voters has '{name}' {voters.count(name)} times, must list each robot once"
    if len(voters) > MOST:
        yield (
            f"agreement.voters names {len(voters)} robots, must be at most {MOST}; the other robots receive the "
            "log as learners"
        )
    elif (count := len({*voters, *agreement.computers})) > MOST:
        yield f"agreement.computers and agreement.voters name {count} voters together, must be at most {MOST}"


def _replacement_problems(scenario: Scenario, agreement: Agreement) -> Iterator[str]:
    if agreement.replace_s is None:
        return
    names = roster_names(scenario)
    if agreement.replace_s < 2 * agreement.election_s:
        least = f"{2 * agreement.election_s:g} s, two election timeouts, or a voter that is only slow is replaced"
        yield f"agreement.replace_s is {agreement.replace_s:g}, must be at least {least}"
    if len(voters_of(agreement, names)) == len(names):
        yield "agreement.replace_s is given, but all robots vote: there is no learner to promote"


def _moving_voter_problems(scenario: Scenario, agreement: Agreement) -> Iterator[str]:
    anywhere = "control.starts: anywhere" if scenario.control.starts == "anywhere" else ""
    cause = anywhere if agreement.replace_s is None else "agreement.replace_s"
    for field in ("minority_commits", "resumes_within_s") if cause else ():
        if getattr(scenario.expect, field) is not None:
            yield (f"expect.{field} is evaluated for the initial voters, which {cause} changes; remove one of them")


def _job_problems(scenario: Scenario, agreement: Agreement) -> Iterator[str]:
    names = [job.name for job in agreement.jobs]
    if (names or agreement.permits) and agreement.message_bytes < LEAST:
        yield f"agreement.message_bytes is {agreement.message_bytes}, must be at least {LEAST} for jobs and permits"
    owners: dict[str, str] = {}
    for index, job in enumerate(agreement.jobs):
        path = f"agreement.jobs[{index}]"
        yield from name_problems(f"{path}.name", job.name, owners)
        if sum(each is not None for each in (job.every_s, job.schedule, job.when)) != 1:
            yield f"{path} must have exactly one of every_s, schedule and when"
        elif job.when is not None:
            if job.expires_s is not None:
                yield (
                    f"{path}.expires_s is {job.expires_s}, but a job with 'when' has no due time to count from; "
                    "remove it"
                )
            yield from _condition_problems(scenario, job.when, f"{path}.when")
        elif job.schedule is not None:
            try:
                times_of(job)
            except SettingsError as error:
                yield from (f"{path}.schedule is invalid: {problem}" for problem in error.problems)


def _lock_problems(agreement: Agreement) -> Iterator[str]:
    if agreement.locks and agreement.message_bytes < LEAST:
        yield f"agreement.message_bytes is {agreement.message_bytes}, must be at least {LEAST} for locks"
    owners: dict[str, str] = {}
    for index, name in enumerate(agreement.locks):
        yield from name_problems(f"agreement.locks[{index}]", name, owners)


def _condition_problems(scenario: Scenario, when: When, path: str) -> Iterator[str]:
    names = [quantity.name for quantity in scenario.quantities]
    if when.quantity not in names:
        yield f"{path}.quantity is '{when.quantity}', which is not in quantities{nearest(when.quantity, names)}"
    elif scenario.quantities[names.index(when.quantity)].source == "position":
        yield f"{path}.quantity is '{when.quantity}', a position, must be a scalar to compare with a threshold"


def _setting_problems(scenario: Scenario, agreement: Agreement) -> Iterator[str]:
    rate = scenario.control.rate_hz
    try:
        settings_of(agreement, rate).validate()
    except SettingsError as error:
        for problem in error.problems:
            repair = "adjust election_s, heartbeat_s or delay_s"
            yield f"agreement has infeasible timing, in ticks of 1/{rate} s: {problem}; {repair}"
    try:
        mesh_of(scenario, agreement).validate()
    except InputError as error:
        for problem in error.problems:
            yield f"agreement.budget_bytes_s or radio.delay_s is infeasible: {problem}"


def notes(scenario: Scenario) -> Iterator[str]:
    """Yield warnings about the fault tolerance and availability that the voters give, and about the load."""
    log = log_config_of(scenario)
    if log is None or scenario.agreement is None:
        return
    config = log.config(len(roster_names(scenario)))
    yield advice(config)
    if scenario.squads is None:
        yield from load_notes(scenario, scenario.agreement)
    names, joins = roster_names(scenario), {name: each.joins_s for each in scenario.robots for name in names_of(each)}
    count = len(config.voters)
    begins = sorted(joins.get(names[voter], 0.0) for voter in config.voters)[founding_quorum(count) - 1]
    if begins > 0:
        yield f"the log starts at {begins:g} s, once {founding_quorum(count)} of its {count} voters have joined"
    end = end_of_majority(deaths_of(scenario), config.voters)
    if end is not None and scenario.agreement.replace_s is None:
        yield (
            f"after {end:g} s the scripted crashes leave no majority of the {count} voters: the log stops committing"
        )
