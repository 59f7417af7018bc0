"""S19 by itself: only the gate stands between hostile commands and true vehicles, so no other margin hides a fault."""

import cmath
import json
import math
from random import Random

import numpy as np
import pytest
import shapely
from experiments.rectangles import AMR
from scanning_fleet import JACKAL, scanning
from two_halls import box

from swarm_consensus.safety.filter import SafetyFilter
from swarm_consensus.safety.gate import CommandGate
from swarm_consensus.safety.peer_table import PeerTable
from swarm_consensus.safety.rule import Measurement
from swarm_consensus.safety.rules import add_needed_rules
from swarm_consensus.safety.rules.rovers.teammate_rule import TeammateRule
from swarm_consensus.safety.rules.rovers.teammates.floor import GAP, TeammateFloor
from swarm_consensus.safety.rules.rovers.teammates.hiding_places import HidingPlaces, may_be_cleared
from swarm_consensus.safety.rules.rovers.teammates.path_length import PathLength
from swarm_consensus.safety.rules.scans.rule import ScanRule
from swarm_consensus.safety.scan import Scan
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.simulation.physics.inertia import RoverResponse
from swarm_consensus.simulation.rays import Fan, Outlines

PERIOD, STEP, RADIUS = 0.1, 0.005, 0.333  # s, s, m
HEAVY = JACKAL | {"speed_m_s": 2.0, "braking_m_s2": 1.0, "tracking_m": 0.35, "creep_tracking_m": 0.05, "silence_s": 1.0}
HEAVY |= {"scanner": {"range_m": 20, "thinnest_m": 0.4, "error_m": 0.05}}
NIMBLE = HEAVY | {"braking_m_s2": 20.0, "lag_s": 0.03, "silence_s": 0.0}
SMALL = JACKAL | {"speed_m_s": 1.0, "tracking_m": 0.2, "radius_m": 0.2}
SMALL |= {"scanner": {"range_m": 6, "rate_hz": 5, "error_m": 0.01, "noise_std_m": 0}}


class GatedRover:
    """A vehicle without a radio that is told to drive through the origin at full speed."""

    def __init__(self, config, walls):
        self.config, self.walls = config, walls
        self.peers = PeerTable(config, 0)
        self.filter = SafetyFilter(config, self.peers)
        add_needed_rules(self.filter)
        self.scans, self.rule = self.filter.get(ScanRule), self.filter.get(TeammateRule)
        self.gate = CommandGate(config, [self.rule])
        self.response = RoverResponse(config.vehicle, STEP)
        self.position = complex(*config.start[:2])
        self.heading = cmath.phase(-self.position)
        self.command = self.expires = 0.0
        self.error = 0j  # m, of its odometry
        self.ahead = 0.0  # s, of its scanner's clock

    def tick(self, tick, other, scans=True):
        seen = self.position + self.error
        fan, here = Fan(self.position, -math.pi, math.tau / 360, 360), (seen.real, seen.imag, 0.125)
        if self.walls:
            Outlines(self.walls).add_to(fan, 20.0, np.ones(len(self.walls), dtype=bool))
        fan.add_discs(np.array([other]), np.array([RADIUS]))
        self.peers.view_from(here, tick, here)
        scan = Scan(0, PERIOD * tick + self.ahead, fan.ranges, here, 0.0, -math.pi, math.tau / 360)
        self.see(tick, [scan] * scans, self.response.velocity[0])
        self.gate.open(tick)
        self.command = 5.0 * self.gate.let_through((5.0, 0.0, 0.0), 0.0, tick)
        self.expires = PERIOD * (tick + 1) + self.config.vehicle.silence

    def see(self, tick, scans, speed):
        vehicle = Measurement(tick, None)
        vehicle.scans, vehicle.forward = scans, speed
        self.scans.observe(vehicle)
        self.rule.observe(vehicle)

    def advance(self, time):
        way, _ = self.response.advance(self.command * (time < self.expires - 1e-9), 0.0)
        self.position += cmath.rect(way, self.heading)


def rovers(starts, vehicles=(HEAVY, HEAVY), walls=(), known=True, **keys):
    robots = [{"name": f"r{i}", "vehicle": f"v{i}", "position_m": start} for i, start in enumerate(starts)]
    world = scanning(starts, robots=robots, vehicles={f"v{i}": each for i, each in enumerate(vehicles)})
    world |= {"bounds_m": [[-30, -30], [30, 30]], "obstacles": [{"polygon_m": each, "known": known} for each in walls]}
    scenario = parse(json.dumps(world | keys), "encounter")
    return [
        GatedRover(each, list(walls)) for each in agent_configs(scenario, place(scenario, np.random.default_rng(0)))
    ]


def least_gap(pair, ticks, fails=(math.inf, math.inf), blind=math.inf):
    """Return the least distance between the bodies, m. Nodes fail, and scans end, at these ticks."""
    least = math.inf
    for tick in range(ticks):
        for rover, other, end in zip(pair, pair[::-1], fails, strict=True):
            if tick < end:
                rover.tick(tick, other.position, tick < blind)
        for step in range(round(PERIOD / STEP)):
            for rover in pair:
                rover.advance(PERIOD * tick + STEP * step)
            least = min(least, abs(pair[0].position - pair[1].position) - 2.0 * RADIUS)
    return least


def test_robots_that_drive_at_each_other_come_close_without_touching():
    assert 0.0 < least_gap(rovers([[-2, 0], [2, 0]], (JACKAL, JACKAL)), 70) < 0.3


def test_both_nodes_may_fail_at_full_speed():
    assert least_gap(rovers([[-7, 0], [7, 0]]), 80, fails=(28, 28)) > 0.0


def test_a_nimble_robot_leaves_room_for_a_heavy_one_that_coasts_on_an_old_scan():
    assert least_gap(rovers([[-2, 0], [2, 0]], (HEAVY, NIMBLE)), 40, fails=(5, math.inf)) > 0.0


def test_robots_meet_at_a_blind_corner_without_touching():
    assert 0.0 < least_gap(rovers([[-4, 0], [0, -4]], walls=[box(-30, -30, -0.55, -0.55)]), 150) < 1.0


def test_a_robot_that_has_just_driven_far_waits_for_a_teammate_that_may_act_on_an_older_scan():
    rover, _ = rovers([[-9, 0], [9, 0]], (NIMBLE, HEAVY))
    for tick in range(10):  # its odometry measures no speed
        rover.tick(tick, 20 + 0j)
    assert rover.command > NIMBLE["speed_m_s"]
    for tick in range(10, 15):
        rover.tick(tick, rover.position + 2.0 * RADIUS + 1.0)  # over 2 m in the window, and 2 / k > 1
    assert rover.command == 0.0


def test_a_sweep_that_is_too_slow_to_clear_any_place_does_not_lift_the_limit():
    slow = HEAVY | {"scanner": HEAVY["scanner"] | {"rate_hz": 1, "timeout_s": 2}}
    rover, _ = rovers([[-2, 0], [2, 0]], (slow, slow), [box(-30, side * 0.6, 30, side * 0.9) for side in (-1, 1)])
    rover.tick(0, rover.position + 2.0 * RADIUS + 0.2)
    rover.rule._set_limits(is_located=False, creeps=False, off_floor=0.0)
    assert rover.rule.path.steady_length(rover.rule.limit, 0.0) < 0.2 / (1.0 + rover.config.teammates.ratio)


def test_an_old_scan_allows_no_command():
    pair = rovers([[-9, 0], [9, 0]])
    least_gap(pair, 7, blind=2)
    assert [rover.command for rover in pair] == [0.0, 0.0]


def test_a_scan_from_a_clock_that_is_ahead_counts_as_new_and_no_newer():
    def age(ahead):
        rover, _ = rovers([[-1, 0], [1, 0]], (NIMBLE, NIMBLE))
        rover.ahead = ahead
        rover.tick(0, rover.position + 2.0 * RADIUS + 0.5)
        return rover.rule._age

    assert age(0.0) > age(1.9 * PERIOD) >= 0.0


def test_a_robot_that_stands_takes_its_share_of_the_gap():
    rover, other = rovers([[-1, 0], [1, 0]], (JACKAL, JACKAL))
    rover.tick(0, other.position)
    share = (2.0 - 2.0 * RADIUS) / (1.0 + rover.config.teammates.ratio)
    assert 0.85 * share < rover.rule.path.steady_length(rover.command, 0.0) < share


@pytest.mark.parametrize(
    ("known", "people", "beside", "pace"),
    [
        (True, {}, 0.0, (0.85, 1.2)),  # the speed limit
        (False, {}, 0.0, (0.05, 0.1)),  # a third of the gap to the wall, per second
        (False, None, 0.0, (0.4, 0.6)),  # the same for 1.7 m, up to which the beams resolve the wall
        (True, None, 0.17, (0.0, 0.03)),  # teammates could take it for a part of the wall
    ],
)
def test_a_wall_hides_no_teammate_if_it_is_mapped_or_has_no_gap(known, people, beside, pace):
    walls = [box(-30, side * 0.6, 30, side * 0.75) for side in (-1, 1)]
    rover, other = rovers([[-9, 0], [9, 0]], (JACKAL, JACKAL), walls, known, people=people)
    rover.error = -1j * beside
    rover.position -= rover.error
    rover.tick(0, other.position)
    assert pace[0] < rover.rule.pace < pace[1]


def test_a_teammate_beside_an_unmapped_wall_is_no_part_of_it():
    rover, _ = rovers([[0, 1], [9, 1]], (JACKAL, JACKAL), [box(-30, -1, 30, 0)], known=False)
    for tick, x in enumerate(np.linspace(0.7, 2.0, 14)):
        other = complex(x, RADIUS + GAP)
        rover.tick(tick, other)
        assert rover.rule.nearest.gap <= abs(other - rover.position) - 2.0 * RADIUS


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize("seed", range(100))
def test_no_failure_of_nodes_or_scans_leads_to_a_contact(seed):
    rng = Random(seed)
    first, second = rng.uniform(1.0, 5.0), rng.uniform(1.0, 5.0)
    start, walls = rng.choice([([second, 0], []), ([0, -second], []), ([0, -second], [box(-30, -30, -0.55, -0.55)])])
    pair = rovers([[-first, 0], start], rng.choices([JACKAL, HEAVY, NIMBLE, NIMBLE], k=2), walls, rng.random() < 0.5)
    assert least_gap(pair, 70, (rng.randrange(5, 40), rng.randrange(5, 90)), rng.randrange(10, 150)) > 0.0


def test_the_gap_never_exceeds_the_way_to_a_teammate_behind_a_corner():
    rng, wall = np.random.default_rng(0), box(-30, -30, 0, 0)
    rover, _ = rovers([[-4, 1], [1, -4]], (JACKAL, JACKAL), [wall])
    ratios = []
    for tick in range(60):
        rover.position = complex(-rng.uniform(0.0, 1.2), rng.uniform(0.46, 0.7))
        other = complex(rng.uniform(RADIUS, 0.45), -rng.uniform(0.4, 1.3))
        rover.tick(tick, other)
        line = shapely.LineString([(rover.position.real, rover.position.imag), (other.real, other.imag)])
        way = abs(rover.position) + abs(other) if line.intersects(shapely.Polygon(wall)) else line.length
        ratios.append(rover.rule.nearest.gap / (way - 2.0 * RADIUS))
    assert 0.7 < max(ratios) <= 1.0


def sweep_past(rover, tick, start, velocity, is_timed, order):
    """Scan a teammate that moves during the sweep. Return its greatest distance, m; all are relative to the rover."""
    angles, times = np.linspace(-math.pi, math.pi, 360, endpoint=False), np.linspace(0.0, 0.2, 360)[::order]
    centres = (start + velocity * times) * np.exp(-1j * angles)  # along and across each beam
    is_hit = (centres.real > 0.0) & (abs(centres.imag) < SMALL["radius_m"])
    ranges = np.where(is_hit, centres.real - np.sqrt(abs(SMALL["radius_m"] ** 2 - centres.imag**2)), math.inf)
    stamp, step = (times[0], times[1] - times[0]) if is_timed else (0.1, 0.0)
    here = (rover.position.real, rover.position.imag, 0.125)
    scan = Scan(0, PERIOD * tick - 0.2 + stamp, ranges, here, 0.0, -math.pi, math.tau / 360, time_increment=step)
    rover.peers.view_from(here, tick, here)
    rover.see(tick, [scan], 0.0)
    return abs(centres).max()


@pytest.mark.parametrize("is_timed", [True, False])
def test_the_gap_allows_for_a_teammate_that_moves_during_the_sweep_and_crosses_its_seam(is_timed):
    rng, (rover, _) = Random(0), rovers([[-9, 0], [9, 0]], (SMALL, SMALL))
    for tick in range(4, 240, 4):
        middle = cmath.rect(rng.uniform(0.75, 1.2), rng.gauss(math.pi, rng.choice([0.1, 2.0])))
        velocity = cmath.rect(1.3, cmath.phase(middle) + rng.gauss(0.5 * math.pi, 0.5))
        farthest = sweep_past(rover, tick, middle - 0.1 * velocity, velocity, is_timed, rng.choice([1, -1]))
        assert rover.rule.nearest.gap <= farthest - 2.0 * SMALL["radius_m"]


@pytest.mark.parametrize(("x", "hides"), [(-8.2, False), (-9.9, True)])
def test_a_thin_post_can_be_a_teammate_only_at_the_seam_of_the_sweep(x, hides):
    rover, other = rovers([[-9, 0], [9, 9]], (SMALL, SMALL), [box(x, -0.05, x + 0.1, 0.05)], known=False)
    rover.tick(0, other.position)
    assert (rover.rule.nearest.gap < 0.8 - SMALL["radius_m"]) == hides


def test_a_robot_outside_the_fence_does_not_move_where_teammates_expect_none():
    rover, other = rovers([[-9, 0], [9, 0]])
    rover.position = -31 + 0j
    rover.tick(0, other.position)
    assert rover.command == 0.0


@pytest.mark.parametrize("vehicle", [JACKAL, HEAVY, NIMBLE])
def test_commands_alone_bound_the_path_and_the_time_to_rest(vehicle):
    rng, config = np.random.default_rng(0), rovers([[-9, 0], [9, 0]], (vehicle, vehicle))[0].config
    model, steps = config.vehicle, round(PERIOD / STEP)
    for _ in range(30):
        path, response, driven = PathLength(model, PERIOD, 9.0), RoverResponse(model, STEP), []
        commands = (model.speed * rng.choice([-1.3, 0.0, 0.2, 1.3], 4)).repeat(rng.integers(1, 20, 4))
        for tick, command in enumerate(commands):
            path.observe(PERIOD * tick, 0.0)
            path.note(command)
            driven.append(sum(abs(response.advance(command, 0.0)[0]) for _ in range(steps)))
        path.observe(PERIOD * len(commands), 0.0)
        assert all(sum(driven[tick:]) <= path.since(PERIOD * tick) + 1e-6 for tick in range(len(commands)))
        length = rng.uniform(0.0, 5.0)
        last, held = min(path.fastest_command(length), 1.3 * model.speed), round((PERIOD + model.silence) / STEP)
        rest = [abs(response.advance(last * (step < held), 0.0)[0]) for step in range(1600)]
        assert not last or sum(rest) <= length + 1e-6
        assert sum(rest[round((config.teammates.window - 0.4) / STEP) :]) <= 0.005  # a sweep may be 0.4 s old


def test_a_rectangle_may_hide_in_a_door_that_its_circle_does_not_fit():
    jambs = [box(-0.1, 0.5, 0.1, 30), box(-0.1, -30, 0.1, -0.5)]
    rover, _ = rovers([[-3, 0], [3, 0]], (AMR | {"speed_m_s": 1.0},) * 2, jambs)
    model = rover.config.teammates
    (floor,) = TeammateFloor(rover.config, model).by_shape([], 5.0).values()
    assert [bool(shapely.contains_xy(floor, *point)) for point in ((0.0, 0.15), (0.45, 3.0))] == [True, False]


def scanned_hall(seed):
    """Return a rover that has scanned two mapped walls, a mapped rack and a teammate."""
    rng = np.random.default_rng(seed)
    walls = [box(-9, -2.2, 9, -2), box(-9, 2.5, 9, 2.7), box(2, -2, 3, rng.uniform(-1.5, 1.0))]
    rover = rovers([[rng.uniform(-4, 0), rng.uniform(-0.5, 1.0)], [20, 20]], walls=walls)[0]
    rover.tick(0, complex(rng.uniform(-8, -5), rng.uniform(-1, 1)))
    return rover.rule, rover.config.vehicle, rover.scans.perception.views


@pytest.mark.parametrize("seed", range(4))
def test_leaving_out_what_lies_beyond_the_floor_does_not_change_the_gap(seed):
    rule, vehicle, views = scanned_hall(seed)
    (shape,), floor = rule._model.shapes, rule._floor
    places, outline = HidingPlaces(views, vehicle, 0.5, 9.0), shapely.Point(views[0].position[:2]).buffer(2.5)
    assert shapely.get_num_coordinates(places._free) > 60  # fewer corners are not clipped
    mapped = floor.by_shape((), 9.0)[shape]
    assert places.nearest(shape, mapped, outline, floor.covered[shape]) == pytest.approx(
        places.nearest(shape, mapped, outline)
    )


def test_the_quick_test_of_visibility_admits_every_disc_that_the_scans_have_cleared():
    rule, vehicle, views = scanned_hall(0)
    (shape,), rng = rule._model.shapes, np.random.default_rng(0)
    cleared, outcomes = HidingPlaces(views, vehicle, 0.0, 9.0).cleared(shape, [(0j, 20.0)]), set()
    for x, y, radius in rng.uniform((-9, -3, 0.01), (9, 3.5, 0.6), (200, 3)):
        is_cleared = cleared.contains(shapely.Point(x, y).buffer(radius, quad_segs=4))
        outcomes.add((is_cleared, may_be_cleared(views, vehicle, shape, [(complex(x, y), radius)])))
    assert {(True, True), (False, False)} <= outcomes
    assert (True, False) not in outcomes
