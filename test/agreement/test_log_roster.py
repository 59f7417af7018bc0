"""A log keeps its meaning when the roster is edited between two days."""

from __future__ import annotations

import sqlite3
from contextlib import closing
from pathlib import Path

import pytest
from named_site import LEASE, NamedSite, unpacked
from test_log_identity import THREE, CredulousMember, stored

from swarm_consensus.agreement import semaphore
from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.agreement.machines import Machines, RosterRecord, pack, pack_roster
from swarm_consensus.agreement.participant import LogParticipant
from swarm_consensus.agreement.premises import PremiseError
from swarm_consensus.agreement.raft.membership import Members, entry_of, members
from swarm_consensus.agreement.raft.messages import COMMAND, Config, Entry, Ready, Snapshot
from swarm_consensus.agreement.raft.roster import Roster, abbreviated
from swarm_consensus.agreement.raft.settings import LARGEST_MESSAGE
from swarm_consensus.agreement.renumbering import NOBODY
from swarm_consensus.agreement.semaphore import Ask, GiveBack, Semaphores
from swarm_consensus.agreement.storage import Storage

EDITS = {
    "appended": ("bea", "cid", "dan", "eve"),
    "inserted": ("ada", "bea", "cid", "dan"),
    "reordered": ("dan", "bea", "cid"),
    "replaced": ("cid", "dan", "eve"),
    "shortened": ("bea", "cid"),
}


@pytest.mark.parametrize("roster", EDITS.values(), ids=list(EDITS))
def test_the_log_continues_with_an_edited_roster(roster: tuple[str, ...]) -> None:
    site = NamedSite().start(THREE)
    assert [site.append(name, name) for name in THREE] == [1, 2, 3]
    token, identity = site.take("cid"), site.identities()
    site.stop().start(roster)
    assert [site.append(name, name) for name in roster] == list(range(4, 4 + len(roster)))
    assert site.take(roster[-1]) > token
    assert site.run(60).identities() == identity
    assert site.voters("cid") == set(roster)
    assert site.lines(roster[0]) == [(name, name) for name in THREE + roster]


def test_clients_see_their_own_indexes_before_the_log_has_recorded_the_roster() -> None:
    site = NamedSite().start(THREE)
    assert site.take("cid")
    site.run(10)["cid"]._replica.compact()
    site.run(1).stop().start(EDITS["inserted"], ["cid"]).run(30)
    assert [grant.robot for grant in site["cid"].locks.places["dock"].grants] == [2]


def test_the_lock_of_a_removed_member_lasts_until_its_lease_ends() -> None:
    site = NamedSite().start(THREE)
    assert site.take("bea")
    site.stop().start(EDITS["replaced"])  # `cid` now has the index of the holder
    assert not site.take("cid", ticks=LEASE.lease_ticks)
    assert [grant.robot for grant in site["cid"].locks.places["dock"].grants] == [NOBODY]
    assert site.take("cid") == 2


def test_removing_most_voters_stops_the_log_with_the_repair_and_they_alone_continue() -> None:
    site = NamedSite().start(THREE)
    assert site.append("bea", "first")
    site.stop().start(["dan"]).start(THREE, ["bea", "cid"])
    assert not site.append("dan", "alone")
    assert "of its 3 voters, bea, cid are not in the roster; start them once more" in site["dan"].trouble
    assert site.append("bea", "second") == 2
    for roster in (THREE, ("cid", "dan")):  # the repair
        site.stop().start(roster).run(100)
    assert site.voters("dan") == {"cid", "dan"}
    assert site.append("dan", "third") == 3


def test_members_that_never_had_a_log_found_one_with_the_new_roster() -> None:
    site = NamedSite().start(THREE, ["dan"]).run(30).stop().start(["dan", "eve"])
    assert site.append("eve", "first") == 1


def test_a_log_of_0_2_0_follows_an_edit_after_it_was_opened_once(tmp_path: Path) -> None:
    site = stored(tmp_path).start(THREE).stop().start(EDITS["replaced"])  # not one tick with the old roster
    assert site.append("eve", "kept eve") == 7
    assert all(line == f"kept {author}" for author, line in site.run(10).lines("eve"))
    assert site.take("dan") == 2


@pytest.mark.parametrize(
    ("edit", "found"),
    [("appended", "has 3 members"), ("replaced", "has cid as member 2 of 3"), ("inserted", "as member 3 of 4")],
)
def test_a_log_of_0_2_0_that_is_first_opened_with_another_roster_is_refused(
    tmp_path: Path, edit: str, found: str
) -> None:
    site = stored(tmp_path)
    with pytest.raises(StorageError, match=f"{found}.*start all members once with the old roster"):
        site.start(EDITS[edit], ["cid"])
    site.disks["cid"].close()
    assert format_of(tmp_path / "cid.sqlite") == 1
    site.start(THREE).stop()
    assert format_of(tmp_path / "cid.sqlite") == 2


def format_of(path: Path) -> int:
    with closing(sqlite3.connect(path)) as base:
        return base.execute("SELECT format FROM about").fetchone()[0]


def test_an_interrupted_migration_leaves_the_old_file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    path, write = unpacked("log_of_0_2_0/kept_bea", tmp_path / "bea.sqlite"), Storage._write_head

    def interrupted(storage: Storage, head: object) -> None:
        write(storage, head)
        raise KeyboardInterrupt

    with closing(Storage(path, "bea", members([0]))) as disk:
        before = disk.load()
        monkeypatch.setattr(Storage, "_write_head", interrupted)
        with pytest.raises(KeyboardInterrupt):
            disk.label(0, THREE)
    assert format_of(path) == 1
    with closing(Storage(path, "bea", members([0]))) as disk:
        assert disk.load() == before


@pytest.mark.parametrize("most", [64, 600])
def test_a_long_roster_takes_effect_with_its_last_part(most: int) -> None:
    names = tuple(f"inspection_rover_{number}" for number in range(256))
    parts = list(pack_roster(names, 2**32 - 1, most, {"keys": 2**32 - 1}))
    assert max(map(len, parts)) <= most
    record = RosterRecord(("old",))
    for part in [*parts[:3], *parts[:-1]]:  # a first leader fails half-way
        record = record.after(part)
        assert record.names == ("old",)
    assert record.after(parts[-1]).names == names


def test_a_stored_log_gains_premises_and_its_snapshot_keeps_them() -> None:
    stored = Machines({})
    stored.note(1, *pack_roster(THREE, 0, 600))
    upgraded = Machines({}, {"keys": 7})
    upgraded.restore(stored.snapshot())
    upgraded.note(2, *upgraded.opening(THREE, [], 600))
    assert upgraded.opening(THREE, [], 600) == []
    Machines({}, {"keys": 7, "further keys": 1}).restore(upgraded.snapshot())
    for other in ({"keys": 8}, {}):
        with pytest.raises(PremiseError, match="differs from the log in the keys"):
            Machines({}, other).restore(upgraded.snapshot())


def test_a_configuration_of_100_voters_fits_into_a_message_and_keeps_its_names() -> None:
    names = [f"inspection_rover_{number}" for number in range(100)]
    today, tomorrow = Roster(names, members([0])), Roster(["new", *reversed(names[1:])], members([0]))
    before, after = (
        today.named(Config(tuple(range(count)), (), tuple((each, 2**31 + each) for each in range(count))))
        for count in (99, 100)
    )
    entry = entry_of(abbreviated(after, before), 1)
    assert len(entry.data) < LARGEST_MESSAGE
    config = Members(Snapshot(1, 1, before), [entry], tomorrow.local).current
    assert {tomorrow.name(each): disk - 2**31 for each, disk in config.disks} == {n: i for i, n in enumerate(names)}
    assert sorted(map(tomorrow.name, config.voters)) == sorted(names)


def test_replicas_agree_and_tokens_increase_after_a_dock_was_renamed() -> None:
    def dock(name: str) -> tuple[Semaphores, Machines]:
        docks = Semaphores({name: 1, "east": 1})
        return docks, Machines({"permit": docks})

    def first_day(machines: Machines) -> None:
        machines.note(1, opening)
        for index, request in enumerate([Ask("west", 0), GiveBack("west", 0), Ask("west", 1), Ask("east", 0)], 2):
            machines.apply(index, pack("permit", semaphore.pack(request)))

    _, old = dock("west")
    (opening,) = old.opening(THREE, (), 600)
    first_day(old)
    (docks, restored), (_, replayed) = dock("north"), dock("north")
    restored.restore(old.snapshot())
    first_day(replayed)
    assert restored.snapshot() != replayed.snapshot()
    (change,) = restored.opening(THREE, (), 600)
    for machines in (restored, replayed):
        machines.note(6, change)
    assert restored.snapshot() == replayed.snapshot()
    assert [(grant.robot, grant.token > 3) for grant in docks.places["east"].grants] == [(NOBODY, True)]
    assert restored.opening(THREE, (), 600) == []


@pytest.mark.slow
def test_compaction_returns_the_space_to_the_file_system(tmp_path: Path) -> None:
    config = members([0])
    disk, entries = Storage(tmp_path / "a.sqlite", "a", config), (Entry(1, COMMAND, bytes(1000)),) * 8000
    disk.save(Ready(None, None, False, 1, entries, [], [], []))
    size = lambda: sum(file.stat().st_size for file in tmp_path.iterdir())  # noqa: E731
    assert size() > 8e6
    disk.save(Ready(None, Snapshot(7990, 1, config, b"state"), False, 8001, (), [], [], []))
    assert size() < 1e5
    disk.close()
    with closing(Storage(tmp_path / "a.sqlite", "a", config)) as again:
        assert again.load().entries == entries[:10]


class RandomDays:
    """Random roster edits, crashes, partitions and disks of another log, with the invariants checked in each tick."""

    def __init__(self, seed: int, kind: type[LogParticipant] = LogParticipant) -> None:
        self.site, elsewhere = NamedSite(seed, kind=kind), NamedSite(seed + 1)
        self.rng, self.names = self.site.rng, list("abcdefghi")
        self.roster = self.names[: 3 + seed % 3]
        assert elsewhere.start(self.names).append("a", "foreign")
        self.foreign = elsewhere.run(10).disks
        self.holders: dict[int, str] = {}  # by token
        self.acknowledged: dict[int, bytes] = {}  # by line number
        self.pending: dict[tuple[str, bytes], bytes] = {}
        (self.identity,) = self.site.start(self.roster).run(80).identities()

    def pick(self, among: list[str]) -> str:
        return among[self.rng.integers(len(among))]

    def edit(self) -> None:
        """Change the roster and one disk, so that a majority of the voters and of the roster still has the log."""
        site, before = self.site, list(self.roster)
        spare = (len(site.voters(before[0])) - 1) // 2
        site.stop()
        if self.rng.random() < 0.5 and len(before) > 3:
            self.roster.remove(self.pick(before))
        elif self.foreign.keys() & before and spare and self.rng.random() < 0.8:
            name = self.pick(sorted(self.foreign.keys() & before))
            site.disks[name] = self.foreign.pop(name)
        if self.rng.random() < 0.5 and len(before) < 8:
            self.roster.append(self.pick([name for name in self.names if name not in before]))
        self.rng.shuffle(self.roster)

    def day(self) -> None:
        self.edit()
        site = self.site.start(self.roster)
        for _ in range(5):
            site.loss = float(self.rng.choice([0, 0.1, 0.3]))
            site.apart = {name for name in self.roster if self.rng.random() < 0.15}
            crashed = self.pick(self.roster)
            site.stop([crashed]).start(self.roster, [crashed])
            self.work(30)
        site.loss, site.apart = 0.0, set()
        self.work(200)
        assert all(site.append(name, name) for name in self.roster), "the log has stopped"
        assert site.run(10).identities() == {self.identity}
        lines = site.lines(self.roster[0])
        assert all(site.lines(name) == lines for name in self.roster), "replicas differ"
        assert all(line.startswith(author) for author, line in lines), "a line is foreign or has the wrong author"
        assert all(lines[number - 1][1].encode() == line for number, line in self.acknowledged.items()), (
            "a line is lost"
        )
        assert site.voters(self.roster[0]) == set(self.roster[:7])

    def work(self, ticks: int) -> None:
        site = self.site
        for _ in range(ticks):
            tokens = {name: member.token("dock", site.now) for name, member in site.run(1).running.items()}
            assert sum(map(bool, tokens.values())) <= 1, "two members hold the lock"
            for name, member in site.running.items():
                if tokens[name]:
                    assert self.holders.setdefault(tokens[name], name) == name, "two members have one token"
                if tokens[name] and self.rng.random() < 0.2:
                    member.give_back("dock")
                elif self.rng.random() < 0.03:
                    member.wanted.add("dock")
                    line = f"{name} {site.now}".encode()
                    self.pending[name, member.append(line)] = line
                for key, number in member.results.items():
                    if number:
                        assert self.acknowledged.setdefault(number, self.pending[name, key]) == self.pending[name, key]
                member.results.clear()

    def week(self, days: int = 4) -> None:
        for _ in range(days):
            self.day()


@pytest.mark.slow
@pytest.mark.release_after(1)
@pytest.mark.parametrize("seed", range(3))
def test_random_days_keep_one_log(seed: int) -> None:
    RandomDays(seed).week()


def test_random_days_expose_a_member_without_the_identity_check() -> None:
    with pytest.raises(AssertionError):  # noqa: PT012
        for seed in range(3):
            RandomDays(seed, CredulousMember).week()
