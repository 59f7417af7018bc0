"""Leader-follower formations and shape changes: leader tracking, the mission clock, and motion."""

from __future__ import annotations

import numpy as np
import pytest
from msgspec import Raw
from msgspec.structs import replace
from situations import brief, seen

from swarm_consensus.motion.behaviour import PreferredVelocity, Shape, Situation, Task
from swarm_consensus.motion.behaviours.common.slots import LeaderState, LeaderTrack, MissionClock, Places
from swarm_consensus.motion.behaviours.formation import formation

PERIOD = 0.05  # s
SLOTS = np.array([[-1.0, 1.0, 0.0], [-1.0, -1.0, 0.0], [1.0, 0.0, 0.0]])
LINE = np.array([[-1.0, 0.0, 0.0], [-2.0, 0.0, 0.0], [-3.0, 0.0, 0.0]])
LED = Task("formation", slots=SLOTS, centre=0)
DAY = 35 * 10**9  # a tick of a clock that counts from 1970


# --- where the leader is ----------------------------------------------------------------------------------------------


def test_leader_is_unknown_before_the_first_update() -> None:
    assert LeaderTrack(PERIOD).at(7) is None


def test_delayed_update_is_extrapolated() -> None:
    track = LeaderTrack(PERIOD)
    track.receive(LeaderState(10, (1000, 0), (500, 0)), 14)
    track.receive(LeaderState(8, (0, 0), (0, 0)), 15)  # overtaken
    place, velocity = track.at(20) or (None, None)
    assert place == pytest.approx([1.25, 0.0])  # 10 ticks of 0.05 s at 0.5 m/s
    assert velocity == pytest.approx([0.5, 0.0])


def test_silent_leader_is_assumed_stopped_after_a_second() -> None:
    track = LeaderTrack(PERIOD)
    track.receive(LeaderState(10, (1000, 0), (500, 0)), 10)
    place, velocity = track.at(90) or (None, None)
    assert place == pytest.approx([1.5, 0.0])  # so that followers that have moved on need not turn back
    assert velocity == pytest.approx([0.0, 0.0])


@pytest.mark.parametrize("news", [LeaderState(99, (5, 5), (0, 0)), LeaderState(9, (5, 5), (0, 0, 0)), None])
def test_invalid_updates_are_ignored(news: LeaderState | None) -> None:
    track = LeaderTrack(PERIOD)
    track.receive(news, 10)
    assert track.latest is None


# --- mission time


def test_a_simulated_mission_begins_with_the_clock_and_a_real_one_when_the_first_robot_does() -> None:
    assert MissionClock(PERIOD).begun(400) == 0
    clock = MissionClock(PERIOD)
    assert clock.begun(DAY + 400) == DAY + 400
    clock.merge(DAY, DAY + 401)
    clock.merge(DAY + 300, DAY + 402)
    clock.merge(0, DAY + 403)  # not a wall-clock tick
    assert clock.begun(DAY + 500) == DAY


def places(index: int) -> Places:
    return Places(brief(Task("formation", slots=LINE, shapes=(Shape(2.0, SLOTS),)), index=index, count=3))


def at(tick: int, index: int, *notes: bytes | None) -> Situation:
    spots = np.array([[0.0, 0.0], [1.0, 0.0], [2.0, 0.0]])
    situation = seen(spots[index], np.delete(spots, index, axis=0), own=index, tick=tick)
    return replace(situation, notes=tuple((0, Raw(note)) for note in notes if note))


@pytest.mark.parametrize("start", [0, DAY])
def test_shape_changes_on_time_and_a_restarted_robot_adopts_the_current_one(start: int) -> None:
    one, late = places(0), places(1)
    one.trade(at(start, 0))
    note = one.trade(at(start + 39, 0))
    assert one.slots.tolist() == LINE[:, :2].tolist()
    note = one.trade(at(start + 40, 0)) or note
    assert one.slots.tolist() == SLOTS[:, :2].tolist()
    late.trade(at(start + 41, 1, note))
    assert late.slots.tolist() == SLOTS[:, :2].tolist()


def test_late_notes_of_the_previous_shape_are_ignored() -> None:
    """A late copy of robot 0's high bid must not take the slot from its current holder."""
    before, one, fresh = places(0), places(1), places(1)
    old = before.trade(at(0, 0))
    assert one.trade(at(41, 1, old)) == fresh.trade(at(41, 1))
    assert one.taken.tolist() == fresh.taken.tolist()
    assert (one.taken >= 0).sum() == 1  # its own


def test_notes_of_another_kind_are_ignored() -> None:
    one = places(1)
    one.trade(at(0, 1, b"\xc0", b"\x92\x01\xc4\x00", b"\x94\x00\x00\x01\x05"))
    assert (one.taken >= 0).sum() == 1


# --- motion


def drive(spots: np.ndarray, ticks: int, delay: int = 4) -> tuple[np.ndarray, list[PreferredVelocity]]:
    """Simulate point robots around robot 0, which moves east, with a radio latency of some ticks."""
    speeds = tuple([0.6] * len(spots))
    laws = [formation(replace(brief(LED, index=index, count=4), speeds=speeds)) for index in range(len(spots))]
    velocity, wishes = np.zeros_like(spots), []
    sent: list[tuple[tuple[int, Raw], ...]] = []
    for tick in range(ticks):
        notes = sent[-delay] if len(sent) >= delay else ()
        wishes = []
        for index, law in enumerate(laws):
            situation = seen(spots[index], np.delete(spots, index, axis=0), own=index, tick=tick, notes=notes)
            others = np.array([other for other in range(len(spots)) if other != index])
            goal = np.array([50.0, 0.0]) if index == 0 else None
            wishes.append(law(replace(situation, others=others, velocity=velocity[index], goal=goal)))
        velocity = np.array([preferred.velocity for preferred in wishes])
        spots = spots + PERIOD * velocity
        sent.append(tuple((index, Raw(preferred.note)) for index, preferred in enumerate(wishes) if preferred.note))
    return spots, wishes


@pytest.mark.release
def test_followers_keep_their_slots_at_speed() -> None:
    start = np.array([[0.0, 0.0], [-2.0, 0.5], [-2.0, -0.5], [-3.0, 0.0]])
    spots, wishes = drive(start, 600)
    assert wishes[0].velocity == pytest.approx([0.48, 0.0])  # 0.8 of what the others could do
    off = np.linalg.norm((spots[1:] - spots[0])[:, None] - SLOTS[None, :, :2], axis=-1)
    assert sorted(off.argmin(axis=1).tolist()) == [0, 1, 2]
    assert off.min(axis=1).max() < 0.03  # position feedback alone would lag by 0.48 m, and latency would add 0.1 m


def test_leader_slows_while_a_follower_is_far_from_its_slot() -> None:
    start = np.array([[0.0, 0.0], [-2.0, 0.5], [-2.0, -0.5], [-9.0, 0.0]])
    _, wishes = drive(start, 60)
    assert wishes[0].velocity == pytest.approx([0.12, 0.0])  # a quarter of 0.48


def test_robots_stay_without_leader_updates_or_a_goal() -> None:
    follower, leader = (formation(brief(LED, index=index, count=4)) for index in (1, 0))
    spots = np.array([[0.0, 0.0], [1.0, 0.0]])
    assert not follower(seen(spots[1], spots[:1], own=1)).velocity.any()
    preferred = leader(seen(spots[0], spots[1:]))
    assert preferred.arrived
    assert not preferred.velocity.any()
