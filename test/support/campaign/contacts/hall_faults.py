"""The faults of the contact search that need a building. Each keeps the assumptions."""

from __future__ import annotations

import cmath
from random import Random

import numpy as np
import shapely

from campaign.contacts import faults
from campaign.contacts.crossings import Crossing
from campaign.contacts.faults import Encounter, Fault, add_fault, draw_end
from campaign.contacts.halls import VEHICLES, size_of
from campaign.draft import UnsuitableDrawError, between, pick
from swarm_consensus.safety.rules.rovers.body.shape import outline_at

_PALLET_M = (1.2, 0.8)
_JOYSTICK_S = 8


def put_down(crossing: Crossing, pallet: shapely.Polygon, time: float, rng: Random) -> None:
    walls = [shapely.Polygon(each["polygon_m"]) for each in crossing.world["obstacles"]]
    if any(pallet.overlaps(each) for each in walls) or crossing.world.get("faults"):  # the probe's poses must hold
        raise UnsuitableDrawError
    corners = shapely.get_coordinates(pallet)[:-1].round(3).tolist()
    stay = {"from_s": round(time, 2), "until_s": round(time + rng.uniform(6.0, 14.0), 2)}
    crossing.world["obstacles"].append({"polygon_m": corners, "known": False} | stay)


def take_over(crossing: Crossing, robot: str, time: float, sticks: list[tuple[float, float]]) -> None:
    """Let `Aftermath` send a joystick's commands from a time on, s."""
    crossing.world["external"] = {"takeover": [robot]}
    crossing.joystick_from = time
    crossing.sticks = sticks


def pallet_beside_robot(crossing: Crossing, _: Encounter, rng: Random) -> None:
    """It is put down within the circle of a rectangle that stands, and that will soon turn."""
    if "ends" in crossing.world["vehicles"]:  # that would be its blind sector
        raise UnsuitableDrawError
    time, position, heading, (_, width) = pick(rng, crossing.pauses)
    aside = rng.choice([-1j, 1j]) * (0.5 * (width + _PALLET_M[1]) + between(rng, 0.13, 0.22))
    put_down(crossing, outline_at(_PALLET_M, position + aside * cmath.rect(1.0, heading), heading), time, rng)


def box_at_station(crossing: Crossing, _: Encounter, rng: Random) -> None:
    """Before the first robot arrives, something is left against the conveyor that reaches into the corridor."""
    face = shapely.Polygon(crossing.world["obstacles"][0]["polygon_m"]).bounds[2]
    south, depth = between(rng, -0.45, 0.2), between(rng, 0.2, 0.5)
    put_down(crossing, shapely.box(face, south, face + depth, south + between(rng, 0.1, 0.4)), 1.0, rng)
    crossing.world["obstacles"][-1]["until_s"] = between(rng, 14.0, 22.0)


def robot_shuts_down(crossing: Crossing, at: Encounter, rng: Random) -> None:
    """The others drive up to it, or dock where it stands, before it may start again."""
    restart = draw_end(rng, at.time + rng.uniform(5.0, 12.0))
    add_fault(crossing, at.first, shutdown_s=at.time, restart_s=restart)


def both_shut_down(crossing: Crossing, at: Encounter, rng: Random) -> None:
    """The first starts again beside the second, which has come as near as it could."""
    later = round(at.time + rng.uniform(3.0, 8.0), 2)
    add_fault(crossing, at.first, shutdown_s=at.time, restart_s=round(later + 5.0, 2))
    add_fault(crossing, at.second, shutdown_s=later, restart_s=draw_end(rng, later + 8.0))


def robot_is_left_at_station(crossing: Crossing, at: Encounter, rng: Random) -> None:
    """The last robot is never switched on, so only scanners know of it."""
    world = crossing.world
    if not crossing.starts_anywhere or len(world["robots"]) < 3:
        raise UnsuitableDrawError
    (x, y), heading = world["places"][0]["at_m"], world["places"][0]["heading_rad"]
    world["robots"][-1] |= {"position_m": [round(x + 0.1, 3), y], "heading_rad": heading, "joins_s": faults.FOR_EVER}
    crossing.lasts_until = 25.0


def rectangle_starts_beside_robot(crossing: Crossing, _: Encounter, rng: Random) -> None:
    """The last robot is never switched on, and stands within the circle in which the rectangle turns."""
    world = crossing.world
    *others, last = world["robots"]
    if not crossing.starts_anywhere or len(others) < 2 or world.get("faults"):
        raise UnsuitableDrawError
    robot = pick(rng, [each for each in others if "footprint_m" in VEHICLES[each["vehicle"]]])
    widths = [size_of(each["vehicle"])[1] for each in (robot, last)]
    x, y = last["position_m"]
    beside = {"position_m": [x, round(y + 0.5 * sum(widths) + between(rng, 0.13, 0.2), 3)], "heading_rad": 0.0}
    last |= {"joins_s": faults.FOR_EVER, "heading_rad": 0.0}
    add_fault(crossing, robot["name"], crash_s=0.1, restart_s=1.0, **beside)
    crossing.lasts_until = 20.0


def joystick(crossing: Crossing, at: Encounter, rng: Random) -> None:
    """A person spins, reverses and rams with one robot."""
    sticks = np.random.default_rng(crossing.seed).choice([-2.0, 0.0, 0.2, 2.0], (_JOYSTICK_S, 2))
    take_over(crossing, at.first, at.time, sticks.tolist())


FAULTS: tuple[Fault, ...] = (
    *[pallet_beside_robot] * 4,
    *[box_at_station] * 2,
    *[robot_shuts_down] * 2,
    both_shut_down,
    *[robot_is_left_at_station] * 3,
    *[rectangle_starts_beside_robot] * 3,
    *[joystick] * 2,
    faults.all_radios_fail,
    faults.robots_are_cut_off,
    faults.radio_fails_one_way,
    faults.node_fails,
)
