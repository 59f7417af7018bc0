"""The types of the sections that shipped systems declare, for the type checker.

At run time they are `Any`: a system is imported only if its section is given, and `Scenario` then converts it.
"""

from typing import TYPE_CHECKING, Any, TypeAlias

if TYPE_CHECKING:
    from swarm_consensus.systems.charging import schema as charging
    from swarm_consensus.systems.choices import schema as choices
    from swarm_consensus.systems.decisions import schema as decisions
    from swarm_consensus.systems.estimates import schema as estimates
    from swarm_consensus.systems.files import schema as files
    from swarm_consensus.systems.operators import schema as operators
    from swarm_consensus.systems.shared_log import schema as shared_log
    from swarm_consensus.systems.squads import schema as squads
    from swarm_consensus.systems.tasks import schema as tasks
    from swarm_consensus.systems.zones import schema as zones

    Agreement: TypeAlias = shared_log.Agreement | None
    Attacker: TypeAlias = operators.Attacker
    Bundle: TypeAlias = files.Bundle | None
    Choice: TypeAlias = choices.Choice
    Claims: TypeAlias = charging.Claims | None
    Command: TypeAlias = operators.CommandSpec
    Decision: TypeAlias = decisions.DecisionSpec
    Dock: TypeAlias = charging.Dock
    Door: TypeAlias = zones.DoorSpec
    Lie: TypeAlias = estimates.Lie
    Operator: TypeAlias = operators.Operator
    Quantity: TypeAlias = estimates.Quantity
    Squads: TypeAlias = squads.Squads | None
    Task: TypeAlias = tasks.TaskSpec
else:
    Agreement = Attacker = Bundle = Choice = Claims = Command = Any
    Decision = Dock = Door = Lie = Operator = Quantity = Squads = Task = Any
