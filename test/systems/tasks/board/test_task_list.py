"""``swarm task list`` on folders that have the files of only some robots."""

import json
from pathlib import Path

import pytest

from swarm_consensus.agreement.folder_disk import FOLDER, open_disk
from swarm_consensus.agreement.machines import Machines, pack
from swarm_consensus.agreement.raft.membership import members
from swarm_consensus.agreement.raft.messages import COMMAND, Entry, Ready, Snapshot, Vote
from swarm_consensus.agreement.sessions import Command, Open, Sessions
from swarm_consensus.agreement.sessions import pack as in_session
from swarm_consensus.cli import main
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.systems.tasks.board.board import TaskBoard
from swarm_consensus.systems.tasks.board.validation import TaskValidator
from swarm_consensus.systems.tasks.model import commands

CONFIG = members([0, 1, 2], [3])
WORLD = """
file_version: 1
name: four
bounds_m: [[-9, -9], [9, 9]]
radio: {range_m: 9}
robots:
  - {name: a, vehicle: rover, position_m: [0, 0]}
  - {name: b, vehicle: rover, position_m: [2, 0]}
  - {name: c, vehicle: rover, position_m: [4, 0]}
  - {name: d, vehicle: rover, position_m: [6, 0]}
mission: {behaviour: tasks}
agreement: {voters: [a, b, c]}
duration_s: 8
"""
OLD, NEW = 1, 5


def store(folder: Path, holds: dict[str, bool]) -> None:
    """Give robots a snapshot with the priority `OLD`, and some of them an entry that changes it to `NEW`."""
    (folder / "world.yaml").write_text(WORLD)
    content = {"name": "parcel", "priority": OLD, "stops": [{"at_m": [3, 3]}]}
    task = TaskValidator(parse(WORLD, "world")).parse_live(content, "task")
    submit, change = (
        in_session(Command(1, number, pack(commands.TASKS, commands.pack(each))))
        for number, each in enumerate([commands.Submit((task,)), commands.Prioritise("parcel", NEW)], 1)
    )
    sessions = Sessions(Machines({commands.TASKS: TaskBoard()}))
    sessions.apply(1, in_session(Open(7)))
    sessions.apply(2, submit)
    snapshot = Snapshot(2, 1, CONFIG, sessions.snapshot())
    for robot, has_change in holds.items():
        disk = open_disk(folder / FOLDER, robot, CONFIG)
        disk.save(Ready(Vote(1), snapshot, True, 3, (Entry(1, COMMAND, change),) * has_change, [], [], []))
        disk.close()


@pytest.mark.parametrize(
    ("holds", "priority", "missing"),
    [
        ({"d": True}, NEW, "a, b, c"),
        ({"a": True}, OLD, "b, c"),
        ({"a": True, "b": False}, OLD, "c"),
        ({"a": True, "b": True}, NEW, ""),
        ({"a": True, "b": False, "c": False, "d": True}, OLD, ""),
    ],
    ids=["learner", "voter", "undecided", "committed", "not committed"],
)
def test_list_warns_of_what_missing_voters_may_have_committed_and_includes_it_for_a_learner(
    holds: dict[str, bool],
    priority: int,
    missing: str,
    tmp_path: Path,
    capsys: pytest.CaptureFixture[str],
    caplog: pytest.LogCaptureFixture,
) -> None:
    store(tmp_path, holds)
    assert main(["task", "list", str(tmp_path), "--json"]) == 0
    assert [row["priority"] for row in json.loads(capsys.readouterr().out)] == [priority]
    assert (f"lacks the files of the voters {missing}, so" in caplog.text) if missing else not caplog.text
