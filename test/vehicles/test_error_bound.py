"""The driver's error bound against the true position, with the estimator faults that the real autopilots showed."""

from __future__ import annotations

import cmath
import math
from dataclasses import replace

import numpy as np
import pytest
import yaml
from mavlink_crew import STEP, Crew

from swarm_consensus import Simulation
from swarm_consensus.robot.messages import Fix, LifeState
from swarm_consensus.scenario import Sortie
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.simulation.autopilots.ardupilot import SimulatedArduPilot
from swarm_consensus.simulation.autopilots.estimator import SensorDrift
from swarm_consensus.simulation.autopilots.firmware import Firmware, MavlinkMessage
from swarm_consensus.simulation.autopilots.px4 import SimulatedPx4
from swarm_consensus.vehicles.mavlink.requests import ARM, Write
from swarm_consensus.vehicles.mavlink.telemetry import Telemetry

BOTH = pytest.mark.parametrize("kind", [SimulatedArduPilot, SimulatedPx4])
Kind = type[Firmware]
RTK, PLAIN = 0.02, 1.5  # m, accuracy of a receiver
GNSS_HEIGHT = {SimulatedArduPilot: {"EK3_SRC1_POSZ": 3}, SimulatedPx4: {}}  # it is PX4's default
PX4_1_15 = 0x010F04FF
SEEDS = (*range(4, 24), 59, 154, 155, 261)  # in the last four, a fault begins before the previous one has settled


def errors(crew: Crew) -> tuple[float, float]:
    east, north, up = crew.seen - crew.vehicle.position
    return math.hypot(east, north), abs(up)


def fly(crew: Crew, seconds: float) -> None:
    """Wait, and check the bound in every tick in which the vehicle follows commands."""
    for _ in range(round(seconds / STEP)):
        crew.step()
        vehicle = crew.report.vehicle
        if vehicle.state is LifeState.IN_SWARM:
            horizontal, vertical = errors(crew)
            assert horizontal <= vehicle.horizontal, crew.vehicle.time
            assert vertical <= vehicle.vertical, crew.vehicle.time


def hovering(kind: Kind) -> Crew:
    crew = Crew(kind, altitude=12.0)
    crew.until(LifeState.IN_SWARM, 40.0)
    return crew


def drifting(crew: Crew, metres: float, seed: int) -> Crew:
    """Let the barometer drift."""
    crew.firmware.estimator.drift = SensorDrift(Sortie(barometer_drift_m=metres), np.random.default_rng(seed))
    return crew


def gap(crew: Crew, seconds: float, offset: complex = 0j) -> None:
    """Let the receiver lose its fix, and return with an error."""
    estimator = crew.firmware.estimator
    estimator.jammed = True
    crew.wait(seconds)
    estimator.jammed, estimator.offset = False, offset


@pytest.mark.slow
@BOTH
def test_uneven_ground_waits_for_rtk_and_forgets_the_first_fix(kind: Kind) -> None:
    crew = Crew(kind, order="disarmed", level=False, altitude=6.0)
    estimator = crew.firmware.estimator
    estimator.accuracy, estimator.height_offset = PLAIN, 3.0
    crew.wait(10.0)
    assert crew.report.why.startswith("the receiver's vertical accuracy is 1.5 m, must be at most 0.5 m")
    estimator.accuracy, estimator.height_offset = RTK, 0.0
    crew.wait(6.0)
    crew.order = "armed"
    fly(crew, 25.0)
    assert crew.state is LifeState.IN_SWARM
    assert errors(crew)[1] < 0.05
    assert crew.report.vehicle.vertical <= 0.7  # 1.96 times PX4's own deviation, and one step


def test_receiver_without_an_accuracy_is_no_reference_for_altitude() -> None:
    crew = Crew(SimulatedArduPilot, level=False)
    crew.firmware.estimator.accuracy = 0.0
    crew.wait(10.0)
    assert (crew.state, crew.vehicle.commands) == (LifeState.PREFLIGHT, [])
    assert "vertical accuracy is not reported" in crew.report.why


@pytest.mark.slow
@pytest.mark.parametrize("level", [True, False])
def test_rtk_reveals_the_drift_of_the_barometer(level: bool) -> None:
    crew = drifting(Crew(SimulatedArduPilot, level=level), 3.0, 0)
    crew.firmware.estimator.accuracy = RTK
    fly(crew, 50.0)
    assert 0.5 < errors(crew)[1] <= crew.report.vehicle.vertical < errors(crew)[1] + 0.5


@pytest.mark.parametrize(
    ("kind", "parameters", "why"),
    [
        (SimulatedArduPilot, {"EK3_SRC1_POSZ": 3}, "EK3_SRC1_POSZ is 3, must be 1"),
        (SimulatedArduPilot, {"EK3_OGN_HGT_MASK": 5}, "EK3_OGN_HGT_MASK is 5, must be 4"),
        (SimulatedPx4, {"EKF2_GPS_CTRL": 15}, "EKF2_GPS_CTRL is 15, must be 13: unless EKF2_HGT_REF"),
        (SimulatedPx4, {"EKF2_HGT_REF": 2}, "EKF2_HGT_REF is 2, must be 0"),
        (SimulatedPx4, {"EKF2_RNG_CTRL": 1}, "EKF2_RNG_CTRL is 1, must be 0"),
    ],
)
def test_height_that_cannot_be_bounded_stays_on_the_ground(kind: Kind, parameters: dict[str, int], why: str) -> None:
    crew = Crew(kind)
    crew.firmware.parameters |= parameters
    crew.vehicle.passes = lambda item: not (isinstance(item, Write) and item.name in parameters)
    crew.wait(15.0)
    assert (crew.state, crew.vehicle.commands) == (LifeState.PREFLIGHT, [])
    assert why in crew.report.why


@BOTH
@pytest.mark.parametrize("repaired", [True, False], ids=["configured", "baseline"])
def test_configured_height_does_not_follow_gnss(kind: Kind, repaired: bool) -> None:
    crew = Crew(kind, altitude=6.0)
    wrong = crew.firmware.parameters | GNSS_HEIGHT[kind]
    crew.firmware.parameters = dict(wrong)
    crew.until(LifeState.IN_SWARM)
    if not repaired:
        crew.firmware.parameters |= {name: value for name, value in wrong.items() if name.startswith("EK")}
    crew.firmware.estimator.height_offset = 2.5
    crew.wait(8.0)
    assert errors(crew)[1] == pytest.approx(0.0 if repaired else 2.5, abs=0.05)


@pytest.mark.slow
def test_rtk_reveals_an_estimate_that_strays_from_it() -> None:
    crew = hovering(SimulatedPx4)
    crew.firmware.estimator.accuracy = RTK
    for _ in range(10):
        crew.firmware.estimator.stray += 0.1
        fly(crew, 0.5)
    assert errors(crew)[0] == pytest.approx(1.0, abs=0.02)


@pytest.mark.slow
def test_vertical_bound_grows_with_the_height_by_the_barometer() -> None:
    crew = Crew(SimulatedArduPilot, altitude=12.0)
    crew.firmware.estimator.scale = 0.055
    fly(crew, 30.0)
    assert (errors(crew)[1] > 0.5, crew.report.vehicle.vertical) == (True, 1.0)  # 0.15 m + 0.07 times 12 m


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize("rate", [0.5, -0.5])  # m/s, as fast as PX4 1.16.0 strayed
@pytest.mark.parametrize("restarted", [False, True], ids=["from the ground", "driver restarted"])
def test_barometer_reveals_a_height_that_strays_from_it(rate: float, restarted: bool) -> None:
    crew = hovering(SimulatedPx4)
    if restarted:
        crew.restart_driver(1.0)
        crew.until(LifeState.IN_SWARM)
        crew.wait(2.0)
    for _ in range(round(5.0 / STEP)):
        crew.firmware.estimator.height_stray += rate * STEP
        fly(crew, STEP)
    assert (crew.state, errors(crew)[1]) == (LifeState.IN_SWARM, pytest.approx(2.5, abs=0.05))
    crew.firmware.estimator.height_stray = 0.0  # a reset, which the odometry ignores
    fly(crew, 11.0)
    assert crew.report.vehicle.vertical <= 3.6  # 2.5 m, once, plus 0.15 m and 0.07 times 12 m


@pytest.mark.slow
def test_weather_and_downwash_on_the_ground_do_not_widen_the_bound() -> None:
    def disturb(item: object) -> bool:
        if isinstance(item, MavlinkMessage) and item.get_type() == "ALTITUDE":
            is_idling = crew.firmware.armed and not crew.firmware.airborne
            item.altitude_monotonic += 3.0 * (crew.vehicle.time > 6.0) - 2.0 * is_idling
        return True

    crew = Crew(SimulatedPx4, order="disarmed")
    crew.vehicle.passes = disturb
    crew.wait(10.0)
    crew.order = "armed"
    crew.until(LifeState.IN_SWARM)
    fly(crew, 11.0)
    assert crew.report.vehicle.vertical == 0.9  # 2.8 times PX4's deviation of 0.29 m


@pytest.mark.slow
@pytest.mark.parametrize("level", [True, False])
def test_range_finder_does_not_shrink_the_vertical_bound(level: bool) -> None:
    crew = Crew(SimulatedPx4, level=level)
    crew.firmware.estimator.accuracy = RTK
    crew.until(LifeState.IN_SWARM)
    crew.wait(11.0)
    assert crew.report.vehicle.vertical >= 0.6  # 1.96 times 0.29 m


@pytest.mark.slow
def test_px4_1_15_rejects_a_fix_without_its_flag() -> None:
    crew = hovering(SimulatedPx4)
    crew.firmware.traits = replace(crew.firmware.traits, version=PX4_1_15)
    crew.firmware.estimator.offset = 8j
    crew.wait(0.5)
    assert not crew.firmware.estimator_status().flags & 1 << 10
    assert (crew.state, crew.report.vehicle.fix) == (LifeState.FAILSAFE, Fix.GLITCH)


@pytest.mark.release
def test_reset_after_a_gap_corrects_the_odometry_while_the_robot_is_stopped() -> None:
    crew = hovering(SimulatedPx4)
    gap(crew, 9.0)
    while crew.pilot.see() is None or errors(crew)[0] > 1.0:
        crew.step()
        assert crew.state is LifeState.FAILSAFE
    assert abs(crew.pilot.heard.resets.corrected) > 7.0  # 0.1 m/s^2 times (9 s)^2
    fly(crew, 32.0)
    assert crew.state is LifeState.IN_SWARM
    assert errors(crew)[0] < 0.05
    assert crew.report.vehicle.horizontal == 0.5


@pytest.mark.slow
def test_report_between_a_returned_fix_and_the_next_tick_keeps_the_drone_stopped(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    crew = hovering(SimulatedPx4)
    gap(crew, 3.0)
    tick, states = crew.pilot.tick, []

    def report_first(now: float) -> object:  # as the node does, which reports more often than it ticks
        if crew.pilot.heard.has_fix:
            states.append(crew.pilot.report(now).vehicle.state)
        return tick(now)

    monkeypatch.setattr(crew.pilot, "tick", report_first)
    crew.wait(3.0)
    assert (states[0], states[-1]) == (LifeState.FAILSAFE, LifeState.IN_SWARM)


@pytest.mark.release
def test_false_fix_after_a_gap_stays_within_the_bound() -> None:
    crew = hovering(SimulatedPx4)
    gap(crew, 9.0, 12 + 0j)
    fly(crew, 18.0)
    assert (crew.state, errors(crew)[0]) == (LifeState.IN_SWARM, pytest.approx(12.0, abs=0.1))
    crew.firmware.estimator.offset = 0j
    fly(crew, 25.0)


@pytest.mark.slow
def test_reset_that_a_short_gap_cannot_explain_is_no_correction() -> None:
    crew = hovering(SimulatedPx4)
    crew.firmware.estimator.offset = 20j
    crew.wait(1.0)
    gap(crew, 1.0, 20j)
    fly(crew, 12.0)
    assert (crew.state, errors(crew)[0] < 1.0) == (LifeState.IN_SWARM, True)
    assert crew.report.vehicle.horizontal >= 20.0


@pytest.mark.slow
@pytest.mark.release_after(1)
@BOTH
@pytest.mark.parametrize("metres", [2.0, 4.2], ids=["accepted", "rejected at first"])
def test_step_that_the_estimator_follows_gradually_widens_the_bound(kind: Kind, metres: float) -> None:
    crew = hovering(kind)
    crew.firmware.estimator.offset = complex(metres)
    fly(crew, 30.0)
    assert (crew.state, errors(crew)[0]) == (LifeState.IN_SWARM, pytest.approx(metres, abs=0.05))


def random_flight(seed: int) -> None:
    rng = np.random.default_rng(seed)
    kind, level = (SimulatedArduPilot, SimulatedPx4)[seed % 2], seed % 4 < 2
    crew = drifting(Crew(kind, order="disarmed", level=level, altitude=12.0), 0.0 if level else 2.0, seed)
    firmware, estimator = crew.firmware, crew.firmware.estimator
    if rng.random() < 0.5:
        firmware.parameters |= GNSS_HEIGHT[kind]
    if kind is SimulatedPx4 and rng.random() < 0.5:
        firmware.traits = replace(firmware.traits, version=PX4_1_15)
    estimator.scale = 0.055
    estimator.accuracy, estimator.height_offset = PLAIN, rng.uniform(-3.0, 3.0)
    crew.wait(8.0)
    estimator.accuracy, estimator.height_offset = 0.3, 0.0
    crew.wait(6.0)
    crew.order = "armed"
    crew.until(LifeState.IN_SWARM, 40.0)
    for _ in range(3):
        crew.velocity = (*rng.uniform(-0.6, 0.6, 2).tolist(), rng.uniform(0.0, 0.3))
        fault = rng.choice(["glitch", "gap", "both"])
        offset = cmath.rect(rng.uniform(1.5 if fault == "glitch" else 6.0, 12.0), rng.uniform(0.0, math.tau))
        estimator.height_offset = rng.uniform(-3.0, 3.0) if level else 0.0
        if fault != "glitch":
            gap(crew, rng.uniform(1.0, 9.0))
        estimator.offset = 0j if fault == "gap" else offset
        fly(crew, rng.uniform(1.0, 15.0))
        estimator.offset = 0j
        fly(crew, rng.uniform(8.0, 20.0))


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize("seed", [*range(4), *(pytest.param(seed, marks=pytest.mark.slow) for seed in SEEDS)])
def test_true_error_stays_within_the_bound_in_random_flights(seed: int) -> None:
    random_flight(seed)


@pytest.mark.slow
def test_killed_px4_leaves_the_swarm() -> None:
    crew = hovering(SimulatedPx4)
    crew.firmware.switch_engaged = True
    crew.until(LifeState.FAILSAFE, 1.1)  # its heartbeat has 1 Hz
    assert "killed" in crew.report.why


@pytest.mark.parametrize(
    ("result", "addressee", "refused"), [(4, 191, True), (4, 0, True), (4, 190, False), (5, 191, False)]
)
def test_only_a_final_answer_to_the_driver_is_a_refusal(result: int, addressee: int, refused: bool) -> None:
    telemetry = Telemetry()
    answer = MavlinkMessage(mavpackettype="COMMAND_ACK", command=ARM, result=result, target_component=addressee)
    telemetry.update(answer, 1.0)
    assert (telemetry.refused == 1.0, telemetry.accepted) == (refused, {})


@pytest.mark.parametrize(("number", "flies"), [(43, True), (13, True), (3, False), (4, False)])
def test_multirotors_are_flown_and_helicopters_are_not(number: int, flies: bool) -> None:
    def retype(item: object) -> bool:
        if isinstance(item, MavlinkMessage) and item.get_type() == "HEARTBEAT":
            item.type = number
        return True

    crew = Crew(SimulatedArduPilot, order="disarmed")
    crew.vehicle.passes = retype
    crew.wait(8.0)
    assert (crew.state is LifeState.READY, "unsupported vehicle" in crew.report.why) == (flies, not flies)


@pytest.mark.release
def test_drone_lands_on_its_pad_after_a_gap_in_the_wind() -> None:
    world = {
        "file_version": 1,
        "name": "gap",
        "altitude_m": [1.5, 15],
        "bounds_m": [[-70, -70], [70, 70]],
        "radio": {"range_m": 120},
        "operators": [{"name": "ada", "role": "administrator"}],
        "security": {"seal": "none"},
        "agreement": {},
        "robots": [{"name": "a", "vehicle": "px4_quad", "position_m": [5, 0, 12]}],
        "mission": {"behaviour": "go_to", "goal_m": [0, 4, 12]},
        "sortie": {
            "autopilot": "px4",
            "wind_m_s": [5, 0],
            "faults": [{"robot": "a", "kind": "gnss_loss", "at_s": 25, "until_s": 34}],
        },
        "commands": [{"at_s": 38, "operator": "ada", "order": "home", "heard_by": ["a"]}],
        "duration_s": 80,
        "expect": {"landed": True, "home_within_m": 0.5},
    }
    verdict = Simulation(parse(yaml.safe_dump(world), "gap.yaml")).run()
    assert [each.name for each in verdict.expectations if not each.held] == []
