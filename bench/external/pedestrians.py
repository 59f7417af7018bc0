"""A robot crosses 10 m through recorded pedestrians, with and without passive safety.

FOLDER holds the ETH and UCY scenes as `NAME.txt.gz`, with the columns time, person, x and y. People are discs of 0.2 m
that do not react, so they also walk into a slow robot. A contact above the contact speed is within the assumptions
unless, in the second before it, the person exceeded the walking speed, was not in the recording yet, or was outside the
field of view.

A Jackal crosses each scene 15 times, at up to 1 m/s. The recordings are by Pellegrini et al. (ETH, 2009) and Lerner et
al. (UCY, 2007). Times are multiples of the empty crossing.
"""

from __future__ import annotations

import argparse
import math
import sys
from collections import Counter
from pathlib import Path
from typing import NamedTuple

import numpy as np
from _support import store
from joblib import Parallel, delayed
from rich.console import Console
from rich.table import Table

import swarm_consensus as sc

SCENES = {"eth": 1j, "hotel": 1, "zara01": 1, "zara02": 1, "students03": 1}  # the direction across the main flow
LONGEST, WALK, TOUCH, PERSON, RATE = 60.0, 1.6, 0.3, 0.2, 20
RADIUS = 0.333  # m, of the Jackal
Track = tuple[np.ndarray, np.ndarray]  # times, s, and places as complex numbers, m


class Rig(NamedTuple):
    """The robot of a crossing."""

    kind: str  # "blind", "scanner", or "people": with a scanner and passive safety
    view: float  # rad
    silence: float  # s, command timeout


def read_tracks(path: Path) -> list[Track]:
    table = np.loadtxt(path)
    people = (table[table[:, 1] == person] for person in np.unique(table[:, 1]))
    return [(own[:, 0], own[:, 2] + 1j * own[:, 3]) for own in people if len(own) > 1]


def places_at(tracks: list[Track], time: float) -> np.ndarray:
    """Return where each person is; NaN outside their track."""
    return np.array([np.interp(time, *track, np.nan, np.nan) for track in tracks], dtype=complex)


def crossing_world(tracks: list[Track], start: complex, goal: complex, rig: Rig) -> dict:
    vehicle = {"kind": "rover", "like": "jackal", "silence_s": rig.silence}
    if rig.kind != "blind":
        vehicle["scanner"] = {"field_of_view_rad": rig.view, "beams": round(math.degrees(rig.view))}
    return {
        "file_version": 1,
        "name": "crossing",
        "bounds_m": [[-40, -40], [40, 40]],
        "radio": {"range_m": 10},
        "vehicles": {"mine": vehicle},
        "robots": [
            {
                "name": "robot",
                "vehicle": "mine",
                "position_m": [start.real, start.imag],
                "heading_rad": float(np.angle(goal - start)),
            }
        ],
        "pedestrians": [
            {"path_m": np.column_stack((places.real, places.imag)).tolist(), "times_s": times.tolist()}
            for times, places in tracks
        ],
        "mission": {"behaviour": "go_to", "goal_m": [goal.real, goal.imag]},
        "duration_s": LONGEST,
    } | ({"people": {"walking_speed_m_s": WALK, "contact_speed_m_s": TOUCH}} if rig.kind == "people" else {})


def cross(tracks: list[Track], start: complex, goal: complex, rig: Rig) -> tuple[float, Counter]:
    """Return the duration of a crossing, s, and its contacts by kind."""
    simulation = sc.Simulation(crossing_world(tracks, start, goal, rig), physics="kinematic")
    state, count, poses = simulation.reset(), Counter(), []
    times = np.arange(round(LONGEST * RATE) + 1) / RATE
    people = np.array([np.interp(times, *track, np.nan, np.nan) for track in tracks], complex).reshape(-1, len(times)).T
    touching, speed = np.zeros(len(tracks), dtype=bool), 0.0
    while not simulation.done and abs(complex(*state.positions[0, :2]) - goal) > 0.3:
        before, speed = speed, float(np.linalg.norm(state.velocities[0]))
        poses.append((complex(*state.positions[0, :2]), state.headings[0]))
        touches = np.abs(people[len(poses) - 1] - poses[-1][0]) < RADIUS + PERSON
        for person in np.flatnonzero(touches & ~touching):
            count["contacts"] += 1
            if max(before, speed) > TOUCH:  # the contact began between the two samples
                count["fast"] += 1
                count[_cause(people[: len(poses), person][-RATE:], poses[-RATE:], rig.view)] += 1
        touching, state = touches, simulation.step(None)
    count["late"] += simulation.done
    return state.time, count


def _cause(places: np.ndarray, poses: list[tuple[complex, float]], view: float) -> str:
    if np.isnan(places).any():
        return "appeared"
    if np.abs(np.diff(places)).max(initial=0.0) * RATE > WALK:
        return "ran"
    bearings = [
        np.angle((place - at) / np.exp(1j * heading)) for place, (at, heading) in zip(places, poses, strict=True)
    ]
    return "unseen" if np.abs(bearings).max() > 0.5 * view else "within"


def crossings(tracks: list[Track], direction: complex, count: int) -> list[tuple[list[Track], complex, complex]]:
    """Draw crossings at times when somebody is about and nobody is at the start."""
    rng, found = np.random.default_rng(0), []
    times, places = map(np.concatenate, zip(*tracks, strict=True))
    middle = complex(np.median(places.real), np.median(places.imag))
    while len(found) < count:
        began = rng.choice(times[times < times.max() - LONGEST]) - 4.0
        half = 5.0 * direction * int(rng.choice((-1, 1)))
        present = [(own - began, path) for own, path in tracks if own[-1] > began and own[0] < began + LONGEST]
        if not (np.abs(places_at(present, 0.0) - (middle - half)) < 1.0).any():
            found.append((present, middle - half, middle + half))
    return found


def main() -> int:
    """Print contacts and crossing times. The exit status is 1 for a fast contact within the assumptions."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("folder", type=Path, help="folder of the scenes")
    parser.add_argument("--crossings", type=int, default=15, help="per scene (15)")
    parser.add_argument("--scene", action="append", choices=SCENES, help="default: all")
    parser.add_argument("--robot", action="append", choices=("blind", "scanner", "people"), help="default: all")
    parser.add_argument("--view", type=float, default=360.0, help="field of view, degrees (360)")
    parser.add_argument("--silence", type=float, default=0.5, help="command timeout, s (0.5, as in the preset)")
    parser.add_argument("--jobs", type=int, default=2, help="number of processes (2)")
    chosen = parser.parse_args()
    kinds, broken = ("contacts", "fast", "within", "ran", "appeared", "unseen", "late"), 0
    table = Table("robot", "scene", "time", *kinds, caption="time: mean, as a multiple of the empty crossing")
    rows = []
    for robot in chosen.robot or ("blind", "scanner", "people"):
        rig = Rig(robot, math.radians(chosen.view), chosen.silence)
        empty, _ = cross([], 0j, 10 + 0j, rig)
        ratios, totals = [], Counter()
        for scene in chosen.scene or SCENES:
            drawn = crossings(read_tracks(chosen.folder / f"{scene}.txt.gz"), SCENES[scene], chosen.crossings)
            times, counts = zip(*Parallel(chosen.jobs)(delayed(cross)(*each, rig) for each in drawn), strict=True)
            total = sum(counts, Counter())
            table.add_row(robot, scene, f"{np.mean(times) / empty:.2f}", *[str(total[kind]) for kind in kinds])
            ratios.append(np.mean(times) / empty)
            totals += total
            broken += total["within"] if robot == "people" else 0
        table.add_row(robot, "empty", f"{empty:.1f} s", end_section=True)
        contacts = {"Contacts": int(totals["contacts"]), "Above 0.3 m/s": int(totals["fast"])}
        rows.append({"Robot": robot} | contacts | {"Crossing time": f"{min(ratios):.1f} to {max(ratios):.1f}"})
    Console(width=120).print(table)
    store(*rows)
    return int(broken > 0)


if __name__ == "__main__":
    sys.exit(main())
