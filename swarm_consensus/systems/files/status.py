"""The distributed file in a robot's status."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import asdict, dataclass

from swarm_consensus.robot.messages import StatusReport


@dataclass(frozen=True, slots=True)
class BundleStatus(StatusReport):
    """The state of a distributed file on one robot."""

    name: str
    number: int
    chunks: int  # received and verified
    of: int  # total number of chunks
    digest: str = ""  # hexadecimal hash of the complete file
    index: int = 0  # log index from which it is active; 0: not active
    resumed: int = 0  # chunks that were already on the disk
    named: tuple[str, ...] = ()  # neighbours that relayed a corrupted chunk

    def entries(self) -> dict[str, str]:
        fields = asdict(self) | {"named": " ".join(self.named)}
        return {f"bundle_{name}": str(value) for name, value in fields.items()}


def read(entries: Mapping[str, str]) -> Iterator[StatusReport]:
    """Yield the report whose keys are among the entries of a status, if there is one."""
    if any(key.startswith("bundle_") for key in entries):
        yield BundleStatus(
            name=entries["bundle_name"],
            digest=entries["bundle_digest"],
            named=tuple(entries["bundle_named"].split()),
            **{name: int(entries[f"bundle_{name}"]) for name in ("number", "chunks", "of", "index", "resumed")},
        )
