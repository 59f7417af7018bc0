"""The graph of maintained links, as advertised in the robots' frames, and its changes."""

from __future__ import annotations

from collections import deque
from collections.abc import Sequence

import numpy as np
from numpy.typing import NDArray

from swarm_consensus.evaluation.radio_graph import spectra
from swarm_consensus.evaluation.stretch import Ends
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.utilities.arrays import Array


class MaintainedLinks:
    """The links that both ends advertise while alive, among `count` robots.

    A robot that sends no frame in a tick keeps its last advertisement. The links of `memory` ticks are kept.
    """

    def __init__(self, count: int, memory: int = 1) -> None:
        self.ends: Ends = np.zeros((2, 0), dtype=np.intp)  # sorted pairs i < j with a maintained link
        self.formed = 0  # links formed in this tick
        self.let_go = 0  # links pruned in this tick between live robots
        self.changes: list[tuple[int, int, int]] = []  # tick, and the ends of a link that begins or ends then
        self._links: set[tuple[int, int]] = set()
        self._advertised: list[frozenset[int]] = [frozenset()] * count
        self._last: tuple[Sequence[frozenset[int] | None], Sequence[bool]] = ((), ())  # advertisements and alive flags
        self._began = False
        self._recent: deque[Ends] = deque(maxlen=memory)

    @property
    def earlier(self) -> Ends:
        """The links of the oldest tick that is kept."""
        return self._recent[0]

    def look(self, record: TickRecord) -> None:
        """Update the links from one tick."""
        self._update(record)
        self._recent.append(self.ends)

    def _update(self, record: TickRecord) -> None:
        self.formed = self.let_go = 0
        alive = record.alive.tolist()
        if (record.held, alive) == self._last:
            return
        self._last = record.held, alive
        advertised = [
            (old if maintained is None else maintained) if lives else frozenset()
            for maintained, old, lives in zip(record.held, self._advertised, alive, strict=True)
        ]
        if advertised == self._advertised:
            self._began = True
            return
        count = len(advertised)
        links = {
            (robot, other)
            for robot, maintained in enumerate(advertised)
            for other in maintained
            if robot < other < count and robot in advertised[other]
        }
        self._advertised = advertised
        if links != self._links:
            turned = sorted(links ^ self._links)
            self.changes += [(record.tick, first, second) for first, second in turned]
            if self._began:  # the initial links do not count as formed
                self.formed = len(links - self._links)
                self.let_go = sum(alive[first] and alive[second] for first, second in self._links - links)
            self._links = links
            self.ends = np.array(sorted(links), dtype=np.intp).reshape(-1, 2).T
        self._began = True

    def connectivity(self, maintained: Sequence[Ends], living: NDArray[np.intp]) -> Array:
        """Return the algebraic connectivity of the live robots for the links of each of some consecutive ticks."""
        new = [now is not before for before, now in zip((None, *maintained), maintained, strict=False)]
        graphs = [ends for ends, is_new in zip(maintained, new, strict=True) if is_new]
        graph = np.repeat(np.arange(len(graphs)), [ends.shape[1] for ends in graphs])
        lambda2, _ = spectra(len(graphs), graph, np.concatenate(graphs, axis=1), living)
        return np.asarray(lambda2[np.add.accumulate(new) - 1])
