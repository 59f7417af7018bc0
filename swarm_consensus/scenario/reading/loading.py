"""Parses a world file into a `Scenario`, or reports all its problems at once."""

from __future__ import annotations

from typing import Any

import msgspec
import yaml

from swarm_consensus.errors import InputError
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks import check
from swarm_consensus.scenario.limits import PROBLEMS, shortened
from swarm_consensus.scenario.partly import path_of, without
from swarm_consensus.scenario.reading.degrees import InMetres
from swarm_consensus.scenario.reading.form import form_problems, spell, valid_part
from swarm_consensus.scenario.reading.system_keys import take_system_keys
from swarm_consensus.scenario.reading.text import line_of, read, write

VERSION = 1


def parse(text: str, source: str, judged: bool = True) -> Scenario:
    """Parse and validate a world file.

    Parameters
    ----------
    text
        YAML, as docs/worlds.md describes it.
    source
        File name for the messages.
    judged
        False ignores the section ``expect``, as on board a robot.

    Raises
    ------
    InputError
        With one sentence per problem, in the order of the lines: unknown keys, types and bounds, and the semantic
        problems (geometry, names, relations) that do not depend on an invalid field. Their number and length are
        bounded by `limits`.
    """
    content, node = read(text, source)
    if not judged and isinstance(content, dict):
        content.pop("expect", None)
    if _other_version(content):
        problems = [_version_problem(content)]
    else:
        content, problems = take_system_keys(content)
        metres = InMetres(content)
        problems += metres.problems + form_problems(metres.content)
        if len(problems) > PROBLEMS:
            raise _refusal(problems, source, node)
        scenario = valid_part(metres.content) if problems else msgspec.convert(metres.content, Scenario)
        for path in metres.unread:
            scenario = without(scenario, path_of(path))
        problems += map(metres.worded, check(scenario))
        if not problems:
            return scenario
    raise _refusal(problems, source, node)


def _refusal(problems: list[str], source: str, node: yaml.Node | None) -> InputError:
    listed = [(line_of(problem, node), shortened(problem)) for problem in problems[:PROBLEMS]]
    listed.sort(key=lambda pair: pair[0] or 0)
    if len(problems) > PROBLEMS:
        listed.append((None, f"there are more problems than the limit of {PROBLEMS} listed; repair these first"))
    return InputError(f"{source}: {problem}{f' (line {line})' if line else ''}" for line, problem in listed)


def dump(scenario: Scenario) -> str:
    """Return a scenario as YAML, which `parse` reads back exactly."""
    return write(msgspec.to_builtins(scenario))


def _other_version(content: Any) -> bool:
    """Return whether the file declares another version. Its other problems are then not reported."""
    version = content.get("file_version") if isinstance(content, dict) else None
    return isinstance(version, int) and not isinstance(version, bool) and version != VERSION


def _version_problem(content: dict[str, Any]) -> str:
    return f"file_version is {spell(content['file_version'])}, this program reads version {VERSION}"
