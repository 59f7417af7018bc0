"""The formation, follow and go-to behaviours: degenerate input first, then their normal operation."""

from __future__ import annotations

import numpy as np
import pytest
import shapely
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec import Raw
from msgspec.structs import replace
from situations import brief

from swarm_consensus.motion.behaviour import MAKERS, Briefing, PreferredVelocity, Situation, Task, law
from swarm_consensus.motion.behaviours import shipped
from swarm_consensus.motion.planning.path_planner import ShortestPaths

FENCE = np.array([[-20.0, -20.0], [20.0, -20.0], [20.0, 20.0], [-20.0, 20.0]])
SLOTS = np.array([[0.0, 0.0, 0.0], [2.0, 0.0, 0.5], [0.0, 2.0, 0.0], [2.0, 2.0, 0.0]])
NAMES = ("formation", "follow", "go_to")


def briefing(
    name: str, index: int = 0, count: int = 4, dims: int = 2, walls: shapely.Geometry | None = None
) -> Briefing:
    told = brief(Task(name, slots=SLOTS[:count], leader=0), index=index, count=count, dims=dims)
    guidance = ShortestPaths(shapely.Polygon() if walls is None else walls, FENCE, 0.38)
    return replace(told, link=5.0, clearance=0.38, fence=FENCE, guidance=guidance, way=guidance.waypoint)


def situation(
    others: list[list[float]],
    goal: list[float] | None = None,
    position: tuple[float, ...] = (0.0, 0.0),
    index: int = 0,
    **changes: object,
) -> Situation:
    """Build a situation with other robots at these positions, all linked and at rest."""
    own, dims = np.array(position), len(position)
    offset = own - np.array(others).reshape(-1, dims)
    fields: dict[str, object] = {
        "tick": 0,
        "position": own,
        "velocity": np.zeros(dims),
        "goal": None if goal is None else np.array(goal),
        "waypoint": None,
        "others": np.array([j for j in range(len(others) + 1) if j != index], dtype=np.intp),
        "offset": offset,
        "distance": np.sqrt((offset**2).sum(axis=1)),
        "separation": np.full(len(others), 0.72),
        "other_velocity": np.zeros_like(offset),
        "linked": np.ones(len(others), dtype=bool),
        "pushing": np.zeros(len(others), dtype=bool),
        "speed": 0.6,
        "count": len(others) + 1,
    }
    return Situation(**(fields | changes))  # type: ignore[arg-type]


def sound(preferred: PreferredVelocity) -> bool:
    return bool(np.isfinite(preferred.velocity).all()) and float(np.linalg.norm(preferred.velocity)) <= 0.6 + 1e-9


@pytest.mark.parametrize("name", NAMES)
@pytest.mark.parametrize("goal", [None, [0.0, 0.0], [9.0, 0.0]])
@pytest.mark.parametrize("others", [[], [[0.0, 0.0]] * 3, [[1.0, 0.0], [0.0, 1.0], [0.0, 0.0]]])
@pytest.mark.parametrize("index", [0, 1])
def test_preferred_velocity_is_valid_for_degenerate_positions(
    name: str, goal: list[float] | None, others: list[list[float]], index: int
) -> None:
    count = max(len(others) + 1, 2)
    act = shipped(name)(briefing(name, min(index, count - 1), count))
    for _ in range(3):
        assert sound(act(situation(others, goal, index=index if others else 0)))


@pytest.mark.slow
@settings(max_examples=60, deadline=None)
@given(seed=st.integers(0, 2**32 - 1), dims=st.sampled_from([2, 3]), name=st.sampled_from(NAMES), told=st.booleans())
def test_preferred_velocity_is_within_the_speed_limit(seed: int, dims: int, name: str, told: bool) -> None:
    rng = np.random.default_rng(seed)
    act = shipped(name)(briefing(name, index=1, dims=dims))
    for _ in range(3):
        others = rng.uniform(-3, 3, (3, dims))
        goal = rng.uniform(-3, 3, dims).tolist() if told else None
        preferred = act(
            situation(
                others.tolist(),
                goal,
                tuple(rng.uniform(-3, 3, dims)),
                index=1,
                pushing=rng.random(3) < 0.5,
                linked=rng.random(3) < 0.5,
                other_velocity=rng.uniform(-1, 1, (3, dims)),
            )
        )
        assert sound(preferred)


# --- formation --------------------------------------------------------------------------------------------------------


def drive(places: np.ndarray, goal: list[float] | None, ticks: int = 600) -> tuple[np.ndarray, list[PreferredVelocity]]:
    """Point robots with perfect radio and no filter."""
    count = len(places)
    acts = [shipped("formation")(briefing("formation", index, count)) for index in range(count)]
    wishes: list[PreferredVelocity] = []
    notes: tuple[tuple[int, Raw], ...] = ()
    for tick in range(ticks):
        wishes = [
            act(
                situation(
                    np.delete(places, index, axis=0).tolist(), goal, tuple(places[index]), index, tick=tick, notes=notes
                )
            )
            for index, act in enumerate(acts)
        ]
        places = places + 0.05 * np.array([preferred.velocity for preferred in wishes])
        notes = tuple((index, Raw(preferred.note)) for index, preferred in enumerate(wishes) if preferred.note)
    return places, wishes


@pytest.mark.slow
def test_formation_is_centred_on_the_goal() -> None:
    places, wishes = drive(np.array([[-5.0, 1.0], [-4.0, 0.0], [-5.0, -1.0], [-6.0, 0.0]]), [4.0, 0.0])
    wanted = SLOTS[:, :2] + [4.0, 0.0]
    nearest = np.linalg.norm(places[:, None] - wanted[None], axis=-1)
    assert sorted(nearest.argmin(axis=1).tolist()) == [0, 1, 2, 3]
    assert nearest.min(axis=1).max() < 0.05
    assert all(preferred.arrived for preferred in wishes)


@pytest.mark.slow
def test_without_a_goal_it_forms_in_its_middle_and_does_not_drift() -> None:
    start = np.array([[-5.0, 1.0], [-4.0, 0.0], [-5.0, -1.0]])  # the first three slots of four robots: one died
    places, wishes = drive(start, None)
    np.testing.assert_allclose(places.mean(axis=0), start.mean(axis=0), atol=0.2)
    assert all(preferred.arrived for preferred in wishes)


def test_converged_auction_is_sent_rarely() -> None:
    act = shipped("formation")(briefing("formation", 0, 1))
    notes = [act(situation([], [5.0, 0.0], tick=tick)).note for tick in range(100)]
    assert sum(note is not None for note in notes[:20]) >= 19
    assert sum(note is not None for note in notes[40:]) == 3  # 60 ticks, once in 20


def test_a_slot_hidden_from_where_the_centre_is_in_sight_is_reached_round_the_wall() -> None:
    wall = shapely.box(1.0, 1.0, 3.0, 1.6)  # between the robot and the slot (2, 2), not between it and the centre
    told = briefing("formation", 0, 1, walls=wall)
    act = shipped("formation")(replace(told, task=Task("formation", slots=np.array([[2.0, 2.4, 0.0]]))))
    position = np.array([2.0, 0.2])
    for tick in range(400):
        preferred = act(situation([], [0.0, 0.0], tuple(position), tick=tick))
        position = position + 0.05 * preferred.velocity
        assert not wall.contains(shapely.Point(position))  # it may graze: the filter keeps it clear
    np.testing.assert_allclose(position, [2.0, 2.4], atol=0.05)


# --- follow -----------------------------------------------------------------------------------------------------------


def test_the_others_head_for_the_leader_and_the_leader_for_the_goal() -> None:
    leader, follower = (shipped("follow")(briefing("follow", index)) for index in (0, 1))
    assert leader(situation([[-3.0, 0.0]], [5.0, 0.0])).velocity == pytest.approx([0.6, 0.0])
    preferred = follower(situation([[0.0, 4.0]], index=1))
    assert preferred.velocity == pytest.approx([0.0, 0.6])
    assert not preferred.arrived


def test_followers_stop_without_the_leader() -> None:
    preferred = shipped("follow")(briefing("follow", 1))(situation([[3.0, 0.0], [0.0, 3.0]], index=0))
    assert preferred.velocity == pytest.approx([0.0, 0.0])
    assert preferred.arrived


def test_followers_near_the_leader_arrive_and_keep_their_distance() -> None:
    preferred = shipped("follow")(briefing("follow", 1))(situation([[0.9, 0.0]], index=1))
    assert preferred.arrived
    assert preferred.velocity[0] < 0.0


def test_rover_arrives_beside_a_leader_that_flies_high_above_it() -> None:
    below = situation([[0.9, 0.0]], index=1, distance=np.array([5.0]))
    preferred = shipped("follow")(briefing("follow", 1))(below)
    assert preferred.arrived
    assert not preferred.pushing


@pytest.mark.source
def test_hidden_leader_triggers_replanning_every_four_metres(monkeypatch: pytest.MonkeyPatch) -> None:
    wall = shapely.box(2.0, -6.0, 2.5, 6.0)
    told = briefing("follow", 1, walls=wall)
    asked: list[int] = []
    computed = told.guidance._computed
    monkeypatch.setattr(told.guidance, "_computed", lambda cell: asked.append(cell) or computed(cell))
    act = shipped("follow")(told)
    for step in range(100):  # the leader goes 10 m behind the wall
        assert sound(act(situation([[4.0, -5.0 + 0.1 * step]], index=1)))
    assert len(asked) == 3  # at 0, 4 and 8 m


# --- go-to ------------------------------------------------------------------------------------------------------------


def test_without_a_goal_and_without_links_a_robot_stays() -> None:
    preferred = shipped("go_to")(briefing("go_to"))(situation([[3.0, 0.0]], linked=np.array([False])))
    assert preferred.velocity == pytest.approx([0.0, 0.0])
    assert preferred.arrived


def test_duplicate_behaviour_name_is_refused(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(MAKERS, "taken", print)  # stands for a factory of another module
    with pytest.raises(ValueError, match="'taken' is registered already, by builtins"):
        law("taken")(lambda situation: PreferredVelocity(situation.velocity, arrived=True))
    assert MAKERS["taken"] is print
