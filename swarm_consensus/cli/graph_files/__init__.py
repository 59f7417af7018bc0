"""Reads the files of ``swarm graph``, as docs/specification/graphs.md describes them."""

from __future__ import annotations

import logging
from pathlib import Path

from swarm_consensus.cli.graph_files.edge_list import read_edge_list
from swarm_consensus.cli.graph_files.links import ListedGraph
from swarm_consensus.cli.graph_files.matrix import read_matrix
from swarm_consensus.cli.graph_files.networkx_formats import parser_for, read_with_networkx
from swarm_consensus.cli.graph_files.rows import lines_of
from swarm_consensus.errors import InputError
from swarm_consensus.scenario.limits import PROBLEMS, read_text, shortened
from swarm_consensus.utilities.arrays import Array

_LOG = logging.getLogger(__name__)


def read_graph_file(path: Path, encoding: str = "") -> tuple[tuple[str, ...], Array]:
    """Return the names of the n nodes and the weights of the links, shape (n, n), or raise `InputError`."""
    text = read_text(path, encoding)
    try:
        links = _links(text, path.suffix.lower())
        graph = links.graph()
    except InputError as error:
        raise InputError(shortened(f"{path}: {each}") for each in error.problems[:PROBLEMS]) from None
    for first, second in links.look_alikes()[:1]:
        _LOG.warning("note: %s: %r and %r are two nodes; if they are one, spell them alike", path, first, second)
    return graph


def _links(text: str, suffix: str) -> ListedGraph:
    if parser := parser_for(text, suffix):
        return read_with_networkx(text, parser)
    lines = lines_of(text)
    return read_matrix(lines) or read_edge_list(lines)
