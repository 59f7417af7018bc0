"""Floods among many neighbours."""

import random

import pytest
from neighbourhood import Air

from swarm_consensus.network.mesh_density import RELAYS

MESSAGES = 20


def cliques(*groups):
    count = 1 + max(map(max, groups))
    return {i: {j for group in groups if i in group for j in group} - {i} for i in range(count)}


def flooded(links, loss=0.0):
    """Return the network after robot 0 has flooded some messages, and the transmissions of each."""
    dice = random.Random(0)
    air, copies = Air(links, loses=lambda *_: dice.random() < loss), 0
    air.step(50)
    for number in range(MESSAGES + 15):
        if number < MESSAGES:
            air.send(0, links, b"payload %d" % number)
        air.step()
        copies += sum(said.count(b"payload") for said in air.said)
    return air, copies / MESSAGES


@pytest.mark.parametrize("count", [20, 60])
def test_the_cost_of_a_flood_does_not_grow_with_the_robots_in_range(count):
    air, copies = flooded(cliques(range(count)))
    assert copies < 1 + RELAYS + 1  # the origin, the relays, and one for rounding
    assert {len(got) for got in air.got[1:]} == {MESSAGES}


def test_more_robots_forward_as_packet_loss_rises():
    air, copies = flooded(cliques(range(60)), 0.3)
    assert RELAYS / 0.7**2 < copies < 30  # a relay must receive the origin, and be received
    assert {len(got) for got in air.got[1:]} == {MESSAGES}


@pytest.mark.parametrize(
    "groups",
    [(range(26), range(25, 51)), (range(25), (24, 25), range(25, 50)), (range(30), (29, 30), (30, 31))],
    ids=["one robot in both groups", "one link between them", "a chain"],
)
def test_a_flood_crosses_the_only_bridge_out_of_a_dense_group(groups):
    air, _ = flooded(cliques(*groups))
    assert {len(got) for got in air.got[1:]} == {MESSAGES}


def test_few_robots_announce_nothing():
    air = Air(cliques(range(12)))
    air.step(50)
    assert air.spent == 0
