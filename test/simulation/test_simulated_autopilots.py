"""The stand-ins against recordings of ArduCopter 4.7.0-dev and PX4 1.16.0; see test/data/mavlink/README.md.

Each recorded flight is repeated in the simulation, with the order to arm and the faults at the recorded times.
"""

from __future__ import annotations

import gzip
from collections import defaultdict
from collections.abc import Callable, Iterable
from dataclasses import dataclass, replace
from functools import cache
from pathlib import Path
from typing import Any

import pytest
from sortie_rig import Rig, site

from swarm_consensus.simulation.autopilots.ardupilot import SimulatedArduPilot
from swarm_consensus.simulation.autopilots.firmware import Firmware
from swarm_consensus.simulation.autopilots.px4 import SimulatedPx4
from swarm_consensus.vehicles.mavlink.link import decoded, dialect
from swarm_consensus.vehicles.mavlink.parameters import names_of
from swarm_consensus.vehicles.mavlink.pilot import Pilot
from swarm_consensus.vehicles.mavlink.px4 import LOWERS
from swarm_consensus.vehicles.mavlink.requests import decode
from swarm_consensus.vehicles.motor_orders import CONFIRM_S

pytest.importorskip("pymavlink")

DATA = Path(__file__).parents[1] / "data" / "mavlink"
TOLERANCE_S = 1.1  # PX4's heartbeat comes once a second
LANDING_TOLERANCE_S = 2.0  # after a descent: the real altitude and the real land detector are noisy
Log = list[tuple[float, Any]]

# What is compared of each message. Of PX4's flags, 0x40 is the range finder's; 0x80 and 0x400 flicker on the ground.
CHANNELS: dict[str, dict[str, Callable[[Any], object]]] = {
    "HEARTBEAT": {
        "armed": lambda m: bool(m.base_mode & 128),
        "mode": lambda m: m.custom_mode,
        "status": lambda m: m.system_status,
    },
    "CURRENT_MODE": {"current and intended mode": lambda m: (m.custom_mode, m.intended_custom_mode)},
    "EXTENDED_SYS_STATE": {"landed state": lambda m: m.landed_state},
    "GPS_RAW_INT": {"has fix": lambda m: m.fix_type >= 3},
    "EKF_STATUS_REPORT": {"flags": lambda m: m.flags, "rejects GNSS": lambda m: m.pos_horiz_variance > 1.0},
    "ESTIMATOR_STATUS": {"flags": lambda m: m.flags & ~0x4C0},
}


@dataclass(frozen=True)
class Flight:
    autopilot: str
    altitude: float  # m
    arms: float  # s
    descends: float  # s, start of the failsafe landing
    faults: tuple[dict[str, Any], ...]


FLIGHTS = {
    "arducopter_battery": Flight(
        "ardupilot", 3.0, 53.0, 70.8, ({"kind": "low_battery", "at_s": 70.8, "failsafe": True},)
    ),
    "arducopter_gnss": Flight(
        "ardupilot",
        5.0,
        43.0,
        97.2,
        (
            {"kind": "gnss_glitch", "at_s": 53.15, "offset_m": [0, 5]},
            {"kind": "gnss_loss", "at_s": 78.15, "until_s": 81.15},
            {"kind": "gnss_loss", "at_s": 89.15},
        ),
    ),
    "px4_battery": Flight("px4", 3.0, 14.8, 44.4, ({"kind": "low_battery", "at_s": 39.4, "charge": 0.07},)),
    "px4_gnss": Flight(
        "px4",
        5.0,
        4.8,
        33.7,
        ({"kind": "gnss_loss", "at_s": 17.5, "until_s": 20.5}, {"kind": "gnss_loss", "at_s": 28.5}),
    ),
}


@cache
def recorded(name: str) -> Log:
    data, at, log = gzip.decompress((DATA / f"{name}.tlog.gz").read_bytes()), 0, []
    parser = dialect().MAVLink(None)
    while at < len(data):
        end = at + 8 + data[at + 9] + (12 if data[at + 8] == 0xFD else 8)  # MAVLink 2 or 1
        log.append((int.from_bytes(data[at : at + 8], "big") * 1e-6, decoded(parser.parse_char(data[at + 8 : end]))))
        at = end
    return log


def simulated(name: str, monkeypatch: pytest.MonkeyPatch) -> Log:
    flight, log, take = FLIGHTS[name], [], Pilot.take_message
    monkeypatch.setattr(Pilot, "take_message", lambda pilot, m, now: (log.append((now, m)), take(pilot, m, now)))
    sortie = {"autopilot": flight.autopilot, "faults": [{"robot": "a", **fault} for fault in flight.faults]}
    scenario = site(sortie, altitude=flight.altitude, altitude_m=[flight.altitude - 0.5, 20])
    rig = Rig(scenario)
    rig.say(armed="disarmed")
    rig.run_to(flight.arms - CONFIRM_S - 0.35).say(armed="armed")
    rig.run_to(recorded(name)[-1][0] + LANDING_TOLERANCE_S)
    return log


def changes(log: Iterable[tuple[float, Any]]) -> dict[str, list[tuple[float, object]]]:
    """Return for each channel its values from the first armed heartbeat on, each with the time when it came."""
    found: dict[str, list[tuple[float, object]]] = defaultdict(list)
    for time, message in log:
        if not found and not (message.get_type() == "HEARTBEAT" and message.base_mode & 128):
            continue
        for channel, read in CHANNELS.get(message.get_type(), {}).items():
            if not found[channel] or found[channel][-1][1] != read(message):
                found[channel].append((time, read(message)))
    return found


def differences(name: str, monkeypatch: pytest.MonkeyPatch) -> list[str]:
    real, ours, found = changes(recorded(name)), changes(simulated(name, monkeypatch)), []
    for channel in real.keys() | ours.keys():
        if [value for _, value in real[channel]] != [value for _, value in ours[channel]]:
            found.append(f"{channel}: {ours[channel]} instead of {real[channel]}")
            continue
        for (then, value), (now, _) in zip(real[channel], ours[channel], strict=True):
            if abs(now - then) > (LANDING_TOLERANCE_S if then > FLIGHTS[name].descends + 8.0 else TOLERANCE_S):
                found.append(f"{channel} is {value} at {now:.2f} s instead of {then:.2f} s")
    return found


@pytest.mark.release
@pytest.mark.parametrize("name", FLIGHTS)
def test_modes_and_flags_come_in_the_recorded_order_and_time(name: str, monkeypatch: pytest.MonkeyPatch) -> None:
    assert differences(name, monkeypatch) == []


@pytest.mark.release
def test_a_stand_in_with_another_timing_differs_from_the_recording(monkeypatch: pytest.MonkeyPatch) -> None:
    traits = SimulatedArduPilot.traits
    hasty = replace(traits, estimator=replace(traits.estimator, reset=7.0))
    monkeypatch.setattr(SimulatedArduPilot, "traits", hasty)
    assert any(each.startswith("rejects GNSS") for each in differences("arducopter_gnss", monkeypatch))


@pytest.mark.release
def test_arducopter_stops_sending_positions_without_gnss_and_px4_does_not(monkeypatch: pytest.MonkeyPatch) -> None:
    for name in ("arducopter_gnss", "px4_gnss"):
        logs = recorded(name), simulated(name, monkeypatch)
        real, ours = (max(time for time, m in log if m.get_type() == "LOCAL_POSITION_NED") for log in logs)
        assert min(ours, logs[0][-1][0]) == pytest.approx(real, abs=TOLERANCE_S)


@pytest.mark.slow
@pytest.mark.parametrize(("name", "firmware"), [("arducopter_gnss", SimulatedArduPilot), ("px4_gnss", SimulatedPx4)])
def test_the_parameters_that_the_driver_reads_have_the_recorded_defaults(name: str, firmware: type[Firmware]) -> None:
    traits, real = firmware.traits, {}
    for _, m in recorded(name):
        if m.get_type() == "PARAM_VALUE" and m.param_id in names_of(traits.protocol.rules):
            value = decode(m.param_value, m.param_type) if traits.protocol.bytewise else m.param_value
            real.setdefault(m.param_id, value)
    for key in LOWERS["MPC_XY_VEL_MAX"]:  # recorded only when PX4 overwrote them with the new limit, 1.3 times 3 m/s
        assert real.pop(key, 3.9) == pytest.approx(3.9)
    assert len(real) > 20
    assert {key: traits.parameters.get(key) for key in real} == pytest.approx(real)
