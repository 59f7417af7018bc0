"""Draws random mutants: every small change that the rules below allow in a function's body is equally likely."""

from __future__ import annotations

import ast
import copy
import random
from collections.abc import Iterator
from pathlib import Path

from mutants.catalogue import PACKAGE, ROOT, Mutant

FOLDERS = ("safety", "robot", "agreement", "systems/tasks")
_COMPARISONS = {
    ast.Lt: (ast.LtE, ast.GtE),
    ast.LtE: (ast.Lt, ast.Gt),
    ast.Gt: (ast.GtE, ast.LtE),
    ast.GtE: (ast.Gt, ast.Lt),
    ast.Eq: (ast.NotEq,),
    ast.NotEq: (ast.Eq,),
    ast.In: (ast.NotIn,),
    ast.NotIn: (ast.In,),
}
_OPERATORS = {
    ast.Add: ast.Sub,
    ast.Sub: ast.Add,
    ast.Mult: ast.Div,
    ast.Div: ast.Mult,
    ast.And: ast.Or,
    ast.Or: ast.And,
}
_CALLS = {"min": "max", "max": "min", "any": "all", "all": "any"}


def _with(node: ast.AST, **fields: object) -> str:
    changed = copy.copy(node)
    vars(changed).update(fields)
    return ast.unparse(changed) if isinstance(node, ast.stmt) else f"({ast.unparse(changed)})"


def _changes(node: ast.AST) -> Iterator[tuple[ast.AST, str]]:
    """Yield the changes of one node, each as the part to replace and its new text."""
    match node:
        case ast.Compare(ops=[first, *others]):
            for other in _COMPARISONS.get(type(first), ()):
                yield node, _with(node, ops=[other(), *others])
        case ast.BinOp(op=op) | ast.BoolOp(op=op) | ast.AugAssign(op=op) if type(op) in _OPERATORS:
            yield node, _with(node, op=_OPERATORS[type(op)]())
        case ast.UnaryOp(op=ast.Not() | ast.USub()):
            yield node, _with(node.operand)
        case ast.Constant(value=bool(value)):
            yield node, str(not value)
        case ast.Constant(value=int(value) | float(value)):
            yield node, str(value + 1)
        case ast.Call(func=ast.Name(id=name)) if name in _CALLS:
            yield node.func, _CALLS[name]
        case ast.If() | ast.IfExp():
            yield node.test, "False"
        case ast.Expr(value=ast.Call()) | ast.Assign(targets=[ast.Attribute() | ast.Subscript()]):
            yield node, "pass"


def _executed(node: ast.AST, is_inside: bool = False) -> Iterator[ast.AST]:
    """Yield the nodes in the bodies of functions, except assertions and the parts of messages."""
    if isinstance(node, ast.Assert | ast.JoinedStr):
        return
    if is_inside:
        yield node
    is_function = isinstance(node, ast.FunctionDef)
    for child in node.body if is_function else ast.iter_child_nodes(node):
        yield from _executed(child, is_inside or is_function)


def _mutant(path: Path, node: ast.AST, text: str, origin: str) -> Mutant:
    """Replace the node's lines, with as many lines before them as make the old text unique."""
    source = path.read_bytes()  # the columns of nodes count bytes
    lines, first = source.splitlines(keepends=True), node.lineno - 1
    while source.count(old := b"".join(lines[first : node.end_lineno])) > 1:
        first -= 1
    before = b"".join(lines[first : node.lineno - 1]) + lines[node.lineno - 1][: node.col_offset]
    new = before.decode() + text + lines[node.end_lineno - 1][node.end_col_offset :].decode()
    return Mutant(path.relative_to(ROOT / PACKAGE).as_posix(), old.decode(), new, origin)


def draw(seed: int, count: int) -> dict[str, Mutant]:
    """Return `count` mutants of each of the `FOLDERS`, by name."""
    rng, mutants = random.Random(seed), []
    for folder in FOLDERS:
        changes = [
            (path, *change)
            for path in sorted((ROOT / PACKAGE / folder).rglob("*.py"))
            for node in _executed(ast.parse(path.read_bytes()))
            for change in _changes(node)
        ]
        mutants += [_mutant(*change, f"drawn with seed {seed}") for change in rng.sample(changes, count)]
    return {f"random {seed}.{number:02}": mutant for number, mutant in enumerate(mutants, 1)}
