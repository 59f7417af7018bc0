"""`swarm journal`: list the requests and rulings in the robots' journals, and verify the journals' integrity."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path

import msgspec
from rich.table import Table
from rich.text import Text

from swarm_consensus.agreement.errors import StorageError
from swarm_consensus.agreement.folder_disk import FOLDER, why_empty
from swarm_consensus.agreement.machines import unpack
from swarm_consensus.agreement.raft.messages import COMMAND, Entry
from swarm_consensus.agreement.sessions import Command
from swarm_consensus.errors import UNREADABLE, InputError, nearest
from swarm_consensus.network import key_files
from swarm_consensus.network.keys import PublicKey
from swarm_consensus.network.merkle import MerkleTree
from swarm_consensus.scenario import Scenario
from swarm_consensus.scenario.identities import simulated_key, swarm_of
from swarm_consensus.scenario.reading.find import load, load_run_world
from swarm_consensus.scenario.roster import roster_names
from swarm_consensus.systems.operators.audit_log import (
    checkpoint_after,
    fault,
    read_head,
    read_opening,
    read_segment,
    segment_name,
)
from swarm_consensus.systems.operators.commands import BUNDLE, STRANGERS, Brought, JournalLine, read_line, read_request
from swarm_consensus.systems.operators.merkle_journal import Head
from swarm_consensus.systems.operators.orders import COMMANDS
from swarm_consensus.systems.shared_log.disk_copy import read_disk, read_journal
from swarm_consensus.systems.shared_log.live import Call
from swarm_consensus.systems.shared_log.reading import SharedLog

_command_decoder = msgspec.msgpack.Decoder(Command)
_brought_decoder = msgspec.msgpack.Decoder(Brought)
EMPTY = "is empty: without a signed head it does not prove that there were no orders"


@dataclass(slots=True)
class Chain:
    """The segments of one robot's journal that the open segment vouches for."""

    segments: list[Sequence[bytes]]  # oldest first
    fault: str = ""
    notes: list[str] = field(default_factory=list)  # on rulings that are absent for a reason which the robot signed

    @property
    def lines(self) -> list[bytes]:
        return [line for segment in self.segments for line in segment]

    def numbered(self) -> dict[int, bytes]:
        """Return the rulings by their number since the log began, without those that a recovered log has lost."""
        found: dict[int, bytes] = {}
        for segment in self.segments:
            opening = read_opening(segment)
            first = 0 if opening is None else opening.before.count
            while found and next(reversed(found)) >= first:
                found.popitem()
            found.update(enumerate([line for line in segment if read_line(line) is not None], first))
        return found


def chain_of(lines: Sequence[bytes], folder: Path) -> Chain:
    """Follow the links from the open segment back through the files in `folder`. Signatures are not verified.

    The open segment is in ``NAME.sqlite``, the closed ones are in the folder ``NAME``.

    A segment that the robot has deleted may be absent, unless an older one is there.
    """
    chain, opening = Chain([lines]), read_opening(lines)
    oldest = 0 if opening is None else opening.oldest
    while opening is not None and opening.number:
        file = folder / segment_name(opening.chain, opening.number - 1)
        if not file.is_file():
            older = [each for each in folder.glob(f"journal-{opening.chain.hex()}-??????") if each.name < file.name]
            if opening.number > oldest or older:
                chain.fault = f"segment {file} is missing"
            else:
                chain.notes.insert(0, f"rulings 1 to {opening.before.count} are in segments that the robot has deleted")
            return chain
        segment = _read(file)
        if segment is None or Head(len(segment), MerkleTree(segment).root()) != opening.previous:
            chain.fault = f"segment {file} is unreadable or was altered: it is not the one that the next segment signs"
            return chain
        chain.segments.insert(0, segment)
        end, before = checkpoint_after(segment), opening.before
        if before.count > end.count:
            chain.notes.insert(0, _missed(end.count, before.count))
        elif before != end:
            chain.notes.insert(0, f"after {file.name} the log was recovered from a copy that lacked some rulings")
        opening = read_opening(segment)
    if opening is not None:
        chain.notes.insert(0, _missed(0, opening.before.count))
    return chain


def _missed(stored: int, until: int) -> str:
    return f"the robot was absent for rulings {stored + 1} to {until}; other robots' journals have them"


def _read(file: Path) -> list[bytes] | None:
    try:
        return read_segment(file.read_bytes())
    except OSError:
        return None


def gaps(log: SharedLog, robot: str, lines: Sequence[JournalLine]) -> list[int]:
    """Return the indexes of the committed requests in a robot's log that have no ruling in its journal.

    They reveal deleted lines: every committed request must have a ruling in the journal.

    A journal that may legitimately omit lines, because it has reached `STRANGERS`, is not checked.
    """
    if len(lines) >= STRANGERS:
        return []
    written, saved = {line.index for line in lines}, log.saved[robot]
    asked: set[bytes] = set()
    found = []
    for index, entry in enumerate(saved.entries, saved.snapshot.index + 1):
        if not log.is_committed(index, [other for other in log.saved if log.entry(other, index) == entry]):
            break
        request = _request(entry)
        if request is not None and request not in asked and index not in written:
            found.append(index)
        asked |= {request} if request is not None else set()
    return found


def _request(entry: Entry) -> bytes | None:
    """Return the signed request in a log entry, or None."""
    if entry.kind != COMMAND:
        return None
    try:
        machine, data = unpack(_command_decoder.decode(entry.data).data) or ("", b"")
        brought = _brought_decoder.decode(data) if machine == COMMANDS else None
    except UNREADABLE:
        return None
    return brought.request if brought is not None and read_request(brought.request) is not None else None


def minutes_of(file: Path) -> list[bytes]:
    """Return the open segment of a journal. A copy is read, since the file may be evidence and must not change.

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


def _chain(file: Path) -> Chain:
    return chain_of(minutes_of(file), file.with_suffix(""))


def notes(file: Path) -> list[str]:
    """Describe the rulings that a valid journal lacks, for reasons which the robot has signed."""
    return _chain(file).notes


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
    return rulings_table(scenario, {file.stem: _chain(file).lines for file in files})


def rulings_table(scenario: Scenario, journals: Mapping[str, Sequence[bytes]]) -> Table:
    """Return a table of requests and rulings, given the journal lines by robot name."""
    rate, names = scenario.control.rate_hz, roster_names(scenario)
    holders: dict[JournalLine, list[str]] = {}  # an entry has one ruling, and any number of events
    proposers: dict[int, str] = {}  # by entry; the roster may have changed since
    for robot, lines in journals.items():
        signed: dict[int, str] = {}
        for data in reversed(lines):
            if (head := read_head(data)) is not None:
                signed = head.names
            elif (line := read_line(data)) is not None and robot not in holders.get(line, ()):
                holders.setdefault(line, []).append(robot)
                proposers[line.index] = proposers.get(line.index) or signed.get(line.robot, "")
    title = f"Journal of {scenario.name}"
    table = Table("entry", "when", "who", "what", "by", "", "why", "kept by", title=title)
    for line in sorted(holders, key=lambda each: (each.index, not each.number, each.ruling.action)):
        index, ruling, kept = line.index, line.ruling, holders[line]
        mark = Text("allowed", "green") if ruling.allowed else Text("denied", "bold red")
        by = proposers[index] or (names[line.robot] if line.robot < len(names) else str(line.robot))
        who = f"{ruling.author} no. {line.number}"
        if not line.number and ruling.action != BUNDLE:
            who, by, mark = ruling.author, "", Text()
        all_of = "all" if 1 < len(journals) == len(kept) else ", ".join(kept)
        table.add_row(str(index), f"{line.tick / rate:.2f} s", who, ruling.action, by, mark, ruling.why, all_of)
    return table


def check(files: Sequence[Path], keys: Path | None = None, swarm: str = "") -> list[tuple[Path, int, str]]:
    """Verify journals; return each file with its number of lines and its fault, or ''.

    Parameters
    ----------
    files
        The robots' files, ``facts/NAME.sqlite`` in a run folder. Their closed segments are in ``facts/NAME``.
    keys
        Folder of public keys. None: derive simulated keys from the ``world.yaml`` beside ``facts``.
    swarm
        Swarm name that signatures cover; '' for the scenario's.

    Raises
    ------
    InputError
        If a file is missing, or its signer cannot be determined.
    """
    found, chains = [], {}
    for file in files:
        key, name = _signer(file, keys, swarm)
        try:
            chain = chains[file] = _chain(file)
        except StorageError as error:
            found.append((file, 0, str(error).removeprefix(str(file)).lstrip(": ")))
            continue
        wrong = _fault(chain, key, name) or ("" if chain.lines else EMPTY)
        found.append((file, len(chain.lines), wrong))
    short = _truncated({file: chains[file] for file, _, wrong in found if wrong in ("", EMPTY)})
    found = [(file, lines, wrong or short.get(file, "")) for file, lines, wrong in found]
    return [*found, *_contradictions({file: chains[file] for file, _, wrong in found if not wrong})]


def _fault(chain: Chain, key: PublicKey, swarm: bytes) -> str:
    """Verify all segments. A closed one may have been altered before the robot signed its root."""
    *closed, last = chain.segments
    if wrong := fault(last, key, swarm) or chain.fault:
        return wrong
    for segment in closed:
        if wrong := fault(segment, key, swarm):
            opening = read_opening(segment)
            return f"segment {0 if opening is None else opening.number}: {wrong}"
    return ""


def _truncated(chains: Mapping[Path, Chain]) -> dict[Path, str]:
    """Describe the validly signed journals that lack rulings found in another journal or in the log.

    Signatures alone cannot reveal that a journal was truncated.
    """
    files = list(chains)
    by_file = {file: rulings(chain.segments[-1]) for file, chain in chains.items()}
    counts = {file: checkpoint_after(chain.segments[-1]).count for file, chain in chains.items()}
    longest = max(counts, key=counts.__getitem__, default=None)
    saved = {file.stem: held for file in files if (held := read_disk(file, file.stem)) is not None}
    names = tuple(roster_names(load(_world(files[0])))) if files else ()
    log = SharedLog(names, 1, saved, {file.stem: lines[-1].index if lines else 0 for file, lines in by_file.items()})
    found = {}
    for file, lines in by_file.items():
        if longest is not None and (fewer := counts[longest] - counts[file]):
            why = "the robot was disconnected, or the end is missing"
            noun = "rulings" if fewer > 1 else "ruling"
            found[file] = f"ends {fewer} {noun} before that of {longest.stem}: {why}"
        elif counts[file] == len(lines) and (lacking := gaps(log, file.stem, lines)):
            found[file] = f"lacks the ruling of entry {lacking[0]}, which is committed in its log"
    return found


def _contradictions(chains: Mapping[Path, Chain]) -> list[tuple[Path, int, str]]:
    """Return the first place at which a journal differs from the longest one. All end at the same ruling."""
    by_file = {file: chain.numbered() for file, chain in chains.items()}
    longest = max(by_file, key=lambda file: len(by_file[file]), default=Path())
    for file, lines in by_file.items():
        places = [place for place, line in lines.items() if by_file[longest].get(place, line) != line]
        if places or checkpoint_after(chains[file].segments[-1]) != checkpoint_after(chains[longest].segments[-1]):
            where = f"at ruling {places[0]}" if places else "in rulings that only its checkpoint covers"
            return [(file, len(lines), f"differs from the longest journal {where}")]
    return []


def _world(file: Path) -> Path:
    """Return the path of the world file that belongs to a robot's file."""
    return file.resolve().parent.parent / "world.yaml"


def _signer(file: Path, keys: Path | None, given: str) -> tuple[PublicKey, bytes]:
    world = _world(file)
    if not world.is_file():
        raise InputError([f"{file}: {world} is missing; it names the swarm for which the journal was signed"])
    scenario = load(world)
    names = roster_names(scenario)
    if file.stem not in names:
        raise InputError([f"{file}: no robot is named '{file.stem}'{nearest(file.stem, names)}"])
    swarm = given.encode() or swarm_of(scenario)
    if keys is None:
        return simulated_key(swarm, "robot", file.stem).public, swarm
    return key_files.identity(keys, file.stem).key, swarm


def _files(folder: Path) -> tuple[Scenario, list[Path]]:
    scenario = load_run_world(folder)
    files = [folder / FOLDER / f"{name}.sqlite" for name in roster_names(scenario)]
    files = [file for file in files if file.is_file()]
    if not scenario.operators or scenario.agreement is None:
        section = "agreement" if scenario.operators else "operators"
        raise InputError([f"{folder}: this run has no journal, because its world file has no section {section}"])
    if not files:
        raise InputError([f"{folder}: {why_empty(folder, 'journal')}"])
    return scenario, files


def flaw(done: Call) -> str:
    """Verify the journal that the robot sent; return a description of the fault, or ''."""
    if done.signer is None:
        return "its lines are not verified: with --seal none there is no key to check its signed heads"
    return fault(done.asker.lines, done.signer, done.swarm)
