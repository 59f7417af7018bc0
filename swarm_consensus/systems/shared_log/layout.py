"""Defines which robots share a log: all of them, unless a system such as squads divides them.

Log readers and evaluators use this interface, so that they do not depend on that system. It overrides
`System.log_layout`.
"""

from __future__ import annotations

from collections.abc import Mapping

from swarm_consensus.agreement.sessions import Machine
from swarm_consensus.robot.messages import Status
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.roster import roster_names
from swarm_consensus.scenario.systems import shipped_systems
from swarm_consensus.systems.shared_log.status import LogStatus


class LogLayout:
    """One log for all robots; `names` is the roster."""

    is_one = True  # whether there is one log only
    order_delay = 0.0  # s for which an order may wait before it can be committed

    def __init__(self, names: tuple[str, ...] = ()) -> None:
        self.names = names

    def mates(self, robot: str | None) -> tuple[str, ...]:
        """Return the robots that share a robot's log, or the first log. Raises `InputError` for an unknown robot."""
        return self.names

    def reached(self, robot: str, machines: Mapping[str, Machine]) -> Mapping[str, Machine]:
        """Return the state machines as the commands of a robot's log reach them."""
        return machines

    def say(self, machine: str, data: bytes) -> str:
        """Describe a command for a state machine that only this layout has; '' for any other."""
        return ""

    def settled(self, status: Status) -> int:
        """Return the number of the newest order that a robot knows to be committed."""
        log = status.report_of(LogStatus)
        return 0 if log is None else log.commit


ONE = LogLayout()


def layout_of(scenario: Scenario) -> LogLayout:
    found: list[LogLayout | None] = [system.log_layout(scenario) for system in shipped_systems(scenario)]
    return next(filter(None, found), None) or LogLayout(tuple(roster_names(scenario)))
