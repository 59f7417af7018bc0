"""Optional systems: the log and its users, operators, docks, sorties and a fleet that changes."""

from campaign.draft import CALM_S, PATIENCE_S, SURVEY, between, pick, rectangle
from campaign.feature import feature

END_S = CALM_S + PATIENCE_S


def _has_order(*orders):
    return lambda case: any(command.order in orders for command in case.scenario.commands)


def give_order(draft, at_s, order, operator="ada", **arguments):
    draft.append("commands", at_s=at_s, operator=operator, order=order, heard_by=list(draft.names), **arguments)


@feature(lambda case: case.scenario.agreement is not None, cost=1)
def log(draft, rng):
    draft.set("agreement", report_s=4)
    if "anywhere" not in draft.features:  # the verdict counts a minority among the initial voters
        draft.set("expect", minority_commits=0)


@feature(lambda case: case.scenario.agreement and case.scenario.agreement.jobs, needs="log")
def jobs(draft, rng):
    draft.set("agreement", jobs=[{"name": "report", "every_s": rng.randint(4, 9), "missed": "each"}])
    draft.set("expect", jobs_within_s=END_S)


@feature(lambda case: case.scenario.agreement and case.scenario.agreement.replace_s, needs="log", robots=4)
def succession(draft, rng):
    draft.set("agreement", replace_s=4)
    draft.world["expect"].pop("minority_commits", None)


@feature(lambda case: case.scenario.squads, needs="log", robots=12)
def squads(draft, rng):
    draft.set("squads", size=4, barrier_s=15)
    draft.set("expect", barriers_at_least=2)
    draft.world["expect"].pop("minority_commits", None)


def _area(draft, rng, half):
    """Draw a square of two lanes, and allow the time for it: twice the lanes and the way. `half` is its swath, m."""
    (centre,) = draft.site.places(rng, 1)
    corners = rectangle(*centre, half, half)
    for corner in corners:
        draft.site.keep_free(corner)
    slowest = min(each["speed_m_s"] for each in draft.world["vehicles"].values())
    draft.world["duration_s"] += round(2 * (8 * half + 2 * draft.site.half_x) / slowest)
    height = {"above_ground_m": draft.site.ceiling} if "terrain" in draft.features else {}
    return {"polygon_m": corners, "swath_m": half, **height}


@feature(lambda case: any(task.survey for task in case.scenario.tasks), needs="tasks", cost=1)
def survey(draft, rng):
    draft.append("tasks", name=SURVEY, at_s=between(rng, 0, 10), survey=_area(draft, rng, 0.9 * draft.site.unit))
    draft.set("expect", tasks_done=len(draft.world["tasks"]))


@feature(lambda case: any(task.search for task in case.scenario.tasks), needs="tasks", cost=1)
def search(draft, rng):
    area = _area(draft, rng, 0.5 * draft.site.unit)
    (west, south), _, (east, north), _ = area["polygon_m"]
    target = [between(rng, west, east), between(rng, south, north)]
    draft.append("tasks", name="search", at_s=between(rng, 0, 10), search=area | {"target_m": target})
    draft.set("expect", tasks_done=len(draft.world["tasks"]))


@feature(lambda case: case.scenario.security)
def authentication(draft, rng):
    """A deployed fleet without a log has an administrator too, who halts and resumes it by direct orders."""
    draft.set("security", seal=rng.choice(["group", "group", "identity"]))
    if "log" not in draft.features:
        draft.append("operators", name="ada", role="administrator")
        draft.set("expect", orders_agree=True)
        give_order(draft, CALM_S - 6, "halt")
        give_order(draft, CALM_S - 3, "resume")


@feature(lambda case: case.scenario.operators and case.scenario.agreement, needs="log authentication")
def operators(draft, rng):
    """Tasks must get done whatever was ordered, so the operator sends all robots back to work after the faults."""
    draft.append("operators", name="ada", role="administrator")
    draft.set("expect", orders_agree=True)
    if "tasks" in draft.features:
        give_order(draft, CALM_S + 1, "behaviour", behaviour="tasks")
        give_order(draft, CALM_S + 2, "arm")
        give_order(draft, CALM_S + 20, "arm")  # for a drone that was still landing
    elif "terrain" in draft.features:  # a drone that the faults have grounded is yet to cross the ridge
        give_order(draft, CALM_S + 1, "arm")


@feature(lambda case: case.scenario.armed is False, needs="operators")
def disarmed_start(draft, rng):
    draft.world["armed"] = False
    give_order(draft, between(rng, 0.5, 3.5), "arm")


@feature(_has_order("goto", "home", "land", "disarm", "fence"), needs="operators")
def orders(draft, rng):
    smaller = rectangle(0.0, 0.0, draft.site.half_x - 0.3, draft.site.half_y - 0.3)
    some = {"to": [rng.choice(draft.workers)]}
    choices = {
        "goto": {"goal_m": draft.site.places(rng, 1)[0], **some},
        "fence": {"polygon_m": smaller},
        "home": rng.choice([some, {}]),
        "land": rng.choice([some, {}]),
        "disarm": rng.choice([some, {}]),
    }
    for order in rng.sample(list(choices), rng.randint(1, 2)):
        give_order(draft, between(rng, 4, 13), order, **choices[order])


@feature(lambda case: case.scenario.agreement and _has_order("halt")(case), needs="operators")
def halt(draft, rng):
    give_order(draft, between(rng, 13.5 if "orders" in draft.features else 4, CALM_S - 4), "halt")
    give_order(draft, CALM_S, "resume")


@feature(_has_order("revoke"), needs="operators")
def revocation(draft, rng):
    """An operator gives one order before being dismissed, and one afterwards."""
    dismissed = between(rng, 6, CALM_S - 6)
    draft.append("operators", name="bob", role="operator")
    for at_s, goal in zip((dismissed - 3, dismissed + 5), draft.site.places(rng, 2), strict=True):
        give_order(draft, round(at_s, 2), "goto", "bob", goal_m=goal, to=[rng.choice(draft.workers)])
    give_order(draft, dismissed, "revoke", who="bob")
    draft.set("expect", dismissed_obeyed_s=2.6)


@feature(lambda case: case.scenario.bundle, needs="operators")
def bundle(draft, rng):
    draft.set("bundle", name="plan", source=draft.names[0], signed_by="ada", bytes=rng.randint(100, 5000))
    if "short_range" not in draft.features and "blocking_walls" not in draft.features:  # there is a way past it
        draft.set("bundle", corrupting=[draft.names[-1]])
    draft.set("expect", active_by_s=END_S)


@feature(lambda case: case.scenario.decisions, needs="authentication", robots=4)
def decision(draft, rng):
    members = draft.names[:10]  # no more may vote
    draft.append("decisions", name="go", about="mission", members=members, captured=[rng.choice(members)])
    draft.set("expect", decided_alike=True)


def _dock(draft, rng):
    reach = round(0.9 * draft.site.unit, 2)
    place = draft.site.free_area(rng, reach, reach, inset=reach + 0.5 * draft.site.unit)
    for offset in (-reach, reach):
        draft.site.keep_free([place[0] + offset, place[1]])
    low = {name: between(rng, 0.22, 0.4) for name in draft.workers[-2:]}
    draft.append("docks", name="dock", position_m=place, reach_m=reach, power_w=600)
    draft.set("battery", capacity_j=6000, idle_w=1, motion_j_m=5, charge_w=600, start=low)
    draft.set("expect", over_places=0, stale_charges=0, run_dry=0)


@feature(lambda case: case.scenario.agreement and case.scenario.agreement.permits is not None, needs="log")
def permits(draft, rng):
    _dock(draft, rng)
    draft.set("agreement", permits={"lease_s": 20})


@feature(lambda case: case.scenario.docks and case.scenario.claims is not None)
def claims(draft, rng):
    _dock(draft, rng)
    draft.set("claims", lease_s=20)


@feature(lambda case: case.scenario.sortie is not None, needs="drones inertia", cost=2)
def sortie(draft, rng):
    draft.set("sortie", boot_s=1, gnss_accuracy_m=0)
    draft.set("expect", unordered_arming=0)


@feature(lambda case: case.scenario.control.apart_s, needs="log")
def apart(draft, rng):
    draft.set("control", apart_s=rng.choice([25, 40]))


@feature(lambda case: case.scenario.control.starts == "anywhere")
def anywhere(draft, rng):
    draft.set("control", starts="anywhere")


@feature(lambda case: case.scenario.robots[-1].added, needs="anywhere", robots=3)
def added_robot(draft, rng):
    """It is put down at once, because later another robot could be in its place."""
    robot = draft.switch_off(rng, 0.0, 0.5, draft.names[-1:])
    draft.robots[robot].update(added=True, joins_s=0.5)


@feature(lambda case: case.scenario.notices, needs="anywhere", robots=3)
def retirement(draft, rng):
    """An operator takes a retired rover off the floor, and declares that."""
    at_s = between(rng, 8, CALM_S - 3)
    robot = draft.switch_off(rng, at_s, END_S, [pick(rng, draft.workers[1:])])
    draft.append("notices", at_s=at_s, robot=robot, word="retire")
    if "operators" in draft.features and robot not in draft.drones:
        draft.append("faults", robot=robot, crash_s=round(at_s + 6.0, 2), removed_s=round(at_s + 7.0, 2))
        give_order(draft, round(at_s + 9.0, 2), "free", to=[robot])
    draft.allow_stranded_load()
