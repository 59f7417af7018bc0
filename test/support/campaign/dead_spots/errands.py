"""Deliveries to and from places without radio coverage, judged by the physical loads."""

from __future__ import annotations

import math
from random import Random
from typing import Any

from two_halls import OPERATED, box

from campaign.cases import Case
from campaign.judge import with_guarantees
from campaign.loads import LoadHandling


class Errands(LoadHandling):
    calm_s = 32.0
    jammed_s = math.inf  # a robot may be out of radio range for minutes


def errand_case(seed: int) -> Case:
    return Case(with_guarantees(draw_errands(seed)), seed, script=Errands)


def draw_errands(seed: int) -> dict[str, Any]:
    """The radio covers the west of a hall. Two or three rovers start there, with or without a base that votes."""
    rng = Random(f"{seed} errands")
    has_base = rng.random() < 0.6
    names = [f"r{index}" for index in range(2 if has_base else rng.choice([2, 3]))]
    robots = [{"name": name, "vehicle": "cart", "position_m": [1.0, 1.8 * (i - 1)]} for i, name in enumerate(names)]
    places = [[rng.uniform(5.5, 7.0), y] for y in (-2.0, 0.0, 2.0)] + [[2.8, y] for y in (-2.0, 2.0)]
    begin, length = rng.uniform(1.0, 20.0), rng.uniform(0.5, 12.0)
    faults = [
        {"crash_s": begin, "restart_s": begin + length},
        *[{key: begin, "until_s": begin + length} for key in ("mute_s", "deaf_s")],
    ]
    orders = [
        [{"at_m": at, "action": action} for at, action in zip(rng.sample(places, 2), ("load", "unload"), strict=True)]
        for _ in range(rng.choice([2, 2, 3]))
    ]
    world = {
        "file_version": 1,
        "name": "errands",
        "bounds_m": [[-1, -3], [8, 3]],
        "obstacles": [{"polygon_m": box(3.9, -0.6, 4.4, 0.6)}] * rng.randrange(2),
        "vehicles": {
            "cart": {
                "kind": "rover",
                "like": "jackal",
                "speed_m_s": 0.85,
                "localisation_m": [0.05, 0],
                "scanner": {"beams": 180, "range_m": 4, "thinnest_m": 0.15},
            }
        },
        "robots": robots + [{"name": "mast", "vehicle": "rover", "position_m": [-0.4, 0.0]}] * has_base,
        "radio": {
            "range_m": 3.8,
            "loss": rng.choice([0.0, 0.1, 0.2]),
            "access_points_m": [[0.5, 0.0]] * (rng.random() < 0.7),
        },
        "control": {"separation": "scanner", "rate_hz": 10, "starts": rng.choice(["file", "file", "anywhere"])},
        "mission": {"behaviour": "tasks", "base": "mast" if has_base else None},
        "agreement": {"voters": ["mast"]} if has_base else {},
        "tasks": [{"name": f"order_{index}", "stops": stops} for index, stops in enumerate(orders)],
        "faults": [{"robot": rng.choice(names + ["mast"] * has_base), **rng.choice([*faults, faults[0]])}]
        * (rng.random() < 0.6),
        "expect": {"tasks_done": len(orders)},
        "duration_s": 300,
    }
    return world | (OPERATED if rng.random() < 0.2 else {})
