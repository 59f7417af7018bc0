"""Robots whose world files differ stop and name the difference. Unauthenticated frames stop no robot."""

from __future__ import annotations

import msgspec
import pytest
from yard_rig import Yard, yard

from swarm_consensus.network.frame import Note, decode, messages_of, packed
from swarm_consensus.network.seal import inside
from swarm_consensus.robot.radio import world_check
from swarm_consensus.robot.radio.frame_builder import FrameBuilder
from swarm_consensus.safety.reasons import Reason

STARTS = pytest.mark.parametrize("starts", ["file", "anywhere"])
SEALS = pytest.mark.parametrize("security", [None, {"seal": "group"}], ids=["open", "sealed"])
QUICK = {"max_age_s": 0.5, "lost_after_s": 1.5, "absent_after_s": 2}
SETTLES = 0.101  # m; a rover first backs up by its look-ahead, until that point is on its start
FOUR = ("r0", "r1", "r2", "r3")


def world(count: int, security: dict | None = None, **control: object) -> dict:
    return yard(count, security=security, control=QUICK | control)


@pytest.mark.slow
@STARTS
@SEALS
def test_both_sides_stay_and_name_the_robot_and_the_setting_until_the_file_is_corrected(starts, security):
    site, usual = Yard(), world(3, security, starts=starts)
    first, _ = site.start(usual, "r0", "r1")
    (odd,) = site.start(world(3, security, starts=starts, margin_m=0.3), "r2")
    assert max(site.travel(3).values()) < SETTLES
    assert first.status.mode == "the world file of r2 differs in control.margin_m: give all robots the same file"
    assert (first.status.reason, first.status.detail) == (Reason.WORLD_DIFFERS, "r2")
    assert (odd.status.reason, odd.status.detail) == (Reason.WORLD_DIFFERS, "r0")
    assert first.agent.neighbours.newest(2) < 0
    site.start(usual, "r2")
    assert min(site.travel(5).values()) > 0.5


@pytest.mark.source
def test_robots_stay_beside_one_whose_release_sends_the_fingerprint_without_a_protocol(monkeypatch):
    site = Yard()
    first, _ = site.start(world(3), "r0", "r1")
    with monkeypatch.context() as earlier:  # as releases up to 0.6.0 send it
        earlier.setattr(world_check, "_under_protocol", lambda digest: digest)
        earlier.setattr(world_check, "_PROTOCOL_SECTION", 0)
        site.start(world(3), "r2")
    assert max(site.travel(2).values()) < SETTLES
    assert first.status.mode == "r2 runs a release with another protocol: install one release on all robots"


def test_without_fingerprints_the_same_robots_drive():
    site = Yard()
    site.start(world(2), "r0", fingerprint=None)
    site.start(world(2, margin_m=0.3), "r1", fingerprint=None)
    assert min(site.travel(2).values()) > 0.5


@pytest.mark.slow
@SEALS
@pytest.mark.parametrize("control", [{"gain_1_s": 2}, {"rate_hz": 10}], ids=["gain", "rate"])
def test_running_robots_stop_for_one_that_restarts_with_another_file_until_it_is_silent(security, control):
    site = Yard()
    first, *_ = site.start(world(3, security))
    site.run(1)
    (odd,) = site.start(world(3, security, **control), "r2", rejoin=True)
    site.run(1)
    assert max(site.travel(2).values()) < 0.01
    assert all(f"differs in control.{next(iter(control))}:" in each.status.mode for each in (first, odd))
    del site.rovers["r2"]
    assert max(site.travel(1.4).values()) < 0.01
    assert min(site.travel(3).values()) > 0.3


@pytest.mark.slow
@pytest.mark.release_after(2)
@STARTS
@SEALS
@pytest.mark.parametrize(("control", "named"), [({}, "robots"), ({"rate_hz": 10}, "control.rate_hz, robots")])
def test_a_fifth_robot_with_a_five_robot_file_stays_and_says_that_the_files_differ(starts, security, control, named):
    site = Yard()
    site.start(world(4, security, starts=starts))
    site.run(1.3)
    (fifth,) = site.start(world(5, security, starts=starts, **control), "r4")
    travel = site.travel(3)
    assert travel["r4"] < SETTLES
    assert min(travel[name] for name in FOUR) > 1.0  # to them it is a stranger, which may stop no robot
    assert fifth.status.reason is Reason.WORLD_DIFFERS
    assert f"the world file of r0 differs in {named}:" in fifth.status.mode


def test_with_another_order_of_the_roster_frames_are_forged_and_only_explain_the_wait():
    site, usual = Yard(), world(2, {})
    (first,) = site.start(usual, "r0")
    site.start(usual | {"robots": usual["robots"][::-1]}, "r1")
    assert max(site.travel(1).values()) < SETTLES
    assert first.status.reason is Reason.WAITING_FOR_ROBOT
    assert first.status.mode.startswith("waiting for r1; by unverified frames, the world file of r1 differs in robots:")


@pytest.mark.parametrize(("one", "other"), [(None, {}), (None, {"seal": "group"}), ({}, {"seal": "group"})])
def test_robots_with_different_authentication_stay_although_it_is_not_in_the_fingerprint(one, other):
    """The node's parameter ``seal`` overrides the world file."""
    site = Yard()
    rovers = site.start(world(2, one), "r0") + site.start(world(2, other), "r1")
    assert max(site.travel(1).values()) < SETTLES
    assert [each.agent.neighbours.census.heard_bits for each in rovers] == [0, 0]


@pytest.mark.slow
def test_a_robot_that_matches_does_not_speak_for_another_one_with_its_index():
    site, other = Yard(), world(3)
    site.start(world(3))
    site.run(0.5)
    other["robots"][2] |= {"name": "spare", "position_m": [1, 6]}
    site.start(other | {"mission": {}}, "spare")
    site.run(1)
    assert site.travel(3)["r0"] < 0.01


def test_robots_that_send_no_fingerprint_work_with_those_that_do():
    site = Yard()
    site.start(world(3), "r0", "r1")
    site.start(world(3), "r2", fingerprint=None)
    assert min(site.travel(2).values()) > 0.5


def test_a_running_robot_sends_its_fingerprint_once_a_second():
    site, count = Yard(), 0
    first, _ = site.start(world(2))
    site.run(1)
    for _ in range(40):
        site.run(0.05)
        count += any(getattr(each, "topic", "") == "world" for each in messages_of(decode(inside(first.frame))))
    assert count == 2


@pytest.mark.parametrize(
    "report", [None, [], [7], [b"other", "a\nb"], [b"other", "r1", {"a": 1}], [b"other", "x" * 65]]
)
def test_a_malformed_fingerprint_is_ignored(report):
    site = Yard()
    _, second = site.start(world(2))
    site.run(0.5)
    frame = FrameBuilder(msgspec.structs.replace(decode(second.frame), messages=()))
    frame.add((packed(Note("world", msgspec.Raw(msgspec.msgpack.encode(report)))),))
    site.extra = (frame.frame(), frame.frame()[:-3])
    assert min(site.travel(1).values()) > 0.3
