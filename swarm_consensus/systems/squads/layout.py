"""The layout of squad logs for readers and evaluators: which robots share a log, and how to replay it."""

from __future__ import annotations

from collections.abc import Mapping
from functools import cached_property

import numpy as np

from swarm_consensus.agreement.machines import JOBS, PERMITS
from swarm_consensus.agreement.semaphore import Semaphores
from swarm_consensus.agreement.sessions import Machine
from swarm_consensus.agreement.trigger import Triggers
from swarm_consensus.errors import InputError, nearest
from swarm_consensus.robot.messages import Status
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.roster import robot_names
from swarm_consensus.systems.shared_log.layout import LogLayout
from swarm_consensus.systems.squads.configuration import squads_of
from swarm_consensus.systems.squads.global_state import SquadConfig
from swarm_consensus.systems.squads.ledger import SQUAD, OwnJobs, OwnPermits, SquadLedger, describe_squad_command


class SquadLogs(LogLayout):
    """One log per squad. The scenario of a run folder has all start positions, from which the squads were formed."""

    is_one = False

    def __init__(self, scenario: Scenario) -> None:
        super().__init__(tuple(robot_names(scenario)))
        assert scenario.squads is not None
        self._scenario, self.order_delay = scenario, scenario.squads.barrier_s

    @cached_property
    def _config(self) -> SquadConfig:
        """The squads, computed lazily: placing a hundred robots is slow, and most callers do not need it."""
        config = squads_of(self._scenario, place(self._scenario, np.random.default_rng(0)))
        assert config is not None
        return config

    def mates(self, robot: str | None) -> tuple[str, ...]:
        """Return the initial members of a robot's squad, or of the first squad."""
        squads, names = self._config.squads, self.names
        if robot is not None and robot not in names:
            raise InputError([f"no robot '{robot}' in this run{nearest(robot, names)}"])
        squad = squads[0] if robot is None else next(each for each in squads if names.index(robot) in each)
        return tuple([names[member] for member in squad])

    def reached(self, robot: str, machines: Mapping[str, Machine]) -> Mapping[str, Machine]:
        """Wrap the state machines so that they accept only commands for what the robot's squad owns at each entry."""
        config, permits, triggers = self._config, machines.get(PERMITS), machines.get(JOBS)
        if permits is None and config.log.permits is not None:
            permits = Semaphores(config.log.permits.counts)
        if triggers is None:
            triggers = Triggers(config.log.jobs.names)
        assert permits is None or isinstance(permits, Semaphores)
        assert isinstance(triggers, Triggers)
        if permits is not None and config.log.permits is not None:  # locks advance the token counter too
            permits.places |= Semaphores(config.log.permits.counts).places | permits.places
        ledger = SquadLedger(config.first_state().squads[self.names.index(robot)], config, permits, triggers, {})
        found: dict[str, Machine] = {SQUAD: ledger, JOBS: OwnJobs(triggers, ledger)}
        return found if permits is None else {**found, PERMITS: OwnPermits(permits, ledger)}

    def say(self, machine: str, data: bytes) -> str:
        """Describe a command of the squad ledger."""
        return describe_squad_command(data) if machine == SQUAD else ""

    def settled(self, status: Status) -> int:
        """Return the number of applied global changes."""
        return int(float(status.systems["squads"]["changes"])) if "squads" in status.systems else 0
