"""The settings of a sweep: values for keys of the world file, and the worlds that they give."""

from __future__ import annotations

import json
import math
import re
import reprlib
from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from itertools import product
from pathlib import Path
from typing import Any

from swarm_consensus.errors import InputError
from swarm_consensus.run.experiment import SOURCE, plain, resolve
from swarm_consensus.run.options import MOST_SEEDS, Options
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.data_files import data_folder
from swarm_consensus.scenario.limits import PROBLEMS, read_text, shortened
from swarm_consensus.scenario.reading.find import find_world
from swarm_consensus.scenario.roster import MOST_ROBOTS
from swarm_consensus.scenario.syntax.text import read

MOST_SETTINGS = 1000  # each is validated before the first run, and stays in memory
Variant = tuple[dict[str, Any], Scenario]  # one value for each varied key, and the world that has them
_KEY = re.compile(r"[^.\[\]]+(?:\.[^.\[\]]+|\[[0-9]+\])*")


def parse_settings(texts: Sequence[str]) -> dict[str, list[Any]]:
    """Return the values by key for the arguments of ``--set``, or raise `InputError`."""
    settings = {}
    for key, equals, values in (text.partition("=") for text in texts):
        if key in settings or not equals:
            raise InputError([f"--set {key}: must be given once, with all its values, such as radio.loss=0,0.2"])
        settings[key] = read(f"[{values}]", f"--set {key}")[0]
    return settings


def variants(options: Options, settings: Mapping[str, Any], tell: Callable[[str], None] | None = None) -> list[Variant]:
    """Return a validated world for each combination of values; the last key varies fastest. Raises `InputError`."""
    if not settings:
        return [({}, resolve(options, tell))]
    world, folder, source, lists = options.world, Path(), SOURCE, [_values(*each) for each in settings.items()]
    if (count := math.prod(map(_length, lists))) > MOST_SETTINGS:
        raise InputError([f"--set gives {count:,} combinations, must give at most {MOST_SETTINGS:,}; split the sweep"])
    if isinstance(world, Scenario):
        folder = data_folder(world)
    elif not isinstance(world, Mapping):
        path, source = find_world(world), str(world)
        world, folder = read(read_text(path), source)[0], path.resolve().parent if path.is_file() else folder
    found, told, problems = [], list[str](), dict[str, str]()
    for setting in (dict(zip(settings, values, strict=True)) for values in product(*lists)):
        try:
            content = {SOURCE: plain(world, "")}
            for key in sorted(setting, key=len):  # a section before the keys in it
                _assign(content, key, plain(setting[key], key))
            found.append((setting, resolve(replace(options, world=content[SOURCE]), told.append, folder)))
        except InputError as error:
            for problem in error.problems:
                problems.setdefault(problem.removeprefix(f"{SOURCE}: "), f"{source} with {label(setting)}")
        if len(problems) >= PROBLEMS:
            break
    if problems:
        raise InputError(f"{where}: {problem}" for problem, where in problems.items())
    if tell is not None and told:
        tell("\n".join(dict.fromkeys(told)))
    return found


def fleet_variants(
    options: Options, counts: Sequence[int | None], settings: Mapping[str, Any], tell: Callable[[str], None]
) -> list[Variant]:
    """Return the `variants` for each number of robots. If there are several, each setting has its own."""
    if (largest := max([count or 0 for count in counts], default=0)) > MOST_ROBOTS:
        raise InputError([f"--robots has {largest}, must be at most {MOST_ROBOTS}"])
    per_count = math.prod(_length(_values(*each)) for each in settings.items())
    if len(counts) > 1 and (total := len(counts) * per_count) > MOST_SETTINGS:
        most = f"must give at most {MOST_SETTINGS:,}"
        raise InputError([f"--robots and --set give {total:,} combinations, {most}; split the sweep"])
    found: list[Variant] = []
    for count in counts:
        size = {"robots": count} if len(counts) > 1 else {}
        found += [(size | each, world) for each, world in variants(replace(options, robots=count), settings, tell)]
    return found


def check_seeds(seeds: Sequence[int]) -> None:
    """Raise `InputError` if a sweep has too many seeds."""
    if isinstance(seeds, range) and (count := _length(seeds)) > MOST_SEEDS:
        raise InputError([f"seeds has {count:,} seeds, must have at most {MOST_SEEDS:,}; split the sweep"])


def _length(values: Sequence[Any]) -> int:
    """Return the number of values, also of a range for which `len` overflows."""
    return values.index(values[-1]) + 1 if isinstance(values, range) and values else len(values)


def _values(key: Any, given: Any) -> Sequence[Any]:
    if not (isinstance(key, str) and _KEY.fullmatch(key)):
        raise InputError([f"--set {key!r}: the key must be a path such as radio.loss or robots[0].count"])
    values = given if isinstance(given, range) else plain(given, key)
    if not (isinstance(values, list | range) and values):
        raise InputError([f"--set {key}: the values are {reprlib.repr(given)}, must be a list of at least one"])
    return values


def _assign(content: dict[str, Any], key: str, value: Any) -> None:
    """Set a key of ``content[SOURCE]``, and add the sections on its path that the file leaves out."""
    part: Any = content
    step: Any = SOURCE
    for match in re.finditer(r"[^.\[\]]+", key):
        name, where = match[0], key[: match.start()].rstrip(".[") or "the file"
        if where == "map" and isinstance(part.get(step), str):  # the short form
            part[step] = {"file": part[step]}
        part = part[step] if isinstance(part, list) else part.setdefault(step, [] if name.isdecimal() else {})
        if isinstance(part, list) and not (name.isdecimal() and len(name) < 9 and int(name) < len(part)):
            raise InputError([f"{where} is a list of {len(part)} and has no entry {name}; count from 0, or set it all"])
        if not isinstance(part, list | dict):
            raise InputError([f"{where} is {reprlib.repr(part)} and has no key {name}; set {where} as a whole"])
        step = int(name) if isinstance(part, list) else name
    part[step] = value


def label(setting: Mapping[str, Any]) -> str:
    """Return a setting as a short text."""
    return shortened(", ".join(f"{key}={as_text(value)}" for key, value in setting.items()))


def as_text(value: Any) -> str:
    """Return text as it is, and any other value as JSON."""
    return value if isinstance(value, str) else json.dumps(value, ensure_ascii=False, default=str)
