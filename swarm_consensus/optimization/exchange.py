"""In-process message passing with loss and delay, for studies, tests and notebooks.

It runs any node that has `step` and `tick`, including `swarm_consensus.consensus.running_sums.RunningSums`. Robots run
the same nodes and send the messages in frames.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

import numpy as np
from numpy.typing import ArrayLike

from swarm_consensus.optimization.checks import OptimizationError, checked_links
from swarm_consensus.utilities.arrays import Array


@dataclass(slots=True)
class Exchange:
    """Runs protocol nodes in rounds over links with packet loss and delay.

    Parameters
    ----------
    nodes
        By robot index. Remove a node to simulate a crash, and add one to simulate a join. A node processes a message in
        ``step(sender, message)``, and returns the one to broadcast from ``tick(tick, neighbours)``.
    adjacency
        Shape (n, n); entry [i, j] means that i receives from j. It may change between rounds.
    loss
        Probability that a message is lost, per receiver.
    delay
        Maximum extra delay in rounds. The delay is uniform, so messages are also reordered.
    rng
        Required if there is loss or delay.

    Raises
    ------
    OptimizationError
        If the adjacency matrix is not square or is too small, the loss is not in [0, 1), or the delay is negative.
    """

    nodes: dict[int, Any]
    adjacency: ArrayLike
    loss: float = 0.0
    delay: int = 0
    rng: np.random.Generator | None = None
    rounds: int = 0
    _due: dict[int, list[tuple[int, int, Any]]] = field(init=False, default_factory=dict)

    def __post_init__(self) -> None:
        self.adjacency = checked_links(self.adjacency, len(np.asarray(self.adjacency)))
        if max(self.nodes, default=0) >= len(self.adjacency):
            raise OptimizationError(f"node {max(self.nodes)} has no row among the {len(self.adjacency)} of adjacency")
        if not 0.0 <= self.loss < 1.0 or self.delay < 0:
            raise OptimizationError(f"loss is {self.loss}, must be in [0, 1), and delay {self.delay}, at least 0")
        if self.rng is None and (self.loss or self.delay):
            raise OptimizationError("rng is None: loss and delay need a seeded numpy.random.Generator")

    def round(self) -> None:
        """Deliver the messages that are due, then tick every node."""
        for receiver, sender, message in self._due.pop(self.rounds, ()):
            if receiver in self.nodes:
                self.nodes[receiver].step(sender, message)
        links = np.asarray(self.adjacency)
        for sender, node in sorted(self.nodes.items()):
            receivers = [j for j in np.flatnonzero(links[:, sender]).tolist() if j in self.nodes]
            message = node.tick(self.rounds, receivers)
            for receiver in receivers:
                self._send(receiver, sender, message)
        self.rounds += 1

    def run(self, rounds: int) -> None:
        """Run a number of rounds."""
        for _ in range(rounds):
            self.round()

    def settle(self, most: int) -> int:
        """Run until every node is `done`, and return the number of rounds.

        Raises
        ------
        OptimizationError
            If some node is not done after `most` rounds.
        """
        first = self.rounds
        while self.rounds - first < most:
            self.round()
            if all(node.done for node in self.nodes.values()):
                return self.rounds - first
        raise OptimizationError(
            f"not converged after {most} rounds: {_worst(self.nodes)}. The problem may have no optimum "
            "(disjoint bounds or an unbounded cost), or need more rounds or another penalty"
        )

    def points(self) -> Array:
        """Return each node's current point, shape (n, d), in order of robot index."""
        return np.array([node.point for _, node in sorted(self.nodes.items())])

    def _send(self, receiver: int, sender: int, message: Any) -> None:
        wait = 1
        if self.rng is not None:
            if self.rng.random() < self.loss:
                return
            wait += int(self.rng.integers(self.delay + 1))
        self._due.setdefault(self.rounds + wait, []).append((receiver, sender, message))


def _worst(nodes: Mapping[int, Any]) -> str:
    """Describe the node with the largest residual."""
    index, node = max(nodes.items(), key=lambda each: max(each[1].residuals))
    primal, dual = node.residuals
    return f"node {index} has the primal residual {primal:.3g} and the dual residual {dual:.3g}"
