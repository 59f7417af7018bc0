"""Bad tasks are refused with the field and the reason, in a world file and at submission."""

import re

import pytest
from experiments.task_runs import SHELF, delivery, world

from swarm_consensus.errors import InputError
from swarm_consensus.run.experiment import parse_values
from swarm_consensus.systems.tasks.board.validation import TaskValidator

WALL = [[6.5, 0], [6.7, 0], [6.7, 6], [6.5, 6]]  # divides the hall
SQUARE = [[1, 1], [3, 1], [3, 5], [1, 5]]
DIVIDED = {"obstacles": [{"polygon_m": SHELF}, {"polygon_m": WALL}]}


def stop(*place):
    return {"stops": [{"at_m": list(place)}]}


def survey(polygon=SQUARE, **more):
    return {"survey": {"polygon_m": polygon, "swath_m": 1} | more}


BAD = [
    (stop(4.5, 3), ".stops[0].at_m is [4.5, 3], inside obstacles[0]"),
    (stop(4.5, 3.35), "too near an obstacle or the geofence for the robot; move it to [4.50, 3.80]"),
    (stop(20, 3), "outside the geofence"),
    (stop(8, 3), "no path leads"),
    (stop(1), ".stops[0].at_m has 1 numbers"),
    (stop(1, float("nan")), ".stops[0].at_m[1]"),
    ({"stops": [{"at_m": [1, 2]}] * 33}, "must have at most 32"),
    ({"stops": [{"at_m": [1, 2], "action": "x" * 60}] * 8}, "raise agreement.message_bytes"),
    ({}, "has nothing to do"),
    (stop(1, 2) | survey(), "has stops and survey"),
    (stop(1, 2) | {"robots": ["bot_9"]}, "no such robot or group"),
    (stop(1, 2) | {"name": "a\nb"}, "printable"),
    (stop(1, 2) | {"priorty": 1}, "did you mean 'priority'"),
    (survey([[1, 1], [3, 5], [3, 1], [1, 5]]), ".survey.polygon_m crosses itself"),
    (survey([[7, 1], [8.5, 1], [8.5, 5], [7, 5]]), "can reach only"),
    (survey([[0, 0], [1e5, 0], [1e5, 1e5]]), "lanes, must make at most"),
    (survey(holes_m=[[[0, 0], [4, 0], [4, 6], [0, 6]]]), "cover the whole polygon"),
    (survey(altitude_m=2), "can be done by no robot: it needs a drone"),
]


@pytest.mark.parametrize(("content", "reason"), BAD)
def test_bad_task_is_refused_in_the_file_and_at_submission(content, reason):
    task = {"name": "order"} | content
    with pytest.raises(InputError, match=r"tasks\[0\].*" + re.escape(reason)):
        parse_values(world([task], **DIVIDED))
    with pytest.raises(InputError, match=r"^task.*" + re.escape(reason)):
        TaskValidator(parse_values(world([], **DIVIDED))).parse(task)


@pytest.mark.parametrize(
    ("change", "reason"),
    [
        ({"agreement": None}, "add `agreement: {}`"),
        ({"mission": {}}, "mission.behaviour is 'rendezvous'; set it to tasks"),
        ({"tasks": [delivery("a", [1, 2], [1, 5])] * 2}, "tasks[1].name is 'a', which tasks[0] already uses"),
    ],
)
def test_world_that_cannot_run_its_tasks_is_refused(change, reason):
    with pytest.raises(InputError, match=re.escape(reason)):
        parse_values(world([delivery("a", [1, 2], [1, 5])]) | change)


def test_task_behind_a_wall_is_for_the_robot_on_that_side():
    content = world([], **DIVIDED)
    content["robots"][2]["position_m"] = [8, 1]
    validator = TaskValidator(parse_values(content))
    task = validator.parse({"name": "east"} | stop(8, 5))
    assert [validator.checks_for(task).can_do(name, task) for name in validator.site.names] == [False, False, True]
    with pytest.raises(InputError, match=r"stops\[0\].* no path leads"):
        validator.parse(delivery("across", [8, 5], [1, 5]))
