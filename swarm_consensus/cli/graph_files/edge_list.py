"""Reads a list with one link or node in each line, with or without a header."""

from __future__ import annotations

import logging

from swarm_consensus.cli.graph_files.links import ListedGraph, ambiguous_weight, number_in
from swarm_consensus.cli.graph_files.rows import GraphLine
from swarm_consensus.errors import InputError
from swarm_consensus.scenario.syntax.form import THOUSANDS, spell

_LOG = logging.getLogger(__name__)
_ENDS = (("source", "target"), ("from", "to"), ("src", "dst"))


def read_edge_list(lines: list[GraphLine]) -> ListedGraph:
    """Return the links of the lines, with the problems that they have."""
    titles = lines[0].fields() if lines else []
    columns = header_columns(titles)
    if columns and (unused := [each for index, each in enumerate(titles) if each and index not in columns]):
        _LOG.warning("note: not used: the columns %s; only 'weight' gives weights", ", ".join(map(spell, unused)))
    links = ListedGraph()
    for line in lines[bool(columns) :]:
        fields = line.fields()
        if columns and len(fields) > len(titles):
            links.report(f"has {len(fields)} fields, must have {len(titles)} as the header", line.number)
        elif len(columns) == 3 and not "".join(fields[columns[2] :][:1]):
            links.report("the column weight is empty; give a weight, or remove the row", line.number)
        elif columns:
            _add(links, [fields[index] if index < len(fields) else "" for index in columns], line)
        elif problem := _problem(fields, line):
            links.report(problem, line.number)
        else:
            _add(links, fields, line)
    if not columns:
        _refuse_adjacency_list(lines)
    if len(titles) == len(columns) == 2 and not links.nodes.keys().isdisjoint(titles):
        repair = "give a link the weight 1, or use another header, such as src,dst"
        raise InputError([f"line {lines[0].number} may be a header or a link, since it names a node; {repair}"])
    return links


def _refuse_adjacency_list(lines: list[GraphLine]) -> None:
    """Raise `InputError` if each line may list the neighbours of another node, so that its weight is a neighbour."""
    rows: list[list[str]] = []
    heads: set[str] = set()
    for line in lines:
        fields = line.fields()
        if fields[0] in heads or len(fields) > 3 or len(set(fields)) < len(fields):
            return
        heads.add(fields[0])
        rows.append(fields)
    nodes = {name for fields in rows for name in fields[:2]}
    weighted = [(line.number, fields[2]) for line, fields in zip(lines, rows, strict=True) if len(fields) == 3]
    if weighted and all(weight in nodes for _, weight in weighted):
        number, weight = weighted[0]
        repair = "add the header source,target,weight, or give an adjacency list the suffix .adjlist"
        raise InputError([f"{spell(weight)} may be a weight or a second neighbour; {repair} (line {number})"])


def header_columns(fields: list[str]) -> list[int]:
    """Return the indices of the two ends and, if it has a column, of the weight; none if the fields are no header."""
    titles = [each.lower() for each in fields]
    if any(number_in(each) is not None or each.startswith("{") for each in titles):
        return []
    for ends in _ENDS:
        if set(ends) <= set(titles):
            if any(titles.count(each) > 1 for each in (*ends, "weight")):
                raise InputError([f"the header {spell(fields)} names a column twice; remove one"])
            return [titles.index(each) for each in (*ends, "weight") if each in titles]
    return []


def _problem(fields: list[str], line: GraphLine) -> str:
    if len(fields) > 3:
        matrix = "a matrix must have as many rows as columns, and other columns need the header source,target,weight"
        return f"has {len(fields)} fields, must be 'a b' or 'a b weight'; {matrix}"
    is_divisible = len(fields) == 2 and '"' not in line.text and " " in fields[0]
    if is_divisible and number_in(fields[1]) is not None:
        found = f"may link {spell(fields[0])} to {spell(fields[1])}, or have a weight"
        return f"{found}; quote the names, or use one kind of separator and a decimal point"
    return ""


def _add(links: ListedGraph, fields: list[str], line: GraphLine) -> None:
    first, second, weight = [*fields, "", ""][:3]
    if '"' not in line.text and ("," in first or "," in second):
        links.report("a name has a comma; quote the name, or use one kind of separator", line.number)
    elif not second and not weight:
        links.add_node(first, line.number)
    elif "." in weight and THOUSANDS.fullmatch(weight) and line.separator == ";":
        links.report(ambiguous_weight(weight), line.number)  # where semicolons separate, a point groups thousands
    else:
        links.add_link(first, second, weight, line.number)
