"""Collects the nodes and links of a graph file of any form, and enforces their limits while it is read."""

from __future__ import annotations

import ast
import math
import re
import unicodedata
from contextlib import suppress

import numpy as np

from swarm_consensus.errors import InputError
from swarm_consensus.scenario.limits import PROBLEMS
from swarm_consensus.scenario.syntax.form import THOUSANDS, spell
from swarm_consensus.utilities.arrays import Array

MOST_NODES = 2000  # averaging weights for so many take minutes
MOST_LINKS = 100_000


class ListedGraph:
    """The graph that has been read so far. A `line` of 0 is unknown."""

    def __init__(self) -> None:
        self.nodes: dict[str, None] = {}
        self._weights: dict[tuple[str, str], tuple[str, int]] = {}  # as written, with the line
        self._problems: list[str] = []

    def report(self, problem: str, line: int) -> None:
        """Record a problem. Raises `InputError` once there are as many as are shown."""
        self._problems.append(problem + (f" (line {line})" if line else ""))
        if len(self._problems) >= PROBLEMS:
            raise InputError(self._problems)

    def add_node(self, name: str, line: int) -> None:
        if name in self.nodes:
            return
        if len(self.nodes) == MOST_NODES:
            raise too_large("nodes", MOST_NODES)
        if not name or not name.isprintable():
            self.report(f"a node is named {spell(name)}, must have a name of visible characters", line)
        self.nodes[name] = None

    def add_link(self, first: str, second: str, weight: str, line: int) -> None:
        """Add a link. Its weight is converted later, so that a graph beyond the limits is refused sooner."""
        self.add_node(first, line)
        self.add_node(second, line)
        if first == second:
            self.report(f"links {spell(first)} to itself; remove that link", line)
        elif (first, second) in self._weights or (second, first) in self._weights:
            self.report(f"links {spell(first)} and {spell(second)} a second time; links are undirected", line)
        elif len(self._weights) == MOST_LINKS:
            raise too_large("links", MOST_LINKS)
        else:
            self._weights[first, second] = weight, line

    def graph(self) -> tuple[tuple[str, ...], Array]:
        """Return the names and the adjacency matrix, or raise `InputError` with all problems.

        Names are sorted numerically if all are integers, and otherwise keep the file's order.
        """
        are_numbers = all(re.fullmatch(r"-?\d{1,18}", name) for name in self.nodes)
        names = tuple(sorted(self.nodes, key=int) if are_numbers else self.nodes)
        index = {name: number for number, name in enumerate(names)}
        adjacency = np.zeros((len(names), len(names)))
        for (first, second), (weight, line) in self._weights.items():
            try:
                adjacency[index[first], index[second]] = _weight(weight)
            except InputError as error:
                self.report(error.problems[0], line)
        if self._problems or not names:
            raise InputError(self._problems or [f"has 0 nodes, must have 1 to {MOST_NODES}"])
        return names, adjacency + adjacency.T

    def look_alikes(self) -> list[tuple[str, str]]:
        """Return the pairs of names that differ only in case, spaces, or the spelling of a letter or a number."""
        first: dict[object, str] = {}
        pairs = [(first.setdefault(_essence(name), name), name) for name in self.nodes]
        return [(earlier, name) for earlier, name in pairs if earlier != name]


def too_large(what: str, limit: int) -> InputError:
    return InputError([f"has more {what} than the limit of {limit:,}; analyse a part of the graph"])


def number_in(field: str) -> float | None:
    """Return the value of a field with a decimal point or comma; None if it is no number."""
    try:
        return float(field.replace(",", "."))
    except ValueError:
        return None


def _essence(name: str) -> object:
    number = number_in(name)
    return "".join(unicodedata.normalize("NFKC", name).casefold().split()) if number is None else number


def _weight(field: str) -> float:
    if field.startswith("{"):
        field = _weight_attribute(field)
    weight = number_in(field or "1")
    if weight is None:
        raise InputError([f"weight is {spell(field)}, must be a number"])
    if "," in field and THOUSANDS.fullmatch(field):
        raise InputError([ambiguous_weight(field)])
    if not 0.0 < weight < math.inf:
        raise InputError([f"weight is {field}, must be positive and finite"])
    return weight


def ambiguous_weight(field: str) -> str:
    """Return the problem of a number whose separator may be that of thousands or of decimals."""
    whole, fraction = re.split("[.,]", field)
    return f"weight is {spell(field)}; write {whole}{fraction} for thousands, or {whole}.{fraction}0 for a fraction"


def _weight_attribute(field: str) -> str:
    """Return the weight among the attributes that NetworkX's ``write_edgelist`` puts after a link."""
    with suppress(ValueError, SyntaxError, TypeError, AttributeError, RecursionError, MemoryError):
        attributes = ast.literal_eval(re.sub(r"\bnp\.(?:float|u?int)\d+(?=\()", "", field))
        return str(attributes.get("weight", 1))
    raise InputError([f"the attributes are {spell(field)}, must be plain values such as {{'weight': 2}}"])
