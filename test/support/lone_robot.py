"""Runs one robot with a scanner, while a test changes its inputs and reads the ground truth."""

import json
from dataclasses import dataclass

import numpy as np

from swarm_consensus.run.experiment import make_engine
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.run.options import Options
from swarm_consensus.scenario.reading.loading import parse


def block(west, south, east, north, known=False):
    return {"polygon_m": [[west, south], [east, south], [east, north], [west, north]], "known": known}


def lone_world(like="jackal", scanner=None, vehicle=None, robot=None, **sections):
    """Return a world in which a robot at the origin heads for (6, 0)."""
    flies = like in ("multirotor", "crazyflie", "copter_450")
    described = {"kind": "multirotor" if flies else "rover", "like": like, "scanner": scanner or {}}
    return {
        "file_version": 1,
        "name": "lone",
        "bounds_m": [[-30, -30], [30, 30]],
        "radio": {"range_m": 20},
        "vehicles": {"mine": described | (vehicle or {})},
        "robots": [{"name": "a", "vehicle": "mine", "position_m": [0, 0, 1.5][: 2 + flies]} | (robot or {})],
        "mission": {"behaviour": "go_to", "goal_m": [6, 0]},
        "duration_s": 10,
    } | sections


@dataclass
class LoneRun:
    """The true position and speed, and the status, at each tick."""

    places: np.ndarray
    speeds: np.ndarray
    statuses: list


def run_alone(world, change=None, seed=0, until=None, orders=None):
    """Call ``change(tick_input, engine)`` before each tick, and stop early once ``until(engine)`` is true."""
    scenario = parse(json.dumps(world), "lone")
    engine = make_engine(Options(world=scenario, seed=seed, physics="kinematic"), scenario)
    loop, places, speeds, statuses = TickLoop(engine), [], [], []
    while not engine.done:
        (given,) = loop.begin()
        if change is not None:
            change(given, engine)
        if engine.tick in (orders or {}):
            loop.agents[0].order(orders[engine.tick])
        output = loop.agents[0].tick(given)
        places.append(engine.truth.position[0].copy())
        speeds.append(np.linalg.norm(engine.truth.velocity[0]))
        statuses.append(output.status)
        if until is not None and until(engine):
            break
        loop.finish([output])
    return LoneRun(np.array(places), np.array(speeds), statuses)
