"""Lets the stand-in for Nav2 drive the rovers of any case."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from functools import partial
from random import Random

from nav2_model import ControlledAgent, Failing

from campaign.cases import Case

_OUTAGES_S = (3.0, 15.0)  # one that a task survives, and one for which it is given back
_EARLY_S = 40.0  # in which the outage begins
_ABORTS = 0.02  # share of the paths


class UnreliableAgent(ControlledAgent):
    """Its Nav2 aborts some paths, and is restarted once."""

    def __init__(self, *arguments, seed, **named):
        super().__init__(*arguments, **named)
        self._rng = Random(f"{seed} {self.config.index} nav2")
        self._down = self._rng.uniform(0.0, _EARLY_S)
        self._up = self._down + self._rng.choice(_OUTAGES_S)

    @property
    def unavailable(self):
        return "Nav2's controller_server does not answer" * (self._down <= self.time < self._up)

    def begin(self, goal, pose):
        aborts = goal.path is not None and self._rng.random() < _ABORTS
        return Failing(104) if aborts else super().begin(goal, pose)


def nav2_case(case_of: Callable[..., Case], seed: int, *arguments: object) -> Case:
    """Return the case of a seed, in which Nav2 also docks at each place with an approach."""
    case = case_of(seed, *arguments)
    world = dict(case.world)
    if "places" in world:
        world["places"] = [each | {"controller": True} if "approach_m" in each else each for each in world["places"]]
    return replace(case, world=world, make_agent=partial(UnreliableAgent, seed=seed))
