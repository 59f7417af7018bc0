"""Faults and attacks. All have ended by `CALM_S`, except small errors of the odometry."""

from itertools import pairwise

from campaign.draft import CALM_S, UnsuitableDrawError, between, interval, pick, rectangle
from campaign.feature import feature


def _has_fault(key):
    return lambda case: any(getattr(fault, key) for fault in case.scenario.faults)


def _has_sensor_fault(*keys):
    return lambda case: any(getattr(robot.sensors, key) for robot in case.scenario.robots for key in keys)


def _note_fresh_start(draft, robot):
    """``armed: true`` is an order at each start that is no rejoin, but the verdict allows only one for each drone."""
    if robot in draft.drones and "anywhere" in draft.features:
        draft.world["expect"]["unordered_arming"] += 1


def _sensors(draft, robot):
    return draft.robots[robot].setdefault("sensors", {})


@feature(lambda case: case.scenario.radio.partitions)
def partitions(draft, rng):
    """One follows the other directly, so that the majority changes sides."""
    times = sorted({between(rng, 1, CALM_S) for _ in range(rng.choice([2, 2, 3, 4]))})
    found = []
    for begin, end in pairwise(times):
        group = rng.sample(draft.names, rng.randint(1, len(draft.names) // 2))
        found.append({"from_s": begin, "until_s": end, "groups": [group]})
    draft.set("radio", partitions=found)


@feature(_has_fault("mute_s"))
def mute(draft, rng):
    begin, end = interval(rng)
    draft.append("faults", robot=rng.choice(draft.names), mute_s=begin, until_s=end)


@feature(_has_fault("deaf_s"))
def deaf(draft, rng):
    begin, end = interval(rng)
    draft.append("faults", robot=rng.choice(draft.names), deaf_s=begin, until_s=end)


@feature(lambda case: "one_way_links" in case.interventions)
def one_way_links(draft, rng):
    draft.interventions.add("one_way_links")


@feature(lambda case: any(robot.joins_s and not robot.added for robot in case.scenario.robots), robots=3)
def late_start(draft, rng):
    joins = between(rng, 2, 15)
    draft.robots[draft.switch_off(rng, 0.0, joins)]["joins_s"] = joins


@feature(lambda case: any(fault.crash_s and not fault.new_computer for fault in case.scenario.faults))
def crashes(draft, rng):
    for _ in range(rng.choice([1, 1, 2, 3])):
        begin, end = interval(rng)
        draft.append("faults", robot=draft.switch_off(rng, begin, end), crash_s=begin, restart_s=end)


@feature(_has_fault("shutdown_s"))
def shutdown(draft, rng):
    begin = between(rng, 1, CALM_S - 10)
    end = between(rng, begin + 4.5, begin + 10)
    robot = draft.switch_off(rng, begin, end)
    draft.append("faults", robot=robot, shutdown_s=begin, restart_s=end)
    _note_fresh_start(draft, robot)


@feature(_has_fault("new_computer"), needs="anywhere", robots=3)
def blank_disk(draft, rng):
    """It starts when the radio works again, as A12 requires. With fixed starts it would be `misplaced`.

    A log outlasts the loss of a minority of its voters' disks. So three voters must stay, and a robot that starts late,
    which may have no copy yet, is the one that loses its disk.
    """
    retired = [notice["robot"] for notice in draft.world.get("notices", [])]
    voters = [name for name, robot in draft.robots.items() if "added" not in robot and name not in retired]
    if "log" in draft.features and len(voters) < 3:
        raise UnsuitableDrawError
    late = [name for name, robot in draft.robots.items() if "joins_s" in robot and "added" not in robot]
    begin = between(rng, CALM_S - 10, CALM_S - 1)
    robot = draft.switch_off(rng, begin, CALM_S, late if "log" in draft.features else ())
    draft.append("faults", robot=robot, crash_s=begin, restart_s=CALM_S, new_computer=True)
    _note_fresh_start(draft, robot)


@feature(lambda case: case.scenario.parking_m, needs="anywhere")
def parking(draft, rng):
    """As A11 requires, a robot that has never run stands in a parking area. One more area is empty."""
    half = round(0.5 * draft.site.unit, 2)
    late = [draft.starts[name] for name, robot in draft.robots.items() if "joins_s" in robot]
    centres = [*late, draft.site.free_area(rng, half, half, inset=half)]
    draft.world["parking_m"] = [rectangle(*centre, half, half) for centre in centres]


@feature(_has_sensor_fault("drift_std_m", "jump_m", "gap_s"))
def odometry_errors(draft, rng):
    errors = [{"drift_std_m": 0.006}, {"jump_m": 0.04}, {"gap_s": 0.6, "gap_every_s": 12}]
    for robot in draft.names:
        _sensors(draft, robot).update(rng.choice(errors))


@feature(_has_sensor_fault("scan_outages"), needs="scanners")
def scan_outage(draft, rng):
    begin, end = interval(rng)
    _sensors(draft, rng.choice(draft.workers))["scan_outages"] = [{"from_s": begin, "until_s": end}]


@feature(lambda case: case.scenario.gusts, needs="drones inertia")
def gust(draft, rng):
    begin = between(rng, 5, CALM_S - 3)
    draft.append("gusts", from_s=begin, until_s=round(begin + 2, 2), push_m_s2=[0.2, -0.15])


@feature(lambda case: case.scenario.sortie and case.scenario.sortie.faults, needs="sortie")
def vehicle_fault(draft, rng):
    """A drone with a low battery stays on the ground, so another robot must be there to do its work."""
    kind = rng.choice(["low_battery", "driver_restart"])
    if "tasks" in draft.features and len(draft.workers) - ("retirement" in draft.features) < 2:
        kind = "driver_restart"
    if kind == "low_battery":
        draft.allow_stranded_load()
    draft.set("sortie", faults=[{"robot": pick(rng, draft.drones), "kind": kind, "at_s": between(rng, 10, CALM_S - 3)}])


@feature(lambda case: "late_ticks" in case.interventions)
def late_ticks(draft, rng):
    draft.interventions.add("late_ticks")


@feature(lambda case: case.scenario.attackers, needs="authentication")
def attacker(draft, rng):
    begin, end = interval(rng)
    attacks = ["replay", "garbage", "alter", "forge"]
    draft.append("attackers", name="mallory", position_m=[0, 0], does=attacks, from_s=begin, until_s=end)


@feature(lambda case: case.scenario.systems)
def ramming(draft, rng):
    begin = between(rng, 0, CALM_S - 8)
    options = {
        "target": rng.choice(["nearest", "nearest", "centre", "away"]),
        "from_s": begin,
        "until_s": round(begin + 8, 2),
    }
    draft.append("systems", use="campaign.ramming:Ramming", options=options)


@feature(lambda case: "hostile_commands" in case.interventions and case.scenario.external.takeover)
def hostile_commands(draft, rng):
    draft.set("external", takeover=list(draft.workers))
    draft.interventions.add("hostile_commands")
