"""Stationary robots that exchange link states, and their graphs.

See ``bench/timing/lambda2.py``.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Sequence

import numpy as np
from graph_families import cycle, grid, path, random_geometric, star, twin_cliques

from swarm_consensus.network.decoded_frame import DecodedFrame, wants_note
from swarm_consensus.network.frame import Frame, LinkClaim, decode, encode, pack_ids, read
from swarm_consensus.robot.peers.link_state import LinkState
from swarm_consensus.utilities.arrays import Array

EPOCH = EVERY = 20  # ticks
LOST_AFTER = 100  # ticks


def hear(robot: LinkState, frame: Frame) -> list[LinkClaim]:
    """Receive a frame, and return those of its link advertisements that are new."""
    heard = DecodedFrame(read(encode(frame)))
    robot.note_frame(heard)
    return robot.take_in(heard)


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
        frame = decode(encode(said(own, self.tick, held, (*wants_note([], robot.wants()), *robot.claims()))))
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
