"""The form of the names of places and zones, for the checks and for the import of maps."""

from __future__ import annotations

from collections.abc import Iterator

from swarm_consensus.scenario.syntax.form import spell

LONGEST_NAME = 64  # characters


def name_problems(path: str, name: str) -> Iterator[str]:
    """Report a name that no place or zone may have."""
    if not (0 < len(name) <= LONGEST_NAME and name.isprintable()) or {*name} & {",", ":"}:
        yield f"{path} is {spell(name)}, must be 1 to {LONGEST_NAME} printable characters without , and :"
