"""Rigid-body worlds: control steps per second with 48 Hz velocity control and 240 Hz physics.

Ours does more per step than the others: firmware, downwash and contacts at every physics step. *Bare* is the upper
bound set by the engine and its Python binding: the same bodies, with weightless multirotors, whose state is only read.
gym-pybullet-drones, if installed, runs its VelocityAviary with the same rates, starts and commands. The runs are
interleaved in one process, and each number is the median CPU time.
"""

from __future__ import annotations

import contextlib
import importlib.util
import io
import statistics
import time
from collections.abc import Callable

import mujoco
import numpy as np
import pybullet
from rich.console import Console
from rich.table import Table

from swarm_consensus.scenario import Radio, Robot, Scenario, Vehicle
from swarm_consensus.scenario.placement import place
from swarm_consensus.simulation.physics.bullet import BulletWorld
from swarm_consensus.simulation.physics.mujoco_world import MujocoWorld
from swarm_consensus.simulation.physics.rigid import PHYSICS_HZ
from swarm_consensus.utilities.arrays import Array

CONTROL_HZ = 48
COUNTS = (20, 50)
TURNS, SECONDS = 5, 0.5  # repetitions per candidate, and the duration of each
SPEED = 0.2  # m/s; all robots follow parallel circles, so they never meet
RIVAL = "gym-pybullet-drones"
TARGET = 15.0  # speed-up over `RIVAL`
Step = Callable[[], object]
World = type[BulletWorld] | type[MujocoWorld]


def starts(count: int) -> Array:
    """Positions 1 m apart, shape (count, 3), m."""
    side = int(np.ceil(np.sqrt(count)))
    return np.array([[k % side, k // side, 1.0] for k in range(count)], dtype=float)


def world(kind: World, vehicle: Vehicle, count: int) -> BulletWorld | MujocoWorld:
    """Our world with `count` robots of one vehicle type."""
    dims = 3 if vehicle == "crazyflie" else 2
    scenario = Scenario(
        file_version=1,
        name="physics",
        bounds_m=[[-10, -10], [20, 20]],
        radio=Radio(range_m=50.0),
        robots=[
            Robot(vehicle=vehicle, name=f"r{k}", position_m=spot[:dims].tolist(), heading_rad=0.0)
            for k, spot in enumerate(starts(count))
        ],
        duration_s=1.0,
    )
    return kind(scenario, place(scenario, np.random.default_rng(0)), control_hz=CONTROL_HZ)


def ours(kind: World, vehicle: Vehicle, count: int) -> Step:
    """One control step of our world: commands in, ground truth out."""
    here, commands = world(kind, vehicle, count), np.zeros((count, 4))
    tick = 0

    def step() -> None:
        nonlocal tick
        angle = tick / CONTROL_HZ
        if vehicle == "crazyflie":
            commands[:, :2] = SPEED * np.cos(angle), SPEED * np.sin(angle)
        else:
            commands[:, [0, 3]] = SPEED, 1.0
        here.step(commands)
        here.truth()
        tick += 1

    return step


def bare_mujoco(vehicle: Vehicle, count: int) -> Step:
    """Only MuJoCo's step and a copy of the state."""
    engine = world(MujocoWorld, vehicle, count)._engine
    model, data = engine.model, engine.data
    if vehicle == "crazyflie":
        model.opt.gravity[:] = 0.0

    def step() -> None:
        for _ in range(PHYSICS_HZ // CONTROL_HZ):
            mujoco.mj_step(model, data)
            data.qpos.copy()
            data.qvel.copy()

    return step


def bare_bullet(vehicle: Vehicle, count: int) -> Step:
    """Only PyBullet's step and the calls that read the state."""
    engine = world(BulletWorld, vehicle, count)._engine
    client, bodies = engine.client, engine.bodies
    if vehicle == "crazyflie":
        pybullet.setGravity(0, 0, 0, physicsClientId=client)

    def step() -> None:
        for _ in range(PHYSICS_HZ // CONTROL_HZ):
            pybullet.stepSimulation(client)
            for body in bodies:
                pybullet.getBasePositionAndOrientation(body, client)

    return step


def rival(count: int) -> Step:
    """One control step of gym-pybullet-drones."""
    from gym_pybullet_drones.envs.VelocityAviary import VelocityAviary  # noqa: PLC0415

    with contextlib.redirect_stdout(io.StringIO()):  # it prints its parameters
        aviary = VelocityAviary(num_drones=count, initial_xyzs=starts(count), pyb_freq=PHYSICS_HZ, ctrl_freq=CONTROL_HZ)
        aviary.reset()
    action = np.zeros((count, 4))
    action[:, 3] = SPEED / aviary.SPEED_LIMIT
    tick = 0

    def step() -> None:
        nonlocal tick
        angle = tick / CONTROL_HZ
        action[:, :2] = np.cos(angle), np.sin(angle)
        aviary.step(action)
        tick += 1

    return step


def steps_a_second(step: Step) -> float:
    """Measure steps per second of CPU time, for `SECONDS`."""
    done, begin = 0, time.process_time()
    while (took := time.process_time() - begin) < SECONDS:
        step()
        done += 1
    return done / took


def medians(steps: dict[str, Step]) -> dict[str, float]:
    """Return median steps per second. The runs are interleaved, so that background load affects them equally."""
    for step in steps.values():
        step()
    turns = [{name: steps_a_second(step) for name, step in steps.items()} for _ in range(TURNS)]
    return {name: statistics.median(turn[name] for turn in turns) for name in steps}


def main() -> None:
    """Run the benchmark and print its results."""
    engines = {"PyBullet": (BulletWorld, bare_bullet), "MuJoCo": (MujocoWorld, bare_mujoco)}
    table = Table("robots", "engine", "bare", "ours", "of bare", f"to {RIVAL}", title="Control steps per second")
    installed = importlib.util.find_spec("gym_pybullet_drones") is not None
    kinds: tuple[Vehicle, ...] = ("crazyflie", "rover")
    for vehicle in kinds:
        for count in COUNTS:
            steps: dict[str, Step] = {}
            for name, (kind, bare) in engines.items():
                steps |= {f"{name}, bare": bare(vehicle, count), name: ours(kind, vehicle, count)}
            if installed and vehicle == "crazyflie":
                steps[RIVAL] = rival(count)
            found = medians(steps)
            for name in engines:
                most, done = found[f"{name}, bare"], found[name]
                row = [f"{count} {vehicle}s", name, f"{most:.0f}", f"{done:.0f}", f"{done / most:.0%}"]
                if RIVAL in found:
                    row += [f"{done / found[RIVAL]:.1f} times {found[RIVAL]:.0f}, target {TARGET:g}"]
                table.add_row(*row)
    console = Console()
    console.print(table)
    if not installed:
        console.print(f"{RIVAL} is on GitHub: pip install a checkout of it to see it beside ours")


if __name__ == "__main__":
    main()
