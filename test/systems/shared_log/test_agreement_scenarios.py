"""Validation of the replicated log in world files, and the robot configuration derived from it."""

from __future__ import annotations

from typing import Any

import msgspec
import pytest

from swarm_consensus.evaluation.weaker import weaker
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.checks import check
from swarm_consensus.scenario.syntax.form import form_problems
from swarm_consensus.systems.shared_log.configuration import log_config_of


def content(count: int = 5, **parts: Any) -> dict[str, Any]:
    robots = [{"name": f"r_{i + 1}", "vehicle": "rover", "position_m": [i, 0]} for i in range(count)]
    base = {"file_version": 1, "name": "row", "bounds_m": [[-9, -9], [19, 9]], "radio": {"range_m": 18}}
    return base | {"duration_s": 10, "robots": robots, "agreement": {}} | parts


def scenario(count: int = 5, **parts: Any) -> Scenario:
    return msgspec.convert(content(count, **parts), Scenario)


@pytest.mark.parametrize(
    ("count", "voters", "chosen"),
    [
        (1, None, (0,)),
        (2, None, (0,)),
        (4, None, (0, 1, 2)),
        (9, None, (0, 1, 2, 3, 4)),
        (9, ["r_7", "r_2", "r_1"], (0, 1, 6)),
        (5, ["r"], (0, 1, 2, 3, 4)),
    ],
)
def test_choice_of_voters(count: int, voters: list[str] | None, chosen: tuple[int, ...]) -> None:
    world = scenario(count, agreement={"voters": voters})
    assert check(world) == []
    orders = log_config_of(world)
    assert orders is not None
    assert orders.voters == chosen
    config = orders.config(count)
    assert sorted((*config.voters, *config.learners)) == list(range(count))


def test_times_become_ticks_and_a_slow_radio_makes_the_mesh_patient() -> None:
    fast, slow = (
        log_config_of(scenario(radio={"range_m": 8, "delay_s": delay}, agreement={"report_s": 2}))
        for delay in (0.0, 0.2)
    )
    assert fast is not None
    assert slow is not None
    assert (fast.settings.election_ticks, fast.settings.heartbeat_ticks, fast.report) == (30, 8, 40)
    assert slow.mesh.gap == fast.mesh.gap + 8  # 4 ticks there and 4 back
    assert slow.mesh.lifetime > fast.mesh.lifetime


@pytest.mark.parametrize(
    ("parts", "budget"),
    [
        ({}, 8000),
        ({"security": {"seal": "group"}}, 8000),
        ({"security": {}}, 16_000),
        ({"security": {}, "agreement": {"budget_bytes_s": 9000}}, 9000),
    ],
)
def test_signed_messages_have_twice_the_room_unless_somebody_says_otherwise(parts: dict[str, Any], budget: int) -> None:
    orders = log_config_of(scenario(**parts))
    assert orders is not None
    assert orders.mesh.bytes_s == budget


HOT = {"quantity": "heat", "above": 30, "quiet_s": 10}

WRONG = [
    ({"agreement": {"voters": []}}, "agreement.voters is empty, must name at least 1 robot"),
    ({"agreement": {"voters": ["r_9"]}}, "agreement.voters has 'r_9', there is no such robot or group"),
    ({"agreement": {"voters": ["r", "r_2"]}}, "agreement.voters has 'r_2' 2 times, must list each robot once"),
    (
        {"agreement": {"heartbeat_s": 1.0}},
        "agreement has infeasible timing, in ticks of 1/20 s: election_ticks is 30, must be more than 52",
    ),
    ({"agreement": {"clock_drift": 0.4}}, "a lease lasts 12 ticks and is renewed every 20"),
    ({"agreement": {}, "expect": {"resumes_within_s": 2}}, "agreement.report_s is missing"),
    ({"agreement": {"jobs": [{"name": "Tea", "every_s": 5}]}}, "agreement.jobs[0].name is 'Tea', must be up to 32"),
    (
        {"agreement": {"jobs": [{"name": "tea"}]}},
        "agreement.jobs[0] must have exactly one of every_s, schedule and when",
    ),
    (
        {"agreement": {"jobs": [{"name": "tea", "every_s": 5, "when": HOT}]}},
        "agreement.jobs[0] must have exactly one of every_s, schedule and when",
    ),
    ({"agreement": {"jobs": [{"name": "tea", "when": HOT}]}}, "when.quantity is 'heat', which is not in quantities"),
    (
        {
            "agreement": {"jobs": [{"name": "tea", "when": HOT}]},
            "quantities": [{"name": "heat", "source": "position", "law": "average"}],
        },
        "when.quantity is 'heat', a position, must be a scalar",
    ),
    ({"agreement": {"locks": ["Gate"]}}, "agreement.locks[0] is 'Gate', must be up to 32 lower-case letters"),
    ({"agreement": {"locks": ["a", "b", "a"]}}, "agreement.locks[2] is 'a', which agreement.locks[0] already uses"),
    (
        {"agreement": {"replace_s": 2}, "count": 6},
        "agreement.replace_s is 2, must be at least 3 s, two election timeouts",
    ),
    ({"agreement": {"replace_s": 5}}, "agreement.replace_s is given, but all robots vote"),
    (
        {"agreement": {"replace_s": 5}, "count": 6, "expect": {"minority_commits": 0}},
        "expect.minority_commits is evaluated for the initial voters, which agreement.replace_s changes",
    ),
    (
        {"control": {"starts": "anywhere"}, "expect": {"minority_commits": 0}},
        "expect.minority_commits is evaluated for the initial voters, which control.starts: anywhere changes",
    ),
    ({"agreement": None, "expect": {"job_effects": {"tea": 1}}}, "expect.job_effects is given, but agreement"),
    (
        {"agreement": {"jobs": [{"name": "tea", "every_s": 5}]}, "expect": {"job_effects": {"tee": 1}}},
        "expect.job_effects names 'tee', which is not in agreement.jobs; did you mean 'tea'",
    ),
    (
        {
            "agreement": {"jobs": [{"name": "tea", "when": HOT, "expires_s": 9}]},
            "quantities": [{"name": "heat", "source": "altitude", "law": "average"}],
        },
        "agreement.jobs[0].expires_s is 9, but a job with 'when' has no due time to count from; remove it",
    ),
    (
        {
            "agreement": {"jobs": [{"name": "tea", "every_s": 5, "missed": "latest"}]},
            "expect": {"jobs_within_s": 2},
        },
        "expect.jobs_within_s requires every occurrence, but agreement.jobs[0] may skip some",
    ),
    ({"agreement": {}, "expect": {"jobs_within_s": 2}}, "expect.jobs_within_s is given, but agreement.jobs is missing"),
    (
        {"agreement": None, "expect": {"one_log": True}},
        "expect.one_log is given, but agreement is missing: there is no log",
    ),
]


@pytest.mark.parametrize(("parts", "said"), WRONG)
def test_invalid_world_is_reported(parts: dict[str, Any], said: str) -> None:
    (problem,) = check(scenario(**parts))
    assert said in problem


@pytest.mark.parametrize("schedule", ["61 * * * *", "daily", "0 0 31 2 *"])
def test_a_schedule_that_can_not_be_kept_is_reported(schedule: str) -> None:
    pytest.importorskip("croniter")
    (problem,) = check(scenario(agreement={"jobs": [{"name": "tea", "schedule": schedule}]}))
    assert problem.startswith(f"agreement.jobs[0].schedule is invalid: schedule '{schedule}'")


def test_more_than_seven_voters_are_refused() -> None:
    (problem,) = check(scenario(9, agreement={"voters": ["r"]}))
    assert problem == "agreement.voters names 9 robots, must be at most 7; the other robots receive the log as learners"


FORM = [
    ({"budget_bytes_s": 10}, "agreement.budget_bytes_s is 10, must be at least 500"),
    ({"message_bytes": 2000}, "agreement.message_bytes is 2000, must be at most 1000"),
    ({"voter": []}, "agreement.voter is not a known key; did you mean 'voters'?"),
    ({"election_s": 0}, "agreement.election_s is 0, must be greater than 0"),
    ({"clock_drift": 0.5}, "agreement.clock_drift is 0.5, must be at most 0.4"),
    ({"jobs": [{"name": "tea", "every_s": 0}]}, "agreement.jobs[0].every_s is 0, must be at least 1"),
    ({"replace_s": -1}, "agreement.replace_s is -1, must be greater than 0"),
]


@pytest.mark.parametrize(("given", "said"), FORM)
def test_a_field_out_of_its_bound_is_reported(given: dict[str, Any], said: str) -> None:
    assert form_problems(content(agreement=given)) == [said]


def test_crashes_that_lose_the_quorum_cause_a_warning() -> None:
    deaths = [{"robot": f"r_{robot}", "crash_s": robot} for robot in (5, 1, 2)]
    back = {"robot": "r_5", "crash_s": 6, "restart_s": 7}
    voters = {"voters": ["r_1", "r_2", "r_3"]}
    assert weaker(scenario(agreement=voters, faults=deaths)) == (
        "from 5 s on no majority of the 5 robots is running: the survivors will stop",
        "after 2 s the scripted crashes leave no majority of the 3 voters: the log stops committing",
    )
    assert len(weaker(scenario(agreement=voters, faults=[*deaths, back]))) == 1
    assert weaker(scenario(agreement=voters | {"replace_s": 4}, faults=[*deaths, back])) == ()


@pytest.mark.parametrize(
    ("voters", "late", "said"),
    [
        (["r_1", "r_2", "r_3"], {"r_3"}, ("the log starts at 4 s, once 3 of its 3 voters have joined",)),
        (None, {"r_3", "r_5"}, ("the log starts at 4 s, once 4 of its 5 voters have joined",)),
        (None, {"r_3"}, ()),
        (["r_1", "r_2", "r_3"], {"r_5"}, ()),
    ],
)
def test_a_log_that_waits_for_a_voter_is_told(voters: list[str] | None, late: set[str], said: tuple[str, ...]) -> None:
    world = scenario(agreement={"voters": voters})
    robots = [msgspec.structs.replace(each, joins_s=4.0 * (each.name in late)) for each in world.robots]
    assert weaker(msgspec.structs.replace(world, robots=robots)) == said


def test_half_of_the_robots_goes_on_with_the_first_one_and_not_without() -> None:
    deaths = [{"robot": f"r_{robot}", "crash_s": robot} for robot in (3, 4)]
    assert weaker(scenario(4, faults=deaths)) == ()
    assert len(weaker(scenario(2, faults=[{"robot": "r_2", "crash_s": 1}]))) == 1  # alone it stands
    assert len(weaker(scenario(4, agreement=None, faults=[*deaths[:1], {"robot": "r_1", "crash_s": 9}]))) == 1


def test_a_leader_that_dies_takes_the_goal_along() -> None:
    mission, deaths = {"behaviour": "follow", "leader": "r_2", "goal_m": [9, 0]}, [{"robot": "r_2", "crash_s": 3}]
    (note,) = weaker(scenario(mission=mission, faults=deaths))
    assert note == "r_2, the only robot that knows the goal, fails permanently at 3 s"


def test_an_even_number_of_voters_is_told() -> None:
    (note,) = weaker(scenario(agreement={"voters": ["r_1", "r_2", "r_3", "r_4"]}))
    assert note == "4 voters tolerate no more failures than 3 would (1); use an odd number"
    assert weaker(scenario()) == ()


def test_nobody_else_is_known_by_the_name_of_the_executor() -> None:
    jobs = {"jobs": [{"name": "tea", "every_s": 5}]}
    robots = [{"name": "executor", "vehicle": "rover", "position_m": [0, 0]}]
    (problem,) = check(scenario(1, agreement=jobs, robots=robots, security={}))
    assert problem == "robots has 'executor', which is the name of a device's key; choose another name"
    assert check(scenario(1, agreement=jobs, robots=robots)) == []  # nothing is sealed
    assert check(scenario(1, robots=robots, security={})) == []  # there is no such device
