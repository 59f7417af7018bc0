"""The stretches of its part that a robot has left out, until the log has them. They travel one per update."""

from __future__ import annotations

from swarm_consensus.systems.tasks.model.commands import SurveyGap
from swarm_consensus.systems.tasks.model.task import centimetres
from swarm_consensus.systems.tasks.surveys.planning.lanes import Lanes


class Gaps:
    def __init__(self, lanes: Lanes) -> None:
        self._lanes = lanes
        self._spans: list[tuple[int, int, bool]] = []  # in order: the progress from and to, and whether it was blocked

    def add(self, start: int, end: int, is_blocked: bool) -> None:
        """Note a stretch of the progress. One that touches another becomes part of it."""
        merged: list[tuple[int, int, bool]] = []
        for first, last, blocked in sorted([*self._spans, (start, max(end, start + 1), is_blocked)]):
            if merged and first <= merged[-1][1]:
                merged[-1] = (merged[-1][0], max(last, merged[-1][1]), blocked or merged[-1][2])
            else:
                merged.append((first, last, blocked))
        self._spans = merged

    def report(self, logged: int, settled: int, end: int) -> tuple[int, SurveyGap | None]:
        """Return the progress and the gap for the next update.

        The log has the part from `logged` to `end`. Up to `settled`, each picture is either taken or in a gap.
        """
        self._spans = [each for each in self._spans if each[1] > logged and each[0] < end]
        if not self._spans:
            return settled, None
        (start, last, is_blocked), *others = self._spans
        start, last = max(start, logged), min(last, end)
        if last > settled:
            return min(settled, start), None
        (x, y), (u, v) = self._lanes.point(start).tolist(), self._lanes.point(last - 1).tolist()
        gap = SurveyGap(start, last, (centimetres(x), centimetres(y)), (centimetres(u), centimetres(v)), is_blocked)
        return min([settled, *[each[0] for each in others[:1]]]), gap
