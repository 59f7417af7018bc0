"""An attacker forges the executor's reply that a job is done. With authentication, the job is still executed."""

from __future__ import annotations

from pathlib import Path

import pytest
from msgspec.structs import replace

from swarm_consensus.robot.devices import Devices
from swarm_consensus.run.sweep import judged_run
from swarm_consensus.scenario import Scenario, Security
from swarm_consensus.scenario.reading.find import load
from swarm_consensus.systems.operators.schema import Attacker

JOBS = load(Path(__file__).parents[2] / "worlds" / "jobs.yaml")
MALLORY = Attacker(name="mallory", position_m=[-3, 0], does=["done"], range_m=20.0)


def attacked(seal: str) -> Scenario:
    """Return a scenario with a job every 5 s, 50 % packet loss for the executor, and none for the attacker."""
    agreement = JOBS.agreement
    assert agreement is not None
    job = replace(agreement.jobs[0], every_s=5)
    return replace(
        JOBS,
        radio=replace(JOBS.radio, loss=0.5),
        agreement=replace(agreement, jobs=[job]),
        quantities=[],
        faults=[],
        security=Security(seal=seal),  # type: ignore[arg-type]
        attackers=[MALLORY],
        expect=replace(JOBS.expect, job_effects={}, arrived_within_m=None, by_s=None),
        duration_s=40.0,
    )


def done(scenario: Scenario) -> bool:
    """Return whether each occurrence of the job took effect exactly once and in time."""
    return {each.name: each.held for each in judged_run(scenario, 0).expectations}["jobs_within_s"]


@pytest.mark.release
@pytest.mark.parametrize("seal", ["identity", "group"])
def test_forged_executor_reply_does_not_suppress_a_job(seal: str) -> None:
    assert done(attacked(seal))


@pytest.mark.release
def test_without_the_check_of_signatures_jobs_are_not_done(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Devices, "heard", lambda self, who, packet, now: packet[:-64])
    assert not done(attacked("identity"))


@pytest.mark.release
def test_without_authentication_jobs_are_not_done() -> None:
    assert not done(attacked("none"))
