"""Tasks beyond the links of a base are done apart, and none is lost or done twice."""

from unittest.mock import patch

import pytest
from experiments.task_runs import boards, delivery, outpost, unrecorded

from swarm_consensus.errors import InputError
from swarm_consensus.systems.tasks.board import board as board_module
from swarm_consensus.systems.tasks.model.status import TaskStatus

pytestmark = pytest.mark.slow
ORDER = delivery("order", [7, 1], [8, -1])


def run_until(sim, condition):
    while not sim.done and not condition():
        sim.step()
    assert condition()


def time_when(sim, condition):
    """Return the time at which the report of bot_1 first meets a condition, s."""
    run_until(sim, lambda: condition(own_report(sim, 1)))
    return sim.state.time


def failed(sim):
    return [each.name for each in sim.verdict().expectations if not each.held]


def own_report(sim, robot):
    status = sim.state.status[robot]
    return TaskStatus("idle") if status is None else status.report_of(TaskStatus)


@pytest.mark.release
def test_log_knows_of_the_load_before_the_rover_leaves_and_keeps_the_task_beyond_the_lease():
    sim = unrecorded(outpost([ORDER], expect={"contacts": 0, "connected": True, "tasks_done": 1}))
    board = boards(sim)[0]
    run_until(sim, lambda: any(each and each.territories for each in sim.state.status))
    ((entry, part),) = board.held.values()
    assert (part.is_loaded, part.start, part.due > 0) == (True, 0, True)
    states = set()
    run_until(sim, lambda: board.outcomes or states.add(entry.state))
    assert (states, board.outcomes[0].robot, failed(sim)) == ({"active"}, part.robot, [])
    assert sim.verdict().metrics["out_of_contact_max_s"] > 12  # the lease: 6 election timeouts


@pytest.mark.release
def test_rover_that_restarts_apart_with_a_load_does_not_give_the_task_back():
    stops = [{"at_m": [6.5, 1], "action": "inspect"}, *ORDER["stops"]]
    world = outpost([{"name": "order", "stops": stops, "robots": ["bot_1"]}], duration_s=120)
    loaded_at = time_when(unrecorded(world), lambda report: report.progress == 2)
    sim = unrecorded(world | {"faults": [{"robot": "bot_1", "crash_s": loaded_at + 0.4, "restart_s": loaded_at + 2.4}]})
    board, loaded = boards(sim)[0], set()
    run_until(sim, lambda: sim.state.time >= loaded_at)
    assert own_report(sim, 1).progress == 2  # the log has none of that
    part = board.held["bot_1"][1]
    run_until(sim, lambda: board.outcomes or loaded.add(part.is_loaded))
    assert (loaded, board.outcomes[0].ending, failed(sim)) == ({True}, "done", [])


@pytest.mark.release
def test_survey_takes_several_rounds_if_it_does_not_fit_into_one():
    survey = {"polygon_m": [[6, -3], [9, -3], [9, 3], [6, 3]], "swath_m": 1.1, "angle_rad": 1.571}
    expect = {"contacts": 0, "connected": True, "tasks_done": 1, "covered_share": 0.95}  # of three lanes
    sim = unrecorded(outpost([{"name": "field", "survey": survey, "robots": ["bot_1"]}], apart=55, expect=expect))
    run_until(sim, lambda: boards(sim)[0].outcomes)
    assert failed(sim) == []
    assert sim.verdict().metrics["excursions"] >= 2


@pytest.mark.parametrize("side", [1, -1])
def test_two_rovers_leave_together_for_the_lanes_on_their_own_sides(side):
    survey = {"polygon_m": [[3, -4], [8, -4], [8, 4], [3, 4]], "swath_m": 2.1, "angle_rad": 0}
    world = outpost([{"name": "field", "survey": survey}], apart=45, duration_s=40)
    for robot in world["robots"]:
        robot["position_m"][1] *= side
    sim = unrecorded(world)
    run_until(sim, lambda: own_report(sim, 1).activity == own_report(sim, 2).activity == "surveying")
    assert side * sim.state.positions[1, 1] > 0 > side * sim.state.positions[2, 1]
    assert len(sim.state.status[0].territories) == 2


@pytest.mark.release
def test_lanes_of_an_overdue_rover_are_done_again_only_outside_its_territory():
    survey = {"polygon_m": [[3, -4], [8, -4], [8, 4], [3, 4]], "swath_m": 2.1, "angle_rad": 0}
    faults = [{"robot": "bot_1", "crash_s": 20}]
    sim = unrecorded(outpost([{"name": "field", "survey": survey}], apart=45, faults=faults, duration_s=230))
    with patch.object(board_module, "ATTEMPTS", 1):
        run_until(sim, lambda: boards(sim)[0].outcomes)
    outcome = boards(sim)[0].outcomes[0]
    assert sim.verdict().metrics["covered_share"] > 0.25  # one of the four lanes is clear of the territory
    assert (outcome.ending, failed(sim)) == ("failed", [])
    assert "in the territory of bot_1" in outcome.why


@pytest.mark.release
def test_stop_whose_stay_fits_into_no_round_fails_with_the_time_that_it_needs():
    sim = unrecorded(outpost([{"name": "watch", "stops": [{"at_m": [5.9, 0], "stay_s": 100}]}]))
    with patch.object(board_module, "ATTEMPTS", 1):
        run_until(sim, lambda: boards(sim)[0].outcomes)
    assert "s out of range, but control.apart_s is 60" in boards(sim)[0].outcomes[0].why


def test_task_that_no_round_can_reach_is_refused():
    # 3 m beyond two links of 3 m: 3.3 s there, 5.6 s back, 5 s to spare, and the stay
    with pytest.raises(InputError, match=r"3.0 m beyond the links .* control.apart_s from 60 to more than 64"):
        unrecorded(outpost([{"name": "watch", "stops": [{"at_m": [9, 0], "stay_s": 50}]}]))


def test_rover_leaves_the_others_for_a_stop_beyond_the_links_and_serves_it():
    tasks = [{"name": "far", "stops": [{"at_m": [6.5, 1]}], "robots": ["bot_1"]}]
    sim = unrecorded(outpost(tasks, radio={"range_m": 3.0}, duration_s=40))
    run_until(sim, lambda: own_report(sim, 1).progress == 1)
    assert sim.state.positions[1, 0] > 6.1
    assert sim.state.status[1].territories


def test_rover_serves_a_stop_within_range_without_a_round():
    tasks = [{"name": "near", "stops": [{"at_m": [1.9, 0.8]}], "robots": ["bot_1"]}]
    sim = unrecorded(outpost(tasks, radio={"range_m": 3.0}, duration_s=40))
    board, due = boards(sim)[0], set()
    run_until(sim, lambda: board.outcomes or due.update(part.due for _, part in board.held.values()))
    assert (due, board.outcomes[0].ending) == ({0}, "done")
