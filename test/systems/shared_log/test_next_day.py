"""Whole robots and their log files over several days: edited rosters, additions, foreign logs, released versions."""

from __future__ import annotations

import gzip
import shutil
from pathlib import Path

import msgspec
import pytest
import yaml
from changing_fleet import ChangingFleet, world

from swarm_consensus.agreement.folder_disk import FOLDER, open_disk
from swarm_consensus.agreement.raft.messages import Append
from swarm_consensus.cli import main
from swarm_consensus.robot.agent import Agent
from swarm_consensus.systems.shared_log.component import LogComponent
from swarm_consensus.systems.shared_log.status import LogStatus

STORED = Path(__file__).parents[2] / "data" / "log_of_0_2_0"
THREE = ("bea", "cid", "dan")

pytestmark = pytest.mark.slow


class LoggedFleet(ChangingFleet):
    """Rovers that report to the log in `folder`, which is laid out as a run folder."""

    def __init__(self, folder, names, starts="file", added=0):
        described = world(len(names) - added, added, agreement={"report_s": 2})
        described["control"]["starts"] = starts
        described["mission"]["points_m"] = [[-5, -5], [5, -5]]
        for robot, name in zip(described["robots"], names, strict=True):
            robot["name"] = name
        folder.mkdir(exist_ok=True)
        (folder / "world.yaml").write_text(yaml.safe_dump(described))
        self.logs, self.names = {}, names

        def make_agent(config, **parts):
            name = config.names[config.index]
            agent = Agent(config, open_disk(folder / FOLDER, name, config.founders), **parts)
            self.logs[name] = agent.part(LogComponent).log_node
            return agent

        super().__init__(described, make_agent=make_agent)

    def day(self, seconds=8):
        self.switch_on(*range(len(self.names))).run(seconds)
        for agent in self.agents.values():
            agent.close()
        return self

    def told(self, name):
        return self.status[self.names.index(name)].report_of(LogStatus)

    def reports(self, name):
        """Return the number of each robot's reports, as the state machine of `name` has it."""
        counts = self.logs[name]._machines._machines["reports"].of
        return {self.names[robot]: count for robot, (count, _) in counts.items()}

    def members(self, name):
        config = self.logs[name].state.members.current
        return [{self.logs[name].roster.name(each) for each in role} for role in (config.voters, config.learners)]


@pytest.mark.release
@pytest.mark.parametrize("starts", ["file", "anywhere"])
def test_robots_keep_their_log_when_one_is_inserted_and_one_removed(tmp_path, starts, capsys):
    first = LoggedFleet(tmp_path, THREE, starts).day()
    second = LoggedFleet(tmp_path, ("ada", "eve", "dan", "cid"), starts)
    second.tick = first.tick + 1000
    second.day(10)
    identity = first.told("bea").identity
    assert {second.told(name).identity for name in second.names} == {identity} != {""}
    before, after = first.reports("cid"), second.reports("ada")
    assert set(after) == set(second.names)
    assert after["cid"] >= max(before["cid"], after["ada"]) + 2
    voters, learners = second.members("ada")
    assert (len(voters), voters | learners) == (3, set(second.names))

    assert main(["log", str(tmp_path)]) == 0
    text = " ".join(capsys.readouterr().out.split())
    for part in (identity, "members: ada, eve, dan, cid", "voters bea, cid, dan", "bea reports at", "ada reports at"):
        assert part in text


@pytest.mark.release
@pytest.mark.parametrize("starts", ["file", "anywhere"])
def test_a_roster_without_most_voters_commits_nothing_and_names_them(tmp_path, starts):
    first = LoggedFleet(tmp_path, THREE, starts).day(5)
    second = LoggedFleet(tmp_path, ("dan", "eve", "fay"), starts)
    second.tick = first.tick + 1000
    second.day(25)
    assert "bea, cid are not in the roster" in second.told("dan").warnings()[0]
    assert {second.told(name).commit for name in second.names} == {0}


@pytest.mark.release
def test_a_spare_robot_sets_its_old_log_aside_and_says_where(tmp_path, capsys):
    LoggedFleet(tmp_path / "old", THREE).day(6)
    identity = LoggedFleet(tmp_path / "new", THREE).day(6).told("dan").identity
    shutil.copy(tmp_path / "old" / FOLDER / "dan.sqlite", tmp_path / "new" / FOLDER)
    assert main(["log", str(tmp_path / "new")]) == 0
    assert "has another log" in capsys.readouterr().out
    fleet = LoggedFleet(tmp_path / "new", THREE).day(12)
    (aside,) = (tmp_path / "new" / FOLDER).glob("dan.sqlite.aside-*")
    (warning,) = fleet.told("dan").warnings()
    assert str(aside) in warning
    assert fleet.told("dan").identity == identity
    assert fleet.members("dan") == [set(THREE), set()]


@pytest.mark.release
def test_an_added_robot_catches_up_and_a_retired_one_leaves_the_log(tmp_path):
    fleet = LoggedFleet(tmp_path, ("r0", "r1", "r2", "r3"), "anywhere", added=1).switch_on(0, 1, 2).run(6)
    assert fleet.members("r0") == [{"r0", "r1", "r2"}, set()]
    fleet.switch_on(3).run(6)
    assert fleet.members("r3") == [{"r0", "r1", "r2"}, {"r3"}]
    assert set(fleet.reports("r3")) == set(fleet.names)
    assert fleet.logs["r3"]._machines.record.names == fleet.names
    fleet.say("retire", 1)
    assert fleet.run(8).members("r3") == [{"r0", "r2", "r3"}, set()]


@pytest.mark.release
def test_robots_logs_of_0_2_0_continue_and_then_follow_the_roster(tmp_path):
    (tmp_path / FOLDER).mkdir()
    for name in THREE:
        data = gzip.decompress((STORED / f"robot_{name}.sqlite.gz").read_bytes())
        (tmp_path / FOLDER / f"{name}.sqlite").write_bytes(data)
    LoggedFleet(tmp_path, THREE).day(0)
    fleet = LoggedFleet(tmp_path, ("ada", "bea", "cid", "dan")).day(8)
    reports = fleet.reports("ada")
    assert min(reports[name] for name in THREE) >= 4 + reports["ada"] > 4  # the stored log has at least 5 of each
    assert len({fleet.told(name).identity for name in fleet.names} - {""}) == 1


def test_messages_have_the_layout_that_released_versions_read():
    class ReleasedAppend(msgspec.Struct, array_like=True, tag="ra"):
        term: int
        sender: int
        to: int
        previous_index: int
        previous_term: int
        entries: tuple
        commit: int
        round: int

    fields, decode, encode = (3, 1, 2, 7, 2, (), 5, 9), msgspec.msgpack.decode, msgspec.msgpack.encode
    assert decode(encode(Append(*fields, log=2**31)), type=ReleasedAppend) == ReleasedAppend(*fields)
    assert decode(encode(ReleasedAppend(*fields)), type=Append) == Append(*fields, log=0)
