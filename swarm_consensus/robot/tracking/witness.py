"""The interface of a sensor that can test a robot's pose against the map."""

from __future__ import annotations

from mypy_extensions import mypyc_attr

from swarm_consensus.safety.reasons import Hold


@mypyc_attr(allow_interpreted_subclasses=True)
class PoseWitness:
    """The base class serves a robot without such a sensor. `since` is the tick of the last jump of the pose."""

    def confirms(self, since: int) -> bool:
        """Return whether this tick's data agree with the pose."""
        return False

    def forget(self) -> None:
        """Discard the evidence so far, because the pose has jumped."""

    def objection(self, since: int) -> Hold | None:
        """Return why a starting robot's pose cannot be accepted yet, or None. It is called in every such tick."""
        return None
