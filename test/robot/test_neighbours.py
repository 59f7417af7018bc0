"""What a robot makes of whom it has not heard for long, or only by way of others."""

from __future__ import annotations

import numpy as np
import pytest
from robot.conftest import Orders

from swarm_consensus.network.decoded_frame import DecodedFrame, LinkAdvertisement, from_decoded
from swarm_consensus.network.frame import Heard, Sighting, Sightings, pack_ids
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.neighbours import Neighbours
from swarm_consensus.robot.state import Odometry, TickInput

HERE = (0.0, 0.0, 1.0)


def said(sender: int, tick: int, held: tuple[int, ...] = (0,), sightings: tuple[Sighting, ...] = ()) -> DecodedFrame:
    told, links = (Sightings(sightings),) if sightings else (), pack_ids(held)
    return from_decoded(Heard(sender, tick, tick, (0.0, 3.0, 1.0), (0.0, 0.0, 0.0), links, False, told, (0, 0, 0)))


def test_the_link_to_one_that_is_switched_on_late_is_kept_and_that_to_one_that_died_is_not(orders: Orders) -> None:
    table = Neighbours(orders(count=4), boot=0)
    table.update(said(2, 1))
    for tick in range(200):
        table.update(said(1, tick))
        table.look(HERE, tick)
    assert table.lost == (2, 3)
    assert table.links.held == (1, 3)  # 3 was never heard of, and nobody moves before it is


def test_news_of_the_dead_that_come_late_count(orders: Orders) -> None:
    table = Neighbours(orders(count=5, start_links=frozenset({1})), boot=0)
    table.update(said(3, 10, (1, 4)))
    table.update(said(4, 10, (3,)))
    walks = []
    for tick in range(300):
        table.update(said(1, tick, (0, 3)))
        table.update(said(2, tick))
        if tick == 200:  # it had let go of the link that would have stopped it soon
            table.update(said(2, tick, sightings=(Sighting(3, 60, 5.0, 5.0, 1.0),)))
            table.learn(tick, [LinkAdvertisement(3, 2, pack_ids((4,)), None)])
        walks.append(table.look(HERE, tick).rho[3])
    assert walks[150] < walks[250] == pytest.approx(102 * 0.05)  # m: for `lost_after` and two ticks, at 1 m/s


def test_who_lived_after_the_last_news_of_its_place_may_be_farther_from_there(orders: Orders) -> None:
    table = Neighbours(orders(count=4, start_links=frozenset({1})), boot=0)
    table.update(said(3, 10))
    rho = []
    for tick in range(400):
        table.update(said(1, tick))
        table.update(said(2, tick))
        if tick <= 200 and tick % 20 == 1:
            table.learn(tick, [LinkAdvertisement(3, tick // 20, b"", None)])
            table.update(
                said(2, tick, sightings=(Sighting(3, 11, 0.0, 3.0, 1.0),))
            )  # older than the claim: it goes on living
        rho.append(table.look(HERE, tick).rho[3])
        assert (3 in table.lost) == (tick > 280)
    assert rho[-1] >= 0.05 * (180 - 11)


@pytest.mark.slow
def test_a_long_chain_with_a_bad_radio_hears_that_most_of_it_live(orders: Orders) -> None:
    count, rng = 30, np.random.default_rng(0)
    places = np.array([[4.5 * robot, 0.0, 1.0] for robot in range(count)])
    near = [[j for j in (i - 1, i + 1) if 0 <= j < count] for i in range(count)]
    goals = places + np.array([0.0, 4.0, 0.0])
    robots = [Agent(orders(index=i, count=count, goal=goals[i], start_links=frozenset(near[i]))) for i in range(count)]
    level, still, frames = np.array([0.0, 0.0, 0.0, 1.0]), np.zeros(3), [b""] * count
    for tick in range(450):
        said = []
        for i, robot in enumerate(robots):
            heard = tuple(frames[j] for j in near[i] if frames[j] and rng.random() >= 0.3)
            response = robot.tick(TickInput(tick, Odometry(tick, places[i], level, still, still), heard), report=False)
            places[i] = places[i] + 0.05 * response.command.linear
            said.append(response.frame)
        frames = said
    assert np.linalg.norm(places - goals, axis=1).max() < 0.3
