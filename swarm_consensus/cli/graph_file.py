"""Read a graph from an edge list, or from the start positions of a world's robots."""

from __future__ import annotations

import math
import re
from dataclasses import dataclass
from pathlib import Path

import numpy as np

from swarm_consensus.arrays import Array
from swarm_consensus.errors import InputError
from swarm_consensus.scenario.placement import place, require_starts, start_links
from swarm_consensus.scenario.reading.find import find_world, load
from swarm_consensus.scenario.text_file import read_text

MOST_NODES = 2000  # bounds memory on a misread file; averaging weights for 2000 nodes take minutes


@dataclass(frozen=True, slots=True)
class NamedGraph:
    """A graph with named nodes, which also have positions if they are robots."""

    title: str
    names: tuple[str, ...]  # n
    adjacency: Array  # (n, n) link weights
    position: Array | None  # (n, 2) m, world frame; None for an edge list


def read_graph(source: str | Path, seed: int = 0) -> NamedGraph:
    """Read an edge list (docs/graphs.md), a ``.yaml`` or ``.yml`` world file, or a world given by name.

    The graph of a world consists of the links maintained from the first tick; `seed` selects the start positions of its
    groups, as in ``swarm run``. Raises `InputError` with every problem found.
    """
    path = Path(source)
    if path.suffix not in (".yaml", ".yml") and path.is_file():
        return _from_edges(path)
    scenario = load(find_world(source))
    require_starts(scenario, "the graph of the start")
    robots = place(scenario, np.random.default_rng(seed).spawn(2)[0])
    links = start_links(scenario, robots).astype(float)
    position = np.array([robot.position[:2] for robot in robots]).reshape(-1, 2)
    return NamedGraph(f"{scenario.name}, start of seed {seed}", tuple(robot.name for robot in robots), links, position)


def _from_edges(path: Path) -> NamedGraph:
    names, weights = parse_edges(read_text(path), str(path))
    index = {name: number for number, name in enumerate(names)}
    adjacency = np.zeros((len(names), len(names)))
    for (first, second), weight in weights.items():
        adjacency[index[first], index[second]] = adjacency[index[second], index[first]] = weight
    return NamedGraph(path.name, names, adjacency, None)


def parse_edges(text: str, source: str) -> tuple[tuple[str, ...], dict[tuple[str, str], float]]:
    """Parse an edge list into node names and the weight of each link, keyed by the names of its ends.

    A line is ``a b``, ``a b weight`` or a single node name, separated by blanks or commas; ``#`` starts a comment.
    Names are sorted numerically if all are integers, and otherwise keep the file's order. `source` names the file in
    the `InputError` raised for invalid lines, an empty graph, or more than `MOST_NODES` nodes.
    """
    nodes: dict[str, None] = {}
    weights: dict[tuple[str, str], float] = {}
    problems = []
    for number, line in enumerate(text.splitlines(), start=1):
        fields = [field for field in re.split(r'[\s,;"]+', line.partition("#")[0]) if field]
        if not fields:
            continue
        problem = _problem(fields, weights)
        if problem:
            problems.append(f"{source}: {problem} (line {number})")
            continue
        nodes.update(dict.fromkeys(fields[:2]))
        if len(fields) > 1:
            weights[fields[0], fields[1]] = float(fields[2]) if len(fields) > 2 else 1.0
    if not problems and not 1 <= len(nodes) <= MOST_NODES:
        problems = [f"{source}: has {len(nodes)} nodes, must have 1 to {MOST_NODES}"]
    if problems:
        raise InputError(problems)
    names = sorted(nodes, key=int) if all(re.fullmatch(r"-?\d{1,18}", name) for name in nodes) else nodes
    return tuple(names), weights


def _problem(fields: list[str], weights: dict[tuple[str, str], float]) -> str:
    """Return the error in a line, or an empty string if it is valid."""
    if len(fields) > 3:
        return f"has {len(fields)} fields, must be 'a b' or 'a b weight'"
    if len(fields) == 1:
        return ""
    first, second = fields[:2]
    if first == second:
        return f"links '{first}' to itself"
    if (first, second) in weights or (second, first) in weights:
        return f"links '{first}' and '{second}' a second time; links are undirected"
    return _weight_problem(fields[2]) if len(fields) > 2 else ""


def _weight_problem(text: str) -> str:
    try:
        weight = float(text)
    except ValueError:
        return f"weight is '{text}', must be a number"
    return "" if weight > 0.0 and math.isfinite(weight) else f"weight is {text}, must be positive and finite"
