"""Replaces the key ``map`` of a world file by the geometry, zones and places of that map.

A parsed world therefore needs no other file: its copies in fleet folders, run folders and flight records are complete,
and robots do not repeat a computation whose result depends on their version of GEOS.
"""

from __future__ import annotations

import os
import re
from contextlib import suppress
from hashlib import blake2b
from pathlib import Path
from typing import Any

import msgspec
from msgspec import inspect

from swarm_consensus.errors import InputError
from swarm_consensus.scenario import MapFile, Origin, Scenario
from swarm_consensus.scenario.ground import clear_height_for
from swarm_consensus.scenario.limits import read_text
from swarm_consensus.scenario.maps.outlines import MapWarning
from swarm_consensus.scenario.maps.turned_origin import check_origin
from swarm_consensus.scenario.partly import Unread
from swarm_consensus.scenario.reading.missing import missing_file
from swarm_consensus.scenario.syntax.form import problems, valid_part
from swarm_consensus.scenario.syntax.text import read, write

FLOOR_PLAN = "floor_plan.yaml"
_BUILDING = "floor_plan.building.yaml"
_KEYS = {key.removesuffix("_m").replace("_", "-"): f"map.{key}" for key in MapFile.__struct_fields__}
_FLEET_KEYS = ("robots", "vehicles", "altitude_m", "control")
_KEYS["origin"] = "origin"
_OPTION = re.compile(rf"(pass )?--({'|'.join(_KEYS)})(?: ([-+.\de]+|X) ([-+.\de]+|Y)\b| LAT LON)?")


def with_map(content: dict[str, Any], given: Any, folder: Path) -> dict[str, Any]:
    """Return unvalidated content with the map `given`, whose paths start at `folder`; else raise `InputError`."""
    given = given if isinstance(given, dict) else {"file": given}
    found = [*problems(given, inspect.type_info(MapFile), "map")]
    if content.get("included_map") is not None:
        found.append("map is given, but this copy of a world already includes one; change the original world file")
    if found:
        raise InputError(found)
    spec = msgspec.convert(given, MapFile)
    located = _with_clear_height(_located(spec, folder), content)
    sound = next(problems(content.get("origin"), inspect.type_info(Origin), ""), None) is None
    try:
        from swarm_consensus.scenario.maps.worlds import map_sections  # noqa: PLC0415 - needs pillow

        origin = Origin(**content["origin"]) if sound else None
        sections, notes = map_sections(located, origin, content)
    except InputError as error:
        raise InputError(f"map: {_in_keys(problem)}" for problem in error.problems) from None
    except OSError as error:
        raise InputError([f"map: {error.filename}: {str(error.strerror).lower()}"]) from None
    except ModuleNotFoundError:
        raise InputError(["map needs pillow, which is not installed; deploy with `swarm fleet make`"]) from None
    own, walls = content.get("obstacles", []), sections.pop("obstacles")
    included = sections.pop("included_map")
    added = {key: sections.pop(key) for key in ("zones", "places") if key in sections}
    digest = blake2b(msgspec.json.encode([sections["bounds_m"], walls, *added.values()]), digest_size=8).hexdigest()
    for key, entries in added.items():
        if isinstance(content.get(key, []), list):
            content = content | {key: content.get(key, []) + entries}
    if isinstance(own, list):  # they come first, so that messages count them as the file does
        included |= {"file": spec.file, "digest": digest, "obstacles": [len(own), len(own) + len(walls)]}
        included["notes"] = [_in_keys(note) for note in notes if not isinstance(note, MapWarning)]
        included["warnings"] = [_in_keys(note) for note in notes if isinstance(note, MapWarning)]
        included["building"] = located.building and os.path.abspath(located.building)
        content = content | {"obstacles": own + walls, "included_map": included}
    return sections | content


def _located(spec: MapFile, folder: Path) -> MapFile:
    """Return the section with the paths of its files from the working directory; else raise `InputError`."""
    missing = []

    def path_of(key: str, name: str) -> str:
        if not os.path.isfile(path := folder / os.path.expanduser(name)):
            missing.append(missing_file(f"map.{key}", name, path))
        return str(path)

    located = msgspec.structs.replace(
        spec,
        file=path_of("file", spec.file),
        keep_out=[path_of(f"keep_out[{index}]", name) for index, name in enumerate(spec.keep_out)],
        speed_mask=spec.speed_mask and path_of("speed_mask", spec.speed_mask),
        route_graph=spec.route_graph and path_of("route_graph", spec.route_graph),
        building=spec.building and path_of("building", spec.building),
    )
    if missing:
        raise InputError(missing)
    return located


def _with_clear_height(spec: MapFile, content: dict[str, Any]) -> MapFile:
    """Give a scene the clear height that the world's robots need, unless it states one."""
    from swarm_consensus.scenario.maps.formats import is_scene  # noqa: PLC0415 - a robot's copy has no map

    if spec.clear_height_m is not None or not is_scene(Path(spec.file)):
        return spec
    fleet = valid_part({key: content[key] for key in _FLEET_KEYS if key in content})
    with suppress(Unread):  # other checks report the invalid key
        return msgspec.structs.replace(spec, clear_height_m=clear_height_for(fleet) or None)
    return spec


def with_floor_plan(scenario: Scenario) -> tuple[Scenario, dict[str, bytes]]:
    """Return a world that finds its map's image and building beside it, and those of the files that can be read.

    This prepares a deployment, so it raises `InputError` for a map that real robots would place elsewhere.
    """
    check_origin(scenario)
    included, path, files = scenario.included_map, Path(scenario.floor_plan), dict[str, bytes]()
    if included is None or not scenario.floor_plan:
        return scenario, files
    with suppress(InputError, OSError, LookupError, TypeError):  # a robot's copy of the world has no image
        keys = read(read_text(path), "")[0]
        image = path.parent / keys["image"]
        name = f"floor_plan{image.suffix.lower()}"
        files |= {name: image.read_bytes(), FLOOR_PLAN: write(keys | {"image": name}).encode()}
        scenario = msgspec.structs.replace(scenario, floor_plan=FLOOR_PLAN)
        if included.building:
            files[_BUILDING] = (path.parent / included.building).read_bytes()
            included = msgspec.structs.replace(included, building=_BUILDING)
    return msgspec.structs.replace(scenario, included_map=included), files


def _in_keys(sentence: str) -> str:
    """Replace the options of ``swarm import`` in a sentence by the keys of a world file."""
    return _OPTION.sub(_as_key, sentence)


def _as_key(option: re.Match[str]) -> str:
    verb, name, x, y = option.groups()
    key = f"set {_KEYS[name]}" if verb else _KEYS[name]
    return f"{key}: [{x}, {y}]" if x else key
