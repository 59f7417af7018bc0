"""Logs that were founded separately never mix."""

from __future__ import annotations

from pathlib import Path

import msgspec
import pytest
from named_site import NamedSite, unpacked

from swarm_consensus import Simulation
from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.agreement.participant import LogParticipant
from swarm_consensus.agreement.raft.identity import identity_text
from swarm_consensus.agreement.raft.messages import COMMAND, Append, Entry, LogClaim, Message
from swarm_consensus.agreement.raft.named_node import NamedNode
from swarm_consensus.agreement.raft.state import State
from swarm_consensus.systems.shared_log.component import LogComponent
from swarm_consensus.systems.shared_log.disk_copy import read_disk, read_journal

FIVE, THREE = ("a", "b", "c", "d", "e"), ("bea", "cid", "dan")


class CredulousNode(NamedNode):
    """Mutant: accepts the messages of any log."""

    def _admits(self, message: Message) -> bool:
        super()._admits(message)
        return True


class CredulousMember(LogParticipant):
    named_node = CredulousNode


def one_old_log(site: NamedSite) -> NamedSite:
    """Four of five members lose their logs and found a new one; `e` is off and keeps the old one."""
    site.start(FIVE)
    assert site.append("e", "old")
    assert site.take("e")
    site.disks["e"].append_journal([b"ruling"])
    site.stop().run(3)  # until no message is in flight
    for name in FIVE[:4]:
        del site.disks[name]
        if site.folder:
            (site.folder / f"{name}.sqlite").unlink()
    site.start(FIVE, FIVE[:4])
    assert all(site.append("a", f"new {number}") for number in range(8))
    return site


@pytest.mark.slow
def test_a_lone_old_log_is_set_aside_whole_and_its_member_joins(tmp_path: Path) -> None:
    site = one_old_log(NamedSite(folder=tmp_path))
    old, token = read_disk(tmp_path / "e.sqlite", "e"), site.take("a")
    assert not site.start(FIVE, ["e"]).take("e", ticks=100)  # the old log says that `e` holds it
    aside = tmp_path / f"e.sqlite.aside-{identity_text(old.identity)}"
    assert str(aside) in site["e"].notice
    assert (read_disk(aside, "e").entries, read_journal(aside, "e")) == (old.entries, [b"ruling"])
    assert site.disks["e"].journal() == []
    assert site.lines("e") == site.lines("a") == [("a", f"new {number}") for number in range(8)]
    site["a"].give_back("dock")
    assert site.take("e") > token
    assert len(site.identities()) == 1
    assert site.voters("a") == set(FIVE)


@pytest.mark.slow
def test_without_the_identity_check_the_logs_mix() -> None:
    sites = (one_old_log(NamedSite(seed, kind=CredulousMember)).start(FIVE, ["e"]).run(100) for seed in range(5))
    assert any(("e", "old") in site.lines("e") and site["e"].state.leader is not None for site in sites)


@pytest.mark.slow
def test_an_earlier_file_that_was_set_aside_is_not_overwritten(tmp_path: Path) -> None:
    site = one_old_log(NamedSite(folder=tmp_path))
    old = (tmp_path / "e.sqlite").read_bytes()
    for _ in range(2):
        (tmp_path / "e.sqlite").write_bytes(old)
        site.start(FIVE, ["e"]).run(60).stop(["e"])
    assert len(list(tmp_path.glob("e.sqlite.aside-*"))) == 2


def test_a_member_that_cannot_set_its_log_aside_stops() -> None:
    site = one_old_log(NamedSite()).start(FIVE, ["e"])
    site.disks["e"].keep_copy = lambda suffix: (_ for _ in ()).throw(StorageError("disk full"))
    with pytest.raises(StorageError, match="disk full"):
        site.run(60)


def test_two_logs_without_a_majority_refuse_each_other_and_say_so() -> None:
    site = one_old_log(NamedSite()).stop(["c", "d"]).run(40).start(FIVE, ["e"]).run(100)
    assert "the log of e is not this log" in site["a"].trouble
    assert "the log of a, b is not this log" in site["e"].trouble
    assert not any(disk.aside for disk in site.disks.values())
    site.start(FIVE, ["c"]).run(150)
    assert [name for name, disk in site.disks.items() if disk.aside] == ["e"]
    assert site["a"].trouble == site["e"].trouble == ""


@pytest.mark.parametrize("large", [4, 3])
def test_of_two_established_logs_only_one_with_most_of_the_roster_prevails(large: int) -> None:
    """Both have a leader: each was founded by one half of the roster, before the halves were put into one file."""
    small, big = ("a", "b", "c"), ("d", "e", "f", "g")[:large]
    site = NamedSite().start(small).start(big)
    assert site.append("a", "small")
    assert site.append("d", "big")
    site.run(5).stop().start(small + big).run(300)
    if large == 4:
        assert {tuple(site.lines(name)) for name in small + big} == {(("d", "big"),)}
        assert {name: len(disk.aside) for name, disk in site.disks.items() if disk.aside} == dict.fromkeys(small, 1)
    else:
        assert all(member.trouble and not member.notice for member in site.running.values())
        assert (site.lines("a"), site.lines("d")) == ([("a", "small")], [("d", "big")])


@pytest.mark.parametrize("seed", range(4))
def test_new_members_that_could_found_a_log_join_the_existing_one(seed: int) -> None:
    site = NamedSite(seed).start(["x", "y", "z"])
    assert site.append("x", "kept")
    site.stop().start([*"abcdefg", "x", "y", "z"]).run(250)  # the first seven are the voters of a new log
    assert site.lines("a") == [("x", "kept")]
    assert site.voters("a") == set("abcdefg")
    assert not any(disk.aside for disk in site.disks.values())


def test_a_lone_old_log_does_not_keep_a_blank_majority_from_founding() -> None:
    site = NamedSite().start(["x", "y", "z"]).run(60).stop().start("abcdefgxyz", "abcdefgx").run(300)
    assert site.append("x", "joined") == 1
    assert site["x"].notice


def test_blank_members_found_no_log_beside_one_whose_voters_were_removed() -> None:
    site = NamedSite().start("xyz").run(60).stop().start("abcdefgx").run(300)
    assert site.identities() == {0, site["x"].state.fixed}
    assert "most voters of the log of x are not in the roster" in site["a"].trouble
    del site.stop(["x"]).disks["x"]  # the repair that `x` offers
    assert site.start("abcdefgx", "x").append("x", "first", ticks=250) == 1


def stored(folder: Path, dan: str = "kept") -> NamedSite:
    """Members with folders of 0.2.0: six lines, and `cid` holds token 1 of the dock."""
    for name in THREE:
        unpacked(f"log_of_0_2_0/{dan if name == 'dan' else 'kept'}_{name}", folder / f"{name}.sqlite")
    return NamedSite(folder=folder)


def test_members_derive_the_same_identity_for_a_log_of_0_2_0(tmp_path: Path) -> None:
    site = stored(tmp_path).start(THREE)
    (derived,) = {member.state.identity for member in site.running.values()}
    assert site.run(80).identities() == {derived}
    assert site.append("dan", "more") == 7
    assert site.take("bea") == 2


def test_two_logs_of_0_2_0_do_not_mix(tmp_path: Path) -> None:
    site = stored(tmp_path, dan="other").start(THREE).run(150)
    assert "dan.sqlite.aside-" in site["dan"].notice
    assert site.lines("dan") == site.lines("bea")
    assert {line.split()[0] for _, line in site.lines("dan")} == {"kept"}


def test_a_member_of_0_2_0_that_has_missed_a_change_of_disks_keeps_its_log(tmp_path: Path) -> None:
    """It derives another identity than the one that is fixed, but shares disk IDs with that log."""
    site = stored(tmp_path)
    (tmp_path / "cid.sqlite").unlink()
    site.start(THREE)
    for member in site.running.values():
        member._replica.node._identify_at = site.now + 100  # the identity is fixed only after `dan` has left
    site.run(70).stop(["dan"])
    unpacked("log_of_0_2_0/kept_dan", tmp_path / "dan.sqlite")
    site.run(100).start(THREE, ["dan"])
    assert site["dan"].state.identity != site["bea"].state.fixed != 0
    assert len(site.run(100).identities()) == 1
    assert not site["dan"].notice


@pytest.mark.parametrize("seed", range(4))
def test_a_log_of_0_1_0_gets_an_identity_which_then_keeps_other_such_logs_out(tmp_path: Path, seed: int) -> None:
    names = ["rover_1", "rover_2", "rover_3"]
    for name in names:
        unpacked(f"log_format_1/{name}", tmp_path / f"{name}.sqlite")
    held = read_disk(tmp_path / "rover_1.sqlite", "rover_1").entries
    site = NamedSite(seed, tmp_path).start(names).run(80)
    (identity,) = site.identities()
    assert identity_text(identity)
    assert tuple(site["rover_1"].state.log.between(1, len(held))) == held
    assert not any(member.notice for member in site.running.values())
    site.stop(["rover_3"])
    unpacked("log_format_1/rover_3", tmp_path / "rover_3.sqlite")  # nothing shows that it is the same log
    assert site.start(names, ["rover_3"]).run(100).identities() == {identity}
    assert "aside-0.1.0" in site["rover_3"].notice


def unidentified_append(state: State, sender: int) -> Append:
    """Return an entry of a leader in a later term, without the field ``log``, which 0.1.0 and 0.2.0 lack."""
    term, log = state.term + 1, state.log
    return Append(term, sender, state.own, log.last, log.last_term, (Entry(term, COMMAND, b"foreign"),), 0, 1)


@pytest.mark.parametrize("ticks", [0, 60], ids=["blank log", "established log"])
def test_a_message_without_an_identity_is_refused_and_counted(ticks: int) -> None:
    site = NamedSite().start(THREE).run(ticks)
    state = site["bea"].state
    before = (state.term, state.log.last)
    site["bea"].act(site.now + 1, [unidentified_append(state, sender=1)])
    assert (state.term, state.log.last) == before
    assert state.faults == 1


def test_a_robot_shows_messages_without_an_identity_in_its_status() -> None:
    robots = [{"name": name, "vehicle": "rover", "position_m": [2 * x, 0]} for x, name in enumerate(THREE)]
    world = {"file_version": 1, "name": "three", "bounds_m": [[-5, -5], [9, 5]], "robots": robots, "duration_s": 1}
    simulation = Simulation(world | {"radio": {"range_m": 10}, "agreement": {}})
    simulation.step()
    agent = simulation._loop.agents[0]
    node = agent.parts.systems.find(LogComponent).log_node
    before = (node.state.term, node.state.log.last)
    fields = msgspec.msgpack.decode(msgspec.msgpack.encode(unidentified_append(node.state, sender=1)))
    node.take_in(1, msgspec.msgpack.encode(fields[:-1]))
    simulation.step()
    assert (node.state.term, node.state.log.last) == before
    assert dict(agent.refused())["log unidentified"] == 1


def test_no_member_reports_another_log_that_is_set_aside_promptly() -> None:
    site = one_old_log(NamedSite()).start(FIVE, ["e"])
    for _ in range(60):
        assert [name for name, member in site.run(1).running.items() if member.trouble] == []
        if site["e"].notice:
            break
    assert site.disks["e"].aside


def test_one_exchange_of_claims_with_the_prevailing_leader_sets_an_old_log_aside() -> None:
    site = one_old_log(NamedSite()).run(20).start(FIVE, ["e"])
    leader = site["a"].state.leader
    for _ in range(20):
        site.now += 1
        if sent := [each for each in site[FIVE[leader]].act(site.now, []) if FIVE[each.to] == "e"]:
            break
    claims = [each for each in site["e"].act(site.now, sent) if isinstance(each, LogClaim)]
    replies = [each for each in site[FIVE[leader]].act(site.now + 1, claims) if FIVE[each.to] == "e"]
    site["e"].act(site.now + 1, replies)
    assert site.disks["e"].aside
