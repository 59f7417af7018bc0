"""A teammate's view frees its body and its shadow of people, and never more than it has seen."""

import cmath
import json
import math
from dataclasses import replace

import msgspec
import numpy as np
import pytest
from experiments import people as experiment
from lone_robot import lone_world
from msgspec import Raw

from swarm_consensus.network.frame import message_in
from swarm_consensus.run.experiment import make_engine
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.run.options import Options
from swarm_consensus.safety.rules.scans.perception import Perception
from swarm_consensus.safety.rules.scans.shared_views import SharedViews
from swarm_consensus.safety.scan import Scan
from swarm_consensus.safety.span import RobotPlace
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.simulation.rays import Fan

RADIUS, ERROR, WALK, CREEP = 0.333, 0.1, 1.6, 0.285  # m, m, m/s, m/s
CLEARANCE = RADIUS + ERROR + 0.02  # m
MATE = 2.0 + 0j  # m


def configured(like="jackal", **scanner):
    scenario = parse(json.dumps(lone_world(like, scanner, people=experiment.PEOPLE)), "lone")
    loop = TickLoop(make_engine(Options(world=scenario, physics="kinematic"), scenario))
    loop.begin()
    return loop.agents[0].config


@pytest.fixture(scope="module")
def config():
    return configured()


class Observer:
    """A robot that has taken one scan of discs, each a centre and a radius, with a position error; m."""

    def __init__(self, config, place, discs, tick=20, error=0j, invalid=()):
        fan, believed = Fan(place, -math.pi, math.tau / 360, 360), place + error
        fan.add_discs(*map(np.array, zip(*discs, strict=True)))
        ranges = fan.ranges
        ranges[list(invalid)] = math.nan
        scan = Scan(0, tick / 20, ranges, (believed.real, believed.imag, 0.1), 0.0, -math.pi, math.tau / 360)
        self.perception, self.own = Perception(config, 1.0), RobotPlace(believed.real, believed.imag, 0.1)
        self.perception.update(self.perception.receive(tick, [scan]), self.own, CLEARANCE, 0.0)
        self.shared = self.perception.people.shared

    def words(self):
        return [message_in(each).words for each in self.shared.note(2.0)]

    def speed(self, *notes):
        for sender, words in enumerate(notes):
            self.shared.hear(sender, words)
        self.perception.update((), self.own, CLEARANCE, 0.0)
        return self.perception.people.speed


def speed_beside(config, mine=(), theirs=(), tick=19, sender=None):
    """Return the speed limit 2 m from a teammate, with further discs in each robot's scan."""
    mate = Observer(sender or config, MATE, [(0j, RADIUS), *theirs], tick)
    return Observer(config, 0j, [(MATE, RADIUS), *mine]).speed(*mate.words())


def test_a_teammate_slows_the_robot_only_until_its_view_arrives(config):
    assert Observer(config, 0j, [(MATE, RADIUS)]).speed() < 0.35
    assert speed_beside(config) == 1.0


@pytest.mark.parametrize("angle", np.linspace(0.0, math.tau, 8, endpoint=False))
def test_a_leg_that_touches_the_teammate_slows_the_robot(config, angle):
    leg = [(MATE + cmath.rect(RADIUS + 0.04, angle), 0.04)]
    assert speed_beside(config, leg, leg) < 0.55  # the limit at 2.3 m is 0.6 m/s


@pytest.mark.parametrize("middle", [0, 90])
def test_a_person_who_absorbs_the_beams_slows_the_robot_also_where_the_sweep_begins(config, middle):
    assert Observer(config, 0j, [(9.0 + 0j, RADIUS)], invalid=range(middle - 10, middle + 10)).speed() == CREEP


def test_an_old_view_frees_nothing(config):
    assert speed_beside(config, tick=2) < 0.35


@pytest.mark.parametrize(
    "keys", [{"field_of_view_rad": 4.71}, {"min_range_m": 0.5}, {"like": "crazyflie"}], ids=["blind", "near", "drone"]
)
def test_a_scanner_that_could_miss_a_person_beside_its_robot_shares_nothing(keys):
    assert Observer(configured(**keys), MATE, [(0j, RADIUS)]).words() == []


def test_a_view_is_withdrawn_with_the_scans(config):
    mate = Observer(config, MATE, [(0j, RADIUS)])
    assert mate.words()
    assert mate.shared.note(10.0) == ()  # nobody is near enough to need it
    mate.perception.forget()
    assert mate.words() == []


@pytest.mark.parametrize(
    ("field", "value"),
    [(0, math.nan), (0, 1e15), (0, -5.0), (1, math.nan), (2, math.inf), (3, -9.0), (3, 1e7), (4, b""), (4, bytes(90))],
)
def test_a_malformed_view_frees_nothing(config, field, value):
    (words,) = Observer(config, MATE, [(0j, RADIUS)]).words()
    fields = msgspec.msgpack.decode(words)
    fields[field] = value
    assert Observer(config, 0j, [(MATE, RADIUS)]).speed(Raw(msgspec.msgpack.encode(fields)), Raw(b"\xc1")) < 0.35


def overestimates(config, seed):
    """Return by how much the robot overestimates the distance to a person who walks up the teammate's shadow, m."""
    rng = np.random.default_rng(seed)
    mate, ticks, leg = cmath.rect(rng.uniform(1.5, 2.2), rng.uniform(0, math.tau)), int(rng.integers(-2, 7)), 0.04
    person = mate + cmath.rect(rng.uniform(0.4, 1.2), cmath.phase(mate) + rng.uniform(-0.15, 0.15))
    before = person + cmath.rect(WALK * abs(ticks) / 20, cmath.phase(mate))
    error = cmath.rect(ERROR, cmath.phase(mate) + rng.uniform(-1, 1))
    sender = Observer(config, mate, [(0j, RADIUS), (before, leg)], 20 - ticks, error)
    robot = Observer(config, 0j, [(mate, RADIUS), (person, leg)], 20, -error)
    robot.speed(*sender.words())
    return robot.shared.nearest_entry(robot.shared.own[0], robot.own) - (abs(person) - leg)


@pytest.mark.slow
def test_a_hidden_person_is_never_nearer_than_the_shared_views_allow(config, monkeypatch):
    found = [overestimates(config, seed) for seed in range(40)]
    assert -0.3 < max(found) <= 0.0
    monkeypatch.setattr(SharedViews, "_margin", lambda *_: 0.0)
    assert max(overestimates(config, seed) for seed in range(10)) > 0.3


@pytest.mark.release
def test_a_person_from_behind_a_teammate_meets_a_slow_robot():
    attacks = [experiment.attack(seed) for seed in range(6)]
    assert not [each for each in attacks if each.contact > experiment.TOUCH or each.slack < 0.0]
    assert any(each.top > 0.9 and each.contact >= 0.0 for each in attacks)  # a fast robot has been reached


@pytest.mark.release
def test_a_robot_that_ignores_teammates_and_their_shadows_hits_that_person():
    assert any(experiment.attack(seed, mutant=True).contact > experiment.TOUCH for seed in range(0, 200, 2))


@pytest.mark.release
def test_teammates_cost_little_speed_on_an_open_site():
    free, limited = (
        experiment.mean_speed(experiment.Fleet("open", 3, "360"), 0, people, 12.0) for people in (False, True)
    )
    assert limited > 0.9 * free > 0.5


def test_a_scanner_whose_minimum_range_ends_at_the_body_shares_its_view(config):
    scanner = replace(config.vehicle.scanners[0], position=(0.0, 0.0), min_range=config.vehicle.radius)
    sender = replace(config, vehicle=replace(config.vehicle, scanners=(scanner,)))
    assert speed_beside(config, sender=sender) == 1.0
