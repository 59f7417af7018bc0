"""The shared map in a robot's status."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from swarm_consensus.robot.messages import StatusReport


@dataclass(frozen=True, slots=True)
class MapStatus(StatusReport):
    tiles: int  # that the robot has published or received
    withdrawals: int  # of its own observations, after jumps of its localisation
    outvoted: tuple[str, ...]  # robots with a layer that it ignores; its own name if the others contradict it

    def entries(self) -> dict[str, str]:
        return {
            "map_tiles": str(self.tiles),
            "map_withdrawals": str(self.withdrawals),
            "map_outvoted": " ".join(self.outvoted),
        }


def read(entries: Mapping[str, str]) -> Iterator[StatusReport]:
    """Yield the report whose keys are among the entries of a status, if there is one."""
    if "map_tiles" in entries:
        outvoted = tuple(entries["map_outvoted"].split())
        yield MapStatus(int(entries["map_tiles"]), int(entries["map_withdrawals"]), outvoted)
