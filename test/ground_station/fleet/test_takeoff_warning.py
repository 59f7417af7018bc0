"""``swarm check`` and ``swarm fleet make`` warn, and still succeed, when real drones would take off at boot."""

from __future__ import annotations

from pathlib import Path

import pytest

from swarm_consensus.cli import main

WORLD = """
file_version: 1
name: field
bounds_m: [[-20, -20], [20, 20]]
altitude_m: [1, 10]
radio: {{range_m: 60}}
robots: [{{name: one, vehicle: {vehicle}, position_m: {position}}}]
operators: [{{name: ada, role: administrator}}]
security: {{seal: identity}}
agreement: {{}}
{armed}
duration_s: 10
"""


@pytest.mark.parametrize(
    ("vehicle", "armed", "check_warns", "make_warns"),
    [
        ("copter_450", "", True, True),
        ("crazyflie", "armed: true", True, True),
        ("copter_450", "armed: false", False, False),
        ("multirotor", "", False, True),  # an ideal model, which becomes a real drone only in a fleet
        ("turtlebot", "", False, False),
    ],
)
def test_warning_names_the_file_the_field_and_the_repair(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], vehicle: str, armed: str, check_warns: bool, make_warns: bool
) -> None:
    world = tmp_path / "field.yaml"
    position = [0, 0] if vehicle == "turtlebot" else [0, 0, 2]
    world.write_text(WORLD.format(vehicle=vehicle, position=position, armed=armed))
    warning = (
        f"swarm: warning: {world}: armed is true (the default), so real drones ({vehicle}) take off at boot without an"
        " order: set 'armed: false' to keep them on the ground until they are armed\n"
    )
    assert main(["check", str(world)]) == 0
    assert capsys.readouterr().err == (warning if check_warns else "")
    assert main(["fleet", "make", str(world), "driver:=none", "--out", str(tmp_path / "fleet")]) == 0
    said = capsys.readouterr().err.splitlines(keepends=True)
    assert [line for line in said if "placeholder" not in line] == [warning] * make_warns


@pytest.mark.parametrize(("arguments", "asks"), [([], True), (["driver:=mavlink", "connection:=/dev/ttyACM0"], False)])
def test_make_asks_for_the_driver_of_a_drone(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], arguments: list[str], asks: bool
) -> None:
    world = tmp_path / "field.yaml"
    world.write_text(WORLD.format(vehicle="copter_450", position=[0, 0, 2], armed="armed: false"))
    assert main(["fleet", "make", str(world), *arguments, "--out", str(tmp_path / "fleet")]) == 0
    assert ("start no driver for" in capsys.readouterr().err) == asks
