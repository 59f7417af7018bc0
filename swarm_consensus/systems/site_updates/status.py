"""What a robot reports about the site, besides `Status.site_version`. It reports nothing before the first update."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from swarm_consensus.robot.messages import StatusReport


@dataclass(frozen=True, slots=True)
class SiteStatus(StatusReport):
    """Updates are given by their `update_id`."""

    digest: str = ""  # of the site that is in force by its log, in hexadecimal
    in_force: str = ""  # that version
    newest: int = 1  # the highest number of a version so far
    coming: str = ""  # the update that is under way
    stage: str = ""  # of that: "fetch" or "joint"
    waiting: tuple[str, ...] = ()  # the robots that have not completed that stage
    received: int = 100  # per cent of the site that it fetches
    refused: str = ""  # the last update that it has refused, and after a space the reason
    note: str = ""  # what a person should know or repair

    @property
    def version(self) -> int:
        """The number of the version in force."""
        number = self.in_force.partition("-")[0]
        return int(number) if number.isdecimal() else 1

    def entries(self) -> dict[str, str]:
        values = {name: getattr(self, name) for name in _FIELDS} | {"waiting": " ".join(self.waiting)}
        return {f"site_{name}": str(value) for name, value in values.items() if value != ""}

    def warnings(self) -> tuple[str, ...]:
        return (self.note,) if self.note else ()


_FIELDS = tuple(SiteStatus.__dataclass_fields__)


def read(entries: Mapping[str, str]) -> Iterator[StatusReport]:
    """Yield the report whose keys are among the entries of a status, if there is one."""
    if "site_newest" in entries:
        text = {name: entries.get(f"site_{name}", "") for name in _FIELDS}
        others = {"newest": int(text["newest"]), "received": int(text["received"])}
        yield SiteStatus(**text | others | {"waiting": tuple(text["waiting"].split())})  # type: ignore[arg-type]
