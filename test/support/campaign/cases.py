"""Draws the case of a seed: a world that the product accepts, and that really has all the selected features."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from functools import cached_property
from random import Random
from typing import Any

from campaign.draft import Draft, UnsuitableDrawError
from campaign.features import FEATURES, FLEET
from campaign.interventions import Interventions
from campaign.judge import with_guarantees
from campaign.script import Script
from campaign.selection import features_of_seed
from swarm_consensus.errors import InputError
from swarm_consensus.robot.agent import Agent
from swarm_consensus.run.experiment import make_engine, resolve
from swarm_consensus.run.options import Options
from swarm_consensus.scenario import Scenario
from swarm_consensus.simulation.engine import Engine

_ATTEMPTS = 2000  # most end at an unsuitable draw, before the costly validation


@dataclass(frozen=True)
class Case:
    world: dict[str, Any]  # the content of a world file
    seed: int = 0  # of the radio, the sensors and the interventions
    interventions: frozenset[str] = frozenset()
    attempt: int = 0  # with the seed, it determines the draws
    script: Callable[[Engine, Case], Script] = Interventions
    physics: str = "kinematic"
    make_agent: Callable[..., Agent] = Agent

    @cached_property
    def scenario(self) -> Scenario:
        """The validated world. Raises `InputError` if ``swarm run`` would refuse it."""
        return resolve(Options(self.world, seed=self.seed))

    def make_engine(self) -> Engine:
        return make_engine(Options(self.scenario, seed=self.seed, physics=self.physics), self.scenario)

    @property
    def features(self) -> frozenset[str]:
        """The features that are really in the world."""
        return frozenset(name for name, each in FEATURES.items() if each.is_in(self))


def drawn(seed: int, attempt: int, features: frozenset[str], robots: int = 0) -> Case:
    """Draw a world. Each feature has its own random stream, so that it changes little if another is left out."""

    def stream(name: str) -> Random:
        return Random(f"{seed} {attempt} {name}")

    chosen = [each for name, each in FEATURES.items() if name in features]
    count = robots or max(stream("count").choice([2, 2, 3, 3, 3, 3, 4, 5]), *[each.robots for each in chosen])
    vehicles = ["multirotor" if "terrain" in features else "rover"] * count
    for each in chosen:
        if each.name in FLEET:
            each.add(vehicles, stream(each.name))
    draft = Draft(stream("site"), features, vehicles, is_divided=any(each.divides for each in chosen))
    for each in chosen:
        if each.name not in FLEET:
            each.add(draft, stream(each.name))
    return Case(with_guarantees(draft.world), seed, frozenset(draft.interventions), attempt)


def case_of(seed: int) -> Case:
    return first_valid(seed, features_of_seed(seed), drawn)


def first_valid(seed: int, features: frozenset[str], draw: Callable[[int, int, frozenset[str]], Case]) -> Case:
    refusal = "none"
    for attempt in range(_ATTEMPTS):
        try:
            case = draw(seed, attempt, features)
            if features <= case.features:
                return case
        except UnsuitableDrawError:
            continue
        except InputError as error:
            refusal = str(error)
    raise AssertionError(f"seed {seed} finds no world with {', '.join(sorted(features))}; last refusal: {refusal}")
