"""Generate docs/specification/refused-pairs.md from the checks of world files: ``python docs/refused_pairs.py``.

Each feature is a few keys that are merged into one small world. The table quotes what the checks say about the world
with both features of a pair. The text above the table is written by hand in the page itself, and is kept.
"""

from __future__ import annotations

import json
import re
from pathlib import Path
from typing import Any, NamedTuple

import yaml

from swarm_consensus.scenario.reading.loading import examine

PAGE = Path(__file__).parent / "specification" / "refused-pairs.md"
HEADER = "| Feature | Refused with | Message |\n|---|---|---|\n"
LOCATION = re.compile(r"^world: | \(line \d+\)$")
WORLD = """
file_version: 1
name: pair
bounds_m: [[-12, -12], [12, 12]]
radio: {range_m: 60}
vehicles: {robot: {kind: rover, like: rover}}
robots:
  - {name: a, vehicle: robot, position_m: [-6, 0]}
  - {name: b, vehicle: robot, position_m: [-3, 0]}
  - {name: c, vehicle: robot, position_m: [0, 0]}
  - {name: d, vehicle: robot, position_m: [3, 0]}
duration_s: 60
"""


class Feature(NamedTuple):
    label: str  # Markdown
    keys: tuple[str, ...]  # YAML, merged into `WORLD`


def feature(label: str, *keys: str) -> Feature:
    return Feature(label, keys)


LOG = "agreement: {}"
ANYWHERE = "control: {starts: anywhere}"
SCANNERS = "vehicles: {robot: {scanner: {range_m: 8}}}"
ONLY_DRONES = """
vehicles: {robot: {kind: multirotor, like: multirotor}}
altitude_m: [1, 8]
robots:
  - {name: a, position_m: [-6, 0, 3]}
  - {name: b, position_m: [-3, 0, 3]}
  - {name: c, position_m: [0, 0, 3]}
  - {name: d, position_m: [3, 0, 3]}
"""
SQUARE = "[[6, -9], [9, -9], [9, -6], [6, -6]]"
WALL = "[[-9, -9], [-6, -9], [-6, -8], [-9, -8]]"
BLOCKING = "radio: {walls: block}"
DOCK = "{battery: {capacity_j: 9000, idle_w: 1, motion_j_m: 5}, docks: [{name: dock, position_m: [0, -5]}]}"
MEETING = "{security: {seal: identity}, decisions: [{name: meeting, about: meeting_point}]}"
EIGHT_MORE = json.dumps(
    {"robots": [{"name": f"m{k}", "vehicle": "robot", "position_m": [k % 4 * 3 - 6, k // 4 * 3 + 3]} for k in range(8)]}
)

FEATURES = {
    "access points": feature("`radio.access_points_m`", "radio: {access_points_m: [[0, 0]]}"),
    "added": feature(
        "An added robot", ANYWHERE, "robots: [{name: new, vehicle: robot, position_m: [3, -3], added: true}]"
    ),
    "agreed goal": feature(
        "`mission.agreed_goal`",
        "quantities: [{name: middle, law: mean, source: position}]",
        "mission: {agreed_goal: middle}",
    ),
    "anywhere": feature("`control.starts: anywhere`", ANYWHERE),
    "apart": feature("`control.apart_s`", LOG, "control: {apart_s: 60}"),
    "blocking walls": feature("Obstacles and `radio.walls: block`", BLOCKING, f"obstacles: [{{polygon_m: {WALL}}}]"),
    "capacity": feature("A zone with a `capacity`", LOG, f"zones: [{{name: aisle, polygon_m: {SQUARE}, capacity: 1}}]"),
    "choices": feature("`choices`", "choices: [{name: cruise, kind: policy}]"),
    "claims": feature("`claims`", DOCK, "claims: {}"),
    "computers": feature("`agreement.computers`", "radio: {access_points_m: [[0, 0]]}", "agreement: {computers: [pc]}"),
    "coverage": feature("The behaviour `coverage`", "mission: {behaviour: coverage}"),
    "decisions": feature("`decisions`", MEETING),
    "direct radio": feature("No `radio.access_points_m`", "radio: {access_points_m: []}"),
    "door": feature("A zone with `door: true`", LOG, f"zones: [{{name: gate, polygon_m: {SQUARE}, door: true}}]"),
    "drone": feature(
        "A multirotor", "{robots: [{name: drone, vehicle: multirotor, position_m: [6, 0, 3]}], altitude_m: [1, 8]}"
    ),
    "explore": feature("The behaviour `explore`", "mission: {behaviour: explore, base: a}"),
    "external": feature("The behaviour `external`", "mission: {behaviour: external}"),
    "footprint": feature("`footprint_m`", "vehicles: {robot: {footprint_m: [0.6, 0.4]}}"),
    "goal": feature("`mission.goal_m`", "mission: {goal_m: [0, 3]}"),
    "meeting point": feature("A decision about a `meeting_point`", MEETING),
    "multirotors": feature("`kind: multirotor`", ONLY_DRONES),
    "no scanner": feature("A rover without a scanner", "robots: [{name: blind, vehicle: rover, position_m: [-9, 3]}]"),
    "other behaviour": feature("Any behaviour except `rendezvous`", "mission: {behaviour: flocking}"),
    "patrol": feature("The behaviour `patrol`", "mission: {behaviour: patrol, points_m: [[0, 3], [3, 3]]}"),
    "pedestrians": feature("`pedestrians`", "pedestrians: [{path_m: [[-9, 9], [9, 9]]}]"),
    "permits": feature("`agreement.permits`", DOCK, "agreement: {permits: {}}"),
    "redundancy": feature("`control.redundancy: 2`", "control: {redundancy: 2}"),
    "rover": feature("A rover", "robots: [{name: rover, vehicle: jackal, position_m: [-9, 0]}]"),
    "scanner separation": feature("`control.separation: scanner`", SCANNERS, "control: {separation: scanner}"),
    "seek": feature(
        "The behaviour `seek`",
        "mission: {behaviour: seek, agreed_goal: gas, spread_s: 10}",
        "choices: [{name: gas, kind: map, bump_m: 8, field: {}}]",
    ),
    "sight links": feature("Only rovers with scanners, and `radio.walls: block`", SCANNERS, BLOCKING),
    "squads": feature("`squads`", LOG, EIGHT_MORE, "squads: {size: 4}"),
    "swarm queue": feature("`agreement.permits.per: swarm`", DOCK, "agreement: {permits: {per: swarm}}"),
    "takeover": feature("`external.takeover` or `external.robots`", "external: {takeover: [b]}"),
    "tasks": feature("The behaviour `tasks`", LOG, "mission: {behaviour: tasks}"),
    "terrain": feature(
        "`terrain`", ONLY_DRONES, "terrain: {south_west_m: [-12, -12], cell_m: 24, heights_m: [[0, 0], [0, 0]]}"
    ),
    "unassisted": feature("`mission.assist: false`", "mission: {assist: false}"),
    "unmapped walls": feature(
        "An unmapped obstacle and `radio.walls: block`",
        SCANNERS,
        BLOCKING,
        f"obstacles: [{{polygon_m: {WALL}, known: false}}]",
    ),
    "voters": feature("`agreement.voters`", "agreement: {voters: [a, b, c]}"),
}

# By feature: the features that are refused beside it.
REFUSED = {
    "squads": ("tasks", "capacity", "door", "voters", "swarm queue", "anywhere", "added"),
    "added": ("choices", "decisions", "sight links"),
    "scanner separation": ("drone", "no scanner", "apart", "redundancy"),
    "redundancy": ("access points",),
    "computers": ("direct radio", "squads", "apart", "drone", "added"),
    "terrain": ("rover", "pedestrians"),
    "drone": ("door",),
    "multirotors": ("footprint",),
    "unmapped walls": ("drone", "no scanner"),
    "claims": ("permits", "blocking walls"),
    "unassisted": ("coverage", "explore", "patrol", "seek", "tasks"),
    "external": ("takeover",),
    "meeting point": ("other behaviour", "goal", "agreed goal"),
    "agreed goal": ("goal",),
}
PAIRS = [(first, second) for first, others in REFUSED.items() for second in others]


def merged(world: Any, keys: Any) -> Any:
    """Merge mappings by their keys, and lists of entries by their names. Any other value replaces the world's."""
    if isinstance(world, dict) and isinstance(keys, dict):
        return world | {key: merged(world.get(key), value) for key, value in keys.items()}
    if isinstance(world, list) and keys and isinstance(keys[0], dict):
        by_name = [{entry.get("name", str(entry)): entry for entry in entries} for entries in (world, keys)]
        return sorted(merged(*by_name).values(), key=lambda entry: entry.get("added", False))  # added robots come last
    return keys


def problems(*names: str) -> list[str]:
    """Return what the checks say about the world with these features."""
    world: dict[str, Any] = {}
    for text in (WORLD, *(keys for name in names for keys in FEATURES[name].keys)):
        world = merged(world, yaml.safe_load(text))
    return [LOCATION.sub("", problem) for problem in examine(json.dumps(world), "world")[1]]


def row(first: str, second: str) -> str:
    """Return the row of a pair. Raise ValueError if the checks accept it."""
    found = problems(first, second)
    if not found:
        raise ValueError(f"a world with {first} and {second} is accepted; remove the pair from REFUSED")
    return f"| {FEATURES[first].label} | {FEATURES[second].label} | {found[0]} |\n"


def updated(page: str) -> str:
    """Return the page with a new table at its end."""
    return page.partition(HEADER)[0] + HEADER + "".join(row(*pair) for pair in PAIRS)


if __name__ == "__main__":
    PAGE.write_text(updated(PAGE.read_text(encoding="utf-8")), encoding="utf-8")
