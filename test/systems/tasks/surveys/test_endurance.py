"""Drones use their batteries down to the reserve, and ``swarm check`` foresees how long they fly."""

from __future__ import annotations

import re

import numpy as np
import pytest
from hills import COPTER, hilly_world

from swarm_consensus import Simulation
from swarm_consensus.errors import InputError
from swarm_consensus.flight.endurance import Endurance
from swarm_consensus.flight.flight_times import FlightTimes
from swarm_consensus.run.experiment import parse_values
from swarm_consensus.safety.reasons import Reason
from swarm_consensus.safety.settings.terrain import Terrain
from swarm_consensus.scenario import Sortie
from swarm_consensus.scenario.models import model_of
from swarm_consensus.simulation.autopilots.air import Air
from swarm_consensus.systems.tasks.system import SYSTEM
from swarm_consensus.vehicles.drag import DragEstimator

RESERVE = 0.2
PAD = (0.0, 0.0, 10.0)


def world(slope, height, length, battery, **sortie):
    area = {"polygon_m": [[40, 0], [length, 0], [length, 90], [40, 90]], "swath_m": 24, "above_ground_m": height}
    work = {"mission": {"behaviour": "tasks"}, "agreement": {}, "tasks": [{"name": "field", "survey": area}]}
    work |= {"vehicles": {"copter": COPTER | {"speed_m_s": 8, "tracking_m": 2.0}}, "altitude_m": [2, 130]}
    work |= {"sortie": {"flight_time_s": battery, "boot_s": 0} | sortie, "duration_s": 700}
    if sortie.get("autopilot") == "px4":
        work["vehicles"]["copter"] |= {"lag_s": 0.6, "silence_s": 0.6}
    return hilly_world(lambda x, _: slope * x, [[-40, -40], [length + 60, 130]], [0, 0, 10], **work)


def flight(values):
    """Return the statuses of the first flight, from the take-off to the landing."""
    with Simulation(values) as sim:
        statuses = []
        while not statuses or statuses[-1].state.value not in ("landed", "preflight"):
            status = sim.step().status[0]
            statuses += [status] * bool(statuses or status.state.value == "taking_off")
    return statuses


def times(terrain=None):
    return FlightTimes(model_of(parse_values(world(0.0, 20, 100, 600)), "copter"), 8.0, 3.0, terrain)


def turned_at(charges, speed=8.0):
    """Return the second at which a drone turns back that circles 500 m from its pad, or None."""
    endurance = Endurance(RESERVE, times())
    for second, charge in enumerate(charges):
        endurance.update(float(second), round(charge, 2), (500.0, speed * (second % 2), 40.0), PAD, 500.0)
        if endurance.must_return:
            return second
    return None


def landed_with(charges):
    return charges[turned_at(charges) + round(times().homeward((500.0, 0.0, 40.0), PAD, 500.0, 8.0))]


def test_steady_battery_is_used_to_within_ten_points_of_the_reserve():
    assert RESERVE < landed_with([1.0 - second / 1200.0 for second in range(1200)]) < RESERVE + 0.1


@pytest.mark.parametrize("onset", [200, 400, 500, 600])
def test_battery_that_suddenly_drains_three_times_as_fast_brings_the_return_forward(onset):
    charges = [1.0 - second / 1200.0 - max(second - onset, 0) / 600.0 for second in range(900)]
    assert landed_with(charges) > RESERVE


@pytest.mark.parametrize("start", [1.0, 0.55])
def test_aged_battery_lasts_although_it_drains_faster_on_the_way_home(start):
    charges = [start]
    while charges[-1] > 0.0:
        charges.append(charges[-1] - (1.0 + 2.0 * (1.0 - charges[-1]) ** 2) / 900.0)
    assert landed_with(charges) > RESERVE


@pytest.mark.parametrize("wind", [7.0, 5.0j, -4.0 - 4.0j])
def test_tilt_shows_the_speed_against_a_wind_that_the_drone_has_only_had_from_behind(wind):
    air, estimator = Air(Sortie(wind_m_s=(wind.real, wind.imag), airspeed_m_s=10.0)), DragEstimator()
    for speed in [0.0] * 15 + [8.0] * 30:
        air.feel(speed * wind / abs(wind), True)
        estimator.update(speed * wind / abs(wind), np.array(air.tilted((0.0, 0.0, 0.6, 0.8))))
    assert estimator.drag.speed(-wind, 8.0) == pytest.approx(10.0 - abs(wind), abs=0.7)
    assert estimator.drag.speed(wind, 8.0) == 8.0


def test_drone_that_never_reaches_its_speed_limit_returns_earlier():
    charges = [1.0 - second / 1200.0 for second in range(1200)]
    assert turned_at(charges, 4.0) < turned_at(charges) - 500.0 / 8.0


@pytest.mark.parametrize(("battery_s", "least", "most"), [(1800, 0.3, 0.3), (300, 0.37, 0.44), (120, 0.45, 0.45)])
def test_next_take_off_needs_the_charge_to_climb_and_to_land_without_a_quorum(battery_s, least, most):
    """That takes 9 s up to 10 m, and 40 s back: 17 % of a battery of 300 s, and up to 1.4 times that if aged."""
    endurance = Endurance(RESERVE, times())
    for second in range(60):
        endurance.update(float(second), 1.0 - second / battery_s, PAD, PAD, 0.0)
    endurance.reset()
    assert least - 1e-9 <= endurance.for_takeoff <= most + 1e-9


def test_drone_that_may_lose_its_quorum_above_its_pad_returns_earlier():
    endurances = [Endurance(RESERVE, times()) for _ in range(2)]
    endurances[0].is_exposed = True
    for second in range(300):
        for endurance in endurances:
            endurance.update(float(second), 1.0 - second / 300.0, PAD, PAD, 0.0)
        if endurances[0].must_return:
            break
    assert 1.0 - (second + 40) / 300.0 >= RESERVE  # it waits for 20 s, and sinks from 10 m at 0.5 m/s
    assert not endurances[1].must_return


def test_drone_must_land_while_its_charge_still_lasts_for_the_descent():
    endurance, second = Endurance(RESERVE, times()), 0
    while not endurance.must_land:
        second += 1
        endurance.update(float(second), round(1.0 - second / 600.0, 2), PAD, PAD, 0.0)
    assert RESERVE <= 1.0 - (second + times().homeward(PAD, PAD, 0.0, 8.0)) / 600.0 <= RESERVE + 0.04


def test_return_counts_the_time_to_turn_round():
    braking = model_of(parse_values(world(0.0, 20, 100, 600)), "copter").stopping(8.0)
    at_rest, under_way = (times().homeward((400.0, 0.0, 40.0), PAD, 400.0, 4.0, speed) for speed in (0.0, 8.0))
    assert under_way - at_rest == pytest.approx(braking / 4.0 + braking / 4.0)  # at half its speed, and back at 4 m/s


def test_way_through_a_valley_takes_the_time_to_sink_and_to_climb():
    valley = Terrain(0.0, -50.0, 100.0, ((0.0, 0.0, -100.0, 0.0, 0.0),) * 2, 0.0, 2.0, 50.0)
    level, deep = (times(each).homeward((400.0, 0.0, 40.0), PAD, 400.0, 8.0) for each in (None, valley))
    assert deep > level + 90.0 / 1.3 - 100.0 / 8.0


def test_lane_that_no_battery_reaches_is_refused():
    with pytest.raises(InputError, match=r"survey has a lane at \[\d+, \d+\] that no battery reaches"):
        parse_values(world(0.1, 100, 600, 300))
    parse_values(world(0.1, 100, 600, 500))
    with pytest.raises(InputError, match="no battery reaches"):
        parse_values(world(0.1, 100, 600, 500, wind_m_s=[8, 0], airspeed_m_s=10))


@pytest.mark.parametrize(
    ("keys", "words"), [({}, "may never finish"), ({"apart_s": 180}, "a halt from a ground station")]
)
def test_check_says_what_a_short_radio_range_means(keys, words):
    values = world(0.0, 20, 400, 1200)
    values["robots"].append(values["robots"][0] | {"name": "drone_2", "position_m": [0, 20, 10]})
    values["tasks"][0]["survey"]["angle_rad"] = 1.57
    values["control"] |= keys
    assert words not in " ".join(SYSTEM.forecasts(parse_values(values | {"radio": {"range_m": 500}})))
    assert words in " ".join(SYSTEM.forecasts(parse_values(values | {"radio": {"range_m": 100}})))


@pytest.mark.slow
@pytest.mark.parametrize(
    "values",
    [
        world(0.0, 20, 400, 240),
        pytest.param(world(0.0, 120, 700, 560), marks=pytest.mark.release),
        pytest.param(world(0.15, 60, 500, 480, autopilot="px4", wind_m_s=[7, 0]), marks=pytest.mark.release),
        pytest.param(world(-0.15, 60, 500, 400, wind_m_s=[-7, 0]), marks=pytest.mark.release),
        pytest.param(
            world(0.0, 40, 500, 600, wind_m_s=[7, 0], airspeed_m_s=10, drain_ratio=2), marks=pytest.mark.release
        ),
    ],
    ids=["low", "high", "uphill", "downhill", "upwind"],
)
def test_drone_that_returns_for_its_battery_lands_within_15_points_of_its_reserve(values):
    statuses = flight(values)
    assert any("returning home: low battery" in status.errand for status in statuses)
    assert RESERVE <= statuses[-1].charge <= RESERVE + 0.15


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.parametrize(("slope", "height"), [(0.0, 20), (0.0, 100), (0.2, 40), (-0.1, 40)])
def test_check_foresees_the_time_of_a_flight(slope, height):
    values = world(slope, height, 260, 1200)
    (line,) = SYSTEM.forecasts(parse_values(values))
    assert 60.0 * float(re.search(r"about ([\d.]+) min", line)[1]) == pytest.approx(len(flight(values)) / 10, rel=0.15)


@pytest.mark.slow
@pytest.mark.parametrize("autopilot", [pytest.param("ardupilot", marks=pytest.mark.release), "px4"])
def test_drone_that_turns_home_at_its_top_airspeed_does_not_seem_to_respond_late(autopilot):
    fault = {"robot": "drone_1", "kind": "low_battery", "at_s": 40, "charge": 0.21}
    values = world(0.0, 10, 300, 900, autopilot=autopilot, wind_m_s=[-6, 0], airspeed_m_s=10, faults=[fault])
    values["vehicles"]["copter"] |= {"speed_m_s": 12, "tracking_m": 3.5}
    values["control"] |= {"margin_m": 0.6}
    with Simulation(values) as sim:
        statuses = [sim.step().status[0] for _ in range(500)]
    assert "returning home" in statuses[-1].errand
    assert not any(status.reason is Reason.TRACKING_ERROR for status in statuses)
