"""``--live`` shows a running robot's log like that of a run folder, and explains every failure."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import msgspec
import numpy as np
import pytest
from rich.console import Console
from stored_logs import read_jobs

from swarm_consensus.agreement.folder_disk import FOLDER
from swarm_consensus.agreement.raft.membership import members
from swarm_consensus.agreement.raft.messages import MEMBERS, Chunk, Entry, Snapshot
from swarm_consensus.agreement.raft.replication import Outgoing
from swarm_consensus.cli import main
from swarm_consensus.errors import InputError, SwarmError
from swarm_consensus.network import key_files
from swarm_consensus.network.keys import KeyFault
from swarm_consensus.robot.agent import Agent
from swarm_consensus.run.memory import run_in_memory
from swarm_consensus.scenario.disks import Disks
from swarm_consensus.scenario.placement import place
from swarm_consensus.scenario.reading.find import load
from swarm_consensus.simulation.engine import Engine
from swarm_consensus.simulation.physics.kinematic import KinematicWorld
from swarm_consensus.systems.jobs.outcomes import jobs_of, jobs_table
from swarm_consensus.systems.operators.journal import flaw, journal_table, rulings_table
from swarm_consensus.systems.operators.station import Seal
from swarm_consensus.systems.shared_log.live import Call, believed, call, check, log_of, refusals, standing
from swarm_consensus.systems.shared_log.queries import Entries, Known, LogPage, pack_page, read_question
from swarm_consensus.systems.shared_log.query_client import AGAIN_S, Wanted
from swarm_consensus.systems.shared_log.reading import SharedLog, entries_table, read_log

WORLD = """
file_version: 1
name: telling
bounds_m: [[-6, -6], [6, 6]]
radio: {range_m: 8, loss: 0.1, partitions: [{from_s: 6, until_s: 9, groups: [[c]]}]}
robots:
  - {name: a, vehicle: rover, position_m: [-2, 0]}
  - {name: b, vehicle: multirotor, position_m: [0, 0, 1]}
  - {name: c, vehicle: rover, position_m: [1, 0]}
mission: {behaviour: rendezvous}
agreement: {election_s: 1.0, heartbeat_s: 0.2, delay_s: 0.2, report_s: 0.5, jobs: [{name: tea, every_s: 2}]}
security: {seal: identity}
operators: [{name: alice, role: administrator}, {name: bob}]
commands:
  - {at_s: 2, operator: alice, order: halt, heard_by: [a]}
  - {at_s: 3, operator: alice, order: grant, who: bob, role: operator, heard_by: [b]}
  - {at_s: 4, operator: bob, order: resume, heard_by: [a]}
  - {at_s: 7, operator: bob, order: land, heard_by: [a]}
duration_s: 9
"""
BARE = WORLD.replace("security: {seal: identity}\n", "").split("operators:")[0] + "duration_s: 9\n"


@dataclass
class Flown:
    """A run's folder, and its robots in their final state."""

    folder: Path
    agents: dict[str, Agent]
    refused: int = 0

    def ask(self, robot: str, wanted: Wanted, seal: Seal = "simulated", **given: Any) -> Call:
        """Ask a robot for everything, page by page."""
        asking = call(robot, self.folder / "world.yaml", wanted, seal, **given)
        agent, now = self.agents[robot], 0.0
        while not asking.asker.done and not asking.asker.fault and now < 60.0:
            question = asking.asker.due(now)
            page = None if question is None else agent.answer(question, now)
            if page is not None:
                asking.asker.take_page(page, now)
            now += AGAIN_S
        return asking


@pytest.fixture(scope="module")
def flown(tmp_path_factory: pytest.TempPathFactory) -> Flown:
    folder = tmp_path_factory.mktemp("telling")
    (folder / "world.yaml").write_text(WORLD)
    scenario = load(folder / "world.yaml")
    robots = place(scenario, np.random.default_rng(0))
    simulation = Engine(scenario, robots, KinematicWorld(scenario, robots), np.random.default_rng(1))
    agents: dict[str, Agent] = {}

    def make(config: Any, **parts: Any) -> Agent:
        agents[config.roster[config.index].name] = agent = Agent(config, **parts)
        return agent

    disks = Disks()
    run_in_memory(simulation, make_agent=make, disks=disks)
    disks.keep(folder / FOLDER, [robot.name for robot in robots])
    return Flown(folder, agents)


def shown(*tables: object) -> str:
    console = Console(width=140)
    with console.capture() as capture:
        for each in tables:
            console.print(each)
    return capture.get()


def what(log: SharedLog, robot: str) -> list[str]:
    """Return the descriptions of a robot's entries, without their holders."""
    lines = [line for line in shown(entries_table(log, robot)).splitlines() if line.startswith("│")]
    return [line.rsplit("│", 2)[0] for line in lines]


@pytest.mark.slow
@pytest.mark.parametrize("robot", "abc")
def test_live_log_equals_the_stored_log(flown: Flown, robot: str) -> None:
    told = log_of(flown.ask(robot, "log"))
    kept = read_log(flown.folder)
    assert told.saved[robot].entries == kept.saved[robot].entries
    assert told.saved[robot].vote.term == kept.saved[robot].vote.term
    assert what(told, robot) == what(kept, robot)
    assert len(what(told, robot)) > 20


def test_jobs_of_a_robot_that_knows_all_are_those_of_the_folder(flown: Flown) -> None:
    told = flown.ask("a", "log")
    log = log_of(told)
    assert shown(jobs_table(log, jobs_of(log, told.scenario, "x"))) == shown(jobs_table(*read_jobs(flown.folder)))
    assert "done" in shown(jobs_table(log, jobs_of(log, told.scenario, "x")))


def test_a_robot_that_is_cut_off_answers_and_what_it_cannot_know_to_be_committed_is_not(flown: Flown) -> None:
    alone, other = flown.ask("c", "log"), flown.ask("a", "log")
    assert alone.asker.known is not None
    assert other.asker.known is not None
    assert alone.asker.known.commit < other.asker.known.commit
    assert "it knows no leader" in standing(alone) or "leads" in standing(alone)
    lines = shown(entries_table(log_of(alone))).splitlines()
    settled = [line for line in lines if line.startswith("│") and "not committed" not in line]
    assert len(settled) == alone.asker.known.commit


def test_replies_are_signed(flown: Flown) -> None:
    told = flown.ask("b", "log")
    assert told.key is not None
    assert standing(told).endswith(f"; signed by {told.key.fingerprint}")
    assert refusals(told) == ""
    check(told, 1.0, {})


@pytest.mark.parametrize("robot", "ab")
def test_a_robot_tells_its_journal_and_its_heads_are_verified(flown: Flown, robot: str) -> None:
    told = flown.ask(robot, "journal")
    assert flaw(told) == ""
    text = shown(rulings_table(told.scenario, {"a": told.asker.lines, "b": told.asker.lines}))
    assert text.count("allowed") == 4  # halt, grant, resume, land
    assert [line.rsplit("│", 2)[0] for line in shown(journal_table(flown.folder)).splitlines()] == [
        line.rsplit("│", 2)[0] for line in text.splitlines()
    ]
    lines = told.asker.lines
    for wrong in (lines[1:], [lines[0], *lines], [*lines[:2], lines[2][:-1] + b"?", *lines[3:]], lines[:-1]):
        told.asker.lines = list(wrong)
        assert flaw(told)


def test_pages_signed_for_another_swarm_or_by_no_key_that_is_known_are_refused_with_a_reason(
    flown: Flown, tmp_path: Path
) -> None:
    other = flown.ask("a", "log", swarm="others")
    assert other.asker.known is None
    with pytest.raises(
        SwarmError, match=r"messages on /a/told were rejected, as they are not pages signed by a's key .* forged"
    ):
        check(other, 60.0, {})
    key_files.new_key(tmp_path, "a")
    stranger = flown.ask("a", "log", "identity", keys=tmp_path)
    with pytest.raises(SwarmError, match="forged; no other answer within 60 s"):
        check(stranger, 60.0, {})


def test_unverified_replies_are_marked(flown: Flown) -> None:
    believing = flown.ask("a", "log", "none")
    assert believing.asker.done
    assert standing(believing).endswith("not signed: any node on this network could impersonate it")
    assert "its lines are not verified" in flaw(flown.ask("a", "journal", "none"))


# before anything is asked


@pytest.fixture
def world(tmp_path: Path) -> Path:
    path = tmp_path / "telling.yaml"
    path.write_text(WORLD)
    return path


def test_a_robot_that_there_is_not_is_reported_with_the_nearest_name(world: Path) -> None:
    with pytest.raises(InputError, match="no robot is named 'aa'; did you mean 'a'"):
        call("aa", world, "log")
    with pytest.raises(InputError, match="no robot is named 'scout'; its robots are a, b, c"):
        call("scout", world, "log")


def test_a_world_in_which_there_is_nothing_to_ask_for_is_reported(tmp_path: Path) -> None:
    (tmp_path / "bare.yaml").write_text(BARE)
    assert call("a", tmp_path / "bare.yaml", "log", "simulated").key is None
    with pytest.raises(InputError, match="its robots keep no journal"):
        call("a", tmp_path / "bare.yaml", "journal", "simulated")
    lines = [line for line in BARE.splitlines() if not line.startswith("agreement")]
    (tmp_path / "mute.yaml").write_text("\n".join(lines) + "\n")
    with pytest.raises(InputError, match="its robots share no log"):
        call("a", tmp_path / "mute.yaml", "log", "simulated")


def test_without_the_key_of_a_robot_it_is_not_even_asked(world: Path, tmp_path: Path) -> None:
    with pytest.raises(KeyFault, match=r"a\.pub: does not exist.*use --seal simulated for robots of 'swarm run'"):
        call("a", world, "log", keys=tmp_path)
    key = key_files.new_key(tmp_path, "a", expires=2_000_000_000)
    assert call("a", world, "log", keys=tmp_path, wall=1_999_999_999).key == key
    with pytest.raises(KeyFault, match="the key of a has expired"):
        call("a", world, "log", keys=tmp_path, wall=2_000_000_000)


@pytest.mark.slow
def test_questions_have_numbers_that_were_never_used(world: Path) -> None:
    numbers = set()
    for _ in range(20):
        question = call("b", world, "log", "simulated").asker.due(0.0)
        assert question is not None
        numbers.add(read_question(question).number)
        assert read_question(question).robot == 1
    assert len(numbers) == 20


def test_timeout_names_the_robot_topics_and_duration(world: Path) -> None:
    asking = call("b", world, "log", "simulated")
    for k in range(4):
        asking.asker.due(k * AGAIN_S)
    with pytest.raises(SwarmError) as error:
        check(asking, 15.0, {"ROS_DOMAIN_ID": "7"})
    assert str(error.value) == (
        "b did not answer: nothing on /b/told within 15 s, though asked 4 times on /b/asked; it may be off, or have "
        "another ROS_DOMAIN_ID (here 7; a 'swarm run' lists its own in log.txt) or ROS_AUTOMATIC_DISCOVERY_RANGE "
        "(here not set, so SUBNET)"
    )


def lying(asking: Call, snapshot: Snapshot, entries: Sequence[Entry]) -> None:
    """Answer the query with data that no real log contains."""
    outgoing, known = Outgoing(snapshot), Known(1, None, 9, 9, snapshot.index + len(entries))
    piece = Chunk(1, 0, 0, snapshot.index, len(outgoing.data), outgoing.digest, 0, outgoing.data, 0)
    for page in (piece, Entries(snapshot.term, tuple(entries))):
        question = asking.asker.due(0.0)
        assert question is not None
        told = LogPage(read_question(question).number, 0, known, page)
        asking.asker.take_page(pack_page(told, None, b""), 0.0)
    assert asking.asker.done


@pytest.mark.parametrize(
    ("snapshot", "entries"),
    [
        (Snapshot(5, 1, members([0, 1, 2]), b"\xc1"), ()),
        (Snapshot(5, 1, members([0, 1, 2]), msgspec.msgpack.encode(([], b"\xc1"))), ()),
        (Snapshot(0, 0, members([0, 1, 2])), (Entry(1, MEMBERS, b"\xc1"),)),
        (Snapshot(0, 0, members([0, 1, 2])), (Entry(1, MEMBERS, b"\x91" * 3000),)),
    ],
)
def test_malformed_reply_is_reported(world: Path, snapshot: Snapshot, entries: tuple[Entry, ...]) -> None:
    asking = call("a", world, "log", "none")
    lying(asking, snapshot, entries)

    def show() -> None:
        with believed(asking):
            log = log_of(asking)
            entries_table(log)
            jobs_of(log, asking.scenario, "x")

    with pytest.raises(SwarmError, match="the reply of a is malformed: "):
        show()


@pytest.mark.parametrize(
    ("arguments", "sentence"),
    [
        (("log", "a", "--wait", "3"), "--wait requires --live"),
        (("journal", "a", "--seal", "none", "--swarm", "x"), "--seal requires --live"),
        (("log", "a", "--live", "WORLD", "--robot", "b"), "--robot applies only to a run folder"),
        (("log", "x", "--live", "WORLD"), "no robot is named 'x'"),
        (("jobs", "a", "--live", "nowhere.yaml"), "nowhere.yaml: no such file"),
        (("journal", "a", "b", "--live", "WORLD"), "expected one robot; 'b' is an extra argument"),
    ],
)
def test_what_does_not_go_together_is_reported(
    world: Path, capsys: pytest.CaptureFixture[str], arguments: tuple[str, ...], sentence: str
) -> None:
    assert main([str(world) if each == "WORLD" else each for each in arguments]) == 2
    assert sentence in capsys.readouterr().err
