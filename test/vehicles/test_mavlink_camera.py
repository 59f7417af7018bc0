"""The MAVLink driver triggers the autopilot's camera, and confirms only what the autopilot reports."""

import pytest
from pymavlink.dialects.v20 import ardupilotmega
from vehicles.mavlink_crew import Crew

from swarm_consensus.robot.messages import LifeState
from swarm_consensus.simulation.autopilots.ardupilot import SimulatedArduPilot
from swarm_consensus.simulation.autopilots.px4 import SimulatedPx4
from swarm_consensus.vehicles.mavlink.ardupilot import ARDUPILOT
from swarm_consensus.vehicles.mavlink.camera import CameraTrigger
from swarm_consensus.vehicles.pictures import CONFIRM_S, PictureTaken

MAV = ardupilotmega.MAVLink(None)


def feedback(index):
    return MAV.camera_feedback_encode(0, 0, 0, index, 520_000_000, 40_000_000, 43, 40, 0, 0, 0, 0, 0)


def captured(index, result=1):
    return MAV.camera_image_captured_encode(0, 0, 1, 520_000_000, 40_000_000, 0, 0, [1, 0, 0, 0], index, result, b"")


@pytest.mark.parametrize("message", [feedback, captured])
def test_feedback_confirms_the_latest_trigger_once(message):
    camera = CameraTrigger()
    for number in (7, 8):
        camera.trigger(number, number)
        (command,) = camera.requests(ARDUPILOT, number)
        assert (command.number, command.values[4]) == (ardupilotmega.MAV_CMD_DO_DIGICAM_CONTROL, 1.0)
    camera.take(message(1), 8.1)
    assert camera.confirmed() == [PictureTaken(8, pytest.approx(52.0), pytest.approx(4.0))]
    camera.trigger(9, 9.0)
    camera.requests(ARDUPILOT, 9.0)
    camera.take(message(1), 9.1)  # a repetition
    camera.take(captured(2, result=0), 9.2)
    camera.take(message(3), 9.0 + CONFIRM_S)
    assert not camera.confirmed()


@pytest.mark.slow
@pytest.mark.parametrize(("kind", "name"), [(SimulatedArduPilot, "CAM1_TYPE"), (SimulatedPx4, "TRIG_MODE")])
def test_drone_that_needs_a_camera_stays_on_the_ground_without_one(kind, name):
    crew = Crew(kind, needs_camera=True)
    crew.wait(15.0)
    assert crew.state is LifeState.PREFLIGHT
    assert f"{name} is 0" in crew.report.why
    crew.firmware.parameters[name] = 1
    crew.restart_driver(1.0)
    crew.until(LifeState.READY)
