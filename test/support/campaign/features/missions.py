"""The missions, of which each world has one."""

import math

from campaign.draft import CALM_S, UnsuitableDrawError, between
from campaign.feature import feature


def _runs(behaviour):
    return lambda case: case.scenario.mission.behaviour == behaviour


def _goals(draft, rng):
    places = zip(draft.workers, draft.site.places(rng, len(draft.workers)), strict=True)
    return {name: draft.at_altitude(rng, name, place) for name, place in places}


@feature(lambda case: case.scenario.mission.goals_m)
def goals(draft, rng):
    draft.set("mission", behaviour="go_to", goals_m=_goals(draft, rng))


@feature(lambda case: case.scenario.mission.routes_m)
def routes(draft, rng):
    there_and_back = {name: [goal, list(draft.starts[name])] for name, goal in _goals(draft, rng).items()}
    draft.set("mission", behaviour="go_to", routes_m=there_and_back, repeat=True)


@feature(lambda case: case.scenario.tasks, needs="log")
def tasks(draft, rng):
    """The last task is submitted when the faults have ended. No stop is under the base, which never moves."""
    first, second, third, last = stops = draft.site.places(rng, 4)
    base = draft.world.get("mission", {}).get("base")
    if base and any(math.dist(stop, draft.starts[base]) < 1.3 * draft.site.unit for stop in stops):
        raise UnsuitableDrawError
    delivery = [{"at_m": first, "action": "load"}, {"at_m": second, "action": "unload"}]
    draft.set("mission", behaviour="tasks")
    draft.append("tasks", name="delivery", at_s=between(rng, 0, 10), stops=delivery)
    draft.append("tasks", name="visit", at_s=between(rng, 0, CALM_S), stops=[{"at_m": third, "stay_s": 1}])
    draft.append("tasks", name="last", at_s=CALM_S, stops=[{"at_m": last}])
    draft.set("expect", tasks_done=3)
    if rng.random() < 0.5:  # a deadline that is at risk, or missed
        rng.choice(draft.world["tasks"])["due_s"] = rng.choice([2, 15, 40])


@feature(_runs("patrol"))
def patrol(draft, rng):
    draft.set("mission", behaviour="patrol", points_m=draft.site.places(rng, len(draft.workers) + 2))


@feature(_runs("rendezvous"))
def rendezvous(draft, rng):
    draft.set("mission", behaviour="rendezvous", goal_m=draft.site.places(rng, 1)[0])


@feature(_runs("flocking"))
def flocking(draft, rng):
    draft.set("mission", behaviour="flocking", goal_m=draft.site.places(rng, 1)[0])


@feature(_runs("follow"))
def follow(draft, rng):
    draft.set("mission", behaviour="follow", leader=draft.workers[0], goal_m=draft.site.places(rng, 1)[0])


@feature(_runs("formation"))
def formation(draft, rng):
    places = draft.site.places(rng, len(draft.workers))
    x, y = places[0]
    slots = [[round(east - x, 2), round(north - y, 2)] for east, north in places]
    draft.set("mission", behaviour="formation", goal_m=[x, y], slots_m=slots)


@feature(_runs("coverage"))
def coverage(draft, rng):
    draft.set("mission", behaviour="coverage")


@feature(_runs("explore"), needs="base")
def explore(draft, rng):
    draft.set("mission", behaviour="explore")
    if "scanners" not in draft.features:
        draft.set("mission", sight_m=round(2.0 * draft.site.unit, 2))


@feature(_runs("consensus"))
def consensus(draft, rng):
    """One robot knows the goal. A graph and the lack of assistance must not matter to any guarantee."""
    graphs = [None, None, "ring", {"switch_s": 1, "graphs": ["line", {"edges": "ring", "directed": True}]}]
    draft.set("mission", behaviour="consensus", goal_m=draft.site.places(rng, 1)[0], informed=[draft.workers[0]])
    draft.set("mission", graph=rng.choice(graphs), assist=rng.random() < 0.5)
