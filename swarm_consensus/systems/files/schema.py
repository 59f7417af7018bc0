"""The world-file section ``bundle``."""

from typing import Annotated

from msgspec import Meta

from swarm_consensus.scenario import Strict


class Bundle(Strict, frozen=True):
    """A file, such as a map or a plan, that spreads from one robot to all in verified chunks."""

    name: str  # an identifier, from which the simulated content derives
    source: str  # the robot that has it at the start
    bytes: Annotated[int, Meta(ge=1, le=10_000_000)]  # size of the file
    signed_by: str | None = None  # a commander or administrator; must be given, as robots reject unsigned bundles
    chunk_bytes: Annotated[int, Meta(ge=32, le=768)] = 512  # chunk size; must fit in a frame with its Merkle path
    budget_bytes_s: Annotated[int, Meta(ge=500, le=1_000_000)] = 8000  # traffic per robot
    corrupting: list[str] = []  # simulated robots or groups that corrupt every chunk that they relay
