"""Worlds that are given as Python values. They pass through the parser of world files, and so get the same checks."""

from __future__ import annotations

import re
from collections.abc import Mapping
from pathlib import PurePath
from typing import Any

import msgspec
import numpy as np

from swarm_consensus.errors import InputError
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.scenario.reading.text import write

SOURCE = "world"  # what messages call such a world
_LINE = re.compile(r" \(line \d+\)$")  # of a text that the user never sees


def parse_values(world: Mapping[str, Any] | Scenario) -> Scenario:
    """Validate the content of a world file, in which numpy values may stand for lists and numbers.

    Raises `InputError` with one sentence per problem.
    """
    try:
        return parse(write(_plain(world, "")), SOURCE)
    except InputError as error:
        raise InputError(_LINE.sub("", problem) for problem in error.problems) from None


def _plain(value: Any, path: str) -> Any:
    if isinstance(value, msgspec.Struct):
        value = msgspec.to_builtins(value, enc_hook=lambda each: _plain(each, path))
    elif isinstance(value, np.ndarray | np.generic):
        value = value.tolist()
    if isinstance(value, Mapping):
        return {_plain(key, path): _plain(each, f"{path}.{key}".lstrip(".")) for key, each in value.items()}
    if isinstance(value, list | tuple):
        return [_plain(each, f"{path}[{index}]") for index, each in enumerate(value)]
    if isinstance(value, PurePath):
        return str(value)
    if value is None or type(value) in (bool, int, float, str, bytes):
        return value
    kind = type(value).__name__
    raise InputError([f"{SOURCE}: {path} is of type {kind}, must be a number, text, a list or a dictionary"])
