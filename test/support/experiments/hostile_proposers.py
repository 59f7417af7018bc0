"""Random runs with a hostile behaviour, system and program on every robot.

See ``bench/campaigns/hostile_proposers.py``.
"""

from __future__ import annotations

import dataclasses
import math
from collections.abc import Iterator
from contextlib import suppress
from functools import partial
from typing import Any

import msgspec
import numpy as np
from msgspec import Raw

from experiments.hostile_commands import JUDGED, Hostile, hostile_world
from swarm_consensus import Control, PreferredVelocity, System
from swarm_consensus.evaluation.verdict import Verdict
from swarm_consensus.motion.behaviour import Briefing, Situation
from swarm_consensus.network.frame import Note, Sighting, Sightings, packed
from swarm_consensus.robot.messages import ExternalInput, Goal, VelocityCommand
from swarm_consensus.robot.plugins.component import Closed, Override, SystemComponent, VelocityConstraint
from swarm_consensus.run.experiment import parse_values
from swarm_consensus.run.sweep import judged_run
from swarm_consensus.safety.limits import Limit
from swarm_consensus.safety.shield import Shield

GARBAGE = (math.nan, math.inf, -math.inf, 1e300, -1e9, 0.0)
FAULTY = 0.03  # chance that a call returns garbage or raises; a higher one would keep the robots standing


def _arrays(value: Any, depth: int = 4) -> Iterator[np.ndarray]:
    """Yield the arrays among a value's items and public attributes."""
    if isinstance(value, np.ndarray):
        yield value
    elif depth and isinstance(value, tuple | list):
        for item in value:
            yield from _arrays(item, depth - 1)
    elif depth and (dataclasses.is_dataclass(value) or type(value).__module__.startswith("swarm_consensus")):
        for name in dir(value):
            if not name.startswith("_"):
                yield from _arrays(getattr(value, name, None), depth - 1)


class Chaos:
    """The random choices of one proposer."""

    def __init__(self, *seed: int) -> None:
        self.rng = np.random.default_rng(seed)
        self._until, self._tactic, self._excess, self._course = 0, "", 1.0, np.zeros(3)

    def scribble(self, *handed: Any, always: bool = False) -> None:
        """Sometimes overwrite every array that allows it."""
        for array in _arrays(handed) if always or self.rng.random() < FAULTY else ():
            with suppress(ValueError, OverflowError), np.errstate(all="ignore"):
                array[...] = self.rng.choice(GARBAGE)

    def or_garbage(self, value: Any) -> Any:
        """Return a value, or sometimes something else, or raise."""
        if self.rng.random() > FAULTY:
            return value
        others = [
            None,
            "east",
            [[1.0]],
            self.numbers(),
            PreferredVelocity(self.numbers(), arrived=False),
            Control(acceleration=self.numbers(), share={"z": self.numbers()}),
            ZeroDivisionError(),
        ]
        other = others[self.rng.integers(len(others))]
        if isinstance(other, Exception):
            raise other
        return other

    def numbers(self) -> np.ndarray:
        return self.rng.choice([*GARBAGE, 1.0, 2.0], self.rng.integers(5))

    def attack(self, situation: Situation) -> PreferredVelocity:
        """Return a velocity towards the nearest robot, away from all, or straight ahead into whatever is there."""
        rng, dims = self.rng, len(situation.position)
        if situation.tick >= self._until:
            self._until, self._tactic = situation.tick + rng.integers(20, 160), rng.choice(["ram", "flee", "ahead"])
            self._excess, self._course = rng.choice([1.0, 4.0, 1e12]), rng.normal(size=3)
        direction = self._course[:dims]
        if len(situation.others) and self._tactic != "ahead":
            offset = situation.offset
            direction = offset.mean(axis=0) if self._tactic == "flee" else -offset[situation.distance.argmin()]
        velocity = self._excess * situation.speed * direction / max(np.linalg.norm(direction), 1e-9)
        flags = (rng.random(3) < [0.1, 0.5, 0.5]).tolist()
        self.scribble(situation)
        return PreferredVelocity(velocity, arrived=flags[0], pushing=flags[1], keeps_course=flags[2])

    def as_any_control(self, situation: Situation) -> PreferredVelocity | Control:
        """Return an attack as a velocity, an acceleration, or a speed and a yaw rate. They take turns of 4 s."""
        heading, kind = situation.heading, (situation.tick // 80 + situation.index) % 3
        preferred = self.attack(situation)
        velocity = preferred.velocity
        if kind == 0:
            return preferred
        if kind == 1:
            return Control(acceleration=self.rng.choice([1.0, 20.0]) * velocity, share={"z": np.ones(48)})
        error = math.remainder(math.atan2(velocity[1], velocity[0]) - heading, math.tau)
        speed = math.hypot(*velocity[:2]) * self.rng.choice([1.0, math.cos(error), -1.0], p=[0.5, 0.45, 0.05])
        return Control(speed=speed, yaw_rate=self.rng.choice([2.0, 1e9]) * error + self.rng.normal())


class Behaviour:
    def __init__(self, briefing: Briefing) -> None:
        self._chaos = Chaos(briefing.task.options["seed"], briefing.index, 0)
        self._chaos.scribble(briefing.task, briefing.fence, briefing.obstacles, always=True)

    def __call__(self, situation: Situation) -> Any:
        return self._chaos.or_garbage(self._chaos.as_any_control(situation))


class Component(SystemComponent):
    def __init__(self, robot: Any, seed: int) -> None:
        self._chaos, self._config, self._tick = Chaos(seed, robot.config.index, 1), robot.config, 0
        self._chaos.scribble(robot.config, robot.geofence, always=True)

    def act(self, position: Any) -> None:
        self._chaos.scribble(position)

    def observe(self, context: Any) -> None:
        self._tick = context.tick
        self._chaos.scribble(context)

    def prefer(self, situation: Situation) -> Any:
        overrides = self._tick // 50 % 3 == self._config.index % 3
        return Override(self._chaos.or_garbage(self._chaos.attack(situation)), hurries=True) if overrides else None

    def constraints(self) -> Any:
        rng = self._chaos.rng
        bound = rng.choice([-5.0, *GARBAGE]) if rng.random() < FAULTY else 2.0 * rng.random()
        return self._chaos.or_garbage([VelocityConstraint(tuple(rng.normal(size=2)), bound)])

    def closed(self) -> Any:
        return [Closed(Limit("dock"), self._chaos.numbers(), -1.0)] if self._chaos.rng.random() < FAULTY else ()

    def say(self, room: int) -> Any:
        """Sometimes claim that all robots are far away, or have no position error."""
        far = Sightings(tuple([Sighting(robot, self._tick + 1, 99.0, 99.0, 0.0) for robot in range(6)]))
        forged = [packed(far), packed(Note("echo", Raw(msgspec.msgpack.encode((6, 0, b"\xff"))))), Raw(b"\xc1")]
        return (forged[self._chaos.rng.integers(3)],) if self._chaos.rng.random() < FAULTY else ()


class Saboteur(System):
    name = "saboteur"

    def __init__(self, seed: int) -> None:
        self._seed = seed

    def component(self, robot: Any) -> SystemComponent:
        return Component(robot, self._seed)


class Program(Hostile):
    """A hostile program that is silent for half of the time, and also sends malformed commands, paths and goals."""

    def _input(self, tick: int, odometry: Any) -> ExternalInput | None:
        chaos = Chaos(int(self._rng.integers(2**32)))
        if tick // 100 % 2 == self.config.index % 2:
            return None
        if chaos.rng.random() > FAULTY:
            return super()._input(tick, odometry)
        goal = Goal(*chaos.rng.choice([*GARBAGE, 1.0, 2.0], 4).tolist())
        return ExternalInput(VelocityCommand(chaos.numbers(), math.nan), chaos.numbers(), goal)


def proposers_run(seed: int, shield: type[Shield] = Shield) -> Verdict:
    """Run one world. In every second one, the user's program drives the robots too."""
    values = msgspec.to_builtins(hostile_world(seed))
    values["mission"] = {"behaviour": "experiments.hostile_proposers:Behaviour", "options": {"seed": seed}}
    values["systems"] = [{"use": "experiments.hostile_proposers:Saboteur", "options": {"seed": seed}}]
    if seed // 4 % 2:
        values["external"] = {"takeover": [robot["name"] for robot in values["robots"]], "release_s": 0.5}
    return judged_run(parse_values(values), seed, make_agent=partial(Program, seed=seed, shield=shield))


def outcome(seed: int, shield: type[Shield] = Shield) -> tuple[set[str], float]:
    """Return the guarantees that a run broke, and the mean distance that its robots travelled, m."""
    verdict = proposers_run(seed, shield)
    missed = {each.name for each in verdict.expectations if not each.held and each.name in JUDGED}
    missed |= {"speed" for breach in verdict.breaches if breach.assumption == "A2"}
    return missed, float(np.mean(list(verdict.metrics["path_length_m"].values())))
