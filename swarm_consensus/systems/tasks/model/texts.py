"""Names and places in messages for people."""

from __future__ import annotations

from swarm_consensus.systems.tasks.model.commands import Place


def printable(text: str) -> str:
    """Replace control characters, which a terminal would obey."""
    return "".join([each if each.isprintable() else "?" for each in text])


def at(place: Place) -> str:
    return f"at [{place[0] / 100.0:g}, {place[1] / 100.0:g}]"
