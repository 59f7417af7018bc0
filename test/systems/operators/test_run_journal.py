"""The audit log detects altered, removed, moved and added lines, even if the checksums were recomputed."""

from __future__ import annotations

from pathlib import Path

import pytest
from leaked_keys import leaks, secrets_of

from swarm_consensus.agreement.folder_disk import open_disk
from swarm_consensus.agreement.machines import pack
from swarm_consensus.agreement.memory_storage import MemoryStorage
from swarm_consensus.agreement.raft.membership import members
from swarm_consensus.agreement.raft.messages import COMMAND, Entry, Ready
from swarm_consensus.agreement.sessions import Command
from swarm_consensus.agreement.sessions import pack as pack_command
from swarm_consensus.cli import main
from swarm_consensus.network import key_files
from swarm_consensus.network.keys import PrivateKey
from swarm_consensus.robot.identity import Person
from swarm_consensus.run.options import Options
from swarm_consensus.runner import run
from swarm_consensus.scenario.identities import simulated_key, swarm_of
from swarm_consensus.scenario.reading.find import load
from swarm_consensus.systems.operators.audit_log import AuditLog, fault
from swarm_consensus.systems.operators.commands import Commands, bring
from swarm_consensus.systems.operators.journal import minutes_of
from swarm_consensus.systems.operators.order_syntax import order
from swarm_consensus.systems.operators.orders import COMMANDS
from swarm_consensus.systems.operators.roles import sign

pytestmark = pytest.mark.usefixtures("unrendered_plots")

ALICE, ROBOT, OTHER = (PrivateKey(bytes([each]) * 32) for each in (1, 2, 3))
SWARM = b"journal"
WORLD = """
file_version: 1
name: obeying
bounds_m: [[-6, -6], [6, 6]]
radio: {range_m: 8}
robots:
  - {name: a, vehicle: rover, position_m: [-2, 0]}
  - {name: b, vehicle: multirotor, position_m: [0, 0, 1]}
mission: {behaviour: rendezvous}
agreement: {election_s: 1.0, heartbeat_s: 0.2, delay_s: 0.2}
security: {seal: identity}
operators: [{name: alice, role: administrator}, {name: bob}]
commands:
  - {at_s: 2, operator: alice, order: halt, heard_by: [a]}
  - {at_s: 3, until_s: 3.9, operator: bob, order: resume, heard_by: [b]}
  - {at_s: 4, operator: alice, order: grant, who: bob, role: operator, heard_by: [b]}
  - {at_s: 5, operator: bob, order: resume, heard_by: [a]}
  - {at_s: 6, operator: bob, order: land, heard_by: [b]}
expect: {orders_agree: true, contacts: 0}
duration_s: 9
"""


def written(count: int = 4) -> list[bytes]:
    """Return the audit log of a robot that appended one ruling at a time."""
    machine = Commands({ALICE.public.raw: Person("alice", "administrator", 0, 0)}, SWARM)
    shelf = MemoryStorage(members([0]))
    minutes = AuditLog(shelf, ROBOT, SWARM)
    for number in range(1, count + 1):
        machine.apply(number, bring(0, number, sign(ALICE, number, order("halt"), SWARM)))
        minutes.keep(machine.lines)
    return shelf.journal()


def test_what_a_robot_wrote_is_sound_and_goes_on_after_a_restart() -> None:
    lines = written()
    assert len(lines) == 8
    assert fault(lines, ROBOT.public, SWARM) == ""
    assert fault([], ROBOT.public, SWARM) == ""
    assert fault(lines, OTHER.public, SWARM).startswith("the head in line 1 is not signed by this robot")
    assert fault(lines, ROBOT.public, b"other").startswith("the head in line 1 is not signed by this robot")


def test_a_robot_whose_power_went_before_it_signed_signs_when_it_starts_again() -> None:
    lines = written()
    shelf = MemoryStorage(members([0]))
    shelf.append_journal(lines[:-1])
    assert fault(shelf.journal(), ROBOT.public, SWARM).startswith("lines from 6 on are not covered by a signed head")
    rulings = lines[::2]
    for known in (rulings[:2], rulings):  # the log may not be that far yet
        AuditLog(shelf, ROBOT, SWARM).keep(known)
        assert shelf.journal() == lines


@pytest.mark.parametrize("place", range(8))
def test_every_line_that_is_altered_left_out_moved_or_added_is_found(place: int) -> None:
    lines, key = written(), ROBOT.public
    for other in (place + 1, place + 2):
        if other < len(lines):
            moved = list(lines)
            moved[place], moved[other] = moved[other], moved[place]
            assert fault(moved, key, SWARM)
    assert fault([*lines[:place], *lines[place + 1 :]], key, SWARM) or place == 7
    assert fault([*lines[:place], lines[0], *lines[place:]], key, SWARM)
    for bit in range(0, len(lines[place]) * 8, 11):
        altered = bytearray(lines[place])
        altered[bit // 8] ^= 1 << bit % 8
        assert fault([*lines[:place], bytes(altered), *lines[place + 1 :]], key, SWARM)


@pytest.mark.release
def test_a_run_keeps_its_journal_shows_it_verifies_it_and_leaks_no_secret(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    world = tmp_path / "obeying.yaml"
    world.write_text(WORLD)
    result = run(Options(str(world), transport="memory", physics="kinematic", out=str(tmp_path / "run")))
    assert result.verdict.held, result.verdict.expectations
    assert leaks(tmp_path, secrets_of(load(world))) == []
    files = sorted(str(path) for path in (tmp_path / "run" / "facts").glob("*.sqlite"))
    assert main(["journal", str(tmp_path / "run")]) == 0
    shown = capsys.readouterr().out
    assert shown.count("allowed") == 4  # halt, grant, resume, land; bob was a stranger when he gave up at first
    assert main(["journal", "verify", *files]) == 0
    assert capsys.readouterr().out.count("all signatures valid") == 2
    # somebody rewrites a's disk, checksums and all
    lines = minutes_of(Path(files[0]))
    forged = open_disk(tmp_path / "run" / "forged", "a", members([0, 1]))
    forged.append_journal([lines[0], *lines[2:]])
    forged.close()
    assert main(["journal", "verify", str(tmp_path / "run" / "forged" / "a.sqlite"), files[1]]) == 1
    assert "lines 0 to 2: 1 missing or moved" in capsys.readouterr().out
    assert main(["journal", "verify", str(tmp_path / "no.sqlite")]) == 2
    assert main(["journal", str(tmp_path)]) == 2


def stored(folder: Path, robot: str, lines: list[bytes]) -> Path:
    """A run folder's file of a robot, with these lines in its journal."""
    disk = open_disk(folder / "facts", robot, members([0, 1]))
    if lines:
        disk.append_journal(lines)
    disk.close()
    return folder / "facts" / f"{robot}.sqlite"


def signed(robot: str, world: Path) -> list[bytes]:
    """Return an audit log of three rulings, signed by a simulated robot."""
    swarm = swarm_of(load(world))
    machine = Commands({ALICE.public.raw: Person("alice", "administrator", 0, 0)}, swarm)
    shelf = MemoryStorage(members([0]))
    minutes = AuditLog(shelf, simulated_key(swarm, "robot", robot), swarm)
    for number in (1, 2, 3):
        machine.apply(number, bring(0, number, sign(ALICE, number, order("halt"), swarm)))
        minutes.keep(machine.lines)
    return shelf.journal()


@pytest.mark.parametrize(
    ("lines", "words"),
    [
        ([0, 1, 3, 4, 5], "line 2: 1 missing or moved; those before line 2 are intact"),
        ([1, 2, 3], "line 0: 1 missing or moved"),
        ([2, 3, 0, 1, 4, 5], "lines 0 to 2: 2 missing or moved"),
        ([4, 1, 2, 3, 0, 5], "line 0: altered or moved"),
        ([0, 1, 2, 0, 3], "lines 2 to 3: 1 added or moved; those before line 2 are intact"),
        ([0, 1, 2], "lines from 2 on are not covered by a signed head: the end is missing or was added"),
        ([0], "lines from 0 on are not covered by a signed head: the end is missing or was added"),
    ],
)
def test_fault_names_the_affected_lines(lines: list[int], words: str) -> None:
    whole = written()
    assert fault([whole[line] for line in lines], ROBOT.public, SWARM) == words


def test_an_end_that_is_missing_behind_a_head_is_seen_beside_the_others(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    world = tmp_path / "world.yaml"
    world.write_text(WORLD)
    a, b = stored(tmp_path, "a", signed("a", world)[:2]), stored(tmp_path, "b", signed("b", world))
    assert main(["journal", "verify", str(a), str(b)]) == 1
    said = capsys.readouterr().out
    assert f"{a}: ends 2 rulings before that of b: the robot was disconnected, or the end is missing" in said
    assert main(["journal", "verify", str(b)]) == 0


@pytest.mark.slow
def test_a_journal_that_is_empty_or_lacks_what_the_log_has_is_not_whole(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    world = tmp_path / "world.yaml"
    world.write_text(WORLD)
    swarm = swarm_of(load(world))
    halts = [pack(COMMANDS, bring(0, number, sign(ALICE, number, order("halt"), swarm))) for number in (1, 2, 3)]
    entries = tuple(Entry(1, COMMAND, pack_command(Command(9, i, halt))) for i, halt in enumerate(halts, 1))
    for kept, wrong in ((6, ""), (4, "lacks the ruling of entry 3, which is committed in its log"), (0, "is empty")):
        for robot in ("a", "b"):  # both are truncated, so comparing them shows nothing
            file = stored(tmp_path / str(kept), robot, signed(robot, world)[:kept])
            disk = open_disk(file.parent, robot, members([0, 1]))
            disk.save(Ready(None, None, False, 1, entries, [], [], []))
            disk.close()
        (tmp_path / str(kept) / "world.yaml").write_text(WORLD)
        files = sorted(map(str, (tmp_path / str(kept) / "facts").glob("*.sqlite")))
        assert main(["journal", "verify", *files]) == int(wrong != "")
        assert capsys.readouterr().out.count(wrong or "all signatures valid") == 2


@pytest.mark.slow
def test_verifying_writes_nothing_and_an_empty_file_is_no_journal(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    world = tmp_path / "world.yaml"
    world.write_text(WORLD)
    file = tmp_path / "facts" / "a.sqlite"
    running = open_disk(file.parent, "a", members([0, 1]))  # the robot goes on while its journal is looked at
    running.append_journal(signed("a", world))
    before = {each.name: each.read_bytes() for each in file.parent.iterdir()}
    assert main(["journal", "verify", str(file)]) == 0
    assert main(["journal", str(tmp_path)]) == 0
    assert {each.name: each.read_bytes() for each in file.parent.iterdir()} == before
    running.close()
    capsys.readouterr()
    file.write_bytes(b"")
    assert main(["journal", "verify", str(file)]) == 1
    assert capsys.readouterr().out == f"{file}: is empty: it was never written, or its contents were lost\n"
    assert file.read_bytes() == b""
    file.write_text("no journal at all")
    assert main(["journal", "verify", str(file)]) == 1
    assert capsys.readouterr().out.count(str(file)) == 1


def test_the_journal_of_a_real_robot_is_verified_with_its_key_and_the_swarm_that_it_signs_for(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    key_files.new_key(tmp_path / "keys", "a")
    shelf = MemoryStorage(members([0]))
    machine = Commands({ALICE.public.raw: Person("alice", "administrator", 0, 0)}, SWARM)
    machine.apply(1, bring(0, 1, sign(ALICE, 1, order("halt"), SWARM)))
    AuditLog(shelf, key_files.private_key(tmp_path / "keys", "a"), SWARM).keep(machine.lines)
    (tmp_path / "world.yaml").write_text(WORLD)
    file = str(stored(tmp_path, "a", shelf.journal()))
    assert main(["journal", "verify", file]) == 1
    assert "for --keys" in capsys.readouterr().out
    given = ["journal", "verify", file, "--keys", str(tmp_path / "keys")]
    assert main(given) == 1  # signed for a swarm that is not named as the scenario is
    assert main([*given, "--swarm", SWARM.decode()]) == 0
