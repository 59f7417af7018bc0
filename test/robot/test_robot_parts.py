"""Small parts of a robot that whole runs exercise only in passing."""

from __future__ import annotations

import pytest
from changing_fleet import ChangingFleet, world

from swarm_consensus.robot import shapes
from swarm_consensus.robot.admission.membership import Membership
from swarm_consensus.robot.disk import MemoryDisk
from swarm_consensus.safety.ledger import Stage


@pytest.mark.parametrize(("is_retired", "is_gone"), [(True, True), (True, False), (False, True)])
def test_a_robot_stays_out_of_the_fleet_only_if_it_is_both_retired_and_gone(is_retired, is_gone):
    membership = Membership(ChangingFleet(world(2)).configs[0], MemoryDisk(), lambda: None)
    if is_retired:
        membership.ledger.retire(0)
    if is_gone:
        membership.ledger.change(0, Stage.AWAY, 1)
    assert membership.is_leaving == (is_retired and is_gone)


def test_the_name_of_a_robot_is_drawn_above_its_body():
    body, name = shapes.body("a", 0.3, flies=True, at=(1.0, 2.0, 3.0))
    assert body.at == (1.0, 2.0, 3.0)
    assert name.at[:2] == (1.0, 2.0)
    assert name.at[2] > 3.3
