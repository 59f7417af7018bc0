"""Draws a floor: two halls with one or two passages between them, zones, three or four rovers, work and faults."""

from __future__ import annotations

from random import Random
from typing import Any

from campaign.draft import between, rectangle, turned

CALM_S = 30.0  # all faults have ended by then
PATIENCE_S = 480.0  # four robots may each pass three times, and a rectangle needs 40 s for an airlock
_HALF_X, _HALF_Y = 6.5, 4.0  # m
_SCANNER = {"range_m": 6, "beams": 180, "rate_hz": 5, "thinnest_m": 0.25}
_VEHICLES = (  # each with the width of its narrowest passage, m
    ({"like": "rover", "speed_m_s": 0.7, "tracking_m": 0.12}, 1.0),
    ({"like": "jackal", "speed_m_s": 0.85}, 1.1),
    ({"like": "jackal", "speed_m_s": 0.85, "lag_s": 0.3, "braking_m_s2": 0.8}, 1.1),
    ({"footprint_m": [0.89, 0.58], "speed_m_s": 0.85, "localisation_m": [0.03, 0.0]}, 0.87),
)
_TWO_WAY = ("door", "door", "airlock", "single", "plain")


def draw_floor(seed: int) -> dict[str, Any]:
    rng = Random(f"{seed} floor")
    vehicle, width = rng.choice(_VEHICLES)
    if rng.random() < 0.12:
        vehicle, width = vehicle | {"scanner": _SCANNER}, width + 0.2
    names = [f"r{index}" for index in range(rng.choice([3, 3, 3, 4]))]
    starts = rng.sample([[side * (_HALF_X - 1.0), y] for side in (-1, 1) for y in (-3.0, 0.0, 3.0)], len(names))
    places = [[side * between(rng, 3.0, 3.6), y + between(rng, -0.4, 0.4)] for side in (-1, 1) for y in (-2.0, 2.0)]
    walls, passages = _partition(rng, width)
    zones = passages + _areas(rng, places)
    world = {
        "file_version": 1,
        "name": "floor",
        "bounds_m": rectangle(0.0, 0.0, _HALF_X, _HALF_Y),
        "obstacles": walls,
        "zones": zones,
        "doors": [_door(rng, zone["name"]) for zone in zones if zone.get("door")],
        "vehicles": {"cart": {"kind": "rover", **vehicle}},
        "robots": [{"name": name, "vehicle": "cart", "position_m": at} for name, at in zip(names, starts, strict=True)],
        "radio": {"range_m": 40, "loss": rng.choice([0.0, 0.1, 0.2])},
        "control": {"rate_hz": 10, "starts": rng.choice(["file", "anywhere"]), "redundancy": rng.choice([0, 1])},
        "agreement": {},
        "external": {"takeover": names[:1]} if rng.random() < 0.3 else {},
        "faults": [_fault(rng, name) for name in rng.sample(names, rng.choice([0, 1, 1, 2]))],
        "duration_s": CALM_S + PATIENCE_S,
    }
    world |= _work(rng, names, starts, places) | _closure(rng, zones)
    return turned(world, rng.choice([0.0, between(rng, -3.0, 3.0)]))


def _partition(rng: Random, least: float) -> tuple[list[dict[str, Any]], list[dict[str, Any]]]:
    """Return the wall between the halls, and the zones of its passages."""
    kinds = rng.choice([[rng.choice(_TWO_WAY)], rng.sample(_TWO_WAY, 2), ["east", rng.choice([*_TWO_WAY, "west"])]])
    half = between(rng, 0.5, 1.0) if {"airlock", "single", "east"} & {*kinds} else 0.1
    middles = [between(rng, -1.5, 1.5)] if len(kinds) == 1 else [between(rng, -2.6, -1.8), between(rng, 1.8, 2.6)]
    zones, ends = [], [-_HALF_Y - 0.5]
    for number, (kind, y) in enumerate(zip(kinds, middles, strict=True)):
        side = 0.5 * (least + rng.choice([0.05, between(rng, 0.05, 0.7)]))
        ends += [y - side, y + side]
        rules = {"single": {"capacity": 1}, "east": {"direction_rad": 0.0}, "west": {"direction_rad": 3.1416}}
        doors = {"door": [0.0], "airlock": [0.1 - half, half - 0.1]}.get(kind, [0.0] * (rng.random() < 0.15))
        zones.append({"name": f"{kind}_{number}", "polygon_m": rectangle(0.0, y, half, side), **rules.get(kind, {})})
        zones += [
            {"name": f"leaf_{number}_{leaf}", "polygon_m": rectangle(x, y, 0.1, side), "door": True}
            for leaf, x in enumerate(doors)
        ]
    spans = zip(ends[::2], [*ends[1::2], _HALF_Y + 0.5], strict=True)
    return [{"polygon_m": rectangle(0.0, (low + high) / 2, half, (high - low) / 2)} for low, high in spans], zones


def _areas(rng: Random, places: list[list[float]]) -> list[dict[str, Any]]:
    """Return zones with a capacity about some places, and a concave one with a speed limit."""
    zones = [
        {"name": f"room_{number}", "polygon_m": rectangle(x, y, 0.8, 0.8), "capacity": rng.choice([1, 1, 2])}
        for number, (x, y) in enumerate(rng.sample(places, rng.choice([0, 0, 1, 2])))
    ]
    x, y, size = between(rng, -4.0, 3.0), between(rng, -3.0, 2.0), between(rng, 0.8, 2.0)
    corners = [[x + size * u, y + size * v] for u, v in ((0, 0), (1, 0), (0.35, 0.35), (0, 1))]
    limit = rng.choice([{"speed_m_s": between(rng, 0.2, 0.6)}, {"speed_share": between(rng, 0.4, 0.9)}])
    return zones + [{"name": "slow", "polygon_m": corners, **limit}] * (rng.random() < 0.7)


def _period(rng: Random) -> tuple[float, float]:
    begin = between(rng, 3.0, CALM_S - 8.0)
    return begin, between(rng, begin + 0.5, CALM_S)


def _door(rng: Random, zone: str) -> dict[str, Any]:
    jams = [dict(zip(("from_s", "until_s"), _period(rng), strict=True))] * (rng.random() < 0.3)
    return {"zone": zone, "opens_s": rng.choice([0.5, 3.0, 6.0]), "jams": jams}


def _fault(rng: Random, robot: str) -> dict[str, Any]:
    keys = rng.choice(
        [("crash_s", "restart_s"), ("crash_s", "restart_s"), ("mute_s", "until_s"), ("deaf_s", "until_s")]
    )
    return {"robot": robot, **dict(zip(keys, _period(rng), strict=True))}


def _closure(rng: Random, zones: list[dict[str, Any]]) -> dict[str, Any]:
    zone, times = rng.choice(zones)["name"], _period(rng)
    orders = [
        {"at_s": at, "operator": "ada", "order": e, "zone": zone, "heard_by": ["r0", "r1", "r2"]}
        for at, e in zip(times, ("close", "reopen"), strict=True)
    ]
    keys = {"security": {"seal": "group"}, "operators": [{"name": "ada", "role": "administrator"}], "commands": orders}
    return keys if rng.random() < 0.25 else {}


def _work(rng: Random, names: list[str], starts: list[list[float]], places: list[list[float]]) -> dict[str, Any]:
    """Return deliveries from one hall to the other, or for each robot a route to the far end of the other hall."""
    if rng.random() < 0.6:
        pairs = [rng.sample([rng.choice(places[:2]), rng.choice(places[2:])], 2) for _ in names]
        stops = [[{"at_m": one, "action": "load"}, {"at_m": two, "action": "unload"}] for one, two in pairs]
        tasks = [{"name": f"order_{number}", "stops": each} for number, each in enumerate(stops)]
        return {"mission": {"behaviour": "tasks"}, "tasks": tasks, "expect": {"tasks_done": len(tasks)}}
    routes = {name: [rng.choice(places), [-x, y]] for name, (x, y) in zip(names, starts, strict=True)}
    return {"mission": {"behaviour": "go_to", "routes_m": routes}}
