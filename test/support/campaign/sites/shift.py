"""A shift in the shipped world `pilot`, whose events and batteries are scaled to its duration."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from random import Random

from campaign.cases import Case
from campaign.judge import with_guarantees
from campaign.sites.plan import Plan, PowerCut
from campaign.sites.script import SiteScript
from swarm_consensus.scenario.reading.find import find_world
from swarm_consensus.scenario.syntax.text import read

SHIFT_S = 7200
SHORTEST_S = 400  # in which the alarms can come and be answered
ORDERS_PER_HOUR = 80
_AFTER_S = 900.0  # for the orders that are open at the end
_SMALLEST_J = 80_000.0  # whose reserve leaves half of it for work
_UNHEARD_S = 180.0  # at least: robots turn back after a third of it, and need a minute for a station in a dead spot
_MEAN_W = 120.0  # that a robot draws at work


class Shift(SiteScript):
    patience_s = 240.0  # a way across the site takes a minute, and five robots may be ahead at the door and the station


def shift_case(
    seed: int, duration: float = SHIFT_S, per_hour: float = ORDERS_PER_HOUR, tell: Callable[[str], None] | None = None
) -> Case:
    """All faults begin in the two middle quarters. A battery lasts for half of the shift."""
    rng = Random(f"{seed} shift")
    world, _ = read(find_world("pilot").read_text(encoding="utf-8"), "pilot")
    names, tasks = [robot["name"] for robot in world["robots"]], world.pop("tasks")
    slots = rng.sample(range(5), 5)
    jam, closure, mains, everything, failure = [
        round(duration * (0.26 + 0.08 * e + 0.02 * rng.random())) for e in slots
    ]
    dark = max(round(duration / 120.0), 10)
    cuts = PowerCut("mains", mains, mains + dark), PowerCut("all", everything, everything + dark)
    plan = Plan(
        order_every_s=3600.0 / per_hour,
        jam_s=jam,
        aisle="walkway",
        closed_s=(closure, closure + duration / 16.0),
        power_cuts=tuple(sorted(cuts, key=lambda each: each.from_s)),
        failing=rng.randrange(len(names)),
        failure_s=failure,
        retires=True,
        reaction_s=max(duration / 120.0, 5.0),
        stay_s=tasks[0]["stops"][0]["stay_s"],
        due_s=(300, 600),
        shift_s=duration,
    )
    charges = rng.sample([round(0.45 + 0.5 * index / (len(names) - 1), 2) for index in range(len(names))], len(names))
    capacity = max(0.5 * duration * _MEAN_W, _SMALLEST_J)
    world["battery"] |= {"capacity_j": capacity, "start": dict(zip(names, charges, strict=True))}
    world["control"]["unheard_s"] = min(max(duration / 16.0, _UNHEARD_S), 450.0)  # the default from two hours on
    world |= {"faults": plan.computer_faults(world), "expect": {}, "duration_s": duration + _AFTER_S}
    routes = [(task["stops"][0]["place"], task["stops"][-1]["place"]) for task in tasks]
    return Case(with_guarantees(world), seed, script=partial(Shift, plan=plan, routes=routes, tell=tell))
