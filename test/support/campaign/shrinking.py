"""Reduces a failing case to a small one that fails in the same way."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

from campaign.cases import Case, drawn
from campaign.draft import UnsuitableDrawError
from campaign.features import FEATURES, MISSIONS
from campaign.selection import with_needs
from swarm_consensus.errors import InputError
from swarm_consensus.scenario.syntax.text import write

Fails = Callable[[Case], bool]
_BACK_TO_WORK = ("resume", "arm", "behaviour")  # these orders stay, because robots would rightly stand without them


def without_features(case: Case, features: frozenset[str], fails: Fails) -> Case:
    """Leave out each feature that the failure does not need. `case` was drawn with `features`."""
    for name in reversed(FEATURES):
        fewer = features - {name}
        if name not in features or name in MISSIONS or name in with_needs(fewer):
            continue
        try:
            trial = drawn(case.seed, case.attempt, fewer, robots=len(case.world["robots"]))
        except UnsuitableDrawError:
            continue
        if _is_valid(trial) and fails(trial):
            case, features = trial, fewer
    return case


def without_entries(case: Case, fails: Fails) -> Case:
    """Remove each robot, fault, order and obstacle that the failure does not need."""
    for unwanted in list(_removable(case.world)):
        trial = replace(case, world=_without(case.world, unwanted))
        if trial != case and _is_valid(trial) and fails(trial):
            case = trial
    return case


def saved(case: Case, path: Path) -> str:
    """Write the world file, and return how to repeat the run."""
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(write(case.world), encoding="utf-8")
    command = f"swarm run {path} --seed {case.seed} --physics kinematic --transport memory"
    if case.world.get("systems"):
        command = f"PYTHONPATH=test/support {command}"
    if case.interventions:
        return f"{command}\nThe failure also needs what no world file has: {', '.join(sorted(case.interventions))}"
    return command


def _is_valid(case: Case) -> bool:
    try:
        return case.scenario is not None
    except InputError:
        return False


def _removable(world: dict[str, Any]) -> Iterator[Any]:
    """Yield entries, then names of robots."""
    lists = [world.get(key, []) for key in ("faults", "commands", "obstacles")] + [world["radio"].get("partitions", [])]
    yield from [each for entries in lists for each in entries if each.get("order") not in _BACK_TO_WORK]
    yield from [robot["name"] for robot in reversed(world["robots"])]


def _without(content: Any, unwanted: Any) -> Any:
    """Remove a value from all lists, with the keys and entries that are about it if it is a name."""
    if isinstance(content, dict):
        return {key: _without(each, unwanted) for key, each in content.items() if key != unwanted}
    if isinstance(content, list):
        return [_without(each, unwanted) for each in content if not _is_about(each, unwanted)]
    return content


def _is_about(entry: Any, unwanted: Any) -> bool:
    return entry == unwanted or (isinstance(entry, dict) and unwanted in (entry.get("name"), entry.get("robot")))
