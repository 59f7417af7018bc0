"""Each rule of the shield, in a constructed situation in which nothing else would stop the robot."""

from __future__ import annotations

import math

import numpy as np
import pytest
from peer_frames import echo
from safety.lone_shield import EAST, NORTH, SOUTH, LoneShield

from swarm_consensus.network.frame import Sighting, Sightings
from swarm_consensus.safety.clearances import CLEARANCE
from swarm_consensus.safety.constraints import Constraints
from swarm_consensus.safety.links import keep_linked
from swarm_consensus.safety.obstacles import Prism
from swarm_consensus.safety.rules.scans.people import PeopleLimit
from swarm_consensus.safety.rules.scans.view import ScanView
from swarm_consensus.safety.scan import Scan
from swarm_consensus.safety.separation import keep_apart
from swarm_consensus.safety.shield import STILL
from swarm_consensus.safety.sight import Sight
from swarm_consensus.safety.span import RobotPlace, Span
from swarm_consensus.safety.topology_control import TopologyControl

UNLINKED = {"redundancy": 0}


def test_a_robot_stops_at_the_end_of_its_link():
    robot = LoneShield([[0, 2]], radio={"range_m": 4})
    robot.run(60, SOUTH)
    assert robot.peers.margins.max_length[1] - 0.3 < 2.0 - robot.shield.setpoint[1] <= robot.peers.margins.max_length[1]


@pytest.mark.parametrize(("count", "radio_range"), [(1, 5.843), (2, 3.414)])  # m: 10 * 10^(-7 count / 30)
def test_a_link_through_walls_stays_within_the_range_through_them(count, radio_range):
    walls = [{"polygon_m": [[-8, y], [8, y], [8, y + 0.1], [-8, y + 0.1]]} for y in (0.7, 1.2)[:count]]
    robot = LoneShield([[0, 2]], radio={"range_m": 10, "wall_loss_db": 7}, obstacles=walls)
    robot.run(80, SOUTH)
    assert radio_range - 1.2 < 2.0 - robot.shield.setpoint[1] < radio_range


def test_a_link_that_is_too_long_to_pass_a_wall_keeps_its_line_of_sight():
    wall = {"polygon_m": [[0.8, 3.9], [6, 3.9], [6, 4.1], [0.8, 4.1]]}
    robot = LoneShield([[0, 8]], radio={"range_m": 10, "wall_loss_db": 7}, obstacles=[wall])
    robot.run(50, EAST)
    assert 0.3 < robot.shield.setpoint[0] < 1.6  # from there on, the link would touch the wall's end


def test_a_robot_stops_before_a_mapped_wall():
    robot = LoneShield([], obstacles=[{"polygon_m": [[2, -1], [3, -1], [3, 1], [2, 1]]}])
    robot.run(80, EAST)
    vehicle = robot.config.vehicle
    assert robot.shield.setpoint[0] == pytest.approx(2.0 - vehicle.radius - vehicle.reach - CLEARANCE, abs=1e-3)


@pytest.mark.parametrize(("climb", "limit"), [(1.0, 3.0), (-1.0, 1.0)])
def test_a_drone_stays_in_its_altitude_band(climb, limit):
    robot = LoneShield([], "multirotor", (0, 0, 2), altitude_m=[1.0, 3.0])
    robot.run(60, (0.0, 0.0, climb))
    assert robot.shield.setpoint[2] == pytest.approx(limit - climb * robot.config.vehicle.headroom, abs=1e-3)


def test_a_position_error_widens_the_separation():
    vague = {"vague": {"kind": "rover", "like": "rover", "speed_m_s": 0.4, "localisation_m": [1.0, 0.0]}}
    robot = LoneShield([[0, 4]], "vague", vehicles=vague)
    robot.run(80, NORTH)
    assert 0.0 <= 4.0 - robot.shield.setpoint[1] - (robot.peers.margins.contact[1] + 1.0) < 0.2


@pytest.mark.parametrize("vehicle", ["rover", "jackal"])
def test_uncertainty_covers_the_age_of_a_state_and_the_own_command_timeout(vehicle):
    robot = LoneShield(vehicle=vehicle, control={"max_age_s": 0.5, "lost_after_s": 2})
    robot.run(1)
    robot.run(2, heard=())
    config = robot.config
    assert robot.peers.places.rho[1] >= config.roster[1].speed * (3 * config.period + config.vehicle.silence) - 1e-9


@pytest.mark.parametrize(("redundancy", "ticks"), [(0, 12), (1, 6)])  # lost_after_s, and twice max_age_s with a link
def test_a_robot_that_receives_everybody_stops_when_their_grants_end(redundancy, ticks):
    robot = LoneShield(control={"redundancy": redundancy})
    robot.run(20)
    robot.is_mute = True
    robot.run(ticks - 1)
    assert robot.run(1, EAST) > 0.0
    assert robot.run(3, EAST) == 0.0


def test_a_robot_that_is_not_heard_travels_less_than_its_distance_from_a_neighbour():
    robot = LoneShield([[0, 1], [0, 6]], control=UNLINKED | {"lost_after_s": 4})
    robot.run(60)
    robot.is_mute = True
    assert 0.5 < robot.run(40, SOUTH) <= 0.866 * 1.0


def test_a_robot_whose_lease_has_lapsed_waits_until_the_reports_of_its_silence_have_expired():
    robot = LoneShield(control=UNLINKED)
    length = robot.config.lost_after
    assert robot.run(2 * length, EAST) > 0.0
    robot.run(2 * length, heard=())
    assert robot.run(length - 1, EAST) == 0.0
    assert robot.run(2, EAST) > 0.0


@pytest.mark.parametrize("knows_links", [True, False])
def test_the_region_of_a_lost_robot_is_smaller_only_if_its_last_links_are_known(knows_links):
    """A linked robot stops after twice ``max_age_s``, but it may have released its links in a later epoch."""
    robot = LoneShield(control=UNLINKED)
    config, last = robot.config, 1 if knows_links else 8
    for tick in range(1, 60):
        robot.tick = tick
        if tick == 1:
            robot.hear(2, links=(1,))
        relayed = Sightings((Sighting(2, last, *config.roster[2].home),) * (tick == last))
        robot.hear(1, messages=(echo(3, {2: last} if tick > last + 5 else None, tick), relayed))
        robot.peers.view_from(STILL, tick)
    ticks = (2 * config.max_age if knows_links else config.lost_after) + 2
    assert robot.peers.places.rho[2] == pytest.approx(ticks * config.period * config.roster[2].speed, abs=0.002)


@pytest.mark.parametrize(("late", "counts"), [(1, False), (2, True)])
def test_a_report_of_silence_counts_only_if_it_is_later_than_the_end_of_the_lease(late, counts):
    robot = LoneShield()
    robot.run(1)
    robot.tick += robot.config.lost_after + late
    robot.hear(1, messages=(echo(3, {2: 1}, robot.tick),))
    assert robot.peers.lease.is_stationary(2, robot.tick) == counts


def drone():
    return LoneShield([[0, 8], [2, 8]], "copter_450", (0, 0, 4), altitude_m=[1.5, 8], control={"margin_m": 0.4})


def test_a_drone_that_must_land_without_a_radio_descends_and_stays_in_the_region_that_the_others_assume():
    robot = drone()
    robot.run(1)
    robot.run(2 * robot.config.lost_after, heard=())
    robot.shield.descend(False, 0.0, True)
    longest = 2 * robot.config.max_age * robot.config.period * robot.config.roster[0].speed
    assert 0.0 < robot.run(40, EAST, heard=()) <= min(longest, 0.866 * robot.peers.margins.contact[1])
    assert robot.run(10, (0.0, 0.0, 1.0), heard=()) == 0.0
    assert robot.run(10, (0.0, 0.0, -1.0), heard=()) > 0.5


def test_a_drone_leaves_its_column_only_after_a_quorum_has_heard_a_later_state():
    robot = drone()
    robot.shield.reset((0.0, 0.0, robot.config.roster[0].height), (0.0, 0.0, 4.0), STILL)
    robot.run(1)
    robot.shield.take_over(4.0)
    assert robot.run(2, EAST, heard=()) == 0.0
    assert robot.shield.cut_off is None
    assert robot.run(2, EAST) > 0.0


def seeing(**changes):
    vehicles = {"seeing": {"kind": "rover", "like": "jackal", "scanner": {"range_m": 10, "beams": 360}}}
    control = {"rate_hz": 20, "max_age_s": 1, "lost_after_s": 4}
    return LoneShield([], "seeing", control=control, vehicles=vehicles, **changes)


@pytest.mark.parametrize(("ahead", "age", "moves"), [(5.0, 0, True), (math.nan, 0, False), (5.0, 60, False)])
def test_a_robot_moves_only_into_space_that_valid_beams_of_a_recent_scan_have_shown(ahead, age, moves):
    robot, angles = seeing(), np.linspace(-math.pi, math.pi, 360, endpoint=False)
    scan = Scan(0, 0.0, np.where(np.abs(angles) < 1.0, ahead, 5.0), angle_min=-math.pi, angle_increment=math.tau / 360)
    robot.scans = [scan]
    robot.run(1)
    robot.scans = []
    robot.run(age)
    assert (robot.run(5, EAST) > 0.01) == moves


def view_of_a_round_room(config, radius, beams):
    scan = Scan(0, 0.0, np.full(beams, radius), angle_increment=math.tau / beams)
    return ScanView(scan, config.vehicle.scanners[0], 20.0, [], [])


def test_a_scan_frees_no_space_in_which_the_thinnest_obstacle_fits_between_two_beams():
    config, beams = seeing().config, 60
    view = view_of_a_round_room(config, 8.0, beams)
    assert 0.0 < np.hypot(list(view.xs), list(view.ys)).max() <= config.vehicle.scanners[0].thinnest * beams / math.tau


@pytest.mark.parametrize("age", [0.2, 0.4])
def test_the_speed_among_people_lets_the_robot_slow_down_before_one_arrives(age):
    walk, contact, room, clearance = 1.6, 0.3, 3.2, 0.6
    config = seeing(people={"walking_speed_m_s": walk, "contact_speed_m_s": contact}).config
    limit, vehicle = PeopleLimit(config, config.people), config.vehicle
    limit.update([view_of_a_round_room(config, room, 720)], RobotPlace(0.0, 0.0, 0.0), age, clearance)
    speed, ahead = limit.speed, config.period + vehicle.silence
    slowing = (vehicle.lag + config.period) * math.log(speed / contact) + (speed - contact) / vehicle.braking
    assert speed > contact
    assert walk * (age + ahead + slowing) + speed * ahead <= room - clearance  # the inequality of S12


@pytest.mark.parametrize(("rho", "is_free"), [(0.0, True), (1.5, False)])
def test_old_data_ends_the_freedom_to_approach_a_robot_and_to_leave_it(rho, is_free):
    """The other robot was 3 m to the east: 1 m beyond the separation, and 1 m within the link's length."""
    span = Span(RobotPlace(0.0, 0.0, 0.0), RobotPlace(3.0, 0.0, 0.0))
    span.measure()
    apart, linked = Constraints(2, 1.0), Constraints(2, 1.0)
    keep_apart(apart, span, 2.0, rho, 3.0, None)
    keep_linked(linked, span, 4.0, rho, 0.1, 3.0, None)
    assert (apart.along(0.5, 0.0, 0.0).x, linked.along(-0.5, 0.0, 0.0).x) == ((0.5, -0.5) if is_free else (0.0, 0.0))


def test_a_robot_that_is_too_near_a_segment_approaches_neither_of_its_ends():
    other, into = RobotPlace(-1.0, 0.5, 0.0), Constraints(2, 1.0)
    other.trails = True
    other.trail(1.0, 0.5, 0.0)
    span = Span(RobotPlace(0.0, 0.0, 0.0), other)
    span.measure()
    keep_apart(into, span, 1.0, 0.0, 3.0, None)
    assert [into.along(x, -0.1, 0.0).y for x in (-0.5, 0.0, 0.5)] == pytest.approx([0.0, -0.1, 0.0])


@pytest.mark.parametrize(("rho", "tail", "is_free"), [(0.0, 0.0, True), (2.0, 0.0, False), (0.0, 1.25, False)])
def test_a_robot_does_not_move_towards_a_wall_that_a_possible_link_touches(rho, tail, is_free):
    """The link runs north, 0.8 m west of a wall's end. The other robot, or its tail, may be farther east."""
    sight, into = Sight([Prism(np.array([[0.8, 3.9], [6, 3.9], [6, 4.1], [0.8, 4.1]]), 5.0)]), Constraints(2, 1.0)
    own, others = np.zeros(3), np.array([[0.0, 8.0, 0.0]])
    tails = (own, np.array([[tail, 8.0, 0.0]])) if tail else None
    if found := sight.limits(own, others, np.array([rho]), np.array([0.2]), 1.0, 0.1, 3.0, 2, tails):
        found[0].add_to(into, [None] * len(found[1]))
    assert (into.along(0.1, 0.0, 0.0).x > 0.05) == is_free


@pytest.mark.parametrize("is_current", [True, False])
def test_a_link_is_released_only_on_the_report_of_this_epoch(is_current):
    """Robot 2 is the witness for the long link to robot 1, if it holds its own link to that robot."""
    topology, far = TopologyControl(0, np.full(3, 5.0), 10, 1, [1, 2]), np.full(3, np.inf)
    topology.turn(10, np.zeros(3), far, ())
    topology.note_links(1, 10, frozenset({0, 2}), (4000, 0, 0))
    topology.note_links(2, 10, frozenset({0}), (2000, 1000, 0))
    topology.note_links(2, 11 if is_current else 9, frozenset({0, 1}), None)
    topology.turn(20, np.zeros(3), far, ())
    assert list(topology.maintained) == ([2] if is_current else [1, 2])
