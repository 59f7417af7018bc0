"""What a run of the campaign can find, and which findings fail it."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass

JAM = "jam"  # arrival is not guaranteed, so this kind of finding is counted, and fails no run
OUTSIDE = "contact outside the assumptions"  # counted too
CUT_OFF = "empty battery with no way to a dock"  # counted too
_EVENTUAL = (  # expectations that may still be open; some names go on with that of a quantity or a choice
    *("tasks_done", "orders_agree", "active_by_s", "decided_alike", "barriers_at_least"),
    *("mean_within", "agreed_within", "chosen_within"),
)


@dataclass(frozen=True)
class Finding:
    kind: str  # the name of an expectation or of another check, such as "standstill"; or "exception"
    text: str

    @property
    def is_eventual(self) -> bool:
        """Whether the expectation may still be met. With squads, a dismissal waits for a barrier."""
        return self.kind.startswith(_EVENTUAL) or self.text.startswith("nobody was dismissed")

    def __str__(self) -> str:
        return f"{self.kind}: {self.text}"


def failures(findings: Iterable[Finding]) -> list[Finding]:
    return [each for each in findings if each.kind not in (JAM, OUTSIDE, CUT_OFF)]
