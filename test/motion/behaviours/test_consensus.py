"""The consensus law, term by term."""

import numpy as np
import pytest
from msgspec import Raw
from situations import brief, seen

from swarm_consensus.motion.behaviour import Task
from swarm_consensus.motion.behaviours.consensus import Consensus, ConsensusGains, gains_of
from swarm_consensus.motion.potential import barrier

HERE = np.zeros(2)  # `brief` has a link of 6 m and 0.6 m/s, so the barrier potential acts from 2.91 to 5.82 m


def law(dims=2, informed=0, **options):
    return Consensus(brief(Task("consensus", options=options, informed=informed, altitude=1.0), dims=dims))


def test_a_robot_without_neighbours_or_goal_rests():
    preferred = law()(seen(HERE, np.zeros((0, 2))))
    assert preferred.arrived
    assert not preferred.velocity.any()


def test_coincident_robots_get_a_finite_command():
    assert np.isfinite(law()(seen(HERE, np.zeros((2, 2)))).velocity).all()


def test_beyond_the_potentials_the_law_is_the_gain_times_the_sum_over_the_neighbours():
    places = np.array([[2.0, 0.0], [0.0, 2.5], [-2.0, -2.0]])
    situation = seen(HERE, places, is_neighbour=np.array([True, True, False]))
    assert law(gain=0.1)(situation).velocity == pytest.approx([0.2, 0.25])


def test_a_robot_that_is_no_neighbour_still_repels():
    situation = seen(HERE, np.array([[0.9, 0.0]]), is_neighbour=np.array([False]))
    assert law()(situation).velocity[0] < -0.3
    assert not law(repulsion=0)(situation).velocity.any()


def test_a_vehicle_with_a_command_timeout_keeps_a_standoff_that_lost_frames_do_not_change():
    robot, places = law(gain=0), np.array([[1.6, 0.0]])
    without, steady, shaken = (robot(seen(HERE, places, standoff=each)).velocity[0] for each in (0.0, 0.8, 2.0))
    assert without == 0.0 > steady == shaken


def test_a_link_near_its_limit_outweighs_several_short_ones():
    situation = seen(HERE, np.array([[5.6, 0.0], [-2.5, 0.0], [-2.5, 0.1], [-2.5, -0.1]]))
    assert law()(situation).velocity[0] > 0.0 > law(barrier=0)(situation).velocity[0]


def test_a_link_that_appears_later_gets_its_barrier_only_after_it_has_been_short():
    robot, far, near = law(gain=0), seen(HERE, np.array([[5.5, 0.0]])), seen(HERE, np.array([[2.5, 0.0]]))
    for _ in range(20):  # the first second
        robot(seen(HERE, np.zeros((0, 2))))
    assert [bool(robot(each).velocity.any()) for each in (far, near, far)] == [False, False, True]
    robot(seen(HERE, np.array([[7.0, 0.0]]), is_neighbour=np.array([False])))
    assert not robot(far).velocity.any()


def test_an_informed_robot_heads_for_the_goal_more_slowly_than_the_others_can_follow():
    preferred = law(informed=1)(seen(HERE, np.zeros((0, 2)), goal=np.array([0.0, 4.0])))
    assert preferred.velocity == pytest.approx([0.0, 0.6 * 0.6])


def test_a_drone_holds_its_altitude_above_a_neighbour_on_the_ground():
    assert law(dims=3)(seen(np.array([0.0, 0.0, 1.0]), np.array([[2.0, 0.0, 0.0]]))).velocity[2] == 0.0


def test_the_options_of_another_behaviour_are_ignored():
    assert gains_of({"gain": "high", "barrier": 3, "repulsion": True, "radius_m": 2}, 3) == ConsensusGains(barrier=3.0)


def test_only_the_default_gain_falls_with_the_size_of_the_swarm():
    assert [gains_of({}, robots).gain for robots in (3, 12, 100)] == [0.5, 0.25, 0.06]
    assert gains_of({"gain": 0.5}, 100).gain == 0.5


@pytest.mark.parametrize("share", [0.0, 1.0])
def test_a_follower_takes_the_velocity_that_the_informed_robot_announces_until_that_expires(share):
    nobody, follower = np.zeros((0, 2)), law(informed=1, feedforward=share)
    note = law(informed=1)(seen(HERE, nobody, goal=np.array([0.0, 4.0]), tick=100)).note
    preferred = follower(seen(HERE, nobody, notes=((1, Raw(note)),), tick=101))
    assert (preferred.velocity.tolist(), preferred.arrived) == ([0.0, share * 0.5 * 0.6], False)
    later = follower(seen(HERE, nobody, notes=((2, Raw(preferred.note)),), tick=161))
    assert (later.velocity.any(), later.unreachable, later.note) == (False, "the informed robot", None)


def test_the_stiffness_of_a_barrier_is_the_derivative_of_its_slope():
    slack = np.array([0.1, 0.5, 1.9, 2.5])
    (slope, stiffness), (next_slope, _) = barrier(slack, 2.0, 0.7), barrier(slack + 1e-7, 2.0, 0.7)
    assert stiffness == pytest.approx((slope - next_slope) / 1e-7, rel=1e-4)
    assert np.isfinite(barrier(np.array([0.0, -1.0, np.inf]), 2.0, 0.7)).all()
