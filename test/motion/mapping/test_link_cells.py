"""A corridor tells its receiver only cells that are free in the sender's layer."""

import numpy as np

from swarm_consensus.motion.mapping.link_cells import add_to, free_along, mark
from swarm_consensus.motion.mapping.tiles import Cells, Key, assemble

BOX = (-80, -80, 160, 160)


def told(free: np.ndarray, start: Key, end: Key) -> np.ndarray:
    layer: dict[Key, Cells] = {}
    received: dict[Key, Cells] = {}
    mark(layer, *BOX[:2], free)
    add_to(received, free_along(layer.get, start, end))
    return assemble(received.get, *BOX) == 1


def test_the_receiver_gets_no_cell_that_the_sender_has_not_seen_free() -> None:
    rng = np.random.default_rng(0)
    for _ in range(100):
        free = rng.random(BOX[2:]) > rng.choice([0.005, 0.05, 0.5])
        start, end = rng.integers(-50, 50, (2, 2)).tolist()
        assert not (told(free, tuple(start), tuple(rng.choice([start, end], p=[0.1, 0.9]).tolist())) & ~free).any()


def test_a_door_keeps_its_whole_width() -> None:
    free = np.ones(BOX[2:], dtype=bool)
    free[80:82, :76] = free[80:82, 84:] = False
    assert (told(free, (-30, 0), (30, 0)) == free)[80:82].all()
