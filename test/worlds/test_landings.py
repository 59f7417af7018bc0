"""Complete sorties through the MAVLink driver and a simulated autopilot, evaluated on ground truth."""

from __future__ import annotations

import math

import numpy as np
import pytest
from experiments import sorties

from swarm_consensus.network.channel import Outage
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import LifeState
from swarm_consensus.run.experiment import parse_values
from swarm_consensus.run.memory import TickLoop
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.scenario.placement import place
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.physics.kinematic import KinematicWorld
from swarm_consensus.simulation.sortie import LOW_CHARGE
from swarm_consensus.vehicles.mavlink.tuning import Traffic

pytestmark = pytest.mark.slow
CONTACT = 0.72  # m, between the centres of two copter_450
STACKED = {"stacked_flight": True}
PLAIN_GPS = {"gnss_error_m": [1.0, 2.5], "barometer_drift_m": 0.5, "placement_error_m": 2.0}


def world(pads, goals=None, vehicle=None, **more):
    names = [f"c_{i + 1}" for i in range(len(pads))]
    return {
        "file_version": 1,
        "name": "field",
        "bounds_m": [[-42, -42], [42, 42]],
        "altitude_m": [2.0, 12.0],
        "radio": {"range_m": 150},
        "vehicles": {"copter": {"kind": "multirotor", "like": "copter_450"} | (vehicle or {})},
        "robots": [{"name": n, "vehicle": "copter", "position_m": [*p, 5]} for n, p in zip(names, pads, strict=True)],
        "mission": {"behaviour": "go_to", "goals_m": dict(zip(names, goals or pads, strict=True))},
        "armed": False,
        "sortie": {},
        "duration_s": 200,
    } | more


class Flight:
    """A run in which orders and faults follow conditions, not times. Drones are named by their index."""

    def __init__(self, given, mutant="", seed=0):
        scenario = parse_values(given)
        place_rng, run_rng = np.random.default_rng(seed).spawn(2)
        robots = place(scenario, place_rng)
        self.engine = Engine(scenario, robots, KinematicWorld(scenario, robots), run_rng)
        self._loop = TickLoop(self.engine, make_agent=sorties.MUTANTS.get(mutant, Agent))
        self._names = [robot.name for robot in self.engine.robots]
        self._orders = [(0.0, "arm", [])]  # the referee goes on while the last order is `arm`
        agents = dict(zip(self._names, self._loop.agents, strict=True))
        self.referee = sorties.Referee(self.engine, self._orders, agents, log=False)
        self.engine.observers.append(self.referee)
        self._outputs = self._loop.step()

    @property
    def positions(self):
        return self.engine.truth.position

    def firmware(self, drone):
        return self.engine._drones.drones[drone].firmware

    def until(self, condition):
        while not condition():
            assert not self.engine.done, [each and each.status.text for each in self._outputs]
            self._outputs = self._loop.step()
        return self

    def status(self, drone):
        return self._outputs[drone].status

    def _until_each(self, drones, condition):
        drones = drones or range(len(self._names))
        return self.until(lambda: all(condition(self.status(drone)) for drone in drones))

    def arrive(self, *drones):
        return self._until_each(drones, lambda status: status.reason is Reason.ARRIVED and status.speed < 0.2)

    def stand(self, *drones):
        """Wait until the drones are on the ground, and ready for an order to arm."""
        return self._until_each(drones, lambda status: status.state in (LifeState.READY, LifeState.LANDED))

    def order(self, order, *drones):
        self._orders.append((self.engine.time, order, [self._names[drone] for drone in drones] or self._names))
        return self

    def arm(self, *drones):
        return self.stand(*drones).order("arm", *drones)

    def drain(self, drone):
        """Trigger a drone's battery failsafe."""
        self.firmware(drone).charge, self.firmware(drone).battery_critical = LOW_CHARGE, True
        return self

    def finish(self):
        """Run until all motors are off or the time is over, and return the referee's failed checks."""
        return self.until(lambda: self.engine.done).referee.finish()

    def ends(self):
        assert self.finish() == set()
        return self.positions[:, :2]


@pytest.mark.release
@pytest.mark.parametrize("turn", [4, 8, 12])
def test_drones_return_to_pads_that_are_close_together_twice(turn):
    """They are called home when the first has flown `turn` metres, while others still pass over the pads."""
    pads = [[3.0 * i, 0.0] for i in range(4)]
    flight = Flight(world(pads, [[9 - x, 14] for x, _ in pads]))
    for _ in range(2):
        flight.arm().until(lambda: flight.positions[:, 1].max() > turn).order("home").stand()
    # a spot counts as reached within 0.3 m, twice
    assert flight.ends() == pytest.approx(np.array(pads), abs=0.6)
    assert flight.referee.starts == 8


@pytest.mark.release
def test_a_crowd_that_has_gathered_at_several_altitudes_lands_apart():
    pads = [[5.0 * (i % 4), 5.0 * (i // 4)] for i in range(8)]
    flight = Flight(world(pads, mission={"behaviour": "rendezvous", "goal_m": [5, 25]})).arm().arrive()
    assert flight.order("disarm").ends()[:, 1].min() > 12.0  # near where they were, not at home
    assert flight.referee.starts == 8


@pytest.mark.release
def test_a_drone_above_a_parked_one_lands_beside_it():
    flight = Flight(world([[0, 0], [6, 0]], [[0, 0], [0, 0, 7]], control=STACKED)).arm(1).arrive(1)
    assert flight.positions[1, :2] == pytest.approx([0, 0], abs=0.3)
    assert math.dist(*flight.order("disarm").ends()) >= CONTACT + 1.0  # plus both tracking error bounds


@pytest.mark.release
def test_a_drone_whose_pad_is_taken_lands_beside_it():
    flight = Flight(world([[0, 0], [8, 0], [16, 0]], [[0, 10], [0, 0], [16, 0]])).arm().arrive()
    flight.order("land", 1).until(lambda: flight.positions[1, 2] < 2.0)
    first, second, _ = flight.order("home", 0, 2).ends()
    assert second == pytest.approx([0, 0], abs=0.3)
    assert CONTACT + 1.0 <= math.hypot(*first) <= 5.0


@pytest.mark.release
def test_a_drone_does_not_land_on_an_obstacle():
    wall = {"polygon_m": [[-12, 10], [12, 10], [12, 14], [-12, 14]], "height_m": 5.5}
    flight = Flight(world([[0, 0], [6, 0]], [[0, 24], [6, 12, 8]], obstacles=[wall])).arm().arrive()
    first, second = flight.order("home", 0).order("land", 1).ends()
    assert first == pytest.approx([0, 0], abs=0.3)
    assert abs(second[1] - 12.0) >= 2.0 + 0.36


STACK = [[0, 0], [6, 0], [-10, 0]], [[0, 0, 3], [0, 0, 7], [-10, 0, 3]]


@pytest.mark.release_after(1)
@pytest.mark.parametrize(("mutant", "failures"), [("", set()), ("ignores_columns", {"contact"})])
def test_the_column_below_a_failsafe_landing_is_cleared(mutant, failures):
    flight = Flight(world(*STACK, control=STACKED), mutant).arm().arrive().drain(1)
    assert flight.until(lambda: flight.positions[1, 2] < 0.2).order("disarm").finish() == failures


@pytest.mark.release
@pytest.mark.parametrize(("mutant", "failures"), [("", set()), ("stays_alone", {"airborne"})])
def test_the_last_drone_lands_although_it_has_no_link(mutant, failures):
    flight = Flight(world([[0, 0], [8, 0]], duration_s=70), mutant).arm().arrive().drain(1)
    flight.until(lambda: not flight.firmware(1).armed).engine.switch_off(1)  # or else it would accept a link again
    assert flight.order("disarm").finish() == failures


@pytest.mark.release
@pytest.mark.parametrize("groups", [[0, 1, 0], [2, 1, 0]])
def test_partitioned_drone_above_another_lands(groups):
    flight = Flight(world(*STACK, control=STACKED | {"land_after_s": 10})).arm().arrive()
    flight.engine.outages.append(Outage(flight.engine.time, math.inf, np.array(groups)))
    flight.until(lambda: flight.positions[1, 2] < 0.2).order("disarm").ends()


@pytest.mark.release
def test_a_pad_next_to_a_drone_that_is_switched_off_can_be_reached():
    pads = [[0, 0], [5, 0], [10, 0]]
    flight = Flight(world(pads, [[x, 20] for x, _ in pads], faults=[{"robot": "c_2", "crash_s": 20}])).arm(0, 2)
    flight.until(lambda: "c_2" in flight.status(0).lost).arrive(0, 2)
    assert flight.order("home", 0, 2).ends() == pytest.approx(np.array(pads), abs=0.3)


@pytest.mark.release
@pytest.mark.parametrize("seed", range(2))
def test_drones_with_plain_gps_cross_in_at_most_twice_the_time(seed):
    circle = np.array([[16, 0], [0, 16], [-16, 0], [0, -16]])

    def crossing(near, **more):
        flight = Flight(world(circle.tolist(), (-circle).tolist(), **more), seed=seed).arm()
        start = flight.until(lambda: flight.positions[:, 2].min() > 4.0).engine.time
        flight.until(lambda: np.linalg.norm(flight.positions[:, :2] + circle, axis=1).max() <= near)
        assert flight.referee.failures == set()
        return flight.engine.time - start

    perfect = crossing(0.5, sortie={"gnss_accuracy_m": 0.0})
    assert crossing(0.5 + 2.5, sortie=PLAIN_GPS, vehicle={"localisation_m": [2.5, 0.7]}) <= 2 * perfect


def regains_gnss_at(height):
    """Return a flight in wind, in which PX4 will end its blind descent at a height above the ground, m."""
    sortie = {"autopilot": "px4", "wind_m_s": [2.5, 0]}
    given = world([[0, 0]], vehicle={"like": "px4_quad"}, sortie=sortie, altitude_m=[4, 12])
    given["robots"][0]["position_m"][2] = 7
    flight = Flight(given).arm().arrive()
    firmware, ground = flight.firmware(0), flight.referee.positions[0, 0, 2]
    firmware.estimator.jammed = True
    recovery = firmware.traits.estimator.recovery * firmware.parameters["MPC_LAND_SPEED"]
    flight.until(lambda: flight.positions[0, 2] < ground + height + recovery)
    firmware.estimator.jammed = False
    return flight


@pytest.mark.parametrize("height", [0.4, -0.3], ids=["before the touchdown", "after it"])
def test_a_failsafe_that_ends_too_low_to_stop_becomes_a_landing(height):
    flight = regains_gnss_at(height)
    flight.until(lambda: not flight.firmware(0).armed or flight.positions[0, 2] > 2.0)
    assert flight.referee.finish() == set()


def test_a_drone_that_a_failsafe_has_left_below_the_band_climbs_before_it_returns():
    flight = regains_gnss_at(3.2).order("home")
    flight.until(lambda: flight.status(0).state is LifeState.RETURNING and flight.status(0).speed < 0.5)
    (x, y, z), bottom = flight.positions[0], flight.engine.scenario.altitude_m[0]
    assert z < bottom
    assert math.hypot(x, y) > 8
    flight.until(lambda: flight.positions[0, 2] > bottom)
    assert math.dist(flight.positions[0, :2], (x, y)) < 0.5


@pytest.mark.release
@pytest.mark.parametrize("seed", [*range(8), 341])
def test_random_sorties_keep_the_guarantees(seed):
    assert sorties.judge(seed)[0] <= {"excused"}


@pytest.mark.release
def test_random_sorties_fail_with_the_logic_of_version_0_2():
    assert any("unordered" in sorties.judge(seed, "released")[0] for seed in range(8))


@pytest.mark.release_after(1)
@pytest.mark.parametrize("goes_home", [False, True])
def test_a_drone_that_its_link_keeps_stopped_lands(goes_home, monkeypatch):
    flight, take = Flight(world([[0, 0]], [[0, 10]])).arm().arrive(), Traffic.take

    def late(self, message, telemetry, now):
        take(self, message, telemetry, now)
        self.delay += 1.5 * (self.delay < 1.5)

    monkeypatch.setattr(Traffic, "take", late)
    stopped = flight.until(lambda: flight.status(0).state is LifeState.FAILSAFE).engine.time
    if goes_home:
        flight.order("home")
    assert flight.until(lambda: flight.positions[0, 2] < 4.0).engine.time > stopped + 30.0
    # 30 s stopped, 15 s without progress, and the descent
    assert flight.until(lambda: flight.positions[0, 2] < 0.2).engine.time < stopped + 75.0
