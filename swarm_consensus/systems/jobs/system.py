"""The system for jobs that one robot executes each time they are due."""

from collections.abc import Iterator, Sequence
from typing import Any

from swarm_consensus.robot.devices import EXECUTOR
from swarm_consensus.robot.equipment import Equipment
from swarm_consensus.robot.plugins.system import System
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot


class JobsSystem(System):
    def uses_log(self) -> bool:
        return True

    def equipment(self, scenario: Scenario, robot: PlacedRobot, robots: Sequence[PlacedRobot]) -> Equipment | None:
        from swarm_consensus.systems.jobs.component import register_jobs
        from swarm_consensus.systems.jobs.configuration import job_config_of

        if scenario.agreement is not None:
            return Equipment(register_jobs, job_config_of(scenario), keeps_files=False)
        return None

    def devices(self, site: Any) -> Iterator[Any]:
        from swarm_consensus.scenario.identities import verifier_of, voice_of
        from swarm_consensus.systems.jobs.device import JobExecutor

        scenario = site.scenario
        if scenario.agreement is not None and scenario.agreement.jobs:
            loss, voice = scenario.radio.loss, voice_of(scenario, EXECUTOR)
            yield JobExecutor(verifier_of(scenario), site.rngs["answers"], loss, voice)

    def judges(self, scenario: Scenario, robots: Sequence[PlacedRobot], tell: Any) -> Iterator[Any]:
        from swarm_consensus.systems.jobs.judge import JobsJudge

        if scenario.agreement is not None and scenario.agreement.jobs:
            yield JobsJudge(scenario)


SYSTEM = JobsSystem()
