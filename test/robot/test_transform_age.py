"""The tf buffer needs no ROS, so that the search for mutants can run this test."""

import pytest

from swarm_consensus.ros.robot.transforms import IDENTITY, OLD_S, Transforms


@pytest.mark.parametrize(("advance", "is_stale"), [(0.0, True), (0.1, False)])
def test_a_transform_that_repeats_its_stamp_becomes_stale(advance, is_stale):
    clock = [0.0]
    buffer = Transforms(lambda: clock[0])
    buffer.learn("map", "odom", IDENTITY, 100.0)
    clock[0] = OLD_S + 1.0
    buffer.learn("map", "odom", IDENTITY, 100.0 + advance)
    found = buffer.pose(buffer.chain("odom", "map"), None)
    assert ("3 s old" in found) if is_stale else not isinstance(found, str)
