"""The world-file section ``decisions``."""

from typing import Annotated, Literal

from msgspec import Meta

from swarm_consensus.scenario import Point, Positive, Strict


class DecisionSpec(Strict, frozen=True):
    """A decision on which honest robots agree despite compromised ones; see docs/specification/trust.md."""

    name: str  # an identifier
    about: Literal["meeting_point", "mission"]  # the goal of `rendezvous`, or whether to abort and stop all robots
    members: list[str] = []  # robots or groups that vote, at most 10 robots; default: all
    liars: Annotated[int, Meta(ge=0, le=3)] | None = None  # f, the faults to tolerate; default: the maximum
    patience_s: Positive = 5.0  # timeout for replacing a silent or equivocating proposer; doubles each time
    abort: list[str] = []  # mission: robots or groups that propose to abort; all others propose to commit
    captured: list[str] = []  # simulated Byzantine members, which sign conflicting votes; the verdict excludes them
    lures_m: list[Point] = []  # meeting_point: the two points [x, y] that captured members propose
    unsafe: bool = False  # true: allow more than f captured members, which voids the guarantee

    uncompared = "abort captured lures_m unsafe"
