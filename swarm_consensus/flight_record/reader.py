"""Reads flight records, without keys and without running an agent."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from dataclasses import dataclass
from pathlib import Path

from msgspec import structs

from swarm_consensus.errors import UNREADABLE, SwarmError
from swarm_consensus.flight_record.events import KIND, SUFFIX, VERSION, AnyEvent, SessionHeader, Ticked, decoder
from swarm_consensus.robot.messages import Status
from swarm_consensus.scenario import Scenario, Security
from swarm_consensus.scenario.reading.loading import parse
from swarm_consensus.scenario.reading.migration import version_of_release
from swarm_consensus.scenario.reading.stored import Purpose
from swarm_consensus.scenario.systems import read_reports
from swarm_consensus.utilities.block_file import BlockFileError, BlockReader
from swarm_consensus.utilities.plugins import MANIFEST, look_in, restricted

_HEADER, _EVENTS, _STATUS = decoder(SessionHeader), decoder(list[AnyEvent]), decoder(Status | None)


class FlightRecordError(SwarmError):
    """A flight record is missing or unusable."""


@dataclass(frozen=True, slots=True)
class RecordGap:
    """Events are missing at this place."""

    why: str
    is_corrupt: bool = False  # a file is damaged, and not merely cut short or deleted


@dataclass(frozen=True, slots=True)
class FlightSession:
    """The segments that exist of one start of a node, in order."""

    header: SessionHeader
    segments: tuple[Path, ...]

    def scenario(self, plugins: Collection[str] | None = (), judged: bool = False) -> Scenario:
        """Return the robot's world, or raise `SwarmError`. `plugins` are the modules that it may import; None: any.

        If the record lies in a robot's folder, that folder's copies serve for modules that are not found elsewhere.
        """
        holders = (folder for folder in self.segments[0].resolve().parents if (folder / MANIFEST).is_file())
        if plugins and (holder := next(holders, None)) is not None:
            look_in(holder)
        version = version_of_release(self.header.software.get("swarm_consensus", ""))
        with restricted(plugins):
            scenario = parse(
                self.header.world, f"the world in {self.segments[0]}", judged, version=version, purpose=Purpose.READ
            )
        return structs.replace(scenario, security=Security()) if self.header.signed else scenario

    def events(self) -> Iterator[AnyEvent | RecordGap]:
        """Yield all intact events, and a `RecordGap` wherever some are missing. One block is in memory at a time."""
        expected, damage = 0, None
        for path in self.segments:
            for event in _events(path):
                if isinstance(event, RecordGap):
                    damage = damage or event
                elif event.number >= expected:
                    if event.number > expected:
                        lost = f"{event.number - expected} events were dropped, or deleted to make room"
                        yield damage or RecordGap(lost)
                    expected, damage = event.number + 1, None
                    yield event
        if damage:
            yield damage

    def ticks(self) -> Iterator[Ticked]:
        return (event for event in self.events() if isinstance(event, Ticked))


def read_header(path: Path) -> SessionHeader:
    """Return the header of one segment, or raise `SwarmError`."""
    reader = BlockReader(path, KIND, VERSION)
    try:
        header: SessionHeader = _HEADER.decode(next(iter(reader), b""))
    except UNREADABLE as error:
        raise FlightRecordError(f"{path}: the header is unreadable: {reader.damage or error}") from None
    return header


def find_segments(path: Path) -> list[Path]:
    """Return the segments below a folder, or the file itself."""
    return sorted(path.rglob(f"*{SUFFIX}")) if path.is_dir() else [path]


def read_sessions(*paths: Path) -> tuple[list[FlightSession], list[str]]:
    """Return the sessions in files or below folders, each robot's oldest first, and why any file was skipped.

    Raises `FlightRecordError` if there is no session.
    """
    headers: dict[str, SessionHeader] = {}
    segments: dict[str, list[Path]] = {}
    skipped = []
    for file in (file for path in paths for file in find_segments(path)):
        try:
            header = read_header(file)
        except SwarmError as error:
            skipped.append(str(error))
            continue
        headers.setdefault(header.session, header)
        segments.setdefault(header.session, []).append(file)
    if not headers:
        where = ", ".join(map(str, paths))
        raise FlightRecordError(skipped[0] if skipped else f"{where}: contains no flight record (*{SUFFIX})")
    by_name = {session: sorted(files, key=lambda file: file.name) for session, files in segments.items()}
    return [FlightSession(header, tuple(by_name[session])) for session, header in headers.items()], skipped


def _status(tick: Ticked) -> Status | None:
    try:
        status: Status | None = _STATUS.decode(tick.packed_status)
        if status is not None and tick.reports:
            status.reports = read_reports(tick.reports)
    except (*UNREADABLE, KeyError, TypeError):
        return None
    return status


def _events(path: Path) -> Iterator[AnyEvent | RecordGap]:
    try:
        reader = BlockReader(path, KIND, VERSION)
        blocks = iter(reader)
        next(blocks, None)
        for block in blocks:
            for event in _EVENTS.decode(block):
                if isinstance(event, Ticked):
                    event.status = _status(event)
                yield event
    except BlockFileError as error:  # a running recorder may have deleted it
        yield RecordGap(str(error))
    except UNREADABLE as error:
        yield RecordGap(f"{path}: an event is unreadable: {error}", True)
    else:
        if reader.damage:
            yield RecordGap(f"{path}: {reader.damage}", reader.is_corrupt)
