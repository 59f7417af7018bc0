"""The life cycle of one drone under any sequence of orders, faults and restarts."""

from __future__ import annotations

import numpy as np
import pytest
from experiments import sorties
from hypothesis import Phase, settings
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, precondition, rule, run_state_machine_as_test

from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.disk import MemoryDisk
from swarm_consensus.robot.life.life_cycle import ARM_VALID_S
from swarm_consensus.robot.life.local_orders import FILE, may_rejoin
from swarm_consensus.robot.messages import LifeState, Odometry, TickInput, VehicleState
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.scenario.configuration import agent_configs
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.loading import parse

WORLD = """
{file_version: 1, name: one, bounds_m: [[-20, -20], [20, 20]], altitude_m: [1, 9], radio: {range_m: 50}, armed: %s,
 robots: [{name: c, vehicle: copter_450, position_m: [0, 0, 3]}], mission: {behaviour: go_to, goal_m: [4, 0]},
 control: {rate_hz: 10}, duration_s: 9}
"""
RATE, GROUND, TOP = 10, 0.15, 1.5  # TOP: the minimum altitude plus the tracking error bound
LEVEL = np.array([0.0, 0.0, 0.0, 1.0])


class Drone:
    """A robot node with an ideal vehicle whose driver follows the status key ``armed`` exactly."""

    def __init__(self, kind=Agent, armed=False):
        scenario = parse(WORLD % str(armed).lower(), "one")
        robots = place(scenario, np.random.default_rng(0))
        self.configs = {rejoin: agent_configs(scenario, robots, rejoin=rejoin)[0] for rejoin in (False, True)}
        self.kind, self.disk, self.tick = kind, MemoryDisk(), 0
        self.position, self.velocity, self.state = np.array([0.0, 0.0, GROUND]), np.zeros(3), LifeState.READY
        self.charge, self.located, self.starts = None, True, 0
        self.deviation = 0.0  # m, which the odometry reports
        self.start(False)

    def start(self, rejoin):
        self.agent = self.kind(self.configs[may_rejoin(self.disk, rejoin)], disk=self.disk)

    @property
    def running(self):
        return self.state is not LifeState.READY

    def run(self, seconds):
        for _ in range(round(seconds * RATE)):
            odometry = Odometry(self.tick, self.position, LEVEL, self.velocity, np.zeros(3), self.deviation)
            seen = odometry if self.located else None
            away = "" if self.state is LifeState.IN_SWARM else self.state.value
            given = TickInput(self.tick, seen, (), charge=self.charge, away=away, vehicle=VehicleState(self.state))
            output = self.agent.tick(given)
            self.status, self.tick = output.status, self.tick + 1
            self._fly(output.command.linear)
        return self.status

    def _fly(self, command):
        word, state, z = self.status.armed, self.state, self.position[2]
        if state is LifeState.READY and word == "armed":
            self.state, self.starts = LifeState.TAKING_OFF, self.starts + 1
        elif state is LifeState.TAKING_OFF and z >= TOP:
            self.state = LifeState.IN_SWARM
        elif state in (LifeState.LANDING, LifeState.FAILSAFE) and z <= GROUND:
            self.state = LifeState.READY
        elif word == "disarmed" and state in (LifeState.TAKING_OFF, LifeState.IN_SWARM):
            self.state = LifeState.LANDING
        up = {LifeState.TAKING_OFF: 1.0, LifeState.LANDING: -1.0, LifeState.FAILSAFE: -1.0}.get(self.state, 0.0)
        wanted = command if self.state is LifeState.IN_SWARM else np.array([0.0, 0.0, up])
        self.velocity = self.velocity + 0.3 * (wanted - self.velocity) if self.running else np.zeros(3)
        self.position = np.maximum(self.position + self.velocity / RATE, [-np.inf, -np.inf, GROUND])


class AnyDay(RuleBasedStateMachine):
    kind = Agent

    def __init__(self):
        super().__init__()
        self.drone = Drone(self.kind)
        self.drone.located = False
        self.drone.run(0.1)
        self.may_start = self.halted = False
        self.seen = 0

    def run(self, seconds):
        drone = self.drone
        for _ in range(round(seconds * RATE)):
            was = drone.state
            drone.run(1 / RATE)
            if drone.starts > self.seen:
                assert self.may_start, "the motors start without an order"
                assert not self.halted, "the motors start during a halt"
                self.seen, self.may_start = drone.starts, False
            if was is not LifeState.READY and not drone.running:
                self.may_start = False
            if self.halted and was is drone.state is LifeState.IN_SWARM and drone.status.armed != "disarmed":
                assert not drone.status.velocity.any(), "it moves during a halt"

    @rule(order=st.sampled_from(["arm", "arm", "arm", "disarm", "land", "home", "halt", "resume"]))
    def give(self, order):
        self.drone.agent.order(order)
        self.may_start = order == "arm" or (self.may_start and order not in ("disarm", "land", "home"))
        if order == "halt":
            self.halted = True
        elif order != "arm":
            self.halted = False
        self.run(0.1)

    @rule(seconds=st.sampled_from([0.5, 3.0, 8.0]))
    def wait(self, seconds):
        self.drone.located = True
        self.run(seconds)

    @rule()
    def lose_odometry(self):
        self.drone.located = False
        self.run(0.5)

    @rule()
    def restart(self):
        self.drone.start(True)
        self.may_start = False
        self.run(0.1)

    @precondition(lambda self: not self.drone.running)
    @rule(x=st.sampled_from([0.0, 1.0]))
    def carry(self, x):
        self.drone.position = np.array([x, 0.0, GROUND])

    @precondition(lambda self: self.drone.state in (LifeState.IN_SWARM, LifeState.LANDING))
    @rule(state=st.sampled_from([LifeState.PILOT, LifeState.FAILSAFE]))
    def take_over(self, state):
        self.drone.state = state
        self.run(0.2)
        if state is LifeState.PILOT:
            assert self.drone.status.state is LifeState.PILOT or not self.drone.located
            self.drone.state = LifeState.IN_SWARM

    def teardown(self):
        self.drone.located = True
        self.give("disarm")
        for _ in range(40):
            if self.drone.running:
                self.run(1.0)
        assert not self.drone.running, "it is in the air after a disarm"


SEARCH = settings(max_examples=60, stateful_step_count=14, deadline=None, database=None, derandomize=True)


@pytest.mark.release
def test_motors_start_only_on_an_order_and_every_disarm_ends_on_the_ground():
    run_state_machine_as_test(AnyDay, settings=SEARCH)


def test_the_logic_of_version_0_2_starts_motors_without_an_order():
    class Mutant(AnyDay):
        kind = sorties.ArmsAtBoot

    with pytest.raises(AssertionError, match="without an order"):
        run_state_machine_as_test(
            Mutant, settings=settings(SEARCH, phases=[Phase.generate], report_multiple_bugs=False)
        )


def flying(**more):
    drone = Drone(**more)
    drone.run(0.1)
    drone.agent.order("arm")
    assert drone.run(12.0).state is LifeState.IN_SWARM
    return drone


@pytest.mark.slow
def test_two_sorties_pass_through_the_states_in_order():
    drone, states = Drone(), []
    for order in ("resume", "arm", "home", "arm", "land"):
        drone.agent.order(order)
        for _ in range(15 * RATE):
            state = drone.run(1 / RATE).state.value
            states += [state] * (states[-1:] != [state])
    assert " ".join(states) == "ready taking_off in_swarm returning landing landed taking_off in_swarm landing landed"
    assert drone.position == pytest.approx([4.0, 0.0, GROUND], abs=0.1)


def test_armed_true_allows_one_take_off_also_across_a_restart():
    drone = Drone(armed=True)
    drone.run(8.0)
    drone.state = LifeState.FAILSAFE
    drone.run(8.0)
    drone.start(True)
    assert (drone.run(5.0).state, drone.starts) == (LifeState.LANDED, 1)


def test_arm_order_expires_if_it_cannot_be_executed():
    drone = Drone()
    drone.agent.unready = "its disk is full"
    drone.run(0.1)
    drone.agent.order("arm")
    assert drone.run(ARM_VALID_S + 1.0).reason is Reason.PREFLIGHT
    drone.agent.unready = ""
    assert (drone.run(3.0).reason, drone.starts) == (Reason.DISARMED, 0)


@pytest.mark.parametrize("armed", [False, True])
def test_a_drone_does_not_take_off_when_its_battery_is_changed(armed):
    drone = Drone(armed=armed)
    drone.charge = 0.25
    drone.run(0.1)
    if not armed:
        drone.agent.order("arm")
    assert drone.run(3.0).reason is Reason.LOW_BATTERY
    drone.charge = 1.0
    assert (drone.run(3.0).reason, drone.starts) == (Reason.DISARMED, 0)


def test_misplaced_drone_does_not_take_off_when_carried_to_its_start_position():
    drone = Drone()
    drone.position = np.array([1.0, 0.0, GROUND])
    drone.run(0.1)
    drone.agent.order("arm")
    assert (drone.run(3.0).state, drone.status.reason) == (LifeState.PREFLIGHT, Reason.MISPLACED)
    drone.position = np.array([0.0, 0.0, GROUND])
    assert (drone.run(8.0).state, drone.starts) == (LifeState.READY, 0)


def test_a_restart_does_not_bypass_the_start_check():
    drone = Drone(armed=True)
    drone.position = np.array([1.0, 0.0, GROUND])
    drone.run(1.0)
    drone.start(True)
    assert (drone.run(3.0).reason, drone.starts) == (Reason.MISPLACED, 0)


def test_node_that_restarts_in_flight_continues():
    drone = flying()
    drone.start(True)
    assert (drone.run(3.0).state, drone.state) == (LifeState.IN_SWARM, LifeState.IN_SWARM)


@pytest.mark.parametrize("rejoin", [True, False])
def test_a_halt_survives_a_restart(rejoin):
    drone = Drone(armed=True)
    drone.agent.halt()
    drone.start(rejoin)
    assert (drone.run(3.0).reason, drone.starts) == (Reason.HALTED, 0)
    drone.agent.resume()
    drone.start(rejoin)
    drone.run(0.1)
    drone.agent.order("arm")
    assert drone.run(8.0).state is LifeState.IN_SWARM


def test_an_unreadable_record_counts_as_a_halt():
    drone = Drone(armed=True)
    drone.disk.save(FILE, b"{")
    drone.start(True)
    assert (drone.run(3.0).reason, drone.starts) == (Reason.HALTED, 0)


@pytest.mark.parametrize(("orders", "lands"), [(("halt", "disarm"), True), (("disarm", "halt"), False)])
def test_later_of_halt_and_disarm_takes_precedence(orders, lands):
    drone = flying()
    for order in orders:
        drone.agent.order(order)
    drone.run(25.0)
    assert drone.running != lands


@pytest.mark.slow
def test_a_draining_battery_brings_the_drone_home_with_its_reserve():
    drone = flying()
    drone.charge = 0.6
    while drone.running and drone.charge > 0.0:
        drone.charge -= 0.004  # a full battery lasts 250 s
        drone.run(1.0)
    assert drone.position == pytest.approx([0.0, 0.0, GROUND], abs=0.1)
    assert 0.2 <= drone.charge <= 0.3  # the reserve, and no more than 25 s of flight above it


@pytest.mark.slow
def test_a_drone_whose_battery_stops_reporting_returns_and_stays_down():
    drone = flying()
    drone.charge = 0.9
    drone.run(1.0)
    drone.charge = None
    assert drone.run(9.0).state is LifeState.IN_SWARM
    assert drone.run(2.0).errand == "returning home: its charge is unknown"
    drone.run(25.0)
    assert drone.position == pytest.approx([0.0, 0.0, GROUND], abs=0.1)
    drone.agent.order("arm")
    assert "its charge is unknown" in drone.run(2.0).text
    assert not drone.running


@pytest.mark.slow
def test_a_drone_whose_localiser_is_lost_hovers_and_can_land():
    drone = flying()
    drone.deviation = 10.0
    assert "its localiser reports an error of 10 m" in drone.run(1.0).text
    drone.agent.order("land")
    drone.run(25.0)
    assert not drone.running
