"""A rover docks at a conveyor from a random side. See ``bench/campaigns/docking.py``."""

from __future__ import annotations

import math
from dataclasses import dataclass
from random import Random
from typing import Any

from swarm_consensus import Simulation
from swarm_consensus.robot.presets import presets
from swarm_consensus.run.api.tasks import TaskRequests
from swarm_consensus.run.experiment import make_engine, resolve
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.run.options import Options
from swarm_consensus.systems.tasks.model.actions import TaskAction
from swarm_consensus.systems.tasks.model.status import TaskStatus

VEHICLES = {
    "turtlebot": {"kind": "rover", "like": "turtlebot"},
    "jackal": {"kind": "rover", "like": "jackal"},
    "cart": {"kind": "rover", "radius_m": 0.35, "speed_m_s": 1.2},
}
STATION = {"name": "conveyor", "at_m": [0, 0], "heading_rad": math.pi / 2, "within_m": 0.03, "within_rad": 0.03}
GAP = 0.05  # m between a docked rover and the conveyor


@dataclass(frozen=True)
class Arrival:
    """The ground truth at the first request for the action."""

    time: float  # s
    distance: float  # m
    angle: float  # degrees
    speed: float  # m/s


def station_world(vehicle: str, seed: int, **place: Any) -> dict[str, Any]:
    """Return a world whose one task is an action at the conveyor, and then a stop in the open."""
    rng, face = Random(f"{seed} docking"), (VEHICLES[vehicle].get("radius_m") or presets()[vehicle].radius) + GAP
    bearing, distance = rng.uniform(0.0, math.tau), rng.uniform(2.0, 3.0)
    start = {
        "position_m": [distance * math.cos(bearing), distance * math.sin(bearing)],
        "heading_rad": rng.uniform(-3, 3),
    }
    return {
        "file_version": 1,
        "name": "docking",
        "bounds_m": [[-4, -4], [4, 4]],
        "obstacles": [{"polygon_m": [[-0.5, face], [0.5, face], [0.5, 1], [-0.5, 1]]}],
        "places": [STATION | {"approach_m": 0.7} | place],
        "vehicles": {"mine": VEHICLES[vehicle]},
        "robots": [{"name": "bot", "vehicle": "mine", **start}],
        "radio": {"range_m": 30},
        "mission": {"behaviour": "tasks"},
        "agreement": {},
        "tasks": [{"name": "one", "stops": [{"place": "conveyor", "action": "scan"}, {"at_m": [0, -3]}]}],
        "expect": {"contacts": 0},
        "duration_s": 90,
    }


def arrival_of(sim: Simulation) -> Arrival:
    state = sim.state
    angle = math.degrees(abs(math.remainder(state.headings[0] - math.pi / 2, math.tau)))
    return Arrival(state.time, math.hypot(*state.positions[0, :2]), angle, math.hypot(*state.velocities[0]))


def dock(world: dict[str, Any], physics: str, leaves: bool = True) -> tuple[Arrival, float, bool]:
    """Return the arrival, the time at which the task is done or else the robot has arrived, and the verdict."""
    arrivals: list[Arrival] = []
    with Simulation(world, physics=physics, executor=lambda _: arrivals.append(arrival_of(sim)) or True) as sim:
        while not (sim.done or (arrivals and (not leaves or sim.tasks()[0].state == "done"))):
            sim.step()
        missed = Arrival(math.inf, math.inf, math.inf, math.inf)
        return next(iter(arrivals), missed), sim.state.time, all(sim.verdict().expectations) and not sim.done


def station_use(orders: int) -> tuple[int, float]:
    """Let five Jackals bring orders to the conveyor, where unloading takes 5 s.

    Return how many are done, and the share of the time from the first arrival in which a rover is in the corridor.
    """
    shelves = [[x, -5] for x in (-4, -2, 0, 2, 4)]
    unloading = {"place": "conveyor", "action": "unload"}
    tasks = [{"name": str(n), "stops": [{"at_m": shelves[n % 5], "action": "load"}, unloading]} for n in range(orders)]
    robots = [{"name": f"bot_{n}", "vehicle": "mine", "position_m": [x, -7]} for n, (x, _) in enumerate(shelves)]
    world = station_world("jackal", 0) | {"bounds_m": [[-6, -8], [6, 2]], "robots": robots, "tasks": tasks}
    world |= {"control": {"rate_hz": 10}, "duration_s": 60 + 40 * orders}
    world["vehicles"] = {"mine": VEHICLES["jackal"] | {"speed_m_s": 0.85}}
    scenario = resolve(Options(world))
    loop, began, used, done = TickLoop(make_engine(Options(scenario), scenario)), {}, [], 0

    def executor(request: TaskAction) -> bool | None:
        return (
            request.action == "load" or loop.engine.time > began.setdefault(request.key, loop.engine.time) + 5 or None
        )

    TaskRequests(loop, executor)
    while done < orders and not (loop.engine.done or loop.engine.world.contacts):
        done = loop.step()[0].status.report_of(TaskStatus).done
        is_used = any(abs(x) < 0.2 and -0.9 < y < 0.1 for x, y, _ in loop.engine.truth.position)
        used += [is_used] if used or is_used else []
    return done, sum(used) / max(len(used), 1)
