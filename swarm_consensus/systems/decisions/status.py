"""The Byzantine decisions in a robot's status."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from swarm_consensus.robot.messages import StatusReport


@dataclass(frozen=True, slots=True)
class Decided(StatusReport):
    """The state of a Byzantine decision on one robot."""

    name: str
    value: str = ""  # "x y" in m, "commit" or "abort"; "" while undecided
    view: int = 0  # increases with each view change
    liars: tuple[str, ...] = ()  # members that this robot has proof of misbehaviour against

    def entries(self) -> dict[str, str]:
        name = self.name
        return {f"decision {name}": self.value, f"view {name}": str(self.view), f"liars {name}": " ".join(self.liars)}


def read(entries: Mapping[str, str]) -> Iterator[StatusReport]:
    """Yield the reports whose keys are among the entries of a status."""
    for key, value in entries.items():
        kind, _, name = key.partition(" ")
        if kind == "decision":
            yield Decided(name, value, int(entries[f"view {name}"]), tuple(entries[f"liars {name}"].split()))
