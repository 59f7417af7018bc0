"""The ``swarm calibrate`` command, with a simulated driver over real DDS in accelerated time."""

from __future__ import annotations

import importlib.util
import json
import os
import signal
import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
import yaml

from swarm_consensus.cli import main
from swarm_consensus.ros.environment import local_domain
from swarm_consensus.vehicles.calibration.fit import Data
from swarm_consensus.vehicles.calibration.plan import Plan, announced, written

NEEDS_ROS = pytest.mark.skipif(importlib.util.find_spec("rclpy") is None, reason="rclpy is not installed")
SPEEDUP = 10
BOUND_S = 120.0  # wall-clock timeout, ten times the expected duration
DRONE = ("drone_1", "--speed", "3", "--room", "30", "--radius", "0.35")


def status(*arguments: str) -> int:
    try:
        return main(("calibrate", *arguments))
    except SystemExit as end:
        return int(end.code or 0)


@pytest.mark.parametrize(
    ("arguments", "words"),
    [
        ((), "the following arguments are required: ROBOT, --speed, --room"),
        (("drone_1", "--speed", "1", "--room", "20"), "--radius is missing"),
        (("drone 1", *DRONE[1:]), "'drone 1' is not a valid robot name"),
        ((*DRONE, "--speed", "fast"), "--speed: invalid float value: 'fast'"),
        ((*DRONE, "--speed", "nan"), "--speed is nan m/s, must be from 0.1 to 50"),
        ((*DRONE, "--speed", "-3"), "--speed is -3 m/s, must be from 0.1 to 50"),
        ((*DRONE, "--radius", "35"), "--radius is 35 m, must be from 0.01 to 10"),
        ((*DRONE, "--room", "inf"), "--room is inf m, must be the length of the test area"),
        ((*DRONE, "--room", "12"), "--room is 12 m, must be at least 20 for 3 m/s"),
        ((*DRONE, "--kind", "rovr"), "did you mean 'rover'?"),
        ((*DRONE, "--out", "/"), "--out / exists already: name a new file"),
        ((*DRONE, "--out", "no/such/folder.yaml"), "there is no folder no/such"),
    ],
)
def test_invalid_option_is_reported(arguments: tuple[str, ...], words: str, capsys: pytest.CaptureFixture[str]) -> None:
    assert status(*arguments) == 2
    said = capsys.readouterr().err
    assert words in said
    assert said.count("\n") == 1


def test_the_notice_states_the_test_area() -> None:
    said = announced(Plan("drone_1", "multirotor", speed=3.0, room=30.0, radius=0.35))
    assert "clear of the area 27.0 m ahead, 3.0 m behind and 5.0 m to either side" in said


def test_the_output_is_a_section_of_a_world_file() -> None:
    plan = Plan("fleet/rover_1", "rover", speed=1.0, room=20.0, radius=0.3)
    section = yaml.safe_load(written(plan, Data(1.0, 0.25, 1.5, 0.55, 0.2, 0.07, 3.0)))
    assert section == {
        "vehicles": {
            "rover_1": {
                "kind": "rover",
                "radius_m": 0.3,
                "speed_m_s": 1.0,
                "lag_s": 0.25,
                "braking_m_s2": 1.5,
                "silence_s": 0.55,
                "tracking_m": 0.2,
                "creep_tracking_m": 0.07,
                "lookahead_m": 0,
                "yaw_rate_rad_s": 3.0,
            }
        }
    }


@pytest.fixture
def start(monkeypatch: pytest.MonkeyPatch) -> Iterator[Callable[..., subprocess.Popen[str]]]:
    """Start programs in an unused DDS domain, and stop them afterwards."""
    monkeypatch.setenv("ROS_AUTOMATIC_DISCOVERY_RANGE", "LOCALHOST")
    monkeypatch.delenv("ROS_DOMAIN_ID", raising=False)
    running: list[subprocess.Popen[str]] = []

    def begin(*arguments: str) -> subprocess.Popen[str]:
        process = subprocess.Popen(
            [sys.executable, *arguments],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            text=True,
            env=os.environ | {"PYTHONPATH": str(Path(__file__).parent)},
        )
        running.append(process)
        return process

    with local_domain():
        yield begin
        for process in running:
            if process.poll() is None:
                process.kill()
            process.communicate(timeout=BOUND_S)


def drive(start: Callable[..., subprocess.Popen[str]], rival: bool = False, **traits: float) -> None:
    driver = start(
        str(Path(__file__).with_name("driver.py")), "drone_1", str(SPEEDUP), json.dumps(traits), str(int(rival))
    )
    assert driver.stdout is not None
    assert driver.stdout.readline() == "ready\n"


def calibrate(start: Callable[..., subprocess.Popen[str]], *more: str) -> subprocess.Popen[str]:
    return start("-m", "swarm_consensus.cli", "calibrate", *DRONE, "--sim-time", "--yes", *more)


@pytest.mark.release
@pytest.mark.dds
@NEEDS_ROS
def test_a_driver_is_calibrated_over_its_topics(start: Callable[..., subprocess.Popen[str]], tmp_path: Path) -> None:
    drive(start)
    out = tmp_path / "drone.yaml"
    process = calibrate(start, "--room", "60", "--out", str(out))
    told, said = process.communicate(timeout=BOUND_S)
    assert process.returncode == 0, said
    assert out.read_text() == told
    data = yaml.safe_load(told)["vehicles"]["drone_1"]
    # the vehicle stops in 3.05 m from 3 m/s; accelerated time multiplies the message latency
    assert 3.05 <= 3.0 * data["lag_s"] + 9.0 / (2.0 * data["braking_m_s2"]) < 4.5
    assert 0.5 <= data["silence_s"] < 1.0


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.dds
@NEEDS_ROS
def test_an_interrupt_stops_the_vehicle_first(start: Callable[..., subprocess.Popen[str]]) -> None:
    drive(start)
    process = calibrate(start)
    assert process.stderr is not None
    for line in process.stderr:
        if line == "drone_1 stops from 1.0 m/s\n":
            break
    process.send_signal(signal.SIGINT)
    told, said = process.communicate(timeout=BOUND_S)
    assert process.returncode == 130
    assert not told
    assert said.splitlines()[-3:] == ["drone_1 interrupted: stopping", "drone_1 stops", "swarm: interrupted"]


@pytest.mark.release
@pytest.mark.dds
@NEEDS_ROS
def test_a_vehicle_that_ignores_commands_is_reported(start: Callable[..., subprocess.Popen[str]]) -> None:
    drive(start, acceleration=1e-3)
    process = calibrate(start)
    told, said = process.communicate(timeout=BOUND_S)
    assert process.returncode == 1
    assert not told
    assert "swarm: drone_1 was not calibrated: the vehicle ignores commands: commanded 1.0 m/s" in said


@pytest.mark.release
@pytest.mark.dds
@NEEDS_ROS
def test_a_wrong_command_type_is_reported(start: Callable[..., subprocess.Popen[str]]) -> None:
    drive(start)
    process = calibrate(start, "--no-stamped", "--wait", "3")
    _, said = process.communicate(timeout=BOUND_S)
    assert process.returncode == 2
    assert "swarm: no subscriber for Twist on /drone_1/cmd_vel: pass --stamped" in said


@pytest.mark.release
@pytest.mark.dds
@NEEDS_ROS
def test_a_vehicle_that_something_else_commands_is_left_alone(start: Callable[..., subprocess.Popen[str]]) -> None:
    drive(start, rival=True)
    process = calibrate(start)
    told, said = process.communicate(timeout=BOUND_S)
    assert process.returncode == 2
    assert not told
    assert "swarm: something else commands drone_1 on /drone_1/cmd_vel: stop its robot_node or joystick first" in said
