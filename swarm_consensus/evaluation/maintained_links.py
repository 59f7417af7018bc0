"""The graph of held links as it went over the air: which there are, and how they change."""

from __future__ import annotations

from collections.abc import Sequence

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.arrays import Array
from swarm_consensus.evaluation.spectra import spectra
from swarm_consensus.evaluation.stretch import Ends
from swarm_consensus.simulation.record import TickRecord


class MaintainedLinks:
    """The links that both ends, alive, say they hold. Who sends no frame in a tick still holds what it last said.

    Parameters
    ----------
    count
        Number of robots n.
    """

    def __init__(self, count: int) -> None:
        self.ends: Ends = np.zeros((2, 0), dtype=np.intp)  # robots i < j that hold their link, in order
        self.formed = 0  # links that both hold since this tick
        self.let_go = 0  # links that an end holds no more since this tick, though both live
        self.changes: list[tuple[int, int, int]] = []  # tick, and the ends of a link that is there or gone from then on
        self._links: set[tuple[int, int]] = set()
        self._says: list[frozenset[int]] = [frozenset()] * count
        self._last: tuple[Sequence[frozenset[int] | None], Sequence[bool]] = ((), ())  # what was said, and who lived
        self._began = False

    def look(self, record: TickRecord) -> None:
        """Take one tick."""
        self.formed = self.let_go = 0
        alive = record.alive.tolist()
        if (record.held, alive) == self._last:
            return
        self._last = record.held, alive
        says = [
            (old if held is None else held) if lives else frozenset()
            for held, old, lives in zip(record.held, self._says, alive, strict=True)
        ]
        if says == self._says:
            self._began = True
            return
        count = len(says)
        links = {
            (robot, other)
            for robot, held in enumerate(says)
            for other in held
            if robot < other < count and robot in says[other]
        }
        self._says = says
        if links != self._links:
            turned = sorted(links ^ self._links)
            self.changes += [(record.tick, first, second) for first, second in turned]
            if self._began:  # at the first tick nothing was formed: the links of the start are there
                self.formed = len(links - self._links)
                self.let_go = sum(alive[first] and alive[second] for first, second in self._links - links)
            self._links = links
            self.ends = np.array(sorted(links), dtype=np.intp).reshape(-1, 2).T
        self._began = True

    def connectivity(self, held: Sequence[Ends], living: NDArray[np.intp]) -> Array:
        """Return the algebraic connectivity of the living by the links of each of some ticks that follow each other."""
        new = [now is not before for before, now in zip((None, *held), held, strict=False)]
        graphs = [ends for ends, is_new in zip(held, new, strict=True) if is_new]
        graph = np.repeat(np.arange(len(graphs)), [ends.shape[1] for ends in graphs])
        lambda2, _ = spectra(len(graphs), graph, np.concatenate(graphs, axis=1), living)
        return np.asarray(lambda2[np.add.accumulate(new) - 1])
