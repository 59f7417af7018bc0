"""Behaviours with a base robot, which takes no slot or area, does not move, and relays notes."""

from __future__ import annotations

import msgspec
import numpy as np
import pytest
from msgspec import Raw
from situations import brief, seen

from swarm_consensus.motion.behaviour import Task
from swarm_consensus.motion.behaviours.common.home import home
from swarm_consensus.motion.behaviours.coverage import Coverage
from swarm_consensus.motion.behaviours.flocking import Flocking
from swarm_consensus.motion.behaviours.formation import Formation
from swarm_consensus.motion.behaviours.loading import made
from swarm_consensus.motion.behaviours.patrol import PatrolNote
from swarm_consensus.motion.behaviours.rendezvous import rendezvous

HERE = np.array([1.0, 0.0])
OTHERS = np.array([[0.0, 2.0], [3.0, 0.5]])  # of robots 1 and 2


def test_a_flock_moves_as_if_the_base_were_not_there() -> None:
    beside = seen(HERE, OTHERS, base=2, other_velocity=np.array([[0.3, 0.0], [0.0, 0.0]]))
    alone = seen(HERE, OTHERS[:1], other_velocity=np.array([[0.3, 0.0]]))
    flocks = [Flocking(brief(Task("flocking", spacing=2.5))) for _ in range(2)]
    assert flocks[0](beside).velocity == pytest.approx(flocks[1](alone).velocity)


def test_the_base_has_no_part_of_the_area() -> None:
    """A robot that is alone with the base heads for the centre of the area, [0, 0]."""
    velocity = Coverage(brief(Task("coverage")))(seen(HERE, np.array([[-1.0, 0.0]]), base=1)).velocity
    assert velocity[0] < -0.5
    assert velocity[1] == pytest.approx(0.0, abs=0.2)  # targets are grid samples


def test_without_a_goal_all_gather_at_the_base() -> None:
    """They do not gather at the centroid, [4/3, 5/6]."""
    far = seen(np.array([-4.0, 0.5]), OTHERS, base=2)
    assert rendezvous(far).velocity[1] == pytest.approx(0.0, abs=1e-9)


def headings(relays: bool) -> list[float]:
    """Return the northward speeds of two robots that are connected only through the base and prefer the north slot."""
    task = Task("formation", goal=np.zeros(3), slots=np.array([[0.0, 2.0, 0.0], [0.0, -2.0, 0.0]]), base=2)
    laws = [Formation(brief(task, index=index, count=3)) for index in range(2)]
    relay = made("formation", brief(task, index=2, count=3))
    places, handed, wishes = np.array([[0.0, 1.6], [0.0, 0.9], [3.0, 0.0]]), None, []
    for tick in range(60):
        notes = () if handed is None else ((2, Raw(handed)),)
        seen_by = [
            seen(places[i], np.delete(places, i, axis=0), own=i, tick=tick, notes=notes, goal=np.zeros(2), base=2)
            for i in range(2)
        ]
        wishes = [law(situation) for law, situation in zip(laws, seen_by, strict=True)]
        said = tuple((index, Raw(preferred.note)) for index, preferred in enumerate(wishes) if preferred.note)
        handed = relay(seen(places[2], places[:2], own=2, tick=tick, notes=said, base=2)).note if relays else None
    return [float(preferred.velocity[1]) for preferred in wishes]


def test_robots_connected_only_through_the_base_take_different_slots() -> None:
    assert min(headings(relays=False)) > 0.0
    first, second = headings(relays=True)
    assert first > 0.0 > second


def test_patrol_base_has_no_target_and_relays_idleness() -> None:
    task = Task("patrol", points=np.array([[1.0, 0.0], [4.0, 4.0]]), base=0)
    law = made("patrol", brief(task))
    notes = [law(seen(HERE, OTHERS, tick=tick, base=0)).note for tick in range(20)]
    told = [msgspec.msgpack.decode(note, type=PatrolNote) for note in notes if note]
    assert told
    assert {words.going for words in told} == {-1}


def test_an_explorer_has_returned_when_it_is_below_a_base_that_hovers_high() -> None:
    base = np.array([[0.0, 0.0, 10.0]])
    assert home(seen(np.array([1.0, 0.0, 1.0]), base, base=1), 1) is None
    assert home(seen(np.array([4.0, 0.0, 1.0]), base, base=1), 1) == pytest.approx([0.0, 0.0])
