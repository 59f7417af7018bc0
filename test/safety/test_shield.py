"""Whatever is requested, the shield keeps its limits and its stops, and nothing else moves the setpoint."""

from __future__ import annotations

import ast
import math
from dataclasses import replace
from pathlib import Path

import numpy as np
import pytest
from experiments import audited_core
from experiments.hostile_proposers import outcome
from hypothesis import given
from hypothesis import strategies as st
from small_world import small_world

import swarm_consensus as sc
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import Odometry, TickInput
from swarm_consensus.run.experiment import parse_values
from swarm_consensus.run.unshielded import NoShield
from swarm_consensus.safety.peer_table import PeerTable
from swarm_consensus.safety.reasons import ALONE, ActiveStop
from swarm_consensus.safety.rule import Measurement
from swarm_consensus.safety.shield import STILL, MotionRequest, SetpointFollower, Shield
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.placement import place

PACKAGE = Path(sc.__file__).parent
EAST = MotionRequest((9.0, 0.0, 0.0))


def config_of(vehicle, count=1):
    z = [] if vehicle in ("rover", "jackal") else [3.0]
    robots = [{"name": f"r{i}", "vehicle": vehicle, "position_m": [7.0, 4.0 * i, *z]} for i in range(count)]
    scenario = parse_values(small_world(robots=robots, altitude_m=[0.4, 6.0]))
    return agent_configs(scenario, place(scenario, np.random.default_rng(0)))[0]


def shield_of(config):
    shield, start = Shield(config, PeerTable(config, 0)), tuple(config.start.tolist())
    shield.reset(start, start if config.vehicle.trails else None, None)
    return shield


def step(shield, tick, request, stop=None, follower=None, admitted=True, barred=None):
    shield.observe(Measurement(tick, shield.setpoint))
    shield.supervise(admitted, barred)
    return shield.step(request, stop, follower or SetpointFollower())


class Eager(SetpointFollower):
    def __init__(self, share):
        self.share = share

    def admitted(self, setpoint, velocity):
        return self.share


CONFIGS = [config_of(vehicle) for vehicle in ("rover", "jackal", "multirotor", "copter_450")]
numbers = st.floats() | st.floats(-5.0, 5.0)
proposals = st.tuples(st.tuples(numbers, numbers, numbers), st.booleans(), numbers, numbers)


@pytest.mark.slow
@given(st.sampled_from(CONFIGS), st.lists(proposals, min_size=1, max_size=8))
def test_no_request_breaks_the_speed_limit_or_the_fence(config, proposed):
    shield, speed = shield_of(config), config.roster[0].speed
    for tick in range(100):
        velocity, straight, share, bound = proposed[tick * len(proposed) // 100]
        before = shield.setpoint
        shield.observe(Measurement(tick, before))
        shield.supervise(True, None)
        shield.constraints().add(-1.0, 0.0, 0.0, 0.0, bound, "a system that pushes east")
        shield.step(MotionRequest(velocity, straight), None, Eager(share))
        assert math.dist(before, shield.setpoint) <= speed * config.period + 1e-9
        assert max(map(abs, shield.setpoint[:2])) <= 10.0 - config.vehicle.radius
        assert config.vehicle.dims == 3 or shield.setpoint[2] == before[2]


@pytest.mark.parametrize("reason", [{}, {"admitted": False}, {"barred": ALONE}, {"stop": ActiveStop(ALONE)}])
def test_a_stop_overrules_the_request(reason):
    shield = shield_of(CONFIGS[0])
    step(shield, 0, EAST, **reason)
    assert (shield.velocity == STILL) == bool(reason)


def test_stale_data_stops_the_setpoint_although_the_caller_names_no_stop():
    config = config_of("rover", count=2)
    shield = shield_of(config)
    step(shield, config.max_age + 1, EAST)
    assert (shield.velocity, shield.cut_off.text) == (STILL, "no data from r1")


def test_an_announced_stop_is_kept_and_cannot_be_shortened():
    shield, moved = shield_of(CONFIGS[0]), []
    shield.announce_stop(5)
    shield.announce_stop(2)
    for tick in range(7):
        step(shield, tick, EAST)
        moved.append((shield.velocity != STILL, shield.announcement))
    assert moved == [(False, 4), (False, 3), (False, 2), (False, 1), (False, 0), (True, 0), (True, 0)]


def test_a_vehicle_with_a_command_timeout_announces_a_stop_only_once_its_setpoint_is_at_rest():
    shield = shield_of(CONFIGS[1])
    step(shield, 0, EAST)
    shield.announce_stop(9)
    assert shield.announcement == 0
    step(shield, 1, EAST)
    assert shield.announcement == 7


@pytest.mark.parametrize("vehicle", ["rover", "jackal", "multirotor"])
@pytest.mark.parametrize(("count", "unready"), [(2, ""), (1, "the clock is not synchronised")])
def test_the_command_is_zero_until_the_robot_is_admitted_and_ready(vehicle, count, unready):
    config = config_of(vehicle, count)
    agent = Agent(replace(config, heading=None))
    agent.unready = unready
    for tick in range(40):
        drifted = config.start + np.array([0.002 * tick, 0.0, 0.0])  # a controller would correct this
        odometry = Odometry(tick, drifted, np.array([0.0, 0.0, 0.0, 1.0]), np.zeros(3), np.zeros(3))
        command = agent.tick(TickInput(tick, odometry, ())).command
        assert (command.linear.tolist(), command.yaw_rate) == ([0.0, 0.0, 0.0], 0.0)


def test_a_rover_that_starts_alone_does_not_reverse_to_its_setpoint():
    config = config_of("rover", 2)
    agent = Agent(replace(config, heading=None))
    for tick in range(config.absent_after + 20):
        odometry = Odometry(tick, config.start, np.array([0.0, 0.0, 0.0, 1.0]), np.zeros(3), np.zeros(3))
        output = agent.tick(TickInput(tick, odometry, ()))
        assert not output.command.linear.any()
    assert output.status.reason is ALONE.reason


def proportional(situation):
    return sc.PreferredVelocity(situation.goal - situation.position, arrived=False)


def not_finite(situation):
    return sc.PreferredVelocity(np.full(len(situation.position), np.nan), arrived=False)


def head_on(behaviour):
    ends = {"west": -6, "east": 6}
    return small_world(
        bounds_m=[[-15, -5], [15, 5]],
        radio={"range_m": 100, "partitions": [{"from_s": 2, "until_s": 6, "groups": [["west"], ["east"]]}]},
        control={"redundancy": 0},
        robots=[{"name": name, "vehicle": "multirotor", "position_m": [x, 0, 1.2]} for name, x in ends.items()],
        mission={"behaviour": f"{__name__}:{behaviour}", "goals_m": {"west": [11, 0], "east": [-11, 0]}},
        duration_s=7,
    )


@pytest.mark.slow
def test_a_behaviour_that_ignores_the_speed_limit_causes_no_contact_in_an_outage():
    verdict = sc.Simulation(head_on("proportional")).run()
    assert verdict.held
    assert not verdict.breaches
    assert min(verdict.metrics["path_length_m"].values()) > 2.0


def test_a_proposal_that_is_not_finite_stops_the_robot_and_names_the_behaviour():
    simulation = sc.Simulation(head_on("not_finite"))
    status = [simulation.step() for _ in range(10)][-1].status[0]
    assert (status.reason.value, status.velocity.any()) == ("fault", False)
    assert "not_finite" in status.text


# In 280 and 742, a system writes to the links' clearances from walls that block the radio.
@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize(
    "seed", [1, *[pytest.param(each, marks=pytest.mark.slow) for each in (*range(2, 10), 280, 742)]]
)
def test_hostile_proposers_break_no_guarantee(seed):
    missed, travel = outcome(seed)
    assert not missed
    assert travel > 0.3


@pytest.mark.release
def test_the_same_proposers_break_guarantees_without_the_shield():
    assert any(outcome(seed, NoShield)[0] for seed in range(1, 5))


# Structure


@pytest.mark.parametrize("name", ["setpoint", "tail", "velocity"])
def test_the_segment_cannot_be_assigned(name):
    with pytest.raises(AttributeError):
        setattr(shield_of(CONFIGS[1]), name, STILL)


@pytest.mark.slow
def test_only_the_tick_steps_the_shield_and_only_the_vehicles_monitor_resets_it():
    callers = {}
    for path in PACKAGE.rglob("*.py"):
        text = path.read_text()
        for node in ast.walk(ast.parse(text)) if "shield" in text and path.name != "shield.py" else ():
            if isinstance(node, ast.Attribute) and ast.unparse(node.value).endswith("shield"):
                callers.setdefault(node.attr, set()).add(str(path.relative_to(PACKAGE)))
    assert not [name for name in callers if name.startswith("_")]
    assert callers["step"] == callers["supervise"] == {"robot/agent.py"}
    assert callers["reset"] == {"robot/tracking/body.py", "flight/column.py"}
    assert callers["take_over"] == {"robot/tracking/body.py"}
    assert callers["descend"] == {"flight/sortie.py"}


@pytest.mark.slow
def test_the_core_imports_nothing_that_proposes():
    allowed = ("safety", "utilities.arrays", "errors", "network.frame", "network.decoded_frame")
    core, beyond, _ = audited_core.groups().values()
    files = list((PACKAGE / "safety").rglob("*.py"))
    assert {path for path in files if path.name != "__init__.py"} <= {*core, *beyond}
    nodes = [node for path in files for node in ast.walk(ast.parse(path.read_text()))]
    names = [node.module for node in nodes if isinstance(node, ast.ImportFrom)]
    names += [alias.name for node in nodes if isinstance(node, ast.Import) for alias in node.names]
    own = {name.removeprefix("swarm_consensus.") for name in names if name.startswith("swarm_consensus")}
    assert len(own) > 20
    assert {name for name in own if name not in allowed and not name.startswith("safety.")} == set()
