"""Docks, and the leases on them, in a robot's status."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from swarm_consensus.robot.messages import StatusReport


@dataclass(frozen=True, slots=True)
class Permit(StatusReport):
    """A lease on a dock, as its holder knows it."""

    queue: str
    token: int
    slot: int  # which of the queue's leases
    left: int  # ticks for which it is still valid, by the holder's clock

    def entries(self) -> dict[str, str]:
        return {f"permit {self.queue}": f"{self.token} {self.slot} {self.left}"}

    def recorded(self) -> dict[str, str]:
        return self.entries()


@dataclass(frozen=True, slots=True)
class GrantedLeases(StatusReport):
    """The leases of all robots, according to one robot's replica of the log."""

    tokens: tuple[int, ...]  # fencing tokens

    def entries(self) -> dict[str, str]:
        return {"permits_out": " ".join(map(str, self.tokens))}


@dataclass(frozen=True, slots=True)
class Docked(StatusReport):
    """The robot is on a dock, and asks it for power."""

    dock: str

    def entries(self) -> dict[str, str]:
        return {"docked_at": self.dock}


def lease_reports(held: tuple[Permit, ...], granted: tuple[int, ...]) -> tuple[StatusReport, ...]:
    """Return the reports of a robot's own leases, and of the fencing tokens of all leases."""
    return (*held, GrantedLeases(granted)) if granted else held


def read(entries: Mapping[str, str]) -> tuple[StatusReport, ...]:
    """Return the reports whose keys are among the entries of a status."""
    held = tuple(
        Permit(key.removeprefix("permit "), *map(int, text.split()))
        for key, text in entries.items()
        if key.startswith("permit ")
    )
    docked = (Docked(entries["docked_at"]),) if "docked_at" in entries else ()
    return *lease_reports(held, tuple(map(int, entries.get("permits_out", "").split()))), *docked
