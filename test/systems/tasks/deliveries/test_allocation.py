"""Robots choose their orders by queues, deadlines and age, and the report accounts for their time."""

import pytest
from experiments.task_runs import world
from two_halls import halls, opening, until

from swarm_consensus import Simulation
from swarm_consensus.systems.tasks.deliveries.time_account import account_sheets, totals_of
from swarm_consensus.systems.tasks.model.status import TaskStatus
from swarm_consensus.systems.tasks.model.task import StoredTask, TaskStop, content_of, pack_task, read_task
from swarm_consensus.systems.tasks.system import SYSTEM
from swarm_consensus.systems.zones.leases import ZoneLeases

NEAR, BESIDE, FAR = [1, 2], [1, 3], [8, 5]


def task(name, *points, stay_s=0.0, **more):
    return {"name": name, "stops": [{"at_m": point, "stay_s": stay_s} for point in points], **more}


def held(sim):
    reports = [status and status.report_of(TaskStatus) for status in sim.state.status]
    return [report.task.name if report and report.task else "" for report in reports]


def taken_before(sim, name):
    """Return the tasks that the robots take until one takes that with the name."""
    names = set()
    until(sim, lambda _: names.update(held(sim)) or name in names)
    return names - {name, ""}


def errands(count):
    return [task(f"near_{number}", NEAR, BESIDE) for number in range(count)]


def test_a_far_order_is_begun_although_nearer_ones_remain():
    # It is 11 s further than a near one, and gains a third of a second per second. A near one takes at least 3 s.
    before = taken_before(Simulation(world([task("far", FAR), *errands(30)], robots=1)), "far")
    assert 2 <= len(before) <= 12


def test_an_order_is_done_by_its_deadline_but_not_at_once():
    sim = Simulation(world([*errands(30), task("due", FAR, due_s=45)], robots=1))
    assert len(taken_before(sim, "due")) >= 2
    until(sim, lambda _: any(row.name == "due" and row.state == "done" for row in sim.tasks()))
    assert sim.state.time < 45.0


def test_a_late_order_does_not_go_before_one_that_can_still_be_in_time():
    first = task("first", NEAR, stay_s=4.0, priority=1)
    tasks = [first, *errands(1), task("late", BESIDE, due_s=1), task("due", FAR, due_s=30)]
    sim = Simulation(world(tasks, robots=1))
    assert taken_before(sim, "due") == {"first"}
    assert taken_before(sim, "late") == {"due"}


@pytest.mark.parametrize("shared", [0, 1], ids=["first station", "second station"])
def test_a_robot_goes_further_instead_of_queueing(shared):
    own, busy = [[1.0, 2.0], [2.2, 2.0]], [1, 4]
    crowded = [task(f"busy_{n}", *[busy, own[n]][:: -1 if shared else 1], stay_s=20.0) for n in range(2)]
    tasks = [crowded[0], crowded[1] | {"at_s": 8}, task("free", [6, 2], [8, 2], stay_s=20.0, at_s=8)]
    sim = Simulation(world(tasks, robots=2))
    until(sim, lambda _: all(held(sim)))
    assert sorted(held(sim)) == ["busy_0", "free"]


def test_robots_that_bid_together_spread_over_the_stations():
    tasks = [*[task(f"near_{n}", [2, 2], stay_s=20.0) for n in range(4)], task("far", FAR, stay_s=20.0)]
    sim = Simulation(world(tasks, robots=2))
    until(sim, lambda _: all(held(sim)))
    assert "far" in held(sim)


@pytest.mark.parametrize(("queue", "chosen"), [(set(), "behind"), ({1, 2, 3}, "beside")])
def test_a_bid_counts_the_queue_at_a_door(monkeypatch, queue, chosen):
    monkeypatch.setattr(ZoneLeases, "rivals", lambda *_: queue)
    tasks = [task("behind", [2, 0]), task("beside", [-7, 4.3])]
    site = halls([[-1.5, -1]], [], (0.0,), zones=[opening("door", 0.0, door=True)], mission={"behaviour": "tasks"})
    assert taken_before(Simulation(site | {"tasks": tasks}), chosen) == set()


def test_a_deadline_leaves_the_stored_form_of_other_tasks_as_it_was():
    plain = StoredTask("a", (TaskStop(1, 2),))
    assert content_of(plain).hex() == "12fb121a"  # by version 0.5.0
    due = StoredTask("a", plain.stops, due_s=60)
    assert read_task(pack_task(due)) == due
    assert content_of(due) != content_of(plain)


@pytest.mark.slow
def test_the_time_account_covers_every_second_and_names_the_losses():
    zones = [
        opening("door", 0.0, door=True),
        {**opening("slow", 0.0, speed_m_s=0.3), "polygon_m": [[3, -5], [5, -5], [5, 5], [3, 5]]},
    ]
    tasks = [task(f"order_{n}", [7, y], stay_s=3.0, robots=[f"r{n}"]) for n, y in enumerate((2, -2))]
    site = halls([[-3, 1.5], [-3, -1.5]], [], (0.0,), zones=zones, mission={"behaviour": "tasks"}, tasks=tasks)
    sim = Simulation(site)
    until(sim, lambda _: [row.state for row in sim.tasks()] == ["done", "done"])
    metrics = sim.verdict().metrics
    account = metrics["time_account_s"]
    assert [sum(each.values()) for each in account.values()] == pytest.approx([sim.state.time] * 2, abs=0.5)
    totals = totals_of(account)
    assert totals["acting"] == pytest.approx(6.0, abs=0.5)
    assert totals["queued at zone door"] > 3.0  # the door takes that long to open
    assert totals["slowed by speed zones"] > 2 * (2.0 / 0.3 - 2.0 / 0.85)
    assert next(account_sheets(metrics)).columns == ("use", "share", "total", "r0", "r1")


@pytest.mark.parametrize(
    ("stay_s", "words"),
    [(0.0, "the zone door: about 180 of these tasks"), (60.0, "the station east: about 60 of these tasks")],
)
def test_check_names_the_bottleneck(stay_s, words):
    # Each order passes the door twice, at 10 s per passage.
    places = [{"name": "west", "at_m": [-3, 0]}, {"name": "east", "at_m": [3, 0]}]
    tasks = [{"name": f"o{n}", "stops": [{"place": "west"}, {"place": "east", "stay_s": stay_s}]} for n in range(4)]
    keys = {"zones": [opening("door", 0.0, door=True)], "places": places, "mission": {"behaviour": "tasks"}}
    sim = Simulation(halls([[-6, 3], [-6, 0], [-6, -3]], [], (0.0,), tasks=tasks, **keys))
    assert words in next(SYSTEM.forecasts(sim.scenario))


def test_a_stay_begins_when_the_robot_stands():
    site = halls([[-3, 0]], [], mission={"behaviour": "tasks"}, tasks=[task("a", [0, 0], stay_s=2.0)])
    sim = Simulation(site)
    until(sim, lambda state: state.status[0] and state.status[0].report_of(TaskStatus).activity == "staying")
    assert abs(sim.state.velocities[0]).max() < 0.1
