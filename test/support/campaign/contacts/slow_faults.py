"""The faults of the contact search that make a rover creep: slow commands, and approaches that are partly blocked.

They find a tolerance that is granted anew in each tick. A fast command exceeds it at once, and is refused.
"""

from __future__ import annotations

import cmath
from random import Random

import shapely

from campaign.contacts import faults
from campaign.contacts.crossings import Approach, Crossing
from campaign.contacts.faults import Encounter, Fault
from campaign.contacts.hall_faults import put_down, take_over
from campaign.contacts.halls import gap_at_station, size_of
from campaign.draft import UnsuitableDrawError, between, pick
from swarm_consensus.safety.rules.rovers.body.shape import outline_at

_BOX_M = 0.25
_ROOM_M = 1.5  # from the box to any other robot's centre
_RUN_UP = (0.3, 0.3, 0.3, 0.05, 0.05)  # m/s, for one second each
_CREEP_S = 10
_SAFE_GAP_M = 0.13  # from which S16 rules out a touch of the station


def _creeping(rng: Random, gear: float) -> list[tuple[float, float]]:
    """Return a joystick's commands: as far as it gets in a run-up, and then on at 0.8 to 3 cm/s."""
    speed, turn = round(0.008 * (0.03 / 0.008) ** rng.random(), 4), rng.choice([0.0, 0.0, -0.02, 0.02])
    return [(each * gear, 0.0) for each in _RUN_UP] + [(speed * gear, turn)] * _CREEP_S


def _block(crossing: Crossing, rng: Random) -> Approach:
    """Put a box partly into the way of a robot that enters or leaves the station, as near as A9 allows."""
    approach = pick(rng, crossing.approaches)
    length, width = size_of(crossing.world["robots"][approach.robot]["vehicle"])
    ahead = 0.5 * (length + _BOX_M) + between(rng, 0.15, 0.2) + 1.4 * approach.speed
    aside = rng.choice([-1.0, 1.0]) * (0.5 * (width + _BOX_M) - between(rng, 0.02, 0.5 * width))
    middle = approach.position + complex(ahead, aside) * cmath.rect(approach.gear, approach.heading)
    box = outline_at((_BOX_M, _BOX_M), middle, approach.heading)
    is_crowded = any(abs(other - middle) < _ROOM_M for other in approach.others)
    obstacles = crossing.world["obstacles"]
    is_walled = any(box.intersects(shapely.Polygon(each["polygon_m"])) for each in obstacles)
    if is_crowded or is_walled or crossing.sticks or "from_s" in obstacles[-1]:  # the probe's poses must hold
        raise UnsuitableDrawError
    put_down(crossing, box, approach.time, rng)
    obstacles[-1]["until_s"] = round(approach.time + len(_RUN_UP) + _CREEP_S + 1.0, 2)
    return approach


def approach_is_partly_blocked(crossing: Crossing, _: Encounter, rng: Random) -> None:
    _block(crossing, rng)


def joystick_creeps_into_box(crossing: Crossing, _: Encounter, rng: Random) -> None:
    approach = _block(crossing, rng)
    take_over(crossing, crossing.names[approach.robot], approach.time, _creeping(rng, approach.gear))


def joystick_creeps(crossing: Crossing, at: Encounter, rng: Random) -> None:
    """Towards whatever is before or behind a robot: another robot, the frame of the door, or the station."""
    if 0.0 < gap_at_station(crossing.world) < _SAFE_GAP_M:  # a touch is allowed, but would count as a contact
        raise UnsuitableDrawError
    take_over(crossing, at.first, at.time, _creeping(rng, rng.choice([-1.0, 1.0, 1.0])))


FAULTS: tuple[Fault, ...] = (
    *[approach_is_partly_blocked] * 4,
    *[joystick_creeps_into_box] * 10,
    *[joystick_creeps] * 2,
    faults.robots_are_cut_off,
)
