"""Migrates the YAML that releases up to 0.6.0 have accepted and stored, and that libyaml refuses."""

from __future__ import annotations

import json
import re
from typing import Any

import yaml

from swarm_consensus.errors import InputError
from swarm_consensus.scenario.syntax.text import check_size, is_readable, read

_SURROGATE = re.compile("[\ud800-\udfff]")


def read_stored(text: str, source: str) -> tuple[Any, yaml.Node | None]:
    """Return the content and the nodes of a stored world, as `read` does."""
    try:
        return read(text, source)
    except InputError:
        return read(in_current_syntax(text), source)


def in_current_syntax(text: str) -> str:
    """Return a stored text in a form that libyaml reads, if PyYAML's own parser reads it.

    The common cases keep their comments and layout. Any other text is written anew, without its comments.
    """
    if is_readable(text):
        return text
    try:
        respelt = _respelt(text.replace("\u00a0", " "))
        return respelt if is_readable(respelt) else _rewritten(respelt)
    except yaml.YAMLError:  # `read` reports the fault
        return text


def _respelt(text: str) -> str:
    """Return the text with a space after the colon of ``{a:[1]}``, and without escaped surrogates.

    JSON writes a character beyond U+FFFF, such as an emoji, as two surrogates.
    """
    tokens: list[Any] = list(yaml.scan(text, yaml.SafeLoader))
    parts = []
    copied = 0
    for token in tokens:
        start, end = token.start_mark.index, token.end_mark.index
        if isinstance(token, yaml.ValueToken) and text[end : end + 1].strip():
            spelling = ": "
        elif isinstance(token, yaml.ScalarToken) and _SURROGATE.search(token.value):
            joined = token.value.encode("utf-16", "surrogatepass").decode("utf-16", "replace")
            spelling = json.dumps(joined, ensure_ascii=False)
        else:
            continue
        parts += [text[copied:start], spelling]
        copied = end
    return "".join([*parts, text[copied:]])


def _rewritten(text: str) -> str:
    """Return the same values as PyYAML writes them, without directives and with block scalars in quotes."""
    check_size(yaml.parse(text, yaml.SafeLoader))
    events: list[Any] = list(yaml.parse(text, yaml.SafeLoader))
    for event in events:
        if isinstance(event, yaml.DocumentStartEvent):
            event.version = None
        elif isinstance(event, yaml.ScalarEvent) and event.style in ("|", ">"):
            event.style = '"'
    return str(yaml.emit(events, Dumper=yaml.SafeDumper, allow_unicode=True))
