"""Internal errors: exceptions in the package's own code that a robot survives. See docs/specification/design.md."""

from __future__ import annotations

import traceback
from pathlib import PurePath

from swarm_consensus.safety.reasons import Hold, Reason

INTERNAL_ERROR = "internal error"  # the cause under which `Status.refused` counts the inputs
_LONGEST = 120  # characters of an exception's text, which travels in each status


class InternalErrors:
    """The exceptions of one robot's systems.

    An input whose handler fails is dropped, which is safe because any message may be lost. After a failure in the
    tick, a system's state may be inconsistent, so the robot stops until its node is restarted.

    Attributes
    ----------
    dropped
        The number of such inputs.
    hold
        Why the robot must stop, or None.
    latest, text
        The exception of that stop or else of the latest input, and a sentence about it; None and '' without any.
    """

    def __init__(self) -> None:
        self.dropped = 0
        self.hold: Hold | None = None
        self.latest: Exception | None = None
        self.text = ""

    def drop(self, what: str, error: Exception) -> None:
        """Record that the handler of an input has failed. `what` names the input, as in "a query"."""
        self.dropped += 1
        if self.hold is None:
            self._record(f"dropped {what}: {described(error)}", error)

    def stop(self, error: Exception) -> None:
        """Record that a system has failed in the tick."""
        if self.hold is None:
            self._record(f"stopped until its node is restarted: {described(error)}", error)
            self.hold = Hold(Reason.FAULT, self.text)

    def _record(self, text: str, error: Exception) -> None:
        self.latest = error
        self.text = text


def described(error: Exception) -> str:
    """Describe an exception with its innermost line, without reading a file."""
    lines = [
        f"{PurePath(frame.f_code.co_filename).name}:{line}" for frame, line in traceback.walk_tb(error.__traceback__)
    ]
    text = " ".join(str(error)[:_LONGEST].encode(errors="replace").decode().replace("\0", " ").split())
    return f"{INTERNAL_ERROR} in {(lines or ['an unknown place'])[-1]}, {type(error).__name__}: {text}"
