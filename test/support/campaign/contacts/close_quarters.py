"""Small worlds in which robots can move only by their announced planes, and the faults that are aimed at them."""

from __future__ import annotations

import math
from random import Random
from typing import Any

from campaign.cases import Case
from campaign.contacts import faults, hall_faults
from campaign.contacts.crossings import RATE, Crossing, vehicle_like
from campaign.contacts.faults import Encounter, Fault, add_fault, draw_end
from campaign.contacts.halls import VEHICLES
from campaign.draft import UnsuitableDrawError, between, rectangle
from swarm_consensus.robot.presets import presets
from swarm_consensus.scenario.checks.room import aisle_for_two, station_pitch
from swarm_consensus.scenario.models import model_of
from swarm_consensus.scenario.placement import separation

_DENSE = ("crazyflie", "crazyflie", "jackal", "turtlebot3", "table_top")
_CONTROL = {"rate_hz": RATE, "max_age_s": 0.5, "lost_after_s": 2.5, "land_after_s": 6}
_HALF_AISLE_M = 7.0
_BLIND = {name: {key: value for key, value in VEHICLES[name].items() if key != "scanner"} for name in ("amr", "long")}
_ROVERS = (_BLIND["amr"], _BLIND["amr"], _BLIND["long"], VEHICLES["amr"], VEHICLES["tall"])


def draw_close_quarters(rng: Random) -> Crossing:
    return rng.choice([_dense_grid, _dense_grid, _aisle, _aisle, _twin_stations])(rng)


def _dense_grid(rng: Random) -> Crossing:
    """Robots start hardly more than their separation apart. They shuttle in their grid, or trade places through it."""
    preset = rng.choice(_DENSE)
    model = presets()[preset]
    unit = separation(model, model)
    pitch, count = unit * rng.uniform(1.05, 1.5), rng.choice([3, 4, 4, 6])
    shift, trades = 3.0 * unit * complex(rng.uniform(-1, 1), rng.uniform(-1, 1)), rng.random() < 0.5
    altitude = [1.5] if model.dims == 3 else []
    places = [pitch * complex(index // 2 - 0.5, index % 2 - 0.5) for index in range(count)]
    robots, routes = [], {}
    for index, start in enumerate(places):
        end = shift + (places[-1 - index] if trades else start)
        there, back = [[round(each.real, 3), round(each.imag, 3), *altitude] for each in (end, start)]
        robots.append({"name": f"r{index}", "vehicle": "own", "position_m": back, "heading_rad": between(rng, -3, 3)})
        routes[f"r{index}"] = [there, back]
    world = _world(rng, vehicle_like(preset, 0.0), robots, routes) | {"altitude_m": [0.5, 3.0]}
    world["bounds_m"] = rectangle(0.0, 0.0, 8.0 * unit, 8.0 * unit)[::2]
    if altitude:
        world["sortie"] = {"boot_s": 1, "gnss_accuracy_m": 0}
    return Crossing(world, unit, fragile=[], begins=8.0 if altitude else 2.0, is_tethered=False)


def _aisle(rng: Random) -> Crossing:
    """Rovers shuttle through an aisle in which they are abreast at less than their separation."""
    starts = [[-3.5, 0.0], [3.5, between(rng, -0.3, 0.3)], [-5.7, 0.0]][: rng.choice([2, 2, 3])]
    robots, routes = [], {}
    for index, (x, y) in enumerate(starts):
        heading = 0.0 if x < 0.0 else round(math.pi, 3)
        robots.append({"name": f"r{index}", "vehicle": "own", "position_m": [x, y], "heading_rad": heading})
        routes[f"r{index}"] = [[(5.6, -5.6, 3.5)[index], y], [x, y]]
    world = _world(rng, rng.choice(_ROVERS), robots, routes)
    in_the_open = Case(world | {"bounds_m": rectangle(0.0, 0.0, 9.0, 9.0)[::2], "duration_s": 1}).scenario
    half = round(
        0.5
        * (aisle_for_two(in_the_open, model_of(in_the_open, "own")) + rng.choice([0.0, 0.7]) + rng.uniform(0.01, 0.2)),
        3,
    )
    walls = [rectangle(0.0, side * (half + 0.1), _HALF_AISLE_M, 0.1) for side in (-1, 1)]
    world["obstacles"] = [{"polygon_m": each} for each in walls]
    world["bounds_m"] = rectangle(0.0, 0.0, _HALF_AISLE_M + 0.5, half + 0.2)[::2]
    return Crossing(world, unit=1.8, fragile=[], begins=3.0, is_tethered=False)


def _twin_stations(rng: Random) -> Crossing:
    """Two rectangles keep serving conveyors that are nearer to each other than the rovers' separation."""
    robots = [
        {"name": f"r{n}", "vehicle": "own", "position_m": [between(rng, -3.0, -2.0), 2 * n - 1]} for n in range(2)
    ]
    world = _world(rng, rng.choice([_BLIND["amr"], VEHICLES["amr"]]), robots, {})
    world |= {"bounds_m": [[-7, -4], [1.6, 4]], "mission": {"behaviour": "tasks"}, "agreement": {}}
    model = model_of(Case(world | {"duration_s": 1}).scenario, "own")
    rows = [round(side * (station_pitch(model, 1.0) + 0.05), 3) for side in (-0.5, 0.5)]
    world["obstacles"] = [{"polygon_m": rectangle(1.1, y, 0.5, 0.4)} for y in rows]
    station = {"heading_rad": 0, "within_m": 0.05, "approach_m": 1}
    world["places"] = [{"name": f"belt_{n}", "at_m": [0, y]} | station for n, y in enumerate(rows)]
    trips = [[{"place": f"belt_{n}", "stay_s": between(rng, 1, 5)}, {"at_m": [-4, 4 * n - 2]}] * 4 for n in range(2)]
    world["tasks"] = [{"name": f"trips_{n}", "robots": [f"r{n}"], "stops": stops} for n, stops in enumerate(trips)]
    return Crossing(world, unit=1.8, fragile=[], begins=9.0, is_tethered=False)


def _world(rng: Random, vehicle: dict[str, Any], robots: list[Any], routes: dict[str, Any]) -> dict[str, Any]:
    radio = {"range_m": 40, "loss": rng.choice([0.0, 0.1, 0.3]), "jitter_s": rng.choice([0.0, 0.0, 0.15])}
    return {
        "file_version": 1,
        "name": "contacts",
        "vehicles": {"own": vehicle},
        "robots": robots,
        "radio": radio,
        "control": _CONTROL | ({"starts": "anywhere"} if rng.random() < 0.3 else {}),
        "mission": {"behaviour": "go_to", "routes_m": routes, "repeat": True},
    }


def node_restarts_at_once(crossing: Crossing, at: Encounter, rng: Random) -> None:
    """It is back while the others still rely on the planes that it has forgotten."""
    add_fault(crossing, at.first, crash_s=at.time, restart_s=round(at.time + rng.uniform(0.1, 0.6), 2))


def both_nodes_fail(crossing: Crossing, at: Encounter, rng: Random) -> None:
    for robot in (at.first, at.second):
        time = round(at.time + rng.uniform(0.0, 0.5), 2)
        add_fault(crossing, robot, crash_s=time, restart_s=draw_end(rng, time))


def joystick(crossing: Crossing, at: Encounter, rng: Random) -> None:
    if "sortie" in crossing.world:
        raise UnsuitableDrawError
    hall_faults.joystick(crossing, at, rng)


FAULTS: tuple[Fault, ...] = (
    *[faults.node_fails] * 3,
    *[node_restarts_at_once] * 2,
    both_nodes_fail,
    *[joystick] * 2,
    faults.all_radios_fail,
    faults.robots_are_cut_off,
    *[faults.radio_fails_one_way] * 2,
)
