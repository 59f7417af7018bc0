"""PX4's setpoints stay with a vehicle that cannot follow them, and do not slow it down."""

import pytest

from swarm_consensus.robot.presets import presets
from swarm_consensus.vehicles.mavlink.px4 import Trajectory

MODEL = presets()["copter_450"]
STEP = 0.05  # s


@pytest.mark.parametrize("speed", [0.0, 3.0, 7.7])
def test_setpoints_lead_a_vehicle_at_its_top_speed_by_the_tracking_bound(speed):
    trajectory = Trajectory(MODEL, (0.0, 0.0, 0.0), (speed, 0.0, 0.0), 0.0)
    for tick in range(1, 600):
        north = speed * tick * STEP
        measured = (north, 0.0, 0.0), (speed, 0.0, 0.0)
        setpoint = trajectory.follow((speed + 0.7, 0.0, 0.0), 0.0, measured, (0.0, 0.0, 0.0), tick * STEP)
        assert setpoint.position[0] - north < MODEL.tracking + 0.1
        assert setpoint.velocity[0] > speed - 0.2
        assert setpoint.acceleration[0] > -0.5 or not speed
    assert setpoint.position[0] - north > MODEL.tracking - 0.1
