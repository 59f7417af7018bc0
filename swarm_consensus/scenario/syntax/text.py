"""Reads and writes YAML, and finds the line of a field. The `limits` are enforced before any value is built."""

from __future__ import annotations

import re
from collections.abc import Iterable
from typing import Any

import yaml
from yaml.parser import ParserError
from yaml.scanner import ScannerError

from swarm_consensus.errors import InputError
from swarm_consensus.scenario.limits import COLLECTIONS, CORNERS, DEPTH, OBSTACLES, VALUES, count_lines, shortened
from swarm_consensus.scenario.partly import path_of

_TEXT = 64  # characters that count as one value, since an alias repeats a long text at no cost in the file
_CORNER_DEPTH = {"bounds_m": 3, "obstacles": 5}  # by top-level key; the file's own mapping has depth 1
_SIMPLIFY = "crop the map, or import it with a larger --tolerance"
_TOO_DEEP = f"too deeply nested: the limit is {DEPTH} levels of lists and mappings"
_ADVICE = {  # by libyaml's problem
    "found unexpected ':'": "write a space after the colon",
    "found invalid Unicode character escape code": "write the character itself",
    "found undefined alias": "quote a text that begins with *",
}
_POWER = re.compile(r"[-+]?(?:[0-9]+(?:\.[0-9]*)?|\.[0-9]+)[eE][-+]?[0-9]+\Z")  # PyYAML reads 1e-3 as text
# Numbers as in YAML 1.2: 010 is ten, not eight, and 1:30 is not ninety.
_WHOLE = re.compile(r"(?:[-+]?[0-9]+|0x[0-9a-fA-F]+|0o[0-7]+)\Z")
_POINT = re.compile(r"(?:[-+]?(?:[0-9]+\.[0-9]*|\.[0-9]+|\.(?:inf|Inf|INF))|\.(?:nan|NaN|NAN))\Z")
_INT, _REAL = "tag:yaml.org,2002:int", "tag:yaml.org,2002:float"


class TooLargeError(yaml.MarkedYAMLError):
    """The file exceeds a limit at an event."""

    def __init__(self, problem: str, event: Any) -> None:
        super().__init__(problem=problem, problem_mark=event.start_mark)


def check_size(events: Iterable[Any]) -> None:
    """Raise `TooLargeError` at the first event that exceeds a limit."""
    values = collections = obstacles = corners = deepest = 0
    section = ""  # the top-level key being read
    anchors: dict[str, tuple[int, int]] = {}  # number of values and depth of each completed anchor
    opened: list[
        tuple[str | None, int, int]
    ] = []  # each open collection's anchor, and `values` and `deepest` before it
    for event in events:
        kind = type(event)
        if kind is yaml.ScalarEvent:
            size = 1 + len(event.value) // _TEXT
            values += size
            if event.anchor is not None:
                anchors[event.anchor] = size, 0
            if len(opened) == 1:
                section = event.value
        elif kind is yaml.SequenceStartEvent or kind is yaml.MappingStartEvent:
            opened.append((event.anchor, values, deepest))
            values, collections, deepest = values + 1, collections + 1, len(opened)
            obstacles += deepest == 3 and section == "obstacles"
            corners += deepest == _CORNER_DEPTH.get(section)
        elif kind is yaml.SequenceEndEvent or kind is yaml.MappingEndEvent:
            anchor, before, outer = opened.pop()
            if anchor is not None:
                anchors[anchor] = values - before, deepest - len(opened)
            deepest = max(deepest, outer)
        elif kind is yaml.AliasEvent:
            if any(anchor == event.anchor for anchor, _, _ in opened):
                raise TooLargeError("an alias is inside its own anchor, and so repeats for ever", event)
            size, depth = anchors.get(event.anchor, (1, 0))
            values, deepest = values + size, max(deepest, len(opened) + depth)
            obstacles += len(opened) == 2 and section == "obstacles"
        if (
            values > VALUES
            or deepest > DEPTH
            or obstacles > OBSTACLES
            or corners > CORNERS
            or collections > COLLECTIONS
        ):
            raise TooLargeError(_excess(deepest, obstacles, corners, collections), event)


def _excess(depth: int, obstacles: int, corners: int, collections: int) -> str:
    if depth > DEPTH:
        return _TOO_DEEP
    if obstacles > OBSTACLES:
        return f"obstacles exceeds the limit of {OBSTACLES:,} obstacles; {_SIMPLIFY}"
    if corners > CORNERS:
        return f"obstacles and bounds_m exceed the limit of {CORNERS:,} corners in all; {_SIMPLIFY}"
    if collections > COLLECTIONS:
        return f"the file exceeds the limit of {COLLECTIONS:,} lists and mappings; shorten it"
    return (
        f"the file exceeds the limit of {VALUES:,} values, with its aliases expanded; shorten it or use fewer aliases"
    )


class _Loader(yaml.SafeLoader):
    """Refuses a duplicate key, since one of its values would silently be lost."""

    def construct_mapping(self, node: yaml.MappingNode, deep: bool = False) -> dict[Any, Any]:
        seen: set[str] = set()
        for key, _ in node.value:
            if not isinstance(key, yaml.ScalarNode):
                raise yaml.MarkedYAMLError(problem="a key must be text", problem_mark=key.start_mark)
            if key.value in seen and key.value != "<<":
                raise yaml.MarkedYAMLError(problem=f"key '{key.value}' is given twice", problem_mark=key.start_mark)
            seen.add(key.value)
        return dict(super().construct_mapping(node, deep=deep))

    def construct_yaml_int(self, node: yaml.ScalarNode) -> int:
        """Read digits with leading zeros as decimal."""
        digits = str(self.construct_scalar(node))
        return int(digits, 0) if digits[:2] in ("0x", "0o") else int(digits)


class _Dumper(yaml.SafeDumper):
    """The writer that quotes whatever `_Loader` would not read as text."""


_Loader.yaml_implicit_resolvers = {
    first: [(tag, pattern) for tag, pattern in known if tag not in (_INT, _REAL)]
    for first, known in yaml.SafeLoader.yaml_implicit_resolvers.items()
}
_Loader.add_constructor(_INT, _Loader.construct_yaml_int)
_Loader.add_implicit_resolver(_INT, _WHOLE, list("-+0123456789"))
_Loader.add_implicit_resolver(_REAL, _POINT, list("-+.0123456789"))
for _tool in (_Loader, _Dumper):
    _tool.add_implicit_resolver(_REAL, _POWER, list("-+.0123456789"))


# libyaml is five times faster, but PyYAML can be installed without it.
_Parser: Any = type(
    "_Parser",
    (getattr(yaml, "CSafeLoader", yaml.SafeLoader),),
    {"yaml_implicit_resolvers": _Loader.yaml_implicit_resolvers},
)
_FastDumper: Any = type(
    "_FastDumper",
    (getattr(yaml, "CSafeDumper", yaml.SafeDumper),),
    {"yaml_implicit_resolvers": _Dumper.yaml_implicit_resolvers},
)


def read(text: str, source: str) -> tuple[Any, yaml.Node | None]:
    """Return the content of a YAML text and its nodes for `line_of`, or raise `InputError`."""
    text = text.replace("\u00a0", " ")  # non-breaking spaces come from web pages and some keyboards
    try:
        check_size(yaml.parse(text, _Parser))
        node = yaml.compose(text, _Parser)
        return (None if node is None else _Loader("").construct_document(node)), node
    except yaml.MarkedYAMLError as error:
        where = f" (line {error.problem_mark.line + 1})" if error.problem_mark else ""
        problem = ", ".join(filter(None, (error.context, error.problem, _advice(error, text))))
        if error.problem == "exceeded maximum nesting depth":  # libyaml reads ahead of `check_size`
            problem = _TOO_DEEP
        raise InputError([f"{source}: {shortened(problem)}{where}"]) from None
    except yaml.reader.ReaderError as error:
        line = count_lines(text.partition(chr(error.character))[0])
        raise InputError([f"{source}: remove the control character U+{error.character:04X} (line {line})"]) from None
    except (yaml.YAMLError, ValueError, TypeError, LookupError, AttributeError) as error:  # from tags such as !!bool
        reason = str(error).splitlines()[0] if str(error) else type(error).__name__
        raise InputError([f"{source}: " + shortened(f"not YAML that this program reads: {reason}")]) from None


def is_readable(text: str) -> bool:
    """Return whether `read` accepts the syntax and the size of a text."""
    try:
        check_size(yaml.parse(text.replace("\u00a0", " "), _Parser))
    except yaml.YAMLError:
        return False
    return True


def _advice(error: yaml.MarkedYAMLError, text: str) -> str:
    """Return the repair or the character that libyaml's message leaves out."""
    index = error.problem_mark.index if error.problem_mark else len(text)
    found = text[index : index + 1]
    if found == "\t":
        return "indent by spaces, not tabs"
    if advice := _ADVICE.get(error.problem or ""):
        return advice
    return f"at {found!r}" if found and isinstance(error, ScannerError | ParserError) else ""


def write(content: Any) -> str:
    """Return plain values as ASCII YAML, which `read` restores exactly.

    Other characters are escaped, because PyYAML loses some Unicode line breaks otherwise.
    """
    try:
        return str(yaml.dump(content, Dumper=_FastDumper, sort_keys=False, default_flow_style=None))
    except UnicodeError:  # libyaml cannot escape a lone surrogate
        return str(yaml.dump(content, Dumper=_Dumper, sort_keys=False, default_flow_style=None))


def line_of(sentence: str, node: yaml.Node | None) -> int | None:
    """Return the line, from 1, of the field whose path begins a sentence, or of its nearest parent; else None."""
    found = None
    for step in path_of(sentence):
        child = _child(node, step)
        if child is None:
            break
        node, found = child
    return found


def _child(node: yaml.Node | None, step: str | int) -> tuple[yaml.Node, int] | None:
    if isinstance(step, int) and isinstance(node, yaml.SequenceNode) and step < len(node.value):
        value = node.value[step]
        return value, value.start_mark.line + 1
    if isinstance(step, str) and isinstance(node, yaml.MappingNode):
        for name, value in node.value:
            if isinstance(name, yaml.ScalarNode) and name.value == step:
                return value, name.start_mark.line + 1
    return None
