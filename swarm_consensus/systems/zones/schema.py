"""The world-file section ``doors``, which only the simulator reads."""

from typing import Annotated

from msgspec import Meta

from swarm_consensus.scenario import NotNegative, Positive, Strict


class DoorJam(Strict, frozen=True):
    """A time in which a simulated door does not move."""

    from_s: NotNegative  # start time
    until_s: Positive | None = None  # end time; default: never


class DoorSpec(Strict, frozen=True):
    """A simulated door. It fills its zone unless it is fully open, and closes when it is told to."""

    zone: str  # a zone with `door: true`
    opens_s: Annotated[float, Meta(gt=0.0, le=600.0)] = 3.0  # time to open, or to close
    jams: list[DoorJam] = []  # periods in which it is stuck
