"""Finds the sorties in a collection of flight records, and selects one."""

from __future__ import annotations

import math
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from typing import TypeAlias

from swarm_consensus.errors import InputError
from swarm_consensus.flight_record.events import SessionHeader, Ticked
from swarm_consensus.flight_record.reader import FlightSession
from swarm_consensus.robot.messages import LifeState

PAUSE_S = 60  # without motion, or without any record, that ends a sortie
MARGIN_S = 10  # shown before and after the motion
AIRBORNE = (LifeState.TAKING_OFF, LifeState.IN_SWARM, LifeState.RETURNING, LifeState.LANDING)
_FLYING = (*AIRBORNE, LifeState.ARMED, LifeState.PILOT, LifeState.FAILSAFE)
_STEP = 0.3  # m that a robot must travel; one that holds its position gets small commands all the time
_UNIX_S = 1e9  # a clock that shows less than this is not Unix time: a simulator's, or one that was never set

Interval: TypeAlias = tuple[int, int]  # first and last tick


@dataclass(slots=True)
class RecordSpan:
    """A part of one session without a long gap."""

    session: FlightSession
    first: int  # tick
    last: int
    motion: list[Interval] = field(default_factory=list)


@dataclass(frozen=True, slots=True)
class RecordedSortie:
    """A period in the records of one swarm: its motion with a margin, or all of a recording without motion."""

    records: tuple[RecordSpan, ...]  # all that lie in the same uninterrupted recording
    first: int  # tick
    last: int
    has_motion: bool
    history: tuple[RecordSpan, ...] = ()  # all records of the swarm on the same clock, also of other days

    @property
    def rate(self) -> int:
        """Ticks per second."""
        return self.records[0].session.header.rate

    @property
    def shown(self) -> list[RecordSpan]:
        """The records that overlap the period."""
        return [each for each in self.records if each.first <= self.last and each.last >= self.first]

    @property
    def robots(self) -> list[str]:
        """The robots that have a record of the period, in roster order."""
        headers = sorted((each.session.header for each in self.shown), key=lambda header: header.index)
        return list(dict.fromkeys(header.robot for header in headers))

    @property
    def start(self) -> str:
        return clock_text(self.first / self.rate)

    @property
    def duration(self) -> float:
        """Length of the period, s."""
        return (self.last + 1 - self.first) / self.rate


def clock_text(seconds: float) -> str:
    """Return a time of the swarm's clock as text."""
    if seconds < _UNIX_S:
        return f"{seconds:.0f} s on the swarm's clock"
    return f"{datetime.fromtimestamp(seconds, UTC):%Y-%m-%d %H:%M:%S} UTC"


def find_sorties(sessions: Iterable[FlightSession]) -> list[RecordedSortie]:
    """Return the sorties, oldest first. Records with other keys or another fingerprint form sorties of their own."""
    swarms: dict[object, list[RecordSpan]] = {}
    for session in sorted(sessions, key=lambda session: session.header.started):
        swarms.setdefault(_swarm(session.header), []).extend(_coverage(session))
    found = [sortie for swarm in swarms.values() for records in _by_clock(swarm) for sortie in _sorties(records)]
    return sorted(found, key=_order)


def select(
    sorties: Sequence[RecordedSortie], number: int | None = None, begin: str | None = None, end: str | None = None
) -> RecordedSortie:
    """Return the sortie with a number, from 1, or else the latest with motion, or raise `InputError`.

    `begin` and `end` replace its limits. Without a number they select the latest recording that they overlap. Each is
    a date and time, a time of day on the day of that sortie, or seconds on the swarm's clock.
    """
    if not sorties:
        raise InputError(["the flight records contain no tick"])
    if number is not None and not 1 <= number <= len(sorties):
        raise InputError([f"--sortie is {number}, must be 1 to {len(sorties)}; --list shows the sorties"])
    candidates = list(sorties) if number is None else [sorties[number - 1]]
    chosen = _latest(candidates)
    if begin is None and end is None:
        return chosen
    day = chosen.first / chosen.rate
    since = -float("inf") if begin is None else _seconds("--from", begin, day)
    until = float("inf") if end is None else _seconds("--to", end, day)
    cut = []
    for each in candidates:
        first = max(since * each.rate, min(record.first for record in each.records))
        last = min(until * each.rate, max(record.last for record in each.records))
        if first <= last and (part := replace(each, first=round(first), last=round(last))).shown:
            cut.append(part)
    if not cut:
        asked = " ".join(f"{option} {text}" for option, text in (("--from", begin), ("--to", end)) if text is not None)
        raise InputError([f"{asked}: nothing was recorded then; --list shows the sorties, with times in UTC"])
    return _latest(cut)


def _latest(sorties: Sequence[RecordedSortie]) -> RecordedSortie:
    """Of the sorties that overlap the latest with motion, return the one with most robots."""
    moving = [each for each in sorties if each.has_motion] or sorties
    rivals = [each for each in moving if each is moving[-1] or are_simultaneous(each, moving[-1])]
    return max(reversed(rivals), key=lambda each: len(each.robots))


def are_simultaneous(one: RecordedSortie, other: RecordedSortie) -> bool:
    """Return whether two sorties of different swarms or world files overlap in time."""
    begin, end = max(one.first / one.rate, other.first / other.rate), min(one.last / one.rate, other.last / other.rate)
    return _UNIX_S <= begin <= end and one.records is not other.records


def _seconds(option: str, text: str, day: float) -> float:
    """Return a time on the swarm's clock, s. A time without a date is on the day of `day`, s."""
    if text.replace(".", "", 1).isdecimal():
        return float(text)
    stamp = text.removesuffix("UTC").removesuffix("Z").strip()
    if stamp[2:3] == ":":
        stamp = f"{datetime.fromtimestamp(day, UTC):%Y-%m-%d} {stamp}"
    try:
        moment = datetime.fromisoformat(stamp)
    except ValueError:
        forms = "14:05, 2026-05-31T14:05:30 (both UTC), 14:05+02:00, or seconds on the swarm's clock"
        raise InputError([f"{option} is '{text}', must be a time such as {forms}"]) from None
    return moment.replace(tzinfo=moment.tzinfo or UTC).timestamp()


def _swarm(header: SessionHeader) -> object:
    trust = header.trust
    return (
        header.fingerprint,
        header.rate,
        None if trust is None else (trust.swarm, trust.fleet and trust.fleet.key.raw),
    )


def _coverage(session: FlightSession) -> list[RecordSpan]:
    header, found, state = session.header, list[RecordSpan](), LifeState.BOOTING
    pause, flies = PAUSE_S * header.rate, header.roster[header.index].flies
    place: list[float] | None = None  # where it last had moved, or had no command
    for event in session.ticks():
        tick = event.input.tick
        if not found or not 0 <= tick - found[-1].last <= pause:
            found.append(RecordSpan(session, tick, tick))
        found[-1].last, motion = tick, found[-1].motion
        state = state if event.status is None else event.status.state
        has_moved, odometry = False, event.input.odometry
        if odometry is not None:
            here, is_driven = odometry.position.tolist(), _is_driven(event)
            has_moved = is_driven and place is not None and math.dist(here, place) > _STEP
            place = here if has_moved or place is None or not is_driven else place
        if has_moved or (flies and state in _FLYING):
            is_continued = motion and tick - motion[-1][1] <= pause
            motion.append((motion.pop()[0] if is_continued else tick, tick))
    return found


def _is_driven(event: Ticked) -> bool:
    return event.command is not None and bool(event.command.linear.any())


def _by_clock(records: Sequence[RecordSpan]) -> Iterator[list[RecordSpan]]:
    """Split records, in the order of their starts, wherever a clock that is not Unix time has begun again."""
    found: list[RecordSpan] = []
    reached: dict[str, int] = {}
    for each in records:
        header = each.session.header
        if each.first < min(reached.get(header.robot, 0), _UNIX_S * header.rate):
            yield found
            found, reached = [], {}
        found.append(each)
        reached[header.robot] = each.last
    if found:
        yield found


def _sorties(records: Sequence[RecordSpan]) -> Iterator[RecordedSortie]:
    rate = records[0].session.header.rate
    pause, margin, history = PAUSE_S * rate, MARGIN_S * rate, tuple(records)
    for first, last in _joined([(each.first, each.last) for each in records], pause):
        within = tuple(each for each in records if first <= each.first <= last)
        motion = _joined([interval for each in within for interval in each.motion], pause)
        if not motion:
            yield RecordedSortie(within, first, last, False, history)
        for begin, end in motion:
            # the margin ends when the first robot is switched off, so that the end is evaluated with all of them
            ends = [each.last for each in within if each.last >= end]
            yield RecordedSortie(within, max(first, begin - margin), min(end + margin, *ends), True, history)


def _joined(intervals: Iterable[Interval], pause: int) -> list[Interval]:
    """Join intervals that are at most `pause` ticks apart."""
    found: list[Interval] = []
    for first, last in sorted(intervals):
        if found and first - found[-1][1] <= pause:
            found[-1] = found[-1][0], max(found[-1][1], last)
        else:
            found.append((first, last))
    return found


def _order(sortie: RecordedSortie) -> tuple[float, float]:
    """Return the start in Unix time, as far as it is known, and on the swarm's clock, s."""
    start = sortie.first / sortie.rate
    return start if start >= _UNIX_S else min(each.session.header.started for each in sortie.records), start
