"""The replicated log's simulated device: the job executor."""

from __future__ import annotations

from collections.abc import Iterator

from swarm_consensus.robot.devices import EXECUTOR
from swarm_consensus.scenario.identities import verifier_of, voice_of
from swarm_consensus.simulation.device import Device, Site
from swarm_consensus.systems.jobs.device import JobExecutor


def devices(site: Site) -> Iterator[Device]:
    """Yield the executor if the scenario has jobs."""
    scenario = site.scenario
    if scenario.agreement is not None and scenario.agreement.jobs:
        loss, voice = scenario.radio.loss, voice_of(scenario, EXECUTOR)
        yield JobExecutor(verifier_of(scenario), site.rngs["answers"], loss, voice)
