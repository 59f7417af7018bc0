"""Latency and accuracy of each robot's estimate of the network's algebraic connectivity.

``python bench/lambda2.py [SEEDS]`` runs that many seeds (default 20) per graph and radio. Robots are stationary,
receive only over their maintained links, and exchange the messages of `link_state` in encoded frames. *Known* is
the largest number of ticks until all estimates stay within `WITHIN` of the true value; *error* is the largest error
after `ASKED` ticks.
"""

from __future__ import annotations

import math
from collections import defaultdict
from collections.abc import Sequence

import numpy as np
from arguments import number
from rich.console import Console
from rich.table import Table

from swarm_consensus.arrays import Array
from swarm_consensus.graph import algebraic_connectivity
from swarm_consensus.graph.families import cycle, grid, path, random_geometric, star, twin_cliques
from swarm_consensus.network.decoded_frame import from_decoded
from swarm_consensus.network.frame import Frame, LinkClaim, decode, encode, pack_ids, read
from swarm_consensus.robot.peers.link_state import LinkState

ASKED, WITHIN = 100, 0.05  # target for 20 robots: ticks, and relative error
EPOCH = EVERY = 20  # ticks
LOST_AFTER = 100  # ticks


def hear(robot: LinkState, frame: Frame) -> list[LinkClaim]:
    """Receive a frame, and return those of its link advertisements that are new."""
    heard = from_decoded(read(encode(frame)))
    robot.note_frame(heard)
    return robot.take_in(frame.tick, heard.claims)


class Network:
    """Stationary robots that communicate only over maintained links, with packet loss and latency."""

    def __init__(self, links: Array, seed: int = 0, loss: float = 0.0, delay: int = 0) -> None:
        self.links = links
        self.tick = 0
        self.dead: set[int] = set()
        self.robots = [LinkState(own, len(links), EPOCH, LOST_AFTER, EVERY) for own in range(len(links))]
        self._rng = np.random.default_rng(seed)
        self._loss, self._delay = loss, delay
        self._air: dict[int, list[tuple[int, Frame]]] = defaultdict(list)

    def run(self, ticks: int) -> None:
        for _ in range(ticks):
            for receiver, frame in self._air.pop(self.tick, ()):
                hear(self.robots[receiver], frame)
            for own, robot in enumerate(self.robots):
                if own not in self.dead:
                    self._speak(own, robot)
            self.tick += 1

    def _speak(self, own: int, robot: LinkState) -> None:
        held = pack_ids(np.flatnonzero(self.links[own]).tolist())
        robot.look(self.tick, held, sorted(self.dead))
        frame = decode(encode(said(own, self.tick, held, robot.claims())))
        for other in np.flatnonzero(self.links[own]):
            if self._rng.random() >= self._loss:
                self._air[self.tick + 1 + int(self._rng.integers(0, self._delay + 1))].append((int(other), frame))

    def estimates(self) -> list[float | None]:
        """Return the estimate of each running robot."""
        return [robot.lambda2 for own, robot in enumerate(self.robots) if own not in self.dead]


def said(sender: int, tick: int, held: bytes, messages: Sequence = ()) -> Frame:
    """Return a robot's frame for one tick."""
    return Frame(sender, tick, tick + 1, (0.0, 0.0, 0.0), (0.0, 0.0, 0.0), held, False, tuple(messages))


GRAPHS = {
    "path": path(20),
    "ring": cycle(20),
    "star": star(20),
    "grid": grid(4, 5),
    "twin cliques": twin_cliques(10),
    **{f"random {seed}": random_geometric(20, 0.35, np.random.default_rng(seed)) for seed in range(3)},
}


def known(links: Array, loss: float, seed: int) -> tuple[int, float]:
    """Return the ticks until all estimates stay within `WITHIN`, and the largest relative error at tick `ASKED`."""
    true, since, error = algebraic_connectivity(links), 0, math.inf
    network = Network(links, seed, loss, delay=2 if loss else 0)
    for tick in range(1, 3 * ASKED):
        network.run(1)
        told = [math.inf if each is None else abs(each - true) / true for each in network.estimates()]
        since = since if max(told) <= WITHIN else tick + 1
        error = max(told) if tick == ASKED else error
    return since, error


def main() -> None:
    """Run the benchmark and print its results."""
    seeds = number(__doc__, "seeds", 20)
    table = Table("graph of 20", "lambda2", "loss", "known, ticks", "target", "error after 100 ticks", "target")
    for name, links in GRAPHS.items():
        for loss in (0.0, 0.3):
            found = [known(links, loss, seed) for seed in range(seeds if loss else 1)]
            ticks, error = max(ticks for ticks, _ in found), max(error for _, error in found)
            true = algebraic_connectivity(links)
            table.add_row(name, f"{true:.4f}", f"{loss:.0%}", str(ticks), str(ASKED), f"{error:.1e}", f"{WITHIN:g}")
    Console().print(table)


if __name__ == "__main__":
    main()
