"""Pruning keeps the graph of maintained links connected under any delay or packet loss."""

from __future__ import annotations

from collections.abc import Callable

import numpy as np
import pytest

from swarm_consensus.graph import is_connected
from swarm_consensus.safety.link_obstruction import LinkObstruction
from swarm_consensus.safety.obstacles import Prism
from swarm_consensus.safety.topology_control import TopologyControl

EPOCH, REACH = 10, 5.0
NO_WALLS = LinkObstruction((), 0.0)


class Swarm:
    """Robots on random walks, each with its topology control, over a radio with loss and delay."""

    def __init__(
        self,
        rng: np.random.Generator,
        count: int,
        witnesses: int,
        kind: type[TopologyControl] = TopologyControl,
        walls: LinkObstruction = NO_WALLS,
    ) -> None:
        self.rng = rng
        self.marked = 0.0  # share of links that a robot finds obstructed, independently of the other end
        self.tells = True  # whether it advertises that
        self.place = grown(rng, count)
        near = np.linalg.norm(self.place[:, None] - self.place[None], axis=-1) <= REACH
        np.fill_diagonal(near, False)
        reach = np.full(count, REACH)
        self.robots = [kind(i, reach, EPOCH, witnesses, np.flatnonzero(near[i]).tolist(), walls) for i in range(count)]
        self._late: list[tuple[int, int, int, frozenset[int], tuple[int, int, int]]] = []

    def graph(self) -> np.ndarray:
        says = np.zeros((len(self.robots), len(self.robots)))
        for index, robot in enumerate(self.robots):
            says[index, list(robot.maintained)] = 1.0
        return says * says.T  # both ends advertise it

    def tick(self, tick: int, loss: float, delay: int) -> None:
        due = [item for item in self._late if item[0] <= tick]
        self._late = [item for item in self._late if item[0] > tick]
        for _, sender, sent, claims, anchor in due:
            for robot in range(len(self.robots)):
                if robot != sender and self.rng.random() > loss:
                    self.robots[robot].note_links(sender, sent, claims, anchor)
        for index, robot in enumerate(self.robots):
            surely = np.linalg.norm(self.place - self.place[index], axis=1)
            tight = np.flatnonzero(self.rng.random(len(surely)) < self.marked).tolist() if self.marked else []
            robot.turn(tick, self.place[index], surely, (), tight)
            at = tick + 1 + int(self.rng.integers(0, delay + 1))
            self._late.append(
                (at, index, tick, frozenset((*robot.maintained, *robot.marks * self.tells)), robot.anchor)
            )
        self.place = self.place + self.rng.uniform(-0.3, 0.3, self.place.shape)


def grown(rng: np.random.Generator, count: int) -> np.ndarray:
    """Return positions that are each within range of one earlier position, or of two where possible."""
    places = [np.zeros(3)]
    while len(places) < count:
        spot = places[int(rng.integers(len(places)))] + rng.uniform(-3.5, 3.5, 3) * [1, 1, 0.2]
        if sum(np.linalg.norm(spot - other) < REACH for other in places) >= min(2, len(places)):
            places.append(spot)
    return np.array(places)


def parts_ever(swarm: Swarm, without: int | None = None, ticks: int = 200, loss: float = 0.4, delay: int = 6) -> bool:
    """Return whether the link graph, optionally without one robot, was ever disconnected."""
    kept = [i for i in range(len(swarm.robots)) if i != without]
    for tick in range(ticks):
        swarm.tick(tick, loss, delay)
        if not is_connected(swarm.graph()[np.ix_(kept, kept)]):
            return True
    return False


def random_swarm_parts(seed: int, kind: type[TopologyControl] = TopologyControl) -> bool:
    rng = np.random.default_rng(seed)
    swarm = Swarm(rng, int(rng.integers(3, 25)), 1, kind)
    return parts_ever(swarm, loss=float(rng.uniform(0.0, 0.8)), delay=int(rng.integers(0, 15)))


def test_one_or_two_robots_prune_nothing() -> None:
    for count in (1, 2):
        swarm = Swarm(np.random.default_rng(0), count, 1)
        links = swarm.graph().sum()
        assert not parts_ever(swarm)
        assert swarm.graph().sum() == links


@pytest.mark.release_after(4)
@pytest.mark.slow
@pytest.mark.parametrize("seed", range(20))
def test_link_graph_stays_connected_while_links_change(seed: int) -> None:
    assert not random_swarm_parts(seed)


@pytest.mark.parametrize("tells", [True, False])
def test_ends_that_disagree_about_walls_stay_connected_only_if_they_advertise_their_marks(tells: bool) -> None:
    swarms = [Swarm(np.random.default_rng(seed), 6, 1) for seed in range(6)]
    for swarm in swarms:
        swarm.marked, swarm.tells = 0.3, tells
    assert any(parts_ever(swarm, ticks=100) for swarm in swarms) != tells


def test_links_are_pruned() -> None:
    swarm = Swarm(np.random.default_rng(1), 15, 1)
    before = swarm.graph().sum()
    parts_ever(swarm, ticks=60, loss=0.1, delay=2)
    assert swarm.graph().sum() < 0.9 * before


@pytest.mark.release_after(3)
@pytest.mark.slow
@pytest.mark.parametrize("seed", range(10))
def test_two_witnesses_preserve_biconnectivity(seed: int) -> None:
    assert not _gains_a_cut_vertex(seed, witnesses=2)


@pytest.mark.slow
def test_one_witness_does_not_preserve_biconnectivity() -> None:
    assert any(_gains_a_cut_vertex(seed, witnesses=1) for seed in range(10))


def _gains_a_cut_vertex(seed: int, witnesses: int) -> bool:
    rng = np.random.default_rng(100 + seed)
    swarm = Swarm(rng, int(rng.integers(4, 14)), witnesses)
    whole = {i for i in range(len(swarm.robots)) if _whole_without(swarm, i)}
    for tick in range(150):
        swarm.tick(tick, 0.3, 4)
        before, whole = whole, {i for i in range(len(swarm.robots)) if _whole_without(swarm, i)}
        if before - whole:
            return True
    return False


def _whole_without(swarm: Swarm, robot: int) -> bool:
    kept = [i for i in range(len(swarm.robots)) if i != robot]
    return is_connected(swarm.graph()[np.ix_(kept, kept)])


class Biased(TopologyControl):
    """A mutant that ranks its own links near walls as the larger ones."""

    def _size(self, first: int, second: int) -> tuple[bool, int, int, int]:
        hindered, length2, *pair = super()._size(first, second)
        return hindered and self._own in pair, length2, *pair


class Unordered(TopologyControl):
    """A mutant that prunes any link with a witness, and so all three sides of a triangle at once."""

    def _can_spare(self, robot: int, needed: int) -> bool:
        claims = self._claims
        return any(robot in claims[k] and self._own in claims[k] for k in claims[robot] & self._since.keys() - {robot})


class Credulous(TopologyControl):
    """A mutant that uses advertisements of any epoch, although the witness may have pruned links since."""

    def _is_current(self, robot: int) -> bool:
        return self._label[robot] >= 0


def test_disagreement_on_obstruction_disconnects_the_graph() -> None:
    assert any(_ever_apart(relaying(seed, Biased)) for seed in range(40))


@pytest.mark.slow
@pytest.mark.parametrize("kind", [Unordered, Credulous])
def test_ignoring_the_order_or_the_epochs_disconnects_the_graph(kind: Callable[..., TopologyControl]) -> None:
    assert any(random_swarm_parts(seed, kind) for seed in range(20))  # type: ignore[arg-type]


def test_the_anchor_is_where_the_epoch_began_in_whole_millimetres() -> None:
    robot = TopologyControl(0, np.full(2, REACH), EPOCH, 1, ())
    assert robot.turn(23, np.array([1.0004, -2.0, 0.5]), np.full(2, 9.0), ())
    assert robot.anchor == (1000, -2000, 500)
    assert not robot.turn(29, np.array([3.0, 0.0, 0.0]), np.full(2, 9.0), ())  # the epoch of ticks 20 to 29
    assert robot.anchor == (1000, -2000, 500)
    assert robot.turn(30, np.array([3.0, 0.0, 0.0]), np.full(2, 9.0), ())
    assert robot.anchor == (3000, 0, 0)


def test_unknown_robot_indices_are_ignored() -> None:
    robot = ring(6, witnesses=1, chord=9.6)
    robot.note_links(1, 10, frozenset({0, 2}), (0, 0, 0))  # 4.8 m away: that link binds
    robot.note_links(5, 10, frozenset({0, 4, 200}), (4000, 0, 0))
    robot.turn(20, np.zeros(3), np.full(6, 9.0), ())  # searches for detours along their advertised links
    assert sorted(robot.maintained) == [1, 5]


def test_unanswered_offer_expires() -> None:
    robot = TopologyControl(0, np.full(2, REACH), EPOCH, 1, ())
    near = np.array([0.0, 2.0])
    for tick in range(45):
        robot.note_links(1, tick - 1, frozenset(), (2000, 0, 0))
        robot.turn(tick, np.zeros(3), near, ())
        held = list(robot.maintained)
        assert held == ([1] if 10 <= tick < 40 else []), tick


def ring(count: int, witnesses: int, chord: float) -> TopologyControl:
    """Return one robot of a ring that also maintains a link across the ring."""
    radius = chord / 2.0
    angles = 2.0 * np.pi * np.arange(count) / count
    places = radius * np.stack((np.cos(angles), np.sin(angles), np.zeros(count)), axis=-1)
    far = count // 2
    robot = TopologyControl(0, np.full(count, REACH), EPOCH, witnesses, (1, count - 1, far))
    robot.turn(0, places[0], np.full(count, 99.0), ())
    for other in range(1, count):
        claims = {other - 1, (other + 1) % count} | ({0} if other == far else set())
        robot.note_links(other, 1, frozenset(claims), tuple((1000.0 * places[other]).round().astype(int).tolist()))
    robot.turn(EPOCH, places[0], np.full(count, 99.0), ())
    return robot


@pytest.mark.parametrize("witnesses", [1, 2])  # a ring has two disjoint paths
def test_taut_link_across_a_ring_is_pruned(witnesses: int) -> None:
    assert 5 not in ring(10, witnesses, 0.99 * REACH).maintained


def test_slack_link_across_a_ring_and_the_ring_are_kept() -> None:
    assert sorted(ring(10, 1, 0.9 * REACH).maintained) == [1, 5, 9]


def test_one_detour_is_too_few_for_biconnectivity() -> None:
    places = np.array([[0.0, 0.0, 0.0], [2.5, 1.0, 0.0], [4.95, 0.0, 0.0]])
    for witnesses, held in ((1, [1]), (2, [1, 2])):
        robot = TopologyControl(0, np.full(3, REACH), EPOCH, witnesses, (1, 2))
        robot.turn(0, places[0], np.full(3, 99.0), ())
        for other in (1, 2):
            anchor = tuple((1000.0 * places[other]).round().astype(int).tolist())
            robot.note_links(other, 1, frozenset({0, 1, 2} - {other}), anchor)
        robot.turn(EPOCH, places[0], np.full(3, 99.0), ())
        assert sorted(robot.maintained) == held


class Relaying(Swarm):
    """Robots relay advertisements with any delay."""

    def tick(self, tick: int, loss: float, delay: int) -> None:
        super().tick(tick, loss, delay)
        said = self._late[-len(self.robots) :]
        for at, *words in said:
            self._late.append((at + int(self.rng.integers(0, 3 * EPOCH)), *words))


def relaying(seed: int, kind: type[TopologyControl] = TopologyControl) -> Relaying:
    """Return robots among walls. Only the maintained links matter here, not line of sight."""
    rng = np.random.default_rng(seed)
    walls = [Prism(rng.uniform(-4.0, 4.0, 2) + 1.5 * np.eye(3, 2), 9.0) for _ in range(3)]
    return Relaying(rng, int(rng.integers(4, 25)), 1, kind, LinkObstruction(walls, 0.3))


@pytest.mark.release_after(3)
@pytest.mark.slow
@pytest.mark.parametrize("seed", range(20))
def test_link_graph_stays_connected_with_walls_and_relaying(seed: int) -> None:
    assert not _ever_apart(relaying(seed))


class Backwards(TopologyControl):
    """A mutant that treats late relayed advertisements as current."""

    def note_links(self, sender: int, tick: int, claims: frozenset[int], anchor: tuple[int, int, int] | None) -> None:
        super().note_links(sender, max(tick, self._label[sender] * self._length), claims, anchor)


def test_accepting_older_advertisements_disconnects_the_graph() -> None:
    assert any(_ever_apart(relaying(seed, Backwards)) for seed in range(20))


def _ever_apart(swarm: Swarm) -> bool:
    return parts_ever(swarm, loss=float(swarm.rng.uniform(0.0, 0.8)), delay=int(swarm.rng.integers(0, 15)))


def test_short_obstructed_link_is_pruned_if_a_clear_detour_exists() -> None:
    places = [(0, 0, 0), (1000, 0, 0), (500, 2000, 0)]
    for wall, held in (
        ([[400, -500], [600, -500], [500, -50]], [2]),
        ([[400, -500], [600, -500], [500, -301]], [1, 2]),
    ):
        walls = LinkObstruction([Prism(0.001 * np.array(wall), 3.0)], 0.3)
        robot = TopologyControl(0, np.full(3, REACH), EPOCH, 1, (1, 2), walls)
        robot.turn(0, 0.001 * np.array(places[0]), np.full(3, 99.0), ())
        for other in (1, 2):
            robot.note_links(other, 1, frozenset({0, 1, 2} - {other}), places[other])
        robot.turn(EPOCH, np.zeros(3), np.full(3, 99.0), ())
        assert sorted(robot.maintained) == held
