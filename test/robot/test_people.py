"""Passive safety: the robot is slow by the time that a walking person reaches it."""

import numpy as np
import pytest
from lone_robot import block, lone_world, run_alone
from user_program import twist

PEOPLE = {"walking_speed_m_s": 1.6, "contact_speed_m_s": 0.3}
RADIUS, LEG = 0.333, 0.06  # m
FAR = {"behaviour": "go_to", "goal_m": [25, 0]}


def speed_at_contact(starts, silent=False, commanded=False, **sections):
    """Drive past a mapped box, from behind which a person walks into the lane and at the robot, at `starts` s."""
    path = np.array([[6.2, 1.4], [6.2, 0.0], [-3.0, 0.0]])
    walker = {"path_m": path.tolist(), "speed_m_s": 1.6, "from_s": starts, "radius_m": LEG}
    mission = {"behaviour": "external"} if commanded else FAR
    world = lone_world(
        scanner={"timeout_s": 10, "range_m": 20},
        vehicle={"silence_s": 0.1},
        robot={"sensors": {"scan_outages": [{"from_s": starts, "until_s": 99}] * silent}},
        obstacles=[block(4, 1.2, 6, 3, known=True)],
        pedestrians=[walker],
        mission=mission,
        duration_s=starts + 5,
        **sections,
    )

    def touches(engine):
        walked = 1.6 * max(engine.time - starts, 0.0)
        person = [np.interp(walked, [0.0, 1.4, 10.6], path[:, axis]) for axis in (0, 1)]
        return np.hypot(*(engine.truth.position[0, :2] - person)) < RADIUS + LEG

    def command(given, _):
        given.external = twist(0.8)

    run = run_alone(world, command if commanded else None, until=touches)
    assert run.speeds.max() > 0.7
    return run.speeds[-2:].max() if len(run.speeds) < 20 * (starts + 5) else 0.0


@pytest.mark.release
@pytest.mark.parametrize(("silent", "commanded"), [(False, False), (True, False), (False, True), (True, True)])
def test_a_person_from_behind_a_corner_meets_a_slow_robot(silent, commanded):
    speeds = [speed_at_contact(starts, silent, commanded, people=PEOPLE) for starts in (4.0, 5.5, 7.0)]
    assert 0.0 < max(speeds) <= 0.3


@pytest.mark.release
def test_without_the_section_the_same_person_meets_a_fast_robot():
    assert max(speed_at_contact(starts, commanded=True) for starts in (5.5, 7.0)) > 0.5


@pytest.mark.slow
@pytest.mark.parametrize(("known", "least", "most"), [(True, 0.9, 1.1), (False, 0.2, 0.3)])
def test_walls_slow_the_robot_only_if_the_map_does_not_explain_them(known, least, most):
    aisle = [block(-8, 0.9, 20, 1.2, known), block(-8, -1.2, 20, -0.9, known)]
    run = run_alone(lone_world(obstacles=aisle, people=PEOPLE, mission=FAR, duration_s=5))
    assert least < run.speeds[60:].min() <= run.speeds[60:].max() < most
    assert ("people" in run.statuses[-1].active) != known


@pytest.mark.release
def test_a_person_who_stands_at_a_mapped_wall_slows_the_robot():
    aisle = [block(-8, 0.9, 20, 1.2, True), block(-8, -1.2, 20, -0.9, True)]
    person = {"path_m": [[5, 0.78], [6, 0.78]], "from_s": 99, "radius_m": 0.1}
    run = run_alone(lone_world(obstacles=aisle, pedestrians=[person], people=PEOPLE, mission=FAR))
    assert run.speeds.max() > 0.8
    assert run.speeds[np.abs(run.places[:, 0] - 4.5).argmin()] <= 0.3


@pytest.mark.slow
def test_the_robot_does_not_overshoot_its_goal():
    run = run_alone(lone_world(people=PEOPLE, vehicle={"silence_s": 0.1}))
    assert run.speeds.max() > 0.9
    assert 5.9 < run.places[:, 0].max() < 6.05
