"""Evaluator for relays."""

from swarm_consensus.evaluation.judge import Judge


class RelaysJudge(Judge):
    def __init__(self, relays: tuple[int, ...]) -> None:
        self._relays = relays

    def goals(self) -> dict[int, tuple[float, float] | None]:
        """Expect no relay to arrive anywhere, whatever an operator has ordered all robots to do."""
        return dict.fromkeys(self._relays)
