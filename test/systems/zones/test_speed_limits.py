"""No body is faster than a zone allows, whoever drives, and plans count the time."""

import math
from dataclasses import replace
from itertools import product
from random import Random
from types import SimpleNamespace

import numpy as np
import pytest
from engines import BULLET, MUJOCO
from gate_rules import OnlyCommands
from two_halls import arrive, box, halls, judged, report, until

from swarm_consensus import Simulation
from swarm_consensus.safety.config import Zone
from swarm_consensus.safety.gate import CommandGate
from swarm_consensus.safety.rules.rovers.body.momentum import Momentum
from swarm_consensus.safety.rules.rovers.speed_limits import NearLimit, SpeedLimits
from swarm_consensus.safety.rules.rovers.zone_rule import ZoneRule
from swarm_consensus.safety.rules.rovers.zones import ZoneMap
from swarm_consensus.safety.span import RobotPlace
from swarm_consensus.safety.vehicle import RESERVE, VehicleModel
from swarm_consensus.simulation.physics.inertia import RoverResponse

PERIOD, STEP = 0.1, 0.01  # s
SLOW = {"name": "slow", "polygon_m": box(0, -5, 2, 5), "speed_m_s": 0.25}
HEAVY = {"kind": "rover", "like": "jackal", "speed_m_s": 2.0, "lag_s": 0.4, "braking_m_s2": 0.8, "tracking_m": 0.4}
RIGID = [pytest.param(*each.values, marks=[*each.marks, pytest.mark.release]) for each in (BULLET, MUJOCO)]


def entering(vehicle, limit, start, heading, steer, knows_heading, fails_at=math.inf):
    """Drive a true vehicle at the fastest command that the gate passes, near a zone that is all of x > 0.

    `steer` returns the share of the top speed and the yaw rate, rad/s, for a tick. Return each x and speed.
    """
    momentum = Momentum(vehicle, PERIOD) if knows_heading else None
    rule, response = SpeedLimits(vehicle, vehicle.speed, PERIOD, momentum), RoverResponse(vehicle, STEP)
    config = SimpleNamespace(vehicle=vehicle, index=0, roster=[vehicle])
    gate, x, command, track = CommandGate(config, [OnlyCommands(rule)]), start, (0.0, 0.0), []
    for tick in range(120):
        if tick < fails_at:
            rule.observe([NearLimit(limit, -x, 0.0)] * (-x < rule.reach))
            if momentum is not None:
                momentum.observe(*response.velocity, 0.0)
            rule.follow_course(heading)
            gate.open(tick)
            forward, yaw_rate = steer(tick)
            forward *= RESERVE * vehicle.speed
            share = gate.let_through((forward, 0.0, 0.0), yaw_rate, tick)
            command = share * forward, share * yaw_rate
            if momentum is not None:
                momentum.note(*command)
        elif (tick - fails_at) * PERIOD >= vehicle.silence - 1e-9:
            command = 0.0, 0.0
        for _ in range(round(PERIOD / STEP)):
            way, turn = response.advance(*command)
            x, heading = x + way * math.cos(heading + 0.5 * turn), heading + turn
            track.append((x, abs(response.velocity[0])))
    return np.array(track).T


def rover(speed=1.2, lag=0.2, braking=1.0, silence=0.5):
    return VehicleModel("rover", 0.3, speed, 0.1, 0.0, 1.5, 0.1, lag, braking, silence)


@pytest.mark.parametrize("seeds", [range(60), pytest.param(range(60, 3000), marks=pytest.mark.release)])
def test_no_commands_and_no_failure_of_the_node_make_a_vehicle_too_fast(seeds) -> None:
    fastest = []
    for rng in map(Random, seeds):
        vehicle = rover(rng.uniform(0.5, 3), rng.choice([0.02, 0.2, 0.8]), rng.uniform(0.3, 5), rng.choice([0, 0.5, 1]))
        limit, turns = rng.uniform(0.05, 0.8) * vehicle.speed, rng.choice([0.0, 1.5])
        plan = [(rng.choice([1, 1, 1, 0, -1]), turns * rng.choice([-1, 0, 1])) for _ in range(8)]
        pose, fails_at = (-rng.uniform(0, 5), rng.gauss(0, 1)), rng.randrange(5, 150)
        x, speed = entering(
            vehicle, limit, *pose, lambda tick, plan=plan: plan[tick // 15], rng.random() < 0.7, fails_at
        )
        fastest.append(speed[x >= 0.0].max(initial=0.0) / limit)
    assert 0.9 < max(fastest) <= 1.0


@pytest.mark.parametrize("forward", [0, 1], ids=["braking", "driving on"])
def test_a_rover_that_turns_towards_a_zone_at_full_speed_has_slowed_down(forward) -> None:
    def steer(tick):
        return (1, 0.0) if tick < 40 else (forward, -1.5)

    for start, fails_at in product(np.linspace(-1.2, -0.1, 12).tolist(), (41, 46)):
        x, speed = entering(rover(), 0.4, start, 0.5 * math.pi, steer, True, fails_at)
        assert speed[x >= 0.0].max(initial=0.0) <= 0.4


def test_the_gate_brakes_a_vehicle_that_its_own_commands_have_made_too_fast() -> None:
    sim = Simulation(halls([[-6, 0]], [[6, 0]], zones=[SLOW], vehicles={"cart": HEAVY}))
    until(sim, lambda state: state.velocities[0, 0] > 0.6)
    limits = sim._loop.agents[0].parts.shield.filter.get(ZoneRule).zones.speed_limits
    limits.observe([NearLimit(0.25, 0.0, 0.0)])
    assert limits.allowed(1.0, 0.0) == 0.0


def test_the_gate_applies_a_limit_for_the_body_to_the_corners_of_a_turning_rectangle() -> None:
    vehicle = replace(rover(), footprint=(0.9, 0.6))
    gate = CommandGate(SimpleNamespace(vehicle=vehicle, index=0, roster=[vehicle]), [])
    gate.open(0, body_speed=0.2)
    assert vehicle.fastest_point(0.0, gate.share((0.0, 0.0, 0.0), 1.0, 0)) == pytest.approx(0.2)


@pytest.mark.parametrize(("start", "heading"), [(0.3, math.pi), (-0.6, 0.5 * math.pi)], ids=["leaves", "passes"])
def test_a_rover_that_heads_elsewhere_is_not_slowed_by_a_zone(start, heading) -> None:
    tracks = [entering(rover(), 0.4, start, heading, lambda _: (1, 0.0), knows) for knows in (True, False)]
    directed, undirected = [speed[x > -1.0].max() for x, speed in tracks]
    assert (directed > 1.2, undirected < 0.8) == (True, True)


@pytest.mark.parametrize(
    "vehicle", [{"kind": "rover", "like": "rover", "tracking_m": 0.15}, HEAVY], ids=["ideal", "heavy"]
)
@pytest.mark.parametrize("source", ["mission", "joystick", "reverse", "velocity"])
@pytest.mark.parametrize("physics", ["kinematic", *RIGID])
def test_no_source_of_motion_exceeds_a_limit(vehicle, source, physics) -> None:
    world = halls([[-6, 0]], [[6, 0]], zones=[SLOW], vehicles={"cart": vehicle}, external={"takeover": ["r0"]})
    world["robots"][0]["heading_rad"] = math.pi * (source == "reverse")
    inputs = {
        "joystick": {"commands": [[9.0, 0, 0, 0]]},
        "reverse": {"commands": [[-9.0, 0, 0, 0]]},
        "velocity": {"velocities": [[9.0, 0]]},
    }
    sim, inside, before = Simulation(world | {"agreement": None}, physics=physics), [], []
    while sim.state.positions[0, 0] < 0.5:
        state = sim.step(**inputs.get(source, {}))
        (inside if state.positions[0, 0] > -0.333 else before).append(np.linalg.norm(state.velocities[0, :2]))
    assert 0.2 < max(inside) <= 0.25 < 0.5 * max(before)
    assert 0.8 < judged(sim)["speed_share"] <= 1.0


def test_the_gate_limits_a_command_from_any_controller() -> None:
    sim = Simulation(halls([[1, 0]], [[6, 0]], zones=[SLOW]))
    until(sim, 3.0)
    assert 0.2 < sim._loop.agents[0].parts.shield.gate.share((1.0, 0.0, 0.0), 0.0, 29) < 0.25


def test_a_reported_position_error_widens_every_zone() -> None:
    vehicle, corners = VehicleModel("rover", 0.3, 1.0, 0.1, 0.0, 1.0, 0.1), tuple(map(tuple, box(0, -5, 2, 5)))
    rule, own = ZoneMap((Zone("slow", corners, speed=0.25),), vehicle, 1.0, 0.1, 3.0), RobotPlace(-2.0, 0.0, 0.0)
    rule.observe(own, None, 0.0)
    assert (rule.speed_limits.allowed(1.0, 0.0), rule.touched) == (math.inf, set())
    rule.observe(own, None, 1.7)  # the body may reach 0.1 m into the zone
    assert (rule.speed_limits.allowed(1.0, 0.0) <= 0.25, rule.touched) == (True, {0})


def test_a_drone_keeps_a_limit() -> None:
    zone, drone = SLOW | {"speed_m_s": 0.5}, {"cart": {"kind": "multirotor", "like": "copter_450"}}
    sim = Simulation(halls([[-6, 0, 2]], [[6, 0]], zones=[zone], vehicles=drone, altitude_m=[0.5, 5]))
    arrive(sim)
    assert judged(sim)["speed_share"] > 0.8


def test_the_verdict_and_the_robot_report_a_vehicle_that_is_too_fast(monkeypatch) -> None:
    monkeypatch.setattr(ZoneMap, "_limits_about", lambda *_: [])
    sim = Simulation(halls([[-2, 0]], [[3, 0]], zones=[SLOW]))
    arrive(sim)
    assert [each.name for each in sim.verdict().expectations if not each.held] == ["over_zone_speed"]
    assert report(sim, 0).too_fast == ("slow",)


def test_a_task_goes_to_the_robot_that_is_there_first_and_not_to_the_nearest() -> None:
    task = {"name": "fetch", "at_s": 5, "stops": [{"at_m": [-1, 0]}]}
    sim = Simulation(halls([[3, 0], [-7, 0]], [], zones=[SLOW], mission={"behaviour": "tasks"}, tasks=[task]))
    until(sim, lambda _: [row.state for row in sim.tasks()] == ["done"])
    assert sim.state.positions[1, 0] > -1.5
    assert sim.state.positions[0, 0] > 2.0


def test_the_limits_of_a_new_site_count_as_met_only_after_a_look_at_its_zones():
    rule = SpeedLimits(rover(), 1.2, PERIOD)
    rule.observe([])
    assert rule.is_met
    rule.follow_site(is_first=False)
    assert not rule.is_met
    rule.observe([])
    assert rule.is_met
