"""Random vehicles in encounters: no contact, lost link, geofence violation or unexplained stop.

``python bench/campaigns/vehicles.py [RUNS]`` runs that many (default 2,000) random swarms of 2 to 8 robots. Each draws
its own drones and rovers with inertia, and sometimes the two presets without. Robots swap positions, gather or pass a
corridor, near the geofence, with gusts, a bad radio, radio-blocking walls, and nodes that crash while their vehicles
keep moving. All checks use the ground truth at every physics step.

In every twelfth run the wind is three times what the vehicle data allow. Runs in which a vehicle exceeded its tracking
error bound are counted separately, since they violate the assumption behind the safety distances. ``--storm`` tests the
robots' own monitoring in twelve times the wind, and ``--baseline`` runs robots that ignore inertia and command
timeouts, each on the first 100 runs. A record file makes the campaign resumable. Exit status 1 if a run fails in which
all vehicles stayed within their bounds.
"""

from __future__ import annotations

import argparse
import sys
import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

import _support  # noqa: F401
import numpy as np
import shapely
from experiments import baselines
from experiments.campaign import carried_on, options
from experiments.records import Judged, fingerprint, named, read
from joblib import delayed
from msgspec import structs
from rich.console import Console
from rich.table import Table

from swarm_consensus.evaluation.monitor import Monitor
from swarm_consensus.evaluation.verdict import Verdict, judge
from swarm_consensus.flight.checks.stacking import stacked_goals, stacked_starts
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.messages import Status
from swarm_consensus.robot.vehicle import VEHICLES
from swarm_consensus.run.memory import run_in_memory
from swarm_consensus.safety.obstacles import fence_corners
from swarm_consensus.safety.vehicle import LEASH, VehicleModel
from swarm_consensus.scenario import (
    ControlSection,
    Expect,
    Fault,
    Gust,
    Mission,
    Obstacle,
    Partition,
    Radio,
    Robot,
    Scenario,
    Vehicle,
)
from swarm_consensus.scenario.checks import check
from swarm_consensus.scenario.placement import PlacedRobot, place
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.physics.kinematic import KinematicWorld
from swarm_consensus.simulation.physics.wind import position_gain, velocity_gain
from swarm_consensus.simulation.record import TickRecord
from swarm_consensus.utilities.arrays import Array, length

TOGETHER = 10  # seeds per recorded batch
TAUGHT = 100  # runs with --baseline or --storm
EXAMPLES = (1, 2, 3, 5)  # seeds that fingerprint the motion
JUDGED = ("contacts", "links_kept", "connected", "inside", "stands", "strayed")
BLOWN = 12  # in one run of this many, the wind exceeds what the vehicle data allow
STRONGER, STORM = 3.0, 12.0  # wind factors for those runs and for --storm
RATES = (10, 10, 10, 10, 10, 20)  # ticks per second
SUBSTEPS = {10: 8, 20: 4}  # physics steps per tick, for 80 per second
NOISE = 0.05  # m, odometry noise: five standard deviations
STANDS_S = 30.0  # s, longest allowed stop without a reported reason
SLOW = 0.01  # m/s, below which a vehicle counts as stopped
HOME = 0.05  # m/s, preferred speed below which a robot counts as arrived
KINDS: dict[str, Callable[[AgentConfig], Agent]] = {"ours": Agent, "in a storm": Agent, "sudden": baselines.sudden}
Goals = dict[str, list[float]]


@dataclass(frozen=True, slots=True)
class Layout:
    """Start positions, goals and obstacles."""

    places: Array  # (n, 3) m
    goals: Array  # (n, 2) m
    walls: list[Obstacle]


class Witness:
    """Checks what the verdict omits: geofence violations after a node's crash, and stops without a reported reason."""

    def __init__(self, scenario: Scenario, robots: Sequence[PlacedRobot]) -> None:
        self._fence = shapely.Polygon(fence_corners(scenario.bounds_m))
        self._low, self._high = scenario.altitude_m
        self._flies = np.array([robot.model.dims == 3 for robot in robots])
        self._since = np.zeros(len(robots))  # s, when each robot last moved or had a reason to stop
        self._robots = robots
        self._told: list[Status | None] = [None] * len(robots)
        self.outside = self.stands = self.strays = False

    def observe(self, path: Array) -> None:
        """Check the geofence for all vehicles, including those whose node has crashed."""
        height = path[:, self._flies, 2]
        within = shapely.contains_xy(self._fence, path[..., 0], path[..., 1]).all()
        self.outside |= not within or bool(((height < self._low) | (height > self._high)).any())

    def record(self, record: TickRecord) -> None:
        """Check for unexplained stops, and for excess tracking error of vehicles with inertia that report no tail."""
        for robot, told, body in zip(self._robots, self._told, record.truth.position, strict=True):
            if told is not None and told.tail is None and robot.model.trails:
                self.strays |= float(length(body - told.reference)) > robot.model.reach  # NaN until there is a setpoint
        self._told = list(record.status)
        moves = length(record.truth.velocity) > SLOW
        for index, status in enumerate(record.status):
            if status is None or moves[index] or status.held_up_by or length(status.desired) < HOME:
                self._since[index] = record.time
        self.stands |= bool((record.time - self._since >= STANDS_S).any())


def random_vehicle(rng: np.random.Generator, fastest: float, wind: float, rate: int) -> Vehicle:
    """Draw a vehicle with a speed up to `fastest`, m/s, whose data hold under a wind acceleration of `wind`, m/s^2."""
    flies = bool(rng.random() < 0.6)
    speed = float(rng.uniform(max(0.3, rng.choice([0.0, 0.6]) * fastest), fastest))
    braking = float(8.0 ** rng.random())
    lag, silence = (float(rng.uniform(0.0, most)) * (rng.random() < 0.85) for most in (0.8, 1.0))
    ahead = None if flies else float(rng.uniform(0.1, 0.5))
    turning = 6.0 if flies else min(6.0, 0.6 / (lag + 0.1))
    drawn = VehicleModel(
        kind="multirotor" if flies else "rover",
        radius=float(0.05 * 16.0 ** rng.random()),
        speed=speed,
        tracking=0.0,
        lookahead=ahead or 0.0,
        yaw_rate=turning,
        height=0.02 if flies else 0.06,
        lag=lag,
        braking=braking,
        silence=silence,
    )
    return Vehicle(
        kind=drawn.kind,  # type: ignore[arg-type]
        radius_m=drawn.radius,
        speed_m_s=speed,
        lag_s=lag,
        braking_m_s2=braking,
        silence_s=silence,
        tracking_m=honest(drawn, wind, rate),
        creep_tracking_m=None if flies else honest(replace(drawn, speed=drawn.creep_speed), wind, rate),
        lookahead_m=ahead,
        yaw_rate_rad_s=turning,
        height_m=drawn.height,
    )


def honest(model: VehicleModel, wind: float, rate: int) -> float:
    """Return a partly empirical bound on a kinematic vehicle's distance from its robot's segment, m.

    The vehicle always moves towards its stopping point s, as the tail moves towards the setpoint r. The map from
    remaining distance to velocity, w(x) x / ``|x|`` with d(w) = ``|x|``, is monotone, and its slopes along and across x
    differ by at most a factor of 2. The distance between vehicle and tail is therefore at most 3 / sqrt(8) = 1.06 times
    that between r and s. The latter is at most the sum of:

    - the distance travelled in the dead time, which is half the lag: lag V / 2; or in the periods of odometry and
      command latency, if those are longer;
    - V^2 / (4 a): while the vehicle accelerates at a, s moves at twice its speed, and gains on r from V / 2 up to V.

    Up to here the bound is derived. Robots limit the acceleration of their preferred velocity to 0.7 a, so both terms
    are halved. This is a heuristic: with it, 2,000 simulated drones with random preferred velocities reached at most
    0.91 of the bound, without wind. A rover turns while it stops, so half its stopping distance is added; only this
    benchmark tests that heuristic. The steady-state wind offset of a drone is p / (k h), with the gains of the
    autopilot's loops. Each run counts the vehicles that nevertheless exceed the bound.
    """
    ahead = max(0.25 * model.lag, 2.0 / rate) * model.speed + 0.125 * model.speed**2 / model.braking
    least = 1.01 * model.speed / (LEASH * rate)  # a setpoint advances by at most the leash length per tick
    if model.dims == 2:
        return max(ahead + 0.5 * model.stopping(model.speed) + NOISE, least)
    gain = velocity_gain(model)
    blown = wind / (gain * position_gain(gain))
    return max(ahead + blown + NOISE, least)


def random_swarm(seed: int, *, storm: bool = False) -> Scenario:
    """Draw a scenario that passes validation."""
    rng = np.random.default_rng(seed)
    while True:
        drawn = _drawn(rng, STORM if storm else STRONGER if seed % BLOWN == BLOWN - 1 else 1.0)
        if drawn is not None and (stacked_starts(drawn) or stacked_goals(drawn)):
            drawn = structs.replace(drawn, control=structs.replace(drawn.control, stacked_flight=True))
        if drawn is not None and not check(drawn):
            return drawn


def _drawn(rng: np.random.Generator, stronger: float) -> Scenario | None:
    count = int(2 * 4.5 ** rng.random() ** 3)
    rate = int(rng.choice(RATES))
    wind = float(rng.uniform(0.1, 1.0)) if stronger > 1.0 or rng.random() < 0.5 else 0.0
    fastest = float(rng.uniform(0.5, 8.0))
    vehicles = {f"kind_{k + 1}": random_vehicle(rng, fastest, wind, rate) for k in range(int(rng.integers(1, 4)))}
    names = [*vehicles, *(VEHICLES if rng.random() < 0.4 else ())]
    kinds = [names[int(rng.integers(len(names)))] for _ in range(count)]
    models = [VEHICLES.get(kind) or _model(vehicles[kind]) for kind in kinds]
    reach, radius = (np.array([getattr(model, name) for model in models]) for name in ("reach", "radius"))
    control = ControlSection(rate_hz=rate, margin_m=max(0.1, 0.51 * max(model.speed for model in models) / rate))
    apart = (reach + radius)[:, None] + (reach + radius)[None]
    widest = float(apart.max())
    ways = max(model.stopping(model.speed) for model in models)
    link = widest * float(rng.uniform(1.1, 2.0)) + float(rng.uniform(0.0, 4.0)) * ways + 0.2  # space to accelerate
    span = float(control.margin_m + 2.0 * reach.max() + link)
    low = float(radius.max()) + 0.1
    # 0.02: all at one altitude
    high = low + 2.0 * float(reach.max()) + float(rng.choice([0.02, rng.random()])) * widest
    layout = _layout(rng, models, apart, span - control.margin_m - reach[:, None] - reach[None], (low, high))
    if layout is None:
        return None
    robots = [
        Robot(
            vehicle=kind,
            name=f"robot_{k + 1}",
            position_m=[round(float(x), 3) for x in layout.places[k, : models[k].dims]],
            heading_rad=float(rng.uniform(-3.0, 3.0)),
        )
        for k, kind in enumerate(kinds)
    ]
    gathers = rng.random() < 0.25
    goals = {str(robot.name): goal for robot, goal in zip(robots, np.round(layout.goals, 3).tolist(), strict=True)}
    duration = 35.0 if rng.random() < 0.03 else float(rng.integers(10, 13))
    deaths = _deaths(rng, models, duration) if rng.random() < 0.3 else []
    corners = np.concatenate((layout.places[:, :2], layout.goals))
    room = float((reach + radius).max()) + 0.6
    bounds = [(corners.min(axis=0) - room).round(3).tolist(), (corners.max(axis=0) + room).round(3).tolist()]
    return Scenario(
        file_version=1,
        name="vehicles",
        bounds_m=bounds,
        altitude_m=(low, high),
        obstacles=layout.walls,
        radio=_radio(rng, span, robots, duration, block=bool(layout.walls) and bool(rng.random() < 0.5)),
        vehicles=vehicles,
        robots=robots,
        control=control,
        mission=Mission(behaviour="rendezvous") if gathers else Mission(behaviour="go_to", goals_m=goals),
        faults=deaths,
        gusts=_gusts(rng, wind * stronger, duration) if wind else [],
        expect=Expect(connected=None if deaths else True, links_kept=True, contacts=0),
        duration_s=duration,
    )


def _model(vehicle: Vehicle) -> VehicleModel:
    """Return the model of a fully specified vehicle."""
    numbers = ("radius_m", "speed_m_s", "tracking_m", "lookahead_m", "yaw_rate_rad_s", "height_m", "lag_s")
    radius, speed, tracking, ahead, turning, height, lag = (getattr(vehicle, name) or 0.0 for name in numbers)
    braking, silence = vehicle.braking_m_s2 or np.inf, vehicle.silence_s or 0.0
    return VehicleModel(vehicle.kind, radius, speed, tracking, ahead, turning, height, lag, braking, silence)


def _layout(
    rng: np.random.Generator, models: list[VehicleModel], apart: Array, links: Array, band: tuple[float, float]
) -> Layout | None:
    """Place robots one by one, each near a placed one, then add goals and walls. Return None on failure."""
    places: list[Array] = []
    ahead = np.array([2.0 * model.lookahead for model in models])
    for index, model in enumerate(models):
        height = model.height if model.dims == 2 else rng.uniform(band[0] + model.reach, band[1] - model.reach)
        for _ in range(60):
            anchor = int(rng.integers(index)) if index else 0
            nearest = apart[index, anchor] + ahead[index] + ahead[anchor] + 0.02
            farthest = links[index, anchor] - ahead[index] - ahead[anchor]
            away = max(nearest, farthest * float(rng.choice([1.0, rng.random()])))
            angle = rng.uniform(-np.pi, np.pi)
            spot = np.array([away * np.cos(angle), away * np.sin(angle), 0.0]) if index else np.zeros(3)
            spot = spot + (places[anchor] if index else 0.0)
            spot[2] = height
            gaps = [float(np.linalg.norm(spot - other)) for other in places]
            if all(gap > apart[index, k] + ahead[index] + ahead[k] for k, gap in enumerate(gaps)):
                places.append(spot)
                break
        else:
            return None
    spots = np.array(places)
    middle = spots[:, :2].mean(axis=0)
    if rng.random() < 0.5:  # each robot's goal is another robot's start
        goals = np.roll(spots[:, :2], 1, axis=0)
    else:  # goals at the centre, or beyond it on the opposite side
        goals = middle + rng.choice([0.0, 1.0, 1.5]) * (middle - spots[:, :2])
    return Layout(spots, goals, _walls(rng, spots, goals, float(apart.max())))


def _walls(rng: np.random.Generator, spots: Array, goals: Array, size: float) -> list[Obstacle]:
    """Draw no walls, a corridor or a few blocks, scaled by the robots' separation distance."""
    kind = rng.choice(["none", "corridor", "blocks"])
    if kind == "none":
        return []
    height = round(float(rng.uniform(0.5, 2.0) * size + spots[:, 2].max()), 3)
    middle, long = spots[:, :2].mean(axis=0), float(np.ptp(spots[:, :2], axis=0).max()) + size
    if kind == "corridor":
        half = 0.5 * float(np.ptp(spots[:, 1])) + size * float(rng.uniform(0.5, 1.0))
        off, thick = np.array([0.0, half + 0.1 * size]), np.array([0.3 * long, 0.1 * size])
        shapes = [(middle - off, thick), (middle + off, thick)]
    else:
        near = [rng.uniform(spots[:, :2].min(axis=0), spots[:, :2].max(axis=0)) for _ in range(int(rng.integers(1, 4)))]
        shapes = [(spot, rng.uniform(0.05, 0.5, 2) * size) for spot in near]
    blocks = [shapely.box(*(spot - half), *(spot + half)) for spot, half in shapes]
    free = [block for block in blocks if min(map(block.distance, shapely.points(goals))) > 0.0]
    return [
        Obstacle(polygon_m=np.round(shapely.get_coordinates(block)[:-1], 3).tolist(), height_m=height) for block in free
    ]


def _radio(rng: np.random.Generator, span: float, robots: list[Robot], duration: float, *, block: bool) -> Radio:
    outages = []
    for robot in rng.permutation(len(robots))[: int(rng.integers(0, 3))].tolist():
        start = round(float(rng.uniform(0.0, 0.8 * duration)), 3)
        until = round(start + float(rng.uniform(0.1, 2.0)), 3)
        outages.append(Partition(from_s=start, until_s=until, groups=[[str(robots[robot].name)]]))
    return Radio(
        range_m=span,
        walls="block" if block else "pass",
        loss=float(rng.uniform(0.0, 0.5)) * (rng.random() < 0.7),
        delay_s=float(rng.uniform(0.0, 0.3)) * (rng.random() < 0.7),
        jitter_s=float(rng.uniform(0.0, 0.1)),
        duplicate=float(rng.uniform(0.0, 0.2)),
        reorder=float(rng.uniform(0.0, 0.2)),
        partitions=outages,
    )


def _deaths(rng: np.random.Generator, models: list[VehicleModel], duration: float) -> list[Fault]:
    """Draw node crashes, half with a restart. Drones that would fall, and might hit anything, are exempt."""
    able = [k for k, model in enumerate(models) if model.trails or model.silence or model.dims == 2]
    faults = []
    for robot in rng.permutation(able)[: (len(models) - 1) // 2].tolist():
        crash = round(float(rng.uniform(0.1, 0.7) * duration), 3)
        back = round(crash + float(rng.uniform(0.2, 0.5) * duration), 3)
        faults.append(Fault(robot=f"robot_{robot + 1}", crash_s=crash, restart_s=back if rng.random() < 0.5 else None))
    return faults


def _gusts(rng: np.random.Generator, push: float, duration: float) -> list[Gust]:
    """Draw consecutive gusts in random directions, with accelerations up to `push`, m/s^2."""
    gusts, now = [], 0.0
    while now < duration:
        start, end = now + float(rng.uniform(0.0, 3.0)), 0.0
        end = start + float(rng.uniform(0.5, 8.0))
        way = rng.normal(size=3) * (1.0, 1.0, 0.5)
        way *= push * rng.choice([1.0, rng.random()]) / np.linalg.norm(way)
        gusts.append(Gust(from_s=start, until_s=end, push_m_s2=way.tolist()))
        now = end
    return gusts


def random_run(seed: int, kind: str = "ours") -> tuple[Verdict, tuple[str, ...]]:
    """Run one random swarm; return its verdict and the failed checks."""
    scenario = random_swarm(seed, storm=kind == "in a storm")
    place_rng, run_rng = np.random.default_rng(seed).spawn(2)
    robots = place(scenario, place_rng)
    world = KinematicWorld(scenario, robots, SUBSTEPS[scenario.control.rate_hz])
    simulation = Engine(scenario, robots, world, run_rng)
    monitor, witness = Monitor(scenario, robots, world.substeps), Witness(scenario, robots)
    simulation.observers += [monitor, witness]
    run_in_memory(simulation, make_agent=KINDS[kind])
    verdict = judge(monitor, world.contacts, seed, {})
    return verdict, tuple(_missed(verdict, witness))


def _missed(verdict: Verdict, witness: Witness) -> Iterator[str]:
    yield from (each.name for each in verdict.expectations if not each.held)
    if witness.outside:
        yield "inside"
    if witness.stands:
        yield "stands"
    if witness.strays or verdict.metrics.get("strayed", {}).get("robots"):
        yield "strayed"


def movement() -> str:
    """Return a fingerprint of the scenarios and the motion: path lengths in a few runs, to a millimetre."""
    return named(repr([random_run(seed)[0].metrics["path_length_m"] for seed in EXAMPLES]).encode())


def judged(code: str, kind: str, first: int, last: int) -> Judged:
    """Run the seeds in [first, last)."""
    began = time.perf_counter()
    failed = {seed: missed for seed in range(first, last) if (missed := random_run(seed, kind)[1])}
    return Judged(code, "vehicles", kind, first, last, time.perf_counter() - began, failed)


def broken(run: Judged) -> dict[int, tuple[str, ...]]:
    """Return the failures by seed, for runs in which all vehicles stayed within their tracking error bounds."""
    return {seed: names for seed, names in run.failed.items() if "strayed" not in names}


def table(runs: Sequence[Judged]) -> Table:
    """Return a table with rows per controller for runs within and beyond the tracking error bounds."""
    shown = Table("robots", "bodies", "runs", *JUDGED[:-1], "first seeds", title="Random vehicles")
    for kind in KINDS:
        mine = [run for run in runs if run.robots == kind]
        total = sum(run.last - run.first for run in mine)
        failed = {seed: names for run in mine for seed, names in run.failed.items()}
        strayed = {seed: names for seed, names in failed.items() if "strayed" in names}
        honestly = {seed: names for run in mine for seed, names in broken(run).items()}
        for bodies, count, some in (("as stated", total - len(strayed), honestly), ("beyond", len(strayed), strayed)):
            if count:
                counts = [str(sum(name in names for names in some.values())) for name in JUDGED[:-1]]
                seeds = [seed for seed, names in sorted(some.items()) if set(names) - {"strayed"}]
                shown.add_row(kind, bodies, str(count), *counts, ", ".join(map(str, seeds[:8])))
    return shown


def main() -> None:
    """Run the remaining batches and print the totals."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("runs", nargs="?", type=int, default=2000, help="number of runs (2000)")
    parser.add_argument("--first", type=int, default=0, help="seed of the first run (0)")
    parser.add_argument("--baseline", action="store_const", dest="kind", const="sudden", help="assume no inertia")
    parser.add_argument("--storm", action="store_const", dest="kind", const="in a storm", help="twelvefold wind")
    parser.set_defaults(kind="ours")
    options(parser, jobs=1)
    chosen = parser.parse_args()
    kind, count = chosen.kind, chosen.runs if chosen.kind == "ours" else min(chosen.runs, TAUGHT)
    code = movement()
    if kind == "sudden":  # `code` does not cover the baseline
        code = f"{code}-{fingerprint((Path(baselines.__file__),))}"
    end = chosen.first + count
    asked = [(kind, first, min(first + TOGETHER, end)) for first in range(chosen.first, end, TOGETHER)]
    lines = [run for run in read(chosen.record, Judged) if run.code == code]
    known = {(run.robots, run.first, run.last): run for run in lines}
    runs = [known[each] for each in asked if each in known]
    runs += carried_on((delayed(judged)(code, *each) for each in asked if each not in known), chosen)
    Console().print(table(runs))
    sys.exit(any(broken(run) for run in runs if run.robots == "ours"))


if __name__ == "__main__":
    main()
