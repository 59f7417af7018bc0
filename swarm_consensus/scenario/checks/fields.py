"""Checks of the kinds of field that many sections have: sizes, names, references, points, angles and times."""

import math
import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from typing import Any

from swarm_consensus.errors import nearest
from swarm_consensus.scenario.roster import group_of

_NAME = re.compile(r"[a-z][a-z0-9_]{0,31}")
_TURN = 6.2832  # rad, 2 pi rounded up


def size_problems(path: str, count: int, most: int, what: str, repair: str = "; remove some") -> Iterator[str]:
    """Report a list that has more than `most` of `what`. `repair` ends the sentence, with its punctuation."""
    if count > most:
        yield f"{path} has {count} {what}, must have at most {most}{repair}"


def name_problems(path: str, name: str, owners: dict[str, str] | None = None) -> Iterator[str]:
    """Report an invalid name, or one that is taken. `owners` has the entry of each earlier name, and gets this one."""
    if not _NAME.fullmatch(name):
        yield f"{path} is {name!r}, must be up to 32 lower-case letters, digits and _, a letter first"
    entry = path.removesuffix(".name")
    if owners is not None and owners.setdefault(name, entry) != entry:
        yield f"{path} is {name!r}, which {owners[name]} already uses; rename one of them"


def unknown_problems(subject: str, name: str | None, known: Collection[str], kind: str) -> Iterator[str]:
    """Report a reference to an unknown name. `subject` is the field with its verb, as in ``bundle.source is``."""
    if name is not None and name not in known:
        yield f"{subject} {name!r}, there is no such {kind}{nearest(name, known)}"


def label_problems(path: str, labels: Iterable[str], names: Sequence[str]) -> Iterator[str]:
    """Report labels that do not name either a robot or a group."""
    groups = {group_of(name): None for name in names if group_of(name)}
    for label in labels:
        if label in names and label in groups:
            what = f"both a robot and the group of '{label}_1' and others"
            yield f"{path} has '{label}', which is {what}; rename one of them"
        yield from unknown_problems(f"{path} has", label, [*names, *groups], "robot or group")


def point_problems(path: str, point: Sequence[float], spatial: bool = False) -> Iterator[str]:
    """Report a point that is not [x, y], nor [x, y, z] if it may be `spatial`."""
    if len(point) not in (2, 2 + spatial):
        forms = "[x, y] or [x, y, z]" if spatial else "[x, y]"
        yield f"{path} has {len(point)} numbers, must be {forms}"


def position_problems(path: str, point: Sequence[float], spatial: bool = False) -> Iterator[str]:
    """As `point_problems`, for an entry that may name a place instead."""
    if point:
        yield from point_problems(path, point, spatial)
    else:
        yield f"{path} is missing; give it, or the name of a place as `place`"


def angle_problems(path: str, angle: float) -> Iterator[str]:
    """Report an angle of more than a full turn, which is probably in degrees."""
    if abs(angle) > _TURN:
        turned = math.radians(math.remainder(angle, 360.0))
        yield f"{path} is {angle:g}, must be between -{_TURN:g} and {_TURN:g}; if you meant degrees, write {turned:.4g}"


def until_problems(path: str, part: Any, start: str = "from_s") -> Iterator[str]:
    """Report an entry whose ``until_s`` is not after its field `start`."""
    if part.until_s is not None and part.until_s <= (time := getattr(part, start)):
        yield f"{path}.until_s is {part.until_s:g}, must be after {start}, which is {time:g}"


def late_problems(path: str, time: float, duration: float) -> Iterator[str]:
    """Report an event that is not before the end of the run."""
    if time >= duration:
        yield f"{path} is {time:g}, must be before duration_s, which is {duration:g}"
