"""`swarm journal`: list the requests and rulings in the robots' journals, and verify the journals' integrity."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from pathlib import Path

from rich.markup import escape
from rich.table import Table

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.errors import InputError, nearest
from swarm_consensus.network import key_files
from swarm_consensus.network.keys import PublicKey
from swarm_consensus.robot.folder_disk import FOLDER
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.identities import simulated_key, swarm_of
from swarm_consensus.scenario.reading.find import load
from swarm_consensus.scenario.roster import robot_names
from swarm_consensus.systems.operators.audit_log import fault
from swarm_consensus.systems.operators.commands import JournalLine, read_line
from swarm_consensus.systems.operators.journal_gaps import gaps
from swarm_consensus.systems.shared_log.disk_copy import read_disk, read_journal
from swarm_consensus.systems.shared_log.live import Call
from swarm_consensus.systems.shared_log.reading import SharedLog

EMPTY = "is empty: without a signed head it does not prove that there were no orders"


def minutes_of(file: Path) -> list[bytes]:
    """Return the lines of a robot's journal. A copy is read, since the file may be evidence and must not change.

    Raises
    ------
    InputError
        If the file does not exist.
    StorageError
        If the file is corrupt or empty.
    """
    if not file.is_file():
        raise InputError([f"{file}: no such file"])
    lines = read_journal(file, file.stem)
    if lines is None:
        raise StorageError(f"{file} is empty: it was never written, or its contents were lost")
    return lines


def rulings(lines: Sequence[bytes]) -> list[JournalLine]:
    """Return the rulings in a journal, without the signed heads."""
    return [line for line in map(read_line, lines) if line is not None]


def journal_table(folder: Path) -> Table:
    """Return a table of the requests and rulings of a run.

    Raises
    ------
    InputError
        If `folder` is not a run folder, or its world has no operators.
    """
    scenario, files = _files(folder)
    return rulings_table(scenario, {file.stem: minutes_of(file) for file in files})


def rulings_table(scenario: Scenario, journals: Mapping[str, Sequence[bytes]]) -> Table:
    """Return a table of requests and rulings, given the journal lines by robot name."""
    rate, names = scenario.control.rate_hz, robot_names(scenario)
    longest: dict[int, JournalLine] = {}
    holders: dict[int, list[str]] = {}
    for robot, lines in journals.items():
        for line in rulings(lines):
            longest.setdefault(line.index, line)
            holders.setdefault(line.index, []).append(robot)
    title = f"Journal of {escape(scenario.name)}"
    table = Table("entry", "when", "who", "what", "by", "", "why", "kept by", title=title)
    for index, line in sorted(longest.items()):
        ruling, kept = line.ruling, holders[index]
        mark = "[green]allowed[/]" if ruling.allowed else "[bold red]denied[/]"
        by = names[line.robot] if line.robot < len(names) else str(line.robot)
        who = f"{escape(ruling.author)} no. {line.number}"
        all_of = "all" if 1 < len(journals) == len(kept) else ", ".join(kept)
        table.add_row(
            str(index), f"{line.tick / rate:.2f} s", who, escape(ruling.action), by, mark, escape(ruling.why), all_of
        )
    return table


def check(files: Sequence[Path], keys: Path | None = None, swarm: str = "") -> list[tuple[Path, int, str]]:
    """Verify journals; return each file with its number of lines and its fault, or ''.

    Parameters
    ----------
    files
        The robots' files, ``facts/NAME.sqlite`` in a run folder.
    keys
        Folder of public keys. None: derive simulated keys from the ``world.yaml`` beside ``facts``.
    swarm
        Swarm name that signatures cover; '' for the scenario's.

    Raises
    ------
    InputError
        If a file is missing, or its signer cannot be determined.
    """
    found = []
    for file in files:
        key, name = _signer(file, keys, swarm)
        try:
            lines = minutes_of(file)
        except StorageError as error:
            found.append((file, 0, str(error).removeprefix(str(file)).lstrip(": ")))
            continue
        found.append((file, len(lines), fault(lines, key, name) or ("" if lines else EMPTY)))
    short = _truncated([file for file, _, wrong in found if wrong in ("", EMPTY)])
    found = [(file, lines, wrong or short.get(file, "")) for file, lines, wrong in found]
    return [*found, *_contradictions(files, found)]


def _truncated(files: Sequence[Path]) -> dict[Path, str]:
    """Describe the validly signed journals that lack rulings found in another journal or in the log.

    Signatures alone cannot reveal that a journal was truncated.
    """
    by_file = {file: rulings(minutes_of(file)) for file in files}
    longest = max(by_file, key=lambda file: len(by_file[file]), default=None)
    saved = {file.stem: held for file in files if (held := read_disk(file, file.stem)) is not None}
    names = tuple(robot_names(load(_world(files[0])))) if files else ()
    log = SharedLog(names, 1, saved, {file.stem: lines[-1].index if lines else 0 for file, lines in by_file.items()})
    found = {}
    for file, lines in by_file.items():
        if longest is not None and (fewer := len(by_file[longest]) - len(lines)):
            why = "the robot was disconnected, or the end is missing"
            found[file] = f"ends {fewer} ruling{'s' * (fewer > 1)} before that of {longest.stem}: {why}"
        elif lacking := gaps(log, file.stem, lines):
            found[file] = f"lacks the ruling of entry {lacking[0]}, which is committed in its log"
    return found


def _contradictions(files: Sequence[Path], found: Sequence[tuple[Path, int, str]]) -> list[tuple[Path, int, str]]:
    """Return the first place at which a journal differs from the longest one."""
    by_file = {file: rulings(minutes_of(file)) for file, (_, _, wrong) in zip(files, found, strict=True) if not wrong}
    longest = max(by_file.values(), key=len, default=[])
    return [
        (file, len(lines), f"differs from the longest journal at ruling {place}")
        for file, lines in by_file.items()
        for place, (one, other) in enumerate(zip(lines, longest, strict=False))
        if one != other
    ][:1]


def _world(file: Path) -> Path:
    """Return the path of the world file that belongs to a robot's file."""
    return file.resolve().parent.parent / "world.yaml"


def _signer(file: Path, keys: Path | None, given: str) -> tuple[PublicKey, bytes]:
    world = _world(file)
    if not world.is_file():
        raise InputError([f"{file}: {world} is missing; it names the swarm for which the journal was signed"])
    scenario = load(world)
    names = robot_names(scenario)
    if file.stem not in names:
        raise InputError([f"{file}: no robot is named '{file.stem}'{nearest(file.stem, names)}"])
    swarm = given.encode() or swarm_of(scenario)
    if keys is None:
        return simulated_key(swarm, "robot", file.stem).public, swarm
    return key_files.identity(keys, file.stem).key, swarm


def _files(folder: Path) -> tuple[Scenario, list[Path]]:
    if not (folder / "world.yaml").is_file():
        raise InputError([f"{folder}: no run folder, world.yaml is missing"])
    scenario = load(folder / "world.yaml")
    files = [folder / FOLDER / f"{name}.sqlite" for name in robot_names(scenario)]
    files = [file for file in files if file.is_file()]
    if not scenario.operators or not files:
        what = "this run has no journal, because its world file has no section operators"
        raise InputError([f"{folder}: {what}"])
    return scenario, files


def flaw(done: Call) -> str:
    """Verify the journal that the robot sent; return a description of the fault, or ''."""
    if done.signer is None:
        return "its lines are not verified: with --seal none there is no key to check its signed heads"
    return fault(done.asker.lines, done.signer, done.swarm)
