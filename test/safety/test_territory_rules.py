"""Each condition of S14, in a constructed situation in which only that condition fails."""

from __future__ import annotations

import pytest
import shapely
from safety.lone_shield import EAST, SOUTH, LoneShield

from swarm_consensus.network.frame import pack_ids
from swarm_consensus.safety.rules.territories.border import footprint
from swarm_consensus.safety.territory import ClaimStage, Territory, rings_of

OWN = shapely.box(-2, -2, 2, 2)
OVERLAPPING = shapely.box(1.5, -2, 5, 5)


def entry(stage, shape=None, **more):
    """Return an entry of robot 1, which stands at (0, 4)."""
    return Territory(1, 0, stage, 0, (0, 4000, 0), (0, 4000, 0), rings_of(shape) if shape else (), **more)


def claimant(shape=OWN):
    robot = LoneShield()
    robot.run(2)
    assert robot.territories.claim(shape, 0)
    return robot


def holder():
    robot = claimant()
    robot.run(10)
    assert robot.territories.holds
    return robot


def test_a_claim_is_held_only_once_it_is_granted_and_dates_from_then():
    robot = claimant()
    robot.run(2, heard=())
    assert robot.territories.is_ready
    assert robot.territories.own.stage is ClaimStage.CLAIMED
    granted = robot.tick + 1
    robot.run(10)
    assert robot.territories.holds
    assert robot.territories.own.tick >= granted


def test_a_claim_that_contains_another_robot_is_not_held():
    robot = claimant(shapely.box(-2, -2, 2, 5))
    robot.run(30)
    assert robot.territories.own.stage is ClaimStage.CLAIMED


def test_a_claim_that_overlaps_another_is_held_only_once_the_release_of_that_is_stored():
    robot = claimant()
    robot.territories.table.put(entry(ClaimStage.CLAIMED, OVERLAPPING))
    robot.run(30)
    assert robot.territories.own.stage is ClaimStage.CLAIMED
    robot.disk_works = False
    robot.territories.table.put(entry(ClaimStage.RELEASED))
    robot.run(10)
    assert robot.territories.own.stage is ClaimStage.CLAIMED
    robot.disk_works = True
    robot.run(10)
    assert robot.territories.holds


def test_a_holder_moves_without_a_radio_up_to_its_border():
    robot = holder()
    robot.run(80, EAST, heard=())
    assert 1.0 < robot.shield.setpoint[0] <= 2.0 - footprint(robot.config.roster[0])


def test_the_border_of_a_silent_holder_stays_a_wall():
    robot = LoneShield()
    robot.territories.table.put(entry(ClaimStage.HELD, OVERLAPPING))
    robot.territories.apply(0)
    robot.run(80, EAST, heard=(2,))
    assert 0.5 < robot.shield.setpoint[0] <= 1.5 - footprint(robot.config.roster[0])


@pytest.mark.parametrize(("east", "is_accepted"), [(1.5, True), (2.5, False)])
def test_a_territory_can_only_be_narrowed(east, is_accepted):
    assert holder().territories.narrow(shapely.box(-1, -1, east, 1)) == is_accepted


def test_a_former_holder_moves_only_once_its_release_is_known():
    robot = holder()
    assert robot.territories.release()
    assert robot.run(2, EAST, heard=()) == 0.0
    assert robot.shield.cut_off is None
    assert robot.run(10, EAST) > 0.0


def test_a_robot_stays_in_range_of_the_place_to_which_its_neighbour_returns():
    robot = LoneShield([[0, 4], [0, -3]], radio={"range_m": 6})
    robot.territories.table.put(entry(ClaimStage.HELD, shapely.box(-2, 3, 2, 8), due=1000, links=pack_ids([0])))
    robot.territories.apply(0)
    robot.run(80, SOUTH, heard=(2,))
    assert robot.peers.margins.max_length[1] - 0.3 < 4.0 - robot.shield.setpoint[1] <= robot.peers.margins.max_length[1]


@pytest.mark.parametrize(("lack", "moves"), [(0.02, True), (0.2, False)])
def test_holder_that_is_placed_too_near_its_border_retreats_or_stands(lack, moves):
    robot = holder()
    clearance = footprint(robot.config.roster[0])
    robot.shield.reset((2.0 - clearance + lack, 0.0, robot.shield.setpoint[2]), None, None)
    assert (robot.run(10, SOUTH) > 0.1) == moves
    if moves:
        assert 2.0 - robot.shield.setpoint[0] >= clearance
    else:
        assert robot.shield.base_case.hold.text.startswith("too close to the border of own's territory: move it 0.2")
