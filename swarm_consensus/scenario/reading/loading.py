"""Parses a world file into a `Scenario`, or reports all its problems at once."""

from __future__ import annotations

from dataclasses import dataclass
from itertools import islice
from pathlib import Path
from typing import Any

import msgspec
import yaml
from msgspec import inspect

from swarm_consensus import __version__
from swarm_consensus.errors import InputError
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks import staged
from swarm_consensus.scenario.data_files import file_problems, with_data_folder
from swarm_consensus.scenario.extensions import completed
from swarm_consensus.scenario.limits import PROBLEMS, shortened
from swarm_consensus.scenario.partly import path_of, sure, without
from swarm_consensus.scenario.reading.footprints import convert_footprints
from swarm_consensus.scenario.reading.migration import migrated, safer_if_new, with_cautious_presets
from swarm_consensus.scenario.reading.stored import STAMP, Purpose, advise, review, warn
from swarm_consensus.scenario.reading.urdf_bodies import include_bodies
from swarm_consensus.scenario.syntax.commas import decimal_commas
from swarm_consensus.scenario.syntax.degrees import InMetres
from swarm_consensus.scenario.syntax.earlier import read_stored
from swarm_consensus.scenario.syntax.form import form_problems, problems, spell, valid_part
from swarm_consensus.scenario.syntax.references import locate, of_places, unlocate
from swarm_consensus.scenario.syntax.text import line_of, read, write
from swarm_consensus.scenario.systems import PROTECTED_KEYS, system_type
from swarm_consensus.utilities.plugins import PluginError, use_copies

VERSION = 1
BUILT_IN = "swarm/"  # before a key, it names the built-in one although a user's system declares that key too


def take_system_keys(content: Any) -> tuple[Any, list[str]]:
    """Validate the keys of users' systems and move them into their options. Return the new content and the problems.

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


def _take_built_in_keys(content: Any) -> list[str]:
    """Remove the prefix `BUILT_IN` from the keys that are left after `take_system_keys`. Return the problems."""
    found = []
    for key in Scenario.__struct_fields__ if isinstance(content, dict) else ():
        if key not in PROTECTED_KEYS and BUILT_IN + key in content:
            if key in content:
                found.append(f"{BUILT_IN}{key} is given, and so is {key}; remove one of them")
            content[key] = content.pop(BUILT_IN + key)
    return found


def with_built_in_keys(content: dict[str, Any]) -> dict[str, Any]:
    """Return the plain values of a `Scenario` with the prefix `BUILT_IN` before the keys that a system would take."""
    taken = {key for entry in content.get("systems", ()) for key in _declared_keys(entry)}
    return {BUILT_IN + key if key in taken else key: value for key, value in content.items()}


def _declared_keys(entry: Any) -> dict[str, Any]:
    """Return the keys of an entry's system with their types. An invalid entry has none; later checks report it."""
    use = entry.get("use") if isinstance(entry, dict) else None
    try:
        return dict(system_type(use).world_keys) if isinstance(use, str) else {}
    except PluginError:
        return {}


def parse(
    text: str,
    source: str,
    judged: bool = True,
    folder: Path | None = None,
    version: int | None = None,
    purpose: Purpose = Purpose.NEW,
) -> Scenario:
    """Parse and validate a world file.

    Parameters
    ----------
    text
        YAML, as docs/worlds.md describes it.
    source
        File name for the messages.
    judged
        False ignores the section ``expect``, as on board a robot.
    folder
        Where the paths in ``map``, ``terrain`` and ``mission.files`` start. A fleet's folder also supplies the world's
        own modules. None is the working directory, but for a text without its folder: no data file is looked for.
    version
        Of a stored text, the format version of its release's fleet folders. Omitted keys have that release's defaults.
    purpose
        For a stored world, which of its semantic problems are only logged as warnings.

    Raises
    ------
    InputError
        With one sentence per problem, in the order of the lines: unknown keys, types and bounds, and the semantic
        problems (geometry, names, relations) that do not depend on an invalid field. Their number and length are
        bounded by `limits`.
    """
    scenario, problems = examine(text, source, judged, folder, version, purpose)
    if problems:
        raise InputError(problems)
    return scenario


def examine(
    text: str,
    source: str,
    judged: bool = True,
    folder: Path | None = None,
    version: int | None = None,
    purpose: Purpose = Purpose.NEW,
) -> tuple[Scenario, list[str]]:
    """Return the valid part of a world file (see `partly`), and its problems. The arguments are those of `parse`."""
    use_copies(folder or Path())
    is_new = purpose is Purpose.NEW and version is None
    content, node = read(text, source) if is_new else read_stored(text, source)
    if is_new and (commas := [*islice(decimal_commas(text, node), PROBLEMS)]):
        raise InputError(f"{source}: {each}" for each in commas)
    if not judged and isinstance(content, dict):
        content.pop("expect", None)
    if _other_version(content):
        raise InputError(_located([_version_problem(content)], source, node))
    draft = _draft_of(content, folder or Path())
    if len(draft.problems) > PROBLEMS:
        raise InputError(_located(draft.problems, source, node))
    metres = draft.metres
    scenario = valid_part(metres.content) if draft.problems else migrated(metres.content, version)

    if draft.is_well_formed:
        scenario = completed(scenario)
    if draft.map_places and draft.is_well_formed and not draft.unread and scenario.included_map is not None:
        from swarm_consensus.scenario.maps.usable_places import with_usable_places  # noqa: PLC0415 - few maps have any

        scenario, unusable = with_usable_places(scenario, draft.map_places.start, scenario.included_map.notes)
        if unusable:
            return staged(scenario)[1], _located(unusable, source, node)
    cautious = scenario if draft.problems else with_cautious_presets(scenario)
    scenario = draft.without_unknown(scenario)
    found, formed = staged(scenario)
    missing = [] if folder is None or purpose is Purpose.READ else [*sure(file_problems, scenario, folder)]

    if found and draft.is_well_formed:  # an earlier release may have accepted the file
        if cautious != scenario and not staged(cautious)[0]:
            return _with_data(cautious, folder), _located(missing, source, node)  # `speed_warnings` names the risk
        if purpose is not Purpose.NEW:
            found, warnings = review(scenario, purpose, found)
            warn(_located(warnings, source, node))
            formed = formed if found else scenario
    if purpose is Purpose.MOVE and draft.is_well_formed and not found:
        advise([f"{source}: {each}" for each in safer_if_new(scenario, version)])
    if draft.is_well_formed and not found:
        formed = _with_data(formed, folder)
    return formed, _located(draft.all_problems([*found, *missing]), source, node)


def _with_data(scenario: Scenario, folder: Path | None) -> Scenario:
    return scenario if folder is None else with_data_folder(scenario, folder)


@dataclass(frozen=True, slots=True)
class _Draft:
    """The plain values of a world file with its map and terrain, before the semantic checks."""

    metres: InMetres
    problems: list[str]  # of its form, and of the files that it includes
    unread: list[str]  # keys that are unknown because an included file is invalid
    unplaced: list[str]  # keys that are unknown because they name no valid place
    map_places: range  # indices of the places that come from the map

    @property
    def is_well_formed(self) -> bool:
        return not (self.problems or self.metres.unread)

    def without_unknown(self, scenario: Scenario) -> Scenario:
        """Mark the keys with unknown values as invalid, so that no check judges their defaults."""
        for key in (*self.unread, *self.metres.unread, *self.unplaced):
            scenario = without(scenario, path_of(key))
        return scenario

    def all_problems(self, semantic: list[str]) -> list[str]:
        """Return the problems of the form and the `semantic` ones, in the units in which the file is written."""
        if self.map_places and self.problems:  # which of them are left out is only known once the file is valid
            semantic = [each for each in semantic if not of_places([each], self.map_places.start)]
        return [*self.problems, *map(self.metres.worded, semantic)]


def _draft_of(content: Any, folder: Path) -> _Draft:
    """Include the map and the terrain, convert degrees and places to metres, and check the form of the result."""
    content, problems = take_system_keys(content)
    problems += _take_built_in_keys(content) + convert_footprints(content)
    unusable = include_bodies(content, folder)
    problems += unusable
    unread, map_places = ["vehicles"] if unusable else [], range(0)
    if isinstance(content, dict) and (given := content.pop("map", None)) is not None:
        from swarm_consensus.scenario.reading.inclusion import with_map  # noqa: PLC0415 - a robot's copy has no map

        try:
            own, content = content.get("places", []), with_map(content, given, folder)
            map_places = range(len(own), len(content.get("places", []))) if isinstance(own, list) else map_places
        except InputError as error:
            problems += error.problems
            unread += [key for key in ("bounds_m", "origin") if key not in content]
            content = {"bounds_m": []} | content
    metres = InMetres(content, "origin" in unread)
    if isinstance(content, dict) and isinstance(content.get("terrain"), str):
        from swarm_consensus.scenario.reading.terrain_file import include_terrain  # noqa: PLC0415 - few worlds have one

        problems += include_terrain(metres.content, folder, unread + metres.unread)
        unread += [] if "terrain" in metres.content else ["terrain"]
    unplaced = locate(metres.content)
    problems += [*metres.problems, *unplaced.values(), *form_problems(metres.content)]
    return _Draft(metres, problems, unread, list(unplaced), map_places)


def _located(problems: list[str], source: str, node: yaml.Node | None) -> list[str]:
    listed = [(line_of(problem, node), shortened(problem)) for problem in problems[:PROBLEMS]]
    listed.sort(key=lambda pair: pair[0] or 0)
    if len(problems) > PROBLEMS:
        listed.append((None, f"there are more problems than the limit of {PROBLEMS} listed; repair these first"))
    return [f"{source}: {problem}{f' (line {line})' if line else ''}" for line, problem in listed]


def dump(scenario: Scenario) -> str:
    """Return a scenario as YAML, which `parse` reads back exactly."""
    unlocate(content := msgspec.to_builtins(scenario))
    for obstacle in content.get("obstacles", ()):  # in a folder of an earlier version, an omitted height is 3 m
        obstacle.setdefault("height_m", None)
    return write(with_built_in_keys(content))


def dump_for_run(scenario: Scenario) -> str:
    """Return the world file of a run folder. Its first line tells it from those of releases with other defaults."""
    return f"{STAMP}{__version__}\n{dump(scenario)}"


def _other_version(content: Any) -> bool:
    """Return whether the file declares another version. Its other problems are then not reported."""
    version = content.get("file_version") if isinstance(content, dict) else None
    return isinstance(version, int) and not isinstance(version, bool) and version != VERSION


def _version_problem(content: dict[str, Any]) -> str:
    return f"file_version is {spell(content['file_version'])}, this program reads version {VERSION}"
