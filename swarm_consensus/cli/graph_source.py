"""The graph that ``swarm graph`` analyses: that of a file, or the initial links of a world."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path

import numpy as np

from swarm_consensus.cli.graph_files import read_graph_file
from swarm_consensus.errors import InputError
from swarm_consensus.utilities.arrays import Array


@dataclass(frozen=True, slots=True)
class NamedGraph:
    """A graph with named nodes, which also have positions if they are robots."""

    title: str
    names: tuple[str, ...]  # n
    adjacency: Array  # (n, n) link weights
    position: Array | None  # (n, 2) m, world frame; None for a graph file


def read_graph(source: str | Path, seed: int = 0, encoding: str = "") -> NamedGraph:
    """Read a graph file (docs/specification/graphs.md), a ``.yaml`` or ``.yml`` world file, or a world given by name.

    The graph of a world consists of the links maintained from the first tick; `seed` selects the start positions of its
    groups, as in ``swarm run``. `encoding` is that of a graph file. Raises `InputError` with every problem found.
    """
    path = Path(source)
    if path.suffix not in (".yaml", ".yml") and path.is_file():
        return NamedGraph(path.name, *read_graph_file(path, encoding), None)
    if encoding and (path.is_file() or not path.suffix):
        raise InputError([f"--encoding is {encoding!r}, but a world file is always in UTF-8; remove the option"])
    return _of_world(source, seed)


def _of_world(source: str | Path, seed: int) -> NamedGraph:
    from swarm_consensus.scenario.placement import place, require_starts, start_links  # noqa: PLC0415 - slow to import
    from swarm_consensus.scenario.reading.find import find_world, load  # noqa: PLC0415

    scenario = load(find_world(source))
    require_starts(scenario, "the graph of the start")
    robots = place(scenario, np.random.default_rng(seed).spawn(2)[0])
    links = start_links(scenario, robots).astype(float)
    position = np.array([robot.position[:2] for robot in robots]).reshape(-1, 2)
    return NamedGraph(f"{scenario.name}, start of seed {seed}", tuple(robot.name for robot in robots), links, position)
