"""Migrates the YAML that releases up to 0.6.0 have accepted and stored, and that libyaml refuses."""

from __future__ import annotations

import json
import re
from typing import Any

import yaml

from swarm_consensus.scenario.syntax.text import read

_AFFECTED = re.compile(r":[][{},]|\\u[dD][89a-fA-F]")
_SURROGATE = re.compile("[\ud800-\udfff]")


def read_stored(text: str, source: str) -> tuple[Any, yaml.Node | None]:
    """Return the content and the nodes of a stored world, as `read` does."""
    return read(in_current_syntax(text), source)


def in_current_syntax(text: str) -> str:
    """Return a stored text with a space after the colon of ``{a:[1]}``, and without escaped surrogates.

    Comments and layout are kept. JSON writes a character beyond U+FFFF, such as an emoji, as two surrogates.
    """
    if not _AFFECTED.search(text):
        return text
    try:
        tokens: list[Any] = list(yaml.scan(text.replace("\u00a0", " "), yaml.SafeLoader))
    except yaml.YAMLError:  # `read` accepts the text as it is, or reports the fault
        return text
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
