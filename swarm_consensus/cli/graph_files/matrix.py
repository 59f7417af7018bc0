"""Reads an adjacency matrix, with or without the names of its nodes."""

from __future__ import annotations

from contextlib import suppress

import numpy as np

from swarm_consensus.cli.graph_files.edge_list import header_columns
from swarm_consensus.cli.graph_files.links import MOST_NODES, ListedGraph, ambiguous_weight, number_in, too_large
from swarm_consensus.cli.graph_files.rows import GraphLine
from swarm_consensus.errors import InputError
from swarm_consensus.scenario.syntax.form import THOUSANDS, spell
from swarm_consensus.utilities.arrays import Array


def read_matrix(lines: list[GraphLine]) -> ListedGraph | None:
    """Return the links of a matrix; None if the lines are an edge list.

    No valid edge list is taken for a matrix. A matrix of more than three columns has too many fields for one, and a
    narrower one ends with the weight 0 or lists its link twice.
    """
    if len(lines) < 2 or header_columns(first := lines[0].fields()):
        return None
    last = lines[-1].fields()
    if len(last) > MOST_NODES + 1:
        raise too_large("columns", MOST_NODES + 1)
    layout = _layout(first, len(lines), len(last))
    if layout is None:
        return None
    if len(last) > 3 or (len(last) == 3 and number_in(last[-1]) == 0.0):
        return _links(lines, *layout)
    with suppress(InputError):
        return _links(lines, *layout) if len(layout[0]) == 2 else None
    return None


def _layout(first: list[str], height: int, width: int) -> tuple[list[str], bool] | None:
    """Return the names of the columns, and whether a row begins with its name; None if the shape is not square."""
    if width == height:
        values = [number_in(each) for each in first]
        has_fraction = any(each is not None and not each.is_integer() for each in values)  # a weight, and no name
        if len(first) == width and (values[0] is not None or has_fraction):
            return [str(number) for number in range(width)], False
        if len(first) in (width - 1, width):  # the corner may be missing
            return first[len(first) - width + 1 :], True
    return (first, False) if len(first) == width == height - 1 else None


def _links(lines: list[GraphLine], names: list[str], has_row_names: bool) -> ListedGraph:
    links = ListedGraph()
    for name in names:
        if name in links.nodes:
            raise InputError([f"two columns are named {spell(name)}; rename one (line {lines[0].number})"])
        links.add_node(name, lines[0].number)
    matrix = np.zeros((len(names), len(names)))
    for row, line in enumerate(lines[-len(names) :]):
        fields = line.fields()
        if has_row_names and (name := fields.pop(0)) != names[row]:
            found = f"a row is named {spell(name)}, must be {spell(names[row])} as column {row + 1} of the matrix"
            raise InputError([f"{found} (line {line.number})"])
        matrix[row] = _numbers(fields, len(names), line)
        _check_row(matrix, row, names, line)
        for column in (row + np.flatnonzero(matrix[row, row:])).tolist():
            if line.separator == ";" and THOUSANDS.fullmatch(fields[column]):
                links.report(ambiguous_weight(fields[column]), line.number)
            else:
                links.add_link(names[row], names[column], fields[column], line.number)
    return links


def _numbers(fields: list[str], count: int, line: GraphLine) -> Array:
    if len(fields) != count:
        found = f"a row of the matrix has {len(fields)} values, must have {count}"
        raise InputError([f"{found}; write 0 where there is no link (line {line.number})"])
    values = {field: number_in(field) for field in dict.fromkeys(fields)}
    for field, value in values.items():
        if value is None or not 0.0 <= value < np.inf:
            found = f"the matrix has {spell(field)} in column {fields.index(field) + 1}"
            raise InputError([f"{found}, must have a positive weight, or 0 for no link (line {line.number})"])
    return np.fromiter(map(values.__getitem__, fields), float, count)


def _check_row(matrix: Array, row: int, names: list[str], line: GraphLine) -> None:
    """Raise `InputError` if a row contradicts the rows above it, or links its node to itself."""
    if matrix[row, row]:
        raise InputError([f"the matrix has {matrix[row, row]:g} on its diagonal, must have 0 (line {line.number})"])
    for column in np.flatnonzero(~np.isclose(matrix[row, :row], matrix[:row, row], rtol=1e-9, atol=0.0))[:1]:
        found = f"the matrix has {matrix[row, column]:g} from {spell(names[row])} to {spell(names[column])}"
        raise InputError([f"{found} and {matrix[column, row]:g} back, must be symmetric (line {line.number})"])
