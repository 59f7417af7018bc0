"""The MAVLink driver triggers the autopilot's camera, and confirms only what the autopilot reports."""

import pytest
from pymavlink.dialects.v20 import ardupilotmega
from vehicles.mavlink_crew import Crew
from vehicles.test_mavlink_link import Wire, heartbeat

from swarm_consensus.robot.messages import LifeState
from swarm_consensus.simulation.autopilots.ardupilot import SimulatedArduPilot
from swarm_consensus.simulation.autopilots.px4 import SimulatedPx4
from swarm_consensus.vehicles.mavlink.ardupilot import ARDUPILOT
from swarm_consensus.vehicles.mavlink.camera import HELD_S, CameraTrigger
from swarm_consensus.vehicles.mavlink.link import Link
from swarm_consensus.vehicles.pictures import CONFIRM_S, PictureTaken

MAV = ardupilotmega.MAVLink(None)


def feedback(index):
    return MAV.camera_feedback_encode(0, 0, 0, index, 520_000_000, 40_000_000, 43, 40, 0, 0, 0, 0, 0)


def captured(index, result=1, latitude=520_000_000):
    return MAV.camera_image_captured_encode(0, 0, 1, latitude, 40_000_000, 0, 0, [1, 0, 0, 0], index, result, b"")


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


def sent(message, component=ardupilotmega.MAV_COMP_ID_CAMERA, system=1):
    return message.pack(ardupilotmega.MAVLink(None, srcSystem=system, srcComponent=component))


CAMERA_HEARTBEAT = sent(MAV.heartbeat_encode(ardupilotmega.MAV_TYPE_CAMERA, 0, 0, 0, 4))


def confirmed(*events):
    """Pass packets through a link to a pilot at their times, and trigger at each number. Return the confirmations."""
    pilot, wire, found = Crew(SimulatedArduPilot).pilot, Wire(heartbeat()), []
    link = Link(wire)
    for now, event in events:
        if isinstance(event, int):
            pilot.camera.trigger(event, now)
        else:
            wire.packets.append(event)
        for message in link.poll(now):
            pilot.take_message(message, now)
        pilot.camera.requests(ARDUPILOT, now)
        found += pilot.camera.confirmed()
    return found


def numbers(*events):
    return [each.number for each in confirmed(*events)]


def test_camera_confirms_a_picture_itself_but_not_for_another_vehicle():
    assert confirmed((0.0, 7), (0.3, sent(captured(0)))) == [PictureTaken(7, 52.0, 4.0)]
    assert not confirmed((0.0, 7), (0.3, sent(captured(0), system=2)))


def test_picture_that_both_report_counts_once_and_the_cameras_failure_is_a_miss():
    events = [(0.0, CAMERA_HEARTBEAT)]
    for k, result in enumerate([0, 1, 1, 0, 1]):
        events += [(k, k), (k + 0.05, sent(feedback(k + 1), 1)), (k + 0.6, sent(captured(k, result)))]
    assert numbers(*events, (9.0, CAMERA_HEARTBEAT)) == [1, 2, 4]


def test_report_after_the_next_trigger_counts_for_its_own_also_if_one_is_lost():
    events = [(k, k) for k in range(5)] + [(k + 1.3, sent(captured(k))) for k in (0, 1, 3, 4)]
    assert numbers(*sorted(events, key=lambda event: event[0])) == [0, 1, 3, 4]


def test_report_that_is_sent_again_or_by_a_second_camera_confirms_nothing():
    first = [(0.0, 0), (0.3, sent(captured(0))), (1.0, 1), (1.3, sent(captured(1))), (2.0, 2)]
    assert numbers(*first, (2.3, sent(captured(0))), (2.4, sent(captured(2), 101))) == [0, 1]


def test_autopilot_confirms_in_time_beside_a_camera_that_never_reports():
    assert numbers((0.0, CAMERA_HEARTBEAT), (0.0, 7), (0.05, sent(feedback(1), 1)), (HELD_S, CAMERA_HEARTBEAT)) == [7]


def test_position_that_is_not_on_the_earth_does_not_cost_the_picture():
    assert confirmed((0.0, 7), (0.3, sent(captured(0, latitude=2**31 - 1)))) == [PictureTaken(7)]


def test_camera_does_not_stand_in_for_a_silent_autopilot():
    pilot, link = Crew(SimulatedArduPilot).pilot, Link(Wire(CAMERA_HEARTBEAT, sent(captured(0))), system=1)
    first, second = link.poll(5.0)
    pilot.take_message(first, 5.0)
    pilot.take_message(second, 5.0)
    assert pilot.heard.silent(5.0)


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
