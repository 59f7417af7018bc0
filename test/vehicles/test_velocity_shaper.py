"""ArduPilot's velocity setpoints move the stopping point as commanded, and never weaken the braking."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from swarm_consensus.robot.presets import presets
from swarm_consensus.vehicles.mavlink.shaping import VelocityShaper

MODEL = presets()["copter_450"]
SPEEDS = st.floats(-15.0, 15.0)


@given(SPEEDS, SPEEDS)
def test_command_to_stop_passes_exactly(north, east):
    assert VelocityShaper(MODEL, (north, east, 0.0), 0.0).shaped((0.0, 0.0, 1.0), 0.05) == (0.0, 0.0, 1.0)


@given(st.floats(0.1, 15.0), SPEEDS, SPEEDS)
def test_setpoint_is_no_faster_along_the_course_than_the_command(speed, north, east):
    assert VelocityShaper(MODEL, (speed, 0.0, 0.0), 0.0).shaped((north, east, 0.0), 0.05)[0] <= north + 1e-9


def test_stopping_point_of_a_vehicle_that_speeds_up_moves_as_commanded():
    # Without shaping, the growth of the stopping distance would add 8² / (2 * 2.9) = 11 m.
    shaper, step = VelocityShaper(MODEL, (0.0, 0.0, 0.0), 0.0), 0.02
    position = speed = commanded = 0.0
    for tick in range(1000):
        command = min(2.0 * tick * step, 8.0)
        speed += (shaper.shaped((command, 0.0, 0.0), tick * step)[0] - speed) * step / MODEL.lag
        position += speed * step
        commanded += command * step
        assert position + MODEL.stopping(speed) == pytest.approx(commanded, abs=0.5)
