"""Reads a node's parameters from its command line before ROS starts.

rclpy gives parameters only to a node, and Fast DDS reads its profile once, when a process creates its first node. So
the parameters that select the profile are read here. Whatever is malformed is left for ROS to report.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from itertools import pairwise
from pathlib import Path
from typing import Any

import yaml

_RULE = re.compile(r"(?:(\w+):)?([\w.]+):=(.*)", re.DOTALL)  # an optional node, a name and a value
_WILDCARDS = {"*": r"/\w+", "**": r"(/\w+)*"}


def early_parameters(arguments: Sequence[str], *nodes: str) -> dict[str, Any]:
    """Return the parameters that a command line gives to a node with one of these names. A later value wins."""
    options = list(pairwise(arguments))
    remapped: dict[str, str] = {}
    for option, text in reversed(options):  # the first rule counts
        if option in ("-r", "--remap") and (rule := _RULE.fullmatch(text)) and rule[1] in (None, *nodes):
            remapped[rule[2]] = rule[3]
    renamed = remapped.get("__node") or remapped.get("__name")
    names = [renamed] if renamed else nodes
    paths = [f"{remapped.get('__ns', '').rstrip('/')}/{name}" for name in names]
    found: dict[str, Any] = {}
    for option, text in options:
        with suppress(OSError, ValueError, yaml.YAMLError):
            if option in ("-p", "--param") and (rule := _RULE.fullmatch(text)):
                if rule[1] is None or f"/{rule[1]}" in paths:
                    found[rule[2]] = yaml.safe_load(rule[3])
            elif option == "--params-file":
                for pattern, values in _sections(yaml.safe_load(Path(text).read_bytes())):
                    if any(re.fullmatch(pattern, path) for path in paths):
                        found |= values
    return found


def _sections(content: object, pattern: str = "") -> Iterator[tuple[str, Mapping[str, Any]]]:
    """Yield the parameters of each section of a file, with a regular expression for the nodes that it applies to."""
    if not isinstance(content, dict):
        return
    for key, value in content.items():
        if key == "ros__parameters" and isinstance(value, dict):
            yield pattern, value
        else:
            parts = (_WILDCARDS.get(part, f"/{re.escape(part)}") for part in str(key).split("/") if part)
            yield from _sections(value, pattern + "".join(parts))
