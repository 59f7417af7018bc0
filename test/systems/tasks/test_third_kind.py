"""A third kind of task in one file: a robot stands guard near a point. No other code knows of it."""

import math
from collections import Counter

import numpy as np
import pytest
import shapely
from experiments.task_runs import delivery, unrecorded, world

from swarm_consensus import InputError
from swarm_consensus.robot.destination import Destination
from swarm_consensus.robot.intents import Source
from swarm_consensus.rovers.trip import Trip
from swarm_consensus.systems.tasks.board.kinds import KINDS_OF_TASK
from swarm_consensus.systems.tasks.interface.checks import TaskChecks
from swarm_consensus.systems.tasks.interface.execution import Execution
from swarm_consensus.systems.tasks.interface.judge import KindJudge
from swarm_consensus.systems.tasks.interface.kind import TaskKind
from swarm_consensus.systems.tasks.interface.pricing import Pricing
from swarm_consensus.systems.tasks.model.commands import Bid
from swarm_consensus.systems.tasks.model.task_data import read_data

GUARD_S = 2.0
WITHIN = 0.6  # m from its post, within which a robot guards it


def post_of(task):
    """The log needs no new field: the parameters travel in the task's data."""
    return read_data(task.data)["guard"]


class GuardChecks(TaskChecks):
    def map_problems(self, task, path):
        post = shapely.Point(post_of(task))
        is_reached = any(region.covers(post) for each in self.eligible(task) for region in each.regions)
        return [] if is_reached else [f"{path}.data.guard is out of reach"]


class GuardPricing(Pricing):
    def __init__(self, worker):
        self._worker = worker

    def distance(self, entry, context, spare):
        return math.dist(context.reference[:2], post_of(entry.task))

    def bid(self, entry, context):
        part, cost = entry.parts[0], self._worker.cost(self.distance(entry, context, math.inf), context.charge)
        return None if part.robot and cost >= part.cost else Bid(entry.number, part.start, part.end, cost)


class GuardExecution(Execution):
    seconds = GUARD_S + 0.5  # the body arrives after the setpoint

    def __init__(self, entry, part, robot):
        super().__init__(entry, part)
        self._trip = Trip(robot, Source.TASK, Destination(np.array([*post_of(entry.task), 0.0])))
        self._left = round(self.seconds * robot.config.rate)  # ticks

    @property
    def trip(self):
        return self._trip

    def ahead(self):
        return [(self._trip.destination.position, self.seconds)]

    def update(self, context, part, has_lease, is_trying):
        self._trip.update(context, is_trying)
        self.remaining = self._trip.remaining
        self.activity = "staying" if self._trip.is_there else "travelling"
        self._left -= self._trip.is_there
        self.progress = int(self._left < 0)


class GuardJudge(KindJudge):
    def __init__(self, scenario):
        self._period = 1.0 / scenario.control.rate_hz
        self._guarded = Counter()  # s, by the number of the task

    def watch(self, robot, task, report, record):
        if math.dist(record.truth.position[robot, :2], post_of(task)) <= WITHIN:
            self._guarded[report.number] += self._period
        return {}

    def is_done(self, number, lost):
        return self._guarded[number] >= GUARD_S


class GuardKind(TaskKind):
    keys = ("guard",)

    def keys_in(self, spec):
        return [key for key in self.keys if key in spec.data]

    def recognises(self, task):
        return "guard" in read_data(task.data)

    def form_problems(self, spec, path):
        return [] if np.shape(spec.data["guard"]) == (2,) else [f"{path}.data.guard must be a point"]

    def checks(self, site):
        return GuardChecks(site)

    def pricing(self, worker, checks):
        return GuardPricing(worker)

    def execution(self, entry, part, worker, checks):
        return GuardExecution(entry, part, worker.robot)

    def judge(self, scenario, robots):
        return GuardJudge(scenario)


@pytest.fixture
def sim():
    KINDS_OF_TASK.append(GuardKind())
    try:
        yield unrecorded(world([], duration_s=40))
    finally:
        KINDS_OF_TASK.pop()


def guard(post, name="gate"):
    return {"name": name, "data": {"guard": post}}


def finish(sim):
    """Run until all tasks have ended, and return the rows that the listing has shown for them."""
    rows = []
    while any(row.state in ("submitting", "waiting", "active") for row in sim.tasks()):
        assert not sim.done
        sim.step()
        rows += sim.tasks()
    return rows


@pytest.mark.parametrize(
    ("task", "problem"),
    [
        (guard([1]), "guard must be a point"),
        (guard([4.5, 3]), "guard is out of reach"),  # in the shelf
        (guard([1, 2]) | {"robots": ["nobody"]}, "task.robots"),
        (guard([1, 2]) | delivery("a", [1, 2], [2, 2]), "has stops and guard, must have one of .* search and guard"),
    ],
)
def test_a_third_kind_is_validated_by_its_own_and_the_common_rules(sim, task, problem):
    with pytest.raises(InputError, match=problem):
        sim.submit(task)


@pytest.mark.slow
def test_the_nearest_robot_carries_out_a_third_kind_beside_a_delivery(sim):
    sim.submit(guard([4.4, 1.4]))  # bot_3 starts at [3.4, 0.7]
    sim.submit(delivery("order", [1, 1.4], [1, 2]))
    rows = finish(sim)
    assert [(row.kind, row.owners) for row in rows if row.name == "gate" and row.owners][-1] == ("guard", ("bot_3",))
    verdict = sim.verdict()
    assert (verdict.metrics["tasks_done"], [each for each in verdict.expectations if not each.held]) == (2, [])


@pytest.mark.slow
def test_the_judge_of_a_third_kind_rejects_a_robot_that_only_claims_its_work(sim, monkeypatch):
    monkeypatch.setattr(GuardExecution, "seconds", 0.0)
    sim.submit(guard([4.4, 1.4]))
    assert finish(sim)[-1].state == "done"
    broken = [(each.name, each.detail) for each in sim.verdict().expectations if not each.held]
    assert broken == [("tasks_falsely_done", "gate")]
