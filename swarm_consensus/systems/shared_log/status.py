"""The replicated log's part of a robot's status."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import asdict, dataclass

from swarm_consensus.robot.messages import StatusReport


@dataclass(frozen=True, slots=True)
class LogStatus(StatusReport):
    """The state of the replicated log on one robot."""

    leader: str  # leader of the current term; '' if unknown
    term: int
    commit: int  # commit index
    index: int  # index of the last applied command
    digest: str  # hexadecimal hash of all commands up to that index
    stopped: str = ""  # why this replica has stopped
    waits: str = ""  # why it, or every replica, cannot vote yet
    identity: str = ""  # of the log, in hexadecimal; empty until it has one
    notice: str = ""  # says where a foreign log was set aside
    trouble: str = ""  # why the log needs the user, with the repair

    def entries(self) -> dict[str, str]:
        return {f"log_{name}": str(value) for name, value in asdict(self).items()}

    def warnings(self) -> tuple[str, ...]:
        return tuple(filter(None, (self.stopped, self.notice, self.trouble)))

    def recorded(self) -> dict[str, str]:
        return {f"log {name}": str(value) for name, value in asdict(self).items()}


def read(entries: Mapping[str, str]) -> Iterator[StatusReport]:
    """Yield the report whose keys are among the entries of a status, if there is one."""
    if any(key.startswith("log_") for key in entries):
        term, commit, index = (int(entries[f"log_{name}"]) for name in ("term", "commit", "index"))
        later = (entries.get(f"log_{name}", "") for name in ("waits", "identity", "notice", "trouble"))  # not in 0.1.0
        yield LogStatus(
            entries["log_leader"], term, commit, index, entries["log_digest"], entries["log_stopped"], *later
        )
