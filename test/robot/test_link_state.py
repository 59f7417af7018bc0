"""Each robot's estimate of algebraic connectivity: exact if it knows the whole graph, otherwise None."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence

import numpy as np
import pytest
from experiments.lambda2 import EPOCH, EVERY, GRAPHS, LOST_AFTER, Network, hear, said
from graph_families import cycle, path, random_geometric
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec import Raw
from msgspec.structs import astuple, replace

from swarm_consensus.graph import algebraic_connectivity
from swarm_consensus.network.decoded_frame import wants_note
from swarm_consensus.network.frame import ROOM as FRAME_ROOM
from swarm_consensus.network.frame import Frame, LinkClaim, LinkClaims, messages_of, pack_ids, packed
from swarm_consensus.robot.peers import link_state
from swarm_consensus.robot.peers.link_state import PER_FRAME, LinkState
from swarm_consensus.robot.peers.relay_schedule import TOLD
from swarm_consensus.run.memory import run_in_memory
from swarm_consensus.scenario import Mission, Radio, Robot, Scenario
from swarm_consensus.scenario.placement import place
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.physics.kinematic import KinematicWorld
from swarm_consensus.simulation.record import TickRecord


def told(*claims: LinkClaim) -> tuple[Raw]:
    return (packed(LinkClaims(claims)),)


# --- degenerate cases


def test_single_robot_has_zero_connectivity() -> None:
    alone = LinkState(0, 1, EPOCH, LOST_AFTER, EVERY)
    alone.look(0, b"", ())
    assert alone.lambda2 == 0.0
    assert alone.claims() == ()


def test_no_estimate_without_data_from_every_robot() -> None:
    network = Network(path(3), loss=1.0)
    network.run(50)
    assert network.estimates() == [None] * 3


def test_link_advertised_by_one_end_only_does_not_count() -> None:
    robot = LinkState(0, 2, EPOCH, LOST_AFTER, EVERY)
    hear(robot, said(1, 0, b""))
    robot.look(0, pack_ids([1]), ())
    assert robot.lambda2 == 0.0
    hear(robot, said(1, EPOCH, pack_ids([0])))
    robot.look(EPOCH, pack_ids([1]), ())
    assert robot.lambda2 == pytest.approx(2.0)  # two nodes and a link


# --- accuracy


@pytest.mark.release_after(5)
@pytest.mark.slow
@pytest.mark.parametrize("loss", [0.0, 0.3])
@pytest.mark.parametrize("name", GRAPHS)
def test_estimates_of_twenty_robots_are_exact_within_a_hundred_ticks(name: str, loss: float) -> None:
    links = GRAPHS[name]
    true = algebraic_connectivity(links)  # 0.0246 for the path
    for seed in range(2):
        network = Network(links, seed, loss, delay=2 if loss else 0)
        network.run(100)
        # the requirement is 5 %; the estimate is exact up to rounding
        assert network.estimates() == pytest.approx([true] * 20, rel=1e-9)


def test_power_iteration_would_still_be_far_off_after_a_hundred_rounds() -> None:
    """A baseline: even with exact averages the Rayleigh quotient on a path of 20 is not within 5 %."""
    laplacian = np.diag(path(20).sum(axis=0)) - path(20)
    true = algebraic_connectivity(path(20))
    vector = np.random.default_rng(0).normal(size=20)
    for _ in range(100):
        vector -= vector.mean()
        vector = vector - 0.5 * laplacian @ vector  # the largest step that cannot diverge: lambda_n < 4
        vector /= np.linalg.norm(vector)
    assert vector @ laplacian @ vector > 1.05 * true


@pytest.mark.release
def test_estimates_of_a_hundred_robots_are_exact() -> None:
    links = random_geometric(100, 0.2, np.random.default_rng(0))
    network = Network(links, loss=0.2)
    network.run(150)
    assert network.estimates() == pytest.approx([algebraic_connectivity(links)] * 100, rel=1e-9)


# --- changing graphs


@pytest.mark.release
@settings(max_examples=25, deadline=None)
@given(st.integers(2, 9), st.integers(0, 2**32 - 1), st.floats(0.0, 0.4))
def test_estimates_converge_on_any_graph_that_stops_changing(count: int, seed: int, loss: float) -> None:
    """In a disconnected network, no robot receives data from the other components, so none gives an estimate."""
    rng = np.random.default_rng(seed)
    upper = np.triu(rng.random((count, count)) < 0.5, 1).astype(float)
    network = Network(cycle(count), seed, loss)
    network.run(60)
    network.links = upper + upper.T
    network.run(LOST_AFTER + 3 * EPOCH + 60)
    true = algebraic_connectivity(network.links)
    assert network.estimates() == ([pytest.approx(true)] if true > 0.0 else [None]) * count


def test_stale_advertisements_are_not_used() -> None:
    network = Network(path(4))
    network.run(60)
    assert None not in network.estimates()
    network.links = np.zeros((4, 4))  # all links fail
    network.run(LOST_AFTER + 2 * EPOCH)
    assert network.estimates() == [None] * 4


def test_lost_robots_are_excluded() -> None:
    network = Network(path(4))
    network.run(60)
    network.dead = {3}
    network.run(60)
    assert network.estimates() == pytest.approx([1.0] * 3)  # a path of three
    network.dead = {1}
    network.run(EPOCH)
    assert network.estimates() == [0.0] * 3  # known to be disconnected


def test_newer_advertisement_replaces_an_older_one_but_not_vice_versa() -> None:
    robot = LinkState(0, 3, EPOCH, LOST_AFTER, EVERY)
    late, early = said(1, 2 * EPOCH, pack_ids([0, 2])), said(1, 0, b"")
    for frame in (late, early, said(2, 2 * EPOCH, pack_ids([1]))):
        hear(robot, frame)
    hear(robot, said(2, 2 * EPOCH, pack_ids([1]), told(LinkClaim(1, 1, b""))))
    robot.look(2 * EPOCH, pack_ids([1]), ())
    assert robot.lambda2 == pytest.approx(1.0)


@pytest.mark.parametrize(
    "claim",
    [
        LinkClaim(1, 2**53, b"\xff"),  # from a future epoch: once accepted, it would never be replaced
        LinkClaim(0, 0, b"\xff"),  # about the receiver itself
        LinkClaim(200, 0, b"\xff"),  # about an index outside the roster
        LinkClaim(1, 0, b"\xff\xff"),  # links to robots outside the roster: relaying it would waste bytes
    ],
)
def test_impossible_advertisement_is_ignored(claim: LinkClaim) -> None:
    robot = LinkState(0, 3, EPOCH, LOST_AFTER, EVERY)
    hear(robot, said(2, 5, pack_ids([0]), told(claim)))
    hear(robot, said(1, 5, b""))
    robot.look(5, pack_ids([2]), ())
    assert robot.lambda2 == 0.0  # robot 1 maintains no link
    robot.look(5 + EVERY, pack_ids([2]), (1,))
    assert robot.lambda2 == pytest.approx(2.0)


def test_bits_beyond_the_roster_are_ignored() -> None:
    robot = LinkState(0, 2, EPOCH, LOST_AFTER, EVERY)
    hear(robot, said(1, 0, b"\xff"))
    robot.look(0, pack_ids([1]), ())
    assert robot.lambda2 == pytest.approx(2.0)


# --- cost


def test_the_eigenvalue_is_computed_only_when_the_graph_changed(monkeypatch: pytest.MonkeyPatch) -> None:
    calls = []

    def counted(links: np.ndarray) -> float:
        calls.append(links)
        return algebraic_connectivity(links)

    monkeypatch.setattr("swarm_consensus.robot.peers.link_state.algebraic_connectivity", counted)
    link_state._connectivity.cache_clear()
    Network(path(6)).run(10 * EVERY)
    assert len(calls) == 1  # the robots run in one process and share the cache


def test_robots_compute_the_eigenvalue_in_different_ticks() -> None:
    network = Network(path(6))
    known = []
    for _ in range(3 * EVERY):
        network.run(1)
        known.append(sum(estimate is not None for estimate in network.estimates()))
    assert np.diff(known).max() == 2  # staggered over the last quarter of a 20-tick epoch


def asked(robot: LinkState, wanted: Sequence[int], sender: int = 8, tick: int = 0) -> list[LinkClaim]:
    """Return the advertisements that a robot relays after a neighbour's request."""
    hear(robot, said(sender, tick, b"", wants_note([], list(wanted))))
    messages = robot.claims()
    return list(decoded(messages)) if messages else []


def test_advertisement_is_relayed_only_while_a_neighbour_wants_it() -> None:
    robot = LinkState(0, 9, EPOCH, LOST_AFTER, EVERY)
    hear(robot, said(1, 0, b"", told(LinkClaim(2, 0, b""), LinkClaim(3, 0, b""))))
    relayed = [[claim.robot for claim in asked(robot, wanted)] for wanted in ([], [3], [3, 4], [], [1, 2])]
    assert relayed == [[], [3], [3], [], [1, 2]]


def test_request_that_never_ends_is_answered_a_fixed_number_of_times() -> None:
    robot = LinkState(0, 20, EPOCH, LOST_AFTER, EVERY)
    hear(robot, said(1, 0, b"", told(*[LinkClaim(each, 0, b"") for each in range(10, 18)])))
    frames = [asked(robot, range(10, 18)) for _ in range(EPOCH)]
    assert Counter(claim.robot for claims in frames for claim in claims) == dict.fromkeys(range(10, 18), TOLD)
    assert max(map(len, frames)) == PER_FRAME == 6


def test_under_overload_each_advertisement_is_relayed_before_any_is_repeated() -> None:
    robot = LinkState(0, 110, EPOCH, LOST_AFTER, EVERY)
    for each in range(10, 106):
        hear(robot, said(1, 0, b"", told(LinkClaim(each, 0, b""))))
    relayed = [claim.robot for _ in range(EPOCH) for claim in asked(robot, range(10, 106))]
    assert sorted(relayed[:96]) == list(range(10, 106))


@pytest.mark.slow
def test_robots_within_one_hop_relay_no_advertisements(monkeypatch: pytest.MonkeyPatch) -> None:
    relayed, claims = [], LinkState.claims
    monkeypatch.setattr(LinkState, "claims", lambda robot: relayed.extend(claims(robot)) or ())
    network = Network(np.ones((12, 12)) - np.eye(12))
    network.run(EPOCH)
    relayed.clear()
    network.run(3 * EPOCH)
    assert relayed == []
    assert network.estimates() == pytest.approx([12.0] * 12)


@pytest.mark.parametrize("anchored", [False, True])
@pytest.mark.parametrize("count", [3, 20, 100, 256])
def test_advertisements_use_less_than_a_fifth_of_the_frame(count: int, anchored: bool) -> None:
    robot = LinkState(0, count, EPOCH, LOST_AFTER, EVERY, anchored)
    late = 2**36  # ticks: a century at 20 Hz, and an epoch of five bytes
    for each in range(2, count):
        claim = LinkClaim(each, late // EPOCH, pack_ids(range(count)), (-(10**6), 10**6, 10**5) if anchored else None)
        hear(robot, said(1, late, b"", told(claim)))
    hear(robot, said(2, late, b"", wants_note([], list(range(count)))))
    (message,) = robot.claims()
    assert len(bytes(message)) <= robot.longest
    assert robot.longest < FRAME_ROOM / 5
    assert min(count - 1, 3) <= len(messages_of(said(0, 0, b"", (message,)))[0].entries) <= PER_FRAME


def passed_on(*claims: LinkClaim, sender: int = 1, tick: int = 3 * EPOCH) -> Frame:
    return replace(said(sender, tick, pack_ids([0]), told(*claims)), anchor=(1000, 0, 0))


def test_relayed_advertisement_is_accepted_once_and_never_from_a_future_epoch() -> None:
    robot = LinkState(0, 9, EPOCH, LOST_AFTER, EVERY, anchored=True)
    fresh = LinkClaim(5, 3, pack_ids([1]), (7000, -2000, 0))
    (news,) = hear(robot, passed_on(fresh))
    assert (news.robot, news.epoch, news.held, news.anchor) == astuple(fresh)
    assert hear(robot, passed_on(fresh, tick=3 * EPOCH + 1)) == []
    older, to_come = LinkClaim(5, 2, pack_ids([2]), (1, 2, 3)), LinkClaim(5, 5, pack_ids([2]), (1, 2, 3))
    own, nobody = LinkClaim(0, 3, pack_ids([2]), (1, 2, 3)), LinkClaim(9, 3, pack_ids([2]), (1, 2, 3))
    assert hear(robot, passed_on(older, to_come, own, nobody, tick=3 * EPOCH + 2)) == []


@pytest.mark.parametrize("anchored", [False, True])
def test_anchors_are_relayed_only_where_they_are_needed(anchored: bool) -> None:
    robot = LinkState(0, 9, EPOCH, LOST_AFTER, EVERY, anchored)
    hear(robot, passed_on())
    ((_, _, _, anchor),) = [astuple(claim) for claim in asked(robot, [1])]
    assert anchor == ((1000, 0, 0) if anchored else None)
    hear(robot, passed_on(LinkClaim(5, 3, pack_ids([1]), (7000, -2000, 0))))
    assert [claim.robot for claim in asked(robot, [5])] == ([5] if anchored else [])


def decoded(messages: Sequence[Raw]) -> tuple[LinkClaim, ...]:
    (claims,) = messages_of(said(0, 0, b"", messages))
    assert isinstance(claims, LinkClaims)
    return claims.entries


def test_network_view_has_positions_only_of_robots_with_an_advertisement() -> None:
    robot = LinkState(0, 4, EPOCH, LOST_AFTER, EVERY, anchored=True)
    hear(robot, passed_on(LinkClaim(2, 3, pack_ids([1]), (7000, -2000, 500))))
    robot.look(3 * EPOCH + 1, pack_ids([1]), (3,), (10, 20, 30))
    assert robot.network is not None
    np.testing.assert_array_equal(robot.network.places[:3], [[0.01, 0.02, 0.03], [1, 0, 0], [7, -2, 0.5]])
    assert np.isnan(robot.network.places[3]).all()
    assert np.argwhere(robot.network.links).tolist() == [[0, 1], [1, 0]]  # 1 does not advertise a link to 2


# --- complete robots


class Watcher:
    """An `Observer` that keeps the last tick record."""

    def observe(self, path: np.ndarray) -> None:
        pass

    def record(self, record: TickRecord) -> None:
        self.last = record


def at_rest(places: np.ndarray, loss: float) -> TickRecord:
    """Run hovering multirotors for 100 ticks over a lossy radio and return the last tick record."""
    names = [f"r{i}" for i in range(len(places))]
    scenario = Scenario(
        file_version=1,
        name="rest",
        bounds_m=[[-60.0, -60.0], [60.0, 60.0]],
        radio=Radio(range_m=3.0, loss=loss, delay_s=0.05, jitter_s=0.05),  # links of up to 2.5 m
        robots=[
            Robot(vehicle="multirotor", name=name, position_m=[*spot.tolist(), 1.0])
            for name, spot in zip(names, places, strict=True)
        ],
        mission=Mission(
            behaviour="go_to", goals_m={name: spot.tolist() for name, spot in zip(names, places, strict=True)}
        ),
        duration_s=5.0,
    )
    rng = np.random.default_rng(0)
    robots = place(scenario, rng)
    simulation = Engine(scenario, robots, KinematicWorld(scenario, robots), rng)
    watcher = Watcher()
    simulation.observers.append(watcher)
    run_in_memory(simulation)
    return watcher.last


LINE = np.column_stack([2.0 * np.arange(20) - 19.0, np.zeros(20)])
TURN = 2 * np.pi * np.arange(20) / 20
RING = 2.0 / (2 * np.sin(np.pi / 20)) * np.column_stack([np.cos(TURN), np.sin(TURN)])  # neighbours 2 m apart


def scattered(seed: int) -> np.ndarray:
    """Return 20 positions, each within 2.2 m of an earlier one and at least 1 m from all others."""
    rng = np.random.default_rng(seed)
    spots = [np.zeros(2)]
    while len(spots) < 20:
        spot = spots[rng.integers(len(spots))] + rng.uniform(-2.0, 2.0, 2)
        nearest = min(float(np.linalg.norm(spot - other)) for other in spots)
        if 1.0 <= nearest <= 2.2:
            spots.append(spot)
    return np.array(spots)


@pytest.mark.release
@pytest.mark.parametrize("places", [LINE, RING, scattered(0), scattered(1)], ids=["line", "ring", "a", "b"])
def test_stationary_swarm_estimates_connectivity_within_a_hundred_ticks_under_packet_loss(places: np.ndarray) -> None:
    record = at_rest(places, loss=0.3)
    says = np.zeros((20, 20), dtype=bool)
    for robot, held in enumerate(record.held):
        says[robot, list(held or ())] = True
    links = (says & says.T).astype(float)
    true = np.linalg.eigvalsh(np.diag(links.sum(axis=0)) - links)[1]
    assert true > 0.02  # a path of twenty has 2 - 2 cos(pi / 20) = 0.0246
    told = [status.lambda2 for status in record.status if status is not None]
    assert told == pytest.approx([true] * 20, rel=0.05)
