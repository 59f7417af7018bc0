"""Random runs in which robots leave radio range under faults, judged by ground truth.

See ``bench/campaigns/territories.py``.
"""

from __future__ import annotations

import math
from collections import Counter, defaultdict
from collections.abc import Callable
from contextlib import AbstractContextManager, nullcontext
from dataclasses import dataclass, field, replace
from functools import partial
from itertools import combinations
from typing import Any
from unittest.mock import patch

import numpy as np
import shapely
from slow_disk import SlowDisks

from swarm_consensus import PreferredVelocity
from swarm_consensus.motion.behaviour import Briefing, Situation
from swarm_consensus.network.channel import Outage
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.config import AgentConfig
from swarm_consensus.robot.disk import MemoryDisk
from swarm_consensus.robot.presets import presets
from swarm_consensus.run.experiment import make_engine, parse_values
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.run.options import Options
from swarm_consensus.safety.rules.territories.border import footprint
from swarm_consensus.safety.rules.territories.rule import Territories
from swarm_consensus.safety.territory import ClaimStage
from swarm_consensus.territories.extension import TerritoryExtension

FLEETS = (("rover",), ("jackal",), ("turtlebot", "rover"), ("multirotor",), ("rover", "multirotor"))
_RATE, _DURATION_S, _APART_S = 10, 24.0, 25.0


class Roam:
    """Drive straight at random places, also in territories, and ask for random excursions."""

    yields = False

    def __init__(self, briefing: Briefing) -> None:
        self._rng = np.random.default_rng([briefing.task.options["seed"], briefing.index])
        self._excursion, self._side = briefing.excursion, float(briefing.fence.max())
        self._place, self._until = np.zeros(2), 0

    def __call__(self, situation: Situation) -> PreferredVelocity:
        rng = self._rng
        if situation.tick >= self._until:
            self._place = rng.uniform(-0.95, 0.95, 2) * self._side
            self._until = situation.tick + int(rng.integers(30, 110))
            if rng.random() < 0.6:
                self._excursion.request(shapely.Point(self._place).buffer(0.4 * self._side, 2), partly=True)
        velocity = np.zeros(len(situation.position))
        velocity[:2] = 10.0 * (self._place - situation.position[:2])
        return PreferredVelocity(velocity, arrived=False, keeps_course=True)


def make_requests(agent: Agent, rng: np.random.Generator, now: Any) -> None:
    """Stand in for `ExcursionControl`: claim, narrow and release at random, without regard for the others."""
    territories = agent.parts.shield.filter.get(Territories)
    clearance = footprint(agent.config.roster[agent.config.index])
    own, (x, y, _) = territories.own, now.here.numbers
    if rng.random() < 0.1 and (own is None or own.stage is not ClaimStage.HELD):
        way = np.array(agent.decision.desired[:2]) + rng.normal(0.0, 0.02, 2)
        far = np.array([x, y]) + clearance * rng.uniform(2.0, 16.0) * way / np.linalg.norm(way)
        shape = shapely.LineString([(x, y), far]).buffer(clearance * rng.uniform(0.9, 3.0), 1)
        territories.claim(shape, now.tick + int(_APART_S * _RATE) if rng.random() < 0.3 else 0)
    elif own is not None and rng.random() < (0.006 if territories.holds else 0.02):
        territories.release()
    elif own is not None and own.rings and rng.random() < 0.005:
        smaller = own.shape.buffer(-0.02).intersection(shapely.Point(x, y).buffer(clearance * rng.uniform(0.5, 6), 2))
        territories.narrow(smaller if isinstance(smaller, shapely.Polygon) else shapely.Polygon())


def random_world(seed: int) -> tuple[dict[str, Any], list[Outage]]:
    """Draw a world with crashes and restarts, and outages between ordered pairs, which lose claims and grants."""
    rng, fleet = np.random.default_rng(seed), FLEETS[seed % len(FLEETS)]
    count, lost_after = int(rng.integers(2, 6)), float(rng.uniform(1.2, 2.0))
    vehicles = [fleet[index % len(fleet)] for index in range(count)]
    room = max(presets()[each].radius + presets()[each].reach + presets()[each].lookahead for each in vehicles)
    robots, faults, outages = [], [], []
    for index, vehicle in enumerate(vehicles):
        angle, z = math.tau * index / count, [1.2] * (presets()[vehicle].dims - 2)
        place = [3.0 * room * math.cos(angle), 3.0 * room * math.sin(angle), *z]
        robots.append({"name": f"r_{index}", "vehicle": vehicle, "position_m": place})
        if not z and rng.random() < 0.4:  # a drone without an autopilot falls, which no guarantee covers
            crash = float(rng.uniform(2.0, _DURATION_S - 8.0))
            restart = {"restart_s": crash + float(rng.uniform(0.2, 6.0))} if rng.random() < 0.75 else {}
            faults.append({"robot": f"r_{index}", "crash_s": crash, **restart})
    for _ in range(rng.integers(1, 7)):
        start, cut = float(rng.uniform(1.0, _DURATION_S)), rng.random((count, count)) < rng.choice([0.0, 0.3])
        (cut if rng.random() < 0.5 else cut.T)[rng.integers(count)] = True  # mute or deaf
        end = start + float(rng.choice([0.3, 1.0, 1.5, 3.0, 6.0])) * lost_after
        outages.append(Outage(start, end, np.zeros(count, dtype=int), float(rng.choice([0.85, 1.0, 1.0])) * cut))
    side = 11.0 * room
    radio = {"range_m": float(rng.uniform(7.0, 9.0)) * room + 1.0, "loss": float(rng.choice([0.0, 0.1, 0.3]))}
    control = {"rate_hz": _RATE, "max_age_s": 0.5, "lost_after_s": lost_after, "absent_after_s": 2.0, "margin_m": 0.3}
    return {
        "file_version": 1,
        "name": "excursions",
        "bounds_m": [[-side, -side], [side, side]],
        "radio": radio | {"delay_s": float(rng.choice([0.0, 0.0, 0.1]))},
        "control": control | {"starts": "anywhere" if rng.random() < 0.25 else "file"},
        "robots": robots,
        "mission": {"behaviour": f"{__name__}:Roam", "options": {"seed": seed}},
        "faults": faults,
        "duration_s": _DURATION_S,
    }, outages


@dataclass
class ExcursionResult:
    counts: Counter[str] = field(default_factory=Counter)
    problems: list[str] = field(default_factory=list)


def _agents(seed: int) -> Callable[..., Agent]:
    """Two seeds in three have hostile requests, and half have slow disks. No log runs: territories use none."""

    def make(config: AgentConfig, **rest: Any) -> Agent:
        agent = Agent(replace(config, apart=_APART_S), **rest)
        if seed % 3:
            agent.parts.find(TerritoryExtension).excursions.observe = partial(
                make_requests, agent, np.random.default_rng([seed, config.index])
            )
        return agent

    disks, boot = defaultdict(MemoryDisk), SlowDisks(0.1, make) if seed % 2 else make
    return lambda config, **_: boot(config, disk=disks[config.index])


def _problem(loop: TickLoop, bodies: np.ndarray, result: ExcursionResult) -> str:
    """Judge one tick. A territory counts from when its holder has stored the grant, also while that robot is off."""
    stored = [
        agent.parts.shield.filter.get(Territories).table.entries.get(robot) for robot, agent in enumerate(loop.agents)
    ]
    held = [entry for entry in stored if entry is not None and entry.stage is ClaimStage.HELD]
    for first, second in combinations(held, 2):
        if first.shape.intersects(second.shape):
            return f"r_{first.robot} and r_{second.robot} hold the same space"
    for entry in held:
        roster, points = loop.agents[entry.robot].config.roster, shapely.points(bodies[:, :2])
        depth = np.where(shapely.contains(entry.shape, points), 1.0, -1.0) * shapely.distance(
            entry.shape.boundary, points
        )
        for robot, peer in enumerate(roster):
            if (depth[robot] if robot == entry.robot else -depth[robot]) < peer.radius:
                return f"r_{robot} crosses the border of r_{entry.robot}"
        liveness = loop.agents[entry.robot].neighbours.liveness
        result.counts["ticks without a quorum"] += not liveness.has_quorum
    return ""


def random_run(seed: int, mutant: str = "") -> ExcursionResult:
    """Run one seed until its first problem."""
    (world, outages), result, seen = random_world(seed), ExcursionResult(), set()
    scenario = parse_values(world)
    engine = make_engine(Options(world=scenario, seed=seed), scenario)
    engine.outages += outages
    with MUTANTS[mutant]():
        loop = TickLoop(engine, make_agent=_agents(seed))
        for tick in range(int(_DURATION_S * _RATE)):
            loop.step()
            bodies = engine.world.truth().position
            seen |= {
                (own.robot, own.number, own.stage)
                for each in loop.agents
                if (own := each.parts.shield.filter.get(Territories).own)
            }
            if problem := "contact" if engine.world.contacts else _problem(loop, bodies, result):
                result.problems.append(f"{problem} at {tick / _RATE:.1f} s")
                break
    held = {(robot, number) for robot, number, stage in seen if stage is ClaimStage.HELD}
    result.counts["territories"] = len(held)
    result.counts["released"] = sum((*each, ClaimStage.RELEASED) in seen for each in held)
    return result


def _timeout(apply: Callable[[Territories, int], None]) -> Callable[[Territories, int], None]:
    def mutant(self: Territories, tick: int) -> None:
        apply(self, tick)
        for robot in [each for each in self.borders if self._peers.lease.last[each] < tick - self._config.lost_after]:
            del self.borders[robot]

    return mutant


MUTANTS: dict[str, Callable[[], AbstractContextManager[Any]]] = {
    "": nullcontext,
    "frees on a timeout": lambda: patch.object(Territories, "apply", _timeout(Territories.apply)),
    "skips the grant": lambda: patch.object(Territories, "_is_known", lambda *_: True),
    "ignores other claims and robots": lambda: patch.object(Territories, "obstacles", lambda *_: []),
}
