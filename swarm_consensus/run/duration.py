"""Tells the user early how long a run or a sweep will take, and what makes it faster."""

from __future__ import annotations

from typing import Final

from swarm_consensus.run.options import Options

LONG_S: Final = 60.0  # s of wall time, from which that is worth a note


def in_words(seconds: float) -> str:
    """Return a duration with the precision of an estimate."""
    if seconds < 90.0:
        return f"{seconds:.0f} s"
    return f"{seconds / 60.0:.0f} min" if seconds < 5400.0 else f"{seconds / 3600.0:.1f} h"


def duration_note(what: str, seconds: float, options: Options) -> str:
    """Return the note on work that will take this many seconds in all; '' if it is short."""
    if seconds < LONG_S:
        return ""
    cheaper = "; ".join(_cheaper(options))
    return f"note: this {what} will take about {in_words(seconds)}." + (f" Faster: {cheaper}." if cheaper else "")


def _cheaper(options: Options) -> list[str]:
    if options.pace == "realtime":
        return ["--pace fast"]
    is_shown = options.gui or options.video
    offers = {
        "--transport memory, with the same results": options.transport == "dds",
        "--physics kinematic, without rigid bodies": options.physics != "kinematic" and not is_shown,
        "leave out --gui and --video": is_shown,
    }
    return [offer for offer, applies in offers.items() if applies]
