"""The neighbour table: robots that are silent for a long time or known only through relayed state."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace

import numpy as np
import pytest
from peer_frames import echo
from robot.conftest import Orders

from swarm_consensus.network.decoded_frame import DecodedFrame
from swarm_consensus.network.frame import Heard, LinkClaim, Sighting, Sightings, pack_ids
from swarm_consensus.robot.agent import Agent
from swarm_consensus.robot.messages import Fix, LifeState, Odometry, TickInput, VehicleState
from swarm_consensus.robot.peers.neighbours import Neighbours

HERE = (0.0, 0.0, 1.0)


def said(
    sender: int, tick: int, held: tuple[int, ...] = (0,), sightings: tuple[Sighting, ...] = (), *more
) -> DecodedFrame:
    told, links = (Sightings(sightings), *more), pack_ids(held)
    return DecodedFrame(Heard(sender, tick, tick, (0.0, 3.0, 1.0), (0.0, 0.0, 0.0), links, False, told, (0, 0, 0)))


def test_link_to_a_late_starter_is_kept_and_link_to_a_failed_robot_is_dropped(orders: Orders) -> None:
    table = Neighbours(orders(count=4), boot=0)
    table.update(said(2, 1))
    for tick in range(200):
        table.update(said(1, tick))
        table.view_from(HERE, tick)
    assert table.lost == (2, 3)
    assert table.links.maintained == (1, 3)  # 3 has not been seen yet, and no robot moves before it is


def test_late_updates_about_a_lost_robot_are_used(orders: Orders) -> None:
    table = Neighbours(orders(count=5, start_links=frozenset({1})), boot=0)
    table.update(said(3, 10, (1, 4)))
    table.update(said(4, 10, (3,)))
    walks = []
    for tick in range(300):
        silent = echo(5, {3: 10, 4: 10} if tick > 60 else None, tick)
        table.update(said(1, tick, (0, 3), (), silent))
        table.update(said(2, tick, (0,), (), silent))
        if tick == 200:  # robot 3 had dropped the link that would have stopped it early
            table.update(said(2, tick, (0,), (Sighting(3, 60, 5.0, 5.0, 1.0),), silent))
            table.note_advertisement(LinkClaim(3, 2, pack_ids((4,)), None))
        table.view_from(HERE, tick)
        walks.append(table.view.rho[3])
    assert walks[150] < walks[250] == pytest.approx(102 * 0.05 + 0.001)  # m: `lost_after` + 2 ticks, rounding


def test_uncertainty_grows_for_a_robot_that_was_alive_after_its_last_position_update(orders: Orders) -> None:
    table = Neighbours(orders(count=4, start_links=frozenset({1})), boot=0)
    table.update(said(3, 10))
    rho = []
    for tick in range(400):
        table.update(said(1, tick))
        table.update(said(2, tick))
        if tick <= 200 and tick % 20 == 1:
            table.note_advertisement(LinkClaim(3, tick // 20, b"", None))
            table.update(
                said(2, tick, sightings=(Sighting(3, 11, 0.0, 3.0, 1.0),))
            )  # older than the advertisement, so robot 3 stays alive
        table.view_from(HERE, tick)
        rho.append(table.view.rho[3])
        assert (3 in table.lost) == (tick > 280)
    assert rho[-1] >= 0.05 * (180 - 11)


@pytest.mark.release
def test_long_chain_keeps_its_quorum_under_packet_loss(orders: Orders) -> None:
    count, rng = 30, np.random.default_rng(0)
    places = np.array([[4.5 * robot, 0.0, 1.0] for robot in range(count)])
    near = [[j for j in (i - 1, i + 1) if 0 <= j < count] for i in range(count)]
    goals = places + np.array([0.0, 4.0, 0.0])
    # An end needs the echo of 15 hops. The way there takes up to 3 s, and so does the way back: (7 - 1) / 2.
    configs = [orders(i, count, goal=goals[i], start_links=frozenset(near[i]), lost_after=140) for i in range(count)]
    robots = [*map(Agent, configs)]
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


def receptions(table: Neighbours, every: dict[int, int], ticks: range) -> float | None:
    """Let each robot's frames arrive at every n-th tick, and return the share that the table reports."""
    for tick in ticks:
        for sender in (sender for sender, n in every.items() if tick % n == 0):
            table.update(said(sender, tick + 1))
        table.view_from(HERE, tick)
    return table.reception


def test_reception_is_that_of_the_worst_maintained_link(orders: Orders) -> None:
    table = Neighbours(orders(count=3, start_links=frozenset({1, 2})), boot=0)
    assert receptions(table, {1: 1, 2: 1}, range(41)) is None  # their first frames came during the period
    assert receptions(table, {1: 1, 2: 1}, range(41, 81)) == 1.0
    assert receptions(table, {1: 1, 2: 4}, range(81, 121)) == 0.25
    assert receptions(table, {1: 1}, range(121, 161)) == 0.0
    assert receptions(table, {1: 2}, range(161, 281)) == 0.5  # 2 is lost, and its link is dropped
    assert receptions(table, {}, range(281, 441)) is None


def test_reception_without_maintained_links_is_that_of_the_robots_in_range(orders: Orders) -> None:
    for radio_range, expected in ((6.0, 0.5), (2.0, None)):  # the other robot is 3 m away
        table = Neighbours(orders(redundancy=0, radio_range=radio_range), boot=0)
        assert receptions(table, {1: 2}, range(81)) == expected


def test_status_has_the_reception_and_the_drivers_report(orders: Orders, at: Callable[..., TickInput]) -> None:
    report = VehicleState(LifeState.IN_SWARM, Fix.GLITCH, 1.5, 0.7)
    agent = Agent(orders())
    first = agent.tick(at(0)).status
    last = [agent.tick(replace(at(tick), vehicle=report)).status for tick in range(1, 41)][-1]
    assert (first.vehicle, first.reception) == (None, None)
    assert (last.vehicle, last.reception) == (report, 0.0)  # no frame of its linked neighbour has arrived
