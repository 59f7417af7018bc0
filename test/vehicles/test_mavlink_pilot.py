"""The driver's life cycle against the simulated ArduPilot and PX4."""

from __future__ import annotations

import math
from dataclasses import replace
from typing import Any

import numpy as np
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from mavlink_crew import MODEL, Crew

from swarm_consensus.robot.messages import Fix, LifeState, VelocityCommand
from swarm_consensus.robot.tracking.following import heading_of
from swarm_consensus.simulation.autopilots.ardupilot import SimulatedArduPilot
from swarm_consensus.simulation.autopilots.firmware import Firmware
from swarm_consensus.simulation.autopilots.px4 import SimulatedPx4
from swarm_consensus.vehicles.mavlink.requests import ARM, SET_MODE, ParameterRead, Write

BOOTING, PREFLIGHT, READY, ARMED, TAKING_OFF, IN_SWARM, _, LANDING, _, PILOT, FAILSAFE = LifeState
BOTH = pytest.mark.parametrize("kind", [SimulatedArduPilot, SimulatedPx4])
Kind = type[Firmware]


def flying(kind: Kind, **task: Any) -> Crew:
    crew = Crew(kind, **task)
    crew.until(IN_SWARM)
    crew.wait(3.0)
    return crew


def without(crew: Crew, *names: str) -> None:
    crew.vehicle.passes = lambda item: getattr(item, "mavpackettype", None) not in names


@pytest.mark.slow
@BOTH
def test_two_sorties_pass_through_the_states_in_order(kind: Kind) -> None:
    crew = Crew(kind, order="disarmed")
    assert crew.until(READY) == [BOOTING, PREFLIGHT, READY]
    for _ in range(2):
        crew.wait(5.0)
        assert not crew.firmware.armed
        crew.order = "armed"
        assert crew.until(IN_SWARM) == [READY, ARMED, TAKING_OFF, IN_SWARM]
        crew.order = "disarming"
        crew.wait(4.0)
        assert crew.state is IN_SWARM
        assert crew.vehicle.position == pytest.approx((0.0, 0.0, 2.0), abs=MODEL.tracking)
        crew.order = "disarmed"
        assert crew.until(READY) == [IN_SWARM, LANDING, READY]


@pytest.mark.slow
@BOTH
@pytest.mark.parametrize("order", ["", "disarming", "disarmed"])
def test_no_command_is_sent_without_the_order_to_arm(kind: Kind, order: str) -> None:
    crew = Crew(kind, order=order)
    crew.wait(15.0)
    assert (crew.state, crew.vehicle.commands) == (READY, [])


@BOTH
def test_order_of_a_node_that_has_died_does_not_arm(kind: Kind) -> None:
    crew = Crew(kind)
    crew.wait(2.5)  # the estimator is ready after 3 s
    crew.velocity = None
    crew.wait(10.0)
    assert (crew.state, crew.vehicle.commands) == (READY, [])


@BOTH
def test_motors_stop_if_the_order_is_withdrawn_before_lift_off(kind: Kind) -> None:
    crew = Crew(kind)
    crew.until(ARMED)
    crew.order = "disarming"
    crew.until(READY, 1.0)
    assert crew.vehicle.position[2] == MODEL.height


@pytest.mark.slow
@BOTH
def test_velocity_is_in_the_heading_frame(kind: Kind) -> None:
    crew = Crew(kind)
    crew.vehicle.heading = math.pi / 2  # north, so that left is west
    crew.until(IN_SWARM)
    crew.velocity = (0.6, 0.3, 0.2)
    crew.wait(8.0)
    assert crew.vehicle.velocity == pytest.approx((-0.3, 0.6, 0.2), abs=0.02)
    seen = crew.pilot.see()
    assert seen is not None
    assert seen.velocity == pytest.approx(crew.velocity, abs=0.02)
    assert heading_of(np.array(seen.orientation)) == pytest.approx(math.pi / 2)


@pytest.mark.slow
@BOTH
@pytest.mark.parametrize("after", [(0.0, 0.0, 0.0), None], ids=["zero", "silence"])
def test_vehicle_stops_within_the_stated_distance_and_stays_in_the_swarm(kind: Kind, after: Any) -> None:
    crew = flying(kind)
    crew.velocity = (1.0, 0.0, 0.0)
    crew.wait(6.0)
    start, crew.velocity = crew.vehicle.position[0], after
    crew.wait(15.0)
    assert crew.vehicle.position[0] - start <= MODEL.stopping(1.0) + (0.1 if after else MODEL.silence)
    assert crew.state is IN_SWARM


@pytest.mark.slow
def test_stopped_px4_returns_to_its_position_after_a_gust() -> None:
    crew = flying(SimulatedPx4)
    held = crew.vehicle.position.copy()
    crew.vehicle.velocity[0] = 3.0
    crew.wait(1.0)
    assert math.dist(crew.vehicle.position, held) > 1.0
    crew.wait(15.0)
    assert math.dist(crew.vehicle.position, held) < 0.1


@pytest.mark.slow
def test_setpoint_does_not_run_away_from_a_px4_that_cannot_follow() -> None:
    crew = flying(SimulatedPx4)
    crew.firmware.parameters["MPC_XY_VEL_MAX"] = 0.1
    crew.velocity = (1.0, 0.0, 0.0)
    crew.wait(20.0)
    setpoint = next(each for each in reversed(crew.vehicle.requests) if hasattr(each, "position"))
    assert setpoint.position[1] - crew.vehicle.position[0] < MODEL.tracking + MODEL.stopping(1.0)


@pytest.mark.slow
def test_setpoint_climbs_no_faster_than_px4_may() -> None:
    crew = Crew(SimulatedPx4)
    crew.firmware.parameters["MPC_Z_VEL_MAX_UP"] = 0.6
    crew.until(IN_SWARM)
    crew.velocity = (0.0, 0.0, 1.0)
    crew.wait(4.0)
    climbs = [-each.velocity[2] for each in crew.vehicle.requests[-40:] if hasattr(each, "acceleration")]
    assert 0.5 < max(climbs) < 0.6


@pytest.mark.slow
@BOTH
def test_driver_that_restarts_in_the_air_resumes_without_a_mode_command(kind: Kind) -> None:
    crew = flying(kind)
    crew.vehicle.requests.clear()
    crew.restart_driver(after=3.0)
    crew.until(IN_SWARM, 3.0)
    assert crew.seen == pytest.approx(crew.vehicle.position, abs=0.05)
    assert crew.vehicle.commands == []


@pytest.mark.slow
@BOTH
def test_failsafe_landing_is_not_cancelled_and_needs_a_new_order(kind: Kind) -> None:
    crew = flying(kind)
    crew.vehicle.requests.clear()
    crew.firmware.battery_critical = True
    crew.until(FAILSAFE, 0.5)
    assert "battery" in crew.report.why.lower()
    assert crew.until(PREFLIGHT)[0] is FAILSAFE
    crew.firmware.battery_critical = False
    crew.wait(5.0)
    assert crew.state is READY
    assert crew.vehicle.commands == []


@BOTH
@pytest.mark.parametrize("when", [ARMED, TAKING_OFF])
def test_disarm_order_is_carried_out_during_the_take_off(kind: Kind, when: LifeState) -> None:
    crew = Crew(kind, altitude=10.0)
    crew.until(when)
    crew.order = "disarmed"
    assert crew.until(READY, 12.0) == [when, LANDING, READY]


@pytest.mark.parametrize("missing", ["", "CURRENT_MODE"])
def test_disarm_order_lands_a_px4_in_failsafe_hold(missing: str) -> None:
    crew = Crew(SimulatedPx4)
    without(crew, missing)
    crew.until(IN_SWARM)
    crew.firmware.battery_critical = True
    crew.until(FAILSAFE, 0.5)
    assert crew.firmware.mode == "HOLD"
    crew.order = "disarmed"
    crew.wait(0.5)
    assert (crew.state, crew.firmware.mode) == (LANDING, "LAND")


@BOTH
def test_pilot_keeps_control_even_against_the_order_to_disarm(kind: Kind) -> None:
    crew = flying(kind)
    crew.firmware.take_over((0.0, 0.0, 0.0))
    crew.until(PILOT, 0.5)
    crew.vehicle.requests.clear()
    crew.order = "disarmed"
    crew.wait(5.0)
    assert (crew.state, crew.vehicle.commands) == (PILOT, [])
    crew.order = "armed"
    crew.step()
    crew.firmware.hand_back(lands=False)
    crew.until(IN_SWARM, 0.5)


@BOTH
def test_landing_that_the_pilot_selects_is_not_a_failsafe(kind: Kind) -> None:
    crew = flying(kind)
    crew.firmware.select("LAND")
    crew.wait(2.0)
    assert crew.state is PILOT


@BOTH
def test_vehicle_armed_by_hand_is_left_alone(kind: Kind) -> None:
    crew = Crew(kind, order="disarmed")
    crew.until(READY)
    crew.firmware.arm()
    crew.until(PILOT, 0.5)
    crew.order = "armed"
    crew.wait(5.0)
    assert (crew.state, crew.vehicle.commands) == (PILOT, [])


@BOTH
def test_failed_pre_arm_check_is_not_ready_and_is_named(kind: Kind) -> None:
    crew = Crew(kind)
    crew.firmware.battery_critical = True
    crew.wait(10.0)
    assert (crew.state, crew.vehicle.commands) == (PREFLIGHT, [])
    assert crew.report.why.startswith("arming refused: ")
    assert "battery" in crew.report.why.lower()


@pytest.mark.slow
@BOTH
def test_unanswered_request_to_arm_is_not_repeated_for_ever(kind: Kind) -> None:
    crew = Crew(kind)
    crew.vehicle.passes = lambda item: getattr(item, "number", None) != ARM
    crew.wait(15.0)
    crew.vehicle.passes = lambda _: True
    crew.wait(5.0)
    assert (crew.firmware.armed, crew.report.why) == (False, "the motors did not start within 7 s")


@BOTH
def test_arming_yields_to_the_pilots_mode(kind: Kind) -> None:
    crew = Crew(kind)
    crew.vehicle.passes = lambda item: getattr(item, "number", None) != ARM
    crew.until(READY)
    crew.wait(2.5)
    crew.firmware.take_over((0.0, 0.0, 0.0))
    crew.wait(0.5)
    crew.vehicle.requests.clear()
    crew.wait(5.0)
    assert not {ARM, SET_MODE} & set(crew.vehicle.commands)


@pytest.mark.slow
@BOTH
def test_lost_contact_is_a_failsafe_only_with_running_motors(kind: Kind) -> None:
    for crew, state in ((flying(kind), FAILSAFE), (Crew(kind, order="disarmed"), BOOTING)):
        crew.wait(6.0)
        before = crew.state
        crew.vehicle.passes = lambda _: False
        crew.until(state, 1.2)
        crew.vehicle.passes = lambda _: True
        crew.until(before, 2.0)


@pytest.mark.release
@BOTH
def test_glitch_stops_the_vehicle_and_its_reset_moves_neither_body_nor_odometry(kind: Kind) -> None:
    crew = flying(kind)
    held, seen, calm = crew.vehicle.position.copy(), crew.seen, crew.report.vehicle.horizontal
    crew.firmware.estimator.offset = 6 + 8j
    crew.until(FAILSAFE, 0.5)
    crew.velocity = (1.0, 0.0, 0.0)
    crew.wait(5.0)
    assert crew.report.vehicle.fix is Fix.GLITCH
    assert crew.report.vehicle.horizontal >= 10.0
    crew.velocity = (0.0, 0.0, 0.0)
    crew.until(IN_SWARM)
    crew.wait(10.0)
    assert math.dist(crew.vehicle.position, held) < 0.2
    assert math.dist(crew.seen, seen) < 0.2
    assert crew.report.vehicle.horizontal == pytest.approx(calm + 10.0, abs=0.15)
    crew.order = "disarmed"
    crew.until(READY)
    crew.wait(11.0)
    assert crew.seen[:2] == pytest.approx(crew.vehicle.position[:2] + np.array([6.0, 8.0]), abs=0.1)
    assert crew.report.vehicle.horizontal == pytest.approx(calm + 10.0, abs=0.15)  # a second flight has that error
    crew.firmware.estimator.offset = 0j
    crew.wait(35.0)
    assert crew.report.vehicle.horizontal == pytest.approx(calm, abs=0.15)


@pytest.mark.slow
@BOTH
def test_gnss_loss_is_reported_at_once_with_odometry_and_ends_with_the_fix(kind: Kind) -> None:
    crew = flying(kind)
    crew.firmware.estimator.jammed = True
    crew.until(FAILSAFE, 0.8)
    crew.wait(2.0)
    assert crew.report.vehicle.fix is Fix.LOST
    assert crew.pilot.see() is not None
    crew.firmware.estimator.jammed = False
    crew.until(IN_SWARM, 1.0)


@pytest.mark.slow
@BOTH
def test_disarm_order_is_carried_out_without_gnss(kind: Kind) -> None:
    crew = flying(kind)
    crew.firmware.estimator.jammed = True
    crew.until(FAILSAFE, 0.8)
    crew.order = "disarmed"
    crew.wait(0.5)
    assert crew.firmware.mode == "LAND"


@pytest.mark.slow
@BOTH
def test_autopilot_reboot_is_followed_by_new_checks(kind: Kind) -> None:
    crew = Crew(kind, order="disarmed")
    crew.until(READY)
    crew.firmware.parameters = dict(crew.firmware.traits.parameters)
    crew.vehicle.boot()
    crew.until(PREFLIGHT, 2.0)
    crew.order = "armed"
    crew.until(IN_SWARM)
    assert crew.firmware.parameters != crew.firmware.traits.parameters


@pytest.mark.slow
@pytest.mark.parametrize(
    ("kind", "why"),
    [
        (SimulatedArduPilot, "parameter GUID_TIMEOUT is 3, must be at most 0.4: "),
        (SimulatedPx4, "parameter COM_OF_LOSS_T is 1, must be at most 0.23: "),  # 0.5 + 0.53 - 0.2 - 0.6
    ],
)
def test_wrong_parameter_keeps_the_vehicle_on_the_ground(kind: Kind, why: str) -> None:
    for configure in (False, True):
        crew = Crew(kind, configure=configure)
        crew.vehicle.passes = lambda item: not isinstance(item, Write)
        crew.wait(25.0)
        assert (crew.state, crew.vehicle.commands) == (PREFLIGHT, [])
        assert crew.report.why.startswith(why)


@pytest.mark.slow
def test_vehicle_with_wrong_parameters_is_not_taken_over_from_the_pilot() -> None:
    crew = flying(SimulatedArduPilot)
    crew.firmware.parameters["GUID_TIMEOUT"] = 3.0
    crew.restart_driver(after=0.0)
    crew.wait(5.0)
    assert crew.state is FAILSAFE
    assert "GUID_TIMEOUT is 3" in crew.report.why


@pytest.mark.slow
@BOTH
def test_parameters_are_requested_until_a_booting_autopilot_answers(kind: Kind) -> None:
    crew = Crew(kind)
    crew.vehicle.passes = lambda item: not isinstance(item, ParameterRead)
    crew.wait(20.0)
    assert "does not report its parameter" in crew.report.why
    crew.vehicle.passes = lambda _: True
    crew.until(IN_SWARM)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("kind", "version", "why"),
    [
        (SimulatedArduPilot, 0x040404FF, "ArduPilot version is 4.4.4, must be 4.5 to 4.7"),
        (SimulatedArduPilot, 0x04080000, "ArduPilot version is 4.8.0, must be 4.5 to 4.7"),
        (SimulatedPx4, 0x010E03FF, "PX4 version is 1.14.3, must be 1.15 to 1.18"),
        (SimulatedPx4, 0x01130000, "PX4 version is 1.19.0, must be 1.15 to 1.18"),
    ],
)
def test_unsupported_version_is_neither_configured_nor_armed(kind: Kind, version: int, why: str) -> None:
    crew = Crew(kind)
    crew.firmware.traits = replace(crew.firmware.traits, version=version)
    crew.wait(15.0)
    assert (crew.state, crew.vehicle.commands) == (PREFLIGHT, [])
    assert crew.report.why.startswith(why)
    assert crew.firmware.parameters == crew.firmware.traits.parameters


@pytest.mark.slow
@pytest.mark.parametrize(
    ("task", "others", "why"),
    [
        ({"origin": None}, (), "the world file has no origin: add the line  origin: {latitude_deg: 52.0"),
        ({"altitude": 0.1}, (), "the take-off altitude is 0.1 m, must be at least 0.3 m above the vehicle"),
        ({}, (1, 2), "several vehicles are on this link (systems 1, 2)"),
    ],
)
def test_setup_that_cannot_be_flown_is_explained(task: dict[str, Any], others: tuple[int, ...], why: str) -> None:
    crew = Crew(SimulatedPx4, **task)
    crew.pilot.others = others
    crew.wait(15.0)
    assert (crew.state, crew.vehicle.commands) == (PREFLIGHT, [])
    assert crew.report.why.startswith(why)


@pytest.mark.slow
def test_indoors_the_estimators_frame_is_the_worlds_and_gnss_is_ignored() -> None:
    crew = Crew(SimulatedPx4, origin=None)
    without(crew, "GPS_GLOBAL_ORIGIN", "HOME_POSITION")
    crew.until(IN_SWARM)
    crew.restart_driver(after=1.0)
    crew.until(IN_SWARM, 8.0)
    crew.firmware.estimator.jammed = True
    crew.velocity = (1.0, 0.0, 0.0)
    crew.wait(2.0)
    assert (crew.state, crew.report.vehicle.fix) == (IN_SWARM, Fix.GOOD)
    assert crew.seen[:2] == pytest.approx(crew.vehicle.position[:2], abs=0.5)  # dead reckoning errs by 0.4 m


@pytest.mark.slow
@BOTH
def test_stale_or_invalid_command_is_not_forwarded(kind: Kind) -> None:
    crew = flying(kind)
    now = crew.vehicle.time
    assert crew.pilot.steer(VelocityCommand(np.ones(3), 0.0), now, age=0.2)
    assert not crew.pilot.steer(VelocityCommand(np.ones(3), 0.0), now, age=0.3)
    assert not crew.pilot.steer(VelocityCommand(np.ones(3), math.nan), now)


EVENTS = ["", "armed", "armed", "disarmed", "pilot", "back", "jammed", "clear", "cut", "joined", "restart", "battery"]


@pytest.mark.release
@BOTH
@given(events=st.lists(st.tuples(st.sampled_from(EVENTS), st.sampled_from([0.1, 1.0, 4.0])), max_size=12))
@settings(max_examples=25, deadline=None)
def test_motors_start_only_on_order_and_stop_after_disarm(kind: Kind, events: list[tuple[str, float]]) -> None:
    crew = Crew(kind)
    crew.until(READY)
    firmware = crew.firmware
    for event, seconds in events:
        if event in ("armed", "disarmed"):
            crew.order = event
        elif event == "pilot":
            firmware.take_over((0.0, 0.0, 0.0))
        elif event == "back":
            firmware.hand_back(lands=False)
        elif event in ("jammed", "clear"):
            firmware.estimator.jammed = event == "jammed"
        elif event in ("cut", "joined"):
            crew.vehicle.passes = lambda _, joined=event == "joined": joined  # type: ignore[misc]
        elif event == "restart":
            crew.restart_driver(after=1.0)
        firmware.battery_critical |= event == "battery"
        armed = firmware.armed
        crew.wait(seconds)
        assert armed or not firmware.armed or crew.order == "armed"
    crew.order, crew.vehicle.passes = "disarmed", lambda _: True
    firmware.hand_back(lands=True)
    crew.wait(2.0)
    firmware.hand_back(lands=True)  # PX4 returns to the pilot's mode when its failsafe ends
    crew.wait(25.0)
    assert not firmware.armed
