"""What territories add to the evaluation of a run."""

from __future__ import annotations

from collections.abc import Sequence

from swarm_consensus.evaluation.extensions import EvaluationExtension
from swarm_consensus.evaluation.judge import Tell
from swarm_consensus.evaluation.maintained_links import MaintainedLinks
from swarm_consensus.evaluation.partings import Partings
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.placement import PlacedRobot
from swarm_consensus.territories.judges.holders import TerritoryJudge


class TerritoryEvaluation(EvaluationExtension):
    def partings(
        self, scenario: Scenario, robots: Sequence[PlacedRobot], links: MaintainedLinks, tell: Tell
    ) -> Partings:
        return TerritoryJudge(scenario, robots, links, tell)


EXTENSION = TerritoryEvaluation()
