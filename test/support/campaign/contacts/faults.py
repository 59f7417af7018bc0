"""The faults of the contact search. Each is added to a crossing at an `Encounter`, and keeps the assumptions."""

from __future__ import annotations

import math
from collections.abc import Callable
from dataclasses import dataclass
from random import Random
from typing import Any

import numpy as np

from campaign.contacts.crossings import Crossing
from campaign.draft import UnsuitableDrawError, between, pick

FOR_EVER = 9999.0  # s


@dataclass(frozen=True)
class Encounter:
    """Two robots at their closest, or shortly before."""

    time: float  # s
    first: str
    second: str


def draw_end(rng: Random, begin: float, lasting: float = 1 / 3) -> float:
    """Draw the end of a fault. The lengths lie on both sides of each timeout, and the share `lasting` never ends."""
    length = rng.choice([0.5, 2.0, 4.0, 9.0]) * rng.uniform(0.8, 1.2)
    return FOR_EVER if rng.random() < lasting else round(begin + length, 2)


def _partition(crossing: Crossing, begin: float, end: float, groups: list[list[str]]) -> None:
    crossing.world["radio"].setdefault("partitions", []).append({"from_s": begin, "until_s": end, "groups": groups})


def add_fault(crossing: Crossing, robot: str, **keys: Any) -> None:
    faults = crossing.world.setdefault("faults", [])
    if robot in crossing.fragile and not keys.keys() & {"mute_s", "deaf_s"}:
        raise UnsuitableDrawError
    faults.append({"robot": robot} | {key: value for key, value in keys.items() if value != FOR_EVER})


def all_radios_fail(crossing: Crossing, at: Encounter, rng: Random) -> None:
    end = draw_end(rng, at.time, 0.8 if "sortie" in crossing.world else 0.2)  # rovers only stand, but drones land
    _partition(crossing, at.time, end, [[name] for name in crossing.names])


def robots_are_cut_off(crossing: Crossing, at: Encounter, rng: Random) -> None:
    """One robot, alone or with another."""
    others = [name for name in crossing.names if name not in (at.first, at.second)]
    _partition(
        crossing,
        at.time,
        draw_end(rng, at.time),
        [[at.first, *rng.sample(others, min(rng.choice([0, 0, 1]), len(others)))]],
    )


def radio_fails_one_way(crossing: Crossing, at: Encounter, rng: Random) -> None:
    add_fault(crossing, at.first, **{rng.choice(["mute_s", "deaf_s"]): at.time}, until_s=draw_end(rng, at.time))


def node_fails(crossing: Crossing, at: Encounter, rng: Random) -> None:
    add_fault(crossing, at.first, crash_s=at.time, restart_s=draw_end(rng, at.time))


def all_who_know_restart(crossing: Crossing, at: Encounter, rng: Random) -> None:
    """One robot fails while a second is cut off, and all others restart before the second returns."""
    away = pick(rng, [name for name in crossing.names if name != at.first])
    _partition(crossing, between(rng, 1.0, max(at.time - crossing.lost_after, 1.0)), round(at.time + 3.0, 2), [[away]])
    add_fault(crossing, at.first, crash_s=at.time)
    for name in crossing.names:
        if name not in (at.first, away):
            add_fault(crossing, name, crash_s=round(at.time + 1.0, 2), restart_s=round(at.time + 2.0, 2))


def robot_is_parked(crossing: Crossing, at: Encounter, rng: Random) -> None:
    """A robot shuts down, and is carried to the parking area while the others run."""
    area = np.array(pick(rng, crossing.world.get("parking_m", [])))
    name = pick(rng, [each["name"] for each in crossing.world["robots"][1:] if len(each["position_m"]) == 2])
    place = [between(rng, low, high) for low, high in zip(area.min(axis=0), area.max(axis=0), strict=True)]
    placed = round(at.time + crossing.lost_after + rng.uniform(2.1, 5.0), 2)
    times = {"shutdown_s": at.time, "removed_s": round(at.time + 4.5, 2), "placed_s": placed}
    add_fault(crossing, name, **times, position_m=[float(each) for each in place], restart_s=draw_end(rng, placed, 0.7))


def all_are_carried(crossing: Crossing, at: Encounter, rng: Random) -> None:
    """All robots are switched off, and are switched on in a row that may be too tight, or too near the wall."""
    if not crossing.starts_anywhere or "sortie" in crossing.world:
        raise UnsuitableDrawError
    walls = crossing.world.get("obstacles", [])
    y = walls[0]["polygon_m"][0][1] - 0.5 - crossing.unit * rng.random() ** 3 if walls else 0.0
    spacing = 0.8 + 1.5 * crossing.unit * rng.random() ** 4
    for index, name in enumerate(rng.sample(crossing.names, len(crossing.names))):
        place = {"position_m": [round(spacing * (index - 1), 2), round(y, 2)], "heading_rad": between(rng, -3.1, 3.1)}
        times = {"crash_s": at.time, "removed_s": round(at.time + 2.0, 2), "placed_s": round(at.time + 3.0, 2)}
        add_fault(crossing, name, **times, **place, restart_s=round(at.time + rng.uniform(3.5, 5.0), 2))


def halt(crossing: Crossing, at: Encounter, rng: Random) -> None:
    """An operator halts the robots, so that they cannot give way, and resumes later."""
    order = {"operator": "ada", "heard_by": crossing.names}
    times = {"halt": round(at.time + rng.uniform(0.0, 4.0), 2), "resume": round(at.time + rng.uniform(6.0, 25.0), 2)}
    crossing.world |= {
        "agreement": {},
        "security": {"seal": "group"},
        "operators": [{"name": "ada", "role": "administrator"}],
        "commands": [order | {"at_s": time, "order": name} for name, time in times.items()],
    }


def last_change(world: dict[str, Any]) -> tuple[float, bool]:
    """Return the time at which the last fault begins or ends, s, and whether all of them end."""
    faults, partitions = world.get("faults", []), world["radio"].get("partitions", [])
    entries = (*faults, *partitions, *world.get("commands", []), *world.get("obstacles", []), *world.get("robots", []))
    times = [time for each in entries for key, time in each.items() if key.endswith("_s")]
    all_end = FOR_EVER not in times and all(each.keys() & {"restart_s", "until_s"} for each in faults)
    return max([time for time in times if time < FOR_EVER], default=-math.inf), all_end


Fault = Callable[[Crossing, Encounter, Random], None]
FAULTS: tuple[Fault, ...] = (  # those that need a special site are drawn more often
    *[all_radios_fail] * 2,
    robots_are_cut_off,
    radio_fails_one_way,
    node_fails,
    all_who_know_restart,
    *[robot_is_parked] * 3,
    *[all_are_carried] * 3,
)
