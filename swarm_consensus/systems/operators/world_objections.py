"""The rules for orders that depend on the world file, as the robot that proposes an order applies them.

Replicas may have different folders, and a new disk replays old entries with today's. The log therefore stores the
proposer's verdict, and derives nothing from a folder.
"""

from __future__ import annotations

from msgspec.structs import replace

from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.systems.operators.commands import Objection
from swarm_consensus.systems.operators.order_syntax import NOWHERE, FleetLimits, OrderValidator
from swarm_consensus.systems.operators.roles import Order
from swarm_consensus.utilities.arrays import Array


class WorldObjections:
    """The arguments are those of `OrderValidator`, for the site that the robot obeys."""

    def __init__(self, config: AgentConfig, goals: Array = NOWHERE, sites: Array = NOWHERE, behaviour: str = ""):
        self._without_goals = OrderValidator(config, NOWHERE, sites, behaviour)
        self._with_goals = OrderValidator(config, goals, sites, behaviour) if len(goals) else None

    def __call__(self, given: Order, fleet: FleetLimits) -> Objection | None:
        """Return the objection to an order, or None. It rests on no order in force, since the replica may be behind."""
        rules, with_goals = self._without_goals, self._with_goals
        rules.fleet = replace(fleet, proposers_check_world=False)
        if why := rules(given):
            rules.fleet = replace(fleet, proposers_check_world=True)
            return None if rules(given) else Objection(why)  # the log applies the other rules itself
        if with_goals is None or given.action != "fence":
            return None
        with_goals.fleet = rules.fleet
        why = with_goals(given)
        return Objection(why, rests_on_mission=True) if why else None
