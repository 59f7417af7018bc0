"""Reads adjacency lists, GraphML and GML with NetworkX."""

from __future__ import annotations

import importlib.util
import re
from typing import Any

from swarm_consensus.cli.graph_files.links import ListedGraph
from swarm_consensus.errors import InputError

MOST_CHARACTERS = 300_000  # NetworkX reads a whole file before the nodes can be counted
_PARSERS = {
    ".adjlist": "parse_adjlist",
    ".multiline_adjlist": "parse_multiline_adjlist",
    ".graphml": "parse_graphml",
    ".gml": "parse_gml",
}
_STAMP = re.compile(r"[\r\n]# GMT ")  # only this tells the adjacency list 0 1 2 from a link of weight 2
_COMMENT = re.compile(r"^#.*|\s#(?:\s.*|$)")
_ATTRIBUTES = re.compile(r" \{['}]")


def parser_for(text: str, suffix: str) -> str:
    """Return the name of NetworkX's parser for a file; '' for an edge list or a matrix."""
    if suffix == ".adjlist" or _STAMP.search(text):
        suffix = ".multiline_adjlist" if _ATTRIBUTES.search(text) else ".adjlist"
    return _PARSERS.get(suffix, "")


def read_with_networkx(text: str, parser: str) -> ListedGraph:
    """Return the links that the parser of this name finds, or raise `InputError`."""
    if len(text) > MOST_CHARACTERS:
        found = f"has {len(text):,} characters, must have at most {MOST_CHARACTERS:,} in this format"
        raise InputError([f"{found}; save it as an edge list"])
    if importlib.util.find_spec("networkx") is None:
        raise InputError(["this format needs NetworkX: pip install networkx, or save the graph as an edge list"])
    import networkx as nx  # noqa: PLC0415 - optional

    parse = getattr(nx, parser)
    try:
        graph = _adjacency_list(parse, text) if parser.endswith("adjlist") else parse(text.lstrip())
    except Exception as error:  # the parsers pass on whatever a malformed file causes
        raise InputError([f"NetworkX's {parser} cannot read it: {error}"]) from None
    if graph.is_directed():
        raise InputError(["the graph is directed, must be undirected; save the result of to_undirected()"])
    links = ListedGraph()
    for node in graph:
        links.add_node(str(node), 0)
    usual = graph.graph.get("edge_default", {}).get("weight", 1)
    for first, second, weight in graph.edges(data="weight", default=usual):
        links.add_link(str(first), str(second), str(weight), 0)
    return links


def _adjacency_list(parse: Any, text: str) -> Any:
    """Left to itself, NetworkX ends a line at a # within a name, and drops attributes that it cannot evaluate."""
    lines = filter(None, (_COMMENT.sub("", line.strip()).strip() for line in text.splitlines()))
    options = {"edgetype": str} if _ATTRIBUTES.search(text) else {}
    return parse(lines, comments="\0", **options)
