"""Ground robots in Gazebo, on missions and driven by a user's program; judged by Gazebo's true poses and contacts.

It needs Gazebo Harmonic with its Python module, and $SWARM_GAZEBO (docs/tutorials/gazebo.md). The chassis are simple
shapes with the makers' dimensions and limits.

In the missions, Gazebo and the robots' agents run in lockstep, without ROS. The localiser is a model of a particle
filter, not AMCL itself.

The cases swap, passthrough, joystick, goal and lidar (gazebo_ros.py) run the real nodes in real time, with true poses
as odometry. They need ``ros2 launch`` and ``unshare``; goal needs nav2_msgs, and lidar EGL. In swap, the command
$SWARM_FOLLOWER replaces the pure-pursuit follower; it gets the arguments WORLD ROBOT X Y.

In the missions, ``localisation_m`` is twice the RMS error of the localiser, so its jumps exceed it. In swap, four
robots whose followers ignore each other trade places through one door. In lidar, an unmapped pallet blocks one lane of
a hall, and a person walks across two lanes at 1.4 m/s, and then straight at a robot.
"""

from __future__ import annotations

import argparse
import json
import math
import os
import shutil
import subprocess
import sys
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import asdict, dataclass, field, replace
from importlib.util import find_spec
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import numpy as np
import shapely
from _support import store
from joblib import Parallel, delayed

import swarm_consensus
from swarm_consensus.cli.parser import seeds, whole
from swarm_consensus.errors import SwarmError
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import Odometry, Status
from swarm_consensus.run.gazebo import transport
from swarm_consensus.run.gazebo.sdf import STEP_S, Chassis, world_sdf
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.placement import PlacedRobot, place
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.physics.world import Contact, Truth
from swarm_consensus.utilities.arrays import Array

CHASSIS = {  # by vehicle preset: a TurtleBot 4 and a Jackal
    "turtlebot": Chassis((0.171, 0.33), 3.9, 0.03575, 0.233, limits=(0.306, 0.9, 1.9, 7.725)),
    "jackal": Chassis((0.508, 0.43, 0.185), 16.5, 0.098, 0.37559, 0.262, 1.5, limits=(2.0, 2.0, 4.0, 4.0)),
}
WALL_M = 0.15  # thickness; the wall's west face is at x = 0
ARRIVED_M = 0.3  # from its own goal, beyond the localiser's largest expected error
GATHERED_M = 2.0  # from a shared goal, which is 3.5 m behind the wall


@dataclass(frozen=True)
class Case:
    """Robots west of a wall with one door, and their goals east of it."""

    vehicle: str
    count: int
    door: float  # m, width
    error: float  # m, root mean square of the localiser's error
    jump: float  # m
    bound: float  # m, the vehicle's localisation_m: twice the root mean square
    behaviour: str = "go_to"
    duration: float = 60.0  # s, time limit


CASES = {
    "turtlebot": Case("turtlebot", 1, 0.8, 0.03, 0.0, 0.06),
    "jackal": Case("jackal", 1, 1.1, 0.03, 0.0, 0.06),
    "go_to": Case("turtlebot", 4, 1.4, 0.1, 0.3, 0.2, duration=150.0),
    "rendezvous": Case("turtlebot", 4, 1.4, 0.1, 0.3, 0.2, "rendezvous", 150.0),
}


@dataclass(frozen=True)
class Trial:
    """A run of gazebo_ros.py."""

    kind: str
    vehicle: str
    door: float = 0.0  # m, width; 0: it has none
    seed: int = 0
    factor: float = 1.0  # Gazebo's real-time factor
    unfiltered: bool = False
    blind: bool = False
    folder: str = ""  # for its files


TRIALS = {
    f"{kind}-{vehicle}": Trial(kind, vehicle, door)
    for kind in ("swap", "passthrough", "joystick", "goal")
    for vehicle, door in (("turtlebot", 1.0), ("jackal", 1.3))
} | {"lidar-jackal": Trial("lidar", "jackal")}  # a TurtleBot never exceeds the contact speed
# A network with only loopback, and its own shared memory, through which Fast DDS would reach other nodes.
ALONE = ["unshare", "-nm", "sh", "-c", 'ip link set lo up && mount -t tmpfs tmpfs /dev/shm && exec "$@"', "sh"]


def world_of(case: Case, rng: np.random.Generator) -> Scenario:
    """Return a case's world. Start headings are random, and so is a lone robot's offset from the door's axis."""
    side, half = rng.uniform(-1.5, 1.5), case.door / 2.0
    starts = [(-2.0, side)] if case.count == 1 else [(-2.0, -1.0), (-2.0, 1.0), (-4.0, -1.5), (-4.0, 1.5)]
    goals = [(2.0, side)] if case.count == 1 else [(4.0, -1.0), (4.0, 1.0), (2.0, -1.5), (2.0, 1.5)]
    names = [f"robot_{number + 1}" for number in range(case.count)]
    aim = {"goals_m": dict(zip(names, goals, strict=True))} if case.behaviour == "go_to" else {"goal_m": (3.65, 0.0)}
    world = {
        "file_version": 1,
        "name": "door",
        "bounds_m": [[-7, -5], [7, 5]],
        "radio": {"range_m": 30},
        "obstacles": [{"polygon_m": [[0, y], [WALL_M, y], [WALL_M, z], [0, z]]} for y, z in ((-5, -half), (half, 5))],
        "vehicles": {"base": {"kind": "rover", "like": case.vehicle, "localisation_m": [case.bound, 0]}},
        "robots": [
            {"name": name, "vehicle": "base", "position_m": start, "heading_rad": round(rng.uniform(-3.14, 3.14), 2)}
            for name, start in zip(names, starts, strict=True)
        ],
        "mission": {"behaviour": case.behaviour, **aim},
        "duration_s": case.duration,
    }
    return parse(json.dumps(world), "door")


class Gazebo:
    """A physics world for `Engine`, which talks to gazebo_server.py."""

    substeps = 1

    def __init__(self, server: subprocess.Popen[str], robots: Sequence[PlacedRobot]) -> None:
        self._server, self._robots = server, robots
        self.contacts: list[Contact] = []
        self.time = 0.0  # s, set by the caller
        self.step(np.zeros((len(robots), 4)))

    def step(self, commands: Array) -> Array:
        """Advance one tick. `true` and `wheels` then have a row per robot: x, y, yaw, speed, yaw rate."""
        assert self._server.stdout is not None
        print(json.dumps(commands[:, [0, 3]].tolist()), file=self._server.stdin, flush=True)
        reply = self._server.stdout.readline()
        if not reply:
            raise SwarmError("Gazebo's server has ended; it needs the Python module gz.sim8")
        true, wheels, touched = zip(*json.loads(reply), strict=True)
        self.true, self.wheels = np.array(true), np.array(wheels)
        known = {(contact.first, contact.second) for contact in self.contacts}
        pairs = [(robot.name, other) for robot, others in zip(self._robots, touched, strict=True) for other in others]
        self.contacts += [Contact(self.time, *pair) for pair in pairs if pair not in known and pair[0] != pair[1]]
        return self.truth().position[None]

    def truth(self) -> Truth:
        """Return Gazebo's true states."""
        x, y, yaw, speed, turn = self.true.T
        z, zero = np.array([robot.model.height for robot in self._robots]), np.zeros(len(x))
        pose = (x, y, z, zero, zero, np.sin(yaw / 2.0), np.cos(yaw / 2.0))
        return Truth.of(np.column_stack((*pose, speed * np.cos(yaw), speed * np.sin(yaw), zero, zero, zero, turn)))

    def set_power(self, robot: int, on: bool) -> None:
        """Refuse: the cases have no faults."""
        raise NotImplementedError

    def close(self) -> None:
        """Do nothing: the server ends with its pipe."""


@contextmanager
def started(scenario: Scenario, robots: Sequence[PlacedRobot], chassis: Chassis) -> Iterator[Gazebo]:
    """Run Gazebo in a partition of its own on the loopback interface, with its logs in a temporary folder."""
    python = transport.prefix() / "bin" / "python3"
    steps = round(1.0 / (scenario.control.rate_hz * STEP_S))
    with TemporaryDirectory() as folder:
        sdf = Path(folder, "world.sdf")
        sdf.write_text(world_sdf(scenario, robots, {"base": chassis}, lockstep=True), encoding="utf-8")
        variables = {"GZ_IP": "127.0.0.1", "GZ_PARTITION": Path(folder).name, "HOME": folder, "SWARM_COMPILED": "0"}
        variables["PYTHONPATH"] = str(Path(swarm_consensus.__file__).parents[1])
        script = Path(__file__).with_name("gazebo_server.py")
        command = [python, script, sdf, str(steps), *(robot.name for robot in robots)]
        environment = os.environ | transport.environment() | variables
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env=environment) as it:
            yield Gazebo(it, robots)


class Localiser:
    """Wheel odometry, corrected after each 0.25 m or 0.2 rad. A robot that stands still gets no correction.

    Each correction keeps 0.9 of the last position error, and has a heading error of 0.02 rad. With probability 0.03
    it is also off by the case's jump, until the next one.
    """

    def __init__(self, case: Case, rng: np.random.Generator) -> None:
        self._case, self._rng = case, rng
        self._error = self._draw()
        self._anchor: tuple[complex, float] | None = None  # the wheel odometry at the last correction
        self._fix = (0j, 0.0)  # the estimate at the last correction
        self.jumps = 0

    def _draw(self) -> complex:
        return complex(*self._rng.normal(0.0, self._case.error / math.sqrt(2.0), 2))

    def estimate(self, true: Array, wheels: Array) -> tuple[complex, float]:
        """Return the estimated position and heading."""
        rolled, turned, rng = complex(*wheels[:2]), float(wheels[2]), self._rng
        last = self._anchor
        if last is None or abs(rolled - last[0]) >= 0.25 or abs(math.remainder(turned - last[1], math.tau)) >= 0.2:
            self._error = 0.9 * self._error + math.sqrt(1.0 - 0.9**2) * self._draw()
            jump = self._case.jump * (last is not None and rng.random() < 0.03)
            self.jumps += jump > 0.0
            offset = self._error + jump * np.exp(1j * rng.uniform(0.0, math.tau))
            self._fix = complex(*true[:2]) + offset, true[2] + rng.normal(0.0, 0.02)
            self._anchor = last = rolled, turned
        rotation = self._fix[1] - last[1]
        return self._fix[0] + (rolled - last[0]) * np.exp(1j * rotation), turned + rotation


@dataclass  # without slots, which joblib cannot send between processes for a class of a script
class Outcome:
    """The result of one run."""

    arrived: float | None = None  # s, when all robots were at their goals
    clearance: float = math.inf  # m, least true distance from a hull to a wall or another hull
    error: float = 0.0  # m, largest localisation error
    jumps: int = 0
    contacts: list[Contact] = field(default_factory=list)
    ends: list[str] = field(default_factory=list)  # each robot's last position and status

    def __str__(self) -> str:
        end = "; ".join(self.ends) if self.arrived is None else f"arrived after {self.arrived:.1f} s"
        hits = "".join(f"; {each.first} hit {each.second} at {each.time:.1f} s" for each in self.contacts)
        return f"clearance {self.clearance:.3f} m, largest error {self.error:.2f} m, {self.jumps} jumps; {end}{hits}"


def hull(chassis: Chassis, x: float, y: float, yaw: float) -> shapely.Geometry:
    """Return the outline of a chassis at a pose."""
    if len(chassis.hull) == 2:
        return shapely.Point(x, y).buffer(chassis.hull[0])
    corners = np.array([1 + 1j, -1 + 1j, -1 - 1j, 1 - 1j])
    turned = 0.5 * (corners.real * chassis.hull[0] + 1j * corners.imag * chassis.hull[1]) * np.exp(1j * yaw)
    return shapely.Polygon(np.column_stack((x + turned.real, y + turned.imag)))


def drive(case: Case, seed: int, trace: Path | None = None) -> Outcome:
    """Run a case until all robots have arrived, or to its time limit. `trace` gets a JSON line per robot and tick."""
    start_rng, radio_rng, *rngs = np.random.default_rng(seed).spawn(2 + case.count)
    scenario, chassis = world_of(case, start_rng), CHASSIS[case.vehicle]
    robots, mission = place(scenario, start_rng), scenario.mission
    goals = np.array([(mission.goals_m or {}).get(robot.name, mission.goal_m) for robot in robots])
    near = ARRIVED_M + case.bound if case.behaviour == "go_to" else GATHERED_M
    walls = shapely.MultiPolygon([shapely.Polygon(obstacle.polygon_m) for obstacle in scenario.obstacles])
    agents = [Agent(config) for config in agent_configs(scenario, robots)]
    localisers, outcome, lines = [Localiser(case, rng) for rng in rngs], Outcome(), []
    with started(scenario, robots, chassis) as gazebo:
        simulation = Engine(scenario, robots, gazebo, radio_rng)
        while not simulation.done and outcome.arrived is None:
            gazebo.time, outputs, outcome.ends = simulation.time, [], []
            for i, given in enumerate(simulation.begin()):
                assert given is not None
                true, wheels = gazebo.true[i], gazebo.wheels[i]
                at, yaw = localisers[i].estimate(true, wheels)
                position = np.array([at.real, at.imag, robots[i].model.height])
                orientation = np.array([0.0, 0.0, math.sin(yaw / 2.0), math.cos(yaw / 2.0)])
                rates = np.array([wheels[3], 0.0, 0.0]), np.array([0.0, 0.0, wheels[4]])
                output = agents[i].tick(replace(given, odometry=Odometry(given.tick, position, orientation, *rates)))
                outputs.append(output)
                assert output.status is not None
                outcome.error = max(outcome.error, abs(at - complex(*true[:2])))
                outcome.ends.append(f"{robots[i].name} at ({true[0]:.2f}, {true[1]:.2f}): {output.status.text}")
                if trace is not None:
                    command = [output.command.linear[0], output.command.yaw_rate]
                    vectors = {"true": true, "estimate": [at.real, at.imag, yaw], "command": command}
                    lines.append(_line(simulation.time, robots[i].name, vectors, output.status))
            simulation.finish(outputs)
            hulls = [hull(chassis, *state[:3]) for state in gazebo.true]
            gaps = [shapely.distance(each, [walls, *hulls[:i]]).min() for i, each in enumerate(hulls)]
            outcome.clearance = min(outcome.clearance, *gaps)
            if np.linalg.norm(gazebo.true[:, :2] - goals, axis=1).max() <= near:
                outcome.arrived = simulation.time
    if trace is not None:
        trace.write_text("".join(lines), encoding="utf-8")
    return replace(outcome, contacts=gazebo.contacts, jumps=sum(each.jumps for each in localisers))


def _line(time: float, robot: str, vectors: dict[str, Any], status: Status) -> str:
    vectors |= {"setpoint": status.reference[:2], "desired": status.desired[:2], "velocity": status.velocity[:2]}
    numbers = {name: np.round(vector, 3).tolist() for name, vector in vectors.items()}
    told = {"mode": status.text, "active": status.active, "errand": status.errand, "strays": round(status.strays, 3)}
    return json.dumps({"time": round(time, 2), "robot": robot, **numbers, **told}) + "\n"


def mission(case: Case, seed: int, trace: Path | None) -> tuple[bool, str]:
    """Return whether all robots of a case arrived without contact, and the measurements."""
    run = drive(case, seed, trace and trace.with_suffix(".jsonl"))
    return run.arrived is not None and not run.contacts, str(run)


def launch(trial: Trial, seed: int, trace: Path | None) -> tuple[bool, str]:
    """Return whether a trial met its targets, and the measurements. Its files are copied to the folder `trace`."""
    with TemporaryDirectory() as folder:
        own = {"GZ_IP": "127.0.0.1", "HOME": folder, "ROS_AUTOMATIC_DISCOVERY_RANGE": "LOCALHOST"}
        environment = os.environ | transport.client_environment() | own
        given = json.dumps(asdict(replace(trial, seed=seed, folder=folder)))
        command = [*ALONE, sys.executable, str(Path(__file__).with_name("gazebo_ros.py")), given]
        done = subprocess.run(command, env=environment, stdout=subprocess.PIPE, text=True, check=False)
        if trace is not None:
            shutil.copytree(folder, trace, ignore=shutil.ignore_patterns(".*"), dirs_exist_ok=True)
    return done.returncode == 0, done.stdout.strip()


def missing(trial: Trial) -> str:
    """Return what this computer lacks for a trial; '' if it can run."""
    if shutil.which("ros2") is None:
        return "ros2 is not on the PATH"
    if shutil.which("unshare") is None or subprocess.run([*ALONE, "true"], check=False).returncode:
        return "no namespace can be made (unshare -nm)"
    return "nav2_msgs is not installed" if trial.kind == "goal" and find_spec("nav2_msgs") is None else ""


def main() -> int:
    """Print each run, and each case's count of runs that met all targets without contact."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--case", action="append", choices=[*CASES, *TRIALS], help="(all)")
    parser.add_argument("--seeds", type=seeds, metavar="A..B", help="(0..9; with ROS 0..2)")
    parser.add_argument("--jobs", type=whole(1), default=1, metavar="N", help="parallel runs (1)")
    parser.add_argument("--door", type=float, metavar="M", help="another width of the door")
    parser.add_argument("--traces", type=Path, metavar="DIR", help="existing folder for each run's states and logs")
    parser.add_argument("--slower", type=whole(1), default=1, metavar="N", help="with ROS: 1/N of real time (1)")
    parser.add_argument("--unfiltered", action="store_true", help="with ROS: cmd_vel_in drives the base, as a baseline")
    parser.add_argument("--blind", action="store_true", help="in lidar: robots have no scanner, as a baseline")
    given, missed = parser.parse_args(), False
    try:
        transport.prefix()
    except OSError as error:
        print(f"skipped: {error}")
        return 0
    options = {"factor": 1.0 / given.slower, "unfiltered": given.unfiltered, "blind": given.blind}
    rows = []
    for name in given.case or [*CASES, *TRIALS]:
        case: Any = CASES.get(name) or replace(TRIALS[name], **options)
        if name in TRIALS and (reason := missing(case)):
            print(f"{name}: skipped: {reason}")
            continue
        run, chosen = (mission, given.seeds or range(10)) if name in CASES else (launch, given.seeds or range(3))
        case, passed = replace(case, door=case.door and (given.door or case.door)), 0
        texts = []
        calls = (delayed(run)(case, seed, given.traces and given.traces / f"{name}-{seed}") for seed in chosen)
        try:
            for seed, (met, text) in zip(chosen, Parallel(given.jobs, return_as="generator")(calls), strict=True):
                passed += met
                texts.append(text)
                print(f"{name}, seed {seed}: {text}", flush=True)
        except SwarmError as error:
            print(f"{name}: {error}")
        door = f", door {case.door:.2f} m" if case.door else ""
        print(f"{name}{door}: {passed} of {len(chosen)} passed", flush=True)
        missed |= passed < len(chosen)
        counts = {"Case": name, "Runs": len(texts), "On target, without contact": passed}
        rows.append({"Case": name, "Outcome": " ".join(texts[0].split())} if len(chosen) == len(texts) == 1 else counts)
    if len(rows) == len(given.case or [*CASES, *TRIALS]):
        store(*rows)
    return int(missed)


if __name__ == "__main__":
    sys.exit(main())
