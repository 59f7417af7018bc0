"""Top-level keys that users' systems add to the world file (`System.world_keys`)."""

from __future__ import annotations

from typing import Any

from msgspec import inspect

from swarm_consensus.plugins import PluginError
from swarm_consensus.scenario.reading.form import problems
from swarm_consensus.scenario.systems import system_type


def take_system_keys(content: Any) -> tuple[Any, list[str]]:
    """Validate these keys and move them into the options of their systems. Return the new content and the problems.

    A `Scenario` thus has the same fields whatever systems it uses. A system with an invalid key is left out, so that
    the fault is reported once.
    """
    entries = content.get("systems") if isinstance(content, dict) else None
    if not isinstance(entries, list):
        return content, []
    rest, kept, found = dict(content), [], []
    for index, entry in enumerate(entries):
        types = _declared_keys(entry)
        given = {key: rest.pop(key) for key in types if key in rest}
        faults = [each for key in given for each in problems(given[key], inspect.type_info(types[key]), key)]
        if given and isinstance(options := entry.get("options", {}), dict):
            twice = [key for key in given if key in options]
            faults += [f"{key} is also given in systems[{index}].options: remove one of the two" for key in twice]
            entry = {**entry, "options": options | given}  # noqa: PLW2901
        found += faults
        kept += [] if faults else [entry]
    return rest | {"systems": kept}, found


def _declared_keys(entry: Any) -> dict[str, Any]:
    """Return the keys of an entry's system with their types. An invalid entry has none; later checks report it."""
    use = entry.get("use") if isinstance(entry, dict) else None
    try:
        return dict(system_type(use).world_keys) if isinstance(use, str) else {}
    except PluginError:
        return {}
