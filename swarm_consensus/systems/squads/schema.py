"""The world-file section ``squads``."""

from typing import Annotated

from msgspec import Meta

from swarm_consensus.scenario import Positive, Strict


class Squads(Strict, frozen=True):
    """Divides the swarm into groups with one log each, which synchronise at barriers."""

    size: Annotated[int, Meta(ge=4, le=64)] = 10  # robots per squad; some squads have a few more
    barrier_s: Annotated[float, Meta(ge=1, le=3600)] = 30.0  # interval between barriers
    wait_s: Positive | None = None  # a squad that is this late counts as absent; default: a third of barrier_s
