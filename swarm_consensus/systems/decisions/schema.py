"""The world-file section ``decisions``."""

from typing import Annotated, Literal

from msgspec import Meta

from swarm_consensus.scenario import Point, Positive, Strict


class DecisionSpec(Strict, frozen=True):
    """A decision on which honest robots agree despite compromised ones; see docs/specification/trust.md."""

    name: str
    about: Literal["meeting_point", "mission"]  # a meeting point, or commit or abort
    members: list[str] = []  # robots or groups that vote; empty: all
    liars: Annotated[int, Meta(ge=0, le=3)] | None = None  # faults to tolerate; None: the most possible
    patience_s: Positive = 5.0  # view-change timeout
    abort: list[str] = []  # mission: robots or groups that propose to abort; all others propose to commit
    captured: list[str] = []  # compromised robots, which sign conflicting votes
    lures_m: list[Point] = []  # meeting_point: the two points [x, y] that they propose
    unsafe: bool = False  # allow more compromised robots than are tolerated; voids the guarantee

    uncompared = "abort captured lures_m unsafe"
