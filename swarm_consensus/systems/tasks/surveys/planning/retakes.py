"""The board's rules for what a survey must fly again: gaps, and the pictures on a drone that is lost.

Each becomes a free part. A gap is final after `ATTEMPTS` missed pictures, or half as many obstructions.
"""

from __future__ import annotations

from collections.abc import Sequence

from msgspec.structs import replace

from swarm_consensus.systems.tasks.model.commands import SurveyGap, Update
from swarm_consensus.systems.tasks.model.parts import ATTEMPTS, PARTS, OpenTask, Part
from swarm_consensus.systems.tasks.model.task import EXTENT

LARGEST_GAPS = 0.1  # share of its lanes; a survey whose final gaps are longer fails
OBSTRUCTION = 2  # attempts that a blocked stretch counts as
_NAMED = 2  # gaps in the reason of an ending


def note_progress(entry: OpenTask, part: Part, update: Update) -> None:
    """Account for the progress from the start of a survey's part up to that of its holder's update."""
    start, end, gap = part.start, min(update.progress, part.end), update.gap
    if gap is not None and max(gap.start, start) < min(gap.end, end):
        gap = replace(gap, start=max(gap.start, start), end=min(gap.end, end))
        _note_taken(entry, update.robot, start, gap.start)
        start, retries = gap.end, part.retries + (OBSTRUCTION if gap.is_blocked else 1)
        if retries >= ATTEMPTS or not _reopen(entry, Part(gap.start, gap.end, retries=retries)):
            _note_gap(entry, gap)
    _note_taken(entry, update.robot, start, end)


def _note_taken(entry: OpenTask, robot: str, start: int, end: int) -> None:
    if start >= end or entry.task.area is None or not entry.task.area.trigger_cm:
        return
    spans = entry.taken.setdefault(robot, [])
    touched = [each for each in spans if each[0] <= end and start <= each[1]]
    merged = min([start, *[each[0] for each in touched]]), max([end, *[each[1] for each in touched]])
    spans[:] = sorted([*[each for each in spans if each not in touched], merged])


def _note_gap(entry: OpenTask, gap: SurveyGap) -> None:
    """Add a final gap, and join it with those of the same cause that it touches."""
    for other in [each for each in entry.gaps if each.start <= gap.end and gap.start <= each.end]:
        if other.is_blocked == gap.is_blocked:
            entry.gaps.remove(other)
            first, last = sorted((gap, other), key=lambda each: each.start)
            gap = replace(first, end=last.end, last=last.last)
    if len(entry.gaps) < PARTS:
        entry.gaps.append(gap)
    else:
        entry.why = f"it has more than {PARTS} gaps"


def _reopen(entry: OpenTask, free: Part) -> bool:
    """Add a free part, or extend a like one that ends at its start. Return False if there are too many parts."""
    for each in entry.parts:
        if not each.robot and (each.end, each.retries, each.taken_by) == (free.start, free.retries, free.taken_by):
            each.end = free.end
            return True
    if len(entry.parts) >= PARTS:
        return False
    entry.parts.insert(sum([each.start < free.start for each in entry.parts]), free)
    return True


def note_loss(entry: OpenTask, robot: str) -> None:
    """Make all that a lost drone has photographed free again."""
    entry.lost = [*[each for each in entry.lost if each != robot], robot][-PARTS:]
    for start, end in entry.taken.pop(robot, ()):
        if not _reopen(entry, Part(start, end, taken_by=robot)):
            entry.why = f"{robot} is lost with pictures, and more than {PARTS} stretches would have to be flown again"


def note_return(entry: OpenTask, robot: str) -> None:
    """Count the pictures of a lost drone that answers again, unless they are being retaken. Retry the blocked gaps."""
    entry.lost.remove(robot)
    for part in [each for each in entry.parts if each.taken_by == robot and not each.robot]:
        entry.parts.remove(part)
        _note_taken(entry, robot, part.start, part.end)
    for gap in [each for each in entry.gaps if each.is_blocked]:
        if _reopen(entry, Part(gap.start, gap.end, retries=OBSTRUCTION)):
            entry.gaps.remove(gap)


def has_large_gaps(entry: OpenTask) -> bool:
    """Return whether the final gaps make a survey fail."""
    return sum([each.end - each.start for each in entry.gaps]) > LARGEST_GAPS * EXTENT


def named_gaps(gaps: Sequence[SurveyGap]) -> str:
    """Describe the longest gaps of a survey; '' if it has none."""
    longest = sorted(gaps, key=lambda each: each.start - each.end)[:_NAMED]
    named = [
        f"a gap from [{x / 100:.0f}, {y / 100:.0f}] to [{u / 100:.0f}, {v / 100:.0f}] "
        + ("is blocked" if gap.is_blocked else "has no pictures")
        for gap in longest
        for (x, y), (u, v) in [(gap.first, gap.last)]
    ]
    if len(gaps) > _NAMED:
        named.append(f"it has {len(gaps)} gaps in all")
    return "; ".join(named)
