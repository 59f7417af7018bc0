"""The console's view of the swarm: the latest states, their age, and the network's components."""

from __future__ import annotations

from pathlib import Path

import numpy as np
import pytest

from swarm_consensus.ground_station.console.picture import SILENT_S, SwarmPicture
from swarm_consensus.network.frame import Frame, pack_ids
from swarm_consensus.robot.messages import Status
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.find import load

WORLDS = Path(__file__).parents[3] / "worlds"


@pytest.fixture
def picture() -> SwarmPicture:
    scenario = load(WORLDS / "swap.yaml")
    return SwarmPicture(scenario, place(scenario, np.random.default_rng(0)))


def said(
    robot: int, held: tuple[int, ...], x: float = 0.0, speed: tuple[float, float, float] = (0.0, 0.0, 0.0)
) -> Frame:
    return Frame(robot, 1, 1, (x, 0.5, 1.0), speed, pack_ids(held), pushing=False)


def test_links_need_both_ends_and_determine_the_components(picture: SwarmPicture) -> None:
    for robot, held in enumerate([(1,), (0, 2), ()]):
        picture.take_frame(said(robot, held), 10.0)
    found = picture.moment(10.5)
    assert found["links"] == [(0, 1)]
    assert [robot[5] for robot in found["robots"][:3]] == [0, 0, 1]
    assert found["robots"][3] is None
    assert found["robots"][0] == [0.0, 0.5, 1.0, None, 0.5, 0]


def test_a_silent_robot_is_in_no_component_and_stays_on_the_map(picture: SwarmPicture) -> None:
    picture.take_frame(said(0, (), speed=(0.0, 0.5, 0.0)), 1.0)  # it moves sideways
    picture.take_status(picture.names[0], Status("moving", *np.zeros((3, 3)), (), (), (), 0, heading=3.0), 1.0)
    assert picture.moment(1.0)["robots"][0][3] == 3.0
    x, y, _, heading, age, part = picture.moment(1.0 + 2 * SILENT_S)["robots"][0]
    assert (x, y, heading, age, part) == (0.0, 0.5, None, 2 * SILENT_S, -1)


def test_the_roster_grows_and_a_robot_that_is_away_leaves_the_map() -> None:
    scenario, nothing = load(WORLDS / "swap.yaml"), np.zeros(3)
    robots = place(scenario, np.random.default_rng(0))[:3]
    picture = SwarmPicture(scenario, robots[:2])
    plan = picture.map
    picture.take_frame(said(0, (2,)), 0.0)
    picture.grow(scenario, robots)
    picture.take_frame(said(2, (0,)), 0.0)
    assert (len(plan["robots"]), picture.moment(0.0)["links"]) == (3, [(0, 2)])
    members = ((robots[0].name, "away"), (robots[2].name, "left"))
    picture.take_status(
        robots[1].name, Status("moving", nothing, nothing, nothing, (), (), (), 0, members=members), 9.0
    )
    assert picture.gone(9.0) == ["away", "", "left"]
    assert [robot is None for robot in picture.moment(9.0)["robots"]] == [True, True, False]


@pytest.mark.parametrize("world", ["docks", "maze", "commanded"])
def test_the_map_of_each_kind_of_world_can_be_sent(world: str) -> None:
    scenario = load(WORLDS / f"{world}.yaml")
    plan = SwarmPicture(scenario, place(scenario, np.random.default_rng(0))).map
    assert len(plan["walls"]) == len(scenario.obstacles)
    assert [dock["name"] for dock in plan["docks"]] == [dock.name for dock in scenario.docks]
    assert plan["orders"] == bool(scenario.operators)


def test_at_half_packet_loss_no_robot_disappears_and_ages_are_correct(picture: SwarmPicture) -> None:
    rng, last = np.random.default_rng(0), np.full(len(picture.names), -np.inf)
    for tick in range(600):
        now = tick / 10.0
        for robot in np.flatnonzero(rng.random(len(last)) < 0.5).tolist():
            picture.take_frame(said(robot, ()), now)
            last[robot] = now
        if tick > 50:
            seen = picture.moment(now)["robots"]
            assert [robot[4] for robot in seen] == pytest.approx(now - last, abs=0.051)
            assert all(robot[5] >= 0 for robot in seen)
