"""How the driver recovers ArduCopter from a GNSS gap and from a full serial link, as 4.5.7 showed them in SITL."""

from __future__ import annotations

from collections import deque
from typing import Any

import numpy as np
import pytest
from mavlink_crew import STEP, Crew
from msgspec.structs import replace

from swarm_consensus.robot.messages import LifeState
from swarm_consensus.robot.tracking.odometry_checks import responds_late
from swarm_consensus.simulation.autopilots.ardupilot import SimulatedArduPilot
from swarm_consensus.simulation.autopilots.firmware import MavlinkMessage
from swarm_consensus.vehicles.mavlink.requests import SET_INTERVAL, FlightOrder


def drifting() -> Crew:
    """Return a drone that the EKF failsafe lands in 4 m/s of wind, at the moment when GNSS returns."""
    crew = Crew(SimulatedArduPilot, altitude=12.0)
    crew.until(LifeState.IN_SWARM)
    crew.firmware.sortie = replace(crew.firmware.sortie, wind_m_s=(4.0, 0.0))
    crew.firmware.estimator.jammed = True
    crew.wait(12.0)
    assert crew.firmware.mode == "LAND"
    crew.firmware.estimator.jammed = False
    crew.vehicle.requests.clear()
    return crew


@pytest.mark.slow
@pytest.mark.parametrize("lost", [0, 1, 2], ids=["no loss", "BRAKE is lost", "LAND is lost"])
def test_failsafe_landing_stops_drifting_when_gnss_returns(lost: int) -> None:
    crew = drifting()
    crew.vehicle.passes = lambda each: not isinstance(each, FlightOrder) or len(crew.vehicle.commands) != (lost or -1)
    crew.until(LifeState.LANDING, 4.0)
    crew.wait(10.0)
    stopped = crew.vehicle.position[:2].copy()
    assert crew.until(LifeState.READY) == [LifeState.LANDING, LifeState.READY]
    assert np.linalg.norm(crew.vehicle.position[:2] - stopped) < 1.0


@pytest.mark.slow
def test_drifting_landing_is_left_alone_during_another_failsafe() -> None:
    crew = drifting()
    crew.firmware.battery_critical = True
    crew.wait(8.0)
    assert (crew.firmware.mode, crew.vehicle.commands) == ("LAND", [])


@pytest.mark.slow
@pytest.mark.parametrize("modes", [("LOITER",), ("BRAKE",), ("LOITER", "LAND")])
def test_pilot_keeps_a_drifting_drone(modes: tuple[str, ...]) -> None:
    crew = drifting()
    crew.firmware.estimator.jammed = True
    crew.wait(2.0)
    for mode in modes:
        crew.firmware._enter(mode)
        crew.wait(2.0)
    crew.firmware.estimator.jammed = False
    crew.wait(5.0)
    assert (crew.firmware.mode, crew.vehicle.commands) == (modes[-1], [])


@pytest.mark.slow
def test_backlog_drains_on_a_link_that_the_streams_fill() -> None:
    crew = Crew(SimulatedArduPilot)
    crew.until(LifeState.IN_SWARM)
    crew.vehicle.endpoint.serve_station(4.0)
    poll, queue = crew.vehicle.poll, deque[Any]([None] * 150)  # a download of 2 s

    def serial(now: float) -> list[Any]:
        queue.extend(poll(now))
        return [each for _ in range(min(4, len(queue))) if (each := queue.popleft())]  # 80 messages a second

    crew.vehicle.poll = serial  # type: ignore[method-assign,assignment]
    crew.wait(4.0)
    assert "SERIALn_BAUD" in crew.report.why
    crew.until(LifeState.IN_SWARM, 25.0)


def test_rate_requests_leave_room_for_setpoints() -> None:
    crew = Crew(SimulatedArduPilot)
    crew.until(LifeState.IN_SWARM)
    crew.vehicle.endpoint.serve_station(4.0, download=5.0)
    for _ in range(round(5.0 / STEP)):
        crew.vehicle.requests.clear()
        crew.step()
        # 57,600 baud carry 288 bytes in a tick: a setpoint of 65 bytes, and five commands of 44
        assert sum(getattr(each, "number", 0) == SET_INTERVAL for each in crew.vehicle.requests) <= 5
        seen = crew.pilot.see()
        assert seen is not None
        assert crew.vehicle.time - seen.time < 0.3  # 0.21 s until a position is late, and a tick for the reply


@pytest.mark.parametrize(("index", "fastest"), [(7, 80.0), (0xFFFF, 30.0)], ids=["download", "read by name"])
def test_positions_are_requested_faster_only_during_a_download(index: int, fastest: float) -> None:
    crew = Crew(SimulatedArduPilot)
    crew.until(LifeState.IN_SWARM)
    fields = {"param_id": "OTHER", "param_value": 0.0, "param_type": 9, "param_index": index}
    for _ in range(20):
        crew.firmware.outbox.append(MavlinkMessage(mavpackettype="PARAM_VALUE", **fields))
        crew.step()
    crew.wait(0.5)
    asked = [each.values for each in crew.vehicle.requests if getattr(each, "number", 0) == SET_INTERVAL]
    rates = [1e6 / interval for number, interval in asked if number == 32]
    assert (max(rates), rates[-1]) == pytest.approx((fastest, 30.0))


def test_late_response_names_the_parameter_of_the_link_only_for_a_drone() -> None:
    assert ["SERIALn_BAUD" in responds_late(0.6, flies).text for flies in (True, False)] == [True, False]
