"""What the simulator publishes for a scanner is what the robot's own readers turn back into the scan."""

from __future__ import annotations

from typing import Any

import numpy as np
import pytest
from fakes import FakeCrew, FakeNode
from open_site import EXACT, box, parsed, site

from swarm_consensus.robot.messages import TickInput
from swarm_consensus.ros.qos import CLOCK, LOCKSTEP, QosProfiles
from swarm_consensus.ros.scan_messages import unpack_scans
from swarm_consensus.ros.sim.fleet import Fleet
from swarm_consensus.ros.wire import frame_from_ros
from swarm_consensus.run.experiment import make_engine
from swarm_consensus.run.options import Options
from swarm_consensus.safety.scan import cleaned
from swarm_consensus.vehicles.scanners.poses import PoseHistory, RigidPose
from swarm_consensus.vehicles.scanners.reader import ScanReader

SCANNERS = [
    {"position_m": [0.2, 0.1], "heading_rad": 0.3, "dropout": 0.1},
    {"position_m": [0.1, 0], "field_of_view_rad": 1.5, "beams": 90, "cloud_heights_m": [-0.1, 0.3]},
]
WORLD = parsed(site(SCANNERS, {"heading_rad": 0.5, "sensors": EXACT}, obstacles=[box(2, 0, 3, 2, known=False)]))


def published(qualities: QosProfiles, world: Any = WORLD) -> tuple[dict[str, list[Any]], list[TickInput], Any]:
    """Return the messages and inputs of four ticks, and the vehicle. Scans are taken in ticks 0 and 2."""
    engine, node, inputs = make_engine(Options(world="", physics="kinematic"), world), FakeNode(), []
    fleet = Fleet(node, engine, FakeCrew(), qualities, lambda _: None)
    fleet.open_all()
    for _ in range(4):
        inputs += engine.begin()
        fleet.ports[0].send(inputs[-1])
        engine.finish([None])
    return node.sent, inputs, engine.robots[0].model


@pytest.mark.parametrize(("index", "topic"), [(0, "scan"), (1, "scan_2")])
def test_a_laser_scan_and_a_point_cloud_read_back_as_the_simulated_scan(index: int, topic: str) -> None:
    (sent, inputs, vehicle), poses = published(CLOCK), PoseHistory()
    for each in inputs:
        poses.add(each.tick / 20, each.odometry)
    model, (message,) = vehicle.scanners[index], sent[f"/a/{topic}"]  # the scan at time 0 has no valid stamp
    reader = ScanReader(index, vehicle, poses, {f"a/{topic}": RigidPose.level(*model.position, model.heading)}.get)
    reader.receive(message, 0.15)
    read, simulated = cleaned(reader.take(0.15), model), cleaned(inputs[3].scans[index], model)
    assert 10 < np.isfinite(simulated.ranges).sum() < model.beams - 10
    np.testing.assert_allclose(read.ranges, simulated.ranges, atol=1e-5)
    np.testing.assert_allclose(read.points(), simulated.points(), atol=1e-5)
    assert "/a/scans" not in sent


def test_lockstep_gets_the_scans_of_every_tick_even_if_there_are_none() -> None:
    sent, _, _ = published(LOCKSTEP)
    ticks = [unpack_scans(frame_from_ros(data)) for data in sent["/a/scans"]]
    assert [(tick, len(scans)) for tick, scans in ticks] == [(0, 0), (1, 2), (2, 0), (3, 2)]


def test_a_preset_is_published_as_its_driver_does_and_not_as_the_robot_reads_it() -> None:
    sent, inputs, _ = published(CLOCK, parsed(site({"like": "hokuyo_ust"}, obstacles=[box(2, 0, 3, 2)])))
    message, (scan,) = sent["/a/scan"][-1], inputs[-1].scans
    assert (message.header.frame_id, message.range_max, len(message.ranges)) == ("a/scan", 30.0, 1081)
    assert message.header.stamp.nanosec == pytest.approx(1e9 * scan.time)
    np.testing.assert_allclose(message.ranges, np.minimum(scan.ranges, 65.533), rtol=1e-6)
