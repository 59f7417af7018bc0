"""The driver compares the system's clock with the autopilot's GNSS time, and tells chrony."""

import socket
import struct

import pytest
from pymavlink.dialects.v20 import ardupilotmega

from swarm_consensus.vehicles.mavlink.ardupilot import ARDUPILOT
from swarm_consensus.vehicles.mavlink.gnss_time import GnssClock
from swarm_consensus.vehicles.mavlink.px4 import PX4
from swarm_consensus.vehicles.mavlink.telemetry import Telemetry

MAV = ardupilotmega.MAVLink(None)
TRUE = 1_800_000_000.0  # s, at the autopilot's uptime of 50 s, which is 1,000 s on the steady clock


def located(fix=3, autopilot=ARDUPILOT):
    telemetry = Telemetry()
    telemetry.update(MAV.heartbeat_encode(2, autopilot.number, 1, 0, 3), 1000.0)
    telemetry.update(MAV.timesync_encode(50 * 10**9, round(999.99e9)), 1000.01)
    telemetry.update(MAV.gps_raw_int_encode(0, fix, 520_000_000, 40_000_000, 0, 100, 100, 0, 0, 10), 1000.01)
    return telemetry


def compared(clock, telemetry, unix=TRUE):
    """The message takes 0.2 s, and the system's clock is 3.5 s behind."""
    clock.take(MAV.system_time_encode(round(1e6 * unix), 50_000), telemetry, 1000.2, TRUE + 0.2 - 3.5)
    return clock.error(1000.2)


def test_chrony_gets_the_offset_without_the_delay_of_the_link(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)  # the path of a socket has at most 107 bytes
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as chrony:
        chrony.bind("chrony.sock")
        clock = GnssClock("chrony.sock")
        assert compared(clock, located()) == pytest.approx(-3.5, abs=1e-4)
        seconds, micro, offset, *rest = struct.unpack("@lldiiii", chrony.recv(99, socket.MSG_DONTWAIT))
    assert (seconds + 1e-6 * micro, offset) == pytest.approx((TRUE - 3.5, 3.5), abs=1e-4)
    assert rest == [0, 0, 0, int.from_bytes(b"SOCK", "big")]
    assert not clock.problem
    assert clock.error(1010.0) is None


@pytest.mark.parametrize(("fix", "unix"), [(1, TRUE), (3, 0.0), (3, 50.0)])
def test_time_without_a_fix_or_a_date_is_not_used(fix, unix):
    assert compared(GnssClock(), located(fix), unix) is None


def test_missing_socket_is_reported_with_the_repair(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    clock = GnssClock("none.sock")
    compared(clock, located())
    assert "time_socket none.sock takes no GNSS time (No such file or directory): start chrony" in clock.problem


def take_fixes(clock, first, count, stamp=TRUE):
    """Pass fixes of PX4 at 5 Hz, which are 5 to 95 ms late, to a computer whose clock is 3.5 s behind."""
    telemetry = located(autopilot=PX4)
    for index in range(first, first + count):
        fix = MAV.gps_raw_int_encode(round(1e6 * (stamp + 0.2 * index)), 3, 0, 0, 0, 100, 100, 0, 0, 10)
        passed = 0.2 * index + 0.095 - 0.01 * (index % 10)
        clock.take(fix, telemetry, 1000.0 + passed, TRUE + passed - 3.5)
    return clock.error(1000.0 + passed)


def test_px4s_own_clock_is_neither_requested_nor_used():
    clock, telemetry = GnssClock(), located(autopilot=PX4)
    assert clock.requests(telemetry, 1000.2) == []
    assert compared(clock, telemetry, TRUE + 3.0) is None


def test_px4_1_18_gives_the_time_of_its_least_delayed_fix():
    clock = GnssClock()
    assert take_fixes(clock, 0, 5) is None
    assert take_fixes(clock, 5, 30) == pytest.approx(-3.5 + 0.005, abs=1e-4)
    assert take_fixes(clock, 100, 5) is None  # too few after a gap


def test_older_px4_that_stamps_fixes_with_its_uptime_is_reported_only_if_chrony_expects_a_time():
    expecting, other = GnssClock("chrony.sock"), GnssClock()
    assert [take_fixes(clock, 0, 40, stamp=50.0) for clock in (expecting, other)] == [None, None]
    assert "only from version 1.18 on" in expecting.problem
    assert not other.problem
